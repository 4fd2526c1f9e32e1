# SPDX-License-Identifier: GPL-3.0-or-later
"""Which processes a stop signals and when, and which failures of a start are blamed on the node's data."""

from __future__ import annotations

import contextlib
import signal
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import (
    data,
    diagnosis,
    discovery,
    lost_log,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.readiness import Readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import StartReason
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.joining import NodeExited
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome, Steps
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.permission import Permission
from tests.doubles.waited_time import WaitedTime

MAIN, CHILD, TIMEOUT_S = 100, 200, 4
TRUNCATES, SURPLUS, GIVES_UP = "Truncation successful", "SURPLUS OF NODES IN THE CLUSTER", "Exiting with exit code: 1"
ANSWER = {"url": "/info", "version": "24.10.4"}
PLACE = Place("a.yaml", "db", "index", False, "Db")
MANAGER = {"kind": "manager", "version": "3.4.0", "node_commands": [["a"]], "managers": [MAIN, MAIN + 1]}
TWO_NODES = {**MANAGER, "node_commands": [["a"], ["b"]]}
DOWN = {"main": None, "active": False, "alive": {}}
STOP = Stop("es", (frozenset(),))
Facts = dict[str, t.Any]


class Host:
    """A made-up machine with a running node. It is the provider, the admission and /proc; ``done``: what it was told.

    ``alive``: the start time of each process. ``exits``: the last words of the next starts, which exit at once.
    """

    kind, version, unit, effective, resets = "database", "24.10.4", None, "the options", True
    main, active, printed, seen, listens, is_let_in = MAIN, True, "", Readiness("", ANSWER), True, False
    node_commands = managers = ignored = exits = contradictions = reasons = faults = deep_faults = lost = ()
    removed, block = False, None
    nodes, opened, works_until, last_pid = (PLACE,), ("db",), 0, MAIN

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.alive, self.done, self.result, self.clock = {MAIN: 1}, [], ServiceOutcome(), WaitedTime(monkeypatch)
        self.provider, self.alarm_s = self, 30
        self.patch = patch = monkeypatch.setattr
        patch(control, "procfs", self)
        patch(control, "Admission", lambda *_given, **_more: self)
        patch(control, "Clients", lambda *_given: SimpleNamespace(release=list))
        patch(control.os, "kill", self._kill)
        patch(signal, "alarm", lambda seconds: self.set(alarm_s=seconds))
        patch(control.readiness, "get_tls_identity", lambda _effective: None)
        patch(control.process_tree, "is_manager", lambda pid: pid in self.managers)
        patch(control.activity, "count_steps", lambda _pids: min(self.clock.now, self.works_until))
        patch(lost_log, "find", lambda pids: [lost_log.LostLog(pid, "db", []) for pid in pids if pid in self.lost])
        patch(control.unit_start, "may_prepare_files", lambda *_start, **_whose: False)
        patch(control.unit_needs, "find_missing", lambda *_start: ())
        patch(data, "find_open_databases", lambda *_node: self.opened)
        patch(diagnosis, "diagnose_service", lambda *asked: self.faults or (self.deep_faults if asked[-1] else ()))

    def set(self, **facts: object) -> None:
        assert all(hasattr(self, name) for name in facts)
        vars(self).update(facts)

    def at(self, second: int, **facts: object) -> None:
        self.clock.events[second] = lambda: self.set(**facts)

    def make(self, facts: Facts | None = None, **given: t.Any) -> control.Control:
        self.set(**facts or {})
        self.options = SimpleNamespace(version=self.version, traits=server_traits.traits(self.version))
        self.definition = Definition(
            "es", self.kind, ("node",), timeout_s=TIMEOUT_S, traits=self.options.traits, reset_connections=self.resets
        )
        return control.Control(self, **given)

    def _kill(self, pid: int, number: signal.Signals) -> None:
        self.done.append(f"{number.name} {pid}")
        self._end(pid, number.name)

    def _end(self, pid: int | None, cause: str) -> None:
        if cause not in self.ignored:
            self.alive = {other: began for other, began in self.alive.items() if other != pid}
            self.active = self.active and pid != self.main

    def start(self) -> None:
        self.done.append("start")
        self.main = self.last_pid = self.last_pid + 1
        if self.exits:
            self.printed, *self.exits = self.exits
        else:
            self.set(alive={self.main: 1}, active=True)

    def stop(self) -> None:
        self.done.append("stop")
        self._end(self.main, "stop")

    def install(self, _result: ServiceOutcome, *, present: bool | None, enabled: bool | None, is_dry_run: bool) -> None:
        self.done += [] if is_dry_run else [f"present {present}, enabled {enabled}"]

    def __getattr__(self, name: str) -> t.Callable[..., object]:
        answers = {
            "pid": lambda: self.main if self.main in self.alive else None,
            "pids": lambda: list(self.alive),
            "is_active": lambda: self.active,
            "is_absent": lambda: self.removed,
            "status": lambda: "deactivating",
            "output": lambda: self.printed,
            "inspect": lambda: self.seen,
            "places": lambda: self.nodes,
            "list_planned_nodes": lambda: self.nodes,
            "nodes_listen": lambda: self.listens,
            "find_contradictions": lambda _pids: self.contradictions,
            "find_restart_reasons": lambda _pid: self.reasons,
            "start_time": self.alive.get,
            "is_running": lambda pid, began: self.alive.get(pid) == began,
            "describe": lambda pid: f"pid {pid}",
            "find": lambda command: list(self.alive) if command == (self.node_commands or [["node"]])[-1] else [],
            "wait_for_stop": lambda *_given: False,
            "list_dependants": list,
            "allow_starts": bool,
            "let_in_later": list,
            "report_corruption": lambda faults: Problem("data-corrupt", faults[0], ""),
            "wait_until_joined": lambda problem, _work: self.done.append(problem()),
            "cancel_restart": lambda: self.done.append("no restart"),
            "adopt": lambda pid: self.done.append(f"adopt {pid}"),
            "release": lambda *_nodes: self.done.append("release"),
            "record": lambda _place, directory: self.done.append(f"record {directory}"),
        }
        return answers[name]

    def let_in(self, _result: ServiceOutcome, *, runs: bool) -> t.ContextManager[bool]:
        assert runs == bool(self.alive)
        return contextlib.nullcontext(self.is_let_in)

    @contextlib.contextmanager
    def lock(self, *, create: bool) -> t.Iterator[None]:
        self.done.append("create lock" if create else "lock")
        yield
        self.done.append("unlock")


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(monkeypatch)


def expect(said: str) -> t.ContextManager[t.Any]:
    """Expect an error with these words, or without words none."""
    return pytest.raises(ServiceError, match=said) if said else contextlib.nullcontext()


def refuse(*_given: object) -> None:
    raise ServiceError("refused")


# -- before a stop -----------------------------------------------------------------------------------------------------


def test_a_service_is_locked_except_in_check_mode(host: Host) -> None:
    host.patch(control.order, "bring_to", lambda _service, state, _result: host.done.append(state))
    host.make().bring_to("stopped")
    host.make(is_dry_run=True).bring_to("started")
    assert host.done == ["lock", "stopped", "unlock", "started"]


def test_the_cluster_gets_the_certificate_of_a_node_that_has_one(host: Host) -> None:
    host.patch(control.readiness, "get_tls_identity", lambda effective: effective["identity"])
    for effective in (None, {"identity": None}, {"identity": "node.crt"}):
        host.make({"effective": effective}, cluster=SimpleNamespace(operation=Operation(), introduce=host.done.append))
        host.make()
    assert host.done == ["node.crt"]


def test_data_may_be_given_up_only_with_start_empty_and_the_admission_knows_of_check_mode(host: Host) -> None:
    host.patch(control, "Admission", lambda *_given, **how: [name for name, value in how.items() if value is True])
    assert host.make().admission == []
    assert host.make(start_empty=True, is_dry_run=True).admission == ["start_empty", "is_dry_run"]


def test_orphans_and_a_pending_restart_are_stopped_too(host: Host) -> None:
    for facts, stops in (({}, False), ({"active": True}, True), ({"alive": {CHILD: 1}}, True)):
        assert host.make({**MANAGER, **DOWN, **facts}).look("stopped") == Steps(ends=True, stops=stops, starts=False)


@pytest.mark.parametrize(
    ("facts", "said"),
    [
        ({"managers": [MAIN]}, "kind is database, but pid 100 is the built-in manager"),
        ({"kind": "manager"}, "kind is manager, but pid 100 is not the built-in manager"),
        ({"contradictions": ["systemd runs it"]}, "systemd runs it"),
    ],
)
def test_a_service_of_another_kind_or_provider_needs_the_override(host: Host, facts: Facts, said: str) -> None:
    for cluster in (None, SimpleNamespace(operation=Operation(), override="")):
        with expect(said):
            host.make(facts, cluster=cluster).look("stopped")
    assert host.make(cluster=SimpleNamespace(operation=Operation(), override="orders")).look("stopped").stops


def test_a_node_whose_log_was_deleted_is_not_stopped_even_with_the_override(host: Host) -> None:
    service = host.make({"lost": [MAIN]}, cluster=SimpleNamespace(operation=Operation(), override="orders"))
    service.look("installed")
    with expect("log-deleted"):
        service.look("stopped")
    with expect("log-deleted"):
        service.stop(host.result)
    assert host.done == []


def test_check_mode_needs_the_files_only_before_the_stop_for_an_operation(host: Host) -> None:
    host.patch(control.obstacles, "find", lambda _running, **how: [name for name, value in how.items() if value])
    assert host.make().find_obstacles(StartReason.START) == ["has_files"]
    assert host.make(is_dry_run=True).find_obstacles(StartReason.RESTART) == ["stops", "is_dry_run"]
    assert host.make(is_dry_run=True).find_obstacles(StartReason.HOLD) == ["stops", "is_dry_run", "has_files"]


def test_no_unit_is_installed_whose_node_could_not_write(host: Host) -> None:
    host.patch(control.obstacles, "refuse_unwritable", refuse)
    host.make(enabled=True).prepare(host.result, present=True)
    host.make({"unit": "es.service"}).prepare(host.result, present=None)
    host.make(is_dry_run=True).prepare(host.result, present=True)
    with expect("refused"):
        host.make().prepare(host.result, present=True)
    assert host.done == []


@pytest.mark.parametrize(
    ("state", "planned", "size"), [("restarted", 1, 3), ("restarted", 3, None), ("stopped", 1, None)]
)
def test_without_endpoints_a_node_that_would_be_alone_is_asked_for_its_size(
    host: Host, state: str, planned: int, size: int | None
) -> None:
    host.patch(discovery, "discover", lambda *_node: discovery.DiscoveredCluster(None, [], None, None, (), 0, 3))
    cluster = SimpleNamespace(operation=Operation(), override="orders", targets=[])
    options = SimpleNamespace(value={"ClusterSize": planned}.get)
    service = host.make({"effective": options, "nodes": lambda: STOP}, cluster=cluster)
    service.look(state)
    assert service.find_running_nodes().cluster_size == size


def test_a_refused_restart_has_written_no_unit(host: Host) -> None:
    host.patch(control.obstacles, "refuse_unwritable", lambda _running: None)
    host.patch(control.permission, "permit", lambda *_given, **_more: refuse())
    host.patch(data, "is_scavenged", lambda *_node: False)
    service = host.make({"unit": "es.service"})
    service.prepare(host.result, present=True)
    with expect("refused"):
        service.permit(host.result, STOP)
    assert host.done == []


@pytest.mark.parametrize(("facts", "done"), [({}, ["start"]), (DOWN, [])])
def test_a_restarted_node_comes_back_if_its_unit_cannot_be_written(host: Host, facts: Facts, done: list[str]) -> None:
    service = host.make(facts)
    service.look("restarted")
    host.install = lambda *_given, **_more: refuse()
    with expect("refused"):
        service.begin(host.result, Permission())
    assert host.done == done


def test_the_cluster_is_asked_for_the_time_of_a_stop_a_kill_and_a_start(host: Host) -> None:
    host.patch(control.permission, "permit", lambda *asked, **how: (*asked, how))
    host.patch(data, "is_scavenged", lambda *_node: True)
    host.patch(control.as_node, "prepare", lambda *asked, is_dry_run: {"prepared": (*asked, is_dry_run)})
    cluster = SimpleNamespace(operation=Operation())
    asked = host.make(cluster=cluster).permit(host.result, STOP)
    assert asked == (cluster, STOP, {"hold_s": 18, "is_dry_run": False})
    assert "is being scavenged" in host.result.warnings[0]
    assert host.result.handed_over == {"prepared": (cluster, STOP, False)}


# -- the stop ----------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("facts", "done", "said"),
    [
        ({}, ["stop"], ""),
        ({"alive": {MAIN: 1, CHILD: 1}}, ["stop", "SIGTERM 200"], ""),
        ({"alive": {MAIN: 1, CHILD: None}}, ["stop"], ""),
        ({"alive": {MAIN: 1, CHILD: 1}, "ignored": ["stop"]}, ["stop", "SIGKILL 100", "SIGKILL 200"], ""),
        ({**DOWN, "alive": {CHILD: 1}, "ignored": ["SIGTERM"]}, ["SIGTERM 200", "SIGKILL 200"], ""),
        ({"ignored": ["stop", "SIGKILL"]}, ["stop", "SIGKILL 100"], "cannot be stopped: pid 100"),
        ({"alive": {}, "ignored": ["stop"]}, ["stop"], "cannot be stopped: deactivating"),
    ],
)
def test_a_stop_ends_all_processes_and_kills_only_after_the_timeout(
    host: Host, facts: Facts, done: list[str], said: str
) -> None:
    with expect(said):
        host.make(facts).take_down(host.result, Permission())
    kills = "".join(done).count("SIGKILL")
    assert (host.done, len(host.result.warnings), host.alarm_s) == (done, kills, 0)
    assert not kills or host.clock.now >= TIMEOUT_S


