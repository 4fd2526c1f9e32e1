# SPDX-License-Identifier: GPL-3.0-or-later
"""Which whole backups a node takes; the rest is in module_utils/recovery/backup and integration/test_restore.py."""

from __future__ import annotations

import os
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup as operation
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import node_restore
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles import restored_node
from tests.doubles.database import Database, back_up, sign
from tests.doubles.gossip.answers import REFUSED, cluster_of, node


@pytest.mark.parametrize(
    ("backup", "version", "problem"),
    [
        ("1-es2-database", "4.1.4", None),
        ("1-es2-database", "5.0.11", None),  # may start with these data
        ("1-es2-database", "24.10.4", "the backup is of version 4.1.4.0, and 24.10.4 may not start with its data"),
        ("1-es2-database", "3.4.0", "3.4.0 may not start"),
        ("2-es2-database", "4.1.4", "no backup 2-es2-database. This host has: 1-es2-database"),
        ("", "4.1.4", "no backup was named. This host has: 1-es2-database"),
    ],
)
def test_a_backup_has_to_be_there_and_fit_to_the_version(
    tmp_path: Path, backup: str, version: str, problem: str | None
) -> None:
    for name in ("source", "data"):
        Database(tmp_path / name).write(1500)
    back_up(tmp_path / "source", tmp_path / "backups", "1", "4.1.4.0")
    task = {
        "name": "es1/database",
        "backup": backup,
        "path": str(tmp_path / "backups"),
        "data": str(tmp_path / "data"),
        "version": version,
        "cluster": {"name": "orders", "endpoints": ["127.0.0.1:2113"]},
    }
    before = sorted(tmp_path.rglob("*"))
    result = restored_node.restore_backup(task, check=True)
    if problem:
        assert problem in result["msg"]
    else:
        assert result["changed"], result
    assert sorted(tmp_path.rglob("*")) == before


def test_a_backup_of_another_cluster_is_told(tmp_path: Path) -> None:
    for name in ("source", "data"):
        Database(tmp_path / name).write(1500)
    back_up(tmp_path / "source", tmp_path / "backups", "1", "4.1.4.0")
    (tmp_path / "backups/orders").rename(tmp_path / "backups/staging")
    task = {
        "name": "es1/database",
        "backup": "1-es2-database",
        "path": str(tmp_path / "backups"),
        "data": str(tmp_path / "data"),
        "version": "4.1.4",
        "cluster": {"name": "staging", "endpoints": ["127.0.0.1:2113"]},
    }
    (warning,) = restored_node.restore_backup(task, check=True)["warnings"]
    assert "is a backup of orders" in warning


@pytest.fixture
def task(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, t.Any]:
    """The restore of a whole cluster of 26.1, of which no server answers."""
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    for name in ("source", "data"):
        Database(tmp_path / name).write(1500)
    (tmp_path / "node.yaml").write_text(f"Db: {tmp_path}/data\nInsecure: true\n")
    (tmp_path / "home/config").mkdir(parents=True)
    return {
        "name": "es1/database",
        "backup": back_up(tmp_path / "source", tmp_path / "backups", "1", "26.1.0").name,
        "path": str(tmp_path / "backups"),
        "data": str(tmp_path / "data"),
        "config": str(tmp_path / "node.yaml"),
        "home": str(tmp_path / "home"),
        "history": "1@now",
        "version": "26.1.0",
        "cluster": {"name": "orders", "endpoints": ["127.0.0.1:1"]},
    }


def do_step(step: str, task: dict[str, t.Any]) -> dict[str, t.Any]:
    try:
        if step == "look":
            return restored_node.look(restored_node.make_order(**task))
    except EventStoreError as error:
        return dict(error.facts())
    return restored_node.restore_backup(task, only_copies=step == "copy")


def append(path: Path, text: str) -> None:
    with path.open("a") as stream:
        stream.write(text)


@pytest.mark.parametrize("step", ["look", "copy", "restore"])
@pytest.mark.parametrize(
    ("file", "text", "given"),
    [
        ("node.yaml", "archive:\n  enabled: TRUE\n", {}),
        ("home/config/a.json", '{"KurrentDB": {"Archive": {"Enabled": true}}}', {}),
        ("home/config/a.json", "{unreadable", {}),
        ("node.yaml", "", {"environment": {"KURRENTDB_ARCHIVE__ENABLED": "true"}}),
        ("node.yaml", "", {"options": {"Archive": {"enabled": True}}}),
    ],
)
def test_no_cluster_is_restored_beside_an_archive(tmp_path: Path, task, step, file, text, given) -> None:
    append(tmp_path / file, text)
    before = sorted(tmp_path.rglob("*"))
    assert do_step(step, {**task, **given})["codes"] == ["restore-archive"]
    assert sorted(tmp_path.rglob("*")) == before


