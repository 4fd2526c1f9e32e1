# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes the stop of a Windows service takes down, and by which cluster size its permission counts."""

from __future__ import annotations

import base64
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import servers
from tests.unit.plugin_utils.windows.with_services import FILE, NSSM, OLD, PROGRAMS, TASK, ServiceHost

NODE, MANAGER = f"{PROGRAMS[OLD]} --config=", "c:\\EventStore.WindowsManager.exe"
AS_MANAGER = {"kind": "manager", "version": "5.0.11", "config": "c:\\manager.yaml"}
STARTED = 1893456000  # 2030-01-01, as ServiceHost has it


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> ServiceHost:
    made = ServiceHost(monkeypatch)
    made.add(
        {
            "c:\\manager.yaml": b"EnableWatchdog: true\nWatchdogConfig: c:\\list",
            "c:\\list": b"# --mem-db\n# --config c:\\one\n# --config c:\\three",
            "c:\\one": b"ClusterSize: 1",
            "c:\\three": b"ClusterSize: 3",
        }
    )
    return made


def find_running(
    host: ServiceHost, line: str, children: t.Sequence[str], **params: t.Any
) -> tuple[list[int], int | None]:
    """Return the pids of the nodes and their cluster size. The service is 800, and its children follow it."""
    rows = [f"800 1 {line}", *(f"{pid} 800 {child}" for pid, child in enumerate(children, 801))]
    host.services["es"].line = line
    host.answers["EsProcesses"] = "PROCESSES:" + base64.b64encode("\0".join(rows).encode()).decode()
    server = servers.Server(host, {**TASK, **params})
    server.read()
    running = server.running(server.files(required=True))
    return sorted(running.addresses), running.cluster_size


@pytest.mark.parametrize(
    ("children", "found"),
    [
        (["conhost.exe"], ([], None)),
        ([f"{NODE}c:\\one", f"{NODE}c:\\three"], ([801, 802], 3)),
        ([f"{NODE}c:\\one", f"{NODE}c:\\unlisted"], ([801, 802], None)),
    ],
)
def test_a_single_node_does_not_hide_a_member_below_the_same_manager(
    host: ServiceHost, children: list[str], found: object
) -> None:
    host.listeners, host.times = {"10.0.0.1:30777": 800}, {"c:\\three": STARTED}
    assert find_running(host, MANAGER, children, **AS_MANAGER) == found


def test_a_manager_whose_watchdog_is_off_has_no_planned_nodes(host: ServiceHost) -> None:
    host.files["c:\\manager.yaml"] = b"EnableWatchdog: false\nWatchdogConfig: c:\\list"
    assert servers.Server(host, {**TASK, **AS_MANAGER}).files(required=True).nodes == {}


@pytest.mark.parametrize(("line", "wrapper"), [("c:\\older\\nssm.exe", NSSM), ("c:\\Renamed.exe", "c:\\renamed.exe")])
def test_nssm_counts_as_its_node_only_between_two_starts_of_it(host: ServiceHost, line: str, wrapper: str) -> None:
    host.listeners = {"10.0.0.1:80": 800}
    assert find_running(host, line, [NODE + FILE], wrapper=wrapper) == ([801], 1)
    assert find_running(host, line, [], wrapper=wrapper) == ([800], 1)


def test_a_task_without_a_file_finds_the_node_of_nssm_but_not_its_cluster_size(host: ServiceHost) -> None:
    assert find_running(host, NSSM, [NODE + FILE], wrapper=NSSM, config=None) == ([801], None)
    assert find_running(host, NSSM, [], wrapper=NSSM, config=None)[1] is None


def test_only_the_planned_ports_count_as_taken(host: ServiceHost) -> None:
    host.listeners = {"10.0.0.1:80": 7, "10.0.0.1:2113": 9}
    server = servers.Server(host, TASK)
    assert server.taken(server.files(required=True)) == ["10.0.0.1:2113 (process 9)"]


def test_an_option_of_another_version_does_not_hide_the_data_directory() -> None:
    text = "Insecure: true\nOfAnotherVersion: true\nDb: d:\\db"
    assert servers.parse_options("database", OLD, text, FILE).value("Db") == "d:\\db"
