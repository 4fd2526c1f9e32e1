# SPDX-License-Identifier: GPL-3.0-or-later
"""Raft's entries as the server's records: an epoch, or a batch of prepares.

An entry that is read has its ``position`` and ``ticks`` in its payload, so a follower writes the leader's bytes. One
from which a scavenge has removed events cannot be made again, so it also has its ``records``.
"""

from __future__ import annotations

import json
import time
import typing as t
import uuid

from lab.node import gaps, records
from lab.node.raft import SERVER_LAYOUT, Entry, Kind
from lab.node.records import BEGINS, ENDS, HAS_DATA, IS_COMMITTED, IS_JSON, LENGTH, Epoch, Prepare, Record

if t.TYPE_CHECKING:
    from lab.node.chunks import Chunks

# The server has no list of voters, so a change of it is an event in this stream.
VOTERS = "$lab-voters"
# A scavenge point is the last record of its chunk.
POINTS = "$scavengePoints"


class Stored(t.NamedTuple):
    """An entry, and the positions at which it begins and ends."""

    entry: Entry
    start: int
    end: int


class Layout(t.Protocol):
    """How the entries of one database lie in its chunks."""

    def write(self, entry: Entry, end: int) -> Stored:
        """Write an entry behind ``end``."""

    def read(self, end: int) -> Stored:
        """Read the entry behind ``end``. ValueError says what is wrong."""

    def note(self, stored: Stored) -> None:
        """Take an entry as the last one of the log."""


class ServerLayout:
    """The layout of the server, and of each database that the stand-in begins."""

    def __init__(self, chunks: Chunks) -> None:
        self._chunks = chunks
        self._epoch = -1
        self._events: dict[str, set[str]] = {}

    def write(self, entry: Entry, end: int) -> Stored:
        fields = json.loads(entry.payload)
        if "records" in fields:
            return self._copy(list(map(bytes.fromhex, fields["records"])), end)
        ticks = fields.get("ticks") or records.TICKS_AT_1970 + time.time_ns() // 100
        unplaced: t.Sequence[Record]
        if entry.kind is Kind.EPOCH:
            unplaced = [Epoch(0, entry.term, fields["epochId"], self._epoch, ticks, tuple(fields["voters"]))]
        elif entry.kind is Kind.VOTERS:
            event = str(uuid.UUID(int=len(self._events.get(VOTERS, ())) + 1))
            change = {"eventId": event, "eventType": "$voters", "data": fields["voters"]}
            unplaced = self._prepare(VOTERS, [change], entry.term, ticks)
        else:
            unplaced = self._prepare(fields["stream"], fields["events"], entry.term, ticks)
        if fields.get("position", end) > end:
            end = self._chunks.complete(end)
        placed: list[Record] = []
        for record in unplaced:
            placed.append(self._place(record, end, placed))
            if not self._chunks.has_room(len(records.pack(placed[-1])), end):
                end = self._chunks.complete(end)
                placed[-1] = self._place(record, end, placed[:-1])
            framed = records.pack(placed[-1])
            self._chunks.write(framed, end)
            end += len(framed)
        if fields.get("stream") == POINTS:
            end = self._chunks.complete(end)
        return Stored(_to_entry(placed), placed[0].position, end)

    def _copy(self, batch: t.Sequence[bytes], end: int) -> Stored:
        found = list(map(records.unpack, batch))
        for record, framed in zip(found, batch):
            if record.position > end:
                end = self._chunks.complete(end)
            self._chunks.write(framed, end)
            end += len(framed)
        return Stored(_to_entry(found), found[0].position, end)

    def read(self, end: int) -> Stored:
        found: list[Record] = []
        while not found or (isinstance(found[-1], Prepare) and not found[-1].flags & ENDS):
            position = self._chunks.skip_unused(end)
            size = int.from_bytes(self._chunks.read(LENGTH.size, position), "little") + 2 * LENGTH.size
            framed = b""
            if self._chunks.has_room(size, position):  # the server's files are preallocated with zeros
                framed = self._chunks.read(size, position).ljust(size, b"\0")
            if len(framed) != size:
                raise ValueError(f"There is not enough space to read full record (length prefix: {size - 8}).")
            found.append(records.unpack(framed))
            end = position + size
        return Stored(_to_entry(found), found[0].position, end)

    def note(self, stored: Stored) -> None:
        fields = json.loads(stored.entry.payload)
        if stored.entry.kind is Kind.EPOCH:
            self._epoch = stored.start
        else:
            self._events.setdefault(fields["stream"], set()).update(event["eventId"] for event in fields["events"])

    def _prepare(self, stream: str, events: list[dict[str, t.Any]], term: int, ticks: int) -> list[Prepare]:
        """Number the events of a batch. One that the stream has already becomes a write without data."""
        known, added = self._events.get(stream, set()), set[str]()
        prepares = []
        for offset, event in enumerate(events):
            number = len(known) + len(added)
            flags = IS_COMMITTED | (BEGINS if offset == 0 else 0) | (ENDS if offset == len(events) - 1 else 0)
            data = b""
            if event["eventId"] not in known and event["eventId"] not in added:
                added.add(event["eventId"])
                flags |= HAS_DATA | IS_JSON
                data = json.dumps(event["data"], separators=(",", ":")).encode()
            kind = event["eventType"]
            prepares.append(Prepare(0, flags, 0, offset, number, stream, event["eventId"], term, ticks, kind, data))
        return prepares

    @staticmethod
    def _place(record: Record, position: int, before: t.Sequence[Record]) -> Record:
        if isinstance(record, Epoch):
            return record._replace(position=position)
        return record._replace(position=position, batch=before[0].position if before else position)


def _parse_data(data: bytes) -> t.Any:
    """Parse an event's data. The server never does, so corrupt JSON is served as text."""
    try:
        return json.loads(data or "null")
    except ValueError:
        return data.decode("utf-8", "replace")


def _to_entry(batch: t.Sequence[Record]) -> Entry:
    first = batch[0]
    fields: dict[str, object] = {"position": first.position, "ticks": first.ticks}
    if isinstance(first, Epoch):
        fields |= {"epochId": first.id, "voters": first.voters, **SERVER_LAYOUT}
        return Entry(first.number, Kind.EPOCH, json.dumps(fields).encode())
    events = [
        {"eventId": record.id, "eventType": record.type, "data": _parse_data(record.data)}
        for record in batch
        if isinstance(record, Prepare)
    ]
    fields |= {"stream": first.stream, "events": events}
    if any(map(gaps.is_filler, batch)):
        fields["records"] = [records.pack(record).hex() for record in batch]
    if first.stream == VOTERS:
        return Entry(first.term, Kind.VOTERS, json.dumps({**fields, "voters": events[0]["data"]}).encode())
    return Entry(first.term, Kind.EVENTS, json.dumps(fields).encode())
