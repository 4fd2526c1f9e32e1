# SPDX-License-Identifier: GPL-3.0-or-later
"""The disabled user by which a database of 3.0.0 records that all listed users are clients is still looked for."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import streams, users


def test_the_user_and_its_group_keep_their_names() -> None:
    assert (users.CLIENTS_MARKER, streams.CLIENTS) == ("eventstore.cluster-clients", "clients")
