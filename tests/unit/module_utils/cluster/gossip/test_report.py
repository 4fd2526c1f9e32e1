# SPDX-License-Identifier: GPL-3.0-or-later
"""Each problem: who has it, where, and what to do."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import (
    findings,
    report,
    rules_membership,
    rules_quorum,
    rules_reachability,
    view,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep, tls
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.sweep import Result
from tests.doubles.gossip.answers import (
    AWAY,
    FROZEN,
    HEALTHY,
    REFUSED,
    cluster_of,
    codes,
    info,
    judge,
    manager,
    node,
    ok,
    problem,
    status,
)


def failed(kind: str, text: str) -> Result:
    return Result(b"", kind, text, 0, 0.1, 0.0)


@pytest.mark.parametrize(
    ("answer", "text", "hint"),
    [
        (
            REFUSED,
            "connection refused",
            "Nothing is listening on 10.0.0.3:2113. Check on host3 that the database node is running",
        ),
        (AWAY, "no connection within 2 s", "host3 is down, or a firewall drops packets to 10.0.0.3:2113"),
        (
            FROZEN,
            "no whole answer within 2 s",
            "The database node is slow, hangs or is frozen: check its process on host3",
        ),
        (
            failed(sweep.UNREACHABLE, "No route to host"),
            "No route to host",
            "There is no route to 10.0.0.3 from the querying host",
        ),
        (failed(sweep.CLOSED, "the connection was reset"), "reset", "Check the database node's log on host3"),
        (
            failed(sweep.NOT_HTTP, "not an HTTP answer: b'SSH"),
            "SSH",
            "Something other than a database node, or a proxy, answers on",
        ),
        (
            failed(sweep.TOO_LONG, "104857600 bytes announced"),
            "104857600",
            "Something other than a database node, or a proxy",
        ),
        (
            ok(b"<html></html>"),
            "expected JSON, got HTML or XML",
            "Something other than a database node, or a proxy, answers on",
        ),
        (
            ok(b'{"members": ['),
            "/gossip: expected JSON",
            "Something other than a database node, or a proxy, answers on",
        ),
        (
            status(404),
            "HTTP status 404",
            "Something other than a database node, or a proxy, answers on 10.0.0.3:2113",
        ),
        (
            status(404, "nginx/1.22"),
            "HTTP status 404, from nginx/1.22",
            "Something other than a database node, or a proxy, answers",
        ),
        (status(404, "Microsoft-HTTPAPI/2.0"), "HTTP status 404", "Something other than a database node, or a proxy"),
        (status(503, "Microsoft-HTTPAPI/2.0"), "HTTP status 503", "Check the database node's log on host3"),
        (status(400, "Mono-HTTPAPI/1.0"), "HTTP status 400", "The server does not accept this address"),
        (status(400, "Microsoft-HTTPAPI/2.0"), "HTTP status 400", "The server does not accept this address"),
        (
            status(400, "nginx"),
            "HTTP status 400, from nginx",
            "Something other than a database node, or a proxy, answers",
        ),
        (
            status(503),
            "HTTP status 503",
            "Something other than a database node, or a proxy, answers on 10.0.0.3:2113",
        ),
        (
            status(301, "Apache"),
            "HTTP status 301, from Apache",
            "Something other than a database node, or a proxy, answers",
        ),
    ],
)
def test_why_a_node_does_not_answer_and_what_to_do(answer, text, hint):
    words = cluster_of("Master", "Slave", "Slave dead")
    facts = judge(node(1, words), node(2, words), node(3, answer))
    assert codes(facts) == {"no-answer"}
    found = problem(facts, "no-answer")
    assert found["text"].startswith("n3 on host3 (10.0.0.3:2113) does not answer: ")
    assert text in found["text"]
    assert found["text"].endswith("All others that answer list it as Slave, dead")
    assert hint in found["hint"]


@pytest.mark.parametrize(
    ("number", "hint"),
    [
        (404, "On host3 set GossipOnExt: true, or use the internal HTTP address"),
        (503, "Check the database node's log on host3"),
        (500, "Check the database node's log on host3"),
    ],
)
def test_a_status_of_what_says_in_info_that_it_is_a_database_node(number, hint):
    words = cluster_of("Master", "Slave", "Slave dead")
    facts = judge(node(1, words), node(2, words), node(3, status(number, "Mono-HTTPAPI/1.0"), "Slave"))
    assert problem(facts, "no-answer")["hint"].startswith(hint)


def test_a_status_in_place_of_a_manager():
    """A manager always answers /gossip, and has no option for it."""
    words = {**HEALTHY, "10.0.0.1/m": "Manager dead"}
    facts = judge(*(node(number, words) for number in (1, 2, 3)), manager(1, status(404, "nginx")))
    found = problem(facts, "no-answer")
    assert "from nginx" in found["text"]
    assert found["hint"].startswith("Something other than a manager, or a proxy, answers on 10.0.0.1:30778")


def test_every_kind_of_failure_has_a_remedy():
    kinds = {sweep.REFUSED, sweep.UNREACHABLE, sweep.CLOSED, sweep.NOT_HTTP, sweep.TOO_LONG}
    for kind in kinds:
        assert problem(judge(node(1, failed(kind, "x")), size=1), "no-answer")["hint"]


def test_a_manager_that_does_not_answer():
    words = cluster_of("Master", "Slave", "Slave", **{"10.0.0.1/manager": "Manager dead"})
    facts = judge(*(node(number, words) for number in (1, 2, 3)), manager(1, REFUSED))
    found = problem(facts, "no-answer")
    assert found["text"].startswith("m1 on host1 (10.0.0.1:30778) does not answer: connection refused")
    assert "that the manager is running" in found["hint"]
    assert (facts["has_quorum"], facts["healthy"]) == (True, False)


def test_gossip_waits_for_a_name_that_does_not_resolve():
    for answer in (status(408), FROZEN):
        facts = judge(*(node(number, answer, "Unknown") for number in (1, 2, 3)))
        hints = [each["hint"] for each in facts["problems"] if each["code"] == "gossip-not-ready"]
        assert len(hints) == 3
        assert "On host1, if DiscoverViaDns is on, check that ClusterDns resolves" in hints[0]


def says(facts, *, never=()):
    """All that is told, after a check that none of these words is in it."""
    text = " ".join(f"{each['code']} {each['text']} {each['hint']}" for each in facts["problems"])
    assert not [word for word in never if word in text], text
    return text


HARM = ("move its data directory", "kill it", "ClusterSize", "stop the", "restart", "ClusterDns", "cluster of its own")


def test_a_master_that_wakes_up_gets_no_harmful_advice():
    """It was frozen: its /info came within the sweep, its /gossip did not, and the others think it dead or alive."""
    for seen in ("Master", "Master dead", "Slave"):
        words = cluster_of(seen, "PreReplica", "PreReplica")
        facts = judge(node(1, FROZEN, "Master"), node(2, words), node(3, words), sure=False)
        assert not facts["has_quorum"]
        assert "Check again before you stop or change anything" in says(facts, never=HARM)
        assert codes(facts) <= {"no-quorum", "no-answer", "master-silent", "no-master"}
    # While the others see it in their gossip it is in their cluster, however long it hangs.
    words = cluster_of("Slave", "Master", "Slave")
    facts = judge(node(1, FROZEN, "Master"), node(2, words), node(3, words))
    assert "All others that answer list it as Slave, alive" in problem(facts, "no-answer")["text"]
    assert "cluster-size-one" not in codes(facts)


def test_a_cluster_of_its_own_is_told_when_it_stays():
    words = {**cluster_of("Master", "Slave"), "10.0.0.3": "Manager seed dead port=2112"}
    views = [node(1, words), node(2, words), node(3, FROZEN, "Master")]
    first = judge(*views, sure=False)
    says(first, never=HARM)
    assert codes(first) == {"no-quorum", "no-answer", "no-master"}
    assert (
        "n3 on host3 (10.0.0.3:2113) answers /info (it is Master), but not /gossip"
        in (problem(first, "no-answer")["text"])
    )
    assert codes(judge(*views)) == {"no-quorum", "cluster-size-one", "several-masters"}


def test_two_masters_in_one_sweep_may_be_a_handover():
    views = [node(1, HEALTHY), node(2, cluster_of("Slave", "Master", "Slave")), node(3, HEALTHY)]
    first = judge(*views, sure=False)
    says(first, never=HARM)
    found = problem(first, "no-master")
    assert found["text"].startswith("2 nodes report themselves as leader: n1 on host1 (10.0.0.1:2113), n2")
    assert found["hint"].startswith("This may last some seconds after an election. Check again before")
    assert "several-masters" in codes(judge(*views))


def test_of_two_masters_the_one_is_to_be_stopped_that_nobody_follows():
    facts = judge(node(1, HEALTHY), node(2, cluster_of("Slave dead", "Master", "Slave dead")), node(3, HEALTHY))
    assert "If it persists, stop n2, which no node follows" in problem(facts, "several-masters")["hint"]
    both = [node(1, cluster_of("Master", "Slave", "Slave")), node(2, cluster_of("Slave", "Master", "Slave"))]
    facts = judge(*both, node(3, cluster_of("Master", "Master", "Slave")))
    assert "stop all but one of them" in problem(facts, "several-masters")["hint"]


def test_two_clusters_that_were_one_are_to_be_copied_before_they_meet():
    """A cut between {3, 5} and {5, 5, 5} where ClusterSize differs: after it, one side's writes were gone (3.4.0)."""
    one = cluster_of("Master", "Slave", "Slave dead", "Slave dead", "Slave dead")
    two = cluster_of("Master dead", "Slave dead", "Master", "Slave", "Slave")
    facts = judge(*(node(number, one if number < 3 else two) for number in range(1, 6)), size=5)
    hint = problem(facts, "several-masters")["hint"]
    assert "these are separate clusters: n1, n2; n3, n4, n5. This is a split brain: each acknowledges writes" in hint
    assert "copy the data directory of one node of each cluster, before you repair the network" in hint
    assert "stop all but" not in hint


