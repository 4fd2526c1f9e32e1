# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk that hangs under a stand-in node: what the node shows, and what the facts and the monitoring make of it."""

from __future__ import annotations

import os
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import facts
from es_manager import exporter
from tests.integration.lab.modern_nodes import ModernNodes, build, until

pytestmark = pytest.mark.slow
ROOT = Path(__file__).parents[3]
IPS = ("127.0.147.21", "127.0.147.22", "127.0.147.23")
ENDPOINTS = [f"{ip}:2113" for ip in IPS]


@pytest.fixture
def nodes(tmp_path: Path) -> t.Iterator[ModernNodes]:
    nodes = ModernNodes(build("24.10.4", tmp_path), tmp_path, IPS, GossipIntervalMs=2000)
    nodes.environment["LAB_OLD_ENTRY"] = "1"
    try:
        nodes.start()
        nodes.wait_healthy()
        yield nodes
    finally:
        nodes.close()


def hang(nodes: ModernNodes, number: int) -> Path:
    path = nodes.directory / str(number) / "db/lab-disk-hangs"
    path.touch()
    return path


def look(**options: object) -> t.Any:
    return facts.gather({**facts.DEFAULTS, "endpoints": ENDPOINTS, "cluster_size": 3, **options})


def list_codes() -> list[str]:
    return [problem["code"] for problem in look()["problems"]]


def check() -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "es_manager", "check", *ENDPOINTS]
    environment = {**os.environ, "PYTHONPATH": f"{ROOT}:{ROOT / 'collections'}"}
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=60)


def test_a_follower_whose_disk_hangs_does_not_count_until_it_writes_again(nodes: ModernNodes) -> None:
    leader, hung = nodes.leader(), nodes.others()[0]
    fault = hang(nodes, hung)
    assert nodes.write(leader).status == 201
    until("the follower is reported", lambda: list_codes() == ["lagging"])
    assert nodes.state(hung) == "follower"
    checked = check()
    assert checked.stdout.startswith("WARNING: has quorum, 2 of 3 nodes in sync, 2 needed, can lose 0; lagging: ")
    config = str(nodes.directory / f"{leader}.yaml")
    watched = exporter.Watched(config, [exporter.own_node(config, ["--config", config])])
    watched.look()
    assert [key.host for key in watched.behind] == [nodes.ips[hung]]
    fault.unlink()
    assert look(until="healthy")["can_lose"] == 1


def test_a_leader_whose_disk_hangs_takes_no_writes_until_another_one_leads(nodes: ModernNodes) -> None:
    leader, follower = nodes.leader(), nodes.others()[0]
    hang(nodes, leader)
    assert nodes.write(leader).status == 500
    assert list_codes() == ["leader-stuck"]
    assert nodes.leader() == leader
    assert check().returncode == 2
    nodes.ask(leader, "/admin/node/resign", "POST")
    until("another node leads", lambda: nodes.leader() != leader)
    assert look(until="quorum")["can_lose"] == 0
    assert nodes.write(follower).status == 201
