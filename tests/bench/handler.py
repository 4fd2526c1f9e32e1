# SPDX-License-Identifier: GPL-3.0-or-later
"""What the two-line handler costs, beside the same restart with every option spelt out, and with new certificates.

``python tests/bench/handler.py``; exit 1 over a bar. Three nodes with TLS run on hosts with systemd, and the forms
take turns. Where machines cannot be made it says why and measures nothing.
"""

from __future__ import annotations

import contextlib
import io
import statistics
import subprocess
import sys
import time
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from tests.integration.hosts.existing_cluster import Cluster
from tests.support import releases

VERSION, ROUNDS, BAR = "26.0.3", 3, 1.25
RENEWED_BAR = 1.1
BASELINE, BASELINE_BAR = "d2ba5b99", 1.1  # before systemd judged the unit, and the node was checked after its start


def main() -> int:
    if sys.argv[1:] == ["inside"]:
        return inside()
    status = subprocess.call([ROOT / "tests/doubles/hosts/box", sys.executable, __file__, "inside"])
    return 0 if status == 77 else status


def inside() -> int:
    cluster = Cluster(VERSION)
    cluster.callback_plugins = None  # users do not have the tests' caches
    cluster.start()
    endpoints = [{"host": host, "address": node} for host, node in zip(cluster.hosts, cluster.nodes)]
    spelt_out = cluster.make_task(
        "restarted",
        kind="database",
        version=VERSION,
        executable="/usr/bin/kurrentd",
        config=cluster.shape.config,
        user=cluster.shape.user,
        cluster={"name": "orders", "cluster_size": 3, "endpoints": endpoints, "tls": {"ca": "ca.crt"}},
    )
    spelt_out["vars"] = {"eventstore_admin_password": "changeit"}
    former = Path("/run/baseline")
    releases.write_collection(BASELINE, former)
    forms = {
        BASELINE: cluster.make_task("restarted"),
        "handler": cluster.make_task("restarted"),
        "renewed": cluster.make_task("restarted"),
        "spelt out": spelt_out,
    }
    runs: dict[str, list[tuple[float, int]]] = {name: [] for name in forms}
    for _round in range(ROUNDS):
        for name, task in forms.items():
            if name == "renewed":
                for host, ip in cluster.hosts.items():
                    cluster.give_certificate(host, ip, f"{host}.example.test")
            cluster.collections = former if name == BASELINE else ROOT / "collections"
            runs[name].append(measure(cluster, task))
    medians = {}
    for name, measured in runs.items():
        medians[name] = statistics.median(seconds for seconds, _elections in measured)
        print(f"{name:10} {medians[name]:5.1f} s  elections {[elections for _seconds, elections in measured]}")
    ratio = medians["handler"] / medians["spelt out"]
    print(f"{ratio:.2f} x (bar {BAR:g} x, and one election)")
    renewed = medians["renewed"] / medians["handler"]
    print(f"{renewed:.2f} x with renewed certificates (bar {RENEWED_BAR:g} x, and one election)")
    slowdown = medians["handler"] / medians[BASELINE]
    print(f"{slowdown:.2f} x the handler of {BASELINE} (bar {BASELINE_BAR:g} x)")
    counts = {elections for _seconds, elections in runs["handler"] + runs["renewed"]}
    return int(ratio > BAR or renewed > RENEWED_BAR or slowdown > BASELINE_BAR or counts != {1})


def measure(cluster: Cluster, task: dict[str, t.Any]) -> tuple[float, int]:
    epoch, began = cluster.read_epoch(), time.monotonic()
    with contextlib.redirect_stdout(io.StringIO()):
        cluster.play(task)
    return time.monotonic() - began, cluster.read_epoch() - epoch


if __name__ == "__main__":
    sys.exit(main())
