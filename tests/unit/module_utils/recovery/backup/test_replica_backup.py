# SPDX-License-Identifier: GPL-3.0-or-later
"""A read-only replica is backed up if no voter is there to choose, and only with all that the leader had."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import source_node
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import job_lock
from tests.doubles.gossip.answers import judge
from tests.doubles.gossip.two_sites import FIRST, HEALTHY, LEADERLESS, SECOND, make_target, place, sweep

ALL = [f"es{number}" for number in (*FIRST, *SECOND)]


def rank(said, hosts, silent=(), stored=()):
    return [member["host"] for member in source_node.rank(judge(*sweep(said, silent).views), hosts, stored)]


def test_each_voter_comes_before_the_replicas_and_one_that_lags_last():
    assert rank(HEALTHY, ALL) == ["es2", "es3", "es1", "es4", "es5", "es6"]
    assert rank(place(900, 100, 900, 900), ALL[3:]) == ["es5", "es6", "es4"]


@pytest.mark.parametrize(
    ("said", "silent"), [({**HEALTHY, 4: "ReadOnlyLeaderless"}, ()), (HEALTHY, [4]), (LEADERLESS, FIRST)]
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
        (sweep({**place(900), 4: "ReadOnlyReplica at=999 id=other", 5: HEALTHY[5], 6: HEALTHY[6]}), "replica-lagging"),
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
    assert rank(HEALTHY, ALL, stored=stored) == ["es1", "es3", "es2", "es6", "es4", "es5"]
