# SPDX-License-Identifier: GPL-3.0-or-later
"""A switch and a return whose target loses its port after the checks. The simulation has the other failures."""

from __future__ import annotations

import contextlib
import socket
import subprocess
import uuid
from pathlib import Path

import pytest
import yaml

from tests.plays.migration import provide_group
from tests.support.ansible_runs import ANSIBLE_COMPLAINS, start_ansible
from tests.support.lab_site import ROOT, append, curl, stored

pytestmark = pytest.mark.slow

OLD, NEW = "127.1.92.41", "127.1.92.31"


def test_a_failed_switch_and_a_failed_return_are_rolled_back(tmp_path: Path) -> None:
    def play(playbook: str, group: str, *options: str, blocked: str = "") -> str:
        """Run a playbook. Take the port of the node at ``blocked`` when the checks have passed."""
        given, said = [ROOT / f"playbooks/{playbook}.yml", "-i", "hosts.yml"], ""
        for option in (f"eventstore_inventory_group={group}", *options):
            given += ["-e", option]
        how = {"cwd": tmp_path, "home": tmp_path / "home", "environment": {"PYTHONUNBUFFERED": 1}}
        with (
            contextlib.ExitStack() as ports,
            start_ansible("ansible-playbook", *given, **how, stderr=subprocess.STDOUT) as run,
        ):
            for line in run.stdout or ():
                said += line
                if blocked and "TASK [Decide whether the running cluster may be stopped]" in line:
                    ports.enter_context(socket.create_server((blocked, 2113)))
        assert bool(run.returncode) == bool(blocked), said
        assert not ANSIBLE_COMPLAINS.search(said), said
        return said

    of_new = {"eventstore_tls": "insecure", "eventstore_database_options": {"EnableAtomPubOverHttp": True}}
    with (
        provide_group(tmp_path, "old", [OLD], "4.1.4", eventstore_cluster_mode="nodes") as old,
        provide_group(tmp_path, "new", [NEW], "26.0.4", eventstore_migrate_from="old", **of_new) as new,
    ):
        (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"old": old, "new": new}))
        play("site", "old")
        play("site", "new")
        events = [str(uuid.uuid4()) for _event in range(3)]

        said = play("migrate", "new", "stop_cluster=old", blocked=NEW)
        assert f"{NEW}:2113 is held by" in said
        assert "was rolled back: old takes writes" in said
        assert append(f"{OLD}:2113", events[0]) == 201

        play("migrate", "new", "stop_cluster=old")
        assert append(f"{NEW}:2113", events[1]) == 201

        said = play("migrate", "new", "migrate_back=true", "stop_cluster=new", blocked=OLD)
        assert "was rolled back: new takes writes" in said
        assert append(f"{NEW}:2113", events[2]) == 201
        assert all(event in stored(f"{NEW}:2113") for event in events)
        assert curl(f"http://{OLD}:2113/info")[0] == 0
