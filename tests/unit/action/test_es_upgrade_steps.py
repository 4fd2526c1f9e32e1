# SPDX-License-Identifier: GPL-3.0-or-later
"""Single steps of es_upgrade: what they pass from the play to the checks, and the note on Linux and on Windows."""

from __future__ import annotations

import contextlib
import time
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.action.internal import es_upgrade
from ansible_collections.eventstore.cluster.plugins.module_utils.common import transport
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.new_appends import (
    Search,
    find_new_appends,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import (
    Note,
    format_note,
    parse_note,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host import calls
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.answers import File
from ansible_collections.eventstore.cluster.plugins.modules.internal import es_upgrade as module
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import HostAction, Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import upgrade_scan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import files, migration

OLD, NEW = "24.10.14", "26.0.4"
NOTE = Note(OLD, NEW, ["p"], 100)
INVENTORY = {"eventstore_version": NEW, "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
PLAN = plan({f"es{n}": {**INVENTORY, "eventstore_int_ip": f"10.0.0.{n}"} for n in (1, 2, 3)})


class Play:
    """``upgrade`` and ``rollback`` stand for the classes of the checks, and ``on_host`` for the module."""

    def __init__(self) -> None:
        self.plan: Result = dict(PLAN)
        self.hosts: Result = {host: {} for host in PLAN["hosts"]}
        self.hop: Result = {"from": OLD, "to": NEW, "nodes": [f"{host}/database" for host in self.hosts], "one_way": []}
        self.note: Note | None = NOTE
        self.checks = Mock(changed=True, warnings=["a backlog"], pause=False, review=Mock(return_value=NOTE))
        self.upgrade, self.rollback = Mock(return_value=self.checks), Mock(return_value=self.checks)
        self.nodes, self.run_step, self.on_host = Mock(), Mock(), Mock(return_value={})
        self.shown: list[str] = []

    def make(self, step: str, arguments: Result | None = None, *, check: bool = False, **given: object) -> t.Any:
        task = SimpleNamespace(args={"step": step, "hosts": [], "cluster": None, **(arguments or {})}, check_mode=check)
        action: t.Any = object.__new__(es_upgrade.ActionModule)
        action._task, action._params, action._templar = task, task.args, SimpleNamespace(template=lambda value: value)
        action.read_arguments, action.run_step = lambda _spec: task.args, self.run_step
        action.load_trust = lambda tls: tls
        action.variables = {
            "inventory_hostname": "es1",
            "preflight_plan": self.plan,
            "hostvars": self.hosts,
            "upgrade_hop": self.hop,
            "upgrade_reviewed": {"note": format_note(self.note) if self.note else "", "position": 400},
            "ansible_facts": {"es_gossip": {"master": "es3"}},
            **given,
        }
        return action


@pytest.fixture
def play(monkeypatch: pytest.MonkeyPatch) -> Play:
    made = Play()
    doubles = {"Upgrade": made.upgrade, "Rollback": made.rollback, "Nodes": made.nodes, "show": made.shown.append}
    for name, double in doubles.items():
        monkeypatch.setattr(es_upgrade, name, double)
    monkeypatch.setattr(HostAction, "act", made.on_host)
    monkeypatch.setattr(HostAction, "is_on_windows", False)
    return made


def test_the_options_and_the_stopped_hosts_reach_the_checks(play: Play) -> None:
    play.hosts.update(es1={"preflight_look": {"running": [1]}}, es2={"preflight_look": {"running": []}})
    for names in ("a, b", ["a", "b"]):
        play.make("finish", upgrade_pause="true", upgrade_ignore_projections=names).act()
        assert play.upgrade.call_args.kwargs == {"pause": True, "ignored": ["a", "b"], "stopped": ["es2"]}
    for pause, hop in (("false", play.hop), ("true", {})):
        play.make("finish", upgrade_pause=pause, upgrade_hop=hop).act()
        assert not play.upgrade.call_args.kwargs["pause"]


def test_the_review_asks_the_nodes_as_the_old_version_answers(play: Play) -> None:
    previous = {"tls": "old authorities"}
    play.make("review", {"cluster": previous}, stop_wait="40").act()
    cluster, trust, _operator, wait_s = play.nodes.call_args.args
    assert (cluster, trust, wait_s) == (previous, "old authorities", 40)
    play.make("finish").act()
    assert play.nodes.call_args.args[0] == PLAN["cluster"]


@pytest.mark.parametrize(("lost", "leader", "backup"), [(["es3"], "es1", "b"), ([], "es1", None), (["es3"], "", None)])
def test_the_restore_point_is_from_before_any_change(play: Play, lost: list[str], leader: str, backup: object) -> None:
    play.plan["lost"] = lost
    play.hop["nodes"].remove("es3/database")
    play.hosts["es2"]["upgrade_inspected"] = {"noted": {"last": {"backup": {"name": "b", "age": 5}}}}
    result = play.make("review", ansible_facts={"es_gossip": {"master": leader}}).act()
    assert (parse_note(result["note"]).backup, result["warnings"], play.shown) == (backup, ["a backlog"], [])
    play.checks.review.assert_called_once_with(has_begun=not lost)


def test_the_restore_point_is_in_utc(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "gmtime", Mock(return_value=time.gmtime(13 * 3600 + 62)))
    play.hosts["es2"]["upgrade_inspected"] = {"noted": {"last": {"uploaded": {"age": 5}}}}
    assert parse_note(play.make("review").act()["note"]).time == "1970-01-01T13:01:02Z"


@pytest.mark.parametrize("backup", [None, "monday"])
def test_backups_are_judged_together_with_the_repository(play: Play, backup: str | None) -> None:
    play.hop.update(one_way=[1], nodes=["es3/database"])
    play.checks.review.return_value = NOTE._replace(backup=backup)
    facts = [{"name": "Last drill", "value": "never"}, {"name": "Last backup", "value": "today"}]
    play.run_step.return_value = {"backups": facts, "backup_faults": []}
    play.make("review").act()
    play.run_step.assert_called_with("es_jobs", {"registered": "upgrade_inspected", "protection": "upgrade_repository"})
    assert [line.split()[-1] for line in play.shown] == (["today", backup] if backup else ["today"])


def test_the_chunk_size_is_checked_on_every_host(play: Play) -> None:
    machine = PLAN["hosts"]["es2"]
    node = {**machine["nodes"][0], "options": {**machine["nodes"][0]["options"], "ChunkSize": 2**29}}
    play.plan["hosts"] = {**PLAN["hosts"], "es2": {**machine, "nodes": [node]}}
    play.hop["from"] = "23.10.8"
    for size, play.hop["to"] in ((2**28, "23.10.8"), (0, OLD), (2**29, OLD)):
        play.hosts["es2"]["upgrade_inspected"] = {"chunk_sizes": [size]}
        assert play.make("review").act()["note"]
    play.hosts["es2"]["upgrade_inspected"] = {"chunk_sizes": [2**28]}
    with pytest.raises(TaskFailure, match=r"es2: ChunkSize.*Remove ChunkSize"):
        play.make("review").act()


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
    text = format_note(NOTE._replace(new=noted))
    play.hosts["es2"]["upgrade_inspected"] = {"note": text, "note_age_s": days * 86400}
    result = play.make("review", upgrade_hop=hop, upgrade_abandon=abandon).act()
    assert (result["note"], result["warnings"]) == (text if is_used else "", [])


def test_only_an_upgrade_reads_the_backups_and_writes_the_note(play: Play) -> None:
    for step in ("inspect", "note"):
        play.make(step, upgrade_hop={}).act()
        play.make(step, upgrade_abandon=NEW).act()
    play.on_host.return_value = {"failed": True}
    assert play.make("inspect").act()["failed"]
    assert (play.on_host.call_count, play.run_step.called) == (3, False)


def test_a_run_without_a_note_and_a_host_without_a_node_do_nothing(play: Play) -> None:
    play.note = None
    for step in ("note", "turn", "finish"):
        assert play.make(step, {"hosts": list(play.hosts)}).act() == {"changed": False}
    play.plan["hosts"] = {"es1": {"nodes": []}}
    play.make("forget").act()
    assert not play.on_host.called


def test_a_dry_run_moves_no_leader(play: Play) -> None:
    for abandon in ("", NEW):
        for step in ("turn", "finish"):
            play.make(step, {"hosts": list(play.hosts)}, check=True, upgrade_abandon=abandon).act()
    assert [call[0] for call in play.checks.method_calls] == ["describe_dry_run"]


@pytest.mark.parametrize(("old", "is_checked"), [("23", True), ("3", True), ("13", False), ("", False)])
def test_stopped_hosts_are_checked_together_if_they_are_the_last(play: Play, old: str, is_checked: bool) -> None:
    play.hop["nodes"] = [f"es{number}/database" for number in old]
    play.hosts["es3"]["services_results"] = {"skipped": True}
    play.make("turn", {"hosts": ["es2", "es3"]}).act()
    assert play.checks.check_before_last.called == is_checked


@pytest.mark.parametrize(("step", "abandon"), [("turn", ""), ("turn", NEW), ("finish", "")])
def test_changes_and_warnings_reach_the_result(play: Play, step: str, abandon: str) -> None:
    result = play.make(step, {"hosts": list(play.hosts)}, upgrade_abandon=abandon).act()
    assert (result["changed"], result["warnings"]) == (True, ["a backlog"])


def test_the_end_knows_of_a_check_in_any_turn(play: Play) -> None:
    play.hosts["es2"]["upgrade_turn"] = {"checked": True}
    play.make("finish").act()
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
    (warning,) = play.make("finish", eventstore_admin_password=secret).act()["warnings"]
    assert (play.checks.check_at_end.called, "cannot be checked" in warning) == (is_checked, not is_checked)


def test_the_leaders_log_is_searched_or_else_unknown(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    visitor = Mock()
    answer = {"answer": transport.encode(Search(end=9))}
    visitor.run_module.side_effect = [answer, {"msg": "no sudo"}, AnsibleConnectionFailure("no route")]
    monkeypatch.setattr(
        upgrade_scan, "visit_host", lambda _action, host: contextlib.nullcontext({"es2": visitor}[host])
    )
    nodes = [{**PLAN["hosts"]["es2"]["nodes"][0], "name": name, "options": {"Db": f"/{name}"}} for name in "ab"]
    play.plan["hosts"] = {"es2": {"platform": "linux", "nodes": nodes}, "es3": {"platform": "windows"}}
    search = play.make("turn")._search_log
    assert [search("es2/b", 7).unknown for _answer in range(3)] == ["", "es2: no sudo", "es2: no route"]
    assert visitor.run_module.call_args.args == ({"call": calls.pack(find_new_appends, (Path("/b"), 7), {})},)
    assert "Windows" in search("es3/a", 7).unknown


@pytest.mark.parametrize(
    ("step", "start", "end", "is_read"),
    [("inspect", "3.4.0", "3.9.4", True), ("inspect", "4.1.4", "5.0.11", False), ("forget", "4.1.4", "5.0.11", True)],
)
def test_the_indexes_are_read_only_for_a_rebuild_and_at_the_end(play: Play, step, start, end, is_read) -> None:
    play.hop |= {"from": start, "to": end}
    action = play.make(step)
    action._run_on_host()
    index = f"{PLAN['hosts']['es1']['nodes'][0]['options']['Db']}/index"
    assert action._task.args["indexes"] == ([index] if is_read else [])


def test_the_review_shows_the_rebuilds_that_are_still_to_come(play: Play) -> None:
    found = {"formats": [1], "entries": 10**6, "log_bytes": 0, "device": "1", "free": 2**20, "problem": ""}
    found |= {"obstacle": "", "has_old": True}
    play.hop |= {"from": "20.10.6", "nodes": ["es2/database"]}
    for variables in play.hosts.values():
        variables["upgrade_inspected"] = {"indexes": [found]}
    warning, _backlog = play.make("review").act()["warnings"]
    assert [line.partition(" rebuilds its index")[0] for line in play.shown] == ["es2/database"]
    assert "es2/database may fill up" in warning
    play.hosts["es1"]["upgrade_inspected"] = {"indexes": [{**found, "has_old": False}]}
    assert play.make("review").act()["warnings"][0].startswith("es1/database already has")
    found["obstacle"] = "index is a link"
    with pytest.raises(TaskFailure, match=r"The index of es2/database cannot be set aside.*: index is a link"):
        play.make("review").act()


def make_windows_host(stored: str, *, check: bool = False, age_s: int = 0) -> Mock:
    written = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - age_s))
    host = Mock(check_mode=check)
    host.look.return_value = File(written, stored.encode()) if stored else None
    return host


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize(("stored", "content"), [("", "a"), ("a", "b"), ("a", "a"), ("a", ""), ("", "")])
def test_both_platforms_write_and_remove_the_note(
    play: Play, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, stored: str, content: str, check: bool
) -> None:
    path = tmp_path / "note"
    arguments = {"step": "note", "path": str(path), "content": content, "indexes": []}
    host = make_windows_host(stored, check=check)
    host.remove = lambda name: Path(name).unlink()
    monkeypatch.setattr(files, "write", lambda _host, contents: path.write_bytes(contents[str(path)]))
    for is_windows in (False, True):
        path.unlink(missing_ok=True)
        if stored:
            path.write_text(stored)
        result = play.make("note", arguments).on_windows(host) if is_windows else module.run(arguments, check=check)
        assert result == {"changed": stored != content}
        assert (path.read_text() if path.exists() else None) == ((stored if check else content) or None)


def test_a_note_grows_old_on_windows_too(play: Play) -> None:
    action = play.make("inspect", {"path": "c:\\note", "content": "", "data": [], "indexes": []})
    assert action.on_windows(make_windows_host("a", age_s=9000)) == {
        "indexes": [],
        "note": "a",
        "note_age_s": pytest.approx(9000, abs=60),
    }
    assert action.on_windows(make_windows_host(""))["note"] == ""


def test_a_node_without_readable_chunks_has_no_chunk_size(tmp_path: Path) -> None:
    arguments = {"step": "inspect", "path": tmp_path / "note", "data": [tmp_path, tmp_path / "absent"], "indexes": []}
    assert module.run(arguments, check=False)["chunk_sizes"] == [0, 0]
    (tmp_path / "chunk-000000.000000").write_text("damaged")
    assert module.run(arguments, check=False)["chunk_sizes"] == [0, 0]


@pytest.mark.parametrize("check", [False, True])
def test_the_module_passes_check_mode_on(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, check: bool) -> None:
    task = Mock(params={"step": "note", "path": tmp_path / "note", "content": "a"}, check_mode=check)
    monkeypatch.setattr(module, "DiscreetModule", make := Mock(return_value=task))
    monkeypatch.setattr(module, "finish", lambda _module, work: work())
    module.main()
    assert (make.call_args.kwargs["supports_check_mode"], (tmp_path / "note").exists()) == (True, not check)


def test_the_password_is_sent_from_the_leaders_own_host(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    play.nodes.return_value.find_leader.return_value = SimpleNamespace(name="es2/database")
    monkeypatch.setattr(upgrade_scan, "call_on", call := Mock(return_value=[(200, "linux")]))
    given: Result = {"eventstore_admin_password": "set"}
    send = play.make("turn", **given)._send_to_leader
    assert send("GET", "/p") == (200, "linux")
    _action, host, _function, *arguments = call.call_args.args
    assert (host, arguments) == ("es2", ["10.0.0.2:2113", ("admin", "set"), [("GET", "/p")]])

    play.plan["hosts"] = {"es2": {**PLAN["hosts"]["es2"], "platform": "windows"}}
    source = Mock(ask=Mock(side_effect=[[(200, "windows")], AnsibleConnectionFailure("no route")]))
    monkeypatch.setattr(es_upgrade, "visit_host", lambda _action, host: contextlib.nullcontext(host))
    monkeypatch.setattr(migration, "open_source", opened := Mock(return_value=contextlib.nullcontext(source)))
    send = play.make("turn")._send_to_leader
    assert [send("GET", "/p") for _answer in range(2)] == [(200, "windows"), (0, "no route")]
    host, node, login = opened.call_args.args
    assert (host, node.address, login()) == ("es2", "10.0.0.2:2113", ("admin", "changeit"))
