# SPDX-License-Identifier: GPL-3.0-or-later
"""Options that must not wait in the files of nodes that run."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import in_use


def test_it_is_a_problem_only_where_servers_run():
    (problem,) = in_use.check_cluster_wide_changes(
        {"cluster_name": "c"}, {"a": {"stop_all_needed": ["IntHttpPort"]}, "b": {}}
    )
    assert "IntHttpPort must change on all nodes together, but servers are running on a" in problem.text
    assert "-e stop_cluster=c" in problem.hint
    assert [*in_use.check_cluster_wide_changes({"cluster_name": "c"}, {"a": {"stop_all_needed": []}, "b": {}})] == []


@pytest.mark.parametrize(
    ("second", "agreed", "can"),
    [
        ({"b": {"staged_files": []}}, True, True),
        ({"b": {"staged_files": []}}, False, False),
        ({}, True, False),
        ({"b": {"unreachable": True}}, True, False),
        ({"b": {"problems": []}}, True, False),
    ],
    ids=["all", "disagreement", "limit", "unreachable", "windows"],
)
def test_changes_are_staged_only_for_a_whole_cluster_that_is_in_sync(second, agreed, can):
    looks = {"a": {"staged_files": []}, **second, "c": {"staged_files": []}}
    # An expiring certificate does not prevent it.
    gossip = {"healthy": False, "problems": [{"code": "certificate-ends"}], "has_quorum": True, "agreed": agreed}
    gossip |= {"members": [], "managers": []}
    assert in_use.can_stage({"hosts": {"a": {}, "b": {}, "c": {}}}, looks, gossip) is can


def test_only_options_without_a_check_of_their_own_must_change_together() -> None:
    names = set(in_use.list_cluster_wide_options(option_set("database", "3.4.0")))
    assert names & {"IntHttpPort", "ClusterSize", "StatsPeriodSec"} == {"IntHttpPort"}


@pytest.mark.parametrize(("given", "count"), [(None, 0), ({"reason": "ports"}, 2)])
def test_the_advice_passes_variables_to_the_stop_and_the_start(given: dict[str, str] | None, count: int) -> None:
    assert str(in_use.advise_to_stop_all("orders", given)).count("reason=ports") == count


def test_the_cluster_size_is_read_from_a_file_that_only_newer_servers_accept() -> None:
    assert in_use.read_file_cluster_size("GossipSeed: [es2:2113, es3:2113]\nClusterSize: 3\n") == 3
