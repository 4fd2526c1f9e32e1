# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook promote, from each state in which a run can be killed, and each reason to refuse it."""

from __future__ import annotations

import itertools
import re
import typing as t
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.database import lineage
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import read_time
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover import refusals, steps
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.nodes import (
    FailoverNode,
    describe_nodes,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.failover.sites import divide, list_returned

OLD, NEW = ("es1", "es2", "es3"), ("es4", "es5", "es6")
PROMOTED = "promotion-500@20261218T140500Z"
NOW = read_time("2026-12-18T15:00Z") or 0


def make(host: str, *, end: int = 500, epoch: int = 1, log: t.Any = None, **given: t.Any) -> FailoverNode:
    """Make a node of a healthy cluster that es2 leads, whose inventory has the roles exchanged."""
    facts: t.Any = {
        "end": end,
        "size": end,
        "epoch": epoch * 100,
        "epoch_number": epoch,
        "proposal": -1,
        "database": "orders" if end else "",
        "history": "original" if end else "unknown",
        "kept": {"epochs": {f"id{epoch}": epoch * 100}},
        "aside": "",
        "is_half_aside": False,
        **(log or {}),
    }
    state = "Leader" if host == "es2" else "Follower" if host in OLD else "ReadOnlyReplica"
    usual = {"file_votes": host in OLD, "size": 3, "runs": True, "state": state, "leader": "es2"}
    return FailoverNode(host, log=facts, **{"is_to_vote": host in NEW, **usual, **given})


def orphan(host: str, **given: t.Any) -> FailoverNode:
    return make(host, **{"state": "ReadOnlyLeaderless", "leader": "", **given})


def stop(node: FailoverNode, **given: t.Any) -> FailoverNode:
    return replace(node, runs=False, state="", leader="", **given)


def promoted(host: str, **given: t.Any) -> FailoverNode:
    usual = {"state": "Leader" if host == "es4" else "Follower", "leader": "es4", "file_votes": True, "end": 900}
    return make(host, **{"epoch": 7, "log": {"history": PROMOTED}, **usual, **given})


def ask(**given: t.Any) -> steps.Request:
    return steps.Request(**{"cluster": "orders", "size": 3, **given})


HEALTHY = [make(host) for host in (*OLD, *NEW)]
ORPHANS = [orphan(host) for host in NEW]
TWO_SITES = [*(make(host, end=2000, epoch=9) for host in OLD), *map(promoted, NEW)]
CORRUPT = {"corruption": ["chunk-000000.000000 is torn"], "free_bytes": 10**6}
AFTER_A_LOSS = ask(lost=OLD, absent_voters=OLD)


def decide(nodes: t.Sequence[FailoverNode], request: steps.Request) -> list[steps.Step]:
    sites = divide(nodes, request.given_up)
    assert refusals.find_refusal(sites, request) is None
    return (steps.plan_first_election if steps.needs_full_stop(sites, request) else steps.plan_swaps)(sites, request)


def change(
    nodes: t.Sequence[FailoverNode], hosts: t.Container[str], how: t.Callable[[FailoverNode], FailoverNode]
) -> list[FailoverNode]:
    return [how(node) if node.host in hosts else node for node in nodes]


def list_states(nodes: list[FailoverNode]) -> t.Iterator[list[FailoverNode]]:
    """Do a planned move, and yield the cluster after each task."""
    for step in decide(nodes, ask()):
        if any(node.is_leader and node.host in step["stops"] for node in nodes):
            heir = next(node.host for node in nodes if node.is_to_vote and node.process_votes)
            nodes = [replace(node, leader=heir, state="Follower" if node.is_leader else node.state) for node in nodes]
            nodes = change(nodes, [heir], lambda node: replace(node, state="Leader"))
            yield nodes
        leader = next(node.host for node in nodes if node.is_leader)
        yield (nodes := change(nodes, step["stops"], stop))
        yield (nodes := change(nodes, step["starts"], lambda node: replace(node, file_votes=node.is_to_vote)))
        for host in step["starts"]:
            state = "Follower" if step["follow"][host] else "ReadOnlyReplica"
            nodes = [
                replace(node, runs=True, leader=leader, state=state) if node.host == host else node for node in nodes
            ]
        yield nodes


def test_one_voter_and_one_replica_swap_at_a_time_and_the_leader_is_last() -> None:
    assert [step["stops"] for step in decide(HEALTHY, ask())] == [
        [],
        *([f"es{number}"] for number in (1, 4, 3, 5, 2, 6)),
    ]


def test_a_move_that_is_killed_after_any_task_goes_on_and_never_has_a_fourth_voter() -> None:
    killed = list(list_states(HEALTHY))
    assert len(killed) == 22
    for start in killed:
        states = [start, *list_states(start)]
        assert all(sum(node.votes for node in nodes) <= 3 for nodes in states)
        assert all(sum(node.process_votes for node in nodes) >= 2 for nodes in states)
        assert all(node.runs and node.has_its_role for node in states[-1])
        assert decide(states[-1], ask()) == []


def test_a_move_that_is_killed_is_abandoned_with_the_roles_set_back() -> None:
    for start in list_states(HEALTHY):
        back = [replace(node, is_to_vote=node.host in OLD) for node in start]
        states = [back, *list_states(back)]
        assert all(2 <= sum(node.process_votes for node in nodes) <= 3 for nodes in states)
        assert [node.host for node in states[-1] if node.process_votes] == list(OLD)


def test_files_that_site_has_written_under_running_nodes_are_taken_over() -> None:
    written = change(HEALTHY, ["es1", "es4"], lambda node: replace(node, file_votes=node.is_to_vote))
    assert [step["stops"] for step in decide(written, ask())][1:3] == [["es1"], ["es4"]]


@pytest.mark.parametrize("logs", list(itertools.permutations([(1, 900), (2, 300), (2, 400)])))
def test_the_best_log_starts_first_with_one_other_and_the_third_waits_for_a_leader(logs: t.Any) -> None:
    nodes = [orphan(host, epoch=epoch, end=end) for host, (epoch, end) in zip(NEW, logs)]
    best, other, last = (NEW[logs.index(log)] for log in ((2, 400), (2, 300), (1, 900)))
    found = [(step["starts"], list(step["follow"])) for step in decide(nodes, AFTER_A_LOSS)]
    assert found == [([best], []), ([other], [best, other]), ([last], [best, other, last])]


def test_of_five_voters_three_start_before_the_election() -> None:
    nodes = [orphan(f"es{number}", is_to_vote=True, size=3, end=number) for number in range(4, 9)]
    found = decide(nodes, replace(AFTER_A_LOSS, size=5))
    assert [step["starts"] for step in found] == [["es8"], ["es7", "es6"], ["es5", "es4"]]


def test_one_replica_becomes_a_cluster_of_one_and_later_takes_the_others_back() -> None:
    (step,) = decide(ORPHANS[:1], replace(AFTER_A_LOSS, size=1))
    assert step["follow"] == {"es4": True}
    nodes = [*change(TWO_SITES[:3], OLD[:2], lambda node: replace(node, is_to_vote=True)), promoted("es4", size=1)]
    assert [step["starts"] for step in decide(nodes, ask())] == [["es4"], ["es1"], ["es2", "es3"]]


def test_logs_that_cannot_be_read_are_ranked_by_their_checkpoints() -> None:
    nodes = [orphan(host, epoch=epoch, log={"epoch_number": None, "kept": None}) for host, epoch in zip(NEW, (1, 3, 2))]
    assert decide(nodes, AFTER_A_LOSS)[0]["starts"] == ["es5"]


def test_the_new_history_begins_at_the_best_log_and_its_epochs_far_above_all() -> None:
    nodes = [orphan("es4", end=400), orphan("es5", log={"proposal": 17}), orphan("es6", end=300)]
    assert steps.plan_fork(divide(nodes, ()), NOW) == {
        "history": "promotion-500@20261218T150000Z",
        "proposal": 1017,
        "hosts": ["es5", "es4", "es6"],
    }


def test_a_history_is_later_than_the_former_one_whatever_the_clock_says() -> None:
    assert lineage.name_promotion(7, 0, [0, lineage.History.parse(PROMOTED).began]) == "promotion-7@20261218T140501Z"
    assert [lineage.History.parse(name).promoted_at for name in (PROMOTED, "night@20261218T140500Z")] == [500, None]


def test_a_run_that_was_killed_between_two_marks_still_lets_the_best_log_lead() -> None:
    marked = stop(orphan("es4", end=400, log={"history": PROMOTED}), is_held=True)
    nodes = [marked, stop(orphan("es5"), is_held=True), stop(orphan("es6", end=300), is_held=True)]
    assert [step["starts"] for step in decide(nodes, AFTER_A_LOSS)] == [["es5"], ["es4"], ["es6"]]


def test_a_run_that_was_killed_after_the_election_only_starts_the_third() -> None:
    nodes = [promoted("es4"), promoted("es5"), stop(promoted("es6", end=400, epoch=1), is_held=True)]
    assert [(step["stops"], step["starts"]) for step in decide(nodes, AFTER_A_LOSS)] == [([], ["es6"])]
    assert decide(TWO_SITES[3:], AFTER_A_LOSS) == []


def test_marked_logs_and_unmarked_ones_get_one_history_before_they_meet() -> None:
    marked = [stop(promoted(host, end=500, epoch=1, is_to_vote=False), is_held=True) for host in NEW]
    fork = steps.plan_fork(divide([*(stop(make(host, is_to_vote=True)) for host in OLD), *marked], ()), NOW)
    assert fork
    assert fork["hosts"] == [*OLD, *NEW]


def test_a_stopped_new_site_is_started_beside_a_running_old_one_which_no_other_playbook_does() -> None:
    nodes = change(TWO_SITES, NEW, stop)
    assert [step["starts"] for step in decide(nodes, ask())] == [["es4"], ["es5"], ["es6", *OLD]]
    assert steps.plan_fork(divide(nodes, ()), NOW) is None


def test_a_history_that_has_events_is_not_begun_again() -> None:
    nodes = [stop(promoted("es4")), stop(promoted("es5")), stop(promoted("es6", end=400, epoch=1), is_held=True)]
    assert steps.needs_full_stop(divide(nodes, ()), AFTER_A_LOSS)
    assert steps.plan_fork(divide(nodes, ()), NOW) is None


@pytest.mark.parametrize(
    "old",
    [
        make("es1", end=2000, epoch=9),
        make("es1", end=400),
        make("es1", end=2000, epoch=9, log={"history": "unknown"}),
        make("es1", end=2000, log={"history": "night@20261201T000000Z"}),
        stop(make("es1", end=0, log={"is_half_aside": True})),
        stop(make("es1", end=0, log={"aside": "before-restore-20261218T160000Z"}), is_held=True),
    ],
)
def test_a_node_from_before_the_promotion_returns_however_good_its_log_looks(old: FailoverNode) -> None:
    sites = divide([old, *TWO_SITES[3:]], ())
    assert sites.returning == [old]
    assert [(step["stops"], step["starts"]) for step in steps.plan_swaps(sites, ask())] == [([], ["es1"])]


def test_a_node_that_has_copied_the_new_history_without_its_mark_stays() -> None:
    copied = promoted("es6", log={"history": "unknown"})
    assert divide([promoted("es4"), copied], ()).returning == []


@pytest.mark.parametrize(
    ("time", "former", "is_told"),
    [("19T0000", "original", True), ("17T0000", "original", False), ("19T0000", PROMOTED, False)],
)
def test_later_runs_tell_of_the_old_data_of_a_return_and_of_no_others(time: str, former: str, is_told: bool) -> None:
    node = promoted(
        "es5", log={"history": PROMOTED, "aside": f"before-restore-202612{time}00Z", "aside_history": former}
    )
    assert list_returned(divide([promoted("es4"), node], ())) == [node] * is_told


def test_a_promotion_that_never_led_gives_way_to_the_old_site() -> None:
    marked = [stop(promoted(host, end=500, epoch=1, is_to_vote=False), is_held=True) for host in NEW]
    sites = divide([*(make(host, is_to_vote=True) for host in OLD), *marked], ())
    assert (sites.returning, refusals.find_refusal(sites, ask())) == (marked, None)


OLDER_INVENTORY = [replace(node, is_to_vote=node.host in OLD) for node in TWO_SITES]
STOPPED = [stop(node) for node in HEALTHY]
# Condition -> the nodes, the request, and the code with which only that condition refuses them.
REFUSED: dict[str, tuple[list[FailoverNode], steps.Request, str]] = {
    "_check_log_exists": ([orphan(host, end=0) for host in NEW], AFTER_A_LOSS, "promote-no-log"),
    "_check_one_database": ([*ORPHANS[:2], orphan("es6", log={"database": "b"})], AFTER_A_LOSS, "two-databases"),
    "_check_start_empty_spares_followers": (HEALTHY, ask(given_up=["es1"]), "promote-leader-alive"),
    "_check_old_site_gets_no_vote": (OLDER_INVENTORY, ask(), "promote-old-site"),
    "_check_old_node_replaces_no_absent_voter": (
        [replace(TWO_SITES[0], is_to_vote=True), *TWO_SITES[3:5]],
        ask(lost=["es6"], absent_voters=["es6"]),
        "promote-leader-alive",
    ),
    "_check_no_other_leader": ([*ORPHANS[:2], make("es6")], AFTER_A_LOSS, "promote-leader-alive"),
    "_check_inventory_has_all_voters": (ORPHANS, ask(lost=OLD[:2]), "promote-voters-unknown"),
    "_check_running_nodes_answer": ([*ORPHANS[:2], orphan("es6", state="")], AFTER_A_LOSS, "not-healthy"),
    "_check_failover_is_needed": (STOPPED, ask(), "promote-no-leader"),
    "_check_lost_have_no_vote": (ORPHANS, replace(AFTER_A_LOSS, size=5), "cluster-size-changes"),
    "_check_abandoned_history_not_archived": (
        [replace(node, uses_archive=True) for node in OLDER_INVENTORY],
        ask(given_up=NEW),
        "promote-archive",
    ),
    "_check_archive_is_closed": (
        [orphan(host, uses_archive=True) for host in NEW],
        AFTER_A_LOSS,
        "promote-archive",
    ),
    "_check_best_log_is_intact": (
        [orphan("es4", end=600, log=CORRUPT), *ORPHANS[1:]],
        AFTER_A_LOSS,
        "promote-better-log",
    ),
    "_check_best_log_votes": ([*ORPHANS, stop(make("es3", end=501))], ask(lost=OLD[:2]), "promote-better-log"),
    "_check_leader_exists": ([orphan(host, is_to_vote=False) for host in NEW], ask(), "promote-no-leader"),
    "_check_size_unchanged": (HEALTHY[:4], ask(size=1), "cluster-size-changes"),
    "_check_no_absent_voter_replaced": (HEALTHY[1:], ask(lost=["es1"], absent_voters=["es1"]), "promote-leader-alive"),
    "_check_all_nodes_follow": ([*HEALTHY[:3], *ORPHANS], ask(), "not-healthy"),
}
LISTS = ("CONDITIONS", "WITHOUT_A_LEADER", "UNDER_A_LEADER")


@pytest.mark.parametrize("name", [each.__name__ for listed in LISTS for each in getattr(refusals, listed)])
def test_each_condition_has_a_case_that_no_other_refuses(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    nodes, request, code = REFUSED[name]
    sites = divide(nodes, request.given_up)
    refusal = refusals.find_refusal(sites, request)
    assert refusal
    assert refusal.code == code
    for listed in LISTS:
        monkeypatch.setattr(refusals, listed, [each for each in getattr(refusals, listed) if each.__name__ != name])
    if name != "_check_leader_exists":  # the later ones need it
        assert refusals.find_refusal(sites, request) is None


def test_an_archive_is_safe_only_by_the_word_of_the_operator() -> None:
    nodes = [orphan(host, uses_archive=True) for host in NEW]
    assert decide(nodes, replace(AFTER_A_LOSS, typed={"archive_closed": "orders"}))


@pytest.mark.parametrize("is_stopped", [False, True])
def test_an_older_inventory_gets_the_new_site_put_aside_only_by_naming_it(is_stopped: bool) -> None:
    nodes = change(OLDER_INVENTORY, NEW, lambda node: stop(node, is_held=True)) if is_stopped else OLDER_INVENTORY
    refusal = refusals.find_refusal(divide(nodes, ()), ask(typed={"stop_cluster": "orders"}))
    assert refusal
    assert "since 2026-12-18T14:05:00Z" in refusal.text
    assert [bool(remedy.discards) for remedy in refusal.remedies] == [False, True]
    assert "-e start_empty=es4,es5,es6" in str(refusal.remedies[1])
    assert [step["starts"] for step in decide(nodes, ask(given_up=NEW))] == [list(NEW)]


@pytest.mark.parametrize(("nodes", "is_needed"), [(HEALTHY, False), (ORPHANS, True), (TWO_SITES, True)])
def test_a_stop_without_the_check_of_the_quorum_needs_the_name(nodes: list[FailoverNode], is_needed: bool) -> None:
    assert bool(refusals.require_confirmation(divide(nodes, ()), ask())) == is_needed
    assert refusals.require_confirmation(divide(nodes, ()), ask(typed={"stop_cluster": "orders"})) is None


@pytest.mark.parametrize(
    ("variables", "given", "hosts", "code"),
    [
        ({"eventstore_version": "5.0.11"}, {}, OLD, "promote-unsupported"),
        (
            {"eventstore_nodes": [{"name": "a"}, {"name": "b", "node_port": 2114, "replication_port": 1114}]},
            {},
            OLD,
            "promote-unsupported",
        ),
        ({}, {"typed": {"stop_cluster": "ordres"}}, OLD, "promote-unconfirmed"),
        ({}, {"given_up": ["es9"]}, OLD, "lost-unknown"),
        ({}, {}, OLD[1:], "promote-limited"),
        ({}, {}, OLD, None),
    ],
)
def test_a_slip_is_refused_before_any_node_is_asked(variables: t.Any, given: t.Any, hosts: t.Any, code: str) -> None:
    usual = {"eventstore_version": "26.1.0", "eventstore_discovery": "seeds", **variables}
    made = plan({host: {**usual, "eventstore_int_ip": f"10.0.0.{host[2:]}"} for host in OLD})
    refusal = refusals.check_request(made, ask(**given), hosts)
    assert (refusal and refusal.code) == code


def test_a_corrupt_node_keeps_its_data_and_stays_stopped_also_in_a_second_run() -> None:
    nodes = [orphan("es4", log=CORRUPT), orphan("es5"), orphan("es6", end=400)]
    assert [list(step["follow"]) for step in decide(nodes, AFTER_A_LOSS)] == [[], ["es5", "es6"]]
    assert not divide(nodes, ()).returning
    nodes = [promoted("es4"), promoted("es5"), stop(promoted("es6", log={**CORRUPT, "history": PROMOTED}))]
    assert decide(nodes, AFTER_A_LOSS) == []


def test_a_corrupt_node_is_started_if_the_majority_needs_it() -> None:
    nodes = [orphan("es4", log=CORRUPT), orphan("es5", log=CORRUPT), orphan("es6")]
    assert [step["starts"] for step in decide(nodes, AFTER_A_LOSS)] == [["es6"], ["es4"]]


@pytest.mark.parametrize(
    ("third", "asked", "code"),
    [
        (make("es6", log=CORRUPT), AFTER_A_LOSS, "promote-leader-alive"),
        (orphan("es6", log=CORRUPT), ask(lost=OLD[:2]), "promote-voters-unknown"),
        (orphan("es6"), ask(lost=OLD[:2], given_up=["es6"]), "promote-voters-unknown"),
    ],
)
def test_an_unusable_replica_disables_no_safety_check(third: FailoverNode, asked: steps.Request, code: str) -> None:
    refusal = refusals.find_refusal(divide([*ORPHANS[:2], third], asked.given_up), asked)
    assert (refusal and refusal.code) == code


def test_lost_voters_count_as_fenced_only_if_the_run_sets_a_fence() -> None:
    nodes, asked = [orphan(host, file_votes=True) for host in NEW], replace(AFTER_A_LOSS, given_up=["es6"])
    sites = divide(nodes, asked.given_up)
    assert steps.plan_fork(sites, NOW) is None
    assert refusals.find_refusal(sites, asked)


def test_a_corrupt_log_with_more_events_is_given_up_only_on_request() -> None:
    nodes = [orphan("es4", end=600, log=CORRUPT), *ORPHANS[1:]]
    assert not divide(nodes, ()).returning
    assert decide(nodes, replace(AFTER_A_LOSS, given_up=["es4"]))[0]["starts"] == ["es5"]


# ----------------------------------------------------------------------------------------------------------------------
# Where each refusal of promote begins and ends, what it advises, and the steps for clusters in unusual states.


def vary(nodes: t.Sequence[FailoverNode], hosts: str, log: t.Any = None, **given: t.Any) -> list[FailoverNode]:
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

ALLOWED: dict[str, tuple[list[FailoverNode], steps.Request]] = {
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
REFUSED_SITUATIONS: dict[str, tuple[list[FailoverNode], steps.Request, str]] = {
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


@pytest.mark.parametrize("case", REFUSED_SITUATIONS)
def test_a_refusal_names_the_right_nodes_and_the_way_out(case: str) -> None:
    nodes, request, pattern = REFUSED_SITUATIONS[case]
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
def test_the_operator_is_told_which_nodes_will_stop(nodes: list[FailoverNode], stopped: str) -> None:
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
def test_all_nodes_stop_only_for_a_failover(nodes: list[FailoverNode], size: int, is_needed: bool) -> None:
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
def test_only_corrupt_nodes_that_are_not_needed_stay_stopped(nodes: list[FailoverNode], left: list[str]) -> None:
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
def test_the_order_of_swaps(nodes: list[FailoverNode], order: str) -> None:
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
