# SPDX-License-Identifier: GPL-3.0-or-later
"""What ``stored_task.py`` finds in the repository for the playbooks backups, status and restore."""

from __future__ import annotations

import typing as t

from ....common.errors import Problem, ProblemFacts
from ..choice.spans import Span
from .other_logs import OtherLog


class StoredBackup(t.TypedDict):
    """A backup of the repository, with the keys that describe a local one."""

    name: str
    database: str
    position: int
    size: int
    version: str
    history: str
    is_empty: bool
    epoch_id: str


class _IfFound(t.TypedDict, total=False):
    location: str
    neighbours: list[str]  # the other directories there, if this one has no backup
    doubt_until: str  # the time up to which it may have events, as in the name of a backup
    claimed: tuple[str, int]  # the database and the beginning of the history that the operator has claimed
    given_up: list[tuple[str, int, str]]  # the same for each log that this has given up, with its epoch
    others: list[OtherLog]
    lacks_rclone: bool
    warnings: list[str]
    # Only if the files were checked.
    lost: dict[str, int]  # the number of missing files, by backup
    last_event: str
    as_of: str
    spans: list[Span]
    unlisted_spans: list[Span]


class Listing(_IfFound):
    """The ``backups``, the name of the ``latest`` log, and the time ``until`` which that goes.

    ``error``: why the repository was not read. ``doubt``: why a restore of latest would be refused.
    """

    backups: list[StoredBackup]
    latest: str
    until: str
    error: ProblemFacts | None
    doubt: ProblemFacts | None


class Protection(t.NamedTuple):
    """How well the repository protects the log of a node.

    ``at_risk_s``: the age of the oldest record that a restore would not get; None if it would not get this log at all.
    ``backup_age_s``: of the newest backup of this log; None if there is none.
    ``lacks_log``: the node has no data, so that age is of the latest log. ``is_on_host``: the repository is local.
    """

    problem: Problem | None = None
    at_risk_s: float | None = None
    backup_age_s: float | None = None
    is_empty: bool = False
    is_on_host: bool = False
    lacks_log: bool = False
