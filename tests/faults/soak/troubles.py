# SPDX-License-Identifier: GPL-3.0-or-later
"""A trouble happens while a playbook is paused before a task, or after it was killed there."""

from __future__ import annotations

import functools
import time
import typing as t

from tests.faults.soak.checks import name_job
from tests.faults.soak.clients import DOWN
from tests.faults.soak.cluster import NAME, Cluster
from tests.faults.soak.hosts import Host
from tests.faults.soak.invariants import Finding, check_second_loss
from tests.faults.soak.runs import PATIENCE_WITH_A_RUN_S, Run, wait, watch

# No one else may start a node that one of these has stopped.
HOLDING = ("patch", "move_data", "restore", "clone")
End = t.Callable[[], object]


def cause(cluster: Cluster, run: Run, playbook: str, machine: str, troubles: t.Sequence[str]) -> list[End]:
    """Let the troubles happen to the machine of the task. Return the functions that end those that last."""
    host = cluster.hosts.get(machine, Host(machine))
    is_held = playbook in HOLDING and machine not in cluster.clients.excused and not host.find_node()
    is_held |= playbook in ("restore", "clone") and not host.find_node()
    ends: list[End] = []
    for trouble in troubles:
        if trouble == "kill":
            run.kill()
        elif trouble in ("power-cut", "reboot"):
            restart_machines(cluster, [host], orderly=trouble == "reboot")
        elif trouble == "cut":
            cluster.clients.excused.add(machine)
            host.cut()
            ends.append(host.heal)
        elif trouble == "full-disk":
            cluster.clients.excused.add(machine)
            host.fill_disk()
            ends.append(host.free_disk)
        else:
            ends += _interfere(cluster, host, trouble)
    if is_held and watch(lambda: cluster.clients.is_in_sync(machine), 5):
        cluster.note([Finding("hold", f"{playbook} has stopped the node of {machine}; it runs after {troubles[-1]}")])
    return ends


def lose_second_host(cluster: Cluster, run: Run) -> int:
    """When the next node goes down, cut the power of another host until the run ends. Return its exit code."""
    up = [name for name in cluster.hosts if cluster.clients.is_in_sync(name)]
    down: list[str] = []

    def look() -> bool:
        down.extend(name for name in up if cluster.clients.ask_state(name) == DOWN)
        return bool(down) or run.has_ended()

    run.resume()
    wait("a node goes down", look, PATIENCE_WITH_A_RUN_S)
    if not down or len(up) < len(cluster.hosts):  # at the gate, the moment had passed
        return cluster.finish(run)
    lost = next(host for name, host in reversed(cluster.hosts.items()) if name not in down)
    left = [host for host in cluster.hosts.values() if host is not lost]
    cluster.clients.excused.add(lost.name)
    boots = {host.name: host.read_boot_id() for host in left}
    lost.kill()
    since = time.time()
    cluster.say(f"  {down[0]} is down, and {lost.name} has lost its power")
    code = cluster.finish(run)
    acks = len(cluster.clients.acks)
    takes_writes = watch(lambda: len(cluster.clients.acks) > acks, 120)
    rebooted = [host.name for host in left if host.read_boot_id() != boots[host.name]]
    stopped = [host.name for host in left if host.was_stopped(cluster.unit, since)]
    cluster.note(check_second_loss(stopped, rebooted, takes_writes=takes_writes))
    lost.boot()
    return code


def restart_machines(cluster: Cluster, hosts: t.Collection[Host], *, orderly: bool) -> None:
    cluster.clients.excused.update(host.name for host in hosts)
    for host in hosts:
        if orderly:
            host.stop()
        else:
            host.kill()
    for host in hosts:
        host.boot()


def _interfere(cluster: Cluster, host: Host, trouble: str) -> list[End]:
    """Be the timers or a second operator. Both may be refused."""
    play = functools.partial(cluster.play, operator="second")
    if trouble == "night":
        for other in cluster.hosts.values():
            other.enter("systemctl", "restart", "--no-block", name_job("backup"), name_job("scavenge"))
    elif trouble == "restart":
        play("rolling_restart", "-e", f"rolling_all={NAME}")
    elif trouble == "stop":
        victim = next(machine for machine in reversed(cluster.hosts) if machine != host.name)
        if not play("stop", "--limit", victim):
            return [functools.partial(_start_again, cluster, victim)]
    else:
        play(trouble)
    return []


def _start_again(cluster: Cluster, machine: str) -> None:
    if cluster.play("start", "--limit", machine, operator="second"):  # the inventory can be ahead of the machine
        cluster.hosts[machine].enter("systemctl", "start", cluster.unit)
