# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook users says after es_user."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import users
from tests.doubles.steps import make_task


def conclude(*changes: str, check: bool = False, left: t.Sequence[str] = (), **variables: object) -> None:
    known = {**variables, "preflight_plan": {"hosts": {"es1": {}}}, "hostvars": {"es1": variables}}
    users.conclude(make_task(known, check=check), changes=list(changes), default_passwords=list(left))


def test_a_default_password_fails_the_playbook() -> None:
    with pytest.raises(TaskFailure, match="admin and ops: the password is still changeit"):
        conclude(left=["admin", "ops"])


def test_each_change_has_a_line(capsys: pytest.CaptureFixture[str]) -> None:
    conclude()
    conclude("ops: password")
    conclude("ann: created", check=True)
    lines = ["The users are as they should be", "ops: password set", "ann would be changed: created"]
    assert capsys.readouterr().out.splitlines() == lines
