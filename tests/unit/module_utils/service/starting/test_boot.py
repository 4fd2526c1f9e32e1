# SPDX-License-Identifier: GPL-3.0-or-later
"""Holds and histories, as the unit's command and the manager read them, and as playbooks compare them."""

from __future__ import annotations

import os
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    data_directory,
    history_marker,
    identity,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from tests.doubles.database import Database
from tests.support.kills import each_kill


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


def check_options(config: str, text: str, *more: t.Any, **variables: str) -> subprocess.CompletedProcess[str]:
    """Run the unit's check with these options, in which HERE stands for the directory of the configuration."""
    here = os.path.dirname(config)
    Path(config).write_text(text.replace("HERE", here))
    environment = {"PATH": os.environ["PATH"], **{name: it.replace("HERE", here) for name, it in variables.items()}}
    return subprocess.run(boot.make_check(config, *more), env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("text", "variables"),
    [
        ("Db: HERE/new\n", {}),
        ("ClusterSize: 3\r\ndb:  'HERE/a new one'  # was HERE/data\r\n", {}),
        ('# Db: HERE/data\nDb: "HERE/new"\nMemDb: false\nDbLogFormat: V2\n', {}),
        ("Db: HERE/copy\n", {}),
        ("ClusterSize: 3\n", {}),
        ("Db: HERE/data\nMemDb: True\n", {}),
        ("Db: HERE/data\n", {"EVENTSTORE_DB": "HERE/new"}),
        ("Db: HERE/data\n", {"KURRENTDB_MEM_DB": "true"}),
    ],
)
def test_a_unit_does_not_start_a_node_whose_options_name_other_data(
    tmp_path: Path, config: str, text: str, variables: dict[str, str]
) -> None:
    shutil.copytree(tmp_path / "data", tmp_path / "copy")  # which may be out of date
    done = check_options(config, text, **variables)
    assert (done.returncode, f"This node had its data in {tmp_path}/data, but" in done.stderr) == (1, True)


@pytest.mark.parametrize(
    ("text", "variables"),
    [
        ("Db: HERE/data\n", {}),
        ("Db: HERE/link/ # a link\nMemDb: false\n", {}),
        ("Db: 'HERE/data'\r\n", {"EVENTSTORE_DB": ""}),
        ("Db: HERE/new\n", {"KURRENTDB_DB": "HERE/data"}),
        ("Db: HERE/data\nMemDb: true\n", {"EVENTSTORE_MEM_DB": "false"}),
        # The shell cannot be sure of the following, and a doubt must not keep a cluster down.
        ("Db: HERE/new\n", {"EVENTSTORE_DB": "${env:OTHER}"}),
        ("Db:\n  HERE/data\n", {}),
        ("\ufeffDb: HERE/data\n", {}),
        ('{"Db": "HERE/data"}\n', {}),
        ("KurrentDB:\n  Db: HERE/data\n", {}),
        ("Db: HERE/data\ndb: HERE/new\n", {}),
        ('Db: "HERE/d\\x61ta"\n', {}),
    ],
)
def test_a_unit_starts_a_node_whose_options_may_name_its_data(
    tmp_path: Path, config: str, text: str, variables: dict[str, str]
) -> None:
    (tmp_path / "link").symlink_to("data")
    done = check_options(config, text, **variables)
    assert (done.returncode, done.stderr) == (0, "")


def test_a_node_without_the_option_may_have_its_data_in_a_default_directory(
    tmp_path: Path, config: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)  # as a unit runs in the directory of the program
    assert check_options(config, "ClusterSize: 3\n").returncode == 0
    assert "for db in /var/lib/eventstore /var/lib/kurrentdb " in boot.make_check(config)[2]


@pytest.mark.parametrize("text", ["ClusterSize: 3\n", "Db: HERE/new\n"])
def test_the_options_are_not_compared_if_a_json_file_may_override_them(
    tmp_path: Path, config: str, monkeypatch: pytest.MonkeyPatch, text: str
) -> None:
    (tmp_path / "program/config").mkdir(parents=True)
    monkeypatch.chdir(tmp_path / "program")
    Path("config/own.json").write_text('{"KurrentDB": {"DbLogFormat": "V2"}}')
    assert check_options(config, text).returncode == 1
    Path("config/own.json").write_text(f'{{"EventStore": {{"Db": "{tmp_path}/data"}}}}')
    assert check_options(config, text).returncode == 0


def test_a_start_by_the_collection_lets_the_unit_use_data_that_were_copied(tmp_path: Path, config: str) -> None:
    shutil.copytree(tmp_path / "data", tmp_path / "new")
    data.follow(Place(config, str(tmp_path / "new"), "", False, "Db"))
    assert check_options(config, "Db: HERE/new\n").returncode == 0


def test_a_node_that_has_never_written_may_get_another_directory(tmp_path: Path, config: str) -> None:
    (tmp_path / "data/writer.chk").write_bytes(bytes(8))
    assert check_options(config, "Db: HERE/new\n").returncode == 0


def test_the_options_are_not_compared_if_a_command_line_may_override_them(tmp_path: Path, config: str) -> None:
    def starts_with(argv: list[str]) -> bool:
        return check_options(config, "Db: HERE/new\n", argv, str(tmp_path)).returncode == 0

    (tmp_path / "es_service.conf").write_text(f"{systemd.MARK}[Service]\nExecStart=\nExecStart=/bin/node\n")
    (tmp_path / "limits.conf").write_text("[Service]\nLimitNOFILE=65536\n")
    assert not starts_with(["node", "--db-log-format", "V2"])
    assert starts_with(["node", "--db", "/data"])
    assert starts_with(["node", "--db=/data"])
    (tmp_path / "own.conf").write_text("[Service]\nExecStart=\nExecStart=/bin/script\n")
    assert starts_with(["node"])


def test_a_crash_while_the_mark_changes_keeps_no_node_down(tmp_path: Path, config: str) -> None:
    mark = history_marker.make_mark(identity.ORIGINAL, "25.1.4")
    for kills in each_kill(lambda: history_marker.record(config, str(tmp_path / "data"), mark)):
        assert starts(config), kills
    assert history_marker.read_noted(config) == [mark]


def test_only_the_same_operation_continues_a_hold_and_only_of_a_dead_run() -> None:
    nodes = {"es1/database": {"hold": holds.Hold("patch", "ann@laptop:17:es1", "noon")._asdict()}}
    assert "-e release_hold=es1" in holds.find_holds(nodes)[0].hint
    assert holds.find_holds(nodes, operation=Operation.of_playbook("restore"))
    assert not holds.find_holds(nodes, operation=Operation.of_playbook("patch"))
    assert (
        "still runs"
        in holds.find_holds(nodes, operation=Operation.of_playbook("patch"), is_running=lambda _owner: True)[0].text
    )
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
