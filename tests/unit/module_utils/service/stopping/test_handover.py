# SPDX-License-Identifier: GPL-3.0-or-later
"""Who is leader after a hand-over, over a cluster of three whose elections are made up."""

from __future__ import annotations

import contextlib
import functools
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import handover
from tests.doubles.gossip import answers, picture
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, info, ok

IPS = ("10.0.0.1", "10.0.0.2", "10.0.0.3")
KEYS = [Endpoint(ip, 2113) for ip in IPS]


@functools.cache
def see(*states: str) -> view.ClusterView:
    """A cluster in which all nodes that are not dead list these states."""
    words, views = cluster_of(*states), []
    for number, (ip, state) in enumerate(words.items(), start=1):
        target = view.Target(Endpoint(ip, 2113), f"node{number}", f"host{number}", kind=view.DATABASE)
        said = ok(picture.modern_body(ip, words)), info(state.split()[0], "24.10.4")
        views.append(view.read(target, *((REFUSED, REFUSED) if "dead" in state else said)))
    return view.ClusterView(views, len(states))


class Cluster:
    """Node 1 is leader; ``elects``: who is after each resign, 0 for no election. ``ends``: a node that ends then."""

    def __init__(self, *elects: int, ends: int = 0, keeps: bool = False) -> None:
        self.master, self.epoch, self.down = 1, 1, 0
        self.elects, self.ends, self.keeps = list(elects), ends, keeps
        self.sweeps_until_whole = 0
        self.posted: list[str] = []

    def look(self) -> view.ClusterView:
        self.sweeps_until_whole -= 1
        down = self.ends if self.sweeps_until_whole > 0 else 0
        states = [
            f"{'Leader' if number == self.master else 'Follower'} epoch={self.epoch}{' dead' * (number == down)}"
            for number in (1, 2, 3)
        ]
        return see(*states)

    def post(self, node: view.ServerView, path: str) -> None:
        self.posted.append(f"{node.name} {path.rpartition('/admin/node/')[2]}")
        if self.keeps and path.endswith("/0"):
            raise GossipError("no answer")
        if path == handover.RESIGN:
            elected = self.elects.pop(0)
            self.master, self.epoch = elected or self.master, self.epoch + bool(elected)
            self.sweeps_until_whole = 3

    def hand_over(self, *to: int) -> handover.Result:
        return handover.hand_over(self.look, self.post, [KEYS[number - 1] for number in to])


@pytest.fixture(autouse=True)
def clock(monkeypatch):
    """Seconds pass by being waited for."""
    now = SimpleNamespace(seconds=0.0)

    def pause(seconds: float) -> None:
        now.seconds += max(seconds, 1.0)

    monkeypatch.setattr("time.monotonic", lambda: now.seconds)
    monkeypatch.setattr("time.sleep", pause)
    return now


def test_the_master_resigns_with_the_lowest_priority_and_gets_its_own_back():
    cluster = Cluster(2)
    assert cluster.hand_over() == handover.Result("node1", "node2", 1)
    assert cluster.posted == ["node1 priority/-1", "node1 resign", "node1 priority/0"]


@pytest.mark.parametrize("elects", [(1, 3), (0, 1, 2)])
def test_one_that_wins_again_or_does_nothing_resigns_again(elects):
    cluster = Cluster(*elects)
    assert cluster.hand_over() == handover.Result("node1", f"node{elects[-1]}", len(elects))


def test_after_three_times_it_fails_and_the_priority_is_the_old_one():
    cluster = Cluster(1, 1, 1, 2)
    with pytest.raises(ServiceError, match="node1 is leader after 3 elections") as failed:
        cluster.hand_over()
    assert failed.value.codes == ("master-stays",)
    assert cluster.posted.count("node1 resign") == 3
    assert cluster.posted[-1] == "node1 priority/0"


def test_one_of_those_asked_for_becomes_master():
    cluster = Cluster(3, 2)
    assert cluster.hand_over(2) == handover.Result("node1", "node2", 2)
    assert cluster.posted == [
        "node1 priority/-1",
        "node3 priority/-1",
        "node1 resign",
        "node3 resign",
        "node1 priority/0",
        "node3 priority/0",
    ]


def test_who_is_master_already_stays():
    cluster = Cluster()
    assert cluster.hand_over(1, 2) == handover.Result("node1", "node1", 0)
    assert cluster.posted == []


def test_a_node_that_the_election_ends_is_waited_for(clock):
    cluster = Cluster(2, ends=3)
    assert cluster.hand_over().after == "node2"
    assert clock.seconds > 0