@pytest.mark.parametrize(
    "state",
    ["Slave", "Follower", "Clone", "CatchingUp", "PreReplica", "ReadOnlyReplica", "PreMaster", "ResigningLeader"],
)
def test_who_follows_a_cluster_has_found_its_seeds(state):
    for seen in ("Slave", "Slave dead"):
        words = cluster_of("Master", "Slave", seen)
        facts = judge(node(1, words), node(2, words), node(3, FROZEN, state))
        assert codes(facts) == {"no-answer"}
        assert "check the load and the data disk of host3" in says(facts, never=HARM)


def test_a_node_that_others_see_alive_gossips():
    words = cluster_of("Master", "Slave", "Unknown")
    facts = judge(node(1, words), node(2, words), node(3, FROZEN, "Unknown"))
    assert codes(facts) == {"no-answer"}
    says(facts, never=HARM)


def test_seeds_that_do_not_resolve_are_told_when_it_stays():
    words = cluster_of("Master", "Slave", "Slave dead")
    views = [node(1, words), node(2, words), node(3, FROZEN, "Unknown")]
    says(judge(*views, sure=False), never=HARM)
    assert codes(judge(*views)) == {"gossip-not-ready"}


def test_a_former_member_that_does_not_gossip_is_told_of_its_disk():
    words = cluster_of("Master", "Slave", "Unknown dead")
    hint = problem(judge(node(1, words), node(2, words), node(3, FROZEN, "Unknown")), "gossip-not-ready")["hint"]
    assert "Check the data disk of host3. If that disk hangs, repair it or reboot the host" in hint
    assert "ClusterDns" not in hint


