# SPDX-License-Identifier: GPL-3.0-or-later
"""A host gets a wrong password once in a run, and a failure for another reason is not remembered."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible import constants
from ansible.errors import AnsibleAuthenticationFailure, AnsibleConnectionFailure, AnsibleError

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote.refused_passwords import (
    require_become,
    require_login,
)


@pytest.fixture(autouse=True)
def _run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))


def connect(password: str | None = "mistyped") -> Mock:  # noqa: S107
    become = Mock(get_option={"become_pass": password}.get, check_incorrect_password=lambda text: b"Sorry" in text)
    return Mock(get_option={"password": password}.get, become=become)


@pytest.mark.parametrize(
    ("require", "outcome", "attempts"),
    [
        (require_become, AnsibleError("Incorrect sudo password"), 1),
        (require_become, ["Sorry, try again."], 1),
        (require_become, AnsibleConnectionFailure("no route"), 3),
        (require_become, AnsibleError("Timeout (12s) waiting for privilege escalation prompt"), 3),
        (require_login, AnsibleAuthenticationFailure("Invalid/incorrect password"), 1),
        (require_login, AnsibleConnectionFailure("deploy@es1: Permission denied (password)"), 1),
        (require_login, AnsibleConnectionFailure("no route"), 3),
    ],
)
def test_only_a_refusal_is_remembered(require: t.Any, outcome: t.Any, attempts: int, tmp_path: Path) -> None:
    try_it = Mock(side_effect=outcome)
    for _task in range(3):
        with pytest.raises(AnsibleError):
            require(connect(), "es1", try_it)
    assert try_it.call_count == attempts
    assert not any("mistyped" in path.name + path.read_text() for path in tmp_path.iterdir())


def test_another_host_and_another_password_are_tried_once_and_no_password_never() -> None:
    with pytest.raises(AnsibleError):
        require_become(connect(), "es1", lambda: "Sorry, try again.")
    try_it = Mock(return_value="")
    for password, host in [("right", "es1"), ("mistyped", "es2"), (None, "es3")] * 2:
        require_become(connect(password), host, try_it)
    assert try_it.call_count == 2
