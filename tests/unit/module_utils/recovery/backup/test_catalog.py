# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller learns of a backup all that its host knows."""

from __future__ import annotations

import dataclasses
import json
import os
import shutil
from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import catalog, lookup, store
from tests.doubles.database import back_up
from tests.unit.module_utils.recovery.repository.test_shipper import begin_log, write_to


def add(backups: store.Store, time: str, **fields: object) -> None:
    made = Backup("orders", "es1", "26.1.0", time, files={"db/writer.chk": disk.File(9, 8, 0)})
    (backups.path / made.name).mkdir(parents=True)
    (backups.path / made.name / "backup.json").write_text(json.dumps({**json.loads(made.to_text()), **fields}))


def test_a_description_keeps_what_decides_a_restore(tmp_path: Path) -> None:
    backups = store.Store(str(tmp_path), "orders")
    assert catalog.describe(backups) == []
    add(backups, "1", database="one", position=5, history="original", cut_of="0-es1", is_empty=True, size=70)
    for kind in (store.FAILED, store.SENT, store.DUE):
        backups.note("1-es1", kind, "db/writer.chk\n")
    (own,), (described,) = backups.all(), catalog.describe(backups, {"name": "1-es1", "age": 9999})
    parsed = catalog.parse_described(described)
    assert (dataclasses.replace(parsed, path=own.path), parsed.status) == (own, own.status)


def test_release_2_0_has_noted_no_sizes_and_only_its_last_copy(tmp_path: Path) -> None:
    backups = store.Store(str(tmp_path), "orders")
    for time, sequence in (("1", 1), ("2", 0), ("3", 0), ("4", 0)):
        add(backups, time, size=None, sequence=sequence)
    described = catalog.describe(backups, {"name": "3-es1", "age": 0})
    assert [each["name"] for each in described if each["sent"]] == ["3-es1"]
    assert [each["name"] for each in described if each["may_be_sent"]] == ["2-es1"]
    assert {each["size"] for each in described} == {8}
    assert not any(each["sent"] or each["may_be_sent"] for each in catalog.describe(backups))


def test_an_unreadable_store_is_not_an_empty_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "listdir", Mock(side_effect=PermissionError))
    with pytest.raises(PermissionError):
        catalog.describe(store.Store(str(tmp_path), ""))


def test_the_backup_of_a_lagging_node_is_not_the_latest_but_that_of_another_log_is(tmp_path: Path) -> None:
    def describe(db: Path, day: int) -> list[dict[str, object]]:
        made = back_up(db, tmp_path / str(day), f"2026120{day}T000000Z", "26.1.0")
        return catalog.describe(store.Store.around(made.path))

    writer, now = begin_log(tmp_path), "20261220T000000Z"
    write_to(writer, 900, 1200)
    writer.elect()
    behind = shutil.copytree(write_to(writer, 1700), tmp_path / "behind")
    longer, lagging = describe(write_to(writer, 1900), 1), describe(behind, 2)
    other = [{**lagging[0], "epoch_id": "begun after a restore by hand"}]
    for newer, expected in ((lagging, longer), (other, other)):
        name = expected[0]["name"]
        assert lookup.find_latest(lookup.Places({"es1": longer, "es2": newer}), now) == name
        for here, there in ((newer, longer), (longer, newer)):
            uploaded = catalog.parse_described(there[0])
            places = lookup.Places({"es1": here}, stored=lookup.Stored([uploaded.name], uploaded.name, newest=uploaded))
            assert lookup.prefer_repository(lookup.find_latest(places, now), places, now) == name
    failed = [{**longer[0], "failed": 1.0}]
    assert lookup.find_latest(lookup.Places({"es1": failed, "es2": lagging}), now) == lagging[0]["name"]
