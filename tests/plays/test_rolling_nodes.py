# SPDX-License-Identifier: GPL-3.0-or-later
"""Without managers two controllers take no two nodes down, either: nodes of 24.10, counted from outside every 50 ms."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import time
import typing as t

import psutil
import pytest

from tests.plays.test_rolling import PAUSED, RESTART, write
from tests.support.lab_site import Site, has_full_cluster, wait_for
from tests.support.watcher import Watcher

# The usual case: service/test_claim.py, unit/module_utils/service/stopping/test_permission.py.
pytestmark = [pytest.mark.slow, pytest.mark.parametrize("cluster", ["modern"], indirect=True)]


def test_two_controllers_at_once(cluster: Site) -> None:
    play = write(cluster, "restart", "serial: 100%", RESTART)
    with Watcher(cluster.nodes) as watcher:
        running = [cluster.start(play, controller=name) for name in ("alice", "bob")]
        ended = [(process.communicate(timeout=400)[0], process.returncode) for process in running]
    assert watcher.worst == 1, (watcher.worst_nodes, ended)
    assert any(status == 0 for _output, status in ended) or "another stop is in progress" in str(ended)


@pytest.mark.slow  # with managers: test_rolling.py
def test_a_controller_that_is_killed_within_a_stop_leaves_no_second_node_down_and_the_next_run_goes_on(
    cluster: Site,
) -> None:
    """All of it is killed, es_service too, so the node that it has stopped stays down."""
    with Watcher(cluster.nodes) as watcher:
        killed = cluster.start(write(cluster, "restart", "serial: 1", RESTART))
        wait_for(lambda: watcher.is_down() or killed.poll() is not None)
        assert killed.poll() is None, killed.communicate()
        for process in [*psutil.Process(killed.pid).children(recursive=True), killed]:
            with contextlib.suppress(psutil.NoSuchProcess):
                process.kill()
        killed.communicate()
        wait_for(lambda: len(cluster.node_processes()) == 2)  # a node takes some time to end
        done = cluster.play("playbooks/rolling_restart.yml", "-e", "rolling_all=cluster1")
        wait_for(lambda: has_full_cluster(cluster.net))
    assert watcher.worst == 1, watcher.worst_nodes
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_large_database_has_the_time_of_the_inventory_to_open(cluster: Site) -> None:
    cluster.change(eventstore_environment={"LAB_OPENING_S": "8"}, eventstore_service_timeout=3)
    cluster.deploy()
    with Watcher(cluster.nodes) as watcher:
        refused = cluster.play("playbooks/rolling_restart.yml")
        assert refused.returncode != 0
        said = " ".join(refused.stdout.split())
        assert "within 3 s es-cluster1-database did not answer" in said, said
        assert "set a longer timeout (eventstore_service_timeout)" in said
        wait_for(lambda: has_full_cluster(cluster.net))
        cluster.change(eventstore_service_timeout=60)
        cluster.done("playbooks/rolling_restart.yml")
    assert watcher.worst == 1, watcher.worst_nodes
    assert {node.environ()["LAB_OPENING_S"] for node in cluster.node_processes()} == {"8"}


def arguments(site: Site, host: str) -> dict[str, object]:
    """Those of es_service for the node of a machine."""
    words = site.node(host).cmdline()
    config = words[words.index("--config") + 1]
    return {
        "name": "es-cluster1-database",
        "kind": "database",
        "state": "stopped",
        "provider": "process",
        "version": "24.10.4",
        "executable": str(next((site.lab / host / "software").glob("*/eventstored"))),
        "config": config,
        "run_dir": str(site.lab / host / "run"),
        "cluster": {"name": "cluster1", "endpoints": site.nodes, "cluster_size": 3, "wait": 2.0},
    }


@contextlib.contextmanager
def paused_stop(site: Site, program: str) -> t.Iterator[subprocess.Popen[str]]:
    """A stop of node2 that pauses itself, as ``program`` says."""
    given = json.dumps({"ANSIBLE_MODULE_ARGS": arguments(site, "node2")})
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", program, given]
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as paused:
        try:
            wait_for(lambda: psutil.Process(paused.pid).status() == psutil.STATUS_STOPPED, 60)
            yield paused
        finally:
            paused.kill()  # a paused one does not end by itself


_PAUSE, _CONFIRM = (
    next(line for line in PAUSED.splitlines() if line.startswith(f"    {word}")) for word in ("os.kill", "confirm")
)
CLAIMED = PAUSED.replace(f"{_PAUSE}\n{_CONFIRM}", f"{_CONFIRM}\n{_PAUSE}")


def test_who_is_paused_too_long_right_before_the_signal_never_sends_it(cluster: Site) -> None:
    node = cluster.node("node2").pid
    with paused_stop(cluster, CLAIMED.replace("permission.MAX_S = 5.0", "permission.LATE_S = 1")) as paused:
        time.sleep(1.5)  # the pause
        paused.send_signal(signal.SIGCONT)
        assert paused.wait(60) == -signal.SIGALRM
    assert cluster.node("node2").pid == node


def test_who_is_paused_right_before_the_signal_keeps_others_from_stopping(cluster: Site, run_module) -> None:
    with paused_stop(cluster, CLAIMED) as paused, Watcher(cluster.nodes) as seen:
        refused = run_module("es_service", arguments(cluster, "node3"))
        assert "another stop is in progress, by es_service on 127." in refused["msg"]
        paused.send_signal(signal.SIGCONT)
        said = json.loads(paused.communicate(timeout=240)[0])
    assert said["changed"]
    assert seen.worst == 1, seen.worst_nodes


def test_who_was_paused_after_the_decision_does_not_stop_a_second_node(cluster: Site, run_module) -> None:
    node = cluster.node("node2").pid
    with paused_stop(cluster, PAUSED) as paused, Watcher(cluster.nodes) as seen:
        stopped = run_module("es_service", arguments(cluster, "node3"))
        assert stopped["changed"], stopped
        paused.send_signal(signal.SIGCONT)
        said = json.loads(paused.communicate(timeout=240)[0])
    assert said["failed"]
    assert "1 of 3 nodes would remain in sync" in said["msg"]
    assert cluster.node("node2").pid == node
    assert seen.worst == 1, seen.worst_nodes
