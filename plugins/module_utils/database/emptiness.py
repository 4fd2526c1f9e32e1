# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Tells a log to which no client has written, as that of a new cluster that waits for its restore."""

from __future__ import annotations

import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import reader
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.records import Record, is_generated

if t.TYPE_CHECKING:
    from pathlib import Path

CANARY = b"eventstore.cluster-canary"  # the stream of this collection's own events
# A longer log is not searched: nodes need months to write so much by themselves.
LONGEST_BYTES = 64 * 1024 * 1024


def is_of_client(event: Record) -> bool:
    """Tell whether a client wrote an event, and not a server, a projection or this collection.

    The metadata of a client's stream count, because a scavenge leaves nothing else of a deleted stream.
    """
    return not is_generated(event) and event.stream.removeprefix(b"$$") != CANARY


def is_empty(db: Path) -> bool:
    """Tell whether a log is known to have no event of a client, but only those of the servers and this collection."""
    try:
        log = reader.Log(db)
        if log.start or log.end > LONGEST_BYTES:
            return False
        return not any(map(is_of_client, log.read_events()))
    except (FormatError, OSError):  # an encrypted log can have anything
        return False
