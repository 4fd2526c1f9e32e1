# SPDX-License-Identifier: GPL-3.0-or-later
"""Sets ``kurrent.ddb`` aside before a version starts that may be unable to use it.

A newer series migrates this file at its first start. An older one then exits while it starts, and rebuilds the file if
there is none (measured from 26.1.0 to 26.0.3). It also holds the schema registry, so it is never deleted.
"""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ...common import server_traits
from ...common.errors import StorageError
from ...common.versions import is_older_series, parse_release
from ...database import data_directory, gate
from ...host.files import atomic

FILE = "kurrent.ddb"
EFFECT = (
    "Secondary indexes give incomplete results until the node has rebuilt them, and its schema registry may be empty"
)
# The name of a file -> its size and the time of its last change.
Listing = dict[str, tuple[int, float]]


class Directory(t.Protocol):
    """The data directory of a stopped node, on Linux or on Windows."""

    path: str

    def list_files(self) -> Listing:
        """List the entries whose names begin with ``FILE``."""

    def rename(self, name: str, target: str, /) -> None:
        """Rename an entry durably, and replace nothing."""


class LinuxDirectory:
    """Implements ``Directory``."""

    def __init__(self, path: str) -> None:
        self.path = path

    def list_files(self) -> Listing:
        try:
            found = {name: Path(self.path, name).lstat() for name in os.listdir(self.path) if name.startswith(FILE)}
        except FileNotFoundError:
            return {}
        except OSError as error:
            raise StorageError(f"cannot be listed: {error.strerror}", where=self.path) from error
        return {name: (status.st_size, status.st_mtime) for name, status in found.items()}

    def rename(self, name: str, target: str) -> None:
        source = Path(self.path, name)
        try:
            gate.move(source, source.with_name(target))
            atomic.sync(self.path)
        except OSError as error:
            raise StorageError(f"cannot be renamed to {target}: {error.strerror}", where=str(source)) from error


def must_set_aside(last: str, following: str) -> bool:
    """Tell whether the file must go before version ``following`` starts on a node that has run ``last``."""
    if parse_release(last) is None or parse_release(following) is None:
        return False
    if server_traits.traits(last).secondary_indexes:
        return is_older_series(following, last)
    # A version without such a file can only have inherited it, from any newer series.
    return server_traits.traits(following).secondary_indexes


def describe_going_back(new: str, old: str) -> str:
    """Say what a return to the old version means for the file; empty if the old version has none, or keeps it."""
    if not (server_traits.traits(old).secondary_indexes and must_set_aside(new, old)):
        return ""
    return (
        f"A node that goes back to {old} sets its {FILE} aside, because {new} may have changed that file. {EFFECT}. "
        "Schemas that it then lacks cannot be registered again under the same names"
    )


class _Renamed(t.NamedTuple):
    """The files that were set aside, in that order, and the ``suffix`` that their names have got."""

    names: list[str]
    suffix: str


class SecondaryIndexes:
    """The files of the nodes of a service that goes from version ``start`` to ``end``.

    What the operator must be told is appended to ``notes``.
    """

    def __init__(self, start: str, end: str, directories: t.Sequence[Directory], notes: list[str]) -> None:
        self._start, self._end, self._directories, self._notes = start, end, directories, notes
        self._before_start: dict[str, Listing] = {}
        self._of_start: dict[str, _Renamed] = {}  # the files that ``start`` has used

    def forward(self) -> None:
        """Prepare the stopped nodes for ``end``."""
        for directory in self._directories:
            if must_set_aside(self._start, self._end):
                renamed = self._set_aside(directory, self._end)
                if FILE in renamed.names and server_traits.traits(self._start).secondary_indexes:
                    self._of_start[directory.path] = renamed
            if must_set_aside(self._end, self._start):
                self._before_start[directory.path] = directory.list_files()

    def back(self) -> None:
        """Prepare the stopped nodes for ``start`` again. If ``end`` has failed before it touched the file, it stays."""
        for directory in self._directories:
            before = self._before_start.get(directory.path)
            if directory.path not in self._of_start and before is not None and directory.list_files() != before:
                self._set_aside(directory, self._start)

    def put_back(self) -> None:
        """Finish ``back`` once ``start`` is installed again, because ``end`` may exit if it finds the file of that."""
        for directory in self._directories:
            if renamed := self._of_start.pop(directory.path, None):
                self._put_back(directory, renamed)

    def _set_aside(self, directory: Directory, version: str) -> _Renamed:
        renamed = _rename_files_in_use(directory)
        if FILE in renamed.names:
            self._notes.append(_describe_aside(directory, renamed, version))
        return renamed

    def _put_back(self, directory: Directory, renamed: _Renamed) -> None:
        """Give ``start`` its own file again, with all schemas, in place of any that ``end`` has begun."""
        begun = _rename_files_in_use(directory)
        for name in reversed(renamed.names):
            directory.rename(name + renamed.suffix, name)
        self._notes.remove(_describe_aside(directory, renamed, self._end))
        if begun.names:
            names = ", ".join(name + begun.suffix for name in sorted(begun.names))
            self._notes.append(f"You can delete {names} in {directory.path}, which {self._end} had begun to build")


def _rename_files_in_use(directory: Directory) -> _Renamed:
    """Rename the file and its companions. The file goes last, so that no new one meets the old write-ahead log."""
    present = directory.list_files()
    names = sorted(filter(_is_in_use, present), reverse=True)
    suffix = "~"
    while any(name + suffix in present for name in (*names, FILE)):
        suffix += "~"
    for name in names:
        directory.rename(name, name + suffix)
    return _Renamed(names, suffix)


def _describe_aside(directory: Directory, renamed: _Renamed, version: str) -> str:
    why = f"{version} may be unable to use it. {EFFECT}"
    if not server_traits.traits(version).secondary_indexes:
        why = f"{version} does not use it, and a later upgrade might not start with it"
    return (
        f"{FILE} in {directory.path} was set aside as {FILE}{renamed.suffix}, because {why}. Delete the old file when "
        "you no longer need the schemas in it"
    )


def _is_in_use(name: str) -> bool:
    """Tell a file of the server from one that was set aside, and from an operator's own copy."""
    return not name.endswith("~") and (data_directory.is_known_file(name) or data_directory.is_known_directory(name))
