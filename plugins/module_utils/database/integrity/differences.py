# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the verified files of the nodes, to find corruption that no checksum shows. Does no I/O.

Nodes are compared in pairs, as far as their logs share a history. A first comparison lists the samples that it lacks;
the second one has them.
"""

from __future__ import annotations

import collections
import itertools
import typing as t
from dataclasses import dataclass, field

from ...common.sentences import join_names
from ...common.space import format_byte_size
from ..chunk_files import UNKNOWN, Chunk
from ..findings import Evidence, Finding, Kind
from ..lineage import Lineage
from .log_samples import LAYOUT, find_comparable_end, name_sample
from .structure import IndexFile, Survey, must_be_equal

_LISTED_CHUNKS = 3


@dataclass
class Node:
    """A verified node. A comparison adds the samples that it needs to ``wanted``."""

    name: str
    found: Survey
    lineage: Lineage
    blamed: t.Collection[str] = ()  # files that an earlier comparison has reported
    repaired: t.Sequence[t.Sequence[int]] = ()  # number and digest of each chunk that a repair has replaced
    samples: t.Mapping[str, int] = field(default_factory=dict)
    wanted: set[str] = field(default_factory=set)

    @property
    def chunks(self) -> list[Chunk]:
        """All chunk files of the node, the active one last."""
        return [*self.found.chunks, *filter(None, [self.found.active])]

    def request_digest(self, file: Chunk, length: int) -> int:
        """Ask this node for the digest of the first ``length`` bytes of a chunk's records, to compare it with a peer's.

        With the length LAYOUT, the digest covers only which records the chunk has.

        Adds the request to ``wanted``. Returns the digest once the node has computed it, and UNKNOWN until then.
        """
        self.wanted.add(name_sample(file, length))
        return self.samples.get(name_sample(file, length), UNKNOWN)


class _Copy(t.NamedTuple):
    """One node's copy of a chunk or a Bloom filter."""

    node: str
    file: str


