# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks that need several nodes, on the cluster that users get. It grows from one node, and the tests share it.

A playbook of the operator imports each of them and sets a variable, which every host must therefore record.
"""

from __future__ import annotations

import contextlib
import typing as t

import psutil
import pytest

from tests.doubles import corruption
from tests.plays.default_cluster import ATOMPUB, Cluster, Project
from tests.support.lab_site import wait_for

pytestmark = pytest.mark.slow  # CI runs it before all other slow tests
CONFIRMED = ("-e", "stop_cluster=orders")


@pytest.fixture(scope="module")
def orders(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Cluster]:
    """One running node, whose log has a complete chunk. The inventory has two more hosts."""
    with contextlib.ExitStack() as stack:
        cluster = Cluster(Project(tmp_path_factory.mktemp("cluster"), stack), "orders", "127.1.75", "26.1.0")
        cluster.own_variables = dict(ATOMPUB)
        cluster.play("site")
        while not (cluster.locate("orders1") / "data/chunk-000001.000000").exists():
            cluster.write(padding=4000)
        cluster.add_host()
        cluster.add_host()
        yield cluster


@pytest.fixture
def site(orders: Cluster) -> t.Iterator[Cluster]:
    """Three nodes. Whatever a test does, they must end with the same secrets and pass ``check``."""
    if not orders.locate("orders3").exists():
        orders.play("scale", *CONFIRMED)
    login = orders.login
    yield orders
    orders.probe = None
    orders.check()
    assert orders.login == login


def test_one_node_grows_to_three(orders: Cluster) -> None:
    orders.rehearse("scale", *CONFIRMED)
    assert sorted(orders.list_roles()) == ["follower", "follower", "leader"]
    orders.check()


def test_the_leadership_moves_to_the_requested_host(site: Cluster) -> None:
    follower = list(site.hosts)[site.list_roles().index("follower")]
    site.probe = site.list_roles
    site.rehearse("move_leader", "-e", f"move_leader_to={follower}")
    assert site.read_info(follower)["state"] == "leader"


def test_a_corrupt_chunk_is_replaced_from_another_node(site: Cluster) -> None:
    follower = list(site.hosts)[site.list_roles().index("follower")]
    chunk = site.locate(follower) / "data/chunk-000000.000000"
    intact = chunk.read_bytes()
    corruption.flip(chunk, 2000)
    site.rehearse("repair", "--limit", follower)
    assert chunk.read_bytes() == intact


def test_the_cluster_recovers_after_a_loss_of_power(site: Cluster) -> None:
    lost = [process for host in site.hosts for process in site.list_processes(host)]
    for process in lost:
        process.kill()
    psutil.wait_procs(lost, timeout=10)
    site.rehearse("recover")


def test_a_new_replica_takes_the_place_of_a_voter(site: Cluster) -> None:
    replica = site.add_host(eventstore_role="read_only")
    site.play("site")
    wait_for(lambda: site.read_info(replica).get("state") == "readonlyreplica")
    site.check()
    site.hosts[replica]["eventstore_role"], site.hosts["orders1"]["eventstore_role"] = "voting", "read_only"
    site.rehearse("promote")
    first, *others = site.list_roles()
    assert (first, sorted(others)) == ("readonlyreplica", ["follower", "follower", "leader"])
