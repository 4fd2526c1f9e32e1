# SPDX-License-Identifier: GPL-3.0-or-later
"""Who is in the cluster, as far as one node knows: the servers' rules of merging, without any input or output.

The rules are those of GossipServiceBase.cs (3.4 to 5.0); one is added: a known member is not replaced by a third
party's unresolved seed, which is a guess and not a member.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import (
    EMPTY_ID,
    MANAGER,
    ClusterInfo,
    Member,
    parse_time_stamp,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.membership import (
    DEAD_MEMBER_REMOVAL_S,
    MAX_MEMBERS,
    describe_member_changes,
    require_relayable,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint

if t.TYPE_CHECKING:
    import random

DRAWS = 5
Members = dict[Endpoint, Member]


class Membership:
    """The members by internal HTTP endpoint. What changes it returns lines for the log."""

    def __init__(self, own: Member, *, rng: random.Random, now: t.Callable[[], str]) -> None:
        self._own = own.key
        self._members: Members = {own.key: own}
        self._rng = rng
        self._now = now

    @property
    def own(self) -> Member:
        return self._members[self._own]

    def set_own(self, own: Member) -> None:
        self._members[self._own] = own

    def now(self) -> str:
        return self._now()

    @property
    def members(self) -> t.Mapping[Endpoint, Member]:
        return self._members

    def info(self) -> ClusterInfo:
        """What is sent and answered; the own entry is as of now."""
        own = dataclasses.replace(self._members[self._own], time_stamp=self._now())
        self._members[self._own] = own
        return ClusterInfo(tuple(self._members.values()), self._own)

    def target(self) -> Endpoint | None:
        """The member to gossip to in this round: any but this manager, dead ones too, for they may be back."""
        candidates = list(self._members)
        for _draw in range(DRAWS):
            chosen = self._rng.choice(candidates)
            if chosen != self._own:
                return chosen
        return None

    def add_seeds(self, seeds: t.Iterable[Endpoint]) -> list[str]:
        """Enter endpoints not yet known, as the servers do it: as live managers without an id."""
        after = dict(self._members)
        for seed in seeds:
            after.setdefault(seed, Member.manager(EMPTY_ID, self._now(), seed, seed))
        return self._replace(after, "found by discovery")

    def receive(self, info: ClusterInfo, *, master: Endpoint | None = None) -> list[str]:
        """Merge what a member sent; GossipError, and nothing changes, if it is nothing that can be passed on.

        ``master``: the one that a database node follows. Of it only its own word and the connection to it count.
        """
        listed = self._checked(info)
        own_id = self._members[self._own].instance_id
        after = dict(self._members)
        for member in listed:
            if member.key == self._own or member.instance_id == own_id:
                continue
            if member.key not in after and len(after) >= MAX_MEMBERS:
                continue
            known = after.get(member.key)
            if known is None or member.key == info.server or (member.key != master and _is_newer(member, known)):
                after[member.key] = member
        return self._replace(after, f"says {info.server}")

    def _checked(self, info: ClusterInfo) -> t.Iterable[Member]:
        """The members as they are merged; GossipError if one of them cannot be passed on."""
        require_relayable(info)
        return map(_as_manager, info.members)

    def send_failed(self, target: Endpoint, why: str) -> list[str]:
        """Enter that a member did not answer."""
        member = self._members.get(target)
        if member is None or not member.is_alive:
            return []
        dead = dataclasses.replace(member, is_alive=False, time_stamp=self._now())
        return self._replace({**self._members, target: dead}, why)

    def _replace(self, after: Members, why: str) -> list[str]:
        oldest = parse_time_stamp(self._now()) - DEAD_MEMBER_REMOVAL_S
        after = {
            key: member
            for key, member in after.items()
            if member.is_alive or parse_time_stamp(member.time_stamp) > oldest
        }
        before, self._members = self._members, after
        return describe_member_changes(before, after, why)


def _as_manager(member: Member) -> Member:
    """Who wins an election of 5.0.11 calls managers Unknown for a moment; clients would take them for nodes."""
    return dataclasses.replace(member, state=MANAGER) if member.is_manager and member.state != MANAGER else member


def _is_newer(member: Member, existing: Member) -> bool:
    if member.is_unresolved_seed and not existing.is_unresolved_seed:
        return False
    ours = existing.epoch_number, existing.writer_checkpoint
    theirs = member.epoch_number, member.writer_checkpoint
    if theirs != ours:
        return theirs > ours
    return member.time_stamp != existing.time_stamp and parse_time_stamp(member.time_stamp) > parse_time_stamp(
        existing.time_stamp
    )
