# SPDX-License-Identifier: GPL-3.0-or-later
"""What the files that a killed exchange has left say about it, and what may then be deleted."""

from __future__ import annotations

import errno
import json
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import exchange, gate, move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from tests.unit.module_utils.database.test_gate_refusals import CHUNK, create, list_files

TAG = "20261218T120000Z"
NEW, OLD, WRITER = f".restore-{TAG}", f"before-restore-{TAG}", "writer.chk"
JOURNAL = {"format": 1, "purpose": "b", "coming": [f"db/{CHUNK}", f"db/{WRITER}"]}
STAGED = [f"{NEW}/{CHUNK}", f"{NEW}/{WRITER}"]


@pytest.fixture(autouse=True)
def _wait_for_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)


def leave(db: Path, files: t.Iterable[str], journal: object = JOURNAL) -> exchange.Exchange:
    """Create files that contain their first paths, so that it shows where each one has come from."""
    create(db, f"{NEW}/exchange.json", *files)
    for name in files:
        (db / name).write_text(name)
    (db / NEW / "exchange.json").write_text(json.dumps(journal))
    return exchange.Exchange({"db": db, "index": db / "index"}, TAG)


STATES = {
    "half staged": ([WRITER, CHUNK, f"{NEW}/{CHUNK}"], "", CHUNK),
    "sealed": ([WRITER, CHUNK, *STAGED], "sealed", CHUNK),
    "sealed on an empty node": (STAGED, "sealed", None),
    "staged files are lost": ([WRITER, CHUNK], "", CHUNK),
    "only a note has moved": ([WRITER, CHUNK, f"{OLD}/last-backup", *STAGED], "sealed", CHUNK),
    "staged again after that": ([WRITER, CHUNK, f"{OLD}/last-backup", f"{NEW}/{CHUNK}"], "", CHUNK),
    "writer.chk has moved": ([CHUNK, f"{OLD}/{WRITER}", *STAGED], "sealed begun", f"{NEW}/{CHUNK}"),
    "a start has left another": ([WRITER, f"{OLD}/{WRITER}~", *STAGED], "sealed begun", f"{NEW}/{CHUNK}"),
    "old data are deleted": ([f"{OLD}/proposal.chk", *STAGED], "sealed begun", f"{NEW}/{CHUNK}"),
    "chunk has arrived": ([CHUNK, f"{OLD}/{WRITER}", f"{NEW}/{WRITER}"], "sealed begun", CHUNK),
    "all have arrived": ([WRITER, CHUNK, f"{OLD}/{WRITER}"], "begun arrived", CHUNK),
    "new writer.chk is lost": ([CHUNK, f"{OLD}/{WRITER}"], "begun", CHUNK),
}


@pytest.mark.parametrize("case", STATES)
def test_an_exchange_is_finished_once_it_has_begun_and_dropped_before(tmp_path: Path, case: str) -> None:
    files, state, origin = STATES[case]
    found = leave(tmp_path, files)
    flags = {"sealed": found.is_sealed, "begun": found.has_begun, "arrived": found.has_arrived}
    assert " ".join(name for name, is_true in flags.items() if is_true) == state
    assert bool(exchange.settle(found.data_dirs)) == (state == "sealed begun")
    assert ((tmp_path / CHUNK).read_text() if (tmp_path / CHUNK).exists() else None) == origin
    assert not (tmp_path / NEW).exists()
    contents = {(tmp_path / name).read_text() for name in list_files(tmp_path)}
    assert contents >= {name for name in files if not name.startswith(NEW)}


@pytest.mark.parametrize("journal", [[], {**JOURNAL, "format": 2}, {**JOURNAL, "coming": []}])
def test_files_without_a_usable_list_are_neither_complete_nor_in_place(tmp_path: Path, journal: object) -> None:
    found = leave(tmp_path, [WRITER, f"{OLD}/{WRITER}", *STAGED], journal)
    assert (found.is_sealed, found.has_arrived) == (False, False)


@pytest.mark.parametrize(("code", "error"), [(errno.EIO, ServiceError), (errno.EACCES, PermissionError)])
def test_staged_files_whose_journal_is_unreadable_are_not_deleted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, code: int, error: type[Exception]
) -> None:
    found = leave(tmp_path, [f"{OLD}/{WRITER}", *STAGED])

    def fail(_path: Path) -> bytes:
        raise OSError(code, os.strerror(code))

    monkeypatch.setattr(Path, "read_bytes", fail)
    with pytest.raises(error):
        exchange.settle(found.data_dirs)
    assert list_files(tmp_path) >= set(STAGED)


