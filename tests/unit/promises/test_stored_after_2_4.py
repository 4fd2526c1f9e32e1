# SPDX-License-Identifier: GPL-3.0-or-later
"""What commit 50ea5d59 and release 2.5.0 store for restores, repairs, imports and the like stays usable."""

from __future__ import annotations

import json
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    backup_manifest,
    exchange,
    history_marker,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.restore_name import RestoreName
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import units
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import sources
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.keep_installed import (
    parse_command_version,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds
from es_manager import inspection, jobs
from tests.doubles.logs import Writer
from tests.doubles.memory_storage import connect

STORED = Path(__file__).parent / "stored"
IMPORTED = "20261218T120040Z-import-4304-d1a530b3"
RESTORE = RestoreName("20261227T163213Z-es1-database", "2026-12-27T16:32:00Z", "20261227T170000Z", 1256)


@pytest.fixture
def stored(tmp_path: Path) -> Path:
    return shutil.copytree(STORED / "2.5.0-recovery", tmp_path / "stored")


def write_log(directory: Path, events: int = 1) -> Writer:
    log = Writer(directory, chunk_size=4096)
    log.elect()
    for number in range(events):
        log.write(b"order-1", number)
    return log


def test_the_position_of_a_restore_is_read_from_every_file_that_has_its_name(stored: Path) -> None:
    config = str(stored / "restoring/database.yaml")
    (backup,) = store.Store(str(stored / "backups"), "orders").all()
    names = [history_marker.read_noted(config)[0].history, holds.read_restore(config), backup.history]
    assert [RestoreName.parse(name) for name in names] == [RESTORE] * 3


def test_an_interrupted_repair_is_finished_and_leaves_no_log_to_restore_from(stored: Path) -> None:
    db = stored / "half-repaired"
    (db / "index").mkdir()
    (db / "chunk-000000.000000").write_text("intact")
    aside = Path(exchange.settle({"db": db, "index": db / "index"}))
    assert {path.name: path.read_text() for path in db.glob("chunk-*")} == {
        "chunk-000000.000000": "intact",
        "chunk-000001.000000": "replacement",
    }
    assert (db / "writer.chk").read_bytes() == (2500).to_bytes(8, "little")
    assert (aside / "chunk-000001.000001").read_text() == "corrupt"
    found = sources.list_sources(store.Store(str(stored / "none"), "orders"), [str(db)])
    assert [source.directory for source in found] == [db]


def test_the_unit_of_a_node_is_ours_and_keeps_a_node_from_deleting_its_log(
    stored: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(systemd, "UNITS", stored / "systemd")
    assert parse_command_version(systemd.read_installed_command("es-orders-database")) == "24.10.4"
    lines = (stored / "systemd/es-orders-database.service").read_text().splitlines()
    (line,) = [line.partition("=")[2] for line in lines if line.startswith("ExecStartPre=")]
    config, db = str(stored / "database.yaml"), write_log(stored / "db").close()
    check = [*shlex.split(line.replace("$$", "$"))[:-1], config]
    Path(config + history_marker.DIRECTORY_SUFFIX).write_text(f"{db}\n")
    history_marker.record(config, str(db), history_marker.make_mark(str(RESTORE), "24.10.4"))
    assert subprocess.run(check, check=False).returncode == 0
    (db / "truncate.chk").write_bytes(b"")
    assert subprocess.run(check, check=False).returncode == 78


@pytest.mark.parametrize(("has_archive", "status"), [(True, 0), (False, 2)])
def test_the_unit_of_the_verify_job_runs_with_the_stored_settings(stored: Path, has_archive: bool, status: int) -> None:
    """The first chunk is absent, which only an archive explains. Status 2 is the one that the unit does not retry."""
    assert {path.name for path in stored.glob("systemd/*job*")} <= set(units.list_unit_files("es-orders-job"))
    db = write_log(stored / "db", events=120).close()
    (db / "chunk-000000.000000").unlink()
    settings = json.loads((STORED / "2.4.0/backups/jobs.json").read_text().replace("/srv/lab/data", str(db)))
    assert settings["archive"] is False
    (stored / "jobs.json").write_text(json.dumps({**settings, "archive": has_archive}))
    unit = (stored / "systemd/es-orders-job-verify.service").read_text().replace("/etc/eventstore", str(stored))
    (command,) = [line.split() for line in unit.splitlines() if line.startswith("ExecStart=")]
    assert jobs.main(command[command.index("job") + 1 :]) == status


def test_an_exported_link_is_still_marked_as_generated(stored: Path, capfd: pytest.CaptureFixture[str]) -> None:
    log = Writer(stored / "db")
    log.elect()
    log.write(b"order-1")
    log.write(b"$ce-order", data=b"0@order-1")
    assert inspection.main([str(log.close()), "--stream", "$ce-order", "--export"]) == 0
    line, expected = (json.loads(text) for text in (capfd.readouterr().out, (stored / "export.jsonl").read_text()))
    assert expected["generated"] is True
    assert line == expected


def test_an_imported_backup_is_recognised_and_intact(stored: Path) -> None:
    shutil.unpack_archive(stored / "imported/files.tar.xz", stored / "imported")
    (listed,) = store.Store(str(stored / "imported/backups"), "orders").all()
    backup = backup_manifest.load(listed.path)
    assert (listed.name, listed.is_imported, backup.position, len(backup.files)) == (IMPORTED, True, 4304, 6)
    node_copy.require_whole(backup)
    assert node_copy.require_sound(backup) == []


def test_an_imported_backup_is_found_and_verified_in_a_repository(stored: Path) -> None:
    shutil.unpack_archive(stored / "imported/files.tar.xz", stored / "imported")
    root = stored / "imported/repository"
    repository = connect({str(path.relative_to(root)): path.read_bytes() for path in root.glob("*/*")})
    (listed,) = repository.list_backups().backups
    assert (listed.backup.name, listed.backup.sequence, listed.backup.position) == (IMPORTED, 0, 4304)
    report = verification.verify(repository, "es1", IMPORTED)
    assert (report.backup, report.faults) == (IMPORTED, [])


def test_the_hold_of_a_conversion_keeps_its_node_down_until_scale_ends_it(stored: Path) -> None:
    config = str(stored / "scaling/database.yaml")
    assert "scale -e stop_cluster=orders -e lost=node3`" in boot.find_obstacle(config)
    assert not holds.read_hold(config).may_be_released
