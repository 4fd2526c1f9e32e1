# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes the files of databases and of their indexes, which it recognizes by their exact names.

Other files stay with their directory, and so does a directory that is a mount point or is reached through a link.
Nothing is removed if another file system is mounted below a directory, if a path has a link of another account than
root or the task's, or if a process has a file open there. Links inside the directories are not followed.
"""

from __future__ import annotations

import os
import re
import typing as t
from pathlib import Path

from ..database import gate, removal
from ..service.running import data


class Removed(t.NamedTuple):
    """The directories that were ``removed`` or emptied, and the other files in them, which are ``left``."""

    removed: list[str]
    left: list[str]


def remove(paths: t.Sequence[str], nodes: t.Mapping[str, t.Sequence[str]], *, check: bool) -> Removed:
    """DELETE the data in these directories. ``nodes``: configuration file -> where that node must have had its data."""
    for config, planned in nodes.items():
        index = planned[-1] if planned[1:] else os.path.join(planned[0], "index")
        data.require_own(config, planned[0], index, refused="Nothing was removed")
    directories = removal.look(paths)
    named = {directory.real for directory in directories}
    left = []
    for directory in directories:
        foreign = [name for name in directory.content.foreign if f"{directory.real}/{name}" not in named]
        left += [os.path.join(directory.path, name) for name in foreign]
    wanted = [directory for directory in directories if _has_something_to_remove(directory)]
    if not check:
        for directory in wanted:
            gate.require_unused(directory.path)
        for directory in wanted:
            removal.remove(directory)
    return Removed(sorted(directory.path for directory in wanted), sorted(set(left)))


def _has_something_to_remove(directory: removal.Directory) -> bool:
    """Tell whether a directory has files of a database, or is empty and need not stay."""
    return bool(directory.content.known) or not (directory.stays or directory.content.foreign)


def remove_clone_copies(directory: str, *, check: bool = False) -> Removed:
    """DELETE the backups with new passwords that playbook clone has made in a cluster's directory for backups."""
    found = Path(os.path.expanduser(directory)).glob("*-clone")
    copies = [path for path in found if re.fullmatch(r"\d{8}T\d{6}Z-clone", path.name) and not path.is_symlink()]
    return remove([str(part) for path in sorted(copies) for part in (path, path / "db")], {}, check=check)
