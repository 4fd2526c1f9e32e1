# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The former place of what is in ``peers.py``, until its last user has changed."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.peers import (
    SWEEP_TIMEOUT_S,
    parse_cluster_size,
)

__all__ = ["SWEEP_TIMEOUT_S", "parse_cluster_size"]
