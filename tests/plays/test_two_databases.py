# SPDX-License-Identifier: GPL-3.0-or-later
"""New machines have formed a cluster while the one with the old data was away: no event goes unless someone says so."""

from __future__ import annotations

import pathlib
import shutil
import uuid

import pytest

from tests.doubles.database import Database
from tests.plays.test_empty_nodes import SITE, out_of_reach, renew
from tests.support.advice import Command, read_advice
from tests.support.lab_site import HOSTS, Site, append, has_full_cluster, lose_power, stored, wait_for

START = "playbooks/start.yml"
OLD = "cluster1: one on node1/database (log up to"


def part(site: Site, *without_node3: str) -> tuple[str, str]:
    """An event of the old database, which only node3 has, and one of that of node1 and node2; node3 is off.

    The two empty machines make a new cluster only when its name is typed.
    """
    old, new = str(uuid.uuid4()), str(uuid.uuid4())
    wait_for(lambda: append(site.nodes[0], old) == 201)
    wait_for(lambda: old in stored(site.nodes[2]))
    renew(site, "node1", "node2")
    lose_power(site, "node3")
    assert "whether node3/database has data is not known" in site.refused(SITE, *without_node3)
    assert not site.node_processes()
    assert (
        "cluster1 has quorum, 2 of 3 nodes in sync"
        in site.play(SITE, *without_node3, "-e", "new_cluster=cluster1").stdout
    )
    wait_for(lambda: append(site.nodes[0], new) == 201)
    return old, new


@pytest.mark.slow  # the last test of this file; integration/service/test_other_database.py
def test_a_node_with_another_database_is_not_started_but_in_the_place_of_its_data(cluster: Site) -> None:
    old, new = part(cluster, *out_of_reach(cluster, "node3"))
    for playbook in (SITE, START):
        said = cluster.refused(playbook)
        assert "two-databases" in said
        assert OLD in said
    (named,) = read_advice(said)[0].commands
    assert named == Command("start", ("-e", "start_empty=node3"))
    assert not [each for each in cluster.processes("") if any("/node3/" in word for word in each.cmdline())]
    there = {*(cluster.lab / "node3/data").glob("before-restore-*")}  # of other tests
    cluster.done(START, *named.arguments)
    wait_for(lambda: has_full_cluster(cluster.net))
    wait_for(lambda: new in stored(cluster.nodes[2]))
    (aside,) = {*(cluster.lab / "node3/data").glob("before-restore-*")} - there
    assert old.encode() in (aside / "chunk-000000.000000").read_bytes()
    shutil.rmtree(aside)


@pytest.mark.slow  # the refusal: integration/service/test_other_database.py
def test_the_old_database_can_be_kept(cluster: Site) -> None:
    old, _new = part(cluster, "--limit", "node1,node2")
    assert OLD in cluster.refused("playbooks/status.yml")
    said = cluster.refused(SITE)
    named, _recover = read_advice(said)[1].commands
    assert (named.playbook, named.arguments[-2:]) == ("remove", ("--limit", "node1,node2"))
    cluster.done("playbooks/remove.yml", *named.arguments)
    said = cluster.refused("playbooks/recover.yml")
    way, _again = next(advice for advice in read_advice(said) if advice.discards).commands
    assert way.playbook == "site"
    cluster.done(SITE, *way.arguments)
    cluster.done(SITE)
    wait_for(lambda: has_full_cluster(cluster.net))
    wait_for(lambda: all(old in stored(address) for address in cluster.nodes))


def test_status_and_site_name_two_databases_where_no_node_runs(tmp_path: pathlib.Path) -> None:
    site = Site(tmp_path, "127.0.77", eventstore_archive=None, eventstore_archive_checksum=None)
    ids = {host: str(uuid.uuid4()) for host in ("node1", "node3")}
    for host in HOSTS:
        made = Database(site.lab / host / "data", 2**20)
        made.write(5000)
        made.begin_epoch(ids["node3" if host == "node3" else "node1"])
    said = "one on node1/database (log up to 5000), node2/database (log up to 5000); another on node3/database"
    for playbook in ("playbooks/status.yml", SITE):
        assert said in site.refused(playbook)
