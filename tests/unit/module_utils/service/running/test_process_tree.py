# SPDX-License-Identifier: GPL-3.0-or-later
"""Which database nodes a service's processes make up, and what runs as the built-in manager."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
import typing as t
import zipfile
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree, server_start
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running.process_tree import Process

HTTP, TCP, OTHER = Endpoint("10.0.0.1", 2112), Endpoint("10.0.0.1", 1112), Endpoint("10.0.0.1", 2122)
MANAGER = Process(1, is_manager=True, held=frozenset({Endpoint("10.0.0.1", 30777)}))


def process(pid, parent, *held, named=()):
    return Process(pid, parent, held=frozenset(held), named=frozenset(named))


NODES = [
    pytest.param([], [], id="nothing"),
    pytest.param([MANAGER], [], id="a manager alone"),
    pytest.param([process(2, 0, HTTP, TCP)], [2], id="a node as the main process"),
    pytest.param([MANAGER, process(2, 1, HTTP), process(3, 1, OTHER)], [2, 3], id="two nodes below a manager"),
    pytest.param(
        [MANAGER, process(2, 1, named=[HTTP]), process(3, 2, HTTP, TCP, named=[HTTP])],
        [3],
        id="a wrapper and its node",
    ),
    pytest.param([process(2, 0), process(3, 2, HTTP), process(4, 2)], [3], id="a wrapper that has a helper, too"),
    pytest.param([process(2, 0, HTTP), process(3, 2)], [2], id="a node that has a helper"),
    pytest.param([process(2, 0, HTTP), process(3, 2, TCP, named=[HTTP])], [2, 3], id="one node in two processes"),
    pytest.param([process(2, 0), process(3, 2, HTTP), process(4, 2, OTHER)], [3, 4], id="two nodes of one wrapper"),
    pytest.param(
        [process(2, 0), process(3, 2, HTTP), process(4, 2, named=[OTHER])], [3, 4], id="the second one starts"
    ),
    pytest.param([process(2, 0, OTHER), process(3, 2, named=[HTTP])], [2, 3], id="a node below a stranger"),
    pytest.param([MANAGER, process(2, 1)], [2], id="below a manager, and nothing is known of it"),
    pytest.param([process(2, 0)], [2], id="a main process of which nothing is known"),
    pytest.param([MANAGER, process(2, 1), process(3, 2)], [2, 3], id="a wrapper whose node does not listen yet"),
    pytest.param([process(2, 0, named=[HTTP]), process(3, 2, named=[HTTP])], [3], id="both have the options"),
    pytest.param([MANAGER, process(3, 99, HTTP, named=[HTTP])], [3], id="a node that outlived its wrapper"),
    pytest.param([process(2, 3, HTTP), process(3, 2, OTHER)], [2, 3], id="parents in a circle, of recycled pids"),
]


@pytest.mark.parametrize(("members", "expected"), NODES)
def test_what_is_a_node(members, expected):
    assert [member.pid for member in process_tree.select_nodes(members)] == expected


def test_processes_with_an_address_in_common_are_one_node():
    """Something that has taken over a socket has not the address that the others know."""
    anywhere = Endpoint("0.0.0.0", 2112)
    found = [process(2, 0, anywhere, named=[HTTP]), process(3, 0, OTHER), process(4, 2, anywhere)]
    assert process_tree.group_addresses(found) == [{OTHER}, {anywhere, HTTP}]


@pytest.fixture
def archive(tmp_path):
    path = tmp_path / "es-manager.pyz"
    with zipfile.ZipFile(path, "w") as file:
        file.writestr("__main__.py", "print('up', flush=True); input()\n")
        file.writestr("es_manager/__main__.py", "")
    return path


def is_manager(*command, cwd=None):
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=cwd) as child:
        child.stdout.readline()
        try:
            return process_tree.is_manager(child.pid)
        finally:
            child.kill()


def test_the_archive_of_the_manager_in_a_python_is_one(archive):
    assert is_manager(sys.executable, archive, "--config", "x")
    assert is_manager(sys.executable, archive.name, cwd=archive.parent)


def test_what_only_has_the_manager_in_its_command_line_is_none(archive, tmp_path):
    """A database node that a task calls a manager, with whatever words."""
    node = tmp_path / "eventstored"
    node.write_text(f"#!{sys.executable}\nprint('up', flush=True)\ninput()\n")
    node.chmod(0o755)
    sleep = ["/bin/sh", "-c", "echo up; read x"]
    assert not is_manager(node, "--config", archive)
    assert not is_manager(node, archive)  # the third word of what runs
    assert not is_manager(sys.executable, node, archive)
    assert not is_manager(*sleep, archive)
    script = tmp_path / "run-node.sh"
    script.write_text("echo up; read x\n")
    assert not is_manager("/bin/sh", script, archive)
    assert not is_manager("/bin/cat", archive, "-")
    node.rename(archive)  # the name alone
    assert not is_manager(sys.executable, archive)


@pytest.mark.parametrize("is_archive", [True, False])
def test_a_check_with_the_file_of_a_node_is_no_node(archive, tmp_path, is_archive):
    """It would be adopted as the node, or stopped. Another program has the word ``check`` and is one."""
    program = archive if is_archive else tmp_path / "node.py"
    if not is_archive:
        program.write_text("print('up', flush=True); input()\n")
    config = str(tmp_path / "database.yaml")
    command = [sys.executable, program, "check", "--config", config]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        child.stdout.readline()
        found = process_tree.find_with_config([config])
        child.kill()
    assert found == ([] if is_archive else [child.pid])


def test_another_archive_of_python_is_none(tmp_path):
    path = tmp_path / "es-manager.pyz"
    with zipfile.ZipFile(path, "w") as file:
        file.writestr("__main__.py", "print('up', flush=True); input()\n")
        file.writestr("lab/node/program.py", "")
    assert not is_manager(sys.executable, path, "--config", "x")


def test_a_manager_whose_archive_is_gone_counts_as_a_node(archive):
    with subprocess.Popen([sys.executable, archive], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        child.stdout.readline()
        archive.unlink()
        assert not process_tree.is_manager(child.pid)
        child.kill()


# -- what it was started with ------------------------------------------------------------------------------------------


@pytest.fixture
def node(tmp_path):
    """A process that was started with a configuration file; ``node(environment)`` gives its pid."""
    (tmp_path / "database.yaml").write_text("IntIp: 10.0.0.1\nExtIp: 10.0.0.1\nClusterSize: 3\n")
    children = []

    def start(environment=None, words=("--config", "database.yaml"), cwd=tmp_path, name=None):
        # A program of one word: a node has no options before its own.
        program = tmp_path / (name or f"node{len(children)}")
        program.write_text("#!/bin/sh\necho up; read x\n")
        program.chmod(0o755)
        command = [str(program), *words]
        child = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=cwd, env={"PATH": "", **(environment or {})}
        )
        children.append(child)
        child.stdout.readline()
        return child.pid

    yield start
    for child in children:
        child.kill()
        child.communicate()


def size(pid):
    return process_tree.read_cluster_size(pid)


def later(path, seconds=5):
    stat = path.stat()
    os.utime(path, (stat.st_atime, stat.st_mtime + seconds))


def test_the_cluster_size_is_that_of_the_start(node, tmp_path):
    pid = node()
    assert size(pid) == 3
    assert size(node({"EVENTSTORE_CLUSTER_SIZE": "5"})) == 5
    path = tmp_path / "database.yaml"
    shutil.copy2(path, tmp_path / "database.yaml.1.2026-11-28@14:00:00~")
    path.write_text("ClusterSize: 1\n")
    later(path)
    assert size(pid) == 3


def test_a_file_that_was_written_after_the_start_says_nothing_of_the_cluster_size(node, tmp_path):
    pid = node()
    path = tmp_path / "database.yaml"
    path.write_text("ClusterSize: 1\n")
    later(path)
    assert size(pid) is None


def test_a_backup_from_before_the_start_is_not_what_the_node_has_read(node, tmp_path):
    path = tmp_path / "database.yaml"
    shutil.copy2(path, tmp_path / "database.yaml.1.2026-11-28@14:00:00~")
    time.sleep(0.02)  # a tick of the clock in which starts are counted
    pid = node()
    later(path)
    assert size(pid) is None


def test_without_its_environment_the_cluster_size_is_not_known(node, monkeypatch):
    pid = node()
    monkeypatch.setattr(procfs, "is_visible", lambda _pid: False)
    assert size(pid) is None


def test_a_file_that_cannot_be_read_says_nothing_of_the_cluster_size(node, tmp_path):
    pid = node()
    (tmp_path / "database.yaml").unlink()
    assert size(pid) is None


CHOOSES = [
    (("--config", "database.yaml"), True),
    (("--CONFIG", "database.yaml"), True),
    (("--config=database.yaml",), True),
    (("-config", "database.yaml"), True),
    (("--log", "x", "--config", "./database.yaml"), True),
    (("--config", "{}/database.yaml"), True),
    (("--config", "{}/link.yaml"), True),
    (("--config", "other.yaml"), False),
    (("--whatif", "--config", "database.yaml"), False),
    (("--config", "database.yaml", "--version"), False),
    (("database.yaml",), False),
    ((), False),
]


@pytest.mark.parametrize(("words", "chooses"), CHOOSES)
def test_who_was_started_with_a_file_is_found_whatever_its_command_line(node, tmp_path, words, chooses):
    (tmp_path / "link.yaml").symlink_to("database.yaml")
    pid = node(words=[word.format(tmp_path) for word in words])
    assert process_tree.find_with_config([str(tmp_path / "database.yaml")]) == ([pid] if chooses else [])


@pytest.mark.parametrize(
    ("program", "environment", "size_of"),
    [
        ("eventstored", {}, 5),
        ("kurrentd", {}, 7),
        ("kurrentd", {"EVENTSTORE_CONFIG": "{}/database.yaml"}, 3),
        ("run-node.sh", {}, 7),
    ],
)
def test_a_node_of_a_package_names_no_file_and_is_no_single_node(
    node, tmp_path, monkeypatch, program, environment, size_of
):
    """The vendor's units start it without --config. A single node is stopped without a question to the others."""
    old, new = tmp_path / "eventstore.conf", tmp_path / "kurrentdb.conf"
    old.write_text("ClusterSize: 5\n")
    new.write_text("ClusterSize: 7\n")
    environment = {**environment, "EVENTSTORE_INSECURE": "true", "EVENTSTORE_CLUSTER_DNS": "orders.invalid"}
    monkeypatch.setattr(server_start, "DEFAULT_FILES", {"eventstored": [str(old)], "kurrentd": [str(new), str(old)]})
    pid = node({name: text.format(tmp_path) for name, text in environment.items()}, words=(), name=program)
    assert size(pid) == size_of
    if program == "eventstored":
        assert process_tree.find_with_config([str(old)]) == [pid]


