# SPDX-License-Identifier: GPL-3.0-or-later
"""A play that was written for release 1.0 does what it did, with managers and without."""

from __future__ import annotations

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from tests.lab_site import BIN, HOSTS, ROOT, Site
from tests.watcher import Watcher


@pytest.mark.parametrize(
    ("cluster", "machines"),
    [("managers", HOSTS[:1]), ("managers", HOSTS), ("nodes", HOSTS)],
    indirect=["cluster"],
)
@pytest.mark.slow  # unit/promises/test_offered.py checks the names, and test_rolling.py the roll
def test_roles_under_their_former_names(cluster: Site, machines: tuple[str, ...]) -> None:
    """``machines``: those that are stopped, started and restarted by themselves. The roll takes all."""
    ran = cluster.pids()
    variables = json.dumps({"rolling_all": "cluster1", "machines": ",".join(machines)})
    with Watcher(cluster.nodes) as watcher:
        output = cluster.done("tests/plays/former_names.yml", "-e", variables)
    assert watcher.worst == 1, watcher.worst_nodes
    assert all(pid != ran[host] for host, pid in cluster.pids().items())
    assert set(re.findall(r"stopped (node\d), now pid \d+", output)) == set(machines)


def test_a_cluster_in_a_group_of_another_name(tmp_path: Path) -> None:
    hosts = {f"node{last}": {"eventstore_int_ip": f"192.0.2.{last}"} for last in (1, 2, 3)}
    variables = {"eventstore_version": "3.4.0", "eventstore_discovery": "seeds", "preflight_group": "db_nodes"}
    (tmp_path / "hosts.json").write_text(json.dumps({"db_nodes": {"hosts": hosts, "vars": variables}}))
    planned = {"ansible.builtin.include_role": {"name": "eventstore.cluster.preflight", "tasks_from": "plan"}}
    shown = {"ansible.builtin.debug": {"msg": "planned {{ preflight_plan.hosts | join(' ') }}"}, "run_once": True}
    play = {"hosts": "db_nodes", "gather_facts": False, "tasks": [planned, shown]}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    done = subprocess.run(
        [BIN / "ansible-playbook", "-i", "hosts.json", "play.json"],
        cwd=tmp_path,
        env={**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_HOME": str(tmp_path)},
        capture_output=True,
        text=True,
        check=False,
    )
    assert "planned node1 node2 node3" in done.stdout, done.stdout + done.stderr


@pytest.mark.slow  # test_site.py deploys from the inventory of today
def test_the_labs_inventory_of_release_1(tmp_path: Path) -> None:
    site = Site(tmp_path, "127.0.123", lab_nameserver=None, eventstore_nameservers=["127.0.123.10:15353"])
    try:
        site.deploy()
    finally:
        site.remove()
