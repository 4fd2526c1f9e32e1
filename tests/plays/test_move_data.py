# SPDX-License-Identifier: GPL-3.0-or-later
"""Data that go to another directory, machine by machine, told by the files and by what each node has."""

from __future__ import annotations

import json
import shutil
import uuid

import pytest

from tests.support.lab_site import HOSTS, Site, append, changed, has_full_cluster, kill_controller, stored, wait_for

MOVE = "playbooks/move_data.yml"
MOVED = {"eventstore_data_dir": "{{ lab_machine }}/moved"}


@pytest.mark.slow  # the unit and crash tests have its steps
def test_data_move_to_the_planned_directories_also_after_a_kill(cluster: Site) -> None:
    moved = ("-e", json.dumps(MOVED))
    other = ("-e", json.dumps({**MOVED, "eventstore_database_options": {"StatsPeriodSec": 77}}))
    assert "the plan also changes StatsPeriodSec" in cluster.refused(MOVE, *other)
    before = cluster.state()
    assert f"the data of {cluster.lab}/node1/data would move to" in cluster.done(MOVE, *moved, "--check", "--diff")
    assert cluster.state() == before
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[0], event) == 201)
    with cluster.start(MOVE, *moved) as killed:
        wait_for(lambda: list(cluster.lab.glob("node*/moved/writer.chk")))  # of the first machine, which is stopped
        kill_controller(killed)
    assert "held by playbook move_data" in cluster.refused("playbooks/start.yml")
    late = str(uuid.uuid4())
    wait_for(lambda: any(append(address, late) == 201 for address in cluster.nodes))
    cluster.settled(MOVE, *moved)
    wait_for(lambda: all({event, late} <= set(stored(address).split('"')) for address in cluster.nodes))
    for host in HOSTS:
        assert (cluster.lab / host / "config/database.yaml.data").read_text() == f"{cluster.lab}/{host}/moved\n"
        assert (cluster.lab / host / "data/writer.chk").exists()  # the former data stay
    again = cluster.play(MOVE, *moved)
    assert set(changed(again.stdout).values()) == {0}, again.stdout
    cluster.done(MOVE)  # back, over the former data
    wait_for(lambda: has_full_cluster(cluster.net))
    assert all(late in stored(address) for address in cluster.nodes)
    assert cluster.files() == cluster.deployed
    for host in HOSTS:
        shutil.rmtree(cluster.lab / host / "moved")


@pytest.mark.slow
def test_the_data_of_a_stopped_cluster_move_and_all_nodes_start(cluster: Site) -> None:
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[0], event) == 201)
    cluster.done("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
    cluster.done(MOVE, "-e", json.dumps({"eventstore_data_dir": "{{ lab_machine }}/larger"}))
    wait_for(lambda: has_full_cluster(cluster.net))
    assert all(event in stored(address) for address in cluster.nodes)
    assert len(list(cluster.lab.glob("node*/larger/writer.chk"))) == len(HOSTS)
    cluster.done(MOVE)
    for host in HOSTS:
        shutil.rmtree(cluster.lab / host / "larger")
