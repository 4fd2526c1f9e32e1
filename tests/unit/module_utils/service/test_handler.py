# SPDX-License-Identifier: GPL-3.0-or-later
"""es_service with only a name and a state, from its arguments to its result.

The files are real. systemd, the node's process and its answers are made up; tests/integration/hosts has real ones.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import time
import typing as t
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs, programs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.service import installed_task, task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import control, installed_control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import (
    data,
    database_summary,
    discovery,
    process_tree,
    readiness,
    restart_check,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import Step
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import foreign_unit, installed
from tests.doubles.database import Database
from tests.doubles.service_tasks import make_task

ADDRESS = Endpoint("127.0.0.1", 2113)
OF_THREE = "ClusterSize: 3\nClusterDns: orders.invalid\n"


class Host:
    """A host whose unit runs a node. ``told``: the commands to systemd that change something.

    ``variables``: those that the next start gives the node, as a script could. ``dependants``: by the unit they need.
    ``disk``: the one that is mounted at the data directory.
    """

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.folder, self.config, self.unit = folder, folder / "node.conf", folder / "units/es.service"
        self.script, self.note = folder / "start", folder / "notes/es.before"
        self.command = [f"{folder}/eventstored", "--config", str(self.config)]
        self.version = self.installed = "24.10.14"
        self.pid, self.stop_polls, self.verdict, self.gossip, self.peers = 0, 0, "", None, []
        self.told, self.warnings, self.variables, self.dependants, self.options = [], [], {}, {}, {}
        self.disk = "data"
        self.patch = patch = monkeypatch.setattr
        monkeypatch.chdir(folder)
        Database(folder / "orders").write(900)
        Path(self.command[0]).touch(0o755)
        self.unit.parent.mkdir()
        self.unit.write_text(f"[Service]\nExecStart={' '.join(self.command)}\n")
        self.config.write_text(f"Db: {folder}/orders\nInsecure: true\n")
        self._pids = iter(range(2**22 + 1, 2**23))  # beyond those of Linux
        self.boot()
        self._patch_processes()
        patch(systemd, "UNITS", self.unit.parent)
        patch(installed, "NOTES", self.note.parent)
        patch(installed_task, "FOREIGN_RUN_DIR", folder / "run")
        patch(locations, "identify", lambda _directory: self.disk)
        patch(database_summary, "identify_mount", lambda *_node: self.open_disk)
        patch(programs, "run", self._run)
        patch(discovery, "discover", self._discover)
        patch(discovery, "ask_version", lambda *_node: self.version)
        patch(readiness, "inspect", lambda *_at, **_of: readiness.Readiness("", {"url": "", "version": self.version}))
        patch(task.signal, "signal", lambda *_given: None)
        patch(control, "_send_signal", lambda _pid, number: self.told.append(number.name))

    def _patch_processes(self) -> None:
        def answer(module: object, name: str, value: t.Callable[[], object], otherwise: object = None) -> None:
            self.patch(module, name, lambda pid: value() if pid == self.pid else otherwise)

        self.patch(procfs, "all_pids", lambda: [self.pid] * bool(self.pid))
        self.patch(procfs, "listening", lambda pids: [(pid, ADDRESS) for pid in pids])
        self.patch(procfs, "refusal", lambda _address: 0)
        for name in ("parent", "start_time", "is_visible"):
            answer(procfs, name, lambda: 1)
        answer(procfs, "unit", lambda: "es.service", "")
        answer(procfs, "command_line", lambda: self.command, [])
        answer(procfs, "environment", lambda: self.environment, {})
        answer(procfs, "started_at", lambda: self.started)
        answer(data, "used_by", lambda: self.environment.get("EVENTSTORE_DB", f"{self.folder}/orders") or None)

    def boot(self) -> None:
        self.pid, self.environment, self.version = next(self._pids), dict(self.variables), self.installed
        self.started, self.open_disk = time.time() + self.pid - 2**22, self.disk

    def change(self, path: Path, lines: str) -> None:
        """Append to a file, between the last start and the next."""
        with path.open("a") as stream:
            stream.write(f"{lines}\n")
        os.utime(path, (self.started + 0.5,) * 2)

    def use_script(self) -> None:
        self.script.write_text('#!/bin/sh\n. "$(dirname "$0")/settings"\nstart_the_node\n')
        self.script.chmod(0o755)
        self.unit.write_text(f"[Service]\nExecStart={self.script}\n")
        self.boot()

    def join_cluster(self) -> MagicMock:
        """Make the node one of three, which permit each stop. Return what stands in for the wait to catch up."""
        self.change(self.config, OF_THREE)
        self.boot()
        self.peers, self.options = [{"address": f"127.0.0.{last}:2113"} for last in (1, 2, 3)], {"clustersize": "3"}
        self.patch(ClusterClient, "sweep", MagicMock())
        self.patch(
            control,
            "Admission",
            lambda *_given, **_more: MagicMock(
                decide=self._decide,
                list_unfit=list,
                permit_unstopped=lambda: control.permission.Unstopped(None, MagicMock(), waits=False),
                let_in_later=list,
                has_operation=False,
            ),
        )
        self.patch(
            control.permission, "permit", lambda *_of, **_how: contextlib.nullcontext(control.permission.Permission())
        )
        self.patch(installed_control, "wait_until_caught_up", wait := MagicMock(return_value=[]))
        return wait

    @staticmethod
    def _decide(_occasion: object, obstacles: t.Sequence[str], _size: int) -> list[str]:
        if obstacles:
            raise EventStoreError("; ".join(obstacles))
        return []

    def _discover(self, pids: t.Sequence[int], _configured: object) -> discovery.DiscoveredCluster:
        answers = discovery.Answers(ADDRESS, False, self.version, self.options, None, self.gossip) if pids else None
        size = int(self.options.get("clustersize", 0))
        return discovery.DiscoveredCluster(answers, self.peers, ADDRESS, None, (), size, size)

    def _run(self, argv: t.Sequence[str], **_how: object) -> tuple[int, str, str]:
        verb, unit = argv[1], argv[-1]
        if verb == "show":
            if "stop" in self.told and self.stop_polls:
                self.stop_polls -= 1
                self.pid *= bool(self.stop_polls)
            state = "active" if self.pid and unit != "stopped" else "inactive"
            return 0, f"ActiveState={state}\nMainPID={self.pid}\nRequiredBy={self.dependants.get(unit, '')}", ""
        if argv[0] != "systemctl" or verb == "reset-failed":
            return 0, f"version {self.installed}", self.verdict
        self.told.append(" ".join(argv[4:]) or verb)
        if verb == "stop":
            self.pid = next(self._pids) if self.stop_polls > 0 else 0
        elif verb == "start" and unit == "es.service":
            self.boot()
        return 0, "", ""

    def run(self, state: str = "restarted", *, check: bool = False, **more: object) -> dict[str, t.Any]:
        self.told, self.warnings = [], []
        params = {name: option.get("default") for name, option in task.ARGUMENTS.items()}
        params |= {
            "name": "es",
            "state": state,
            "provider": "systemd",
            "run_dir": str(self.folder),
            "timeout": 1,
            **more,
        }
        output = {"warn": self.warnings.append, "hide": list}
        return task.run(SimpleNamespace(params=make_task(params), check_mode=check, _diff=False, written=(), **output))

    def require_refusal(self, reason: str, state: str = "restarted") -> None:
        note = restart_check.recall(self.note)
        for check in (True, False):
            with pytest.raises(EventStoreError, match=reason) as raised:
                self.run(state, check=check)
            assert (self.told, "changed" in raised.value.facts(), restart_check.recall(self.note)) == ([], False, note)

    def has_unfinished_stop(self) -> bool:
        note = restart_check.recall(self.note)
        return bool(note and (note.is_restart or note.dependants))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


@pytest.mark.parametrize("mark", ["", systemd.MARK])
def test_a_restart_reloads_after_the_stop_and_writes_no_unit(host: Host, mark: str) -> None:
    host.unit.write_text(text := mark + host.unit.read_text())
    assert (host.run(check=True)["changed"], host.told, host.note.exists()) == (True, [], False)
    assert host.run()["restart_needed"] == []
    assert (host.told, host.warnings) == (["stop", "daemon-reload", "start"], [])
    assert ([path.read_text() for path in host.unit.parent.iterdir()], host.note.exists()) == ([text], not mark)
    assert Path(f"{host.config}.data").exists() is bool(mark)


def test_a_running_node_is_left_alone_and_its_changed_unit_is_reported(host: Host) -> None:
    host.change(host.unit, "Nice=1")
    result = host.run("started")
    assert (result["changed"], host.told, str(host.unit) in result["restart_needed"][0]) == (False, [], True)
    host.run("started", daemon_reload=True)
    assert host.told == ["daemon-reload"]


@pytest.mark.parametrize("has_script", [False, True])
@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("EnvironmentFile=/absent", "needs /absent"),
        ("User=absent", "the user absent"),
        ("Environment=EVENTSTORE_STATS_PERIOD_SEK=1", "SEK"),
        ("Environment=EVENTSTORE_DB=/other", "another database in /other"),
        ("Environment=EVENTSTORE_MEM_DB=true", "another database in memory"),
    ],
)
def test_a_mistake_in_the_unit_is_refused(host: Host, has_script: bool, line: str, reason: str) -> None:
    if has_script:
        host.use_script()
    (host.unit.parent / "es.service.d").mkdir()
    host.change(host.unit.parent / "es.service.d/first.conf", f"[Service]\n{line}")
    host.require_refusal(reason)


def test_a_unit_that_systemd_rejects_is_refused_whatever_its_script_does(host: Host) -> None:
    host.use_script()
    host.change(host.script, "# changed")
    host.verdict = "Unit es.service has a bad unit file setting."
    host.require_refusal("bad unit file setting")
    host.run("stopped")
    assert "may not come back" in host.warnings[0]


def test_what_a_changed_script_may_put_right_is_only_a_warning(host: Host) -> None:
    host.use_script()
    host.config.write_text("Db: /other\nInsecure: true\n")
    host.require_refusal("another database")
    host.change(host.script, "# which may set Db now")
    assert host.run()["changed"]
    assert ("not known before the start" in host.warnings[0], "another database" in host.warnings[1]) == (True, True)


@pytest.mark.parametrize(
    ("running", "line", "reason"),
    [("26.0.3", "", "older series"), ("23.10.8", "EnableExternalTcp: false", "EnableExternalTcp")],
)
def test_an_older_series_and_an_option_that_the_new_one_has_removed_are_refused(
    host: Host, running: str, line: str, reason: str
) -> None:
    host.version, host.options = running, {"clustersize": "1"}
    host.change(host.config, line)
    host.require_refusal(reason)


def test_an_option_that_the_new_version_may_have_is_only_a_warning(host: Host) -> None:
    host.version, host.options = "23.10.8", {"clustersize": "1"}
    host.change(host.config, "Future: 1")
    assert (host.run()["changed"], "Future is not known" in host.warnings[0]) == (True, True)
    host.require_refusal("Future")  # now the node itself tells that it has no such option


@pytest.mark.parametrize(
    ("variables", "reason"),
    [
        ({"EVENTSTORE_DB": "/other"}, "another database in /other"),
        ({"EVENTSTORE_DB": "", "EVENTSTORE_MEM_DB": "true"}, "another database in memory"),
        ({"EVENTSTORE_CLUSTER_SIZE": "1"}, "cluster of one"),
    ],
)
def test_a_node_that_is_not_its_former_self_is_stopped_until_that_is_corrected(
    host: Host, variables: dict[str, str], reason: str
) -> None:
    host.use_script()
    host.join_cluster()
    host.variables, host.dependants = variables, {"es.service": "api"}
    for state in ("restarted", "restarted", "started"):
        with pytest.raises(EventStoreError, match=f"{reason}. It was stopped again") as raised:
            host.run(state)
        assert (host.pid, raised.value.facts()["changed"], "api" in host.told) == (0, True, False)
        assert "Stopped together with es: api" in host.warnings
    host.boot()
    with pytest.raises(EventStoreError, match=f"{reason}. It was left running"):
        host.run("started")
    host.variables = {}
    host.run()
    assert (host.told[-1], host.has_unfinished_stop()) == ("api", False)


def test_data_that_were_copied_and_another_size_are_accepted(host: Host) -> None:
    host.use_script()
    host.join_cluster()
    shutil.copytree(host.folder / "orders", host.folder / "copy")
    host.variables = {"EVENTSTORE_DB": f"{host.folder}/copy", "EVENTSTORE_CLUSTER_SIZE": "5"}
    host.run()
    assert host.warnings == ["es: it has started with ClusterSize 5 instead of 3"]


def test_started_starts_what_stopped_has_stopped_but_not_on_another_database(host: Host) -> None:
    host.use_script()
    host.dependants = {"es.service": "api"}
    assert [host.run("stopped")["changed"] for _run in range(2)] == [True, False]
    host.variables = {"EVENTSTORE_DB": "/other"}
    with pytest.raises(EventStoreError, match=r"another database in /other\. It was stopped again"):
        host.run("started")
    host.variables = {}
    assert host.run("started")["pid"] == host.pid
    assert (host.told[:2], host.has_unfinished_stop()) == (["daemon-reload", "start"], False)


def test_a_unit_that_has_never_been_seen_to_run_a_node_is_not_started(host: Host) -> None:
    host.use_script()
    host.pid = 0
    host.require_refusal("is not seen to start", "started")
    host.change(host.script, "su es -c '/usr/bin/eventstored --insecure'")
    assert host.run("started")["changed"]


def test_the_running_dependants_of_dependants_are_started_again(host: Host) -> None:
    host.dependants = {"es.service": "api stopped", "api": "web", "web": "api"}
    host.run()
    assert host.told[-2:] == ["start", "api web"]


def test_no_process_gets_a_signal_while_systemd_stops_the_unit(host: Host) -> None:
    """Another process takes the node's place for a while, as that of ExecStopPost does."""
    host.stop_polls = 3
    host.run("stopped")
    assert host.told == ["stop"]


