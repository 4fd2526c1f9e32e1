# SPDX-License-Identifier: GPL-3.0-or-later
"""Where each refusal of promote begins and ends, what it advises, and the steps for clusters in unusual states."""

from __future__ import annotations

import re
import typing as t
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import refusals, steps
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.nodes import Node, describe_nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.sites import divide
from tests.unit.module_utils.recovery.failover.test_promotion_steps import (
    AFTER_A_LOSS,
    CORRUPT,
    HEALTHY,
    NEW,
    NOW,
    OLD,
    OLDER_INVENTORY,
    ORPHANS,
    STOPPED,
    TWO_SITES,
    ask,
    change,
    decide,
    make,
    orphan,
    promoted,
    stop,
)


def vary(nodes: t.Sequence[Node], hosts: str, log: t.Any = None, **given: t.Any) -> list[Node]:
    """Change some facts about the nodes of these hosts."""
    return change(nodes, hosts.split(), lambda node: replace(node, log=node.log | (log or {}), **given))


EMPTY = {"end": 0, "epoch_number": None, "database": "", "history": "unknown"}
FOREIGN = {"database": "invoices"}
DOWN: dict[str, t.Any] = {"runs": False, "state": "", "leader": ""}
SETTLED = [replace(node, is_to_vote=node.host in OLD) for node in HEALTHY]  # no role is to change
NEW_SITE = TWO_SITES[3:]
ONLY_MARKED = [stop(promoted(host, end=500, epoch=1)) for host in NEW]
UNDEPLOYED = stop(make("es7", log=EMPTY, file_votes=None, size=0))
CUT_OFF = [*HEALTHY[:3], *ORPHANS]

ALLOWED: dict[str, tuple[list[Node], steps.Request]] = {
    "the leader's database is unknown": (vary(HEALTHY, "es2", {"database": ""}), ask()),
    "an old node sees the new leader": (vary(TWO_SITES, "es1", leader="es4"), ask()),
    "old nodes return as replicas while a voter is absent": (TWO_SITES[:5], ask(absent_voters=["es6"])),
    "an old node fills the one free place": (vary(TWO_SITES[:5], "es1", is_to_vote=True), ask()),
    "an old site returns to an archive": (vary(TWO_SITES, "es4", uses_archive=True), ask()),
    "a replica with an archive is given up": (vary(ORPHANS, "es6", uses_archive=True), ask(lost=OLD, given_up=["es6"])),
    "an abandoned failover has archived nothing": (
        [*SETTLED[:3], *vary(ONLY_MARKED, "es4 es5 es6", is_to_vote=False, uses_archive=True)],
        ask(),
    ),
    "an archive without lost hosts": (vary(STOPPED, "es4", uses_archive=True, is_held=True), ask()),
    "an archive after the promotion": (vary(ONLY_MARKED, "es4", uses_archive=True), AFTER_A_LOSS),
    "a node with the promoted log and an archive is given up": (
        vary(NEW_SITE, "es6", uses_archive=True, **DOWN),
        ask(given_up=["es6"]),
    ),
    "a planned voter is given up beside a replica": ([*ORPHANS, orphan("es7")], ask(lost=OLD, given_up=["es6"])),
    "a new replica": ([*HEALTHY, UNDEPLOYED], ask()),
    "an empty replica is to vote": (vary(HEALTHY, "es6", EMPTY), ask()),
    "a planned voter has a log but no files": (vary(HEALTHY, "es6", file_votes=None, **DOWN), ask()),
    "a new voter joins a failover": (
        [STOPPED[0], *ORPHANS[:2], replace(UNDEPLOYED, is_to_vote=True)],
        ask(lost=OLD[1:]),
    ),
    "the voters are given up": (STOPPED, ask(given_up=OLD)),
    "a voter that is given up has its new files": (
        vary(STOPPED, "es1", file_votes=False, is_held=True),
        ask(given_up=OLD),
    ),
    "a killed run has taken a vote away": (vary(STOPPED, "es1", file_votes=False, is_held=True), ask()),
    "one voter is lost": (STOPPED[1:], ask(lost=["es1"])),
    "the voters have lost their disks": (vary(STOPPED, "es1 es2", EMPTY), ask()),
    "a cluster of one grows": ([promoted("es4", size=1), stop(make("es5", log=EMPTY, size=1))], ask()),
    "one of five voters is lost": (vary(vary(ORPHANS, "es4 es5", size=5), "es4", is_held=True), ask(size=5, lost=OLD)),
    "all logs are corrupt": (vary(vary(ORPHANS, "es4 es5", CORRUPT), "es6", EMPTY), AFTER_A_LOSS),
    "all voters are there despite an unknown node": (HEALTHY, ask(absent_voters=["es9"])),
    "a replica catches up": (vary(HEALTHY, "es6", state="CatchingUp"), ask()),
    "a replica is cut off and no role changes": (vary(SETTLED, "es6", state="ReadOnlyLeaderless"), ask()),
}


