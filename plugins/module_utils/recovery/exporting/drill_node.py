# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts the node of a restore drill, and reads from it the last event by its position, and others by their streams.

The options and the requests were measured on 24.10.14 and 26.1.0.
"""

from __future__ import annotations

import contextlib
import functools
import http.client
import itertools
import re
import typing as t
import urllib.parse

from ...common import server_traits
from ...common.errors import FormatError, ServiceError
from ...common.untrusted_input import parse_json
from ...common.wait import wait_until
from ...config import addresses, isolated
from ...config.options import option_set
from ...database.log import deletions, messages, records
from ...database.log.records import Record
from ...database.log.summary import describe_event
from ...host import confinement
from ..backup import trial_start

if t.TYPE_CHECKING:
    from pathlib import Path

    from ...common.endpoint import Endpoint
    from ...database.backup_manifest import Backup
    from ...database.log.reader import Log

MEMORY_BYTES = 1024**3
# These halve the memory. The chunks have been verified, so the node need not read them all.
_FRUGAL = {
    "CachedChunks": 0,
    "ChunksCacheSize": 0,
    "StreamInfoCacheCapacity": 1000,
    "StreamExistenceFilterSize": 0,
    "MaxMemTableSize": 50000,
    "SkipDbVerify": True,
    "UseIndexBloomFilters": False,
}
_SEARCHED_RECORDS, _TRIED_STREAMS, _ANSWER_S = 10_000, 10, 60.0
# Old events are read at so many places of the log. Each place gives up to so many streams, from so many records.
_PLACES, _STREAMS_AT_PLACE, _RECORDS_AT_PLACE = 16, 4, 500
_PLAIN_NAME = re.compile(rb"[\w$][\w$.:-]*")  # over HTTP, names such as .. and a%2Fb give 404
_LINK = b"$>"  # a read of its stream returns the target


class Sample(t.NamedTuple):
    """The ``last`` event of a log, and ``recent`` ones of different streams that nothing has deleted since."""

    last: Record
    recent: list[Record]


class _Page(t.NamedTuple):
    """The HTTP status of a read, and the IDs of the events in the answer."""

    status: int
    ids: t.Sequence[str] = ()


def choose_sample(log: Log) -> Sample:
    """Choose the events to ask for; raise FormatError if the log cannot be read, or has none near its end."""
    walked = itertools.islice(log.walk_back(log.end), _SEARCHED_RECORDS)
    # A backup can end in the middle of a batch, which no server serves.
    whole = itertools.dropwhile(lambda each: not each.flags & records.ENDS, walked)
    events = (each for each in log.select_events(whole) if each.flags & records.COMMITTED)
    last = next(events, None)
    if last is None:
        raise FormatError(f"the last {_SEARCHED_RECORDS:,} records of the log have no event")
    recent, seen = list[Record](), set()
    for event in itertools.chain([last], events):
        if _is_readable(event) and event.stream not in seen:
            recent = sorted([*recent, event], key=records.is_generated)[:_TRIED_STREAMS]  # each can have megabytes
        seen.add(event.stream.removeprefix(deletions.METADATA))
    return Sample(last, recent)


def _is_readable(event: Record) -> bool:
    """Tell whether a read of an event's stream over HTTP returns that event, unless it has been deleted since."""
    is_special = event.type == _LINK or event.flags & records.DELETES or event.stream.startswith(deletions.METADATA)
    return not is_special and bool(_PLAIN_NAME.fullmatch(event.stream))


