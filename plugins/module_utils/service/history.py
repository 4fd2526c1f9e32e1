# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The former names of what is in ``starting/last_data.py``, until their last user has changed."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.starting import last_data
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.last_data import MARKS_SUFFIX as NOTE_SUFFIX
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.last_data import (
    Mark,
    make_mark,
    read_mark,
    read_noted,
    record,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.last_data import (
    locate_marks_note as note_path,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.unfinished import RESTORE_SUFFIX
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.unfinished import (
    note_restore as note_unfinished,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.starting.unfinished import (
    read_restore as read_unfinished,
)


def is_exchanged(config: str, directory: str) -> bool:
    return last_data.read(config, directory).is_exchanged


def read_history(config: str, directory: str) -> str:
    return last_data.read(config, directory).history


__all__ = [
    "NOTE_SUFFIX",
    "RESTORE_SUFFIX",
    "Mark",
    "is_exchanged",
    "make_mark",
    "note_path",
    "note_unfinished",
    "read_history",
    "read_mark",
    "read_noted",
    "read_unfinished",
    "record",
]
