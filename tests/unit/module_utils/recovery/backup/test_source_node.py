# SPDX-License-Identifier: GPL-3.0-or-later
"""Of which node a backup is made, and where one may be restored."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.settings import Unknown, build_settings
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import source_node, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.source_node import (
    choose,
    require_restorable,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import job_lock
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, judge, judge_logs, manager, node
from tests.doubles.gossip.two_sites import FIRST, LEADERLESS, SECOND, make_target, place, sweep
from tests.doubles.gossip.two_sites import HEALTHY as TWO_SITES

HOSTS = ["host1", "host2", "host3"]


def test_a_backup_is_of_the_same_slave_each_time_and_of_the_master_only_if_it_is_alone() -> None:
    healthy = judge(*(node(number, HEALTHY) for number in (1, 2, 3)))  # n1 is leader
    assert choose(healthy, HOSTS)["name"] == "n2"
    assert choose(healthy, ["host1", "host3"])["name"] == "n3"
    assert choose(healthy, ["host1"])["name"] == "n1"
    with pytest.raises(GossipError, match=r"no node of the hosts .* \(n1 Master, n2 Slave, n3 Slave\)"):
        choose(healthy, ["host4"])


@pytest.mark.parametrize(
    ("states", "order"),
    [
        (("Master at=9", "Slave at=8", "Slave at=9"), ["n3", "n1", "n2"]),
        (("Master at=9", "Slave at=8", "Slave at=8"), ["n1", "n2", "n3"]),
        (("Master at=9 chaser=8", "Slave at=8", "Slave at=8"), ["n2", "n3", "n1"]),
    ],
)
def test_logs_that_stand_still_come_last_and_prevent_no_backup(states: tuple[str, ...], order: list[str]) -> None:
    facts = judge_logs(*(node(number, cluster_of(*states)) for number in (1, 2, 3)))
    assert [member["name"] for member in source_node.rank(facts, HOSTS)] == order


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


# ----------------------------------------------------------------------------------------------------------------------
# A read-only replica is backed up if no voter is there to choose, and only with all that the leader had.

ALL = [f"es{number}" for number in (*FIRST, *SECOND)]


def rank(said, hosts, silent=(), stored=()):
    return [member["host"] for member in source_node.rank(judge(*sweep(said, silent).views), hosts, stored)]


def test_each_voter_comes_before_the_replicas_and_one_that_lags_last():
    assert rank(TWO_SITES, ALL) == ["es2", "es3", "es1", "es4", "es5", "es6"]
    assert rank(place(900, 100, 900, 900), ALL[3:]) == ["es5", "es6", "es4"]


@pytest.mark.parametrize(
    ("said", "silent"), [({**TWO_SITES, 4: "ReadOnlyLeaderless"}, ()), (TWO_SITES, [4]), (LEADERLESS, FIRST)]
)
def test_a_replica_that_follows_no_leader_is_not_chosen(said, silent):
    with pytest.raises(GossipError, match="no backup was made"):
        rank(said, ["es4"], silent)


def require_current(monkeypatch, number, *sweeps, missing=0):
    """Return the sweeps that were not needed."""
    rest = list(sweeps)
    monkeypatch.setattr(query, "ask", lambda *_arguments: (rest.pop(0) if len(rest) > 1 else rest[0]).views)
    cluster = {"name": "orders", "endpoints": ["10.0.0.1:2113"], "cluster_size": 3}
    assert job_lock.Exclusive(cluster, "no backup was made").require_current(make_target(number)) == missing
    return rest


def test_the_copy_waits_for_what_the_leader_had_and_not_for_later_writes(monkeypatch):
    sweeps = [sweep(place(end, at, 0, 0)) for end, at in ((200, 100), (300, 199), (400, 200), (500, 500))]
    assert require_current(monkeypatch, 4, *sweeps) == sweeps[3:]
    assert require_current(monkeypatch, 2, *sweeps) == sweeps[1:]


@pytest.mark.parametrize(
    ("cluster", "code"),
    [
        (sweep(place(900, 899, 900, 900)), "replica-lagging"),
        (
            sweep({**place(900), 4: "ReadOnlyReplica at=999 id=other", 5: TWO_SITES[5], 6: TWO_SITES[6]}),
            "replica-lagging",
        ),
        (sweep({**place(900, 0, 900, 900), 4: "ReadOnlyLeaderless at=100"}), "replica-leaderless"),
        (sweep(LEADERLESS, FIRST), "no-quorum"),
    ],
)
def test_a_stale_replica_is_refused(monkeypatch, cluster, code):
    monkeypatch.setattr(job_lock, "CATCH_UP_S", 0.0)
    with pytest.raises(ServiceError, match="no backup was made") as refusal:
        require_current(monkeypatch, 4, cluster)
    assert refusal.value.codes == (code,)


def test_a_follower_is_waited_for_and_its_remaining_lag_is_returned(monkeypatch):
    positions = ((200, 100), (300, 199), (400, 200), (500, 500))
    sweeps = [sweep({**place(end, 0, 0, 0), 2: f"Follower at={at}"}) for end, at in positions]
    assert require_current(monkeypatch, 2, *sweeps) == sweeps[3:]
    monkeypatch.setattr(job_lock, "CATCH_UP_S", 0.0)
    require_current(monkeypatch, 2, sweeps[0], missing=100)


def test_the_node_of_the_last_upload_stays_first_as_leader_but_no_replica_overtakes_a_voter():
    years = {"es3": 2020, "es1": 2021, "es6": 2022, "es2": 2099}
    stored = ["notes.txt", *(f"{year}0101T000000Z-{host}-database" for host, year in years.items())]
    assert rank(TWO_SITES, ALL, stored=stored) == ["es1", "es3", "es2", "es6", "es4", "es5"]
