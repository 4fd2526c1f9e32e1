# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of backups, their retention, damage, disks that are not mounted, and what a list of them costs."""

from __future__ import annotations

import json
import os
import shutil
import time
import tracemalloc
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, gate, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import ORIGINAL_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    catalog,
    mounts,
    node_copy,
    retention,
    store,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup as operation
from tests.doubles.database import Database

FIRST, SECOND = "db/chunk-000000.000000", "db/chunk-000001.000000"


@pytest.fixture
def backups(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> store.Store:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    made = store.Store(str(tmp_path / "backups"), "orders")
    made.create()
    return made


def make_database(path: Path, identity: str, length: int) -> Database:
    database = Database(path)
    database.write(length)
    database.begin_epoch(identity)
    return database


def take(
    database: Database, backups: store.Store, date: str, history: str = "", cut_of: str = ""
) -> backup_manifest.Backup:
    new = backup_manifest.Backup("orders", "n", "24.10.4", date, history=history, cut_of=cut_of)
    node_copy.fill(backups, new, str(database.path), str(database.path / "index"), backups.last_of("n"), lambda: None)
    return new


def list_names(backups: store.Store) -> list[str]:
    return sorted(path.name for path in backups.path.glob("[!.]*"))


def spoil(path: Path) -> None:
    path.chmod(0o600)
    content = bytearray(path.read_bytes())
    content[600] ^= 1
    path.write_bytes(content)


def test_a_date_in_the_future_does_not_make_a_backup_the_newest(tmp_path: Path, backups: store.Store) -> None:
    database = make_database(tmp_path / "data", "one", 1500)
    for date in ("2099", "2026", "2025"):
        made = take(database, backups, date)
    assert [entry.time for entry in backups.all()] == ["2099", "2026", "2025"]
    assert retention.apply(backups, 1, made.name) == (["2099-n", "2026-n"], [])
    assert list_names(backups) == ["2025-n"]


def test_backups_of_a_timer_of_release_2_0_take_their_place_among_numbered_ones(
    tmp_path: Path, backups: store.Store
) -> None:
    database = make_database(tmp_path / "data", "one", 1500)
    for date, is_numbered in (("9", False), ("12", True), ("13", False), ("14", False), ("15", True), ("16", False)):
        database.write(10)
        made = take(database, backups, date)
        if not is_numbered:
            made.sequence = 0
            (made.path / backup_manifest.MANIFEST).write_text(made.to_text())
    assert [entry.time for entry in backups.all()] == ["9", "12", "13", "14", "15", "16"]


@pytest.mark.parametrize(("former", "spared"), [("original", ["2-n"]), ("", ["2-n"]), ("1-n@then", [])])
def test_a_longer_log_of_another_history_does_not_replace_a_backup(
    tmp_path: Path, backups: store.Store, former: str, spared: list[str]
) -> None:
    database = make_database(tmp_path / "data", "one", 1500)
    for date, history in zip("123", (former, former, "1-n@then")):
        database.write(10)
        made = take(database, backups, date, history)
    assert retention.apply(backups, 1, made.name).spared == spared


def test_a_cut_displaces_no_backup_and_is_not_the_newest(tmp_path: Path, backups: store.Store) -> None:
    database = make_database(tmp_path / "data", "one", 1500)
    for date, cut_of in (("1", "0-n"), ("2", ""), ("3", ""), ("4", "3-n")):
        take(database, backups, date, cut_of=cut_of)
    for name in ("2-n", "3-n"):
        backups.note_failure(name)
    assert retention.apply(backups, 2, "3-n") == ([], ["1-n"])
    backups.forget("3-n")
    assert retention.apply(backups, 2, "3-n") == (["1-n"], [])
    assert getattr(backups.find(None), "name", None) == "3-n"


@pytest.mark.parametrize(("mark", "history"), [(None, "original"), ("unknown", ""), ("1-n@then", "1-n@then")])
def test_a_backup_gets_the_history_of_the_data(tmp_path: Path, mark: str | None, history: str) -> None:
    if mark:
        (tmp_path / "log-history").write_text(f"{'0' * 32} {mark} 24.10.4\n")
    assert history_marker.read_history(tmp_path, if_unmarked=ORIGINAL_HISTORY).name == history


@pytest.mark.parametrize(("identity", "length"), [("two", 900), ("two", 5000), ("one", 900)])
def test_the_last_backup_of_another_database_or_with_a_longer_log_stays(
    tmp_path: Path, backups: store.Store, identity: str, length: int
) -> None:
    former, present = make_database(tmp_path / "a", "one", 2500), make_database(tmp_path / "b", identity, length)
    for date, database in zip("1234", (former, former, present, present)):
        made = take(database, backups, date)
    assert retention.apply(backups, 1, made.name).spared == ["2-n"]
    assert list_names(backups) == ["2-n", "4-n"]


def test_a_backup_stays_while_it_is_used_or_only_a_damaged_one_is_later(tmp_path: Path, backups: store.Store) -> None:
    database = make_database(tmp_path / "data", "one", 1500)
    first, second = take(database, backups, "1"), take(database, backups, "2")
    with store.keep_in_use(first.path):
        retention.apply(backups, 1, second.name)
    backups.note_failure(second.name)
    retention.apply(backups, 1, second.name)
    assert list_names(backups) == ["1-n", "2-n"]


def test_an_unfinished_backup_of_a_run_that_lives_is_not_cleared(backups: store.Store) -> None:
    with backups.unfinished("1-n") as directory:
        backups.clear()
        assert directory.is_dir()
    assert not directory.exists()


def test_a_backup_of_release_2_0_has_its_database_and_comes_first(tmp_path: Path, backups: store.Store) -> None:
    database = make_database(tmp_path / "data", "one", 1500)
    old = take(database, backups, "2099")
    fields = json.loads((old.path / "backup.json").read_text())
    kept = ("cluster", "node", "version", "time", "position", "epoch", "event", "files", "format")
    (old.path / "backup.json").write_text(json.dumps({name: fields[name] for name in kept}, indent=1))
    take(database, backups, "2026")
    listed = [(backup["name"], backup["database"], backup["size"]) for backup in catalog.describe(backups)]
    assert listed == [("2099-n", "one", old.size), ("2026-n", "one", old.size)]


@pytest.mark.parametrize("only_first", [False, True], ids=["verification", "restore"])
def test_the_backup_after_damage_is_sound(tmp_path: Path, backups: store.Store, only_first: bool) -> None:
    database = make_database(tmp_path / "data", "one", 3500)
    first, second = take(database, backups, "1"), take(database, backups, "2")
    for name in (FIRST, SECOND):
        spoil(first.path / name)
    if only_first:
        node_copy.report_damage(FIRST, first.path)
    else:
        with pytest.raises(ServiceError, match="is corrupt"):
            node_copy.require_sound(first)
    assert all(backup["failed"] for backup in catalog.describe(backups))
    third = take(database, backups, "3")
    for number, name in enumerate((FIRST, SECOND)):
        assert (third.path / name).read_bytes() == database.chunk(number).read_bytes()
    assert (third.path / "db/chunk-000002.000000").samefile(second.path / "db/chunk-000002.000000")


@pytest.mark.parametrize("source", ["fstab", "unit", "by hand"])
def test_a_disk_that_is_not_mounted_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, source: str) -> None:
    point = tmp_path / "my disk"
    path, mounted = f"{point}/orders", {"/", str(point)}
    monkeypatch.setattr(mounts, "FSTAB", tmp_path / "fstab")
    monkeypatch.setattr(mounts, "UNITS", tmp_path)
    monkeypatch.setattr(locations, "read_mount_points", lambda: mounted)
    if source == "fstab":
        mounts.FSTAB.write_text(f"#x {tmp_path} ext4\n/dev/sdb {tmp_path}/my\\040disk ext4 nofail 0 0\n")
    elif source == "unit":
        (tmp_path / "disk.mount").write_text(f"[Mount]\nWhere={point}\n")
    else:
        mounts.remember(path, str(tmp_path))
    mounts.require_mounted(path, str(tmp_path))
    mounted.remove(str(point))
    with pytest.raises(ServiceError, match=r"my disk for the backups.*backup-not-mounted"):
        mounts.require_mounted(path, str(tmp_path))
    mounts.require_mounted(f"{point}2/orders", str(tmp_path))


