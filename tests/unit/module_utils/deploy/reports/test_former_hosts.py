# SPDX-License-Identifier: GPL-3.0-or-later
"""Which former hosts are asked, and which of their answers mislead clients. The former host is at 10.0.0.9."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.report import is_healthy_with
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import former_hosts
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import REFUSED, cluster_of, judge, ok
from tests.doubles.gossip.clusters import IN_SYNC, ask, make_plan

OLD = "10.0.0.9"
FENCE = {"number": 1, "time": "", "against": {"es9": [OLD]}, "former_ports": [2213]}
PROMOTION = "promotion-17@20270101T000000Z"
BANNED = {"es1": {"deployed": {"nodes": [], "shut_out": [OLD]}}}
FENCED = {"es1": {"deployed": {"nodes": [], "fence": FENCE}}}
LEAVING: t.Any = [{"host": "es9", "address": f"{OLD}:2113"}]
CUT_OFF = {OLD: "Unknown", "10.0.0.2": "Manager seed dead", "10.0.0.3": "Manager seed dead"}
OWN_LEADER = {OLD: "Leader", "10.0.0.2": "Follower dead"}
HEALTHY = judge(*ask(*IN_SYNC))


def report(looks: t.Any, words: dict[str, str] | None, *, leaves: bool = False, gossip: t.Any = HEALTHY) -> t.Any:
    plan = make_plan()
    if leaves:
        plan["hosts"]["es9"] = {"leaving": True, "nodes": []}
    hosts = former_hosts.list_former_hosts(plan, looks, LEAVING if leaves else [])
    answer = ok(picture.modern_body(OLD, words)) if words else REFUSED
    views = [view.read(target, answer, None) for target in former_hosts.list_targets(hosts)]
    return former_hosts.report(plan, looks, gossip, hosts, views)


@pytest.mark.parametrize(
    ("looks", "leaving", "asked"),
    [
        ({}, [], []),
        (BANNED, [], [(OLD, f"{OLD}:2113")]),
        (BANNED, LEAVING, [("es9", f"{OLD}:2113")]),
        (FENCED, LEAVING, [("es9", f"{OLD}:2113"), ("es9", f"{OLD}:2213")]),
        ({"es1": {"deployed": {"nodes": [], "shut_out": ["10.0.0.2"]}}}, [], []),
    ],
)
def test_each_address_outside_the_plan_is_asked_once(looks: t.Any, leaving: t.Any, asked: object) -> None:
    targets = former_hosts.list_targets(former_hosts.list_former_hosts(make_plan(), looks, leaving))
    assert [(target.host, str(target.address)) for target in targets] == asked


@pytest.mark.parametrize(
    ("words", "said"), [(CUT_OFF, "no leader"), ({OLD: "Unknown"}, "no leader"), (OWN_LEADER, "another leader")]
)
def test_a_banned_node_that_answers_is_unhealthy(words: dict[str, str], said: str) -> None:
    (problem,) = report(BANNED, words)
    assert (problem.code, problem.where, is_healthy_with([problem.code])) == ("former-host-runs", OLD, False)
    assert said in problem.text
    assert "esdb://10.0.0.1:2113,10.0.0.2:2113,10.0.0.3:2113?" in problem.hint


@pytest.mark.parametrize("looks", [BANNED, FENCED])
@pytest.mark.parametrize("words", [None, {OLD: "Leader"}, {OLD: "Follower", "10.0.7.1": "Leader"}])
def test_silence_and_the_node_of_another_cluster_are_no_problem(looks: t.Any, words: t.Any) -> None:
    assert report(looks, words) == []


def test_a_host_that_leaves_is_a_problem_only_apart_from_a_working_cluster() -> None:
    assert report({}, {**cluster_of(*IN_SYNC), OLD: "Follower"}, leaves=True) == []
    assert report({}, OWN_LEADER, leaves=True, gossip={**HEALTHY, "has_quorum": False}) == []
    assert [problem.where for problem in report({}, {OLD: "Leader"}, leaves=True)] == ["es9"]


@pytest.mark.parametrize("leaves", [True, False], ids=["leaving", "not in the inventory"])
def test_the_old_site_is_found_without_ssh(leaves: bool) -> None:
    (problem,) = report(FENCED, OWN_LEADER, leaves=leaves)
    assert problem.code == "old-site-runs"
    assert "es9 is its leader" in problem.text


def test_the_old_site_is_reported_once() -> None:
    assert report(FENCED, OWN_LEADER, gossip={**HEALTHY, "problems": [{"code": "old-site-runs"}]}) == []


@pytest.mark.parametrize(
    ("history", "is_running", "codes"),
    [("original", True, ["old-site-runs"]), ("original", False, []), (PROMOTION, True, []), ("", True, [])],
)
def test_the_old_site_is_found_behind_a_closed_port(history: str, is_running: bool, codes: list[str]) -> None:
    looks = {
        "es1": {"nodes": [{"name": "database", "history": PROMOTION}]},
        "es9": {"leaving_nodes": [{"name": "database", "history": history, "running": is_running}]},
    }
    assert [problem.code for problem in report(looks, None, leaves=True)] == codes
