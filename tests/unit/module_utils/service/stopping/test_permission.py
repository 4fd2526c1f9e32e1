# SPDX-License-Identifier: GPL-3.0-or-later
"""The way to a stop, over a cluster that is made up sweep by sweep: when it is permitted, refused, waited for."""

from __future__ import annotations

import contextlib
import itertools
import json
import time
import typing as t
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import (
    ALLOWED_LAG_BYTES,
    ClusterView,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import Waited
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import (
    conditions,
    lease,
    peers,
    permission,
    rejoin,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, info, manager, node, replay
from tests.doubles.service_tasks import make_client
from tests.doubles.waited_time import WaitedTime

DATABASES = [{"kind": "database", "address": f"10.0.0.{number}:2113"} for number in (1, 2, 3)]
MANAGERS = [{"kind": "manager", "address": f"10.0.0.{number}:30778"} for number in (1, 2, 3)]
WHOLE = [node(number, HEALTHY) for number in (1, 2, 3)]
ELECTED = [node(number, cluster_of("Slave", "Master", "Slave")) for number in (1, 2, 3)]
ONE_DOWN = [node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED)]
JOINING = [node(number, cluster_of("Master", "CatchingUp", "Slave")) for number in (1, 2, 3)]
FIXTURES = Path(__file__).parents[3] / "fixtures" / "gossip"
NODE3 = Stop("es-cluster1", (frozenset({Endpoint("10.0.0.3", 2112)}),), 3)
NODE2 = Stop("es-cluster1", (frozenset({Endpoint("10.0.0.2", 2112)}),), 3)


@pytest.fixture(autouse=True)
def _only_pauses_take_time(monkeypatch):
    """The waits here are fractions of a second, which a busy computer would use up between two sweeps."""
    pauses = [1000.0]
    monkeypatch.setattr(time, "monotonic", lambda: sum(pauses))
    monkeypatch.setattr(time, "sleep", lambda seconds: pauses.append(max(seconds, 0.001)))
    monkeypatch.setattr(time, "process_time", float)


@pytest.fixture(autouse=True)
def rest_s(monkeypatch):
    """For how long a cluster has to rest before a stop."""
    monkeypatch.setattr(permission, "REST_S", 0.05)


@pytest.fixture(autouse=True)
def claims(monkeypatch):
    """What every claim finds in its way, one after the other; in the end nothing."""
    rivals: list[list[Endpoint]] = []

    class Claim:
        def __init__(self, _own):
            self.unseen = {}

        def attempt(self, _others):
            return rivals.pop(0) if len(rivals) > 1 else [*rivals, []][0]

        def renew(self, _nodes):
            pass

        def drop(self):
            pass

    monkeypatch.setattr(permission, "Claim", Claim)
    return rivals


@pytest.fixture
def sweeps(monkeypatch):
    """What the next sweeps see; the last one stays."""
    script: list[object] = []
    seen = []

    def ask(*_asked):
        seen.append(script[0])
        return script.pop(0) if len(script) > 1 else script[0]

    monkeypatch.setattr(peers.query, "ask", ask)
    return script, seen


@pytest.fixture
def lent(monkeypatch):
    """A lease client that gets what ``answers`` says, and notes what was asked of it."""

    class LeaseClient:
        answers = itertools.repeat(True)
        renewals = itertools.repeat(True)
        calls: list[object] = []  # noqa: RUF012

        def __init__(self, managers, owner, *, cluster, refused):
            del managers, cluster, refused
            self.owner = owner

        def take(self, seconds):
            self.calls.append(("take", seconds))
            answer = next(self.answers)
            if isinstance(answer, Exception):
                raise answer
            return answer

        def renew(self, seconds):
            self.calls.append(("renew", seconds))
            return next(self.renewals)

        def release(self):
            self.calls.append(("back", ""))

        def end(self, owner):
            self.calls.append(("end", owner))

    LeaseClient.calls = []
    monkeypatch.setattr(peers, "LeaseClient", LeaseClient)
    return LeaseClient


def cluster(endpoints=DATABASES, **changes):
    given = {"name": "c", "endpoints": endpoints, "cluster_size": 3, "owner": "me"}
    times = {"settle": 0.05, "wait": 0.3, "stall": 0.2, "calm": 0.0}
    return make_client({**given, **times, **changes})


def permit(asked, members=NODE2, *, is_dry_run=False):
    with permission.permit(asked, members, hold_s=10, is_dry_run=is_dry_run) as permitted:
        return permitted


def test_a_cluster_that_can_do_without_it(sweeps):
    sweeps[0][:] = [WHOLE]
    permit(cluster())
    assert len(sweeps[1]) > 1  # looked at for the whole settle time


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_a_cluster_that_cannot(sweeps, is_dry_run):
    sweeps[0][:] = [ONE_DOWN]
    with pytest.raises(ServiceError) as refused:
        permit(cluster(), is_dry_run=is_dry_run)
    text = str(refused.value)
    for word in ("not stopped", "take down n2", "1 of 3 nodes would remain in sync", "cluster: {override: c}"):
        assert word in text
    assert refused.value.codes == ("no-majority",)


def test_it_waits_for_a_cluster_that_is_not_ready_yet(sweeps):
    sweeps[0][:] = [ONE_DOWN, JOINING, WHOLE]
    permit(cluster())
    assert sweeps[1][:3] == [ONE_DOWN, JOINING, WHOLE]


@pytest.mark.parametrize(("settle", "rest"), [(0.0, 0.2), (0.3, 0.0)])
def test_before_every_stop_the_cluster_rests_however_short_the_settle_time_is(sweeps, monkeypatch, settle, rest):
    monkeypatch.setattr(permission, "REST_S", rest)
    sweeps[0][:] = [WHOLE]
    began = time.monotonic()
    permit(cluster(settle=settle), is_dry_run=True)
    assert len(sweeps[1]) == 1  # nothing is stopped
    permit(cluster(settle=settle))
    assert time.monotonic() - began >= max(settle, rest)


def test_an_election_within_the_settle_time_begins_it_anew(sweeps):
    sweeps[0][:] = [WHOLE, ELECTED, WHOLE, ELECTED, WHOLE]
    permit(cluster())
    assert sweeps[1][:5] == [WHOLE, ELECTED, WHOLE, ELECTED, WHOLE]
    assert len(sweeps[1]) > 5


def test_a_cluster_that_never_rests(monkeypatch):
    flapping = itertools.cycle([WHOLE, ELECTED])
    monkeypatch.setattr(peers.query, "ask", lambda *_asked: next(flapping))
    with pytest.raises(ServiceError, match="within the settle time"):
        permit(cluster())


def test_a_node_that_keeps_leaving_gives_the_cluster_no_rest(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each change comes with another problem: first no majority, then a manager that has not heard of the return."""
    flapping = itertools.cycle([WHOLE, ONE_DOWN, [*WHOLE, manager(1, cluster_of("Master", "Slave"))]])
    monkeypatch.setattr(peers.query, "ask", lambda *_asked: next(flapping))
    WaitedTime(monkeypatch)  # a sweep each second, so the node stays for less than the settle time
    with pytest.raises(ServiceError, match="not stopped"):
        permit(cluster(settle=1.5, wait=10))


def test_views_that_come_to_agree_are_no_election(monkeypatch):
    """A manager hears of a node that came back up to a second later than the nodes."""
    end = time.monotonic() + 0.2
    seen = []

    def ask(*_asked):
        seen.append([*WHOLE, manager(1, HEALTHY if time.monotonic() > end else cluster_of("Master", "Slave"))])
        return seen[-1]

    monkeypatch.setattr(peers.query, "ask", ask)
    permit(cluster(settle=0.1))
    assert time.monotonic() > end
    assert [view.ClusterView(views, 3).agreed for views in seen[-2:]] == [False, True]


@pytest.mark.parametrize(("planned", "running"), [(3, 5), (5, 3), (5, None), (None, 5)])
def test_the_larger_cluster_size_counts(sweeps, planned, running):
    sweeps[0][:] = [WHOLE]
    with pytest.raises(ServiceError, match="2 of 5 nodes would remain"):
        permit(cluster(cluster_size=planned), replace(NODE2, cluster_size=running))


def test_the_name_typed_again_asks_nobody(sweeps, lent):
    sweeps[0][:] = [ONE_DOWN]
    permit(cluster(MANAGERS, override="c"))
    assert sweeps[1] == lent.calls == []


def test_another_name_is_refused():
    with pytest.raises(ServiceError, match="override is 'd', but the cluster is 'c'"):
        cluster(override="d")


@pytest.mark.parametrize(("size", "permitted"), [(1, True), (2, False), (3, False), (None, False)])
def test_without_a_cluster_to_ask_only_a_single_node_is_stopped(size, permitted):
    members = replace(NODE2, cluster_size=size)
    if permitted:
        permit(None, members)
    else:
        with pytest.raises(ServiceError, match=r"cluster is not set.*\[cluster-not-given\]$"):
            permit(None, members)


def test_a_service_without_a_node_needs_nobody(sweeps):
    sweeps[0][:] = [ONE_DOWN]
    permit(cluster(), Stop("es-cluster1", ()))
    permit(None, Stop("es-cluster1", ()))
    assert sweeps[1] == []


def test_endpoints_are_needed():
    with pytest.raises(ServiceError, match="endpoints are missing"):
        permit(cluster(None))


def test_the_lease_is_taken_before_the_look_and_given_back_after(sweeps, lent):
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(DATABASES + MANAGERS), NODE2, hold_s=10, is_dry_run=False):
        assert [call[0] for call in lent.calls] == ["take"]
        assert lent.calls[0][1] >= 10 + 0.3 + 0.05
    assert lent.calls[-1] == ("back", "")


def test_the_lease_is_given_back_after_a_refusal_and_after_a_failure(sweeps, lent):
    sweeps[0][:] = [ONE_DOWN]
    with pytest.raises(ServiceError):
        permit(cluster(DATABASES + MANAGERS))
    assert lent.calls[-1] == ("back", "")
    sweeps[0][:] = [WHOLE]
    with (
        pytest.raises(KeyError),
        permission.permit(cluster(DATABASES + MANAGERS), NODE2, hold_s=10, is_dry_run=False),
    ):
        raise KeyError
    assert lent.calls[-1] == ("back", "")


def test_a_lease_that_another_has_is_waited_for_and_then_refused(sweeps, lent):
    sweeps[0][:] = [WHOLE]
    taken = lease.LeaseHeld("another stop is in progress")
    lent.answers = iter([taken, taken, True])
    permit(cluster(DATABASES + MANAGERS))
    lent.answers = itertools.repeat(taken)
    with pytest.raises(ServiceError, match="another stop is in progress"):
        permit(cluster(DATABASES + MANAGERS))
    assert len(sweeps[1]) < 10  # the refused one has not even looked


def test_managers_that_know_no_leases_are_told_of(sweeps, lent):
    sweeps[0][:] = [WHOLE]
    lent.answers = itertools.repeat(False)
    (warning,) = permit(cluster(DATABASES + MANAGERS)).warnings
    assert "do not support the restart lock" in warning


def test_check_mode_takes_no_lease_and_breaks_none(sweeps, lent):
    sweeps[0][:] = [WHOLE]
    permit(cluster(DATABASES + MANAGERS, break_lease="him"), is_dry_run=True)
    assert lent.calls == []


def test_a_lease_is_broken_by_name(sweeps, lent):
    sweeps[0][:] = [WHOLE]
    permit(cluster(DATABASES + MANAGERS, break_lease="him"))
    assert lent.calls[0] == ("end", "him")


@pytest.fixture
def boottime(monkeypatch):
    """The clock that goes on while the machine is suspended: ``boottime.now`` is what a pause adds."""

    class Clock:
        now = 0.0

    clock, real = Clock(), time.clock_gettime
    monkeypatch.setattr(permission.time, "clock_gettime", lambda which: real(which) + clock.now)
    return clock


def test_a_stop_that_follows_the_decision_at_once_renews_the_lease_and_looks_no_more(sweeps, lent):
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(DATABASES + MANAGERS), NODE2, hold_s=10, is_dry_run=False) as permitted:
        looks = len(sweeps[1])
        permitted.confirm()
        assert len(sweeps[1]) == looks
        assert [call[0] for call in lent.calls] == ["take", "renew"]
        assert lent.calls[1][1] >= 10 + permission.LEASE_S


@pytest.mark.parametrize("endpoints", [DATABASES, DATABASES + MANAGERS])
@pytest.mark.usefixtures("lent")
def test_after_a_pause_it_is_decided_again(sweeps, boottime, endpoints):
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(endpoints), NODE2, hold_s=10, is_dry_run=False) as permitted:
        boottime.now += permission.FRESH_S + 1
        sweeps[0][:] = [ONE_DOWN]
        with pytest.raises(ServiceError, match=r"not stopped: .* 1 of 3 nodes would remain"):
            permitted.confirm()
        sweeps[0][:] = [ELECTED]
        looks = len(sweeps[1])
        permitted.confirm()
        assert len(sweeps[1]) - looks > 1  # for the whole settle time


def test_without_managers_the_stop_is_claimed_and_the_cluster_asked_again(sweeps, claims):
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(), NODE2, hold_s=10, is_dry_run=False) as permitted:
        claims[:] = [[Endpoint("10.0.0.3", 700)], [Endpoint("10.0.0.3", 700)], []]
        looks = len(sweeps[1])
        permitted.confirm()
        assert len(sweeps[1]) - looks == 1
        sweeps[0][:] = [ONE_DOWN]  # whoever claimed before has stopped a node
        with pytest.raises(ServiceError, match=r"not stopped: .* 1 of 3 nodes would remain"):
            permitted.confirm()


def test_a_claim_that_a_node_does_not_see_is_none(sweeps, monkeypatch):
    """Warned of only, two controllers could stop two nodes. A node that has ended meanwhile is another matter."""
    unseen = {Endpoint("10.0.0.1", 2113): "10.0.0.1:2113 takes no connection from port 700"}
    monkeypatch.setattr(
        permission, "Claim", lambda _own: SimpleNamespace(unseen=unseen, attempt=lambda _others: [], drop=list)
    )
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(), NODE2, hold_s=10, is_dry_run=False) as permitted:
        with pytest.raises(
            ServiceError, match=r"700, so that another .* Allow TCP between the nodes from source ports"
        ):
            permitted.confirm()
        sweeps[0][:] = [ONE_DOWN]
        with pytest.raises(ServiceError, match=r"1 of 3 nodes would remain"):
            permitted.confirm()


def test_while_another_one_claims_nothing_is_stopped(sweeps, claims):
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(), NODE2, hold_s=10, is_dry_run=False) as permitted:
        claims[:] = [[Endpoint("10.0.0.3", 700)]]
        with pytest.raises(lease.LeaseHeld, match=r"another stop is in progress, by es_service on 10\.0\.0\.3 \(n3\)"):
            permitted.confirm()


def test_a_lease_that_was_lost_is_taken_again_and_then_it_is_decided_again(sweeps, lent):
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(DATABASES + MANAGERS), NODE2, hold_s=10, is_dry_run=False) as permitted:
        sweeps[0][:] = [ONE_DOWN]
        lent.renewals = iter([False])
        with pytest.raises(ServiceError, match="1 of 3 nodes would remain"):
            permitted.confirm()
        assert [call[0] for call in lent.calls] == ["take", "renew", "take"]
        lent.renewals = iter([False])
        lent.answers = itertools.repeat(lease.LeaseHeld("another stop is in progress"))
        with pytest.raises(ServiceError, match="another stop is in progress"):
            permitted.confirm()


def test_a_pause_while_the_lease_is_renewed(sweeps, lent, boottime):
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(DATABASES + MANAGERS), NODE2, hold_s=10, is_dry_run=False) as permitted:

        def pause():
            boottime.now += permission.FRESH_S + 1
            sweeps[0][:] = [ONE_DOWN]
            yield True

        lent.renewals = pause()
        with pytest.raises(ServiceError, match="1 of 3 nodes would remain"):
            permitted.confirm()


def test_a_refusal_of_each_last_look_is_not_called_a_pause(sweeps, monkeypatch):
    def attempt(_claim, _others):
        sweeps[0][:] = [ONE_DOWN, WHOLE]
        return []

    sweeps[0][:] = [WHOLE]
    monkeypatch.setattr(permission.Claim, "attempt", attempt)
    with permission.permit(cluster(), NODE2, hold_s=10, is_dry_run=False) as permitted:
        with pytest.raises(ServiceError) as refused:
            permitted.confirm()
        assert "no-majority" in refused.value.codes


def test_who_is_paused_again_and_again_does_not_stop(sweeps, lent, boottime):
    sweeps[0][:] = [WHOLE]
    with permission.permit(cluster(DATABASES + MANAGERS), NODE2, hold_s=10, is_dry_run=False) as permitted:

        def pauses():
            while True:
                boottime.now += permission.FRESH_S + 1
                yield True

        lent.renewals = pauses()
        with pytest.raises(ServiceError, match="3 times the last check of the cluster was more than 5 s old"):
            permitted.confirm()


@pytest.mark.usefixtures("lent")
def test_answers_from_before_a_pause_are_old(monkeypatch, boottime):
    """They came while this process was paused in the sweep."""

    def ask(*_asked):
        boottime.now += permission.FRESH_S + 1
        return WHOLE

    monkeypatch.setattr(peers.query, "ask", ask)
    with (
        permission.permit(cluster(DATABASES + MANAGERS), NODE2, hold_s=10, is_dry_run=False) as permitted,
        pytest.raises(ServiceError, match="3 times the last check of the cluster was more than 5 s old"),
    ):
        permitted.confirm()


def test_who_may_stop_in_any_case_confirms_nothing(sweeps, boottime):
    with permission.permit(cluster(override="c"), NODE2, hold_s=10, is_dry_run=False) as permitted:
        boottime.now += 1000
        permitted.confirm()
    assert sweeps[1] == []


def test_it_waits_until_the_node_is_back(sweeps):
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster())
    behind = [node(number, cluster_of("Master", "CatchingUp at=7102", "Slave")) for number in (1, 2, 3)]
    sweeps[0][:] = [[node(1, HEALTHY), node(2, REFUSED), node(3, HEALTHY)], behind, WHOLE]
    sweeps[1].clear()
    began = time.monotonic()
    seen = permitted.wait_until_back(lambda: "")
    assert sweeps[1][-1] is WHOLE
    assert len(sweeps[1]) == 3
    assert seen["state"] == conditions.make_fingerprint(view.ClusterView(WHOLE, 3))
    assert (seen["watched"]["back_s"] > 0, seen["watched"]["copied_bytes"]) == (True, 10_000)
    # Counted from the second sweep, in which it answered again.
    assert (seen["seconds"], time.monotonic() - began) == pytest.approx((0.03, 0.05))


def test_a_master_that_comes_back_with_a_larger_size_has_a_place_for_the_clone(sweeps):
    """As a cluster of 3.4.0 grows: the leader was the last of three with the former ClusterSize."""
    sizes = dict(enumerate((3, 5, 5, 5), start=1))
    given = [
        {"kind": "database", "address": f"10.0.0.{number}:2113", "cluster_size": sizes[number]} for number in sizes
    ]
    sweeps[0][:] = [[node(number, cluster_of("Slave", "Master", "Slave", "Clone")) for number in sizes]]
    permitted = permit(cluster(given, calm=0.1))
    sweeps[0][:] = [[node(number, cluster_of("Master", "Slave", "Slave", "Slave")) for number in sizes]]
    assert permitted.wait_until_back(lambda: "")["state"]


@pytest.mark.parametrize(("size", "alive"), [(3, 2), (5, 3)])
def test_sizes_that_a_task_makes_too_small_let_no_quorum_be_lost(sweeps, size, alive):
    """The guard counts by the size with which the node runs."""
    given = [
        {"kind": "database", "address": f"10.0.0.{number}:2113", "cluster_size": 1} for number in range(1, size + 1)
    ]
    states = cluster_of("Slave", "Master", *["Slave"] * (alive - 2), *["Slave dead"] * (size - alive))
    sweeps[0][:] = [[node(number, states if number <= alive else REFUSED) for number in range(1, size + 1)]]
    with pytest.raises(ServiceError, match="no-majority"):
        permit(cluster(given, cluster_size=size), replace(NODE2, cluster_size=size))


def test_the_version_of_the_master_that_the_others_elect(sweeps):
    nobody = [node(number, REFUSED) for number in (1, 2, 3)]
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster())
    sweeps[0][:] = [nobody, ELECTED]
    assert permitted.find_leader_version() == ELECTED[1].es_version != ""
    sweeps[0][:] = [nobody]
    assert permitted.find_leader_version() == ""


def test_a_node_that_comes_no_nearer(sweeps):
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster())
    sweeps[0][:] = [JOINING]
    with pytest.raises(ServiceError, match=r"no progress for 0\.2 s: .* is CatchingUp"):
        permitted.wait_until_back(lambda: "")


def test_a_silent_node_is_waited_for_as_long_as_it_works(sweeps):
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster(stall=0.05), NODE3)
    sweeps[0][:] = [*[ONE_DOWN] * 6, WHOLE]
    assert permitted.wait_until_back(lambda: "", itertools.count().__next__)["state"]
    sweeps[0][:] = [*[ONE_DOWN] * 6, WHOLE]
    with pytest.raises(ServiceError, match="no progress"):
        permitted.wait_until_back(lambda: "")


def test_a_node_that_ends_again_and_again_is_not_waited_for(sweeps):
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster(stall=5.0))
    sweeps[0][:] = [JOINING]
    with pytest.raises(ServiceError, match="it was started 4 times"):
        permitted.wait_until_back(lambda: "it was started 4 times")


def test_it_waits_until_no_election_follows_that_of_the_rejoin(sweeps, monkeypatch):
    """As recorded on 5.0.11: n3 is back, then n1 and n2 are leader at once, n1 ends itself and comes back."""
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster(calm=2.0, stall=60.0), NODE3)
    clock = SimpleNamespace(now=0.0)
    frames = json.loads((FIXTURES / "two-masters-after-a-rejoin.frames.json").read_text())
    recorded = replay(frames)

    def ask(*_asked):
        clock.now, seen = next(recorded, (clock.now + 0.1, view.ClusterView(ELECTED, 3)))
        return seen.views

    def at_once(observe, holds, *, timeout_s):
        del timeout_s
        last = observe()
        while not holds(last):
            last = observe()
        return Waited(True, last, 0.0)

    monkeypatch.setattr(peers.query, "ask", ask)
    monkeypatch.setattr(rejoin, "wait_until", at_once)
    monkeypatch.setattr(permission.time, "monotonic", lambda: clock.now)
    watched = permitted.wait_until_back(lambda: "")["watched"]
    assert clock.now >= frames[-1][0] + 2.0
    assert (watched["two_masters"], watched["ended"]) == (["n1", "n2"], ["n1"])
    assert watched["calm_s"] >= 2.0


def test_a_node_that_a_rejoin_has_ended_is_waited_for(sweeps):
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster())
    sweeps[0][:] = [ONE_DOWN]
    with pytest.raises(ServiceError, match="n3 was in sync before the stop, and is not in sync now"):
        permitted.wait_until_back(lambda: "")


def test_a_cluster_that_never_comes_to_rest(monkeypatch, sweeps):
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster(calm=5.0))
    elections = itertools.cycle([WHOLE, ELECTED])
    monkeypatch.setattr(peers.query, "ask", lambda *_asked: next(elections))
    with pytest.raises(ServiceError, match=r"no progress for 0\.2 s: .* only for 0\.0 s; [0-9]+ elections: epoch"):
        permitted.wait_until_back(lambda: "")


@pytest.mark.parametrize("option", ["settle", "wait", "stall", "calm"])
@pytest.mark.parametrize("value", [-1, float("inf"), float("nan")])
def test_numbers_that_are_none(option, value):
    with pytest.raises(ServiceError, match=f"cluster.{option}"):
        cluster(**{option: value})


def test_a_new_cluster_is_typed_by_name():
    with pytest.raises(ServiceError, match="new is 'x', but the cluster is 'c'"):
        cluster(new="x")


# ----------------------------------------------------------------------------------------------------------------------
# The edges of the decision to stop a node, and what keeps other stops away until the node is back.

THIRD_REFUSES = [*WHOLE[:2], node(3, REFUSED)]
FAR = f"at={ALLOWED_LAG_BYTES + 1}"


def locate(number: int) -> Endpoint:
    return Endpoint(f"10.0.0.{number}", 2112)


def stop(number: int) -> conditions.Stop:
    return conditions.Stop("es", (frozenset({locate(number)}),))


def find_codes(answers: t.Any, going: int, size: int = 3, sizes: t.Any = None) -> list[str]:
    return [it.code for it in conditions.find_refusals([ClusterView(answers, size)], stop(going), sizes or {})]


def agree_on(*states: str) -> list[t.Any]:
    return [node(number, cluster_of(*states)) for number, state in enumerate(states, start=1) if "dead" not in state]


def test_without_the_leader_the_largest_size_of_a_successor_counts() -> None:
    assert find_codes(WHOLE, 1, sizes={locate(2): 3, locate(3): 5}) == ["no-majority"]


@pytest.mark.parametrize(("position", "codes"), [(1, []), (0, ["behind"])])
def test_the_only_follower_that_stays_may_lag_by_the_allowed_bytes(position: int, codes: list[str]) -> None:
    assert find_codes(agree_on(f"Master {FAR}", f"Slave {FAR}", f"Slave at={position}"), 2) == codes


def test_a_late_follower_does_not_matter_beside_a_majority() -> None:
    assert find_codes(agree_on(f"Master {FAR}", *[f"Slave {FAR}"] * 3, "Slave at=0"), 2, 5) == []


def test_a_replaced_node_that_gossip_still_lists_is_not_counted() -> None:
    assert find_codes(agree_on("Master", "Slave", "Slave", "Slave dead"), 2) == []


def test_the_quorum_is_checked_for_a_node_that_may_be_a_voter_under_another_address() -> None:
    assert find_codes([node(1, HEALTHY), node(2, REFUSED), node(3, REFUSED)], 9)[-1] == "no-majority"


@pytest.mark.parametrize(
    "own_view",
    [
        {"10.0.0.8": "Master", "10.0.0.9": "CatchingUp"},
        {"10.0.0.8": "CatchingUp", "10.0.0.9": "Master"},
        {"10.0.0.8": "Slave dead", "10.0.0.9": "Master"},
    ],
)
def test_a_node_that_is_in_sync_with_no_stranger_is_not_of_another_cluster(own_view: dict[str, str]) -> None:
    assert "not-a-member" not in find_codes([*WHOLE, node(9, own_view)], 9)


class Restart:
    """A restart of n2. ``calls`` has those of the lease client, the claim and the alarm, in their order."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.calls, self.answers = MagicMock(), [WHOLE]
        self.calls.claim.configure_mock(unseen={}, **{"attempt.return_value": []})
        monkeypatch.setattr(permission, "REST_S", 0.0)
        monkeypatch.setattr(permission, "Claim", lambda _own: self.calls.claim)
        monkeypatch.setattr(peers, "LeaseClient", lambda *_arguments, **_options: self.calls.lease)
        monkeypatch.setattr(peers.query, "ask", self._ask)

    def _ask(self, *_asked: object) -> t.Any:
        self.calls.ask()
        return self.answers.pop(0) if self.answers[1:] else self.answers[0]

    def permit(self, *, has_managers: bool = True, hold_s: float = 10, check: bool = False, size: int = 3) -> t.Any:
        endpoints = [{"kind": "database", "address": f"10.0.0.{number}:2113"} for number in range(1, size + 1)]
        endpoints += [{"kind": "manager", "address": "10.0.0.1:30778"}] if has_managers else []
        times = {"settle": 0.0, "wait": 5, "stall": 5, "calm": 0.0}
        cluster = make_client({"name": "c", "endpoints": endpoints, "cluster_size": size, "owner": "me", **times})
        cluster.alarm = self.calls.alarm
        return permission.permit(cluster, stop(2), hold_s=hold_s, is_dry_run=check)


@pytest.fixture
def restart(monkeypatch: pytest.MonkeyPatch) -> Restart:
    return Restart(monkeypatch)


def test_the_alarm_is_set_for_the_stop_and_off_while_it_is_decided_again(restart: Restart) -> None:
    restart.calls.lease.renew.side_effect = [False, True]
    with restart.permit() as permitted:
        permitted.confirm()
        assert [call.args for call in restart.calls.alarm.mock_calls] == [
            (permission.LATE_S,),
            (0,),
            (permission.LATE_S,),
        ]


def test_the_stop_is_claimed_at_each_other_node_that_answers(restart: Restart) -> None:
    states = cluster_of("Master", "Slave", "Slave", "Slave", "Slave dead", "Slave dead")
    restart.answers = [[*(node(number, states) for number in (1, 2, 3, 4)), node(5, REFUSED)]]
    with restart.permit(has_managers=False, size=5) as permitted:
        permitted.confirm()
    (asked,) = restart.calls.claim.attempt.call_args.args
    assert [address.host for address in asked] == ["10.0.0.1", "10.0.0.3", "10.0.0.4"]


@pytest.mark.parametrize(("hold_s", "seconds"), [(10, 15 + lease.LEASE_S), (10**9, lease.MAX_S)])
def test_the_lease_is_taken_and_kept_for_the_time_of_a_stop(restart: Restart, hold_s: int, seconds: int) -> None:
    with restart.permit(hold_s=hold_s) as permitted:
        permitted.keep()
    assert [call.args for call in restart.calls.lease.take.call_args_list] == [(seconds,), (seconds,)]


@pytest.mark.parametrize("is_slow", [False, True])
def test_the_lease_is_renewed_while_a_node_takes_long_to_return(restart: Restart, monkeypatch, is_slow: bool) -> None:
    with restart.permit() as permitted:
        clock = itertools.count(time.monotonic(), lease.LEASE_S / 2 if is_slow else 0.001)
        monkeypatch.setattr(permission, "time", MagicMock(monotonic=lambda: next(clock)))
        permitted.wait_until_back(lambda: "")
    assert restart.calls.lease.take.call_count == 1 + is_slow


def test_check_mode_does_not_wait_for_a_better_cluster(restart: Restart) -> None:
    restart.answers = [THIRD_REFUSES, WHOLE]
    with pytest.raises(ServiceError, match="no-majority"), restart.permit(check=True):
        pass


# -- a node outside the cluster ----------------------------------------------------------------------------------------

REPAIR = Stop("c", NODE2.nodes, 3, may_repair=True)


def alone(state: str) -> list[view.View]:
    return [node(1, REFUSED), node(2, cluster_of("Slave dead", state, "Slave dead")), node(3, REFUSED)]


def test_a_node_that_stays_outside_for_longer_than_an_election_may_be_restarted(sweeps, monkeypatch):
    WaitedTime(monkeypatch)
    sweeps[0][:] = [alone("Unknown")]
    began = time.monotonic()
    permitted = permit(cluster(), REPAIR)
    assert time.monotonic() - began >= 15
    permitted.confirm()
    assert permitted.wait_until_back(str) == {}
    sweeps[0][:] = [ONE_DOWN]  # it has joined at the last moment
    with pytest.raises(ServiceError, match=r"^c: not stopped.*no-majority"):
        permitted.confirm()


@pytest.mark.parametrize(
    ("script", "stop"),
    [
        pytest.param([alone("Unknown")], NODE2, id="a stop, or a playbook"),
        pytest.param([*[alone("Unknown")] * 6, ONE_DOWN], REPAIR, id="an election"),
        pytest.param([alone("Initializing")], REPAIR, id="it is opening its database"),
        pytest.param([alone("CatchingUp")], REPAIR, id="it is about to restore the quorum"),
        pytest.param([[node(1, cluster_of("Unknown", "Unknown")), node(2, REFUSED)]], REPAIR, id="hearsay"),
    ],
)
def test_no_other_node_is_restarted_without_a_quorum(sweeps, monkeypatch, script, stop):
    WaitedTime(monkeypatch)
    sweeps[0][:] = script
    with pytest.raises(ServiceError, match="no-majority"):
        permit(cluster(), stop)


# -- a second stop, and a node that is down already --------------------------------------------------------------------

SECOND_DOWN = [
    node(number, REFUSED if number == 2 else cluster_of("Master", "Slave dead", "Slave")) for number in (1, 2, 3)
]
ONLY_FIRST = [node(1, cluster_of("Unknown", "Slave dead", "Slave dead")), node(2, REFUSED), node(3, REFUSED)]


def unstopped(*, stop: Stop = NODE2, waits: bool = True, **changes: t.Any) -> permission.Unstopped:
    return permission.Unstopped(cluster(**changes), lambda: stop, waits=waits)


@pytest.mark.parametrize("was_stopped", [True, False])
@pytest.mark.parametrize(
    ("script", "is_refused"),
    [
        pytest.param([WHOLE], False, id="the others have quorum"),
        pytest.param([ONE_DOWN], True, id="the quorum needs it"),
        pytest.param([ONLY_FIRST], False, id="it has not come back"),
        pytest.param([ONE_DOWN, ONLY_FIRST], False, id="it exits meanwhile"),
    ],
)
def test_a_rollback_asks_again_for_a_node_in_sync(sweeps, monkeypatch, was_stopped, script, is_refused):
    WaitedTime(monkeypatch)
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster()) if was_stopped else unstopped()
    sweeps[0][:] = script
    with pytest.raises(ServiceError, match="no-majority") if is_refused else contextlib.nullcontext():
        permitted.keep()


def test_a_node_that_has_joined_during_a_pause_is_not_stopped_if_the_quorum_needs_it(sweeps, boottime, monkeypatch):
    WaitedTime(monkeypatch)
    permitted, sweeps[0][:] = unstopped(hold="move_data"), [ONE_DOWN]
    permitted.confirm()
    assert (permitted.is_confirmed, sweeps[1]) == (True, [])
    boottime.now += permission.FRESH_S + 1
    with pytest.raises(ServiceError, match="no-majority"):
        permitted.confirm()
    assert not permitted.is_confirmed
    sweeps[0][:] = [ONLY_FIRST]
    permitted.confirm()
    looks = len(sweeps[1])
    permitted.confirm()
    assert (permitted.is_confirmed, len(sweeps[1])) == (True, looks)


@pytest.mark.parametrize(("seen", "is_refused"), [(WHOLE, True), (ONLY_FIRST, False)])
def test_only_the_rollback_of_a_node_in_sync_needs_the_lease(sweeps, lent, seen, is_refused):
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster(DATABASES + MANAGERS))
    sweeps[0][:], lent.answers = [seen], itertools.repeat(lease.LeaseHeld("too few managers answer"))
    with pytest.raises(lease.LeaseHeld) if is_refused else contextlib.nullcontext():
        permitted.keep()


