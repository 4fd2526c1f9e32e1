# SPDX-License-Identifier: GPL-3.0-or-later
"""These steps happen to the machines while no playbook runs."""

from __future__ import annotations

from tests.faults.soak.cluster import Cluster
from tests.faults.soak.directories import place_other_database
from tests.faults.soak.invariants import Broken
from tests.faults.soak.restores import choose_backup, restore_cluster
from tests.faults.soak.runs import watch
from tests.faults.soak.services import start
from tests.faults.soak.steps import Step
from tests.faults.soak.troubles import restart_machines


def cut_power(cluster: Cluster, step: Step) -> None:
    restart_machines(cluster, list(cluster.hosts.values()) if step.how else [cluster.find_host(step.on)], orderly=False)


def reboot(cluster: Cluster, step: Step) -> None:
    restart_machines(cluster, [cluster.find_host(step.on)], orderly=True)


def cut_network(cluster: Cluster, step: Step) -> None:
    host = cluster.find_host(step.on)
    cluster.clients.excused.add(host.name)
    host.cut()
    cluster.await_events(10)
    host.heal()


def fill_disk(cluster: Cluster, step: Step) -> None:
    """Keep the disk full until systemd gives up, or for a minute."""
    host = cluster.find_host(step.on)
    cluster.clients.excused.add(host.name)
    host.fill_disk()
    watch(lambda: host.show_unit(cluster.unit)["ActiveState"] == "failed", 60)
    host.free_disk()


def swap_disk(cluster: Cluster, step: Step) -> None:
    """Give a node another database, or its own from before a restore. Neither start nor a boot may let it join."""
    host, directory = cluster.find_host(step.on), cluster.variables["eventstore_data_dir"]
    if step.how == "forked":
        backup = choose_backup(cluster)
        cluster.await_events(5)
        cluster.clients.excused.add(host.name)
        host.shell(f"systemctl stop {cluster.unit}; cp -aT {directory}/ /root/snapshot; systemctl start {cluster.unit}")
        restore_cluster(cluster, backup, None)
    cluster.clients.excused.add(host.name)
    cluster.forget_files(host, f"{directory}/")
    host.shell(f"systemctl stop {cluster.unit}; find {directory}/ -mindepth 1 -delete")
    if step.how == "forked":
        host.shell(f"cp -aT /root/snapshot {directory}/; rm -r /root/snapshot")
    else:
        place_other_database(cluster, host, directory)
    cluster.await_events(2)
    if not cluster.play("start"):
        raise Broken("wrong-disk", f"start ends with 0, and {host.name} has {step.how or 'other'} data")
    restart_machines(cluster, [host], orderly=True)
    if watch(lambda: cluster.clients.is_in_sync(host.name), 20):
        raise Broken("wrong-disk", f"start has refused the node of {host.name}, and it joins after a boot")
    start(cluster, "-e", f"start_empty={host.name}")
