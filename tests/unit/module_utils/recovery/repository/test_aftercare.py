# SPDX-License-Identifier: GPL-3.0-or-later
"""An upload is followed by an expiry only if the operator has set a limit of age."""

from __future__ import annotations

from unittest import mock

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import aftercare, expiry
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles.memory_storage import connect


def test_nothing_expires_without_a_limit(tmp_path) -> None:
    repository = connect({"backups/torn": b"{"})
    with mock.patch.object(expiry, "expire") as expire:
        assert "torn cannot be restored" in aftercare.run(repository, tmp_path)[0]
        repository.rclone.settings = Settings("memory:", keep_days=30)
        aftercare.run(repository, tmp_path)
    expire.assert_called_once_with(repository, 30, aftercare.standing.Claim())
