# SPDX-License-Identifier: GPL-3.0-or-later
"""A search through all hosts of the inventory does not need the vault passwords of other groups."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ansible_collections.eventstore.cluster.plugins.filter.es_hosts import es_hosts
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.plugin_utils.cluster import endpoint_hosts
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote.task import Inventory

ADDRESS = "10.0.0.1:2113"


@pytest.fixture
def hostvars(tmp_path: Path) -> t.Any:
    (tmp_path / "hosts").write_text("[billing]\nbilling1\n[eventstore]\nes1 ansible_host=10.0.0.1\n")
    (tmp_path / "group_vars").mkdir()
    (tmp_path / "group_vars/billing.yml").write_bytes(VaultLib().encrypt("token: x", VaultSecret(b"another team")))
    loader = DataLoader()
    inventory = InventoryManager(loader, [str(tmp_path / "hosts")])
    found = HostVars(inventory, VariableManager(loader, inventory), loader)
    with pytest.raises(AnsibleError):
        found["billing1"]
    return found


def test_an_endpoint_gets_its_host(hostvars: t.Any) -> None:
    found = endpoint_hosts.complete([ADDRESS], {"hostvars": hostvars})
    assert found.endpoints == [{"address": ADDRESS, "host": "es1"}]


def test_a_request_is_routed_through_the_host_of_its_endpoint(hostvars: t.Any) -> None:
    assert Inventory("localhost", hostvars, lambda: [ADDRESS])._find_host(Endpoint.parse(ADDRESS)) == "es1"


def test_a_play_finds_its_hosts(hostvars: t.Any) -> None:
    assert es_hosts("eventstore", hostvars) == ["eventstore"]
