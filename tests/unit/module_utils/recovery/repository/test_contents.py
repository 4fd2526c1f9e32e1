# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook site says about the repository at its end."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import contents
from tests.doubles import memory_storage
from tests.doubles.memory_storage import DATABASE

EMPTY = {"nodes": [{"has_data": False}]}


def describe(files: dict[str, bytes], database: str = DATABASE) -> str:
    return "\n".join(contents.describe(memory_storage.connect(files).rclone, database))


def test_the_backups_are_counted_and_the_segments_give_the_time() -> None:
    files: dict[str, bytes] = {}
    assert describe(files) == "The backup repository at memory:orders has no backup."
    memory_storage.add_backup(files, 0)
    memory_storage.add_segment(files, 1000, 1100, 2.5)
    assert describe(files).endswith("has 1 backup, with data up to 2027-01-03T12:00:00Z.")
    memory_storage.add_backup(files, 1, database="0b")
    files["backups/torn"] = b"{"
    assert "2 backups of 2 databases, with data up to 2027-01-03T12:00:00Z, apart from 1 that" in describe(files)


@pytest.mark.parametrize(
    ("second", "is_advised"),
    [
        (EMPTY, True),
        ({"nodes": [{"has_data": True, "database": "0b"}]}, True),
        ({"nodes": [{"has_data": True, "database": DATABASE}]}, False),
        ({"nodes": [{"has_data": True, "database": ""}]}, False),
        ({"nodes": [{"has_data": None}]}, False),
        ({}, False),
    ],
)
def test_a_restore_is_advised_only_if_the_nodes_are_known_to_lack_the_database(second, is_advised: bool) -> None:
    files: dict[str, bytes] = {}
    memory_storage.add_backup(files, 0)
    database = contents.identify_database(["es1", "es2"], {"es1": EMPTY, "es2": second})
    assert ("To get that database back" in describe(files, database)) == is_advised


def test_an_outage_is_not_taken_for_an_empty_repository() -> None:
    def refuse(_kind: str, _path: str) -> None:
        raise StorageError("no route")

    assert contents.describe(memory_storage.connect({}, refuse).rclone, "")[0].endswith("could not be listed: no route")
