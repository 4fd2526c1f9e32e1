# SPDX-License-Identifier: GPL-3.0-or-later
"""The provider process with a node that exits to truncate its log while no task runs on its machine."""

from __future__ import annotations

import fcntl
import json
import os
import signal

import psutil
import pytest

from tests.integration.lab.modern_nodes import until
from tests.support.processes import is_gone


@pytest.fixture
def node(place):
    """The arguments of a running node that exits to truncate at SIGUSR1, and once more at its next start."""
    place.write("database.yaml", NodeIp=place.ip, ReplicationIp=place.ip, Insecure="true")
    arguments = place.database(version="24.10.4", environment={"STAND_IN": "loses-election"})
    before = set(psutil.Process().children())
    place.pid = place.run(arguments)["pid"]
    (place.restarter,) = (child for child in set(psutil.Process().children()) - before if child.pid != place.pid)
    return arguments


def read_pid(place) -> int:
    return json.loads((place.path / "run/es-database.pid").read_text())["pid"]


def list_listening(place) -> list[psutil.Process]:
    try:
        return [process for process in place.processes() if process.net_connections()]
    except psutil.Error:
        return []


def await_restarter(place) -> None:
    until("the restarter has exited", lambda: is_gone(place.restarter.pid))


def test_it_is_started_again_as_it_was(place, node):
    first = psutil.Process(place.pid)
    was = (first.cmdline(), first.environ(), first.cwd())
    os.kill(place.pid, signal.SIGUSR1)
    until("another process listens", lambda: [other for other in list_listening(place) if other.pid != place.pid])
    (again,) = place.processes()
    assert (again.cmdline(), again.environ(), again.cwd()) == was
    assert (place.path / "run/es-database.out").read_text().count("it says hello") == 3
    found = place.run(node)
    assert (found["changed"], found["pid"], found["restart_needed"]) == (False, again.pid, [])
    assert read_pid(place) == again.pid
    assert place.run(node, "stopped")["changed"]
    await_restarter(place)
    assert place.processes() == []


@pytest.mark.usefixtures("node")
def test_one_that_is_killed_stays_down(place):
    os.kill(place.pid, signal.SIGKILL)
    await_restarter(place)
    assert place.processes() == []


@pytest.mark.usefixtures("node")
def test_one_that_is_held_stays_down(place):
    (place.path / "database.yaml.hold").write_text("patch")
    os.kill(place.pid, signal.SIGUSR1)
    await_restarter(place)
    assert read_pid(place) == place.pid
    assert "This node is held" in (place.path / "run/es-database.out").read_text()


def test_a_stop_between_its_exit_and_its_restart_wins(place, node):
    place.restarter.suspend()
    os.kill(place.pid, signal.SIGUSR1)
    until("the node has exited", lambda: is_gone(place.pid))
    assert not place.run(node, "stopped")["changed"]
    place.restarter.resume()
    await_restarter(place)
    assert read_pid(place) == place.pid


@pytest.mark.usefixtures("node")
def test_it_waits_for_a_task_that_works_on_the_service(place):
    with (place.path / "run/es-database.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        os.kill(place.pid, signal.SIGUSR1)
        until("the node has exited", lambda: is_gone(place.pid))
        naps = place.restarter.num_ctx_switches().voluntary
        until("the restarter has looked twice", lambda: place.restarter.num_ctx_switches().voluntary > naps + 1)
        assert read_pid(place) == place.pid
    until("it is started", lambda: read_pid(place) != place.pid)
    (place.path / "run/es-database.pid").unlink()
    await_restarter(place)
