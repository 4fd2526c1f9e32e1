# SPDX-License-Identifier: GPL-3.0-or-later
"""What 2.8.0 has left when it brought a node back to an earlier version."""

from __future__ import annotations

import shutil
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining import secondary_indexes
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot

STORED = Path(__file__).parent / "stored/2.8.0"


def test_another_rollback_keeps_the_schemas_that_earlier_ones_have_set_aside(tmp_path: Path) -> None:
    db = shutil.copytree(STORED / "rolled-back", tmp_path / "db")
    before = {path.name: path.read_text() for path in db.iterdir()}
    (db / "kurrent.ddb").write_text("new")
    secondary_indexes.SecondaryIndexes("26.1.0", "26.0.4", [secondary_indexes.LinuxDirectory(str(db))], []).forward()
    assert {path.name: path.read_text() for path in db.iterdir()} == {**before, "kurrent.ddb~~~": "new"}


def test_the_command_that_finishes_an_interrupted_restore_names_its_version(tmp_path: Path) -> None:
    config = shutil.copytree(STORED / "restoring", tmp_path / "config") / "database.yaml"
    assert (
        "restore -e backup_name=20261231T173239Z-node1-database -e stop_cluster=orders "
        "-e eventstore_version=24.10.14 -e preflight_last_version=24.10.14`"
    ) in boot.find_obstacle(str(config))
