# SPDX-License-Identifier: GPL-3.0-or-later
"""The guide's migration: from the vendor's cluster on three stand-in Windows hosts to Linux, beginning with adopt."""

from __future__ import annotations

import base64
import contextlib
import uuid
from pathlib import Path

import pytest
import yaml

from tests.doubles.windows import services
from tests.integration.windows import by_hand
from tests.integration.windows.machines import PASSWORD, ROOT, Ansible, Windows
from tests.plays.migration import provide_group
from tests.support.lab_site import append, curl, stored

pytestmark = pytest.mark.slow  # from Linux: plays/test_migrate.py

OLD = {f"127.1.88.2{number}": way for number, way in enumerate(("winrm", "psrp", "ssh"), 1)}
NEW = "127.1.88.11"
LOGS = "d:\\es-log\\2027-01-02"
ACCEPTED = "[PID:1] External TCP connection accepted: [Normal, 10.9.0.%d:3, L10.0.0.1:1113, {c6}].\r\n"


def test_a_hand_made_cluster_migrates_to_linux_and_returns(tmp_path: Path) -> None:
    ansible, ips = Ansible(tmp_path / "controller"), list(OLD)

    def play(playbook: str, group: str, *arguments: str) -> str:
        given = ("-e", f"eventstore_inventory_group={group}", "-e", f"ansible_password={PASSWORD}", *arguments)
        done = ansible.command("ansible-playbook", str(ROOT / f"playbooks/{playbook}.yml"), *given, timeout=1200)
        assert [windows.refused() for windows in machines] == [[], [], []]
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    with contextlib.ExitStack() as stack:
        machines = [stack.enter_context(Windows(tmp_path / ip, way, ip, firewall="off")) for ip, way in OLD.items()]
        for windows in machines:
            by_hand.install(windows.machine, windows.ip, ips, Log="d:\\es-log")
            windows.machine.make_directory(LOGS)
            assert services.start(windows.machine, by_hand.NAME) == 0
        options = {"eventstore_tls": "insecure", "eventstore_database_options": {"EnableAtomPubOverHttp": True}}
        new = stack.enter_context(
            provide_group(tmp_path, "new", [NEW], "26.0.4", eventstore_migrate_from="old", **options)
        )
        hosts = {f"old{number}": windows.variables for number, windows in enumerate(machines, 1)}
        (ansible.folder / "hosts.yml").write_text(yaml.safe_dump({"old": {"hosts": hosts}}))
        (ansible.folder / "new.yml").write_text(yaml.safe_dump({"new": new}))
        play("site", "new", "-i", "new.yml")
        by_hand.await_cluster(ips)
        play("adopt", "old", "-i", "hosts.yml", "-e", "adopt_inventory=old.yml")
        events, both = [str(uuid.uuid4()) for _event in range(6)], ("-i", "old.yml", "-i", "new.yml")

        assert {append(f"{ips[0]}:2113", event) for event in events[:3]} == {201}
        for number, windows in enumerate(machines, 1):
            windows.machine.put(f"{LOGS}\\a-cluster-node.log", (ACCEPTED % number).encode())
        rehearsal = play("migrate", "new", *both)
        assert "-e stop_cluster=cluster1" in rehearsal
        assert "cannot serve these TCP clients of cluster1: 10.9.0.1, 10.9.0.2, 10.9.0.3" in rehearsal
        assert {append(f"{ips[0]}:2113", event) for event in events[3:]} == {201}
        play("migrate", "new", *both, "-e", "stop_cluster=cluster1", "-e", "accept_loss=migration-clients")
        assert all(event in stored(f"{NEW}:2113") for event in events)
        for windows in machines:
            assert by_hand.ask_state(windows.ip) == "down"
            assert services.start(windows.machine, by_hand.NAME) != 0  # it is disabled
            assert not [name for name in windows.files(by_hand.CONFIG) if "requests" in name]
            assert (
                base64.b64encode(b"admin:changeit").decode()
                not in (windows.machine.folder / "started.jsonl").read_text()
            )

        play("migrate", "new", *both, "-e", "migrate_back=true")
        by_hand.await_cluster(ips)
        assert all(event in stored(f"{ips[1]}:2113") for event in events)
        assert curl(f"http://{NEW}:2113/info")[0] == 0
