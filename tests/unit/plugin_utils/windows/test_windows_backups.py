# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the backups of a Windows host may lie, and that only whole ones get a name there."""

from __future__ import annotations

import json
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup, node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import backups
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import open_mirror
from tests.doubles.database import Database, back_up
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

PATH, STORE, NAME = "d:\\backups", "d:\\backups\\orders", "0-es2-database"
THERE, CHUNK = f"{STORE}\\{NAME}", "db/chunk-000000.000000"
PRIVATE = "O:BAD:PAI(A;OICI;FA;;;BA)(A;OICI;FA;;;SY)"


@pytest.fixture(scope="module")
def backup(tmp_path_factory: pytest.TempPathFactory) -> Backup:
    folder = tmp_path_factory.mktemp("backup")
    database = Database(folder / "db")
    database.write(500)
    database.begin_epoch("11111111-2222-3333-4444-555555555555")
    return back_up(database.path, folder / "backups", "0")


def read_files(backup: Backup) -> dict[str, bytes]:
    """Return the files of a backup by their paths on the host."""
    keys = (*backup.files, "backup.json")
    return {f"{THERE}/{key}".replace("/", "\\"): (backup.path / key).read_bytes() for key in keys}


def test_the_default_directory_is_one_of_windows() -> None:
    assert backups.locate_backups("/var/backups/eventstore") == "c:\\EventStore-Backups"


def test_an_index_in_the_directory_of_the_log_is_refused() -> None:
    with pytest.raises(ServiceError, match="an Index that differs from Db"), open_mirror(MemoryHost()) as mirror:
        backups.mount_data(mirror, {"data": "d:\\db", "index": "D:/DB"})


def test_a_backup_is_there_if_its_manifest_is() -> None:
    host = MemoryHost({f"{THERE}\\backup.json": b"", f"{STORE}\\backup.json": b"", f"{STORE}\\half\\db\\a": b""})
    assert [backups.has_backup(host, PATH, "orders", name) for name in (NAME, "half", "")] == [True, False, False]


def test_a_dry_run_of_a_backup_stays_one(monkeypatch: pytest.MonkeyPatch) -> None:
    def run(_params: object, *, check: bool, source: node_backup.Source) -> dict[str, t.Any]:
        return {"check": check, "directory": source.backups.path / NAME, "warnings": [str(source.data_dirs["index"])]}

    monkeypatch.setattr(node_backup, "run", run)
    params = {"data": "d:\\db", "index": None, "path": PATH, "cluster": {"name": "orders"}}
    result = backups.make_backup(MemoryHost(is_dry_run=True), params)
    assert result == {"check": True, "directory": THERE, "warnings": ["d:\\db\\index"]}


def test_backups_are_listed_and_the_last_one_is_noted(backup: Backup) -> None:
    host = MemoryHost({**read_files(backup), "d:\\db\\writer.chk": b"", f"{STORE}\\readme.txt": b""})
    host.add_junction(f"{STORE}\\latest", THERE)
    with open_mirror(host) as mirror:
        backups.WindowsMachine(mirror).note(backup, mirror.mount_file("d:\\db\\writer.chk").parent, 0)
    whole = backups.describe_backups(host, LogQuery("orders", PATH, ["d:\\db"]))
    assert whole["last"]["backup"]["name"] == NAME
    assert [entry["name"] for entry in whole["backups"]] == [NAME]


def test_the_database_of_a_backup_of_release_2_0_is_read_from_its_first_chunk(backup: Backup) -> None:
    manifest = json.loads(backup.to_text())
    database = manifest.pop("database")
    host = MemoryHost({**read_files(backup), f"{THERE}\\backup.json": json.dumps(manifest).encode()})
    with open_mirror(host) as mirror:
        assert backups.WindowsStore.open(mirror, PATH, "orders").all()[0].database == database != ""


@pytest.mark.parametrize(("is_dry_run", "noted"), [(False, b"db/a\ndb/b\n"), (True, b"db/a\n")])
def test_damage_is_added_to_what_was_known(is_dry_run: bool, noted: bytes) -> None:
    note = f"{STORE}\\.notes\\{NAME}.failed"
    host = MemoryHost({note: b"db/a\n"}, is_dry_run=is_dry_run)
    with open_mirror(host) as mirror:
        backups.WindowsSource(mirror).note_damage(THERE, "db/b")
    assert host.files == {note: noted}


@pytest.mark.parametrize(("name", "sddl"), [(".notes\\a", ""), ("kept\\backup.json", ""), ("readme.txt", PRIVATE)])
def test_a_store_is_restricted_and_locked_and_then_read_again(name: str, sddl: str) -> None:
    host = MemoryHost({f"{STORE}\\{name}": b""})
    host.permissions = {STORE: sddl} if sddl else {}
    with open_mirror(host) as mirror:
        store = backups.WindowsStore.open(mirror, PATH, "orders")
        host.add_directories(f"{STORE}\\of-another-run")
        store.create()
        assert (store.path / "of-another-run").exists()
        assert host.list_names(STORE)[0].startswith(".es-lock-")
    assert (host.permissions, list(host.files)) == ({STORE: PRIVATE}, [f"{STORE}\\{name}"])


