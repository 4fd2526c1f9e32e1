# SPDX-License-Identifier: GPL-3.0-or-later
"""The action answers the module's question about the other hosts, and tells it which hosts are gone."""

from __future__ import annotations

import typing as t
from dataclasses import asdict
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_service
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.survey import Question

QUESTION = Question(3, 1, ["/etc/db.yaml"], ["/db"], [], {})


def run(arguments: dict[str, object], *, async_s: int = 0, **variables: object) -> list[TaskContext]:
    """Return the context of each run of a module whose node is empty, and finds no quorum."""
    sent = []

    def run_module(given: dict[str, t.Any], **_how: object) -> dict[str, object]:
        sent.append(context := TaskContext.read(given))
        return (
            {"failed": True, "question": asdict(QUESTION)}
            if context.may_ask and context.others is None
            else {"changed": True}
        )

    given = {"name": "es", "executable": "/opt/node", **arguments}
    task = SimpleNamespace(args=given, check_mode=False, async_val=async_s, delegate_to=None, get_path=str)
    action = es_service.ActionModule(task, SimpleNamespace(has_native_async=False), None, None, None, None)
    action.variables, action.run_module = {"inventory_hostname": "es1", **variables}, run_module
    assert action._run(action._build_arguments()) == {"changed": True}
    return sent


@pytest.mark.parametrize("async_s", [0, 60])
@pytest.mark.parametrize(
    "arguments",
    [
        {},
        {"state": "restarted"},
        {"cluster": {"name": "c"}},
        {"state": "installed"},
        {"state": "stopped", "enabled": True},
    ],
)
def test_the_module_runs_again_with_the_answer(
    monkeypatch: pytest.MonkeyPatch, arguments: dict[str, object], async_s: int
) -> None:
    monkeypatch.setattr(es_service.survey, "answer", lambda _action, own, asked: {own: asked == QUESTION})
    first, second = run(arguments, async_s=async_s)
    assert first.step == ("rehearse" if async_s else None)
    assert (second.others, second.step) == ({"es1": True}, None)


@pytest.mark.parametrize("arguments", [{"state": "stopped"}, TaskContext(data={"es2/db": False}).add_to({})])
def test_no_host_is_visited_for_a_stop_or_after_preflight(arguments: dict[str, object]) -> None:
    (only,) = run(arguments)
    assert not only.may_ask


def test_a_playbook_passes_on_the_hosts_that_leave_or_were_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_service, "is_ours", lambda _task: True)
    monkeypatch.setattr(es_service.findings, "recall_verdict", lambda _plan: SimpleNamespace(given_up=["10.0.0.8"]))
    hosts = {
        f"es{n}": {"int_ip": f"10.0.0.{n}", "ext_ip": "", "nodes": [], "manager": None, "leaving": n == 2}
        for n in (1, 2)
    }
    hostvars = {"es1": {"preflight_look": {"deployed": {"ban_changes": {"10.0.0.9": 1}, "nodes": [], "managers": []}}}}
    arguments = {"state": "stopped", "cluster": {"endpoints": [{"host": "es1"}]}}
    (only,) = run(arguments, hostvars=hostvars, preflight_plan={"hosts": hosts})
    assert only.gone == ["10.0.0.2"]
    assert only.shut_out == {"changes": {"10.0.0.8": 1, "10.0.0.9": 1}, "admit": ["10.0.0.1"], "ports": []}