@pytest.mark.parametrize(("back_s", "is_awaited"), [(150, True), (1000, False)])
def test_each_restart_after_a_truncation_prolongs_the_wait_a_few_times(clock, monkeypatch, back_s, is_awaited):
    cluster = Cluster(2, ends=3)

    def look() -> view.ClusterView:
        if cluster.epoch > 1:
            cluster.sweeps_until_whole = 2 * (clock.seconds < back_s)
        return cluster.look()

    monkeypatch.setattr(handover, "_list_processes", lambda _cluster: {f"process {clock.seconds // 60}"})
    with contextlib.nullcontext() if is_awaited else pytest.raises(ServiceError, match=r"^36\d s after node1 resigned"):
        assert handover.hand_over(look, cluster.post).after == "node2"


def test_a_node_that_does_not_come_back_is_told(monkeypatch):
    cluster = Cluster(2, ends=3)
    monkeypatch.setattr(handover, "BACK_S", 0.0)
    with pytest.raises(ServiceError, match="after node1 resigned, the cluster is not as before: node3 not in sync"):
        cluster.hand_over()


def test_a_priority_that_is_not_taken_back_is_told():
    (warning,) = Cluster(2, keeps=True).hand_over().warnings
    assert warning.startswith("node1 keeps priority -1 until it is restarted: no answer")


def test_without_another_node_nothing_is_asked():
    cluster = Cluster(2, ends=3)
    cluster.sweeps_until_whole = 99
    with pytest.raises(ServiceError, match=r"none of the nodes that may become leader is in sync: 10\.0\.0\.3:2113"):
        cluster.hand_over(3)
    assert cluster.posted == []


def test_nodes_up_to_5_cannot_resign():
    old = SimpleNamespace(is_modern=False)
    assert handover.check_switchover(old, ()).code == "cannot-resign"


# -- before a stop -----------------------------------------------------------------------------------------------------


def turn(cluster: Cluster, host: str = "host1", *leaving: str) -> handover.Switchover:
    return handover.await_switchover(cluster.look, host, leaving, wait_s=15.0)


def test_only_the_machine_of_the_master_hands_over():
    assert [turn(Cluster(), host)[1:] for host in ("host1", "host2")] == [(KEYS[1:], ""), ((), "")]


def test_it_waits_for_a_follower_that_is_about_to_join_as_the_guard_will():
    cluster = Cluster(ends=3)
    cluster.sweeps_until_whole = 5
    assert turn(cluster)[1:] == (KEYS[1:], "")


def test_the_reason_is_kept_where_the_guard_does_not_permit_in_time():
    cluster = Cluster(ends=3)
    cluster.sweeps_until_whole = 10**6
    assert turn(cluster).refusal


@pytest.mark.parametrize(
    ("leaving", "successors"), [(["host1"], KEYS[1:]), (["host1", "host2"], ()), (["host1", "host2", "host3"], ())]
)
def test_no_lead_goes_to_nodes_that_are_stopped_too(leaving, successors, clock):
    assert (turn(Cluster(), "host1", *leaving)[1:], clock.seconds) == ((successors, ""), 0)


def test_each_further_resignation_is_checked_first():
    cluster = Cluster(1, 1, 2)

    def protect(now: view.ClusterView) -> list[str]:
        cluster.posted.append("check")
        if cluster.posted.count("check") == 2:
            raise ServiceError(f"{now.master.name} has a backlog")
        return []

    with pytest.raises(ServiceError, match="node1 has a backlog"):
        handover.hand_over(cluster.look, cluster.post, protect=protect)
    assert cluster.posted[1:] == ["node1 resign", "check", "node1 resign", "check", "node1 priority/0"]


def test_the_elections_of_a_switchover_are_counted():
    assert Cluster(1, 0, 2).hand_over().watched["elections"] == 2


# -- clusters that are not healthy -------------------------------------------------------------------------------------

DOWN = "Follower dead"
WHOLE, ELECTED = see("Leader", "Follower", "Follower"), see("Follower", "Leader", "Follower")
ELECTING, ONE_DOWN = see("Unknown", "Unknown", "Unknown"), see("Leader", "Follower", DOWN)


def replay(*sweeps: view.ClusterView) -> t.Callable[[], view.ClusterView]:
    rest = iter(sweeps)
    return lambda: next(rest, sweeps[-1])


@pytest.mark.parametrize(
    ("cluster", "code"),
    [
        (ELECTING, "no-one-master"),
        (view.ClusterView(ONE_DOWN.views, 5), "no-one-master"),
        (view.ClusterView([*ONE_DOWN.views[:2], WHOLE.views[2]], 3), "no-one-master"),
        (see("Leader"), "no-candidate"),
    ],
)
def test_no_leader_resigns_without_quorum_agreement_and_a_successor(cluster: view.ClusterView, code: str) -> None:
    with pytest.raises(ServiceError, match=code):
        handover.hand_over(replay(cluster), lambda _node, path: pytest.fail(path))


