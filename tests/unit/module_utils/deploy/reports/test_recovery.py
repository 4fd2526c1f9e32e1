# SPDX-License-Identifier: GPL-3.0-or-later
"""Without quorum: nothing is started where an acknowledged write could be lost, and else the highest position first."""

from __future__ import annotations

import base64
import copy
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.recovery import (
    check_new_nodes,
    plan_recovery,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import check_empty_nodes

HOSTS = ("a", "b", "c")
PLAN = {
    "cluster_name": "cluster1",
    "cluster_size": 3,
    "hosts": {host: {"nodes": [{"name": "database", "role": "voting"}]} for host in HOSTS},
}


def gossip(*running, quorum=False):
    members = [{"name": f"{host}/database", "state": "Unknown", "answers": host in running} for host in HOSTS]
    return {"has_quorum": quorum, "cluster_size": 3, "members": members}


def checkpoints(**machines):
    def number(value):
        return base64.b64encode(value.to_bytes(8, "little", signed=True)).decode()

    return {
        host: {"database": dict(zip(("epoch.chk", "writer.chk", "truncate.chk"), map(number, value or ())))}
        for host, value in machines.items()
    }


def text(answer):
    return "\n".join(answer.lines)


@pytest.mark.parametrize(
    ("machines", "order", "last"),
    [
        ({"a": (10, 500), "b": (10, 700), "c": (10, 600)}, ["b", "c", "a"], []),
        ({"a": (10, 900), "b": (20, 700), "c": (20, 600)}, ["b", "c", "a"], []),  # a later epoch counts more than bytes
        ({"b": (10, 500), "c": (10, 700)}, ["c", "b"], []),
        ({"a": (10, 900, 400), "b": (10, 500, -1), "c": (10, 700)}, ["c", "b", "a"], []),  # a has to truncate
        ({"a": (800, 900, 400), "b": (10, 500), "c": (10, 700)}, ["c", "b", "a"], []),
        ({"a": (10, 900, 0), "b": (10, 500), "c": (10, 700)}, ["c", "b"], ["a"]),
        ({"a": None, "b": (10, 500), "c": (10, 700)}, ["c", "b"], ["a"]),
        ({"a": (-1, 0), "b": (10, 500), "c": (10, 700)}, ["c", "b"], ["a"]),
    ],
)
def test_the_order(machines, order, last):
    answer = plan_recovery(gossip(), PLAN, checkpoints(**machines))
    assert (answer.order, answer.last, answer.problems) == (order, last, ())


def test_a_replica_comes_last_and_its_data_are_no_part_of_a_majority():
    replica = {"nodes": [{"name": "database", "role": "read_only"}]}
    plan = {**PLAN, "hosts": {**PLAN["hosts"], "r": replica}}
    answer = plan_recovery(gossip(), plan, checkpoints(a=(10, 500), b=(10, 700), r=(10, 900)))
    assert (answer.order, answer.last) == (["b", "a"], ["r"])
    assert plan_recovery(gossip(), plan, checkpoints(a=(10, 500), r=(10, 900))).problems


@pytest.mark.parametrize(
    ("machines", "words"),
    [
        ({"c": (10, 700)}, "a/database (host unreachable), b/database (host unreachable)"),
        ({"a": None, "b": (-1, 0), "c": (10, 700)}, "a/database (no data), b/database (no data)"),
        ({"a": None, "c": (10, 700)}, "b/database (host unreachable), a/database (no data)"),
        ({}, "0 of 3 nodes have data"),
    ],
)
def test_refused(machines, words):
    answer = plan_recovery(gossip(), PLAN, checkpoints(**machines))
    assert (answer.order, answer.last) == ((), ())
    (problem,) = answer.problems
    assert words in problem["text"]
    assert "nothing was started" in problem["text"]


@pytest.mark.parametrize(
    ("machines", "way"),
    [
        (
            {"a": None, "b": None, "c": (10, 700)},
            "site -e quorum_until=quorum -e new_cluster=cluster1 --limit c,a`, then `ansible-playbook",
        ),
        ({"c": (10, 700)}, "--limit c,a`"),
        ({"b": None, "c": (10, 700)}, "--limit c,b`"),  # the machine that is there
        ({"a": None, "b": None, "c": None}, "To start a new cluster (discards all events that no backup has)"),
        ({"a": None, "b": None}, "site --limit a,b`, then `ansible-playbook eventstore.cluster.restore"),
    ],
)
def test_the_way_on_never_leaves_out_a_node_that_has_data(machines, way):
    (problem,) = plan_recovery(gossip(), PLAN, checkpoints(**machines)).problems
    assert way in problem["hint"]
    assert ("backup_name=latest" in problem["hint"]) == (set(machines.values()) == {None})


def test_replicas_that_the_inventory_makes_voters_are_not_said_to_have_every_write():
    files = checkpoints(a=(10, 500), b=(10, 700), c=(10, 700))
    leaderless = gossip("a")
    leaderless["members"][0]["state"] = "ReadOnlyLeaderless"
    for answer in (plan_recovery(gossip(), PLAN, files, ["a/database"]), plan_recovery(leaderless, PLAN, files)):
        assert answer.order == ()
        assert "every acknowledged write" not in text(answer)
        assert "a/database, which ran as read-only replicas" in answer.problems[0]["text"]


def test_no_new_cluster_is_advised_beside_a_replica_with_data():
    plan = {**PLAN, "hosts": {**PLAN["hosts"], "r": {"nodes": [{"name": "database", "role": "read_only"}]}}}
    answer = plan_recovery(gossip(), plan, checkpoints(a=None, b=None, c=None, r=(10, 900)))
    assert "r/database: does not answer, epoch at 10, log up to 900; a replica" in text(answer)
    assert "new cluster" not in answer.problems[0]["hint"]


@pytest.mark.parametrize("voters", [{}, {"a": None, "b": None, "c": None}, {"a": (10, 500)}])
def test_a_replica_that_has_more_than_the_voters_left_is_promoted_and_no_backup_restored(voters):
    plan = {**PLAN, "hosts": {**PLAN["hosts"], "r": {"nodes": [{"name": "database", "role": "read_only"}]}}}
    (problem,) = plan_recovery(gossip(), plan, checkpoints(**voters, r=(10, 900))).problems
    assert "promote -e lost=a,b,c -e stop_cluster=cluster1" in problem["hint"]
    assert "first exchange the roles in the inventory, so that eventstore_role is voting on r" in problem["hint"]
    assert "backup" not in problem["hint"]
    assert "promote" not in str(
        plan_recovery(gossip(), {**plan, "quorum_size": 2}, checkpoints(a=(10, 900), r=(10, 900)))
    )


def test_replicas_that_the_inventory_makes_voters_are_promoted_without_the_silent_machines():
    files, replicas = checkpoints(a=(10, 500), b=(10, 700), c=(10, 700)), [f"{host}/database" for host in HOSTS]
    plan = {**PLAN, "hosts": {**PLAN["hosts"], "old": {"nodes": [{"name": "database", "role": "read_only"}]}}}
    (problem,) = plan_recovery(gossip(), plan, files, replicas).problems
    assert problem["remedies"][0]["commands"][0]["variables"] == {"lost": "old", "stop_cluster": "cluster1"}
    assert "exchange" not in problem["hint"]
    assert "put their hosts back" in plan_recovery(gossip(), PLAN, files, replicas).problems[0]["hint"]


def test_it_explains():
    answer = plan_recovery(gossip("a"), PLAN, checkpoints(a=(10, 500), b=(10, 700)))
    assert "2 of 3 nodes must be in sync" in text(answer)
    assert "a/database: Unknown, epoch at 10, log up to 500, 200 bytes less than b/database" in text(answer)
    assert "c/database: MISSING" in text(answer)


def test_nodes_that_run_and_do_not_find_each_other():
    answer = plan_recovery(gossip("a", "b"), PLAN, checkpoints(a=(10, 500), b=(10, 700)))
    assert "run and do not find each other" in text(answer)


def test_a_cluster_with_quorum_is_left_alone():
    answer = plan_recovery(gossip("a", "b", quorum=True), PLAN, checkpoints(a=(10, 500), b=None))
    assert (answer.order, answer.problems) == ((), ())
    assert "nothing to recover" in text(answer)


def test_a_cluster_whose_logs_stand_still_is_not_started():
    answer = plan_recovery({**gossip("a", "b", "c"), "is_stalled": True}, PLAN, checkpoints(a=(10, 500), b=(10, 500)))
    assert (answer.order, answer.problems) == ((), ())
    assert "has a leader, but logs stand still" in text(answer)


def test_a_larger_cluster_size_of_the_nodes_wins():
    answer = plan_recovery({**gossip(), "cluster_size": 5}, PLAN, checkpoints(a=(10, 500), b=(10, 700)))
    assert answer.problems


def test_a_checkpoint_that_is_cut_short_is_no_data():
    files = {"database": {"writer.chk": base64.b64encode(b"\1\2").decode()}}
    answer = plan_recovery(gossip(), PLAN, {"a": files, **checkpoints(b=(10, 500), c=(10, 700))})
    assert answer.last == ["a"]


@pytest.mark.parametrize(
    ("has_data", "words"),
    [
        ({"a": False, "b": False, "c": False}, ()),  # the first start
        ({"a": False, "b": False, "c": True}, ("c has data", "start the nodes that have data")),
        ({"a": False, "b": True, "c": None}, ("b has data; whether c has data is not known", "cluster.recover`")),
        ({"a": False, "b": False, "c": None}, ("whether c has data is not known", "without `--limit`")),
        ({}, ("no other node is known",)),
    ],
)
def test_a_node_without_data_does_not_outvote_others(has_data, words):
    problem = check_empty_nodes(["a"], has_data, "cluster1")
    assert bool(problem) == bool(words)
    for word in words:
        assert word in f"{problem.text}. {problem.hint}"
    assert not words or "-e new_cluster=cluster1" in problem.hint


def looks(**machines):
    """Of each machine that was looked at, whether its node has data, and runs."""
    return {
        host: {"nodes": [{"name": "database", "has_data": has_data, "running": runs}]}
        for host, (has_data, runs) in machines.items()
    }


OFF, NEW, UP = (True, False), (False, False), (True, True)


@pytest.mark.parametrize(
    ("machines", "quorum", "refused"),
    [
        ({"a": NEW, "b": NEW, "c": NEW}, False, False),
        ({"a": NEW, "b": NEW}, False, True),  # c is out of reach, or left out
        ({"a": NEW, "b": UP}, False, True),  # c may be the newest
        ({"a": NEW, "b": UP, "c": OFF}, False, False),  # the two elect first
        ({"a": NEW, "b": NEW, "c": OFF}, False, True),
        ({"a": NEW, "b": NEW, "c": (None, False)}, False, True),  # its disk is away
        ({"a": NEW}, True, False),
        ({"a": OFF, "b": UP}, False, False),  # none is new
    ],
)
def test_new_nodes_of_a_plan(machines, quorum, refused):
    plan = {**PLAN, "quorum_size": 2}
    problem = check_new_nodes(gossip(quorum=quorum), plan, looks(**machines))
    assert bool(problem) == refused


@pytest.mark.parametrize("is_typed", [False, True])
@pytest.mark.parametrize(("second", "limit"), [(NEW, ["c", "a"]), ((False, True), ["c", "b"])])
def test_two_empty_nodes_never_start_together_beside_the_last_one_with_data(is_typed, second, limit):
    """The operator forgets the --limit of the command that recover has named."""
    seen = looks(a=NEW, b=second, c=OFF)
    problem = check_new_nodes(gossip(), {**PLAN, "quorum_size": 2}, seen, is_typed=is_typed)
    assert problem
    commands = [command.facts() for remedy in problem.remedies for command in remedy.commands]
    assert [command["limit"] for command in commands if "new_cluster" in command["variables"]] == [limit]


@pytest.mark.parametrize("machines", [{"a": NEW, "c": OFF}, {"a": NEW, "b": NEW}, {"a": NEW, "b": NEW, "c": NEW}])
def test_new_cluster_starts_nodes_that_cannot_elect_without_the_data_that_are_there(machines):
    plan = {**PLAN, "quorum_size": 2}
    assert check_new_nodes(gossip(), plan, looks(**machines), is_typed=True) is None


def test_a_majority_of_new_machines_is_led_to_the_restore():
    (problem,) = plan_recovery(gossip(), PLAN, checkpoints(a=None, b=None)).problems
    site, restore = problem["remedies"][0]["commands"]
    assert (site["limit"], site["variables"]) == (["a", "b"], {})
    assert (restore["playbook"], restore["variables"]["lost"]) == ("restore", "c")
    assert "remedies" not in plan_recovery(gossip(), PLAN, checkpoints(a=None)).problems[0]


def test_a_new_cluster_beside_a_node_with_data_says_that_it_can_discard_those_too():
    problem = check_empty_nodes(["a", "b"], {"c": True}, "cluster1")
    assert "those of c, if the empty nodes elect" in problem.remedies[-1].discards


@pytest.mark.parametrize(("third", "order"), [((10, 500), ["b", "c"]), (None, ["b", "a"])])
def test_a_corrupt_node_is_started_only_if_the_majority_needs_it(third, order):
    found = checkpoints(a=(10, 700), b=(10, 600), c=third)
    answer = plan_recovery(gossip(), PLAN, found, corrupt={"a/database": ["chunk-000000.000000 is torn"]})
    assert answer.order == order
    assert "repair --limit a" in text(answer)


def test_a_corrupt_node_in_start_empty_is_started_when_the_others_have_quorum() -> None:
    found = checkpoints(a=(10, 700), b=(10, 600), c=(10, 600))
    answer = plan_recovery(gossip(), PLAN, found, corrupt={"a/database": ["it is torn"]}, given_up=["a"])
    assert (answer.order, answer.last, answer.corrupt) == (["b", "c"], ["a"], [])


def plan_with(**roles: list[str]) -> t.Any:
    """Return PLAN with more hosts, or with other nodes on its hosts."""
    plan: t.Any = copy.deepcopy(PLAN)
    for host, of_nodes in roles.items():
        plan["hosts"][host] = {
            "nodes": [{"name": name, "role": role} for name, role in zip(("database", "second"), of_nodes)]
        }
    return {**plan, "quorum_size": 2}


@pytest.mark.parametrize("is_typed", [False, True])
def test_removing_the_last_data_is_offered_only_after_new_cluster_was_typed(is_typed: bool) -> None:
    problem = check_new_nodes(gossip(), plan_with(), looks(a=NEW, b=NEW, c=OFF), is_typed=is_typed)
    assert problem
    advice = str(problem.facts())
    assert ("database_remove_data" in advice, "cluster.recover" in advice) == (is_typed, not is_typed)


def test_new_cluster_starts_empty_voters_without_an_unreachable_replica() -> None:
    plan, seen = plan_with(r=["read_only"]), looks(a=NEW, b=NEW, c=NEW)
    assert check_new_nodes(gossip(), plan, seen)
    assert check_new_nodes(gossip(), plan, seen, is_typed=True) is None


def test_stopped_nodes_are_not_said_to_run() -> None:
    answer = plan_recovery(gossip("a"), plan_with(), checkpoints(a=(10, 500), b=(10, 700)))
    assert "do not find each other" not in text(answer)


@pytest.mark.parametrize(
    ("machines", "is_advised"),
    [
        ({"a": (10, 500), "r": (10, 400), "s": (10, 600)}, True),
        ({"a": (10, 500), "b": (10, 700), "r": (10, 600)}, False),
        ({"a": (10, 500), "b": (800, 900, 700), "r": (10, 600)}, False),
        ({"r": None}, False),
    ],
)
def test_a_promotion_is_advised_only_if_the_best_replica_beats_every_voter(machines: t.Any, is_advised: bool) -> None:
    plan = plan_with(d=["voting"], e=["voting"], r=["read_only"], s=["read_only"])
    plan.update(cluster_size=5, quorum_size=3)
    (problem,) = plan_recovery(gossip(), plan, checkpoints(**machines)).problems
    assert ("cluster.promote" in problem["hint"]) == is_advised


def test_the_voters_that_are_left_are_to_be_stopped_before_a_promotion() -> None:
    plan = plan_with(r=["read_only"])
    assert "stop the nodes on a" in str(plan_recovery(gossip(), plan, checkpoints(a=(10, 500), r=(10, 900))))
    assert "stop the nodes" not in str(plan_recovery(gossip(), plan, checkpoints(r=(10, 900))))


def test_no_start_is_advised_if_the_empty_nodes_of_one_host_are_a_majority() -> None:
    plan = plan_with(b=["voting", "voting"], c=[])
    (problem,) = plan_recovery(gossip(), plan, checkpoints(a=(10, 500))).problems
    assert "remedies" not in problem


@pytest.mark.parametrize(("size", "is_refused"), [(3, True), (5, False)])
def test_new_cluster_does_not_let_the_empty_nodes_of_one_host_outvote_the_data(size: int, is_refused: bool) -> None:
    plan = plan_with(a=["voting"] * (size // 2), b=["voting"] * 2, c=["voting"] * (size == 5))
    plan.update(cluster_size=size, quorum_size=size // 2 + 1)
    seen = looks(a=OFF, b=NEW)
    for host in "b" if size == 3 else "ab":
        seen[host]["nodes"].append({**seen[host]["nodes"][0], "name": "second"})
    problem = check_new_nodes(gossip(), plan, seen, is_typed=True)
    assert bool(problem) == is_refused
    assert not problem or "restore a backup" in problem.hint


@pytest.mark.parametrize(("cut", "first"), [(400, "c"), (401, "a")])
def test_an_epoch_that_begins_where_the_log_is_cut_does_not_count(cut: int, first: str) -> None:
    found = checkpoints(a=(400, 900, cut), b=(10, 500), c=(10, 700))
    assert plan_recovery(gossip(), PLAN, found).order[0] == first


def test_new_cluster_is_not_refused_if_it_starts_no_empty_node() -> None:
    seen = looks(a=OFF, b=NEW, c=NEW)
    for host in "bc":
        seen[host]["nodes"][0]["running"] = True
    assert check_new_nodes(gossip(), plan_with(), seen, is_typed=True) is None


def test_new_cluster_does_not_let_empty_nodes_elect_the_shorter_of_two_logs() -> None:
    plan = {**plan_with(d=["voting"], e=["voting"]), "cluster_size": 5, "quorum_size": 3}
    assert check_new_nodes(gossip(), plan, looks(a=OFF, b=OFF, c=NEW, d=NEW), is_typed=True)


@pytest.mark.parametrize(
    ("logs", "longest"),
    [
        ({"a": (400, 900, 400), "r": (10, 100)}, ""),
        ({"a": (400, 900, 399), "r": (10, 399)}, ""),
        ({"a": (400, 900, 399), "r": (10, 400)}, "r"),
        ({"a": (10, 100), "r": (400, 900, 399), "s": (10, 200)}, "r"),
        ({"a": (10, 100), "r": (10, 200), "s": (400, 900, 399)}, "s"),
        ({"a": (0, 900), "r": (10, 200)}, "r"),
    ],
)
def test_a_log_that_loses_its_last_epoch_is_compared_by_length(logs: dict[str, tuple[int, ...]], longest: str) -> None:
    (problem,) = plan_recovery(gossip(), plan_with(r=["read_only"], s=["read_only"]), checkpoints(**logs)).problems
    assert (f"{longest}/database has the longest log" if longest else "replicate from a/database") in problem["hint"]


def advise(*, is_typed: bool, **hosts: str) -> str:
    """Each letter is a node: D has data, e is empty, and r is empty and runs."""
    seen = {
        host: {
            "nodes": [
                {"name": f"n{number}", "role": "voting", "has_data": state == "D", "running": state == "r"}
                for number, state in enumerate(states)
            ]
        }
        for host, states in hosts.items()
    }
    plan = {**PLAN, "hosts": seen, "quorum_size": len("".join(hosts.values())) // 2 + 1}
    return check_new_nodes(gossip(), plan, seen, is_typed=is_typed).hint


@pytest.mark.parametrize("is_typed", [False, True])
def test_the_advice_keeps_the_data_whenever_some_hosts_are_just_a_majority(is_typed: bool) -> None:
    assert "--limit a,c`" in advise(a="DD", b="ee", c="e", is_typed=is_typed)
    hint = advise(a="D", b="ee", is_typed=is_typed)
    assert "save a copy of the data directory of a/n0" in hint
    assert hint.index("cluster.recover") < hint.index("cluster.remove")
    assert "new_cluster" not in hint


@pytest.mark.parametrize(
    ("hosts", "stopped", "started"),
    [
        ("DD rr e", "b", "a,c"),
        ("De r", "b", "a"),
        ("D D r r e", "d", "a,b,c"),
        ("D e er r", "d", "a,c"),
    ],
)
def test_empty_nodes_outside_the_advised_majority_are_stopped_first(hosts: str, stopped: str, started: str) -> None:
    hint = advise(**dict(zip("abcde", hosts.split())), is_typed=True)
    stop = f"cluster.stop -e stop_cluster=cluster1 --limit {stopped}`"
    assert hint.index(stop) < hint.index(f"new_cluster=cluster1 --limit {started}`")


def test_no_second_empty_node_is_allowed_to_start_by_itself() -> None:
    plan = plan_with()
    plan["hosts"]["b"]["nodes"][0]["config"] = "/etc/database.yaml"
    found = plan_recovery(gossip(), plan, checkpoints(a=(10, 500), b=None, c=None), emptied=["b/database"])
    assert "--limit a,c`" in found.problems[0]["hint"]
    assert "`rm " not in found.problems[0]["hint"]


@pytest.mark.parametrize("first", [(10, 500), None])
def test_the_data_of_a_node_that_runs_on_an_unreachable_host_are_not_given_up(first: tuple[int, int] | None) -> None:
    (problem,) = plan_recovery(gossip("c"), PLAN, checkpoints(a=first, b=None)).problems
    assert "connection to c" in problem["hint"]
    assert "new_cluster" not in problem["hint"]


def test_no_second_empty_node_is_started_beside_one_that_runs() -> None:
    (problem,) = plan_recovery(gossip("c"), PLAN, checkpoints(a=(10, 500), b=None, c=None)).problems
    assert "--limit a,c`" in problem["hint"]
    assert "cluster.stop" not in problem["hint"]


@pytest.mark.parametrize("is_typed", [False, True])
def test_a_node_that_runs_outside_of_the_play_counts_as_a_vote(is_typed: bool) -> None:
    problem = check_new_nodes(gossip("c"), plan_with(), looks(a=OFF, b=NEW), is_typed=is_typed)
    assert problem
    assert "with c/database (running, but not checked), so that a/database could lose events" in problem.text
    assert "new_cluster" not in problem.hint


def test_a_node_outside_of_the_play_is_no_obstacle_if_it_cannot_outvote_the_data() -> None:
    five = {**plan_with(d=["voting"], e=["voting"]), "cluster_size": 5, "quorum_size": 3}
    for plan in (five, plan_with(c=["read_only"], d=["voting"])):
        assert check_new_nodes(gossip("c"), plan, looks(a=OFF, b=NEW), is_typed=True) is None


def test_new_hosts_are_deployed_before_the_restore() -> None:
    (problem,) = plan_recovery(gossip(), PLAN, checkpoints(a=None, b=None, c=None)).problems
    assert [command["playbook"] for command in problem["remedies"][0]["commands"]] == ["site", "restore"]
