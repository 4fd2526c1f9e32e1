# SPDX-License-Identifier: GPL-3.0-or-later
"""Holds and histories, as the unit's command and the manager read them, and as playbooks compare them."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    data_directory,
    history_marker,
    identity,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds
from tests.doubles.database import Database
from tests.kills import each_kill


@pytest.fixture
def config(tmp_path: Path) -> str:
    """The configuration of a node that has run with its data in the directory data."""
    Database(tmp_path / "data").write(900)
    path = str(tmp_path / "a node's.yaml")
    history_marker.note_directory(path, str(tmp_path / "data"))
    history_marker.record(path, str(tmp_path / "data"), history_marker.make_mark(identity.ORIGINAL, "24.10.4"))
    return path


def starts(config: str) -> bool:
    by_unit = subprocess.run(boot.make_check(config), capture_output=True, check=False).returncode == 0
    assert by_unit == (not boot.find_obstacle(config))
    return by_unit


def test_a_held_node_does_not_start_until_it_is_released(config: str) -> None:
    assert starts(config)
    holds.acquire(config, "patch", "ann@laptop:17:es1")
    assert not starts(config)
    assert "held by playbook patch of ann@laptop:17:es1" in boot.find_obstacle(config)
    holds.release(config)
    assert starts(config)


@pytest.mark.parametrize("line", [None, "", f"{'0' * 32} original 24.10.4\n"])
def test_a_node_with_exchanged_data_does_not_start(tmp_path: Path, config: str, line: str | None) -> None:
    mark = tmp_path / "data/log-history"
    mark.unlink() if line is None else mark.write_text(line)
    assert not starts(config)


@pytest.mark.parametrize("name", ["data/truncate.chk", "data/log-history", "data"])
def test_an_unreadable_file_is_not_reported_as_damaged(tmp_path: Path, config: str, name: str) -> None:
    (tmp_path / name).chmod(0)
    as_in_the_unit = ["setpriv", "--bounding-set=-all"] if os.geteuid() == 0 else []
    done = subprocess.run([*as_in_the_unit, *boot.make_check(config)], capture_output=True, text=True, check=False)
    (tmp_path / name).chmod(0o700)
    assert done.returncode == 1
    assert done.stderr.startswith(f"{tmp_path / name} cannot be read by the account ")


def test_a_crash_while_the_mark_changes_keeps_no_node_down(tmp_path: Path, config: str) -> None:
    mark = history_marker.make_mark(identity.ORIGINAL, "25.1.4")
    for kills in each_kill(lambda: history_marker.record(config, str(tmp_path / "data"), mark)):
        assert starts(config), kills
    assert history_marker.read_noted(config) == [mark]


def test_only_the_same_operation_continues_a_hold_and_only_of_a_dead_run() -> None:
    nodes = {"es1/database": {"hold": holds.Hold("patch", "ann@laptop:17:es1", "noon")._asdict()}}
    assert "-e release_hold=es1" in holds.find_holds(nodes)[0].hint
    assert holds.find_holds(nodes, operation="restore")
    assert not holds.find_holds(nodes, operation="patch")
    assert "still runs" in holds.find_holds(nodes, operation="patch", is_running=lambda _owner: True)[0].text
    assert not holds.find_holds(nodes, released=["es1"])


@pytest.mark.parametrize(
    ("one", "other", "different"),
    [("a/original", "a/b@1", True), ("/original", "/b@1", True), ("a/unknown", "a/b@1", False), ("a", "b/b@1", True)],
)
def test_logs_that_have_forked_are_two_databases(one: str, other: str, different: bool) -> None:
    assert identity.are_different(one, other) is different


def test_a_node_that_has_to_cut_all_has_no_database_of_its_own(tmp_path: Path) -> None:
    made = Database(tmp_path, 2**20)
    made.write(5000)
    made.begin_epoch("one")
    assert data_directory.find(str(tmp_path)).identity == "one"
    (tmp_path / "truncate.chk").write_bytes(bytes(8))
    assert data_directory.find(str(tmp_path)).identity == ""


def test_a_directory_that_the_node_has_not_used_is_not_its_own(tmp_path: Path, config: str) -> None:
    data.require_own(config, str(tmp_path / "data"), str(tmp_path / "data/index"), refused="No")
    with pytest.raises(ServiceError, match="but the node has them in"):
        data.require_own(config, str(tmp_path), str(tmp_path / "index"), refused="No")
    with pytest.raises(ServiceError, match="but has another database"):
        data.require_own(config, str(tmp_path / "data"), str(Database(tmp_path / "other").path), refused="No")
    with pytest.raises(ServiceError, match="but lies in another database"):
        data.require_own(config, str(tmp_path / "data"), str(tmp_path / "other/index"), refused="No")
    with pytest.raises(ServiceError, match="no node of this cluster is known to have used it"):
        data.require_own(str(tmp_path / "new.yaml"), str(tmp_path / "data"), "", refused="No")


@pytest.mark.parametrize("length", [0, 1, 7, 8])
def test_a_node_does_not_start_with_an_incomplete_truncate_checkpoint(config: str, tmp_path: Path, length: int) -> None:
    (tmp_path / "data/truncate.chk").write_bytes(b"\xff" * length)
    assert starts(config) == (length == 8)
    for chunk in tmp_path.glob("data/chunk-*"):
        chunk.unlink()
    assert starts(config), "a first start that was killed has no log to lose"


def test_absent_data_are_left_to_the_check_for_lost_data(config: str, tmp_path: Path) -> None:
    shutil.rmtree(tmp_path / "data")
    assert boot.find_obstacle(config) == boot.find_obstacle(str(tmp_path / "new.yaml")) == ""
