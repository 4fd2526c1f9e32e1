# SPDX-License-Identifier: GPL-3.0-or-later
"""The mirror shows what a Windows host has, and changes or removes there only what it is told to."""

from __future__ import annotations

import errno
import hashlib
import os
import typing as t
import zlib
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.data_files import HEAD_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.data_script import ROOM, Copy
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import (
    BATCH_BYTES,
    LOG,
    Mirror,
    open_mirror,
)
from tests.doubles.database import TABLE
from tests.unit.plugin_utils.windows.in_memory import NOW, MemoryHost

CHUNK = "chunk-000000.000000"
OTHERS = {"d:\\other\\writer.chk": b"of another node"}


@pytest.fixture
def host() -> MemoryHost:
    return MemoryHost()


@pytest.fixture
def mirror(host: MemoryHost) -> t.Iterator[Mirror]:
    with open_mirror(host) as opened:
        yield opened


def fill(host: MemoryHost, mirror: Mirror, *names: str) -> Path:
    """Create files that hold their names, and return the place of their directory in the mirror."""
    host.add_directories("d:\\db")
    host.add({f"d:\\db\\{name}": name.encode() for name in names})
    return mirror.mount("d:\\db")


def test_errors_name_the_paths_of_the_host(host: MemoryHost) -> None:
    with pytest.raises(HostError) as caught, open_mirror(host) as mirror:
        (mirror.mount("d:\\db") / "index/map").read_bytes()
    assert caught.value.where == "win1, d:\\db\\index\\map"
    with pytest.raises(HostError) as caught, open_mirror(host):
        raise OSError(errno.ENOSPC, "full")
    assert caught.value.where == "win1"


def test_two_spellings_of_a_directory_have_one_place(mirror: Mirror) -> None:
    db = mirror.mount("d:\\db")
    assert mirror.mount_file("D:/DB/a").parent == mirror.mount_file("d:\\db\\b").parent == db != mirror.mount("c:\\db")
    assert db.is_dir()


def test_a_file_has_its_size_and_time_and_a_chunk_also_its_ends(host: MemoryHost, mirror: Mirror) -> None:
    db = fill(host, mirror, "deep\\other") / "deep"
    host.add({f"d:\\db\\deep\\{CHUNK}": b"h" * HEAD_BYTES + b"middle" + b"t" * 128})
    mirror.look(db, LOG)
    assert (db / CHUNK).read_bytes() == b"h" * HEAD_BYTES + bytes(6) + b"t" * 128
    assert ((db / "other").read_bytes(), (db / "other").stat().st_mtime) == (bytes(10), NOW)


def test_a_second_look_shows_what_has_changed(host: MemoryHost, mirror: Mirror) -> None:
    db = fill(host, mirror, "gone", "folder\\a", "kept\\a", "now-file\\a", "now-link\\a")
    host.add_junction("d:\\db\\was-link", "d:\\db\\kept")
    mirror.look(db)
    mirror.look(db / "kept")
    host.remove(*(f"d:\\db\\{name}" for name in ("gone", "folder", "now-file", "now-link", "was-link")))
    fill(host, mirror, "now-file", "was-link\\a")
    host.add_junction("d:\\db\\now-link", "d:\\db\\kept")
    mirror.look(db)
    assert sorted(os.listdir(db)) == ["kept", "now-file", "now-link", "was-link"]
    assert (db / "kept/a").exists()
    assert mirror.look(db / "was-link")
    for path in (db / "now-link", db / "now-link/below"):
        with pytest.raises(ServiceError, match="is a junction"):
            mirror.remove_notes(path, ["a"])
    host.remove("d:\\db\\now-link", "d:\\db")
    assert mirror.look(db) == mirror.look(db) == []
    assert not db.exists()


def test_a_directory_that_cannot_be_read_is_not_taken_for_empty(host: MemoryHost, mirror: Mirror) -> None:
    db = fill(host, mirror)
    host.answers["EsEntries"] = "OK"
    with pytest.raises(HostError, match="expected the answer ENTRIES"):
        mirror.look(db)
    host.errors["EsEntries", "d:\\db"] = 5
    with pytest.raises(HostError, match="refused by Windows"):
        mirror.look(db)


def test_only_the_tables_that_the_map_names_are_opened(host: MemoryHost, mirror: Mirror) -> None:
    unfinished, lines = TABLE.replace("e", "f"), f"\n4\n1/1\n1000\n0,0,{TABLE}\n".encode()
    index = fill(host, mirror, TABLE, f"{TABLE}.bloomfilter", unfinished, "indexmap\\a")
    mirror.look_at_index(index)
    assert not any((index / TABLE).read_bytes())
    host.remove("d:\\db\\indexmap")
    host.add({"d:\\db\\indexmap": hashlib.md5(lines, usedforsecurity=False).hexdigest().upper().encode() + lines})
    mirror.look_at_index(index)
    opened = {path.name for path in index.iterdir() if any(path.read_bytes())}
    assert opened == {TABLE, f"{TABLE}.bloomfilter", "indexmap"}
    host.errors["EsEnds", "d:\\db"] = 2  # the node has merged them meanwhile
    mirror.look_at_index(index)
    assert sorted(os.listdir(index)) == [unfinished, "indexmap"]


