# SPDX-License-Identifier: GPL-3.0-or-later
"""-e lost: playbooks go on without a machine that never returns."""

from __future__ import annotations

import uuid

import pytest

from tests.support.lab_site import HOSTS, Site, append, lose_power, stored, wait_for


@pytest.mark.slow  # tests/unit/module_utils/deploy/plan/test_lost.py has the decisions
def test_recover_starts_the_others_once_the_lost_node_cannot_start(cluster: Site) -> None:
    event = str(uuid.uuid4())
    assert append(cluster.master(), event) == 201
    assert "lost-node-runs: node3: declared lost, but its node runs" in cluster.refused(
        "playbooks/recover.yml", "-e", "lost=node3"
    )
    lose_power(cluster, *HOSTS)
    assert "its node could start" in cluster.refused("playbooks/recover.yml", "-e", "lost=node3")
    cluster.done("playbooks/remove.yml", "-e", "stop_cluster=cluster1", "--limit", "node3")
    assert "LOST: node3" in cluster.done("playbooks/recover.yml", "-e", '{"lost": ["node3"]}')
    commands = " ".join(word for process in cluster.node_processes() for word in process.cmdline())
    assert [host for host in HOSTS if f"/{host}/" in commands] == ["node1", "node2"]
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes[:2]))
