# SPDX-License-Identifier: GPL-3.0-or-later
"""A deprecated filter still works, and warns only when it is used."""

from __future__ import annotations

from unittest import mock

from ansible_collections.eventstore.cluster.plugins.filter import es_running_plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import deprecation
from tests.doubles.sites import FIRST, plan_sites


def test_a_filter_warns_when_it_is_called_and_not_when_it_is_loaded() -> None:
    with mock.patch.object(deprecation, "Display") as display:
        call, plan = es_running_plan.FilterModule().filters()["es_running_plan"], plan_sites(FIRST)
        display.assert_not_called()
        assert call(plan, hostvars={host: {} for host in plan["hosts"]}) is plan
    assert "es_running_plan is deprecated" in display().deprecated.call_args.args[0]
