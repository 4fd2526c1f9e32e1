# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the import of a copy, and unpacks copies that were taken of real servers while they wrote."""

from __future__ import annotations

import json
import shutil
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.importing import imported_backup

COPIES = Path(__file__).parents[1] / "unit" / "fixtures" / "copies"


def import_copy(source: Path, backups: Path, *, check: bool = False, data: str = "") -> imported_backup.Imported:
    """Import into the store ``backups/orders``."""
    request = imported_backup.Request(source, str(backups), "orders", "26.1.0", data)
    return imported_backup.run(request, check=check)


def unpack(name: str, directory: Path) -> dict[str, t.Any]:
    """Unpack a real copy to ``directory/name/db``, and return what the live server had."""
    directory.mkdir(exist_ok=True)
    shutil.unpack_archive(COPIES / f"{name}.tar.xz", directory)
    expected: dict[str, t.Any] = json.loads((directory / name / "expected.json").read_bytes())
    return expected


def read_tree(directory: Path) -> dict[Path, tuple[object, ...]]:
    """Return all that a write, a rename, a link or a change of the owner would alter below a directory."""
    found: dict[Path, tuple[object, ...]] = {}
    for path in [directory, *directory.rglob("*")] if directory.exists() else []:
        status = path.lstat()
        found[path] = (status.st_mode, status.st_ctime_ns, status.st_nlink, path.is_file() and path.read_bytes())
    return found
