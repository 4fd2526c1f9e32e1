# SPDX-License-Identifier: GPL-3.0-or-later
"""A task changes only the parts of an installed service that ``redefine`` names, whatever its other arguments are."""

from __future__ import annotations

import json
import os
import re
import time
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs, programs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.service import task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import control
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from tests.doubles.service_tasks import make_task
from tests.unit.module_utils.service.providers.test_systemd_provider import Systemd

Arguments = dict[str, t.Any]
NEWER = {"version": "26.0.4", "executable": "/opt/26.0.4/KurrentDB"}
PENDING: list[Arguments] = [
    NEWER,
    {"executable": "/srv/24.10.14/eventstored"},
    {"config": "/etc/other.yaml"},
    {"arguments": ["--stats-period-sec", "7"]},
    {"user": "orders"},
    {"group": None},
    {"environment": {"DOTNET_gcServer": "0"}},
    {"environment": {}},
    {"writable": ["/data", "/more"]},
    {"run_dir": "/run/other"},
    {"timeout": 5},
]


class Host:
    """Runs tasks with real unit files. Of a start, only the installation is done."""

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.units, self.config, self.run_dir = directory / "units", directory / "a.yaml", directory
        self.units.mkdir()
        self.config.write_text("Db: /data\nInsecure: true\n")
        self.systemd, self.hidden, self.warnings = Systemd(self.units), [], []
        monkeypatch.setattr(systemd, "UNITS", self.units)
        monkeypatch.setattr(programs, "run", self._run_program)
        monkeypatch.setattr(atomic, "sync_tree", lambda _path: None)
        monkeypatch.setattr(procfs, "all_pids", list)
        monkeypatch.setattr(task.signal, "signal", lambda *_given: None)
        monkeypatch.setattr(control.Control, "bring_to", lambda service, _state, result: self._install(service, result))

    def _run_program(self, argv: t.Sequence[str], **how: object) -> tuple[int, str, str]:
        """A server has the version in its path, or else that of the usual task."""
        if argv[1] != "--version":
            return self.systemd.run(argv, **how)
        found = re.search(r"/(\d+\.\d+\.\d+)/", argv[0])
        return 0, f"EventStoreDB version {found[1] if found else '24.10.14'}.0", ""

    def _install(self, service: control.Control, result: ServiceOutcome) -> ServiceOutcome:
        self.running = service.running
        service.prepare(result, present=True)
        service.install(result, present=True, enabled=None)
        return result

    def run(self, *, check: bool = False, written: t.Sequence[str] = (), **arguments: object) -> Arguments:
        params = {name: option.get("default") for name, option in task.ARGUMENTS.items()}
        params |= {"name": "es", "kind": "database", "provider": "systemd", "version": "24.10.14"}
        params |= {"executable": "/opt/24.10.14/eventstored", "config": str(self.config), "writable": ["/data"]}
        params |= {"user": "daemon", "group": "daemon", "environment": {"DOTNET_gcServer": '"1" $a'}, **arguments}
        warn, hide = self.warnings.append, self.hidden.extend
        return task.run(
            SimpleNamespace(
                params=make_task(params), check_mode=check, _diff=False, warn=warn, hide=hide, written=written
            )
        )

    def read_units(self) -> dict[str, str]:
        return {path.name: path.read_text() for path in self.units.rglob("*") if path.is_file()}


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


@pytest.mark.parametrize("state", ["started", "restarted", "reloaded"])
@pytest.mark.parametrize("pending", PENDING, ids=str)
def test_no_pending_change_reaches_the_unit(host: Host, state: str, pending: Arguments) -> None:
    host.run(redefine=[])
    before, installed = host.read_units(), host.running.definition
    assert before.keys() == {"es.service", "es.env"}
    assert not host.run(state=state, redefine=[], **pending)["changed"]
    assert host.read_units() == before
    used = host.running.definition
    assert (used.argv, used.user, used.environment) == (installed.argv, installed.user, installed.environment)
    assert host.running.options.version == "24.10.14"


@pytest.mark.parametrize(
    ("part", "wanted"),
    [
        ("environment", {"environment": {"DOTNET_gcServer": "0"}}),
        ("environment", {"environment": {}}),
        ("directories", {"writable": ["/data", "/more"]}),
    ],
)
def test_only_the_named_part_changes(host: Host, part: str, wanted: Arguments) -> None:
    host.run(**wanted)
    deployed = host.read_units()
    host.run(redefine=["all"])
    pending = {**NEWER, "user": "orders", "environment": {"A": "1"}, "writable": ["/"], **wanted}
    assert host.run(redefine=[part], **pending)["changed"]
    assert host.read_units() == deployed
    assert not host.run(redefine=[part], timeout=5, **pending)["changed"]


