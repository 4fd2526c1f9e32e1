# SPDX-License-Identifier: GPL-3.0-or-later
"""Data that a changed path, an emptied directory or a disk that is away would lose; told by curl and the files.

These nodes have managers. integration/service/test_both_platforms.py has the same refusals for a node without one.
"""

from __future__ import annotations

import json
import re
import shutil
import typing as t
import uuid

import pytest

from tests.support.lab_site import HOSTS, Site, append, changed, has_full_cluster, lose_power, stored, wait_for

STOP = ("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
MOVED = ("-e", '{"eventstore_data_dir": "{{ lab_machine }}/moved"}')


@pytest.fixture
def event(cluster: Site) -> t.Iterator[str]:
    """An acknowledged event of the running cluster; it is there afterwards, whatever happened."""
    written = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[0], written) == 201)
    wait_for(lambda: all(written in stored(address) for address in cluster.nodes))
    yield written
    wait_for(lambda: has_full_cluster(cluster.net))
    wait_for(lambda: all(written in stored(address) for address in cluster.nodes))


def check_refused(site: Site, *arguments: str, words: tuple[str, ...]) -> None:
    said = site.refused(*arguments)
    for word in words:
        assert word in said, said


def test_a_changed_path_is_refused_before_anything_is_written(cluster: Site) -> None:
    for host in HOSTS:
        assert (cluster.lab / host / "config/database.yaml.data").read_text() == f"{cluster.lab}/{host}/data\n"
    data = cluster.lab / "node1/data"
    known = ("node1: the data of database would be left behind", f"they are in {data} (", "start_empty=")
    changed_path = ("-e", json.dumps({"eventstore_data_dir": "{{ lab_machine }}/new"}))
    words = (*known, "/node1/new now, which has no database", "mv ")
    check_refused(cluster, "playbooks/site.yml", *changed_path, words=words)
    assert not (cluster.lab / "node1/new").exists()


@pytest.mark.slow
def test_data_that_were_moved_are_found_at_the_new_place(cluster: Site, event: str) -> None:
    cluster.done(*STOP)
    for host in HOSTS[:2]:
        (cluster.lab / host / "data").rename(cluster.lab / host / "moved")
    check_refused(cluster, "site.yml", *MOVED, words=("node3: the data of database would be left behind",))
    (cluster.lab / "node3/data").rename(cluster.lab / "node3/moved")
    cluster.deploy(*MOVED)
    assert (cluster.lab / "node1/config/database.yaml.data").read_text() == f"{cluster.lab}/node1/moved\n"
    again = cluster.deploy(*MOVED)
    assert set(changed(again.stdout).values()) == {0}, again.stdout
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))
    cluster.done(*STOP)
    for host in HOSTS:
        (cluster.lab / host / "moved").rename(cluster.lab / host / "data")
    cluster.deploy()


@pytest.mark.slow
@pytest.mark.usefixtures("event")
def test_a_file_that_something_else_has_changed_is_refused_at_the_restart_and_at_the_start(cluster: Site) -> None:
    path = cluster.lab / "node3/config/database.yaml"
    kept = path.read_text()
    path.write_text(kept.replace(f"{cluster.lab}/node3/data", f"{cluster.lab}/node3/new"))
    left_behind = (
        f"they are in {cluster.lab}/node3/data (",
        f"Db is {cluster.lab}/node3/new now, which has no database",
    )
    roll = ("playbooks/rolling_restart.yml", "--limit", "node3", "-e", "rolling_all=cluster1")
    check_refused(cluster, *roll, words=("pending-change", f"has Db {cluster.lab}/node3/new"))
    cluster.done(*STOP, "--limit", "node3")
    check_refused(cluster, "playbooks/start.yml", words=left_behind)
    path.write_text(kept)
    cluster.done("playbooks/start.yml")


@pytest.mark.slow  # what each play checks before a start: test_es_preflight.py, service/test_process.py
@pytest.mark.usefixtures("event")
def test_never_do_all_nodes_come_up_empty(cluster: Site) -> None:
    """As after a boot without the disks."""
    lose_power(cluster, *HOSTS)
    for host in HOSTS:
        (cluster.lab / host / "data").rename(cluster.lab / host / "disk")
        (cluster.lab / host / "data").mkdir()
    missing = ("database had its data in", "If the disk is not mounted")
    check_refused(cluster, "playbooks/start.yml", words=missing)
    in_all = ("node1: database had its data in", "node3: database had its data in")
    check_refused(cluster, "site.yml", words=(*in_all, *missing))
    all_empty = ("-e", "start_empty=node1,node2,node3")
    words = ("0 of 3 nodes are in sync", "playbook eventstore.cluster.recover")
    check_refused(cluster, "playbooks/start.yml", *all_empty, words=words)
    check_refused(cluster, "playbooks/recover.yml", words=("0 of 3 nodes have data",))
    for host in HOSTS:
        shutil.rmtree(cluster.lab / host / "data", ignore_errors=True)
        (cluster.lab / host / "disk").rename(cluster.lab / host / "data")
    cluster.done("playbooks/start.yml")


@pytest.mark.slow  # integration/service/test_both_platforms.py has start_empty too
def test_a_damaged_database_goes_aside_when_its_machine_is_named(cluster: Site, event: str) -> None:
    lose_power(cluster, "node2", "node3")
    data, note = cluster.lab / "node2/data", cluster.lab / "node2/config/database.yaml.data"
    for chunk in data.glob("chunk-*"):
        chunk.unlink()
    named = ("playbooks/start.yml", "-e", "start_empty=node2")
    alone = " ".join(cluster.play(*named, "--limit", "node2").stdout.split())
    assert "of 3 nodes are in sync and 2 are needed" in alone, alone
    failed = " ".join(cluster.play("playbooks/start.yml").stdout.split())
    assert "chunk-000000.000000 is missing" in failed, failed
    assert "-e start_empty=node2" in failed
    assert (data / "writer.chk").exists()
    done = cluster.play(*named)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "What was left of its own is in" in " ".join(done.stderr.split())
    (aside,) = data.glob("before-restore-*")
    assert (aside / "writer.chk").exists()
    assert note.read_text() == f"{data}\n"
    wait_for(lambda: event in stored(cluster.nodes[1]))
    assert set(changed(cluster.play(*named).stdout).values()) == {0}


@pytest.mark.usefixtures("event")
@pytest.mark.slow
def test_a_node_that_does_not_start_empty_stays_guarded(cluster: Site) -> None:
    lose_power(cluster, "node2")
    data, note = cluster.lab / "node2/data", cluster.lab / "node2/config/database.yaml.data"
    shutil.rmtree(data)
    data.mkdir()
    (data / "lab-refuses").write_text("3.4.0")
    named = ("playbooks/start.yml", "-e", "start_empty=node2")
    assert cluster.play(*named).returncode == 2
    assert note.read_text() == f"{data}\n"
    (data / "lab-refuses").unlink()
    for log in (cluster.lab / "node2/log/manager").glob("*.log"):
        wait_for(lambda log=log: re.findall("node database (.+?started)", log.read_text())[-1] == "is not started")
    cluster.done(*named)
