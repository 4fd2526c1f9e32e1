# SPDX-License-Identifier: GPL-3.0-or-later
"""A long job begins only on a node that is fit for it, and keeps stops away until it ends."""

from __future__ import annotations

from unittest.mock import Mock, call

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query, view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import job_lock
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, info, node
from tests.doubles.gossip.two_sites import make_target, place, sweep
from tests.doubles.waited_time import WaitedTime
from tests.unit.module_utils.service.stopping.test_lease import Managers

NODES = [{"name": f"n{number}", "address": f"10.0.0.{number}:2113"} for number in (1, 2, 3)]
MANAGER = {"name": "m1", "kind": "manager", "address": "10.0.0.1:30778"}
WHOLE = [node(number, HEALTHY) for number in (1, 2, 3)]
N2 = WHOLE[1].target


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> WaitedTime:
    return WaitedTime(monkeypatch)


@pytest.fixture(autouse=True)
def views(monkeypatch: pytest.MonkeyPatch) -> list[view.View]:
    """What the nodes answer."""
    answers = list(WHOLE)
    monkeypatch.setattr(query, "ask", lambda *_asked: answers)
    monkeypatch.setattr(job_lock, "CATCH_UP_S", 0.0)
    return answers


@pytest.fixture(autouse=True)
def claim(monkeypatch: pytest.MonkeyPatch) -> Mock:
    made = Mock()
    monkeypatch.setattr(job_lock, "Claim", made)
    return made


def make_job(**more: object) -> job_lock.Exclusive:
    return job_lock.Exclusive({"name": "orders", "endpoints": NODES, "cluster_size": 3, **more}, "not scavenged")


def see(*states: str) -> list[view.View]:
    return [node(at, REFUSED if "dead" in state else cluster_of(*states)) for at, state in enumerate(states, start=1)]


def test_the_job_is_for_the_named_node_and_never_for_a_manager() -> None:
    job = make_job(endpoints=[MANAGER, *NODES])
    assert job.target("n2").address == N2.address
    with pytest.raises(ServiceError, match="no node in"):
        job.target("m1")


def test_the_version_is_that_of_the_node_itself(views: list[view.View]) -> None:
    views[1] = node(2, HEALTHY, info("Slave", "5.0.11.0"))
    assert make_job().version(N2) == "5.0.11.0"
    views[1] = node(2, REFUSED)
    with pytest.raises(GossipError, match="does not answer"):
        make_job().version(N2)


@pytest.mark.parametrize(
    ("states", "end"),
    [
        (["Slave at=5", "Master at=9", "Slave dead"], 9),
        (["Master at=0", "Slave", "Slave dead"], 0),
        (["Master at=-1", "Slave", "Slave dead"], None),
        (["Master", "Slave dead", "Slave dead"], None),
        (["Master"], 0),
    ],
)
def test_only_a_leader_with_quorum_tells_the_end_of_the_log(
    views: list[view.View], states: list[str], end: int | None
) -> None:
    views[:] = see(*states)
    assert make_job(cluster_size=len(states)).read_leaders_end() == end


def test_a_node_that_the_quorum_needs_is_refused_unless_it_is_the_only_one(views: list[view.View]) -> None:
    make_job().require_spare(N2)
    make_job().require_spare(view.Target(Endpoint("es2", 2113), internal=N2.internal))
    with pytest.raises(ServiceError, match="not-a-member"):
        make_job().require_spare(view.Target(Endpoint("es9", 2113)))
    views[:] = see("Master", "Slave", "Slave dead")
    with pytest.raises(ServiceError, match="no-majority"):
        make_job().require_spare(N2)
    views[:] = see("Master")
    make_job(cluster_size=1).require_spare(views[0].target)


def test_a_replica_of_a_leader_without_quorum_is_not_current(views: list[view.View]) -> None:
    views[:] = sweep(place(900, 900, 900, 900), [2, 3]).views
    with pytest.raises(ServiceError, match="no-quorum"):
        make_job().require_current(make_target(4))


def test_a_replica_is_not_taken_for_a_voter_if_only_one_of_its_answers_tells(views: list[view.View]) -> None:
    views.append(view.read(make_target(4), REFUSED, info("ReadOnlyLeaderless")))
    with pytest.raises(ServiceError, match="replica-leaderless"):
        make_job().require_current(make_target(4))
    views[:] = sweep(place(900, 900, 900, 900), [4]).views
    views[3] = view.read(make_target(4), REFUSED, info("Initializing"))
    with pytest.raises(ServiceError, match="replica-leaderless"):
        make_job().require_current(make_target(4))


@pytest.fixture
def managers(monkeypatch: pytest.MonkeyPatch) -> Managers:
    made = Managers(monkeypatch, "taken")
    monkeypatch.setattr(job_lock.ClusterClient, "make_lease_client", lambda *_words: made.connect())
    return made


def test_the_lease_is_held_until_the_job_ends_even_with_an_error(managers: Managers) -> None:
    with pytest.raises(LeaseHeld), make_job().held(N2):
        pytest.fail("the job began during a stop")
    with pytest.raises(ValueError, match="ann"), make_job(break_lease="bob").held(N2):
        raise ValueError(managers.list_owners())
    assert managers.list_owners() == [""]


def test_a_lost_lease_is_reported_once_and_left_to_its_new_owner(managers: Managers, clock: WaitedTime) -> None:
    job = make_job(break_lease="bob")
    with job.held(N2) as keep:
        managers.connect().end("ann")
        managers.connect("eve").take(30)
        for clock.now in (21, 42):
            keep()
    (warning,) = job.warnings
    assert "the restart lock was lost" in warning
    assert managers.list_owners() == ["eve"]


def test_without_managers_all_nodes_are_claimed_and_a_pause_is_reported(claim: Mock, clock: WaitedTime) -> None:
    claim.return_value.attempt.return_value = []
    job, addresses = make_job(), [each.target.address for each in WHOLE]
    with job.held(N2) as keep:
        for clock.now, renewals, warnings in ((20, 0, 0), (21, 1, 0), (22, 1, 0), (81, 2, 0), (142, 3, 1)):
            keep()
            assert (claim.return_value.renew.call_count, len(job.warnings)) == (renewals, warnings)
    claim.assert_called_once_with([N2.address])
    assert claim.return_value.mock_calls[-2:] == [call.renew(addresses), call.drop()]


def test_no_job_begins_next_to_another_claim(claim: Mock, clock: WaitedTime) -> None:
    claim.return_value.attempt = lambda _nodes: [Endpoint("10.0.0.3", 700)]
    with pytest.raises(LeaseHeld, match=r"in progress, on 10\.0\.0\.3"), make_job().held(N2):
        pytest.fail("the job began during a stop")
    assert clock.now > 70  # by then the claim of a machine without power is gone
