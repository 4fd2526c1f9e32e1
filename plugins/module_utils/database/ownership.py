# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether the directories that the inventory names are those of a node, before their files are replaced."""

from __future__ import annotations

import os
import typing as t

from ..common.errors import Problem, ServiceError
from ..config import cluster_secrets
from ..host.files import locations
from . import data_directory, gate


class Directories(t.NamedTuple):
    """The directories of a node, as its machine spells them."""

    db: str
    index_directory: str


class Paths(t.Protocol):
    """What is known of the directories of a machine."""

    def is_same(self, one: str, other: str) -> bool:
        """Tell whether two paths lead to the same directory."""

    def find_parent(self, directory: str) -> str:
        """Return the directory that contains this one."""

    def has_database(self, directory: str) -> bool:
        """Tell whether a directory has the log of a node, and not only a few stray files."""

    def has_files(self, directory: str) -> bool:
        """Tell whether a directory has any file of a database."""


class LocalPaths:
    """The ``Paths`` of this machine."""

    def is_same(self, one: str, other: str) -> bool:
        """Tell whether two paths lead to the same directory."""
        return locations.is_same(one, other)

    def find_parent(self, directory: str) -> str:
        """Return the directory that contains this one, after links are resolved."""
        return os.path.dirname(os.path.realpath(directory))

    def has_database(self, directory: str) -> bool:
        """Tell whether a directory has a database, even a damaged one."""
        return data_directory.find(directory, salvage=True) is not None

    def has_files(self, directory: str) -> bool:
        """Tell whether a directory has any file of a database or an index. The secrets precede the first start."""
        return any(name != cluster_secrets.FILE for name in gate.survey(directory).known)


def require_own(planned: Directories, in_use: Directories | None, was: str | None, paths: Paths, refused: str) -> None:
    """Raise ServiceError unless the planned directories are the node's own, so that their files may be replaced.

    The inventory may name others. ``in_use``: those in the node's configuration. ``was``: where the node was last seen
    to have data. ``refused``: the first words of the hint.
    """
    db, index = planned
    was = was or (in_use.db if in_use else None)
    if was is None:
        where, problem = db, "has files of a database, and no node of this cluster is known to have used it"
        is_wrong = paths.has_files(db)
    elif not paths.is_same(was, db):
        where, problem = db, f"is planned as the directory of the data, but the node has them in {was}"
        is_wrong = paths.has_database(was) or paths.has_files(db)
    else:
        fault = _explain_wrong_index(planned, in_use, paths)
        where, problem, is_wrong = index, f"is planned as the directory of the index, but {fault}", bool(fault)
    if is_wrong:
        hint = f"{refused}. Correct eventstore_data_dir, data_dir in eventstore_nodes, or the option Index"
        raise ServiceError.of(Problem("other-directory", problem, hint, where))


def _explain_wrong_index(planned: Directories, in_use: Directories | None, paths: Paths) -> str:
    """Say why the planned index is not that of the node; empty if it is."""
    db, index = planned
    if not paths.is_same(db, index) and paths.has_database(index):
        return "has another database"
    around = paths.find_parent(index)
    if not paths.is_same(db, around) and paths.has_database(around):
        return f"lies in another database, {around}"
    if in_use and paths.is_same(in_use.db, db) and not paths.is_same(in_use.index_directory, index):
        return f"the node has it in {in_use.index_directory}"
    return ""
