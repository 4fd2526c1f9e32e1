# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole cluster at once: stopped and started in order, and recovered without quorum."""

from __future__ import annotations

import shutil
import uuid

import pytest

from tests.support.lab_site import HOSTS, Site, append, has_full_cluster, lose_power, stored, wait_for
from tests.support.watcher import Watcher

STOP = ("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
RECOVER = "playbooks/recover.yml"


def last_started(site: Site) -> str:
    wait_for(lambda: has_full_cluster(site.net))
    born = {host: site.node(host).create_time() for host in HOSTS}
    return max(born, key=lambda host: born[host])


def test_stop_takes_the_master_last_and_start_brings_all_back(cluster: Site) -> None:
    event, master = str(uuid.uuid4()), cluster.master()
    assert append(cluster.nodes[0], event) == 201
    with Watcher(cluster.nodes) as watcher:
        cluster.done(*STOP)
        wait_for(lambda: all(watcher.is_down(address) for address in cluster.nodes))
        assert watcher.since(master) == max(map(watcher.since, cluster.nodes))
    assert not cluster.node_processes()
    cluster.done("playbooks/start.yml")
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))


def test_recover_refuses_what_could_lose_acknowledged_writes_and_starts_the_highest_first(cluster: Site) -> None:
    """node1 lacks what the others have acknowledged, and comes last."""
    lose_power(cluster, "node1")
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[1], event) == 201)
    wait_for(lambda: event in stored(cluster.nodes[2]))
    lose_power(cluster, *HOSTS)
    # Two emptied nodes and one with data would make a quorum, that of the emptied ones alone too.
    for host in ("node1", "node2"):
        (cluster.lab / host / "data").rename(cluster.lab / host / "kept")
        (cluster.lab / host / "data").mkdir()
    refused = cluster.refused(RECOVER)
    assert "1 of 3 nodes have data, but a majority is needed" in refused
    assert "node1/database (no data), node2/database (no data)" in refused
    for host in ("node1", "node2"):
        (cluster.lab / host / "data").rmdir()
        (cluster.lab / host / "kept").rename(cluster.lab / host / "data")
    said = cluster.settled(RECOVER)
    assert "bytes less than node" in said
    assert last_started(cluster) == "node1", said
    wait_for(lambda: event in stored(cluster.nodes[0]))


@pytest.mark.slow
def test_recover_starts_an_emptied_node_after_the_others(cluster: Site) -> None:
    lose_power(cluster, *HOSTS)
    shutil.rmtree(cluster.lab / "node2/data")
    (cluster.lab / "node2/data").mkdir()
    assert "node2/database: does not answer, NO DATA" in cluster.done(RECOVER)
    assert last_started(cluster) == "node2"


def test_no_upgrade_stops_all_nodes_without_the_name_of_the_cluster(cluster: Site) -> None:
    cluster.build("4.0.3")
    refused = cluster.refused(
        *("playbooks/full_stop_upgrade.yml", "-e", "eventstore_version=4.0.3", "-e", "upgrade_shortest=true")
    )
    command = "ansible-playbook eventstore.cluster.full_stop_upgrade -e upgrade_shortest=true -e stop_cluster=cluster1"
    assert f"type its name: `{command}" in refused
