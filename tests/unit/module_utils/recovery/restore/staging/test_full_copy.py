# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups in the place of data, with a kill before each change of a file."""

from __future__ import annotations

import os
import shutil
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import exchange, move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import ASIDE, COPY
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LocalDisk, Space
from ansible_collections.eventstore.cluster.plugins.module_utils.database.move_aside import put_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import full_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import node_restore as operation
from tests.doubles import restored_node
from tests.doubles.database import TABLE, Database, back_up, sign
from tests.support.kills import each_kill

Content = dict[str, bytes]


@pytest.fixture(autouse=True)
def disk(monkeypatch) -> None:
    """A busy disk takes a second for each of thousands of files."""
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", lambda: iter(()))  # no process has these files, and a search takes long
    monkeypatch.setattr(os, "fdatasync", lambda _descriptor: None)
    monkeypatch.setattr(operation, "require_stopped", lambda *_any: None)


@pytest.fixture
def made(tmp_path: Path) -> Backup:
    """A backup of a database of three chunks."""
    source = Database(tmp_path / "source")
    source.write(2500)
    source.add_table()
    return back_up(tmp_path / "source", tmp_path / "backups", "1")


def old_data(path: Path) -> Content:
    """Other data, with more chunks, another table, and a directory that a backup has not."""
    database = Database(path)
    database.write(4200)
    database.add_table(TABLE.replace("e", "f"))
    (path / "index/stream-existence").mkdir()
    (path / "index/stream-existence/streamExistenceFilter.chk").write_bytes(bytes(8))
    return content(path)


def content(path: Path) -> Content:
    return {str(file.relative_to(path)): file.read_bytes() for file in path.rglob("*") if file.is_file()}


def aside(path: Path) -> Content:
    """What was moved aside, under the names that it had."""
    found = {name: data for name, data in content(path).items() if ASIDE in name}
    return {"/".join(part for part in name.split("/") if ASIDE not in part): found[name] for name in found}


def restored(path: Path) -> Content:
    return {name: data for name, data in content(path).items() if ASIDE not in name}


def expected(backup: Path) -> Content:
    """The files of the backup, where a node has them."""
    return {name.replace("db/", ""): data for name, data in content(backup).items() if "/" in name}


def restore(data: Path, made: Backup, state: str = "restored", index: object = None) -> dict[str, t.Any]:
    places = {"data": str(data), "index": index and str(index), "path": str(made.path.parents[1])}
    order = restored_node.make_order(version=made.version, backup=made.name, **places)
    return restored_node.describe(operation.restore_backup(order, only_copies=state == "copied"))


def test_each_disk_needs_space_for_what_comes_to_it(tmp_path: Path, made: Backup, monkeypatch) -> None:
    asked: dict[Path, int] = {}
    monkeypatch.setattr(node_copy, "require_space", lambda directory, needed: asked.update({directory: needed}))
    data = tmp_path / "data"
    data.mkdir()
    index = sum(file.used for name, file in made.files.items() if name.startswith("index/"))
    with tempfile.TemporaryDirectory(dir="/dev/shm") as other:
        restore(data, made, "copied", other)
        assert asked == {data: 2 * 1256 + 628, Path(other): index}  # the reserve covers the rest of the active chunk
    shutil.rmtree(data)
    data.mkdir()
    asked.clear()
    restore(data, made)
    assert asked[data] == 2 * 1256 + 628 + index


def test_a_restore_that_was_killed_at_any_moment_is_finished_by_the_next_one(tmp_path: Path, made: Backup) -> None:
    template, data = tmp_path / "template", tmp_path / "data"
    before, kills = old_data(template), 0
    shutil.copytree(template, data)
    for kills in each_kill(lambda: restore(data, made)):
        # No node starts between the two: with both logs or none, it would end, or give its place to an empty one.
        if (data / "writer.chk").exists():
            assert set(restored(data)) >= set(before) or set(restored(data)) >= set(expected(made.path)), kills
        restore(data, made)
        assert restored(data) == expected(made.path), kills
        assert aside(data) == before, kills
        shutil.rmtree(data)
        shutil.copytree(template, data)
    assert kills > 40
    assert restored(data) == expected(made.path)
    assert aside(data) == before