@pytest.mark.parametrize(
    ("sweeps", "host", "seconds", "successors"),
    [
        ([ELECTING, WHOLE], "host1", 1, KEYS[1:]),
        ([ELECTING], "host9", 0, ()),
        ([see("Unknown", DOWN, DOWN)], "host1", 0, ()),
        ([see("Leader", "Follower", "PreReplica")], "host2", 0, ()),
        ([view.ClusterView([answers.node(number, HEALTHY) for number in (1, 2, 3)], 3)], "host1", 0, ()),
        ([view.ClusterView(WHOLE.views[:2], 3)], "host1", 15, KEYS[1:2]),
    ],
)
def test_a_stop_waits_only_if_its_node_may_have_to_resign(
    clock: SimpleNamespace, sweeps: list[view.ClusterView], host: str, seconds: int, successors: list[Endpoint]
) -> None:
    found = handover.await_switchover(replay(*sweeps), host, (), wait_s=15)
    assert (clock.seconds, found.successors) == (seconds, successors)


def test_a_stop_that_may_lose_the_quorum_waits_for_no_node_that_is_down() -> None:
    assert handover.await_switchover(replay(ONE_DOWN), "host1", ["host1"], wait_s=15)[1:] == ((), "")


@pytest.mark.parametrize(
    "meanwhile",
    [
        WHOLE,
        ELECTING,
        view.ClusterView([*ELECTED.views[:2], see("Unknown", "Leader", "Follower").views[2]], 3),
        view.ClusterView(see("Follower", "Leader", "Follower", "Follower").views, 3),
    ],
    ids=["not begun", "no leader", "no agreement", "more voters than places"],
)
def test_a_switchover_ends_with_its_election(clock: SimpleNamespace, meanwhile: view.ClusterView) -> None:
    result = handover.hand_over(replay(WHOLE, meanwhile, ELECTED), lambda *_request: None)
    stable_s = 0 if meanwhile.has_quorum and not meanwhile.agreed else 1  # as long as the election has taken
    assert (result, clock.seconds) == (handover.Result("node1", "node2", 1), 1 + stable_s)


@pytest.mark.parametrize(("first", "seconds"), [(1, 0), (0, 16)])
def test_a_leader_resigns_again_when_it_has_won_or_no_election_came(
    clock: SimpleNamespace, first: int, seconds: int
) -> None:
    Cluster(first, 2).hand_over()
    assert clock.seconds == seconds


@pytest.mark.parametrize(("before", "after"), [(7, 7), (-1, 0)])
def test_a_node_gets_its_own_priority_back_and_not_that_of_a_killed_switchover(before: int, after: int) -> None:
    posted, look = [], replay(see(f"Leader priority={before}", "Follower", "Follower"), ELECTED)
    handover.hand_over(look, lambda _node, path: posted.append(path))
    assert posted[-1] == f"/admin/node/priority/{after}"


@pytest.mark.parametrize("whole", [False, True])
def test_no_leader_resigns_for_a_long_stop_while_another_node_is_away(whole: bool) -> None:
    look = replay(see("Leader", "Follower", "Follower", "Follower", DOWN))
    assert bool(handover.await_switchover(look, "host1", (), wait_s=0, whole=whole).refusal) == whole


def test_a_second_election_that_makes_both_other_nodes_exit_is_awaited_and_reported():
    exiting = see("Leader", "ShuttingDown", "ShuttingDown")
    sweeps = [WHOLE, WHOLE, WHOLE, ELECTED, ELECTED, exiting, *[see("Unknown", DOWN, DOWN)] * 47]
    done = handover.hand_over(lambda: sweeps.pop(0) if sweeps else ELECTED, lambda _node, _path: None)
    assert (sweeps, done.watched["ended"]) == ([], ["node2", "node3"])
    assert "48.0 s without a leader" in done.describe()
    assert "node2 exited unexpectedly; see its log; node3 exited" in done.warnings[0]


@pytest.mark.parametrize(("state", "seconds"), [("PreReplica", 15), ("ResigningLeader", 15), (DOWN, 90)])
def test_a_switchover_succeeds_with_a_warning_if_the_former_leader_does_not_follow(
    clock: SimpleNamespace, state: str, seconds: int
) -> None:
    done = handover.hand_over(replay(WHOLE, see(state, "Leader", "Follower")), lambda *_request: None)
    assert (done.after, clock.seconds) == ("node2", seconds)
    assert done.warnings[0].startswith("node1 does not follow node2")


def test_a_follower_whose_disk_hangs_does_not_fail_a_switchover() -> None:
    done = handover.hand_over(replay(WHOLE, see("Follower", "Leader", "CatchingUp")), lambda *_request: None)
    assert (done.after, done.warnings[0]) == ("node2", "node3 does not follow node2. Check its disk and its log")


