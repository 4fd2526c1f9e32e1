# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the files of a node or a backup with a state of the ledger."""

from __future__ import annotations

from tests.faults.simulation import formats, reader
from tests.faults.simulation.ledger import State
from tests.faults.simulation.reader import Database, Violation, require


def check_directory(db: str, state: State, index: str = "") -> None:
    check_database(db, reader.read_database(db, index), state)


def check_database(where: str, found: Database, state: State) -> None:
    """Raise Violation unless a server would show exactly this state, by its log and by its index."""
    written = state.index_records()
    records = found.records
    for record in records:
        if written.get(record.position) != record:
            raise Violation(f"{where} has a record at {record.position} that does not belong there")
    require(records[-1:] == [*state.records[-1:]], f"{where} lacks the last write, at {state.records[0].position}")
    require(found.epochs == [it for it in written.values() if it.kind == reader.EPOCH], f"{where} lacks an epoch")
    streams = reader.read_streams(records)
    for name, wanted in state.streams.items():
        if streams.get(name) != wanted:
            shown = list(streams.get(name, reader.Stream()).visible)
            raise Violation(f"{where} shows the events {shown} of {name.decode()}, not {list(wanted.visible)}")
    for table in found.tables:
        for entry in table.entries:
            event = written.get(entry.position)
            if not event or (formats.hash_stream(event.stream), event.number) != (entry.hash, entry.number):
                raise Violation(f"{where} has an index entry for {entry.position}, where no such event was written")
    check_index(where, found)


def check_index(where: str, found: Database) -> None:
    """Raise Violation unless the tables lead to each visible event up to their checkpoint once, and to no later one."""
    positions = [entry.position for table in found.tables for entry in table.entries]
    require(len(set(positions)) == len(positions), f"{where} has an index entry twice")
    require(max(positions, default=-1) <= found.indexed, f"{where} has index entries beyond their checkpoint")
    entries = {(entry.number, entry.position) for table in found.tables for entry in table.entries}
    streams = reader.read_streams(found.records)
    for event in reader.list_events(record for record in found.records if record.position <= found.indexed):
        stream = streams[event.stream]
        is_needed = event.number in stream.visible or event.number == stream.last
        if is_needed and (event.number, event.position) not in entries:
            raise Violation(f"{where} lacks the index entry of {event.number}@{event.stream.decode()}")
