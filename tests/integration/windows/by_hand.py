# SPDX-License-Identifier: GPL-3.0-or-later
"""A manager on a stand-in Windows machine that was set up by hand, with the directories of the vendor's guide."""

from __future__ import annotations

import contextlib
import json
import typing as t
import urllib.request

from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from tests.doubles.windows import services, software
from tests.doubles.windows.machine import Machine

NAME, HOME, CONFIG = "es-cluster1", "c:\\EventStore-HA-v3.4.0", "c:\\EventStore-Config"
NODE_FILE, WATCHDOG_FILE = f"{CONFIG}\\database.yaml", f"{CONFIG}\\watchdog.esconfig"


def install(machine: Machine, ip: str, ips: t.Sequence[str], **changes: object) -> None:
    """Install the manager at ``ip``, one of ``ips``. ``changes``: options of its node; None leaves one out."""
    for directory in (HOME, CONFIG, "d:\\es-data", "d:\\manager-log"):
        machine.make_directory(directory)
    for program in software.NAMES:
        machine.put(f"{HOME}\\{program}", b"3.4.0")
    common = {"IntIp": ip, "ExtIp": ip, "DiscoverViaDns": "false"}
    node = {**common, "Db": "d:\\es-data", "GossipSeed": [f"{ip}:30777"], "ClusterSize": len(ips), **changes}
    manager = {
        **common,
        "GossipSeed": [f"{other}:30777" for other in ips if other != ip],
        "EnableWatchdog": "true",
        "WatchdogConfig": WATCHDOG_FILE,
        "Log": "d:\\manager-log",
    }
    for path, options in ((NODE_FILE, node), (f"{CONFIG}\\manager.yaml", manager)):
        machine.put(
            path, "".join(f"{key}: {value}\r\n" for key, value in options.items() if value is not None).encode()
        )
    machine.put(WATCHDOG_FILE, f"# --config {NODE_FILE}\r\n".encode())
    machine.write("urlacl", {f"http://{ip}:{port}/": "D:(A;;GX;;;LS)" for port in (2112, 2113, 30777, 30778)})
    image = f'"{HOME}\\{software.NAMES[1]}" -InstanceName {NAME} -ManagerConfig "{CONFIG}\\manager.yaml"'
    services.install(machine, NAME, image, "", f"{CONFIG}\\manager.yaml")


def ask_state(ip: str) -> str:
    with contextlib.suppress(OSError), urllib.request.urlopen(f"http://{ip}:2113/info", timeout=5) as answer:
        return str(json.load(answer)["state"]).lower()
    return "down"


def await_cluster(ips: t.Sequence[str]) -> None:
    wanted = ["master", *["slave"] * (len(ips) - 1)]
    waited = wait_until(lambda: sorted(map(ask_state, ips)), lambda seen: seen == wanted, timeout_s=90)
    assert waited.ok, waited.last