@pytest.mark.parametrize("source", ["yaml", "json", "changed json", "gossip"])
def test_a_member_that_knows_no_other_node_is_not_taken_for_a_single_one(host: Host, source: str) -> None:
    (host.folder / "config").mkdir()
    size = host.folder / "config/size.json"
    if source == "gossip":
        voters = [MagicMock(key=key, is_unresolved_seed=False, is_manager=False, is_voting=True) for key in range(3)]
        host.gossip = SimpleNamespace(members=voters)
    elif source == "yaml":
        host.change(host.config, OF_THREE)
    else:
        size.write_text('{"EventStore": {"ClusterSize": 3, "ClusterDns": "orders.invalid"}}')
    host.boot()
    if source == "changed json":
        size.write_text("")
        host.change(size, "{}")
        assert process_tree.read_cluster_size(host.pid) is None
    host.require_refusal("cluster-not-given", "stopped")


@pytest.mark.parametrize(
    ("variable", "reason"), [("CLUSTER_SIZE=1", "cluster of one"), ("NODE_PORT=2114", "would come back as")]
)
def test_a_member_that_would_not_rejoin_is_refused(host: Host, variable: str, reason: str) -> None:
    host.join_cluster()
    host.change(host.unit, f"Environment=EVENTSTORE_{variable}")
    host.require_refusal(reason)


