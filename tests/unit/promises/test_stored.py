# SPDX-License-Identifier: GPL-3.0-or-later
"""What a release has stored is opened. Each file below stored/ is of the release of its folder."""

from __future__ import annotations

import json
import shutil
import subprocess
import types
import typing as t
import zlib
from pathlib import Path

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    backup_manifest,
    exchange,
    gate,
    history_marker,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import (
    last_verification as verification,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity.verifier import parse_progress
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.restore_name import RestoreName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.scavenge_safety import find_safe_start
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import hook_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import preflight
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence.record import read_fence
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import in_use
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import installed
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.last_version import (
    locate_full_stop_mark,
    read_last_versions,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import parse_note
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles import cache as scan_cache
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import command, nssm
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import move_data
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    catalog,
    mounts,
    node_copy,
    store,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import record as migration_record
from ansible_collections.eventstore.cluster.plugins.module_utils.service.defining import replacement
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.daemon import Record
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers.keep_installed import (
    parse_command_version,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import restart_check
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from es_manager import jobs
from es_manager.state import State
from lab.node.log import FileLog
from tests.doubles.logs import Writer, unpack

STORED = Path(__file__).parent / "stored"
BOOT = "00000000-0000-4000-8000-000000000000"
EVENTS = 9
LATEST = "2.1.0-dev"  # commit 7969b57d
# Of release 2.1.0: its backup, an earlier one of which only notes are stored, and the mark of the restored data.
BACKUP, EARLIER_BACKUP = "20261226T062500Z-node1-database", "20261225T062500Z-node1-database"
MARK = history_marker.Mark("5cf43636ea354f059d0b45713a92b58c", BACKUP, "3.4.0")


def open_unit(path: Path) -> None:
    systemd.UNITS = path.parent
    assert parse_command_version(systemd.read_installed_command(path.stem)) == "3.9.4"


def open_drop_in(path: Path) -> None:
    systemd.UNITS = path.parents[1]
    assert parse_command_version(systemd.read_installed_command(path.parent.name.partition(".")[0])) == "3.9.4"


def open_pid_file(path: Path) -> None:
    record = Record.read(path)
    assert record
    assert parse_command_version(record.argv) == "3.4.0"


def open_manager_state(path: Path) -> None:
    (node,) = State(path).load()
    assert node.command[1:] == ("--config", "/srv/lab/node1/config/database.yaml")


def open_software_marker(path: Path) -> None:
    assert installed.read_marker(path.read_bytes(), where="", home="").startswith("sha256:")


def open_log(path: Path) -> None:
    """Of the lab's node; opened twice, as the first time can change it."""
    stream, count = (
        (b"eventstore.cluster-canary", 1) if BACKUP in path.parts or LATEST in path.parts else (b'"orders"', EVENTS)
    )
    for _time in range(2):
        opened = FileLog(path.parent)
        events = [entry for entry in opened.read(1, 2**20) if stream in entry.payload]
        opened.close()
        assert len(events) == count


def open_backup(path: Path) -> None:
    opened = backup_manifest.load(path.parent)
    node_copy.require_whole(opened)
    if opened.name == BACKUP:
        entry = store.read_entry(path.parent)
        size = sum(file.stat().st_size for file in path.parent.glob("db/*"))
        assert (entry.database, entry.sequence, entry.size) == ("f9d2392e-84de-4e72-885c-5ca23360d23a", 1, size)


def open_backup_notes(path: Path) -> None:
    backups = store.Store.around(path.parent)
    (listed,) = catalog.describe(backups)
    assert [kind for kind in ("due", "verified", "sent", "failed") if listed[kind]] == ["due", "verified"]
    assert backups.noted(EARLIER_BACKUP, store.SENT)
    assert backups.damaged_files(EARLIER_BACKUP) == ["db/writer.chk"]


def open_history_mark(path: Path) -> None:
    assert history_marker.read_mark(str(path.parent)) == MARK
    assert gate.survey(path.parent).foreign == []


def open_history_note(path: Path) -> None:
    """The node may start with the data of the same release, and not with others; the unit's shell says the same."""
    config, directory = str(path.with_suffix("")), path.parents[1] / "data"
    holds.release(config)
    history_marker.note_directory(config, str(directory))
    (directory / "writer.chk").touch()
    assert history_marker.read_noted(config) == [MARK]
    assert history_marker.read(config, str(directory)).history == BACKUP
    assert subprocess.run(boot.make_check(config), check=False).returncode == 0
    (directory / "log-history").unlink()
    assert history_marker.read(config, str(directory)).is_exchanged
    assert subprocess.run(boot.make_check(config), check=False).returncode == 1


def open_hold(path: Path) -> None:
    assert "held by playbook restore of alice@controller:4242:node1 since 2026-12-26" in boot.find_obstacle(
        str(path.with_suffix(""))
    )
    if "2.3.0" in path.parts:
        assert "restore -e backup_name=20261226T062530Z-node2-database -e stop_cluster=cluster1`" in boot.find_obstacle(
            str(path.with_suffix(""))
        )


def open_migration_record(path: Path) -> None:
    found = migration_record.read(str(path.with_suffix("")))
    assert found
    assert (found.phase, found.fork, found.projections) == ("finished", 167992, ["$by_category"])


def open_unfinished_restore(path: Path) -> None:
    assert holds.read_restore(str(path.with_suffix(""))) == BACKUP


def open_full_stop_mark(path: Path) -> None:
    """Without a unit and a pid file, only this file tells the version that the node ran before the full stop."""
    places = {f"eventstore_{name}": str(path.parent) for name in ("config_dir", "run_dir", "root")}
    given = {"eventstore_version": "4.0.3", "eventstore_cluster_mode": "nodes", "eventstore_discovery": "seeds"}
    made = plan(
        {f"node{number}": {**given, **places, "eventstore_int_ip": f"192.0.2.{number}"} for number in (1, 2, 3)}
    )
    machine: t.Any = {**made["hosts"]["node1"], "provider": "process"}
    assert locate_full_stop_mark(machine) == path
    assert read_last_versions(machine) == {"es-cluster1-database": "3.4.0"}


def open_first_passwords_marker(path: Path) -> None:
    machine: t.Any = {"nodes": [{"config": str(path.with_name(name))} for name in ("other.yaml", "database.yaml")]}
    found = preflight.read_first_passwords_marker(machine, preflight.read_marker_file)
    assert found["first_passwords_marker"] == str(path) or found["is_created_with_acl"]


def open_hook_marker(path: Path) -> None:
    details = () if path.parent.name == "2.7.0" else (["/srv/project/tasks/undrain.yml"], True)
    expected = hook_marker.Marker("operator@controller:4242", *details)
    assert hook_marker.read(hook_marker.find(str(path.parent))) == expected


def open_data_note(path: Path) -> None:
    directory = r"c:\EventStore\Data" if path.parent.name == "windows" else "/srv/lab/node1/data"
    assert history_marker.read_directory(str(path.with_suffix(""))) == directory


def open_inventory(path: Path) -> None:
    group = yaml.safe_load(path.read_text("utf-8"))["eventstore"]
    made = plan({host: {**group["vars"], **variables} for host, variables in group["hosts"].items()})
    assert made["problems"] == []
    assert made["hosts"]["node1"]["config_dir"] == "/srv/lab/node1/config"


def open_job_settings(path: Path) -> None:
    """The job sends a backup of the same release, and its result follows the old note."""
    release = path.parent
    path.write_text(path.read_text("utf-8").replace("/srv/lab", str(release)))
    if release.name == "2.3.0":  # only its command that lists backups knows that the cluster had data
        empty = Writer(release / "empty")
        empty.elect()
        assert jobs._awaits_restore(json.loads(path.read_text("utf-8")), str(empty.close()))
    backups = store.Store(f"{release}/backups", "cluster1")
    if not backups.path.exists():
        shutil.copytree(release / "backup", backups.path / backup_manifest.load(release / "backup").name)
    (name,) = [entry.name for entry in backups.all()]
    assert jobs.main(["send", "--config", str(path)]) == 0
    assert (release / "sent").read_text() == f"{name}\n"
    assert set(results.read_results(release / "data")) == {"backup", "send"}


def open_job_result(path: Path) -> None:
    assert results.read_results(path.parent)["backup"]["code"] == "lease-held"


def open_stopped_job(path: Path) -> None:
    last = results.read_results(path.parent)["scavenge"]
    assert (last["code"], results.is_of_earlier_boot(last)) == ("interrupted", True)
    assert jobs._find_reason_to_resume({"units": "es-stored-job"}, "scavenge", "", last) == ""


def open_backup_disk_note(path: Path) -> None:
    assert "/srv/lab/backups" in mounts.find_missing("/srv/lab/backups/cluster1", str(path.parent))


def open_failed_verification(path: Path) -> None:
    assert results.read_last(str(path.parent))["failed"]["name"] == EARLIER_BACKUP


def open_other_files(path: Path) -> None:
    """What an operator had put into a removed backup is no backup, and stays."""
    backups = store.Store.around(path.parent)
    backups.clear()
    assert (backups.all(), path.exists()) == ([], True)


def open_move_origin(path: Path) -> None:
    """A move that was interrupted goes on, unless the second line names the data of another node."""
    assert gate.survey(path.parent).foreign == []
    if path.parent.name != "moved":  # earlier releases have stored no directory to move
        return
    release, config = path.parents[1], str(path.parents[1] / "config/database.yaml")
    path.write_text(path.read_text("utf-8").replace("/srv/lab", str(release)))
    shutil.copytree(release / "backups/cluster1" / BACKUP / "db", release / "data", dirs_exist_ok=True)
    shutil.copy(release / "data/chaser.chk", path.parent)
    old, new = (Place(config, str(db), f"{db}/index", False, "Db") for db in (release / "data", path.parent))
    move_data.Mover(old, new).check_and_measure()
    history_marker.record(config, old.db, history_marker.make_mark(BACKUP, "3.4.0"))
    with pytest.raises(ServiceError, match="files that the move would replace"):
        move_data.Mover(old, new).check_and_measure()


def open_take_over_drop_in(path: Path) -> None:
    systemd.UNITS = path.parents[1]
    service = types.SimpleNamespace(definition=types.SimpleNamespace(name="eventstore"))
    assert replacement.Others.is_barred(service)
    assert path.read_text("utf-8").partition(replacement._HELD)[2].split() == ["eventstoredb-ee"]


def open_interrupted_removal(path: Path) -> None:
    backups = store.Store.around(path.parents[1])
    assert backups.all() == []
    backups.clear()
    assert [left.suffix for left in backups.path.iterdir()] == [".other-files"]  # of another backup


def open_staged_file(path: Path) -> None:
    """Only its name is read: playbook start writes the plan anew."""
    assert path.name == f"database.yaml{in_use.STAGED_SUFFIX}"


def open_nssm_values(path: Path) -> None:
    """The values of a service in the registry of Windows, as JSON."""
    values = json.loads(path.read_text("utf-8"))
    assert nssm.is_from_collection(values["ImagePath"])
    assert command.parse_program(nssm.read_command(values["Parameters"])).endswith(
        r"20.10.6\EventStore.ClusterNode.exe"
    )


def open_exchange_journal(path: Path) -> None:
    """An exchange that was interrupted after the old writer.chk had moved aside is finished."""
    db, aside = path.parents[1], path.parents[1] / "before-restore-20261227T163351Z"
    data_dirs, chunk = {"db": db, "index": db / "index"}, "chunk-000000.000000"
    aside.mkdir()
    for old in (aside / "writer.chk", db / chunk, db / "last-backup"):
        old.write_text("old")
    for name in ("writer.chk", chunk):
        (path.parent / name).write_text("new")
    journal = exchange.find_all(data_dirs)[0].journal
    assert (journal.history, journal.shared) == ("log~2026-12-27T16:32:46Z@20261227T163340Z", 3157645)
    assert journal.discards_index == ("2.5.0" in path.parts)
    assert exchange.settle(data_dirs) == str(aside)
    assert [file.read_text() for file in (db / chunk, aside / chunk, db / "last-backup")] == ["new", "old", "old"]


def open_fence(path: Path) -> None:
    fence = read_fence(str(path.parent))
    assert fence
    assert (fence["kind"], fence["name"], list(fence["against"])) == ("name", fence["value"], ["es1", "es2", "es3"])


def open_verification(path: Path) -> None:
    assert verification.read_faults(path.parent) == {"chunk-000005.000000": "is missing"}
    stored = verification.read(path.parent)
    assert (stored.time, list(stored.repaired)) == (1798389503, [(3, 2914075816)])


def open_verified_files(path: Path) -> None:
    progress = parse_progress(path.read_bytes())
    assert (progress.began, len(progress.files)) == (0, 12)
    stamp = "2244630:131072:1798389502756174003"
    assert progress.files["chunk-000000.000000"] == (stamp, 1798389503.2382092, 1847886466)


def open_scavenged_chunks(path: Path) -> None:
    shutil.copytree(unpack("3.4.0") / "later/db", path.parent, dirs_exist_ok=True)
    assert find_safe_start(Log(path.parent)) == 398171


def test_the_name_of_a_restore_has_its_position() -> None:
    history = history_marker.read_mark(str(STORED / "2.5.0/restored")).history
    assert RestoreName.parse(history) == ("", "2026-12-18T14:05:00Z", "20261218T141000Z", 399640)


def open_upgrade_note(path: Path) -> None:
    if path.parent.name == "2.11.0":
        assert parse_note(path.read_text("utf-8")).disabled == ["$by_category", "$streams"]
        return
    is_paused = True if path.parent.name == "4.0.0" else None
    noted = ("24.10.14", "26.0.4", ["$streams", "order-count"], 1419, "2026-12-31T17:33:00Z")
    assert parse_note(path.read_text("utf-8")) == (*noted, "20261231T173239Z-es1-database", None, is_paused)


def open_stop_note(path: Path) -> None:
    mounts = {"2.10.0": "", "2.11.0": "8:17 5b1f0c7a9d3e4f62 /"}
    if path.parent.name in mounts:
        note = restart_check.recall(path)
        assert note.mount == mounts[path.parent.name]
        assert len(note.peers) == (1 if note.mount else 0)
        assert (note.directory, note.size, note.is_restart) == ("/var/lib/kurrentdb", 3, False)
        assert (note.database.id[:8], note.database.writer, len(note.database.header)) == ("e41ccbe8", 4711, 256)
        return
    assert restart_check.recall(path) == restart_check.NodeAtStop(
        "/var/lib/kurrentdb", 3, ["api.service"], is_restart=True
    )


def open_scan_cache(path: Path) -> None:
    stored = json.loads(zlib.decompress(path.read_bytes()))
    if stored["format"] == scan_cache.FORMAT:  # a cache of another format is ignored, which only costs time
        survey = scan_cache._decode(stored["survey"])
        assert ("order-1" in survey.metadata, len(survey.checkpoints), len(survey.open)) == (True, 1, 1)


# The end of a path -> what opens it. The other files are read together with one of these.
OPENED: dict[str, t.Callable[[Path], None]] = {
    ".service": open_unit,
    "es_service.conf": open_drop_in,
    ".before": open_stop_note,
    ".pid": open_pid_file,
    ".state": open_manager_state,
    ".es_distribution.json": open_software_marker,
    "writer.chk": open_log,
    "backup.json": open_backup,
    ".yaml.data": open_data_note,
    "adopted.yml": open_inventory,
    "jobs.json": open_job_settings,
    "last-run-backup": open_job_result,
    "last-run-scavenge": open_stopped_job,
    "last-backup-disk": open_backup_disk_note,
    "last-proof-failed": open_failed_verification,
    "notes.txt": open_other_files,
    "moved-from": open_move_origin,
    "es_taken_over.conf": open_take_over_drop_in,
    "log-history": open_history_mark,
    ".yaml.history": open_history_note,
    ".yaml.hold": open_hold,
    ".yaml.migration": open_migration_record,
    ".yaml.migration-scan": open_scan_cache,
    ".yaml.restore": open_unfinished_restore,
    ".first-passwords": open_first_passwords_marker,
    "unfinished-hooks": open_hook_marker,
    ".full-stop": open_full_stop_mark,
    ".yaml.upgrade": open_upgrade_note,
    "truncate.chk": open_interrupted_removal,
    ".yaml.staged": open_staged_file,
    "exchange.json": open_exchange_journal,
    "fence.json": open_fence,
    "last-verification": open_verification,
    "last-verification-files": open_verified_files,
    "last-scavenge-chunks": open_scavenged_chunks,
    "nssm.json": open_nssm_values,
    **dict.fromkeys((".due", ".verified", ".sent", ".failed"), open_backup_notes),
}
TOGETHER = ("ballot.chk", "chaser.chk", "epoch.chk", "events.log", "chunk-000000.000000")
# Folders that have their own tests -> where those are.
OWN_TESTS = {
    "2.3.0-recovery": "test_stored_recovery.py",
    "2.4.0/backups": "test_stored_backups.py",
    "2.5.0/restored": "test_the_name_of_a_restore_has_its_position",
    "2.5.0-recovery": "test_stored_after_2_4.py",
    "2.6.0": "test_stored_2_6.py, test_stored_repository.py",
    "2.7.0/heartbeat": "test_stored_heartbeat.py",
    "2.8.0/heartbeat": "test_stored_heartbeat.py",
    "2.7.0/downloaded-log": "test_stored_downloaded_log.py",
    "2.8.0/rolled-back": "test_stored_rollback.py",
    "2.8.0/restoring": "test_stored_rollback.py",
    "2.10.0/by-hand": "test_stored_2_10.py",
    "2.10.0/migrating": "test_stored_migration.py",
    "2.10.0/old-index": "test_stored_old_index.py",
    "2.10.0/shared-imports": "test_stored_2_10.py",
    "2.11.0/migration-hold": "test_stored_migration_hold.py",
    "2.12.0": "test_stored_2_12.py, test_stored_inventories.py, test_stored_hold_copy.py, test_stream_filter.py",
    "3.0.0": "the test file of each format",
    "4.0.0": "the test file of each format",
}
FILES = sorted(
    path
    for path in STORED.rglob("*")
    if path.is_file() and path.name not in TOGETHER and not any(STORED / folder in path.parents for folder in OWN_TESTS)
)


@pytest.mark.parametrize("path", FILES, ids=lambda path: str(path.relative_to(STORED)))
def test_what_a_release_has_stored_is_opened(path: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(procfs, "boot_id", lambda: BOOT)
    monkeypatch.setattr(procfs, "is_running", lambda _pid, _started: True)
    monkeypatch.setattr(systemd, "UNITS", systemd.UNITS)
    release = shutil.copytree(STORED / path.relative_to(STORED).parts[0], tmp_path / path.relative_to(STORED).parts[0])
    (opener,) = [function for end, function in OPENED.items() if path.name.endswith(end)]
    opener(release.joinpath(*path.relative_to(STORED).parts[1:]))
