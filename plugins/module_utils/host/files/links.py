# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the path to a file: root follows no link on it that another user made."""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

from ...common.errors import ConfigError, blame_file

OWN_DESCRIPTORS = "/proc/self/fd"
MAX_LINKS = 40


def refuse_planted_links(path: str) -> None:
    """Raise ConfigError if this is root and the path leads over a link that another user made."""
    if os.geteuid() != 0:
        return
    todo, at = split_steps(os.path.abspath(path)), "/"
    for _link in range(MAX_LINKS):
        while todo and not os.path.islink(os.path.join(at, todo[-1])):
            at = os.path.join(at, todo.pop())
        if not todo:
            return
        link = os.path.join(at, todo.pop())
        if os.lstat(link).st_uid != 0:
            raise ConfigError(
                f"is a link of user {os.lstat(link).st_uid}, which root does not follow",
                where=link,
                hint="Check its target, and remove the link, or create it again as root",
            )
        target = os.readlink(link)
        at = "/" if target.startswith("/") else at
        todo += split_steps(target)


@contextlib.contextmanager
def open_file(path: Path | str) -> t.Iterator[int]:
    """Open a file of a node, whose account could have put a link or a pipe in its place."""
    no_link = 0 if os.path.dirname(path) == OWN_DESCRIPTORS else os.O_NOFOLLOW
    descriptor = os.open(path, os.O_RDONLY | no_link | os.O_NONBLOCK | os.O_CLOEXEC)
    try:
        with blame_file(path):
            yield descriptor
    finally:
        os.close(descriptor)


def split_steps(path: str) -> list[str]:
    """Return the names on the way, the last one first."""
    return [name for name in reversed(path.split("/")) if name not in ("", ".")]
