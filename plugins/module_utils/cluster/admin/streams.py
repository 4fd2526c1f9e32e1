# SPDX-License-Identifier: GPL-3.0-or-later
"""Defines the default ACL of streams, and persistent subscriptions.

Read in the source of 3.4.0 to 26.1. Measured on 3.4.0: the stream ``$settings``, whose last event has the default ACL,
is 404 until it is first written, and only administrators read and write it.
"""

from __future__ import annotations

import typing as t
import uuid

from ...common import server_traits
from ...common.errors import FormatError, Playbook, Remedy
from ...common.untrusted_input import parse_json
from .client import Admin, Change
from .definitions import ABSENT, PRESENT, Definition, Leader, State, to_camel_case
from .names import quote_name

if t.TYPE_CHECKING:
    from ..gossip.view import Target

SETTINGS_STREAM = "/streams/$settings"
POLICY_STREAM = "/streams/$authorization-policy-settings"
EVERYONE, ADMINS = "$all", "$admins"
CLIENTS = "clients"  # the group that has the user streams of a new cluster before 23.6
RIGHTS = {"read": "$r", "write": "$w", "delete": "$d", "read_metadata": "$mr", "write_metadata": "$mw"}
# The option, the server's name for it, and who has all permissions in a new database.
STREAMS = {"user_streams": ("$userStreamAcl", EVERYONE), "system_streams": ("$systemStreamAcl", ADMINS)}
# The server's name -> the option.
SERVER_NAMES = {
    **{key: right for right, key in RIGHTS.items()},
    **{acl: streams for streams, (acl, _owner) in STREAMS.items()},
}
ACL: dict[str, dict[str, t.Any]] = {
    streams: {"type": "dict", "options": {right: {"type": "list", "elements": "str"} for right in RIGHTS}}
    for streams in STREAMS
}
SETTINGS: dict[str, dict[str, t.Any]] = {
    "start_from": {"type": "int"},
    "resolve_linktos": {"type": "bool"},
    "named_consumer_strategy": {
        "type": "str",
        "choices": ["RoundRobin", "DispatchToSingle", "Pinned", "PinnedByCorrelation"],
    },
    "message_timeout_milliseconds": {"type": "int"},
    "max_retry_count": {"type": "int"},
    "max_subscriber_count": {"type": "int"},
    "buffer_size": {"type": "int"},
    "live_buffer_size": {"type": "int"},
    "read_batch_size": {"type": "int"},
    "check_point_after_milliseconds": {"type": "int"},
    "min_check_point_count": {"type": "int"},
    "max_check_point_count": {"type": "int"},
    "extra_statistics": {"type": "bool"},
}
# Their default is 0. Nodes up to 5.x take 0 in a request for the default (JsonCodec.cs).
ZEROS = ("start_from", "resolve_linktos", "extra_statistics")
# Nodes store a time of 0 as the longest one, and show that as an end of the 32-bit range, which one by their .NET.
TIMES, NO_TIME = ("message_timeout_milliseconds", "check_point_after_milliseconds"), (-(2**31), 2**31 - 1)
# Over HTTP, a new subscription gets other defaults than from the vendor's clients.
SURPRISES = {
    "start_from": "gets all old events (start_from: 0; the end of the stream is -1)",
    "max_subscriber_count": "takes at most 10 consumers (max_subscriber_count)",
    "message_timeout_milliseconds": "sends an event again after 10 s (message_timeout_milliseconds)",
}
SUBSCRIPTION: dict[str, dict[str, t.Any]] = {
    "stream": {"type": "str", "required": True},
    "group": {"type": "str", "required": True},
    **SETTINGS,
    "state": {"type": "str", "choices": [PRESENT, ABSENT], "default": PRESENT},
}


