# SPDX-License-Identifier: GPL-3.0-or-later
"""A hop that needs the projections stopped enables exactly those that ran, wherever a run has ended."""

from __future__ import annotations

import json
import typing as t
from types import SimpleNamespace
from unittest.mock import Mock
from urllib.parse import unquote

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Unauthorized
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import UpgradeError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import Note, format_note
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import (
    upgrade,
    upgrade_projections,
    upgrade_review,
    upgrade_run,
)
from tests.doubles import upgrades
from tests.doubles.waited_time import WaitedTime

BEFORE = {"$streams": "Running", "a/b": "Running", "off": "Stopped", "broken": "Faulted"}
PAUSED = {**BEFORE, "$streams": "Stopped", "a/b": "Stopped"}
STEPS: dict[str, t.Any] = {
    "turn": upgrades.take_turn,
    "resume": upgrade.conclude,
    "rescue": upgrade.fail_turn,
}


class Cluster:
    """Only the notes and ``states`` outlive a run. ``deaf``: the projections that ignore commands."""

    def __init__(self) -> None:
        self.states, self.note, self.status, self.is_mixed = dict(BEFORE), "", 200, False
        self.first_note = ""  # of es1, which runs the steps
        self.deaf: list[str] = []
        self.shown: list[str] = []

    def send(self, method: str, path: str) -> tuple[int, str]:
        if method == "POST" and self.status == 200:
            name, _command, verb = map(unquote, path.split("/")[2:])
            if name not in self.deaf:
                self.states[name] = {"enable": "Running", "disable": "Stopped"}[verb]
        listed = [{"name": name, "status": state} for name, state in self.states.items()]
        return self.status, json.dumps({"projections": listed})

    def review_hop(self, _run: object, _hop: object, note: Note, _found: object) -> Note:
        return note._replace(projections=[name for name, state in self.states.items() if state == "Running"])

    def run(self, *steps: str, old: str = "4.0.3", new: str = "4.1.4", check: bool = False, **given: t.Any) -> str:
        hosts = {f"es{n}": {"eventstore_version": new, "eventstore_int_ip": f"10.0.0.{n}"} for n in (1, 2, 3)}
        hop = {"from": old, "to": new, "nodes": [f"{host}/database" for host in hosts]}
        upgrades.begin(hop if old != new else None, stops_all=given.pop("stops_all", False))
        upgrades.find("es1", note=self.first_note)
        upgrades.find("es2", note=self.note)
        made = plan(hosts)
        known = {"preflight_plan": made, "upgrade_previous": {"plan": made}, "hostvars": hosts, **given}
        self.shown += upgrades.take(upgrade.review, known, check=check).get("warnings", ())
        if note := notes.need(upgrade_run.REVIEW).note:
            self.note = self.first_note = format_note(note)
        for step in steps:
            self.shown += upgrades.take(STEPS[step], known, check=check).get("warnings", ())
        return " ".join(self.shown)


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    made = Cluster()
    WaitedTime(monkeypatch)
    upgrades.isolate(monkeypatch, tmp_path_factory.mktemp("controller"))
    monkeypatch.setattr(upgrade.turn, "fail", lambda _task: {})
    monkeypatch.setattr(upgrade.summary, "finish", lambda *_asked: upgrade.summary.Answer({}))
    monkeypatch.setattr(upgrade_review, "_review_hop", made.review_hop)
    monkeypatch.setattr(upgrade_run.UpgradeRun, "connect", lambda _run: Mock(are_mixed=lambda: made.is_mixed))
    monkeypatch.setattr(upgrade_projections, "send_to_leader", lambda _run, *request: made.send(*request))
    monkeypatch.setattr(upgrade_projections, "replace_note", lambda _task, text: setattr(made, "first_note", text))
    monkeypatch.setattr(upgrade_projections, "show", made.shown.append)
    monkeypatch.setattr(upgrade_projections, "Display", lambda: SimpleNamespace(warning=made.shown.append))
    return made


@pytest.mark.parametrize(
    ("old", "new"),
    [("4.0.3", "4.1.4"), ("4.1.4", "4.1.4"), ("4.0.3", "4.0.3"), ("4.1.4", "5.0.11")],
    ids=["again", "all are upgraded", "given up", "the next hop"],
)
def test_any_later_run_enables_those_that_ran(cluster: Cluster, old: str, new: str) -> None:
    cluster.run("turn")
    assert cluster.states == PAUSED
    cluster.run(old=old, new=new)  # interrupted once more
    assert "2 of 2 projections run again" in cluster.run("resume", old=old, new=new)
    assert cluster.states == BEFORE