def test_the_library_path_of_an_old_node_is_no_new_variable(host: Host) -> None:
    host.config.write_text("Db: /data\n")
    host.run(version="5.0.8", executable="/opt/5.0.8/eventstored")
    assert not host.run(redefine=["environment"], version="5.0.11", executable="/opt/5.0.11/eventstored")["changed"]


def test_a_restore_may_change_the_version_and_never_the_account(host: Host) -> None:
    host.run()
    assert not host.run(redefine=["version"], user="orders", executable="/srv/24.10.14/eventstored")["changed"]
    host.run(redefine=["version"], user="orders", **NEWER)
    unit = systemd.read_installed("es")
    assert (unit.command[0], unit.user) == (NEWER["executable"], "daemon")


def test_a_unit_follows_a_configuration_that_an_interrupted_run_has_written(host: Host) -> None:
    host.run()
    host.config.write_text("Db: /new\nInsecure: true\n")
    host.run(redefine=[], writable=["/new"], user="orders")
    unit = systemd.read_installed("es")
    assert (unit.writable, unit.user) == (["/new"], "daemon")


def test_the_secrets_of_the_installed_unit_are_hidden(host: Host) -> None:
    host.run(environment={"EVENTSTORE_CERTIFICATE_PASSWORD": "only-on-the-host"})
    host.run(redefine=[])
    assert "only-on-the-host" in host.hidden


@pytest.mark.parametrize(
    ("parts", "pending", "program"),
    [
        ([], NEWER, "/opt/24.10.14/eventstored"),
        (["environment"], NEWER, "/opt/24.10.14/eventstored"),
        (["version"], NEWER, NEWER["executable"]),
        ([], {"executable": "/srv/24.10.14/eventstored"}, "/opt/24.10.14/eventstored"),
        (["environment"], {"executable": "/srv/24.10.14/eventstored"}, "/srv/24.10.14/eventstored"),
    ],
)
def test_a_plain_process_keeps_its_command(host: Host, parts: list[str], pending: Arguments, program: str) -> None:
    argv = ["/opt/24.10.14/eventstored", "--config", str(host.config)]
    record = {"pid": os.getpid(), "start_time": 0, "boot_id": "an earlier one", "argv": argv}
    (host.run_dir / "es.pid").write_text(json.dumps(record))
    host.run(provider="process", run_dir=str(host.run_dir), redefine=parts, **pending)
    assert host.running.definition.program == program


@pytest.mark.parametrize(("old", "new"), [({}, {"A": "1"}), ({"A": "1"}, {})])
def test_a_restart_finishes_an_interrupted_change_of_variables(host: Host, old: Arguments, new: Arguments) -> None:
    host.run(redefine=["all"], environment=old)
    unit = host.read_units()["es.service"]
    host.run(redefine=["environment"], environment=new)
    finished = host.read_units()
    (host.units / "es.service").write_text(unit)  # the file of the variables is written first
    host.run(redefine=["environment"], environment=new)
    assert host.read_units() == finished


def add_drop_in(host: Host, *lines: str) -> None:
    (host.units / "es.service.d").mkdir()
    (host.units / "es.service.d/override.conf").write_text("\n".join(["[Service]", *lines]))


@pytest.mark.parametrize("way", ["variable", "argument"])
def test_a_mistake_in_a_drop_in_prevents_only_what_leads_to_a_start(host: Host, way: str) -> None:
    host.run(redefine=[])
    command = f"ExecStart=\nExecStart=/opt/24.10.14/eventstored --config {host.config} --stats-period-sek=7"
    add_drop_in(host, command if way == "argument" else "Environment=EVENTSTORE_STATS_PERIOD_SEK=7")
    for arguments in (
        {},
        {"state": "restarted"},
        {"state": "stopped", "cluster": {"hold": "restore", "is_playbooks_hold": True}},
    ):
        with pytest.raises(ConfigError, match=r"(?i)period.sek"):
            host.run(redefine=["environment"], **arguments)
        host.systemd.state["MainPID"] = "7"
    for state in ("started", "stopped"):
        host.run(redefine=[], state=state)
        assert "would not start again" in host.warnings.pop()
        assert host.running.effective.value("Db") == "/data"