def test_what_is_restored_is_not_restored_again_until_a_node_has_written(tmp_path: Path, made: Backup) -> None:
    data = tmp_path / "data"
    old_data(data)
    assert [restore(data, made, "copied")["changed"] for _run in range(2)] == [True, False]
    first = restore(data, made)["previous"]
    assert not restore(data, made)["changed"]
    for name in ("writer.chk", "chaser.chk"):
        (data / name).write_bytes((2600).to_bytes(8, "little"))
    assert restore(data, made)["changed"]
    with open(data / "chunk-000001.000000", "r+b") as stream:
        stream.seek(300)
        stream.write(b"corrupt")
    assert restore(data, made)["changed"]
    assert restored(data) == expected(made.path)
    assert Path(first, "chunk-000004.000000").exists()


@pytest.mark.slow  # the faster sibling: test_a_restore_that_was_killed_at_any_moment_is_finished_by_the_next_one
def test_another_backup_after_a_killed_restore_leaves_the_old_data_together(tmp_path: Path, made: Backup) -> None:
    other = Database(tmp_path / "other")
    other.write(700)
    second = back_up(tmp_path / "other", tmp_path / "backups", "2")
    template, data = tmp_path / "template", tmp_path / "data"
    before = old_data(template)
    shutil.copytree(template, data)
    for kills in each_kill(lambda: restore(data, made)):
        restore(data, second)
        assert restored(data) == expected(second.path), kills
        first = min(data.glob(f"{ASIDE}*"))
        assert {name: (first / name).read_bytes() for name in before if "/" not in name} == {
            name: before[name] for name in before if "/" not in name
        }, kills
        shutil.rmtree(data)
        shutil.copytree(template, data)


def test_files_of_a_node_that_was_started_in_between_replace_nothing(tmp_path: Path, made: Backup) -> None:
    """A real node without writer.chk ends with "Corrupt database detected", and some leave one with 0."""
    data = tmp_path / "data"
    before = old_data(data)
    for _kill in each_kill(lambda: restore(data, made)):
        if not (data / "writer.chk").exists():
            break
        shutil.rmtree(data)
        before = old_data(data)
    (data / "writer.chk").write_bytes(bytes(8))
    restore(data, made)
    assert restored(data) == expected(made.path)
    assert aside(data) == {**before, "writer.chk~": bytes(8)}


def test_what_is_noted_of_the_work_with_the_data_stays(tmp_path: Path, made: Backup) -> None:
    """Else the metrics forget it, and the next backup is sent away as if it were the first."""
    data = tmp_path / "data"
    old_data(data)
    notes = {"last-backup", "last-sent", "last-proof", "last-run-send"}
    for name in notes:
        (data / name).touch()
    restore(data, made)
    assert set(restored(data)) - set(expected(made.path)) == notes


def test_the_time_of_the_last_scavenge_goes_aside_with_the_data(tmp_path: Path, made: Backup) -> None:
    old_data(tmp_path / "data")
    (tmp_path / "data/last-scavenge").touch()
    restore(tmp_path / "data", made)
    assert "last-scavenge" in set(aside(tmp_path / "data")) - set(restored(tmp_path / "data"))


@pytest.mark.parametrize("name", ["kontroller/raft/0", "index/kontext/segment", "kurrent.ddb.wal.checkpoint"])
def test_what_servers_derive_from_the_log_goes_aside_with_it(tmp_path: Path, made: Backup, name: str) -> None:
    old_data(tmp_path / "data")
    (tmp_path / "data" / name).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / "data" / name).touch()
    restore(tmp_path / "data", made)
    assert name in set(aside(tmp_path / "data")) - set(restored(tmp_path / "data"))


def test_what_is_noted_of_the_backups_of_another_database_goes_aside(tmp_path: Path, made: Backup) -> None:
    other = Database(tmp_path / "data")
    other.write(900)
    other.begin_epoch("empty cluster")
    (other.path / "last-backup").touch()
    restore(other.path, made)
    assert restored(other.path) == expected(made.path)


