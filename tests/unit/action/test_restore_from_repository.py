# SPDX-License-Identifier: GPL-3.0-or-later
"""Whole restores on three hosts from a backup repository in a directory, with the real rclone."""

from __future__ import annotations

import dataclasses
import re
import shutil
import struct
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    CorruptionError,
    ServiceError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    backup_manifest,
    history_marker,
    move_aside,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    catalog,
    node_copy,
    store,
    trial_start,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    download,
    segment_file,
    segments,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import clone
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import clone_steps, planner
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import (
    stored_files,
    stored_task,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backups, transfer
from tests.doubles import backup_repository, logs
from tests.doubles.backup_repository import also_with_rclone
from tests.doubles.logs import NOON, SECOND
from tests.doubles.restores import HOSTS, Cluster, Failed

pytestmark = [backup_repository.needs_rclone, pytest.mark.usefixtures("either_rclone")]
CHUNK, COPY_PIECES = 4096, transfer.copy_pieces


class Original:
    """A log whose first epoch is of second 0, and whose event-N is of second N. Four events fill a chunk."""

    def __init__(self, cluster: Cluster, name: str = "log", passphrase: str = "") -> None:
        self.cluster, self.writer = cluster, logs.Writer(cluster.folder / name, chunk_size=CHUNK)
        self.repository = backup_repository.create(cluster.folder, passphrase)
        self.root = Path(self.repository.rclone.location)
        cluster.use_repository(self.repository.rclone.settings)
        self.shipped, self.history_began = 0, 0
        self.writer.elect()

    def write(self, *names: object) -> None:
        for name in names:
            self.writer.write(f"event-{name}".encode(), data=b"." * 850)

    def back_up(self, place: str = "elsewhere") -> str:
        db, second = self.writer.close(), (self.writer.time - NOON) // SECOND
        (db / "proposal.chk").write_bytes(bytes(8))
        (db / "index").mkdir(exist_ok=True)
        new = backup_manifest.Backup("orders", "es1/database", "26.1.0", f"20261218T1200{second:02}Z")
        local = store.Store(str(self.cluster.folder / place / "backups"), "orders")
        local.create()
        node_copy.fill(local, new, str(db), str(db / "index"), None, lambda: None)
        upload.upload_backup(self.repository, new)
        self.shipped = self.writer.position
        return new.name

    def ship(self, *names: object) -> list[Path]:
        """Write events, and store all that is new as one segment for each chunk. Return the files."""
        self.write(*names)
        log, files = Log(self.writer.close()), []
        *earlier, epoch = log.epochs
        while self.shipped < log.end:
            start, first = self.shipped, self.shipped // CHUNK * CHUNK
            chunk = (log.directory / f"chunk-{start // CHUNK:06}.000000").read_bytes()
            self.shipped = min(log.end, first + CHUNK)
            footer = chunk[-128:] if self.shipped < log.end else b""
            used = struct.unpack_from("<i", footer, 1)[0] if footer else log.end - first
            content = segment_file.Content(
                start, chunk[128 + start - first : 128 + used], chunk[:128], footer
            ).to_bytes()
            last, previous = log.find_previous(self.shipped), earlier[-1].id if earlier else segments.NO_EPOCH
            assert last
            place = (epoch.number, epoch.id, previous, epoch.position, start, self.shipped, last.time)
            segment = segments.Segment("", len(content), log.epochs[0].id, *place, self.history_began).with_new_path()
            files.append(self.root / segment.path)
            files[-1].parent.mkdir(parents=True, exist_ok=True)
            files[-1].write_bytes(content)
        return files

    def deploy(self) -> None:
        for db in self.cluster.db.values():
            shutil.copytree(self.writer.close(), db, dirs_exist_ok=True)


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    found = Cluster(tmp_path, monkeypatch)
    monkeypatch.setattr(move_aside, "now", lambda: "20261218T130000Z")
    monkeypatch.setattr(transfer, "copy_pieces", lambda *_any: pytest.fail("a file went through the controller"))
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    return found


@pytest.fixture
def original(cluster: Cluster) -> Original:
    found = Original(cluster)
    found.write(1, 2, 3, 4, 5, 6)
    return found


def expect(cluster: Cluster, *names: object) -> None:
    assert [cluster.read_streams(host) for host in HOSTS] == [[f"event-{name}" for name in names]] * 3


def read_chunks(db: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in db.glob("chunk-*")}


def read_checkpoint(cluster: Cluster, name: str) -> int:
    return int(struct.unpack("<q", (cluster.db["es2"] / f"{name}.chk").read_bytes())[0])


def list_stored(cluster: Cluster) -> dict[str, t.Any]:
    path = str(cluster.folder / "es1/repository.json")
    return dict(stored_task.list_stored(stored_task.Access("orders", path)))


def damage(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[-200] ^= 1
    path.write_bytes(content)


@also_with_rclone
def test_new_hosts_get_the_log_up_to_the_last_segment_and_not_the_new_cluster(
    cluster: Cluster, original: Original
) -> None:
    original.back_up()
    original.ship(7, 8, 9)
    epoch = original.writer.elect()
    original.ship(11, 12, 13, 14, 15)
    new = Original(cluster, "new")
    new.writer.time = NOON + 40 * SECOND
    new.back_up()
    new.writer.write(b"$users")
    new.ship()
    new.deploy()
    cluster.restore(backup="latest")
    assert [read_chunks(db) for db in cluster.db.values()] == [read_chunks(original.writer.directory)] * 3
    positions = [read_checkpoint(cluster, each) for each in ("writer", "chaser", "epoch", "proposal")]
    assert positions == [original.writer.position, original.writer.position, epoch, 1]
    said = "\n".join(cluster.said)
    assert "Last event kept:     0@event-15 (Noted), 2026-12-18T12:00:15" in said
    assert "which are those of another database" in said
    assert not any(cluster.open_store(host).path.exists() for host in HOSTS)
    with pytest.raises(TaskFailure, match="that restore has finished"):
        cluster.plan(backup="latest")


def test_events_that_follow_an_empty_backup_are_the_latest(cluster: Cluster) -> None:
    original = Original(cluster)
    original.writer.write(b"$users")
    original.back_up()
    assert not list_stored(cluster)["latest"]
    original.ship(1)
    stored = list_stored(cluster)
    assert (stored["error"], stored["until"][:19]) == (None, "2026-12-18T12:00:02")


def test_a_node_keeps_its_intact_chunks_and_downloads_the_others(cluster: Cluster, original: Original) -> None:
    name = original.back_up()
    original.ship(7)
    original.deploy()
    first = {host: db / "chunk-000000.000000" for host, db in cluster.db.items()}
    damage(first["es3"])
    inodes = {host: path.stat().st_ino for host, path in first.items()}
    cluster.restore(backup=name)
    expect(cluster, 1, 2, 3, 4, 5, 6)
    assert [host for host, path in first.items() if path.stat().st_ino == inodes[host]] == ["es1", "es2"]
    assert first["es3"].read_bytes() == first["es1"].read_bytes()
    assert any(line.startswith("Dropped: 1 event") for line in cluster.said)


@pytest.mark.parametrize("passphrase", ["", pytest.param(backup_repository.PASSPHRASE, marks=pytest.mark.slow)])
@also_with_rclone
def test_a_corrupt_object_is_refused_before_any_data_are_replaced(cluster: Cluster, passphrase: str) -> None:
    original = Original(cluster, passphrase=passphrase)
    original.write(*range(1, 11))
    name = original.back_up()
    manifest = original.repository.load_manifest(name)
    assert manifest
    damage(next((original.root / "objects").glob(manifest.objects["db/chunk-000000.000000"].sha256 + "*")))
    cluster.plan(backup=name)
    with pytest.raises(Failed, match=r"no intact copy was found of db/chunk-000000.000000 in the repository"):
        cluster.stage()
    assert not any(list(db.rglob("*chunk*")) for db in cluster.db.values())


def test_a_wrong_passphrase_or_an_outage_does_not_make_a_local_backup_the_latest(
    cluster: Cluster, original: Original
) -> None:
    name = original.back_up("es1")
    settings = original.repository.rclone.settings
    for wrong in ({"passphrase": "another one"}, {"location": str(cluster.folder / "unmounted")}):
        cluster.use_repository(dataclasses.replace(settings, **wrong))  # type: ignore[arg-type]
        with pytest.raises(Failed, match=f"the repository cannot be read.*backup_name={name}"):
            cluster.plan(backup="latest")
    cluster.plan(backup=name)


def test_a_gap_is_refused_with_the_latest_time_that_can_be_restored(cluster: Cluster, original: Original) -> None:
    original.back_up()
    original.ship(7)
    original.ship(8)[0].unlink()
    original.ship(9)
    with pytest.raises(Failed, match=r"latest time that can be restored is 2026-12-18T12:00:07") as refusal:
        cluster.plan(backup="latest")
    cluster.restore(backup=str(refusal.value).split("backup_name=")[1].split("`")[0].split()[0])
    expect(cluster, *range(1, 8))


def test_a_damaged_segment_is_refused_with_the_log_before_it(cluster: Cluster, original: Original) -> None:
    original.back_up()
    original.ship(7)
    damage(original.ship(8)[-1])
    with pytest.raises(Failed, match=r"is unusable.*To restore up to 2026-12-18T12:00:07"):
        cluster.plan(backup="latest")


def test_a_clone_tells_an_unmounted_share_from_an_original_without_a_repository(
    cluster: Cluster, original: Original
) -> None:
    access = stored_task.Access("production", str(cluster.folder / "es1/repository.json"), "orders")
    assert stored_task.list_stored(access)["error"] is None
    shutil.rmtree(original.root)
    assert "there is no repository" in str(stored_task.list_stored(access)["error"])
    with pytest.raises(StorageError):
        stored_task.find_stored_point(access, "100")


def test_a_misspelt_original_of_a_clone_is_named(cluster: Cluster, original: Original) -> None:
    original.back_up()
    with pytest.raises(Failed, match=r"no backup of prod .* Check the name in eventstore_clone_of"):
        cluster.plan(backup="latest", source="prod", clone_of="prod")


def test_an_unreadable_newest_manifest_is_not_passed_over(cluster: Cluster, original: Original) -> None:
    older = original.back_up()
    original.write(7)
    damage(original.root / "backups" / original.back_up())
    with pytest.raises(Failed, match=f"the newest backup in the repository may be.*backup_name={older}"):
        cluster.plan(backup="latest")


def test_a_time_inside_a_segment_is_restored_from_the_backup_before_it(cluster: Cluster, original: Original) -> None:
    original.back_up()
    original.ship(*range(7, 15))
    original.back_up()
    original.ship(15)
    with pytest.raises(ServiceError, match="latest time that can be restored is 2026-12-18T12:00:15"):
        cluster.plan(until="2026-12-18T12:00:30Z")
    cluster.restore(until="2026-12-18T12:00:11Z")
    expect(cluster, *range(1, 11))
    assert not any(cluster.open_store(host).path.exists() for host in HOSTS)


def test_a_time_without_segments_is_cut_from_the_next_backup(cluster: Cluster, original: Original) -> None:
    name = original.back_up()
    cluster.plan(until="2026-12-18T12:00:03Z")
    assert f"It comes from backup {name} on es1" in cluster.said


def test_a_time_that_only_a_backup_shows_as_idle_is_restored_with_a_warning(
    cluster: Cluster, original: Original
) -> None:
    original.writer.time = NOON + 30 * SECOND
    original.back_up()
    cluster.plan(until="2026-12-18T12:00:20Z")
    assert "and its backup at 2026-12-18T12:00:30" in "".join(cluster.said)


def test_a_time_after_the_last_upload_of_lost_hosts_is_restored_with_a_warning(
    cluster: Cluster, original: Original
) -> None:
    original.back_up()
    original.ship(7)
    original.history_began, original.writer.time = NOON + 20 * SECOND, NOON + 21 * SECOND
    original.writer.elect()
    original.ship(22)
    original.writer.time = NOON + 30 * SECOND
    original.writer.elect()
    original.ship(31)
    warning = "Warning: the log has no record between 2026-12-18T12:00:07.0000000Z and an election at"
    cluster.plan(until="2026-12-18T12:00:15Z")
    assert warning in "".join(cluster.said)
    cluster.plan(until="2026-12-18T12:00:25Z")  # no restore lies before this election
    assert "has no record between" not in "".join(cluster.said)


def test_latest_follows_the_branch_of_the_last_restore(cluster: Cluster, original: Original) -> None:
    name = original.back_up()
    original.ship(7)
    fork, shipped = original.writer.fork(cluster.folder / "fork"), original.shipped
    original.ship(8, 9)
    original.back_up()
    original.writer, original.shipped, original.history_began = fork, shipped, NOON + 20 * SECOND
    fork.time = NOON + 21 * SECOND
    fork.elect()
    original.ship(22)
    assert list_stored(cluster)["latest"].endswith(f"-after-{name}")
    # The database then had events 8 and 9, which the later branch lacks.
    with pytest.raises(ServiceError, match="no backup and segments of the repository lead to"):
        cluster.plan(until="2026-12-18T12:00:15Z")


@also_with_rclone
def test_an_interrupted_download_goes_on(cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch) -> None:
    original.back_up()
    original.ship(*range(7, 19))
    cluster.plan(backup="latest")
    real, asked = download.download_paths, list[str]()

    def fail_at_last_segment(repository: t.Any, sizes: dict[str, int], *where: t.Any) -> None:
        asked.extend(sizes)
        if len(asked) == 6:
            raise StorageError("outage")
        real(repository, sizes, *where)

    monkeypatch.setattr(download, "download_paths", fail_at_last_segment)
    monkeypatch.setattr(stored_files, "_SEGMENT_BATCH_BYTES", 1)
    with pytest.raises(Failed, match="outage"):
        cluster.run("stage", ["es1"])
    cluster.run("stage", ["es1"])
    assert not any(path.startswith("objects/") for path in asked[6:])
    cluster.stage()
    cluster.complete()
    assert read_chunks(cluster.db["es1"]) == read_chunks(original.writer.directory)


def test_files_are_verified_before_the_old_data_are_deleted(cluster: Cluster, original: Original) -> None:
    name = original.back_up()
    original.ship(7, 8, 9)
    reader, _listed = stored_task.open_log(original.repository, list_stored(cluster)["latest"])
    scratch, keys = cluster.db["es1"], reader.list_pieces()
    assert reader.files.verify(keys, scratch) == []
    damage(next((original.root / "objects").glob(reader.log.manifest.objects["db/chunk-000000.000000"].sha256 + "*")))
    assert reader.files.verify(keys, scratch) == ["db/chunk-000000.000000"]
    assert (name, list(scratch.iterdir())) == (reader.log.manifest.backup.name, [])


def change_users(cluster: Cluster, draft: str, writer: logs.Writer, monkeypatch: pytest.MonkeyPatch) -> str:
    """Replace the passwords on es1, whose node continues the log as ``writer`` does. Return the name of the result."""

    def run_node(scratch: Path, *_more: object) -> list[str]:
        for path in writer.close().glob("*"):
            target = scratch / "db" / path.name
            if path.is_file() and not (target.exists() and target.read_bytes() == path.read_bytes()):
                target.write_bytes(path.read_bytes())
        (scratch / "db/ballot.chk").write_text("not a position")
        return []

    monkeypatch.setattr(clone, "_run_node", run_node)
    software = trial_start.Software("", "26.1.0", {"Db": str(cluster.db["es1"])})
    made, _changes = clone.make_from_draft(draft, "orders", software, None, 1)
    cluster.open().record_staged_clone(made.pack())
    return made.name


def test_each_host_of_a_clone_downloads_its_files_and_gets_only_the_new_end_from_another(
    cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch
) -> None:
    original.back_up()
    original.ship(7, 8, 9, 10)
    cluster.plan(backup="latest", clone_of="orders")
    draft = cluster.draft()
    assert [len(list(db.glob(".restore-*/chunk-*"))) for db in cluster.db.values()] == [3] * 3
    assert not any(list(db.rglob("*.chk")) for db in cluster.db.values())  # no node can start with the old passwords
    original.write("users")
    name, copied = change_users(cluster, draft, original.writer, monkeypatch), list[str]()

    def copy_pieces(*arguments: t.Any) -> list[str]:
        copied.extend(arguments[3].values())
        return COPY_PIECES(*arguments)

    monkeypatch.setattr(transfer, "copy_pieces", copy_pieces)
    monkeypatch.setattr(download, "download_paths", lambda *_any: pytest.fail("a file was downloaded again"))
    cluster.restore(backup="latest", clone_of="orders", copy=name)
    assert [read_chunks(db) for db in cluster.db.values()] == [read_chunks(original.writer.directory)] * 3
    assert read_checkpoint(cluster, "writer") == original.writer.position
    assert copied == ["db/chunk-000002.000000"] * 2
    assert not any(cluster.open_store(host).path.exists() or list(cluster.db[host].glob(".*-*")) for host in HOSTS)


@pytest.mark.parametrize(("full", "worker"), [(("es1",), "es2"), (HOSTS, "es1")])
def test_a_clone_changes_the_users_where_there_is_room_or_else_in_a_local_backup(
    cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch, full: tuple[str, ...], worker: str
) -> None:
    original.back_up()
    original.ship(7, 8, 9, 10)
    monkeypatch.setattr(
        planner, "choose_data_to_delete", lambda _request, plan, _work: dataclasses.replace(plan, delete_data_on=full)
    )
    cluster.plan(backup="latest", clone_of="orders")
    assert bool(cluster.draft()) == (full != HOSTS)
    assert clone_steps.choose_worker(cluster.open()) == worker
    assert [host for host, db in cluster.db.items() if not list(db.glob(".restore-*"))] == list(full)
    received = [read_chunks(each.path / "db") for host in HOSTS for each in cluster.open_store(host).all()]
    assert received == [read_chunks(original.writer.directory)] * (full == HOSTS)


def test_a_time_for_the_repository_is_not_ignored_without_one(cluster: Cluster) -> None:
    with pytest.raises(ConfigError, match="needs eventstore_backup_repository"):
        cluster.plan(backup="latest", as_of="2020-01-01T00:00:00Z")


def test_backups_lists_the_repository(cluster: Cluster, original: Original) -> None:
    name = original.back_up("es1")
    original.ship(7)
    stored = list_stored(cluster)
    rows = backups.list_rows({"es1": {"backups": catalog.describe(cluster.open_store("es1"))}}, None, stored)
    assert [(row.name, row.host, row.sent) for row in rows] == [(name, "es1", "yes"), (name, "repository", "yes")]
    assert "can be restored up to 2026-12-18T12:00:07" in backups.describe_stored(stored)[0]


def test_a_host_that_still_has_another_repository_is_not_asked_for_the_latest(
    cluster: Cluster, original: Original
) -> None:
    original.back_up()
    cluster.repository = str(cluster.folder / "replica")
    with pytest.raises(Failed, match=r"set up for .*/repository, but .* names another.*cluster\.site"):
        cluster.plan(backup="latest")


def test_a_damaged_backup_is_refused_with_the_same_log_from_an_earlier_one(
    cluster: Cluster, original: Original
) -> None:
    older = original.back_up()
    original.ship(7)
    manifest = original.repository.load_manifest(original.back_up())
    assert manifest
    original.ship(8)
    next((original.root / "objects").glob(manifest.objects["db/chunk-000001.000000"].sha256 + "*")).unlink()
    access = stored_task.Access("orders", str(cluster.folder / "es1/repository.json"), "orders")
    name = list_stored(cluster)["latest"]
    same = name.replace(manifest.backup.name, older)
    with pytest.raises(CorruptionError, match=f"corrupt or missing.*backup_name={same}"):
        stored_task.describe_stored(access, name)
    assert "event-8" in stored_task.describe_stored(access, same)["lines"][1]


def test_a_log_that_ends_just_before_an_epoch_keeps_the_earlier_one(cluster: Cluster, original: Original) -> None:
    original.back_up()
    before = original.writer.position
    original.writer.write(b"event-7", data=b"")
    overhead = original.writer.position - before
    original.writer.write(b"event-8", data=b"." * (2 * CHUNK - original.writer.position - overhead - 10))
    original.ship()
    assert original.writer.elect() == 2 * CHUNK
    original.ship()[-1].unlink()  # the upload ended after the segment that only completes the chunk
    reader, _listed = stored_task.open_log(original.repository, list_stored(cluster)["latest"])
    positions = reader.read_checkpoints(cluster.db["es1"])
    assert (positions["writer.chk"], positions["epoch.chk"]) == (2 * CHUNK, 0)


@pytest.mark.parametrize(("last_streams", "downloaded"), [([b"event-9"], 2), ([b"event-9", b"$stats", b"$stats"], 7)])
def test_the_preview_downloads_the_earlier_segments_only_if_the_last_have_no_event_of_a_client(
    cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch, last_streams: list[bytes], downloaded: int
) -> None:
    original.back_up()
    for stream in (b"event-7", b"event-8", *last_streams):
        original.writer.write(stream)
        original.ship()
    paths, download_paths = list[str](), download.download_paths

    def record(repository: t.Any, sizes: dict[str, int], *where: t.Any) -> None:
        paths.extend(path for path in sizes if path.startswith("segments/"))
        download_paths(repository, sizes, *where)

    reader, _listed = stored_task.open_log(original.repository, list_stored(cluster)["latest"])
    monkeypatch.setattr(stored_files, "_TAIL_SEGMENTS", 2)
    monkeypatch.setattr(download, "download_paths", record)
    assert "event-9" in reader.describe("name", "orders")["lines"][1]
    assert len(paths) == downloaded


@pytest.mark.parametrize("passphrase", ["", "secret"])
@pytest.mark.parametrize(("later_bytes", "is_whole"), [(0, False), (700, True)])
def test_the_preview_downloads_the_whole_last_chunk_only_if_its_end_has_no_event_of_a_client(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, passphrase: str, later_bytes: int, is_whole: bool
) -> None:
    original = Original(cluster, passphrase=passphrase)
    original.write(1, 2)
    original.writer.write(b"event-3")
    original.writer.write(b"$stats", data=bytes(later_bytes))
    reader, _listed = stored_task.open_log(original.repository, original.back_up())
    keys, whole = list[str](), reader.files.downloader.download

    def record(wanted: list[str], directory: Path) -> list[str]:
        keys.extend(wanted)
        return whole(wanted, directory)

    monkeypatch.setattr(stored_files, "_TAIL_BYTES", 600)
    monkeypatch.setattr(reader.files.downloader, "download", record)
    assert "event-3" in "".join(reader.describe("name", "orders")["lines"])
    assert ("db/chunk-000000.000000" in keys) == is_whole


def test_corruption_that_only_the_download_finds_gets_the_same_remedy(cluster: Cluster) -> None:
    original = Original(cluster, passphrase="")
    original.write(1)
    older = original.back_up()
    original.ship(*range(2, 11))
    manifest = original.repository.load_manifest(original.back_up())
    assert manifest
    damage(next((original.root / "objects").glob(manifest.objects["db/chunk-000000.000000"].sha256 + "*")))
    cluster.plan(backup=manifest.backup.name)
    with pytest.raises(Failed, match=f"same events.*without `restore_until`.*-after-{older}") as refusal:
        cluster.stage()
    assert not any(list(db.rglob("*chunk*")) for db in cluster.db.values())
    cluster.restore(backup=str(refusal.value).split("backup_name=")[1].split("`")[0].split()[0])
    expect(cluster, *range(1, 11))


DROPPED_TIME = "2026-12-18T12:00:08.5Z"


@pytest.fixture
def twice_restored(cluster: Cluster) -> Original:
    return deploy_after_two_restores(cluster)


def deploy_after_two_restores(cluster: Cluster, *, is_promoted: bool = False) -> Original:
    """The first restore has dropped events 8 and 9. The hosts know only of the second.

    ``is_promoted``: instead, a promoted site has written event "new" before the old site wrote those.
    """
    original = Original(cluster)
    original.write(*range(1, 7))
    original.back_up()
    original.ship(7)
    fork = original.writer.fork(cluster.folder / "fork")
    if is_promoted:
        fork.elect()
        fork.write(b"event-new")
        original.writer.time = NOON + 14 * SECOND
    original.ship(8, 9)
    original.writer, fork.time = fork, NOON + 21 * SECOND
    fork.elect()
    original.write(22)
    original.deploy()
    for host, db in cluster.db.items():
        mark = history_marker.make_mark(f"second@{fork.position}@20261218T120040Z", "26.1.0")
        history_marker.record(cluster.locate_config(host), str(db), mark)
    return original


@pytest.mark.usefixtures("twice_restored")
def test_events_that_only_the_repository_has_come_back(cluster: Cluster) -> None:
    cluster.plan(until="2026-12-18T12:00:07.5Z")
    assert "It comes from" in str(cluster.said), "nothing is downloaded if the hosts have the same events"
    cluster.restore(until=DROPPED_TIME)
    expect(cluster, *range(1, 9))


def test_the_uploads_of_an_old_site_do_not_replace_the_events_of_the_promoted_one(cluster: Cluster) -> None:
    deploy_after_two_restores(cluster, is_promoted=True)
    cluster.restore(until="2026-12-18T12:00:14.5Z")
    expect(cluster, *range(1, 8), "new")
    assert "possibly of the old site" in str(cluster.said)


def interrupt_and_lose_staged_files(cluster: Cluster, until: str = DROPPED_TIME) -> None:
    cluster.plan(until=until)
    cluster.stage()
    cluster.run("replace", ["es1"])
    (staged,) = cluster.db["es2"].glob(".restore-*")
    shutil.rmtree(staged)


@pytest.mark.usefixtures("twice_restored")
def test_a_restore_from_the_repository_is_not_finished_with_another_log(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(transfer, "copy_pieces", COPY_PIECES)
    interrupt_and_lose_staged_files(cluster)
    cluster.repository = ""
    with pytest.raises(ServiceError, match="nodes would get different events") as refusal:
        cluster.plan(until=DROPPED_TIME)
    cluster.restore(until=refusal.value.remedies[0].commands[0].facts()["variables"]["restore_until"])
    expect(cluster, *range(1, 9))


@pytest.mark.parametrize("is_down_first", [False, True])
def test_an_outage_does_not_change_the_log_of_a_restore_that_has_begun(
    cluster: Cluster, twice_restored: Original, is_down_first: bool
) -> None:
    original, away = twice_restored, twice_restored.root.with_name("away")
    until = DROPPED_TIME
    if is_down_first:
        original.root.rename(away)
        with pytest.raises(ServiceError, match="may have more events up to that time") as refusal:
            cluster.plan(until=until)
        until = refusal.value.remedies[-1].commands[0].facts()["variables"]["restore_until"]
    interrupt_and_lose_staged_files(cluster, until)
    if is_down_first:
        cluster.plan(until=until)  # which does not need the repository
    else:
        original.root.rename(away)
        with pytest.raises(Failed, match="repository"):
            cluster.plan(until=DROPPED_TIME)
    away.rename(original.root)
    cluster.restore(until=until)
    expect(cluster, *range(1, 8 if is_down_first else 9))


@pytest.mark.usefixtures("twice_restored")
def test_a_restore_from_the_hosts_is_not_finished_with_a_longer_log(cluster: Cluster) -> None:
    cluster.repository = ""
    interrupt_and_lose_staged_files(cluster)
    shutil.copytree(cluster.folder / "log", cluster.db["es3"] / "before-restore-20261218T120020Z")
    with pytest.raises(ServiceError, match="nodes would get different events"):
        cluster.plan(until=DROPPED_TIME)


def deploy_restored(original: Original, fork: logs.Writer) -> None:
    cluster = original.cluster
    original.writer, fork.time = fork, NOON + 21 * SECOND
    mark = history_marker.make_mark(f"first@{fork.position}@20261218T120020Z", "26.1.0")
    fork.elect()
    original.deploy()
    for host, db in cluster.db.items():
        history_marker.record(cluster.locate_config(host), str(db), mark)


@pytest.mark.parametrize("has_event", [False, True])
def test_the_repository_replaces_a_lagging_old_log_only_for_an_event(cluster: Cluster, has_event: bool) -> None:
    original = Original(cluster)
    original.write(*range(1, 8))
    original.back_up()
    shutil.copytree(original.writer.close(), cluster.db["es3"] / "before-restore-20261218T120020Z")
    fork = original.writer.fork(cluster.folder / "fork")
    original.write(8) if has_event else original.writer.elect()
    original.ship(9)
    deploy_restored(original, fork)
    cluster.restore(until=DROPPED_TIME)
    expect(cluster, *range(1, 8 + has_event))
    assert ("To restore only what they have" in str(cluster.said)) == has_event


@pytest.mark.parametrize("has_marker", [False, True])
def test_a_corrupt_chunk_of_an_earlier_restore_does_not_come_back(
    cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch, has_marker: bool
) -> None:
    cluster.repository, name = "", "chunk-000001.000000"
    original.write(*range(7, 15))
    original.deploy()
    undo = cluster.restore(until="2026-12-18T12:00:03.5Z")
    monkeypatch.setattr(move_aside, "now", lambda: "20261218T140000Z")
    cluster.restore(until="2026-12-18T12:00:02.5Z")
    intact = (cluster.db["es1"] / undo / name).read_bytes()
    (cluster.db["es1"] / undo / name).write_bytes(intact[:700] + b"!" + intact[701:])
    if not has_marker:
        (cluster.db["es1"] / "log-history").unlink()
    monkeypatch.setattr(move_aside, "now", lambda: "20261218T150000Z")
    monkeypatch.setattr(transfer, "copy_pieces", COPY_PIECES)
    cluster.restore(until=undo)
    assert (cluster.db["es1"] / name).read_bytes() == intact


@pytest.mark.parametrize("until", ["2026-12-18T12:00:09.5Z", "2026-12-18T12:00:08.7Z"])
def test_the_repository_finishes_a_restore_from_a_deleted_log_only_with_the_same_events(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, until: str
) -> None:
    monkeypatch.setattr(transfer, "copy_pieces", COPY_PIECES)
    original = Original(cluster)
    original.write(*range(1, 8))
    original.back_up()
    fork = original.writer.fork(cluster.folder / "fork")
    original.ship(8)
    lagging = shutil.copytree(original.writer.close(), cluster.db["es3"] / "before-restore-20261218T120020Z")
    original.ship(9, 10)
    deploy_restored(original, fork)
    location, cluster.repository = cluster.repository, ""
    interrupt_and_lose_staged_files(cluster, until)
    shutil.rmtree(lagging)
    cluster.repository = location
    if until.endswith("09.5Z"):
        with pytest.raises(ServiceError, match="nodes would get different events"):
            cluster.plan(until=until)
    else:
        cluster.restore(until=until)
        expect(cluster, *range(1, 9))


@pytest.mark.usefixtures("twice_restored")
def test_the_suggested_time_restores_only_what_the_hosts_have(cluster: Cluster) -> None:
    cluster.plan(until=DROPPED_TIME)
    (until,) = re.findall(r"what they have, use restore_until=(\S+)", " ".join(cluster.said))
    cluster.restore(until=until)
    assert "from the repository" not in str(cluster.said)
    expect(cluster, *range(1, 8))


def test_the_suggested_name_restores_the_other_events_of_the_repository(cluster: Cluster) -> None:
    deploy_after_two_restores(cluster, is_promoted=True)
    cluster.plan(until="2026-12-18T12:00:14.5Z")
    (name,) = re.findall(r"instead, use backup_name=(\S+)", " ".join(cluster.said))
    cluster.restore(backup=name)
    expect(cluster, *range(1, 9))


@pytest.mark.parametrize("place", ["es1", "elsewhere"])
def test_latest_is_refused_if_the_backup_turns_out_to_be_empty(
    cluster: Cluster, original: Original, monkeypatch: pytest.MonkeyPatch, place: str
) -> None:
    original.deploy()
    new = Original.__new__(Original)
    vars(new).update(vars(original), writer=logs.Writer(cluster.folder / "new", chunk_size=CHUNK))
    new.writer.elect()
    new.writer.write(b"$stats-192.0.2.1:2113", kind=b"$statsCollected")
    with monkeypatch.context() as as_2_11:
        as_2_11.setattr(node_copy.emptiness, "is_empty", lambda _db: False)
        if place == "es1":
            as_2_11.setattr(upload, "upload_backup", lambda *_any: None)
        name = new.back_up(place)
    with pytest.raises(TaskFailure, match="has no event of a client") as refused:
        cluster.plan(backup="latest")
    expect(cluster, 1, 2, 3, 4, 5, 6)
    monkeypatch.setattr(transfer, "copy_pieces", COPY_PIECES)
    cluster.restore(backup=re.findall(r"backup_name=(\S+)`", str(refused.value))[0])
    expect(cluster)
    assert name in str(refused.value)