def test_a_frozen_master_is_to_be_killed_only_when_it_stays_and_no_node_follows_it():
    stuck = cluster_of("Master", "PreReplica", "PreReplica")
    views = [node(1, FROZEN), node(2, stuck), node(3, stuck)]
    assert "check again" in says(judge(*views, sure=False), never=HARM)
    assert "If it does not recover, kill it" in says(judge(*views))
    facts = judge(node(1, FROZEN), node(2, HEALTHY), node(3, HEALTHY))
    assert "n2, n3 still follow it" in says(facts, never=(*HARM, "not acknowledged"))


@pytest.mark.parametrize(("silence", "hint"), [(REFUSED, "Nothing is listening on"), (AWAY, "is down, or a firewall")])
def test_a_master_that_is_only_out_of_reach_is_not_to_be_killed(silence, hint):
    for words in (HEALTHY, cluster_of("Master", "PreReplica", "PreReplica")):
        facts = judge(node(1, silence), node(2, words), node(3, words))
        assert "master-silent" in codes(facts)
        assert hint in says(facts, never=(*HARM, "frozen", "not acknowledged"))


def test_a_silent_master_that_has_a_successor_is_one_more_silent_node():
    late = cluster_of("Master", "Slave", "Slave")
    new = cluster_of("Master dead", "Master", "Slave")
    facts = judge(node(1, FROZEN), node(2, new), node(3, late))
    assert "no-answer" in codes(facts)
    says(facts, never=("kill it", "not acknowledged"))
    assert "master-silent" not in codes(facts)


def test_a_doubt_that_comes_and_goes_is_never_told():
    other = cluster_of("Slave", "Master", "Slave")
    two = view.ClusterView([node(1, HEALTHY), node(2, other), node(3, HEALTHY)], 3)
    three = view.ClusterView([node(1, HEALTHY), node(2, other), node(3, cluster_of("Slave", "Slave", "Master"))], 3)
    one = view.ClusterView([node(number, HEALTHY) for number in (1, 2, 3)], 3)
    doubts = findings.Doubts()
    step = findings.CONFIRM_AFTER_S * 0.75
    for number, cluster in enumerate([two, one, two, three, two]):
        facts = report.report(cluster, doubts, number * step)
        assert "several-masters" not in codes(facts)
        assert doubts.open == (cluster is not one)
    assert "several-masters" not in codes(report.report(two, doubts, 4.9 * step))
    assert "several-masters" in codes(report.report(two, doubts, 6 * step))
    assert not doubts.open


def test_nodes_that_never_met():
    facts = judge(*(node(number, {f"10.0.0.{number}": "Unknown"}) for number in (1, 2, 3)))
    assert codes(facts) == {"no-quorum", "never-formed"}
    found = problem(facts, "never-formed")
    assert "n1 is Unknown, n2 is Unknown, n3 is Unknown, and each lists only itself" in found["text"]
    assert "GossipSeed, or DiscoverViaDns, ClusterDns and ClusterGossipPort, on host1, host2, host3" in found["hint"]


