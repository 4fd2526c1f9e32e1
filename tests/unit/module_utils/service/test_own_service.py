# SPDX-License-Identifier: GPL-3.0-or-later
"""A take-over stops only a service that is the node's own. Most processes are real; their unit is made up."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining import replacement
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data, process_tree
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import (
    foreign_services,
    foreign_unit,
    planned,
)
from tests.unit.module_utils.service.running.test_process_tree import Processes

NODE = "{python} {path}/eventstored"
SUPERVISOR = "import os, subprocess, sys; subprocess.run([sys.executable, os.environ['PROGRAM']])"
Start = t.Callable[..., int]


@pytest.fixture
def start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Start]:
    """Run a script as a unit, and return the pid of its node once ``count`` processes run their own programs."""
    (tmp_path / "eventstored").write_text("import signal; signal.pause()")
    (tmp_path / "application").write_text("import signal; signal.pause()")
    (tmp_path / "supervisord").write_text(SUPERVISOR)
    (tmp_path / "unit").touch()
    monkeypatch.setattr(systemd, "BOOTED", tmp_path)
    monkeypatch.setattr(systemd, "UNITS", tmp_path / "units")
    monkeypatch.setattr(foreign_services, "package_of", lambda _path: "")
    with contextlib.ExitStack() as stack:

        def run(script: str, count: int, unit: str = "store.service", *, has_main: bool = True) -> int:
            command = ["/bin/sh", "-c", script.format(python=sys.executable, path=tmp_path)]
            environment = {"PATH": os.defpath, "PROGRAM": f"{tmp_path}/eventstored"}
            main = stack.enter_context(subprocess.Popen(command, start_new_session=True, env=environment))
            stack.callback(os.killpg, main.pid, signal.SIGKILL)

            def list_programs() -> list[int]:
                group = procfs.list_process_group(main.pid)
                return [pid for pid in group if procfs.command_line(pid) not in (command, [])]

            assert len(wait_until(list_programs, lambda pids: len(pids) == count, timeout_s=30).last) == count
            (node,) = wait_until(lambda: list(filter(process_tree.is_node, list_programs())), bool, timeout_s=30).last
            members = procfs.list_process_group(main.pid)
            state = {"LoadState": "loaded", "FragmentPath": f"{tmp_path}/unit", "MainPID": str(main.pid * has_main)}
            monkeypatch.setattr(procfs, "unit", lambda pid: unit if pid in members else "")
            monkeypatch.setattr(systemd, "show", lambda _unit, *names: {name: state.get(name, "") for name in names})
            return node

        yield run


def explain(pid: int) -> str:
    service = planned.find_service(pid)
    assert service
    return service.sharing


@pytest.mark.parametrize(
    ("script", "count"),
    [
        (f"exec {NODE}", 1),
        (f"while :; do {NODE}; done", 1),
        (f"exec timeout --foreground 600 {NODE}", 2),
        (f"{NODE} 2>&1 | tee /dev/null", 2),
        (f"{NODE} & sleep 600", 2),
    ],
)
def test_scripts_launchers_and_loggers_belong_to_the_node(start: Start, script: str, count: int) -> None:
    node = start(script, count)
    assert explain(node) == ""
    assert "`ansible-playbook eventstore.cluster.take_over`" in t.cast("t.Any", planned.explain_port_holder(node))[1]


@pytest.mark.parametrize(
    ("script", "stranger"),
    [
        (f"{NODE} & {{python}} {{path}}/application --password s3cret; wait", "application"),
        ("exec {python} {path}/supervisord", "supervisord"),
    ],
)
def test_a_unit_with_another_program_is_never_stopped(start: Start, script: str, stranger: str) -> None:
    node = start(script, 2)
    assert explain(node) == f"store.service is not the node's own service: it also runs {stranger}"
    with pytest.raises(ServiceError) as raised:
        replacement.others("store", version="24.10.14", timeout_s=1)
    assert raised.value.codes == ("shared-service",)
    assert "a systemd service of its own first" in t.cast("t.Any", planned.explain_port_holder(node))[1]


@pytest.mark.parametrize(("unit", "is_own"), [("rc-local.service", False), ("eventstore.service", True)])
def test_without_a_main_process_only_the_name_tells_an_init_script(start: Start, unit: str, is_own: bool) -> None:
    assert (explain(start(f"exec {NODE}", 1, unit, has_main=False)) == "") is is_own


def test_a_node_in_a_container_is_not_taken_for_that_of_the_service_around_it(
    start: Start, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = start(f"exec {NODE}", 1)
    monkeypatch.setattr(procfs, "is_of_container", lambda pid: pid == node)
    assert planned.find_service(node) is None
    text, hint = t.cast("t.Any", planned.explain_port_holder(node))
    assert "in a container" in text
    assert "a systemd service of its own first" in hint


# -- with processes that are made up too: the node is 3, and its parent 2 ----------------------------------------------


@pytest.fixture
def processes(monkeypatch: pytest.MonkeyPatch) -> Processes:
    made = Processes(monkeypatch)
    made.add(3, "/bin/eventstored", parent=2, unit="store", files={"0": "pipe:0", "1": "pipe:1", "2": "/dev/null"})
    made.add(9, "cron", unit="cron")
    monkeypatch.setattr(procfs, "list_descriptors", lambda pid: made.all[pid].get("files", {}).items())
    monkeypatch.setattr(systemd, "show", lambda *_asked: {"MainPID": "3"})
    return made


@pytest.mark.parametrize(
    ("pid", "command", "facts", "stranger"),
    [
        (2, ["-bash"], {}, ""),
        (2, ["timeout", "/bin/eventstored"], {}, ""),
        (2, ["python3", __file__], {}, "test_own_service.py"),
        (4, ["python3", "s3cret"], {}, "python3"),
        (4, ["python3"], {}, "python3"),
        (4, ["bash", __file__], {}, "bash"),
        (4, [], {}, ""),
        (4, ["createdump"], {"parent": 3}, ""),
        (4, ["sleep"], {}, ""),
        (4, ["logger"], {"files": {"0": "pipe:1"}}, ""),
        (4, ["shop"], {"files": {"0": "pipe:0"}}, "shop"),
        (4, ["shop"], {"files": {"0": "/dev/null"}}, "shop"),
    ],
)
def test_a_program_that_a_stop_of_the_unit_would_take_along_is_named(
    processes: Processes, pid: int, command: list[str], facts: dict[str, t.Any], stranger: str
) -> None:
    processes.add(pid, *command, unit="store", **facts)
    assert foreign_unit.explain_sharing("store", 3).split()[-1:] == stranger.split()


@pytest.mark.parametrize(
    ("unit", "main", "is_own"), [("store", "2", True), ("store", "0", False), ("esdb", "", True), ("esdb", "9", False)]
)
def test_a_unit_whose_main_process_is_elsewhere_is_not_the_nodes(
    processes: Processes, monkeypatch: pytest.MonkeyPatch, unit: str, main: str, is_own: bool
) -> None:
    processes.add(2, "sh", unit=unit)
    monkeypatch.setattr(systemd, "show", lambda *_asked: {"MainPID": main})
    assert (foreign_unit.explain_sharing(unit, 3) == "") is is_own


@pytest.mark.usefixtures("processes")
def test_only_a_node_under_systemd_has_a_service_to_take_over(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    service = types.SimpleNamespace(title="store", sharing="", directory="/planned")
    monkeypatch.setattr(foreign_services, "describe_service", lambda _unit, _pid: service)
    monkeypatch.setattr(data, "used_by", lambda _pid: "/open")
    for booted, directory in ((tmp_path, "/planned"), (tmp_path / "absent", "/open")):
        monkeypatch.setattr(systemd, "BOOTED", booted)
        text, hint = planned.explain_port_holder(3) or ("", "")
        assert (directory in text, "backup_import" in hint) == (True, directory == "/open")
        assert planned.find_service(9) is None


@pytest.mark.parametrize(
    ("facts", "is_warned"), [({"program": "/bin/docker-proxy"}, True), ({"is_of_container": True}, False)]
)
def test_the_operator_is_told_not_to_stop_what_publishes_the_port_of_a_node(
    processes: Processes, monkeypatch: pytest.MonkeyPatch, facts: dict[str, t.Any], is_warned: bool
) -> None:
    processes.add(4, "proxy", **facts)
    monkeypatch.setattr(foreign_services, "list_contained_nodes", lambda: [3])
    monkeypatch.setattr(foreign_services, "describe_contained_node", str)
    assert bool(planned.explain_port_holder(4)) is is_warned


def test_further_arguments_hide_neither_a_node_nor_its_wrapper_nor_its_database(
    processes: Processes, monkeypatch: pytest.MonkeyPatch
) -> None:
    command = ("/bin/eventstored", "--config=/a.yaml", "--insecure")
    processes.add(2, "wrapper", *command)
    processes.add(3, *command, parent=2)
    monkeypatch.setattr(data, "used_by", {3: "/db"}.get)
    assert process_tree.is_node(3)
    assert foreign_unit._starts_node(2, 3)
    assert data.find_open_databases("/a.yaml", [3]) == ["/db"]
