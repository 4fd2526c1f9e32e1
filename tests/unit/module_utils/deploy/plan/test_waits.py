# SPDX-License-Identifier: GPL-3.0-or-later
"""An operation waits for an agreed quorum and for the nodes of its own hosts, whatever else is wrong."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import waits
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.down_node_advice import add_ways_back
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.machine_problems import (
    is_controller_clock,
)
from tests.doubles.gossip.answers import AWAY, FROZEN, REFUSED, judge, manager, node
from tests.doubles.gossip.clusters import (
    HOSTS,
    IN_SYNC,
    NO_REPLICA,
    VOTERS,
    WITHOUT_SECOND,
    ask,
    inspect_hosts,
    make_plan,
)

CUT_OFF = [*ask(*NO_REPLICA)[:3], ask(*["Follower dead"] * 3, "ReadOnlyLeaderless")[3]]


def explain(views: t.Sequence[view.View], hosts: t.Sequence[str], wait: waits.Readiness | None = None) -> str:
    return (wait or waits.Readiness(hosts))(judge(*views), view.ClusterView(views, 3))


@pytest.mark.parametrize(
    ("views", "hosts", "missing"),
    [
        (ask(*IN_SYNC), HOSTS, ""),
        (ask(*NO_REPLICA), VOTERS, ""),
        (ask(*NO_REPLICA), HOSTS, "es4/database is not in sync"),
        (CUT_OFF, VOTERS, ""),
        (CUT_OFF, HOSTS, "es4/database is not in sync"),
        (ask(*IN_SYNC)[:3], VOTERS, ""),  # a member that is not in the inventory
        (ask(*WITHOUT_SECOND), ["es1", "es3"], ""),
        (ask(*WITHOUT_SECOND), VOTERS, "es2/database is not in sync"),
        (ask("Leader", "CatchingUp", "Follower"), VOTERS, "es2/database is not in sync"),
        (ask("Leader", "Clone", "Follower"), VOTERS, "es2/database is not in sync"),
        (ask("Leader", "Follower dead", "Follower dead"), ["es1"], "the cluster has no quorum"),
        (ask("Leader", "Leader", "Follower"), [], "the cluster has no quorum"),
        (ask("Leader", "Follower", "Follower", "Clone"), [], "more nodes have a vote than the cluster's size allows"),
        ([*ask(*IN_SYNC)[:2], ask(*NO_REPLICA)[2]], [], "the nodes do not agree on the leader and the states"),
    ],
)
def test_it_waits_only_for_the_quorum_and_its_own_nodes(views: list[view.View], hosts: list[str], missing: str) -> None:
    assert explain(views, hosts) == missing


def test_an_expiring_certificate_ends_no_wait() -> None:
    gossip = judge(*ask(*IN_SYNC))
    gossip["healthy"] = False
    gossip["problems"].append(Problem("certificate-ends", "3 days are left", "").facts())
    assert waits.is_ready(gossip, make_plan())


def test_a_follower_that_is_behind_is_awaited() -> None:
    gossip = judge(*ask(*IN_SYNC))
    gossip["members"][1]["in_sync"] = False
    assert waits.explain_unready(gossip, VOTERS) == "es2/database is not in sync"


def test_a_lost_host_is_not_awaited() -> None:
    gossip = judge(*ask(*WITHOUT_SECOND))
    assert (waits.is_ready(gossip, make_plan()), waits.is_ready(gossip, make_plan(lost=["es2"]))) == (False, True)


@pytest.mark.parametrize(("hosts", "missing"), [(["host1"], "there is no answer from m1"), (["host2"], "")])
def test_it_waits_for_the_managers_of_its_own_hosts(hosts: list[str], missing: str) -> None:
    words = {"10.0.0.1": "Master", "10.0.0.2": "Slave", "10.0.0.3": "Slave"}
    assert explain([*(node(number, words) for number in (1, 2, 3)), manager(1, REFUSED)], hosts) == missing


def test_a_node_that_is_too_old_for_the_leader_does_not_block_its_own_upgrade() -> None:
    views = [*ask(*IN_SYNC, version="22.10.5")[:2], ask(*IN_SYNC, version="21.10.11")[2]]
    assert not judge(*views)["members"][2]["in_sync"]
    assert explain(views, VOTERS) == ""


@pytest.mark.parametrize(
    ("later", "is_stable"),
    [
        (("Leader epoch=2", *IN_SYNC[1:]), False),
        (("Leader", "Follower start=2", *IN_SYNC[2:]), False),
        ((*IN_SYNC[:3], "ReadOnlyReplica start=2"), True),
        (NO_REPLICA, True),
    ],
)
def test_a_replica_that_keeps_restarting_does_not_unsettle_the_voters(later: tuple[str, ...], is_stable: bool) -> None:
    wait = waits.Readiness(VOTERS)
    assert explain(ask(*IN_SYNC), VOTERS, wait) == ""
    assert (explain(ask(*later), VOTERS, wait) == "") == is_stable
    assert explain(ask(*later), VOTERS, wait) == ""


@pytest.mark.parametrize(
    ("voters", "playbook", "stopping", "needed"),
    [
        (3, "rolling_restart", ["es1"], 3),
        (3, "rolling_restart", ["es4"], 0),
        (3, "rolling_restart", [], 0),
        (5, "rolling_restart", ["es1"], 0),
        (5, "patch", ["es1"], 5),
        (5, "patch", [], 0),
    ],
)
def test_other_voters_are_awaited_if_the_stop_needs_them(
    voters: int, playbook: str, stopping: list[str], needed: int
) -> None:
    assert len(waits.list_needed_voters(make_plan(voters), playbook, stopping)) == needed


@pytest.mark.parametrize(
    ("counts", "stopping", "needed"),
    [((2, 2, 1), "es3", ["es1", "es2"]), ((2, 2, 1), "es1", ["es1", "es2", "es3"]), ((2, 1, 1, 1), "es4", ["es1"])],
)
def test_a_host_with_two_voters_counts_twice(counts: tuple[int, ...], stopping: str, needed: list[str]) -> None:
    made = make_plan(5)
    made["hosts"] = {host: made["hosts"][host] for host in list(made["hosts"])[: len(counts)]}
    for machine, count in zip(made["hosts"].values(), counts):
        machine["nodes"] = [{**machine["nodes"][0], "name": f"node{number}"} for number in range(count)]
    assert waits.list_needed_voters(made, "rolling_restart", [stopping]) == needed


@pytest.mark.parametrize(
    ("views", "stopped", "absent"),
    [
        (ask(*IN_SYNC), [], {}),
        (ask(*WITHOUT_SECOND), ["es2"], {"es2": "down"}),
        (ask(*WITHOUT_SECOND), [], {"es2": "down"}),  # its port is not open yet
        (ask("Leader", "Initializing", "Follower"), [], {"es2": "down"}),
        (ask(*WITHOUT_SECOND, silence=FROZEN), [], {"es2": "hung"}),
        (ask("Leader", "Follower dead", "Follower dead", silence=FROZEN), [], {"es2": "down", "es3": "down"}),
        ([ask(*IN_SYNC)[0], ask(*WITHOUT_SECOND, silence=FROZEN)[1], ask(*IN_SYNC)[2]], [], {}),  # the others see it
        (ask("Leader", "CatchingUp", "Follower"), [], {"es2": "outside"}),
        (ask(*["Follower dead"] * 3, silence=AWAY), [], {}),  # only we cannot see them
    ],
)
def test_a_node_is_down_or_hung_only_on_evidence(
    views: list[view.View], stopped: list[str], absent: dict[str, str]
) -> None:
    assert waits.find_absent_hosts(judge(*views), inspect_hosts(stopped), restarts_all=False) == absent


@pytest.mark.parametrize(("restarts_all", "absence"), [(False, "down"), (True, "hung")])
def test_a_node_that_accepts_no_connection_is_restarted_only_on_request(restarts_all: bool, absence: str) -> None:
    gossip = judge(*ask(*WITHOUT_SECOND, silence=AWAY))
    assert waits.find_absent_hosts(gossip, inspect_hosts(), restarts_all=restarts_all) == {"es2": absence}


@pytest.mark.parametrize(("silence", "absence"), [(FROZEN, "hung"), (REFUSED, "outside")])
def test_a_host_is_not_down_while_one_of_its_nodes_serves(silence: t.Any, absence: str) -> None:
    gossip, looks = judge(*ask(*WITHOUT_SECOND, silence=silence)), inspect_hosts()
    gossip["members"][2].update({"host": "es2", "name": "es2/second"})
    looks["es2"]["nodes"].append({"name": "second", "running": True})
    assert waits.find_absent_hosts(gossip, looks, restarts_all=False) == {"es2": absence}


def test_no_restart_is_advised_on_a_full_disk() -> None:
    looks = inspect_hosts()
    looks["es2"]["full_disks"] = [{"code": "disk-full"}]
    (problem,) = add_ways_back(judge(*ask(*WITHOUT_SECOND, silence=FROZEN)), make_plan(), looks)
    assert "rolling_restart" not in problem["hint"]


@pytest.mark.parametrize(("silence", "is_advised"), [(FROZEN, True), (REFUSED, False)])
def test_status_names_the_restart_of_a_hung_node(silence: t.Any, is_advised: bool) -> None:
    (problem,) = add_ways_back(judge(*ask(*WITHOUT_SECOND, silence=silence)), make_plan(), inspect_hosts())
    assert ("rolling_restart -e rolling_all=orders --limit es2`" in problem["hint"]) == is_advised


@pytest.mark.parametrize(
    ("playbook", "states", "host", "advice"),
    [
        ("rolling_restart", NO_REPLICA, "es4", "the same command with `--limit es1,es2,es3`"),
        ("rolling_restart", WITHOUT_SECOND, "es2", "eventstore.cluster.status`"),
        ("rolling_restart", IN_SYNC, "es2", None),  # only SSH is down, and the others can have their turns
        ("move_data", IN_SYNC, "es2", "the same command with `--limit es1,es3,es4`"),
        ("site", NO_REPLICA, "es4", None),
    ],
)
def test_a_roll_that_cannot_finish_says_how_to_leave_out_a_host(
    playbook: str, states: tuple[str, ...], host: str, advice: str | None
) -> None:
    looks: t.Any = {**inspect_hosts(), host: {"unreachable": True}}
    problem = waits.check_reached(playbook, make_plan(), looks, judge(*ask(*states)))
    assert problem.hint.endswith(advice) if problem and advice else problem is advice is None


@pytest.mark.parametrize(
    ("playbook", "states", "unreached", "is_advised"),
    [
        ("patch", NO_REPLICA, ["es4"], True),
        ("site", NO_REPLICA, ["es4"], False),
        ("patch", NO_REPLICA, ["es2", "es4"], False),  # the limit would not help
        ("patch", NO_REPLICA, [], False),
        ("patch", IN_SYNC, ["es4"], False),
    ],
)
def test_a_roll_is_told_how_to_leave_out_a_replica_that_is_cut_off(
    playbook: str, states: tuple[str, ...], unreached: list[str], is_advised: bool
) -> None:
    looks: t.Any = {**inspect_hosts(), "es1": {"unreached_peers": [{"host": host} for host in unreached]}}
    problem = waits.check_cut_off(playbook, make_plan(), looks, judge(*ask(*states)))
    assert problem.hint.endswith("with `--limit es1,es2,es3`") if is_advised else problem is None


@pytest.mark.parametrize(
    ("playbook", "states", "servers_differ", "is_harmless"),
    [
        ("rolling_restart", IN_SYNC, False, True),
        ("rolling_restart", IN_SYNC, True, False),
        ("rolling_restart", WITHOUT_SECOND, False, False),  # nothing shows that the host has the time of the others
        ("restore", IN_SYNC, False, False),
    ],
)
def test_only_a_roll_ignores_the_clock_of_the_controller(
    playbook: str, states: tuple[str, ...], servers_differ: bool, is_harmless: bool
) -> None:
    skew, gossip = Problem("clock-skew", "the clock is 300 s behind", "").facts(), judge(*ask(*states))
    gossip["problems"] += [skew] * servers_differ
    assert is_controller_clock(skew, gossip, playbook, {"es2": {"problems": [skew]}}) == is_harmless
    assert not is_controller_clock({**skew, "code": "port-taken"}, gossip, playbook, {"es2": {"problems": [skew]}})


def judge_managers(silence: t.Any, listed: str = "Manager dead", second: str = "Slave") -> t.Any:
    """Return the facts of three hosts with managers, of which the second one does not answer."""
    words = {"10.0.0.1": "Master", "10.0.0.2": second, "10.0.0.3": "Slave", "10.0.0.2/manager": listed}
    nodes = [node(1, words), node(2, REFUSED if "dead" in second else words), node(3, words)]
    views = []
    for each in (*nodes, manager(2, silence)):
        host = f"es{each.target.address.host[-1]}"
        target = dataclasses.replace(each.target, host=host, name=f"{host}/{each.target.kind}")
        views.append(dataclasses.replace(each, target=target))
    return judge(*views)


@pytest.mark.parametrize(
    ("gossip", "restarts_all", "absent"),
    [
        (judge_managers(FROZEN), False, {"es2": "hung"}),
        (judge_managers(FROZEN, second="Slave dead"), False, {"es2": "hung"}),  # it would never start its node
        (judge_managers(FROZEN, "Manager"), True, {}),  # the others see it
        (judge_managers(REFUSED), True, {}),
        (judge_managers(AWAY), False, {}),
        (judge_managers(AWAY), True, {"es2": "hung"}),  # its queue of connections is full
    ],
)
def test_a_host_hangs_if_its_manager_does(gossip: t.Any, restarts_all: bool, absent: dict[str, str]) -> None:
    assert waits.find_absent_hosts(gossip, inspect_hosts(), restarts_all=restarts_all) == absent


@pytest.mark.parametrize(("silence", "is_advised"), [(FROZEN, True), (AWAY, True), (REFUSED, False)])
def test_status_names_the_restart_of_a_hung_manager(silence: t.Any, is_advised: bool) -> None:
    (problem,) = add_ways_back(judge_managers(silence), make_plan(), inspect_hosts())
    assert ("rolling_restart -e rolling_all=orders --limit es2`" in problem["hint"]) == is_advised
