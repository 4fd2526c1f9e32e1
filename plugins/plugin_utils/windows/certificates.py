# SPDX-License-Identifier: GPL-3.0-or-later
"""The certificates of a Windows host: copied to the controller's memory, changed there as on Linux, and sent back.

A new set is written to a directory next to the present one, whose permissions are set and read back before the key is
sent. Files are transferred, never written by a script, whose text Windows can log. Two renames then exchange the
directories; if a run is killed between them, the next one does the second.
"""

from __future__ import annotations

import contextlib
import ntpath
import os
import typing as t
from pathlib import Path

from ansible.errors import AnsibleError

from ...module_utils.common.errors import ConfigError, EventStoreError, Problem
from ...module_utils.common.paths import normalize_path
from ...module_utils.config import leftovers
from ...module_utils.config.certificates import installed, placement, sets
from ...module_utils.config.certificates.placement import Examination, Place, Replacement, Supply
from ...module_utils.host.windows import acl, script
from ..common.windows_host import ABSENT, DIRECTORY, WindowsHost
from .mirror import Mirror, open_mirror

# Python's ssl loads a key only from a file. Where the controller has this directory, no key reaches its disks.
_MEMORY = "/dev/shm"  # noqa: S108 -- the mirror is a private directory in it
_TRUSTED = {acl.ALIASES[alias] for alias in ("BA", "SY", "LS")}


def open_private_mirror(host: WindowsHost) -> t.ContextManager[Mirror]:
    """Do as ``open_mirror``, for keys."""
    return open_mirror(host, parent=_MEMORY if os.access(_MEMORY, os.W_OK) else None)


class _Copy(t.NamedTuple):
    """The mirrored directory, with the two between which a new set takes its place.

    ``is_between``: a run was killed between the two renames. ``has_unread_files``: in subdirectories of the CAs.
    """

    place: Place
    directory: Path
    fresh: Path
    old: Path
    is_between: bool
    has_unread_files: bool


def examine(host: WindowsHost, place: Place) -> Examination:
    """Do as ``placement.examine``, with the set that a node would get."""
    with open_private_mirror(host) as mirror:
        found = placement.examine(_copy(mirror, place, may_change=False, is_deep=False).place)
        return found._replace(fault=mirror.translate(found.fault))


def replace(host: WindowsHost, place: Place, supply: Supply, *, is_deep: bool = False) -> Replacement:
    """Do as ``placement.replace``. ``is_deep``: also read the subdirectories of the CAs, whose keys must stay."""
    may_change = not host.is_dry_run
    with open_private_mirror(host) as mirror:
        copy = _copy(mirror, place, may_change=may_change, is_deep=is_deep)
        done = placement.replace(copy.place, supply, check=host.is_dry_run)
        if done.is_changed and copy.has_unread_files:
            return replace(host, place, supply, is_deep=True)  # only the mirror has changed
        if done.is_changed and may_change:
            _install(mirror, installed.read(str(copy.directory)), copy.directory, copy.fresh, copy.old)
        elif copy.is_between and may_change:
            mirror.remove_scratch(copy.old)
        return done._replace(is_changed=done.is_changed or copy.is_between)


def _copy(mirror: Mirror, place: Place, *, may_change: bool, is_deep: bool) -> _Copy:
    directory = mirror.mount_file(place.directory, where="directory")
    fresh, old = (directory.with_name(f".{directory.name}-{age}") for age in ("new", "old"))
    remotes = [mirror.locate(path) for path in (directory, fresh, old)]
    mirror.host.prefetch(*map(script.query_kind, remotes))
    is_between = [mirror.host.kind_of(remote) for remote in remotes] == [ABSENT, DIRECTORY, DIRECTORY]
    if is_between and may_change:
        mirror.rename(fresh, directory)
    has_unread_files = _read(mirror, fresh if is_between and not may_change else directory, directory, is_deep=is_deep)
    mirrored = place._replace(directory=str(directory), owner=None, group=None, scratch=str(directory.parent))
    return _Copy(mirrored, directory, fresh, old, is_between, has_unread_files)