def test_started_waits_until_the_node_has_caught_up_unless_a_repair_may_be_pending(host: Host) -> None:
    wait = host.join_cluster()
    host.run("stopped")
    for count in (1, 2):  # the second time it runs already, as after a boot
        host.run("started", check=True)
        host.run("started")
        assert wait.call_count == count
    host.change(host.unit, "Nice=1")
    host.run("started")
    assert wait.call_count == 2


@pytest.mark.parametrize(("how", "is_dry_run"), [({"check": True}, True), ({"step": Step.REHEARSE}, True), ({}, False)])
def test_a_dry_run_does_not_move_the_leader(host: Host, how: dict[str, t.Any], is_dry_run: bool) -> None:
    host.join_cluster()
    host.patch(control.as_node, "prepare", prepare := MagicMock(return_value={}))
    host.run(**how)
    assert prepare.call_args.kwargs == {"is_dry_run": is_dry_run}


def test_a_node_with_the_kontrol_plane_is_stopped_only_on_request(host: Host) -> None:
    host.options = {"isdataplanenode": "True", "clustersize": "1"}
    assert host.run()["changed"]  # a single node has no quorum to lose
    host.join_cluster()
    host.options["isdataplanenode"] = "True"
    host.require_refusal("cluster: {override: es}.*kontrol-plane")
    assert host.run("stopped", cluster={"override": "es"})["changed"]