def test_a_whole_file_comes_with_its_time_and_goes_with_the_real_one(host: MemoryHost, mirror: Mirror) -> None:
    path = fill(host, mirror, "a\\b", "a\\c") / "a/b"
    mirror.pull(path, path.with_name("c"), path.with_name("absent"))
    assert (path.read_bytes(), path.stat().st_mtime) == (b"a\\b", NOW)
    host.files.clear()
    mirror.pull(path)
    assert not path.exists()


def test_a_file_that_cannot_be_probed_is_not_taken_for_unused(host: MemoryHost, mirror: Mirror) -> None:
    path = fill(host, mirror) / "a"
    for number, is_written in {0: False, 2: False, 3: False, 32: True, 33: True}.items():
        host.errors["EsDenyWriters", "d:\\db\\a"] = number
        assert mirror.is_written(path) is is_written
    host.errors["EsDenyWriters", "d:\\db\\a"] = 5
    with pytest.raises(HostError):
        mirror.is_written(path)


def test_changes_of_watched_files_are_repeated_once_and_in_their_order(host: MemoryHost, mirror: Mirror) -> None:
    db = fill(host, mirror, "same", "edited", "removed", "unwatched")
    mirror.watch(*(db / name for name in ("new", "removed", "edited", "same", "of-another-run", "unwatched")))
    mirror.unwatch(db / "unwatched")
    fill(host, mirror, "of-another-run", "sub\\a")
    for name in ("edited", "new", "unwatched"):
        (db / name).write_bytes(b"now")
    (db / "removed").unlink()
    mirror.look(db / "sub")
    mirror.push()
    mirror.push()
    assert [path for path in host.changed if ".es-" not in path] == ["d:\\db\\new", "d:\\db\\removed", "d:\\db\\edited"]
    assert (host.files["d:\\db\\edited"], host.files.get("d:\\db\\removed")) == (b"now", None)


def test_a_watched_file_is_not_overwritten_with_the_zeros_of_a_listing(host: MemoryHost, mirror: Mirror) -> None:
    db = fill(host, mirror, "log-history")
    mirror.watch(db / "log-history")
    mirror.look(db)
    mirror.push()
    assert host.changed == []


def test_nothing_is_changed_in_a_dry_run_or_after_a_lock_is_lost(host: MemoryHost, mirror: Mirror) -> None:
    def keep() -> None:
        raise ServiceError("the lock is lost")

    db = fill(host, mirror, "writer.chk", "sub\\a")
    mirror.look(db)
    changes: list[t.Callable[[], object]] = [
        lambda: mirror.write(db / "writer.chk", b""),
        lambda: mirror.send(db / "writer.chk", db / "b", 10),
        lambda: mirror.copy(db / "sub", db, [Copy("a", 1)]),
        lambda: mirror.link(db / "sub", db, ["a"]),
        lambda: mirror.move(db / "sub", db, ["a"]),
        lambda: mirror.rename(db / "sub", db / "b"),
        lambda: mirror.remove_scratch(db),
        lambda: mirror.remove_backup(db),
    ]
    before = dict(host.files)
    mirror.keepers.append(keep)
    for host.is_dry_run, error in ((True, AssertionError), (False, ServiceError)):
        for change in changes:
            with pytest.raises(error):
                change()
    assert host.files == before


@pytest.mark.parametrize(("size", "is_in_script"), [(ROOM, True), (ROOM + 1, False)])
def test_a_file_is_replaced_without_leftovers(host: MemoryHost, mirror: Mirror, size: int, is_in_script: bool) -> None:
    folder = fill(host, mirror, "sub\\a") / "sub"
    mirror.make_directories(folder, folder)
    mirror.write(folder / "a", b"x" * size)
    assert host.list_names("d:\\db\\sub") == ["a"]
    assert host.files["d:\\db\\sub\\a"] == (folder / "a").read_bytes() == b"x" * size
    assert any(call[0] == "EsWriteThrough" for call in host.calls) is is_in_script


def test_only_the_used_bytes_are_sent_and_the_source_stays_whole(
    host: MemoryHost, mirror: Mirror, monkeypatch: pytest.MonkeyPatch
) -> None:
    sent, source = [], mirror.mount_file("d:\\db\\a")
    source.write_bytes(b"used, unused")
    source.chmod(0o444)
    monkeypatch.setattr(host, "send", lambda path, _to: sent.append((Path(path).read_bytes(), os.stat(path).st_mode)))
    for used in (4, 12):
        mirror.send(source, source, used)
    assert sent == [(b"used", 0o100600), (b"used, unused", 0o100444)]


