# SPDX-License-Identifier: GPL-3.0-or-later
"""What real nodes say of their options, against plans. Nothing may be told that is as planned."""

from __future__ import annotations

import json
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.report import is_healthy_with
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.drift import find_drift
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.starts import compute_effective_options

# The answers of nodes 23.10.6 and 24.10.4, as name and value.
REAL: dict[str, dict[str, str]] = json.loads(Path(__file__).with_name("info-options.json").read_text())


def told(version: str, options: dict[str, t.Any], running: dict[str, str]) -> dict[str, str]:
    """Option -> the text of its problem."""
    node: t.Any = {"options": options, "config": "/etc/eventstore/node.yaml", "environment": {}}
    answer = [{"name": name, "value": value} for name, value in running.items()]
    return {
        problem.text.split()[2]: problem.text
        for problem in find_drift(compute_effective_options(version, node), answer, "n1")
    }


@pytest.mark.parametrize("version", sorted(REAL))
def test_a_real_node_differs_only_in_what_it_was_given(version: str) -> None:
    given = {"Db", "Log", "StreamExistenceFilterSize"}
    if REAL[version]["Insecure"] == "False":
        given |= {"Insecure", "CertificateFile", "CertificatePrivateKeyFile", "TrustedRootCertificatesPath"}
    found = told(version, {"Insecure": True}, REAL[version])
    assert set(found) == given
    assert found["Db"] == "runs with Db /var/lib/eventstore-m, but the inventory has /var/lib/eventstore"
    as_planned = {name: REAL[version][name] for name in given} | {"Insecure": REAL[version]["Insecure"] == "true"}
    assert told(version, as_planned, REAL[version]) == {}


@pytest.mark.parametrize(
    ("planned_value", "running", "differs"),
    [
        # As 3.4.0 shows them: a list without separators, words for truth in any case.
        ({"GossipSeed": ["10.0.0.1:2112", "10.0.0.3:2112"]}, {"GossipSeed": "10.0.0.1:211210.0.0.3:2112"}, False),
        ({"GossipSeed": ["10.0.0.1:2112"]}, {"GossipSeed": "10.0.0.1:211210.0.0.3:2112"}, True),
        ({"GossipOnExt": True}, {"GossipOnExt": "True"}, False),
        ({"GossipOnExt": False}, {"GossipOnExt": "True"}, True),
        ({"ClusterSize": 5}, {"ClusterSize": "3"}, True),
        ({"CertificatePassword": "secret"}, {"CertificatePassword": ""}, False),  # which is never shown
        ({}, {"NotAnOption": "1"}, False),
    ],
)
def test_differences_of_3_x(planned_value: dict[str, t.Any], running: dict[str, str], differs: bool) -> None:
    assert bool(told("3.4.0", {"GossipIntervalMs": 1000, **planned_value}, running)) == differs


def test_the_remedy_is_that_of_the_option_s_class_of_change() -> None:
    node: t.Any = {"options": {"ClusterSize": 3}, "config": "/etc/eventstore/node.yaml", "environment": {}}
    answer = [{"name": "ClusterSize", "value": "5"}, {"name": "StatsPeriodSec", "value": "5"}]
    size, stats = find_drift(compute_effective_options("3.4.0", node), answer, "n1")
    assert "a full cluster restart" in size.hint
    assert "rolling_restart" in stats.hint
    assert (size.code, size.where) == ("drift", "n1")


@pytest.mark.parametrize("seeds", ["10.0.0.1:211210.0.0.3:2112", "10.0.0.1:2114"])
def test_other_seeds_count_only_until_the_node_has_found_its_cluster(seeds: str) -> None:
    node: t.Any = {
        "options": {"GossipSeed": ["10.0.0.1:2112"]},
        "config": "/etc/eventstore/node.yaml",
        "environment": {},
    }
    planned, running = compute_effective_options("3.4.0", node), [{"name": "GossipSeed", "value": seeds}]
    (problem,) = find_drift(planned, running, "n1")
    assert "rolling_restart" in str(problem.remedies[0])
    assert find_drift(planned, running, "n1", has_joined=True) == []


def test_the_plan_has_to_follow_the_data_and_not_the_node() -> None:
    node: t.Any = {"options": {"Db": "/var/lib/eventstore"}, "config": "/etc/eventstore/node.yaml", "environment": {}}
    (problem,) = find_drift(compute_effective_options("3.4.0", node), [{"name": "Db", "value": "/data/es"}], "n1")
    assert problem.hint.startswith("Update the inventory to match the node:")


@pytest.mark.parametrize("version", ["21.10.11", "22.10.5"])
def test_values_that_the_server_computes_are_no_drift(version: str) -> None:
    running = {"ClusterSize": "3", "QuorumSize": "2", "PrepareAckCount": "2", "CommitAckCount": "2"}
    assert told(version, {"Insecure": True, "ClusterSize": 3}, running) == {}


@pytest.mark.parametrize(("planned", "running", "differs"), [(1, 1, False), (3, 3, True), (3, 1, True), (1, 3, True)])
def test_discovery_is_no_drift_on_a_single_node(planned: int, running: int, differs: bool) -> None:
    options = {"Insecure": True, "ClusterSize": planned, "DiscoverViaDns": False, "GossipSeed": ["10.0.0.2:2113"]}
    found = told("24.10.4", options, {"ClusterSize": str(running), "DiscoverViaDns": "True", "ClusterDns": "es"})
    assert found.keys() - {"ClusterSize"} == ({"DiscoverViaDns", "ClusterDns"} if differs else set())


@pytest.mark.parametrize(("planned", "code"), [(0, "stream-filter-on"), (1000000, "drift")])
def test_a_filter_that_the_inventory_does_not_ask_for_is_no_mere_drift(planned: int, code: str) -> None:
    options = {"Insecure": True, "StreamExistenceFilterSize": planned}
    node: t.Any = {"options": options, "config": "/node.yaml", "environment": {}}
    running = [{"name": "StreamExistenceFilterSize", "value": "256000000"}]
    (problem,) = find_drift(compute_effective_options("24.10.4", node), running, "n1")
    assert (problem.code, is_healthy_with([code])) == (code, bool(planned))
    if not planned:
        assert re.findall(r"cluster\.(\w+)", str(problem.remedies[0])) == ["verify_data", "site", "rolling_restart"]
