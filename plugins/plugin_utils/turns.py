# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The former place of what is in ``stop_lock.py``, until its last user has changed."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.plugin_utils.stop_lock import ExclusiveAction

__all__ = ["ExclusiveAction"]
