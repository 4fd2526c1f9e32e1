# SPDX-License-Identifier: GPL-3.0-or-later
"""A restore is not repeated unasked, deletes old data only where that helps, and copies only from equal logs."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import planner, resumption
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.request import RestoreRequest

GIB, NOW, EARLIER = 1024**3, "20261219T000000Z", "b@20261218T000000Z"
CHOSEN: t.Any = {
    "kind": "backup",
    "epoch": "one",
    "kept": {"end": 900},
    "base_end": 1000,
    "is_whole": True,
    "may_revive": False,
    "faults": [],
    "history": "original",
    "proposal": 1,
    "time_before": 0,
}


def test_restore_again_must_name_this_cluster() -> None:
    planner.check_request(RestoreRequest("orders", restore_again="orders"), None)
    with pytest.raises(planner.Refusal) as refused:
        planner.check_request(RestoreRequest("orders", restore_again="true"), None)
    assert [problem.code for problem in refused.value.problems] == ["restored-before"]


def test_a_finished_restore_is_not_repeated_for_the_whole_cluster() -> None:
    nodes: t.Any = {"1": {"history": EARLIER}, "2": {"history": EARLIER}}
    with pytest.raises(planner.Refusal) as refused:
        planner.begin_or_resume(RestoreRequest("orders"), "b", nodes, {}, NOW)
    assert [problem.code for problem in refused.value.problems] == ["restored-before"]
    assert planner.begin_or_resume(RestoreRequest("orders", ["es1"], ["es2"]), "b", nodes, {}, NOW).history == ""


def test_the_newest_unfinished_restore_is_resumed_even_if_only_one_node_has_begun_it() -> None:
    nodes: t.Any = {"1": {"restore": "b@20261217T000000Z"}, "2": {"restore": EARLIER}, "3": {}}
    plan = planner.begin_or_resume(RestoreRequest("orders"), "b", nodes, {}, NOW)
    assert (plan.history, plan.is_resumed) == (EARLIER, True)


def test_latest_means_an_unfinished_restore_only_for_the_same_point() -> None:
    nodes: t.Any = {"1": {}, "2": {"restore": EARLIER}}
    assert resumption.find_unfinished_backup(nodes, "") == "b"
    assert resumption.find_unfinished_backup(nodes, "500") == ""


def test_no_host_deletes_its_data_if_another_would_still_lack_room() -> None:
    work: t.Any = {}
    for host, old in (("es1", 5 * GIB), ("es2", 0), ("es3", 5 * GIB)):
        disk = {"path": "/data", "device": "1", "free": GIB, "needed": 2 * GIB, "old": old, "abandoned": 0}
        work[host] = {"database": {"disks": [disk], "rebuild": 0, "position": 900}}
    request, plan = RestoreRequest("orders", restore_discard="orders"), RestorePlan(EARLIER, backup="b")
    assert list(planner.choose_data_to_delete(request, plan, {"es1": work["es1"]}).delete_data_on) == ["es1"]
    with pytest.raises(planner.Refusal, match="do not fit"):
        planner.choose_data_to_delete(request, plan, work)


@pytest.mark.parametrize(
    "difference",
    [
        {"epoch": "two"},
        {"kept": {"end": 899}},
        {"is_whole": False},
        {"may_revive": True},
        {"faults": ["chunk-000000.000000"]},
        {"history": EARLIER},
    ],
    ids=repr,
)
def test_only_logs_that_give_the_same_events_are_sources(difference: dict[str, t.Any]) -> None:
    own = {**CHOSEN, "kind": "node"}
    survey: t.Any = {"offers": [CHOSEN, {**CHOSEN, **difference}, own]}
    assert planner.list_equal_offers(CHOSEN, survey, EARLIER) == [own, CHOSEN]


@pytest.mark.parametrize(
    ("source", "may_delete"), [({"source": {"machine": "the repository", "name": "a log"}}, True), ({}, False)]
)
def test_the_repository_can_stand_in_for_deleted_data(source: dict[str, t.Any], may_delete: bool) -> None:
    disk = {"path": "/data", "device": "1", "free": GIB, "needed": GIB, "old": GIB, "abandoned": 0}
    work: t.Any = {"es1": {"database": {"disks": [disk], "rebuild": 0}}}
    request, plan = RestoreRequest("orders", restore_discard="orders"), RestorePlan(EARLIER, **source)
    if may_delete:
        assert planner.choose_data_to_delete(request, plan, work).delete_data_on
    else:
        with pytest.raises(planner.Refusal):
            planner.choose_data_to_delete(request, plan, work)


def test_only_the_nodes_in_sync_within_the_limit_count_against_the_quorum() -> None:
    members = [{"host": "es1", "in_sync": False}, {"host": "es2", "in_sync": True}, {"host": "es3", "in_sync": True}]
    gossip: t.Any = {"members": members, "has_quorum": True, "can_lose": 0}
    planner.check_request(RestoreRequest("orders", ["es1"], ["es2", "es3"]), gossip)
    with pytest.raises(planner.Refusal):
        planner.check_request(RestoreRequest("orders", ["es2"], ["es1", "es3"]), gossip)


@pytest.mark.parametrize(
    ("history", "is_refused"), [("1-n@2", True), ("1-n@4", True), ("1-n@5", False), ("promotion-500@3", False)]
)
def test_latest_is_refused_from_the_first_to_the_last_second_in_question(history: str, is_refused: bool) -> None:
    assert bool(resumption.check_latest_is_meant({"a": {"history": history}}, "4-n", "2")) == is_refused


def test_a_clone_that_has_replaced_all_data_is_finished_and_not_repeated() -> None:
    nodes = {"a": {"history": EARLIER, "restore": EARLIER}}
    assert resumption.choose_restore_name(nodes, "b", NOW, again=False, is_clone=True) == EARLIER
    assert not resumption.has_replaced_all_data({"a": {"history": EARLIER}}, EARLIER)