@pytest.mark.parametrize("case", ALLOWED)
def test_a_safe_run_is_not_refused(case: str) -> None:
    nodes, request = ALLOWED[case]
    assert refusals.find_refusal(divide(nodes, request.given_up), request) is None


# The nodes, the request, and a pattern for the refusal with its hint and its remedies.
REFUSED: dict[str, tuple[list[Node], steps.Request, str]] = {
    "a foreign replica has the longest log": (
        [orphan("es7", end=900, log=FOREIGN), *ORPHANS],
        AFTER_A_LOSS,
        "^es7 has another.*start_empty=es7 ",
    ),
    "a foreign planned voter has the longest log": (
        vary(HEALTHY, "es4", {**FOREIGN, "end": 900}),
        ask(),
        "^es4 has another.*start_empty=es4 ",
    ),
    "the best log does not name its database": (
        vary(vary(ORPHANS, "es4", {"database": ""}), "es6", FOREIGN),
        AFTER_A_LOSS,
        "^es6 has another",
    ),
    "a follower is given up with another node": (
        vary(HEALTHY, "es6", **DOWN),
        ask(given_up=["es1", "es6"]),
        "names es1, which.*start_empty=es6`",
    ),
    "only one node of an abandoned failover archives": (
        vary(OLDER_INVENTORY, "es5", uses_archive=True),
        ask(given_up=NEW),
        "cannot be abandoned",
    ),
    "the only current planned voter is empty": (
        [*change(OLDER_INVENTORY[1:], NEW, stop), replace(UNDEPLOYED, is_to_vote=True)],
        ask(),
        "votes to es2, es3, which",
    ),
    "an old node would be a fourth voter": (
        vary(vary(TWO_SITES, "es1", is_to_vote=True), "es6", is_to_vote=False),
        ask(),
        "votes to es1, which",
    ),
    "an old node and a replica want one place": (
        vary(vary(vary(TWO_SITES, "es1", is_to_vote=True), "es5", is_to_vote=False), "es6", file_votes=False, **DOWN),
        ask(),
        "votes to es1, which.*A colleague.*only to es4, es5, and",
    ),
    "a new node would be a fourth voter": (
        [*HEALTHY[:5], replace(UNDEPLOYED, is_to_vote=True)],
        ask(),
        r"votes to es7, .* log of es4\. (?!.*start_empty)",
    ),
    "the voters are back before the promotion has led": (
        [*HEALTHY[:3], *ONLY_MARKED[:2], replace(UNDEPLOYED, is_to_vote=True)],
        ask(),
        "The voters are back.*start_empty=",
    ),
    "the voters are back, and the first marked log is half aside": (
        [*HEALTHY[:3], *vary(ONLY_MARKED, "es4", {**EMPTY, "is_half_aside": True})],
        ask(),
        "The voters are back.*start_empty=",
    ),
    "no fence is set under a leader": (
        vary(vary(TWO_SITES[:5], "es1", is_to_vote=True), "es5", file_votes=False),
        ask(lost=["es6"], absent_voters=["es6"]),
        "gives a vote to es1, and es6 may return",
    ),
    "a second leader has no gossip": (
        vary(HEALTHY, "es3", state="Leader", leader=""),
        ask(),
        "on es3 leads.*all hosts of both sites",
    ),
    "the leader is called lost": (HEALTHY[3:], AFTER_A_LOSS, "on es2 leads.*is not lost"),
    "the leader is given up": (HEALTHY, ask(given_up=["es2"]), "on es2 leads.*To move without a loss: [^=]*$"),
    "a new node does not know the size": ([*ORPHANS, UNDEPLOYED], ask(lost=["es1"]), "a cluster of 3 voters"),
    "no present node is to vote": (
        [stop(orphan("es4", is_to_vote=False), is_held=True), UNDEPLOYED],
        AFTER_A_LOSS,
        "^es4 has a better log",
    ),
    "a planned voter is given up beside a replica with the best log": (
        [*ORPHANS, orphan("es7", end=600)],
        ask(lost=OLD, given_up=["es6"]),
        "^es7 has a better log",
    ),
    "a lost voter is replaced": (
        HEALTHY[1:],
        ask(lost=["es1"], absent_voters=["es1"]),
        "behind a fence.*--limit es2,es3`",
    ),
    "an unknown voter is replaced": (HEALTHY[1:], ask(absent_voters=["es1"]), "es1 may return(?!.*fence)"),
    "the replicas are cut off": (
        [*CUT_OFF, make("es7")],
        ask(),
        r"give up the site of the voters \(discards.*lost=es1,es2,es3 ",
    ),
    "a swap with a cut-off replica leaves the first voter": (
        vary(vary(CUT_OFF, "es1", is_to_vote=True), "es6", is_to_vote=False),
        ask(),
        "only while all nodes follow",
    ),
    "a voter with the best log is cut off too": (
        vary(CUT_OFF, "es1", {"end": 600}, state=""),
        ask(),
        "es1 is silent(?!.*give up)",
    ),
    "a voter is cut off too": (vary(CUT_OFF, "es1", state=""), ask(), "es1 is silent(?!.*give up)"),
}