def test_a_missing_openssl_is_named_and_not_taken_for_a_lost_quorum(host: Host) -> None:
    host.join_cluster()
    host.config.write_text(f"{OF_THREE}CertificateFile: /node.p12\n")
    host.patch(shutil, "which", lambda *_name, **_where: None)
    host.require_refusal("Install openssl", "stopped")


def test_a_stop_takes_the_version_from_the_running_node(host: Host) -> None:
    host.installed = "24.10.15"
    assert [host.run(state, step=Step.DISCOVER)["version"] for state in ("stopped", "restarted")] == [
        "24.10.14",
        "24.10.15",
    ]


def test_a_start_that_would_certainly_fail_the_comparison_is_refused(host: Host) -> None:
    host.variables = {"EVENTSTORE_DB": "/other"}
    with pytest.raises(EventStoreError, match="stopped again"):
        host.run()
    host.change(host.unit, "Environment=EVENTSTORE_DB=/other")
    with pytest.raises(EventStoreError, match=f"Nothing was changed.*rm {host.note}"):
        host.run("started")
    assert host.told == []
    host.note.unlink()
    assert host.run("started")["changed"]


@pytest.mark.parametrize("where", ["script", "unit"])
def test_a_file_that_only_the_former_command_named_may_be_gone(host: Host, where: str) -> None:
    host.use_script()
    moved, host.options = host.config.rename(host.folder / "moved.conf"), {"clustersize": "1"}
    host.require_refusal("the configuration file is missing")
    host.change(
        *((host.script, "# moved") if where == "script" else (host.unit, f"ExecStart=\nExecStart={host.script} 2"))
    )
    host.patch(host, "boot", lambda: (Host.boot(host), host.command.__setitem__(2, str(moved))))
    assert host.run("started")["restart_needed"]
    assert host.run()["changed"]
    assert "the configuration file is missing" in "".join(host.warnings)


