# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of a cluster: what ``GET /gossip`` says, in the wire format of every era, and what each state means.

Eras differ in the names of the HTTP endpoints: ``internalHttpIp`` (3.x-5.x), ``httpEndPointIp`` (20.10),
``internalHttpEndPointIp`` next to it (24.10). Only the first is ever written.
"""

from __future__ import annotations

import json
import re
import typing as t
from dataclasses import dataclass
from datetime import datetime, timezone

from ...common.endpoint import Endpoint
from ...common.errors import FormatError, GossipError
from ...common.untrusted_input import parse_json

EMPTY_ID = "00000000-0000-0000-0000-000000000000"

# States in both vocabularies: 3.x-5.x say Master and Slave, 20.x and later Leader and Follower.
MANAGER = "Manager"
MASTERS = frozenset({"Master", "Leader"})
SLAVES = frozenset({"Slave", "Follower"})
COPYING = frozenset({"CatchingUp", "Clone"})
JOINING = COPYING | {"PreReplica"}
REPLICA = "ReadOnlyReplica"  # one that copies the log; the others look for a leader
READ_ONLY = frozenset({"PreReadOnlyReplica", REPLICA, "ReadOnlyLeaderless"})
SEEKING = frozenset({"Initializing", "DiscoverLeader", "Unknown"})  # may not have found its seeds yet
RESIGNING = "ResigningLeader"
NO_ROLE = SEEKING | {"PreMaster", "PreLeader", RESIGNING}
STOPPING = frozenset({"ShuttingDown", "Shutdown"})
STATES = frozenset({MANAGER}) | MASTERS | SLAVES | JOINING | READ_ONLY | NO_ROLE | STOPPING

# GossipAllowedDifferenceMs: servers whose clocks differ by more log an error with each gossip, and do no more.
ALLOWED_SKEW_S = 60

MAX_BODY_BYTES = 4 * 1024 * 1024
MAX_MEMBERS = 4096
MAX_TEXT = 256


@dataclass(frozen=True)
class Member:
    """One entry of the gossip. ``time_stamp`` is kept as it came."""

    instance_id: str
    time_stamp: str
    state: str
    is_alive: bool
    internal_tcp: Endpoint
    internal_secure_tcp_port: int
    external_tcp: Endpoint
    external_secure_tcp_port: int
    internal_http: Endpoint
    external_http: Endpoint
    last_commit_position: int = -1
    writer_checkpoint: int = -1
    chaser_checkpoint: int = -1
    epoch_position: int = -1
    epoch_number: int = -1
    epoch_id: str = EMPTY_ID
    node_priority: int = 0
    is_read_only_replica: bool = False
    es_version: str = ""

    @classmethod
    def manager(
        cls,
        instance_id: str,
        time_stamp: str,
        internal_http: Endpoint,
        external_http: Endpoint,
        is_alive: bool = True,
    ) -> Member:
        """Build the entry of a manager or a seed: TCP endpoints repeat the HTTP ones, and there are no positions."""
        return cls(
            instance_id=instance_id,
            time_stamp=time_stamp,
            state=MANAGER,
            is_alive=is_alive,
            internal_tcp=internal_http,
            internal_secure_tcp_port=0,
            external_tcp=external_http,
            external_secure_tcp_port=0,
            internal_http=internal_http,
            external_http=external_http,
        )

    @property
    def key(self) -> Endpoint:
        """The address by which servers tell members apart; an instance id is new at every start."""
        return self.internal_http

    @property
    def hosts(self) -> frozenset[str]:
        """All IP addresses and host names in this entry."""
        endpoints = (self.internal_http, self.external_http, self.internal_tcp, self.external_tcp)
        return frozenset(endpoint.host for endpoint in endpoints if endpoint.host)

    @property
    def is_manager(self) -> bool:
        """Tell whether the member is a manager, or a seed that has not answered yet.

        From 5.0.11 on the state does not tell: who wins an election calls all others Unknown until it has heard of them
        again. What tells is that their TCP endpoints repeat the HTTP ones, which no database node can listen on (all
        entries of 3.4.0 to 26.1 that were recorded).
        """
        return self.state == MANAGER or self.internal_tcp == self.internal_http

    @property
    def is_unresolved_seed(self) -> bool:
        """Tell whether the entry is only a seed's address, not a server: a zero id, in any state, dead or alive.

        In 3.x to 5.x it is a live manager until it answers. From 20.x on it stays for good next to the node at that
        address if the node advertises a name, and an election makes it Unknown (23.10.6 and 24.10.4).
        """
        return self.instance_id == EMPTY_ID

    @property
    def is_master(self) -> bool:
        return self.state in MASTERS

    @property
    def is_in_sync(self) -> bool:
        """Tell whether the member counts towards the quorum: it is a leader, or a follower that acknowledges writes."""
        return self.state in MASTERS or self.state in SLAVES

    @property
    def is_voting(self) -> bool:
        """Tell whether the member is a database node that takes part in elections, in any state."""
        return not (self.is_manager or self.is_read_only_replica or self.state in READ_ONLY)


@dataclass(frozen=True)
class ClusterInfo:
    """One answer. ``server`` is the answering node: its internal HTTP endpoint, its advertised one from 20.x on.

    ``is_modern``: the wire format is that of 20.x or later, in which nodes have one HTTP port and may have names.
    """

    members: tuple[Member, ...]
    server: Endpoint
    is_modern: bool = False

    @property
    def own(self) -> Member | None:
        """The entry of the answering node."""
        return next(
            (member for member in self.members if self.server in (member.internal_http, member.external_http)), None
        )


def has_joined(state: str) -> bool:
    """Tell whether a node in this state leads or copies a leader. /info gives the state in lower case."""
    return state.lower() in map(str.lower, (*MASTERS, *SLAVES, *COPYING, REPLICA))


def parse(body: bytes, *, where: str) -> ClusterInfo:
    """Read an answer of any era; GossipError says what was expected and what came."""
    data = parse_object(body, where=where)
    entries = _read_field(data, "members", _LIST, where)
    if len(entries) > MAX_MEMBERS:
        raise GossipError(f"expected at most {MAX_MEMBERS} members, got {len(entries)}", where=where)
    members = tuple(_read_member(entry, f"{where}, member {number}") for number, entry in enumerate(entries, start=1))
    if len({member.key for member in members}) != len(members):
        raise GossipError("expected every internal HTTP endpoint once, but two members have the same", where=where)
    is_modern = bool(entries) and "internalHttpIp" not in entries[0]
    return ClusterInfo(members, _read_endpoint(data, "server", where), is_modern)


def parse_object(body: bytes, *, where: str) -> dict[str, t.Any]:
    """Read a JSON object; GossipError says what came instead."""
    if len(body) > MAX_BODY_BYTES:
        raise GossipError(f"expected at most {MAX_BODY_BYTES} bytes, got {len(body)}", where=where)
    if body.lstrip()[:1] == b"<":
        raise GossipError(
            "expected JSON, got HTML or XML",
            where=where,
            hint="Something other than Event Store, or a proxy, answers there: check address and port",
        )
    try:
        data = parse_json(body)
    except FormatError as error:
        raise GossipError(f"expected JSON, got {len(body)} bytes that are not JSON: {error}", where=where) from None
    if not isinstance(data, dict):
        raise GossipError(f"expected a JSON object, got {_abbreviate(data)}", where=where)
    return data


def parse_time_stamp(time_stamp: str) -> float:
    """Convert a gossip time stamp to seconds since 1970; raise FormatError if it is malformed."""
    match = _PARTS.match(time_stamp)
    if not match:
        raise FormatError(f"expected a time of the form 2026-11-22T22:46:08.7874Z, got {time_stamp[:60]!r}")
    year, month, day, hour, minute, second = (int(part) for part in match.groups()[:6])
    try:
        whole = datetime(year, month, day, hour, minute, second, tzinfo=timezone.utc)
    except ValueError as error:
        raise FormatError(str(error)) from None
    return whole.timestamp() + float(f"0.{match.group(7) or 0}")


_PARTS = re.compile(r"(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:\.(\d{1,7}))?Z\Z", re.ASCII)


class _Kind(t.NamedTuple):
    """The type and the range that a field of the gossip must have."""

    type: type
    expected: str
    fits: t.Callable[[t.Any], bool] = lambda _value: True


def _define_integer(low: int, high: int) -> _Kind:
    return _Kind(int, f"an integer from {low} to {high}", lambda value: low <= value <= high)


def _is_time(text: str) -> bool:
    try:
        parse_time_stamp(text)
    except FormatError:
        return False
    return True


# Strings reach logs and tables, so they are one line that can be printed.
_TEXT = _Kind(
    str,
    f"a string of one line, at most {MAX_TEXT} characters",
    lambda text: len(text) <= MAX_TEXT and text.isprintable(),
)
_TIME = _Kind(str, "a time of the form 2026-11-22T22:46:08.7874Z", _is_time)
_FLAG, _LIST = _Kind(bool, "true or false"), _Kind(list, "a list")
_PORT, _NUMBER, _POSITION = (
    _define_integer(0, 65535),
    _define_integer(-(2**31), 2**31 - 1),
    _define_integer(-(2**63), 2**63 - 1),
)


def _read_field(data: dict[str, t.Any], name: str, kind: _Kind, where: str) -> t.Any:
    """Take a field out of a JSON object; GossipError if it is missing or holds something else."""
    if name not in data:
        raise GossipError(f"expected the field {name}, but it is missing", where=where)
    value = data[name]
    is_kind = isinstance(value, kind.type) and isinstance(value, bool) is (kind.type is bool)  # True is an int, too
    if not is_kind or not kind.fits(value):
        raise GossipError(f"expected {name} to be {kind.expected}, got {_abbreviate(value)}", where=where)
    return value


def _read_endpoint(data: dict[str, t.Any], prefix: str, where: str) -> Endpoint:
    return Endpoint(_read_field(data, f"{prefix}Ip", _TEXT, where), _read_field(data, f"{prefix}Port", _PORT, where))


def _abbreviate(value: object) -> str:
    text = json.dumps(value)
    return text if len(text) <= 60 else f"{text[:57]}..."


def _read_member(entry: t.Any, where: str) -> Member:
    if not isinstance(entry, dict):
        raise GossipError(f"expected an object, got {_abbreviate(entry)}", where=where)
    # From 20.x on these addresses are null where TCP is off, and nodes have one HTTP port.
    no_tcp = {name: "" for name in ("internalTcpIp", "externalTcpIp") if entry.get(name, "") is None}
    is_modern = "internalHttpIp" not in entry
    internal = next((name for name in ("internalHttp", "internalHttpEndPoint") if f"{name}Ip" in entry), "httpEndPoint")
    optional = {"isReadOnlyReplica": False, "esVersion": ""}
    data = {**optional, **entry, **no_tcp}

    def read(name: str, kind: _Kind) -> t.Any:
        return _read_field(data, name, kind, where)

    return Member(
        instance_id=read("instanceId", _TEXT),
        time_stamp=read("timeStamp", _TIME),
        state=read("state", _TEXT),
        is_alive=read("isAlive", _FLAG),
        internal_tcp=_read_endpoint(data, "internalTcp", where),
        internal_secure_tcp_port=read("internalSecureTcpPort", _PORT),
        external_tcp=_read_endpoint(data, "externalTcp", where),
        external_secure_tcp_port=read("externalSecureTcpPort", _PORT),
        internal_http=_read_endpoint(data, internal, where),
        external_http=_read_endpoint(data, "httpEndPoint" if is_modern else "externalHttp", where),
        last_commit_position=read("lastCommitPosition", _POSITION),
        writer_checkpoint=read("writerCheckpoint", _POSITION),
        chaser_checkpoint=read("chaserCheckpoint", _POSITION),
        epoch_position=read("epochPosition", _POSITION),
        epoch_number=read("epochNumber", _NUMBER),
        epoch_id=read("epochId", _TEXT),
        node_priority=read("nodePriority", _NUMBER),
        is_read_only_replica=read("isReadOnlyReplica", _FLAG),
        es_version=read("esVersion", _TEXT),
    )