@pytest.mark.slow  # the faster sibling is above
def test_what_is_noted_of_the_backups_of_another_database_goes_aside_at_any_kill(tmp_path: Path, made: Backup) -> None:
    template, data = tmp_path / "template", tmp_path / "data"
    other = Database(template)
    other.write(900)
    other.begin_epoch("empty cluster")
    for name in ("last-backup", "last-sent", "last-proof", "last-proof-failed"):
        (template / name).touch()
    shutil.copytree(template, data)
    for kills in each_kill(lambda: restore(data, made)):
        restore(data, made)
        assert restored(data) == expected(made.path), kills
        shutil.rmtree(data)
        shutil.copytree(template, data)
    assert "last-backup" in aside(data)


def test_the_modes_of_a_share_do_not_reach_the_data(tmp_path: Path, made: Backup) -> None:
    for name in made.files:
        (made.path / name).chmod(0o777)
    (tmp_path / "data").mkdir()
    restore(tmp_path / "data", made)
    assert {(tmp_path / "data" / name).stat().st_mode & 0o777 for name in expected(made.path)} == {0o640}


def test_a_copy_that_has_lost_a_file_replaces_nothing(tmp_path: Path, made: Backup) -> None:
    data = tmp_path / "data"
    before = old_data(data)
    restore(data, made, "copied")
    next(data.glob(f"{COPY}*/chunk-000001.*")).unlink()
    with pytest.raises(ServiceError, match="is missing in the copy"):
        restore(data, made)
    assert before.items() <= content(data).items()


def test_an_index_on_another_disk_keeps_its_old_files_there(tmp_path: Path, made: Backup) -> None:
    data, index = tmp_path / "data", tmp_path / "index"
    before = old_data(data)
    (data / "index").rename(index)
    restore(data, made, index=index)
    assert {**restored(data), **{f"index/{name}": text for name, text in restored(index).items()}} == expected(
        made.path
    )
    assert {**aside(data), **{f"index/{name}": text for name, text in aside(index).items()}} == before


def change_a_bit(path: Path) -> None:
    raw = bytearray(path.read_bytes())
    raw[-1] ^= 1
    path.write_bytes(raw)


@pytest.mark.parametrize(
    ("spoil", "problem"),
    [
        (change_a_bit, r"chunk-000000\.000000 is corrupt"),
        (lambda chunk: chunk.unlink(), "backup is incomplete"),
    ],
)
def test_nothing_is_changed_for_a_damaged_backup(
    tmp_path: Path, made: Backup, spoil: t.Callable[[Path], None], problem: str
) -> None:
    before = old_data(tmp_path / "data")
    (made.path / "db/chunk-000000.000000").chmod(0o600)
    spoil(made.path / "db/chunk-000000.000000")
    with pytest.raises(ServiceError, match=problem):
        restore(tmp_path / "data", made)
    assert {name: data for name, data in content(tmp_path / "data").items() if COPY not in name} == before


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root, which another account could lead elsewhere")
@pytest.mark.parametrize("name", [COPY, ASIDE])
def test_a_link_of_the_services_account_is_not_followed(tmp_path: Path, made: Backup, monkeypatch, name: str) -> None:
    data, elsewhere = tmp_path / "data", tmp_path / "etc"
    old_data(data)
    elsewhere.mkdir()
    (elsewhere / "writer.chk").touch()
    monkeypatch.setattr(move_aside, "now", lambda: "now")
    (data / f"{name}now").symlink_to(elsewhere)
    os.chown(data, 65534, 65534)
    with pytest.raises(ServiceError, match="a link that another account could have created"):
        restore(data, made)
    assert [path.name for path in elsewhere.iterdir()] == ["writer.chk"]


def test_what_is_left_of_a_damaged_database_goes_aside(tmp_path: Path) -> None:
    old = old_data(tmp_path)
    (tmp_path / "chunk-000001.000000").unlink()
    del old["chunk-000001.000000"]
    where = put_aside(str(tmp_path), "index")
    assert Path(where, "writer.chk").is_file()
    assert restored(tmp_path) == {}
    assert aside(tmp_path) == old


def test_an_index_that_was_never_made_is_not_missed(tmp_path: Path) -> None:
    (tmp_path / "writer.chk").write_bytes(bytes(8))
    put_aside(str(tmp_path), "index")
    assert restored(tmp_path) == {}