def test_the_same_path_in_a_container_is_another_file(node, tmp_path, monkeypatch):
    pid = node()
    assert not procfs.is_of_container(pid)
    real = os.readlink
    monkeypatch.setattr(
        procfs.os, "readlink", lambda path: "pid:[1]" if str(path) == f"/proc/{pid}/ns/pid" else real(path)
    )
    assert procfs.is_of_container(pid)
    assert process_tree.find_with_config([str(tmp_path / "database.yaml")]) == []


def test_addresses_are_those_of_the_options_and_defaults_are_nobody_s(node):
    named = Endpoint("10.0.0.1", 2112)
    found = process_tree.inspect([node(), node(words=()), node({"EVENTSTORE_INT_IP": "10.0.0.9"}, words=())])
    assert named in found[0].named
    assert found[1].named == frozenset()
    assert Endpoint("10.0.0.9", 2112) in found[2].named


@pytest.mark.parametrize(
    ("program", "text", "db"),
    [
        ("/usr/share/eventstore/eventstored", "NodeIp: 10.0.0.1\nInsecure: true\n", "/var/lib/eventstore"),
        ("/usr/bin/eventstored", "IntIp: 10.0.0.1\n", "/var/lib/eventstore"),
        ("/usr/share/kurrentdb/kurrentd", "Insecure: true\n", "/var/lib/kurrentdb"),
        ("/usr/share/kurrentdb/kurrentd", "CertificateFile: /a.p12\n", "/var/lib/kurrentdb"),
    ],
)
def test_a_program_has_the_defaults_of_its_versions(tmp_path, program, text, db):
    config = tmp_path / "node.conf"
    config.write_text(text)
    effective = server_start.Start([program]).guess_options(str(config))
    assert effective.value("Db") == db


