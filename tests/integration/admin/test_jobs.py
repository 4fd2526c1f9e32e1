# SPDX-License-Identifier: GPL-3.0-or-later
"""What a timer runs, next to a stand-in node. With systemd, TLS and three machines: molecule/timers."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results, signals
from es_manager import jobs
from tests.integration.lab.modern_nodes import ModernNodes, build, until
from tests.support.lab_site import append, curl

IP = "127.0.141.1"
HTTP = f"{IP}:2113"


@pytest.fixture
def node(tmp_path: Path) -> t.Iterator[ModernNodes]:
    nodes = ModernNodes(build("24.10.4", tmp_path / "software"), tmp_path, [IP])
    nodes.environment["LAB_SCAVENGE_S"] = "0.5"
    try:
        nodes.start(1)
        until("it leads", lambda: '"leader"' in curl(f"http://{HTTP}/info")[1].lower())
        assert append(HTTP, "5a1a8395-94ee-40c1-bf93-aa757b5887f8") == 201
        yield nodes
    finally:
        nodes.close()


def test_a_signal_is_seen_while_it_is_given_and_by_a_timer_that_is_late(node: ModernNodes, monkeypatch) -> None:
    del node
    monkeypatch.setattr(signals, "HOLD_S", 0.0)
    address = Endpoint.parse(HTTP)
    with contextlib.closing(signals.Beacon([address], None)) as beacon:
        beacon.working()
        assert [remote for local, remote in procfs.connections() if local == address and remote.port in signals.WORKING]
        beacon.done()
    assert signals.await_backup([address], 5) == "127.0.0.1"
    assert signals.await_backup([Endpoint(IP, 2114)], 0.1) == ""


def test_a_machine_does_its_turn_and_trusts_no_other_that_gives_no_signal(
    node: ModernNodes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "bin").mkdir()
    systemctl = tmp_path / "bin/systemctl"
    systemctl.write_text(f'#!/bin/sh\necho "$@" >>{tmp_path}/started\n')
    systemctl.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    data = tmp_path / "1/db"
    monkeypatch.setattr(jobs, "TURN_S", 0.2)

    def run(job: str, name: str = "es1/database") -> tuple[int, dict[str, str]]:
        endpoint = {"name": "es1/database", "host": "es1", "address": HTTP, "kind": "database"}
        settings = {
            "units": "es-orders-job",
            "cluster": {"name": "orders", "endpoints": [endpoint], "cluster_size": 1, "tls": None},
            "nodes": [{"name": name, "data": str(data), "index": None, "log": str(tmp_path / "1/log")}],
            "path": str(tmp_path / "backups"),
            "keep": 2,
            "send": "true",
            "user": "admin",
            "password": None,
        }
        (tmp_path / "jobs.json").write_text(json.dumps(settings))
        code = jobs.main([job, "--config", str(tmp_path / "jobs.json")])
        return code, results.read_results(data)[job]

    code, result = run("backup", "es2/database")
    assert (code, "no other host has signalled a backup" in result["text"]) == (1, True)
    assert not (tmp_path / "backups").exists()
    code, result = run("backup")
    assert code == 0, result
    (manifest,) = (tmp_path / "backups/orders").glob("*/backup.json")
    assert str(manifest.parent) in result["text"]
    assert json.loads(manifest.read_text())["event"].startswith("/streams/eventstore.cluster-canary/")
    assert (tmp_path / "started").read_text() == "start --no-block es-orders-job-send.service\n"
    assert run("scavenge")[1]["text"] == "es1/database: success"
    assert "hours ago" in run("scavenge")[1]["text"]
    node.close()
    code, result = run("backup")
    assert code == 1
    assert result["code"]
    assert "no backup was made" in result["text"]
