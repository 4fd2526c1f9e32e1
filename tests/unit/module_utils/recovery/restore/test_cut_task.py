# SPDX-License-Identifier: GPL-3.0-or-later
"""Which logs the steps of es_cut read, and which backups they delete."""

from __future__ import annotations

import errno
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import cut_task
from ansible_collections.eventstore.cluster.plugins.modules import es_cut
from tests.conftest import RunModule
from tests.unit.module_utils.recovery.restore import test_candidates, test_restore_sources
from tests.unit.module_utils.recovery.restore.test_candidates import Node
from tests.unit.module_utils.recovery.restore.test_restore_sources import TAG, add

node, backups = test_candidates.node, test_restore_sources.backups
ASIDE = "before-restore-20261218T120002Z"


def build_params(node: Node, **given: object) -> dict[str, t.Any]:
    params = {name: option.get("default") for name, option in es_cut.ARGUMENTS.items()}
    params |= {"cluster": "orders", "target": "orders", "path": str(node.db.with_name("backups"))}
    return {**params, "data": [str(node.db)], **given}


def run(node: Node, step: str, *, check: bool = False, **given: object) -> dict[str, t.Any]:
    return es_cut.run(build_params(node, step=step, **given), check=check)


def choose(node: Node, **given: object) -> dict[str, t.Any]:
    return cut_task.choose(build_params(node, **given), {"es1": run(node, "survey", **given)})


def test_a_clone_never_cuts_the_log_that_it_replaces(node: Node) -> None:
    node.write_until(2)
    found = run(node, "survey", until=str(node.ends[1]), target="staging")
    assert (found["survey"]["offers"], found["nodes"]) == ([], [[0, node.ends[2], str(node.db)]])


def test_nothing_is_offered_without_a_point_or_a_backup(node: Node) -> None:
    node.write_until(1)
    assert "offer" not in choose(node)


def test_a_node_that_the_disk_cannot_read_does_not_prevent_a_restore(node: Node) -> None:
    node.write_until(1)
    failure = OSError(errno.EIO, "Input/output error")
    with mock.patch("os.open", side_effect=failure), mock.patch("builtins.open", side_effect=failure):
        found = run(node, "survey")
    assert [directory for _epoch, _end, directory in found["nodes"]] == [str(node.db)]


def test_an_undo_reads_the_set_aside_log_and_lists_what_comes_back(node: Node) -> None:
    node.write_until(1)
    longer = node.writer.fork(node.db.with_name("longer"))
    longer.write(b"later")
    longer.close().rename(node.db / ASIDE)
    assert [offer["kind"] for offer in run(node, "review")["review"]["survey"]["offers"]] == ["aside"]
    with pytest.raises(ConfigError, match=f"restore_until={ASIDE}"):
        choose(node, until="2026-12-18T12:00:02Z")
    chosen = choose(node, until=ASIDE)
    assert chosen["longest"] == {"machine": "es1", "directory": str(node.db)}
    assert run(node, "compare", offer=chosen["offer"])["applied"] == ["Deletions applied again: none"]


def test_only_a_real_run_of_derive_writes_a_backup(node: Node, backups: store.Store) -> None:
    node.write_until(2)
    offer = choose(node, until=str(node.ends[1]))["offer"]
    assert run(node, "describe", offer=offer, offers=[offer], version="26.1.0")["blueprint"]
    for check in (True, False):
        name = run(node, "derive", offer=offer, version="26.1.0", check=check)["backup"]
        assert (backups.path / name).exists() != check


def test_the_cuts_of_a_clone_are_deleted_from_both_stores_but_not_in_a_dry_run(
    backups: store.Store, run_module: RunModule
) -> None:
    path = backups.path.parent
    for cluster in ("orders", "staging", "shop"):
        add(store.Store(str(path), cluster), BackupName.of_cut(TAG, 5, "a", "staging").node, cut_of="another")
    task = {"step": "remove", "cluster": "orders", "target": "staging", "path": str(path)}
    for check, left in ((True, {"orders", "staging", "shop"}), (False, {"shop"})):
        assert run_module("es_cut", task, check=check)["changed"]
        assert {backup.parent.name for backup in path.glob("*/2026*")} == left
