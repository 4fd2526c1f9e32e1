# SPDX-License-Identifier: GPL-3.0-or-later
"""The leader is moved: on stand-ins of 24.10 that resign, and refused where nodes of 3.x would elect another one."""

from __future__ import annotations

import json
import re
import typing as t
from pathlib import Path

import pytest

from tests.doubles import certificates
from tests.doubles.admin import Nodes
from tests.integration.lab.modern_nodes import ADMIN, ModernNodes, build, until
from tests.support.ansible_runs import run_playbook

IPS = [f"127.0.119.{number}" for number in (1, 2, 3)]
LEGACY = {"127.0.119.11": "Master", "127.0.119.12": "Slave", "127.0.119.13": "Slave"}


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[ModernNodes]:
    """Three nodes over TLS."""
    folder = tmp_path_factory.mktemp("nodes")
    made = ModernNodes(build("24.10.4", folder), folder, IPS)
    made.secure()
    try:
        made.start()
        made.wait_healthy()
        until("there are users", lambda: made.ask(made.leader(), "/users/$current", user=ADMIN).status == 200)
        yield made
    finally:
        made.close()


def play(folder: Path, *arguments: str, ips: t.Iterable[str] = IPS, fails: bool = False, **task: object) -> str:
    """One play with the task es_master; its whole output."""
    endpoints = [
        {"name": f"n{number}", "host": f"m{number}", "address": f"{ip}:2113"} for number, ip in enumerate(ips, 1)
    ]
    task = {"endpoints": endpoints, "cluster_size": 3, **task}
    tasks = [{"name": "Make another node the leader", "eventstore.cluster.es_master": task}]
    (folder / "play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    done = run_playbook("-v", folder / "play.yml", *arguments, home=folder / "home")
    assert (done.returncode != 0) == fails, done.stdout + done.stderr
    return done.stdout + done.stderr


def priorities(nodes: ModernNodes, number: int) -> set[int]:
    """Those of all nodes as this one knows them: what another has set reaches it by gossip."""
    return {each["nodePriority"] for each in nodes.ask(number, "/gossip").json()["members"]}


@pytest.mark.slow  # unit/module_utils/service/stopping/test_handover.py; the next test runs the action
def test_it_hands_over_to_the_wanted_node_and_says_the_cost_first(nodes: ModernNodes, tmp_path: Path) -> None:
    (tmp_path / "ca.crt").write_bytes(certificates.authority().certificate_pem)
    before, wanted = nodes.leader(), nodes.others()[-1]
    access = {"tls": {"ca": str(tmp_path / "ca.crt")}, "password": ADMIN[1], "machine": f"m{wanted}"}
    told = play(tmp_path, "--check", **access)
    assert f"n{before} would resign: writes pause until a new leader is elected" in told
    wrong = {**access, "password": "guessed"}
    assert "the password of user admin is wrong" in play(tmp_path, "--check", fails=True, **wrong)
    assert nodes.leader() == before
    assert "changed=1" in play(tmp_path, **access)
    assert nodes.leader() == wanted
    until("all have priority 0 again", lambda: priorities(nodes, wanted) == {0})
    assert "changed=0" in play(tmp_path, **access)


def test_a_master_of_3_x_is_moved_by_a_restart_if_the_wanted_node_would_win(tmp_path: Path) -> None:
    with Nodes(dict(LEGACY)) as cluster:
        assert re.search(r'"?restart"?: "?m1', play(tmp_path, ips=LEGACY))
        assert "n3 might not win the election" in play(tmp_path, ips=LEGACY, fails=True, machine="m3")
        assert "no node runs on m9. Name one of m1, m2, m3" in play(tmp_path, ips=LEGACY, fails=True, machine="m9")
        cluster.states["127.0.119.13"] = "Slave priority=1"
        told = play(tmp_path, ips=LEGACY, machine="m3")
        assert "n1 is restarted, as nodes up to 5.x cannot resign: writes pause" in told
        assert cluster.changes() == []
