# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps copies of events out of git, by a line in the .gitignore beside them."""

from __future__ import annotations

import os
import re
from pathlib import Path


def is_in_repository(path: Path) -> bool:
    """Tell whether git would see a path."""
    return any(os.path.lexists(parent / ".git") for parent in path.resolve().parents)


def escape(name: str) -> str:
    """Return the pattern that matches a file name. Git has no way to write a line break."""
    return re.sub(r"[\r\n]", "?", re.sub(r"[][*?\\ ]", r"\\\g<0>", name))


def add_directory(path: Path) -> None:
    """Ignore a directory, without putting a file into it."""
    real = path.resolve()
    add(real.parent, f"/{escape(real.name)}/")


def add(directory: Path, *patterns: str) -> None:
    """Append the patterns that a directory's .gitignore lacks. A failure counts only inside a repository."""
    path = directory / ".gitignore"
    try:
        # In a directory such as /tmp, another account may have put a link there. Git does not follow one either.
        flags = os.O_RDWR | os.O_CREAT | os.O_APPEND | os.O_NOFOLLOW | os.O_NONBLOCK
        with open(os.open(path, flags, 0o644), "r+b") as file:
            present = file.read()
            if missing := [line for line in map(os.fsencode, patterns) if line not in present.splitlines()]:
                separator = b"\n" if present and not present.endswith(b"\n") else b""
                file.write(separator + b"\n".join(missing) + b"\n")
                file.flush()
                os.fsync(file.fileno())
    except OSError:
        if is_in_repository(path):
            raise