@pytest.mark.parametrize(("line", "reason"), [("StatsPeriodSek: 1", "StatsPeriodSek"), ("Log: [", "node.conf")])
def test_a_mistake_in_the_file_itself_is_refused_beside_a_changed_script(host: Host, line: str, reason: str) -> None:
    host.use_script()
    host.options = {"clustersize": "1"}
    host.change(host.script, "# changed")
    host.change(host.config, line)
    host.require_refusal(reason)


def test_a_script_that_cannot_run_is_refused(host: Host) -> None:
    host.use_script()
    host.script.chmod(0o644)
    host.require_refusal("not executable")
    host.script.chmod(0o755)
    host.script.write_text(f"#!/bin/sh\nset -e\n. /absent\nexec {' '.join(host.command)}\n")
    host.require_refusal("needs /absent")


def test_a_stop_that_is_refused_at_the_last_moment_leaves_no_note(host: Host) -> None:
    permitted = MagicMock(is_confirmed=False, **{"confirm.side_effect": control.ServiceError("a rival")})
    host.patch(control.permission, "permit", lambda *_of, **_how: contextlib.nullcontext(permitted))
    for has_note in (False, True):
        with pytest.raises(EventStoreError, match="a rival") as raised:
            host.run()
        assert (host.told, host.note.exists(), raised.value.has_changed) == ([], has_note, False)
        restart_check.keep(host.note, restart_check.NodeAtStop())


@pytest.mark.parametrize("state", ["started", "restarted"])
def test_the_next_run_finishes_a_restart_that_was_killed(host: Host, state: str) -> None:
    for is_running in (True, False):
        restart_check.keep(host.note, restart_check.NodeAtStop(f"{host.folder}/orders", 1, ["api"]))
        host.pid *= is_running
        host.run(state)
        assert (host.told[-1], host.has_unfinished_stop()) == ("api", False)


