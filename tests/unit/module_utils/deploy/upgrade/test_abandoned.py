# SPDX-License-Identifier: GPL-3.0-or-later
"""After a failed full stop, the old version is planned from the inventory of the new one."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import Plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import abandoned
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.plan_problems import attach_problems
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.planning import fit_to_playbook

INVENTORY = {
    "eventstore_version": "5.0.11",
    "eventstore_discovery": "seeds",
    "eventstore_tls": "insecure",
    "eventstore_archive": "/archives/20.10.6.tar.gz",
    "eventstore_archive_checksum": f"sha256:{'0' * 64}",
    "eventstore_database_options": {"EnableAtomPubOverHttp": True, "MaxMemTableSize": 5000},
}


def make_plan(**more: object) -> Plan:
    hosts = {f"es{number}": {**INVENTORY, "eventstore_int_ip": f"10.0.0.{number}", **more} for number in (1, 2, 3)}
    return attach_problems(plan(hosts))


@pytest.mark.parametrize("playbook", ["site", "start"])
def test_the_settings_and_the_package_of_the_new_version_are_left_out(playbook: str) -> None:
    made = fit_to_playbook(make_plan(), playbook, ["es1"], abandon="20.10.6")
    options, software = made["hosts"]["es1"]["nodes"][0]["options"], made["hosts"]["es1"]["software"]
    assert (made["problems"], made["cluster"]) == ([], plan_cluster())
    assert (options["MaxMemTableSize"], "EnableAtomPubOverHttp" in options, software["archive"]) == (5000, False, None)


def test_an_abandoned_rolling_upgrade_leaves_out_a_new_variable_and_keeps_the_package() -> None:
    given = make_plan(eventstore_version="22.10.5", eventstore_environment={"EVENTSTORE_TELEMETRY_OPTOUT": "true"})
    made = fit_to_playbook(given, "rolling_upgrade", ["es1"], abandon="23.10.8")
    machine = made["hosts"]["es1"]
    assert (len(given["problems"]), made["problems"], machine["nodes"][0]["environment"]) == (3, [], {})
    assert machine["software"] == given["hosts"]["es1"]["software"]


def plan_cluster() -> object:
    return {name: value for name, value in make_plan()["cluster"].items() if "problems" not in name}


@pytest.mark.parametrize(
    ("playbook", "abandon"), [("site", ""), ("site", "5.0.11"), ("rolling_upgrade", ""), ("scale", "20.10.6")]
)
def test_other_runs_still_refuse_them(playbook: str, abandon: str) -> None:
    problems = fit_to_playbook(make_plan(), playbook, ["es1"], abandon=abandon)["problems"]
    assert {problem["code"] for problem in problems} == {"unknown-variable", "unknown-option"}


def test_other_mistakes_are_still_refused() -> None:
    problems = fit_to_playbook(make_plan(eventstore_data_dri="/data"), "site", ["es1"], abandon="20.10.6")["problems"]
    assert ["eventstore_data_dri" in problem["text"] for problem in problems] == [True] * 3


@pytest.mark.parametrize(
    ("mode", "suffix", "runs", "is_removed"),
    [
        ("managers", "-database", False, True),
        ("managers", "-database", True, False),
        ("managers", "", False, False),
        ("managers", "-of-another-cluster", False, False),
        ("nodes", "-database", False, False),
    ],
)
def test_only_the_stopped_service_of_a_managed_node_is_removed(mode, suffix, runs, is_removed) -> None:
    machine, service = make_plan(eventstore_cluster_mode=mode)["hosts"]["es1"], f"es-cluster1{suffix}"
    look: t.Any = {"deployed": {"nodes": [{"service": service, "config": "/etc/database.yaml", "running": runs}]}}
    assert abandoned.list_node_services(machine, look) == ([(service, "/etc/database.yaml")] if is_removed else [])
