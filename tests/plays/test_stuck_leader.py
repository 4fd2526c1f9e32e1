# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose leader's log stands still has no quorum, but a play that stops too many of its nodes is refused."""

from __future__ import annotations

import functools
import json
from pathlib import Path

import pytest

from tests.doubles.gossip import picture
from tests.doubles.gossip.server import Act, ScriptedCluster
from tests.plays.test_promises import run_play

HOSTS = {f"es{number}": f"127.0.148.{number}" for number in (1, 2, 3)}
STUCK = dict(zip(HOSTS.values(), ("Leader at=9 chaser=8", "Follower at=8", "Follower at=8")))
LAGGING = dict(zip(HOSTS.values(), ("Leader at=9", "Follower at=9", "Follower at=8")))
HEALTHY = dict(zip(HOSTS.values(), ("Leader", "Follower", "Follower")))


@pytest.mark.parametrize(
    ("words", "hosts", "refusal"),
    [
        (STUCK, "all", "has a leader and can lose 1 of its nodes although their logs stand still"),
        (STUCK, "es1", ""),
        (LAGGING, "es2", "this play would stop 1: es2. Not in sync: es3. Nothing was stopped"),
        (HEALTHY, "es1,es2", "has quorum and can lose 1 of its nodes in sync, but this play would stop 2"),
    ],
)
def test_only_as_many_nodes_may_stop_as_the_cluster_can_lose(
    tmp_path: Path, words: dict[str, str], hosts: str, refusal: str
) -> None:
    endpoints = [{"name": host, "host": host, "address": f"{ip}:2113"} for host, ip in HOSTS.items()]
    plan = {"cluster_name": "orders", "cluster": {"name": "orders", "endpoints": endpoints, "cluster_size": 3}}
    inventory = {"eventstore": {"hosts": dict.fromkeys(HOSTS), "vars": {"ansible_connection": "local"}}}
    check = {"ansible.builtin.import_role": {"name": "eventstore.cluster.quorum", "tasks_from": "lose.yml"}}
    play = {"hosts": hosts, "gather_facts": False, "vars": {"preflight_plan": plan}, "tasks": [check]}
    with ScriptedCluster() as servers:
        for ip, said in words.items():
            servers.answer(f"{ip}:2113", "/gossip", Act(functools.partial(picture.modern_body, ip, words)))
            servers.answer(f"{ip}:2113", "/info", Act(json.dumps({"state": said.split()[0].lower()}).encode()))
        done = run_play(tmp_path, inventory, [play])
    assert done.returncode == (2 if refusal else 0), done.stdout + done.stderr
    assert refusal in " ".join(done.stdout.split())
