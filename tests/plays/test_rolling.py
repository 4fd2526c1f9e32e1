# SPDX-License-Identifier: GPL-3.0-or-later
"""No play, whatever its keywords, takes two nodes of a cluster down: counted from outside, every 50 ms."""

from __future__ import annotations

import concurrent.futures
import html
import json
import os
import re
import signal
import subprocess
import sys
import time
import typing as t

import psutil
import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import peers, permission
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseClient
from tests.plays.roll_output import check_length
from tests.support.lab_site import HOSTS, Site, changed, curl, has_full_cluster, wait_for
from tests.support.watcher import Watcher, Writer

RESTART = """
    - name: Restart
      ansible.builtin.include_role:
        name: eventstore.cluster.services
        tasks_from: state
      vars: {services_state: restarted}
"""
STOP = RESTART.replace("restarted", "stopped").replace("Restart", "Stop")


def write(site: Site, name: str, keywords: str, tasks: str) -> str:
    lines = "".join(f"  {keyword}\n" for keyword in keywords.splitlines())
    path = site.folder / f"{name}.yml"
    path.write_text(f"- hosts: eventstore\n  gather_facts: false\n{lines}  tasks:{tasks}")
    return str(path)


def asked(site: Site, **more: object) -> dict[str, t.Any]:
    """The argument ``cluster`` of es_service."""
    nodes = [{"kind": "database", "address": each} for each in site.nodes]
    managers = [
        {"kind": "manager", "address": f"{site.net}.{last}:30778", "internal": f"{site.net}.{last}:30777"}
        for last in (11, 12, 13)
    ]
    return {
        **{"name": "cluster1", "endpoints": [*nodes, *managers], "cluster_size": 3},
        **{"settle": 0.0, "wait": 0.0, "stall": 1.0, "calm": 2.0, "owner": "t", **more},
    }


def test_a_changed_option_is_rolled_out_under_appends_with_the_master_last(cluster: Site) -> None:
    """The operator changes the inventory, site.yml says which restarts are pending, the roll does them and says how."""
    before, master = cluster.pids(), cluster.master()
    cluster.change(eventstore_database_options={"StatsPeriodSec": 77})
    told = cluster.deploy().stdout
    assert told.count(f"a restart of {cluster.service} is pending") == 3, told
    assert "StatsPeriodSec changed" in " ".join(told.split())
    assert cluster.pids() == before
    epoch = read_epoch(master)
    with Watcher(cluster.nodes) as watcher, Writer(cluster.nodes) as writer:
        done = cluster.play("playbooks/rolling_restart.yml")
    assert done.returncode == 0, done.stdout + done.stderr
    assert watcher.worst == 1, watcher.worst_nodes
    assert watcher.samples > 300
    assert sorted(address for address, _from, _to in watcher.outages) == cluster.nodes
    assert watcher.outages[-1][0] == master
    assert all(now != before[host] for host, now in cluster.pids().items())
    assert len(writer.acknowledged) > 50
    for address in cluster.nodes:
        wait_for(lambda address=address: not writer.lost(address))
    check_lines(done.stdout.rstrip("\n").split("\n"), cluster, elections=read_epoch(cluster.master()) - epoch)
    own = sum(end - start for _address, start, end in watcher.outages)
    whole_roll = watcher.outages[-1][2] - watcher.outages[0][1]
    print(f"first stop to last node in sync {whole_roll:.1f} s, {whole_roll / own:.2f} x their own {own:.1f} s")
    print(f"longest gap between acknowledged appends {writer.longest_gap_s:.1f} s")


def read_epoch(address: str) -> int:
    """Return the highest epoch in a node's gossip. Each election raises it, also one that ends in a tie."""
    members = json.loads(curl(f"http://{address}/gossip?format=json")[1])["members"]
    return max(member["epochNumber"] for member in members)


