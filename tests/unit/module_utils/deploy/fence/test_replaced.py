# SPDX-License-Identifier: GPL-3.0-or-later
"""Which addresses the nodes shut out, and which ones the check before a stop leaves out."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import all_machines
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence import replaced
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import machine_problems
from tests.doubles.sites import FIRST, look_at, plan_sites


def make_host(number: int, *, leaving: bool = False) -> dict[str, object]:
    return {
        "int_ip": f"10.0.0.{number}",
        "ext_ip": f"10.1.0.{number}",
        "nodes": [],
        "manager": None,
        "leaving": leaving,
    }


PLAN: t.Any = {"hosts": {"es1": make_host(1), "es2": make_host(2), "es3": make_host(3, leaving=True)}}


@pytest.mark.parametrize(
    ("lost", "earlier", "expected"),
    [
        pytest.param([], [], set(), id="a host that leaves in order has no service"),
        pytest.param(["10.0.0.9"], [], {"10.0.0.9"}, id="by address"),
        pytest.param(["es3"], [], {"10.0.0.3", "10.1.0.3"}, id="by name"),
        pytest.param(["es2", "10.0.0.1"], [], set(), id="the inventory has it"),
        pytest.param(["old.example.org", "127.0.0.1"], [], set(), id="a DNS name, or this host"),
        pytest.param([], ["10.0.0.8", "10.0.0.2"], {"10.0.0.8"}, id="as another host does"),
    ],
)
def test_what_is_shut_out(lost: list[str], earlier: list[str], expected: set[str]) -> None:
    record = {"ban_changes": dict.fromkeys(earlier, 1), "nodes": [], "managers": []}
    looks: t.Any = {"es1": {"deployed": record}, "es2": {"unreachable": True}}
    assert set(replaced.list_wanted(replaced.plan_change(PLAN, looks, lost))) == expected


def test_leaving_and_lost_hosts_are_gone() -> None:
    assert replaced.list_gone_addresses({**PLAN, "lost": ["es2"]}) == ["10.0.0.2", "10.1.0.2", "10.0.0.3", "10.1.0.3"]


@pytest.mark.parametrize(("denied", "is_refused"), [("10.0.0.2", False), ("10.0.0.9", True)])
def test_a_host_at_a_denied_address_need_not_reach_the_nodes_before_the_run(denied: str, is_refused: bool) -> None:
    looks: t.Any = {
        "es1": {"problems": [], "deployed": {"shut_out": [denied]}},
        "es2": {"problems": [], "unreached_peers": [{"code": "peer-unreachable", "host": "es1"}]},
    }
    assert bool(all_machines._collect_problems(PLAN, looks, is_upgrade=False)) is is_refused


def test_gossip_may_know_a_host_that_leaves_only_by_what_it_advertises() -> None:
    plan: t.Any = {"hosts": {"es3": {**make_host(3, leaving=True), "advertise_host": "es3.example.org"}}}
    assert "es3.example.org" in replaced.list_gone_addresses(plan)


@pytest.mark.parametrize("playbook", ["site", "start"])
@pytest.mark.parametrize(
    ("shut_out", "is_alive", "is_refused"),
    [
        pytest.param("10.0.0.3", True, True, id="an outdated inventory"),
        pytest.param("10.0.0.3", False, False, id="its successor is dead"),
        pytest.param("10.0.0.8", True, False, id="the ban stays"),
    ],
)
def test_a_replaced_voter_is_not_admitted_beside_its_successor(
    playbook: str, shut_out: str, is_alive: bool, is_refused: bool
) -> None:
    plan = plan_sites(FIRST)
    looks = look_at(plan, FIRST)
    looks["es1"]["deployed"].update(shut_out=[shut_out], ban_changes={shut_out: 1})
    successor = {"name": "", "host": "", "internal": "10.0.0.9:2113", "address": "10.0.0.9:2113", "es_version": ""}
    successor |= {"asked": False, "answers": False, "is_alive": is_alive, "state": "Follower", "kind": "database"}
    gossip = {"members": [successor], "managers": [], "problems": [], "has_quorum": True, "master": None}
    found = machine_problems.find_machine_problems(
        gossip, plan, looks, playbook=playbook, only_version=playbook == "start"
    )
    texts = [problem["text"] for problem in found if problem["code"] == "surplus-node"]
    assert ["es3" in text and "10.0.0.9" in text for text in texts] == [True] * is_refused


def test_a_host_on_all_addresses_is_admitted_by_its_name() -> None:
    named = {"int_ip": "0.0.0.0", "ext_ip": "0.0.0.0", "advertise_host": "es4.example.org"}
    plan: t.Any = {"hosts": {"es4": {**make_host(4), **named}}}
    assert replaced.plan_change(plan, {}, ["10.0.0.4"]) == {
        "changes": {"10.0.0.4": 1},
        "admit": ["es4.example.org"],
        "ports": [],
    }


@pytest.mark.parametrize("has_data", [False, True])
def test_a_host_on_all_addresses_need_not_reach_the_nodes_if_it_is_new(has_data: bool) -> None:
    plan: t.Any = {"hosts": {"es2": {**make_host(2), "int_ip": "0.0.0.0", "ext_ip": "0.0.0.0"}}}
    unreached = [{"code": "peer-unreachable", "host": "es1"}]
    looks: t.Any = {
        "es1": {"problems": [], "deployed": {"shut_out": ["10.0.0.2"]}},
        "es2": {"problems": [], "unreached_peers": unreached, "nodes": [{"has_data": has_data}]},
    }
    assert bool(all_machines._collect_problems(plan, looks, is_upgrade=False)) is has_data
