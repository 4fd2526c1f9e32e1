# SPDX-License-Identifier: GPL-3.0-or-later
"""Power cuts and disk faults while the data of a stopped node are copied to another disk."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import move_data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from tests.doubles.database import make_fault
from tests.doubles.node_files import NodeFiles, describe_error
from tests.faults.crash.disks import Disks, Fault

CHUNK = "chunk-000000.000000"


def read_tree(db: Path) -> dict[str, bytes]:
    files = (path for path in db.rglob("*") if path.is_file())
    notes = ("moved-from", "last-verification")
    return {str(path.relative_to(db)): path.read_bytes() for path in files if path.name not in notes}


class Move:
    """A node with a known fault. With ``has_earlier_copy``, it has written more since an earlier, complete copy."""

    def __init__(self, disks: Disks, *, has_earlier_copy: bool = False) -> None:
        self.old, self.new = disks.add("old"), disks.add("new") / "db"
        files = NodeFiles(self.old)
        files.write(3)
        (self.old / "kurrent.ddb").write_bytes(b"secondary indexes")
        if has_earlier_copy:
            self.run()
            files.write(2)
            (self.old / "kurrent.ddb").write_bytes(b"other secondary indexes")
        (files.index / "stream-existence").mkdir()
        (files.index / "stream-existence/streamExistenceFilter.dat").write_bytes(b"filter")
        last_verification.write(
            self.old,
            last_verification.Record(1, {CHUNK: make_fault(self.old, files.index, CHUNK, "differs")}),
        )
        self._earlier, self._wanted = read_tree(self.new), read_tree(self.old)

    def run(self) -> None:
        was, shall = (Place("", str(db), str(db / "index"), False, "Db") for db in (self.old, self.new))
        mover = move_data.Mover(was, shall)
        mover.check_and_measure()
        mover.copy()

    def check(self, *, is_done: bool) -> None:
        assert read_tree(self.old) == self._wanted
        if is_done:
            assert read_tree(self.new) == self._wanted
            # The fault names the inode of the copy, which a state that is put back does not always keep.
            before, after = ((db / "last-verification").read_text() for db in (self.old, self.new))
            assert CHUNK in after
            assert after != before
        elif (self.new / "writer.chk").exists():  # with which a node starts
            files = {name: content for name, content in read_tree(self.new).items() if not name.endswith(".new")}
            assert files in (self._earlier, self._wanted)

    def finish(self) -> None:
        self.run()
        self.check(is_done=True)
        assert list(last_verification.read_faults(self.new)) == [CHUNK]


@pytest.mark.parametrize("has_earlier_copy", [False, True])
def test_after_a_power_cut_a_copy_that_can_start_is_whole(disks: Disks, has_earlier_copy: bool) -> None:
    move = Move(disks, has_earlier_copy=has_earlier_copy)
    for crash in disks.cut_power(move.run):
        move.check(is_done=crash.is_done)
        if disks.is_full or disks.crash_states % 8 == 0:
            move.finish()


def test_a_chunk_with_unwritten_blocks_is_not_taken_for_a_copy(disks: Disks) -> None:
    move, intact = Move(disks), (disks.root / "old" / CHUNK).read_bytes()
    for _crash in disks.cut_power(move.run):  # the next run would compare only the ends of this file
        assert not (move.new / CHUNK).exists() or (move.new / CHUNK).read_bytes() == intact


@pytest.mark.parametrize("fault", [Fault.FULL, Fault.UNWRITABLE, Fault.UNREADABLE])
def test_a_failing_new_disk_is_named(disks: Disks, fault: Fault) -> None:
    move = Move(disks, has_earlier_copy=True)
    for failure in disks.inject(fault, move.run, on=move.new, quick=3):
        if failure.error:
            assert describe_error(failure.error).startswith(str(move.new))
        move.check(is_done=not failure.error)
        move.finish()


def test_a_bad_sector_of_the_old_disk_names_the_file(disks: Disks) -> None:
    move = Move(disks)
    for failure in disks.inject(Fault.UNREADABLE, move.run, on=move.old, quick=5):
        path = failure.operation.path
        if not failure.error and path.name == "last-verification":  # it was copied before the sector failed
            continue
        assert describe_error(failure.error).startswith(f"{path.parent}: {path.name} is corrupt: it cannot be read")
        move.check(is_done=False)
        move.finish()
