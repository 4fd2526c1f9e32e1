# SPDX-License-Identifier: GPL-3.0-or-later
"""Every change of version starts with a kurrent.ddb that it can use, and no such file is lost."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining import secondary_indexes
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining.upgrade import StagedFiles, Upgrade
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from lab.node.modern.secondary_indexes import BINDER_ERROR, open_file

V24, V25, V260, V261 = "24.10.14", "25.1.4", "26.0.4", "26.1.2"
MIGRATED = {"kurrent.ddb": "created_at", "kurrent.ddb.wal": "last rows"}
ASIDE = {f"{name}~": text for name, text in MIGRATED.items()}


def fill(db: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (db / name).write_text(text)


def read(db: Path) -> dict[str, str]:
    return {path.name: path.read_text() for path in db.iterdir()}


def change(db: Path, start: str, end: str, *, fails: str = "", is_dry_run: bool = False) -> list[str]:
    """Restart the stand-in in another version, and return the warnings. It ``fails`` "early" or "late"."""

    def run(version: str, failure: str = "") -> None:
        if failure != "early" and not open_file(db, version):
            raise ServiceError(BINDER_ERROR)
        if failure == "late" and not (db / "kurrent.ddb").exists():
            fill(db, {"kurrent.ddb": "created"})
        if failure:
            raise ServiceError("it exited")

    node = SimpleNamespace(db=str(db), index=str(db / "index"), in_memory=False)
    running = Mock(effective=None, list_planned_nodes=lambda: [node], definition=SimpleNamespace(name="es"))
    previous = Mock(start=lambda _result: run(start))
    upgrade = Upgrade(running, previous, StagedFiles(start, end, ()), revive=True, is_dry_run=is_dry_run)
    vars(upgrade).update(start=lambda _result: run(end, fails), stop=Mock(), verify=Mock())
    result = ServiceOutcome()
    upgrade.begin(result, Mock())
    return result.warnings


@pytest.mark.parametrize("old", [V260, V25])
def test_an_older_series_starts_after_the_migration(tmp_path: Path, old: str) -> None:
    others = {"kurrent.ddb.bak": "of the operator", "writer.chk": "1"}
    fill(tmp_path, MIGRATED | others)
    (warning,) = change(tmp_path, V261, old)
    assert read(tmp_path) == ASIDE | others
    assert f"kurrent.ddb in {tmp_path} was set aside as kurrent.ddb~" in warning
    assert "schema registry may be empty" in warning


@pytest.mark.parametrize(
    ("start", "end"), [(V260, V261), (V25, V260), (V260, "26.0.3"), (V261, V261), ("23.10.8", V24)]
)
def test_the_same_or_a_newer_series_keeps_the_file(tmp_path: Path, start: str, end: str) -> None:
    fill(tmp_path, {"kurrent.ddb": "created"})
    assert change(tmp_path, start, end) == []
    assert list(read(tmp_path)) == ["kurrent.ddb"]


def test_a_dry_run_moves_nothing(tmp_path: Path) -> None:
    fill(tmp_path, MIGRATED)
    change(tmp_path, V261, V260, is_dry_run=True)
    assert read(tmp_path) == MIGRATED


def test_the_rollback_after_a_migration_starts_and_names_the_file(tmp_path: Path) -> None:
    fill(tmp_path, {"kurrent.ddb": "created"})
    with pytest.raises(ServiceError, match=r"26\.0\.4 runs again\. kurrent.ddb in .* as kurrent.ddb~.*schema registry"):
        change(tmp_path, V260, V261, fails="late")
    assert read(tmp_path) == {"kurrent.ddb~": "created_at"}


def test_the_rollback_keeps_a_file_that_the_new_version_has_not_touched(tmp_path: Path) -> None:
    fill(tmp_path, {"kurrent.ddb": "created"})
    with pytest.raises(ServiceError, match=r"26\.0\.4 runs again\. Fix"):
        change(tmp_path, V260, V261, fails="early")
    assert read(tmp_path) == {"kurrent.ddb": "created"}


@pytest.mark.parametrize("old", [V260, V24])
def test_a_way_back_that_fails_gives_the_node_its_file_again(tmp_path: Path, old: str) -> None:
    fill(tmp_path, MIGRATED | {"kurrent.ddb~": "first"})
    with pytest.raises(ServiceError, match=r"26\.1\.2 runs again\. Fix"):
        change(tmp_path, V261, old, fails="early")
    assert read(tmp_path) == MIGRATED | {"kurrent.ddb~": "first"}


def test_a_way_back_that_fails_late_sets_aside_the_file_that_it_has_begun(tmp_path: Path) -> None:
    fill(tmp_path, MIGRATED)
    with pytest.raises(ServiceError, match=r"runs again\. You can delete kurrent.ddb~~ in .*26\.0\.4 had begun"):
        change(tmp_path, V261, V260, fails="late")
    assert read(tmp_path) == MIGRATED | {"kurrent.ddb~~": "created"}


def test_the_file_stays_aside_for_as_long_as_the_older_series_is_installed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a rollback that has failed or was killed, that series starts again, and would exit with the newer file."""
    fill(tmp_path, MIGRATED)
    monkeypatch.setattr(StagedFiles, "back", Mock(side_effect=ServiceError("no space left")))
    with pytest.raises(ServiceError, match="does not come back") as failure:
        change(tmp_path, V261, V260, fails="late")
    assert read(tmp_path) == ASIDE | {"kurrent.ddb": "created"}
    assert "was set aside as kurrent.ddb~" in str(failure.value)


