# SPDX-License-Identifier: GPL-3.0-or-later
"""What the logs and backups of a host can restore, for playbook backups."""

from __future__ import annotations

import typing as t

from ....common.dry_runs import read_only
from ....common.errors import EventStoreError
from . import log_ends, spans
from .sources import LogQuery, list_node_sources, list_sources
from .spans import Span


class Restorable(t.NamedTuple):
    """How the logs of the nodes and their old data end, and the times to which a restore can go back.

    ``failure``: why the ``spans`` are not known. A failed disk must not hide the list of backups.
    """

    ends: log_ends.Ends
    spans: t.Sequence[Span] = ()
    failure: str = ""


@read_only
def describe(query: LogQuery) -> Restorable:
    try:
        ends = log_ends.read_ends(list_node_sources(query.data))
    except (EventStoreError, OSError):
        ends = log_ends.Ends(logs=[], is_complete=False)
    try:
        return Restorable(ends, find_spans(query))
    except (EventStoreError, OSError) as error:
        return Restorable(ends, failure=str(error))


def find_spans(query: LogQuery) -> list[Span]:
    return spans.find_spans(list_sources(query.open_store(), query.data))
