# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes the small text files that the collection keeps about a service."""

from __future__ import annotations

import os
from pathlib import Path

from ...common.errors import StorageError
from . import atomic, state_files


def write(path: Path, text: str, mode: int) -> None:
    """Replace the file in one step; StorageError if it cannot be written."""
    try:
        state_files.write(path, os.fsencode(text), mode=mode)
    except OSError as error:
        raise StorageError(f"cannot be written: {error.strerror}", where=str(path), hint=_advise(error)) from error


def remove(path: Path) -> None:
    """Remove the file for good, if it is there; StorageError if that fails."""
    try:
        atomic.remove(path)
    except OSError as error:
        raise StorageError(f"cannot be removed: {error.strerror}", where=str(path), hint=_advise(error)) from error


def read_if_exists(path: Path) -> str | None:
    """Return the text with Unix line ends, or None if there is no such file; StorageError if it cannot be read."""
    try:
        stored = state_files.read(path, follows_link=True)
    except OSError as error:
        raise StorageError(
            f"cannot be read: {error.strerror}", where=str(path), hint="Run as root, a playbook with --become"
        ) from error
    if stored is None:
        return None
    return stored.content.decode("utf-8", "surrogateescape").replace("\r\n", "\n").replace("\r", "\n")


def _advise(error: OSError) -> str:
    return "Run as root" if isinstance(error, PermissionError) else "Check the disk of this file, and its free space"