def test_nodes_that_elected_a_master_and_hear_of_nobody():
    """Seen on machines that all started while their name server was dead."""
    states = {1: "Master", 2: "Slave", 3: "Slave"}
    words = {
        number: {f"10.0.0.{number}": state, f"10.0.0.{number}/manager": "Manager"} for number, state in states.items()
    }
    views = [each for number in states for each in (node(number, words[number]), manager(number, words[number]))]
    facts = judge(*views)
    assert codes(facts) == {"no-quorum", "never-formed"}
    assert (
        "n1 is Master, n2 is Slave, n3 is Slave, and each lists only itself" in problem(facts, "never-formed")["text"]
    )


def test_cluster_gossip_port_left_at_the_managers():
    seeds = {f"10.0.0.{number}/seed": "Manager seed dead port=30777" for number in (1, 2, 3)}
    facts = judge(*(node(number, {f"10.0.0.{number}": "Unknown", **seeds}) for number in (1, 2, 3)))
    assert codes(facts) == {"no-quorum", "never-formed", "gossip-port"}
    found = problem(facts, "gossip-port")
    assert found["text"] == (
        "n1, n2, n3 could not reach the gossip seeds 10.0.0.1:30777, 10.0.0.2:30777, 10.0.0.3:30777 yet; "
        "these hosts have 10.0.0.1:2112, 10.0.0.2:2112, 10.0.0.3:2112"
    )
    # Nobody can tell from here whether there ever were managers.
    assert found["hint"].startswith("If a manager or a node should be there, start it, and check the network")
    assert "correct GossipSeed on these hosts, or ClusterGossipPort" in found["hint"]
    assert facts["unresolved_seeds"] == ["10.0.0.1:30777", "10.0.0.2:30777", "10.0.0.3:30777"]


def test_a_wrong_port_beside_a_manager_that_runs_is_a_wrong_port():
    words = {**HEALTHY, "10.0.0.1/m": "Manager", "10.0.0.1/seed": "Manager seed dead port=40777"}
    facts = judge(*(node(number, words) for number in (1, 2, 3)), manager(1, words))
    assert codes(facts) == {"gossip-port"}
    assert "these hosts have 10.0.0.1:2112, 10.0.0.1:30777" in problem(facts, "gossip-port")["text"]


MANAGED = {**HEALTHY, **{f"10.0.0.{number}/m": "Manager" for number in (1, 2, 3)}}


def test_a_dead_manager_is_a_problem_also_for_those_that_ask_the_nodes_only():
    words = {**MANAGED, "10.0.0.1/m": "Manager dead"}
    facts = judge(*(node(number, words) for number in (1, 2, 3)))
    assert (facts["has_quorum"], facts["healthy"], codes(facts)) == (True, False, {"dead-manager"})
    found = problem(facts, "dead-manager")
    assert found["text"] == "the manager 10.0.0.1:30777 is dead in the gossip of n1, n2, n3, and n1 runs without it"
    assert found["hint"].startswith(
        "Start the manager on host1, unless it is already starting: without it, a crashed node"
    )
    assert "30 minutes" in found["hint"]
    # While others see it alive, it is: nodes lose sight of a manager for a moment on a machine with much to do.
    assert judge(node(1, words), node(2, MANAGED), node(3, MANAGED))["healthy"]
    # It is told of each, and of those that are asked in the words that fit to their own silence.
    dead = {**MANAGED, **{f"10.0.0.{number}/m": "Manager dead" for number in (1, 2, 3)}}
    facts = judge(*(node(number, dead) for number in (1, 2, 3)))
    assert [each["code"] for each in facts["problems"]] == ["dead-manager"] * 3
    facts = judge(*(node(number, words) for number in (1, 2, 3)), manager(2, words), manager(3, words))
    assert codes(facts) == {"dead-manager"}
    assert codes(judge(*(node(number, words) for number in (1, 2, 3)), manager(1, REFUSED))) >= {"no-answer"}


def test_a_manager_that_went_with_its_machine_or_got_another_port_is_an_old_member():
    for gone in ({"10.0.0.9/m": "Manager dead"}, {"10.0.0.1/old": "Manager dead port=40777"}):
        facts = judge(*(node(number, {**MANAGED, **gone}) for number in (1, 2, 3)))
        assert (facts["healthy"], codes(facts)) == (True, {"old-member"})


@pytest.mark.parametrize("seed", ["Manager seed dead port=30777", "Unknown seed dead port=30777"])
def test_a_node_that_restarts_beside_its_dead_manager(seed):
    """It lists the manager as a seed; the others list it as dead, and after 30 minutes no more."""
    own = {**MANAGED, "10.0.0.1/m": seed}
    dead, forgotten = {**MANAGED, "10.0.0.1/m": "Manager dead"}, {k: v for k, v in MANAGED.items() if k != "10.0.0.1/m"}
    for others, code in ((dead, "dead-manager"), (forgotten, "dead-manager")):
        facts = judge(node(1, own), node(2, others), node(3, others))
        assert codes(facts) == {code}
        assert "start" in problem(facts, code)["hint"].lower()


