# SPDX-License-Identifier: GPL-3.0-or-later
"""A major version of the server that the collection does not know yet."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.common.releases import SERIES

NEXT = int(SERIES[-1].name.partition(".")[0]) + 1
