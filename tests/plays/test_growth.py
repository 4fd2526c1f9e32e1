# SPDX-License-Identifier: GPL-3.0-or-later
"""Two machines more in the inventory of three that run: refused while the three run, done with an outage."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.support.lab_site import Site, curl, wait_for

NET = "127.0.107"
NEW = ("node4", "node5")


def add_machines(site: Site, folder: str) -> Path:
    """An inventory of the cluster with two machines more."""
    data = yaml.safe_load((site.folder / "inventory/hosts.yml").read_text())
    data["eventstore"]["hosts"].update({name: {"eventstore_int_ip": f"{site.net}.1{name[-1]}"} for name in NEW})
    path = site.folder / folder / "hosts.yml"
    path.parent.mkdir(exist_ok=True)
    path.write_text(yaml.safe_dump(data))
    return path.parent


@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        ((), "two-masters"),
        pytest.param(("--limit", "node4,node5"), "cluster-size-unknown", marks=pytest.mark.slow),
    ],
)
def test_new_nodes_do_not_start_beside_nodes_of_a_smaller_cluster(
    cluster: Site, monkeypatch: pytest.MonkeyPatch, arguments: tuple[str, ...], code: str
) -> None:
    monkeypatch.setattr(cluster, "inventory", add_machines(cluster, "bigger"))
    said = cluster.refused("playbooks/site.yml", *arguments)  # the lab's own would change the DNS name of the cluster
    assert f"{code}: node4/database and node5/database would start with ClusterSize 5" in said, said


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[Site]:
    made = Site(tmp_path, NET, eventstore_cluster_mode="nodes")
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


@pytest.mark.slow
def test_with_an_outage_the_cluster_grows(site: Site) -> None:
    add_machines(site, "inventory")
    site.done("lab/prepare.yml")  # adds them to the DNS name
    for playbook, *arguments in (
        ("playbooks/stop.yml", "-e", "stop_cluster=cluster1"),
        ("site.yml", "-e", "quorum_until=quorum", "--limit", "node1,node2,node3"),
        ("site.yml",),
    ):
        done = site.play(playbook, *arguments)
        assert done.returncode == 0, done.stdout + done.stderr
    wait_for(lambda: states() == ["master", *["slave"] * 4])


def states() -> list[str]:
    found = []
    for last in range(11, 16):
        status, body = curl(f"http://{NET}.{last}:2113/info")
        found.append(json.loads(body)["state"] if status == 200 else "")
    return sorted(found)
