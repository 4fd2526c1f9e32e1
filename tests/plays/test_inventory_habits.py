# SPDX-License-Identifier: GPL-3.0-or-later
"""Inventories that use become for all hosts, list the hosts in another order, or lack a stopped one."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
import yaml

from tests.support.lab_site import Site, changed, lose_power

pytestmark = pytest.mark.slow  # tests/unit/test_operator_habits.py


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[Site]:
    made = Site(
        tmp_path, "127.0.228", eventstore_version="24.10.4", eventstore_tls="insecure", eventstore_discovery="seeds"
    )
    yield made
    made.remove()


def test_the_habits_of_an_inventory(site: Site) -> None:
    site.deploy()
    path = site.inventory / "hosts.yml"
    inventory = yaml.safe_load(path.read_text())
    for_all = {"vars": {"ansible_become": True, "ansible_become_exe": "/bin/false"}}
    path.write_text(yaml.safe_dump({**inventory, "all": for_all}))
    site.done("playbooks/render.yml")

    hosts = inventory["eventstore"]["hosts"] = dict(reversed(inventory["eventstore"]["hosts"].items()))
    path.write_text(yaml.safe_dump(inventory, sort_keys=False))
    done = site.play("playbooks/site.yml", "--diff")
    assert (done.returncode, set(changed(done.stdout).values())) == (0, {0}), done.stdout

    said = site.refused("playbooks/rolling_upgrade.yml", "--limit", "node1")
    assert "upgrade_pause=true" in said
    assert "lost=" not in said

    follower = "node2" if site.master() == site.nodes[2] else "node3"
    lose_power(site, follower)
    del hosts[follower]
    path.write_text(yaml.safe_dump(inventory))
    assert "2 of 3 nodes in sync, but the inventory has only 2" in site.refused("playbooks/status.yml")
    site.done("playbooks/backup.yml", "-e", f"eventstore_backup_dir={site.folder}/copies")
    assert list(site.folder.glob("copies/**/writer.chk"))
