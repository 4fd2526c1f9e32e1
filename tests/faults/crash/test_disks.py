# SPDX-License-Identifier: GPL-3.0-or-later
"""The harness finds the known ways to lose data, and has no complaint about the known way to keep them."""

from __future__ import annotations

import errno
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from tests.faults.crash.disks import Disks, Fault


def read_files(root: Path) -> dict[str, bytes]:
    return {str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*") if path.is_file()}


def list_final_states(disks: Disks, action: t.Callable[[], object]) -> list[dict[str, bytes]]:
    return [read_files(disks.root) for crash in disks.cut_power(action) if crash.is_done]


def test_a_file_that_is_written_atomically_is_old_or_new(disks: Disks) -> None:
    path = disks.root / "file"
    path.write_text("old")
    for crash in disks.cut_power(lambda: atomic.write(path, b"new", mode=0o640)):
        assert path.read_text() in (["new"] if crash.is_done else ["old", "new"])
        assert path.read_text() == "old" or path.stat().st_mode & 0o777 == 0o640


def test_a_rename_can_reach_the_disk_before_the_content(disks: Disks) -> None:
    (disks.root / "file").write_text("old")

    def replace() -> None:
        (disks.root / "next").write_text("next")
        (disks.root / "next").rename(disks.root / "file")
        atomic.sync(disks.root)

    assert {state["file"] for state in list_final_states(disks, replace)} == {b"", b"ne\0\0", b"next"}


def test_a_synced_file_can_lose_its_name(disks: Disks) -> None:
    (disks.root / "source").write_text("text")

    def copy() -> None:
        shutil.copy(disks.root / "source", disks.root / "copy")
        atomic.sync_file(disks.root / "copy")

    assert {state.get("copy") for state in list_final_states(disks, copy)} == {None, b"text"}


def test_removals_can_be_lost_in_any_order(disks: Disks) -> None:
    paths = [disks.root / name for name in "ab"]
    for path in paths:
        path.touch()
    states = list_final_states(disks, lambda: [path.unlink() for path in paths])
    assert sorted("".join(sorted(state)) for state in states) == ["", "a", "ab", "b"]


def test_a_file_that_is_moved_aside_is_never_lost_to_its_successor(disks: Disks) -> None:
    (disks.root / "file").write_text("old")

    def exchange() -> None:
        (disks.root / "file").rename(disks.root / "aside")
        (disks.root / "file").write_text("new")

    assert all(b"old" in state.values() for state in list_final_states(disks, exchange))


def test_files_keep_their_inodes_and_links(disks: Disks) -> None:
    first, second = disks.root / "first", disks.root / "second"
    first.write_text("text")
    os.link(first, second)
    number = first.stat().st_ino
    for _crash in disks.cut_power((disks.root / "folder").mkdir):
        assert (first.stat().st_ino, second.stat().st_ino, first.stat().st_nlink) == (number, number, 2)


def test_no_link_leads_to_another_disk(disks: Disks) -> None:
    source, target = disks.add("source") / "file", disks.add("target") / "file"
    source.touch()
    with pytest.raises(OSError, match="cross-device"):
        next(disks.cut_power(lambda: os.link(source, target)))


@pytest.mark.parametrize(
    ("fault", "disk", "number"),
    [
        (Fault.UNREADABLE, "source", errno.EIO),
        (Fault.UNWRITABLE, "target", errno.EIO),
        (Fault.FULL, "target", errno.ENOSPC),
    ],
)
def test_a_fault_hits_one_disk_and_ends_with_the_action(disks: Disks, fault: Fault, disk: str, number: int) -> None:
    source, target = disks.add("source") / "file", disks.add("target") / "file"
    source.write_text("text")

    def copy() -> None:
        atomic.write(target, source.read_bytes(), mode=0o600)

    for failure in disks.inject(fault, copy, on=disks.root / disk):
        assert isinstance(failure.error, OSError)
        assert failure.error.errno == number
        assert failure.operation.path.is_relative_to(disks.root / disk)
        copy()
        assert target.read_text() == "text"
    assert disks.faults
    assert not target.exists()