def check_lines(lines: list[str], cluster: Site, elections: int) -> None:
    """A line for each turn, and all turns in a table."""
    text = "\n".join(lines)
    check_length(text)
    took = r"was caught up (\d+\.\d) s after its stop, (\d+ B|[\d.]+ KiB) copied, leader is node\d/"
    turn = re.compile(rf"(node\d): {cluster.service} {took}")
    turns = [found for line in lines if (found := turn.match(line))]
    assert sorted(found[1] for found in turns) == list(HOSTS), text
    head = next(index for index, line in enumerate(lines) if "what else happened" in line)
    for row, found in zip(lines[head + 1 :], turns):
        assert re.search(rf"\b{found[1]} +{found[2]} s +{found[3]} +node\d/", row), row
    if cluster.has_managers:  # later leaders hand over before their turn
        reported = re.findall(r"(\d+) election", "\n".join(lines[head + 1 : head + 1 + len(turns)]))
        assert 1 <= sum(map(int, reported)) <= elections, text
    assert re.search(
        r"3 restarts in \d+ s; (gossip showed no quorum for .* s; )?whether clients could write was not measured", text
    )
    assert re.search("cluster1: restarted(, where that was needed,)? on node1, node2, node3", text)


@pytest.mark.slow  # test_operations.py: a turn that fails ends the roll with a bundle
def test_a_failed_turn_ends_the_roll_and_the_page_says_where_and_what_was_not_done(cluster: Site) -> None:
    """Whichever follower is first cannot start again, as if its index were damaged."""
    refusals = [cluster.lab / host / "data/lab-refuses" for host in HOSTS]
    page = cluster.folder / "roll.html"
    files = {path: path.stat().st_mtime for path in cluster.lab.glob("node*/config/database.yaml")}
    for path, refusal in zip(files, refusals):
        os.utime(path)
        refusal.write_text("3.4.0")
    try:
        with Watcher(cluster.nodes) as watcher:
            done = cluster.play("playbooks/rolling_restart.yml", "-e", f"eventstore_report={page}")
    finally:
        for refusal in refusals:
            refusal.unlink()
        for path, written in files.items():  # no restart is pending for the next test
            os.utime(path, (written, written))
    wait_for(lambda: has_full_cluster(cluster.net))
    assert done.returncode != 0, done.stdout
    assert watcher.worst == 1, done.stdout + done.stderr
    assert "lab-refuses" not in done.stdout.rpartition("has failed at the task")[2]  # the error is shown once
    for text in (done.stdout, html.unescape(page.read_text())):
        said = " ".join(text.split())
        failure = re.search(r"(node\d) has failed at the task 'Make sure that the services ", said)
        assert failure, said
        assert "lab-refuses says that 3.4.0 cannot read this database" in said
        left = sorted(re.findall(rf"(node\d): a restart of {cluster.service} is pending", said))
        assert sorted([failure[1], *left]) == list(HOSTS)


@pytest.mark.slow
def test_what_waits_for_no_restart_is_left_alone_and_a_machine_that_is_done_too(cluster: Site) -> None:
    before = cluster.pids()
    idle = cluster.play("playbooks/rolling_restart.yml")
    assert idle.returncode == 0, idle.stdout + idle.stderr
    assert set(changed(idle.stdout).values()) == {0}
    os.utime(cluster.lab / "node2/config/database.yaml")
    cluster.done("playbooks/rolling_restart.yml")
    now = cluster.pids()
    assert [host for host in HOSTS if now[host] != before[host]] == ["node2"]


def test_stop_stops_one_and_refuses_the_others(cluster: Site) -> None:
    """The worst keywords of all; tests/plays/rolling has the others."""
    with Watcher(cluster.nodes) as watcher:
        play = write(cluster, "stop", "strategy: free\nignore_errors: true", STOP)
        done = cluster.play(play, "-f", "50", "-e", "stop_wait=2")
    assert watcher.worst == 1, (watcher.worst_nodes, done.stdout)
    assert "1 of 3 nodes would remain in sync" in done.stdout.replace("\n", " ").replace("  ", "")
    assert "override: cluster1" in done.stdout


@pytest.mark.slow
def test_two_controllers_at_once(cluster: Site) -> None:
    play = write(cluster, "restart", "serial: 100%", RESTART)
    with Watcher(cluster.nodes) as watcher:
        running = [cluster.start(play, controller=name) for name in ("alice", "bob")]
        ended = [(process.communicate(timeout=400)[0], process.returncode) for process in running]
    assert watcher.worst == 1, (watcher.worst_nodes, ended)
    assert any(status == 0 for _output, status in ended) or "another stop is in progress" in str(ended)


