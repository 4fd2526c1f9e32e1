# SPDX-License-Identifier: GPL-3.0-or-later
"""What has changed under a running server, so that it would not start again."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import restarts
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import discovery, next_start
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.server_start import Start

MODERN = "Insecure: true\n"


class Host:
    """A running node, its file and its unit. ``options``: those that it lists; ``home``: of its account."""

    def __init__(self, root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.config, self.home, self.logs = root / "database.yaml", root / "home", root / "logs"
        self.version, self.started, self.options = "26.0.3", 0.0, {"ofapatchrelease": ""}
        self.writable = [str(self.logs)]
        self.home.mkdir()
        self.logs.mkdir()
        self.config.write_text(MODERN)
        command, patch = ["/none/node", "--config", str(self.config)], monkeypatch.setattr
        patch(next_start.process_tree, "find_with_config", lambda _paths: [7])
        patch(procfs, "is_visible", lambda _pid: True)
        patch(procfs, "started_at", lambda _pid: self.started)
        patch(next_start.server_start, "read_process", lambda _pid: Start(command))
        patch(
            discovery, "ask_node", lambda *_: discovery.Answers(Endpoint("::1", 1), False, self.version, self.options)
        )
        patch(next_start.pwd, "getpwnam", lambda _name: SimpleNamespace(pw_dir=str(self.home), pw_uid=os.geteuid()))
        patch(systemd, "read_installed_command", lambda _name: command)
        patch(systemd, "read_installed_account", lambda _name: ("es", "es"))
        patch(systemd, "read_installed_writable", lambda _name: self.writable)
        patch(restarts.unit_start, "read_unit", lambda *_, **__: Start(command, directives=self._list_directives()))
        patch(next_start.accounts, "may_be_service_home", lambda _path: True)

    def _list_directives(self) -> dict[str, list[str]]:
        return {"ReadWritePaths": self.writable}

    @property
    def record(self) -> t.Any:
        node = {"is_ours": True, "running": True, "version": self.version, "config": str(self.config), "service": "es"}
        return {"managers": [], "nodes": [{**node, "db": str(self.config.with_name("db"))}]}

    def list_faults(self) -> str:
        return " ".join(f"{fault.text} {fault.hint}" for fault in restarts.find_start_faults(self.record))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


@pytest.mark.parametrize(
    ("version", "text", "said"),
    [
        ("26.0.3", f"{MODERN}StatsPeriodSecs: 60", "did you mean StatsPeriodSec?"),
        ("26.0.3", f"{MODERN}StatsPeriodSec: often", "often"),
        ("26.0.3", f"{MODERN}StatsPeriodSec: 60", ""),
        ("26.0.3", f"{MODERN}OfAPatchRelease: 1", ""),
        ("26.0.3", f"{MODERN}StatsPeriodSecs: 60\nAllowUnknownOptions: true", ""),
        ("26.0.3", f"{MODERN}Licensing:\n  LicenseKey: x", ""),
        ("5.0.11", "OfAPatchRelease: 1", "not an option"),
        ("5.0.11", "StatsPeriodSec: 60", ""),
    ],
)
def test_an_edit_that_the_server_would_refuse(host: Host, version: str, text: str, said: str) -> None:
    host.version = version
    host.config.write_text(f"{text}\n")
    os.utime(host.config, (0, 0))  # as cp -p leaves it
    faults = host.list_faults()
    assert (said in faults and "eventstore.cluster.site" in faults) if said else faults == ""


def test_nothing_speaks_against_a_name_if_the_node_lists_no_options(host: Host) -> None:
    host.options = {}
    host.config.write_text(f"{MODERN}StatsPeriodSecs: 60\n")
    assert host.list_faults() == ""


def test_a_file_with_which_the_server_has_started_is_not_judged(host: Host) -> None:
    host.config.write_text("OfAPatchRelease: 1\n")
    host.started = host.config.stat().st_ctime + 1
    assert next_start.check_config(option_set("database", "5.0.11"), str(host.config)) is None


@pytest.mark.parametrize("has_unit", [True, False])
def test_first_passwords_prevent_a_start_with_ldap_only_if_a_unit_still_has_them(
    host: Host, monkeypatch: pytest.MonkeyPatch, has_unit: bool
) -> None:
    start = Start(["/none/node", "--config", str(host.config)], {"EVENTSTORE_DEFAULT_OPS_PASSWORD": "first"})
    monkeypatch.setattr(next_start.server_start, "read_process", lambda _pid: start)
    monkeypatch.setattr(restarts.unit_start, "read_unit", lambda *_, **__: start)
    monkeypatch.setattr(systemd, "read_installed_command", lambda _name: start.command if has_unit else [])
    host.config.write_text("AuthenticationType: ldaps\n")
    assert ("is set while AuthenticationType is ldaps" in host.list_faults()) is has_unit


def test_a_deleted_file(host: Host) -> None:
    host.config.unlink()
    assert "is missing" in host.list_faults()


def test_a_deleted_directory(host: Host) -> None:
    host.writable.append(host.record["nodes"][0]["db"])
    assert host.list_faults() == ""  # lost data have their own problem
    host.logs.rmdir()
    assert f"a directory of its unit is missing: {host.logs}" in host.list_faults()


@pytest.mark.parametrize(
    ("version", "is_in_unit", "is_needed"),
    [("23.10.6", False, True), ("24.10.14", False, False), ("26.0.3", False, False), ("26.0.3", True, True)],
)
def test_a_deleted_home_counts_if_the_unit_or_the_version_needs_it(
    host: Host, version: str, is_in_unit: bool, is_needed: bool
) -> None:
    host.version = version
    host.writable += [str(host.home)] * is_in_unit
    assert (host.list_faults(), restarts.find_home_to_restore(host.record, "es", version)) == ("", "")
    host.home.rmdir()
    assert (str(host.home) in host.list_faults()) is is_needed
    assert restarts.find_home_to_restore(host.record, "es", version) == (str(host.home) if is_needed else "")
