# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that status names lead out of a deleted log and out of a killed restore, with all events."""

from __future__ import annotations

import contextlib
import shutil
import subprocess

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import lock_directory
from tests.plays.test_restore import RESTORE, added, back_up
from tests.support.advice import read_advice
from tests.support.lab_site import Site, has_full_cluster, kill_controller, lose_power, stored, wait_for

pytestmark = pytest.mark.slow  # unit/module_utils/service/running/test_lost_log.py, starting/test_holds.py
STATUS, START = "playbooks/status.yml", "playbooks/start.yml"


def test_a_deleted_log_is_saved_and_put_back(cluster: Site) -> None:
    event, data = added(cluster), cluster.lab / "node3/data"
    node = cluster.node("node3")
    for path in filter(lambda path: path.is_file(), list(data.iterdir())):
        path.unlink()
    said = cluster.refused(STATUS)
    assert "log-deleted" in said
    assert "log-deleted" in cluster.refused("playbooks/stop.yml", "--limit", "node3", "-e", "stop_cluster=cluster1")
    assert node.is_running()
    (save,) = [command for advice in read_advice(said) for command in advice.commands if command.line]
    subprocess.run(["/bin/sh", "-c", save.line], check=True)
    lose_power(cluster, "node3")
    (saved,) = data.parent.glob("data-saved-*")
    assert {"writer.chk", "log-history"} <= {path.name for path in saved.iterdir()}
    shutil.copytree(saved, data, dirs_exist_ok=True)
    shutil.rmtree(saved)
    cluster.done(START)
    wait_for(lambda: has_full_cluster(cluster.net))
    wait_for(lambda: event in stored(cluster.nodes[2]))


def test_a_restore_that_was_killed_after_one_machine_is_abandoned_by_one_command(cluster: Site) -> None:
    backup = back_up(cluster)
    event = added(cluster)
    there = {*cluster.lab.glob("node*/data/before-restore-*")}
    note = cluster.lab / "node1/config/database.yaml.history"
    before = note.read_text()  # which may be of another test's restore
    with contextlib.ExitStack() as locks:
        with cluster.start(RESTORE, *backup, "-e", "stop_cluster=cluster1", "--forks", "1") as killed:
            wait_for((cluster.lab / "node1/config/database.yaml.hold").exists)
            for host in ("node2", "node3"):  # so that they keep their data even if the kill comes late
                locks.enter_context(lock_directory(cluster.lab / host / "data", "is still staging"))
            wait_for(lambda: before not in note.read_text())
            kill_controller(killed)
        said = cluster.refused(STATUS)
    finish, abandon = (
        advice.commands[0]
        for advice in read_advice(said)
        if advice.commands[0].playbook in ("restore", "start") and advice.commands[0].arguments
    )
    assert backup[3] in finish.arguments
    assert abandon.arguments == ("-e", "release_hold=node1,node2,node3", "-e", "start_empty=node1")
    cluster.done(START, *abandon.arguments)
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))
    cluster.settled(STATUS)
    for aside in {*cluster.lab.glob("node*/data/before-restore-*")} - there:
        shutil.rmtree(aside)
