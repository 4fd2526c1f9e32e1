# SPDX-License-Identifier: GPL-3.0-or-later
"""A clone gets no password that is still encrypted, but its original may have one."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.users import Wanted
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import clone_task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import clone
from tests.unit.plugin_utils.steps.test_closed_in_every_state import prepare

ENCRYPTED = "ENC[AES256_GCM,data:c2VjcmV0,iv:aXY=,tag:dGFn,type:str]"
PLAIN = {"eventstore_admin_password": "of staging"}


@pytest.fixture(autouse=True)
def _keep_notes_apart(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))


@pytest.mark.parametrize(
    ("variables", "user"),
    [
        ({"eventstore_admin_password": ENCRYPTED}, "admin"),
        ({**PLAIN, "eventstore_users": [{"name": "shop", "password": ENCRYPTED}]}, "shop"),
    ],
)
def test_a_clone_refuses_encrypted_text_as_a_password(variables: dict[str, t.Any], user: str) -> None:
    with pytest.raises(ConfigError, match=f"the password of {user}.*encrypted text of SOPS"):
        clone._read_logins(prepare("clone", **variables))


def test_encrypted_text_that_the_original_uses_still_logs_in() -> None:
    logins = clone._read_logins(prepare("clone", **PLAIN, clone_password=ENCRYPTED))
    assert logins == clone_task.Logins(Wanted("admin", "of staging"), [], ENCRYPTED)