@pytest.mark.parametrize("case", REFUSED)
def test_a_refusal_names_the_right_nodes_and_the_way_out(case: str) -> None:
    nodes, request, pattern = REFUSED[case]
    refusal = refusals.find_refusal(divide(nodes, request.given_up), request)
    assert refusal
    assert re.search(pattern, ". ".join([refusal.text, refusal.hint, *map(str, refusal.remedies)]))


def test_a_node_that_still_lists_a_former_leader_may_be_given_up() -> None:
    assert decide(vary(SETTLED, "es6", leader="es1"), ask(given_up=["es6"]))[0]["starts"] == ["es6"]


def test_a_play_needs_neither_lost_hosts_nor_hosts_without_nodes() -> None:
    hosts = {"es1": {"nodes": [{}]}, "es4": {"nodes": [{}]}, "backups": {"nodes": []}}
    plan: t.Any = {"version": "26.1.0", "lost": ["es1"], "hosts": hosts}
    assert refusals.check_request(plan, ask(given_up=["es4"]), ["es4"]) is None
    assert refusals.check_request(plan, ask(given_up=["es1"]), ["es4"])


@pytest.mark.parametrize(("nodes", "stopped"), [(ORPHANS, "all nodes"), (TWO_SITES, "the nodes of es1, es2, es3")])
def test_the_operator_is_told_which_nodes_will_stop(nodes: list[Node], stopped: str) -> None:
    question = refusals.require_confirmation(divide(nodes, ()), ask())
    assert question
    assert f"stops {stopped}, and" in question.text


@pytest.mark.parametrize(
    ("nodes", "size", "is_needed"),
    [
        pytest.param([promoted("es4", size=1)], 1, False, id="a cluster of one stays one"),
        pytest.param(change(SETTLED, OLD, stop), 3, False, id="the voters are only stopped"),
        pytest.param(STOPPED[:3], 3, False, id="no node gets a vote"),
        pytest.param(vary(change(NEW_SITE, NEW, stop), "es4", is_held=True), 3, True, id="killed with a hold"),
        pytest.param(ONLY_MARKED, 3, True, id="killed after the marks"),
    ],
)
def test_all_nodes_stop_only_for_a_failover(nodes: list[Node], size: int, is_needed: bool) -> None:
    assert steps.needs_full_stop(divide(nodes, ()), ask(size=size)) == is_needed


@pytest.mark.parametrize(
    ("nodes", "left"),
    [
        pytest.param(vary(ORPHANS, "es4 es5", CORRUPT), ["es5"], id="the majority needs one"),
        pytest.param(vary(SETTLED, "es6", CORRUPT), [], id="it runs"),
        pytest.param(vary([*HEALTHY, make("es7")], "es6", CORRUPT, **DOWN), [], id="a swap needs it"),
        pytest.param(
            vary([make("es8", end=600), *HEALTHY, make("es7", end=400)], "es6", CORRUPT, **DOWN),
            [],
            id="a swap of others needs it",
        ),
    ],
)
def test_only_corrupt_nodes_that_are_not_needed_stay_stopped(nodes: list[Node], left: list[str]) -> None:
    assert [node.host for node in steps.list_left_stopped(divide(nodes, ()), ask())] == left


