# SPDX-License-Identifier: GPL-3.0-or-later
"""The built-in manager: how fast a killed node is started again, how large the manager is, what it costs idle.

Bars: 100 ms from the kill to the new process, 45 MB resident, 1 % of a core with 3 machines, 20 ms for /metrics
with one node, by curl. While it is abused by 500 hostile connections on each port: 80 MB, and 1 s from the kill to
the new process. Exit 1 over a bar.
"""

from __future__ import annotations

import contextlib
import os
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import typing as t
from pathlib import Path

ROOT = Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

import psutil

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import zipapp
from es_manager.supervisor import PAUSES_S
from tests.integration.manager.machines import Machine, curl, eventually

NODES, MACHINES = 20, 3
RESTART_BAR_S, RESIDENT_BAR_MB, IDLE_BAR = 0.1, 45, 0.01
SCRAPES, SCRAPE_BAR_MS = 50, 20
ABUSED_RESTART_BAR_S, ABUSED_RESIDENT_BAR_MB = 1, 80
HOSTILE = 500
GET = b"GET /gossip HTTP/1.1\r\n\r\n"
POST = b"POST /gossip HTTP/1.1\r\nContent-Type: application/json\r\nContent-Length: 1048576\r\n\r\n" + b" " * 200_000
# Never reads its answers; a body without end; never says what it wants; binary junk.
ABUSE = (GET * 500, POST, b"GET /gossip HT", bytes(range(256)) * 64)
# After the quick rounds of the start.
SETTLE_S, IDLE_S = 10, 20


def restarts(machine: Machine) -> list[float]:
    """Kill each of many nodes once: a second end of the same node in quick succession would wait on purpose."""
    names = [f"node{number}" for number in range(NODES)]
    machine.configure(*[machine.node(name, ExtHttpPort=2113 + number) for number, name in enumerate(names)])
    machine.start()
    eventually(lambda: all(machine.starts(name) for name in names))
    # Read thousands of times a second, so not by psutil, which looks at every process for it.
    children = Path(f"/proc/{machine.process.pid}/task/{machine.process.pid}/children")
    taken = []
    for name in names:
        (first,) = machine.starts(name)
        before = set(children.read_text().split())
        killed = time.perf_counter()
        os.kill(first, signal.SIGKILL)
        while set(children.read_text().split()) <= before:
            time.sleep(0.001)
            if time.perf_counter() - killed > 5:
                raise SystemExit(f"{name} was not started again within 5 s")
        taken.append(time.perf_counter() - killed)
    machine.stop()
    return taken


def scrapes(machine: Machine) -> list[float]:
    """Milliseconds of requests for /metrics, once the node's own numbers are there."""
    url = f"{machine.external}/metrics"
    eventually(lambda: "eventstore_process_memory_bytes{" in curl(url)[2])
    # On one connection the manager would make it wait after some requests.
    command = ["curl", "-s", "-o", "/dev/null", "-H", "Connection: close", "-w", "%{http_code} %{time_total}\n"]
    done = subprocess.run([*command, f"{url}?[1-{SCRAPES}]"], capture_output=True, text=True, check=True)
    answers = [line.split() for line in done.stdout.splitlines()]
    if {status for status, _seconds in answers} != {"200"}:
        raise SystemExit(f"/metrics: {done.stdout}")
    return [float(seconds) * 1000 for _status, seconds in answers]