def test_a_restart_does_not_take_a_wrong_database_for_the_right_one(host: Host) -> None:
    restart_check.keep(host.note, restart_check.NodeAtStop(f"{host.folder}/orders"))
    host.variables = {"EVENTSTORE_DB": "/other"}
    host.use_script()
    with pytest.raises(EventStoreError, match="stopped again"):
        host.run()


@pytest.mark.parametrize("is_booted", [True, False])
@pytest.mark.parametrize("last_task", ["stopped", "started", "restarted"])
def test_a_node_that_anything_has_stopped_does_not_get_another_database(
    host: Host, last_task: str, is_booted: bool
) -> None:
    host.run(last_task)
    host.pid = 0
    host.change(host.unit, "Environment=EVENTSTORE_DB=/other")
    host.variables = {"EVENTSTORE_DB": "/other"}
    if is_booted:
        host.boot()
    host.require_refusal("another database in /other", "started")
    host.note.unlink()
    assert host.run("started")["pid"] == host.pid


@pytest.mark.parametrize("other", ["none", "another"])
def test_a_mount_over_the_data_of_a_running_node_is_refused(host: Host, other: str) -> None:
    """The node's open files stay those of the hidden directory."""
    hidden = (host.folder / "orders").rename(host.folder / "hidden")
    if other == "another":
        Database(host.folder / "orders").write(950)
    with contextlib.ExitStack() as files:
        held = {name: files.enter_context((hidden / name).open()) for name in ("writer.chk", "chunk-000000.000000")}
        descriptors = [(str(file.fileno()), f"{host.folder}/orders/{name}") for name, file in held.items()]
        host.patch(procfs, "list_descendants", lambda pids: [os.getpid()] if list(pids) == [host.pid] else [])
        host.patch(procfs, "list_descriptors", lambda pid: descriptors if pid == os.getpid() else [])
        assert database_summary.find_open([host.pid])[1].writer == 900
        host.require_refusal("another database, because .* no longer has the files")
        shutil.rmtree(host.folder / "orders", ignore_errors=True)
        shutil.copytree(hidden, host.folder / "orders")
        assert host.run(check=True)["changed"]


def test_a_missing_disk_is_refused_unless_the_start_may_mount_it(host: Host) -> None:
    host.run("stopped")
    (host.folder / "orders").rename(host.folder / "away")
    host.disk = "root"
    host.require_refusal("finds another database there, or none", "started")
    host.patch(systemd, "awaits_other_units", lambda _unit: True)
    with pytest.raises(EventStoreError, match="stopped again"):
        host.run("started")
    host.patch(host, "boot", lambda: (Host.boot(host), (host.folder / "away").rename(host.folder / "orders")))
    assert host.run("started")["changed"]


@pytest.mark.parametrize(("leader_end", "may_start"), [(900, True), (899, False)])
def test_a_new_disk_needs_a_leader_with_the_events_of_the_old(host: Host, leader_end: int, may_start: bool) -> None:
    host.join_cluster()
    ClusterClient.sweep.return_value.master.own.writer_checkpoint = leader_end
    host.run("stopped")
    shutil.rmtree(host.folder / "orders")
    host.disk = "new"
    if may_start:
        assert (host.run("started")["changed"], "copies those of the leader" in host.warnings[0]) == (True, True)
    else:
        host.require_refusal("finds another database there, or none", "started")


def test_a_member_may_move_to_a_copy_that_lacks_the_epoch_of_its_switchover(host: Host) -> None:
    host.join_cluster()
    shutil.copytree(host.folder / "orders", host.folder / "copy")
    (host.folder / "orders/writer.chk").write_bytes((950).to_bytes(8, "little"))
    host.change(host.unit, f"Environment=EVENTSTORE_DB={host.folder}/copy")
    host.variables = {"EVENTSTORE_DB": f"{host.folder}/copy"}
    host.require_refusal("an older copy")  # it is not seen to be in sync
    found = replace(discovery.discover([1], []), member=MagicMock(internal_http=None, external_http=None))
    host.patch(discovery, "discover", lambda *_node: found)
    assert (host.run()["pid"], host.warnings) == (host.pid, [])