class DefaultAcl(Definition):
    """The default ACL of all streams."""

    kind = "default ACL"
    needs = (
        "atomPub",
        "nodes from 20.6 on show and accept the default ACL only with EnableAtomPubOverHttp",
        "Set it to true in eventstore_database_options",
    )

    def __init__(self, entry: t.Mapping[str, t.Any]) -> None:
        super().__init__("of streams", {})
        self.given = {
            f"{streams}.{right}": sorted(who)
            for streams in STREAMS
            for right, who in (entry.get(streams) or {}).items()
            if who is not None
        }
        self._groups: dict[str, list[str]] = {}  # of each user, once ``check`` has read them

    @property
    def is_builtin(self) -> bool:
        """Whether it asks only for what a new database has."""
        return not self.changes(_read_acl({}))

    def look(self, leader: Leader) -> State | None:
        return _read_acl(_read_last_event(leader, SETTINGS_STREAM))

    def check(self, leader: Leader, found: State | None) -> None:  # noqa: ARG002 -- as in Definition
        if not leader.has_users:
            raise self.refusal(
                "nodes that run with Insecure have no users, and enforce no ACL",
                "Set eventstore_tls to certificates, or remove eventstore_default_acl",
            )
        self.warnings += self._warn_about_unknown_names(leader)
        has_policies = server_traits.has(leader.version, "24.10.0")
        if has_policies and _read_last_event(leader, POLICY_STREAM).get("streamAccessPolicyType", "acl") != "acl":
            self.warnings.append("$authorization-policy-settings turns stream policies on, so nodes enforce no ACL")

    def _warn_about_unknown_names(self, leader: Leader) -> t.Iterator[str]:
        listed = leader.ask("/users/")
        if listed is None:  # another program has the users
            return
        known = {EVERYONE, ADMINS, "$ops", *leader.new_names}
        for user in listed["data"]:
            self._groups[user["loginName"]] = user.get("groups") or []
            known |= {user["loginName"], *self._groups[user["loginName"]]}
        for right, names in self.given.items():
            unknown = [name for name in names if name not in known]
            if unknown:
                yield f"{right} has {', '.join(unknown)}, and there is no such user or group"

    def wanted(self, found: State | None) -> State:
        """Return the whole ACL. Unless it is given, write_metadata is taken from those who lack a given right.

        With it, a user can truncate a stream, or give it an ACL of its own (measured).
        """
        acl = {**(found or {}), **self.given}
        for streams in STREAMS:
            name = f"{streams}.write_metadata"
            if name in acl and name not in self.given and self._exceeds(acl[name], self.given, streams):
                acl[name] = narrow(acl[name], acl, streams, self._groups)
        return acl

    def list_open_metadata(self, found: State) -> list[str]:
        """List the rights write_metadata that get around the other rights of an ACL, and that this one would change."""
        wanted, names = self.wanted(found), {streams: f"{streams}.write_metadata" for streams in STREAMS}
        changed = {streams: name for streams, name in names.items() if wanted[name] != found[name]}
        return [name for streams, name in changed.items() if self._exceeds(found[name], found, streams)]

    def _exceeds(self, names: list[str], acl: t.Mapping[str, list[str]], streams: str) -> bool:
        return not set(names) <= set(narrow(names, acl, streams, self._groups))

    def changes(self, found: State | None) -> list[Change]:
        wanted = self.wanted(found)
        if wanted == found:
            return []
        data = {
            acl: {key: wanted[f"{streams}.{right}"] for right, key in RIGHTS.items()}
            for streams, (acl, _owner) in STREAMS.items()
        }
        event = {"eventId": str(uuid.uuid4()), "eventType": "update-default-acl", "data": data}
        changed = [name for name in {**self.given, **wanted} if not found or wanted[name] != found[name]]
        return [Change("POST", SETTINGS_STREAM, [event], ", ".join(changed))]


class KeptAcl(DefaultAcl):
    """A default ACL that a run without an operator only compares: a change can lock an application out."""

    def changes(self, found: State | None) -> list[Change]:
        if changes := super().changes(found):
            raise self.refusal(
                f"playbook apply does not change it, but it differs from the inventory in {changes[0].text}",
                "Check that applications keep the rights that they need, or correct the inventory",
                Remedy("To apply it", Playbook("definitions")),
            )
        return []


def narrow(
    names: list[str], acl: t.Mapping[str, list[str]], streams: str, groups: t.Mapping[str, list[str]] | None = None
) -> list[str]:
    """Return those of ``names`` whom an ACL lets read, write and delete. A right that it lacks is everyone's.

    ``groups``: those of each user. For example, with ``write: [shop]``, the group clients becomes its member shop.
    """

    def is_among(name: str, listed: list[str]) -> bool:
        return not {EVERYONE, name, *(groups or {}).get(name, ())}.isdisjoint(listed)

    lists = [acl.get(f"{streams}.{right}", [EVERYONE]) for right in ("read", "write", "delete")]
    limiting = [listed for listed in lists if EVERYONE not in listed]
    if not limiting:
        return names
    candidates = {name for listed in (names, *limiting) for name in listed if is_among(name, names)}
    return sorted(name for name in candidates if name == ADMINS or all(is_among(name, each) for each in limiting))


