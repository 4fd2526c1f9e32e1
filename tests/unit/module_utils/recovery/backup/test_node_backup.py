# SPDX-License-Identifier: GPL-3.0-or-later
"""When the backup of a node is refused, what it deletes, which disk it blames, and what it reports."""

from __future__ import annotations

import errno
import itertools
import os
import time
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations, meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, disk, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    compatibility,
    mounts,
    node_backup,
    node_copy,
    retention,
    store,
)
from tests.doubles.database import TABLE, Database, complete, header, make_fault
from tests.doubles.running_node import Stops

COMPLETE, ACTIVE = "chunk-000000.000000", "chunk-000001.000000"
VERSION = "25.0.1"


class Host:
    """A host whose node has a complete chunk and an active one. Its process and its cluster are imitated."""

    def __init__(self, path: Path) -> None:
        self.database, self.db = Database(path / "db"), path / "db"
        self.database.write(1500)
        self.backups = store.Store(str(path / "backups"), "orders", disk.LocalDisk())
        self.stops: t.Any = Stops(VERSION)
        self.pids, self.arguments = [os.getpid()], ["kurrentd", "--config", "node.yaml"]
        self.config = path / "node.yaml"
        self.config.touch()

    @property
    def source(self) -> node_backup.Source:
        data_dirs = {"db": self.db, "index": self.db.with_name("index")}
        return node_backup.Source(data_dirs, self.backups, self.stops, node_backup.LocalMachine())

    def back_up(self, *, check: bool = False, alive: t.Any = int, **given: object) -> dict[str, t.Any]:
        params = {"name": "es1/database", "cluster": {"name": "orders"}, "event": "", "keep": 1, **given}
        return node_backup.run(params, check=check, source=self.source, alive=alive)

    def refuse(self, text: str, **given: t.Any) -> bool:
        """Expect an error, and tell whether it blames the backup disk, so that a scheduled scavenge would go on."""
        with pytest.raises(ServiceError, match=text) as refusal:
            self.back_up(**given)
        return node_backup.STORAGE in refusal.value.codes

    def note_fault(self, name: str) -> None:
        fault = make_fault(self.db, self.source.data_dirs["index"], name, "is corrupt")
        last_verification.write(self.db, last_verification.Record(1, {name: fault}))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(tmp_path)
    clock = SimpleNamespace(time=itertools.count(1_700_000_000).__next__, strftime=time.strftime, gmtime=time.gmtime)
    monkeypatch.setattr(node_backup, "time", clock)
    monkeypatch.setattr(os, "fsync", int)
    monkeypatch.setattr(node_copy, "RESERVE_BYTES", 0)
    monkeypatch.setattr(mounts, "FSTAB", tmp_path / "fstab")
    monkeypatch.setattr(mounts, "UNITS", tmp_path)
    monkeypatch.setattr(procfs, "all_pids", list)
    monkeypatch.setattr(procfs, "find_writers", lambda path, _pids: made.pids if path == str(made.db) else [])
    monkeypatch.setattr(procfs, "command_line", lambda _pid: made.arguments)
    monkeypatch.setattr(procfs, "environment", lambda _pid: {})
    monkeypatch.setattr(procfs, "directory", lambda _pid: str(tmp_path))
    return made


def test_a_backup_describes_its_node_and_replaces_the_last_one(host: Host) -> None:
    history_marker.record("", str(host.db), history_marker.make_mark("b@20230101T000000Z", VERSION))
    lines: list[str] = []
    with explanations.report_to(lines.append):
        first = Path(host.back_up()["directory"])
        result = host.back_up(event="/streams/s/0 id")
    made = backup_manifest.load(Path(result["directory"]))
    assert (made.history, made.version, made.event) == ("b@20230101T000000Z", VERSION, "/streams/s/0 id")
    assert (result["removed"], first.exists(), "warnings" in result) == ([first.name], False, False)
    assert (host.db / "last-backup").read_text() == f"{made.name}\n"
    for words in ("copying all files", f"comparing the files with backup {first.name}", "retention keeps"):
        assert sum(words in line for line in lines) == 1