def choose_indexed(log: Log, reach: int) -> t.Iterator[Record]:
    """Yield events from all over the log up to ``reach``, which a node finds only through the stored index.

    Each table of an index is about half as large as the one before, so half of the places get denser towards the end.
    """
    length, seen = reach - log.start, set[int]()
    places = {reach - length * number // _PLACES for number in range(_PLACES)}
    places |= {reach - length // 2**number for number in range(1, _PLACES + 1)}
    for place in sorted(places):
        streams: set[bytes] = set()
        for event in log.select_events(itertools.islice(log.walk_back(place + 1), _RECORDS_AT_PLACE)):
            # A crash can leave the beginning of a batch in the log, which is never indexed.
            is_whole = event.flags & records.ENDS or not event.flags & records.COMMITTED
            is_new = event.position not in seen and event.stream not in streams
            if is_whole and is_new and _is_readable(event) and not event.stream.startswith(b"$"):
                seen.add(event.position)
                streams.add(event.stream)
                yield event
            if len(streams) == _STREAMS_AT_PLACE:
                break


def adjust_options(version: str, options: isolated.Options) -> isolated.Options:
    """Turn the options of a single node into those of a read-only replica without a leader, which writes no record."""
    known = option_set("database", version)
    options = {**options, **{name: value for name, value in _FRUGAL.items() if known.find(name)}}
    options |= {name: {"Enabled": False} for name in ("SecondaryIndexing", "SchemaRegistry") if name in known.sections}
    if server_traits.traits(version).licensed_clusters:  # as part of a cluster it would need a licence
        return options
    own = f"{isolated.LOOPBACK}:{options[addresses.list_http_ports(options)[-1]]}"
    return {**options, "ClusterSize": 3, "ReadOnlyReplica": True, "GossipSeed": own}


def estimate_memory(index_bytes: int) -> int:
    """Return the memory that the node needs. It keeps up to every 128th entry of its index there (PTable.cs)."""
    return MEMORY_BYTES + index_bytes // 128


@contextlib.contextmanager
def run(scratch: Path, backup: Backup, software: trial_start.Software, timeout_s: float) -> t.Iterator[Endpoint]:
    """Run a confined node with the files in ``scratch``, and yield its address, which only this thread can reach."""
    needed = estimate_memory(sum(path.stat().st_size for path in scratch.glob("index/*")))
    limits = confinement.build_limits(max(needed, confinement.read_available_memory() // 2))
    adjust = functools.partial(adjust_options, software.version)
    with trial_start.run_as_leader(scratch, backup, software, timeout_s, adjust=adjust, limits=limits) as node:
        yield node.address


class WrongIndex(trial_start.Faulty):
    """The log has an event that the node does not find in its stream."""


def require_served(node: Endpoint, sample: Sample) -> bool:
    """Raise Faulty unless the node serves the sample. Return False if no stream could be read, as all have expired."""
    position = f"{sample.last.position:016X}" * 2
    page = wait_until(
        lambda: _read_page(node, "$all", position), lambda it: sample.last.id in it.ids, timeout_s=trial_start.READ_S
    ).last
    if sample.last.id not in page.ids:
        raise _report_missing(sample.last, "at its position", page)
    return any(_read_from_stream(node, event, "in its stream") for event in sample.recent)


def require_indexed(node: Endpoint, events: t.Iterable[Record]) -> int:
    """Raise Faulty unless the node finds each of these events that was not deleted. Return how many it has found."""
    return sum(_read_from_stream(node, event, "in its stream, so the backup's index is wrong") for event in events)


def _read_from_stream(node: Endpoint, event: Record, place: str) -> bool:
    """Return True if the node serves an event, and False if that may have been deleted. Otherwise raise an error."""
    page = _read_page(node, event.stream.decode(), str(event.number))
    if event.id in page.ids:
        return True
    if page.status == http.HTTPStatus.GONE:  # a hard delete
        return False
    if page.status in (http.HTTPStatus.OK, http.HTTPStatus.NOT_FOUND):
        # Expiry and a soft delete look like an index that lacks the event. Only the former leave metadata.
        page = _read_page(node, (deletions.METADATA + event.stream).decode(), "0")
        if page.status == http.HTTPStatus.OK:
            return False
    raise _report_missing(event, place, page, WrongIndex)


def _read_page(node: Endpoint, stream: str, start: str) -> _Page:
    """Read a page of one event; raise ServiceError if the node does not answer."""
    path = f"/streams/{urllib.parse.quote(stream)}/{start}/forward/1?embed=rich"
    try:
        with contextlib.closing(http.client.HTTPConnection(node.host, node.port, timeout=_ANSWER_S)) as connection:
            connection.request("GET", path, headers={"Accept": "application/vnd.eventstore.atom+json"})
            answer = connection.getresponse()
            return _Page(answer.status, [entry["eventId"] for entry in parse_json(answer.read())["entries"]])
    except (FormatError, LookupError, TypeError):
        return _Page(answer.status)
    except (OSError, http.client.HTTPException) as error:
        raise ServiceError(
            f"the node of the drill has stopped answering: {error}", hint="Check the free memory of this host"
        ) from None


def _report_missing(
    event: Record, place: str, page: _Page, kind: type[trial_start.Faulty] = trial_start.Faulty
) -> ServiceError:
    """Return the error for an event that the log has, and the node does not serve."""
    if page.status in (http.HTTPStatus.REQUEST_TIMEOUT, http.HTTPStatus.SERVICE_UNAVAILABLE):
        problem = f"the node of the drill is too busy to answer (HTTP {page.status})"
        return ServiceError(problem, hint="This says nothing about the backups. Check the load of this host")
    return kind(f"the node has started, but does not serve {messages.format_event(describe_event(event))} {place}")