def test_a_seed_that_is_nobody():
    """It is advice, unless the seed may be the node that is missing."""
    seed = {"10.0.0.9": "Manager seed dead port=2112"}
    facts = judge(node(1, {**HEALTHY, **seed}), node(2, HEALTHY), node(3, HEALTHY))
    assert facts["healthy"]
    assert problem(facts, "unreached-seed")["text"].startswith(
        "n1 could not reach the gossip seeds 10.0.0.9:2112, and no"
    )
    two = cluster_of("Master", "Slave")
    found = problem(judge(node(1, {**two, **seed}), node(2, two)), "unresolved-seed")
    assert found["text"] == (
        "n1 could not reach the gossip seeds 10.0.0.9:2112 yet; no given endpoint has these addresses"
    )
    assert "correct GossipSeed" in found["hint"]


def test_the_seed_of_a_removed_host_is_only_advice() -> None:
    """When a cluster grows again soon after it has shrunk, the gossip still lists the node that starts last."""
    seeking = node(1, {**MANAGED, "10.0.0.9/m": "Manager seed dead port=30777"})
    dead = {**MANAGED, "10.0.0.9": "Slave dead"}
    alive = {**dead, "10.0.0.9/other": "Manager port=40777"}
    facts = judge(seeking, node(2, dead), node(3, dead))
    assert (facts["healthy"], codes(facts)) == (True, {"old-member", "unreached-seed"})
    assert "unreached-seed" not in codes(judge(seeking, node(2, alive), node(3, alive)))
    assert "unreached-seed" not in codes(judge(seeking, node(2, dead), node(3, dead), node(9, REFUSED)))
    listed = {**dead, "10.0.0.9/m": "Manager dead"}
    assert codes(judge(seeking, node(2, listed), node(3, listed))) == {"old-member"}


def test_a_seed_that_should_answer():
    words = {**HEALTHY, "10.0.0.1/manager": "Manager seed port=30777"}
    true = {**HEALTHY, "10.0.0.1/manager": "Manager"}
    facts = judge(node(1, words), node(2, true), node(3, true), manager(1, true))
    assert "check the network to it from host1" in problem(facts, "unresolved-seed")["hint"]
    # Of one that is down is told once that it is down.
    facts = judge(node(1, words), node(2, words), node(3, words), manager(1, REFUSED))
    assert codes(facts) == {"no-answer"}


def test_a_node_outside_its_cluster():
    two = cluster_of("Master", "Slave")
    facts = judge(node(1, two), node(2, two), node(3, {"10.0.0.3": "Unknown"}))
    found = problem(facts, "missing-member")
    assert found["text"].startswith("n3 on host3 (10.0.0.3:2113) answers, but no other node lists it")
    assert found["hint"].startswith(
        "If it persists, on host3: check its GossipSeed, or ClusterDns and ClusterGossipPort"
    )
    assert (facts["has_quorum"], facts["healthy"]) == (True, False)


def test_a_manager_that_nobody_asks():
    facts = judge(*(node(number, HEALTHY) for number in (1, 2, 3)), manager(1, {**HEALTHY, "10.0.0.1/m": "Manager"}))
    found = problem(facts, "missing-member")
    assert found["hint"].startswith("If it persists, on host1: the node on the same host must have 10.0.0.1:30777 in")


def test_members_that_are_not_expected():
    words = {**HEALTHY, "10.0.0.7": "Clone", "10.0.0.8": "Slave dead"}
    facts = judge(*(node(number, words) for number in (1, 2, 3)))
    assert codes(facts) == {"unexpected-member", "old-member", "cluster-size"}
    assert problem(facts, "unexpected-member")["text"].startswith("10.0.0.7:2113 is a member (Clone, alive)")
    assert "two clusters share a seed or a DNS name" in problem(facts, "unexpected-member")["hint"]
    assert "dropped after 30 minutes" in problem(facts, "old-member")["hint"]
    assert not facts["healthy"]
    only_old = {**HEALTHY, "10.0.0.8": "Slave dead"}
    assert judge(*(node(number, only_old) for number in (1, 2, 3)))["healthy"]


def test_managers_that_are_not_expected():
    words = {**HEALTHY, "10.0.0.1/m": "Manager", "10.0.0.7/m": "Manager"}
    nodes = [node(number, words) for number in (1, 2, 3)]
    assert codes(judge(*nodes, manager(1, words))) == {"unexpected-member"}
    assert judge(*nodes)["healthy"]  # who asks no manager expects none


