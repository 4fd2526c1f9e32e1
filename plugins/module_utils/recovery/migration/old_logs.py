# SPDX-License-Identifier: GPL-3.0-or-later
"""Proves that the old cluster still has what it had acknowledged at the switch, by comparing its logs with the copy.

The length of a log proves nothing: a host that was reset to an earlier snapshot can have written other events since.
"""

from __future__ import annotations

import contextlib
import typing as t

from ...common.errors import EventStoreError
from ...database.identity import HEADER_BYTES
from ...host.coordination import ModuleFailed
from .hosts import Hosts, Source, SourceChanged
from .later_events import Fork
from .listing import Listing, Part, rank
from .situation import Cluster, Situation

_COMPARED_BYTES = 1024 * 1024  # enough to hold the ID and the time of a record


class OldLog(t.NamedTuple):
    """The log of an old node, and up to which position it is the ``shared`` log of the switch; None if unknown."""

    listing: Listing
    shared: int | None


def find_acknowledged_end(old: Cluster, logs: t.Mapping[str, Listing], end: int) -> int:
    """Return how far a majority of the stopped ``logs`` can reach. One that was not read may reach the ``end``."""
    ends = [min(logs[node.name].end, end) for node in old.nodes if node.is_voter and node.name in logs]
    ends += [end] * (max(old.voters, old.needed) - len(ends))
    return sorted(ends, reverse=True)[old.needed - 1]


def find_shared_end(hosts: Hosts, now: Situation, source: Source) -> int | None:
    """Return how far an old log equals the copy on the first new node that can tell; None if none can."""
    for node in now.new.nodes:
        if (now.usage[node.name].end or 0) < now.fork:
            continue
        # A fault of the new hosts is a reason to go back, so it must not end the step.
        with contextlib.suppress(EventStoreError, ModuleFailed), hosts.limit_time(str):
            epochs = hosts.call(node.host, hosts.locate(node).list_epochs, now.fork)
            # One byte more shows whether the log has grown in the last epoch of the copy.
            reach = source.find_shared_end(Fork(now.fork + 1, epochs)) if epochs else None
            if reach is None:
                continue
            end = min(reach, now.fork)
            # A snapshot with the host's memory lets a leader write other events in the same epoch.
            with hosts.open_source(node) as copy:
                own, copied = _hash_before(source, end), _hash_before(copy, end)
            if own and copied:
                return end if own == copied else None
            if reach <= now.fork:
                return end
    return None


def _hash_before(source: Source, end: int) -> str:
    """Return the digest of the last records before a position; empty if a scavenge or an archive has taken them."""
    try:
        chunks = source.list_log().chunks
    except SourceChanged:
        return ""
    for chunk in chunks:
        if chunk.start < end <= chunk.end and not chunk.is_scavenged:
            used = min(end - chunk.start, chunk.used)
            length = min(used, _COMPARED_BYTES)
            return source.hash_part(Part(chunk.name, HEADER_BYTES + used - length, length))
    return ""


def find_certain_end(old: Cluster, logs: t.Mapping[str, OldLog]) -> int | None:
    """Return how much of the switch's log the cluster has, whichever nodes elect its leader; None if that is unknown.

    A majority elects its best log, so any log may win that is at least as good as those of the others in one majority.
    """
    voters = {node.name: logs[node.name].listing for node in old.nodes if node.is_voter and node.name in logs}
    if len(voters) < old.enough:
        return None
    winners = rank(voters, preferred="")[: len(voters) - old.enough + 1]
    ends = [end for name in winners if (end := logs[name].shared) is not None]
    return min(ends) if len(ends) == len(winners) else None
