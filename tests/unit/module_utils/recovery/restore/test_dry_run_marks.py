# SPDX-License-Identifier: GPL-3.0-or-later
"""A dry run reports a corrupt backup, but only a real run marks it as failed."""

from __future__ import annotations

import contextlib
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store, trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import backup_proof
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import cut_task
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from tests.doubles.cuts import make_query, run_export
from tests.doubles.shared_repository import Bucket


def run(task: str, backups: store.Store, name: str, *, check: bool) -> t.Any:
    given = {"path": str(backups.path.parent), "cluster": "orders", "backup": name}
    if task == "verify":
        request = backup_proof.Request("orders", trial_start.Software("", ""), 1, name)
        return backup_proof.verify(request, given["path"], check=check)
    if task == "restore":
        return cut_task.describe(make_query(given), check=check)._asdict()
    return run_export({**given, "dest": f"{backups.path.parent}-export"}, check=check)


@pytest.mark.parametrize("check", [True, False])
@pytest.mark.parametrize(
    ("task", "file"),
    [("restore", "db/chaser.chk"), ("restore", "backup.json"), ("export", "db/chaser.chk"), ("verify", "backup.json")],
)
def test_only_a_real_run_marks_a_backup(bucket: Bucket, task: str, file: str, check: bool) -> None:
    (site := bucket.deploy("es1")).write("a")
    site.back_up()
    backups, name = store.Store(str(bucket.make_directory()), "orders"), stored_task.require_latest(bucket.open())
    stored_task.receive(backups, name, bucket.settings, "")
    path = backups.path / name / file
    path.write_bytes(path.read_bytes()[:-4] + b"\xff" * 4)
    with contextlib.suppress(EventStoreError):
        assert run(task, backups, name, check=check)["errors"]
    assert (backups.noted(name, store.FAILED) is None) == check
