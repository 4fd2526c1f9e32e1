# SPDX-License-Identifier: GPL-3.0-or-later
"""Two machines more in the inventory of three that run: refused while the three run, done with an outage."""

from __future__ import annotations

import typing as t
import uuid
from pathlib import Path

import pytest
import yaml

from tests.support.default_site import MODERN, DefaultSite
from tests.support.lab_site import HOSTS, Site, wait_for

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
def site(tmp_path: Path) -> t.Iterator[DefaultSite]:
    made = DefaultSite(tmp_path, NET, **MODERN)
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


@pytest.mark.slow
def test_with_an_outage_the_cluster_grows(site: DefaultSite) -> None:
    event = str(uuid.uuid4())
    assert site.append(site.master(), event) == 201
    add_machines(site, "inventory")
    for playbook, *arguments in (
        ("playbooks/stop.yml", "-e", "stop_cluster=cluster1"),
        ("site.yml", "-e", "quorum_until=quorum", "--limit", "node1,node2,node3"),
        ("site.yml",),
    ):
        done = site.play(playbook, *arguments)
        assert done.returncode == 0, done.stdout + done.stderr
    nodes = [f"{NET}.{last}:2113" for last in range(11, 16)]
    wait_for(lambda: site.has_leader(4, nodes))
    wait_for(lambda: all(event in site.stored(node) for node in nodes))
    (secrets,) = {(site.lab / host / "config/cluster.secrets").read_text() for host in (*HOSTS, *NEW)}
    assert site.login.password in secrets