@pytest.mark.parametrize("waits", [False, True])
@pytest.mark.parametrize("given", [{"is_maintenance": True}, {"whole": True, "hold": "patch"}])
def test_a_node_is_kept_down_only_while_the_others_have_quorum(sweeps, given, waits):
    sweeps[0][:] = [SECOND_DOWN]
    unstopped(**given, waits=waits).keep_down()
    assert len(sweeps[1]) == 1  # no settle time
    sweeps[0][:] = [ONLY_FIRST]
    with pytest.raises(ServiceError, match="no-majority"):
        unstopped(**given, waits=waits).keep_down()


def test_a_node_that_the_quorum_needs_is_kept_down_for_no_longer_than_an_election(sweeps, monkeypatch):
    clock, sweeps[0][:] = WaitedTime(monkeypatch), [ONLY_FIRST]
    with pytest.raises(ServiceError, match="no-majority"):
        unstopped(is_maintenance=True, wait=300).keep_down()
    assert clock.now == 15


@pytest.mark.parametrize(
    "given",
    [
        pytest.param({"hold": "repair"}, id="a repair, which the quorum may need"),
        pytest.param({"whole": True}, id="a stop that is repeated"),
        pytest.param({"is_maintenance": True, "override": "c"}, id="a confirmed outage"),
        pytest.param({"is_maintenance": True, "stop": Stop("es", ())}, id="only a manager"),
        pytest.param({"is_maintenance": True, "endpoints": []}, id="no endpoints"),
        pytest.param({"is_maintenance": True, "cluster_size": 1, "stop": replace(NODE2, cluster_size=1)}, id="single"),
    ],
)
def test_other_nodes_that_are_down_need_nobody(sweeps, given):
    sweeps[0][:] = [ONLY_FIRST]
    unstopped(**given).keep_down()
    assert sweeps[1] == []