def test_nothing_is_signalled_in_check_mode_or_without_the_confirmation(host: Host) -> None:
    host.make(is_dry_run=True).take_down(host.result, Permission())
    for facts in ({}, {**DOWN, "alive": {CHILD: 1}}):
        with expect("refused"):
            host.make(facts).take_down(host.result, SimpleNamespace(confirm=refuse))
    assert (host.done, host.alarm_s) == ([], 0)


def test_the_alarm_against_a_pause_lasts_until_the_first_signal(host: Host) -> None:
    host.patch(signal, "alarm", lambda _seconds: host.done.append("no alarm"))
    host.make({**DOWN, "alive": {CHILD: 1}}).stop(host.result)
    assert host.done == ["SIGTERM 200", "no alarm"]


def test_another_process_that_has_got_the_pid_is_not_killed(host: Host) -> None:
    host.at(1, alive={MAIN: 2}, active=False)
    host.make({"ignored": ["stop"]}).stop(host.result)
    assert host.done == ["stop"]


def test_only_the_clients_of_a_modern_node_are_reset_and_only_on_request(host: Host) -> None:
    reset = []
    host.patch(control, "Clients", lambda _pids, of: SimpleNamespace(release=lambda _pids: reset.append(of)))
    for version, resets in (("24.10.4", True), ("24.10.4", False), ("5.0.11", True)):
        host.make({"version": version, "resets": resets}).stop(host.result)
    assert reset == ["the options", None, None]


