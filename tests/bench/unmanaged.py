# SPDX-License-Identifier: GPL-3.0-or-later
"""Destroys the host of an unmanaged node while its owner restarts and scavenges it at random, and counts the loss.

Run ``python tests/bench/unmanaged.py`` as root. Needs rclone and ``scripts/seaweedfs``. Exits with 1 above 15 seconds.
"""

from __future__ import annotations

import contextlib
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import typing as t
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psutil

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.database import unmanaged
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from tests.bench.drill import export_latest
from tests.bench.repository import ENVIRONMENT, INTERVAL_S, LOSS_S, MIB, RUNS, SIDE_BY_SIDE, VERSION, begin_repository
from tests.doubles import s3_server
from tests.integration.lab import modern_nodes
from tests.integration.lab.nodes import until


def start_jobs(folder: Path, ip: str) -> psutil.Popen:
    """Make a backup, and start the continuous backup. A script stands in for systemd, and starts further backups."""
    endpoint = {"name": "es1/database", "host": "es1", "kind": "database", "address": f"{ip}:2113"}
    jobs = {
        "cluster": {"name": "orders", "cluster_size": 1, "endpoints": [endpoint], "tls": None},
        "nodes": [{"name": "es1/database", "data": f"{folder}/1/db", "index": None}],
        "schedules": {"continuous": f"{INTERVAL_S}s"},
        "repository": f"{folder}/repository.json",
        "path": f"{folder}/backups",
        "units": "bench",
        "local": False,
    }
    (folder / "jobs.json").write_text(json.dumps(jobs))
    command = [sys.executable, "-m", "es_manager", "job", f"--config={folder}/jobs.json"]
    (folder / "systemctl").write_text(f"#!/bin/sh\nflock -n {folder}/job {' '.join(command)} backup &\n")
    (folder / "systemctl").chmod(0o755)
    environment = {**ENVIRONMENT, "PATH": f"{folder}:{os.environ['PATH']}"}
    with (folder / "journal").open("wb") as journal:
        subprocess.run([*command, "backup"], env=environment, stdout=journal, check=True)
        return psutil.Popen([*command, "continuous"], env=environment, stdout=journal, start_new_session=True)


def measure_loss(server: s3_server.Server, folder: Path, program: Path, seed: int) -> float:
    """Return the seconds of acknowledged events that one run loses."""
    begin_repository(server, folder)
    rng, db, acknowledged = random.Random(seed), folder / "1/db", list[float]()
    nodes = modern_nodes.ModernNodes(program, folder, [f"127.0.{150 + seed}.1"])
    nodes.environment |= {"LAB_CHUNK_BYTES": str(MIB), "LAB_SCAVENGE_S": "0.9"}  # as measured on real servers

    def write() -> None:
        event, stream = str(uuid.uuid4()), f"event-{len(acknowledged)}"
        until("a write", lambda: nodes.write(1, event, stream).status == 201)
        acknowledged.append(time.monotonic())
        time.sleep(0.2)  # the rate of the writer

    def restart() -> None:
        nodes.end(1, rng.choice([signal.SIGTERM, signal.SIGKILL]))
        nodes.start()
        write()

    def scavenge() -> None:
        for _event in range(2):  # so that the active chunk has something to remove
            nodes.write(1, stream=f"waste-{len(acknowledged)}")
        body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "$metadata", "data": {"$maxCount": 1}}]).encode()
        headers = {"Content-Type": "application/vnd.eventstore.events+json"}
        assert nodes.ask(1, f"/streams/$$waste-{len(acknowledged)}", "POST", body=body, headers=headers).status == 201
        nodes.ask(1, "/admin/scavenge", "POST")

    with contextlib.ExitStack() as host:
        unmanaged.register(db)
        host.callback(shutil.rmtree, state_files.locate_outside(db))
        host.callback(nodes.close)
        nodes.start()
        write()
        service = host.enter_context(start_jobs(folder, nodes.ips[1]))
        host.callback(os.killpg, service.pid, signal.SIGKILL)
        while "is in the repository" not in (folder / "journal").read_text():
            assert service.poll() is None
            write()
        end, steps = time.monotonic() + rng.uniform(35, 45), list[t.Callable[[], None]]()
        while time.monotonic() < end:
            steps += rng.choices([write, restart, scavenge], [96, 1.5, 2.5])
            steps[-1]()
    found = [each.stream for each in Log(export_latest(folder)).read_events() if each.stream.startswith(b"event-")]
    assert found == [b"event-%d" % number for number in range(len(found))]
    loss, rewritten = acknowledged[-1] - acknowledged[len(found) - 1], len(unmanaged.Run.read(db).rewritten)
    print(f"seed {seed}: {steps.count(restart)} restarts, {rewritten} chunks scavenged, {loss:.1f} s lost", flush=True)
    if loss > LOSS_S:
        print((folder / "journal").read_text())
    return loss


def main() -> int:
    with tempfile.TemporaryDirectory() as top, s3_server.serve(Path(top)) as server:
        server.make_bucket("bench")
        program = modern_nodes.build(VERSION, Path(top))
        with ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
            worst = max(
                pool.map(lambda seed: measure_loss(server, Path(top, f"run-{seed}"), program, seed), range(RUNS))
            )
    print(f"worst {worst:.1f} s (at most {LOSS_S:g})")
    return int(worst > LOSS_S)


if __name__ == "__main__":
    sys.exit(main())