def find_secrets(host: WindowsHost, search: leftovers.Search) -> leftovers.Secrets:
    """Do as ``leftovers.find``, with a copy of the files."""
    with open_private_mirror(host) as mirror:
        root = mirror.mount(search["directory"], where="eventstore_config_dir")
        folders = [root]
        for folder in folders:  # which grows
            entries = [entry for entry in mirror.look(folder) if not entry.is_link]
            small = [entry for entry in entries if not entry.is_directory and entry.size <= leftovers.MAX_BYTES]
            mirror.pull(*(folder / entry.name for entry in small))
            names = [entry.name for entry in entries if entry.is_directory]
            folders += [folder / name for name in names if folder != root or leftovers.SEARCHED.fullmatch(name)]
        configs = [str(root / name) for name in _list_names_in(search["directory"], search["configs"])]
        found = leftovers.find({**search, "directory": str(root), "configs": configs, "named": []}, is_windows=True)
        removable, kept = (
            [mirror.spell(Path(path)) for path in paths] for paths in (found["removable"], found["kept"])
        )
    named = [path for path in search["named"] if ntpath.isabs(path) and host.kind_of(path) != ABSENT]
    return {"removable": removable, "kept": list(dict.fromkeys([*kept, *named]))}


def _list_names_in(directory: str, paths: t.Iterable[str]) -> list[str]:
    """Return the names of those of the paths that are directly in the directory."""
    wanted = normalize_path(directory, windows=True)
    return [name for parent, name in map(ntpath.split, paths) if normalize_path(parent, windows=True) == wanted]


def _read(mirror: Mirror, source: Path, directory: Path, *, is_deep: bool) -> bool:
    """Mirror the files of ``source`` as those of ``directory``. The mode of the key says whether it is private.

    Return whether subdirectories were left unread.
    """
    if not mirror.look(source):
        return False
    mirror.look(source / sets.FOLDER)
    if is_deep:
        _read_subdirectories(mirror, source / sets.FOLDER)
    key = mirror.locate(source / sets.KEY)
    mirror.pull(*(source / name for name in installed.read(str(source))))
    if (source / sets.KEY).exists():
        (source / sets.KEY).chmod(0o600 if _is_private(mirror.host, key) else 0o644)
    if source != directory:
        source.rename(directory)
    return not is_deep and any(map(Path.is_dir, (directory / sets.FOLDER).glob("*")))


def _read_subdirectories(mirror: Mirror, folder: Path) -> None:
    for subdirectory in sorted(filter(Path.is_dir, folder.glob("*"))):
        mirror.look(subdirectory)
        mirror.pull(*filter(Path.is_file, subdirectory.glob("*")))
        _read_subdirectories(mirror, subdirectory)


def _is_private(host: WindowsHost, path: str) -> bool:
    """Tell whether the service can read a file or a directory, and no one else but administrators."""
    sddl = host.ask(script.query_permissions(path), expected="SDDL", where=path)
    allowed = {entry.sid for entry in acl.parse_entries(sddl) or () if entry.kind == "A"}
    return acl.is_for_local_service(sddl) and allowed <= _TRUSTED


def _install(mirror: Mirror, files: t.Mapping[str, str], directory: Path, fresh: Path, old: Path) -> None:
    host, remote = mirror.host, mirror.locate(fresh)
    source = directory.resolve()
    for leftover in (fresh, old):
        mirror.remove_scratch(leftover)
    if host.kind_of(ntpath.dirname(remote)) != DIRECTORY:
        raise ConfigError("its parent directory is missing", where=str(directory), hint="Create it first")
    try:
        mirror.make_directories(fresh)
        command = acl.protect(remote, writable=False)
        host.require(command, host.change_all([command], then=[script.query_permissions(remote)])[0])
        if not _is_private(host, remote):
            text = "the key was not sent: other accounts than administrators and LOCAL SERVICE could read it"
            hint = "Nothing was changed. Set eventstore_config_dir to a directory on a drive with NTFS"
            raise ConfigError.of(Problem("certificates-on-windows", text, hint, remote))
        mirror.make_directories(fresh / sets.FOLDER)
        for name in files:
            host.send(str(source / name), mirror.locate(fresh / name))
    except (AnsibleError, EventStoreError):
        with contextlib.suppress(AnsibleError, EventStoreError):  # the next run removes it
            mirror.remove_scratch(fresh)
        raise
    _exchange(host, *map(mirror.locate, (directory, fresh, old)))
    mirror.remove_scratch(old)


def _exchange(host: WindowsHost, directory: str, fresh: str, old: str) -> None:
    """Do both renames in one start of PowerShell, so that a node that starts finds no directory only for a moment."""
    steps = [script.move(directory, old)] if host.kind_of(directory) == DIRECTORY else []
    steps.append(script.move(fresh, directory))
    host.run_ahead(steps)
    for step in steps:
        host.do(step, where=directory)
