# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the state of persistent subscription groups from the leader.

Measured on 24.10.14 and 26.1.0: only a group's ``info`` shows its buffers, and ``liveBufferCount`` is not a backlog.
Read in the source: up to 21.2 it has event numbers for positions, and 20.x does not count parked messages.
"""

from __future__ import annotations

import re
import typing as t
from urllib.parse import quote

from ...common.errors import EventStoreError, FormatError, GossipError
from ...common.untrusted_input import make_printable, parse_json

if t.TYPE_CHECKING:
    from ..gossip.view import Target
    from .client import Admin

ALL = "$all"
READ_S = 10.0
POLL_S = 0.5
_CONFIGURATION = "/streams/%24persistentSubscriptionConfig/head"
_FEED = {"Accept": "application/vnd.eventstore.competingatom+json"}
_POSITION = re.compile(r"C:(\d{1,19})/P:(\d{1,19})|(\d{1,19})")


class Name(t.NamedTuple):
    """The stream and the name of a group."""

    stream: str
    group: str

    @property
    def path(self) -> str:
        return "/".join(quote(part, safe="$", errors="replace") for part in self)

    @property
    def is_plain(self) -> bool:
        """Tell whether the name can go into a suggested command. Ansible evaluates templates in extra variables."""
        return all(part.isprintable() and "{" not in part for part in self)

    def is_among(self, names: t.Container[str]) -> bool:
        """Tell whether an operator has named this group, as GROUP or STREAM::GROUP."""
        return self.group in names or str(self) in names

    def __str__(self) -> str:
        return make_printable(f"{self.stream}::{self.group}", 300)


class Group(t.NamedTuple):
    """One sample of a group. A position is an event number, a commit and a prepare position, or empty if unknown."""

    name: Name
    status: str
    connections: int
    buffered: int  # read from the log, and never delivered
    retrying: int  # waiting to be delivered again
    outstanding: int  # delivered, and not acknowledged
    delivered: int  # since the last election, including retries
    parked: int | None  # None: the server does not count them
    checkpoint: tuple[int, ...]
    last_known: tuple[int, ...]
    min_checkpoint_count: int
    max_retries: int
    acknowledge_s: float  # by then an acknowledgement shows in the checkpoint, or the message is sent again
    starts_at_end: bool = False  # where it begins without a checkpoint
    shows_checkpoint: bool = True  # False: an empty checkpoint may also be one that the server does not show

    @property
    def waiting(self) -> int:
        return self.buffered + self.retrying

    @property
    def pending(self) -> int:
        return self.waiting + self.outstanding

    @property
    def is_live(self) -> bool:
        return self.status == "Live"

    @property
    def is_replaying(self) -> bool:
        return "ReplayingParkedMessages" in self.status

    @property
    def counts(self) -> str:
        backlog = f"at least {self.waiting}" if "Behind" in self.status else self.waiting
        parked = "" if self.parked is None else f", parked {self.parked}"
        return f"backlog {backlog}, in flight {self.outstanding}, connections {self.connections}{parked}"


def parse_group(body: bytes) -> Group | None:
    """Return the group in a response to ``info``, or None if the response is something else."""
    try:
        info = parse_json(body)
    except FormatError:
        return None
    if not isinstance(info, dict) or not isinstance(info.get("readBufferCount"), int):
        return None
    config, connections = info.get("config"), info.get("connections")
    delay_ms = _read_count(config, "messageTimeoutMilliseconds") + _read_count(config, "checkPointAfterMilliseconds")
    has_positions = "lastKnownEventPosition" in info or "lastCheckpointedEventPosition" in info
    if has_positions:
        checkpoint, last_known = info.get("lastCheckpointedEventPosition"), info.get("lastKnownEventPosition")
    else:  # the number 0 also stands for no checkpoint
        checkpoint, last_known = info.get("lastProcessedEventNumber") or None, info.get("lastKnownEventNumber")
    in_flight = "outstandingMessagesCount" if "outstandingMessagesCount" in info else "totalInFlightMessages"
    return Group(
        name=_read_name(info),
        status=str(info.get("status")),
        connections=len(connections) if isinstance(connections, list) else 0,
        buffered=_read_count(info, "readBufferCount"),
        retrying=_read_count(info, "retryBufferCount"),
        outstanding=_read_count(info, in_flight),
        delivered=_read_count(info, "totalItemsProcessed"),
        parked=_read_count(info, "parkedMessageCount") if "parkedMessageCount" in info else None,
        checkpoint=_read_position(checkpoint),
        last_known=_read_position(last_known),
        min_checkpoint_count=_read_count(config, "minCheckPointCount"),
        max_retries=_read_count(config, "maxRetryCount"),
        acknowledge_s=delay_ms / 1000 + 3,
        starts_at_end=_starts_at_end(config),
        shows_checkpoint=has_positions,
    )


def parse_filters(body: bytes) -> dict[Name, bool]:
    """Map each group in the server's stored configuration to whether it has a filter; empty for any other response."""
    try:
        stored = parse_json(body)
    except FormatError:
        return {}
    entries = stored.get("entries") if isinstance(stored, dict) and stored.get("version") == "2" else None
    if not isinstance(entries, list) or not all(isinstance(entry, dict) for entry in entries):
        return {}
    return {Name(str(each.get("stream")), str(each.get("group"))): each.get("filter") is not None for each in entries}


