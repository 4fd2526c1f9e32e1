# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook start deploys staged changes or says why it has not, and playbook stop takes the leader last."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import service_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import summary
from tests.doubles import upgrades
from tests.doubles.steps import run_step


@pytest.fixture(autouse=True)
def _isolate(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    upgrades.isolate(monkeypatch, tmp_path)


@pytest.mark.parametrize("files", [[], ["database.yaml.staged"]])
def test_the_staged_files_of_any_host_count(files: list[str]) -> None:
    hostvars = {"es1": {"preflight_look": {}}, "es2": {"preflight_look": {"staged_files": files}}}
    result = run_step("start.find_staged", {"hostvars": hostvars, "ansible_play_hosts": list(hostvars)})
    assert (result["is_found"], result["is_deployed"]) == (bool(files), False)


def test_the_summary_says_why_staged_changes_were_left(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(summary, "finish", finish := Mock(return_value=summary.Answer({})))
    run_step("start.conclude")
    assert finish.call_args.args[1].lines == []
    known = {"preflight_plan": {"hosts": {"es1": {}, "es2": {}}}, "ansible_play_hosts": ["es1"]}
    assert not run_step("deploy.decide_staged", known)["is_deployed"]
    run_step("start.conclude")
    (line,) = finish.call_args.args[1].lines
    assert line.endswith("not all hosts are in the play. To deploy them: `ansible-playbook eventstore.cluster.site`")


@pytest.mark.parametrize(("leader", "is_last"), [({"host": "es1"}, True), ({"host": "es2"}, False), (None, False)])
def test_each_host_stops_once_and_the_leader_last(
    monkeypatch: pytest.MonkeyPatch, leader: object, is_last: bool
) -> None:
    monkeypatch.setattr(service_calls, "bring", Mock(return_value={"changed": True}))
    known = {"ansible_facts": {"es_gossip": {"master": leader}}, "services_state": "stopped"}
    stops = [run_step("service.bring_by_role", known, leader=last)["changed"] for last in (False, True)]
    assert stops == [not is_last, is_last]
