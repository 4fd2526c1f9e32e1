# SPDX-License-Identifier: GPL-3.0-or-later
"""The voter es1 and the replica es4 exchange their roles: who could vote afterwards, and with which log."""

from __future__ import annotations

import types
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks import table
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import roles
from tests.unit.module_utils.deploy.deployed.test_changes import HOSTS, MODERN, change, gossip_of

NODE = {"name": "database", "is_ours": True, "starts_at_boot": True, "database": "one", "epoch": 500, "log_end": 900}
BEFORE, PLAN = change("nothing", MODERN), change("role", MODERN)
NO_LEADER = {"master": None, "has_quorum": False}


@pytest.fixture(autouse=True)
def _pending(monkeypatch: pytest.MonkeyPatch) -> None:
    """Skip the comparison of all options, which test_changes.py covers."""
    found = types.SimpleNamespace(kind=table.ROLE, host="es1", server="database", text="has another role")
    monkeypatch.setattr(roles, "find_changes", lambda _plan, _looks: [found])


def check(stopped: t.Container[str] = ("es1", "es4"), gossip: t.Any = (), **of_hosts: t.Any) -> list[Problem]:
    """Check the exchange. ``of_hosts``: how the node of a host differs; None if the host was not read."""
    looks = {}
    for host, own in {**{host: {} for host in PLAN["hosts"]}, **of_hosts}.items():
        if own is not None:
            role = "read_only" if host == "es4" else "voting"
            node = {**NODE, "role": role, "running": host not in stopped, "internal": host, **own}
            looks[host] = {"nodes": [node], "deployed": {"nodes": [node]}}
    return list(roles.check_role_changes(PLAN, looks, {**gossip_of(BEFORE, PLAN, stopped=stopped), **dict(gossip)}))


@pytest.mark.parametrize("gossip", [{"has_quorum": False}, {"master": None}, {"views": [{"masters": ["es2", "es3"]}]}])
def test_running_nodes_need_one_leader_with_quorum_even_if_their_logs_are_equal(gossip: t.Any) -> None:
    assert not check()
    assert check(gossip=gossip)


@pytest.mark.parametrize(
    "of_hosts",
    [
        pytest.param({"es3": {"role": None}}, id="a former voter is not known"),
        pytest.param({"es4": {"verification": {"faults": ["chunk-000000.000000"]}}}, id="a corrupt log"),
        pytest.param({"es2": {"verification": {"faults": ["chunk-000000.000000"]}}}, id="a corrupt log that stays"),
    ],
)
def test_equal_positions_of_stopped_nodes_are_not_enough(of_hosts: t.Any) -> None:
    assert not check(HOSTS, NO_LEADER)
    assert check(HOSTS, NO_LEADER, **of_hosts)


@pytest.mark.parametrize(
    ("node", "votes"),
    [
        ({"starts_at_boot": False}, True),
        ({"running": False}, True),
        ({"role": None}, True),
        ({"running": False, "starts_at_boot": False}, False),
        ({"role": "read_only"}, False),
    ],
)
def test_an_unplanned_node_is_a_voter_too_many_if_it_runs_or_would_after_a_boot(node: t.Any, votes: bool) -> None:
    assert bool(check(es5=node)) is votes


@pytest.mark.parametrize(
    ("state", "answers", "votes"),
    [("ReadOnlyReplica", True, False), ("ReadOnlyReplica", False, True), ("Follower", True, True)],
)
def test_a_running_node_votes_unless_it_says_itself_that_it_is_a_replica(
    state: str, answers: bool, votes: bool
) -> None:
    member = {"name": "es1/database", "internal": "es1", "state": state, "answers": answers}
    assert bool(check(["es4"], {"members": [member]})) is votes


@pytest.mark.parametrize(
    ("internal", "state", "votes"),
    [("es9", "Follower", True), ("es9", "ReadOnlyReplica", False), ("es2", "Follower", False)],
)
def test_a_voter_that_only_the_gossip_names_counts_once(internal: str, state: str, votes: bool) -> None:
    assert bool(check(gossip={"members": [{"name": internal, "internal": internal, "state": state}]})) is votes


@pytest.mark.parametrize(
    ("stopped", "es3", "advice"),
    [(HOSTS, {"log_end": 0}, ["start", "promote"]), (HOSTS, None, ["promote"]), ((), {}, ["promote"])],
)
def test_a_start_is_advised_only_if_all_nodes_are_known_to_be_stopped(
    stopped: t.Any, es3: t.Any, advice: list[str]
) -> None:
    (problem,) = check(stopped, NO_LEADER, es3=es3)
    assert [command.name for command in problem.remedies[0].commands] == advice