@pytest.mark.slow
def test_a_controller_that_is_killed_leaves_no_second_node_down_and_the_next_run_goes_on(cluster: Site) -> None:
    with Watcher(cluster.nodes) as watcher:
        killed = cluster.start(write(cluster, "restart", "serial: 1", RESTART))
        wait_for(lambda: watcher.is_down() or killed.poll() is not None)
        assert killed.poll() is None, killed.communicate()
        killed.send_signal(signal.SIGKILL)
        killed.communicate()
        done = cluster.play("playbooks/rolling_restart.yml", "-e", "rolling_all=cluster1")
        wait_for(lambda: has_full_cluster(cluster.net))
    assert watcher.worst == 1, watcher.worst_nodes
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.slow  # manager/test_lease_of_managers.py, service/test_claim.py
def test_of_many_that_ask_at_the_same_moment_one_at_a_time_is_permitted(cluster: Site) -> None:
    """The whole cluster is well all the time, so that nothing but the lease keeps them apart."""
    inside: list[str] = []
    worst: list[int] = []

    def ask(number: int) -> None:
        asking = peers.ClusterClient(asked(cluster, wait=30.0, owner=f"controller{number}"))
        addresses = frozenset({Endpoint(f"{cluster.net}.{11 + number % 3}", 2112)})
        stop = Stop("es-cluster1", (addresses,), 3)
        with permission.permit(asking, stop, hold_s=30, is_dry_run=False):
            inside.append(str(number))
            worst.append(len(inside))
            time.sleep(0.3)  # as long as a stop takes: the others must have time to be wrong
            inside.pop()

    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        list(pool.map(ask, range(5)))
    assert worst == [1] * 5


@pytest.mark.slow  # the lease itself: manager/test_lease_of_managers.py
def test_a_lease_that_was_left_behind_is_explained_and_broken_by_name(cluster: Site) -> None:
    left = LeaseClient(
        [Endpoint(f"{cluster.net}.{last}", 30777) for last in (11, 12, 13)], "alice@away:1:node1", cluster="cluster1"
    )
    left.take(600)
    play = write(cluster, "restart", "", RESTART)
    refused = cluster.refused(play, "--limit", "node2")
    assert "another stop is in progress: alice@away:1:node1 has held it for" in refused
    cluster.done(play, "--limit", "node2", "-e", "break_lease=alice@away:1:node1")


# A run of es_service that is paused between its decision and the stop, as a machine that is suspended pauses it.
PAUSED = """
import json, os, signal, sys
from ansible.module_utils import basic
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import permission
from ansible_collections.eventstore.cluster.plugins.modules import es_service
permission.MAX_S = 5.0  # a lease that ends soon
confirm = permission.ClusterPermission.confirm
def pause(*arguments):
    os.kill(os.getpid(), signal.SIGSTOP)
    confirm(*arguments)
permission.ClusterPermission.confirm = pause
basic._ANSIBLE_ARGS, basic._ANSIBLE_PROFILE = sys.argv[1].encode(), "legacy"
es_service.main()
"""


def stop_of(site: Site, host: str, **more: object) -> dict[str, t.Any]:
    """The arguments of es_service that stop the manager of a machine, with its node."""
    manager = site.manager(host).cmdline()
    return {
        "name": "es-cluster1",
        "kind": "manager",
        "state": "stopped",
        "provider": "process",
        "executable": manager[1],
        "config": manager[manager.index("--config") + 1],
        "run_dir": str(site.lab / host / "run"),
        "cluster": asked(site, wait=2.0, **more),
    }


@pytest.mark.slow  # unit/module_utils/service/stopping/test_permission.py
def test_who_was_paused_after_the_decision_beyond_the_lease_does_not_stop_a_second_node(
    cluster: Site, run_module
) -> None:
    arguments = json.dumps({"ANSIBLE_MODULE_ARGS": stop_of(cluster, "node2", owner="paused")})
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    node = cluster.node("node2").pid
    lease = f"http://{cluster.net}.11:30777/lease"
    with (
        subprocess.Popen([sys.executable, "-c", PAUSED, arguments], env=environment, stdout=subprocess.PIPE) as paused,
        Watcher(cluster.nodes) as seen,
    ):
        wait_for(lambda: psutil.Process(paused.pid).status() == psutil.STATUS_STOPPED)
        assert "paused" in curl(lease)[1]
        wait_for(lambda: "paused" not in curl(lease)[1])
        stopped = run_module("es_service", stop_of(cluster, "node3"))
        assert stopped["changed"], stopped
        paused.send_signal(signal.SIGCONT)
        said = json.loads(paused.communicate(timeout=240)[0])
    assert said["failed"]
    assert "1 of 3 nodes would remain in sync" in said["msg"]
    assert cluster.node("node2").pid == node
    assert seen.worst == 1, seen.worst_nodes
