# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of restore and clone."""

from __future__ import annotations

import typing as t
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import REPOSITORY
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import costs, open_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import planner, resumption
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.plan import RestorePlan
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.planner import Refusal
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.request import RestoreRequest

GIB, NOW, BEGUN = 1024**3, "20261219T000000Z", "b@20261218T000000Z"
OLD, HALF, PUT = {"history": "original"}, {"restore": BEGUN}, {"history": BEGUN, "restore": BEGUN}
CONFIRMED = RestoreRequest("orders", stop_cluster="orders")
DISCARDING = replace(CONFIRMED, restore_discard="orders")
OF_BACKUP, OF_LOGS = RestorePlan(BEGUN, backup="b", preview=["Dropped: 3"]), RestorePlan(BEGUN)


def gossip(can_lose: int, *, has_quorum: bool = True) -> t.Any:
    return {"members": [{"host": "es1", "in_sync": True}], "has_quorum": has_quorum, "can_lose": can_lose}


def work(free: float, old: float = 0, nodes: str = "a", rebuild: int = 0) -> t.Any:
    disk = costs.DiskUse(path="/data", device="1", free=int(free * GIB), needed=GIB, old=int(old * GIB), abandoned=0)
    return {"es1": {node: {"disks": [disk], "rebuild": rebuild * GIB, "position": 900} for node in nodes}}


def list_deletions(request: RestoreRequest, draft: RestorePlan, needs: costs.Work) -> tuple[list[str], list[str]]:
    plan = planner.choose_data_to_delete(request, draft, needs)
    return list(plan.delete_data_on), list(plan.delete_index_on)


@pytest.mark.parametrize(
    ("asked", "cluster", "reason"),
    [
        ({}, gossip(0), "not known to have quorum"),
        ({}, gossip(1, has_quorum=False), "not known to have quorum"),
        ({}, None, "not known to have quorum"),
        ({"until": "5"}, gossip(1), "all later events again"),
        ({"clone_of": "shop"}, gossip(1), "must get the same data"),
        ({"restore_discard": "true"}, gossip(1), "restore_discard is true"),
    ],
)
def test_a_restore_of_some_hosts_is_refused(asked: t.Any, cluster: t.Any, reason: str) -> None:
    request = RestoreRequest("orders", ["es1"], ["es2", "es3"])
    planner.check_request(request, gossip(1))
    with pytest.raises(Refusal, match=reason):
        planner.check_request(replace(request, **asked), cluster)


@pytest.mark.parametrize(
    ("nodes", "staged", "steps"),
    [
        ((OLD, OLD), {"history": BEGUN}, (f"b@{NOW}", True, True)),
        ((PUT, OLD), None, (BEGUN, True, True)),
        ((PUT, HALF), {"history": BEGUN}, (BEGUN, False, True)),
        ((PUT, OLD), {"history": "other@1"}, (BEGUN, True, True)),
        ((PUT, HALF), {"history": "", "purpose": "b"}, (BEGUN, False, True)),  # staged by 2.3.0
        ((PUT, HALF), {"history": "", "purpose": "c"}, (BEGUN, True, True)),
        ((PUT, PUT), None, (BEGUN, False, False)),
        (({"history": "c@20300101T000000Z"}, OLD), None, ("b@20300101T000001Z", True, True)),
    ],
)
def test_what_is_left_of_a_restore(nodes: t.Any, staged: t.Any, steps: tuple[str, bool, bool]) -> None:
    found = planner.begin_or_resume(CONFIRMED, "b", dict(zip("12", nodes)), {"2": staged} if staged else {}, NOW)
    assert (found.history, found.must_stage, found.must_replace) == steps


@pytest.mark.parametrize("typed", ["", "true", "order"])
def test_only_a_dry_run_needs_no_confirmation(typed: str) -> None:
    planner.require_confirmation(RestoreRequest("orders", is_dry_run=True), OF_BACKUP)
    with pytest.raises(Refusal, match=r"replaces all data of orders.*\nDropped: 3"):
        planner.require_confirmation(RestoreRequest("orders", stop_cluster=typed), OF_BACKUP)


@pytest.mark.parametrize("is_dry_run", [False, True])
@pytest.mark.parametrize(
    ("needs", "discard", "is_backed_up", "remedies"),
    [
        (work(1.4, 1), "", True, 1),
        (work(2, 0, "ab"), "", True, 0),
        (work(1, 0.2), "orders", True, 0),
        (work(1, 1), "orders", False, 0),
        (work(2, 2, rebuild=2), "", False, 1),
        (work(2, 0.5, rebuild=2), "orders", True, 0),
        (work(1, 1, rebuild=2), "orders", True, 0),
        (work(3, 0, "ab", rebuild=1), "", True, 0),
    ],
)
def test_what_does_not_fit_is_refused(needs, discard: str, is_backed_up: bool, remedies: int, is_dry_run: bool) -> None:
    request = replace(CONFIRMED, restore_discard=discard, is_dry_run=is_dry_run)
    with pytest.raises(Refusal) as raised:
        planner.choose_data_to_delete(request, OF_BACKUP if is_backed_up else OF_LOGS, needs)
    assert ([it.code for it in raised.value.problems], len(raised.value.remedies)) == (["restore-space"], remedies)


@pytest.mark.parametrize(("free", "hosts"), [(1, ["es1"]), (2, [])])
def test_old_data_are_discarded_only_where_necessary(free: int, hosts: list[str]) -> None:
    assert list_deletions(DISCARDING, OF_BACKUP, work(free, 1)) == (hosts, [])


