# SPDX-License-Identifier: GPL-3.0-or-later
"""Restores on a clone. Its original has written event-1 and event-2, and event-3 stands for the new passwords."""

from __future__ import annotations

import dataclasses
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import MARK
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import clone_guard
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.request import RestoreRequest
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from tests.doubles import logs
from tests.doubles.restores import HOSTS, Cluster
from tests.unit.module_utils.recovery.restore.steps.test_cut_task import at

BACKUP, IMPORT = "20261218T120006Z-es1-database", "20261218T120006Z-import-900-0123abcd"


class Clone(Cluster):
    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__(folder, monkeypatch)
        writer = logs.Writer(folder / "log", chunk_size=4096)
        writer.elect()
        for number in range(1, 7):
            writer.write(f"event-{number}".encode(), data=b"." * 900)
            if number == 3:
                self.history = f"20261218T120002Z-live1-database@{writer.position}@20261218T120003Z"
        log = writer.close()
        for db in self.db.values():
            shutil.copytree(log, db, dirs_exist_ok=True)
        self.mark(self.history)

    def mark(self, history: str, hosts: t.Iterable[str] = HOSTS) -> None:
        for host in hosts:
            history_marker.record(
                self.locate_config(host), str(self.db[host]), history_marker.make_mark(history, "26.1.0")
            )

    def back_up(self, place: str = "es1", **fields: t.Any) -> str:
        backups, db = self.open_store(place), self.db["es1"]
        own = backup_manifest.Backup("orders", "es1/database", "26.1.0", "20261218T120006Z", history=self.history)
        backup = dataclasses.replace(own, **fields)
        backups.create()
        node_copy.fill(backups, backup, str(db), str(db / "index"), None, lambda: None)
        return backup.name

    def refuse(self, **asked: str) -> str:
        with pytest.raises(TaskFailure) as refusal:
            self.plan(original="live", **asked)
        assert refusal.value.result["codes"] == [clone_guard.CLONE_PASSWORDS]
        return refusal.value.text

    def allow(self, **asked: str) -> int:
        """Restore, and return the number of events that are left."""
        self.restore(original="live", **asked)
        return len(self.read_streams("es1"))


@pytest.fixture
def clone(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Clone:
    return Clone(tmp_path, monkeypatch)


def test_a_time_before_the_new_passwords_is_refused_with_the_command_that_clones_it(clone: Clone) -> None:
    assert f"cluster.clone -e restore_until={at(3)} -e stop_cluster=orders`" in clone.refuse(until=at(3))
    assert clone.allow(until=at(4)) == 3


def test_a_time_in_a_backup_is_judged_in_the_same_way(clone: Clone) -> None:
    clone.refuse(backup=clone.back_up(), until=at(3))
    assert clone.allow(backup=BACKUP, until=at(5)) == 4
    assert clone.allow(backup=BACKUP) == 6


def test_after_a_restore_the_old_data_still_show_where_the_clone_began(clone: Clone) -> None:
    assert clone.allow(until=at(6)) == 5
    clone.refuse(until=at(3))
    assert clone.allow(until=at(5)) == 4


@pytest.mark.parametrize("history", ["original", "20260101T000000Z-live1-database@100@20260102T000000Z"])
@pytest.mark.parametrize("place", ["es1", "controller"])
def test_a_backup_of_another_cluster_is_refused_whatever_its_history(clone: Clone, place: str, history: str) -> None:
    clone.back_up(place, cluster="live", history=history)
    assert f"cluster.clone -e backup_name={BACKUP} " in clone.refuse(backup=BACKUP)
    clone.refuse(backup=BACKUP, until=at(3))


@pytest.mark.parametrize("is_of_clone", [False, True])
def test_an_import_must_have_the_history_of_the_nodes(clone: Clone, is_of_clone: bool) -> None:
    name = clone.back_up(node=IMPORT.partition("-")[2], history=clone.history if is_of_clone else "original")
    assert clone.allow(backup=name) == 6 if is_of_clone else clone.refuse(backup=name)


def test_a_node_without_its_marker_does_not_pass_for_one_that_was_never_cloned(clone: Clone) -> None:
    clone.mark("original", ["es1"])  # as its old data are marked, if its history was unknown
    clone.refuse(until=at(3))
    for db in clone.db.values():
        (db / MARK).unlink()
    clone.refuse(until=at(3))


def test_a_cluster_that_was_never_cloned_has_only_its_own_passwords(clone: Clone) -> None:
    clone.mark("original")
    assert clone.allow(until=at(3)) == 2


def test_a_history_of_an_early_release_is_judged_by_its_time(clone: Clone) -> None:
    clone.mark("20261218T120002Z-live1-database@20261218T120004Z")
    clone.refuse(until=at(3))
    assert clone.allow(until=at(5)) == 4


@pytest.mark.parametrize(
    ("name", "cluster", "is_refused"),
    [
        (BACKUP, "orders", False),
        (f"20261218T130000Z-log-900-0123abcd-after-{BACKUP}", "orders", False),
        (f"20261218T130000Z-log-900-0123abcd-after-{IMPORT}", "orders", True),
        (BACKUP, "live", True),
        ("20261218T120002Z-cut-900-0123abcd-for-orders", "orders", True),
    ],
)
def test_one_node_and_the_repository_need_no_survey(name: str, cluster: str, is_refused: bool) -> None:
    plan = RestorePlan("", files={"any": Blueprint(name, cluster, "26.1.0", "one", {"writer.chk": 900}).pack()})
    request = RestoreRequest("orders", other_hosts=["es2"], original="live")
    assert bool(clone_guard.check(request, plan, {}, {})) == is_refused


@pytest.mark.parametrize(
    ("node", "is_refused"),
    [
        ({"hold": {"arguments": {}}}, True),
        ({"hold": {"arguments": {"eventstore_clone_of": "live"}}}, False),
        ({}, False),
    ],
)
def test_staged_files_are_started_only_if_their_run_has_made_this_check(node: t.Any, is_refused: bool) -> None:
    plan = RestorePlan("log~5@5@20261218T120004Z", is_resumed=True, must_stage=False)
    assert bool(clone_guard.check(RestoreRequest("orders", original="live"), plan, {}, {"a": node})) == is_refused


@pytest.mark.parametrize(("held_for", "is_refused"), [(IMPORT, False), (BACKUP, True)])
def test_a_restore_that_has_passed_can_be_finished_without_the_old_data(held_for: str, is_refused: bool) -> None:
    files = {"any": Blueprint(IMPORT, "orders", "26.1.0", "one", {"writer.chk": 900}).pack()}
    plan = RestorePlan(f"{IMPORT}@900@20261219T000000Z", is_resumed=True, named=IMPORT, files=files)
    nodes = {"a": {"hold": {"arguments": {"eventstore_clone_of": "live", "backup_name": held_for}}}}
    assert bool(clone_guard.check(RestoreRequest("orders", original="live"), plan, {}, nodes)) == is_refused
