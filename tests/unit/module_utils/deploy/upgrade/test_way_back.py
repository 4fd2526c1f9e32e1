# SPDX-License-Identifier: GPL-3.0-or-later
"""A half-done rolling upgrade is abandoned by one command where the old version can open what the new one has left."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import UpgradeError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks.all_machines import check_all_machines
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import routes
from tests.support.advice import read_advice


def run(old: str, new: str) -> dict[str, str]:
    return {"es1": old, "es2": new, "es3": old}


def list_arguments(text: object) -> list[str]:
    return [" ".join(advice.commands[0].arguments) for advice in read_advice(str(text))]


@pytest.mark.parametrize(("old", "new"), [("24.10.4", "24.10.14"), ("23.10.8", "24.10.4"), ("5.0.8", "5.0.11")])
def test_only_the_upgraded_nodes_go_back(old: str, new: str) -> None:
    (hop,) = routes.plan_way_back(run(old, new), old, new, "es2").hops
    assert (str(hop.start), str(hop.end), hop.nodes, hop.stops_all, hop.crossings) == (new, old, ("es2",), False, ())


@pytest.mark.parametrize(("old", "new"), [("23.10.6", "24.10.4"), ("23.10.6", "26.1.0")])
@pytest.mark.parametrize(("leader", "is_one_way"), [("es1", False), ("es2", True), ("", True)])
def test_what_a_new_leader_may_have_written_is_accepted(old: str, new: str, leader: str, is_one_way: bool) -> None:
    (risk,) = routes.plan_way_back(run(old, new), old, new, leader).hops[0].crossings
    assert (bool(risk.one_way), bool(risk.note)) == (is_one_way, not is_one_way)
    way_out = routes.advise_on_half_done_upgrade(run(old, new), new, leader)
    assert way_out
    assert bool(way_out.remedies[1].discards) is is_one_way
    assert (f"upgrade_accept={old}" in str(way_out.remedies[1])) is is_one_way


@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ("4.0.3", "4.1.4", "treat the index of this version as corrupt"),
        ("5.0.11", "20.10.6", "cannot run side by side"),
        ("26.1.0", "99.0.0", "does not know what 99.0.0 changes"),
    ],
)
def test_no_way_back_where_a_follower_changes_its_files(old: str, new: str, why: str) -> None:
    with pytest.raises(UpgradeError, match=f"cannot be abandoned: .*{why}") as refusal:
        routes.plan_way_back(run(old, new), old, new, "es1")
    assert "upgrade_abandon" not in str(refusal.value) + str(routes.advise_on_half_done_upgrade(run(old, new), new))


def test_an_upgrade_that_all_nodes_have_is_not_taken_back() -> None:
    with pytest.raises(UpgradeError, match="Only a restore can roll back"):
        routes.plan_way_back(run("24.10.14", "24.10.14"), "24.10.4", "24.10.14", "es1")


def test_the_second_run_has_nothing_to_do() -> None:
    assert routes.plan_way_back(run("24.10.4", "24.10.4"), "24.10.4", "24.10.14", "es1").hops == ()


BACK = "-e eventstore_version=24.10.4 -e upgrade_abandon=24.10.14"


def test_abandoning_with_the_new_inventory_does_not_go_on() -> None:
    with pytest.raises(UpgradeError) as refusal:
        routes.plan_way_back(run("24.10.4", "24.10.14"), "24.10.14", "24.10.14", "es1")
    assert list_arguments(refusal.value) == ["-e upgrade_accept=24.10.14", BACK]


def test_the_old_inventory_alone_takes_no_node_back() -> None:
    with pytest.raises(UpgradeError, match="An upgrade is incomplete") as refusal:
        routes.plan_route(run("24.10.4", "24.10.14"), "24.10.4")
    assert list_arguments(refusal.value) == ["-e eventstore_version=24.10.14 -e upgrade_accept=24.10.14", BACK]


def test_other_playbooks_do_not_advise_to_keep_one_of_two_versions() -> None:
    versions = run("24.10.4", "24.10.14")
    made = plan(
        {
            host: {
                "eventstore_int_ip": f"10.0.0.{host[-1]}",
                "eventstore_version": "24.10.14",
                "eventstore_tls": "insecure",
            }
            for host in versions
        }
    )
    members = [{"name": host, "es_version": version, "answers": True} for host, version in versions.items()]
    (problem,) = check_all_machines({"members": members, "master": None}, made, {})
    assert problem["code"] == "other-version"
    assert list_arguments(problem["hint"]) == ["-e upgrade_accept=24.10.14", BACK]


def test_a_finished_upgrade_is_not_reported_as_abandoned() -> None:
    with pytest.raises(UpgradeError, match="Only a restore can roll back"):
        routes.plan_way_back(run("24.10.14", "24.10.14"), "24.10.14", "24.10.14", "es1")


def test_no_rolling_upgrade_is_advised_between_versions_that_need_a_full_stop() -> None:
    assert routes.advise_on_half_done_upgrade(run("5.0.11", "20.10.6"), "20.10.6") is None


def test_exchanged_versions_get_the_right_command_to_abandon() -> None:
    with pytest.raises(UpgradeError) as refusal:
        routes.plan_way_back(run("24.10.4", "24.10.14"), "24.10.14", "24.10.4", "es1")
    assert list_arguments(refusal.value)[-1] == BACK


def test_the_advice_of_status_does_not_override_the_search_of_the_log() -> None:
    way_out = routes.advise_on_half_done_upgrade(run("24.10.14", "26.0.4"), "26.0.4", "es2")
    assert way_out
    assert list_arguments(way_out.remedies[1]) == ["-e eventstore_version=24.10.14 -e upgrade_abandon=26.0.4"]
    assert "shuts down every node of 24.10.14" in way_out.hint


def test_a_command_that_accepts_both_risks_names_both() -> None:
    way_out = routes.advise_on_half_done_upgrade(run("23.10.6", "26.0.4"), "26.0.4", "es2")
    assert way_out
    assert all(words in way_out.remedies[1].discards for words in ("checkpoints", "several streams"))
