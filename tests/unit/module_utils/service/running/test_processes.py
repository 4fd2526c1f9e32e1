# SPDX-License-Identifier: GPL-3.0-or-later
"""What counts as a process of a service. ServiceProcesses ones: tests/integration/service."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.definition import Definition
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.processes import ServiceProcesses
from tests.unit.module_utils.database.listings import sort_listings
from tests.unit.module_utils.service.running.test_process_tree import HTTP, OTHER, Processes

TLS = "CertificateFile: /node.p12\n"


def test_of_the_service_before_every_process_counts() -> None:
    """Also a node below a script that has no configuration file, by which it would be found."""
    provider = SimpleNamespace(pid=lambda: None, members=list)
    definition = Definition(name="es-orders-database", kind="database", argv=("/opt/eventstored",), environment={})
    running = ServiceProcesses(
        definition, provider, options=option_set("database", "24.10.4"), config="", effective=None
    )
    assert os.getpid() not in running.pids()
    running.previous = SimpleNamespace(pids=lambda: [os.getpid()])
    assert os.getpid() in running.pids()


@pytest.fixture
def processes(monkeypatch: pytest.MonkeyPatch) -> Processes:
    return Processes(monkeypatch)


def write(path: Path, text: str, time: float = 50) -> Path:
    path.write_text(text)
    os.utime(path, (time, time))
    return path


def serve(
    config: object = None,
    text: str | None = "",
    kind: str = "database",
    main: int | None = 2,
    version: str = "5.0.11",
    **more: t.Any,
) -> ServiceProcesses:
    provider = SimpleNamespace(pid=lambda: main, members=list, reasons=lambda _pid: [])
    options, definition = option_set(kind, version), Definition("es", kind, **{"argv": ("/absent",), **more})
    effective = None if text is None else layers.effective(options, file=text or None)
    return ServiceProcesses(definition, provider, options=options, config=config and str(config), effective=effective)


def manage(watchdog: Path, **changes: object) -> ServiceProcesses:
    options = {"EnableWatchdog": True, "WatchdogConfig": watchdog, "NodeExecutable": "/node", **changes}
    return serve(
        text="".join(f"{name}: {value}\n" for name, value in options.items() if value is not None), kind="manager"
    )


def test_a_stop_takes_orphans_along_but_no_bystander_or_other_service(
    processes: Processes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(systemd, "find_installed_service", lambda pid: {6: "other", 7: "es"}.get(pid, ""))
    processes.add(3, "wrapper", "--config", "/a")
    processes.add(4, "node", parent=3, listens=[HTTP])
    processes.add(5, "editor", "--config", "/a")
    for pid, config in ((6, "/a"), (7, "/a"), (8, "/b")):
        processes.add(pid, "node", "--config", config, listens=[OTHER])
    assert sorted(serve("/a", main=None).pids()) == [3, 4, 7]


@pytest.mark.parametrize(("is_visible", "size"), [(True, 3), (False, None)])
def test_a_stop_counts_with_the_largest_size_and_only_if_all_are_known(
    processes: Processes, is_visible: bool, size: int | None
) -> None:
    processes.add(2, "node", "--cluster-size=1", listens=[HTTP])
    processes.add(3, "node", "--cluster-size=3", listens=[OTHER], parent=2, is_visible=is_visible)
    stop = serve().nodes()
    assert (stop.nodes, stop.cluster_size) == (({HTTP}, {OTHER}), size)


def test_the_nodes_of_a_manager_are_those_of_its_watchdog_file(processes: Processes, tmp_path: Path) -> None:
    config = write(tmp_path / "a.yaml", "Db: /a\n")
    watchdog = write(tmp_path / "watchdog", f"# --config {config}\n# --db /b\n# --config /absent\n")
    manager = manage(watchdog)
    assert ([place.db for place in manager.list_planned_nodes()], len(manager.places())) == (["/a", "/b"], 1)
    processes.add(2, "manager")
    for pid, command in enumerate(manager.node_commands, 3):
        assert not manager.nodes_listen()
        processes.add(pid, *command, listens=[HTTP])
    assert manager.nodes_listen()
    processes.all[3]["listens"] = []
    assert not manager.nodes_listen()
    for change in ({"EnableWatchdog": False}, {"WatchdogConfig": None}, {"NodeExecutable": None}):
        assert manage(watchdog, **change).node_commands == []
    write(watchdog, "", 200)
    assert manager.find_restart_reasons(2) == [f"{watchdog} was written after pid 2 was started"]


@pytest.mark.usefixtures("processes")
def test_a_service_whose_options_cannot_be_read_plans_no_node(monkeypatch: pytest.MonkeyPatch) -> None:
    assert [place.config for place in serve().list_planned_nodes()] == [""]
    assert serve("/a", None).places() == serve("/a", None, "manager").places() == []
    monkeypatch.setattr(readiness, "inspect", lambda contact, **_more: contact)
    other = serve(text="ExtIp: 10.0.0.7\n")
    assert serve().inspect(other.effective) == other.inspect() != serve().inspect()


@pytest.mark.parametrize(
    ("before", "now", "restarts", "reloads", "together"),
    [
        ("", "# a comment", 0, 0, []),
        ("", "NodePriority: 1", 1, 0, []),
        ("Insecure: true", "Insecure: false", 1, 0, ["Insecure"]),
        ("CertificatePrivateKeyFile: /a", "CertificatePrivateKeyFile: /b", 0, 1, []),
        (None, "", 1, 0, []),
        ("", "[", 1, 0, []),
    ],
)
def test_a_node_is_restarted_only_for_a_change_that_needs_it(
    processes: Processes, tmp_path: Path, before: str | None, now: str, restarts: int, reloads: int, together: list[str]
) -> None:
    config = write(tmp_path / "a.yaml", f"{TLS}TrustedRootCertificatesPath: /ca\n{now}\n", 200)
    if before is not None:
        write(tmp_path / "a.yaml.1~", f"{TLS}TrustedRootCertificatesPath: /ca\n{before}\n")
    processes.add(2, "node", "--config", config)
    service = serve(config, None, version="24.10.4", run_dir=tmp_path)
    assert (len(service.find_restart_reasons(2)), len(service.find_reload_reasons(2))) == (restarts, reloads)
    assert service.find_cluster_wide_changes() == together
    for started_at in (300, None):
        processes.all[2]["started_at"] = started_at
        assert service.find_restart_reasons(2) == []


@pytest.mark.parametrize(("state", "restarts"), [("follower", 0), ("leader", 0), ("unknown", 1), ("discoverleader", 1)])
def test_other_seeds_need_a_restart_only_if_the_node_has_not_found_its_cluster(
    processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, state: str, restarts: int
) -> None:
    config = write(tmp_path / "a.yaml", "Insecure: true\nGossipSeed: 10.0.0.4:2113\n", 200)
    write(tmp_path / "a.yaml.1~", "Insecure: true\nGossipSeed: 10.0.0.3:2113\n")
    processes.add(2, "node", "--config", config, listens=[HTTP])
    monkeypatch.setattr(readiness, "ask", lambda _contact: {"state": state})
    assert len(serve(config, None, version="24.10.4", run_dir=tmp_path).find_restart_reasons(2)) == restarts


def test_the_files_of_a_manager_and_of_its_node_are_read_with_their_own_options(
    processes: Processes, tmp_path: Path
) -> None:
    for pid, default in ((2, "WatchdogFailureCount: -1"), (3, "NodePriority: 0")):
        write(tmp_path / f"{pid}.1~", "Log: /log\n")
        processes.add(
            pid, "program", "--config", write(tmp_path / str(pid), f"Log: /log\n{default}\n", 200), parent=pid - 1
        )
    processes.add(4, "program", "--config", ".", parent=2)  # relative to its directory, not to that of the task
    assert serve(kind="manager").find_restart_reasons(2) == []


def test_another_environment_or_program_requires_a_restart(
    processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    processes.add(2, environment={"A": "1", "B": "1", "PATH": "/bin", "EVENTSTORE_DB": "/a"})
    assert serve(environment={"A": "1", "B": "2"}).find_restart_reasons(2) == [
        "the environment differs in B, EVENTSTORE_DB"
    ]
    program = write(tmp_path / "node", "")
    monkeypatch.setattr(os, "sysconf", lambda _name: 1)
    for started_at, restarts in ((100, 1), (program.stat().st_ctime - 1, 0), (None, 0)):
        processes.add(2, started_at=started_at)
        assert len(serve(argv=(str(program),), environment={"A": "1"}).find_restart_reasons(2)) == restarts


def test_a_new_ca_requires_one_reload(processes: Processes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def count(path: object, more: str = "", pid: int = 2) -> int:
        return len(
            serve(
                text=f"{TLS}TrustedRootCertificatesPath: {path}\n{more}", version="24.10.4", run_dir=tmp_path
            ).find_reload_reasons(pid)
        )

    processes.add(2)
    sort_listings(monkeypatch)
    write(tmp_path / "first.crt", "")
    write(tmp_path / "old.crt", "")
    write(tmp_path / "new.crt", "", 200)
    assert [count(path) for path in (tmp_path, tmp_path / "absent", ".", "/")] == [1, 0, 0, 0]
    assert (count(tmp_path, "Insecure: true\n"), count(tmp_path, pid=3)) == (0, 0)
    assert serve(run_dir=tmp_path).find_reload_reasons(2) == []
    write(tmp_path / "es.reloaded", "", 300)
    assert count(tmp_path) == 0


@pytest.mark.parametrize(
    ("arguments", "config", "is_other"),
    [
        (("--config", "/old/db.yaml"), "/new/db.yaml", True),
        (("--config", "/new/../new/db.yaml"), "/new/db.yaml", False),
        ((), "/new/db.yaml", False),
        (("--config", "/old/db.yaml"), None, False),
    ],
)
def test_a_process_reads_another_configuration_only_if_it_names_one(
    processes: Processes, arguments: tuple[str, ...], config: str | None, is_other: bool
) -> None:
    processes.add(2, "node", *arguments)
    assert serve(config).reads_other_config(2) == is_other
