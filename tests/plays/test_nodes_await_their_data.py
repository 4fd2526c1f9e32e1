# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook site leaves the nodes down while their cluster has backups, until a playbook brings their data.

test_every_host_is_lost.py has the plain rebuild, and unit/plugin_utils/steps/test_closed_in_every_state.py the rules.
"""

from __future__ import annotations

import shutil
import typing as t
import uuid

import pytest

from tests.plays import default_cluster
from tests.plays.default_cluster import Project
from tests.plays.test_empty_nodes import out_of_reach
from tests.support.default_site import log_in
from tests.support.lab_site import HOSTS, OPEN, Site, append, lose_power, stored

if t.TYPE_CHECKING:
    from pathlib import Path

pytestmark = pytest.mark.slow
project = default_cluster.project
DOWN = "The nodes stay DOWN"
LISTED = {"eventstore_backup_list": "echo 20261227T160428Z-node1-database"}


def test_two_new_hosts_get_the_copy_on_the_controller_and_the_third_joins(tmp_path: Path) -> None:
    where: t.Any = {"eventstore_backup_dir": "{{ lab_machine }}/backups", "eventstore_backup_fetch": "backups"}
    site, event = Site(tmp_path, "127.0.223", **where), str(uuid.uuid4())
    try:
        site.deploy()
        assert append(site.master(), event) == 201
        site.done("playbooks/backup.yml")
        lose_power(site, *HOSTS)
        for host in HOSTS:
            shutil.rmtree(site.lab / host)

        said = site.done("playbooks/site.yml", "--limit", "node1,node2")
        assert "restore -e backup_name=latest -e stop_cluster=cluster1 -e lost=node3" in said
        assert not site.node_processes()
        away = out_of_reach(site, "node3")
        site.done("playbooks/restore.yml", "-e", "backup_name=latest stop_cluster=cluster1 lost=node3", *away)
        site.deploy()
        assert all(event in stored(node) for node in site.nodes)
    finally:
        site.remove()


def test_new_cluster_starts_a_held_node_with_its_passwords(project: Project) -> None:
    project.add("eventstore", ["127.0.223.81"], "26.0.4", **LISTED)
    assert DOWN in project.play("site")
    assert "the cluster has backups" in project.play("status", fails=True)
    login = project.fetch_login(project.play("site", new_cluster="eventstore"))
    assert log_in("127.0.223.81:2113", login, login.with_default_password()) == [200, 401]


def test_an_open_cluster_with_projections_migrates_to_held_nodes_of_21_10(project: Project) -> None:
    options = {"eventstore_database_options": {"RunProjections": "All"}}
    old = project.add("old", ["127.0.223.82"], "3.4.0", eventstore_cluster_mode="nodes", **options)
    old["vars"] |= OPEN
    options = {"eventstore_database_options": {"RunProjections": "All", "EnableAtomPubOverHttp": True}}
    project.add("new", ["127.0.223.83"], "21.10.11", eventstore_migrate_from="old", **options, **LISTED)
    project.play("site", "old")
    assert "eventstore.cluster.migrate" in project.play("site", "new").partition(DOWN)[2]
    project.play("migrate", "new")
    project.play("migrate", "new", stop_cluster="old")
    assert "open-projections: on 21.10" in project.play("status", "new", fails=True)
