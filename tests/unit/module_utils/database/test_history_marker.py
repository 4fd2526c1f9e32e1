# SPDX-License-Identifier: GPL-3.0-or-later
"""A node recognises the data with which it ran last, also if a change of their marker was interrupted."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.history_marker import LastData, Mark
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import (
    ORIGINAL_HISTORY,
    UNKNOWN_HISTORY,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.host.programs import Program

OLD, NEW, COPIED = (
    Mark("a" * 32, "original", "26.1.0"),
    Mark("b" * 32, "night@20261218T120000Z", "26.1.0"),
    Mark("c" * 32, "unknown", "26.1.0"),
)


@pytest.fixture
def config(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    return str(tmp_path / "node.yaml")


@pytest.mark.parametrize(
    ("last", "history", "keys"),
    [
        (LastData(), "original", ""),
        (LastData("db", (), COPIED), "unknown", ""),
        (LastData("db", (OLD, COPIED), COPIED), "unknown", ""),
        (LastData("db", (OLD,), COPIED), "original", "is_exchanged"),
        (LastData("db", (OLD,), NEW), NEW.history, "is_exchanged"),
        (LastData("db", (NEW,)), "original", "is_exchanged lost_mark"),
        (LastData("db", (OLD, NEW)), "original", "is_exchanged"),
        (LastData("", (NEW,)), "original", "is_exchanged"),
    ],
)
def test_exchanged_data_do_not_inherit_the_history_of_the_node(last: LastData, history: str, keys: str) -> None:
    facts = last.facts()
    assert (facts.pop("history"), " ".join(facts)) == (history, keys)


def test_what_was_recorded_is_read_and_not_written_again(tmp_path: Path, config: str) -> None:
    db = str(tmp_path)
    assert history_marker.read(config, db) == LastData()
    for mark in (OLD, NEW):
        history_marker.note_directory(config, db)
        history_marker.record(config, db, mark)
        assert history_marker.read(config, db) == (db, (mark,), mark)
    with mock.patch.object(os, "fsync", side_effect=OSError(errno.ENOSPC, "full")):
        history_marker.note_directory(config, db)
        history_marker.record(config, db, NEW)


@pytest.mark.parametrize(
    ("noted", "present", "accepted"), [([OLD], OLD, [OLD, NEW]), ([OLD], COPIED, [NEW]), ([], OLD, [])]
)
def test_a_failed_change_neither_locks_the_data_out_nor_admits_exchanged_ones(
    tmp_path: Path, config: str, noted: list[Mark], present: Mark, accepted: list[Mark]
) -> None:
    Path(f"{config}.history").write_text("".join(mark.line for mark in noted))
    (tmp_path / "log-history").write_text(present.line)
    full_disk = mock.Mock(wraps=state_files, write=mock.Mock(side_effect=OSError(errno.ENOSPC, "full")))
    with mock.patch.object(history_marker, "state_files", full_disk), pytest.raises(StorageError):
        history_marker.record(config, str(tmp_path), NEW)
    assert history_marker.read_noted(config) == accepted


def test_without_a_configuration_only_the_data_are_marked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / ".history").write_text(OLD.line)
    (tmp_path / ".log-history.99999999.new").touch()  # of a run that was killed
    history_marker.record("", str(tmp_path), NEW)
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {
        ".history": OLD.line,
        "log-history": NEW.line,
    }


def test_the_caller_decides_what_a_damaged_marker_means(tmp_path: Path) -> None:
    (tmp_path / "log-history").write_text(NEW.line)
    assert history_marker.read_history(tmp_path, if_unmarked=ORIGINAL_HISTORY).name == NEW.history
    (tmp_path / "log-history").write_text(NEW.line[:-2])
    for default in (ORIGINAL_HISTORY, UNKNOWN_HISTORY):
        assert history_marker.read_history(tmp_path, if_unmarked=default) == default


@pytest.mark.parametrize(
    ("before", "started_in", "after"), [("/old", "", "/old"), ("/old", "/new", "/new"), ("", "", None)]
)
def test_the_permission_to_start_empty_lasts_for_one_start(
    config: str, before: str, started_in: str, after: str | None
) -> None:
    history_marker.note_directory(config, before)
    with mock.patch.object(history_marker, "Program", wraps=Program) as guard, history_marker.given_up(config):
        assert history_marker.read_directory(config) is None
        if started_in:
            history_marker.note_directory(config, started_in)
    assert history_marker.read_directory(config) == after
    assert guard.call_args.kwargs["start_new_session"]  # or a kill of the module's process group would reach it
