# SPDX-License-Identifier: GPL-3.0-or-later
"""Says why a node is backed up and the others are not, in the order that ``source_node.rank`` gives them."""

from __future__ import annotations

import typing as t

from ...cluster.gossip.members import REPLICA
from . import source_node

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import ClusterFacts, MemberFacts


def list_reasons(
    gossip: ClusterFacts,
    hosts: t.Collection[str],
    chosen: str,
    tried: t.Mapping[str, bool] | None = None,
    stored: t.Collection[str] = (),
) -> list[str]:
    """Return a line for each node that says why it is the ``chosen`` one, comes later, or cannot be backed up.

    ``hosts``: those that may make the backup. ``tried``: for each node that has failed, whether it was found corrupt.
    """
    tried = tried or {}
    leader = gossip["master"]["name"] if gossip["master"] else ""
    candidates = source_node.rank(gossip, hosts, stored)
    lines = []
    for member in candidates:
        name = member["name"]
        if name == chosen and name in tried:
            lines.append(f"chose {name} for the backup although it is corrupt: no node has given an intact one")
        elif name == chosen:
            lines.append(f"chose {name} for the backup: {_describe_role(member, leader)}, and it is next in the order")
        elif name in tried:
            lines.append(f"passed over {name}: {'its data is corrupt' if tried[name] else 'its backup has failed'}")
        else:
            lines.append(f"passed over {name}: {_describe_role(member, leader)}, and it comes after {chosen}")
    others = [member for member in gossip["members"] if member not in candidates]
    for member in sorted(others, key=lambda member: member["name"]):
        name = member["name"]
        lines.append(f"passed over {name}: {_describe_obstacle(member, hosts)}")
    lines.append("the order for backups is followers, the leader, then read-only replicas, each by name")
    if source_node.find_last_upload(chosen, stored):
        lines.append(f"{chosen} goes first in any role: the repository has its files, and those of other nodes differ")
    return lines


def _describe_role(member: MemberFacts, leader: str) -> str:
    """Describe the role that gives a node its place in the order."""
    if member["name"] == leader:
        return "it is the leader"
    if member["in_sync"]:
        return "it is a follower in sync"
    if member["state"] != REPLICA:
        return "it is a follower that is behind"
    if member.get("lag_s") is None:
        return "it is a read-only replica whose lag is unknown"
    return "it is a read-only replica"


def _describe_obstacle(member: MemberFacts, hosts: t.Collection[str]) -> str:
    """Say why a node cannot be backed up at all."""
    if member["host"] not in hosts:
        return "its host does not take part in this backup"
    if not member["answers"]:
        return "it does not answer"
    return f"it is not in sync ({member['state']})"
