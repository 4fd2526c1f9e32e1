# SPDX-License-Identifier: GPL-3.0-or-later
"""Single steps of an upgrade: what they pass from the play to the checks, and the note on Linux and on Windows."""

from __future__ import annotations

import contextlib
import copy
import time
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import host_files, refusals, traces
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.new_appends import (
    Search,
    find_new_appends,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import Note, format_note
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.answers import File
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import host_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.command_line import CommandLine
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.step import Task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import upgrade_scan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import job_review
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule, service_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import (
    backlogs,
    full_stop,
    hooks,
    summary,
    turn,
    upgrade,
    upgrade_projections,
    upgrade_review,
    upgrade_run,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import files, migration, upgrade_files
from tests.doubles import upgrades
from tests.doubles.steps import make_task

OLD, NEW = "24.10.14", "26.0.4"
NOTE = Note(OLD, NEW, ["p"], 100)
INVENTORY = {"eventstore_version": NEW, "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
PLAN = plan({f"es{n}": {**INVENTORY, "eventstore_int_ip": f"10.0.0.{n}"} for n in (1, 2, 3)})
HOP: Result = {
    "from": OLD,
    "to": NEW,
    "mode": "rolling",
    "nodes": [f"es{n}/database" for n in (1, 2, 3)],
    "one_way": [],
}


class Play:
    """``upgrade`` and ``rollback`` stand for the classes of the checks, and ``call`` for the hosts."""

    def __init__(self) -> None:
        self.plan: Result = dict(PLAN)
        self.previous: Result = {**PLAN, "version": OLD, "cluster": {**PLAN["cluster"], "tls": "old authorities"}}
        self.hosts: Result = {host: {"preflight_look": look(runs=True)} for host in PLAN["hosts"]}
        self.hop = copy.deepcopy(HOP)
        self.note: Note | None = NOTE
        self.stops_all = False
        self.checks = Mock(changed=True, warnings=["a backlog"], review=Mock(return_value=NOTE))
        self.upgrade, self.rollback = Mock(return_value=self.checks), Mock(return_value=self.checks)
        self.nodes, self.call = Mock(), Mock(return_value=host_files.Found({}))
        self.bring, self.wait = Mock(return_value={}), Mock(return_value=summary.Answer({}))
        self.shown: list[str] = []

    def prepare(self, leader: str = "es3", **given: object) -> Result:
        notes.keep(upgrade_run.DECISION, upgrade_run.Decision(self.hop or None, self.stops_all))
        notes.keep(upgrade_run.REVIEW, upgrade_run.Review(self.note, 400))
        gossip = {"master": leader and {"host": leader}, "members": [], "has_quorum": True}
        for variables in self.hosts.values():
            variables["ansible_facts"] = {"es_gossip": gossip}
        return {
            "ansible_play_hosts": list(self.hosts),
            "ansible_play_hosts_all": list(self.hosts),
            **self.hosts["es1"],
            "preflight_plan": self.plan,
            "upgrade_previous": {"plan": self.previous},
            "hostvars": self.hosts,
            **given,
        }

    def take(self, step: t.Any, arguments: Result | None = None, *, check: bool = False, **given: t.Any) -> Result:
        return upgrades.take(step, self.prepare(**given), check=check, **(arguments or {}))

    def review(self, **given: t.Any) -> tuple[Note | None, list[str]]:
        warnings = self.take(upgrade.review, **given).get("warnings", [])
        return notes.need(upgrade_run.REVIEW).note, warnings

    def stop(self, *hosts: str) -> None:
        for host in hosts:
            self.hosts[host]["preflight_look"] = look(runs=False)


def look(*, runs: bool) -> Result:
    return {"running": [1] if runs else [], "last_versions": {"es-cluster1": OLD}, "full_stop_mark": "/mark"}


@pytest.fixture
def play(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Play:
    made = Play()
    upgrades.isolate(monkeypatch, tmp_path)
    for name, double in {"Upgrade": made.upgrade, "Rollback": made.rollback, "Nodes": made.nodes}.items():
        monkeypatch.setattr(upgrade_run, name, double)
    monkeypatch.setattr(upgrade_review, "show", made.shown.append)
    monkeypatch.setattr(Task, "load_trust", lambda _task, tls: tls)
    monkeypatch.setattr(Task, "call", made.call)
    monkeypatch.setattr(service_calls, "bring", made.bring)
    monkeypatch.setattr(summary, "finish", made.wait)
    return made


@pytest.fixture
def check(play: Play, monkeypatch: pytest.MonkeyPatch) -> Mock:
    monkeypatch.setattr(refusals, "check", made := Mock(return_value=refusals.Verdict(play.hop, [], "")))
    return made


def test_a_refused_hop_fails_the_step(play: Play, check: Mock) -> None:
    check.return_value = refusals.Verdict(play.hop, [], "Not upgraded")
    with pytest.raises(TaskFailure, match="Not upgraded"):
        play.take(upgrade.decide)


@pytest.mark.parametrize("limit", ["", "es1"])
def test_the_limit_and_the_pause_reach_the_refusals(
    play: Play, check: Mock, monkeypatch: pytest.MonkeyPatch, limit: str
) -> None:
    monkeypatch.setattr(upgrade, "read_command_line", lambda: CommandLine(limit=limit))
    assert play.take(upgrade.decide, upgrade_pause="true")["pauses"]
    asked = check.call_args.args[-1]
    assert (asked.is_limited, asked.pause, list(asked.typed)) == (bool(limit), True, ["upgrade_pause"])


def test_a_repeated_upgrade_keeps_all_options(play: Play, check: Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    typed: Result = {"stop_wait": "90", "eventstore_admin_password": "secret"}
    monkeypatch.setattr(upgrade, "read_command_line", lambda: CommandLine(names=typed))
    play.take(upgrade.decide, upgrade_accept=NEW, upgrade_shortest=False, accept_loss="of the inventory", **typed)
    assert check.call_args.args[-1].typed == {"upgrade_accept": NEW, "stop_wait": "90"}
    play.take(upgrade.decide, upgrade_abandon="26.1.0")
    assert check.call_args.args[-1].typed == {"eventstore_version": NEW, "upgrade_abandon": "26.1.0"}


@pytest.mark.usefixtures("check")
def test_only_a_running_host_with_the_old_version_has_a_turn(play: Play) -> None:
    play.hop["nodes"].remove("es1/database")
    play.stop("es2")
    result = play.take(upgrade.decide)
    assert (result["changing"], result["stopped"], schedule.list_waiting(play.hosts)) == (
        ["es2", "es3"],
        ["es2"],
        ["es3"],
    )


def test_the_options_and_the_stopped_hosts_reach_the_checks(play: Play) -> None:
    play.stop("es2")
    for names in ("a, b", ["a", "b"]):
        play.take(upgrade.finish, upgrade_pause="true", upgrade_ignore_projections=names)
        assert play.upgrade.call_args.kwargs == {"pause": True, "ignored": ["a", "b"], "stopped": ["es2"]}
    for pause, hop in (("false", HOP), ("true", {})):
        play.hop = hop
        play.take(upgrade.finish, upgrade_pause=pause)
        assert not play.upgrade.call_args.kwargs["pause"]


def test_the_review_asks_the_nodes_as_the_old_version_answers(play: Play) -> None:
    play.review(stop_wait="40")
    cluster, trust, _operator, wait_s = play.nodes.call_args.args
    assert (cluster, trust, wait_s) == (play.previous["cluster"], "old authorities", 40)
    play.take(upgrade.finish)
    assert play.nodes.call_args.args[0] == PLAN["cluster"]


@pytest.mark.parametrize(("lost", "leader", "backup"), [(["es3"], "es1", "b"), ([], "es1", None), (["es3"], "", None)])
def test_the_restore_point_is_from_before_any_change(play: Play, lost: list[str], leader: str, backup: object) -> None:
    play.plan["lost"] = lost
    play.hop["nodes"].remove("es3/database")
    play.hosts["es2"]["preflight_look"]["noted"] = {"last": {"backup": {"name": "b", "age": 5}}}
    assert (*play.review(leader=leader), play.shown) == (NOTE._replace(backup=backup), ["a backlog"], [])
    play.checks.review.assert_called_once_with(has_begun=not lost)


def test_the_restore_point_is_in_utc(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "gmtime", Mock(return_value=time.gmtime(13 * 3600 + 62)))
    play.hosts["es2"]["preflight_look"]["noted"] = {"last": {"uploaded": {"age": 5}}}
    assert play.review()[0] == NOTE._replace(time="1970-01-01T13:01:02Z")


@pytest.mark.parametrize("backup", [None, "monday"])
def test_backups_are_judged_together_with_the_repository(
    play: Play, backup: str | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    play.hop.update(one_way=[1], nodes=["es3/database"])
    play.checks.review.return_value = NOTE._replace(backup=backup)
    facts = [job_review.Fact("Last drill", "never", ""), job_review.Fact("Last backup", "today", "")]
    monkeypatch.setattr(job_review, "review_hosts", review := Mock(return_value=job_review.Review(ages=facts)))
    play.hosts["es1"]["preflight_look"] = {"nodes": []}
    play.review()
    assert review.call_args.args[1]["es1"] == {"nodes": []}
    assert [line.split()[-1] for line in play.shown] == (["today", backup] if backup else ["today"])


def test_the_chunk_size_is_checked_on_every_host(play: Play) -> None:
    machine = PLAN["hosts"]["es2"]
    node = {**machine["nodes"][0], "options": {**machine["nodes"][0]["options"], "ChunkSize": 2**29}}
    play.plan["hosts"] = {**PLAN["hosts"], "es2": {**machine, "nodes": [node]}}
    play.hop["from"] = "23.10.8"
    for size, play.hop["to"] in ((2**28, "23.10.8"), (0, OLD), (2**29, OLD)):
        upgrades.find("es2", chunk_sizes=[size])
        assert play.review()[0]
    upgrades.find("es2", chunk_sizes=[2**28])
    with pytest.raises(TaskFailure, match=r"es2: ChunkSize.*Remove ChunkSize"):
        play.review()


@pytest.mark.parametrize(
    ("hop", "abandon", "noted", "days", "is_used"),
    [
        ({}, "", NEW, 6, True),
        ({}, "", NEW, 8, False),
        ({}, "", "25.1.0", 0, False),
        ({}, "26.1.0", NEW, 0, False),
        ({"from": NEW}, "", NEW, 0, False),  # only TLS changes
    ],
)
def test_a_run_that_changes_no_version_repeats_only_a_recent_check(
    play: Play, hop: Result, abandon: str, noted: str, days: int, is_used: bool
) -> None:
    play.hop = hop
    upgrades.find("es2", note=format_note(NOTE._replace(new=noted)), note_age_s=days * 86400)
    assert play.review(upgrade_abandon=abandon) == (NOTE if is_used else None, [])


def test_only_an_upgrade_writes_the_note(play: Play) -> None:
    for abandon, hop in ((NEW, {**HOP, "one_way": [1]}), ("", {})):
        play.hop = hop
        for step in (upgrade.inspect, upgrade.write_note):
            play.take(step, upgrade_abandon=abandon)
    assert [call.args[0] for call in play.call.call_args_list] == [host_files.inspect] * 2


def test_a_host_is_not_asked_again_for_what_preflight_has_read(play: Play) -> None:
    play.hosts["es1"]["preflight_look"]["upgrade"] = {"note": "a"}
    play.take(upgrade.inspect)
    assert (notes.need(upgrade_run.FOUND.of("es1")).traces, play.call.called) == ({"note": "a"}, False)


@pytest.mark.parametrize(
    ("abandon", "is_there", "is_installed"), [("", True, True), ("26.1.0", False, True), ("26.1.0", True, False)]
)
def test_the_way_back_keeps_the_software_that_is_there(
    play: Play, monkeypatch: pytest.MonkeyPatch, abandon: str, is_there: bool, is_installed: bool
) -> None:
    monkeypatch.setattr(upgrade.deploy, "bring", bring := Mock(return_value={}))
    play.take(upgrade.stage, upgrade_abandon=abandon, preflight_look={"software_installed": is_there})
    assert (bring.call_args.kwargs["has_software"], bring.call_args.kwargs["suffix"]) == (is_installed, f".{NEW}")


def test_a_run_without_a_note_and_a_host_without_a_node_do_nothing(play: Play) -> None:
    play.note = None
    play.stop(*play.hosts)
    for step in (upgrade.write_note, upgrade.prepare_stopped, upgrade.finish):
        assert play.take(step) == {"changed": False}
    play.plan["hosts"] = {"es1": {"nodes": []}}
    for step in (upgrade.inspect, upgrade.forget):
        play.take(step)
    assert not play.call.called


def test_a_dry_run_moves_no_leader(play: Play) -> None:
    play.stop(*play.hosts)
    for abandon in ("", NEW):
        assert not play.take(upgrades.take_turn, check=True, upgrade_abandon=abandon)["is_now"]
        for step in (upgrade.prepare_stopped, upgrade.finish):
            play.take(step, check=True, upgrade_abandon=abandon)
    assert [call[0] for call in play.checks.method_calls] == ["describe_dry_run"]


@pytest.mark.parametrize(("old", "is_checked"), [("23", True), ("3", True), ("13", False), ("", False)])
def test_stopped_hosts_are_checked_together_if_they_are_the_last(play: Play, old: str, is_checked: bool) -> None:
    play.hop["nodes"] = [f"es{number}/database" for number in old]
    play.stop("es2", "es3")
    play.take(upgrade.prepare_stopped, upgrade_abandon=NEW)
    assert not play.checks.method_calls
    play.take(upgrade.prepare_stopped)
    assert play.checks.check_before_last.called == is_checked


@pytest.mark.parametrize(
    ("step", "abandon"), [(upgrades.take_turn, ""), (upgrades.take_turn, NEW), (upgrade.finish, "")]
)
def test_changes_and_warnings_reach_the_result(play: Play, step: object, abandon: str) -> None:
    play.hop["nodes"] = ["es1/database"]
    result = play.take(step, upgrade_abandon=abandon)
    assert (result["changed"], result["warnings"]) == (True, ["a backlog"])


def test_the_end_knows_of_a_check_in_any_turn(play: Play) -> None:
    play.hop["nodes"] = ["es1/database"]
    play.take(upgrades.take_turn)
    play.take(upgrade.finish)
    play.checks.check_at_end.assert_called_once_with([], was_checked=True)


@pytest.mark.parametrize(
    ("old", "names", "tls", "secret", "is_checked"),
    [
        ("5.0.11", ["p"], True, "", False),
        ("5.0.11", ["p"], True, "set", True),
        ("5.0.11", ["p"], False, "", True),
        ("5.0.11", [], True, "", True),
        (OLD, ["p"], True, "", True),
    ],
)
def test_only_a_cluster_that_has_gained_tls_may_lack_the_password(
    play: Play, old: str, names: list[str], tls: bool, secret: str, is_checked: bool
) -> None:
    play.note, play.plan["tls"] = Note(old, NEW, names), tls
    (warning,) = play.take(upgrade.finish, eventstore_admin_password=secret)["warnings"]
    assert (play.checks.check_at_end.called, "cannot be checked" in warning) == (is_checked, not is_checked)


def test_the_leaders_log_is_searched_or_else_unknown(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    answers = [Search(end=9), ModuleFailed({"msg": "no sudo"}), AnsibleConnectionFailure("no route")]
    monkeypatch.setattr(host_calls, "call_on", call := Mock(side_effect=answers))
    nodes = [{**PLAN["hosts"]["es2"]["nodes"][0], "name": name, "options": {"Db": f"/{name}"}} for name in "ab"]
    play.plan["hosts"] = {"es2": {"platform": "linux", "nodes": nodes}, "es3": {"platform": "windows"}}
    search = upgrade_run.UpgradeRun(make_task(play.prepare())).search_log
    assert [search("es2/b", 7).unknown for _answer in range(3)] == ["", "es2: no sudo", "es2: no route"]
    assert call.call_args.args[1:] == ("es2", find_new_appends, Path("/b"), 7)
    assert "Windows" in search("es3/a", 7).unknown


@pytest.mark.parametrize(
    ("step", "start", "end", "is_read"),
    [("inspect", "3.4.0", "3.9.4", True), ("inspect", "4.1.4", "5.0.11", False), ("forget", "4.1.4", "5.0.11", True)],
)
def test_the_indexes_are_read_only_for_a_rebuild_and_at_the_end(play: Play, step, start, end, is_read) -> None:
    play.hop |= {"from": start, "to": end}
    play.take(getattr(upgrade, step))
    index = f"{PLAN['hosts']['es1']['nodes'][0]['options']['Db']}/index"
    assert play.call.call_args.args[-1] == ([index] if is_read else [])


def test_the_review_shows_the_rebuilds_that_are_still_to_come(play: Play) -> None:
    found = {"formats": [1], "entries": 10**6, "log_bytes": 0, "device": "1", "free": 2**20, "problem": ""}
    found |= {"obstacle": "", "has_old": True}
    play.hop |= {"from": "20.10.6", "nodes": ["es2/database"]}
    for host in play.hosts:
        upgrades.find(host, indexes=[found])
    warning, _backlog = play.review()[1]
    assert [line.partition(" rebuilds its index")[0] for line in play.shown] == ["es2/database"]
    assert "es2/database may fill up" in warning
    upgrades.find("es1", indexes=[{**found, "has_old": False}])
    assert play.review()[1][0].startswith("es1/database already has")
    upgrades.find("es2", indexes=[{**found, "obstacle": "index is a link"}])
    with pytest.raises(TaskFailure, match=r"The index of es2/database cannot be set aside.*: index is a link"):
        play.review()


def test_the_backlogs_are_checked_unless_hosts_must_start_anyway(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(backlogs, "protect_cluster", protect := Mock())
    play.take(upgrade.protect_subscriptions)
    play.stop("es2")
    play.take(upgrade.protect_subscriptions)
    assert [call.args[1:] for call in protect.call_args_list] == [(play.previous["cluster"], list(play.hosts))]


def test_a_dry_run_checks_the_backlogs_if_there_is_a_hop(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(upgrade, "ClusterPoller", poll := Mock())
    monkeypatch.setattr(upgrade.Operator, "protect_subscriptions", lambda *asked: [f"waited {asked[-1]:g} s"])
    for hop, warnings in ((HOP, ["waited 40 s"]), ({}, None)):
        play.hop = hop
        assert play.take(upgrade.protect_subscriptions, check=True, stop_wait="40").get("warnings") == warnings
    poll.assert_called_once_with(PLAN["cluster"]["endpoints"], 3, "old authorities")


@pytest.mark.parametrize(("stopped", "until"), [((), "quorum"), (("es2",), "none")])
def test_stopped_hosts_start_before_the_turns(play: Play, stopped: tuple[str, ...], until: str) -> None:
    play.stop(*stopped)
    assert play.take(upgrade.find_leader)["is_interrupted"] == bool(stopped)
    assert play.wait.call_args.args[1].until == until
    assert play.take(upgrade.find_leader, ansible_play_hosts=["es1", "es2"])["is_interrupted"]


@pytest.mark.parametrize("stops_all", [False, True])
def test_a_start_changes_the_version_or_renews_the_unit(play: Play, stops_all: bool) -> None:
    play.stops_all, play.hop["nodes"] = stops_all, ["es1/database"]
    for host in ("es1", "es2"):
        play.take(upgrade.start, inventory_hostname=host)
    old, new = (call.args[1] for call in play.bring.call_args_list)
    assert (old.state, old.previous, old.revives, old.redefine) == ("restarted", play.previous, not stops_all, ())
    assert (new.state, new.previous, new.redefine) == ("started", None, ["all"])
    assert {old.hold, new.hold} == {"full_stop_upgrade" if stops_all else ""}


@pytest.mark.parametrize(
    ("given", "waits", "unfinished"), [({}, True, ["es1", "es2"]), ({"upgrade_abandon": "26.1.0"}, False, ["es1"])]
)
def test_unfinished_hooks_wait_for_the_nodes_but_never_block_the_way_back(
    play: Play, monkeypatch: pytest.MonkeyPatch, given: Result, waits: bool, unfinished: list[str]
) -> None:
    monkeypatch.setattr(hooks, "list_unfinished", lambda _hosts: ["es1", "es2"])
    schedule.advance("es2", schedule.Stage.DUE)
    assert (play.take(upgrade.await_resumed, **given)["unfinished"], play.wait.called) == (unfinished, waits)
    assert play.take(upgrade.find_leader, **given)["is_interrupted"]


def test_a_refused_turn_gets_no_summary(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(turn, "fail", fail := Mock(return_value={}))
    play.hop["nodes"] = ["es1/database"]
    play.checks.check_before_last.side_effect = [TaskFailure("it faults"), None]
    with pytest.raises(TaskFailure, match="it faults"):
        play.take(upgrades.take_turn)
    assert (play.take(upgrade.fail_turn, ansible_play_batch=["es1"])["failed"], fail.called) == (True, False)
    play.take(upgrades.take_turn)
    play.take(upgrade.fail_turn)
    assert fail.called


def test_a_failed_start_ends_the_upgrade(play: Play) -> None:
    assert not play.take(upgrade.assess)["is_stuck"]
    play.take(upgrade.refuse)
    play.take(
        upgrade.record_failure, ansible_failed_result={"failed": True, "msg": "it ended"}, inventory_hostname="es2"
    )
    assert play.take(upgrade.assess)["is_stuck"]
    with pytest.raises(TaskFailure, match=r"es2: it ended\n.*\nes2 runs 24.10.14; it has failed"):
        play.take(upgrade.refuse)


@pytest.mark.parametrize(
    ("given", "has_hop", "done", "is_paused"),
    [
        ({}, True, f"upgraded to {NEW}", False),
        ({"upgrade_abandon": "26.1.0"}, True, f"taken back to {NEW}", False),
        ({"upgrade_pause": "true"}, True, "", True),
        ({"upgrade_pause": "true"}, False, "checked, with nothing to upgrade,", False),
    ],
)
def test_only_a_pause_leaves_an_old_node_and_the_note(
    play: Play, given: Result, has_hop: bool, done: str, is_paused: bool
) -> None:
    play.hop = play.hop if has_hop else {}
    for step in (upgrade.conclude, upgrade.forget):
        play.take(step, **given)
    ending = play.wait.call_args.args[1]
    assert (ending.done, ending.checks_version, play.call.called) == (done, not is_paused, not is_paused)


def test_a_full_stop_begins_only_with_all_hosts_in_sync(play: Play) -> None:
    with pytest.raises(TaskFailure, match="es3 would be left out"):
        play.take(full_stop.await_sync, ansible_play_hosts=["es1", "es2"])
    play.stop("es2")
    play.take(full_stop.await_sync)
    play.hosts["es1"]["preflight_look"]["full_stop_begun"] = True
    play.take(full_stop.await_sync)
    assert [(call.args[0].plan, call.args[1].until) for call in play.wait.call_args_list] == [(play.previous, "ready")]


def test_a_full_stop_is_tried_and_then_holds_the_old_nodes_with_the_leader_last(play: Play) -> None:
    play.stops_all = True
    play.hop["nodes"].remove("es2/database")
    for step, arguments in ((full_stop.try_stop, {}), *((full_stop.stop, {"leader": last}) for last in (False, True))):
        for host in play.hosts:
            play.take(step, arguments, leader="es1", inventory_hostname=host, upgrade_accept=NEW)
    calls = [(call.args[0].host, bool(call.kwargs.get("is_trial"))) for call in play.bring.call_args_list]
    assert calls == [("es1", True), ("es3", True), ("es3", False), ("es1", False)]
    task, intent = play.bring.call_args.args
    assert (task.plan, intent.state, intent.hold) == (play.previous, "stopped", "full_stop_upgrade")
    assert (intent.hold_arguments["stop_cluster"], intent.hold_arguments["upgrade_accept"]) == ("cluster1", NEW)


def test_the_mark_names_the_versions_until_it_is_removed(play: Play) -> None:
    for step in (full_stop.mark, full_stop.unmark):
        play.take(step)
    written = [call.args[1:3] for call in play.call.call_args_list]
    assert written == [(Path("/mark"), f"{OLD} -> {NEW}\n"), (Path("/mark"), "")]


def make_windows_host(stored: str, *, check: bool = False, age_s: int = 0) -> Mock:
    written = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - age_s))
    host = Mock(is_dry_run=check)
    host.look.return_value = File(written, stored.encode()) if stored else None
    return host


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize(("stored", "content"), [("", "a"), ("a", "b"), ("a", "a"), ("a", ""), ("", "")])
def test_both_platforms_write_and_remove_the_note(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stored: str, content: str, check: bool
) -> None:
    path = tmp_path / "note"
    host = make_windows_host(stored, check=check)
    host.remove = lambda name: Path(name).unlink()
    monkeypatch.setattr(files, "write", lambda _host, contents: path.write_bytes(contents[str(path)]))
    for is_windows in (False, True):
        path.unlink(missing_ok=True)
        if stored:
            path.write_text(stored)
        if is_windows:
            assert upgrade_files.replace(host, str(path), content, []) == (stored != content)
        else:
            assert host_files.replace(path, content, [], check=check) == (stored != content)
        assert (path.read_text() if path.exists() else None) == ((stored if check else content) or None)


def test_a_note_grows_old_on_windows_too() -> None:
    found = upgrade_files.inspect(make_windows_host("a", age_s=9000), "c:\\node.yaml", [], []).traces
    assert (found["note"], found["note_age_s"]) == ("a", pytest.approx(9000, abs=60))
    assert upgrade_files.inspect(make_windows_host(""), "c:\\node.yaml", [], []).traces["note"] == ""


def test_a_node_without_readable_chunks_has_no_chunk_size(tmp_path: Path) -> None:
    arguments = (str(tmp_path / "node.yaml"), [str(tmp_path), str(tmp_path / "absent")])
    assert traces.read_traces(*arguments)["chunk_sizes"] == [0, 0]
    (tmp_path / "chunk-000000.000000").write_text("damaged")
    assert traces.read_traces(*arguments)["chunk_sizes"] == [0, 0]


def test_the_password_is_sent_from_the_leaders_own_host(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    def send(**given: t.Any) -> tuple[int, str]:
        return upgrade_projections.send_to_leader(upgrade_run.UpgradeRun(make_task(play.prepare(**given))), "GET", "/p")

    play.nodes.return_value.find_leader.return_value = SimpleNamespace(name="es2/database")
    monkeypatch.setattr(upgrade_scan, "call_on", call := Mock(return_value=[(200, "linux")]))
    assert send(**{"eventstore_admin_password": "set"}) == (200, "linux")
    _task, host, _function, *arguments = call.call_args.args
    assert (host, arguments) == ("es2", ["10.0.0.2:2113", ("admin", "set"), [("GET", "/p")]])

    play.plan["hosts"] = {"es2": {**PLAN["hosts"]["es2"], "platform": "windows"}}
    source = Mock(ask=Mock(side_effect=[[(200, "windows")], AnsibleConnectionFailure("no route")]))
    monkeypatch.setattr(upgrade_projections, "visit_host", lambda _task, host: contextlib.nullcontext(host))
    monkeypatch.setattr(migration, "open_source", opened := Mock(return_value=contextlib.nullcontext(source)))
    assert [send() for _answer in range(2)] == [(200, "windows"), (0, "no route")]
    host, node, login = opened.call_args.args
    assert (host, node.address, login()) == ("es2", "10.0.0.2:2113", ("admin", "changeit"))