def test_a_child_that_has_just_ended_is_no_node():
    """Nodes up to 5.x run df for their statistics. It is a zombie first, and then gone."""
    with subprocess.Popen(["/bin/true"]) as child:
        os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
        assert process_tree.select_nodes(process_tree.inspect([child.pid])) == []
    assert process_tree.select_nodes(process_tree.inspect([child.pid])) == []


class Processes:
    """Processes that exist only as answers of procfs. All started at the time 100."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.all: dict[int, dict[str, t.Any]] = {}
        of_none = {
            "command_line": [],
            "environment": {},
            "program": "",
            "directory": "",
            "unit": "",
            "is_visible": True,
            "is_of_container": False,
        }
        for name in (*of_none, "parent", "start_time", "started_at"):
            monkeypatch.setattr(procfs, name, lambda pid, name=name: self.all.get(pid, {}).get(name, of_none.get(name)))
        monkeypatch.setattr(procfs, "all_pids", self.all.keys)
        monkeypatch.setattr(
            procfs, "listening", lambda pids: [(pid, at) for pid in pids for at in self.all[pid]["listens"]]
        )
        monkeypatch.setattr(os, "getpid", lambda: 99)
        monkeypatch.setattr(server_start, "DEFAULT_FILES", {"eventstored": [], "kurrentd": []})

    def add(self, pid: int, *command: object, **facts: t.Any) -> None:
        self.all[pid] = {
            "command_line": list(map(str, command)),
            "parent": 1,
            "start_time": 1,
            "started_at": 100.0,
            "listens": [],
            **facts,
        }


@pytest.fixture
def processes(monkeypatch: pytest.MonkeyPatch) -> Processes:
    return Processes(monkeypatch)


def test_the_program_tells_a_manager_and_if_it_is_hidden_the_first_word(processes: Processes, archive: Path) -> None:
    processes.add(2, "python3", archive, "--config", "/a.yaml", listens=[HTTP])
    processes.add(3, "python3", archive, program="/bin/node")
    processes.add(4)
    assert [(each.is_manager, each.held) for each in process_tree.inspect([2, 3, 4])] == [
        (True, {HTTP}),
        (False, set()),
        (False, set()),
    ]
    assert process_tree.find_with_config(["/a.yaml"]) == [2]


def test_neither_the_task_nor_a_shell_with_a_variable_is_found_as_a_node(processes: Processes) -> None:
    processes.add(2, "sudo", "--config", "/a.yaml")
    processes.add(os.getpid(), "python", "--config", "/a.yaml", parent=2)
    for pid, program in ((3, "bash"), (4, "kurrentd")):
        processes.add(pid, program, environment={"EVENTSTORE_CONFIG": "/a.yaml"})
    assert process_tree.find_with_config(["/a.yaml"]) == [4]


def test_a_node_without_a_file_has_a_size_and_one_that_has_exited_has_none(processes: Processes) -> None:
    processes.add(2, "node", "--cluster-size=5")
    assert (size(2), size(3)) == (5, None)


def test_the_newest_backup_from_before_the_start_is_what_a_node_has_read(tmp_path: Path) -> None:
    for written in (10, 20, 2**32):
        (tmp_path / f"a.{written}~").touch()
        os.utime(tmp_path / f"a.{written}~", (written, written))
    read = tmp_path / "a.20~"
    for started in (100, read.stat().st_ctime):
        assert process_tree.find_backup_before(tmp_path / "a", started) == read


@pytest.mark.parametrize(
    ("text", "arguments", "environment"),
    [
        ("NodePort: 7\nUnknown: 1\n", [], {}),
        ("NodePort: 7\nClusterSize: 3\nGossipSeed: [10.0.0.2:2113]\n", [], {}),
        ("ClusterSize: 3\n", ["--node-port=7"], {}),
        ("", [], {"EVENTSTORE_NODE_PORT": "7"}),
    ],
)
def test_an_option_of_later_versions_is_read_from_any_source(
    tmp_path: Path, text: str, arguments: list[str], environment: dict[str, str]
) -> None:
    (tmp_path / "a").write_text(text)
    arguments = [*arguments, "--certificate-file=/a.p12"]
    assert server_start.Start(arguments, environment).guess_options(str(tmp_path / "a")).value("NodePort") == 7


def test_a_value_is_not_taken_for_an_option_nor_a_manager_for_a_later_node() -> None:
    assert "NodePort" not in server_start.Start(["--db", "insecure"]).guess_options(None)
    assert "WatchdogConfig" in server_start.Start(["kurrentd"]).guess_options(None, "manager")


def test_the_options_name_the_file_that_was_read(tmp_path: Path) -> None:
    (tmp_path / "a").write_text("ClusterSize: 3\n")
    assert server_start.Start().guess_options(str(tmp_path / "a")).value("Config") == str(tmp_path / "a")


def test_options_of_5_x_are_read_as_later_ones_only_for_a_named_program_and_never_as_earlier_ones() -> None:
    (newest,) = server_start._choose_option_sets("database", ["Db"], {}, [], "")
    named = server_start._choose_option_sets("database", ["Db"], {}, [], "eventstored")
    assert [options for options in named if options.traits.managers] == [newest] != named


def test_a_node_with_arguments_has_the_file_of_its_environment(processes: Processes) -> None:
    processes.add(2, "kurrentd", "--insecure", environment={"EVENTSTORE_CONFIG": "/a.yaml"})
    assert process_tree.find_config_file(2) == "/a.yaml"


def test_other_variables_do_not_hide_the_address_of_a_node(processes: Processes) -> None:
    processes.add(2, "node", environment={"HOME": "/", "EVENTSTORE_EXT_IP": "10.0.0.7", "LANG": "C"})
    assert Endpoint("10.0.0.7", 2113) in process_tree.inspect([2])[0].named


def test_the_archive_of_a_manager_may_be_its_first_word(processes: Processes, archive: Path) -> None:
    processes.add(2, archive, "--config", "/a.yaml", program="/bin/python3")
    assert process_tree.is_manager(2)