def test_a_service_without_nodes_and_without_a_cluster_is_stopped_unasked():
    permitted = permission.Unstopped(None, lambda: NODE2, waits=True)
    permitted.keep_down()
    permitted.keep()
    assert (permitted.is_confirmed, permitted.warnings) == (True, [])


@pytest.mark.parametrize(("given", "in_files"), [(1, 3), (3, None)])
def test_the_larger_size_tells_whether_a_node_that_is_down_is_a_single_one(sweeps, given, in_files):
    sweeps[0][:] = [ONLY_FIRST]
    stop = replace(NODE2, cluster_size=in_files)
    with pytest.raises(ServiceError, match="no-majority"):
        unstopped(is_maintenance=True, cluster_size=given, stop=stop, waits=False).keep_down()


# -- nodes that are in sync, and acknowledge no write ------------------------------------------------------------------


def write_steadily(monkeypatch: pytest.MonkeyPatch, describe: t.Callable[[int], t.Sequence[str]]) -> WaitedTime:
    """Let each sweep show the states that ``describe`` returns for the position of a log that grows each second."""
    clock = WaitedTime(monkeypatch)
    monkeypatch.setattr(peers.query, "ask", lambda *_asked: agree_on(*describe(1000 + 100 * int(clock.now))))
    return clock


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_a_follower_whose_log_stands_still_does_not_count(monkeypatch: pytest.MonkeyPatch, is_dry_run: bool) -> None:
    write_steadily(monkeypatch, lambda end: (f"Master at={end}", f"Slave at={end}", "Slave at=999"))
    with pytest.raises(ServiceError, match=r"not caught up: n3.*check its disk.*\[behind]"):
        permit(cluster(), is_dry_run=is_dry_run)
    permit(cluster(), NODE3, is_dry_run=is_dry_run)


