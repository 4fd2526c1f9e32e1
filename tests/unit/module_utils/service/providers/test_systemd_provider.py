# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files of a unit are written and removed, and what systemd is told. No program runs."""

from __future__ import annotations

import os
import shutil
import typing as t
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.server_traits import traits
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts, procfs, programs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import (
    exit_reasons,
    systemd,
    unit_files,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.unit_files import SystemdProvider
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome

NODE = Definition("es", "database", ("/opt/100%/node", "$a b"))
DROP_IN, FOREIGN = "es.service.d/es_service.conf", "[Service]\nExecStart=/bin/theirs\n"


class Systemd:
    """Stands in for systemctl and journalctl. ``told``: the commands that change something."""

    def __init__(self, units: Path) -> None:
        self.units, self.unit = units, units / "es.service"
        self.state = {"ActiveState": "inactive"}
        self.told: list[str] = []
        self.failures: dict[str, tuple[int, str, str]] = {}

    def run(self, argv: t.Sequence[str], **_how: object) -> tuple[int, str, str]:
        verb = argv[1]
        if argv[0] == "journalctl":
            return 0, " ".join(argv), ""
        if verb in self.failures:
            return self.failures[verb]
        if verb == "verify":
            return 0, "", ""
        if verb == "show":
            return 0, "".join(f"{name}={value}\n" for name, value in self.state.items() if name in argv[2]), ""
        assert verb == "daemon-reload" or argv[-1] == "es.service"
        self.told.append(verb)
        return 0, "", ""

    def install(
        self, present: bool | None = True, enabled: bool | None = None, check: bool = False, **changes: t.Any
    ) -> ServiceOutcome:
        result, self.told = ServiceOutcome(), []
        SystemdProvider(replace(NODE, **changes)).install(result, present=present, enabled=enabled, is_dry_run=check)
        return result

    def list_files(self) -> set[str]:
        return {str(path.relative_to(self.units)) for path in self.units.rglob("*")}


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Systemd:
    made = Systemd(tmp_path)
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    monkeypatch.setattr(systemd, "BOOTED", tmp_path)
    monkeypatch.setattr(unit_files, "TMPFILES", tmp_path)
    monkeypatch.setattr(programs, "run", made.run)
    monkeypatch.setattr(atomic, "sync_tree", lambda _path: made.told.append("sync"))
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", lambda: [7, 8, 9])
    monkeypatch.setattr(procfs, "unit", {7: "es.service", 8: "es2.service", 9: ""}.get)
    return made


@pytest.mark.parametrize(("state", "reset"), [("inactive", []), ("failed", ["reset-failed"])])
def test_a_unit_is_installed_once_and_removed_without_a_trace(host: Systemd, state: str, reset: list[str]) -> None:
    host.state["ActiveState"] = state
    assert host.install(enabled=True, check=True).changed
    assert (host.list_files(), host.told) == (set(), [])
    assert "Restart=always" in host.install(enabled=True).after
    assert (host.list_files(), host.told) == ({"es.service"}, ["daemon-reload", "enable", "sync"])
    host.state |= {"UnitFileState": "enabled", "FragmentPath": str(host.unit)}
    assert SystemdProvider(NODE).unit == str(host.unit)
    for present, enabled in ((True, True), (None, None)):
        assert (host.install(present, enabled).changed, host.told) == (False, [])
    host.install(False, enabled=True)
    assert (host.list_files(), host.told) == (set(), ["disable", "daemon-reload", *reset, "sync"])


@pytest.mark.parametrize("is_in_etc", [True, False])
def test_the_unit_of_a_package_or_an_operator_is_never_overwritten_or_removed(host: Systemd, is_in_etc: bool) -> None:
    if is_in_etc:
        host.unit.write_text(FOREIGN)
    host.state["FragmentPath"] = str(host.unit) if is_in_etc else "/lib/systemd/system/es.service"
    before = host.list_files()
    host.install()
    assert host.list_files() - before == {"es.service.d", DROP_IN}
    assert SystemdProvider(NODE).unit == str(host.units / DROP_IN)
    assert systemd.read_installed_command("es") == list(NODE.argv)
    host.install(False)
    assert host.list_files() == before
    assert not is_in_etc or host.unit.read_text() == FOREIGN


def test_the_drop_ins_of_an_operator_stay(host: Systemd) -> None:
    (host.units / "es.service.d").mkdir()
    host.install()
    (host.units / "es.service.d/own.conf").touch()
    host.install(False)
    assert host.list_files() == {"es.service.d", "es.service.d/own.conf"}


@pytest.mark.parametrize(
    ("state", "enabled", "told"),
    [
        ("enabled", False, ["disable", "sync"]),
        ("enabled-runtime", True, ["enable", "sync"]),
        ("static", True, []),
        ("static", False, []),
    ],
)
def test_the_start_at_boot_changes_only_where_it_can(host: Systemd, state: str, enabled: bool, told: list[str]) -> None:
    host.state["UnitFileState"] = state
    assert (host.install(None, enabled).changed, host.told) == (bool(told), told)
    host.install(True, enabled)
    assert sorted(host.told) == sorted({*told, "daemon-reload", "sync"})


def test_the_reload_of_a_killed_run_is_made_up_for(host: Systemd) -> None:
    host.state["NeedDaemonReload"] = "yes"
    for check, told in ((False, ["daemon-reload", "sync"]), (True, []), (False, ["daemon-reload"])):
        host.install(check=check)
        assert host.told == told


def test_the_values_of_variables_stay_secret(host: Systemd) -> None:
    assert "\nA\nB\n" in host.install(environment={"A": "1", "B": "2"}).after
    result = host.install(environment={"A": "1", "B": "3"})
    assert (result.before.splitlines()[2:], result.after.splitlines()[2:]) == (["A", "B"], ["A", "B (new value)"])
    assert (host.units / "es.env").stat().st_mode & 0o777 == 0o600


def test_a_diff_shows_the_value_of_an_option_that_is_no_secret(host: Systemd) -> None:
    secrets = {"EVENTSTORE_CERTIFICATE_PASSWORD": "hush", "EVENTSTORE_CLUSTER_DNS": "https://me:hush@example.org"}
    shown = host.install(environment={"EVENTSTORE_STATS_PERIOD_SEC": "60", **secrets}).after
    assert ('EVENTSTORE_STATS_PERIOD_SEC="60"' in shown, "hush" in shown) == (True, False)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("KURRENTDB_LICENSING__LICENSE_KEY", "hush"),
        ("KURRENTDB_LICENSE", "hush"),
        ("DOTNET_Kestrel__Certificates__Default__Password", "hush"),
        ("DOTNET_FEED_TOKEN", "hush"),
        ("EVENTSTORE_STORE", "Server=db;Password=hush"),
    ],
)
def test_a_diff_shows_neither_the_former_nor_the_new_secret(host: Systemd, name: str, value: str) -> None:
    host.install(environment={name: value, "TZ": "UTC"})
    result = host.install(environment={name: value.replace("hush", "hush2"), "TZ": "UTC"})
    assert "hush" not in result.before + result.after
    assert f"\n{name} (new value)\n" in result.after
    assert 'TZ="UTC"' in result.after


