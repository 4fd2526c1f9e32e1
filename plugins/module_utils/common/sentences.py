# SPDX-License-Identifier: GPL-3.0-or-later
"""Parts of messages: lists of names, shortened or grouped by what is said of them, and advice that several share."""

from __future__ import annotations

import typing as t

from .errors import Playbook, Remedy

T = t.TypeVar("T")
Name = t.TypeVar("Name")
MAX_NAMES = 10

# The way out where a node has no service of its own; the guide has each step.
OWN_SERVICE = (
    "Give the node a systemd service of its own first, one host at a time, as the guide 'Taking over an "
    "existing cluster' shows"
)
_IMPORT = Remedy("Then, limited to that host", Playbook("backup_import", {"import_path": "/srv/copy"}))
WITHOUT_SYSTEMD = (
    "This host has no systemd, so take_over and migrate cannot control its node. Deploy a new cluster on other hosts, "
    f"stop this node, and copy its data directory to /srv/copy on one of them. {_IMPORT}. Finally restore the backup "
    "that it names"
)
EMPTY_HINT = (
    "To start a host without its data and replicate from scratch, if the other nodes have quorum: -e start_empty=<host>"
)
DEPLOY = Remedy("To deploy a new or reinstalled host, keeping any existing data", Playbook("site"))
ADOPT = Remedy("Then", Playbook("adopt"), Playbook("take_over"))


def join_names(names: t.Iterable[str]) -> str:
    """Join the first ``MAX_NAMES`` names with commas, and say how many more there are."""
    listed = list(names)
    more = f" and {len(listed) - MAX_NAMES} more" if len(listed) > MAX_NAMES else ""
    return ", ".join(listed[:MAX_NAMES]) + more


def group_by_statement(pairs: t.Iterable[tuple[T, Name]]) -> dict[T, list[Name]]:
    """Group pairs of a statement and a name into a mapping from each statement to its names."""
    names: dict[T, list[Name]] = {}
    for statement, name in pairs:
        names.setdefault(statement, []).append(name)
    return names
