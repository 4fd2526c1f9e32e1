# SPDX-License-Identifier: GPL-3.0-or-later
"""The fact ``es_gossip``, key by key; es_gossip_facts documents it. Addresses are HOST:PORT, times seconds."""

from __future__ import annotations

import typing as t

from .timeline import Watched

if t.TYPE_CHECKING:
    from ...common.errors import ProblemFacts
    from ...common.http.certificate import CertificateFacts


class MasterFacts(t.TypedDict):
    """A server by name; ``internal`` is its name in gossip."""

    name: str
    host: str
    address: str
    internal: str


class ServerFacts(MasterFacts):
    """A manager or a database node, and whether it is alive by its own answer or in the gossip of others."""

    is_alive: bool
    asked: bool
    answers: bool


class MemberFacts(ServerFacts):
    """A database node; a value is None if no node reports it. A playbook adds ``free_bytes`` of the data disk."""

    state: str
    in_sync: bool
    is_replica: bool | None
    lag_bytes: int | None
    lag_s: float | None  # of a read-only replica only
    es_version: str
    instance_id: str | None
    time_stamp: str | None
    last_commit_position: int | None
    writer_checkpoint: int | None
    chaser_checkpoint: int | None
    epoch_number: int | None
    epoch_id: str | None
    node_priority: int | None
    free_bytes: int | None


class ViewFacts(t.TypedDict):
    """The answer of one endpoint."""

    name: str
    host: str
    kind: str
    address: str
    ok: bool
    error: str
    text: str
    status: int
    is_unreached: bool
    seconds: float
    state: str
    masters: list[str]
    clock_offset_s: float | None
    certificate: CertificateFacts | None


class StandbyFacts(t.TypedDict):
    """The read-only replicas. ``loss_s``: the seconds of writes, at most, that the ``best`` lacks; None if unknown."""

    replicas: int
    answering: int
    best: str | None
    loss_s: float | None


class HealthFacts(t.TypedDict, total=False):
    """The keys that steps/health.py and steps/status.py add."""

    needs_user: bool  # checks were skipped because there was no user
    unchecked: list[str]  # what else was skipped, and why
    migration: str  # its phase and the live cluster, as a sentence
    is_held: bool  # a migration keeps all nodes down


class ClusterFacts(HealthFacts):
    """The state of the cluster in one sweep."""

    cluster_size: int
    quorum_size: int
    has_quorum: bool
    is_stalled: bool  # only logs that stand still keep it from having quorum
    can_lose: int
    agreed: bool
    healthy: bool
    leader: str  # a host of the inventory; empty if there is no leader, or its host is unknown
    followers: list[str]  # the other hosts that have a node in sync
    master: MasterFacts | None
    members: list[MemberFacts]
    managers: list[ServerFacts]
    standby: StandbyFacts | None
    unresolved_seeds: list[str]
    nodes_by_state: dict[str, list[str]]
    clock_skew_s: float
    views: list[ViewFacts]
    problems: list[ProblemFacts]


class GossipFacts(ClusterFacts):
    """The last sweep, and what was seen since the first."""

    watched: Watched


def find_gossip(holder: t.Mapping[str, t.Any]) -> GossipFacts | None:
    """Return the fact ``es_gossip`` from the result of a task or the variables of a host; None if it has none."""
    return holder.get("ansible_facts", {}).get("es_gossip") or None


def get_gossip(holder: t.Mapping[str, t.Any]) -> GossipFacts:
    """Do as ``find_gossip``, but return an empty dictionary in place of None."""
    return t.cast("GossipFacts", find_gossip(holder) or {})
