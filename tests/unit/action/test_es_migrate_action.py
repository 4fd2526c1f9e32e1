# SPDX-License-Identifier: GPL-3.0-or-later
"""The refusals of the action es_migrate, and the hosts that it leaves out."""

from __future__ import annotations

import threading
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.action.internal import es_migrate
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import step_notes
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Gossip, Node
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.situation import (
    Failure,
    Rollback,
    Wish,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.steps import Progress
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs as other_runs
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import migration_hosts
from tests.unit.module_utils.recovery.migration.test_migration_checks import make_plan, make_situation

NODE = Node("one/database", "/etc/a.yaml", "/data", "/data/index")
PROBLEMS = [{"text": "this node is not deployed"}]
DEAD_DISK = ModuleFailed({"msg": "Input/output error"})


class Inspection(es_migrate.ActionModule):
    """The action on the host ``one``, whose description is ``found``, or fails with it."""

    host = "one"

    def __init__(self, found: t.Any, lost: list[str], *, runs: bool = False) -> None:
        self.found, self.lost, self.runs = found, lost, runs
        self.plan = t.cast("t.Any", {"hosts": {"one": {"config_dir": "/etc", "nodes": [{"config": NODE.config}]}}})

    def _read_plans(self, _looks: t.Any) -> t.Any:
        return {}

    def forget_temporary_directory(self) -> None:
        self.has_forgotten = True

    def _read_options(self) -> Wish:
        return Wish("old")

    def _read_wish(self) -> Wish:
        return Wish("old", lost=self.lost)

    def run_step(self, *_given: t.Any, **_how: t.Any) -> t.Any:
        return {"silent": "", "runs": self.runs}

    def _describe_host(self, *_given: t.Any) -> t.Any:
        found = self.found() if callable(self.found) else self.found
        if isinstance(found, Exception):
            raise found
        return found


@pytest.fixture(autouse=True)
def _use_own_notes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(notes, "open_run_state", lambda: RunState(str(tmp_path)))


def test_a_host_that_hangs_counts_as_silent(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(migration_hosts, "SLACK_S", 0.05)
    Inspection(threading.Event().wait, [])._inspect()
    found = notes.load("migrate host one")
    assert found["silent"].startswith("it has made no progress for 0.05 s (eventstore_service_timeout")
    assert found["could_start"]


def test_a_preparation_waits_for_a_slow_host(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_migrate, "limit_time", mock.Mock(side_effect=AssertionError))
    monkeypatch.setattr(Inspection, "_read_wish", lambda _action: Wish())
    Inspection({"nodes": [NODE]}, [])._inspect()
    assert not notes.load("migrate host one")["silent"]


def test_a_rollback_looks_again_at_a_host_that_it_needs(capsys: pytest.CaptureFixture[str]) -> None:
    before = make_situation({})
    before = before._replace(old=before.old._replace(nodes=[NODE], voters=1), new=before.new._replace(nodes=[]))
    notes.store("migrate situation", before)
    notes.store("migrate failed", Rollback([], True, True, [], [], 1.0, failed_at=time.monotonic()))
    answers = iter([AnsibleConnectionFailure("no route"), AnsibleConnectionFailure("no route"), {"nodes": [NODE]}])
    action = Inspection(answers.__next__, [])
    action._inspect()
    assert (notes.load("migrate host one")["silent"], action.has_forgotten) == ("", True)
    assert capsys.readouterr().out.count("one does not answer.") == 1


@pytest.mark.parametrize(
    ("found", "lost", "silent"),
    [
        (DEAD_DISK, ["one"], "Input/output error"),
        ({"look": {}, "nodes": [], "problems": PROBLEMS}, ["one"], "this node is not deployed"),
        ({"nodes": [], "problems": PROBLEMS}, ["two"], ""),
        ({"nodes": [NODE._replace(is_running=True)], "problems": PROBLEMS}, ["one"], ""),
        ({"nodes": [NODE], "problems": []}, ["one"], ""),
    ],
    ids=["dead disk", "reinstalled", "not declared", "its node runs", "intact"],
)
def test_which_host_is_left_out(monkeypatch: pytest.MonkeyPatch, found: t.Any, lost: list[str], silent: str) -> None:
    stored: dict[str, t.Any] = {}
    monkeypatch.setattr(notes, "store", stored.__setitem__)
    Inspection(found, lost)._inspect()
    assert stored["migrate host one"]["silent"] == silent
    assert bool(stored["migrate host one"].get("could_start")) == (found is DEAD_DISK)  # whose data are unknown


@pytest.mark.parametrize(("lost", "runs"), [([], False), (["one"], True)], ids=["not declared", "its node runs"])
def test_any_other_broken_host_fails_the_run(lost: list[str], runs: bool) -> None:
    with pytest.raises(ModuleFailed, match="Input/output error"):
        Inspection(DEAD_DISK, lost, runs=runs)._inspect()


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
    variables = {"groups": {"old": ["old1"], "new": ["new1"]}, "hostvars": {"old1": old}, "ansible_play_hosts": []}
    action = mock.Mock(
        _source=source, _group="new", variables=variables, plan=make_plan("new", "5.0.11"), _read_wish=Wish
    )
    with pytest.raises(TaskFailure, match=said):
        es_migrate.ActionModule._check(action)


def test_the_holds_of_a_run_that_still_runs_are_not_taken_over(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(other_runs, "is_other_run_here", "me@here:7".__eq__)
    now = make_situation({}, hold="migrate", holder="me@here:7")
    with pytest.raises(TaskFailure, match="which still runs"):
        es_migrate.ActionModule._decide(mock.Mock(_recall_situation=lambda: (now, None), _read_wish=Wish))


def test_a_run_that_was_rolled_back_fails_with_the_cause_and_the_outage(tmp_path: Path) -> None:
    rollback = Rollback([Failure("start", "new1", "it exited")], True, True, ["new1"], [], stopped_at=100.0)
    now = make_situation({"gossip": Gossip()})._replace(rollback=rollback)
    progress = Progress(now, Wish(is_back=True), [], RunState(str(tmp_path)))
    progress.remember(step_notes.ELECTED_AT, 142.0)
    action = mock.Mock(_recall_progress=lambda: (progress, None), _read_options=lambda: Wish("old"))
    with pytest.raises(TaskFailure, match=r"old takes writes.*\n.*on new1: it exited.\nThe outage took 42 s"):
        es_migrate.ActionModule._report(action)
