# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups that take the place of the data: on all machines, and on one."""

from __future__ import annotations

import json
import re
import shutil
import sys
import uuid

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from tests.support.lab_site import HOSTS, Site, append, has_full_cluster, kill_controller, stored, wait_for

RESTORE = "playbooks/restore.yml"


def back_up(cluster: Site) -> tuple[str, ...]:
    """The arguments with which it is restored. One machine has it."""
    where = ("-e", json.dumps({"eventstore_backup_dir": f"{cluster.folder}/backups/{{{{ inventory_hostname }}}}"}))
    (name,) = re.findall(r"backups/node./cluster1/(\S+)", cluster.done("playbooks/backup.yml", *where))
    return (*where, "-e", f"backup_name={name}", "-e", f"eventstore_backup_fetch={cluster.folder}/fetched")


def added(cluster: Site) -> str:
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[0], event) == 201)
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))
    return event


def test_a_cluster_goes_back_to_a_backup_also_after_a_kill(cluster: Site) -> None:
    for aside in cluster.lab.glob("node*/data/before-restore-*"):  # of other tests
        shutil.rmtree(aside)
    old = added(cluster)
    backup = back_up(cluster)
    new = added(cluster)
    said = cluster.refused(RESTORE, *backup, "-e", "backup_name=latest")
    if "restored-before" in said:  # by another test, so the backup has to be named
        assert f"with `-e {backup[3]}`" in said
        said = cluster.refused(RESTORE, *backup)
    assert f"Backup {backup[3].partition('=')[2]}: made " in said
    assert "This replaces all data of cluster1" in said
    assert "could replace the backup" in cluster.refused(RESTORE, *backup, "--limit", "node1,node2")
    named = (*backup, "-e", "stop_cluster=cluster1")
    lost = cluster.folder / "lost.yml"
    lost.write_text('{"all": {"hosts": {"node3": {"ansible_connection": "ssh", "ansible_port": 1}}}}')
    assert "-e lost=node3" in cluster.refused(RESTORE, *named, "-i", str(lost))  # it could start with older data
    before = cluster.state()
    cluster.done(RESTORE, *backup, "--check")
    assert cluster.state() == before
    assert not list((cluster.folder / "fetched").glob(f"*/{backup[3].partition('=')[2]}"))
    with cluster.start(RESTORE, *named) as killed:
        wait_for(lambda: list(cluster.lab.glob("node*/data/before-restore-*")))
        kill_controller(killed)
    assert "3 of 3 nodes in sync" in cluster.settled(RESTORE, *named)
    wait_for(lambda: has_full_cluster(cluster.net))
    assert len(list((cluster.folder / "backups").glob("node?/cluster1/*/backup.json"))) == 1
    for host, address in zip(HOSTS, cluster.nodes):
        assert old in stored(address)
        assert new not in stored(address)
        (aside,) = (cluster.lab / host / "data").glob("before-restore-*")
        assert new.encode() in (aside / "chunk-000000.000000").read_bytes()
    since = added(cluster)
    assert "-e restore_again=" in cluster.refused(RESTORE, *named)
    cluster.done("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
    mark = cluster.lab / "node1/data/log-history"
    restored = mark.read_bytes()
    shutil.copy(max(mark.parent.glob("before-restore-*/log-history")), mark)  # as with all data from before
    assert "two-databases" in cluster.refused("playbooks/start.yml")
    assert "data-exchanged" in cluster.refused("playbooks/start.yml", "--limit", "node1")
    mark.write_bytes(restored)
    cluster.settled("playbooks/start.yml")
    wait_for(lambda: all(since in stored(address) for address in cluster.nodes))


def test_a_cluster_with_an_archive_is_not_restored(tmp_path) -> None:
    archive = {"Enabled": True, "StorageType": "S3", "S3": {"Region": "eu-west-1", "Bucket": "orders"}}
    options = {"Archive": archive, "Licensing": {"LicenseKey": "a-key"}}
    unset = dict.fromkeys(("eventstore_archive", "eventstore_archive_checksum", "eventstore_cluster_mode"))
    site = Site(tmp_path, "127.0.131", eventstore_version="25.1.4", eventstore_tls="insecure", **unset)
    if server_traits.parse(site.version).major < 25:
        pytest.skip(f"needs a server that can archive its chunks, and ARCHIVE is {site.version}")
    given = json.dumps({"eventstore_discovery": "seeds", "eventstore_database_options": options})
    said = site.refused(RESTORE, "-e", given, "-e", "backup_name=any", "-e", "stop_cluster=cluster1")
    assert "[restore-archive]" in said


@pytest.mark.slow  # the rule: unit/module_utils/recovery/backup/test_source_node.py
def test_one_node_gets_a_backup_of_another_and_the_rest_from_the_master(cluster: Site) -> None:
    backup = back_up(cluster)
    new = added(cluster)
    host = next(each for each, address in zip(HOSTS, cluster.nodes) if address != cluster.master())
    said = cluster.done(RESTORE, *backup, "--limit", host)
    assert f"{host}/database: restored up to position" in said
    wait_for(lambda: has_full_cluster(cluster.net))
    assert new in stored(cluster.nodes[HOSTS.index(host)])


@pytest.mark.slow  # the rule: unit/module_utils/recovery/backup/test_lookup.py
def test_a_backup_outside_of_the_limit_is_found_with_a_login_of_its_own(cluster: Site) -> None:
    """The interpreter stands for a login that is made of inventory_hostname: each notes that it was used."""
    backup = back_up(cluster)
    for host in HOSTS:
        python = cluster.folder / f"python-of-{host}"
        python.write_text(f'#!/bin/sh\ntouch "$0.used"\nexec {sys.executable} "$@"\n')
        python.chmod(0o755)
    logins = cluster.folder / "logins.yml"
    interpreter = {"ansible_python_interpreter": f"{cluster.folder}/python-of-{{{{ inventory_hostname }}}}"}
    logins.write_text(json.dumps({"all": {"hosts": dict.fromkeys(HOSTS, interpreter)}}))
    cluster.done(RESTORE, *backup, "-i", str(logins), "--limit", "node3", "--check")
    assert len(list(cluster.folder.glob("python-of-*.used"))) == len(HOSTS)


@pytest.mark.slow  # the timer: unit/es_manager/test_jobs.py
def test_a_scavenge_makes_a_backup_first_and_does_not_begin_without_it(cluster: Site) -> None:
    scheduled = (
        "playbooks/scavenge.yml",
        "-e",
        "eventstore_backup_schedule=daily eventstore_admin_password=changeit",
        "-e",
    )
    said = cluster.refused(*scheduled, f"eventstore_backup_dir={cluster.folder}/first eventstore_admin_password=wrong")
    assert "eventstore_admin_password" in said
    assert not (cluster.folder / "first").exists()
    said = cluster.refused(*scheduled, f"eventstore_backup_dir={cluster.lab}/{{{{inventory_hostname}}}}/data")
    assert "-e scavenge_backup=false" in said
    assert "Scavenge the nodes of this host" not in said
    cluster.done(*scheduled, f"eventstore_backup_dir={cluster.folder}/first")
    assert len(list((cluster.folder / "first").glob("cluster1/*/backup.json"))) == 1
