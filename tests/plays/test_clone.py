# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup of another cluster in place of this one's data: who logs in, and which events are there, told by curl."""

from __future__ import annotations

import json
import shutil

import pytest

from tests.plays.test_restore import added
from tests.support.lab_site import Site, append, curl, has_full_cluster, kill_controller, stored, wait_for

CLONE = "playbooks/clone.yml"
NEW = "of-staging"


def forget_former_data(cluster: Site) -> None:
    """Other tests on this cluster count the directories that a restore has made."""
    for aside in cluster.lab.glob("node*/data/before-restore-*"):
        shutil.rmtree(aside)


# test_restore.py kills the same tasks, which clone imports.
@pytest.mark.parametrize("interrupted", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_a_cluster_becomes_a_copy_of_another_one_without_its_passwords(cluster: Site, interrupted: bool) -> None:
    cluster.need_managers()  # later nodes have no users without TLS
    folder, users = cluster.folder, f"http://{cluster.nodes[0]}/users"
    forget_former_data(cluster)
    where = {
        "eventstore_backup_dir": f"{folder}/own/{{{{ inventory_hostname }}}}",
        "eventstore_backup_fetch": f"{folder}/sent",
    }
    shutil.rmtree(folder / "sent", ignore_errors=True)  # of the other variant
    old = added(cluster)
    cluster.done("playbooks/backup.yml", "-e", json.dumps(where))
    (folder / "sent/cluster1").rename(folder / "sent/orders")  # as if it were another cluster's
    (backup,) = (folder / "sent/orders").iterdir()
    new = added(cluster)
    copy = {"eventstore_clone_of": "orders", "eventstore_admin_password": NEW, **where}
    named = ("-e", f"backup_name={backup.name}", "-e", "stop_cluster=cluster1")
    task = ("-e", json.dumps(copy))
    if interrupted:
        with cluster.start(CLONE, *named, *task) as killed:
            wait_for(lambda: list(cluster.lab.glob("node*/data/before-restore-*")))
            kill_controller(killed)
    else:
        assert "does not say that cluster1 is a copy" in cluster.refused(CLONE, *named, "-e", json.dumps(where))
        assert "-e stop_cluster=cluster1" in cluster.refused(CLONE, *named, *task, "-e", "stop_cluster=orders")
        assert "without `--limit`" in cluster.refused(CLONE, *named, *task, "--limit", "node1")
        before = cluster.state()
        cluster.done(CLONE, *named, *task, "--check", "--diff")
        assert cluster.state() == before
    said = cluster.settled(CLONE, *named, *task)
    # The killed run may have put its copy on all machines; then none is made again.
    assert "cluster1: user ops: disabled" in said or (interrupted and "restored by the interrupted run" in said)
    wait_for(lambda: has_full_cluster(cluster.net))
    for address in cluster.nodes:
        assert old in stored(address)
        assert new not in stored(address)
        logins = [
            curl(f"http://{address}/users/$current", "-u", f"admin:{password}")[0] for password in (NEW, "changeit")
        ]
        assert logins == [200, 401]
        assert curl(f"http://{address}/users/$current", "-u", "ops:changeit")[0] == 401
    assert not list(folder.glob("*/**/*-clone"))
    for command, body in (("ops/command/enable", ""), ("admin/command/reset-password", '{"newPassword": "changeit"}')):
        content = ("-H", "Content-Type: application/json", "-u", f"admin:{NEW}")
        assert curl(f"{users}/{command}", "-d", body, *content)[0] == 200
    assert append(cluster.nodes[0], new) == 201
    forget_former_data(cluster)