@pytest.mark.parametrize(("line", "restarts"), [("OOMPolicy=stop\n", False), ("User=other\n", True)])
def test_only_a_directive_of_the_process_requires_a_restart(
    host: Systemd, monkeypatch: pytest.MonkeyPatch, line: str, restarts: bool
) -> None:
    monkeypatch.setattr(procfs, "started_at", {7: 200.0}.get)
    host.unit.write_text(unit_files.unit(NODE, None) + line)
    os.utime(host.unit, (100, 100))
    assert len(SystemdProvider(NODE).reasons(7)) == restarts
    host.install()
    assert (len(SystemdProvider(NODE).reasons(7)), SystemdProvider(NODE).reasons(8)) == (restarts, [])


def test_only_units_with_our_first_line_are_ours(host: Systemd) -> None:
    host.install()
    (host.units / "es2.service").write_text(FOREIGN)
    (host.units / "cut.service").write_text(systemd.MARK)
    assert systemd.list_installed_services() == ["es"]
    assert [systemd.find_installed_service(pid) for pid in (7, 8, 9)] == ["es", "", ""]
    assert SystemdProvider(NODE).members() == [7]


def test_systemd_restarts_only_a_main_process_and_only_if_it_runs(
    host: Systemd, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.state["MainPID"] = "7"
    assert [systemd.unit_of(pid) for pid in (7, 8, 9)] == ["es.service", "", ""]
    assert (systemd.runs("auto"), systemd.runs("process")) == (True, False)
    host.failures["show"] = (1, "", "no bus")
    assert systemd.unit_of(8) == "es2.service"
    monkeypatch.setattr(systemd, "BOOTED", host.units / "absent")
    assert (systemd.unit_of(7), systemd.runs("auto"), systemd.runs("systemd")) == ("", False, True)


@pytest.mark.parametrize(("version", "first"), [("5.0.11", []), ("24.10.4", ["reset-failed"])])
def test_a_start_and_a_stop(host: Systemd, version: str, first: list[str]) -> None:
    provider = SystemdProvider(replace(NODE, run_dir=host.units / "run", traits=traits(version)))
    assert (provider.pid(), provider.is_active(), "--lines" in provider.output()) == (None, False, True)
    provider.start()
    assert (host.list_files(), "--since" in provider.output()) == ({"run"}, True)
    provider.stop()
    host.state |= {"ActiveState": "deactivating", "MainPID": "7"}
    assert (provider.is_active(), provider.pid(), host.told) == (True, 7, ["daemon-reload", *first, "start", "stop"])


def test_a_masked_unit_and_a_failed_stop_are_reported(host: Systemd) -> None:
    assert not SystemdProvider(NODE).obstacles(is_dry_run=False)
    host.state["LoadState"] = "masked"
    assert SystemdProvider(NODE).obstacles(is_dry_run=False)
    for failure in ((1, "denied", ""), (1, "", "denied")):
        host.failures["stop"] = failure
        with pytest.raises(ServiceError, match="code 1: denied"):
            SystemdProvider(NODE).stop()


@pytest.mark.parametrize(
    ("pid", "status", "end"),
    [
        ("7", "143", "--unit=es.service"),
        ("8", "0", "UNIT=es.service"),
        ("0", "0", "--unit=es.service"),
        ("0", "143", exit_reasons.EARLY_SIGTERM_LINE),
    ],
)
def test_the_output_is_that_of_the_process_that_has_exited(
    host: Systemd, monkeypatch: pytest.MonkeyPatch, pid: str, status: str, end: str
) -> None:
    monkeypatch.setattr(procfs, "start_time", {7: 1}.get)
    host.state |= {"MainPID": pid, "ExecMainStatus": status}
    assert SystemdProvider(NODE).output().endswith(end)


def test_a_unit_has_only_the_directives_that_its_service_needs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(accounts, "open_home", lambda _user: "/home/es")
    manager = replace(NODE, kind="manager", traits=traits("24.10.4"), run_dir=Path("/srv"))
    assert "ExecReload" not in unit_files.unit(manager, None)
    assert "ExecStartPre" not in unit_files.unit(NODE, None)
    assert "/home/es" not in unit_files.unit(replace(NODE, writable=("/db",), traits=traits("20.10.6")), None)


def test_a_file_that_was_emptied_may_have_affected_the_process(host: Systemd, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(procfs, "started_at", lambda _pid: None)
    host.install()
    (host.units / "es.env").touch()
    assert len(SystemdProvider(NODE).reasons(7)) == 1


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="systemd is not installed")
@pytest.mark.parametrize(
    ("lines", "fault"),
    [("ExecStart=/bin/true --password=hush", "more than one ExecStart"), ("ExecReload=/absent\nTypo=1", "")],
)
def test_the_real_systemd_judges_the_planned_files(lines: str, fault: str) -> None:
    unit = systemd.UNITS / "es-made-up.service"
    planned = {unit: "[Service]\nExecStart=/bin/true\n", Path(f"{unit}.d/a.conf"): f"[Service]\n{lines}\n"}
    said = "".join(systemd.verify(unit.name, planned))
    assert (bool(said), fault in said, "hush" in said) == (bool(fault), True, False)


def test_an_invalid_unit_is_never_loaded_under_a_running_node(host: Systemd) -> None:
    host.install()
    text = host.unit.read_text()
    host.state |= {"MainPID": "7", "NeedDaemonReload": "yes"}
    host.failures["verify"] = (1, "", "Unit es.service has a bad unit file setting.\n")
    assert "bad unit file setting" in SystemdProvider(NODE).obstacles(is_dry_run=True)[0]
    assert "was not loaded again" in host.install().warnings[0]
    for change in ({"user": "other"}, {"enabled": True}):
        assert host.told == []
        with pytest.raises(ServiceError, match="bad unit file setting"):
            host.install(**change)
    assert (host.told, host.unit.read_text()) == ([], text)


def test_an_init_script_whose_node_has_crashed_is_run_again(host: Systemd, monkeypatch: pytest.MonkeyPatch) -> None:
    host.state |= {"ActiveState": "active", "SubState": "exited"}
    for pids, verb in (([7], "start"), ([], "restart")):
        monkeypatch.setattr(procfs, "all_pids", pids.copy)
        SystemdProvider(replace(NODE, run_dir=host.units / "run")).start()
        assert host.told[-1] == verb


def test_the_run_directory_that_a_managers_unit_names_exists_before_the_next_boot(host: Systemd) -> None:
    manager = {"kind": "manager", "run_dir": host.units / "run"}
    for _is_the_unit_there in (False, True):
        assert host.install(check=True, **manager).changed
        assert not (host.units / "run/es").exists()
        assert host.install(**manager).changed
        host.state["FragmentPath"] = str(host.unit)
        assert not host.install(**manager).changed
        (host.units / "run/es").rmdir()


MANAGER: t.Any = {"kind": "manager", "user": "es", "group": "staff", "writable": ("/data",)}


@pytest.mark.parametrize(
    ("version", "needs_rule"), [("systemd 219", True), ("234", True), ("235", False), ("252.39-1", False), ("", False)]
)
def test_a_manager_has_its_directory_after_a_boot(host: Systemd, version: str, needs_rule: bool) -> None:
    host.state["Version"], rule = version, unit_files.TMPFILES / "es.conf"
    host.install(check=True, **MANAGER)
    assert not rule.exists()
    host.install(**MANAGER)
    assert rule.exists() == needs_rule
    assert not needs_rule or rule.read_text().endswith("\nd /run/eventstore/es 0750 es staff\n")
    assert not host.install(**MANAGER).changed
    host.install(False)
    assert not rule.exists()


TEMPORARY = ["/tmp", "/var/tmp"]  # noqa: S108 -- only their names


@pytest.mark.parametrize(
    ("version", "more"), [(231, []), (232, [*TEMPORARY, "/run/eventstore/es"]), (237, TEMPORARY), (238, [])]
)
def test_a_manager_and_its_nodes_can_write_their_temporary_files(host: Systemd, version: int, more: list[str]) -> None:
    host.state["Version"] = str(version)
    host.install(**MANAGER)
    assert systemd.read_installed_writable("es") == ["/data", *more]
