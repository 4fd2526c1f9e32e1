# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks look at the cluster after each step, and hand what they see to the invariants."""

from __future__ import annotations

import functools
import posixpath

from tests.faults.soak import invariants, logs
from tests.faults.soak.cluster import NAME, SECRET, Cluster
from tests.faults.soak.hosts import Host
from tests.faults.soak.invariants import Broken
from tests.faults.soak.runs import wait


def check_all(cluster: Cluster, *, site_check: bool) -> None:
    check_bystanders(cluster)
    settle(cluster)
    check_events(cluster)
    check_backups(cluster)
    texts = {f"the output of {run.folder.name}": run.output for run in cluster.runs}
    for host in cluster.hosts.values():
        texts[f"the journal of {host.name}"] = host.enter("journalctl", "-q", "-o", "cat").stdout
    passwords = {cluster.clients.login.password, *cluster.passwords.values()} - {""}
    cluster.note(invariants.check_secrets([SECRET, *passwords], texts))
    if cluster.runs and site_check:
        code = cluster.play("site", "--check", "--diff")
        cluster.note(invariants.check_no_change(code, cluster.runs[-1].output))
    cluster.runs.clear()


def settle(cluster: Cluster) -> None:
    """Wait until all nodes are in sync and take events. No one helps them."""
    for host in cluster.hosts.values():
        directory = host.read_data_directory()
        if not host.locate(f"{directory}/writer.chk").exists():
            raise Broken("events", f"{host.name} has no writer.chk in {directory}")
    for host in cluster.hosts.values():
        wait(f"the node of {host.name} is in sync", functools.partial(_is_back, cluster, host))
    cluster.await_events(2)
    cluster.note(invariants.check_outages(cluster.clients.rounds))
    cluster.clients.rounds.clear()
    cluster.clients.excused.clear()


def _is_back(cluster: Cluster, host: Host) -> bool:
    if cluster.clients.is_in_sync(host.name):
        return True
    unit = host.show_unit(cluster.unit)
    if unit["ActiveState"] in ("failed", "inactive"):
        said = host.read_journal(cluster.unit, 5)
        raise Broken("stays-down", f"nothing will start the node of {host.name}: its unit is {unit}; {said}")
    return False


def check_events(cluster: Cluster) -> None:
    """Read the events from each node and from its disk, as soon as the node has the newest one."""
    expected = cluster.list_expected_events()
    cluster.await_events(1)
    newest, found = cluster.clients.acks[-1].event, {}

    def has_newest(machine: str) -> bool:
        found[machine] = frozenset(cluster.clients.read(machine))
        return newest in found[machine]

    for machine, host in cluster.hosts.items():
        wait(f"{machine} has the newest event", functools.partial(has_newest, machine))
        found[f"the disk of {machine}"] = logs.read_events(host.locate(host.read_data_directory()))
    for finding in invariants.check_events(expected, found):
        raise Broken(*finding)


def check_bystanders(cluster: Cluster) -> None:
    found = {}
    for place in cluster.bystanders:
        machine, _, path = place.partition(":")
        directory, name = posixpath.split(path)
        found[place] = [file.read_bytes() for file in cluster.hosts[machine].locate(directory).rglob(name)]
    cluster.note(invariants.check_bystanders(cluster.bystanders, found))


def check_backups(cluster: Cluster) -> None:
    before, cluster.backups = cluster.backups, cluster.open_backups()
    cluster.note(invariants.check_soundness(cluster.backups, cluster.damaged))
    cluster.note(invariants.check_retention(before, cluster.backups))


def name_job(job: str) -> str:
    return f"es-{NAME}-job-{job}.service"