def test_a_copy_that_was_given_up_is_not_taken_by_a_later_restore(tmp_path: Path, made: Backup) -> None:
    old_data(tmp_path / "data")
    restore(tmp_path / "data", made, "copied")
    put_aside(str(tmp_path / "data"), "index")
    assert restore(tmp_path / "data", made, "copied")["changed"]


def test_an_exchange_that_2_3_0_left_half_done_is_finished(tmp_path: Path, made: Backup) -> None:
    data, tag = tmp_path / "data", "20261218T140500Z"
    before = old_data(data)
    shutil.copytree(made.path / "db", data / f"{COPY}{tag}")
    shutil.copytree(made.path / "index", data / f"index/{COPY}{tag}")
    shutil.copy(made.path / "backup.json", data / f"{COPY}{tag}")
    (data / f"{ASIDE}{tag}").mkdir()
    for name in ("writer.chk", "chaser.chk", "chunk-000000.000000"):
        (data / name).rename(data / f"{ASIDE}{tag}" / name)
    assert restore(data, made)["previous"].endswith(tag)
    assert (restored(data), aside(data)) == (expected(made.path), before)


class WindowsDisk(LocalDisk):
    """Local files in place of those of a Windows host. ``free``: beyond the reserve, by the name of a directory."""

    def __init__(self, **free: int) -> None:
        self.free, self.fetched = {"data": 10**6, **free}, set[Path]()

    def look(self, directory: Path) -> None:
        self.fetched.add(directory)

    look_at_log = look_at_index = look

    def measure_space(self, directory: Path) -> Space:
        assert directory.is_dir()
        assert not list(directory.glob(f"{COPY}*")), "abandoned files still take space"
        device = directory.name if directory.name in self.free else "data"
        return Space(device, node_copy.RESERVE_BYTES + self.free[device])


def stage_whole(data: Path, made: Backup, /, **free: int) -> exchange.Exchange:
    data.mkdir(exist_ok=True)
    return full_copy.stage_whole({"db": data, "index": data / "index"}, made, WindowsDisk(**free))


def test_a_whole_copy_is_staged_beside_the_data_and_found_again(tmp_path: Path, made: Backup) -> None:
    data, windows = tmp_path / "data", WindowsDisk()
    old = old_data(data)
    found = stage_whole(data, made)
    assert old.items() < content(data).items()
    full_copy.look(found.data_dirs, made, windows)
    assert windows.fetched >= {made.path / "db", data, found.staging["db"]}
    found.finish()
    assert (restored(data), aside(data)) == (expected(made.path), old)


def test_a_whole_copy_of_a_damaged_backup_is_never_marked_as_complete(tmp_path: Path, made: Backup) -> None:
    data, table = tmp_path / "data", made.path / "index" / TABLE
    intact = table.read_bytes()
    for damage in (lambda: table.write_bytes(sign(intact[16:])), table.unlink):
        damage()
        with pytest.raises(ServiceError):
            stage_whole(data, made)
        assert not list(data.rglob("writer.chk"))


def test_a_whole_copy_needs_space_for_all_files_on_their_disks(tmp_path: Path, made: Backup) -> None:
    log, index = (sum(path.stat().st_size for path in (made.path / part).iterdir()) for part in ("db", "index"))
    assert stage_whole(tmp_path / "data", made, data=log, index=index).is_sealed
    for free in ({"data": log + index - 1}, {"index": index - 1}):
        with pytest.raises(node_copy.NoSpace):
            stage_whole(tmp_path / "data", made, **free)
    made.files = {key: file for key, file in made.files.items() if key.startswith("db/")}
    (made.path / "index/indexmap").unlink()
    assert stage_whole(tmp_path / "data", made, index=-1).is_sealed


def test_a_whole_copy_keeps_the_notes_of_backups_only_for_the_same_database(tmp_path: Path) -> None:
    database = Database(tmp_path / "data")
    database.write(500)
    database.begin_epoch(TABLE)
    made = back_up(database.path, tmp_path / "backups", "1")
    for recorded, stays in (("", True), ("another", False)):  # release 2.0 recorded none
        made.database = recorded
        assert bool(stage_whole(database.path, made).journal.staying) == stays
