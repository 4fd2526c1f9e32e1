# SPDX-License-Identifier: GPL-3.0-or-later
"""What the clients were told: the state of the database after each acknowledged write. It never reads a file."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field

from tests.faults.simulation.reader import Record, Stream


@dataclass(frozen=True, eq=False)
class State:
    """The database after a write of ``records``. Restores make the states a tree."""

    parent: State | None = None
    records: t.Sequence[Record] = ()
    streams: t.Mapping[bytes, Stream] = field(default_factory=dict)
    softly_deleted: frozenset[bytes] = frozenset()

    def list_lineage(self) -> list[State]:
        """List the states from the first write up to this one."""
        states, state = [], self
        while state.parent:
            states.append(state)
            state = state.parent
        return states[::-1]

    def index_records(self) -> dict[int, Record]:
        """Return all records that were written up to this state, by position."""
        return {record.position: record for state in self.list_lineage() for record in state.records}

    def find_before(self, end: int) -> State:
        """Return the state that a node has if it has copied this log up to a position."""
        return [state for state in self.list_lineage() if state.records[-1].position < end][-1]


class Moment(t.NamedTuple):
    """The Unix time of a write, and its result."""

    time: int
    state: State


class Ledger:
    """``current``: the state that the cluster must have now. ``moments``: all that it has ever had, in order."""

    def __init__(self) -> None:
        self.current = State()
        self.moments: list[Moment] = []

    def add(self, time: int, state: State) -> None:
        self.current = state
        self.moments.append(Moment(time, state))