def test_the_opinion_of_a_hung_former_leader_does_not_count() -> None:
    hung = see("Unknown", "Follower", "Follower").views[0]
    now = view.ClusterView([hung, *see("Unknown", "Leader", "Follower").views[1:]], 3)
    assert handover.hand_over(replay(WHOLE, now), lambda *_request: None).after == "node2"


@pytest.mark.parametrize(
    "after", [("PreReplica", "Leader", DOWN), ("Leader", "Leader", "Follower")], ids=["no quorum", "two leaders"]
)
def test_a_switchover_fails_if_the_others_do_not_work_without_the_former_leader(after: tuple[str, ...]) -> None:
    with pytest.raises(ServiceError, match="the cluster is not as before"):
        handover.hand_over(replay(WHOLE, see(*after)), lambda *_request: None)


def test_a_replica_that_is_cut_off_from_the_voters_prevents_no_switchover() -> None:
    replica = see(DOWN, DOWN, DOWN, "ReadOnlyLeaderless").views[3]
    before, after = (
        view.ClusterView([*see(*states, "Follower", "ReadOnlyReplica dead").views[:3], replica], 3)
        for states in (("Leader", "Follower"), ("Follower", "Leader"))
    )
    assert handover.await_switchover(replay(before), "host1", (), wait_s=0)[1:] == (KEYS[1:], "")
    assert handover.hand_over(replay(before, after), lambda *_request: None).after == "node2"


class HungLeader(Cluster):
    """The disk of node 1 hangs, beside a replica that holds on to it for ``attached_s``, as on real 24.10 and 26.1.

    Meanwhile all list node 1 as a live leader, and elect every 3 s. Then it is a dead leader until one more election.
    """

    def __init__(self, clock: SimpleNamespace, attached_s: float, *elects: int, is_curable: bool = True) -> None:
        super().__init__(*elects)
        self.clock, self.attached_s, self.is_curable, self.is_stale = clock, attached_s, is_curable, True

    def look(self) -> view.ClusterView:
        if self.master == 1:
            return see("Leader", "Follower", "Follower", "ReadOnlyReplica")
        epoch = self.epoch + int(min(self.clock.seconds, self.attached_s) / 3)
        voters = [f"{'Leader' if number == self.master else 'Follower'} epoch={epoch}" for number in (2, 3)]
        hung = ("Leader" if self.is_stale else "Unknown") + " dead" * (self.clock.seconds >= self.attached_s)
        first, *others = see(hung, *voters, "ReadOnlyReplica").views
        return view.ClusterView([view.read(first.target, answers.FROZEN, info("Unknown", "24.10.4")), *others], 3)

    def post(self, node: view.ServerView, path: str) -> None:
        if path == handover.RESIGN and self.master != 1 and self.clock.seconds >= self.attached_s:
            self.is_stale = not self.is_curable
        super().post(node, path)

    def move(self, *to: int) -> handover.Result:
        wanted = [KEYS[number - 1] for number in to]
        return handover.hand_over(self.look, self.post, wanted, needs_sole_leader=True)


@pytest.mark.parametrize("attached_s", [2, 88, 150])
def test_one_more_election_removes_a_hung_leader_from_the_gossip(clock: SimpleNamespace, attached_s: int) -> None:
    cluster = HungLeader(clock, attached_s, 2, 3)
    done = cluster.move()
    assert (done.after, done.resigned, cluster.is_stale) == ("node3", 2, False)
    assert done.warnings[0].startswith("node1 does not follow node2")
    assert clock.seconds < attached_s + 30


def test_the_wanted_node_leads_after_that_election(clock: SimpleNamespace) -> None:
    cluster = HungLeader(clock, 2, 2, 3, 3, 2)
    assert (cluster.move(2).after, cluster.elects, cluster.is_stale) == ("node2", [], False)


def test_a_second_leader_in_the_gossip_is_removed_although_the_wanted_node_leads(clock: SimpleNamespace) -> None:
    cluster = HungLeader(clock, 0, 2)
    cluster.master = 2
    assert (cluster.move(2).resigned, cluster.is_stale) == (1, False)


def test_a_switchover_fails_while_the_gossip_lists_two_leaders(clock: SimpleNamespace) -> None:
    with pytest.raises(ServiceError, match="the gossip also lists node1 as leader") as refusal:
        HungLeader(clock, 2, 2, 3, 2, 3, is_curable=False).move()
    assert refusal.value.codes == ("no-one-master",)


def test_the_switchover_before_a_stop_makes_no_further_election(clock: SimpleNamespace) -> None:
    assert HungLeader(clock, 2, 2).hand_over().resigned == 1


@pytest.mark.usefixtures("clock")
def test_a_moment_without_a_leader_is_no_end_of_the_wait_for_the_gossip() -> None:
    elected, spread = (see("Follower", "Leader", "Follower") for _look in range(2))
    assert handover._await_gossip(elected, replay(see("Unknown", "Unknown", "Unknown"), spread)) is spread