def test_a_version_without_the_file_does_not_get_an_inherited_one_back(tmp_path: Path) -> None:
    fill(tmp_path, MIGRATED)
    with pytest.raises(ServiceError, match=r"runs again\. kurrent.ddb in .* as kurrent.ddb~"):
        change(tmp_path, V24, V260, fails="early")
    assert read(tmp_path) == ASIDE


@pytest.mark.parametrize("hops", [[(V261, V24), (V24, V260)], [(V24, V260)]], ids=["went back", "was left behind"])
def test_a_later_upgrade_does_not_meet_the_migrated_file(tmp_path: Path, hops: list[tuple[str, str]]) -> None:
    fill(tmp_path, MIGRATED)
    warnings = [warning for hop in hops for warning in change(tmp_path, *hop)]
    assert (read(tmp_path), len(warnings)) == (ASIDE, 1)


def test_earlier_files_stay_and_a_pair_keeps_one_suffix(tmp_path: Path) -> None:
    earlier = {"kurrent.ddb~": "first", "kurrent.ddb.wal~~": "second"}
    fill(tmp_path, MIGRATED | earlier)
    change(tmp_path, V261, V260)
    assert read(tmp_path) == earlier | {f"{name}~~~": text for name, text in MIGRATED.items()}
    assert gate.survey(tmp_path).foreign == []


def test_a_run_that_was_killed_between_the_files_is_finished(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    fill(tmp_path, MIGRATED | {"kurrent.ddb~": "first"})
    with monkeypatch.context() as patch:
        patch.setattr(secondary_indexes.atomic, "sync", Mock(side_effect=KeyboardInterrupt))
        with pytest.raises(KeyboardInterrupt):
            change(tmp_path, V261, V260)
    assert "kurrent.ddb" in read(tmp_path)
    change(tmp_path, V261, V260)
    assert read(tmp_path) == {"kurrent.ddb~": "first", "kurrent.ddb~~": "created_at", "kurrent.ddb.wal~~": "last rows"}


def test_a_file_that_cannot_be_moved_brings_the_new_version_back(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    fill(tmp_path, MIGRATED)
    monkeypatch.setattr(gate, "move", Mock(side_effect=PermissionError(13, "Permission denied")))
    with pytest.raises(ServiceError, match=r"kurrent.ddb.wal: cannot be renamed.*26\.1\.2 runs again"):
        change(tmp_path, V261, V260)
    assert read(tmp_path) == MIGRATED


@pytest.mark.parametrize(("new", "old", "says"), [(V261, V260, True), (V260, V24, False), (V260, "26.0.3", False)])
def test_only_a_return_that_rebuilds_the_file_is_announced(new: str, old: str, says: bool) -> None:
    assert ("cannot be registered again" in secondary_indexes.describe_going_back(new, old)) is says
