# SPDX-License-Identifier: GPL-3.0-or-later
"""Of which node a backup is made, and where one may be restored."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.settings import Unknown, build_settings
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import source_node, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.source_node import (
    choose,
    require_restorable,
)
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, judge, manager, node

HOSTS = ["host1", "host2", "host3"]


def test_a_backup_is_of_the_same_slave_each_time_and_of_the_master_only_if_it_is_alone() -> None:
    healthy = judge(*(node(number, HEALTHY) for number in (1, 2, 3)))  # n1 is leader
    assert choose(healthy, HOSTS)["name"] == "n2"
    assert choose(healthy, ["host1", "host3"])["name"] == "n3"
    assert choose(healthy, ["host1"])["name"] == "n1"
    with pytest.raises(GossipError, match=r"no node of the hosts .* \(n1 Master, n2 Slave, n3 Slave\)"):
        choose(healthy, ["host4"])


def test_a_leader_that_was_just_cut_off_is_not_backed_up() -> None:
    alone = judge(node(1, cluster_of("Master", "Slave dead", "Slave dead")), node(2, REFUSED), node(3, REFUSED))
    assert alone["members"][0]["in_sync"]
    with pytest.raises(GossipError, match=r"no backup was made: no quorum .*\[no-quorum\]"):
        choose(alone, HOSTS)


def test_an_unknown_quorum_is_not_called_a_lost_one() -> None:
    unreached = judge(*(node(number, REFUSED) for number in (1, 2, 3)))
    unreached["problems"] = [{"code": "quorum-unknown", "text": "", "hint": "", "where": ""}]
    with pytest.raises(GossipError, match=r"\[quorum-unknown\]"):
        choose(unreached, HOSTS)


def cluster(*views: object) -> ClusterView:
    return ClusterView(views, 3)


def words(*members: str) -> dict[str, str]:
    return cluster_of(*(f"{member} at=1000" for member in members))


def test_one_node_is_restored_where_the_others_lead_and_go_further() -> None:
    there = words("Master", "Slave", "Slave dead")
    others = [node(1, there), node(2, there), node(3, REFUSED), manager(1, there), manager(2, there)]
    require_restorable(cluster(*others, manager(3, REFUSED)), "host3", 1000)
    with pytest.raises(ServiceError, match=r"a log up to 1000. They would make this node remove .* up to 1001"):
        require_restorable(cluster(*others, manager(3, REFUSED)), "host3", 1001)
    with pytest.raises(ServiceError, match=r"m3 on host3 \(10.0.0.3:30778\) must not run"):
        require_restorable(cluster(*others, manager(3, there)), "host3", 1000)


def test_a_cluster_is_restored_only_where_none_of_its_servers_runs() -> None:
    """Two empty nodes, or older ones, have emptied the restored one (3.4.0, 23.10.6, 24.10.4)."""
    silent = [node(number, REFUSED) for number in (1, 2, 3)]
    require_restorable(cluster(*silent, *(manager(number, REFUSED) for number in (1, 2, 3))), "host3", 1000)
    alone = words("Unknown", "Slave dead", "Slave dead")
    with pytest.raises(ServiceError, match=r"n1 on host1 \(10.0.0.1:2113\) must not run"):
        require_restorable(cluster(node(1, alone), *silent[1:]), "host3", 1000)
    with pytest.raises(ServiceError, match="m2 on host2"):
        require_restorable(cluster(*silent, manager(2, {"10.0.0.2/manager": "Manager"})), "host3", 1000)


def test_a_corrupt_node_is_copied_only_after_all_others_have_failed() -> None:
    healthy = judge(*(node(number, HEALTHY) for number in (1, 2, 3)))
    assert source_node.choose_next(healthy, HOSTS, {"n2": False, "n3": False}) == ("n1", True)
    assert source_node.choose_next(healthy, HOSTS, {"n2": False, "n3": True}) == ("n1", False)
    assert source_node.choose_next(healthy, HOSTS, {"n2": False, "n3": True, "n1": True}) == ("n3", True)


def test_a_host_without_a_node_in_sync_is_no_lost_quorum() -> None:
    with pytest.raises(GossipError) as refusal:
        choose(judge(*(node(number, HEALTHY) for number in (1, 2, 3))), ["host4"])
    assert not refusal.value.codes


def test_only_the_named_backup_is_restored(tmp_path: Path) -> None:
    backups, made = store.Store(str(tmp_path), "orders"), Backup("orders", "es1", "26.1.0", "1")
    with pytest.raises(ServiceError, match="This host has: none"):
        source_node.require_backup(backups, "1-es1")
    for name, text in (("1-es1", made.to_text()), ("2-es1", "damaged")):
        (backups.path / name).mkdir(parents=True)
        (backups.path / name / "backup.json").write_text(text)
    assert source_node.require_backup(backups, "1-es1").name == "1-es1"
    for name, text in (("", "no backup was named"), ("2-es1", "is not listed"), ("3-es1", "This host has: 1-es1")):
        with pytest.raises(ServiceError, match=text):
            source_node.require_backup(backups, name)


def test_a_cluster_is_restored_only_if_it_is_known_to_have_no_archive() -> None:
    source_node.require_no_archive(build_settings("26.1.0", {}, {}), "es1")
    with pytest.raises(ServiceError, match="has an archive"):
        source_node.require_no_archive(build_settings("26.1.0", {"Archive": {"Enabled": True}}, {}), "es1")
    with pytest.raises(ServiceError, match="may have an archive"):
        source_node.require_no_archive(build_settings("26.1.0", Unknown("its file"), {}), "es1")