def test_a_list_of_some_nodes_says_whom_to_add():
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), size=None)
    found = problem(facts, "not-asked")
    assert found["text"] == "10.0.0.3:2113 is a member (Slave, alive), but was not queried"
    assert found["hint"].startswith("Add it to endpoints")
    assert (facts["has_quorum"], facts["can_lose"], facts["healthy"]) == (True, 0, False)


@pytest.mark.parametrize(
    ("state", "text", "hint"),
    [
        ("CatchingUp at=7102", "n3 on host3 (10.0.0.3:2113) is CatchingUp, 10000 bytes behind the leader", "wait"),
        ("Clone", "n3 on host3 (10.0.0.3:2113) is Clone, 0 bytes behind the leader", "wait"),
        ("PreReplica at=-1", "n3 on host3 (10.0.0.3:2113) is PreReplica", "wait"),
        ("Unknown", "n3 on host3 (10.0.0.3:2113) is Unknown", "check its log on host3"),
        ("ShuttingDown", "n3 on host3 (10.0.0.3:2113) is ShuttingDown", "check its log on host3"),
    ],
)
def test_nodes_on_their_way(state, text, hint):
    words = cluster_of("Master", "Slave", state)
    facts = judge(*(node(number, words) for number in (1, 2, 3)))
    assert codes(facts) == {"not-in-sync"}
    assert problem(facts, "not-in-sync")["text"] == text
    assert hint in problem(facts, "not-in-sync")["hint"]
    assert (facts["has_quorum"], facts["can_lose"], facts["healthy"]) == (True, 0, False)


def test_more_nodes_than_cluster_size_stay_clones_and_have_a_vote():
    """A warm standby: seen to make two leaders of one in each of five cuts."""
    words = cluster_of("Master", "Slave", "Slave", "Clone")
    facts = judge(*(node(number, words) for number in (1, 2, 3, 4)), size=3)
    assert (facts["has_quorum"], facts["healthy"], codes(facts)) == (True, False, {"cluster-size"})
    assert problem(facts, "cluster-size")["text"].startswith(
        "4 nodes have a vote, but cluster_size is 3: in a network partition"
    )
    # Five of four cannot be cut so that both parts have three.
    five = cluster_of("Master", "Slave", "Slave", "Slave", "Clone")
    assert "cluster-size" not in codes(judge(*(node(number, five) for number in range(1, 6)), size=4))
    # Whether it was asked or only seen; but who is dead, or only reads, has none.
    assert "cluster-size" in codes(judge(*(node(number, words) for number in (1, 2, 3)), size=3))
    for last in ("Clone dead", "ReadOnlyReplica"):
        words = cluster_of("Master", "Slave", "Slave", last)
        assert "cluster-size" not in codes(judge(*(node(number, words) for number in (1, 2, 3)), size=3))


def test_an_election_that_misses_nodes():
    facts = judge(node(1, REFUSED), node(2, REFUSED), node(3, cluster_of("Master dead", "Slave dead", "PreReplica")))
    found = problem(facts, "no-master")
    assert found["text"] == "no node reports itself as leader: n3 is PreReplica"
    assert found["hint"].startswith("An election needs 2 nodes: start 1 more of n1 on host1 (10.0.0.1:2113), n2")


def test_an_election_under_way():
    words = cluster_of("Unknown", "Unknown", "Unknown")
    facts = judge(*(node(number, words) for number in (1, 2, 3)))
    assert "An election takes up to 15 s" in problem(facts, "no-master")["hint"]


def test_views_that_differ():
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), node(3, cluster_of("Master", "Slave dead", "Slave")))
    assert problem(facts, "disagree")["text"] == (
        "the nodes do not agree on the states: n2 is Slave for n1, n2, dead or not listed for n3"
    )
    assert "up to 15 s" in problem(facts, "disagree")["hint"]


def test_managers_count_as_views():
    true = {**HEALTHY, "10.0.0.1/m": "Manager"}
    stale = {**cluster_of("Slave", "Master", "Slave"), "10.0.0.1/m": "Manager"}
    facts = judge(*(node(number, true) for number in (1, 2, 3)), manager(1, stale))
    assert (facts["has_quorum"], facts["agreed"]) == (True, False)
    assert problem(facts, "disagree")["text"] == "the nodes do not agree on the leader (n1, n2, n3: n1; m1: n2)"


def test_texts_stay_short_in_a_large_cluster():
    words = cluster_of(*["Unknown"] * 60)
    facts = judge(*(node(number, {**words, "10.0.0.1": "Slave"}) for number in range(1, 61)), size=61)
    assert "and 50 more" in problem(facts, "no-master")["text"]
    assert all(len(each["text"] + each["hint"]) < 2000 for each in facts["problems"])


def test_all_rules_are_in_the_table():
    named = {
        value
        for module in (rules_quorum, rules_membership, rules_reachability)
        for value in vars(module).values()
        if getattr(value, "__annotations__", {}).get("return") == "Findings"
    }
    assert named == {*report.RULES, *report.LESSER_RULES, rules_quorum.check_stuck_leader, rules_quorum.check_lag}


