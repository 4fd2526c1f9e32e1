# SPDX-License-Identifier: GPL-3.0-or-later
"""A database is known by its first epoch; what cannot be read gives no verdict."""

from __future__ import annotations

import json
import struct

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Playbook
from ansible_collections.eventstore.cluster.plugins.module_utils.database import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.summary import report_two_databases

ONE, OTHER = "7f3c1f0e-7e53-4a8e-9a60-4bd8e0f4a1f2", "1d1ebd7c-12dc-412a-a5b2-aa387e00598c"
HOSTS = ("a", "b", "c")
PLAN = {
    "cluster_name": "bills",
    "quorum_size": 2,
    "hosts": {host: {"nodes": [{"name": "database", "role": "voting"}]} for host in HOSTS},
}


def chunk(data: bytes = b"", *, kind=2, version=0, position=0, what=1, form=2) -> bytes:
    """The first chunk of a server, by the fields of its sources; times and the leader are in the JSON too."""
    record = struct.pack("<BBqqBBqi", kind, version, position, 636_000_000_000_000_000, what, form, 0, len(data)) + data
    length = struct.pack("<i", len(record))
    return bytes(128) + length + record + length + b"what follows"


def epoch(database=ONE, **changes) -> bytes:
    found = {"epochId": database, "prevEpochPosition": -1, "timeStamp": "2026-12-24T10:00:00.1234567Z", **changes}
    return json.dumps(found, indent=2).encode()


def test_the_id_is_that_of_the_first_epoch():
    assert identity.read_database_id(chunk(epoch()), 5000) == ONE


@pytest.mark.parametrize(("after", "known"), [(b"", False), (epoch(), False), (b"an event", True), (epoch() * 3, True)])
def test_a_master_that_no_one_followed_has_begun_no_database(after, known):
    head = chunk(epoch())[: -len(b"what follows")]
    assert identity.read_database_id(head + after, len(head) - 128 + len(after)) == (ONE if known else "")


@pytest.mark.parametrize(
    "head",
    [
        b"",
        bytes(128),
        bytes(1024),
        bytes(range(256)) * 4,  # encrypted
        chunk(epoch())[:200],
        chunk(epoch(), version=1),
        chunk(epoch(), kind=0),
        chunk(epoch(), position=4711),
        chunk(epoch(), form=1),
        chunk(b"[]"),
        chunk(b"{}"),
    ],
)
def test_what_is_no_such_record_gives_no_verdict(head):
    assert identity.read_database_id(head, 5000) == ""


def nodes(**machines):
    return identity.index_seen_nodes(
        {
            host: {
                "nodes": [{"name": "database", "database": found[0], "log_end": found[1]} if found else {"name": "x"}]
            }
            for host, found in machines.items()
        }
    )


@pytest.mark.parametrize(
    "machines",
    [
        {"a": (ONE, 5000), "b": (ONE, 4000), "c": (ONE, 0)},
        {"a": (ONE, 5000), "b": ("", 4000), "c": None},
    ],
)
def test_one_database(machines):
    assert report_two_databases(nodes(**machines), PLAN) is None


def test_each_of_two_databases_can_be_kept():
    found = report_two_databases(nodes(a=(ONE, 600), b=(ONE, 600), c=(OTHER, 41915)), PLAN)
    assert found is not None
    assert found.code == "two-databases"
    assert "one on a/database (log up to 600), b/database (log up to 600); another on c/database (log up to 41915)" in (
        found.text
    )
    gentle, drastic = found.remedies
    assert gentle.commands == (Playbook("start", {"start_empty": "c"}),)
    assert "only c has" in gentle.discards
    assert (drastic.commands[0].name, drastic.commands[0].limit) == ("remove", ["a", "b"])


def test_half_a_restore_is_finished_or_abandoned_and_no_data_are_deleted():
    seen = nodes(a=(OTHER, 600), b=(ONE, 900), c=(ONE, 900))
    seen["a/database"]["restore"] = "night@20261226T180000Z"
    finish, abandon = report_two_databases(seen, PLAN).remedies
    assert finish.commands[0].variables["backup_name"] == "night"
    assert abandon.commands[0].variables["start_empty"] == "a"


def test_a_log_of_three_times_its_first_epoch_is_the_longest_that_has_begun_no_database() -> None:
    head = chunk(epoch())[: -len(b"what follows")]
    limit = 3 * (len(head) - 128)
    assert [identity.read_database_id(head + epoch(), end) for end in (limit, limit + 1)] == ["", ONE]


@pytest.mark.parametrize(
    ("node", "expected"),
    [
        ({}, (None, "", "unknown")),
        ({"has_data": False}, (False, "", "unknown")),
        ({"has_data": True}, (True, "", "unknown")),
        ({"has_data": True, "database": ONE}, (True, ONE, "unknown")),
        ({"database": ONE, "history": "original"}, (True, ONE, "original")),
    ],
)
def test_a_node_that_was_not_seen_is_not_taken_for_empty(node: dict[str, object], expected: tuple[object, ...]) -> None:
    assert identity.NodeData.parse(identity.describe(node)) == expected


def test_only_what_is_known_of_both_nodes_can_differ() -> None:
    others = ["b/original", "a/restored", "/restored", "a/original", "a/unknown", "a", "/original"]
    assert [other for other in others if identity.are_different("a/original", other)] == others[:3]
