# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan with which an upgrade stops the nodes, and the command that it tells the operator to repeat."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.filter import es_upgrade_check as plugin
from ansible_collections.eventstore.cluster.plugins.filter.es_running_plan import es_running_plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

VARIABLES = {"eventstore_int_ip": "10.0.0.1", "eventstore_version": "20.10.6", "eventstore_discovery": "seeds"}
PLAN = plan({"es1": VARIABLES})


@pytest.mark.parametrize(("last", "version"), [("5.0.11", "5.0.11"), ("20.10.5", "20.10.6")])
def test_nodes_of_another_protocol_are_stopped_with_the_plan_of_their_version(last: str, version: str) -> None:
    found = es_running_plan(PLAN, {"es1": {**VARIABLES, "preflight_look": {"last_versions": {"es-cluster1": last}}}})
    assert (found["version"], found is PLAN) == (version, version != last)


def test_the_repeated_command_of_an_abandoned_upgrade_keeps_the_old_version(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(plugin.refusals, "check", lambda _gossip, _plan, _looks, asked: asked.repeat(PLAN).variables)
    found = plugin.es_upgrade_check({}, PLAN, ["es1"], {"es1": {}}, abandon="21.10.11")
    assert found == {"eventstore_version": "20.10.6", "upgrade_abandon": "21.10.11"}
