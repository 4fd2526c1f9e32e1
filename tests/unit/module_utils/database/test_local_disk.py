# SPDX-License-Identifier: GPL-3.0-or-later
"""The file operations of backups and restores: what they copy, what they refuse, and what is on the disk afterwards."""

from __future__ import annotations

import errno
import os
import zlib
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import disk, gate
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LOCAL, Corrupt, File, Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from tests.doubles.corruption import flip
from tests.doubles.database import TABLE, sign

CONTENT = sign(b"entries" * 100)
WHOLE = File(len(CONTENT), len(CONTENT), zlib.crc32(CONTENT))
Synced = dict[Path, object]


@pytest.fixture(autouse=True)
def synced(monkeypatch: pytest.MonkeyPatch) -> Synced:
    """Map each path to the content or the names that it had at its last sync. No test waits for the disk."""
    found: Synced = {}

    def note(descriptor: int) -> None:
        path = Path(os.readlink(f"/proc/self/fd/{descriptor}"))
        found[path] = sorted(os.listdir(path)) if os.path.isdir(path) else path.read_bytes()

    monkeypatch.setattr(os, "fsync", note)
    return found


@pytest.fixture
def table(tmp_path: Path) -> Path:
    path = tmp_path / "index" / TABLE
    path.parent.mkdir()
    path.write_bytes(CONTENT)
    path.chmod(0o604)
    return path


def fail_with(number: int) -> mock.Mock:
    return mock.Mock(side_effect=OSError(number, os.strerror(number)))


@pytest.mark.parametrize("used", [100, WHOLE.size, WHOLE.size + 1])
def test_a_copy_is_on_the_disk_with_zeros_after_the_used_bytes(
    tmp_path: Path, table: Path, synced: Synced, used: int
) -> None:
    copied = disk.copy_file(table, tmp_path / TABLE, used)
    assert copied == (WHOLE.size, len(CONTENT[:used]), zlib.crc32(CONTENT[:used]))
    assert synced == {tmp_path / TABLE: CONTENT[:used].ljust(WHOLE.size, b"\0")}
    assert disk.is_sound(tmp_path / TABLE, copied)


def test_a_corrupt_file_is_copied_only_on_request(tmp_path: Path, table: Path) -> None:
    flip(table, 5)
    with pytest.raises(Corrupt, match=f"{TABLE} is corrupt"):
        list(LOCAL.copy(table.parent, tmp_path, [Wanted(TABLE, WHOLE.size)], lambda: None))
    assert (tmp_path / TABLE).stat().st_size < WHOLE.size
    (copied,) = LOCAL.copy(table.parent, tmp_path, [Wanted(TABLE, is_checked=False)], lambda: None)
    assert (tmp_path / TABLE).read_bytes() == table.read_bytes()
    assert not disk.is_sound(tmp_path / TABLE, copied)


def test_a_copy_replaces_no_foreign_file(tmp_path: Path, table: Path) -> None:
    table.with_name("notes").write_text("mine")
    assert list(LOCAL.copy(table.parent, tmp_path, [Wanted("notes")], lambda: None))
    with pytest.raises(DistributionError, match="not a database file"):
        list(LOCAL.copy(table.parent, tmp_path, [Wanted("notes")], lambda: None))
    with pytest.raises(FileExistsError):
        disk.copy_file(table, tmp_path / "notes", WHOLE.size)
    assert (tmp_path / "notes").read_text() == "mine"


def test_a_copy_does_not_write_through_a_hard_link(tmp_path: Path, table: Path) -> None:
    assert LOCAL.link(table.parent, tmp_path, ["missing", TABLE]) == [TABLE]
    assert LOCAL.may_be_linked(table, tmp_path / TABLE)
    list(LOCAL.copy(table.parent, tmp_path, [Wanted(TABLE, 5)], lambda: None))
    assert table.read_bytes() == CONTENT
    assert LOCAL.link(table.parent, tmp_path, [TABLE]) == []
    assert not LOCAL.may_be_linked(table, tmp_path / TABLE)
    assert not LOCAL.may_be_linked(table, tmp_path / "missing")


