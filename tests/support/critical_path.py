# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimates on a busy computer how long a run would take if each of its processes and hosts had a core to itself.

The estimate adds up the processor time of Ansible's main process, of its workers, and of the logins on the hosts, and
the real time in which all of these sleep. Processor time that several workers or hosts use side by side counts once,
because they share the cores evenly. Busy cores lengthen a wait for a server, and shorten one in which a process polls.
"""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from pathlib import Path

INTERVAL_S = 0.04


class Sample(t.NamedTuple):
    """The clock, the processor time used so far, and who wants a core at this moment."""

    wall_s: float
    main_s: float = 0
    workers_s: float = 0
    hosts_s: float = 0
    is_main_busy: bool = False
    busy_workers: int = 0
    busy_hosts: int = 0

    @property
    def cpu_s(self) -> float:
        return self.main_s + self.workers_s + self.hosts_s


class CriticalPath(t.NamedTuple):
    main_s: float
    workers_s: float
    hosts_s: float
    waits_s: float


def estimate(samples: t.Sequence[Sample]) -> CriticalPath:
    workers_s = hosts_s = waits_s = 0.0
    for before, now in zip(samples, samples[1:]):
        workers_s += (now.workers_s - before.workers_s) / max(1, (before.busy_workers + now.busy_workers) / 2)
        hosts_s += (now.hosts_s - before.hosts_s) / max(1, (before.busy_hosts + now.busy_hosts) / 2)
        is_main_working = before.is_main_busy and now.is_main_busy  # it also wakes up briefly, to look for results
        if not (is_main_working or now.busy_workers or now.busy_hosts):
            waits_s += now.wall_s - before.wall_s
    return CriticalPath(samples[-1].main_s - samples[0].main_s, workers_s, hosts_s, waits_s)


def read_cpu_s(group: Path) -> float:
    """Return the processor time of a control group; 0 if it has not begun."""
    stat = group / "cpu.stat"
    return int(stat.read_text().split()[1]) / 1e6 if stat.exists() else 0.0


def list_running(group: Path) -> dict[int, str]:
    """Return the program of each process in and below a control group that runs or waits for a core."""
    running = {}
    for folder, _subfolders, _names in os.walk(group):
        with contextlib.suppress(OSError):  # a login has ended
            for process in map(int, Path(folder, "cgroup.procs").read_text().split()):
                if program := _name_if_running(process):
                    running[process] = program
    return running


def _name_if_running(process: int) -> str:
    with contextlib.suppress(OSError):  # it has ended
        for thread in os.listdir(f"/proc/{process}/task"):
            with open(f"/proc/{process}/task/{thread}/stat") as stat:
                name, _bracket, fields = stat.read().rpartition(") ")
            if fields.startswith("R"):
                return name.partition("(")[2]
    return ""


def observe(main: int, controller: Path, logins: t.Sequence[t.Sequence[Path]]) -> t.Iterator[Sample]:
    """Sample a child of this process until it has ended. ``logins`` has the control groups of each host."""
    has_ended = False
    while not has_ended:
        has_ended = bool(os.waitid(os.P_PID, main, os.WEXITED | os.WNOHANG | os.WNOWAIT))
        user, system = Path(f"/proc/{main}/stat").read_text().rpartition(") ")[2].split()[11:13]
        main_s = (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")
        running = list_running(controller)
        is_main_busy = bool(running.pop(main, ""))
        workers = [program for program in running.values() if program != "ssh"]  # ssh runs beside its worker
        hosts_s, busy_hosts = 0.0, 0
        for groups in logins:
            hosts_s += sum(map(read_cpu_s, groups))
            busy_hosts += any(map(list_running, groups))
        workers_s = read_cpu_s(controller) - main_s
        yield Sample(time.monotonic(), main_s, workers_s, hosts_s, is_main_busy, len(workers), busy_hosts)
        time.sleep(INTERVAL_S)
