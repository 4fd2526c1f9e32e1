# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that could not start again is not stopped, and no second process is started on its data."""

from __future__ import annotations

import contextlib
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import keyed
from ansible_collections.eventstore.cluster.plugins.module_utils.host import accounts
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import obstacles
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree, readiness
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.processes import ServiceProcesses
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from tests.unit.module_utils.service.running.test_process_tree import Processes
from tests.unit.module_utils.service.running.test_processes import serve

CONFIG = "/absent/a.yaml"


@pytest.fixture(autouse=True)
def processes(monkeypatch: pytest.MonkeyPatch) -> Processes:
    monkeypatch.setattr(readiness, "find_port_obstacles", lambda _effective, **_of: [])
    return Processes(monkeypatch)


def define(text: str | None = "Db: /absent/db", **more: t.Any) -> t.Any:
    running: t.Any = serve(CONFIG, text, **{"argv": (sys.executable,), **more})
    running.provider.obstacles = lambda **_how: []
    return running


def find(running: ServiceProcesses, **how: bool) -> list[str]:
    return obstacles.find(running, **{"stops": True, "is_dry_run": False, "has_files": True, **how})


def test_a_port_at_which_readiness_cannot_be_checked_is_refused() -> None:
    with pytest.raises(ConfigError, match="ExtHttpPort is 0"):
        find(define("ExtHttpPort: 0"))


@pytest.mark.parametrize(
    ("command", "is_dry_run", "finding"),
    [
        ("node", True, "not an absolute path"),
        ("{}/absent", False, "does not exist"),
        ("{}/absent", True, ""),
        ("python3 {}/absent.pyz", False, "eventstore.cluster.es_manager"),
        ("{}/manager.pyz", True, "not executable"),
        ("python3 {}/manager.pyz", False, ""),
    ],
)
def test_a_program_that_cannot_be_run_is_an_obstacle(
    tmp_path: Path, command: str, is_dry_run: bool, finding: str
) -> None:
    (tmp_path / "manager.pyz").touch()
    running = define(None, argv=tuple(word.format(tmp_path) for word in command.split()))
    assert [finding in text for text in find(running, is_dry_run=is_dry_run)] == [True] * bool(finding)


@pytest.mark.parametrize(
    ("kind", "stops", "pids"), [("database", True, [4]), ("database", False, [2, 3, 4]), ("manager", False, [2, 4])]
)
def test_a_process_with_the_same_file_is_in_the_way_unless_it_is_stopped_or_adopted(
    processes: Processes, monkeypatch: pytest.MonkeyPatch, kind: str, stops: bool, pids: list[int]
) -> None:
    monkeypatch.setattr(process_tree, "is_manager", lambda pid: pid == 2)
    for pid, parent in ((2, 1), (3, 2), (4, 1)):
        processes.add(pid, "server", "--config", CONFIG, parent=parent)
    assert [int(text.split()[1]) for text in find(define(None, kind=kind), stops=stops)] == pids


