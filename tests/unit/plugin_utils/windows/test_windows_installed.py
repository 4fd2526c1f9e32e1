# SPDX-License-Identifier: GPL-3.0-or-later
"""A manager that a task only names keeps its settings, and is not stopped if it could not start again."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import installed
from tests.unit.plugin_utils.windows.with_services import TASK, Service, ServiceHost

PROGRAM, CONFIG, NODE = (f"c:\\es\\{name}" for name in ("EventStore.WindowsManager.exe", "m.yaml", "n.yaml"))
BY_NAME = {**TASK, **dict.fromkeys(("kind", "version", "executable", "config")), "state": "restarted"}


@pytest.fixture
def host(monkeypatch):
    made = ServiceHost(monkeypatch)
    made.services["es"] = Service(line=f'"{PROGRAM}" -ManagerConfig "{CONFIG}" -x', account="LocalSystem")
    made.files.update({PROGRAM: b"", CONFIG: b"WatchdogConfig: c:\\es\\list", NODE: b"ClusterSize: 1"})
    made.files["c:\\es\\list"] = f"# --config {NODE}\n".encode()
    return made


@pytest.mark.parametrize("mode", ["auto", "delayed-auto", "demand"])
def test_a_restart_keeps_the_command_line_the_account_and_the_start_mode(host, mode):
    host.services["es"].mode = mode
    before = dataclasses.replace(host.services["es"])
    assert installed.run(host, BY_NAME)["changed"]
    assert {"stop es", "start es"} <= set(host.events)
    assert host.services["es"] == before
    assert not installed.run(host, {**BY_NAME, "state": "started"})["changed"]


def test_only_an_existing_manager_is_accepted(host):
    assert installed.accepts(host, BY_NAME)
    host.services["es"] = Service()
    assert not installed.accepts(host, BY_NAME)
    with pytest.raises(EventStoreError, match="no such service"):
        installed.accepts(host, {**BY_NAME, "name": "other"})


def test_a_command_line_without_the_file_needs_the_option(host):
    host.services["es"].line = PROGRAM
    with pytest.raises(EventStoreError, match="Add the option config"):
        installed.run(host, BY_NAME)
    assert host.events == []
    assert installed.run(host, {**BY_NAME, "config": CONFIG})["changed"]
    assert host.services["es"].line == PROGRAM


def test_a_mistake_in_the_file_of_a_node_prevents_a_restart_but_no_stop(host):
    host.files[NODE] = b"ClusterSise: 1"
    with pytest.raises(EventStoreError, match="ClusterSise"):
        installed.run(host, BY_NAME)
    assert host.events == []
    assert installed.run(host, {**BY_NAME, "state": "stopped"})["status"] == "STOPPED"
