# SPDX-License-Identifier: GPL-3.0-or-later
"""How a migration stops, starts, reads and times the real hosts. The simulation replaces all of this with models."""

from __future__ import annotations

import queue
import threading
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import Secrets
from ansible_collections.eventstore.cluster.plugins.module_utils.host import activity, procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import queries
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import (
    NEW,
    OLD,
    Gossip,
    HttpRequest,
    MigrationNode,
    SourceChanged,
    Stalled,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import (
    host_calls,
    kept_secrets,
    module_progress,
    runs,
    terminal,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import limits, logins, notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import new_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import migration_hosts
from tests.doubles.calls import call_here
from tests.doubles.logs import Writer
from tests.unit.module_utils.database.test_gate import opened_by_another_process
from tests.unit.module_utils.recovery.migration.test_migration_checks import make_plan

LIMIT_S = 0.2
hang = threading.Event().wait


class Task:
    """The hosts as a task of ``host`` sees them. Each module gives this ``result``."""

    def __init__(self, host: str, result: object = None, *, is_rollback: bool = False) -> None:
        self.module = mock.Mock(side_effect=result) if isinstance(result, BaseException) else mock.Mock()
        self.module.return_value = result or {}
        variables = {
            "hostvars": {"new1": {migration_hosts.SOURCE: "old"}},
            migration_hosts.PASSWORD: "new password",
            "other": 1,
        }
        self.action = mock.Mock(host=host, variables=variables, run_step=self.module)
        self.plans = {OLD: make_plan("old", "4.1.4"), NEW: make_plan("new", "26.0.4")}
        self.hosts = migration_hosts.AnsibleHosts(self.action, self.plans, "new", mock.Mock(), is_rollback=is_rollback)

    @property
    def arguments(self) -> t.Any:
        return self.module.call_args.args[1]


@pytest.fixture(autouse=True)
def _use_own_notes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(notes, "open_run_state", lambda: RunState(str(tmp_path)))


@pytest.fixture
def hasty(monkeypatch: pytest.MonkeyPatch) -> Task:
    monkeypatch.setattr(migration_hosts, "SLACK_S", LIMIT_S - 60)
    return Task("new1")


@pytest.mark.parametrize("is_trial", [False, True])
def test_a_trial_start_changes_nothing_and_does_not_assume_that_files_will_come(is_trial: bool) -> None:
    task = Task("new1", {"changed": True})
    assert task.hosts.start_services(is_trial=is_trial)
    assert (task.arguments["state"], task.module.call_args.kwargs) == ("started", {"check": is_trial})
    assert TaskContext.read(task.arguments).is_rehearsal == is_trial
    assert "override" not in task.arguments["cluster"]


@pytest.mark.parametrize("host", ["old1", "new1"])
@pytest.mark.parametrize("is_trial", [False, True])
def test_a_stop_holds_the_nodes_for_this_migration(host: str, is_trial: bool) -> None:
    task = Task(host)
    assert not task.hosts.stop_services(is_trial=is_trial)
    cluster = task.arguments["cluster"]
    assert (task.arguments["state"], task.module.call_args.kwargs) == ("stopped", {"check": is_trial})
    assert (cluster["hold"], cluster["override"], TaskContext.read(task.arguments).hold_arguments["new_name"]) == (
        "migrate",
        host[:3],
        "new",
    )
    assert TaskContext.read(task.arguments).step is None


def test_only_an_old_unit_is_disabled_while_it_is_held() -> None:
    old, new = Task("old1"), Task("new1")
    new.hosts.stop_services()
    assert new.arguments.get("enabled") is not False
    old.hosts.stop_services()
    assert old.arguments["enabled"] is False
    old.hosts.start_services()
    assert old.arguments["enabled"] is True


@pytest.mark.parametrize(("host", "password"), [("old1", None), ("new1", "new password")])
def test_a_cluster_sees_only_its_own_hosts_and_password(host: str, password: str | None) -> None:
    task, seen = Task(host), {}
    before = task.action.variables
    task.module.side_effect = lambda *_given, **_how: seen.update(task.action.variables) or {}
    task.hosts.stop_services()
    assert (seen.get(migration_hosts.PASSWORD), seen["ansible_play_hosts"]) == (
        password,
        [f"{host[:3]}{n}" for n in "123"],
    )
    assert seen["other"] == 1
    assert task.action.variables is before


@pytest.mark.parametrize("unchanged", [[], ["ops"]])
def test_the_users_are_set_with_the_old_password_and_the_administrator_last(
    monkeypatch: pytest.MonkeyPatch, unchanged: list[str]
) -> None:
    users = [{"name": "admin", "groups": ["$admins"]}, {"name": "app", "password": "secret"}]
    variables = {
        "old1": {migration_hosts.PASSWORD: "old password"},
        "new1": {migration_hosts.PASSWORD: "new password", "eventstore_users": users},
    }
    monkeypatch.setattr(logins, "Login", lambda host, _hostvars: mock.Mock(variable=variables[host].get))
    task = Task("new1", {"changes": ["app"], "default_passwords": unchanged})
    monkeypatch.setattr(task.hosts, "_log_in_to_new", mock.Mock())
    lines = task.hosts.set_users()
    assert (task.arguments["user"], task.arguments["password"]) == ("admin", "old password")
    assert task.arguments["users"] == [users[1], {**users[0], "password": "new password"}]
    assert (lines[0], len(lines)) == ("Changed user app.", 1 + len(unchanged))


def test_the_operator_learns_that_the_generated_password_has_passed_to_another_user(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    variables = {"old1": {migration_hosts.PASSWORD: "old password"}, "new1": {}}
    monkeypatch.setattr(logins, "Login", lambda host, _hostvars: mock.Mock(variable=variables[host].get))
    monkeypatch.setattr(kept_secrets, "read", lambda _action: Secrets(user="admin", password="generated"))  # noqa: S106 - made up
    stored: list[Secrets] = []
    monkeypatch.setattr(kept_secrets, "change", lambda _action, secrets: stored.append(secrets))
    monkeypatch.setattr(new_secrets, "describe", lambda action: [f"{action.plan['cluster_name']} {stored[-1].user}"])
    task = Task("new1", {"changes": [], "default_passwords": []})
    monkeypatch.setattr(task.hosts, "_log_in_to_new", mock.Mock())
    notice, command = task.hosts.set_users()
    assert (task.arguments["users"][0]["name"], command) == ("ansible", "new ansible")
    assert "ansible" in notice


@pytest.mark.parametrize(
    "result",
    [
        {"failed": True, "msg": "it still runs"},
        {"unreachable": True, "msg": "it still runs"},
        TaskFailure("it still runs"),
    ],
)
def test_a_node_that_was_not_stopped_fails_the_step(result: object) -> None:
    with pytest.raises(ModuleFailed, match="it still runs"):
        Task("old1", result).hosts.stop_services()


def test_a_rollback_holds_the_nodes_as_another_owner_of_the_same_run() -> None:
    first, rollback = Task("new1"), Task("new1", is_rollback=True)
    first.hosts.stop_services()
    rollback.hosts.stop_services()
    assert "owner" not in first.arguments["cluster"]
    assert rollback.arguments["cluster"]["owner"] == f"{runs.identify_play()}:new1:rollback"


@pytest.mark.parametrize("error", [AnsibleConnectionFailure("no route"), limits.TimeIsUp()])
@pytest.mark.parametrize(("change", "owner"), [("start_services", ""), ("stop_services", "me")])
def test_a_start_without_an_answer_may_have_released_the_hold(error: BaseException, change: str, owner: str) -> None:
    task = Task("new1", error)
    runs.note_hold("new1", "es-new-database", "me")
    with pytest.raises(type(error)):
        getattr(task.hosts, change)()
    assert runs.find_hold_owner("new1") == owner


@pytest.mark.parametrize("has_quorum", [False, True])
def test_a_leader_counts_only_with_its_quorum(has_quorum: bool) -> None:
    states = {"old1/database": (True, False), "behind": (True, False), "follower": (True, True), "dead": (False, True)}
    members = [{"name": name, "is_alive": alive, "in_sync": in_sync} for name, (alive, in_sync) in states.items()]
    facts = {"master": members[0], "has_quorum": has_quorum, "members": members}
    task = Task("new1", {"ansible_facts": {"es_gossip": facts}})
    leader = "old1/database" if has_quorum else ""
    assert task.hosts.read_gossip(OLD) == Gossip(leader, ["follower"], ["behind", "follower"])
    assert "until" not in task.arguments


@pytest.mark.parametrize("cluster", [OLD, NEW])
@pytest.mark.parametrize(("service_s", "election_s"), [(60, 120), (900, 900)])
def test_an_election_gets_two_minutes_in_which_the_step_is_not_ended(
    cluster: str, service_s: int, election_s: int
) -> None:
    task, allowed = Task("new1"), []
    task.plans[cluster]["hosts"][f"{cluster}1"]["timeout"] = service_s

    def wait(*_given: object) -> object:
        allowed.append(meter.get_last_progress() - time.monotonic())
        return {"ansible_facts": {"es_gossip": {"master": None, "members": []}}}

    task.module.side_effect = wait
    task.hosts.read_gossip(cluster, awaits_leader=True)
    assert (task.arguments["until"], task.arguments["wait_timeout"]) == ("quorum", election_s)
    assert allowed == [pytest.approx(election_s, abs=30)]
    assert meter.get_last_progress() <= time.monotonic()


def test_a_step_that_hangs_is_ended_and_sooner_the_second_time(hasty: Task) -> None:
    for limit_s in (LIMIT_S, LIMIT_S / 2):
        with pytest.raises(Stalled, match=f"no progress for {limit_s} s"), hasty.hosts.limit_time(str):
            hang()
    assert hasty.action.forget_temporary_directory.called


def test_a_limit_inside_a_step_does_not_end_the_step(hasty: Task) -> None:
    with limits.limit_stall(LIMIT_S + 0.3):
        for _question in range(3):
            notes.write("migrate stalled new1", False)
            with pytest.raises(Stalled), hasty.hosts.limit_time(str):
                hang()


@pytest.mark.parametrize(("has_stalled", "more_s"), [(False, 0), (True, 30)])
def test_a_stop_on_a_host_that_has_stalled_still_gets_the_time_until_the_kill(has_stalled: bool, more_s: int) -> None:
    notes.write("migrate stalled old1", has_stalled)
    meter.note_progress()
    Task("old1").hosts.stop_services()
    assert meter.get_last_progress() - time.monotonic() == pytest.approx(more_s, abs=10)


def test_the_service_timeout_raises_the_limit(hasty: Task) -> None:
    hasty.plans[OLD]["hosts"]["old1"]["timeout"] = 60.1
    with pytest.raises(Stalled, match=r"no progress for 0\.3 s"), hasty.hosts.limit_time(str):
        hang()


def test_a_cleanup_that_hangs_too_is_ended(hasty: Task, monkeypatch: pytest.MonkeyPatch) -> None:
    def hang_twice() -> None:
        try:
            hang()
        finally:
            hang()

    monkeypatch.setattr(limits, "CLEANUP_S", 0.01)
    with pytest.raises(Stalled), hasty.hosts.limit_time(str):
        hang_twice()


def test_a_step_that_waits_says_whether_clients_can_write(monkeypatch: pytest.MonkeyPatch) -> None:
    lines: queue.Queue[str] = queue.Queue()
    monkeypatch.setattr(migration_hosts, "REMINDER_S", 0.01)
    monkeypatch.setattr(terminal, "show", lines.put)
    with Task("new1").hosts.limit_time(lambda: "No cluster takes writes"):
        assert lines.get(timeout=30).startswith("No cluster takes writes. This task has waited ")


def test_a_node_that_works_on_opening_is_not_cut_off(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(migration_hosts, "SLACK_S", 1 - 60)
    ready_at = time.monotonic() + 1.5
    with Task("new1").hosts.limit_time(str):
        waited = activity.wait_while_working(time.monotonic, ready_at.__lt__, timeout_s=60, work=float)
    assert waited.ok


def test_only_new_progress_of_a_module_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    lines: queue.Queue[str] = queue.Queue()
    answers = iter([f"opening\nopening 0\n{mark}" if mark else "" for mark in (1.5, 1.5, None, 2.5, 2.5)])
    monkeypatch.setattr(meter, "SILENCE_S", 0)
    monkeypatch.setattr(meter, "FIRST_LINE_S", 0)
    monkeypatch.setattr(meter, "LINE_S", 0.001)
    monkeypatch.setattr(module_progress, "read_progress", lambda *_asked: next(answers))
    monkeypatch.setattr(meter, "note_progress", lambda: lines.put("progress"))
    with module_progress.watch("es1", {"es1": {"ansible_connection": "local"}}, lines.put):
        seen = [lines.get(timeout=30).split()[0] for _line in range(7)]
    assert seen == ["progress", "opening", "opening", "running", "progress", "opening", "opening"]


def test_the_log_of_another_host_is_read_through_a_login_there(monkeypatch: pytest.MonkeyPatch) -> None:
    task, visit = Task("new1"), mock.MagicMock()
    task.action.is_on_windows = visit.return_value.__enter__.return_value.is_on_windows = False
    monkeypatch.setattr(logins, "visit_host", visit)
    for host in ("new1", "old2"):
        with task.hosts.open_source(MigrationNode(f"{host}/database", "", "", "")):
            assert visit.call_args_list == ([mock.call(task.action, host)] if host == "old2" else [])


def test_a_lost_connection_names_its_host() -> None:
    task = Task("old1")
    task.action.is_on_windows = False
    with (
        pytest.raises(ServiceError, match="the connection to old1 has failed: no route"),
        task.hosts.open_source(MigrationNode("old1/database", "", "", "")),
    ):
        raise AnsibleConnectionFailure("no\nroute")


@pytest.fixture
def source(tmp_path: Path) -> t.Iterator[migration_hosts.LinuxSource]:
    made = migration_hosts.LinuxSource(
        mock.Mock(), MigrationNode("old1/database", "/a.yaml", f"{tmp_path}/db", ""), mock.Mock()
    )
    with mock.patch.object(host_calls, "call", lambda _action, *given, **named: call_here(*given, **named)):
        yield made


def test_a_log_is_not_final_while_a_process_can_write_it(source: migration_hosts.LinuxSource, tmp_path: Path) -> None:
    log = Writer(tmp_path / "db")
    with pytest.raises(SourceChanged):
        source.list_log()
    log.elect()
    (log.close() / "truncate.chk").write_bytes(b"\xff" * 8)
    with (
        opened_by_another_process(tmp_path / "db/writer.chk", "ab") as pid,
        mock.patch.object(procfs, "all_pids", return_value=[pid]),
    ):
        meter.note_progress(-1000)
        assert source.list_log().end == log.position
        assert time.monotonic() - meter.get_last_progress() < 500
        with pytest.raises(DistributionError, match="is used by"):
            source.list_log(is_stopped=True)


def test_the_work_of_a_node_that_cannot_be_seen_is_unknown(source: migration_hosts.LinuxSource) -> None:
    with mock.patch.object(process_tree, "find_with_config", side_effect=[[], [threading.get_native_id()]]):
        assert source.measure_work() is None
        assert (source.measure_work() or activity.Usage()).cpu_s > 0


def test_a_dry_run_sends_no_command_to_a_node() -> None:
    with pytest.raises(ValueError, match="only GET"):
        queries.ask("127.0.0.1:2113", None, [HttpRequest("POST", "/projection/a/command/disable")], check=True)
