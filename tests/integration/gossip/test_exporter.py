# SPDX-License-Identifier: GPL-3.0-or-later
"""What the exporter sees of scripted nodes and of processes that it has not started."""

from __future__ import annotations

import http.server
import json
import ssl
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest
import yaml

from es_manager import exporter
from es_manager.exporter import Watched
from es_manager.metrics import Metrics
from tests.doubles.certificates import authority, leaf
from tests.doubles.gossip import picture
from tests.doubles.gossip.server import Act, ScriptedCluster

WORDS = {"127.0.55.1": "Master", "127.0.55.2": "Slave", "127.0.55.3": "Slave dead"}


@pytest.fixture
def watched(tmp_path: Path, scripted_cluster: ScriptedCluster) -> Watched:
    """Two of three nodes answer; the file of the first is on this machine."""
    for ip in list(WORDS)[:2]:
        gossip = picture.body(picture.picture(f"{ip}:2112", WORDS))
        info = json.dumps({"esVersion": "3.4.0.0", "state": WORDS[ip].lower()}).encode()
        for port in (2112, 2113):
            scripted_cluster.answer(f"{ip}:{port}", "/gossip", Act(gossip))
            scripted_cluster.answer(f"{ip}:{port}", "/info", Act(info))
            scripted_cluster.answer(f"{ip}:{port}", "/stats", Act(b'{"proc": {"mem": 5000}}'))
    config = tmp_path / "database.yaml"
    seeds = {"DiscoverViaDns": False, "GossipSeed": ["127.0.55.2:2112", "127.0.55.3:2112"]}
    config.write_text(yaml.safe_dump({"IntIp": "127.0.55.1", "ExtIp": "127.0.55.1", "ClusterSize": 3, **seeds}))
    node = exporter.own_node(str(config), ["--config", str(config)])
    return Watched(str(config), [node])


def values(watched: Watched) -> dict[str, str]:
    lines = Metrics(watched.nodes).text(watched.members, watched.clock_skew_s).splitlines()
    return dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))


def test_the_cluster_and_the_processes_of_this_machine(watched: Watched) -> None:
    command = [sys.executable, "-c", "print(flush=True); input()", *watched.nodes[0].command[1:]]
    for number in range(2):
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            assert process.stdout
            process.stdout.readline()  # Popen can return before /proc shows the command line
            watched.look()
            found = values(watched)
            process.kill()
        assert found['eventstore_machine_node_running{name="database"}'] == "1"
        assert found['eventstore_machine_node_restarts_total{name="database"}'] == str(number)
    assert found['eventstore_process_memory_bytes{name="database"}'] == "5000"
    assert found["eventstore_cluster_has_quorum"] == "1"
    assert found["eventstore_cluster_in_sync_nodes"] == "2"
    assert found['eventstore_cluster_node_alive{node="127.0.55.3:2112"}'] == "0"
    watched.look()
    assert values(watched)['eventstore_machine_node_running{name="database"}'] == "0"


def test_without_an_answer_there_is_no_quorum(watched: Watched, scripted_cluster: ScriptedCluster) -> None:
    watched.look()
    for ip in WORDS:
        for port in (2112, 2113):
            scripted_cluster.refuse(f"{ip}:{port}")
    watched.look()
    found = values(watched)
    assert found["eventstore_cluster_has_quorum"] == "0"
    assert found["eventstore_cluster_masters"] == "0"


@pytest.mark.parametrize("ends_days", [100, -1])
def test_the_end_of_the_certificate_that_a_node_serves(tmp_path: Path, ends_days: int) -> None:
    """Also of one that has ended, which is trusted no longer."""
    pair = leaf("127.0.55.1", ends_days=ends_days, begins_days=-9)
    (tmp_path / "pair.pem").write_bytes(pair.pem)
    (tmp_path / "ca.crt").write_bytes(authority().certificate_pem)
    options = {"NodeIp": "127.0.55.1", "ReplicationIp": "127.0.55.1", "NodePort": 2115, "ClusterSize": 3}
    seeds = {"DiscoverViaDns": False, "GossipSeed": ["127.0.55.2:2113", "127.0.55.3:2113"]}
    files = {"CertificateFile": str(tmp_path / "pair.pem"), "TrustedRootCertificatesPath": str(tmp_path)}
    config = tmp_path / "node.yaml"
    config.write_text(yaml.safe_dump({**options, **seeds, **files}))
    node = exporter.own_node(str(config), ["--config", str(config)])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "pair.pem")
    server = http.server.ThreadingHTTPServer(("127.0.55.1", 2115), http.server.BaseHTTPRequestHandler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    seen = Watched(str(config), [node])
    try:
        seen.look()
    finally:
        server.shutdown()
        server.server_close()
    found = values(seen)['eventstore_machine_certificate_end_timestamp_seconds{name="node"}']
    assert abs(float(found) - time.time() - ends_days * 86400) < 600