class Comparison:
    """Which copies of each file agree, and which of the others are to blame."""

    def __init__(self, nodes: t.Sequence[Node]) -> None:
        """Compare the chunks and Bloom filters of each pair of nodes."""
        self._nodes = nodes
        self._blamed: set[_Copy] = set()
        self._equal: dict[_Copy, list[_Copy]] = collections.defaultdict(list)
        self._unequal: dict[_Copy, list[_Copy]] = collections.defaultdict(list)
        self._tainted: dict[_Copy, str] = {}  # has the records of a chunk that fails its checksum on that node
        self._compared_bytes: dict[_Copy, int] = collections.defaultdict(int)
        repaired: dict[tuple[int, int], str] = {}
        for node in nodes:
            self._blamed.update(_Copy(node.name, file) for file in node.blamed)
            repaired.update(((number, digest), node.name) for number, digest in node.repaired)
        for node in nodes:
            for file in node.found.chunks:
                if source := repaired.get((file.first, file.digest)):
                    self._tainted[_Copy(node.name, file.name)] = source
        for one, other in itertools.combinations(nodes, 2):
            self._compare_logs(one, other)
            self._compare_filters(one, other)

    def _compare_logs(self, one: Node, other: Node) -> None:
        """Compare the unencrypted chunks that two nodes have in the same state, as far as their logs must agree."""
        end = find_comparable_end(one.lineage, other.lineage)
        theirs = {(file.first, file.last, file.is_scavenged): file for file in other.chunks}
        for left in one.chunks:
            right = theirs.get((left.first, left.last, left.is_scavenged))
            if right and left.start < end and not (left.is_encrypted or right.is_encrypted):
                self._compare_chunks(one, left, other, right, end)

    def _compare_chunks(self, one: Node, left: Chunk, other: Node, right: Chunk, end: int) -> None:
        """Record whether two copies of a chunk have the same records before the position ``end``.

        If one fails its checksum and the other has the same records with a new checksum, suspect the other too.
        """
        copies = _Copy(one.name, left.name), _Copy(other.name, right.name)
        if left.fault or right.fault:
            # A valid file with the checksum that the corrupt one states is the original.
            if left.digest == right.digest != UNKNOWN and left.md5 != right.md5:
                bad, suspect = copies if left.fault else copies[::-1]
                self._tainted[suspect] = bad.node
        elif left.end <= end and UNKNOWN not in (left.digest, right.digest):
            if left.digest == right.digest or _have_same_layout(one, left, other, right):
                self._record_result(*copies, left.digest, right.digest, length=left.used)
        elif not (left.is_scavenged or left.is_rewritten or right.is_rewritten):
            complete_sizes = [file.used for file in (left, right) if file.is_complete]
            length = min([min(end, left.end) - left.start, *complete_sizes])
            self._record_result(
                *copies, one.request_digest(left, length), other.request_digest(right, length), length=length
            )

    def _compare_filters(self, one: Node, other: Node) -> None:
        """Compare Bloom filters. Tables are not compared, as they differ between healthy nodes."""
        for left, right in itertools.product(one.found.index_files, other.found.index_files):
            if must_be_equal(left, right) and not (left.fault or right.fault):
                self._record_result(
                    _Copy(one.name, left.key),
                    _Copy(other.name, right.key),
                    left.digest,
                    right.digest,
                )

    def _record_result(self, one: _Copy, other: _Copy, *digests: int, length: int = 0) -> None:
        """Record whether two copies are equal in ``length`` bytes by their digests, unless one is unknown."""
        if UNKNOWN not in digests:
            relation = self._equal if len(set(digests)) == 1 else self._unequal
            relation[one].append(other)
            relation[other].append(one)
            for copy in (one, other):
                self._compared_bytes[copy] = max(self._compared_bytes[copy], length)

    def _rate_credibility(self, copy: _Copy) -> tuple[bool, int, bool]:
        """Rate how likely a node's copy of a file is the right one, as a sort key.

        The best matches no corrupt copy, then has the most nodes that agree, and then was never reported.

        Replication gives corruption a valid checksum and a majority, so numbers come second.
        """
        return copy not in self._tainted, len(self._equal.get(copy, ())), copy not in self._blamed

    def find_faults(self, node: Node) -> dict[str, Finding]:
        """Return the files of a node that differ from a copy that is at least as credible."""
        faults = {}
        for copy, others in self._unequal.items():
            best = max(map(self._rate_credibility, others))
            if copy.node == node.name and best >= self._rate_credibility(copy):
                kind, evidence = Kind.DIFFERENT, Evidence(peers=join_names(other.node for other in others))
                if copy in self._tainted:
                    kind, evidence = Kind.REPLICATED, evidence._replace(origin=self._tainted[copy])
                elif best == self._rate_credibility(copy):
                    kind = Kind.UNDECIDED
                faults[copy.file] = Finding(copy.file, kind, evidence)
        return faults

    def was_compared(self, node: Node, name: str) -> bool:
        """Tell whether a file of a node was compared with at least one other node's copy."""
        return (node.name, name) in self._equal or (node.name, name) in self._unequal

    def may_differ(self, node: Node, name: str) -> bool:
        """Tell whether a file is a Bloom filter that differs from all other nodes' for a harmless reason.

        Releases up to 2.4.0 have stored such differences as corruption.
        """
        own = next((file for file in _list_filters(node) if file.key == name), None)
        if own is None:
            return False
        for other in self._nodes:
            of_same_table = [file for file in _list_filters(other) if file.md5 == own.md5]
            if other is not node and (not of_same_table or any(must_be_equal(own, file) for file in of_same_table)):
                return own.is_trimmed
        return len(self._nodes) > 1

    def describe_extent(self, node: Node) -> str:
        """Say how much of a node was compared; empty if nothing was."""
        chunks = [file for file in node.chunks if self.was_compared(node, file.name)]
        filters = _list_filters(node)
        count = sum(self.was_compared(node, file.key) for file in filters)
        if not chunks and not count:
            return ""
        size = format_byte_size(sum(self._compared_bytes[_Copy(node.name, file.name)] for file in chunks))
        text = f"compared with other nodes: {size} of records in {len(chunks)} of {len(node.chunks)} chunks"
        return f"{text}, and {count} of {len(filters)} Bloom filters" if filters else text

    def list_limits(self, node: Node) -> t.Iterator[str]:
        """Yield a sentence for each part of a node's data that could not be compared or decided."""
        ends = [find_comparable_end(node.lineage, other.lineage) for other in self._nodes if other is not node]
        if not any(ends):
            yield f"not compared: {'no epoch in common with another node' if ends else 'no other node was read'}"
            return
        alone = [
            file.name
            for file in node.chunks
            if file.start < max(ends) and not file.fault and not self.was_compared(node, file.name)
        ]
        if alone:
            names = _join_first_names(alone)
            yield f"not compared: {names} (no other node has a readable copy in the same scavenge state)"
        if max(ends) < node.lineage.end:
            yield f"not compared: the log from position {max(ends)} on, which no other node had yet"
        filters = _list_filters(node)
        if count := sum(not self.was_compared(node, file.key) for file in filters):
            yield f"not compared: {count} of {len(filters)} Bloom filters, which differ between healthy nodes"
        faults = node.found.faults
        for copy, source in self._tainted.items():
            if copy.node == node.name and copy not in self._unequal and copy.file not in faults:
                yield (
                    f"{copy.file} has the same records as the corrupt copy on {source}: either that one is corrupt "
                    "outside its records, or the corruption was replicated"
                )


def _list_filters(node: Node) -> list[IndexFile]:
    """List the readable filters of tables. The stream existence filter is never the same on two nodes."""
    return [file for file in node.found.index_files if file.is_table_filter and not file.fault]


def _have_same_layout(one: Node, left: Chunk, other: Node, right: Chunk) -> bool:
    """Tell whether scavenges and redactions have left the same records in two chunks, which must then be equal."""
    may_match = left.used == right.used or not left.is_scavenged
    return may_match and one.request_digest(left, LAYOUT) == other.request_digest(right, LAYOUT) != UNKNOWN


def _join_first_names(names: t.Sequence[str]) -> str:
    """Join the first few names for a message, and count the others."""
    more = f" and {len(names) - _LISTED_CHUNKS} more" if len(names) > _LISTED_CHUNKS else ""
    return ", ".join(names[:_LISTED_CHUNKS]) + more
