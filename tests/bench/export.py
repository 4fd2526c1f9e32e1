# SPDX-License-Identifier: GPL-3.0-or-later
"""The export of a stream over OpenSSH with sudo: ``python tests/bench/export.py [EVENTS]``, as root.

Each event has 400 bytes of JSON: first with a random ID, then half random, which compresses badly. The time is that of
the task. For comparison, the same export runs as a local process.
"""

from __future__ import annotations

import json
import os
import random
import re
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import zipapp
from tests.doubles import logs
from tests.doubles.hosts import company as network
from tests.doubles.hosts.transfers import DATA, Transfers

TARGET_MB_S = 26


def measure(hosts: Transfers, count: int, digits: int) -> int:
    chance = random.Random(1)
    writer = logs.Writer(Path("/run/lab-hosts/es1/data"), chunk_size=256 * 2**20, step=1000)
    writer.elect()
    for number in range(count):
        values = digits, chance.getrandbits(4 * digits), b"text " * ((380 - digits) // 5)
        writer.write(b"order-1", number, b'{"id": "%0*x", "note": "%b"}' % values)
    db, program, file = writer.close(), Path("/run/es-manager.pyz"), network.HOME / "events.jsonl"
    plan = {"cluster_name": "orders", "hosts": {"es1": {"nodes": [{"options": {"Db": DATA}}]}}}
    task = {
        "eventstore.cluster.es_step": {"run": "inspect.read"},
        "vars": {"preflight_plan": plan, "stream": "order-1", "export": str(file)},
    }
    clock = {"ansible.builtin.debug": {"msg": "clock {{ now().timestamp() }}"}}
    play = {
        "hosts": "es1",
        "gather_facts": False,
        "vars": hosts.variables,
        "tasks": [{"ansible.builtin.ping": {}}, clock, task, clock],
    }
    hosts.company.write("play.yml", json.dumps([play]))
    played = hosts.company.ansible("playbook", "-i", "es1,", "play.yml")
    assert played.status == 0, played.text
    began, ended = map(float, re.findall(r"clock ([\d.]+)", played.text))
    zipapp.build(program, package=zipapp.MANAGER, main="es_manager.__main__:main")
    started = time.monotonic()
    local = subprocess.check_output(
        [sys.executable, str(program), "inspect", str(db), "--stream", "order-1", "--export"]
    )
    local_s, speed = time.monotonic() - started, len(local) / 1e6 / (ended - began)
    assert (file.read_bytes(), local.count(b"\n")) == (local, count)
    file.unlink()
    ratio = (ended - began) / local_s
    print(f"{digits} random digits:", end=" ")
    print(f"{len(local) / 1e6:.0f} MB at {speed:.0f} MB/s (target {TARGET_MB_S}), {ratio:.1f} x the local time")
    return int(speed < TARGET_MB_S)


def main() -> int:
    count = sys.argv[1] if sys.argv[1:] else "200000"
    if "LAB_HOSTS_IMAGE" in os.environ:
        hosts = Transfers(4096, 65536)
        hosts.leave_out_the_jump_host()
        return max(measure(hosts, int(count), digits) for digits in (32, 200))
    status = network.in_a_box(__file__, count)
    return 0 if status == 77 else status


if __name__ == "__main__":
    sys.exit(main())