def idle(machines: list[Machine], node: Path) -> tuple[float, float, float]:
    """The largest resident size in MB and share of a core among managers that each have a lab node; ms of a scrape."""
    for number, machine in enumerate(machines):
        machine.executable.write_bytes(node.read_bytes())
        seeds = [f"{other.ip}:30777" for other in machines if other is not machine]
        config = machine.node(
            ClusterSize=MACHINES,
            Db=str(machine.path / "db"),
            Log=str(machine.log),
            DiscoverViaDns=False,
            GossipSeed=[f"{machine.ip}:30777"],
            NodePriority=number,
        )
        machine.configure(config, GossipSeed=seeds)
        machine.start()
    eventually(lambda: sum(each["state"] in ("Master", "Slave") for each in machines[0].gossip().values()) == MACHINES)
    time.sleep(SETTLE_S)
    managers = [psutil.Process(machine.process.pid) for machine in machines]
    before = [sum(each.cpu_times()[:2]) for each in managers]
    start = time.perf_counter()
    time.sleep(IDLE_S)
    wall = time.perf_counter() - start
    used = [sum(each.cpu_times()[:2]) - earlier for each, earlier in zip(managers, before)]
    scrape = statistics.median(scrapes(machines[0]))
    resident = [each.memory_info().rss / 1e6 for each in managers]
    for machine in machines:
        machine.stop()
    return max(resident), max(used) / wall, scrape


def abused(machine: Machine) -> tuple[float, float]:
    """The largest resident size in MB, and the longest time from a kill to the new process, of one manager."""
    machine.configure(machine.node())
    machine.start()
    eventually(machine.starts)
    manager, largest, taken = psutil.Process(machine.process.pid), 0.0, []
    with contextlib.ExitStack() as stack:
        for number in range(HOSTILE):
            for port in (30777, 30778):
                client = stack.enter_context(socket.create_connection((machine.ip, port), timeout=10))
                client.setblocking(False)
                with contextlib.suppress(OSError):
                    client.send(ABUSE[number % len(ABUSE)])
                largest = max(largest, manager.memory_info().rss / 1e6)
        for _kill in range(3):
            starts = len(machine.starts())
            killed = time.perf_counter()
            os.kill(machine.starts()[-1], signal.SIGKILL)
            while len(machine.starts()) == starts and time.perf_counter() - killed < 10:
                largest = max(largest, manager.memory_info().rss / 1e6)
                time.sleep(0.005)
            # Further ends in quick succession wait on purpose.
            taken.append(time.perf_counter() - killed - PAUSES_S[len(taken)])
    machine.stop()
    return largest, max(taken)


def main() -> int:
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        program, node = folder / "es-manager.pyz", folder / "eventstored"
        zipapp.build(program, package=ROOT / "es_manager", main="es_manager.__main__:main")
        zipapp.build(node, package=ROOT / "lab/node", main="lab.node.program:main", interpreter=sys.executable)
        machines = [Machine(folder / f"machine{number}", program) for number in range(MACHINES + 2)]
        for machine in machines:
            stack.callback(machine.clean)
        taken = restarts(machines[0])
        resident, share, scrape = idle(machines[1:-1], node)
        abused_resident, abused_restart = abused(machines[-1])
    bars: list[tuple[str, float, float, str]] = [
        (f"killed to started again, worst of {NODES}", max(taken) * 1000, RESTART_BAR_S * 1000, "ms"),
        ("resident, largest manager", resident, RESIDENT_BAR_MB, "MB"),
        ("/metrics, median", scrape, SCRAPE_BAR_MS, "ms"),
        (f"resident, abused by {HOSTILE} connections a port", abused_resident, ABUSED_RESIDENT_BAR_MB, "MB"),
        ("killed to started again, meanwhile", abused_restart * 1000, ABUSED_RESTART_BAR_S * 1000, "ms"),
        (f"idle with {MACHINES} machines, busiest manager", share * 100, IDLE_BAR * 100, "% of a core"),
    ]
    print(f"killed to started again, median of {NODES}: {statistics.median(taken) * 1000:.1f} ms")
    return _report(bars)


def _report(bars: t.Sequence[tuple[str, float, float, str]]) -> int:
    for name, value, bar, unit in bars:
        print(f"{name}: {value:.2f} {unit}, {value / bar:.2f} of the bar of {bar:g} {'ok' if value <= bar else 'OVER'}")
    return int(any(value > bar for _name, value, bar, _unit in bars))


if __name__ == "__main__":
    sys.exit(main())
