# SPDX-License-Identifier: GPL-3.0-or-later
"""The note of a scavenge vouches only for the chunks that it has seen."""

from __future__ import annotations

import json
import os
import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.scavenge_note import (
    keep_note,
    note_import,
    note_position,
    read_position,
)
from tests.doubles.corruption import flip, point
from tests.doubles.database import header

SCAVENGED, ACTIVE, NOTE = "chunk-000000.000001", "chunk-000001.000000", "last-scavenge-chunks"
IN_GUID = 20


@pytest.fixture
def db(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    for number, name in enumerate((SCAVENGED, ACTIVE)):
        (tmp_path / name).write_bytes(header(number, number, 1000))
    flip(tmp_path / SCAVENGED, 14)
    point(tmp_path / "writer.chk", 1500)
    return tmp_path


@pytest.mark.parametrize(("leaders_end", "noted"), [(None, None), (0, 1600), (1700, 1700)])
def test_the_longer_of_the_two_present_logs_is_noted(db: Path, leaders_end: int | None, noted: int | None) -> None:
    log = Log(db)
    point(db / "writer.chk", 1600)
    note_position(log, lambda: leaders_end)
    assert read_position(log) == noted


def test_a_chunk_that_is_scavenged_while_the_leader_is_asked_voids_the_note(db: Path) -> None:
    def ask_leader() -> int:
        flip(db / SCAVENGED, IN_GUID)
        return 1500

    note_position(Log(db), ask_leader)
    assert read_position(Log(db)) is None


@pytest.mark.parametrize("change", [{"format": 2}, {"position": "1500"}])
def test_a_note_of_another_form_proves_nothing(db: Path, change: dict[str, object]) -> None:
    note_position(Log(db), lambda: 0)
    (db / NOTE).write_text(json.dumps({**json.loads((db / NOTE).read_text()), **change}))
    assert read_position(Log(db)) is None


def test_the_note_holds_for_set_aside_data_with_another_active_chunk(db: Path) -> None:
    aside = Path(shutil.copytree(db, db / "before-restore-20261218T120000Z"))
    note_position(Log(db), lambda: 0)
    flip(aside / ACTIVE, IN_GUID)
    assert read_position(Log(aside)) == 1500


def test_an_import_leaves_the_note_of_the_data_that_it_replaces(db: Path) -> None:
    note_position(Log(db), lambda: 0)
    aside = Path(shutil.copytree(db, db / "before-restore-20261218T120000Z"))
    flip(db / SCAVENGED, IN_GUID)
    point(db / "writer.chk", 1600)
    note_import(db)
    assert (read_position(Log(aside)), read_position(Log(db))) == (1500, 1600)


def test_a_repair_renews_only_a_valid_note(db: Path) -> None:
    note_position(Log(db), lambda: 0)
    with keep_note(db):
        flip(db / SCAVENGED, IN_GUID)
    assert read_position(Log(db)) == 1500
    flip(db / SCAVENGED, IN_GUID)
    void = (db / NOTE).read_text()
    with keep_note(db):
        pass
    assert (db / NOTE).read_text() == void
