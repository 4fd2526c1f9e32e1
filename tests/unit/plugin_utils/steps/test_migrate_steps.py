# SPDX-License-Identifier: GPL-3.0-or-later
"""The refusals of the steps of playbook migrate, and the hosts that they leave out."""

from __future__ import annotations

import json
import threading
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import step_notes
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Gossip, MigrationNode
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import (
    Failure,
    Rollback,
    Wish,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import Progress
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.survey import Inspection
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import ansible_internals
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs as other_runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import migration_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import lost_hosts, migrate
from tests.doubles.steps import make_task
from tests.support.ansible_runs import WITHOUT_CONFIG, run_playbook
from tests.unit.module_utils.recovery.migration.test_migration_checks import make_plan, make_situation

NODE = MigrationNode("one/database", "/etc/a.yaml", "/data", "/data/index")
PROBLEMS = [Problem("invalid", "this node is not deployed", "").facts()]
DEAD_DISK = ModuleFailed({"msg": "Input/output error"})


def inspect(
    found: t.Any, lost: list[str], *, runs: bool = False, stop_cluster: str = "old"
) -> tuple[Inspection, t.Any]:
    """Inspect the host ``one``, whose description is ``found``, or fails with it. Return its note, and the task."""

    def describe(*_given: object) -> t.Any:
        answer = found() if callable(found) else found
        if isinstance(answer, Exception):
            raise answer
        return answer

    task = mock.Mock(host="one", host_plan={"config_dir": "/etc", "nodes": [{"config": NODE.config}]})
    task.is_on_windows = False
    task.run_command.return_value = {"rc": 0, "stdout": lost_hosts.RUNS if runs else ""}
    wish = Wish(stop_cluster, lost=lost)
    with mock.patch.multiple(
        migrate, _describe_host=describe, _read_plans=lambda *_given: {}, _read_options=lambda _task: wish
    ):
        migrate.inspect(task)
    return notes.need(migrate._INSPECTION.of("one")), task


@pytest.fixture(autouse=True)
def _use_own_notes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(notes, "open_run_state", lambda: RunState(str(tmp_path)))


def test_a_host_that_hangs_counts_as_silent(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(migration_hosts, "SLACK_S", 0.05)
    found = inspect(threading.Event().wait, [])[0]
    assert found.silent.startswith("it has made no progress for 0.05 s (eventstore_service_timeout")
    assert found.could_start


def test_a_preparation_waits_for_a_slow_host(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(migrate, "limit_time", mock.Mock(side_effect=AssertionError))
    assert not inspect(Inspection(nodes=[NODE]), [], stop_cluster="")[0].silent


def test_a_rollback_looks_again_at_a_host_that_it_needs(capsys: pytest.CaptureFixture[str]) -> None:
    before = make_situation({})
    before = before._replace(old=before.old._replace(nodes=[NODE], voters=1), new=before.new._replace(nodes=[]))
    notes.keep(migrate._FAILED_SITUATION, before)
    notes.keep(migrate._ROLLBACK, Rollback([], True, True, [], [], 1.0, failed_at=time.monotonic()))
    no_route = AnsibleConnectionFailure("no route")
    found, task = inspect(iter([no_route, no_route, Inspection(nodes=[NODE])]).__next__, [])
    assert (found.silent, task.forget_temporary_directory.called) == ("", True)
    assert capsys.readouterr().out.count("one does not answer.") == 1


@pytest.mark.parametrize(
    ("found", "lost", "silent"),
    [
        (DEAD_DISK, ["one"], "Input/output error"),
        (Inspection(problems=PROBLEMS), ["one"], "this node is not deployed"),
        (Inspection(problems=PROBLEMS), ["two"], ""),
        (Inspection(nodes=[NODE._replace(is_running=True)], problems=PROBLEMS), ["one"], ""),
        (Inspection(nodes=[NODE]), ["one"], ""),
    ],
    ids=["dead disk", "reinstalled", "not declared", "its node runs", "intact"],
)
def test_which_host_is_left_out(found: t.Any, lost: list[str], silent: str) -> None:
    noted = inspect(found, lost)[0]
    assert noted.silent == silent
    assert noted.could_start == (found is DEAD_DISK)  # whose data are unknown


@pytest.mark.parametrize(("lost", "runs"), [([], False), (["one"], True)], ids=["not declared", "its node runs"])
def test_any_other_broken_host_fails_the_run(lost: list[str], runs: bool) -> None:
    with pytest.raises(ModuleFailed, match="Input/output error"):
        inspect(DEAD_DISK, lost, runs=runs)


@pytest.mark.parametrize(
    ("source", "version", "said"),
    [
        ("odl", "4.1.4", "the groups with hosts"),
        ("old", "four", "inventory of the old"),
        ("old", "4.1.4", "leaves out"),
    ],
)
def test_the_inventory_is_checked(source: str, version: str, said: str) -> None:
    old = {"eventstore_version": version, "eventstore_int_ip": "10.0.0.1", "eventstore_discovery": "seeds"}
    hostvars = {"old1": old, "new1": {"eventstore_migrate_from": source}}
    variables: dict[str, object] = {
        "groups": {"old": ["old1"], "new": ["new1"]},
        "hostvars": hostvars,
        "ansible_play_hosts": [],
    }
    variables |= {"eventstore_inventory_group": "new", "preflight_plan": make_plan("new", "5.0.11")}
    with pytest.raises(TaskFailure, match=said):
        migrate.check(make_task(variables))


def test_the_holds_of_a_run_that_still_runs_are_not_taken_over(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(other_runs, "is_other_run_here", "me@here:7".__eq__)
    now = make_situation({}, hold="migrate", holder="me@here:7")
    monkeypatch.setattr(migrate, "_recall_situation", lambda _task: (now, None))
    with pytest.raises(TaskFailure, match="which still runs"):
        migrate.decide(make_task())


def test_a_run_that_was_rolled_back_fails_with_the_cause_and_the_outage(monkeypatch: pytest.MonkeyPatch) -> None:
    rollback = Rollback([Failure("start", "new1", "it exited")], True, True, ["new1"], [], stopped_at=100.0)
    now = make_situation({"gossip": Gossip()})._replace(rollback=rollback)
    progress = Progress(now, Wish(is_back=True), [], notes)
    progress.remember(step_notes.ELECTED_AT, 142.0)
    monkeypatch.setattr(migrate, "_recall_progress", lambda _task: (progress, None))
    with pytest.raises(TaskFailure, match=r"old takes writes.*\n.*on new1: it exited.\nThe outage took 42 s"):
        migrate.report(make_task({"stop_cluster": "old"}))


def test_a_result_of_an_earlier_migration_in_the_same_run_hides_no_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(migrate, "_recall_situation", lambda _task: (make_situation({}), None))

    def begin(play: str) -> Progress:
        monkeypatch.setattr(ansible_internals, "identify_play", lambda: play)
        notes.keep(migrate._STEPS, ["elect"])
        return migrate._recall_progress(make_task())[0]

    first = begin("first")
    first.end("elect", "new1")
    assert first.find_rollback() is None
    assert begin("second").find_rollback()


def test_the_old_group_can_be_named_where_the_playbook_is_imported(tmp_path: Path) -> None:
    (tmp_path / "hosts.ini").write_text("[old]\nold1\n[new]\nnew1\n[other]\nother1\n")
    given = {"eventstore_inventory_group": "new", "eventstore_migrate_from": "old"}
    (tmp_path / "own.yml").write_text(json.dumps([{"import_playbook": "eventstore.cluster.migrate", "vars": given}]))
    done = run_playbook("-i", "hosts.ini", "--list-hosts", "own.yml", cwd=tmp_path, environment=WITHOUT_CONFIG)
    assert done.returncode == 0, done.stdout + done.stderr
    assert sorted(done.stdout.rpartition("):")[2].split()) == ["new1", "old1"]
