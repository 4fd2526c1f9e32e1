# SPDX-License-Identifier: GPL-3.0-or-later
"""A single node of 4.1, which has no gossip, is restarted, migrates to three nodes, and returns."""

from __future__ import annotations

import uuid
from pathlib import Path

import pytest

from tests.integration.admin.test_users import playbook
from tests.plays.migration import provide_group
from tests.support.lab_site import append, curl, stored

OLD, NEW_NODES = "127.1.94.21", [f"127.1.94.1{number}" for number in (1, 2, 3)]


@pytest.mark.slow  # test_migrate.py has the same steps for three old nodes
def test_a_single_node_migrates_to_three_and_returns(tmp_path: Path) -> None:
    of_new = {
        "eventstore_migrate_from": "old",
        "eventstore_tls": "insecure",
        "eventstore_database_options": {"EnableAtomPubOverHttp": True},
    }
    with (
        provide_group(tmp_path, "old", [OLD], "4.1.4", eventstore_cluster_mode="nodes") as old,
        provide_group(tmp_path, "new", NEW_NODES, "26.0.4", **of_new) as new,
    ):

        def play(name: str, group: str, options: str = "") -> str:
            given = f"eventstore_inventory_group={group} {options}"
            return playbook(tmp_path, f"playbooks/{name}.yml", "-e", given, old=old, new=new)

        said = play("site", "old")
        assert f"ConnectTo=tcp://{OLD}:1113" in said
        assert f"curl http://{OLD}:2113/info" in said
        assert append(f"{OLD}:2113", event := str(uuid.uuid4())) == 201
        assert "serves no clients" in play("rolling_restart", "old", "rolling_all=old stop_cluster=old")

        play("site", "new")
        assert "Expected outage" in play("migrate", "new", "stop_cluster=old")
        assert all(event in stored(f"{ip}:2113") for ip in NEW_NODES)
        assert curl(f"http://{OLD}:2113/info")[0] == 0

        assert f"ConnectTo=tcp://{OLD}:1113" in play("migrate", "new", "migrate_back=true")
        assert event in stored(f"{OLD}:2113")
