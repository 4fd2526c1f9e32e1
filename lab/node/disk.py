# SPDX-License-Identifier: GPL-3.0-or-later
"""The disk of the data, as ``/stats`` shows it."""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

FREE = "lab-free-bytes"


def drive(directory: str) -> dict[str, t.Any]:
    """By the place where it is mounted. A file ``lab-free-bytes`` in Db tells of another free space."""
    found = os.statvfs(directory)
    free, total = found.f_bavail * found.f_frsize, found.f_blocks * found.f_frsize
    with contextlib.suppress(FileNotFoundError):
        free = int(Path(directory, FREE).read_text(encoding="utf-8"))
    mounted = next(str(path) for path in (Path(directory), *Path(directory).parents) if os.path.ismount(path))
    return {mounted: {"availableBytes": free, "totalBytes": total, "usedBytes": total - free}}
