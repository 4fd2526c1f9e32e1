# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the collection's packed modules on the controller from one run to the next.

Ansible parses each file of a module to pack it, lets all hosts wait meanwhile, and forgets the result after the run.
That result is only code: Ansible adds the arguments for each task. Whatever cannot be used here, Ansible packs again.
"""

from __future__ import annotations

import atexit
import contextlib
import hashlib
import os
import shutil
import sys
import uuid
from pathlib import Path

from ansible import constants
from ansible.release import __version__

from ...module_utils.host.files import atomic
from . import ansible_internals

DIRECTORY = "eventstore-modules"  # in ANSIBLE_HOME, with a subdirectory for each state of the sources
GENERATED_PREFIX = "eventstore_cluster_"  # tells the modules of host_calls.py from an operator's own
KEPT_STATES = 5

_PLUGINS = Path(__file__).resolve().parents[2]
_SOURCES = ("modules", "module_utils", "plugin_utils/common/host_calls.py")
_MODULES = ("ansible_collections.eventstore.cluster.*", f"ansible.*.{GENERATED_PREFIX}*")
_UNFINISHED = (".lock", "-part")
_STATE_LENGTH = 32


def reuse() -> None:
    """Offer this run what earlier runs have packed from the same sources, and at its end keep what it has added."""
    with contextlib.suppress(OSError, AttributeError):  # the second if Ansible has renamed something
        of_run = ansible_internals.locate_packed_modules()
        kept = Path(constants.config.get_config_value("ANSIBLE_HOME"), DIRECTORY, _identify_sources())
        atexit.register(_keep, of_run, kept, os.getpid())  # runs before Ansible deletes the run's directory
        _offer(kept, of_run)


def _identify_sources() -> str:
    """Return a name that changes with each file that can be a part of a module.

    The time of the last change also shows an edit that was undone, which Ansible may have packed in between.
    """
    state = hashlib.sha256(f"{__version__} {sys.version}".encode())
    for source in (*(_PLUGINS / name for name in _SOURCES), *ansible_internals.list_sources_of_packing()):
        for path in _list_python_files(str(source)):
            with open(path, "rb") as file:
                state.update(os.fsencode(f"\0{path} {os.fstat(file.fileno()).st_ctime_ns}\0"))
                state.update(file.read())
    return state.hexdigest()[:_STATE_LENGTH]


def _list_python_files(source: str) -> list[str]:
    found = [source] if os.path.isfile(source) else []
    for folder, subfolders, names in os.walk(source, followlinks=True):
        subfolders[:] = [name for name in subfolders if name != "__pycache__"]
        found += [os.path.join(folder, name) for name in names if name.endswith(".py")]
    return sorted(found)


def _list_modules(folder: Path) -> list[Path]:
    """Return the collection's finished modules, without the links that ``_offer`` makes."""
    found = [path for pattern in _MODULES for path in folder.glob(pattern)]
    return [path for path in found if not path.name.endswith(_UNFINISHED) and not path.is_symlink()]


def _is_private(path: Path) -> bool:
    """Tell whether only this account can use a path. Hosts run the modules as root, and Ansible unpickles them."""
    status = path.stat()
    return status.st_uid == os.geteuid() and not status.st_mode & 0o077


def _offer(kept: Path, of_run: Path) -> None:
    """Link the kept modules into the run's directory. If one is deleted later, Ansible replaces its link."""
    if not _is_private(kept.parent) or not _is_private(kept):
        return
    of_run.mkdir(exist_ok=True)
    for module in filter(_is_private, _list_modules(kept)):
        (of_run / module.name).symlink_to(module.absolute())
    os.utime(kept)  # the states that were used last stay


def _keep(of_run: Path, kept: Path, main_process: int) -> None:
    with contextlib.suppress(OSError):
        added = _list_modules(of_run)
        if os.getpid() != main_process or not added or _identify_sources() != kept.name:
            return
        for folder in (kept.parent, kept):
            folder.mkdir(mode=0o700, parents=True, exist_ok=True)
            if not _is_private(folder):
                return
        _delete_old_states(kept)
        for module in added:
            # Containers can share the directory, so the id of the process would not make the name unique.
            with atomic.staged(kept / uuid.uuid4().hex, module.read_bytes()) as temporary:
                os.replace(temporary, kept / module.name)


def _delete_old_states(kept: Path) -> None:
    others = [state for state in kept.parent.glob("[0-9a-f]" * _STATE_LENGTH) if state != kept]
    others.sort(key=os.path.getmtime, reverse=True)
    for state in others[KEPT_STATES - 1 :]:
        shutil.rmtree(state, ignore_errors=True)  # another run may be doing the same