def test_a_replica_does_not_count_for_the_first_majority() -> None:
    nodes = [*vary(ORPHANS, "es5 es6", {"end": 400}), orphan("es7")]
    assert [step["starts"] for step in decide(nodes, AFTER_A_LOSS)] == [["es4"], ["es5"], ["es7", "es6"]]


def test_an_emptied_node_is_preferred_to_a_corrupt_one_for_the_first_majority() -> None:
    found = decide(vary(ORPHANS, "es5 es6", CORRUPT), replace(AFTER_A_LOSS, given_up=["es6"]))
    assert [step["starts"] for step in found] == [["es4"], ["es6"]]


def test_an_empty_replica_does_not_begin_the_history_again() -> None:
    assert steps.plan_fork(divide([*ONLY_MARKED, UNDEPLOYED], ()), NOW) is None


def test_a_failover_that_keeps_one_voter_marks_all_logs_and_outbids_all_epochs() -> None:
    nodes = [stop(make("es1", epoch=5000)), *vary(ORPHANS, "es4", file_votes=True), UNDEPLOYED]
    fork = steps.plan_fork(divide(nodes, ["es1"]), NOW)
    assert fork
    assert (fork["proposal"], fork["hosts"]) == (6000, list(NEW))


def test_no_node_is_rewound_without_a_log_to_follow() -> None:
    assert steps.list_rewound(divide([make("es1", log={"is_half_aside": True})], ()), ask()) == []


@pytest.mark.parametrize(
    ("nodes", "order"),
    [
        pytest.param(
            vary(HEALTHY, "es4", **DOWN), "wait es1 es4 es3 es5 es2 es6", id="a stopped replica needs a place"
        ),
        pytest.param([*HEALTHY, UNDEPLOYED], "es7 es1 es4 es3 es5 es2 es6", id="a start is also the wait"),
        pytest.param(vary(SETTLED[1:], "es4", is_to_vote=True), "wait es4", id="only a promotion is left"),
        pytest.param(vary(SETTLED, "es1", is_to_vote=False), "wait es1", id="only a demotion is left"),
        pytest.param([*HEALTHY, make("es7", file_votes=True)], "wait es7 es1 es4 es3 es5 es2 es6", id="a stray vote"),
        pytest.param(
            vary(HEALTHY[:5], "es3", is_to_vote=True, file_votes=False),
            "wait es3 es1 es4 es2 es5",
            id="a voter restarts while the quorum can spare it",
        ),
    ],
)
def test_the_order_of_swaps(nodes: list[Node], order: str) -> None:
    found = decide(nodes, ask())
    assert " ".join(",".join(step["starts"]) or "wait" for step in found) == order
    assert set(found[0]["follow"]) == {*found[0]["starts"], *(node.host for node in nodes if node.runs)}


@pytest.mark.parametrize("host", NEW)
def test_a_failover_is_not_done_while_any_planned_voter_lacks_its_role(host: str) -> None:
    nodes = vary(vary(ORPHANS, "es4 es5 es6", file_votes=True), host, file_votes=False)
    assert steps.plan_fork(divide(nodes, ()), NOW)


@pytest.mark.parametrize("host", NEW)
def test_a_swap_that_has_begun_does_not_fill_the_place_of_an_absent_voter(host: str) -> None:
    nodes = vary([HEALTHY[1], *HEALTHY[3:]], host, file_votes=True)
    refusal = refusals.find_refusal(divide(nodes, ()), ask(absent_voters=["es1"]))
    assert refusal
    assert "es1 may return as a voter" in refusal.text


@pytest.mark.parametrize("archives", [(False, False), (True, False), (False, True)])
def test_a_node_uses_an_archive_if_any_of_its_deployed_configurations_does(archives: tuple[bool, bool]) -> None:
    node = {"name": "database", "role": "voting", "is_ours": True, "cluster_size": 3, "running": False}
    plan: t.Any = {"hosts": {"es1": {"nodes": [node]}}}
    looks: t.Any = {"es1": {"nodes": [node], "deployed": {"nodes": [{**node, "archive": it} for it in archives]}}}
    (found,) = describe_nodes(plan, looks, {"es1": make("es1").log}, ClusterView([], 3))
    assert found.uses_archive == (True in archives)
