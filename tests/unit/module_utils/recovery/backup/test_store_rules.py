# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backup counts as the newest or as damaged, and what is on disk when one gets or loses its name."""

from __future__ import annotations

import errno
import fcntl
import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LocalDisk
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import retention, store
from tests.doubles.database import Database

CHUNK, IMPORT = "db/chunk-000000.000000", "import-1-0000abcd"


@pytest.fixture
def backups(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> store.Store:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    made = store.Store(str(tmp_path), "orders", LocalDisk())
    made.create()
    return made


def add(backups: store.Store, time: str, node: str = "n", *, crc32: int = 0, **fields: t.Any) -> Backup:
    backup = Backup("orders", node, "24.10.4", time, files={CHUNK: store.File(0, 0, crc32)}, **fields)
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


def test_a_new_backup_is_the_newest_whatever_its_date_and_its_length(backups: store.Store) -> None:
    names = [add(backups, str(number), position=number).name for number in (3, 2, 1)]
    assert [entry.name for entry in backups.all()] == names


def test_only_a_whole_and_intact_backup_with_events_is_a_usable_copy(backups: store.Store) -> None:
    add(backups, "1")
    add(backups, "2", cut_of="1-n")
    add(backups, "3", is_empty=True)
    add(backups, "4", corrupt=[CHUNK])
    assert [entry.name for entry in backups.all() if entry.is_usable_copy] == ["1-n"]


def test_the_database_of_a_scavenged_backup_is_known(tmp_path: Path) -> None:
    """Otherwise retention would let the backups of two databases replace each other."""
    database = Database(tmp_path / "db")
    database.write(1500)
    database.begin_epoch("one")
    (tmp_path / CHUNK).rename(tmp_path / "db/chunk-000000.000001")
    assert store.identify(tmp_path, 1500) == "one"


def test_a_backup_is_linked_only_to_one_of_the_same_node(backups: store.Store) -> None:
    own = add(backups, "1")
    add(backups, "2", "other")
    assert backups.last_of("n") == own


def test_a_backup_whose_list_of_files_is_found_damaged_replaces_no_other(backups: store.Store) -> None:
    add(backups, "1")
    manifest = add(backups, "2").path / "backup.json"
    manifest.write_bytes(manifest.read_bytes()[:-5])
    with pytest.raises(FormatError, match="Use another backup"):
        backups.find(None)
    assert retention.apply(backups, 1, "2-n").removed == []


def test_damage_is_noted_for_all_backups_that_link_to_the_file(backups: store.Store) -> None:
    first, linked, _copied = (add(backups, time) for time in "123")
    (linked.path / CHUNK).unlink()
    os.link(first.path / CHUNK, linked.path / CHUNK)
    for entry in backups.all():
        backups.note(entry.name, store.VERIFIED)
        backups.note(entry.name, store.DUE)
    backups.note_failure(first.name, [CHUNK])
    backups.note_failure(first.name, ["index/indexmap"])
    assert [entry.status.corrupt_files for entry in backups.all()] == [[CHUNK, "index/indexmap"], [CHUNK], []]
    assert [entry.name for entry in backups.all() if entry.status.verified] == ["3-n"]
    assert all(entry.status.is_due for entry in backups.all())


def test_checksums_tell_files_apart_on_a_disk_that_does_not_show_links(
    backups: store.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(backups.disk, "may_be_linked", lambda _one, _other: True)
    for time, crc32 in zip("123", (7, 7, 8)):
        add(backups, time, crc32=crc32)
    backups.note_failure("1-n", [CHUNK])
    assert [entry.name for entry in backups.all() if entry.status.failed] == ["1-n", "2-n"]


def test_damaged_files_are_not_offered_for_links_when_their_note_cannot_be_opened(backups: store.Store) -> None:
    backups.note_failure(add(backups, "1").name, [CHUNK])
    refusal = PermissionError(errno.EACCES, "Permission denied")
    with mock.patch.object(Path, "read_text", side_effect=refusal), pytest.raises(PermissionError):
        backups.last_of("n")


@pytest.mark.parametrize("by_hand", [False, True])
def test_the_notes_of_a_removed_backup_do_not_pass_to_another_of_its_name(backups: store.Store, by_hand: bool) -> None:
    old = add(backups, "1")
    for kind in store.KINDS:
        backups.note(old.name, kind)
    if by_hand:
        shutil.rmtree(old.path)
        add(backups, "1")
    else:
        backups.remove(old)
    assert os.listdir(backups.path / store.NOTES) == []


def test_a_backup_keeps_its_files_and_its_notes_when_another_wants_its_name(backups: store.Store) -> None:
    old = add(backups, "1", corrupt=[CHUNK])
    with pytest.raises(ServiceError, match="that directory exists"):
        add(backups, "1")
    assert (backups.find(old.name), backups.damaged_files(old.name)) == (old, [CHUNK])


@pytest.mark.parametrize(("is_local", "error"), [(True, OSError), (False, ServiceError)])
def test_a_backup_that_cannot_be_renamed_fails(
    backups: store.Store, monkeypatch: pytest.MonkeyPatch, is_local: bool, error: type[Exception]
) -> None:
    monkeypatch.setattr(backups.disk, "is_local", is_local)
    monkeypatch.setattr(backups.disk, "move", mock.Mock(side_effect=OSError(errno.EIO, "bad disk")))
    with pytest.raises(error, match="bad disk"):
        add(backups, "1")
    assert os.listdir(backups.path) == []


def test_a_new_backup_shares_its_directory_with_neither_a_killed_run_nor_a_live_one(backups: store.Store) -> None:
    (backups.path / f"{store.UNFINISHED}1-n/db").mkdir(parents=True)
    with backups.unfinished("1-n") as directory:
        with pytest.raises(ServiceError, match="another run is writing"):
            add(backups, "1")
        assert os.listdir(directory) == []


def test_a_backup_that_was_removed_during_the_wait_for_it_is_not_used(
    backups: store.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = add(backups, "1").path
    monkeypatch.setattr(fcntl, "flock", lambda _descriptor, _how: shutil.rmtree(path))
    with pytest.raises(FileNotFoundError), store.keep_in_use(path):
        pass


def test_a_power_cut_leaves_no_part_of_a_backup_under_its_name(
    backups: store.Store, monkeypatch: pytest.MonkeyPatch
) -> None:
    synced: set[tuple[str, str]] = set()

    def record(descriptor: int) -> None:
        """Note what is synced, and in which directory of the store the chunk is at that moment."""
        name = Path(os.readlink(f"/proc/self/fd/{descriptor}")).name
        synced.update((name, path.name) for path in backups.path.iterdir() if (path / CHUNK).exists())

    monkeypatch.setattr(os, "fsync", record)
    backup = add(backups, "1")
    assert {("db", ".unfinished-1-n"), ("index", ".unfinished-1-n"), ("orders", "1-n")} <= synced
    backups.remove(backup)
    assert ("orders", ".removed-1-n") in synced


def test_a_backup_whose_manifest_ends_before_its_files_replaces_no_other(backups: store.Store) -> None:
    add(backups, "1")
    manifest = add(backups, "2").path / "backup.json"
    manifest.write_text(manifest.read_text().partition(',\n "files"')[0])
    assert retention.apply(backups, 1, "2-n").removed == []
    assert len(backups.describe_unlisted()) == 1
