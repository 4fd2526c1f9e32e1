# SPDX-License-Identifier: GPL-3.0-or-later
"""What backup_name=latest means if a host and the repository have different backups."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import lookup
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backup_choice

NOW = "20261231T000000Z"
UPLOADED = "20261210T000000Z-es1-database"
LOG = f"20261215T000000Z-log-200-0123abcd-after-{UPLOADED}"
IMPORT, LOCAL = "20261220T000000Z-import-300-0123abcd", "20261218T000000Z-es2-database"


def describe(name: str, position: int, database: str = "ours") -> dict[str, t.Any]:
    return {"name": name, "position": position, "database": database, "history": "original"}


def make_places(*local: dict[str, t.Any], **listed: object) -> lookup.Places:
    found: t.Any = {"backups": [describe(UPLOADED, 100)], "latest": LOG, "error": None, "doubt": None, **listed}
    return lookup.Places({"es1": local}, stored=backup_choice._parse_stored(found, "latest", []))


@pytest.mark.parametrize(
    ("local", "expected"),
    [
        ([describe(IMPORT, 300)], IMPORT),
        ([describe(IMPORT, 300, "another")], LOG),
        ([describe(IMPORT, 150)], LOG),
        ([describe("20261201T000000Z-es1-database", 50, "former"), describe(IMPORT, 300, "former")], LOG),
        ([describe(LOCAL, 50, "new"), describe(IMPORT, 300, "new")], IMPORT),
    ],
)
def test_an_import_is_the_latest_only_if_it_continues_the_newest_other_backup(
    local: list[dict[str, t.Any]], expected: str
) -> None:
    places = make_places(*local)
    assert lookup.prefer_repository(lookup.find_latest(places, NOW), places, NOW) == expected


def test_a_local_backup_from_before_the_last_upload_does_not_hide_a_gap() -> None:
    gap = Problem("backup-missing", "the repository lacks the log after position 200", "Nothing was changed").facts()
    places = make_places(describe(LOCAL, 250), doubt=gap, doubt_until="20261219T000000Z")
    problem = lookup.check_repository(LOCAL, places)
    assert problem
    assert f"backup_name={LOCAL}" in str(problem.remedies[0])
    places = make_places(describe(LOCAL, 250), doubt=gap, doubt_until="20261217T000000Z")
    assert lookup.check_repository(LOCAL, places) is None


@pytest.mark.parametrize(
    ("earlier", "newest", "is_refused"),
    [
        ({}, {}, True),
        ({"position": 50, "history": "20261201T000000Z-es1-database@20261202T000000Z"}, {}, True),
        ({"database": "plain"}, {}, True),
        ({"position": 100}, {}, False),
        ({"is_empty": True}, {}, False),
        ({}, {"database": "readable"}, False),
        ({}, {"history": "20261201T000000Z-es1-database@20261217T000000Z"}, False),
        ({"position": 2**40}, {"position": 2**30}, False),
    ],
)
@pytest.mark.parametrize("is_uploaded", [False, True])
def test_an_encrypted_backup_that_may_be_of_a_new_cluster_is_not_the_latest(
    earlier: dict[str, object], newest: dict[str, object], is_refused: bool, is_uploaded: bool
) -> None:
    old, new = {**describe(UPLOADED, 900, ""), **earlier}, {**describe(LOCAL, 100, ""), **newest}
    places = make_places(backups=[old, new], latest=LOCAL) if is_uploaded else make_places(new, backups=[old])
    problem = lookup.check_latest_has_events(LOCAL, places)
    assert bool(problem) == is_refused
    assert not problem or f"backup_name={UPLOADED}" in str(problem.remedies[0])