def test_old_servers_open_each_chunk_five_times(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(open_files, "read_limit", lambda _service: 32768)
    open_files.require_enough(7500, "24.10.14", "es-orders")
    with pytest.raises(ServiceError, match="needs 37,600 open files"):
        open_files.require_enough(7500, "23.10.6", "es-orders")


def test_a_clone_to_a_time_may_discard_because_it_needs_no_old_file() -> None:
    request = replace(DISCARDING, clone_of="shop", until="5")
    assert list_deletions(request, OF_LOGS, work(1, 1)) == (["es1"], [])


def test_an_unconfirmed_run_offers_to_preview_an_offsite_backup() -> None:
    with pytest.raises(Refusal) as raised:
        planner.require_confirmation(RestoreRequest("orders", until="5"), replace(OF_LOGS, offsite_backup="b"))
    assert "backup_name=b" in str(raised.value.remedies[-1])


def test_only_the_old_index_is_discarded_if_only_its_rebuild_does_not_fit() -> None:
    assert list_deletions(DISCARDING, OF_LOGS, work(2, 2, rebuild=2)) == ([], ["es1"])


def test_only_a_new_restore_gets_its_position() -> None:
    new, begun = (planner.begin_or_resume(CONFIRMED, "b", {"1": node}, {}, NOW) for node in (OLD, HALF))
    assert [planner.add_fork_to_name(plan, work(2)).history for plan in (new, begun)] == [f"b@900@{NOW}", BEGUN]


def test_a_restore_of_some_hosts_begins_no_history_and_needs_no_confirmation() -> None:
    plan = RestorePlan("")
    assert planner.add_fork_to_name(plan, work(2)).history == ""
    planner.require_confirmation(RestoreRequest("orders", ["es1"], ["es2", "es3"]), plan)


@pytest.mark.parametrize(("purpose", "is_used"), [("b", False), (f"{NOW}-cut-900-0123abcd-for-orders", True)])
def test_a_whole_backup_that_an_old_release_has_staged_is_not_taken_for_its_cut(purpose: str, is_used: bool) -> None:
    assert planner.is_staged_for({"purpose": purpose, "history": "", "shared": 0}, f"b~900@{NOW}") == is_used


@pytest.mark.parametrize(("needs", "lost"), [(work(1, 1), "old data for good"), (work(2, 2, rebuild=2), "that index")])
def test_the_offer_to_make_room_says_what_it_deletes(needs: costs.Work, lost: str) -> None:
    with pytest.raises(Refusal) as raised:
        planner.choose_data_to_delete(CONFIRMED, OF_BACKUP, needs)
    assert lost in str(raised.value.remedies[0])


@pytest.mark.parametrize(("old", "is_suggested"), [(1, True), (0, False)])
def test_a_backup_is_suggested_only_if_deleting_the_data_would_make_room(old: int, is_suggested: bool) -> None:
    with pytest.raises(Refusal) as raised:
        planner.choose_data_to_delete(CONFIRMED, OF_LOGS, work(1, old))
    assert ("backup_name" in raised.value.heading) == is_suggested


@pytest.mark.parametrize(
    ("asked", "source", "lost"),
    [
        ({}, "a backup", "all events written after"),
        ({"until": "5"}, "an earlier point", "all events written after"),
        ({"clone_of": "shop"}, "shop", "all events of orders"),
    ],
)
def test_the_request_for_confirmation_says_what_is_lost(asked: t.Any, source: str, lost: str) -> None:
    with pytest.raises(Refusal, match=f"with those of {source}") as raised:
        planner.require_confirmation(RestoreRequest("orders", **asked), OF_LOGS)
    (remedy,) = raised.value.remedies
    assert lost in str(remedy)


@pytest.mark.parametrize("ready", ["2", "3", "23"])
def test_a_resumed_restore_stages_files_unless_each_remaining_node_has_them(ready: str) -> None:
    nodes: t.Any = {"1": PUT, "2": OLD, "3": OLD}
    staged: t.Any = {name: {"history": BEGUN} for name in ready}
    assert planner.begin_or_resume(CONFIRMED, "b", nodes, staged, NOW).must_stage == (ready != "23")


# ----------------------------------------------------------------------------------------------------------------------
# A restore is not repeated unasked, deletes old data only where that helps, and copies only from equal logs.

EARLIER = "b@20261218T000000Z"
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


@pytest.mark.parametrize(
    ("source", "deleting", "said"),
    [
        ("es1", ("es1", "es2", "es3"), "6.0 GiB pass through the controller while the nodes are stopped"),
        ("", ("es3",), "4.0 GiB pass through the controller while the nodes are stopped"),
        ("es1", ("es1",), ""),
        ("es1", (), ""),
        (REPOSITORY, ("es2", "es3"), ""),
    ],
)
def test_the_plan_says_what_passes_through_the_controller_in_the_outage(
    source: str, deleting: tuple[str, ...], said: str
) -> None:
    transfer = {"es1": [0], "es2": [2], "es3": [2, 2]}
    needs: t.Any = {host: dict(enumerate({"transfer": it * GIB} for it in sizes)) for host, sizes in transfer.items()}
    plan = replace(OF_BACKUP, files={source: "packed"}, delete_data_on=deleting)
    lines = replace(plan, relayed_bytes=planner.count_relayed_in_outage(plan, needs)).format_lines()
    assert "".join(line.partition(". ")[0] for line in lines if "controller" in line) == said