def test_locks_are_renewed_during_a_long_copy(host: MemoryHost, mirror: Mirror) -> None:
    names, renewed_after = "abcdefghijk", list[int]()
    db = fill(host, mirror, *names, "to\\z")
    mirror.keepers.append(lambda: renewed_after.append(len(host.changed)))
    assert mirror.copy(db, db / "to", []) == []
    files = mirror.copy(db, db / "to", [Copy(name, BATCH_BYTES // 2 if name in "ab" else 1, 3) for name in names])
    assert list(map(tuple, files)) == [(3, 1, zlib.crc32(name.encode())) for name in names]
    assert host.changed == [f"d:\\db\\to\\{name}" for name in names]
    assert renewed_after == [0, 2, 10]


def test_an_incomplete_copy_is_an_error(host: MemoryHost, mirror: Mirror) -> None:
    db = fill(host, mirror)
    with pytest.raises(FileNotFoundError):
        mirror.copy(db, db / "to", [Copy("a", 1)])
    host.answers["EsCopyAll"] = "COPIED:1:1:1|"
    with pytest.raises(HostError, match="expected 2 copied files, got 1"):
        mirror.copy(db, db / "to", [Copy("a", 1), Copy("b", 1)])


def test_no_link_stays_that_a_copy_would_then_write_through(host: MemoryHost, mirror: Mirror) -> None:
    db = fill(host, mirror, "a", "to\\z", "[1]\\z")
    before = dict(host.files)
    assert mirror.link(db, db / "to", ["a", "absent"]) == mirror.link(db, db / "[1]", ["a"]) == []
    assert host.files == before


def test_a_rename_is_mirrored_if_its_source_was(host: MemoryHost, mirror: Mirror) -> None:
    db = fill(host, mirror, "a")
    mirror.rename(db / "a", db / "b")
    mirror.look(db)
    mirror.rename(db / "b", db / "c")
    assert os.listdir(db) == host.list_names("d:\\db") == ["c"]


@pytest.mark.parametrize("remove", [Mirror.remove_scratch, Mirror.remove_backup])
def test_a_removal_begins_with_the_writers_checkpoint(
    host: MemoryHost, mirror: Mirror, remove: t.Callable[[Mirror, Path], object]
) -> None:
    db = fill(host, mirror, f"db\\{CHUNK}", "db\\writer.chk", "index\\indexmap")
    assert not remove(mirror, db)
    assert (host.changed[0], host.list_names("d:\\")) == ("d:\\db\\db\\writer.chk", [])
    assert not remove(mirror, db)


@pytest.mark.parametrize(("junction", "left"), [("d:\\db", ["other"]), ("d:\\db\\link", ["db", "other"])])
def test_scratch_is_removed_without_what_a_junction_leads_to(
    host: MemoryHost, mirror: Mirror, junction: str, left: list[str]
) -> None:
    host.add(OTHERS)
    host.add_junction(junction, "d:\\other")
    mirror.remove_scratch(mirror.mount("d:\\db"))
    assert (host.files, host.list_names("d:\\")) == (OTHERS, left)


def test_a_backup_is_removed_without_the_files_of_others(host: MemoryHost, mirror: Mirror) -> None:
    backup = fill(host, mirror, "notes.txt", "index\\notes.txt", "index\\writer.chk\\mine")
    staying = {**host.files, **OTHERS}
    fill(host, mirror, "backup.json", "index\\indexmap")
    host.add(OTHERS)
    host.add_junction("d:\\db\\db", "d:\\other")
    assert mirror.remove_backup(backup)
    assert host.files == staying


def test_a_small_file_takes_one_start_of_powershell(host: MemoryHost, mirror: Mirror) -> None:
    host.add_directories("d:\\db")
    note = mirror.mount_file("d:\\db\\note")
    with mock.patch.object(host, "_send", wraps=host._send) as send:
        mirror.write(note, b"new")
    assert (send.call_count, host.files) == (1, {"d:\\db\\note": b"new"})


def test_a_file_stays_if_its_replacement_cannot_be_written(host: MemoryHost, mirror: Mirror) -> None:
    host.add({"d:\\db\\note": b"old", "d:\\db\\note.es-new": b"ne"})
    host.errors["EsWriteThrough", "d:\\db\\note.es-new"] = 112  # the disk is full
    with pytest.raises(HostError, match="refused by Windows"):
        mirror.write(mirror.mount_file("d:\\db\\note"), b"new")
    assert host.files["d:\\db\\note"] == b"old"
