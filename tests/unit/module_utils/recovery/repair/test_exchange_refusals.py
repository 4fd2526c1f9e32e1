# SPDX-License-Identifier: GPL-3.0-or-later
"""A repair replaces files only on a stopped node that this run holds, and only with those that it has staged."""

from __future__ import annotations

import json
import os
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import calls
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repair.task import CorruptNode
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles import corruption
from tests.unit.module_utils.recovery.repair.test_repair import Cluster


class Repair:
    """The repair of a node whose chaser.chk is too short."""

    def __init__(self, root: Path) -> None:
        cluster = Cluster(root)
        self.db, self.config = cluster.db, str(root / "node.yaml")
        corruption.shorten(self.db / "chaser.chk")
        self._node = CorruptNode("node1", "db", self.config, "", str(self.db), "index", has_archive=False)
        self._plan = cluster.plan()
        holds.acquire(self.config, "repair", "me")
        self._tag = self._node.begin(self._plan, check=False)[0]

    def apply(self, *, check: bool = False) -> dict[str, t.Any]:
        call = calls.pack(self._node.apply, [self._plan], {"tag": self._tag, "hold_owner": "me", "check": check})
        try:
            return calls.serve(call)
        except EventStoreError as error:
            return error.facts()

    @property
    def is_done(self) -> bool:
        return any(self.db.glob("before-restore-*/chaser.chk"))


@pytest.fixture
def repair(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Repair:
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    return Repair(tmp_path)


def test_files_are_replaced_only_outside_of_check_mode_and_under_the_runs_own_hold(repair: Repair) -> None:
    assert repair.apply(check=True)["answer"]
    holds.acquire(repair.config, "repair", "a colleague")
    assert repair.apply()["codes"] == ["hold-lost"]
    assert not repair.is_done
    holds.acquire(repair.config, "repair", "me")
    assert repair.apply()["answer"]
    assert repair.is_done


def test_nothing_is_staged_or_replaced_while_the_node_runs(repair: Repair) -> None:
    before = sorted(repair.db.rglob("*"))
    with (repair.db / "writer.chk").open("r+b") as log, subprocess.Popen(["/bin/sleep", "60"], stdout=log) as node:
        try:
            assert f"is used by process {node.pid}" in repair.apply()["msg"]
        finally:
            node.kill()
    assert sorted(repair.db.rglob("*")) == before


def test_the_staged_files_of_a_restore_are_not_taken_for_those_of_the_repair(repair: Repair) -> None:
    (journal,) = repair.db.glob(".restore-*/exchange.json")
    journal.write_text(json.dumps({**json.loads(journal.read_text()), "purpose": "20261201T000000Z-es1-database"}))
    assert "is in progress" in repair.apply()["msg"]
    assert not repair.is_done
