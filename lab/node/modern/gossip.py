# SPDX-License-Identifier: GPL-3.0-or-later
"""Gossip from 20.6 on: in the wire format of each series, and merged by the rules of servers that have names.

Held against recorded answers of 23.10.6, 24.10.4 and 26.1.0.
"""

from __future__ import annotations

import dataclasses
import ipaddress
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import Member
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.membership import render_member
from lab.node.membership import Membership
from lab.node.modern.series import series as series_of

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import ClusterInfo
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
    from lab.node.modern.series import Series

UNKNOWN_VERSION, OLD_VERSION = "unknown_version", "old_version"


class ModernMembership(Membership):
    """Members by the address that they advertise: a seed that is written otherwise stays as a ghost."""

    def _checked(self, info: ClusterInfo) -> t.Iterable[Member]:
        return info.members

    def elections_done(self, leader: Endpoint) -> None:
        """After an election a node has to hear again what the others are, dead ones and ghosts too."""
        now = self.now()
        for key, member in list(self._members.items()):
            if key != self._own:
                state = "PreLeader" if key == leader else "Unknown"
                self._members[key] = dataclasses.replace(member, state=state, time_stamp=now)


def render(info: ClusterInfo, field: str, series: Series) -> dict[str, t.Any]:
    """What ``GET /gossip`` answers. ``field`` is that of ``families.Traits.gossip``."""
    own = info.own
    server = own.external_http if own else info.server
    rendered = []
    for member in sorted(info.members, key=lambda member: _order(member.external_http), reverse=True):
        fields = _fields(member)
        if field != "internalHttpEndPointIp":  # up to 23.10
            del fields["internalHttpEndPointIp"], fields["internalHttpEndPointPort"]
        version = fields.pop("esVersion")
        rendered.append({**fields, "esVersion": _shown(version)} if series.gossip_shows_versions else fields)
    return {"members": rendered, "serverIp": server.host, "serverPort": server.port}


def render_between_nodes(info: ClusterInfo) -> dict[str, t.Any]:
    """What nodes of all series send each other; ``server`` is the name that the sender has among them."""
    members = [_fields(member) for member in info.members]
    return {"members": members, "serverIp": info.server.host, "serverPort": info.server.port}


def _order(endpoint: Endpoint) -> tuple[int, int, str, int]:
    try:
        address = ipaddress.ip_address(endpoint.host)
    except ValueError:
        return 0, 0, endpoint.host, endpoint.port
    return address.version, int(address), "", endpoint.port


def _shown(version: str) -> str:
    """Servers before 23.10 do not say theirs."""
    is_known = version not in ("", UNKNOWN_VERSION)
    return version if not is_known or series_of(version).gossip_shows_versions else OLD_VERSION


def _fields(member: Member) -> dict[str, t.Any]:
    return {
        **render_member(member, "internalHttpEndPoint", "httpEndPoint"),
        "isReadOnlyReplica": member.is_read_only_replica,
        "esVersion": member.es_version or UNKNOWN_VERSION,
    }
