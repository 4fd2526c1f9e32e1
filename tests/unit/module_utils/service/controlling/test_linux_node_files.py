# SPDX-License-Identifier: GPL-3.0-or-later
"""What a start on Linux finds in the files of a node."""

from __future__ import annotations

import typing as t
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling.node_files import LinuxNodeFiles
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import diagnosis
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import admission
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import (
    StartingNode,
    StartReason,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from tests.doubles.database import Database


@pytest.fixture
def place(tmp_path: Path) -> Place:
    return Place(f"{tmp_path}/a.yaml", f"{tmp_path}/db", f"{tmp_path}/db/index", in_memory=False, option="Db")


def open_files(place: Place, *, verifies: bool = False) -> LinuxNodeFiles:
    return LinuxNodeFiles(
        SimpleNamespace(
            definition=SimpleNamespace(is_foreign=False, kind="database"), pids=list, places=lambda: [place]
        ),
        verifies=verifies,
    )


@pytest.mark.parametrize(
    "facts", [{}, {"data": None}, {"corruption": ["known"]}, {"losses": ["gone"]}, {"is_half_restored": True}]
)
def test_data_that_seem_sound_are_verified_once_before_a_start(
    place: Place, monkeypatch: pytest.MonkeyPatch, facts: dict[str, t.Any]
) -> None:
    node = StartingNode(place, **{"data": object(), **facts})
    monkeypatch.setattr(admission, "read_node", lambda _place, **_facts: node)
    monkeypatch.setattr(diagnosis, "diagnose_service", lambda *_node, **_limit: ["found"])
    files = open_files(place, verifies=True)
    assert open_files(place).look(StartReason.START) == files.look(StartReason.HOLD) == [node]
    assert files.look(StartReason.START) == [node if facts else replace(node, corruption=["found"])]
    assert files.look(StartReason.START) == [node]


def test_lost_data_and_an_unsafe_index_are_found_for_a_start_and_not_for_a_hold(place: Place) -> None:
    history_marker.note_directory(place.config, place.db)
    unsafe = replace(place, index=place.db)
    for occasion, count in ((StartReason.START, 1), (StartReason.HOLD, 0)):
        (node,) = open_files(unsafe).look(occasion)
        assert (len(node.losses), len(node.index_faults), node.runs) == (count, count, False)
    assert not open_files(replace(unsafe, in_memory=True)).look(StartReason.START)[0].index_faults


def test_moved_data_are_noted_and_data_that_go_aside_are_kept(place: Place) -> None:
    Database(Path(place.db)).write(900)
    history_marker.note_directory(place.config, f"{place.db}-former")
    open_files(place).note(place)
    assert history_marker.read_directory(place.config) == place.db
    aside = open_files(place).put_aside(place)
    assert list(Path(place.db).rglob("writer.chk")) == [Path(aside, "writer.chk")]