@pytest.mark.parametrize("is_dry_run", [False, True])
@pytest.mark.parametrize(("lag", "seconds"), [(0, 0), (100, 1)], ids=["idle", "busy"])
def test_followers_that_keep_up_cost_no_more_than_the_settle_time(
    monkeypatch: pytest.MonkeyPatch, lag: int, seconds: int, is_dry_run: bool
) -> None:
    clock = write_steadily(monkeypatch, lambda end: (f"Master at={end}", *[f"Slave at={end - lag}"] * 2))
    permit(cluster(settle=2.0), is_dry_run=is_dry_run)
    assert clock.now == (seconds if is_dry_run else 2)


def test_only_a_stuck_leader_itself_may_be_stopped(monkeypatch: pytest.MonkeyPatch) -> None:
    write_steadily(monkeypatch, lambda _end: ("Master at=1000 chaser=900", "Slave at=900", "Slave at=900"))
    with pytest.raises(ServiceError, match=r"leader n1 stands still.*move_leader"):
        permit(cluster())
    permit(cluster(), stop(1))


def test_a_follower_that_stands_still_is_away_for_maintenance(monkeypatch: pytest.MonkeyPatch) -> None:
    write_steadily(monkeypatch, lambda end: (f"Master at={end}", *[f"Slave at={end}"] * 3, "Slave at=999"))
    permit(cluster(cluster_size=5))
    permit(cluster(cluster_size=5, whole=True))  # it asks only that no node is away
    with pytest.raises(ServiceError, match=r"n5 is not in sync.*others-away"):
        permit(cluster(cluster_size=5, is_maintenance=True))


