# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes the data in directories that an operator names; a mount point stays, and so does a link with its target.

The service's account can change what lies in its own directories. A link is followed only where root or the caller made
it.
"""

from __future__ import annotations

import os
import typing as t

from ..common.errors import DistributionError
from ..host import procfs
from ..host.files import locations
from ..host.files.directories import Others, opened
from . import gate

# Under this name a node keeps its index in its database, unless an option names another place.
INDEX = "index"


class Directory(t.NamedTuple):
    """A directory that is there: where it really is, whether it stays when it is emptied, and what it holds."""

    path: str
    real: str
    stays: bool
    content: gate.Survey


def look(paths: t.Sequence[str]) -> list[Directory]:
    """Examine the directories that are to be deleted, and return those that exist, the inner ones first.

    Raise DistributionError if a path is invalid, or if another file system is mounted below one.
    """
    mounted = locations.read_mount_points()
    directories = list(filter(None, (_examine_directory(path, mounted) for path in paths)))
    ours = {directory.real for directory in directories} | {f"{directory.real}/{INDEX}" for directory in directories}
    for directory in directories:
        foreign = sorted(mount for mount in mounted - ours if mount.startswith(f"{directory.real}/"))
        if foreign:
            raise DistributionError(
                f"{', '.join(foreign)} is mounted below the directory",
                where=directory.path,
                hint="Nothing was removed. Unmount it first, so that its content is not removed",
            )
    by_real_path = {directory.real: directory for directory in directories}
    return sorted(by_real_path.values(), key=lambda directory: -len(directory.real))


def remove(directory: Directory) -> None:
    """Delete the files of a database, and then the directory, unless it has other files or has to stay."""
    with opened(directory.path, Others()) as descriptor:
        if descriptor is None:
            return
        gate.remove_database(_pin(descriptor, directory.real), keep_directory=True)
    if not directory.stays:
        above, name = os.path.split(directory.real)
        with opened(above, Others()) as parent:
            if parent is not None:
                gate.remove_database(f"{_pin(parent, above)}/{name}")


def _pin(descriptor: int, path: str) -> str:
    """Return a path to an open directory that no one can redirect; on a controller without /proc, its own ``path``."""
    return f"/proc/self/fd/{descriptor}" if procfs.PROC.is_dir() else path


def _examine_directory(path: str, mounted: set[str]) -> Directory | None:
    """Resolve a directory that is to be deleted, and list its content; None if it does not exist."""
    if not os.path.isabs(path) or os.path.normpath(path) == "/":
        raise DistributionError(f"expected an absolute path of a directory, found {path!r}", where="directories")
    with opened(path, Others()) as descriptor:
        if descriptor is None:
            return None
        real = os.path.realpath(_pin(descriptor, path))
        content = gate.survey(_pin(descriptor, path))
    has_mount = any(f"{mount}/".startswith(f"{real}/") for mount in mounted)
    return Directory(path, real, has_mount or real != os.path.normpath(path), content)