def test_a_stopped_service_stays_stopped_and_only_a_removed_one_loses_its_holds(host: Host) -> None:
    host.make(is_dry_run=True).settle(host.result, "stopped")
    host.make().settle(host.result, "installed")
    host.make(enabled=False).settle(host.result, "stopped")
    assert host.done == ["present True, enabled None", "no restart", "present None, enabled False"]
    host.make({"done": [], "nodes": []}).settle(host.result, "absent")
    assert host.done == ["no restart", "present False, enabled None", "release"]


def test_a_removed_service_leaves_a_note_of_its_data_and_overwrites_none(
    host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("writer.chk").write_bytes(bytes(8))
    history_marker.note_directory("noted", "/before")
    names = ("new", "noted", "empty", "memory", "")
    host.nodes = [Place(name, "none" if name == "empty" else ".", "", name == "memory", "Db") for name in names]
    host.make(is_dry_run=True).settle(host.result, "absent")
    assert history_marker.read_directory("new") is None
    host.make().settle(host.result, "absent")
    assert list(map(history_marker.read_directory, names)) == [str(tmp_path), "/before", None, None, None]


# -- the start ---------------------------------------------------------------------------------------------------------

SILENT = {"seen": Readiness("no answer")}
FAILS = {"listens": False, "printed": "node a failed 3 times in a row"}
EXITED = {"printed": "node a exited after 2.0 s (exit code 1): started again in 1 s", "faults": ["bad chunk"]}


def test_a_start_records_the_data_and_waits_for_the_cluster(host: Host) -> None:
    host.make({**DOWN, "is_let_in": True}, is_dry_run=True, start_empty=True).start(host.result)
    assert host.done == []
    host.at(2, opened=["late"])
    host.make({"opened": []}).begin(host.result, SimpleNamespace(wait_until_back=lambda *_checks: {"calm": 2}))
    assert (host.done, host.clock.now) == (["present True, enabled None", "start", "record late"], 2)
    assert (host.result.answer, host.result.seen) == (ANSWER, {"calm": 2})


@pytest.mark.parametrize(
    ("facts", "seconds"),
    [
        ({"exits": [TRUNCATES, TRUNCATES]}, TIMEOUT_S),
        ({"version": "3.4.0", "printed": GIVES_UP}, 0),
        ({"nodes": [Place("a.yaml", "db", "", True, "Db")], "opened": []}, 0),
        (MANAGER, 0),
        ({**MANAGER, "deep_faults": ["bad chunk"]}, 0),
        ({**MANAGER, "faults": ["bad chunk"]}, 20),
        ({**TWO_NODES, **EXITED}, 0),
    ],
)
def test_starts_that_succeed(host: Host, facts: Facts, seconds: int) -> None:
    host.make({**DOWN, **facts}).start(host.result)
    assert (host.pid(), host.clock.now, host.result.warnings) == (host.last_pid, seconds, [])


@pytest.mark.parametrize(
    ("facts", "said", "error"),
    [
        ({"exits": [""]}, "it exited within", NodeExited),
        ({"exits": [""], "active": True}, "it exited within", NodeExited),
        ({"exits": [""], "deep_faults": ["bad chunk"]}, "bad chunk.*data-corrupt", NodeExited),
        ({"exits": [SURPLUS], "faults": ["bad chunk"]}, "no place for it", ServiceError),
        ({"exits": [TRUNCATES], "version": "25.1.4"}, "answers as 24.10.4", ServiceError),
        ({"seen": Readiness("", ANSWER, "another certificate")}, "another certificate", ServiceError),
        ({"lost": [MAIN + 1]}, "log-deleted", ServiceError),
        ({**SILENT, "printed": GIVES_UP, "faults": ["bad chunk"]}, "left running", ServiceError),
        ({**SILENT, "version": "3.4.0"}, "left running", ServiceError),
        ({**SILENT, **MANAGER, "printed": GIVES_UP}, "left running", ServiceError),
        ({**MANAGER, **FAILS}, "node a failed", NodeExited),
        ({**MANAGER, **FAILS, "faults": ["bad chunk"]}, "bad chunk", NodeExited),
        ({**MANAGER, **FAILS, "printed": "node a is not started: it is held"}, "it is held", ServiceError),
        ({**MANAGER, **EXITED}, "bad chunk", NodeExited),
    ],
)
def test_only_an_exit_that_the_data_can_explain_lets_start_empty_put_them_aside(
    host: Host, facts: Facts, said: str, error: type
) -> None:
    with expect(said) as failed:
        host.make({**DOWN, **facts}).start(host.result)
    assert failed.type is error
    assert set(host.done) <= {"start", "record db"}
    assert host.clock.now <= TIMEOUT_S


def test_a_node_of_3_that_has_given_up_is_killed_and_waited_for(host: Host) -> None:
    host.at(2, alive={})
    with pytest.raises(NodeExited):
        host.make({**DOWN, **SILENT, "version": "3.4.0", "printed": GIVES_UP, "ignored": ["SIGKILL"]}).start(
            host.result
        )
    assert (host.done, host.clock.now) == (["start", "SIGKILL 101"], 2)


@pytest.mark.parametrize("facts", [{}, MANAGER])
def test_the_process_that_systemd_starts_after_a_truncation_is_found(host: Host, facts: Facts) -> None:
    def refresh() -> bool:
        host.main = max(host.alive, default=None)  # as with systemd, the pid is that of the last is_active
        return True

    host.at(2, alive={CHILD: 1})
    host.make({**DOWN, **facts, "exits": [TRUNCATES], "is_active": refresh}).start(host.result)
    assert (host.done, host.clock.now) == (["start", "record db"], 2)


@pytest.mark.parametrize(
    ("positions", "starts", "said"),
    [
        pytest.param([7, -1], 2, "", id="it has truncated"),
        pytest.param([-1, 7, -1], 3, "", id="it has to truncate, and then does"),
        pytest.param([7, 7], 1, "it exited within", id="it cannot truncate"),
        pytest.param([7, -1, -1], 2, "it exited within", id="it crashes afterwards"),
    ],
)
def test_a_truncation_is_known_without_a_line_about_it(
    host: Host, tmp_path: Path, positions: list[int], starts: int, said: str
) -> None:
    """``positions``: in truncate.chk before the first start, and after each one that exits."""
    rest = iter(positions)

    def write() -> None:
        (tmp_path / "truncate.chk").write_bytes(next(rest, -1).to_bytes(8, "little", signed=True))

    def start() -> None:
        Host.start(host)
        write()

    write()
    nodes = [Place("a.yaml", str(tmp_path), "index", False, "Db")]
    with expect(said):
        host.make({**DOWN, "exits": [""] * len(positions[1:]), "nodes": nodes, "start": start}).start(host.result)
    assert host.done.count("start") == starts


def test_a_node_that_truncates_at_each_start_is_given_up(host: Host) -> None:
    for second in range(1, 20):
        host.at(second, main=MAIN - second, alive={MAIN - second: 1})  # the provider starts it again
    with pytest.raises(NodeExited):
        host.make({**DOWN, **SILENT, "printed": TRUNCATES}).start(host.result)
    assert (host.done, host.clock.now) == (["start"], 4)


@pytest.mark.parametrize(("facts", "said"), [({}, ""), (MANAGER, "left running")])
def test_only_a_node_gets_more_time_while_it_works(host: Host, facts: Facts, said: str) -> None:
    host.at(9, seen=Host.seen)
    with expect(said):
        host.make({**DOWN, **SILENT, **facts, "works_until": 9}).start(host.result)
    assert (host.make(MANAGER).measure_work(), host.make(TWO_NODES).measure_work()) == (host.clock.now, 0)


def test_one_node_of_two_that_fails_is_only_a_warning(host: Host) -> None:
    host.make({**DOWN, **TWO_NODES, **FAILS}).start(host.result)
    assert (host.result.warnings, host.clock.now) == (["node a failed 3 times in a row"], 20)


def test_the_restart_of_a_manager_does_not_wait_for_the_exit_of_its_node(host: Host) -> None:
    service = host.make({**MANAGER, **EXITED})
    service.look("restarted")
    service.stop(host.result)
    service.start(host.result)
    assert host.done == ["stop", "start", "record db"]


@pytest.mark.parametrize("is_let_in", [True, False])
def test_a_node_that_starts_empty_gets_its_record_even_if_the_task_fails(host: Host, is_let_in: bool) -> None:
    with expect("left running"):
        host.make({**DOWN, **SILENT, "is_let_in": is_let_in}, start_empty=True).start(host.result)
    assert ("record db" in host.done) == is_let_in


def test_a_record_that_cannot_be_written_is_reported(host: Host) -> None:
    host.make({**DOWN, "record": refuse}).start(host.result)
    assert host.result.warnings == ["es: the directory of its data is not recorded: refused"]


# -- after the start ---------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("facts", "done", "said"),
    [
        ({"printed": SURPLUS}, [], ""),
        ({**DOWN, **MANAGER}, [], ""),
        ({**DOWN, "active": True}, [], ""),
        ({**DOWN, "printed": TRUNCATES}, ["start"], ""),
        ({**DOWN, "printed": SURPLUS, "active": True}, ["stop"], "it exited"),
        (DOWN, [], "it exited"),
    ],
)
def test_a_node_is_started_again_to_truncate_and_stopped_if_no_start_can_help(
    host: Host, facts: Facts, done: list[str], said: str
) -> None:
    assert (host.make(facts).check_crash_loop().partition(":")[0], host.done) == (said, done)