def test_a_backup_may_be_restored_in_place_while_the_node_is_stopped(host: Host) -> None:
    host.run("stopped")
    (host.folder / "orders/writer.chk").write_bytes((500).to_bytes(8, "little"))
    assert (host.run("started")["changed"], "only reaches 500" in host.warnings[0]) == (True, True)


def test_a_scavenge_does_not_make_another_database(host: Host) -> None:
    shutil.rmtree(host.folder / "orders")
    database = Database(host.folder / "orders")
    database.write(1500)
    host.run("started")
    database.scavenge(0)
    assert (host.run("started")["changed"], host.warnings) == (False, [])


def test_a_size_that_the_start_script_has_written_is_compared(host: Host) -> None:
    host.use_script()
    host.join_cluster()

    def boot() -> None:
        Host.boot(host)
        host.config.write_text(f"Db: {host.folder}/orders\n")
        host.change(host.config, "Insecure: true")

    host.patch(host, "boot", boot)
    with pytest.raises(EventStoreError, match=r"cluster of one\. It was stopped again"):
        host.run()


def test_a_property_that_is_in_effect_already_is_no_pending_restart(host: Host) -> None:
    drop_in = host.folder / "system.control/es.service.d/50-TasksMax.conf"
    drop_in.parent.mkdir(parents=True)
    host.change(drop_in, "[Service]\nTasksMax=8000")
    host.patch(foreign_unit, "complete_drop_ins", lambda *_of: [drop_in])
    assert host.run("started")["restart_needed"] == []


@pytest.mark.parametrize("has_script", [True, False])
def test_a_node_that_exits_at_once_fails_the_task(host: Host, has_script: bool) -> None:
    if has_script:
        host.use_script()
    host.patch(host, "boot", lambda: None)
    with pytest.raises(EventStoreError, match="it exited") as raised:
        host.run()
    assert raised.value.has_changed


def test_a_script_that_opens_no_database_fails_the_task(host: Host) -> None:
    host.use_script()
    host.variables = {"EVENTSTORE_DB": ""}
    with pytest.raises(EventStoreError, match="ran no node"):
        host.run(timeout=0)


@pytest.mark.parametrize("version", ["24.10", "24.10.14"])
def test_a_version_of_two_numbers_means_any_release_of_the_series(host: Host, version: str) -> None:
    assert host.run(version=version)["changed"]


@pytest.mark.parametrize(
    ("version", "reason"),
    [("24.10.15", "the program is 24.10.14"), ("23.10", "the program is 24.10.14"), ("24.1", 'version: "24.10"')],
)
def test_another_version_is_refused_before_the_stop(host: Host, version: str, reason: str) -> None:
    with pytest.raises(EventStoreError, match=reason):
        host.run(version=version)
    assert host.told == []


def test_a_node_that_answers_in_another_version_fails_the_task(host: Host) -> None:
    host.patch(installed.program_version, "ask", lambda *_start: "")
    with pytest.raises(EventStoreError, match=r"answers as 24\.10\.14, and not as 24\.10\.15"):
        host.run(version="24.10.15")


def test_a_changed_configuration_is_a_pending_restart(host: Host) -> None:
    host.change(host.config, "StatsPeriodSec: 5")
    result = host.run("started")
    assert (str(host.config) in result["restart_needed"][0], result["answer"]["version"]) == (True, host.version)


@pytest.mark.parametrize(
    ("how", "only_warns"),
    [({}, False), ({"step": Step.REHEARSE}, False), ({"check": True}, True), ({"cluster": {"override": "es"}}, True)],
)
def test_the_peers_judge_the_certificate_before_a_restart(host: Host, how: dict[str, t.Any], only_warns: bool) -> None:
    host.join_cluster()
    host.patch(installed_control.peer_verdict, "check_restart", check := MagicMock(return_value=[]))
    host.run(**how)
    assert check.call_args.kwargs == {"only_warns": only_warns}


def test_tls_is_not_turned_off_on_one_member(host: Host) -> None:
    host.join_cluster()
    found = discovery.discover([1], [])
    found.answers.has_tls = True
    host.patch(discovery, "discover", lambda *_node: found)
    host.require_refusal("Insecure has changed")
    assert host.run(cluster={"override": "es"})["changed"]


