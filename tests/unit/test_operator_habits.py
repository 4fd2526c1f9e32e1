# SPDX-License-Identifier: GPL-3.0-or-later
"""What operators ordinarily do with Ansible: dynamic and INI inventories, become for all, and --limit."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files.wanted import desire
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks.preflight import report_missing_yaml
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.drift import find_drift
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.overview import format_node_counts
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.refusals import (
    Asked,
    find_upgrade_refusal,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import access
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import mismatches, settings
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import check_empty_nodes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Action, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.planning import fit_to_playbook
from tests.unit.module_utils.deploy.upgrade.test_refusals import RUNS, begin
from tests.unit.playbooks.yaml_tasks import TASKS
from tests.unit.plugin_utils.common.test_playbook_options import check

SEEDS = ["10.0.0.2:2113", "10.0.0.3:2113"]
OTHER_SEEDS = [(SEEDS[::-1], False), (SEEDS[:1], True), ([SEEDS[1], "10.0.0.4:2113"], True)]


def plan_hosts(numbers: str, **variables: object) -> t.Any:
    common = {"eventstore_version": "24.10.4", "eventstore_discovery": "seeds", "eventstore_tls": "insecure"}
    return plan({f"node{n}": {"eventstore_int_ip": f"10.0.0.{n}", **common, **variables} for n in numbers})


def write_config(version: str, seeds: list[str], before: str | None = None) -> str:
    options = {"ClusterSize": 3, "DiscoverViaDns": False, "GossipSeed": seeds}
    if version != "5.0.11":
        options["Insecure"] = True
    given = {"path": "/a.yaml", "kind": "database", "version": version, "options": options, "header": ""}
    defaults = {"unknown_options": "error", "exclusive": True, "environment": {}, "arguments": []}
    return desire({**given, **defaults}, before).text


@pytest.mark.parametrize(("version", "separator"), [("5.0.11", ""), ("24.10.4", ",")])
@pytest.mark.parametrize(("seeds", "differs"), OTHER_SEEDS)
def test_the_order_of_seeds_is_no_change(version: str, separator: str, seeds: list[str], differs: bool) -> None:
    before = write_config(version, SEEDS)
    assert (write_config(version, seeds, before) != before) == differs
    planned = layers.effective(option_set("database", version), file=before)
    assert bool(find_drift(planned, [{"name": "GossipSeed", "value": separator.join(seeds)}], "")) == differs


def test_the_order_of_hosts_does_not_change_the_jobs() -> None:
    stored, same, other = (settings.build_settings(plan_hosts(each), "node1", {}) for each in ("123", "321", "421"))
    assert mismatches.keep_order_of_hosts(same, stored) == stored
    assert mismatches.keep_order_of_hosts(other, stored) == other
    assert not list(mismatches.compare_settings(same, stored))


def test_no_task_becomes_root_on_the_controller() -> None:
    assert {task.vars.get("ansible_become") for task in TASKS if task.get("delegate_to") == "localhost"} == {False}


@pytest.mark.parametrize("stop_all", [False, True])
def test_a_limited_upgrade_is_not_told_to_give_up_the_other_hosts(stop_all: bool) -> None:
    said = find_upgrade_refusal(*begin(looks={"node1": RUNS}, asked=Asked(stop_all=stop_all, is_limited=True)))
    assert "node2, node3 would be left out" in said
    assert "lost=" not in said
    assert ("-e upgrade_pause=true" in said) != stop_all


@pytest.mark.parametrize("is_raised", [False, True])
@pytest.mark.parametrize("has_data", [None, True])
@pytest.mark.parametrize("limit", ["node1,node2", "node1,node2,node3"])
def test_a_limited_start_is_not_told_to_give_them_up_either(limit: str, has_data: bool | None, is_raised: bool) -> None:
    problem = check_empty_nodes(["node1/a"], {"node2/a": has_data, "node3/a": None}, "cluster1")
    assert problem
    error = ServiceError.of(problem)
    action: t.Any = Action(MagicMock(args={}, async_val=0), *(MagicMock() for _ in range(5)))
    action.act = MagicMock(side_effect=[error if is_raised else {"failed": True, **error.facts()}])
    known = {"ansible_limit": limit, "ansible_play_hosts_all": limit.split(","), "preflight_plan": plan_hosts("123")}
    try:
        result = action.run(task_vars=known)
    except TaskFailure as failure:
        result = {**failure.result, "msg": failure.text}
    may_be_lost = "node3" in limit
    assert ("new_cluster=" in result["msg"]) == may_be_lost
    assert any(remedy["discards"] for remedy in result["remedies"]) == may_be_lost
    assert may_be_lost or result["msg"].count("without `--limit`") == 1


def test_a_host_that_the_inventory_lacks_is_suspected_and_stops_no_backup() -> None:
    made = plan_hosts("12")
    (problem,) = fit_to_playbook(made, "site", ["node1"])["problems"]
    assert "missing from the inventory" in problem["hint"]
    assert fit_to_playbook(made, "backup", ["node1"])["problems"] == []
    members = [{"in_sync": is_up} for is_up in (True, True, False)]
    gossip: t.Any = {"members": members, "cluster_size": 2, "has_quorum": True, "can_lose": 0, "problems": []}
    assert format_node_counts(gossip).startswith("2 of 3 nodes in sync")


@pytest.mark.parametrize(("path", "count"), [("/data  # the big disk", 1), ("/data ; big", 1), ("/data#1", 0)])
def test_a_comment_in_a_path_is_pointed_out(path: str, count: int) -> None:
    notes = plan_hosts("123", eventstore_data_dir=path)["hosts"]["node1"]["notes"]
    assert sum("comment" in note for note in notes) == count


def test_a_variable_that_shares_a_word_with_an_option_stops_no_run() -> None:
    assert check("backup -e ci_repository=x -e clean_repository=true") == ["warning", "warning"]
    assert check("site -e nexus_repository=releases", {"eventstore_backup_repository": "/backups"}) == ["warning"]
    assert "Did you mean claim_repository?" in check("backup -e clam_repositry=orders")[0]


def test_pyyaml_is_installed_for_the_python_that_lacks_it() -> None:
    assert "'python3.12dist(pyyaml)'" in report_missing_yaml("/usr/bin/python3.12", (3, 12)).hint


@pytest.mark.parametrize(("mode", "is_closed"), [(0o750, True), (0o751, False)])
def test_a_drill_directory_of_a_strict_umask(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, mode: int, is_closed: bool
) -> None:
    def stat(path: str) -> SimpleNamespace:
        owner = 998 if path == "/" else 0
        return SimpleNamespace(st_uid=owner, st_gid=owner, st_mode=mode if path == str(tmp_path) else 0o755)

    monkeypatch.setattr(access, "os", SimpleNamespace(**{**vars(os), "stat": stat, "geteuid": lambda: 0}))
    problem = access.check_for_node(str(tmp_path), "/")
    assert bool(problem and f"chmod o+x {tmp_path}" in problem.hint) == is_closed