def test_ports_writers_and_certificates_are_checked_once_where_the_options_are_known(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(readiness, "find_port_obstacles", lambda effective, **_of: [f"{effective.options.kind} port"])
    monkeypatch.setattr(readiness, "find_other_writers", lambda directory, **_of: [directory])
    monkeypatch.setattr(readiness, "check_certificate", lambda _effective: "certificate")
    node = define("Db: /absent/db\nCertificateFile: /absent/node.p12", version="24.10.4")
    assert find(node) == ["database port", "/absent/db", "certificate"]
    assert find(node, has_files=False) == ["database port", "/absent/db"]
    assert find(define(None, kind="manager")) == []
    manager = define("", kind="manager")
    manager.list_planned_nodes = lambda: [Place(CONFIG, "/db", "/index", in_memory=False, option="Db")]
    assert find(manager) == ["manager port", "/db"]


@pytest.mark.parametrize(
    ("user", "how", "count"),
    [
        ("stranger", {}, 1),
        ("owner", {}, 0),
        (None, {}, 0),
        ("stranger", {"stops": False}, 0),
        ("stranger", {"has_files": False}, 0),
    ],
)
def test_a_node_is_not_stopped_if_its_account_cannot_read_its_file(
    monkeypatch: pytest.MonkeyPatch, user: str | None, how: dict[str, bool], count: int
) -> None:
    monkeypatch.setattr(accounts, "is_denied", lambda _path, account, _group: account != "owner")
    assert len(find(define(user=user), **how)) == count


@pytest.mark.parametrize(
    ("text", "how", "count"),
    [
        ("Index: /index", {}, 1),
        ("Index: /index", {"prepares": True}, 0),
        ("Index: /index", {"stops": False}, 0),
        ("Index: /index", {"has_files": False}, 0),
        ("Index: /index\nMemDb: true", {}, 0),
        ("Index: index", {}, 0),
        ("", {}, 0),
    ],
)
def test_a_node_is_not_stopped_if_it_is_certain_that_it_cannot_write_its_index(
    monkeypatch: pytest.MonkeyPatch, text: str, how: dict[str, bool], count: int
) -> None:
    monkeypatch.setattr(accounts, "is_unwritable", lambda *_asked: True)
    assert len(find(define(f"Db: /absent/db\n{text}", user="node"), **how)) == count


@pytest.mark.parametrize(("text", "count"), [("", 1), ("Dev: true", 0), ("CertificateStoreName: My", 0)])
def test_a_certificate_file_that_the_node_ignores_is_no_obstacle(text: str, count: int) -> None:
    assert len(find(define(f"CertificateFile: /absent/node.p12\n{text}", version="24.10.4"))) == count


def test_a_restart_with_disable_tls_is_refused_as_unsupported() -> None:
    running = define("DisableTls: true", version="26.2.0")
    (text,) = find(running)
    assert "DisableTls is true, which this collection does not support" in text
    assert find(running, stops=False) == []
    assert find(define("DisableTls: true\nInsecure: true", version="26.2.0")) == []


@pytest.mark.parametrize(
    ("directives", "count"),
    [
        ({}, 1),
        ({"ExecStartPre": ["/bin/prepare"]}, 1),
        ({"ExecStartPre": ["-+/bin/prepare"]}, 0),
        ({"ExecStartPre": ["/bin/prepare"], "PermissionsStartOnly": ["true"]}, 0),
        ({"SupplementaryGroups": ["ssl-cert"]}, 0),
    ],
)
def test_the_account_of_a_drop_in_is_checked_unless_the_unit_may_give_it_access(
    monkeypatch: pytest.MonkeyPatch, directives: dict[str, list[str]], count: int
) -> None:
    monkeypatch.setattr(accounts, "is_denied", lambda _path, account, _group: account != "owner")
    running = define(user="owner")
    running.start.user, running.start.directives = "stranger", directives
    assert len(find(running, prepares=True)) == count


def test_another_db_in_a_json_file_beside_the_program_is_an_obstacle(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(keyed, "list_json_folders", lambda _traits, home: [home])  # and not those below /etc
    (tmp_path / "a.json").write_text('{"EventStore": {"Db": "/other"}}')
    traits = define(None, version="24.10.4").options.traits
    (text,) = find(define(None, version="24.10.4", traits=traits, argv=(f"{tmp_path}/node",)), is_dry_run=True)
    assert f"{tmp_path}/a.json" in text


@pytest.mark.parametrize(
    ("text", "writable", "refused"),
    [
        ("Db: /a/db", (), ""),
        ("Db: /a/db", ("/a", "/b"), ""),
        ("Db: /b/db", ("/a", "/b"), ""),
        ("Db: /ab", ("/a",), "Db"),
        ("Db: /a\nIndex: /b", ("/a",), "Index"),
        ("Db: /b\nMemDb: true\nLog: /c", ("/a",), "Log"),
    ],
)
def test_no_unit_is_written_that_makes_a_directory_of_the_node_read_only(
    text: str, writable: tuple[str, ...], refused: str
) -> None:
    with pytest.raises(ServiceError, match=f"{refused} of {CONFIG}") if refused else contextlib.nullcontext():
        obstacles.refuse_unwritable(define(f"Insecure: true\n{text}", version="24.10.4", writable=writable))


@pytest.mark.parametrize(
    ("lines", "is_refused"),
    [
        ({}, True),
        ({"ReadWritePaths": ["/a", "-/var/log/es"]}, False),
        ({"LogsDirectory": ["other es"]}, False),
        ({"BindPaths": ["/srv/logs:/var/log/es:rbind"]}, False),
        ({"BindPaths": ["/var/log/es:/srv/logs"]}, True),
        ({"ProtectSystem": ["strict", "full"]}, False),
    ],
)
def test_the_drop_ins_of_a_unit_can_let_the_node_write(lines: dict[str, list[str]], is_refused: bool) -> None:
    running = define("Insecure: true\nDb: /a\nLog: /var/log/es", version="24.10.4", writable=("/a",))
    running.start.directives = {"ProtectSystem": ["strict"], "ReadWritePaths": ["/a"], **lines}
    assert bool(obstacles.find_unwritable(running)) is is_refused
    assert obstacles.find_unwritable(running, keeps_config=False) is None