def is_acl_written(leader: Leader) -> bool:
    """Tell whether the leader shows a default ACL that someone has written."""
    return bool(_read_last_event(leader, SETTINGS_STREAM))


def has_dropped_clients(admin: Admin, target: Target) -> bool:
    """Tell whether the node shows a default ACL without the group ``clients``; False if it shows none."""
    last = _read_last_event(Leader(target, admin, ""), SETTINGS_STREAM)
    return bool(last) and not any(CLIENTS in names for names in _read_acl(last).values())


def _read_acl(settings: t.Mapping[str, t.Any]) -> State:
    found: State = {}
    for streams, (acl, owner) in STREAMS.items():
        rights = settings[acl] if isinstance(settings.get(acl), dict) else {}
        found |= {f"{streams}.{right}": _list_names(rights.get(key), owner) for right, key in RIGHTS.items()}
    return found


def _read_last_event(leader: Leader, stream: str) -> dict[str, t.Any]:
    """The data of the last event; empty if they are no JSON object, for which nodes use their defaults."""
    page = leader.ask(f"{stream}?embed=tryharder")  # also the data of an event that is not marked as JSON
    data = page["entries"][0].get("data") if page and page["entries"] else None
    try:
        found = parse_json(data) if isinstance(data, str) else data
    except FormatError:
        return {}
    return found if isinstance(found, dict) else {}


def _list_names(who: object, default: str) -> list[str]:
    if isinstance(who, list):
        return sorted(map(str, who))
    return [who if isinstance(who, str) else default]


class Subscription(Definition):
    """One group of consumers of a stream."""

    kind = "persistent subscription"

    def __init__(self, entry: t.Mapping[str, t.Any]) -> None:
        stream, group = entry["stream"], entry["group"]
        super().__init__(f"{stream}::{group}", entry)
        self.given = {name: value for name, value in self.given.items() if name in SETTINGS}
        self._path = f"/subscriptions/{quote_name(stream, self.label)}/{quote_name(group, self.label)}"
        self._takes_zero = True
        if stream == "$all":
            raise self.refusal(
                "nodes accept persistent subscriptions to $all over gRPC only",
                "Remove the entry, and create this one with a client",
            )
        for name, value in self.given.items():
            least = -1 if name == "start_from" else 0
            if isinstance(value, int) and value < least:
                raise self.refusal(f"{name} is {value}", f"Set it to {least} or more")
        self.given |= {name: 0 for name in TIMES if self.given.get(name) in NO_TIME}

    def look(self, leader: Leader) -> State | None:
        found = leader.ask(f"{self._path}/info")
        if not found:
            return None
        state = {name: found["config"].get(to_camel_case(name)) for name in SETTINGS}
        state |= {name: 0 for name in TIMES if state[name] in NO_TIME}
        if not server_traits.traits(leader.version).consumer_limit:
            state["max_subscriber_count"] = self.given.get("max_subscriber_count")
        return state

    def check(self, leader: Leader, found: State | None) -> None:
        self._takes_zero = not server_traits.traits(leader.version).managers
        defaults = [text for name, text in SURPRISES.items() if name not in self.given]
        if found is None and self.state == PRESENT and defaults:
            self.warnings.append(f"by default, a new one {', '.join(defaults)}")

    def changes(self, found: State | None) -> list[Change]:
        if self.state == ABSENT:
            return [Change("DELETE", self._path, None, "removed")] if found else []
        if found and not self.differs(found, *SETTINGS):
            return []
        # A request replaces all settings: what it leaves out gets its default.
        wanted = {name: value for name, value in (self.wanted(found) or {}).items() if value is not None}
        if wanted.get("buffer_size", 500) <= wanted.get("read_batch_size", 20):
            raise self.refusal("buffer_size has to be larger than read_batch_size", "Change one of them")
        lost = [name for name, value in wanted.items() if value == 0 and name not in ZEROS]
        if lost and not self._takes_zero:
            raise self.refusal(
                f"nodes up to 5.x would set {lost[0]} to its default, as they do not accept 0 over HTTP",
                f"Set {lost[0]} to another value, or change the subscription with a client",
            )
        if found and "max_subscriber_count" not in wanted:
            raise self.refusal(
                "nodes before 3.6 do not show max_subscriber_count, and would set it to 10",
                "Set max_subscriber_count too",
            )
        body = {to_camel_case(name): value for name, value in wanted.items()}
        return [Change("POST", self._path, body, "settings") if found else Change("PUT", self._path, body, "created")]
