# SPDX-License-Identifier: GPL-3.0-or-later
"""A host that cannot be inspected is a problem of the status, with its reason, and fails no task."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import shell_look
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import servers
from tests.doubles.steps import make_task

SECRET = "hunter2"  # noqa: S105 the word that must not get out
GIVEN = {
    "eventstore_version": "3.4.0",
    "eventstore_database_options": {"CertificatePassword": SECRET},
    "eventstore_environment": {"TOKEN": SECRET},
}


@pytest.fixture
def task(monkeypatch: pytest.MonkeyPatch) -> t.Any:
    monkeypatch.setattr(notes, "mark_slow", lambda _host: None)
    made = plan({f"es{n}": {**GIVEN, "eventstore_int_ip": f"127.0.71.{n}"} for n in (1, 2, 3)})
    found: t.Any = make_task({"preflight_plan": made})
    found._low_level_execute_command = mock.Mock(return_value={"rc": 0, "stdout": ""})
    return found


@pytest.mark.parametrize(
    ("outcome", "words", "is_silent"),
    [
        (AnsibleConnectionFailure("Failed to connect to the host via ssh: No route"), "No route", True),
        (AnsibleError("Missing sudo password"), "Missing sudo password", False),
        ({"failed": True, "msg": "Permission denied", "codes": []}, "Permission denied", False),
        ({"failed": True, "problems": [shell_look.report_old_python("/py", "3.6.8").facts()]}, "Python 3.6.8", False),
    ],
)
def test_a_failure_becomes_a_problem(task: t.Any, outcome: object, words: str, is_silent: bool) -> None:
    task._execute_module = mock.Mock(side_effect=[outcome])
    state = servers.inspect_nodes(task)
    assert [(each["code"], words in each["text"]) for each in state["problems"]] == [("not-looked-at", True)]
    assert (state["nodes"], state.get("is_silent", False)) == ([], is_silent)
    assert SECRET not in str(task._execute_module.call_args.kwargs["module_args"])


@pytest.mark.parametrize("answers", [True, False])
@pytest.mark.parametrize(
    ("message", "is_late"), [("Timeout (12s) waiting for privilege escalation prompt: ", False), ("no answer", True)]
)
def test_sudo_rs_is_named_if_the_host_answers_without_sudo(task, message: str, is_late: bool, answers: bool) -> None:
    def run(_command: str, sudoable: bool) -> dict[str, object]:
        if sudoable or not answers:
            raise AnsibleConnectionFailure("timeout")
        return {"rc": 0, "stdout": "sudo-rs 0.2.5"}

    task.connection.become.name = "sudo"
    task._low_level_execute_command = run
    found = servers._explain_failure(task, servers._Failure(message, is_silent=True, is_late=is_late))
    assert ("ansible_become_exe: sudo.ws" in found["problems"][0]["hint"]) is answers
    assert bool(found.get("is_silent")) is not answers


def test_a_voter_is_asked_how_old_the_end_of_a_replicas_log_is() -> None:
    given = {"eventstore_version": "24.10.4", "eventstore_tls": "insecure", "eventstore_discovery": "seeds"}
    hosts = {f"es{n}": {**given, "eventstore_int_ip": f"127.0.71.{n}"} for n in (1, 2, 3, 4)}
    hosts["es4"]["eventstore_role"] = "read_only"
    task: t.Any = make_task({"preflight_plan": plan(hosts)})
    end = {"epoch_id": "first", "writer_checkpoint": 7}
    replica = {"name": "es4/database", "answers": True, "is_replica": True, **end}
    task.run_step = mock.Mock(return_value={"ansible_facts": {"es_gossip": {"members": [replica]}}})
    task.call = mock.Mock(return_value={"problems": [], "nodes": []})
    servers.inspect_nodes(task)
    assert task.call.call_args.args[2] == {"es4/database": end}
