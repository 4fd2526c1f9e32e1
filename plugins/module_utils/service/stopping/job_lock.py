# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps stops away from work during which no node of the cluster may be stopped, such as a scavenge.

With managers by their lease, without them by a claim, as stops keep each other away.
"""

from __future__ import annotations

import contextlib
import time
import typing as t

from ...cluster.gossip import election, query, view
from ...cluster.gossip.members import READ_ONLY, REPLICA
from ...cluster.gossip.replica_lag import Meter
from ...common.endpoint import Endpoint
from ...common.errors import GossipError, Playbook, Problem, Remedy, ServiceError
from ...common.versions import drop_suffix
from ...common.wait import wait_until
from . import conditions
from .claim import Claim
from .lease import LEASE_S, LeaseClient, LeaseHeld
from .peers import ClusterClient
from .restart_lock import ByClaim, ByLease, Exclusion, report_rival

# The claim of a machine that has lost power is in the kernels for up to 70 s.
CLAIM_WAIT_S = 75.0
CATCH_UP_S = 60.0  # for a follower or a read-only replica to get what the leader has now

# The options of the modules that do such work with a node.
ARGUMENTS: dict[str, dict[str, t.Any]] = {
    "name": {"type": "str", "required": True},
    "data": {"type": "path", "required": True},
    "cluster": {
        **query.CLUSTER,
        "options": {**query.CLUSTER["options"], "break_lease": {"type": "str"}, "owner": {"type": "str"}},
    },
}


class Exclusive:
    """One such job. ``cluster``: as in es_service. ``refused``: the start of a refusal, such as "not scavenged"."""

    def __init__(self, cluster: t.Mapping[str, t.Any], refused: str) -> None:
        self._peers, self._refused = ClusterClient(cluster), refused
        self.tls = self._peers.tls
        self.warnings: list[str] = []

    def target(self, name: str) -> view.Target:
        """Return the endpoint of this name."""
        found = [target for target in self._peers.targets if target.name == name and target.kind != view.MANAGER]
        if not found:
            raise ServiceError("no node in cluster.endpoints has this name", where=name, hint="Set name to one of them")
        return found[0]

    def version(self, target: view.Target, wait_s: float = 0.0) -> str:
        """Return the version that the node runs; GossipError if it does not answer within ``wait_s``."""
        answer = wait_until(
            lambda: next(seen for seen in self._peers.sweep().views if seen.target == target),
            lambda seen: bool(seen.es_version),
            timeout_s=wait_s,
        ).last
        if not answer.es_version:
            raise GossipError(f"{self._refused}: the node does not answer: {answer.text}", where=target.label)
        return drop_suffix(answer.es_version)

    def require_current(self, target: view.Target) -> int:
        """Wait until a node has all that the leader has now. Return the bytes of it that a voter still lacks.

        Raise ServiceError for a read-only replica that does not get there: without a leader, or with another history,
        it serves its old log and looks healthy.
        """
        ends: list[int] = []
        meter, unknown = Meter(), view.ServerView(target.address, target)

        def observe() -> tuple[view.ClusterView, view.ServerView]:
            cluster = self._peers.sweep()
            if cluster.has_quorum:
                meter.add(cluster, time.monotonic())
                if cluster.master and cluster.master.own:
                    ends.append(cluster.master.own.writer_checkpoint)
            return cluster, next((node for node in cluster.asked if node.target == target), unknown)

        def count_missing(node: view.ServerView) -> int | None:
            if conditions.votes(node) and node.state not in READ_ONLY:
                return max(0, min(ends) - node.own.writer_checkpoint) if ends and node.own else 0
            return None if meter.measure_lag(node) is None else 0

        cluster, node = wait_until(
            observe, lambda sweep: count_missing(sweep[1]) == 0, timeout_s=CATCH_UP_S, longest_pause_s=1.0
        ).last
        if (missing := count_missing(node)) is None:
            raise ServiceError.of(self._report_stale(cluster, node))
        return missing

    def read_leaders_end(self) -> int | None:
        """Return where the leader's log ends: 0 in a cluster of one, and None if it is not known."""
        cluster = self._peers.sweep()
        if cluster.single:
            return 0
        leader = cluster.master.own if cluster.master and cluster.has_quorum else None
        return leader.writer_checkpoint if leader and leader.writer_checkpoint >= 0 else None

    def _report_stale(self, cluster: view.ClusterView, node: view.ServerView) -> Problem:
        text = f"{self._refused}: within {CATCH_UP_S:g} s this read-only replica did not get the leader's log"
        remedies = [Remedy("To see why", Playbook("status"))]
        if not cluster.has_quorum:
            return Problem("no-quorum", f"{text}: the cluster has no quorum", "", node.name, remedies)
        remedies.append(Remedy("To back up a voter meanwhile", Playbook("backup")))
        if node.own and node.own.state == REPLICA:
            text += f": it is {cluster.lag_bytes(node)} bytes behind, or has another epoch"
            return Problem("replica-lagging", text, "", node.name, remedies)
        text += f": it is {node.state if node.answers else 'silent'}"
        return Problem("replica-leaderless", text, "", node.name, remedies)

    def require_spare(self, target: view.Target) -> None:
        """Raise ServiceError unless the cluster would keep its quorum if this node failed now."""
        cluster = election.await_election_end(self._peers.sweep)
        if cluster.single:
            return
        addresses = frozenset({target.address, target.internal or target.address})
        problems = self._peers.refusals([cluster], conditions.Stop(target.name, (addresses,)))
        if problems:
            reasons = "; ".join(problem.text for problem in problems)
            text = (
                f"{self._refused}: if this node failed in the meantime, the cluster could not do without it: {reasons}"
            )
            raise ServiceError.of(Problem(problems[0].code, text, problems[0].hint, target.name))

    @contextlib.contextmanager
    def held(self, node: view.Target) -> t.Iterator[t.Callable[[], None]]:
        """Keep stops away, and yield a function that renews the lease or claim; the caller must call it regularly.

        LeaseHeld if a stop is in progress. A later loss is only added to ``warnings``: an operator may break a lease.
        """
        exclusion, renewed = self._make_exclusion(node), 0.0

        def keep() -> None:
            nonlocal renewed
            pause_s = time.monotonic() - renewed
            if pause_s <= LEASE_S / 3:
                return
            renewed = time.monotonic()
            try:
                exclusion.extend(LEASE_S)
            except LeaseHeld as loss:
                self._warn(
                    f"{node.name}: the restart lock was lost, so that nodes could be stopped meanwhile: {loss.problem}"
                )
            if pause_s > LEASE_S:
                self._warn(f"{node.name}: the work was paused, so that nodes could be stopped meanwhile")

        try:
            exclusion.reserve()
            if not exclusion.covers_the_decision:
                # Its own node too, where a stop and other work on the same machine look.
                exclusion.secure([target.address for target in self._peers.targets])
            renewed = time.monotonic()
            yield keep
        finally:
            exclusion.release()

    def _make_exclusion(self, node: view.Target) -> Exclusion:
        def explain(rivals: t.Sequence[Endpoint]) -> LeaseHeld:
            where = ", ".join(dict.fromkeys(rival.host for rival in rivals))
            return report_rival(
                f"{self._refused}: a stop or other work with the data is in progress, on {where}", node.name
            )

        lease = self._make_lease()
        if lease:
            return ByLease(lease, seconds=LEASE_S, wait_s=0, breaks=self._peers.break_lease)
        return ByClaim(self._make_claim(node), wait_s=CLAIM_WAIT_S, explain=explain)

    def _make_lease(self) -> LeaseClient | None:
        return self._peers.make_lease_client(self._refused)

    def _make_claim(self, node: view.Target) -> Claim:
        return Claim([node.address])

    def _warn(self, text: str) -> None:
        if text not in self.warnings:
            self.warnings.append(text)
