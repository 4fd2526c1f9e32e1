# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run is told while a rotation is unfinished."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import ALL, Secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import unfinished_rotation


def test_site_says_how_to_finish_a_rotation_that_needs_site(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kept_secrets, "read", lambda _action: Secrets(pending=ALL, former_ca="the former CA"))
    with pytest.raises(TaskFailure, match=r"stop the node of that host.*--limit.*rotate_secrets"):
        unfinished_rotation.refuse_certificates(Mock())