@pytest.mark.parametrize("discards_index", [False, True])
def test_a_journal_has_no_field_that_an_earlier_release_lacks_unless_it_is_needed(
    tmp_path: Path, discards_index: bool
) -> None:
    found = leave(tmp_path, [])
    found.record(exchange.Journal("b", discards_index=discards_index))
    assert ("discards_index" in (tmp_path / NEW / "exchange.json").read_text()) == discards_index


@pytest.mark.parametrize(("leaving", "name"), [(None, WRITER), ([], f"{WRITER}~")])
def test_only_a_whole_log_is_set_aside_as_one(tmp_path: Path, leaving: list[str] | None, name: str) -> None:
    leave(tmp_path, [WRITER, CHUNK, *STAGED], {**JOURNAL, "leaving": leaving}).finish()
    assert list_files(tmp_path / OLD) == {CHUNK, name}


def test_no_node_starts_if_a_file_vanishes_during_the_exchange(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    found, move = leave(tmp_path, [WRITER, CHUNK, *STAGED]), gate.move

    def lose_new_chunk(source: Path, target: Path) -> None:
        move(source, target)
        if target == tmp_path / CHUNK:
            target.unlink()

    monkeypatch.setattr(gate, "move", lose_new_chunk)
    with pytest.raises(ServiceError, match="is missing"):
        found.swap()
    assert not (tmp_path / WRITER).exists()


def test_half_deleted_staged_files_do_not_pass_for_complete(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    found = leave(tmp_path, [WRITER, *STAGED])
    monkeypatch.setattr(gate, "remove_scratch", lambda _directory: None)
    found.drop()
    assert not found.is_sealed


def test_links_to_the_files_of_the_node_are_neither_changed_nor_deleted_with_the_copies(tmp_path: Path) -> None:
    found = leave(tmp_path, [CHUNK, f"{NEW}/epoch.chk"])
    (tmp_path / CHUNK).chmod(0o444)
    os.link(tmp_path / CHUNK, tmp_path / NEW / CHUNK)
    for name in (CHUNK, "epoch.chk"):
        exchange.hand_over(tmp_path / NEW / name, tmp_path, active_bytes=8192)
    statuses = [(tmp_path / name).stat() for name in (CHUNK, f"{NEW}/epoch.chk")]
    assert [(status.st_mode & 0o777, status.st_size) for status in statuses] == [(0o444, len(CHUNK)), (0o640, 8192)]
    found.remove_links()
    assert list_files(tmp_path) == {CHUNK, f"{NEW}/epoch.chk", f"{NEW}/exchange.json"}


def test_a_file_that_has_not_moved_aside_fails_the_move(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    create(tmp_path, WRITER, CHUNK)
    monkeypatch.setattr(gate, "move", lambda _source, target: target)
    with pytest.raises(ServiceError, match="could not be moved aside"):
        move_aside.put_aside(str(tmp_path), "index")


def test_nothing_moves_aside_while_a_process_uses_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    create(tmp_path, WRITER, CHUNK)
    monkeypatch.setattr(gate, "require_unused", lambda path, _names: gate.refuse_users(str(path), [os.getpid()]))
    with pytest.raises(Exception, match="is used by process"):
        move_aside.put_aside(str(tmp_path), "index")
    assert list_files(tmp_path) == {WRITER, CHUNK}


def test_a_new_exchange_first_finishes_the_one_that_has_begun(tmp_path: Path) -> None:
    found = leave(tmp_path, [CHUNK, f"{OLD}/{WRITER}", *STAGED])
    exchange.begin(found.data_dirs, "another")
    assert (tmp_path / WRITER).read_text() == f"{NEW}/{WRITER}"


def test_no_old_file_passes_for_a_staged_one_that_is_gone(tmp_path: Path) -> None:
    with pytest.raises(ServiceError, match="is missing"):
        leave(tmp_path, [WRITER, CHUNK, f"{NEW}/{WRITER}"]).swap()
    assert (tmp_path / WRITER).read_text() == WRITER


def test_a_staged_file_that_the_journal_does_not_name_stays_out(tmp_path: Path) -> None:
    leave(tmp_path, [WRITER, *STAGED, f"{NEW}/chunk-000000.000001"]).finish()
    assert list_files(tmp_path) == {WRITER, CHUNK, f"{OLD}/{WRITER}"}
