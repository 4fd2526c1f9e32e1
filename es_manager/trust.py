# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which members a manager lists. Gossip has no authentication, so what comes in is a claim.

* A member is listed once it has answered at its own address, or is a seed. What is merely claimed is asked, not listed:
  what does not exist is never passed on, and does not come back after a restart.
* Only a member itself says what it is. Where others say something else, it is asked: after an election others call a
  node Unknown, with a later time, for a second (measured on 5.0.11). They move no more than its positions.
* The machines of the cluster are those of the seeds, this one, and what the operator lists. From other addresses
  nothing is believed, but for their own address to ask, until a member answers there.
"""

from __future__ import annotations

import dataclasses
import ipaddress
import logging
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members, membership
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import (
    ClusterInfo,
    Member,
    parse_time_stamp,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint, is_ip
from es_manager import logs

log = logging.getLogger(logs.NETWORK)

Network = t.Union[ipaddress.IPv4Network, ipaddress.IPv6Network]

# After news there are quick rounds for so long, so that all managers have it soon.
STIRRED_S = 2.0
# No clock of a cluster is so far ahead; such a time would win against every later word.
FAR_AHEAD_S = 24 * 3600
# Claims that are asked at one time, the most important first, and how long the same server then is not asked again.
AT_ONCE = 8
MEMBER_AGAIN_S, MACHINE_AGAIN_S, STRANGER_AGAIN_S = 0.25, 2.0, 60.0
# Members that are on no machine of the cluster: database nodes without a manager, or other servers that answer gossip.
MAX_STRANGERS = 32


class Trust:
    """The members, by internal HTTP endpoint. It decides whose gossip may change them, and whom to ask next."""

    def __init__(
        self,
        own: Member,
        listed: t.Collection[Network] = (),
        *,
        now: t.Callable[[], str] = membership.utc_now,
        clock: t.Callable[[], float] = time.monotonic,
    ) -> None:
        self._own = own
        self._listed = listed
        self._now = now
        self._clock = clock
        self.members: dict[Endpoint, Member] = {own.key: own}
        self._seeds: set[Endpoint] = set()
        self._here = {own.internal_http.host, own.external_http.host}
        self._ahead_s: dict[Endpoint, float] = {}  # clocks, compared with that of this machine
        self._to_ask: dict[Endpoint, float] = {}
        self._asked: dict[Endpoint, float] = {}
        self._stirred_until = 0.0

    # -- who is who --------------------------------------------------------------------------------------------------

    def is_machine(self, ip: str) -> bool:
        """Tell whether the address belongs to a machine of the cluster, or the operator says so."""
        seeds = (self.members[seed] for seed in self._seeds if seed in self.members)
        if ip in self._here or ip in {seed.host for seed in self._seeds} | {
            member.external_http.host for member in seeds
        }:
            return True
        address = ipaddress.ip_address(ip.partition("%")[0]) if is_ip(ip) else None
        return address is not None and (address.is_loopback or any(address in network for network in self._listed))

    def _is_known(self, ip: str) -> bool:
        return self.is_machine(ip) or any(ip in member.hosts for member in self.members.values())

    def _has_room(self, key: Endpoint) -> bool:
        return (
            key in self.members
            or self.is_machine(key.host)
            or sum(not self.is_machine(listed.host) for listed in self.members) < MAX_STRANGERS
        )

    # -- what comes in -----------------------------------------------------------------------------------------------

    def info(self) -> ClusterInfo:
        """Return the gossip to send, with the current time in this manager's own entry."""
        self.members[self._own.key] = dataclasses.replace(self._own, time_stamp=self._now())
        return ClusterInfo(tuple(self.members.values()), self._own.key)

    @property
    def clock_skew_s(self) -> float:
        """The largest difference between the clocks of two live members, this one included, as they last spoke."""
        ahead = [0.0, *(ahead for key, ahead in self._ahead_s.items() if self.members[key].is_alive)]
        return max(ahead) - min(ahead)

    def found(self, seeds: t.Iterable[Endpoint]) -> None:
        """Set the seeds to the addresses that are configured or in the DNS now, and read those of this machine."""
        self._seeds = set(seeds)
        self._here |= _addresses_here()
        new = {
            seed: Member.manager(members.EMPTY_ID, self._now(), seed, seed)
            for seed in self._seeds - self.members.keys()
        }
        self._change(new, "found by discovery")

    def posted(self, info: ClusterInfo, peer: str) -> None:
        """Take in gossip that the address ``peer`` has posted; GossipError if it cannot be passed on."""
        membership.require_relayable(info)
        if self._is_known(peer):
            known = self.members.get(info.server)
            speaks = known and not known.is_unresolved_seed and (peer in known.hosts or self.is_machine(peer))
            self._merge(info.members, info.server, is_own_word=bool(speaks))
        elif info.server.host == peer:
            self._ask(info.server, STRANGER_AGAIN_S)

    def answered(self, target: Endpoint, info: ClusterInfo) -> None:
        """Take in the gossip with which a server has answered at its own address."""
        if info.server != target and target not in self._seeds:
            self.failed(target, f"it calls itself {info.server}")
            return
        sound = [member for member in info.members if not membership.find_member_fault(member)]
        self._merge(sound, info.server, is_own_word=self._has_room(info.server))

    def _merge(self, said: t.Iterable[Member], speaker: Endpoint, *, is_own_word: bool) -> None:
        others = {member.key: member for member in said if member.key != self._own.key}
        own = others.pop(speaker, None) if is_own_word else None
        changed = self._sift_second_hand(others.values())
        if own:
            changed[speaker] = own
            self._ahead_s[speaker] = parse_time_stamp(own.time_stamp) - parse_time_stamp(self._now())
        self._change(changed, f"says {speaker}")

    def failed(self, target: Endpoint, why: str) -> None:
        """Mark a member that did not answer as dead."""
        member = self.members.get(target)
        if member and member.is_alive:
            self._change({target: dataclasses.replace(member, is_alive=False, time_stamp=self._now())}, why)

    def _sift_second_hand(self, said: t.Iterable[Member]) -> dict[Endpoint, Member]:
        """Return the second-hand entries in which only times and positions are new; ask the other members directly."""
        taken, latest = {}, parse_time_stamp(self._now()) + FAR_AHEAD_S
        for member in said:
            known = self.members.get(member.key)
            is_later = (
                known is not None and parse_time_stamp(known.time_stamp) < parse_time_stamp(member.time_stamp) < latest
            )
            if known is None:
                self._ask(member.key, MACHINE_AGAIN_S if self.is_machine(member.key.host) else STRANGER_AGAIN_S)
            elif _get_role(member) == _get_role(known):
                if is_later:
                    taken[member.key] = member
            elif (is_later or member.epoch_number > known.epoch_number) and (member.is_alive or known.is_alive):
                self._ask(member.key, MEMBER_AGAIN_S)
        return taken

    def _change(self, changed: t.Mapping[Endpoint, Member], why: str) -> None:
        """Apply changed entries, except to this manager's own; drop members that are long dead, and log the changes."""
        oldest = parse_time_stamp(self._now()) - membership.DEAD_MEMBER_REMOVAL_S
        before, after = self.members, {**self.members, **changed, self._own.key: self._own}
        self.members = {
            key: member
            for key, member in after.items()
            if member.is_alive or parse_time_stamp(member.time_stamp) > oldest
        }
        self._ahead_s = {key: ahead for key, ahead in self._ahead_s.items() if key in self.members}
        for line in membership.describe_member_changes(before, self.members, why):
            log.info("%s", line)
            self.stir()

    # -- what is asked next ------------------------------------------------------------------------------------------

    def stir(self) -> None:
        """Make the rounds of gossip quick for a moment, because something has changed."""
        self._stirred_until = self._clock() + STIRRED_S

    @property
    def is_stirred(self) -> bool:
        return self._clock() < self._stirred_until

    def _ask(self, key: Endpoint, again_s: float) -> None:
        """Have a server asked soon, unless that was done just now."""
        if key != self._own.key and self._clock() - self._asked.get(key, -again_s) >= again_s:
            self._to_ask[key] = again_s

    def due(self, *, is_round: bool = False) -> list[Endpoint]:
        """The servers to ask now: those in doubt, and in a round the member that was asked longest ago."""
        now = self._clock()
        chosen = sorted(self._to_ask, key=self._to_ask.__getitem__)[:AT_ONCE]
        self._to_ask = {}  # the next gossip brings the others again
        self._asked = {key: asked for key, asked in self._asked.items() if now - asked < STRANGER_AGAIN_S}
        others = [key for key in self.members if key not in (self._own.key, *chosen)]
        if is_round and others:
            chosen.append(min(others, key=lambda key: self._asked.get(key, 0.0)))
        self._asked |= dict.fromkeys(chosen, now)
        return chosen


def _get_role(member: Member) -> tuple[object, ...]:
    """Return the fields that only a member itself may change: all but its positions and the time."""
    addresses = (member.internal_tcp, member.external_tcp, member.external_http)
    return (member.state, member.is_alive, member.instance_id, member.epoch_number, *addresses)


def _addresses_here() -> set[str]:
    """The addresses of this machine. A bind would tell too, but not where ip_nonlocal_bind is on."""
    addresses: set[str] = set()
    try:
        before = ""
        for line in Path("/proc/net/fib_trie").read_text().splitlines():
            if "host LOCAL" in line:
                addresses.add(before)
            before = line.split()[-1]
        for line in Path("/proc/net/if_inet6").read_text().splitlines():
            addresses.add(str(ipaddress.IPv6Address(int(line.split()[0], 16))))
    except OSError:  # without IPv6, or not to be seen in a container: then the other rules decide
        pass
    return addresses
