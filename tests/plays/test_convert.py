# SPDX-License-Identifier: GPL-3.0-or-later
"""A single node becomes a cluster of three, and another host the single node, while events are appended."""

from __future__ import annotations

import typing as t
import uuid

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.plays.conftest import KINDS
from tests.support.default_site import MODERN, DefaultSite
from tests.support.lab_site import HOSTS, Site, append, changed, kill_after_a_change, lose_power, stored, wait_for
from tests.support.slices import mark_slice, take_slice

NET = "127.0.234"
SCALE = ("playbooks/scale.yml", "-e", "stop_cluster=cluster1")

# It must not matter while no node runs.
UNREACHABLE_REPOSITORY = ("-e", "eventstore_backup_repository=/dev/null/backups eventstore_backup_passphrase=secret")


@pytest.fixture
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[DefaultSite]:
    """A single node with TLS that runs on node1, and three hosts in the inventory."""
    folder = tmp_path_factory.mktemp("convert")
    made = DefaultSite(
        folder,
        NET,
        **MODERN,
        eventstore_backup_dir=f"{folder}/backups/{{{{ inventory_hostname }}}}",
    )
    try:
        keep_only(made, "node1")
        made.deploy()
        keep_only(made, "node1", "node2", "node3")
        yield made
    finally:
        made.remove()


def keep_only(site: Site, *hosts: str) -> None:
    for host in ("node1", "node2", "node3"):
        site.set_host(host, eventstore_leaving=host not in hosts)


def list_states(site: DefaultSite) -> list[str]:
    return [site.ask_state(node) for node in site.nodes]


def read_sizes(site: Site) -> dict[str, int]:
    files = site.lab.glob("node*/config/database.yaml")
    return {path.parts[-3]: yaml.safe_load(path.read_text())["ClusterSize"] for path in files}


def list_hosts_with_data(site: Site) -> list[str]:
    return sorted(path.parts[-3] for path in site.lab.glob("node*/data/writer.chk"))


def test_the_last_node_first_gets_the_events_that_only_leaving_nodes_have(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> None:
    """A run was killed after it had stopped and held all nodes, and the one that stays has missed a write."""
    site = Site(tmp_path_factory.mktemp("ahead"), NET, **KINDS["modern"])
    request.addfinalizer(site.remove)
    site.deploy()
    leader, event = site.master(), str(uuid.uuid4())
    last, address = next(pair for pair in zip(HOSTS, site.nodes) if pair[1] != leader)
    lose_power(site, last)
    assert append(leader, event) == 201
    lose_power(site, *HOSTS)
    for config in site.lab.glob("node*/config/database.yaml"):
        holds.acquire(str(config), holds.SCALE, "a killed run")

    keep_only(site, last)
    site.done(*SCALE)
    assert event in stored(address)
    assert (read_sizes(site), list_hosts_with_data(site)) == ({last: 1}, [last])


@pytest.mark.slow  # the decisions: tests/unit/module_utils/deploy/plan/test_conversion.py
def test_no_acknowledged_event_is_lost_either_way(site: DefaultSite) -> None:
    with site.make_writer() as writer:
        wait_for(lambda: writer.acknowledged, 30)
        assert "writes-stop" in site.refused("playbooks/scale.yml")
        assert "eventstore.cluster.scale" in site.refused("playbooks/site.yml")
        site.done(*SCALE)
        assert sorted(list_states(site)) == ["follower", "follower", "leader"]
        assert not list((site.folder / "backups").glob(".*"))
        assert not list(site.lab.glob("node*/data/before-restore-*/writer.chk"))

        last = list_states(site).index("follower")  # so it needs a switchover
        host = f"node{last + 1}"
        keep_only(site, host)
        state = site.state()
        assert "set aside the data of" in site.done("playbooks/scale.yml", "--check")
        assert site.state() == state
        site.done(*SCALE, *UNREACHABLE_REPOSITORY)
        before = len(writer.acknowledged)
        wait_for(lambda: len(writer.acknowledged) > before, 30)
    assert not writer.lost(site.nodes[last])
    assert sorted(list_states(site)) == ["", "", "leader"]
    assert (read_sizes(site), list_hosts_with_data(site)) == ({host: 1}, [host])
    assert len(list(site.lab.glob("node*/data/before-restore-*/writer.chk"))) == 2
    assert set(changed(site.play(*SCALE).stdout).values()) == {0}


@pytest.mark.slow  # as above
@pytest.mark.parametrize("loses_power", take_slice([False, True], 2))
def test_the_next_run_finishes_after_a_kill_at_each_change(site: DefaultSite, loses_power: bool) -> None:
    with site.make_writer() as writer:
        wait_for(lambda: writer.acknowledged, 30)
        kill_at_each_change(site, loses_power=loses_power)
        wait_for(lambda: sorted(list_states(site)) == ["follower", "follower", "leader"], 60)
        keep_only(site, "node3")
        kill_at_each_change(site, loses_power=loses_power)
    assert not writer.lost(site.nodes[2])
    assert (read_sizes(site), list_hosts_with_data(site)) == ({"node3": 1}, ["node3"])


def kill_at_each_change(site: DefaultSite, *, loses_power: bool) -> None:
    """Kill the play whenever it has changed a file of a node, and run it again, until one run ends by itself."""

    def observe() -> object:
        names = {path for path in site.lab.glob("node*/config/database.yaml*") if not path.name.endswith("~")}
        return names, read_sizes(site), list_hosts_with_data(site)

    chosen = mark_slice(5)
    for _run in range(40):
        with site.start(*SCALE) as play:
            is_over = not kill_after_a_change(play, observe, chosen)
            printed = play.communicate()[0]
        sizes = read_sizes(site)
        assert 1 not in sizes.values() or len(sizes) < 3, "two nodes could elect a leader beside the single one"
        if is_over and play.returncode == 0:
            return
        assert not is_over or "not-healthy" in printed, printed  # the killed run left a node that is not back yet
        is_cluster = list(sizes.values()) == [3, 3, 3] and not list(site.lab.glob("node*/config/*.hold"))
        if loses_power and not is_cluster:  # the lab starts no node after a boot
            lose_power(site, "node1", "node2", "node3")
    raise AssertionError(printed)
