# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook drift logs in to the hosts only if a node differs or is silent, and then fails for the differences."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible import constants
from ansible.errors import AnsibleUndefinedVariable
from ansible.utils.display import Display

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import drift
from tests.doubles.steps import make_task

OLD, NEW = "24.10.14", "26.0.4"
NODES = ["es1/database", "es2/database", "es3/database"]
DIFFERS = Problem("drift", "it differs", "", "es1/database").facts()


@pytest.fixture
def task() -> t.Any:
    given = {"eventstore_version": NEW, "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
    return make_task(
        {"preflight_plan": plan({f"es{n}": {**given, "eventstore_int_ip": f"10.0.0.{n}"} for n in (1, 2, 3)})}
    )


@pytest.fixture(autouse=True)
def _own_notes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))


@pytest.fixture
def admin(monkeypatch: pytest.MonkeyPatch) -> mock.MagicMock:
    monkeypatch.setattr(drift, "Admin", made := mock.MagicMock())
    monkeypatch.setattr(drift.access, "compare", lambda *_given: [])
    made.of().get.return_value = [SimpleNamespace(status=200, body=b"[]")] * 2
    return made


@pytest.mark.parametrize(("versions", "compared"), [((OLD, f"{NEW}.0"), NODES[1:2]), ((OLD, OLD), NODES[:2])])
def test_the_old_node_of_a_pause_has_no_drift(task: t.Any, admin, versions: list[str], compared: list[str]) -> None:
    admin().get.return_value = [SimpleNamespace(error="", body=json.dumps({"esVersion": each})) for each in versions]
    assert drift.compare(task, silent=NODES[2:]).compared == compared


@pytest.mark.parametrize("option", ["StreamExistenceFilterSize", "StatsPeriodSec"])
def test_site_is_no_remedy_for_a_node_that_another_service_runs(task: t.Any, admin, option: str) -> None:
    admin().get.return_value = [SimpleNamespace(error="", body=json.dumps({"esVersion": NEW}))] * 2
    admin.of().get.return_value = [SimpleNamespace(status=200, body=json.dumps([{"name": option, "value": "7"}]))] * 2
    looks = {}
    for each in task.plan["endpoints"]:
        node = {"running": True, "is_ours": each["host"] != "es1", "address": each["address"]}
        looks[each["host"]] = {"deployed": {"nodes": [node]}}
    task.read_looks = lambda: looks
    foreign, own = drift.compare(task, silent=NODES[2:]).problems
    assert (foreign["code"], "own configuration" in foreign["hint"]) == (own["code"], True)
    assert ["cluster.site" in problem["hint"] for problem in (foreign, own)] == [False, True]


@pytest.mark.usefixtures("admin")
def test_a_password_that_is_an_undefined_template_is_named(task: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Display(), "warning", warn := mock.Mock())
    monkeypatch.setattr(drift, "_find_differences", lambda *_given: [])
    task.variables["eventstore_admin_password"] = "{{ vault_pasword }}"  # noqa: S105 a template
    task._templar.template = mock.Mock(side_effect=AnsibleUndefinedVariable("'vault_pasword' is undefined"))
    drift.compare(task)
    warn.assert_called_once_with("eventstore_admin_password counts as not set: 'vault_pasword' is undefined")


@pytest.mark.parametrize(
    ("compared", "problems", "is_as_planned"), [(NODES, [], True), (NODES[1:], [], False), (NODES, [DIFFERS], False)]
)
def test_only_the_same_options_on_all_nodes_spare_the_login(task: t.Any, compared, problems, is_as_planned) -> None:
    with mock.patch.object(drift, "compare", return_value=drift.Comparison(compared, problems)):
        assert drift.check_planned(task) == {"is_as_planned": is_as_planned}


def test_the_verdict_waits_for_the_last_task(task: t.Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(drift, "show", show := mock.Mock())
    with mock.patch.object(drift, "compare", side_effect=[drift.Comparison(NODES, [])]):
        drift.check_planned(task)
        show.assert_not_called()
        drift.conclude(task)
    show.assert_called_once_with(f"As planned: {', '.join(NODES)}")


def test_a_difference_fails_after_the_missing_variables_that_explain_it(task: t.Any) -> None:
    found = [Problem(code, "on the host", "", "es1").facts() for code in ("disk-full", "missing-variables")]
    task.read_looks = lambda: {"es1": {"problems": found}}
    with (
        mock.patch.object(drift, "compare", return_value=drift.Comparison(NODES, [DIFFERS])),
        pytest.raises(TaskFailure) as refusal,
    ):
        drift.conclude(task)
    assert refusal.value.result["codes"] == ["missing-variables", "drift"]


def test_a_path_for_html_gets_a_warning(task: t.Any) -> None:
    task.variables["eventstore_report"], task.warn = "drift.html", mock.Mock()
    with mock.patch.object(drift, "compare", return_value=drift.Comparison(NODES, [])):
        drift.check_planned(task)
    assert "drift.html is not written" in task.warn.call_args.args[0]
