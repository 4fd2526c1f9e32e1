# SPDX-License-Identifier: GPL-3.0-or-later
"""status names an operation that has not ended, with one command that finishes it and one that abandons it."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import Hold, Unfinished

RESTORE = Hold("restore", "ann@laptop:17:es1", "noon", {"backup_name": "b", "stop_cluster": "orders"})
FINISH = "restore -e backup_name=b -e stop_cluster=orders"
PUT = Unfinished(RESTORE, "b@1")
UPGRADE = Unfinished(Hold("full_stop_upgrade", "", "", version="5.0.11"))
FREE = Unfinished()
REPLACED = Unfinished(RESTORE, "b@1", "14:05")
AGAIN = RESTORE._replace(arguments={**RESTORE.arguments, "restore_again": "orders"})
BACK = "restore -e restore_until=14:05 -e stop_cluster=orders"
PROMOTION = Hold("promote", "", "", {"stop_cluster": "orders", "lost": "es4"})


def list_commands(*records: Unfinished) -> list[str]:
    nodes = {f"es{number}/database": record.facts() for number, record in enumerate(records, start=1)}
    (problem,) = holds.find_operations(nodes, "orders")
    commands = (str(command) for remedy in problem.remedies for command in remedy.commands)
    return [command.strip("`").removeprefix("ansible-playbook eventstore.cluster.") for command in commands]


@pytest.mark.parametrize(
    ("records", "commands"),
    [
        ([Unfinished(RESTORE)] * 3, [FINISH, "start -e release_hold=es1,es2,es3"]),
        ([PUT, *[Unfinished(RESTORE)] * 2], [FINISH, "start -e release_hold=es1,es2,es3 -e start_empty=es1"]),
        ([PUT, PUT, Unfinished(RESTORE)], [FINISH]),  # the old data have no quorum any more
        ([Unfinished(AGAIN)] * 3, [f"{FINISH} -e restore_again=orders", "start -e release_hold=es1,es2,es3"]),
        ([Unfinished(AGAIN, "b@1")] * 3, [FINISH]),
        ([Unfinished(AGAIN), *[Unfinished(AGAIN, "b@1")] * 2], [FINISH]),
        ([Unfinished(restore="b@1")] * 3, [FINISH]),
        ([REPLACED._replace(restored_at="14:04"), REPLACED, Unfinished(RESTORE)], [FINISH, FINISH, BACK]),
        ([REPLACED._replace(hold=None)] * 3, [FINISH, BACK]),
        ([Unfinished(PROMOTION)] * 3, ["promote -e stop_cluster=orders -e lost=es4", "promote -e stop_cluster=orders"]),
        ([Unfinished(Hold("promote", "", "")), FREE, FREE], ["promote", "promote"]),
        ([Unfinished(restore="log~4096@1")] * 3, ["restore -e restore_until=4096 -e stop_cluster=orders"]),
        (
            [FREE, Unfinished(Hold("patch", "", "", limit="es2")), FREE],
            ["patch --limit es2", "start -e release_hold=es2"],
        ),
        ([UPGRADE] * 3, ["full_stop_upgrade", "start -e release_hold=es1,es2,es3 -e eventstore_version=5.0.11"]),
        ([FREE, UPGRADE, UPGRADE], ["full_stop_upgrade"]),
    ],
)
def test_the_commands(records: t.Sequence[Unfinished], commands: list[str]) -> None:
    assert list_commands(*records) == commands


@pytest.mark.parametrize("text", ["", "[]", '{"operation": "patch"}'])
def test_a_damaged_hold_holds_and_names_no_playbook(tmp_path: Path, text: str) -> None:
    (tmp_path / "a.yaml.hold").write_text(text)
    assert list_commands(holds.read(str(tmp_path / "a.yaml"))) == ["start -e release_hold=es1"]


def test_no_operator_releases_the_nodes_that_a_promotion_has_stopped_together() -> None:
    swapped, stopped = ({"es1/database": Unfinished(hold).facts()} for hold in (Hold("promote", "", ""), PROMOTION))
    assert holds.find_holds(swapped, released=["es1"]) == []
    (problem,) = holds.find_holds(stopped, released=["es1"])
    assert "release_hold" not in problem.hint + holds.explain(PROMOTION, "database", "es1").hint


def test_a_restore_is_dated_by_its_note(tmp_path: Path) -> None:
    config = str(tmp_path / "a.yaml")
    holds.note_restore(config, "b@1")
    os.utime(holds.locate_restore(config), (0, 86400.25))
    assert holds.read(config) == Unfinished(None, "b@1", "1970-01-02T00:00:00.250000Z")


def test_a_step_needs_its_own_hold(tmp_path: Path) -> None:
    config = str(tmp_path / "a.yaml")
    holds.require_own(config, "")
    with pytest.raises(ServiceError, match="the hold is gone"):
        holds.require_own(config, "ann")
    holds.acquire(config, "move_data", "ann")
    holds.require_own(config, "ann")
    holds.acquire(config, "move_data", "bob")
    with pytest.raises(ServiceError, match=r"now it is held by playbook move_data of bob .*\[hold-lost\]"):
        holds.require_own(config, "ann")


def see(*records: Unfinished, **more: object) -> holds.Seen:
    return {f"es{number}/database": {**record.facts(), **more} for number, record in enumerate(records, start=1)}


def test_a_hold_and_a_restore_end_separately(tmp_path: Path) -> None:
    config = str(tmp_path / "a.yaml")
    holds.acquire(config, "restore", "ann", arguments={"lost": "es3"}, limit="es1", version="5.0.11")
    holds.note_restore(config, "b@1")
    assert holds.read_hold(config)[3:] == ({"lost": "es3"}, "es1", "5.0.11", None)
    holds.release(config)
    assert holds.read(config)[:2] == (None, "b@1")
    holds.note_restore(config, "")
    assert (holds.read(config).facts(), list(tmp_path.iterdir())) == ({}, [])


def test_a_restore_that_is_continued_keeps_its_note_and_another_one_does_not(tmp_path: Path) -> None:
    config = str(tmp_path / "a.yaml")
    holds.locate_restore(config).write_text("b@1\n")  # by an earlier release
    before = holds.read(config)
    holds.note_restore(config, "b@1")
    assert (holds.read(config), before.restore_may_have_ended) == (before, True)
    holds.note_restore(config, "b@2")
    assert holds.read_restore(config) == "b@2"


@pytest.mark.parametrize(
    ("operation", "given", "in_the_way"),
    [
        ("restore", {"operation": Operation.of_playbook("restore")}, []),
        ("restore", {"operation": Operation.of_playbook("patch")}, ["es1/database, es2/database"]),
        ("restore", {"released": ["es1"]}, ["es2/database"]),
        ("scale", {"released": ["es1", "es2"]}, ["es1/database, es2/database"]),
    ],
)
def test_only_the_same_operation_or_the_name_of_its_host_passes_a_hold(
    operation: str, given: dict[str, t.Any], in_the_way: list[str]
) -> None:
    held = Unfinished(RESTORE._replace(operation=operation))
    assert [problem.where for problem in holds.find_holds(see(held, held, FREE), **given)] == in_the_way
    assert holds.list_held_machines(see(held, FREE)) == ["es1"]


def test_a_run_that_still_runs_is_neither_continued_nor_offered_for_release() -> None:
    (problem,) = holds.find_holds(
        see(PUT), operation=Operation.of_playbook("restore"), is_running=lambda owner: owner == RESTORE.owner
    )
    assert (problem.hint, problem.remedies) == ("Wait for that run to finish", ())


def test_the_latest_operation_is_the_one_to_finish() -> None:
    assert holds.find_operations(see(FREE), "orders") == []
    earlier = RESTORE._replace(since="morning", arguments={"backup_name": "a"})
    assert list_commands(Unfinished(earlier), Unfinished(RESTORE))[0] == FINISH
    assert list_commands(Unfinished(restore="c@1"), Unfinished(restore="b@2"), FREE) == [FINISH]
    assert list_commands(Unfinished(AGAIN, "b@1"), Unfinished(AGAIN)) == [FINISH]


def test_no_way_back_is_offered_that_would_lose_data() -> None:
    assert list_commands(Unfinished(Hold("scale", "", ""))) == ["scale", "scale"]
    assert list_commands(Unfinished(Hold("full_stop_upgrade", "", ""))) == ["full_stop_upgrade"]
    assert list_commands(REPLACED._replace(hold=Hold("patch", "", ""))) == ["patch"]
    nodes = {**see(PUT, FREE, cluster_size=3), "es3/database": {"cluster_size": 5}}
    (problem,) = holds.find_holds(nodes)
    assert "It cannot be abandoned" in problem.hint


def test_a_hold_without_options_gives_no_command_that_would_restore_another_backup() -> None:
    old = Hold("restore", "", "")
    assert list_commands(Unfinished(old)) == ["start -e release_hold=es1"]
    assert "It restores b." in holds.find_holds(see(Unfinished(old, "b@1"), FREE))[0].hint
    assert "If it had a --limit" in holds.explain(Hold("patch", "", "")).hint
    assert "cannot be abandoned" not in holds.explain(old).hint


@pytest.mark.parametrize("name", ["migrate", "scale", "promote", "restore", "vm-move"])
def test_a_users_hold_can_be_released_and_names_no_playbook_to_finish_it(name: str) -> None:
    held = Unfinished(Hold(name, "ann@laptop:17:es1", "noon", is_playbook=False))
    assert holds.find_holds(see(held), released=["es1"]) == []
    assert list_commands(held) == ["start -e release_hold=es1"]
    (problem,) = holds.find_holds(see(held), operation=Operation(name, is_playbook=True))
    assert problem.text == f"it is held under the name {name} by ann@laptop:17:es1 since noon"


def test_a_users_task_does_not_continue_the_hold_of_a_playbook_of_the_same_name() -> None:
    held = Unfinished(RESTORE._replace(is_playbook=True))
    assert holds.find_holds(see(held), operation=Operation("restore"))
