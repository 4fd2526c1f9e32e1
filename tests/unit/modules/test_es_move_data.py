# SPDX-License-Identifier: GPL-3.0-or-later
"""es_move_data on a node that does not run; how data are copied is in test_move_data.py."""

from __future__ import annotations

import sys
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import move_data
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.doubles.database import Database


def test_the_data_of_a_machine_go_where_the_plan_has_them(tmp_path: Path, run_module) -> None:
    Database(tmp_path / "old").write(1500)
    config = tmp_path / "database.yaml"
    config.write_text(f"---\nDb: '{tmp_path}/old'\nIntIp: 127.0.0.1\n")
    Path(f"{config}.data").write_text(f"{tmp_path}/old\n")
    options = {"Db": f"{tmp_path}/new", "IntIp": "127.0.0.1"}
    task = {
        "nodes": [{"config": str(config), "options": options, "environment": {}}],
        "files": [{"path": str(config), "kind": "database", "options": options}],
        "version": "3.4.0",
    }
    other = [{**task["files"][0], "options": {**options, "StatsPeriodSec": 240}}]
    assert "the plan also changes StatsPeriodSec" in run_module("es_move_data", {**task, "files": other})["msg"]
    moves = [{"from": f"{tmp_path}/old{index}", "to": f"{tmp_path}/new{index}"} for index in ("", "/index")]
    checked = run_module("es_move_data", task, check=True)
    assert (checked["changed"], checked["moves"]) == (True, moves)
    assert not (tmp_path / "new").exists()
    assert run_module("es_move_data", task)["moves"] == moves
    assert (tmp_path / "new/writer.chk").read_bytes() == (tmp_path / "old/writer.chk").read_bytes()
    config.write_text(f"---\nDb: '{tmp_path}/new'\nIntIp: 127.0.0.1\n")
    assert not run_module("es_move_data", task)["changed"]
    (tmp_path / "new").rename(tmp_path / "away")
    (tmp_path / "old").rename(tmp_path / "gone")
    assert "had its data in" in run_module("es_move_data", task)["msg"]


@pytest.fixture
def task(tmp_path: Path) -> dict[str, t.Any]:
    """The arguments that move a held node from ``old`` to ``new``."""
    Database(tmp_path / "old").write(10)
    config, options = str(tmp_path / "database.yaml"), {"Db": f"{tmp_path}/new"}
    Path(config).write_text(f"Db: '{tmp_path}/old'\n")
    holds.acquire(config, "move_data", "me")
    return {
        "nodes": [{"config": config, "options": options, "environment": {}}],
        "files": [{"path": config, "kind": "database", "options": options}],
        "version": "3.4.0",
        "hold_owner": "me",
    }


def test_nothing_is_copied_of_a_node_that_another_run_holds(
    tmp_path: Path, task: dict[str, t.Any], run_module: t.Any
) -> None:
    assert run_module("es_move_data", {**task, "hold_owner": "another"})["codes"] == [holds.HOLD_LOST]
    assert not (tmp_path / "new").exists()


def test_a_copy_does_not_count_if_the_node_was_released_meanwhile(task: dict[str, t.Any], run_module: t.Any) -> None:
    with mock.patch.object(move_data.Mover, "copy", side_effect=lambda: holds.release(task["nodes"][0]["config"])):
        assert run_module("es_move_data", task)["codes"] == [holds.HOLD_LOST]


@pytest.mark.parametrize("used_by", ["Db", "Index", "logs"])
def test_the_removal_of_a_directory_that_stays_in_use_is_not_advised(
    tmp_path: Path, task: dict[str, t.Any], run_module: t.Any, used_by: str
) -> None:
    node, below = task["nodes"][0], f"{tmp_path}/old/below"
    if used_by == "logs":
        node["directories"] = [below]
    else:
        node["options"].update({"Index": f"{tmp_path}/fast", used_by: below})
    assert f"must stay, as it holds {below}" in run_module("es_move_data", task, check=True)["former"][0]


def test_other_changes_are_no_obstacle_where_nothing_moves(
    tmp_path: Path, task: dict[str, t.Any], run_module: t.Any
) -> None:
    task["nodes"][0]["options"].update(Db=f"{tmp_path}/old", StatsPeriodSec=240)
    assert run_module("es_move_data", task)["moves"] == []


def test_a_host_without_pyyaml_is_told_so(
    task: dict[str, t.Any], run_module: t.Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setitem(sys.modules, "yaml", None)
    assert "PyYAML" in run_module("es_move_data", task)["msg"]
