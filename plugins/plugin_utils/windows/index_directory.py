# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks on a Windows host that a node's index has a directory to itself; ``database/index_directory`` says why.

Directories are compared by the paths that their junctions and links lead to.
"""

from __future__ import annotations

import ntpath
import typing as t

from ...module_utils.common.errors import HostError, Problem
from ...module_utils.common.paths import explain_bad_path, is_within, normalize_path
from ...module_utils.database.index_directory import SET_INDEX, check_file_names, find_overlap, report
from ...module_utils.host.windows import answers, script
from ..common.windows_host import WindowsHost

_MOST_LINKS = 63  # in one path (docs: Reparse Points)


def list_parts(db: str, index: str, others: t.Iterable[str] = ()) -> list[str]:
    """Return the parts that ``check_index`` runs on a host without links, for a prefetch; none for a relative path."""
    if any(explain_bad_path(path, windows=True) for path in (db, index)):
        return []
    return [script.list_links(_select_paths([index, db, *others])), script.list_files(index)]


def check_index(host: WindowsHost, db: str, index: str, others: t.Mapping[str, str] | None = None) -> list[Problem]:
    """Report why a node with these directories would delete files at its start; one problem at most.

    ``others``: path -> purpose, of directories that the index must be kept apart from.
    """
    purposes = {db: "the directory of the data", **(others or {})}
    if not list_parts(db, index):
        return []
    try:
        real = _resolve(host, _select_paths([index, *purposes]))
        paths = answers.split_strings(host.ask(script.list_files(index), expected="PATHS", where=index))
    except HostError as error:
        finding = f"cannot be read ({error.problem}), so it is not known which files it has"
        return [report(index, finding, "Connect as an administrator")]
    for path, purpose in purposes.items():
        if path in real and (relation := find_overlap(real[index], real[path], is_within)):
            return [report(index, f"{relation} {purpose}, {path}", SET_INDEX)]
    return check_file_names(index, map(ntpath.basename, paths))


def _select_paths(paths: t.Iterable[str]) -> list[str]:
    """Return the paths that can be asked for. The target of a mounted volume, for one, has no drive."""
    return [path for path in dict.fromkeys(paths) if not explain_bad_path(path, windows=True)]


def _resolve(host: WindowsHost, paths: t.Sequence[str]) -> dict[str, str]:
    """Map each path to the normalized one that it leads to. It need not exist."""
    real = {path: path for path in paths}
    for _hop in range(_MOST_LINKS):
        asked = _select_paths(real.values())
        links = host.ask_rows(script.list_links(asked), 2, where=paths[0]) if asked else []
        followed = {path: _follow(place, links) for path, place in real.items()}
        if followed == real:
            return {path: normalize_path(place, windows=True) for path, place in real.items()}
        real = followed
    raise HostError("its links lead in a circle", where=paths[0])


def _follow(path: str, links: t.Iterable[t.Sequence[str]]) -> str:
    """Replace the last link on a path by its target."""
    parts = normalize_path(path, windows=True).split("/")
    targets = {normalize_path(link, windows=True): target for link, target in links if target}
    for length in range(len(parts), 1, -1):
        target = targets.get("/".join(parts[:length]))
        if target:
            parent = "\\".join(parts[: length - 1]) + "\\"  # the target of a symbolic link can be relative
            base = target if target.startswith("Volume{") else ntpath.join(parent, target)
            return ntpath.normpath(ntpath.join(base, *parts[length:]))
    return path
