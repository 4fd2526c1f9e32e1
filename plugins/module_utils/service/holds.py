# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The former names of what is in ``starting/unfinished.py``, until their last user has changed."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.starting.unfinished import (
    HELD,
    Hold,
    acquire,
    explain,
    release,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.unfinished import HOLD_SUFFIX as SUFFIX
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.unfinished import find_holds as find_problems
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.unfinished import locate_hold as path_of
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.unfinished import read_hold as read

__all__ = ["HELD", "SUFFIX", "Hold", "acquire", "explain", "find_problems", "path_of", "read", "release"]
