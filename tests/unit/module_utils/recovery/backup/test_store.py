# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of backups, their retention, damage, disks that are not mounted, and what a list of them costs."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import json
import os
import shutil
import time
import tracemalloc
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    FormatError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    backup_manifest,
    disk,
    gate,
    history_marker,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup, BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LocalDisk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import ORIGINAL_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    catalog,
    download,
    mounts,
    node_copy,
    retention,
    store,
    trial_start,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup as operation
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import clone, derived_backup
from tests.doubles.corruption import flip
from tests.doubles.database import Database, back_up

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
    files = {f"db/chunk-{number:06}.000000": disk.File(2**28, 2**28, 2**31) for number in range(5000)}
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


# ----------------------------------------------------------------------------------------------------------------------
# Which backup counts as the newest or as damaged, and what is on disk when one gets or loses its name.

CHUNK, IMPORT = "db/chunk-000000.000000", "import-1-0000abcd"


@pytest.fixture
def idle_store(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> store.Store:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    made = store.Store(str(tmp_path), "orders", LocalDisk())
    made.create()
    return made


def add(backups: store.Store, time: str, node: str = "n", *, crc32: int = 0, **fields: t.Any) -> Backup:
    backup = Backup("orders", node, "24.10.4", time, files={CHUNK: disk.File(0, 0, crc32)}, **fields)
    with backups.begun(backup):
        (backup.path / CHUNK).touch()
        backups.finish(backup)
    return backup


def describe(time: int, position: int, sequence: int = 0, node: str = "n") -> store.ListedBackup:
    return store.ListedBackup(Path(), node, str(time), "one", sequence, position, 0, "", "", False, store.Status)


NUMBERED = describe(3, 100, sequence=1)
ORDERS = {  # the oldest first, at the time 5
    "no number, later": [NUMBERED, describe(4, 100), describe(5, 100, sequence=2)],
    "no number, made just now": [NUMBERED, describe(5, 100)],
    "no number, in the future": [describe(6, 101), NUMBERED],
    "no number, in the same second": [describe(3, 100), NUMBERED],
    "no number, shorter": [describe(4, 99), NUMBERED],
    "import, longer in the same second": [NUMBERED, describe(3, 101, node=IMPORT)],
    "import, as long": [describe(4, 100, node=IMPORT), NUMBERED],
    "imports by their dates": [describe(1, 60, node=IMPORT), describe(2, 50, node=IMPORT), NUMBERED],
}


@pytest.mark.parametrize("case", ORDERS)
def test_a_backup_without_a_number_follows_only_those_that_it_continues(
    case: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(store, "now", lambda: "5")
    assert store.sort_entries(ORDERS[case]) == store.sort_entries(ORDERS[case][::-1]) == ORDERS[case]


def test_a_new_backup_is_the_newest_whatever_its_date_and_its_length(idle_store: store.Store) -> None:
    names = [add(idle_store, str(number), position=number).name for number in (3, 2, 1)]
    assert [entry.name for entry in idle_store.all()] == names


def test_only_a_whole_and_intact_backup_with_events_is_a_usable_copy(idle_store: store.Store) -> None:
    add(idle_store, "1")
    add(idle_store, "2", cut_of="1-n")
    add(idle_store, "3", is_empty=True)
    add(idle_store, "4", corrupt=[CHUNK])
    assert [entry.name for entry in idle_store.all() if entry.is_usable_copy] == ["1-n"]


def test_the_database_of_a_scavenged_backup_is_known(tmp_path: Path) -> None:
    """Otherwise retention would let the backups of two databases replace each other."""
    database = Database(tmp_path / "db")
    database.write(1500)
    database.begin_epoch("one")
    (tmp_path / CHUNK).rename(tmp_path / "db/chunk-000000.000001")
    assert store.identify(tmp_path, 1500) == "one"


def test_a_backup_is_linked_only_to_one_of_the_same_node(idle_store: store.Store) -> None:
    own = add(idle_store, "1")
    add(idle_store, "2", "other")
    assert idle_store.last_of("n") == own


def test_a_backup_whose_list_of_files_is_found_damaged_replaces_no_other(idle_store: store.Store) -> None:
    add(idle_store, "1")
    manifest = add(idle_store, "2").path / "backup.json"
    manifest.write_bytes(manifest.read_bytes()[:-5])
    with pytest.raises(FormatError, match="Use another backup"):
        idle_store.find(None)
    assert retention.apply(idle_store, 1, "2-n").removed == []


def test_damage_is_noted_for_all_backups_that_link_to_the_file(idle_store: store.Store) -> None:
    first, linked, _copied = (add(idle_store, time) for time in "123")
    (linked.path / CHUNK).unlink()
    os.link(first.path / CHUNK, linked.path / CHUNK)
    for entry in idle_store.all():
        idle_store.note(entry.name, store.VERIFIED)
        idle_store.note(entry.name, store.DUE)
    idle_store.note_failure(first.name, [CHUNK])
    idle_store.note_failure(first.name, ["index/indexmap"])
    assert [entry.status.corrupt_files for entry in idle_store.all()] == [[CHUNK, "index/indexmap"], [CHUNK], []]
    assert [entry.name for entry in idle_store.all() if entry.status.verified] == ["3-n"]
    assert all(entry.status.is_due for entry in idle_store.all())


def test_checksums_tell_files_apart_on_a_disk_that_does_not_show_links(
    idle_store: store.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(idle_store.disk, "may_be_linked", lambda _one, _other: True)
    for made_at, crc32 in zip("123", (7, 7, 8)):
        add(idle_store, made_at, crc32=crc32)
    idle_store.note_failure("1-n", [CHUNK])
    assert [entry.name for entry in idle_store.all() if entry.status.failed] == ["1-n", "2-n"]


def test_damaged_files_are_not_offered_for_links_when_their_note_cannot_be_opened(idle_store: store.Store) -> None:
    idle_store.note_failure(add(idle_store, "1").name, [CHUNK])
    refusal = PermissionError(errno.EACCES, "Permission denied")
    with mock.patch.object(Path, "read_text", side_effect=refusal), pytest.raises(PermissionError):
        idle_store.last_of("n")


@pytest.mark.parametrize("by_hand", [False, True])
def test_the_notes_of_a_removed_backup_do_not_pass_to_another_of_its_name(
    idle_store: store.Store, by_hand: bool
) -> None:
    old = add(idle_store, "1")
    for kind in store.KINDS:
        idle_store.note(old.name, kind)
    if by_hand:
        shutil.rmtree(old.path)
        add(idle_store, "1")
    else:
        idle_store.remove(old)
    assert os.listdir(idle_store.path / store.NOTES) == []


def test_a_backup_keeps_its_files_and_its_notes_when_another_wants_its_name(idle_store: store.Store) -> None:
    old = add(idle_store, "1", corrupt=[CHUNK])
    with pytest.raises(ServiceError, match="that directory exists"):
        add(idle_store, "1")
    assert (idle_store.find(old.name), idle_store.damaged_files(old.name)) == (old, [CHUNK])


@pytest.mark.parametrize(("is_local", "error"), [(True, OSError), (False, ServiceError)])
def test_a_backup_that_cannot_be_renamed_fails(
    idle_store: store.Store, monkeypatch: pytest.MonkeyPatch, is_local: bool, error: type[Exception]
) -> None:
    monkeypatch.setattr(idle_store.disk, "is_local", is_local)
    monkeypatch.setattr(idle_store.disk, "move", mock.Mock(side_effect=OSError(errno.EIO, "bad disk")))
    with pytest.raises(error, match="bad disk"):
        add(idle_store, "1")
    assert os.listdir(idle_store.path) == []


def test_a_new_backup_shares_its_directory_with_neither_a_killed_run_nor_a_live_one(idle_store: store.Store) -> None:
    (idle_store.path / f"{store.UNFINISHED}1-n/db").mkdir(parents=True)
    with idle_store.unfinished("1-n") as directory:
        with pytest.raises(ServiceError, match="another run is writing"):
            add(idle_store, "1")
        assert os.listdir(directory) == []


def test_a_backup_that_was_removed_during_the_wait_for_it_is_not_used(
    idle_store: store.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = add(idle_store, "1").path
    monkeypatch.setattr(fcntl, "flock", lambda _descriptor, _how: shutil.rmtree(path))
    with pytest.raises(FileNotFoundError), store.keep_in_use(path):
        pass


def test_a_power_cut_leaves_no_part_of_a_backup_under_its_name(
    idle_store: store.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    synced: set[tuple[str, str]] = set()

    def record(descriptor: int) -> None:
        """Note what is synced, and in which directory of the store the chunk is at that moment."""
        name = Path(os.readlink(f"/proc/self/fd/{descriptor}")).name
        synced.update((name, path.name) for path in idle_store.path.iterdir() if (path / CHUNK).exists())

    monkeypatch.setattr(os, "fsync", record)
    backup = add(idle_store, "1")
    assert {("db", ".unfinished-1-n"), ("index", ".unfinished-1-n"), ("orders", "1-n")} <= synced
    idle_store.remove(backup)
    assert ("orders", ".removed-1-n") in synced


def test_a_backup_whose_manifest_ends_before_its_files_replaces_no_other(idle_store: store.Store) -> None:
    add(idle_store, "1")
    manifest = add(idle_store, "2").path / "backup.json"
    manifest.write_text(manifest.read_text().partition(',\n "files"')[0])
    assert retention.apply(idle_store, 1, "2-n").removed == []
    assert len(idle_store.describe_unlisted()) == 1


# ----------------------------------------------------------------------------------------------------------------------
# Which backups a download, a clone and the end of a restore delete, and that they delete no other.

TIME = "20261218T000000Z"


@pytest.fixture
def made(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Backup:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    Database(tmp_path / "db").write(1500)
    return back_up(tmp_path / "db", tmp_path / "backups", TIME)


def add_of_node(backups: store.Store, node: str, cut_of: str = "") -> str:
    backup = Backup("orders", node, "3.4.0", "20261217T000000Z", cut_of=cut_of)
    (backups.path / backup.name).mkdir()
    (backups.path / backup.name / "backup.json").write_text(backup.to_text())
    return backup.name


def list_published(backups: store.Store) -> set[str]:
    return {path.name for path in backups.path.glob("[!.]*")}


@pytest.mark.parametrize("own_copy", ["intact", "corrupt", "marked"])
@pytest.mark.parametrize("arrives_intact", [False, True])
def test_a_download_replaces_only_a_corrupt_copy_and_only_with_an_intact_one(
    tmp_path: Path, made: Backup, own_copy: str, arrives_intact: bool
) -> None:
    backups, offsite = store.Store.around(made.path), shutil.copytree(made.path, tmp_path / "offsite")
    other = add_of_node(backups, "es1/database")
    is_marked = own_copy == "marked"
    if own_copy != "intact":
        flip(made.path / CHUNK, 300)
    own = (made.path / CHUNK).read_bytes()
    if is_marked:
        backups.note_failure(made.name, [CHUNK])
    if not arrives_intact:
        flip(offsite / CHUNK, 400)
    is_replaced = own_copy != "intact" and arrives_intact
    with contextlib.nullcontext() if is_replaced else pytest.raises(EventStoreError):
        download.receive_with(backups, made.name, lambda target: shutil.copytree(offsite, target / "copy"), "test")
    assert (made.path / CHUNK).read_bytes() == ((offsite / CHUNK).read_bytes() if is_replaced else own)
    assert list_published(backups) == {made.name, other}
    assert bool(backups.noted(made.name, store.FAILED)) == (is_marked and not is_replaced)


def test_a_clone_deletes_only_the_copies_of_earlier_clones(
    tmp_path: Path, made: Backup, monkeypatch: pytest.MonkeyPatch
) -> None:
    backups = store.Store.around(made.path)
    add_of_node(backups, clone.NODE)
    monkeypatch.setattr(trial_start, "reserve_scratch", mock.Mock(side_effect=InterruptedError))  # no server is started
    with pytest.raises(InterruptedError):
        clone.make(made, backups, mock.Mock(options={"Db": str(tmp_path)}, version="3.4.0"), None, 1)
    assert list_published(backups) == {made.name}


def test_a_restore_deletes_only_the_backups_that_were_derived_for_its_cluster(made: Backup) -> None:
    backups = store.Store.around(made.path)
    own, other = (
        add_of_node(backups, BackupName.of_cut(TIME, 5, "a" * 36, name).node, made.name) for name in ("orders", "shop")
    )
    named_alike = add_of_node(backups, BackupName.of_cut(TIME, 6, "a" * 36, "orders").node)
    for check in (True, False):
        assert derived_backup.remove_cuts(backups, "orders", check=check) == [own]
        assert list_published(backups) == {made.name, other, named_alike, *([own] if check else [])}