def _starts_at_end(config: object) -> bool:
    """For a group on ``$all``, ``startFrom`` is always 0, and only ``startPosition`` counts."""
    start = (config.get("startPosition") or config.get("startFrom")) if isinstance(config, dict) else None
    return str(start) in ("-1", "C:-1/P:-1")


def _read_name(entry: t.Mapping[str, object]) -> Name:
    return Name(str(entry.get("eventStreamId")), str(entry.get("groupName")))


def _read_count(entry: object, key: str) -> int:
    value = entry.get(key) if isinstance(entry, dict) else None
    return value if isinstance(value, int) and 0 < value < 2**63 else 0


def _read_position(value: object) -> tuple[int, ...]:
    match = _POSITION.fullmatch(str(value))
    return tuple(int(part) for part in match.groups() if part) if match else ()


class Groups:
    """The groups of one cluster. ``unfiltered``: those on ``$all`` that have no filter, according to the operator."""

    def __init__(self, leader: Target, admin: Admin, unfiltered: t.Container[str] = ()) -> None:
        self._leader, self._admin, self._unfiltered = leader, admin, unfiltered

    def find_filtered(self, names: t.Iterable[Name]) -> set[Name]:
        """Return the groups that have a filter, or may have one. The server's word counts before the operator's.

        The server shows filters only to an administrator, and only with EnableAtomPubOverHttp.
        """
        on_all = [name for name in names if name.stream == ALL]
        if not on_all:
            return set()
        (answer,) = self._admin.get_paths(self._leader, [_CONFIGURATION], timeout_s=READ_S)
        shown = parse_filters(answer.body)
        return {name for name in on_all if shown.get(name, not name.is_among(self._unfiltered))}

    def count_connections(self) -> dict[Name, int]:
        """Map every group to its number of consumers. Raise EventStoreError if the leader does not list them."""
        listed = self._admin.ask(self._leader, "/subscriptions", patience_s=READ_S) or []
        if not isinstance(listed, list) or not all(isinstance(entry, dict) for entry in listed):
            raise GossipError("GET /subscriptions did not return a list of groups", where=self._leader.label)
        return {_read_name(entry): _read_count(entry, "connectionCount") for entry in listed}

    def sample(self, names: t.Collection[Name]) -> dict[Name, Group]:
        """Return the current state of these groups, leaving out any that cannot be read."""
        paths = [f"/subscriptions/{name.path}/info" for name in names]
        answers = self._admin.get_paths(self._leader, paths, timeout_s=READ_S) if paths else []
        found = (parse_group(answer.body) for answer in answers)
        return {name: group for name, group in zip(names, found) if group and group.name == name}

    def read_parked_page(self, name: Name, page: str) -> dict[str, t.Any]:
        """Return a page of a group's parked stream. Without ``embed`` it contains no event data."""
        path = f"/subscriptions/viewparkedmessages/{name.path}/{page}/1"
        answer = self._admin.send("GET", self._leader, path, headers=_FEED)
        if answer.status == 404:
            return {}
        feed = parse_json(answer.body) if answer.status == 200 else None
        if not isinstance(feed, dict):
            raise GossipError(f"GET {path}: expected a feed, got HTTP status {answer.status}", where=self._leader.label)
        return feed

    def find_parked(self, name: Name) -> bool | None:
        """Tell whether a group has parked messages, for servers that do not count them; None if that is unknown."""
        try:
            return bool(self.read_parked_page(name, "head/backward").get("entries"))
        except EventStoreError:
            return None
