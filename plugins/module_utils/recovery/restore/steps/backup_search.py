# SPDX-License-Identifier: GPL-3.0-or-later
"""The question which backup the operator means, and its answer. ``plugin_utils/recovery/backup_choice.py`` decides."""

from __future__ import annotations

import typing as t

if t.TYPE_CHECKING:
    from ....common.errors import Problem
    from ..stored.findings import Listing

Backups = t.Sequence[t.Mapping[str, t.Any]]  # as catalog.describe lists them


class Search(t.NamedTuple):
    """``backup``: a name, or latest; it may be empty if there is a point. The other fields say what each place has."""

    backup: str
    hosts: t.Mapping[str, Backups | None]  # None for one that has not answered
    away: t.Sequence[str] | None = None  # the names that eventstore_backup_list has printed; None if it has not run
    stored: Listing | None = None  # None if the repository was not read


class Found(t.NamedTuple):
    """The backup, and the ``hosts`` that have it. ``is_away``: neither a host nor the controller has it.

    ``problem``: why it cannot be restored. A restore that has already replaced the data needs no backup to finish.
    """

    name: str
    hosts: t.Sequence[str] = ()
    is_away: bool = False
    is_stored: bool = False  # the repository has it
    searches_all_logs: bool = False  # it is a log of the repository, but the point may come from any other
    has_rival: bool = False  # logs compete, or a claim has given up one
    problem: Problem | None = None
    warnings: t.Sequence[str] = ()
