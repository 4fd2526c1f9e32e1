# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks on a machine that a node's index has a directory to itself.

At each start a node deletes every file there that its index map does not name; only subdirectories stay (Initialize in
TableIndex.cs; measured on 3.4.0, 4.1.4 and 26.1.0). If that is the directory of its log, it runs on with the open
files, and has no event after its next start. Servers compare Index and Db by their spelling, or not at all.
"""

from __future__ import annotations

import os
import re
import typing as t

from ..common.errors import Problem, ServiceError
from ..host.files import locations
from . import data_directory

DANGER = "At each start a node deletes every file in its Index that is not a part of the index"
SET_INDEX = "Set Index in eventstore_database_options to a directory of its own, or remove it: the default is Db/index"
# The note of a move, also while it is written; and what NFS makes of a deleted table that is still open.
_DISPENSABLE = re.compile(rf"{data_directory.FORMER}|\.{data_directory.FORMER}\.\d+\.new|\.nfs[0-9a-f]+")


def check_index(db: str, index: str, others: t.Mapping[str, str] | None = None) -> list[Problem]:
    """Report why a node with these directories would delete files at its start; one problem at most.

    ``index``: the effective one, also if that is the default. ``others``: path -> purpose, of directories that the
    index must be kept apart from. Directories are compared by device and inode, and need not exist yet.
    """
    if locations.is_same(index, db):
        hint = f"{SET_INDEX}. If the node has this Index already, correct it in the node's configuration file too"
        return [report(index, f"is the directory of the data, {db}", hint)]
    for path, purpose in (others or {}).items():
        if relation := find_overlap(index, path, locations.is_inside):
            return [report(index, f"{relation} {purpose}, {path}", SET_INDEX)]
    try:
        names = _list_files(index)
    except OSError as error:
        finding = f"cannot be read ({error.strerror}), so it is not known which files it has"
        return [report(index, finding, "Run the playbook with --become")]
    return check_file_names(index, names)


def find_overlap(index: str, path: str, is_inside: t.Callable[[str, str], bool]) -> str:
    """Say whether the index directory "is" or "contains" another directory that it would endanger; else return "".

    A subdirectory of the index is safe, except for those that the server uses, or that are removed with the index.
    """
    if not is_inside(path, index):
        return ""
    if is_inside(index, path):
        return "is"
    names = {"index", *data_directory.INDEX_DIRECTORIES, *filter(data_directory.is_known_directory, path.split("/"))}
    return "contains" if any(is_inside(path, f"{index}/{name}") for name in names) else ""


def check_file_names(index: str, names: t.Iterable[str]) -> list[Problem]:
    """Return a problem if an index directory has files that are not the index's, as a node would delete them."""
    foreign = sorted(
        name for name in names if not data_directory.INDEX_FILE.fullmatch(name) and not _DISPENSABLE.fullmatch(name)
    )
    if not foreign:
        return []
    hint = (
        SET_INDEX
        if data_directory.is_database(foreign)
        else "Move these files to another directory, or set another Index"
    )
    from . import gate  # rarely used

    return [report(index, f"has other files: {gate.list_names(foreign)}", hint)]


def require_safe_index(db: str, index: str, others: t.Mapping[str, str] | None = None) -> None:
    """Raise ServiceError for the problem that ``check_index`` reports."""
    for problem in check_index(db, index, others):
        raise ServiceError.of(problem)


def report(index: str, finding: str, hint: str) -> Problem:
    """Return the problem unsafe-index: the node's option Index names a directory whose files a start would delete.

    ``finding`` says what is wrong, in words that follow the path.
    """
    return Problem("unsafe-index", f"Index {index} {finding}. {DANGER}", hint)


def _list_files(index: str) -> list[str]:
    """List the names in a directory, without subdirectories; none if it does not exist."""
    try:
        with os.scandir(index) as entries:
            return [entry.name for entry in entries if not entry.is_dir()]
    except (FileNotFoundError, NotADirectoryError):
        return []