def test_four_starts_since_the_last_stop_are_a_crash_loop(host: Host) -> None:
    service = host.make(TWO_NODES)
    for began in (1, 1, 2, 3, 4):
        host.alive = {MAIN: began}
        assert bool(service.check_crash_loop()) == (began == 4)
    service.take_down(host.result, Permission())
    assert service.check_crash_loop() == ""


@pytest.mark.parametrize(
    ("facts", "start_empty", "error"),
    [
        ({"faults": ["bad chunk"], "printed": SURPLUS}, True, None),
        (DOWN, True, None),
        ({**DOWN, "printed": SURPLUS}, False, None),
        ({**DOWN, "printed": SURPLUS}, True, ServiceError),
        ({**DOWN, "faults": ["bad chunk"]}, False, NodeExited),
    ],
)
def test_an_exit_before_the_join_is_an_error_at_once_if_its_cause_is_known(
    host: Host, facts: Facts, start_empty: bool, error: type | None
) -> None:
    with expect("not-back" if error else "") as failed:
        host.make(facts, start_empty=start_empty).wait_until_joined()
    assert failed.type is error if error else bool(host.done[-1]) != host.active


def verify(service: control.Control) -> ServiceOutcome:
    result = ServiceOutcome()
    service.look("started")
    service.settle(result, "started")
    return result


