# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that the tasks of a restore share. A lost or changed plan must never pass for the approved one."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.store import DIRECTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import REPOSITORY
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.run import CONTROLLER
from tests.unit.module_utils.recovery.restore.steps.test_coordinator import PACKED, Restore


def test_an_approved_plan_stays_as_it_is_until_the_first_host_begins_anew(tmp_path: Path) -> None:
    restore, plan = Restore(tmp_path), RestorePlan("h", delete_data_on=("es2",), is_approved=True)
    restore.open().store_plan(plan)
    with restore.open().update_report(CONTROLLER) as report:
        report.blueprint = PACKED
    with pytest.raises(ServiceError, match="cannot be changed"):
        restore.open().store_plan(RestorePlan("h"))
    restore.open("es2").reset_state()
    assert (restore.open().plan, restore.open().list_sources()) == (plan, {CONTROLLER: PACKED})
    restore.open("es1").reset_state()
    with pytest.raises(ServiceError, match="has no plan yet"):
        restore.open().require_approved_plan()


def test_lost_state_ends_the_run(tmp_path: Path) -> None:
    run = Restore(tmp_path).open()
    for path in tmp_path.iterdir():
        path.unlink()
    for use in (
        run.require_approved_plan,
        run.read_reports,
        lambda: run.store_plan(RestorePlan("")),
    ):
        with pytest.raises(ServiceError, match="the state of this run cannot be read"):
            use()


def test_an_update_within_another_one_is_not_lost(tmp_path: Path) -> None:
    restore = Restore(tmp_path)
    run = restore.open()
    with run.update_report(), run.update_report() as report:
        report.refusal = {"msg": "no space"}
    assert restore.open("es2").read_report("es1").refusal == {"msg": "no space"}


@pytest.mark.parametrize(("until", "order"), [(None, ["es2", "es1"]), ("5", ["es1", "es2"])])
def test_a_source_with_an_index_comes_first_unless_nodes_keep_theirs(
    tmp_path: Path, until: str | None, order: list[str]
) -> None:
    restore = Restore(tmp_path, until=until)
    restore.draft()
    restore.report("es2", blueprint=dataclasses.replace(Blueprint.unpack(PACKED), indexed=5).pack())
    assert list(restore.open().list_sources()) == order


@pytest.mark.parametrize(("copy", "staged"), [("", {}), ("1-clone", {"es2": PACKED})])
def test_only_the_second_half_of_a_clone_takes_its_staged_files(
    tmp_path: Path, copy: str, staged: dict[str, str]
) -> None:
    restore = Restore(tmp_path, clone_copy=copy)
    restore.open("es2").record_staged_clone(PACKED)
    assert restore.open().read_staged_clone() == staged


def test_a_measurement_names_the_source_and_the_service_and_deletes_nothing(tmp_path: Path) -> None:
    restore = Restore(tmp_path)
    restore.cluster["hosts"]["es1"]["manager"] = {"service": "manager"}
    run = restore.open()
    run.store_plan(RestorePlan("", delete_data_on=["es1"], delete_index_on=["es1"]))
    for source, repository, path in (("es2", "", ""), (REPOSITORY, "/repository.json", "/backups")):
        run.backup_directory = path
        run.measure_node(run.nodes[0], {source: PACKED})
        call = restore.calls[-1]
        assert (call["function"], call["order"].history, call["order"].path) == ("measure", "", path or DIRECTORY)
        assert (call["source"].repository, call["source"].is_local, call["service"]) == (repository, False, "manager")
