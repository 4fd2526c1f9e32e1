# SPDX-License-Identifier: GPL-3.0-or-later
"""What is left of a cluster after stop.yml and remove.yml, and when they refuse."""

from __future__ import annotations

import contextlib
import os
import re
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from tests.doubles.database import Database
from tests.plays.default_cluster import Project
from tests.support.ansible_runs import ROOT
from tests.support.lab_site import HOSTS, Site, changed, has_full_cluster, lose_power

REMOVE_DATA = ("-e", "database_remove_data=cluster1")


def test_stop_is_refused_and_remove_leaves_only_data(cluster: Site) -> None:
    site = cluster
    refused = site.refused("playbooks/stop.yml")
    assert "can lose 1 of its nodes in sync, but this play would stop 3" in refused
    assert "-e stop_cluster=cluster1" in refused
    assert has_full_cluster(site.net)
    lose_power(site, "node1")
    with socket.create_server((f"{site.net}.11", 1113)):  # another program, which is no node
        assert "The database files are kept." in site.done("playbooks/remove.yml", "-e", "stop_cluster=cluster1")
    assert not site.processes("")
    assert all((site.lab / host / "data/chunk-000000.000000").is_file() for host in HOSTS)
    left = {str(path.relative_to(site.lab)) for path in site.lab.glob("node1/*/*")}
    kept = [path for path in left if path.startswith(("node1/config/", "node1/software/")) and path[-1] != "~"]
    # Where the data are and which, so that a later deployment does not miss them.
    assert sorted(kept) == ["node1/config/database.yaml.data", "node1/config/database.yaml.history"]


@pytest.mark.slow
def test_data_are_removed_by_the_name_of_the_cluster_and_only_where_all_machines_succeed(cluster: Site) -> None:
    site = cluster
    done = site.play("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
    assert done.returncode == 0, done.stdout + done.stderr
    assert not site.processes("es-manager.pyz")
    assert not site.node_processes()
    assert "cluster1: stopped on node1, node2, node3" in done.stdout
    assert "[WARNING]: stop_cluster=cluster1 is the default" in done.stderr + done.stdout
    again = site.play("playbooks/stop.yml")
    assert set(changed(again.stdout).values()) == {0}
    wrong = site.refused("playbooks/remove.yml", "-e", "database_remove_data=cluster2")
    assert "database_remove_data is cluster2, but the cluster is cluster1" in wrong
    with subprocess.Popen(["/bin/sleep", "100"], cwd=next((site.lab / "node2/software").glob("*/"))) as user:
        late = site.play("playbooks/remove.yml", *REMOVE_DATA)
        user.kill()
    assert late.returncode != 0
    assert "No data were removed, because the removal failed before on node2" in late.stdout
    assert all((site.lab / host / "data/chunk-000000.000000").is_file() for host in HOSTS)


@pytest.mark.slow
@pytest.mark.skipif(os.geteuid() != 0, reason="only root mounts")
def test_data_on_a_mount_are_removed_and_the_mount_stays(cluster: Site) -> None:
    site = cluster
    site.play("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
    site.play("playbooks/remove.yml")
    mounted = (
        'cd "$1"; shift; mount -t tmpfs none node1/data; touch node1/data/writer.chk\n'
        "mv node2/data node2/disk; ln -s disk node2/data\n"
        '"$@"; status=$?; ls -A node1/data node2/disk >left; umount node1/data && exit $status'
    )
    done = site.play(
        "playbooks/remove.yml", *REMOVE_DATA, within=("unshare", "-m", "sh", "-c", mounted, "sh", str(site.lab))
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert (site.lab / "left").read_text().split() == ["node1/data:", "node2/disk:"]
    assert (site.lab / "node2/data").is_symlink()
    assert not (site.lab / "node3/data").exists()
    assert not list(site.lab.glob("node*/config/*.data"))
    site.play("playbooks/remove.yml", *REMOVE_DATA)
    assert set(changed(site.play("playbooks/remove.yml", *REMOVE_DATA).stdout).values()) == {0}
    (site.lab / "node2/data").unlink()  # other tests get this cluster
    (site.lab / "node2/disk").rmdir()


def test_only_the_jobs_of_an_unmanaged_node_would_go(tmp_path: Path) -> None:
    Database(tmp_path / "volume").write(10)
    variables = {
        "ansible_connection": "local",
        "ansible_host": "127.1.79.20",
        "ansible_python_interpreter": sys.executable,
        "eventstore_managed": False,
        "eventstore_version": "26.0.4",
        "eventstore_cluster_name": "boxed",
        "eventstore_tls": "insecure",
        "eventstore_data_dir": str(tmp_path / "volume"),
        "eventstore_config_dir": str(tmp_path / "etc"),
    }
    project = Project(tmp_path, contextlib.ExitStack())
    project.groups["eventstore"] = {"hosts": {"box": variables}}
    output = project.run(ROOT / "playbooks/remove.yml", "--check")
    for part in ("services", "software", "data"):
        assert re.search(rf"TASK \[Remove the {part}\] \*+\nskipping", output), output
    assert "boxed: the jobs would be removed. The node, its data and its backups stay." in output
