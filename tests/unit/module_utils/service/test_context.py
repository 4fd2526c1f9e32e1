# SPDX-License-Identifier: GPL-3.0-or-later
"""What the collection tells es_service reaches the module as one typed record."""

from __future__ import annotations

import json

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import AsNode, TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.request import ServiceOptions
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import Kind, Part, State, Step


def test_the_module_gets_what_the_action_has_sent() -> None:
    sent = TaskContext(redefine=[Part.VERSION], step=Step.REHEARSE, as_node=AsNode("es1"), data={"es1/db": True})
    request = ServiceOptions.parse(json.loads(json.dumps(sent.add_to({"name": "es", "state": "stopped"}))))
    assert (request.context, request.is_dry_run, request.host) == (sent, True, "es1")
    assert request.state is State.STOPPED
    assert request.kind is Kind.OMITTED


def test_a_choice_formats_as_its_text() -> None:
    assert [str(State.STOPPED), f"{State.STOPPED}", json.dumps(State.STOPPED)] == ["stopped", "stopped", '"stopped"']
    assert Kind.list_choices() == ["manager", "database"]
    assert not Kind.OMITTED


@pytest.mark.parametrize("internal", [{"step": "discover"}, {"context": "?"}, {"context": 1}, {"context": "[]"}])
def test_the_module_refuses_anything_else_in_that_option(run_module, internal: dict[str, object]) -> None:
    assert (
        "only the collection sets this option" in run_module("es_service", {"name": "es", "internal": internal})["msg"]
    )


def test_a_field_is_no_option(run_module) -> None:
    assert "Unsupported parameters" in run_module("es_service", {"name": "es", "redefine": []})["msg"]
