# SPDX-License-Identifier: GPL-3.0-or-later
"""A manager that a task only names keeps its settings, and is not stopped if it could not start again."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import foreign
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import installed, servers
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


@pytest.mark.parametrize("is_dry_run", [False, True])
@pytest.mark.parametrize("state", ["stopped", "restarted"])
def test_a_running_dependant_is_named_and_nothing_changes(host, state, is_dry_run):
    host.is_dry_run, host.dependants = is_dry_run, ["idle", "orders api"]
    host.services.update({"idle": Service("STOPPED"), "orders api": Service()})
    with pytest.raises(EventStoreError, match=r'run: orders api\b.*net.exe stop "orders api"'):
        installed.run(host, {**BY_NAME, "state": state})
    assert host.events == []
    host.services["orders api"].state = "STOPPED"
    assert installed.run(host, {**BY_NAME, "state": state})["changed"]


def test_dependants_that_cannot_be_read_cause_a_warning(host):
    host.errors["EsDependants", "es"] = 5
    assert "not known which services depend on es" in installed.run(host, BY_NAME)["warnings"][0]


@pytest.mark.parametrize("mode", ["auto", "delayed-auto", "demand"])
def test_a_failed_stop_leaves_the_start_type_as_it_was(host, mode):
    host.services["es"].mode, host.refused = mode, ["stop es"]
    with pytest.raises(EventStoreError, match="Its start type is as it was"):
        installed.run(host, BY_NAME)
    assert host.services["es"].mode == mode


def test_one_port_for_two_listeners_prevents_a_restart(host):
    host.files[NODE] = b"ClusterSize: 3\nExtTcpPort: 1112"
    host.is_dry_run = True
    installed.run(host, BY_NAME)
    (obstacle,) = host.admission.obstacles
    assert obstacle.startswith("IntTcpPort and ExtTcpPort are both 127.0.0.1:1112")
    assert obstacle.endswith(NODE)


def read_nodes(host):
    server = servers.Server(host, {**BY_NAME, "kind": "manager", "version": "3.4.0", "config": CONFIG})
    server.read()
    files = server.files(required=True)
    assert [node.effective.by_name for node in files.nodes.values()] == [
        node.by_name for node in server.read_nodes(files.effective)
    ]
    return files.nodes


def test_the_variables_of_the_system_override_the_file_and_the_watchdog_line_overrides_both(host):
    host.registry[foreign.MACHINE_VARIABLES] = {"EVENTSTORE_CLUSTER_SIZE": "3", "EVENTSTORE_DB": "d:\\a", "Path": "c:"}
    host.files["c:\\es\\list"] = f"# --config {NODE} --db d:\\b\n".encode()
    node = read_nodes(host)[NODE]
    assert (node.cluster_size, node.effective.value("Db")) == (3, "d:\\b")


@pytest.mark.parametrize("path", ["n.yaml", ".\\n.yaml", "..\\es\\n.yaml"])
def test_relative_paths_are_found_next_to_the_program(host, path):
    host.files.update({CONFIG: b"WatchdogConfig: list", "c:\\es\\list": f"# --config {path}\n".encode()})
    assert list(read_nodes(host)) == [NODE]
    assert installed.run(host, BY_NAME)["changed"]


@pytest.mark.parametrize("name", ["missing.yaml", "n.yaml"])
def test_a_relative_path_with_no_file_or_with_two_is_refused_with_its_line(host, name):
    host.add({"c:\\es\\list": f"# --config {name}\n".encode(), "c:\\Windows\\System32\\n.yaml": b"ClusterSize: 3"})
    with pytest.raises(EventStoreError, match=rf"list, line 1.*{name} is a relative path"):
        installed.run(host, BY_NAME)
    assert host.events == []
