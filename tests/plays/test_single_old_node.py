# SPDX-License-Identifier: GPL-3.0-or-later
"""A single node of 4.1, which has no gossip, is restarted, migrates to three nodes, and returns."""

from __future__ import annotations

import uuid

import pytest

from tests.plays import default_cluster
from tests.plays.default_cluster import ATOMPUB, Project
from tests.support.default_site import append, stored

project = default_cluster.project
OLD, NEW_NODES = "127.1.94.21", [f"127.1.94.1{number}" for number in (1, 2, 3)]


@pytest.mark.slow  # test_migrate.py has the same steps for three old nodes
def test_a_single_node_migrates_to_three_and_returns(project: Project) -> None:
    play = project.play
    project.add("old", [OLD], "4.1.4", eventstore_cluster_mode="nodes")
    project.add("new", NEW_NODES, "26.0.4", eventstore_migrate_from="old", **ATOMPUB)
    said = play("site", "old")
    assert f"ConnectTo=tcp://{OLD}:1113" in said
    assert f"curl http://{OLD}:2113/info" in said
    of_old = project.fetch_login(said)
    assert append(of_old, f"{OLD}:2113", event := str(uuid.uuid4())) == 201
    assert "serves no clients" in play("rolling_restart", "old", rolling_all="old", stop_cluster="old")

    play("site", "new")
    said = play("migrate", "new", stop_cluster="old")
    assert "Expected outage" in said
    of_new = project.fetch_login(said)
    assert all(event in stored(of_new, f"{ip}:2113") for ip in NEW_NODES)
    assert not project.list_processes("old", "old1")

    assert f"ConnectTo=tcp://{OLD}:1113" in play("migrate", "new", migrate_back=True)
    assert event in stored(of_old, f"{OLD}:2113")
