# SPDX-License-Identifier: GPL-3.0-or-later
"""A play may replace the data of a stopped node. A mount that hides them is a mistake."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient
from tests.doubles.database import Database
from tests.unit.module_utils.service.test_handler import Host

REFUSED = "finds another database there, or none"
OWN_MOUNTS = ["unshare", "--map-root-user", "--mount"]
# Prints whether a command leaves the same mount for a process that has a file open, and for the next one.
COMPARE_MOUNTS = """
import os, subprocess, sys
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files.locations import identify
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.database_summary import identify_mount
subprocess.run("mkdir disk && mount -t tmpfs disk disk && mkdir disk/db disk/other", shell=True, check=True)
db = os.path.realpath("disk/db")
before = identify(db)
with open(f"{db}/writer.chk", "w"):
    subprocess.run(sys.argv[1], shell=True, check=True)
    print(identify_mount(os.getpid(), db) == before, identify(db) == before)
"""


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    # These databases have no epoch, from which a real one gets its ID.
    monkeypatch.setattr(identity, "read_database_id", lambda head, _end: head[: identity.HEADER_BYTES].hex())
    return Host(tmp_path, monkeypatch)


def replace_data(host: Host, end: int = 0) -> None:
    shutil.rmtree(host.folder / "orders")
    if end:
        Database(host.folder / "orders").write(end)


def require_start(host: Host, state: str = "started") -> None:
    host.run(state, check=True)
    assert host.run(state)["pid"] == host.pid
    assert ["were deleted or replaced" in warning for warning in host.warnings] == [True]
    assert (host.run("started")["changed"], host.warnings) == (False, [])


@pytest.mark.parametrize("state", ["started", "restarted"])
@pytest.mark.parametrize("end", [0, 500, 1500])
def test_the_data_of_a_stopped_node_may_be_replaced(host: Host, end: int, state: str) -> None:
    host.run("stopped")
    replace_data(host, end)
    require_start(host, state)


def test_a_node_may_be_purged_and_installed_again(host: Host) -> None:
    host.run("started")
    replace_data(host, 500)
    host.boot()
    require_start(host)


def test_a_node_that_a_restart_has_left_down_may_be_reset(host: Host) -> None:
    host.boot = lambda: None
    with pytest.raises(EventStoreError, match="it exited"):
        host.run()
    del host.boot
    host.run("stopped")
    replace_data(host)
    require_start(host)


def test_data_that_vanish_within_a_restart_stay_refused(host: Host) -> None:
    host.patch(host, "boot", lambda: (replace_data(host), Host.boot(host)))
    with pytest.raises(EventStoreError, match="It was stopped again"):
        host.run()
    host.require_refusal(REFUSED, "started")


def test_a_disk_that_was_mounted_before_the_stop_is_refused(host: Host) -> None:
    host.disk = "new"
    host.run("stopped")
    replace_data(host)
    host.require_refusal(REFUSED, "started")


@pytest.mark.parametrize("disk", ["data", ""])
def test_an_unknown_mount_is_not_taken_for_the_same(host: Host, disk: str) -> None:
    host.run("stopped")
    note = {**json.loads(host.note.read_text()), "format": 2}
    del note["mount"]
    host.note.write_text(json.dumps(note))
    host.disk = disk
    replace_data(host)
    host.require_refusal(REFUSED, "started")


@pytest.mark.parametrize(("end", "leader_end"), [(0, 0), (0, 100), (1500, 0), (1500, 1600)])
def test_the_data_of_a_whole_cluster_may_be_replaced(host: Host, end: int, leader_end: int) -> None:
    host.join_cluster()
    ClusterClient.sweep.return_value.master.own.writer_checkpoint = leader_end
    host.run("stopped")
    replace_data(host, end)
    require_start(host)


@pytest.mark.parametrize("end", [0, 500, 1500])
def test_a_member_gets_no_other_database_while_a_peer_runs_with_the_former_one(host: Host, end: int) -> None:
    """Two emptied members would elect each other, and a short log can win by its epochs."""
    host.join_cluster()
    sweep, peer = ClusterClient.sweep.return_value, Mock()
    sweep.master, sweep.views, peer.own.instance_id = None, [peer, Mock(own=None)], "as at the stop"
    host.run("stopped")
    replace_data(host, end)
    host.require_refusal("other members still run with the former one", "started")
    peer.own.instance_id = "restarted"
    assert host.run("started")["pid"] == host.pid
    assert "can lose it at the next election" in host.warnings[0]


def test_a_member_does_not_bring_a_longer_log_to_its_former_leader(host: Host) -> None:
    host.join_cluster()
    ClusterClient.sweep.return_value.master.own.writer_checkpoint = 900
    host.run("stopped")
    replace_data(host, 1500)
    host.require_refusal(REFUSED, "started")


def test_an_emptied_member_does_not_start_as_a_cluster_of_one(host: Host) -> None:
    host.join_cluster()
    ClusterClient.sweep.return_value.master.own.writer_checkpoint = 900
    host.run("stopped")
    replace_data(host)
    host.change(host.unit, "Environment=EVENTSTORE_CLUSTER_SIZE=1")
    host.variables = {"EVENTSTORE_CLUSTER_SIZE": "1"}
    host.require_refusal(REFUSED, "started")


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("rm -r disk/db", "True True"),
        ("rm -r disk/db && mv disk/other disk/db", "True True"),
        ("mount --bind disk/db disk/db", "True True"),  # as the sandbox of a unit does
        ("mount --bind disk/other disk/db", "True False"),
        ("mount -t tmpfs new disk/db", "True False"),
        ("mount -t tmpfs new disk", "True False"),
        ("umount --lazy disk", "False False"),
    ],
)
def test_real_mounts_are_told_from_replaced_files(tmp_path: Path, command: str, expected: str) -> None:
    if not shutil.which("unshare") or subprocess.run([*OWN_MOUNTS, "true"], check=False).returncode:
        pytest.skip("this account cannot make a mount namespace")
    environment = {**os.environ, "PYTHONPATH": str(Path(__file__).parents[4] / "collections")}
    program = [*OWN_MOUNTS, sys.executable, "-c", COMPARE_MOUNTS, command]
    assert subprocess.check_output(program, cwd=tmp_path, env=environment, text=True).strip() == expected
