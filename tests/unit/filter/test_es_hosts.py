# SPDX-License-Identifier: GPL-3.0-or-later
"""For turns, the patterns of es_hosts give a play all hosts of the group, and the leader's last."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible import constants
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from ansible_collections.eventstore.cluster.plugins.filter.es_hosts import es_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import schedule

MACHINES = ["es1", "es2", "es3"]


@pytest.fixture(autouse=True)
def _leave_one_turn(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    schedule.advance("es2", schedule.Stage.POSTPONED)


def match(hostvars: dict[str, dict[str, object]], limit: str | None = None) -> list[str]:
    """Return the hosts of the play, as Ansible's inventory finds them."""
    inventory = InventoryManager(DataLoader(), parse=False)
    inventory.add_group("orders")
    for machine in MACHINES:
        inventory.add_host(machine, "orders")
    inventory.add_host("web", "all")
    inventory.subset(limit)
    known = {host: {"groups": {"orders": MACHINES}, **hostvars.get(host, {})} for host in [*MACHINES, "web"]}
    patterns = es_hosts("orders", known, for_turns=True)
    return [host.name for host in inventory.get_hosts(patterns)]


def see_leader(leader: object, *members: object) -> dict[str, dict[str, object]]:
    return {
        host: {"ansible_facts": {"es_gossip": {"master": leader, "members": members}}} for host in [*MACHINES, "web"]
    }


@pytest.mark.parametrize(
    ("leader", "order"),
    [
        ({"host": "es1"}, ["es2", "es3", "es1"]),
        ({"host": "es3"}, MACHINES),
        ({"host": "web"}, MACHINES),
        (None, MACHINES),
    ],
)
def test_the_machine_of_the_leader_comes_last(leader: object, order: list[str]) -> None:
    assert match(see_leader(leader)) == order


def test_a_host_whose_node_is_not_in_sync_comes_first() -> None:
    silent = {"host": "es3", "asked": True, "in_sync": False, "answers": False}
    assert match(see_leader({"host": "es1"}, silent)) == ["es3", "es2", "es1"]


def test_a_limit_holds_and_its_excluded_machines_have_no_fact() -> None:
    hostvars = {**see_leader({"host": "es2"}), "es1": {"ansible_facts": {}}}
    assert match(hostvars, "es2,es3") == ["es3", "es2"]


def test_a_syntax_check_has_neither_variables_nor_the_group() -> None:
    assert es_hosts("orders", {}, for_turns=True) == ["orders"]


def test_a_machine_without_variables_is_still_in_the_play() -> None:
    assert match({}) == MACHINES


def test_a_lost_host_is_left_out() -> None:
    assert match({**see_leader({"host": "es1"}), "web": {"preflight_plan": {"lost": ["es3"]}}}) == ["es2", "es1"]


def test_a_play_has_no_hosts_once_all_turns_are_taken() -> None:
    schedule.advance("es2", schedule.Stage.BEGUN)
    assert match(see_leader({"host": "es1"})) == []