def test_quorum_is_unknown_if_a_majority_is_not_trusted_and_no_node_says_otherwise() -> None:
    untrusted = [node(number, failed(min(tls.MISTRUSTED), "not trusted")) for number in (2, 3)]
    assert "quorum-unknown" in codes(judge(node(1, REFUSED), *untrusted))
    assert "no-quorum" in codes(judge(node(1, cluster_of("Unknown", "Slave dead", "Master dead")), *untrusted))


@pytest.mark.parametrize(
    ("states", "expected"),
    [
        (("ReadOnlyReplica", "ReadOnlyLeaderless"), {"quorum-unknown"}),
        (("ReadOnlyLeaderless", "ReadOnlyLeaderless"), {"no-quorum", "no-master"}),
        (("ReadOnlyReplica", "Unknown"), {"no-quorum", "no-master"}),
        (("Unknown", "ReadOnlyReplica"), {"no-quorum", "no-master"}),
        (("ReadOnlyLeaderless", "ReadOnlyReplica"), {"quorum-unknown"}),
    ],
)
def test_unreached_voters_are_not_given_up_while_only_replicas_answer_and_one_has_a_leader(
    states: tuple[str, str], expected: set[str]
) -> None:
    words = cluster_of(*states, "Leader dead", "Follower dead")
    found = codes(judge(node(1, words), node(2, words), node(3, AWAY), node(4, AWAY)))
    assert found & {"quorum-unknown", "no-quorum", "no-master"} == expected


def test_an_unknown_quorum_is_lost_only_if_a_majority_is_known_to_be_stopped() -> None:
    facts = judge(*(node(number, AWAY) for number in (1, 2, 3)))
    assert rules_quorum.settle_unknown_quorum(facts, ["n1"]) == facts
    assert codes(rules_quorum.settle_unknown_quorum(facts, ["n1", "n2"])) ^ codes(facts) == {
        "quorum-unknown",
        "no-quorum",
    }


def test_a_fourth_voter_risks_a_split_brain_unless_the_nodes_already_expect_five() -> None:
    views = [node(number, cluster_of("Master", "Slave", "Slave", "CatchingUp")) for number in (1, 2, 3, 4)]
    assert codes(judge(*views)) == {"cluster-size", "not-in-sync"}
    grown = [replace(each, target=replace(each.target, cluster_size=5)) for each in views]
    assert codes(judge(*grown)) == {"not-in-sync"}


@pytest.mark.parametrize(("state", "code"), [("ReadOnlyLeaderless", "no-master"), ("Unknown", "never-formed")])
def test_only_voters_that_list_no_others_show_that_a_cluster_never_formed(state: str, code: str) -> None:
    alone = [node(number, {f"10.0.0.{number}": state}) for number in (1, 2)]
    assert codes(judge(*alone, node(3, REFUSED))) & {"no-master", "never-formed"} == {code}


def test_two_leaders_are_reported_although_a_member_was_not_asked() -> None:
    words = cluster_of("Master", "Master", "Slave")
    assert "several-masters" in codes(judge(node(1, words), node(2, words)))


@pytest.mark.parametrize(("state", "is_flagged"), [("Initializing", True), ("ReadOnlyLeaderless", False)])
def test_a_replica_without_a_leader_is_known_by_its_flag_or_its_state(state: str, is_flagged: bool) -> None:
    cluster = view.ClusterView([node(number, cluster_of("Leader", "Follower", state)) for number in (1, 2, 3)], 3)
    replica = cluster.nodes[2]
    assert replica.own
    replica.own = replace(replica.own, is_read_only_replica=is_flagged)
    assert "replica-leaderless" in codes(report.report(cluster))


def test_mixed_versions_are_to_be_upgraded_and_not_downgraded() -> None:
    facts = judge(node(1, HEALTHY), node(2, HEALTHY, info("Slave", "4.1.4.0")), node(3, HEALTHY))
    assert "upgrade_accept=4.1.4" in str(facts["problems"])


def test_a_manager_that_does_not_list_itself_does_not_hide_a_clock_skew() -> None:
    assert "clock-skew" in codes(judge(node(1, HEALTHY), node(2, HEALTHY, skew_s=90), manager(1, HEALTHY)))


def test_a_cluster_of_one_needs_no_agreement_with_its_manager() -> None:
    assert "disagree" not in codes(judge(node(1, cluster_of("Master")), manager(1, cluster_of("Unknown")), size=1))


def list_codes(*views: view.View, is_modern: bool = False) -> set[str]:
    cluster = view.ClusterView(views, 3)
    cluster.is_modern = is_modern
    return codes(report.report(cluster))