def test_a_member_may_come_to_listen_on_all_addresses(host: Host) -> None:
    host.join_cluster()
    host.change(host.config, "NodeIp: 0.0.0.0")
    assert host.run(check=True)["changed"]
    host.change(host.unit, "Environment=EVENTSTORE_NODE_IP=127.0.0.9")
    host.require_refusal("would come back as")


@pytest.mark.parametrize(
    ("state", "is_in_cluster"), [("Leader", True), ("Follower", True), ("ReadOnlyReplica", True), ("Unknown", False)]
)
def test_the_controller_learns_the_place_of_the_node(host: Host, state: str, is_in_cluster: bool) -> None:
    member = SimpleNamespace(state=state, is_master=state == "Leader", is_in_sync=state in ("Leader", "Follower"))
    found = replace(discovery.discover([1], []), member=member)
    host.patch(discovery, "discover", lambda *_node: found)
    told = host.run(step=Step.DISCOVER, cluster={"name": "orders", "tls": None})
    assert (told["is_leader"], told["is_in_cluster"], told["needs_password"]) == (
        state == "Leader",
        is_in_cluster,
        False,
    )
    assert told["cluster"] == {"name": "orders", "endpoints": [], "cluster_size": None}


def test_the_node_and_not_its_script_is_the_process_to_signal(host: Host) -> None:
    provider = installed_control.InstalledProvider(systemd.Definition("es", "database"))
    host.patch(provider, "members", lambda: [1, 2, 3])
    host.patch(process_tree, "is_node", lambda pid: pid > 1)
    host.patch(procfs, "parent", {3: 2}.get)
    assert provider.pid() == 3


def test_a_stopped_node_is_not_judged_by_a_file_that_its_unit_may_write(host: Host) -> None:
    host.pid = 0
    host.change(host.config, "StatsPeriodSec: often")
    host.require_refusal("StatsPeriodSec", "started")
    host.change(host.unit, f"ExecStartPre=/bin/cp /template {host.config}")
    assert host.run("started", check=True)["changed"]


def test_the_controller_learns_of_a_restarted_node_that_has_not_joined(host: Host) -> None:
    wait = host.join_cluster()
    assert "is_alone" not in host.run()
    wait.return_value = ["its cluster has no leader yet"]
    assert (host.run()["is_alone"], "is_alone" in host.run("started")) == (True, False)


def test_a_stop_asks_the_program_if_the_node_does_not_tell_its_version(host: Host) -> None:
    host.patch(discovery, "ask_version", lambda *_node: "")
    assert host.run("stopped", step=Step.DISCOVER)["version"] == "24.10.14"


@pytest.mark.parametrize(("hold", "is_refused"), [("restore", True), ("repair", True), ("move_data", False)])
def test_an_operation_does_not_stop_a_node_that_its_unit_would_not_let_start(
    host: Host, hold: str, is_refused: bool
) -> None:
    orders = f"{host.folder}/orders"
    confined = (
        f"[Unit]\nRequiresMountsFor={orders}\n{host.unit.read_text()}ProtectSystem=strict\nReadWritePaths={orders}\n"
    )
    host.unit.write_text(systemd.MARK + confined)
    (host.unit.parent / "es.service.d").mkdir()
    drop_in = host.unit.parent / "es.service.d/ours.conf"
    host.change(drop_in, "[Service]\nEnvironment=EVENTSTORE_LOG=/var/tmp")
    given = {"kind": "database", "executable": host.command[0], "config": str(host.config), "version": host.version}
    given |= {"writable": [orders], "redefine": ["version"], "cluster": {"name": "es", "override": "es", "hold": hold}}
    given["cluster"]["is_playbooks_hold"] = True
    for check in (True, False) if is_refused else ():
        with pytest.raises(EventStoreError, match=r"sets Log to /var/tmp.*add ReadWritePaths=/var/tmp"):
            host.run("stopped", check=check, **given)
        assert host.told == []
    if is_refused:
        host.change(drop_in, "ReadWritePaths=/var/tmp")
    assert host.run("stopped", check=True, **given)["changed"]