def test_a_lost_lock_ends_a_copy_and_a_check(tmp_path: Path, table: Path) -> None:
    keep = mock.Mock(side_effect=ServiceError("lost"))
    with pytest.raises(ServiceError, match="lost"):
        list(LOCAL.copy(table.parent, tmp_path, [Wanted(TABLE)], keep))
    with pytest.raises(ServiceError, match="lost"):
        LOCAL.is_sound(table, WHOLE, keep)


@pytest.mark.parametrize(
    ("is_for_node", "user", "owner", "mode"),
    [(True, 0, "node", 0o640), (False, 0, "source", 0o604), (False, 7, "", 0o604)],
)
def test_a_copy_belongs_to_its_node_or_else_to_the_owner_of_the_source(
    tmp_path: Path, table: Path, is_for_node: bool, user: int, owner: str, mode: int
) -> None:
    owners = {"node": [(41, 42)], "source": [(table.stat().st_uid, table.stat().st_gid)], "": []}
    chown = mock.Mock()
    with (
        mock.patch.multiple(os, fchown=chown, geteuid=lambda: user),
        mock.patch(f"{disk.__name__}.state_files.read_owner", return_value=(41, 42)),
    ):
        disk.copy_file(table, tmp_path / TABLE, WHOLE.size, like=tmp_path if is_for_node else None)
    assert [call.args[1:] for call in chown.call_args_list] == owners[owner]
    assert (tmp_path / TABLE).stat().st_mode & 0o777 == mode


def test_the_unused_rest_takes_space_only_for_a_node(tmp_path: Path, table: Path) -> None:
    with mock.patch.object(os, "posix_fallocate", fail_with(errno.EOPNOTSUPP)) as allocate:
        disk.copy_file(table, tmp_path / "backup", 100)
        disk.copy_file(table, tmp_path / "node", 200, like=tmp_path)
        disk.copy_file(table, tmp_path / "staged", 300, reserves=True)
        disk.copy_file(table, tmp_path / "complete", WHOLE.size, reserves=True)
    assert [call.args[1:] for call in allocate.call_args_list] == [(200, WHOLE.size - 200), (300, WHOLE.size - 300)]


def test_only_a_bad_sector_in_the_source_is_corruption(tmp_path: Path, table: Path) -> None:
    with mock.patch.object(os, "pread", fail_with(errno.EIO)), pytest.raises(Corrupt):
        disk.copy_file(table, tmp_path / "first", 5)
    with mock.patch.object(os, "pread", fail_with(errno.EACCES)), pytest.raises(PermissionError):
        disk.copy_file(table, tmp_path / "second", 5)
    with mock.patch.object(os, "fsync", fail_with(errno.EIO)), pytest.raises(OSError, match="third"):
        disk.copy_file(table, tmp_path / "third", 5)
    with pytest.raises(Corrupt), disk.detect_damage(tmp_path / "db", table.parent):
        raise OSError(errno.EIO, "bad sector", str(table))


