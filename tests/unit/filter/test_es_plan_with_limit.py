# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that are suggested for an inventory with two clusters fit the --limit of the run."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.eventstore.cluster.plugins.filter.es_plan import es_plan

INVENTORY = Path(__file__).parents[3] / "examples/two_clusters/hosts.yml"


@pytest.mark.parametrize(
    ("limit", "groups"),
    [
        (None, ["production", "staging"]),
        ("staging", ["staging"]),
        ("es2", ["production"]),
        ("es2,staging1", ["production", "staging"]),
    ],
)
def test_only_groups_with_a_host_within_the_limit_are_suggested(limit: str | None, groups: list[str]) -> None:
    loader = DataLoader()
    inventory = InventoryManager(loader, [str(INVENTORY)])
    inventory.subset(limit)
    hostvars = HostVars(inventory, VariableManager(loader, inventory), loader)
    (problem,) = es_plan(inventory.get_groups_dict()["eventstore"], hostvars)["problems"]
    assert [remedy["purpose"] for remedy in problem["remedies"]] == [f"For {group}" for group in groups]
