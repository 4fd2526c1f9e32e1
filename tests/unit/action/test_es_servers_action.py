# SPDX-License-Identifier: GPL-3.0-or-later
"""A host on which Ansible misses the prompt of sudo-rs is not taken for a dead one."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.shell import sh

from ansible_collections.eventstore.cluster.plugins.action.internal.es_servers import ActionModule


@pytest.mark.parametrize("answers", [True, False])
@pytest.mark.parametrize(
    "failure",
    [{"msg": "Timeout (12s) waiting for privilege escalation prompt: "}, {"msg": "no answer", "is_late": True}],
)
def test_sudo_rs_is_named_if_the_host_answers_without_sudo(failure: dict[str, object], answers: bool) -> None:
    def run(_command: str, sudoable: bool) -> dict[str, object]:
        if sudoable or not answers:
            raise AnsibleConnectionFailure("timeout")
        return {"rc": 0, "stdout": "sudo-rs 0.2.5"}

    connection = MagicMock(transport="ssh", _shell=sh.ShellModule())
    connection.become.name = "sudo"
    action = ActionModule(MagicMock(), connection, MagicMock(), MagicMock(), MagicMock(), MagicMock())
    action._low_level_execute_command = run
    found = action._explain_failure({**failure, "is_silent": True})
    assert ("ansible_become_exe: sudo.ws" in found["problems"][0]["hint"]) is answers
    assert bool(found.get("is_silent")) is not answers