def test_400_backups_of_5000_chunks_are_listed_in_a_second_and_50_mib(backups: store.Store) -> None:
    files = {f"db/chunk-{number:06}.000000": store.File(2**28, 2**28, 2**31) for number in range(5000)}
    text = backup_manifest.Backup("orders", "n", "24.10.4", "TIME", files=files, database="one").to_text()
    for number in range(400):
        (backups.path / f"{number}-n").mkdir()
        (backups.path / f"{number}-n/backup.json").write_text(text.replace("TIME", str(number)))
    began = time.process_time()
    assert len(catalog.describe(backups)) == 400
    assert time.process_time() - began < 1
    tracemalloc.start()
    catalog.describe(backups)
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    shutil.rmtree(backups.path)
    assert peak < 10 * 2**20


@pytest.mark.parametrize("option", ["data", "index"])
@pytest.mark.parametrize("directory", ["es", "es/orders", "link"])
def test_a_store_that_overlaps_the_data_is_refused(tmp_path: Path, monkeypatch, option: str, directory: str) -> None:
    monkeypatch.setattr(operation.job_lock.Exclusive, "version", lambda _self, _target: "24.10.4")
    (tmp_path / "link").symlink_to(tmp_path / "es/orders")
    endpoints = [{"name": "n/db", "host": "n", "kind": "database", "address": "127.0.0.1:1"}]
    cluster = {"name": "orders", "endpoints": endpoints, "cluster_size": 1, "tls": None}
    params = {"name": "n/db", "cluster": cluster, "path": f"{tmp_path}/es", "index": None}
    params["data"] = f"{tmp_path}/es/orders/db"  # beside the backups, which release 2.1.0 accepts
    with pytest.raises(ServiceError, match="no process has the database"):
        operation.run(params, check=True)
    with pytest.raises(ServiceError, match="is in a directory of the node's data"):
        operation.run({**params, option: str(tmp_path / directory)}, check=True)


def test_a_removal_that_has_failed_is_finished_without_foreign_files(tmp_path: Path, backups, monkeypatch) -> None:
    def fail(_directory: Path) -> None:
        raise OSError

    database = make_database(tmp_path / "data", "one", 1500)
    first = take(database, backups, "1")
    (first.path / "notes.txt").write_text("mine")
    (backups.path / "1-n.other-files").mkdir()
    with monkeypatch.context() as failing:
        failing.setattr(gate, "remove_backup", fail)
        with pytest.raises(OSError, match=r"^$"):
            backups.remove(first)
    take(database, backups, "2")
    assert sorted(os.listdir(backups.path)) == ["1-n.other-files", "1-n.other-files~", "2-n"]
    assert os.listdir(backups.path / "1-n.other-files~") == ["notes.txt"]


def test_a_backup_of_release_2_3_has_its_history_its_origin_and_its_keys() -> None:
    stored = Path(__file__).parents[3] / "promises/stored/2.3.0/backup"
    entry = store.read_entry(stored)
    assert (entry.history[-17:], entry.cut_of[:16], entry.is_empty) == ("@20261225T080000Z", "20261226T062500Z", False)
    assert backup_manifest.load(stored).keys == {"1": "3f1c9a0b7d2e4c58"}
