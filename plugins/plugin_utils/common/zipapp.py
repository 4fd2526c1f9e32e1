# SPDX-License-Identifier: GPL-3.0-or-later
"""A Python package and the ``module_utils`` it uses in one runnable file; the same sources give the same bytes.

Entries are stored, not compressed: bytes then depend on no zlib version, so a controller with another one
does not make the copy task report a change.
"""

from __future__ import annotations

import io
import os
import typing as t
import zipfile
from pathlib import Path, PurePosixPath

from ...module_utils.host.files import atomic

MODULE_UTILS = Path(__file__).resolve().parents[2] / "module_utils"
MANAGER = MODULE_UTILS.parents[1] / "es_manager"
MODULE_UTILS_PACKAGE = "ansible_collections/eventstore/cluster/plugins/module_utils"

# The earliest time that a zip entry can have.
TIMESTAMP = (1980, 1, 1, 0, 0, 0)

MAIN = """\
import sys

from ansible_collections.eventstore.cluster.plugins.module_utils.host.payload import use_source_importer

use_source_importer()

from {module} import {function}

sys.exit({function}())
"""


def build(target: Path, *, package: Path, main: str, interpreter: str = "/usr/bin/env python3") -> None:
    """Write the runnable ``target`` (mode 0755) whose start calls ``main``, written ``package.module:function``.

    ``package`` is the directory of that package; ``main`` says under which name it is imported:
    ``lab.node.program:main`` puts ``…/lab/node`` at ``lab/node``. An equal ``target`` is left untouched.
    """
    module, colon, function = main.partition(":")
    name = tuple(module.split(".")[:-1])
    if not colon or not name or package.resolve().parts[-len(name) :] != name:
        raise ValueError(f"main {main!r} is not package.module:function of the package in {package}")
    entries = {"__main__.py": MAIN.format(module=module, function=function).encode()}
    entries.update(_read_sources(package, "/".join(name)))
    entries.update(_read_sources(MODULE_UTILS, MODULE_UTILS_PACKAGE))
    for directory in {path.rpartition("/")[0] for path in entries}:
        for parent in list(PurePosixPath(directory, "__init__.py").parents)[:-1]:
            entries.setdefault(f"{parent}/__init__.py", b"")
    content = f"#!{interpreter}\n".encode() + _pack(entries)
    if not target.is_file() or target.read_bytes() != content:
        atomic.write(target, content, mode=0o755)


def manager() -> str:
    """Build the built-in manager as one file, once in a run, in Ansible's temporary directory; return its path."""
    from ansible import constants  # the lab builds archives without it

    target = Path(constants.DEFAULT_LOCAL_TMP, "es-manager.pyz")  # type: ignore[attr-defined] # set at import
    if not target.is_file():
        build(target, package=MANAGER, main="es_manager.__main__:main")
    return str(target)


def _read_sources(directory: Path, prefix: str) -> t.Iterator[tuple[str, bytes]]:
    for folder, subfolders, names in os.walk(directory):  # pathlib takes three times as long, for each host
        subfolders[:] = [name for name in subfolders if name != "__pycache__"]
        for name in names:
            if name.endswith(".py"):
                with open(f"{folder}/{name}", "rb", buffering=0) as file:
                    yield f"{prefix}{folder.removeprefix(str(directory))}/{name}", file.read()


def _pack(entries: dict[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_STORED) as archive:
        for path in sorted(entries):
            info = zipfile.ZipInfo(path, TIMESTAMP)
            info.create_system = 3  # unix, on any system
            info.external_attr = 0o100644 << 16
            archive.writestr(info, entries[path])
    return buffer.getvalue()
