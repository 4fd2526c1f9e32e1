# SPDX-License-Identifier: GPL-3.0-or-later
"""The internal options of es_service reach the module as one option, and are still validated."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.service.internal_options import fold, unfold

TASK = {"name": "es", "redefine": [], "cluster": {"name": "orders", "maintenance": True}}


def test_the_module_gets_back_what_the_action_has_folded() -> None:
    folded = fold(TASK)
    assert folded == {"name": "es", "cluster": {"name": "orders"}, "internal": {"redefine": [], "maintenance": True}}
    assert unfold(folded) == TASK


def test_a_task_without_them_stays_as_it_is() -> None:
    assert fold({"name": "es", "cluster": "wrong"}) == {"name": "es", "cluster": "wrong"}


def test_the_module_refuses_a_wrong_value(run_module) -> None:
    assert "value of step must be one of" in run_module("es_service", fold({"name": "es", "step": "other"}))["msg"]


def test_an_omitted_option_with_choices_stays_omitted(run_module) -> None:
    discovery = fold({"name": "es", "provider": "process", "state": "stopped", "step": "discover"})
    assert "missing required arguments: kind" in run_module("es_service", discovery)["msg"]
