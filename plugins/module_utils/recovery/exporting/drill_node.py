# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Starts the node of a restore drill, and reads from it the last event by its position and a recent one by its stream.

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

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import parse_json
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses, isolated
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import deletions, messages, records
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.records import Record
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.summary import describe_event
from ansible_collections.eventstore.cluster.plugins.module_utils.host import confinement
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import trial_start

if t.TYPE_CHECKING:
    from pathlib import Path

    from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
    from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
    from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log

MEMORY_BYTES = 1024**3
# These halve the memory. The chunks have been verified, so the node need not read them all.
_FRUGAL = {
    "CachedChunks": 0,
    "ChunksCacheSize": 0,
    "StreamInfoCacheCapacity": 1000,
    "StreamExistenceFilterSize": 0,
    "MaxMemTableSize": 50000,
    "SkipDbVerify": True,
}
_SEARCHED_RECORDS, _TRIED_STREAMS, _ANSWER_S = 10_000, 10, 60.0
_PLAIN_NAME = re.compile(rb"[\w$][\w$.:-]*")  # over HTTP, names such as .. and a%2Fb give 404
_LINK = b"$>"  # a read of its stream returns the target


class Sample(t.NamedTuple):
    """The ``last`` event of a log, and ``recent`` ones of different streams that nothing has deleted since."""

    last: Record
    recent: list[Record]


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
        is_readable = event.type != _LINK and not event.flags & records.DELETES and _PLAIN_NAME.fullmatch(event.stream)
        if is_readable and event.stream not in seen and not event.stream.startswith(deletions.METADATA):
            recent = sorted([*recent, event], key=records.is_generated)[:_TRIED_STREAMS]  # each can have megabytes
        seen.add(event.stream.removeprefix(deletions.METADATA))
    return Sample(last, recent)


def adjust_options(version: str, options: isolated.Options) -> isolated.Options:
    """Turn the options of a single node into those of a read-only replica without a leader, which writes no record."""
    known = option_set("database", version)
    options = {**options, **{name: value for name, value in _FRUGAL.items() if known.find(name)}}
    options |= {name: {"Enabled": False} for name in ("SecondaryIndexing", "SchemaRegistry") if name in known.sections}
    if server_traits.traits(version).licensed_clusters:  # as part of a cluster it would need a licence
        return options
    own = f"{isolated.LOOPBACK}:{options[addresses.list_http_ports(options)[-1]]}"
    return {**options, "ClusterSize": 3, "ReadOnlyReplica": True, "GossipSeed": own}


@contextlib.contextmanager
def run(scratch: Path, backup: Backup, software: trial_start.Software, timeout_s: float) -> t.Iterator[Endpoint]:
    """Run a confined node with the files in ``scratch``, and yield its address, which only this thread can reach."""
    owner, memory = scratch.stat(), max(MEMORY_BYTES, confinement.read_available_memory() // 2)
    launcher = confinement.build_launcher((owner.st_uid, owner.st_gid), memory)
    adjust = functools.partial(adjust_options, software.version)
    with (
        confinement.enter_private_network(),
        trial_start.run_as_leader(scratch, backup, software, timeout_s, adjust=adjust, launcher=launcher) as node,
    ):
        yield node.address


def require_served(node: Endpoint, sample: Sample) -> bool:
    """Raise Faulty unless the node serves the sample. Return False if no stream could be read, as all have expired."""
    position = f"{sample.last.position:016X}" * 2
    if not wait_until(
        lambda: _read_ids(node, "$all", position), lambda ids: ids == [sample.last.id], timeout_s=trial_start.READ_S
    ).ok:
        raise _report_missing(sample.last, "at its position")
    for event in sample.recent:
        ids = _read_ids(node, event.stream.decode(), str(event.number))
        if ids == [event.id]:
            return True
        # $maxAge and $tb give an empty page, but so does an index that lacks the event. Only the former have metadata.
        if ids != [] or _read_ids(node, (deletions.METADATA + event.stream).decode(), "0") is None:
            raise _report_missing(event, "in its stream")
    return False


def _read_ids(node: Endpoint, stream: str, start: str) -> list[str] | None:
    """Return the IDs on a page of one event; None for an error page. ServiceError if the node does not answer."""
    path = f"/streams/{urllib.parse.quote(stream)}/{start}/forward/1?embed=rich"
    try:
        with contextlib.closing(http.client.HTTPConnection(node.host, node.port, timeout=_ANSWER_S)) as connection:
            connection.request("GET", path, headers={"Accept": "application/vnd.eventstore.atom+json"})
            return [entry["eventId"] for entry in parse_json(connection.getresponse().read())["entries"]]
    except (FormatError, LookupError, TypeError):
        return None
    except (OSError, http.client.HTTPException) as error:
        raise ServiceError(
            f"the node of the drill has stopped answering: {error}", hint="Check the free memory of this host"
        ) from None


def _report_missing(event: Record, place: str) -> trial_start.Faulty:
    """Return the error for an event that the log has, and the node does not serve."""
    return trial_start.Faulty(
        f"the node has started, but does not serve {messages.format_event(describe_event(event))} {place}"
    )


__all__ = ["MEMORY_BYTES", "Sample", "adjust_options", "choose_sample", "require_served", "run"]
