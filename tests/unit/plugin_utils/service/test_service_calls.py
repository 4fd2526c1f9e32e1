# SPDX-License-Identifier: GPL-3.0-or-later
"""The calls of es_service for the services of a host: what they may do, and how their results are combined."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import service_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.service_calls import Consent, Intent
from tests.doubles.gossip.clusters import make_plan
from tests.doubles.steps import make_task

PLAN = make_plan()
NODE = PLAN["hosts"]["es1"]["nodes"][0]


def build(intent: Intent, **consent: t.Any) -> t.Any:
    (call,) = service_calls.build_calls(PLAN, "es1", intent, Consent(**consent))
    return call


def test_by_default_a_stop_is_guarded_and_changes_no_unit() -> None:
    call = build(Intent("stopped"))
    assert (call["name"], call["state"], TaskContext.read(call).redefine) == (NODE["service"], "stopped", [])
    assert call["cluster"]["endpoints"] == PLAN["cluster"]["endpoints"]
    assert not any(call["cluster"][key] for key in ("override", "new", "break_lease", "hold", "release_hold"))
    assert not call["start_empty"]


def test_a_playbook_can_refuse_the_operators_consent_to_an_outage() -> None:
    assert build(Intent("stopped"), stop_cluster="orders")["cluster"]["override"] == "orders"
    assert build(Intent("stopped", override=""), stop_cluster="orders")["cluster"]["override"] == ""


def test_consent_for_a_host_holds_only_there() -> None:
    task = make_task({"start_empty": "es2,es11", "release_hold": "es1", "stop_wait": "2m", "stop_cluster": "orders"})
    consent = service_calls.read_consent(task.variables, task._templar)
    assert consent == Consent(release_hold=True, stop_wait=120, stop_cluster="orders")
    task = make_task({"start_empty": "es1,es2"})
    assert service_calls.read_consent(task.variables, task._templar).start_empty


def test_only_the_planned_version_may_be_declared_the_last_one() -> None:
    assert TaskContext.read(build(Intent("started"), last_version=PLAN["version"])).redefine == ["version"]
    assert TaskContext.read(build(Intent("started"), last_version="23.10.8")).redefine == []


def test_a_unit_names_the_directories_that_have_the_data() -> None:
    planned = NODE["directories"][0]
    unmoved = build(Intent("started", unmoved={planned: "/old", "/of/another/node": "/other"}))
    assert unmoved["writable"] == ["/old", *NODE["directories"][1:]]
    both = build(Intent("started", writable=["/old"]))
    assert (both["writable"], TaskContext.read(both).redefine) == ([*NODE["directories"], "/old"], ["directories"])


def test_an_upgrade_names_the_previous_version_and_the_staged_files() -> None:
    upgrade = build(Intent("restarted", previous=make_plan(version="23.10.8"), revives=False))["upgrade"]
    assert (upgrade["from"], upgrade["files"], upgrade["revive"]) == ("23.10.8", [NODE["config"]], False)


def test_an_unknown_service_is_refused() -> None:
    assert service_calls.build_calls(PLAN, "es1", Intent("stopped", only=[]), Consent()) == []
    with pytest.raises(ConfigError, match="es1 has no service other"):
        build(Intent("stopped", only=["other"]))


def test_a_failed_service_keeps_no_other_from_its_call(monkeypatch: pytest.MonkeyPatch) -> None:
    def run_step(_module: str, call: t.Any, **_how: object) -> object:
        if call["name"] == "first":
            raise TaskFailure("no quorum", ["no-majority"])
        return {"changed": True, "warnings": ["slow"], "invocation": {"environment": "secret"}}

    task = make_task()
    monkeypatch.setattr(task, "run_step", run_step)
    with pytest.raises(ModuleFailed) as raised:
        service_calls.make_calls(task, [{"name": "first"}, {"name": "second"}])
    result = raised.value.result
    assert (result["failed"], result["msg"], result["codes"]) == (True, "no quorum", ["no-majority"])
    assert (result["changed"], result["warnings"]) == (True, ["slow"])
    assert result["results"] == [
        {"item": "first", "failed": True, "codes": ["no-majority"]},
        {"item": "second", "changed": True},
    ]
    assert "secret" not in str(service_calls.make_calls(task, [{"name": "second"}]))
    assert not service_calls.make_calls(task, [{"name": "second"}], is_trial=True)["changed"]


@pytest.mark.parametrize(
    ("playbook", "name", "is_users"),
    [("patch", "patch", False), ("replace", "scale", False), ("", "patch", True), ("stop", "restore", True)],
)
def test_services_hold_is_a_users_name_unless_the_running_playbook_holds_under_it(
    playbook: str, name: str, is_users: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(service_calls.current_playbook, "name_begun", lambda: playbook)
    assert service_calls.add_hold(Intent("stopped"), name) == Intent("stopped", hold=name, is_users_hold=is_users)