def test_a_running_node_is_recorded_and_may_differ_from_its_files(host: Host) -> None:
    result = verify(host.make({"version": "25.1.4", "seen": Readiness("", ANSWER, "another certificate")}))
    assert (result.answer, result.reload_needed) == (ANSWER, ["another certificate"])
    assert host.done == ["present True, enabled None", "adopt 100", "record db"]
    assert verify(host.make({"reasons": ["a new port"]})) == result
    assert verify(host.make(SILENT)).warnings == ["es: no answer; it must be restarted: a new port"]


def test_the_database_of_a_running_service_is_waited_for_only_if_a_node_was_let_in(host: Host) -> None:
    for is_let_in, seconds in ((False, 0), (True, 20)):
        verify(host.make({"opened": [], "is_let_in": is_let_in}))
        assert host.clock.now == seconds


def test_a_node_is_not_blamed_for_what_an_earlier_manager_has_printed(host: Host) -> None:
    printed = "node a failed 3 times in a row\nStopping es...\nStarted es.\nnode b is not started: its disk is full"
    result = verify(host.make({**TWO_NODES, "listens": False, "printed": printed}))
    assert result.warnings == ["node b is not started: its disk is full"]


def test_a_verification_neither_kills_nor_starts_a_node(host: Host) -> None:
    with expect("left running"):
        verify(host.make({**SILENT, "version": "3.4.0", "printed": GIVES_UP}, is_dry_run=True))
    host.at(TIMEOUT_S + 1, **DOWN, printed=TRUNCATES)
    with pytest.raises(NodeExited):
        verify(host.make(is_dry_run=True))
    assert host.done == []


