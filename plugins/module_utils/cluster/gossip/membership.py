# SPDX-License-Identifier: GPL-3.0-or-later
"""Members in the form in which servers of 3.x to 5.x exchange them, and log lines about their changes.

For the built-in manager and for the lab's node.
"""

from __future__ import annotations

import re
import typing as t
from datetime import datetime, timezone

from ...common.endpoint import Endpoint, is_ip
from ...common.errors import GossipError
from .members import STATES, ClusterInfo, Member

DEAD_MEMBER_REMOVAL_S = 30 * 60
# More than any cluster has; what a stranger posts must not fill the memory.
MAX_MEMBERS = 1000

_GUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)

Members = t.Mapping[Endpoint, Member]


def require_relayable(info: ClusterInfo) -> None:
    """Raise GossipError unless the gossip can be passed on: servers refuse a whole message for one unreadable field."""
    if len(info.members) > MAX_MEMBERS:
        raise GossipError(f"expected at most {MAX_MEMBERS} members, got {len(info.members)}")
    for fault in filter(None, map(find_member_fault, info.members)):
        raise GossipError(fault)


def find_member_fault(member: Member) -> str:
    """Return the reason why servers cannot read this entry; empty if they can."""
    endpoints = (member.internal_http, member.external_http, member.internal_tcp, member.external_tcp)
    for ip in (endpoint.host for endpoint in endpoints):
        if not is_ip(ip) or "%" in ip:  # what follows it may be any text, and means something on one machine only
            return f"expected an IP address, but a member has {ip[:60]!r}"
    if not member.internal_http.port:
        return "expected a port from 1 to 65535, but a member has internalHttpPort 0"
    for guid in (member.instance_id, member.epoch_id):
        if not _GUID.fullmatch(guid):
            return f"expected a GUID, but a member has {guid[:60]!r}"
    return "" if member.state in STATES else f"expected the state of a node, but a member has {member.state[:60]!r}"


def describe_member_changes(before: Members, after: Members, why: str) -> list[str]:
    """Describe the changes of the members for the log; times and positions always change and are left out."""
    lines = []
    for key in sorted(before.keys() | after.keys()):
        old, new = before.get(key), after.get(key)
        if new is None:
            lines.append(
                f"{_describe(t.cast('Member', old))} is forgotten: dead for {DEAD_MEMBER_REMOVAL_S // 60} minutes"
            )
        elif old is None or (old.is_unresolved_seed and not new.is_unresolved_seed):
            lines.append(f"{_describe(new)} joined{'' if new.is_alive else ', dead'}: {why}")
        elif old.is_alive != new.is_alive:
            lines.append(f"{_describe(new)} is {'alive again' if new.is_alive else 'dead'}: {why}")
        elif old.instance_id != new.instance_id:
            lines.append(f"{_describe(new)} was restarted: {why}")
    old_leader = _find_leader_key(before)
    new_leader = _find_leader_key(after)
    if new_leader is None and old_leader is not None:
        lines.append(f"there is no live leader any more; it was {old_leader}")
    elif new_leader != old_leader:
        lines.append(f"the leader is now {new_leader}; it was {old_leader or 'none'}")
    return lines


def find_latest_leader(members: t.Iterable[Member]) -> Member | None:
    """Return the live leader of the latest epoch: a frozen one can look alive next to its successor."""
    masters = (member for member in members if member.is_master and member.is_alive)
    return max(masters, key=lambda member: member.epoch_number, default=None)


def _find_leader_key(members: Members) -> Endpoint | None:
    leader = find_latest_leader(members.values())
    return leader.key if leader else None


def _describe(member: Member) -> str:
    if member.is_unresolved_seed:
        return f"seed {member.key}"
    return f"manager {member.key}" if member.is_manager else f"database node {member.key}"


def render(info: ClusterInfo) -> dict[str, t.Any]:
    """Return the 3.x-5.x wire form, in the servers' order of fields."""
    return {
        "members": [render_member(member) for member in info.members],
        "serverIp": info.server.host,
        "serverPort": info.server.port,
    }


def utc_now() -> str:
    """Return the time as servers write it, without trailing zeros in the fraction."""
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%f").rstrip("0").rstrip(".") + "Z"


def render_member(member: Member, internal: str = "internalHttp", external: str = "externalHttp") -> dict[str, t.Any]:
    """Return a member's fields; ``internal`` and ``external`` are the version's names for the HTTP endpoints."""
    return {
        "instanceId": member.instance_id,
        "timeStamp": member.time_stamp,
        "state": member.state,
        "isAlive": member.is_alive,
        "internalTcpIp": member.internal_tcp.host,
        "internalTcpPort": member.internal_tcp.port,
        "internalSecureTcpPort": member.internal_secure_tcp_port,
        "externalTcpIp": member.external_tcp.host,
        "externalTcpPort": member.external_tcp.port,
        "externalSecureTcpPort": member.external_secure_tcp_port,
        f"{internal}Ip": member.internal_http.host,
        f"{internal}Port": member.internal_http.port,
        f"{external}Ip": member.external_http.host,
        f"{external}Port": member.external_http.port,
        "lastCommitPosition": member.last_commit_position,
        "writerCheckpoint": member.writer_checkpoint,
        "chaserCheckpoint": member.chaser_checkpoint,
        "epochPosition": member.epoch_position,
        "epochNumber": member.epoch_number,
        "epochId": member.epoch_id,
        "nodePriority": member.node_priority,
    }
