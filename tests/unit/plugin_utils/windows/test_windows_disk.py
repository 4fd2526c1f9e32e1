# SPDX-License-Identifier: GPL-3.0-or-later
"""What backups and restores read and change through the disk of a Windows host."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import File
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.disk import WindowsDisk
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import open_mirror
from tests.unit.plugin_utils.windows.in_memory import MemoryHost


def test_each_look_brings_what_its_caller_reads() -> None:
    host = MemoryHost({"d:\\db\\writer.chk": b"end", "d:\\db\\note": b"text", "d:\\db\\index\\other": b""})
    with open_mirror(host) as mirror:
        disk, db = WindowsDisk(mirror), mirror.mount("d:\\db")
        disk.look(db)
        assert (db / "note").exists()
        disk.look_at_log(db)
        disk.look_at_file(db / "note")
        disk.look_at_index(db / "index")
        assert [(db / name).read_bytes() for name in ("writer.chk", "note", "index/other")] == [b"end", b"text", b""]


def test_changes_reach_the_host() -> None:
    host = MemoryHost({"d:\\db\\a": b"a", "d:\\db\\b": b"b", "d:\\db\\note": b"", "d:\\db\\scratch\\c": b""})
    with open_mirror(host) as mirror:
        disk, db = WindowsDisk(mirror), mirror.mount("d:\\db")
        disk.make_directories(db / "old")
        disk.move_all(db, db / "old", ["a"])
        disk.move(db / "old", db / "older")
        with disk.open_directories({"db": db / "new"}) as opened:
            assert disk.link(db, opened["db"], ["b"]) == ["b"]
        disk.write(db / "b", b"written")
        disk.remove_notes(db, ["note"])
        disk.remove_scratch(db / "scratch")
        mirror.watch(db / "mark")
        (db / "mark").write_bytes(b"m")
        disk.flush()
        assert disk.remove_backup(db / "older")
    assert host.files == {
        "d:\\db\\older\\a": b"a",
        "d:\\db\\new\\b": b"b",
        "d:\\db\\b": b"written",
        "d:\\db\\mark": b"m",
    }


def test_data_are_in_use_while_a_process_writes_or_another_run_has_the_lock() -> None:
    host = MemoryHost({"d:\\db\\.es-lock-elsewhere-1": b""})
    with open_mirror(host) as mirror:
        disk, db = WindowsDisk(mirror), mirror.mount("d:\\db")
        assert not disk.name_writers(db)
        host.open_for_writing("d:\\db\\writer.chk")
        assert disk.name_writers(db)
        with pytest.raises(ServiceError, match="not restored"), disk.lock(db, "not restored"):
            pass


def test_a_file_that_was_not_read_is_not_trusted_and_may_share_the_damage_of_another() -> None:
    with open_mirror(MemoryHost()) as mirror:
        disk, db = WindowsDisk(mirror), mirror.mount("d:\\db")
        assert not disk.is_sound(db / "a", File(0, 0, 0), lambda: None)
        assert disk.may_be_linked(db / "a", db / "b")
