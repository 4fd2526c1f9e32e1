# SPDX-License-Identifier: GPL-3.0-or-later
"""A job writes the files of a node that it has stopped only while the node is still held for it."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import deploy
from tests.doubles.steps import make_task

OWNER = "ann@desk:7:es1"


def test_no_file_is_written_for_a_node_whose_hold_was_released(tmp_path: Path, monkeypatch, run_module) -> None:
    given = {"eventstore_version": "3.4.0", "eventstore_int_ip": "127.0.0.1", "eventstore_config_dir": str(tmp_path)}
    task = make_task({"preflight_plan": plan({"es1": {**given, "eventstore_cluster_mode": "nodes"}})})
    task._task.diff, config = False, tmp_path / "database.yaml"
    monkeypatch.setattr(deploy, "find_hold_owner", lambda _host: OWNER)
    monkeypatch.setattr(task, "run_step", run_module)
    with pytest.raises(ModuleFailed) as refusal:
        deploy.write_files(task)
    assert (refusal.value.result["codes"], config.exists()) == (["hold-lost"], False)
    hold = {"operation": "move_data", "owner": OWNER, "since": "2026-01-01 00:00:00 UTC"}
    Path(f"{config}.hold").write_text(json.dumps(hold))
    assert deploy.write_files(task)["changed"]
    assert "Db: " in config.read_text()