def test_a_backup_is_condemned_for_damage_and_not_for_a_missing_permission(
    table: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delattr(os, "posix_fadvise")  # as on macOS
    assert disk.is_sound(table, WHOLE)
    assert not disk.is_sound(table, WHOLE._replace(crc32=1))
    assert not disk.is_sound(table.with_name("missing"), WHOLE)
    with mock.patch.object(os, "pread", fail_with(errno.EIO)):
        assert not disk.is_sound(table, WHOLE)
    with mock.patch.object(os, "pread", fail_with(errno.EACCES)), pytest.raises(PermissionError):
        disk.is_sound(table, WHOLE)


def test_a_move_is_durable_and_replaces_nothing(tmp_path: Path, table: Path, synced: Synced) -> None:
    LOCAL.move_all(table.parent, tmp_path, [TABLE])
    assert list(synced.items()) == [(tmp_path, [TABLE, "index"]), (table.parent, [])]
    table.touch()
    with pytest.raises(FileExistsError):
        LOCAL.move(table, tmp_path / TABLE)
    with pytest.raises(FileExistsError):
        LOCAL.move_all(table.parent, tmp_path, [TABLE])
    assert (tmp_path / TABLE).read_bytes() == CONTENT


def test_only_the_named_notes_are_removed(table: Path, synced: Synced) -> None:
    table.with_name("note").touch()
    LOCAL.remove_notes(table.with_name("missing"), ["note"])
    with mock.patch.object(os.path, "lexists", return_value=True):  # another run removes one meanwhile
        LOCAL.remove_notes(table.parent, ["gone", "note"])
    assert synced == {table.parent: [TABLE]}


def test_a_foreign_file_stays_in_a_backup_and_goes_with_a_scratch_directory(
    table: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(procfs, "all_pids", list)
    table.with_name("notes").touch()
    assert LOCAL.remove_backup(table.parent)
    assert os.listdir(table.parent) == ["notes"]
    LOCAL.remove_scratch(table.parent)
    assert not table.parent.exists()


def test_a_process_that_writes_to_the_database_is_named(table: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(procfs, "all_pids", lambda: [os.getpid()])
    assert LOCAL.name_writers(table.parent) == ""
    with table.open("ab"):
        assert LOCAL.name_writers(table.parent) == f"process {os.getpid()}"


def test_only_the_live_files_must_be_unused(tmp_path: Path) -> None:
    for name in ("", ".restore-20261218T120000Z", "before-restore-20261218T120000Z"):
        (tmp_path / name).mkdir(exist_ok=True)
        (tmp_path / name / "writer.chk").touch()
    with mock.patch.object(gate, "require_unused") as require:
        LOCAL.require_unused(tmp_path)
    directory, names = require.call_args.args
    assert (directory, list(names)) == (tmp_path, ["writer.chk"])


@pytest.mark.parametrize(("is_for_node", "modes"), [(False, [0o700, 0o600]), (True, [0o750, 0o640])])
def test_what_is_not_made_for_a_node_is_private(
    tmp_path: Path, synced: Synced, is_for_node: bool, modes: list[int]
) -> None:
    like, note = tmp_path if is_for_node else None, tmp_path / "new/note"
    umask = os.umask(0o022)
    try:
        LOCAL.make_directories(tmp_path, note.parent, like=like)
    finally:
        os.umask(umask)
    assert synced == {tmp_path: ["new"]}
    LOCAL.write(note, b"text", like=like)
    assert note.read_bytes() == b"text"
    assert [path.stat().st_mode & 0o777 for path in (note.parent, note)] == modes


def test_a_directory_that_another_run_has_just_made_is_accepted(tmp_path: Path) -> None:
    with mock.patch.object(Path, "is_dir", side_effect=[False, True]):
        LOCAL.make_directories(tmp_path)


def test_an_opened_directory_is_ours_and_errors_have_the_paths_that_an_operator_knows(tmp_path: Path) -> None:
    paths = {"db": tmp_path / "staged"}
    with pytest.raises(FileNotFoundError, match="staged/missing"), LOCAL.open_directories(paths) as opened:
        (opened["db"] / "missing").read_bytes()
    with pytest.raises(OSError, match=r"full$"), LOCAL.open_directories(paths):
        raise OSError(errno.ENOSPC, "full")
    with (
        mock.patch.object(os, "geteuid", return_value=os.geteuid() + 1),
        pytest.raises(ServiceError, match="belongs to another account"),
        LOCAL.open_directories(paths),
    ):
        pass


def test_one_run_at_a_time_holds_the_lock(tmp_path: Path) -> None:
    for _run in range(2):
        with (
            LOCAL.lock(tmp_path, "not released"),
            pytest.raises(ServiceError, match="busy"),
            LOCAL.lock(tmp_path, "busy"),
        ):
            pass


def test_space_that_is_reserved_for_root_is_not_free(tmp_path: Path) -> None:
    with mock.patch.object(os, "statvfs", return_value=mock.Mock(f_bavail=3, f_bfree=5, f_frsize=512)):
        assert LOCAL.measure_space(tmp_path / "not/yet") == (str(tmp_path.stat().st_dev), 1536)
