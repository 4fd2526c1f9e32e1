# SPDX-License-Identifier: GPL-3.0-or-later
"""Scavenges take their time, can be asked for and stopped, and are told in ``$scavenges``.

They remove the events that ``$tb`` and ``$maxCount`` hide from the complete chunks, but never the last one of a stream.

Measured on 3.4.0, 4.1.4, 5.0.11, 23.10.6, 24.10.4 and 26.1.0. From 22.10 on a run goes up to a scavenge point: the last
one if the node has not reached it, else a new one (measured on 24.10.14 and 26.1.0).
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import typing as t
import uuid
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import EMPTY_ID
from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from lab.node import gaps, records
from lab.node.layout import POINTS
from lab.node.node import NotReady, WriteTimeout
from lab.node.streams import to_payload
from lab.node.version import VERSION

if t.TYPE_CHECKING:
    from lab.node.chunks import Chunks
    from lab.node.node import Node

STREAM = "$scavenges"
# The seconds that one takes.
DURATION = "LAB_SCAVENGE_S"
# If set, the log's first scavenge point reaches the node too late, and that run fails (measured on 26.0.4).
LATE_POINT = "LAB_SCAVENGE_POINT_IS_LATE"
HAS_STREAM = bool(server_traits.has(VERSION, "4.0.0"))
HAS_POINTS = server_traits.traits(VERSION).scavenge_points
UNKNOWN, RUNNING, SUCCESS, STOPPED, ERRORED = "Unknown", "InProgress", "Success", "Stopped", "Errored"

SOFT_DELETES = (2**31 - 1, 2**63 - 1)  # as $tb


def remove_hidden(chunks: Chunks, committed: int, point: int | None) -> None:
    """Rewrite the complete chunks that have hidden events. With a scavenge ``point``, only the log up to it counts."""
    events = _read_events(chunks, committed)
    if point is not None:
        end = next((it.position for it in events if (it.stream, it.number) == (POINTS, point)), 0)
        events = [event for event in events if event.position < end]
    hidden = _find_hidden(events)
    for number in sorted({position // chunks.size for position in hidden}.intersection(chunks.list_complete())):
        if (number + 1) * chunks.size <= committed:
            chunks.scavenge(number, hidden)


def _read_events(chunks: Chunks, end: int) -> list[records.Prepare]:
    events, position = [], 0
    while (position := chunks.skip_unused(position)) < end:
        length = records.LENGTH.unpack(chunks.read(records.LENGTH.size, position))[0] + 2 * records.LENGTH.size
        record = records.unpack(chunks.read(length, position))
        if isinstance(record, records.Prepare) and record.flags & records.HAS_DATA and not gaps.is_filler(record):
            events.append(record)
        position += length
    return events


def _find_hidden(events: t.Sequence[records.Prepare]) -> set[int]:
    """Return the positions of the events that the last metadata of their streams hide."""
    last, hidden = {event.stream: event for event in events}, set()
    for event in events:
        metadata, newest = last.get(f"$${event.stream}"), last[event.stream]
        limits = json.loads(metadata.data) if metadata else None
        if metadata and isinstance(limits, dict) and event is not newest:
            first, count = limits.get("$tb") or 0, limits.get("$maxCount") or 0
            is_truncated = event.position < metadata.position if first in SOFT_DELETES else event.number < first
            if is_truncated or 0 < count <= newest.number - event.number:
                hidden.add(event.position)
    return hidden


class Scavenges:
    """Those of one node, one at a time. After a restart it knows of none, and removes what is left of the last one."""

    def __init__(self, node: Node, log: t.Callable[[str], None]) -> None:
        self._node = node
        self._log = log
        self._running: asyncio.Task[None] | None = None
        self.last, self.result = EMPTY_ID, UNKNOWN
        self._directory = Path(node.options.value("Db"))
        index = node.index_directory if HAS_POINTS else self._directory
        self._reached = index / "scavenging/scavenging.db"  # here just the number of the point
        for path in self._directory.glob("*.scavenge.tmp"):
            log(f"Deleting temporary file {path}...")
            path.unlink()

    @property
    def current(self) -> str:
        """The id of the one that runs; "" for none."""
        return self.last if self._running is not None else ""

    def start(self, *, sync_only: bool = False) -> str:
        """The id of the new one; "" if one runs already."""
        if self._running is not None:
            return ""
        self.last, self.result = str(uuid.uuid4()), RUNNING
        self._running = asyncio.get_running_loop().create_task(self._run(self.last, sync_only))
        return self.last

    async def stop(self, scavenge: str) -> bool:
        """Whether it ran."""
        running = self._running
        if running is None or scavenge != self.last:
            return False
        running.cancel()
        await running
        return True

    async def _run(self, scavenge: str, sync_only: bool) -> None:
        last = (self._node.streams.last(POINTS) or {"number": -1})["number"]
        is_behind = last > (int(self._reached.read_text()) if self._reached.is_file() else -1)
        if sync_only and not is_behind:
            self._log("SCAVENGING: No existing scavenge point to sync with, nothing to do.")
            self.result, self._running = SUCCESS, None
            return
        point = last if is_behind else last + 1
        self._log("SCAVENGING: started scavenging of DB.")
        await self._tell("$scavengeStarted", scavenge)
        temporary = self._directory / f"{uuid.uuid4()}.scavenge.tmp"
        temporary.touch()
        try:
            if HAS_POINTS:
                self._log(f"SCAVENGING: {'Using existing' if is_behind else 'Adding new'} scavenge point {point}")
            if HAS_POINTS and not is_behind:
                await self._write(POINTS, "$scavengePoint", {"number": point})
            if HAS_POINTS and last < 0 and os.environ.get(LATE_POINT):
                self._log("SCAVENGING: Unexpected error when scavenging: System.NullReferenceException")
                self.result = ERRORED
            else:
                await self._scavenge(point)
        except asyncio.CancelledError:
            self.result = STOPPED
        self._running = None
        temporary.unlink(missing_ok=True)
        self._log("SCAVENGING: total time taken: 00:00:01.0000000, total space saved: 0.")
        await self._tell("$scavengeCompleted", scavenge)

    async def _scavenge(self, point: int) -> None:
        await asyncio.sleep(float(os.environ.get(DURATION, "1")))
        self._remove_hidden(point if HAS_POINTS else None)
        if HAS_POINTS:
            self._reached.parent.mkdir(parents=True, exist_ok=True)
            self._reached.write_text(str(point))
        self.result = SUCCESS

    def _remove_hidden(self, point: int | None) -> None:
        disk = self._node.disk
        if disk.chunks.list_complete() and any(name.startswith("$$") for name in self._node.streams.names()):
            try:
                remove_hidden(disk.chunks, disk.chaser.position, point)
            except (ValueError, TypeError) as error:  # a corrupt record, or limits that are no numbers
                self._log(f"SCAVENGING: nothing more is removed: {error}")

    async def _tell(self, kind: str, scavenge: str) -> None:
        if not HAS_STREAM:
            return
        data: dict[str, t.Any] = {"scavengeId": scavenge, "nodeEndpoint": str(self._node.membership.own.external_http)}
        if kind == "$scavengeCompleted":
            data |= {"result": self.result, "error": None, "timeTaken": "00:00:01", "spaceSaved": 0}
        await self._write(STREAM, kind, data)

    async def _write(self, stream: str, kind: str, data: dict[str, t.Any]) -> None:
        event = {"eventId": str(uuid.uuid4()), "eventType": kind, "data": data}
        with contextlib.suppress(NotReady, WriteTimeout):
            await self._node.append(to_payload(stream, json.dumps([event]).encode()))
