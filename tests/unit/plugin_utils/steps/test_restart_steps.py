# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rolling restart restarts, and when it does not begin."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule, service_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import restart, summary
from tests.doubles.steps import make_task, note_absent

HOSTS = ["es1", "es2"]
PENDING = {"item": "a", "restart_needed": ["database.yaml was written after pid 812 was started"]}
IDLE = {"item": "b", "restart_needed": []}
FULL = {"full_disks": [{"code": "disk-full"}]}


@pytest.fixture(autouse=True)
def others(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    found = mock.Mock()
    found.finish.return_value = summary.Answer(t.cast("t.Any", {}))
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(service_calls, "bring", found.bring)
    monkeypatch.setattr(summary, "finish", found.finish)
    return found


def make(absent: t.Any = (), **variables: object) -> t.Any:
    """Return a task of es1. The host es2 has dropped out before the decision."""
    common = {"preflight_plan": {"cluster_name": "cluster1"}}
    note_absent(common["preflight_plan"], dict(absent))
    hosts = {"ansible_play_hosts": ["es1"], "ansible_play_hosts_all": HOSTS, "hostvars": {"es1": {}, "es2": {}}}
    return make_task({**common, **hosts, **variables})


def plan(others: mock.Mock, *services: object, **variables: object) -> t.Any:
    """Return how the wait before the first restart ends."""
    others.bring.return_value = {"results": services}
    restart.plan(make(**variables))
    restart.await_start(make(**variables))
    return others.finish.call_args.args[1]


@pytest.mark.parametrize(
    ("variables", "state", "wanted"),
    [
        ({}, "started", ["a"]),
        ({"rolling_all": "cluster1"}, "started", ["a", "b"]),
        ({"absent": {"es1": "hung"}}, "installed", ["a", "b"]),
        ({"absent": {"es1": "down", "es2": "hung"}}, "started", ["a"]),
        ({"preflight_look": FULL, "rolling_all": "cluster1"}, "started", []),
    ],
)
def test_which_services_are_restarted(
    others: mock.Mock, variables: dict[str, object], state: str, wanted: list[str]
) -> None:
    ending = plan(others, PENDING, IDLE, **variables)
    turn = schedule.find_turn("es1")
    assert turn
    assert (turn.services, ending.stopping, ending.restarts) == (wanted, ["es1"] if wanted else [], True)
    assert others.bring.call_args.args[1] == service_calls.Intent(t.cast("t.Any", state), redefine=["environment"])


def test_a_run_with_nothing_to_restart_prints_one_summary(others: mock.Mock) -> None:
    assert plan(others, IDLE).is_deferred
    assert restart.conclude(make()) == {"skipped": True}
    restart.conclude(make(hostvars={"es1": {"services_results": {"changed": True}, "preflight_look": FULL}, "es2": {}}))
    assert "NOT where the disk is full" in others.finish.call_args.args[1].done


def test_a_restart_ends_with_a_wait_for_stability(others: mock.Mock) -> None:
    assert not plan(others, PENDING).is_deferred
    restart.conclude(make())
    assert others.finish.call_args.args[1] == summary.Ending(done="restarted, where that was needed,", settle_s=5)


def test_another_clusters_name_and_an_option_of_the_whole_cluster_are_refused(others: mock.Mock) -> None:
    assert plan(others, PENDING, rolling_all="cluster1").failure == ""
    assert "rolling_all is other, but the cluster is cluster1" in plan(others, IDLE, rolling_all="other").failure
    wide = {**PENDING, "stop_all_needed": ["IntTcpPort", "ClusterSize"]}
    said = plan(others, wide, wide).failure
    assert said.startswith("Not restarted: IntTcpPort, ClusterSize must change on all nodes together")
    assert "-e stop_cluster=cluster1" in said


def test_a_change_of_role_is_left_to_promote_and_not_to_a_stop_and_a_start(others: mock.Mock) -> None:
    said = plan(others, {**PENDING, "stop_all_needed": ["GossipPort", "ReadOnlyReplica"]}).failure
    assert "eventstore.cluster.promote" in said
    assert "eventstore.cluster.stop" not in said
