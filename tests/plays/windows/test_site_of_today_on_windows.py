# SPDX-License-Identifier: GPL-3.0-or-later
"""site.yml with nodes of 24.10.6 on three stand-in Windows machines: each is a service itself.

What is true is told by curl and the machines' folders.
"""

from __future__ import annotations

import contextlib
import json
import pathlib

import pytest
import yaml

from tests.doubles.windows.software import windows_archive
from tests.integration.windows.machines import ROOT, Ansible, Windows
from tests.support.lab_site import changed, curl

NET = "127.0.94"
HOSTS = {"node1": "winrm", "node2": "psrp", "node3": "ssh"}
SERVICE = "es-cluster1-database"
VERSION = "24.10.6"

pytestmark = pytest.mark.slow  # the service alone: test_es_service_on_windows.py


def test_from_nothing_to_a_quorum_and_back(tmp_path: pathlib.Path) -> None:
    archive = windows_archive(tmp_path, VERSION)
    variables = {
        "eventstore_version": VERSION,
        "eventstore_tls": "insecure",
        "eventstore_discovery": "seeds",
        "eventstore_archive": str(archive),
        "eventstore_archive_checksum": f"sha256:{archive.with_name(f'{archive.name}.sha256').read_text().strip()}",
    }
    ansible = Ansible(tmp_path / "ansible")
    with contextlib.ExitStack() as stack:
        machines = {
            host: stack.enter_context(Windows(tmp_path / host, way, f"{NET}.{last}"))
            for last, (host, way) in enumerate(HOSTS.items(), start=11)
        }
        hosts = {host: {"eventstore_int_ip": each.ip, **each.variables} for host, each in machines.items()}
        inventory = tmp_path / "inventory.yml"
        inventory.write_text(yaml.safe_dump({"eventstore": {"vars": variables, "hosts": hosts}}))

        def play(name: str, *arguments: str) -> str:
            done = ansible.command("ansible-playbook", str(ROOT / "playbooks" / name), "-i", str(inventory), *arguments)
            assert [machine.refused() for machine in machines.values()] == [[], [], []], done.stdout
            assert done.returncode == 0, done.stdout + done.stderr
            return done.stdout

        assert "cluster1 has quorum, 3 of 3 nodes in sync" in play("site.yml")
        said = [json.loads(curl(f"http://{machine.ip}:2113/info")[1]) for machine in machines.values()]
        assert sorted(each["state"] for each in said) == ["follower", "follower", "leader"]
        for machine in machines.values():
            assert machine.urlacl == {}
            assert list(machine.services) == [SERVICE]
            assert machine.services[SERVICE]["failure_actions"] == [[1, 5000]] * 3
        assert changed(play("site.yml")) == dict.fromkeys(HOSTS, 0)
        assert "cluster1: nothing was due" in play("apply.yml")
        option = json.dumps({"eventstore_database_options": {"StatsPeriodSec": 45}})
        assert "after site, rolling_restart" in play("apply.yml", "-e", option)
        for machine in machines.values():
            running = json.loads(curl(f"http://{machine.ip}:2113/info/options")[1])
            assert [each["value"] for each in running if each["name"] == "StatsPeriodSec"] == ["45"]
        play("remove.yml", "-e", "stop_cluster=cluster1")
        assert [machine.services for machine in machines.values()] == [{}, {}, {}]
