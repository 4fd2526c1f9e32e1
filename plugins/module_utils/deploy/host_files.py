# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the small files of a deployment that no server reads as its configuration, so that a power cut keeps them."""

from __future__ import annotations

import os
import stat
import typing as t
from pathlib import Path

from ..host.files import atomic


class File(t.NamedTuple):
    """A file as it should be; without ``text`` it must not exist."""

    path: str
    text: str | None = None
    mode: int = 0o644
    is_secret: bool = False


class Change(t.NamedTuple):
    """The text of a file before and after; both are empty for a secret."""

    path: str
    before: str
    after: str


def update(files: t.Sequence[File], *, check: bool) -> list[Change]:
    """Write or remove the files that differ, and return their changes."""
    changes = []
    for file in files:
        path, wanted = Path(file.path), None if file.text is None else file.text.encode()
        found = path.read_bytes() if path.is_file() else None
        if found == wanted and (found is None or file.is_secret or stat.S_IMODE(path.stat().st_mode) == file.mode):
            continue
        if not check:
            _write(file.path, wanted, file.mode)
        before, after = ("", "") if file.is_secret else ((found or b"").decode(errors="replace"), file.text or "")
        changes.append(Change(file.path, before, after))
    return changes


def _write(path: str, content: bytes | None, mode: int) -> None:
    if content is None:
        atomic.remove(path)
    else:
        atomic.write(path, content, mode=mode)


def sync(path: str) -> None:
    """Bring a file or a directory to the disk that one of Ansible's own modules has made."""
    if os.path.exists(path):
        atomic.sync_file(path)
    atomic.sync_parent(path)