@pytest.mark.parametrize("replicas", [(), ("ReadOnlyReplica",)])
def test_a_forgotten_voter_suggests_a_promotion_only_if_a_replica_can_take_its_place(replicas: tuple[str, ...]) -> None:
    facts = judge(node(1, cluster_of("Leader", "Follower", *replicas)))
    assert ("promote" in str(problem(dict(facts), "node-forgotten"))) == bool(replicas)


def test_a_node_is_called_surplus_only_if_it_is_a_voter_that_joins_a_full_cluster(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def ask(*more: str) -> list[view.View]:
        return [node(number, cluster_of("Leader", "Follower", "Follower", *more)) for number in (1, 2, 3)]

    joining = ask("Clone")
    assert list_codes(*joining, is_modern=True) == {"surplus-node", "cluster-size"}
    assert "surplus-node" in list_codes(*joining, node(5, REFUSED), is_modern=True)
    assert "surplus-node" not in list_codes(*joining)
    assert "surplus-node" not in list_codes(*joining, node(5, {"10.0.0.5": "Leader dead"}), is_modern=True)
    with monkeypatch.context() as patch:
        patch.setattr(view, "JUST_ENDED_S", 0)
        assert list_codes(*ask("Clone dead"), is_modern=True) == {"old-member"}
    monkeypatch.setattr(view.members.Member, "is_voting", property(lambda member: member.key.host != "10.0.0.4"))
    assert "surplus-node" not in list_codes(*joining, is_modern=True)


@pytest.mark.parametrize(
    ("own_view", "is_modern", "code"),
    [
        (("Leader", "Follower dead", "Follower"), True, "dead-to-peers"),
        (("Leader", "Follower", "Follower"), False, "cut-off"),
        (("Leader", "Follower", "Follower dead"), True, "cut-off"),
        (("Leader", "Follower", "Unknown"), True, "cut-off"),
        (("Leader dead", "Manager seed", "Follower"), True, "cut-off"),
    ],
)
def test_a_node_that_is_listed_as_dead_is_cut_off_unless_it_still_follows(
    own_view: tuple[str, ...], is_modern: bool, code: str
) -> None:
    leader = node(1, cluster_of("Leader", "Follower dead", "Follower dead"))
    assert list_codes(leader, node(3, cluster_of(*own_view)), is_modern=is_modern) & {"dead-to-peers", "cut-off"} == {
        code
    }


def test_an_unreached_seed_is_a_dead_manager_only_if_its_port_or_its_one_user_shows_that() -> None:
    first, second = ({**HEALTHY, f"10.0.0.{number}/seed": "Manager seed"} for number in (1, 2))
    assert "dead-manager" in list_codes(node(1, first), node(2, second))
    assert "dead-manager" in list_codes(node(2, {**first, "10.0.0.2/manager": "Manager"}))
    assert "dead-manager" not in list_codes(node(1, {**first, **second}))
    assert "dead-manager" not in list_codes(node(2, first))
    other_port = {**HEALTHY, "10.0.0.1/seed": "Manager seed port=999"}
    assert "dead-manager" not in list_codes(node(2, other_port), manager(2, other_port))


def test_the_manager_of_a_dead_node_is_only_an_old_member() -> None:
    found = list_codes(node(1, {**cluster_of("Master", "Slave", "Slave dead"), "10.0.0.3/manager": "Manager dead"}))
    assert found & {"dead-manager", "old-member"} == {"old-member"}


def test_an_unreached_seed_is_reported_unless_its_node_is_known_to_be_dead() -> None:
    seeking = node(1, cluster_of("Master", "Slave", "Manager seed port=2112"))
    assert "unresolved-seed" in list_codes(seeking, node(2, HEALTHY))
    assert "unresolved-seed" not in list_codes(seeking, node(2, cluster_of("Master", "Slave", "Slave dead")))
    assert "unresolved-seed" in list_codes(node(1, cluster_of("Master", "Slave", "Manager seed port=999")))


def test_a_node_is_not_missing_from_the_gossip_if_it_is_silent_or_no_other_node_answers() -> None:
    own = {"10.0.0.1/manager": "Manager"}
    assert "missing-member" not in list_codes(
        node(1, {**cluster_of("Unknown"), **own}), manager(1, own), node(2, REFUSED)
    )


@pytest.mark.parametrize("silence", [AWAY, failed(min(tls.MISTRUSTED), "not trusted")])
def test_any_node_that_answers_can_tell_that_the_quorum_is_lost(silence: Result) -> None:
    alone = node(2, cluster_of("Slave dead", "Unknown", "Master dead"))
    assert "no-quorum" in codes(judge(node(1, silence), alone, node(3, silence)))


def test_advice_does_not_hide_a_problem_of_health(monkeypatch: pytest.MonkeyPatch) -> None:
    found = [Problem(code, code, "") for code in ("auto-scavenge-off", "missing-member", "certificate-ends-soon")]
    monkeypatch.setattr(report, "RULES", [lambda _cluster: found])
    assert not judge(*(node(number, HEALTHY) for number in (1, 2, 3)))["healthy"]
