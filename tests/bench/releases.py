# SPDX-License-Identifier: GPL-3.0-or-later
"""The wall time and the processor time of an unchanged ``site`` and of ``status``, alternating with an earlier commit.

``python tests/bench/releases.py [ROUNDS [COMMIT]]``, as root; by default release 2.3.0. Each has its own cluster of
three systemd machines. The time is that of the controller and of the modules, without the caches that speed up tests.
"""

from __future__ import annotations

import json
import os
import resource
import statistics
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]  # not this folder, whose site.py would hide Python's

from tests import releases

BASELINE, SERVER = "2.3.0", "24.10.14"
HOSTS = ROOT / "tests/doubles/hosts"
BOX = Path("/run/lab-hosts")


class Cluster:
    """Three machines, deployed by the collection in ``collections``."""

    def __init__(self, number: int, collections: Path) -> None:
        addresses = {f"es{number}{last}": f"192.168.1.{number}{last}" for last in (1, 2, 3)}
        run(HOSTS / "machine", "create", *map("=".join, addresses.items()))
        for name in addresses:
            run(HOSTS / "machine", "exec", name, "rm", "/usr/lib/python3/dist-packages/compile_once.pth")
        archive = BOX / f"archive/EventStore-Lab-v{SERVER}.zip"
        variables = {
            "ansible_connection": "lab_machine",
            "ansible_lab_machine_directory": f"{BOX}/{{{{ inventory_hostname }}}}",
            "ansible_python_interpreter": "/usr/bin/python3",
            "eventstore_version": SERVER,
            "eventstore_archive": str(archive),
            "eventstore_archive_checksum": f"sha256:{Path(f'{archive}.sha256').read_text().strip()}",
            "eventstore_cluster_name": "orders",
            "eventstore_discovery": "seeds",
            "eventstore_tls": "insecure",
        }
        hosts = {name: {"eventstore_int_ip": address} for name, address in addresses.items()}
        self._inventory = BOX / f"hosts{number}.json"
        self._inventory.write_text(json.dumps({"eventstore": {"vars": variables, "hosts": hosts}}))
        self._collections = collections
        self.measure("site")

    def measure(self, playbook: str) -> dict[str, float]:
        """Run a playbook, and return its seconds of each kind."""
        os.environ["ANSIBLE_COLLECTIONS_PATH"] = str(self._collections)
        began, before = time.monotonic(), resource.getrusage(resource.RUSAGE_CHILDREN)
        run("ansible-playbook", f"eventstore.cluster.{playbook}", "-i", self._inventory)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        busy_s = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        return {"wall": time.monotonic() - began, "processor": busy_s}


def run(*command: str | Path) -> None:
    done = subprocess.run(command, cwd=BOX, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode:
        raise SystemExit(done.stdout + done.stderr)


def compare(rounds: int, baseline: str) -> None:
    for name in ("ANSIBLE_CALLBACK_PLUGINS", "PYTHONDONTWRITEBYTECODE"):
        os.environ.pop(name, None)
    os.environ.update(ANSIBLE_PIPELINING="1", ANSIBLE_CONNECTION_PLUGINS=str(HOSTS / "connection_plugins"))
    run(sys.executable, ROOT / "lab/build", f"--version={SERVER}", "--output=archive", "--python=/usr/bin/python3")
    releases.write_collection(baseline, BOX / "baseline")
    clusters = Cluster(1, BOX / "baseline"), Cluster(2, ROOT / "collections")
    for playbook in ("site", "status"):
        pairs = [[cluster.measure(playbook) for cluster in clusters] for _round in range(rounds)]
        for kind in ("wall", "processor"):
            old, new = (statistics.median(times[kind] for times in runs) for runs in zip(*pairs))
            print(f"{playbook}, {kind} time: {new:.1f} s, {baseline}: {old:.1f} s, ratio {new / old:.2f}", flush=True)


if __name__ == "__main__":
    if "LAB_HOSTS_IMAGE" not in os.environ:
        sys.exit(subprocess.call([HOSTS / "box", sys.executable, __file__, *sys.argv[1:]]))
    compare(int(sys.argv[1]) if sys.argv[1:] else 5, sys.argv[2] if sys.argv[2:] else BASELINE)
