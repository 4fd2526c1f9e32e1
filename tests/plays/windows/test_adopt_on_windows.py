# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks adopt and site on a generated cluster that really runs, and then a restart of all its hosts."""

from __future__ import annotations

import contextlib
import json
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.doubles.windows import services
from tests.integration.windows import hand_made
from tests.integration.windows.machines import PASSWORD, ROOT, Ansible, Windows
from tests.support.lab_site import curl, wait_for

pytestmark = pytest.mark.slow  # more clusters, without playbooks: integration/windows/test_hand_made.py

SEED = 23  # a domain account, the vendor's directory of programs, and files with other names


def start_all(machines: t.Iterable[Windows], hosts: t.Sequence[hand_made.Host]) -> None:
    def list_states() -> list[str]:
        answers = [curl(f"http://{node}/info") for host in hosts for node in host.nodes]
        return sorted(json.loads(body)["state"] if status == 200 else "" for status, body in answers)

    for windows, host in zip(machines, hosts):
        assert services.start(windows.machine, host.service) == 0
    wait_for(lambda: (states := list_states()) == ["master", *["slave"] * (len(states) - 1)])


def test_the_cluster_is_the_same_after_adopt_site_and_a_reboot(tmp_path: Path) -> None:
    cluster, ansible = hand_made.Cluster(SEED), Ansible(tmp_path / "controller")

    def play(playbook: str, inventory: str, *arguments: str) -> str:
        path, password = str(ROOT / f"playbooks/{playbook}.yml"), f"ansible_password={PASSWORD}"
        done = ansible.command("ansible-playbook", path, "-i", inventory, "-e", password, *arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    with contextlib.ExitStack() as stack:
        machines = {}
        for number, ip in enumerate(cluster.ips):
            settings: dict[str, t.Any] = {"addresses": cluster.list_addresses(number), "accounts": hand_made.ACCOUNTS}
            windows = Windows(tmp_path / ip, "psrp", ip, firewall="off", **settings)
            machines[f"node{number + 1}"] = stack.enter_context(windows)
        hosts = [cluster.install(windows.machine, number) for number, windows in enumerate(machines.values())]
        start_all(machines.values(), hosts)
        before = [hand_made.observe(windows.machine) for windows in machines.values()]
        given = {"old": {"hosts": {name: windows.variables for name, windows in machines.items()}}}
        (ansible.folder / "hosts.yml").write_text(yaml.safe_dump(given))
        group = ("-e", "eventstore_inventory_group=old")
        play("adopt", "hosts.yml", *group)
        play("site", "adopted.yml", *group)
        assert play("site", "adopted.yml", *group).count("changed=0") == len(machines)
        play("rolling_restart", "adopted.yml", *group)
        for windows in machines.values():
            services.end_all(windows.machine)
        start_all(machines.values(), hosts)
        assert [hand_made.observe(windows.machine) for windows in machines.values()] == before
