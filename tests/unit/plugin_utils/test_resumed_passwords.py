# SPDX-License-Identifier: GPL-3.0-or-later
"""Changing admin's password ends the first deployment, so it must not happen while other users cannot be set."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleUndefinedVariable

from ansible_collections.eventstore.cluster.plugins.plugin_utils import first_passwords


def test_an_undefined_variable_in_the_users_stops_a_resumed_deployment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(first_passwords, "find_living_nodes", MagicMock())
    monkeypatch.setattr(first_passwords, "accepts_default_password", lambda *_given: True)
    action = MagicMock()
    action.resolve.side_effect = AnsibleUndefinedVariable("vault_typo")
    with pytest.raises(AnsibleUndefinedVariable):
        first_passwords.set_passwords(action, first_passwords.Request("new", [], is_new=False))
    action.run_step.assert_not_called()
