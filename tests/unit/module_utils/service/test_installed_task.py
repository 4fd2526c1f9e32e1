# SPDX-License-Identifier: GPL-3.0-or-later
"""What a task without ``executable`` makes of a unit and of the answers of its node. No process runs."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service import installed_task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.request import ServiceOptions
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import discovery, server_start
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import StartReason
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import installed


class Host:
    """A host whose node runs, but does not tell its options. Its program is a script that prints the version."""

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.program, self.config = directory / "eventstored", directory / "node.conf"
        self.start = server_start.Start([str(self.program), "--config", str(self.config)], directory=str(directory))
        self.hidden: list[str] = []
        self._patch = monkeypatch.setattr
        self.config.write_text("")
        monkeypatch.chdir(directory)
        self._patch(installed, "find", lambda name, **_more: installed.Unit(name, None, self.start))
        self._patch(installed_task.unit_name, "refuse_wrong", lambda *_given, **_more: None)

    def make_task(self, running: str, script: str = "") -> installed_task.Task:
        self.program.write_text(f"#!/bin/sh\n{script or f'echo version {running}'}\n")
        self.program.chmod(0o755)
        answers = discovery.Answers(Endpoint("10.0.0.1", 2113), False, running)
        self._patch(
            installed, "discover", lambda *_given: discovery.DiscoveredCluster(answers, [], None, None, (), 0, 3)
        )
        output = SimpleNamespace(hide=self.hidden.extend, warn=print)
        return installed_task.Task(ServiceOptions("eventstore", state="restarted"), output)


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


def test_a_misspelt_option_is_refused_on_5_0(host: Host) -> None:
    host.config.write_text("StatsPeriodSek: 5\n")
    with pytest.raises(ConfigError, match="StatsPeriodSek"):
        host.make_task("5.0.11").make_control()


def test_the_program_tells_its_version_with_the_variables_that_its_runtime_needs(host: Host) -> None:
    host.start.environment = {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1", "EVENTSTORE_TYPO": "1"}
    script = '[ "$DOTNET_SYSTEM_GLOBALIZATION_INVARIANT$EVENTSTORE_TYPO" = 1 ] && echo EventStoreDB version 24.10.14'
    assert host.make_task("24.10.4", script).version == "24.10.14"


def test_a_password_is_not_masked_in_the_addresses_that_the_controller_sends_back(host: Host) -> None:
    host.start.environment = {"EVENTSTORE_DEFAULT_ADMIN_PASSWORD": "eventstore"}
    made = host.make_task("24.10.14")
    made.describe()
    assert host.hidden == []
    with pytest.raises(ConfigError, match="CertificateFile"):
        made.make_control()
    assert host.hidden == ["eventstore"]


@pytest.mark.parametrize(("shown", "seconds"), [("1min 30s", 90), ("10min", 600), ("500ms", 0), ("infinity", 3600)])
def test_the_node_gets_the_time_to_stop_that_its_unit_allows(shown: str, seconds: int) -> None:
    assert installed.parse_timeout(shown) == seconds


@pytest.fixture
def manager(host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Make the control of a stopped manager, whose node has the program and the file of ``host``."""
    host.config.write_text("ClusterSize: 1\n")
    (tmp_path / "list").write_text(f"# --config {host.config}\n")
    (tmp_path / "m.yaml").write_text(f"WatchdogConfig: {tmp_path}/list\nDiscoverViaDns: false\n")
    host.start.command = ["/usr/bin/python3", "/m.pyz", "--config", "m.yaml", "--node-executable", str(host.program)]
    monkeypatch.setattr(installed, "find", lambda name, **_more: installed.Unit(name, None, host.start, kind="manager"))
    provider = SimpleNamespace(pid=lambda: None, members=list, obstacles=lambda **_how: [])
    monkeypatch.setattr(installed_task.systemd, "UnitProvider", lambda _definition: provider)
    monkeypatch.setattr(query, "ask", lambda *_given: [])
    return lambda **task: installed_task.make_task(ServiceOptions("es", **task), MagicMock()).make_control()


def test_a_mistake_in_the_file_of_a_managers_node_prevents_a_restart_but_no_stop(host: Host, manager) -> None:
    host.config.write_text("StatsPeriodSek: 5\n")
    with pytest.raises(ConfigError, match="StatsPeriodSek"):
        manager(state="restarted")
    assert manager(state="stopped").running.node_commands == [[str(host.program), "--config", str(host.config)]]


def test_a_manager_is_not_restarted_without_the_program_of_its_nodes(manager) -> None:
    control = manager(state="restarted", arguments=["--node-executable", "/gone"])
    assert "the program of its nodes, /gone, is missing or not executable" in control.find_obstacles(
        StartReason.RESTART
    )


@pytest.mark.parametrize(
    ("task", "told"), [({"kind": "database"}, "runs a manager"), ({"state": "reloaded"}, "cannot reload")]
)
def test_a_task_for_a_database_node_is_refused_for_a_manager(manager, task, told) -> None:
    with pytest.raises(ServiceError, match=told):
        manager(**task)
