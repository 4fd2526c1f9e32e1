# SPDX-License-Identifier: GPL-3.0-or-later
"""The patterns of es_leader_last give a play all machines of the group, and the leader's last."""

from __future__ import annotations

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from ansible_collections.eventstore.cluster.plugins.filter.es_leader_last import es_leader_last

MACHINES = ["es1", "es2", "es3"]


def match(hostvars: dict[str, dict[str, object]], limit: str | None = None) -> list[str]:
    """Return the hosts of the play, as Ansible's inventory finds them."""
    inventory = InventoryManager(DataLoader(), parse=False)
    inventory.add_group("orders")
    for machine in MACHINES:
        inventory.add_host(machine, "orders")
    inventory.add_host("web", "all")
    inventory.subset(limit)
    return [host.name for host in inventory.get_hosts(es_leader_last("orders", {"orders": MACHINES}, hostvars))]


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
    assert es_leader_last("orders", {}, {}) == ["orders"]


def test_a_machine_without_variables_is_still_in_the_play() -> None:
    assert match({}) == MACHINES
