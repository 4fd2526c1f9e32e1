# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restart of three managers by their name costs, beside the same restart with every option spelt out.

``python tests/bench/manager_by_name.py [ROUNDS]``; exit 1 over the bar. The hosts have systemd, and the two forms take
turns. Where machines cannot be made it says why and measures nothing.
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

from tests.integration.hosts import own_project

ROUNDS, BAR = 3, 1.25
BY_NAME = {"name": "es-cluster1", "state": "restarted"}
ENDPOINTS = [
    {"host": host, "kind": kind, "address": f"{ip}:{port + 1}", "internal": f"{ip}:{port}"}
    for host, ip in own_project.ADDRESSES.items()
    for kind, port in (("database", 2112), ("manager", 30777))
]
SPELT_OUT = {
    **BY_NAME,
    "kind": "manager",
    "executable": "/opt/eventstore/es-manager.pyz",
    "config": "/etc/eventstore/manager.yaml",
    "arguments": ["--node-executable", "/opt/eventstore/3.4.0/eventstored"],
    "user": "eventstore",
    "writable": ["/var/lib/eventstore", "/var/log/eventstore"],
    "cluster": {"name": "cluster1", "cluster_size": 3, "endpoints": ENDPOINTS},
}


def main() -> int:
    if sys.argv[1:2] == ["inside"]:
        return inside(int(sys.argv[2]) if sys.argv[2:] else ROUNDS)
    status = subprocess.call([ROOT / "tests/doubles/hosts/box", sys.executable, __file__, "inside", *sys.argv[1:]])
    return 0 if status == 77 else status


def inside(rounds: int) -> int:
    with contextlib.redirect_stdout(io.StringIO()):
        own_project.set_up("own_playbooks")
        _version, archive, checksum = own_project.build("3.4.0").values()
        own_project.play(
            "deploy_on_linux.yml", "-e", f"archive={archive} checksum={checksum} admin_password={own_project.ADMIN}"
        )
        runs = [(measure(BY_NAME), measure(SPELT_OUT)) for _round in range(rounds)]
    by_name, spelt_out = map(statistics.median, zip(*runs))
    print(f"by name {by_name:.1f} s, spelt out {spelt_out:.1f} s: {by_name / spelt_out:.2f} x (bar {BAR:g} x)")
    return int(by_name / spelt_out > BAR)


def measure(arguments: t.Mapping[str, object]) -> float:
    began = time.monotonic()
    own_project.play_own(tasks=[{"eventstore.cluster.es_service": arguments}])
    return time.monotonic() - began


if __name__ == "__main__":
    sys.exit(main())