def test_a_node_that_has_exited_since_the_first_look_is_noticed(host: Host) -> None:
    with pytest.raises(NodeExited):
        verify(host.make({"alive": {MAIN: None}}))


def test_check_mode_expects_nothing_that_an_earlier_task_would_have_made(host: Host) -> None:
    with expect("node a failed"):
        verify(host.make({**MANAGER, **FAILS}))
    assert verify(host.make(is_dry_run=True)).answer == ANSWER
    assert verify(host.make({"effective": None}, is_dry_run=True)) == ServiceOutcome()


@pytest.mark.parametrize(
    ("facts", "is_dry_run", "said"),
    [
        pytest.param({"printed": TRUNCATES}, False, "", id="it truncates"),
        pytest.param({"printed": TRUNCATES}, True, "must restart to truncate", id="check mode starts nothing"),
        pytest.param({**MANAGER, "printed": TRUNCATES}, False, "it exited within", id="the line is its node's"),
        pytest.param({}, False, "it exited within", id="it crashes"),
    ],
)
def test_a_running_node_may_exit_to_truncate_while_it_is_checked(
    host: Host, facts: Facts, is_dry_run: bool, said: str
) -> None:
    """A former leader does so when the other nodes, which were down, have elected one of themselves."""
    host.at(1, alive={}, active=False, seen=Host.seen)
    with expect(said):
        verify(host.make({**SILENT, **facts}, is_dry_run=is_dry_run))
    assert host.done.count("start") == (0 if said else 1)