def test_a_dry_run_takes_no_lock_and_writes_nothing(host: Host) -> None:
    assert host.back_up(check=True, current=True)["size"] > 1500
    assert (host.stops.steps, host.backups.path.parent.exists()) == ([], False)


@pytest.mark.parametrize("current", [False, True])
def test_the_lock_is_renewed_during_the_copy(host: Host, current: bool) -> None:
    host.back_up(current=current, alive=lambda: host.stops.steps.append("alive"))
    assert list(dict.fromkeys(host.stops.steps)) == ["catch up"] * current + ["lock", "renew", "alive", "unlock"]


@pytest.mark.parametrize(
    ("prepare", "text"),
    [
        (lambda host: host.pids.clear(), "no process has the database"),
        (lambda host: (host.db / "new.scavenge.tmp").touch(), "is being scavenged"),
        (lambda host: (host.db / COMPLETE).unlink(), "begins with chunk 1"),
        (lambda host: setattr(host.backups, "path", host.db / "backups"), "directory of the node's data"),
    ],
)
def test_an_unfit_node_is_refused_before_anything_is_written(
    host: Host, prepare: t.Callable[[Host], None], text: str
) -> None:
    prepare(host)
    assert not host.refuse(text, check=True)
    assert not host.refuse(text)
    assert not host.backups.path.exists()


def test_a_scavenge_that_begins_before_the_lock_is_noticed(host: Host) -> None:
    host.stops.require_current = lambda _node: (host.db / "new.scavenge.tmp").touch()
    assert not host.refuse("is being scavenged", current=True)