@pytest.mark.parametrize("is_stalled", [False, True])
def test_an_old_node_that_has_stalled_may_be_upgraded(monkeypatch: pytest.MonkeyPatch, is_stalled: bool) -> None:
    states = cluster_of("Master at=1000", *[f"Slave at={1000 - is_stalled}"] * 2)
    told = {1: info("Master", "23.10.8"), 2: info("Slave", "21.10.11"), 3: info("Slave", "21.10.11")}
    WaitedTime(monkeypatch)
    monkeypatch.setattr(peers.query, "ask", lambda *_asked: [node(number, states, told[number]) for number in told])
    with contextlib.nullcontext() if is_stalled else pytest.raises(ServiceError, match="cannot replicate"):
        permit(cluster(wait=15))


def test_a_version_that_causes_one_election_after_another_is_rolled_back(sweeps, monkeypatch) -> None:
    WaitedTime(monkeypatch)
    sweeps[0][:] = [WHOLE]
    permitted = permit(cluster(), NODE3)
    flapping = itertools.cycle([WHOLE, ELECTED])
    monkeypatch.setattr(peers.query, "ask", lambda *_asked: next(flapping))
    permitted.keep()


def test_a_rollback_does_not_trust_the_verdict_on_a_log_from_before_the_stop(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = write_steadily(
        monkeypatch, lambda end: (f"Master at={end}", f"Slave at={end}", f"Slave at={min(end, 1500)}")
    )
    permitted = permit(cluster(settle=2.0))
    clock.now += 60
    with pytest.raises(ServiceError, match="not caught up: n3"):
        permitted.keep()