@pytest.mark.parametrize(("has", "is_pending"), [({"EVENTSTORE_STATS_PERIOD_SEC": "77"}, False), ({}, True)])
def test_a_variable_of_a_drop_in_needs_one_restart(
    host: Host, monkeypatch: pytest.MonkeyPatch, has: dict[str, str], is_pending: bool
) -> None:
    host.run(environment={})
    add_drop_in(host, "Environment=EVENTSTORE_STATS_PERIOD_SEC=77")
    host.run(redefine=[])
    monkeypatch.setattr(procfs, "environment", lambda _pid: {"PATH": "/bin", **has})
    assert bool(host.running.find_restart_reasons(2**22 + 1)) is is_pending


def test_a_restart_says_that_it_keeps_the_version(host: Host) -> None:
    host.run(redefine=[])
    host.run(redefine=[], state="restarted")
    assert host.warnings == []
    host.run(redefine=[], state="restarted", version="24.10.15", executable="/opt/24.10.15/eventstored")
    assert "es keeps version 24.10.14" in host.warnings[0]


def test_a_new_limit_and_a_removed_command_are_pending_restarts(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    host.run()
    pid, started, command = 2**22 + 1, time.time() + 100, host.running.start.command
    monkeypatch.setattr(procfs, "started_at", lambda _pid: started)
    monkeypatch.setattr(procfs, "command_line", lambda _pid: [*command, "--of-a-former-drop-in"])
    assert host.running.find_restart_reasons(pid) == ["its unit gives it other arguments"]
    add_drop_in(host, "LimitNOFILE=9999")
    os.utime(host.units / "es.service.d/override.conf", (started + 1,) * 2)
    host.run(redefine=[])
    assert "override.conf was written" in host.running.find_restart_reasons(pid)[0]


OLD_NAME, NEW_NAME = "EVENTSTORE_DEFAULT_ADMIN_PASSWORD", "KURRENTDB_DEFAULT_ADMIN_PASSWORD"
GENERATED: Arguments = {"environment": {NEW_NAME: "first"}, "generated_variables": [NEW_NAME]}


@pytest.fixture
def secure(host: Host) -> Host:
    """An insecure node would refuse the first passwords."""
    host.config.write_text("Db: /data\nDev: true\n")
    return host


@pytest.mark.parametrize("redefine", [["all"], ["environment"], ["version"], []], ids=str)
def test_a_generated_variable_keeps_its_old_prefix(secure: Host, redefine: list[str]) -> None:
    secure.run(redefine=["all"], environment={OLD_NAME: "first"}, **NEWER)
    before = secure.read_units()
    assert not secure.run(redefine=redefine, **GENERATED, **NEWER)["changed"]
    assert (secure.read_units(), secure.running.definition.environment) == (before, {OLD_NAME: "first"})


@pytest.mark.parametrize(("redefine", "name"), [("all", NEW_NAME), ("version", NEW_NAME), ("environment", OLD_NAME)])
def test_a_generated_variable_gets_the_new_prefix_with_the_new_version(secure: Host, redefine: str, name: str) -> None:
    secure.run(redefine=["all"], environment={OLD_NAME: "first"})
    secure.run(redefine=[redefine], **GENERATED, **NEWER)
    assert systemd.read_installed_environment("es") == {name: "first"}


def test_the_operator_can_rename_a_variable(secure: Host) -> None:
    secure.run(redefine=["all"], environment={OLD_NAME: "first"}, **NEWER)
    secure.run(redefine=["all"], environment={NEW_NAME: "first"}, **NEWER)
    assert systemd.read_installed_environment("es") == {NEW_NAME: "first"}


@pytest.mark.parametrize(
    ("version", "is_running", "name"),
    [("26.0.4", True, OLD_NAME), ("26.0.4", False, NEW_NAME), ("24.10.14", True, NEW_NAME)],
)
def test_a_plain_process_keeps_the_old_prefix_while_it_runs_that_version(
    secure: Host, monkeypatch: pytest.MonkeyPatch, version: str, is_running: bool, name: str
) -> None:
    argv = [f"/opt/{version}/KurrentDB", "--config", str(secure.config)]
    boot = procfs.boot_id() if is_running else "an earlier one"
    record = {"pid": os.getpid(), "start_time": procfs.start_time(os.getpid()), "boot_id": boot, "argv": argv}
    (secure.run_dir / "es.pid").write_text(json.dumps(record))
    monkeypatch.setattr(procfs, "environment", lambda _pid: {OLD_NAME: "first"})
    secure.run(provider="process", run_dir=str(secure.run_dir), redefine=["all"], **GENERATED, **NEWER)
    assert secure.running.definition.environment == {name: "first"}