@pytest.mark.parametrize(
    ("of_backup", "of_node", "outvote", "expected"),
    [(3, 70, True, 1070), (3, None, True, 1003), (3, 70, False, 3), (None, None, True, None)],
)
def test_beside_lost_machines_the_next_epoch_outranks_theirs(
    tmp_path: Path, task, of_backup, of_node, outvote, expected
) -> None:
    for name, number in (("source", of_backup), ("data", of_node)):
        if number:
            (tmp_path / name / "proposal.chk").write_bytes(number.to_bytes(8, "little"))
    backup = back_up(tmp_path / "source", tmp_path / "backups", "2", "26.1.0")
    for is_changed in (True, False):
        assert (
            restored_node.restore_backup({**task, "backup": backup.name, "outvote": outvote})["changed"] is is_changed
        )
        path = tmp_path / "data/proposal.chk"
        assert (int.from_bytes(path.read_bytes(), "little") if path.exists() else None) == expected


def test_one_node_is_restored_beside_an_archive(tmp_path: Path, task) -> None:
    append(tmp_path / "node.yaml", "Archive: {Enabled: true}\n")
    assert restored_node.restore_backup({**task, "history": None}, only_copies=True)["changed"]


@pytest.mark.parametrize("step", ["look", "copy"])
def test_an_index_that_is_a_link_to_the_data_is_refused_before_the_stop(tmp_path: Path, task, step) -> None:
    (tmp_path / "link").symlink_to("data")
    append(tmp_path / "node.yaml", f"Index: {tmp_path}/link\n")
    assert do_step(step, {**task, "index": str(tmp_path / "link")})["codes"] == ["unsafe-index"]


@pytest.mark.parametrize(("holder", "codes"), [(None, ["hold-lost"]), ("colleague", ["hold-lost"]), ("me", None)])
def test_data_are_replaced_only_while_the_hold_is_the_runs_own(tmp_path: Path, task, holder, codes) -> None:
    if holder:
        holds.acquire(task["config"], "restore", holder)
    assert restored_node.restore_backup({**task, "hold_owner": "me"}).get("codes") == codes
    assert any((tmp_path / "data").glob("before-restore-*")) == (codes is None)


@pytest.mark.parametrize(
    ("is_on", "file", "content", "finding"),
    [
        (True, "7.esdb.master.key", "the key\r\n", ""),
        (True, "7.esdb.master.key", "another", "has another key under the number 7"),
        (True, "8.esdb.master.key", "the key", "has no key 7"),
        (False, "7.esdb.master.key", "the key", "is not true"),
    ],
)
def test_an_encrypted_backup_notes_its_key_and_is_copied_only_to_a_node_that_has_it(
    tmp_path: Path, run_module, task, monkeypatch, is_on: bool, file: str, content: str, finding: str
) -> None:
    for chunk in (tmp_path / "source").glob("chunk-*"):
        raw = bytearray(chunk.read_bytes())
        raw[34:36], raw[128:131] = b"\4\1", b"\x01\x07\x00"
        chunk.chmod(0o600)
        chunk.write_bytes(sign(bytes(raw[:-16])))
    key = tmp_path / "keys/7.esdb.master.key"
    key.parent.mkdir()
    key.write_text("the key\n")
    append(
        tmp_path / "node.yaml",
        f"EncryptionAtRest:\n  Enabled: {is_on}\n  MasterKey:\n    File:\n      KeyPath: {key.parent}\n",
    )
    monkeypatch.setattr(operation.job_lock.Exclusive, "version", lambda _self, _target: "26.1.0")
    endpoints = [{"name": "es1/database", "host": "es1", "kind": "database", "address": "127.0.0.1:1"}]
    given = {"name": "es1/database", "data": str(tmp_path / "source"), "path": task["path"]}
    program = "import sys; held = open(sys.argv[1], 'r+b'); print(flush=True); sys.stdin.read()"
    (tmp_path / "node.py").write_text(program)
    command = [sys.executable, tmp_path / "node.py", tmp_path / "source/writer.chk", "--config", task["config"]]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
        assert node.stdout
        node.stdout.readline()
        made = run_module("es_backup", {**given, "cluster": {"name": "orders", "endpoints": endpoints}})
    backup = backup_manifest.load(Path(made["directory"]))
    assert "the key" not in (backup.path / backup_manifest.MANIFEST).read_text()
    key.rename(key.with_name(file)).write_text(content)
    result = restored_node.restore_backup({**task, "backup": backup.name}, only_copies=True)
    assert (result.get("codes"), result.get("warnings", [])) == (["backup-key"] if finding else None, [])
    assert finding in result.get("msg", "")


# ----------------------------------------------------------------------------------------------------------------------
# A restore replaces no data that a server uses or would take back, and tidies up only what holds no events.

ASIDE = "before-restore-20261201T000000Z"
POSITION = 1500
ALL_DOWN = [node(number, REFUSED) for number in (1, 2, 3)]


@pytest.fixture
def data(tmp_path: Path) -> Path:
    Database(tmp_path / "data").write(POSITION)
    return tmp_path / "data"


