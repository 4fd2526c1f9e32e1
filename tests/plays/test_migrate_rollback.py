# SPDX-License-Identifier: GPL-3.0-or-later
"""A switch and a return whose target loses its port after the checks. The simulation has the other failures."""

from __future__ import annotations

import contextlib
import socket
import subprocess
import uuid

import pytest

from tests.plays import default_cluster
from tests.plays.default_cluster import ATOMPUB, Project
from tests.support.ansible_runs import ANSIBLE_COMPLAINS, ROOT
from tests.support.default_site import append, stored

pytestmark = pytest.mark.slow
project = default_cluster.project
OLD, NEW = "127.1.92.41", "127.1.92.31"


def migrate_while_blocked(project: Project, ip: str, options: str) -> str:
    """Run a migration that must fail, because the port of this node is taken when the checks have passed."""
    given, said = (ROOT / "playbooks/migrate.yml", "-e", f"eventstore_inventory_group=new {options}"), ""
    with (
        contextlib.ExitStack() as ports,
        project.start(*given, environment={"PYTHONUNBUFFERED": 1}, stderr=subprocess.STDOUT) as run,
    ):
        for line in run.stdout or ():
            said += line
            if "TASK [Decide whether the running cluster may be stopped]" in line:
                ports.enter_context(socket.create_server((ip, 2113)))
    assert run.returncode, said
    assert not ANSIBLE_COMPLAINS.search(said), said
    return said


def test_a_failed_switch_and_a_failed_return_are_rolled_back(project: Project) -> None:
    project.add("old", [OLD], "4.1.4", eventstore_cluster_mode="nodes")
    project.add("new", [NEW], "26.0.4", eventstore_migrate_from="old", **ATOMPUB)
    of_old = project.fetch_login(project.play("site", "old"))
    project.play("site", "new")
    events = [str(uuid.uuid4()) for _event in range(3)]

    said = migrate_while_blocked(project, NEW, "stop_cluster=old")
    assert f"{NEW}:2113 is held by" in said
    assert "was rolled back: old takes writes" in said
    assert append(of_old, f"{OLD}:2113", events[0]) == 201

    of_new = project.fetch_login(project.play("migrate", "new", stop_cluster="old"))
    assert append(of_new, f"{NEW}:2113", events[1]) == 201

    said = migrate_while_blocked(project, OLD, "migrate_back=true stop_cluster=new")
    assert "was rolled back: new takes writes" in said
    assert append(of_new, f"{NEW}:2113", events[2]) == 201
    assert all(event in stored(of_new, f"{NEW}:2113") for event in events)
    assert not project.list_processes("old", "old1")