def test_a_dry_run_and_other_hops_stop_none(cluster: Cluster) -> None:
    assert cluster.run("turn", old="5.0.8", new="5.0.11") == ""
    assert "$streams, a/b" in cluster.run("turn", check=True)
    assert cluster.states == BEFORE


def test_a_play_that_would_not_enable_them_neither_stops_nor_forgets_them(cluster: Cluster) -> None:
    assert "only playbook rolling_upgrade does" in cluster.run("turn", stops_all=True)
    assert cluster.states == BEFORE
    cluster.run("turn")
    with pytest.raises(UpgradeError, match=r"streams, a/b.*rolling_upgrade -e eventstore_version=4.1.4"):
        cluster.run(old="4.1.4", new="5.0.11", stops_all=True)


def test_the_note_of_an_earlier_hop_does_not_hide_stopped_projections(cluster: Cluster) -> None:
    cluster.run("turn")
    cluster.first_note = format_note(Note("3.9.4", "4.0.3", [], disabled=[]))
    cluster.run("resume")
    assert cluster.states == BEFORE


def test_a_silent_leader_is_only_a_warning(cluster: Cluster) -> None:
    cluster.status = 0
    assert "cannot stop them: no leader" in cluster.run("turn")


def test_a_wrong_password_refuses_the_hop_while_projections_run(cluster: Cluster) -> None:
    cluster.status = 401
    with pytest.raises(UpgradeError, match="a/b must be stopped for this upgrade, and eventstore_admin_password"):
        cluster.run()
    assert "A real run would be refused, because" in cluster.run(check=True)
    cluster.run("turn", upgrade_ignore_projections="a/b,$streams")
    cluster.states = dict(PAUSED)  # by hand
    cluster.run("turn")


def test_a_wrong_password_cannot_be_ignored_once_they_are_stopped(cluster: Cluster) -> None:
    cluster.run("turn")
    cluster.status = 401
    with pytest.raises(Unauthorized, match="eventstore_admin_password"):
        cluster.run("resume", upgrade_ignore_projections="a/b,$streams")


@pytest.mark.parametrize("step", ["rescue", "resume"])
def test_one_that_is_disabled_after_they_were_enabled_stays_so(cluster: Cluster, step: str) -> None:
    cluster.run("turn", step)
    cluster.states["a/b"] = "Stopped"
    cluster.run("turn")
    cluster.run("resume")
    assert cluster.states == {**BEFORE, "a/b": "Stopped"}


def test_one_that_does_not_stop_refuses_the_hop_and_the_others_run_again(cluster: Cluster) -> None:
    cluster.deaf = ["a/b"]
    with pytest.raises(UpgradeError, match=r"not stopped: a/b \(Running\).*upgrade_ignore_projections=a/b"):
        cluster.run("turn")
    assert cluster.states == BEFORE
    cluster.run("turn", upgrade_ignore_projections="a/b")
    assert cluster.states["$streams"] == "Stopped"


@pytest.mark.parametrize("status", [200, 0])
def test_the_run_fails_while_one_stays_stopped(cluster: Cluster, status: int) -> None:
    cluster.run("turn")
    cluster.deaf, cluster.status = ["a/b"], status
    with pytest.raises(UpgradeError, match="a/b"):
        cluster.run("resume")
    assert "a/b does not run" in cluster.run("resume", upgrade_ignore_projections="a/b,$streams")


def test_one_that_is_gone_fails_nothing(cluster: Cluster) -> None:
    cluster.run("turn")
    del cluster.states["a/b"]
    assert "1 of 2 projections run again" in cluster.run("resume")


@pytest.mark.parametrize(("is_mixed", "states"), [(False, BEFORE), (True, PAUSED)])
def test_after_a_failure_they_run_only_with_one_version(cluster: Cluster, is_mixed: bool, states: object) -> None:
    cluster.is_mixed = is_mixed
    assert ("stay stopped" in cluster.run("turn", "rescue"), cluster.states) == (is_mixed, states)
