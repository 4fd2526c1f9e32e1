# SPDX-License-Identifier: GPL-3.0-or-later
"""The model of the cluster: elections, replication, and the writes of its clients."""

from __future__ import annotations

import json
import random
import typing as t
import uuid

from tests.faults.simulation import formats, oracle, reader
from tests.faults.simulation.formats import Event
from tests.faults.simulation.ledger import Ledger, State
from tests.faults.simulation.machines import Machines
from tests.faults.simulation.node import Node
from tests.faults.simulation.reader import BEGINS, COMMITTED, DELETES, ENDS, LARGEST, Record, Stream

SCAVENGE_POINTS = b"$scavengePoints"
RECORD_TICKS = 10  # between the records of one write
_EPOCH_BYTES = 400  # at most, with its event


class Cluster:
    """Each write takes a second, and enters the ledger. Followers get it at the next ``replicate``."""

    def __init__(self, nodes: list[Node], machines: Machines, rng: random.Random) -> None:
        self.nodes, self._machines, self._rng = nodes, machines, rng
        self.size = sum(node.is_voter for node in nodes)
        self.quorum = self.size // 2 + 1
        self.ledger = Ledger()
        self.leader: Node | None = None
        self.truncations = 0

    @property
    def present(self) -> list[Node]:
        return [node for node in self.nodes if not node.is_lost]

    @property
    def running(self) -> list[Node]:
        return [node for node in self.present if node.runs]

    @property
    def voters(self) -> list[Node]:
        """The running nodes that have a vote."""
        return [node for node in self.running if node.is_voter]

    @property
    def current(self) -> list[Node]:
        """The nodes that have all writes."""
        return [node for node in self.running if not node.lags]

    def stop(self, node: Node) -> None:
        node.runs = False
        if node is self.leader or len(self.voters) < self.quorum:
            self.leader = None

    def settle(self) -> None:
        """Elect a leader if there is none and a majority runs, and let the others copy its log."""
        if not self.leader and len(self.voters) >= self.quorum:
            self.elect()
        if self.leader:
            self.replicate()

    def elect(self) -> None:
        """Let the best log win. It must have every acknowledged event, because all others will follow it."""
        best = max(node.rank for node in self.voters)
        leader = self.leader = self._rng.choice([node for node in self.voters if node.rank == best])
        leader.lags, state, epochs = False, self.ledger.current, leader.data.epochs
        if state.records:
            oracle.check_database(f"the new leader {leader.host}", leader.data, state)
        number = max(best[0], *(node.proposal for node in self.voters)) + 1
        for node in self.voters:
            node.propose(number)
        self._machines.now += 1
        _make_room(leader, _EPOCH_BYTES)
        previous, ticks = epochs[-1].position if epochs else -1, formats.convert_to_ticks(self._machines.now)
        epoch_id = str(uuid.UUID(bytes=self._rng.randbytes(16)))
        epoch = reader.parse_record(formats.encode_epoch(number, epoch_id, previous, leader.data.end, ticks))
        leader.append([epoch])
        self._commit([self._make_events(b"$epoch-information", [b"{}"], b"$epoch-information")], records=[epoch])

    def replicate(self) -> None:
        assert self.leader
        self.leader.flush()
        for node in self.voters:
            if sum(not voter.lags for voter in self.voters) < self.quorum:
                node.lags = False
        for node in self.current:
            if node is not self.leader:
                self.truncations += node.follow(self.leader.data)

    def write(self, stream: bytes, sizes: t.Iterable[int]) -> None:
        """Write a batch. The server reopens a softly deleted stream with metadata that hide its old events."""
        batches = [self._make_events(stream, map(self._rng.randbytes, sizes))]
        if stream in self.ledger.current.softly_deleted:
            batches.append(self._make_metadata(stream, batches[0][0].number))
        self._commit(batches, softly_deleted=self.ledger.current.softly_deleted - {stream})

    def delete_softly(self, stream: bytes) -> None:
        state = self.ledger.current
        hidden = {stream: Stream(state.streams[stream].last)}
        self._commit([self._make_metadata(stream, LARGEST)], hidden, state.softly_deleted | {stream})

    def delete_for_good(self, stream: bytes) -> None:
        tombstone = Event(stream, LARGEST, self._rng.randbytes(16), b"", b"$streamDeleted", DELETES | COMMITTED)
        self._commit([[tombstone]], {stream: Stream(LARGEST)})

    def write_scavenge_point(self) -> None:
        assert self.leader
        self._commit([self._make_events(SCAVENGE_POINTS, [b"{}"], b"$scavengePoint")])
        self.leader.complete_chunk()

    def report_scavenge(self) -> None:
        self._commit([self._make_events(b"$scavenges-1", [b"{}"], b"$scavengeCompleted")])

    def write_unacknowledged(self, nodes: t.Sequence[Node]) -> None:
        """Give nodes with equal logs a write that the cluster never gets."""
        self._machines.now += 1
        name = b"astray-%d" % self._machines.now
        events = self._make_events(name, [self._rng.randbytes(300)])
        for node in nodes:
            self._append(node, events, 0)
            node.flush(is_acknowledged=False)

    def _make_events(self, stream: bytes, contents: t.Iterable[bytes], kind: bytes = b"Noted") -> list[Event]:
        first = self.ledger.current.streams.get(stream, Stream()).last + 1
        return [Event(stream, at, self._rng.randbytes(16), data, kind) for at, data in enumerate(contents, first)]

    def _make_metadata(self, stream: bytes, truncate_before: int) -> list[Event]:
        return self._make_events(b"$$" + stream, [json.dumps({"$tb": truncate_before}).encode()], b"$metadata")

    def _commit(
        self,
        batches: t.Iterable[list[Event]],
        hidden: t.Mapping[bytes, Stream] | None = None,
        softly_deleted: frozenset[bytes] | None = None,
        records: t.Sequence[Record] = (),
    ) -> None:
        """Write batches that belong together. ``hidden``: the streams that they empty. ``records``: written before."""
        assert self.leader
        self._machines.now += not records
        before, written = self.ledger.current, list(records)
        streams = dict(before.streams)
        for batch in batches:
            written += self._append(self.leader, batch, len(written))
            name = batch[0].stream
            older = {} if name.startswith(b"$$") else streams.get(name, Stream()).visible
            streams[name] = Stream(batch[-1].number, {**older, **{event.number: event.id for event in batch}})
        deleted = before.softly_deleted if softly_deleted is None else softly_deleted
        self.ledger.add(self._machines.now, State(before, written, {**streams, **(hidden or {})}, deleted))

    def _append(self, node: Node, batch: t.Sequence[Event], earlier: int) -> list[Record]:
        sizes = [len(formats.encode_event(event)) for event in batch]
        if node.release.is_recent:
            _make_room(node, sum(sizes))
        records: list[Record] = []
        for offset, event in enumerate(batch):
            _make_room(node, sizes[offset])
            flags = event.flags | (BEGINS if offset == 0 else 0) | (ENDS if event is batch[-1] else 0)
            ticks = formats.convert_to_ticks(self._machines.now) + (earlier + offset) * RECORD_TICKS
            transaction = records[0].position if records else node.data.end
            raw = formats.encode_event(event._replace(flags=flags), node.data.end, transaction, offset, ticks)
            records.append(reader.parse_record(raw))
            node.append(records[-1:])
        return records


def _make_room(node: Node, size: int) -> None:
    if node.data.end + size > node.open_chunk().end:
        node.complete_chunk()
