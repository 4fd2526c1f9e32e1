# SPDX-License-Identifier: GPL-3.0-or-later
"""Options that must not wait in the files of nodes that run."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.plan import in_use

FILE = "IntIp: 10.0.0.1\nIntHttpPort: 2112\nStatsPeriodSec: 30\nGossipSeed: ['10.0.0.2:2112']\n"
PLANNED = {"IntIp": "10.0.0.1", "IntHttpPort": 2112}


@pytest.mark.parametrize(
    ("text", "planned", "changed"),
    [
        (FILE, {}, []),
        (FILE, {"IntHttpPort": 2212, "StatsPeriodSec": 60, "ClusterSize": 5}, ["IntHttpPort"]),
        (FILE, {"IntTcpPort": 1112}, []),  # the default
        (FILE, {"GossipSeed": ["10.0.0.3:2112"]}, []),  # a machine came or went
        (None, {"IntHttpPort": 2212}, []),
        ("{", {"IntHttpPort": 2212}, []),
    ],
)
def test_what_changes_on_all_nodes_together(text, planned, changed):
    assert in_use.compare_cluster_wide_options(text, {**PLANNED, **planned}, option_set("database", "4.1.4")) == changed


def test_it_is_a_problem_only_where_servers_run():
    (problem,) = in_use.check_cluster_wide_changes(
        {"cluster_name": "c"}, {"a": {"stop_all_needed": ["IntHttpPort"]}, "b": {}}
    )
    assert "IntHttpPort must change on all nodes together, but servers run on a" in problem.text
    assert "-e stop_cluster=c" in problem.hint
    assert [*in_use.check_cluster_wide_changes({"cluster_name": "c"}, {"a": {"stop_all_needed": []}, "b": {}})] == []


@pytest.mark.parametrize(
    ("second", "healthy", "can"),
    [
        ({"b": {"staged_files": []}}, True, True),
        ({"b": {"staged_files": []}}, False, False),
        ({}, True, False),
        ({"b": {"unreachable": True}}, True, False),
        ({"b": {"problems": []}}, True, False),
    ],
    ids=["all", "unhealthy", "limit", "unreachable", "windows"],
)
def test_changes_are_staged_only_for_a_whole_healthy_cluster(second, healthy, can):
    looks = {"a": {"staged_files": []}, **second}
    assert in_use.can_stage({"hosts": {"a": {}, "b": {}}}, looks, {"healthy": healthy}) is can