def test_no_reload_is_sent_in_check_mode_or_to_a_node_that_cannot_take_it(host: Host) -> None:
    host.patch(control, "reload", SimpleNamespace(refuse=lambda *_node: None, run=lambda *_node: host.seen))
    for is_dry_run, answer in ((True, {}), (False, ANSWER)):
        host.make(is_dry_run=is_dry_run).settle(host.result, "reloaded")
        assert (host.result.changed, host.result.answer) == (True, answer)
    host.patch(control, "reload", SimpleNamespace(refuse=refuse))
    with expect("refused"):
        host.make().settle(host.result, "reloaded")


@pytest.mark.parametrize(
    ("state", "removed", "check", "reinstated"),
    [
        ("started", True, False, ["a.yaml"]),
        ("installed", True, False, ["a.yaml"]),
        ("started", False, False, []),
        ("started", True, True, []),
        ("absent", True, False, ["a.yaml"]),  # which finishes an interrupted remove of 2.10.0
        ("stopped", True, False, []),
    ],
)
def test_a_removed_service_gets_its_holds_back_first(
    host: Host, state: str, removed: bool, check: bool, reinstated: list[str]
) -> None:
    done: list[str] = []
    host.patch(control.holds, "reinstate", done.append)
    host.patch(control.order, "bring_to", lambda *_given: done.append("the work"))
    host.make({"removed": removed}, is_dry_run=check).bring_to(state)
    assert done == [*reinstated, "the work"]