@pytest.fixture
def restore(tmp_path: Path, data: Path, monkeypatch) -> t.Callable[..., dict[str, t.Any]]:
    """Restore the backup on n3, the node of host3."""
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(query, "ask", lambda *_asked: ALL_DOWN)
    Database(tmp_path / "source").write(POSITION)
    (tmp_path / "node.yaml").write_text(f"Db: {data}\n")
    endpoints = [
        {"name": f"n{number}", "host": f"host{number}", "kind": "database", "address": f"10.0.0.{number}:2113"}
        for number in (1, 2, 3)
    ]
    task = {
        "name": "n3",
        "backup": back_up(tmp_path / "source", tmp_path / "backups", "1", "4.1.4").name,
        "path": str(tmp_path / "backups"),
        "data": str(data),
        "config": str(tmp_path / "node.yaml"),
        "version": "4.1.4",
        "cluster": {"name": "orders", "endpoints": endpoints, "cluster_size": 3},
    }
    return lambda check=False, **changes: restored_node.restore_backup({**task, **changes}, check=check)


def read_log(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.iterdir() if path.is_file()}


def answer(end: int, *, has_n3: bool = False) -> list[t.Any]:
    """The answers of a cluster with quorum, whose log goes up to ``end``."""
    states = cluster_of(f"Master at={end}", f"Slave at={end}", f"Slave at={end}" if has_n3 else "Slave dead")
    return [node(1, states), node(2, states), node(3, states if has_n3 else REFUSED)]


@pytest.mark.parametrize(
    ("answers", "codes"),
    [
        pytest.param(answer(POSITION), None, id="the leader has all events of the backup"),
        pytest.param(answer(POSITION - 1), ["restore-undone"], id="the leader would truncate them"),
        pytest.param(answer(POSITION, has_n3=True), ["restore-running"], id="the node runs"),
        pytest.param(
            [node(1, cluster_of("Unknown", "Slave dead", "Slave dead")), *ALL_DOWN[1:]],
            ["restore-running"],
            id="another node runs without quorum",
        ),
    ],
)
def test_the_other_nodes_must_be_stopped_or_have_the_restored_events(
    data, restore, monkeypatch, answers, codes
) -> None:
    monkeypatch.setattr(query, "ask", lambda *_asked: answers)
    before = read_log(data)
    assert restore().get("codes") == codes
    assert (read_log(data) == before) == bool(codes)


def test_nothing_is_copied_for_a_node_that_has_its_data_open(data: Path, restore) -> None:
    before = sorted(data.rglob("*"))
    with (data / "writer.chk").open("r+b"):
        assert f"has the database in {data} open" in restore()["msg"]
    assert sorted(data.rglob("*")) == before


def test_a_node_that_was_started_during_the_copy_keeps_its_data(data: Path, restore, monkeypatch) -> None:
    monkeypatch.setattr(procfs, "find_writers", lambda *_asked: {1: ["log"]} if any(data.glob(".restore-*")) else {})
    before = read_log(data)
    assert f"has the database in {data} open" in restore()["msg"]
    assert read_log(data) == before


def test_the_data_of_another_node_are_not_replaced(tmp_path: Path, restore) -> None:
    before = read_log(tmp_path / "source")
    assert restore(data=str(tmp_path / "source"), history="1@now")["codes"] == ["other-directory"]
    assert read_log(tmp_path / "source") == before


def test_a_history_that_could_not_be_read_back_is_refused(data: Path, restore) -> None:
    before = read_log(data)
    assert "without spaces" in restore(history="1 @now")["msg"]
    assert read_log(data) == before


def test_a_restore_stays_unfinished_in_check_mode(tmp_path: Path) -> None:
    config = str(tmp_path / "node.yaml")
    holds.note_restore(config, "1@now")
    assert node_restore.finish(restored_node.make_order(data=str(tmp_path), config=config), check=True)
    assert holds.read_restore(config) == "1@now"


@pytest.mark.parametrize(
    ("files", "check", "is_removed"),
    [
        pytest.param([f"{ASIDE}/proposal.chk"], False, True, id="no events"),
        pytest.param([f"{ASIDE}/proposal.chk"], True, False, id="check mode"),
        pytest.param([f"{ASIDE}/proposal.chk", f"{ASIDE}/chunk-000000.000000"], False, False, id="a chunk"),
        pytest.param([f"{ASIDE}/proposal.chk", f"index/{ASIDE}/indexmap"], False, False, id="an index"),
        pytest.param([f"{ASIDE}-keep/proposal.chk"], False, False, id="renamed"),
        pytest.param([f"{ASIDE}/proposal.chk", ".restore-20261201T000000Z/lock"], False, False, id="unfinished"),
    ],
)
def test_a_set_aside_directory_is_removed_only_if_it_is_useless(data: Path, files, check, is_removed) -> None:
    for name in files:
        (data / name).parent.mkdir(exist_ok=True)
        (data / name).touch()
    assert node_restore.remove_empty_old_data(restored_node.make_order(data=str(data)), check=check) == (
        is_removed or check
    )
    assert [(data / name).exists() for name in files] == [not is_removed] * len(files)
