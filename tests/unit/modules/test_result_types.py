# SPDX-License-Identifier: GPL-3.0-or-later
"""The types that the action plugins rely on agree with the results that the modules document."""

from __future__ import annotations

import re
import typing as t

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import types as gossip
from ansible_collections.eventstore.cluster.plugins.module_utils.config.state_types import HostState
from ansible_collections.eventstore.cluster.plugins.module_utils.service.result_types import Process, ServiceResult
from ansible_collections.eventstore.cluster.plugins.modules import es_gossip_facts, es_service
from tests.unit.plugin_utils.windows.test_windows_preflight import controller, look, planned  # noqa: F401 -- a fixture

GOSSIP = yaml.safe_load(es_gossip_facts.RETURN)["ansible_facts"]["contains"]["es_gossip"]["contains"]


def list_named_keys(result: t.Mapping[str, t.Any]) -> set[str]:
    """Return the keys that the description of a result names as C(key), or that its sample has."""
    return set(re.findall(r"C\((\w+)\)", str(result["description"]))) | set(
        re.findall(r"'(\w+)':", str(result.get("sample")))
    )


def test_windows_returns_the_keys_that_the_checks_of_all_hosts_rely_on() -> None:
    of_checks = {"problems", "notes", "full_disks", "unreached_peers", "software_installed", "variable_records"}
    of_servers = {"running", "others", "nodes", "deployed", "last_versions", "full_stop_mark", "full_stop_begun"}
    of_account = {"absent_user", "absent_group", "absent_home"}
    assert of_checks | of_servers | of_account <= set(look(planned())) <= set(HostState.__annotations__)


def test_the_gossip_facts_have_the_documented_keys() -> None:
    from_es_health = set(gossip.HealthFacts.__annotations__)
    assert set(gossip.GossipFacts.__annotations__) == set(GOSSIP) | from_es_health


@pytest.mark.parametrize(
    ("name", "declared"),
    [("members", gossip.MemberFacts), ("views", gossip.ViewFacts), ("standby", gossip.StandbyFacts)],
)
def test_their_parts_have_the_documented_keys(name: str, declared: type) -> None:
    assert set(declared.__annotations__) <= list_named_keys(GOSSIP[name])


def test_the_result_of_a_service_has_the_documented_keys() -> None:
    documented = yaml.safe_load(es_service.RETURN)
    of_any_task = {"changed", "failed", "unreachable", "msg", "warnings", "diff", "remedies"}
    for_the_action = {"handed_over", "is_alone", "is_outside"}
    assert set(ServiceResult.__annotations__) == set(documented) | of_any_task | for_the_action
    assert set(Process.__annotations__) == list_named_keys(documented["processes"])