def test_the_disk_of_the_last_backup_must_still_be_mounted(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(locations, "read_mount_points", lambda: {"/", str(host.backups.path.parent)})
    host.back_up()
    monkeypatch.setattr(locations, "read_mount_points", lambda: {"/"})
    assert host.refuse("none is mounted")


def test_a_link_that_others_can_replace_gets_no_backup(host: Host, tmp_path: Path) -> None:
    for name in ("backups", "elsewhere"):
        (tmp_path / name).mkdir()
    host.backups.path.parent.chmod(0o777)
    host.backups.path.symlink_to(tmp_path / "elsewhere")
    assert host.refuse("a link that another account")
    assert not os.listdir(host.backups.path)


@pytest.mark.parametrize("is_local", [True, False])
def test_a_full_disk_loses_only_what_killed_runs_have_left(host: Host, is_local: bool) -> None:
    kept = Path(host.back_up()["directory"])
    left = host.backups.path / ".unfinished-killed"
    left.mkdir()
    vars(host.backups.disk).update(is_local=is_local, measure_space=lambda _path: disk.Space("", 1))
    assert (host.refuse("are free", check=True), left.exists()) == (True, True)
    assert (host.refuse("are free"), left.exists(), kept.exists()) == (True, False, True)


@pytest.mark.parametrize(("index", "expected"), [(None, "/data/index"), ("/fast", "/fast")])
def test_the_arguments_name_the_directories(index: str | None, expected: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_backup.job_lock, "Exclusive", lambda *_given: Stops(VERSION))
    params = {"name": "n", "data": "/data", "index": index, "path": expected, "cluster": {"name": "orders"}}
    assert node_backup.open_source(params).data_dirs == {"db": Path("/data"), "index": Path(expected)}
    with pytest.raises(ServiceError, match=f"{expected}/orders: is in a directory of the node's data"):
        node_backup.run(params, check=True)


def test_a_windows_host_is_mirrored_before_its_files_are_judged(host: Host) -> None:
    vars(host.backups.disk).update(is_local=False, look_at_log=lambda db: (db / COMPLETE).unlink())
    host.refuse("begins with chunk 1", check=True)


def test_the_mirror_of_a_windows_host_has_no_journal_and_no_verification(host: Host) -> None:
    vars(host.backups.disk).update(is_local=False)
    host.note_fault(COMPLETE)
    journals: list[Path] = []
    assert host.back_up(skip_corrupt=True, alive=lambda: journals.extend(host.backups.path.glob("*/*.jsonl")))[
        "changed"
    ]
    assert not journals


def test_only_errors_of_the_backup_disk_are_blamed_on_it(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    denied = [OSError(errno.EACCES, "denied", str(path / "file")) for path in (host.backups.path, host.db)]
    monkeypatch.setattr(node_copy.Copier, "fill", Mock(side_effect=[node_copy.NoSpace("full"), *denied]))
    assert host.refuse("full")
    assert host.refuse("no backup was made: denied")
    with pytest.raises(PermissionError):
        host.back_up()


def test_progress_counts_neither_linked_files_nor_the_unused_end_of_the_log(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.back_up()
    monkeypatch.setattr(meter, "step", step := Mock(wraps=meter.step))
    host.back_up()
    step.assert_called_once_with("copying the data", 128 + 500)


def test_a_follower_that_stays_behind_is_skipped_or_copied_with_a_warning(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(host.stops, "require_current", lambda _node: 700)
    assert host.back_up(current=True, skip_lagging=True)["is_lagging"]
    assert not host.backups.all()
    assert "still lacked 700 bytes" in host.back_up(current=True)["warnings"][0]
    assert host.backups.all()


def test_a_backup_stays_if_retention_fails(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(retention, "apply", Mock(side_effect=OSError(errno.EROFS, "read-only")))
    assert host.refuse("was made, but the removal")
    assert len(host.backups.all()) == 1


def test_a_failing_data_disk_does_not_prevent_the_backup(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(last_verification, "read", Mock(side_effect=OSError))
    monkeypatch.setattr(node_backup.state_files, "write_job_note", Mock(side_effect=OSError))
    assert "status will not show this run" in host.back_up()["warnings"][0]


def test_files_that_keep_changing_are_not_called_corrupt_or_archived(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.config.write_text("Archive: {Enabled: true}")
    fill = Mock(side_effect=node_copy.Moved("the node merges its index"))
    monkeypatch.setattr(node_copy.Copier, "fill", fill)
    assert not host.refuse("did not fit together", skip_corrupt=True)
    assert fill.call_count == node_backup.ATTEMPTS


def test_a_chunk_that_is_missing_for_a_moment_is_waited_for(host: Host) -> None:
    hidden = (host.db / ACTIVE).rename(host.db / "hidden")
    with explanations.report_to(lambda line: "starting the copy again" in line and hidden.rename(host.db / ACTIVE)):
        assert host.back_up()["position"] == 1500


def test_an_unreadable_file_fails_the_backup(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_copy.Copier, "fill", Mock(side_effect=disk.Corrupt(host.db)))
    assert not host.refuse("corrupt")
    assert not (host.db / last_verification.LAST_VERIFICATION).exists()


def test_corruption_that_a_kept_backup_shows_is_recorded_for_status(host: Host) -> None:
    (host.db / COMPLETE).chmod(0o600)
    (host.db / COMPLETE).write_bytes((host.db / COMPLETE).read_bytes()[:-16] + bytes(16))
    assert not host.refuse("marked as failed")
    assert list(last_verification.read_faults(host.db)) == [COMPLETE]


def test_a_known_fault_in_the_active_chunk_fails_the_backup(host: Host) -> None:
    host.note_fault(ACTIVE)
    assert not host.refuse(f"corrupt in db/{ACTIVE}")


@pytest.mark.parametrize("name", [COMPLETE, "index/indexmap", f"index/{TABLE}"])
def test_a_node_with_a_known_fault_is_passed_over(host: Host, name: str) -> None:
    host.note_fault(name)
    assert host.back_up(skip_corrupt=True)["corrupt_file"].endswith(name)


def test_the_operator_is_warned_of_what_endangers_later_backups(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    first = Path(host.back_up()["directory"])
    (host.db / "writer.chk").write_bytes((1200).to_bytes(8, "little"))
    (host.db / "chaser.chk").write_bytes((1200).to_bytes(8, "little"))
    monkeypatch.setattr(node_backup.time, "time", lambda: 1_600_000_000)
    monkeypatch.setattr(node_backup, "warn_of_linked_index", lambda _index: ["linked index"])
    vars(host.backups.disk).update(link=lambda *_given: [])
    warnings = "\n".join(host.back_up()["warnings"])
    for words in ("linked index", "no hard links", f"Retention keeps {first.name}", f"{first.name} has a later date"):
        assert words in warnings
    assert first.exists()


def test_an_encrypted_backup_notes_the_fingerprint_of_its_key_if_that_can_be_read(host: Host, tmp_path: Path) -> None:
    (host.db / COMPLETE).unlink()
    (host.db / COMPLETE).write_bytes(complete(header(0, 0, 1000, encryption=1) + b"\0\7".ljust(1000, b"\0")))
    (tmp_path / "7.esdb.master.key").write_text("abc")
    host.config.write_text("EncryptionAtRest: {MasterKey: {File: {KeyPath: .}}}")
    assert backup_manifest.load(Path(host.back_up()["directory"])).keys == {"7": "ba7816bf8f01cfea"}
    host.config.unlink()
    assert node_backup._find_master_keys(host.source, VERSION) == {"7": ""}


def test_only_a_running_node_of_a_version_with_archives_has_one(host: Host) -> None:
    machine = host.source.machine
    assert not machine.has_archive(host.db, VERSION)
    host.arguments = ["kurrentd", "--archive:enabled=true"]
    assert (machine.has_archive(host.db, VERSION), machine.has_archive(host.db, "23.10.6")) == (True, False)
    host.pids.clear()
    assert not machine.has_archive(host.db, VERSION)


def test_a_backup_is_readable_by_its_version_and_by_those_it_can_be_upgraded_to() -> None:
    backup = backup_manifest.Backup("orders", "es1/database", "24.10.4", "1")
    compatibility.require_readable(backup, "24.10.4")
    compatibility.require_readable(backup, "25.0.1")
    with pytest.raises(ServiceError, match="may not start"):
        compatibility.require_readable(backup, "5.0.11")


def test_an_interrupted_backup_is_resumed(host: Host) -> None:
    def interrupt_after_a_chunk() -> None:
        if any(host.backups.path.glob("*/*.jsonl")):
            raise SystemExit

    with pytest.raises(SystemExit):
        host.back_up(alive=interrupt_after_a_chunk)
    result = host.back_up()
    assert result["size"] - result["copied"] == (host.db / COMPLETE).stat().st_size


def test_a_backup_is_dated_by_its_start_unless_that_name_is_taken(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    for second in range(2):
        monkeypatch.setattr(node_backup.time, "time", itertools.count().__next__)
        assert host.back_up()["directory"].endswith(f"19700101T00000{second}Z-es1-database")


def test_a_corrupt_table_does_not_fail_a_backup_that_links_an_intact_copy(host: Host) -> None:
    host.database.add_table()
    (host.db / "index").rename(host.source.data_dirs["index"])
    host.back_up()
    host.note_fault(f"index/{TABLE}")
    assert "The backup is intact" in host.back_up()["warnings"][0]


def test_other_processes_that_have_the_database_open_hide_no_archive(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    commands = {1: ["other"], 2: ["kurrentd", "--archive:enabled=true"], 3: ["other"]}
    monkeypatch.setattr(procfs, "find_writers", lambda *_any: list(commands))
    monkeypatch.setattr(procfs, "command_line", commands.get)
    assert host.source.machine.has_archive(host.db, VERSION)


@pytest.mark.parametrize(
    ("user", "number", "advice"),
    [(1000, errno.EACCES, "--become"), (0, errno.EACCES, "Check the disk"), (1000, errno.EIO, "Check the disk")],
)
def test_only_an_ordinary_user_who_is_denied_access_is_told_to_become_root(
    host: Host, monkeypatch: pytest.MonkeyPatch, user: int, number: int, advice: str
) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: user)
    monkeypatch.setattr(os, "mkdir", Mock(side_effect=OSError(number, os.strerror(number))))
    assert host.refuse(advice)