def test_a_directory_of_others_keeps_its_permissions() -> None:
    host = MemoryHost({f"{STORE}\\bin\\app.exe": b"", f"{STORE}\\.hidden\\backup.json": b""})
    with pytest.raises(ServiceError, match="holds bin and no backup"), open_mirror(host) as mirror:
        backups.WindowsStore.open(mirror, PATH, "orders").create()
    assert (host.permissions, host.changed) == ({}, [])


def test_a_backup_arrives_whole_with_room_for_only_one_more_file(backup: Backup) -> None:
    host = MemoryHost()
    backups.send_backup(host, backup.path, PATH, "orders", ["d:\\backups\\orders2", None])
    assert (host.files, host.list_names(THERE)) == (read_files(backup), ["backup.json", "db", "index"])
    assert host.permissions == {STORE: PRIVATE}
    scratch = [path for path in host.changed if "\\sent\\" in path]
    assert scratch[::2] == scratch[1::2]  # each is removed before the next one comes


def test_a_backup_does_not_fill_the_disk_and_leftovers_are_removed_first(backup: Backup) -> None:
    host = MemoryHost({f"{STORE}\\.unfinished-1\\a": b""})
    needed = sum(file.size for file in backup.files.values()) + backup.files[CHUNK].size
    host.answers["EsFree"] = f"FREE:{node_copy.RESERVE_BYTES + needed - 1}"
    with pytest.raises(EventStoreError, match="MiB are free"):
        backups.send_backup(host, backup.path, PATH, "orders")
    assert host.files == {}


def test_a_backup_that_is_corrupted_in_transfer_leaves_nothing(backup: Backup, monkeypatch: pytest.MonkeyPatch) -> None:
    host = MemoryHost()
    monkeypatch.setattr(host, "send", lambda source, path: host.put(path, b"?" * Path(source).stat().st_size))
    with pytest.raises(ServiceError, match="corrupted in transfer"):
        backups.send_backup(host, backup.path, PATH, "orders")
    assert host.list_names(STORE) == []


@pytest.mark.parametrize("name", [CHUNK, "db/chunk-000005.000000"])
def test_a_damaged_backup_is_not_sent(backup: Backup, tmp_path: Path, name: str) -> None:
    host, copy = MemoryHost(), shutil.copytree(backup.path, tmp_path / "orders" / NAME)
    content = bytearray((copy / CHUNK).read_bytes())
    content[600] ^= 1
    (copy / name).unlink(missing_ok=True)
    (copy / name).write_bytes(content)
    with pytest.raises(EventStoreError, match=name.removeprefix("db/")):
        backups.send_backup(host, copy, PATH, "orders")
    assert host.changed == []


@pytest.mark.parametrize("data", ["D:\\Backups", "D:\\Backups\\Orders\\db"])
def test_no_backup_is_sent_into_or_around_the_data(backup: Backup, data: str) -> None:
    with pytest.raises(EventStoreError, match="the node's data, or contains one"):
        backups.send_backup(MemoryHost(), backup.path, PATH, "orders", ["c:\\index", data, "e:\\other"])


def test_a_store_in_the_data_is_found_also_behind_a_junction() -> None:
    host = MemoryHost({"d:\\db\\writer.chk": b""})
    host.add_junction("c:\\link", "d:\\db")
    with open_mirror(host) as mirror:
        data = {"db": mirror.mount("d:\\db"), "index": mirror.mount("d:\\index")}
        for path, overlaps in {STORE: False, "d:\\index\\a": True, "c:\\link\\a\\b": True}.items():
            assert backups.WindowsMachine(mirror).overlaps(mirror.mount(path), data) is overlaps


@pytest.mark.parametrize(
    ("closed", "written", "is_open", "is_scavenging"),
    [
        ("1.scavenge.tmp", "writer.chk", True, True),
        ("index\\scavenging\\list-wal", "index\\scavenging\\list", False, False),
        ("writer.chk", "index\\scavenging\\list-wal", False, True),
        ("writer.chk", "index\\scavenging\\list-journal", False, True),
    ],
)
def test_a_scavenge_is_seen_by_its_files(closed: str, written: str, is_open: bool, is_scavenging: bool) -> None:
    host = MemoryHost({f"d:\\db\\{closed}": b""})
    host.open_for_writing(f"d:\\db\\{written}")
    with open_mirror(host) as mirror:
        data = {"db": mirror.mount("d:\\db"), "index": mirror.mount("d:\\db\\index")}
        found = backups.WindowsMachine(mirror).find_activity(data)
    assert (found.is_open, found.is_scavenging) == (is_open, is_scavenging)


def test_files_are_fetched_in_pieces_and_a_short_one_is_damaged(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(backups, "PART_BYTES", 4)
    path = f"{THERE}\\backup.json"
    with open_mirror(MemoryHost({path: b"01234567"})) as mirror:
        source = backups.WindowsSource(mirror)
        assert source.read_manifest(THERE) == b"01234567"
        assert list(source.read([transfer.Part(path, 1, 6)])) == [b"1234", b"56"]
        with pytest.raises(transfer.Damaged):
            list(source.read([transfer.Part(path, 1, 8)]))


def test_a_store_around_the_database_is_found_although_the_index_is_elsewhere() -> None:
    with open_mirror(MemoryHost()) as mirror:
        data = {"db": mirror.mount("d:\\es\\db"), "index": mirror.mount("e:\\index")}
        assert backups.WindowsMachine(mirror).overlaps(mirror.mount("d:\\es"), data)
