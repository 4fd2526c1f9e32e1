# SPDX-License-Identifier: GPL-3.0-or-later
"""Advice acts on the cluster of this run, and on the machine that has the problem."""

from __future__ import annotations

import typing as t
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    Playbook,
    Problem,
    Remedy,
    Shell,
    name_machine,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import refusals, terminal
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Action, TaskFailure
from tests.doubles.arguments import parse_arguments

GROUP = "eventstore_inventory_group"


def make_error(**group: str) -> EventStoreError:
    commands = (Shell("es1", "true"), Playbook("start", {**group, "lost": "es3"}), Playbook("site", {GROUP: "other"}))
    return EventStoreError("it is down", remedies=[Remedy("To start it", *commands)])


def run(act: t.Callable[[], t.Any], *, run_once: bool = False, **variables: str) -> t.Any:
    task = MagicMock(args={}, async_val=0, check_mode=False, diff=False, delegate_to=None, run_once=run_once)
    templar = MagicMock(template=lambda value: value)
    kind = type("Acting", (Action,), {"act": staticmethod(act)})
    return kind(task, MagicMock(), MagicMock(check_mode=False), MagicMock(), templar, MagicMock()).run(None, variables)


@pytest.mark.parametrize(("given", "named"), [({}, {}), ({GROUP: "eventstore"}, {}), ({GROUP: "a"}, {GROUP: "a"})])
def test_commands_repeat_the_group(given: t.Any, named: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse() -> None:
        terminal.show(str(make_error()))
        raise make_error()

    display, expected = MagicMock(), make_error(**named).facts()
    monkeypatch.setattr(terminal, "Display", lambda: display)
    assert run(lambda: {"failed": True, **make_error().facts()}, **given) == {"failed": True, **expected}
    with pytest.raises(TaskFailure) as failed:
        run(refuse, **given)
    assert (failed.value.message, failed.value.result["remedies"]) == (expected["msg"], expected["remedies"])
    assert display.display.call_args.args == (expected["msg"],)


def test_a_command_for_this_machine_gets_its_name() -> None:
    def make(machine: str) -> t.Any:
        return Problem("code", "text", "Look", "es2", [Remedy("Then", Shell(machine, "a"), Shell("es1", "b"))]).facts()

    assert name_machine(make(""), "es2") == make("es2")


@pytest.mark.parametrize(("run_once", "where", "place"), [(True, "es2, es3", "this host"), (False, "es1", "es1")])
def test_a_task_for_all_hosts_does_not_give_their_remedy_to_its_own(
    run_once: bool, where: str, place: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse() -> None:
        raise TaskFailure.of([Problem("closed", "no access", "", where, [Remedy("Then", Shell("", "chmod"))]).facts()])

    monkeypatch.setattr(refusals, "is_for_operator_only", lambda _task: True)
    with pytest.raises(refusals.PrintedFailure) as failed:
        run(refuse, run_once=run_once, inventory_hostname="es1")
    assert (
        refusals.read_full_message(failed.value.message) == f"- closed: {where}: no access. Then: on {place} `chmod`."
    )


def test_commands_in_warnings_have_the_inventory_and_the_group(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("ansible.context.CLIARGS", parse_arguments(["eventstore.cluster.site", "-i", "hosts.yml"]))
    warning = str(Remedy("To check", Playbook("status")))
    for _nested_step in range(2):
        (warning,) = run(lambda text=warning: {"warnings": [text]}, **{GROUP: "a"})["warnings"]
        assert warning == f"To check: `ansible-playbook eventstore.cluster.status -e {GROUP}=a -i hosts.yml`"
