# SPDX-License-Identifier: GPL-3.0-or-later
"""status names a change that only some machines have, with the commands that finish and abandon it."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.half_done import (
    add_half_done_changes,
    report_unfinished_scaling,
)
from tests.support.advice import read_advice

VARIABLES = {"eventstore_version": "24.10.14", "eventstore_tls": "insecure", "eventstore_cluster_name": "orders"}


def find(*nodes: t.Mapping[str, t.Any], leaving: int = 0, problems: t.Sequence[t.Any] = ()) -> dict[str, list[str]]:
    """Map each code to its commands. ``nodes``: what differs in the node of es1, es2 and es3."""
    numbers = range(1, 4 + leaving)
    made = plan(
        {f"es{n}": {**VARIABLES, "eventstore_int_ip": f"10.0.0.{n}", "eventstore_leaving": n > 3} for n in numbers}
    )
    looks = {}
    for number, given in enumerate(nodes, start=1):
        usual = {"name": "database", "is_ours": True, "running": True, "version": "24.10.14", "cluster_size": 3}
        node = {**usual, "address": f"10.0.0.{number}:2113", **given}
        looks[f"es{number}"] = {"nodes": [node], "deployed": {"nodes": [node]}}
    found = add_half_done_changes({"members": [], "master": None, "problems": problems}, made, looks)
    commands = {problem["code"]: [advice.commands[0] for advice in read_advice(problem["hint"])] for problem in found}
    assert len(commands) == len(found)
    return {code: [" ".join([each.playbook, *each.arguments]) for each in named] for code, named in commands.items()}


FOREIGN = {"is_ours": False}


@pytest.mark.parametrize("nodes", [({}, {}, {}), (FOREIGN,) * 3, ({}, {}, {**FOREIGN, "address": "10.0.0.3:2213"})])
def test_a_whole_cluster_has_no_half_done_change(nodes: t.Any) -> None:
    assert find(*nodes) == {}


def test_an_upgrade_is_seen_also_in_a_stopped_node_and_is_named_once() -> None:
    of_gossip = {"code": "versions-differ", "text": "", "hint": ""}
    assert find({}, {}, {"version": "24.10.4", "running": False}, problems=[of_gossip]) == {
        "versions-differ": [
            "rolling_upgrade -e upgrade_accept=24.10.14",
            "rolling_upgrade -e eventstore_version=24.10.4 -e upgrade_abandon=24.10.14",
        ]
    }


def test_a_take_over() -> None:
    assert find({}, FOREIGN, FOREIGN) == {"take-over-unfinished": ["take_over", "take_over -e take_over_back=orders"]}


def test_a_shrink() -> None:
    found = find({}, {"cluster_size": 5}, {}, leaving=2)
    assert found == {"scale-unfinished": ["scale", "scale -e eventstore_leaving=false"]}


def test_a_shrink_to_one_node() -> None:
    nodes = {"es1/database": {"running": True, "cluster_size": 3}}
    (problem,) = report_unfinished_scaling(nodes, is_shrinking=True, planned=1)
    assert problem.code == "scale-unfinished"
    assert not list(report_unfinished_scaling({"es1/database": {"running": True, "cluster_size": 1}}, planned=1))


def test_a_cluster_that_still_needs_its_leaving_hosts_is_sent_to_scale() -> None:
    made = plan({"es1": {**VARIABLES, "eventstore_int_ip": "10.0.0.1"}})
    (found,) = add_half_done_changes({"members": [], "master": None, "problems": []}, made, {}, ["es2/database"])
    assert (found["code"], "needs es2/database" in found["text"]) == ("scale-unfinished", True)
