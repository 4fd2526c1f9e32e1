# SPDX-License-Identifier: GPL-3.0-or-later
"""The import of a copy: what the backup has, what is refused, and that the copy stays as it is."""

from __future__ import annotations

import errno
import json
import os
import random
import shutil
import typing as t
import uuid
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import SECOND, Point
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    catalog,
    lookup,
    mounts,
    node_copy,
    retention,
    store,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.store import Store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.importing import foreign_copy, imported_backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.upload import Outbox
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    expiry,
    node_upload,
    upload,
    verification,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import (
    candidates,
    source_choice,
    sources,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import blueprint
from tests.doubles import database, logs
from tests.doubles.database import Database, back_up
from tests.doubles.imports import import_copy, read_tree, unpack
from tests.doubles.live_copies import LiveNode
from tests.doubles.logs import NOON, Writer
from tests.doubles.memory_storage import add_backup, connect, list_broken_backups, locate, make_manifest
from tests.faults.simulation import reader
from tests.faults.simulation.node import OLD, RECENT, write_in_place

CHUNKS_FIRST, SCAVENGED = "chunks-before-checkpoints", "checkpoints-before-a-scavenge"


def set_checkpoint(db: Path, name: str, position: int) -> None:
    (db / f"{name}.chk").write_bytes(position.to_bytes(8, "little", signed=True))


def flip_byte(path: Path, offset: int) -> None:
    path.chmod(0o640)
    write_in_place(str(path), bytes([path.read_bytes()[offset] ^ 1]), offset)


def read_backup(result: imported_backup.Imported) -> reader.Database:
    return reader.read_database(f"{result.directory}/db", f"{result.directory}/index")


def refuse(source: Path, backups: Path) -> str:
    """Return the error, which a dry run must give too. Neither run may change the copy, or leave a file."""
    before, errors = read_tree(source), []
    for check in (True, False):
        with pytest.raises(EventStoreError) as caught:
            import_copy(source, backups, check=check)
        errors.append(str(caught.value))
    assert errors[0] == errors[1]
    assert read_tree(source) == before
    assert not list(backups.glob("orders/*"))
    return errors[0]


@pytest.fixture
def backups(tmp_path: Path) -> Path:
    return tmp_path / "backups"


@pytest.fixture
def live(tmp_path: Path) -> LiveNode:
    """A node with at least three complete chunks."""
    node = LiveNode(tmp_path, RECENT, random.Random(1))
    while len(node.node.data.chunks) < 4 or len(node.node.data.chunks[-1].records) < 2:
        node.write()
    return node


@pytest.mark.parametrize("name", [CHUNKS_FIRST, SCAVENGED])
def test_a_real_copy_gives_what_the_live_server_had(tmp_path: Path, backups: Path, name: str) -> None:
    expected = unpack(name, tmp_path / "snapshot")
    result = import_copy(tmp_path / "snapshot", backups)
    found = read_backup(result)
    assert (found.end, result.position, found.tables) == (expected["end"], expected["end"], [])
    streams = reader.read_streams(found.records)
    visible = {stream: list(streams[stream.encode()].visible) for stream in expected["visible_numbers_by_stream"]}
    assert visible == expected["visible_numbers_by_stream"]
    events = [event for event in reader.list_events(found.records) if event.stream != b"$epoch-information"]
    listed = [[it.position, it.stream.decode(), it.number, str(uuid.UUID(bytes_le=it.id))] for it in events]
    assert listed == expected["events"]
    assert result.database == json.loads(found.epochs[0].data)["epochId"]
    assert not os.listdir(f"{result.directory}/index")
    backup = backup_manifest.load(Path(result.directory))
    assert node_copy.require_sound(backup) == []
    assert blueprint.describe_backup(backup).position == expected["end"]


def test_a_real_copy_that_lacks_chunks_is_refused_with_their_names(tmp_path: Path, backups: Path) -> None:
    unpack("chunk-vanished", tmp_path / "snapshot")
    assert "lacks chunk-000001.000000, chunk-000002.000000" in refuse(tmp_path / "snapshot", backups)


def test_a_dry_run_and_a_second_run_report_the_same_and_write_nothing(tmp_path: Path, backups: Path) -> None:
    source = tmp_path / "snapshot"
    unpack(CHUNKS_FIRST, source)
    before = read_tree(source)
    planned = import_copy(source, backups, check=True)
    assert not backups.exists()
    assert import_copy(source, backups) == planned
    assert (planned.is_changed, planned.cut, planned.rebuild_seconds) == (True, 14065 - 12896, 1)
    assert "the end of chunk-000001.000000" in planned.warnings[0]
    stored = read_tree(backups)
    for check in (True, False):
        assert import_copy(source, backups, check=check) == planned._replace(is_changed=False)
    assert (read_tree(source), read_tree(backups)) == (before, stored)
    lines = imported_backup.format_result(planned, check=True)
    assert lines[-1] == f"it would be imported as backup {planned.backup}"
    assert planned.last_event in lines[1]


def test_the_stored_form_of_an_import_stays_the_same(tmp_path: Path, backups: Path) -> None:
    unpack(CHUNKS_FIRST, tmp_path / "snapshot")
    made = Path(import_copy(tmp_path / "snapshot", backups).directory)
    stored = Path(__file__).parents[3] / "fixtures" / "copies" / f"{CHUNKS_FIRST}.backup.json"
    sample = backup_manifest.read(stored.read_bytes())
    sample.path = made
    assert backup_manifest.load(made) == sample
    assert backup_manifest.BackupName.parse(sample.name).is_imported


def test_several_databases_are_listed_but_not_those_inside_one(live: LiveNode, tmp_path: Path, backups: Path) -> None:
    source = tmp_path / "snapshot"
    shutil.copytree(live.db, source / "a" / "db")
    shutil.copytree(live.db, source / "a" / "db" / "before-restore-20261218T201501Z")
    assert import_copy(source, backups, check=True).source == str(source / "a" / "db")
    shutil.copytree(live.db, source / "b")
    error = refuse(source, backups)
    assert f"import_path={source}/a/db`" in error
    assert f"import_path={source}/b`" in error


def test_a_path_without_a_database_is_refused(tmp_path: Path, backups: Path) -> None:
    assert "No such file" in refuse(tmp_path / "empty", backups)
    (tmp_path / "empty").mkdir()
    assert "expected a directory with chunk files" in refuse(tmp_path / "empty", backups)
    assert "expected an absolute path" in refuse(Path("no-such-snapshot"), backups)


def test_the_backups_are_never_written_into_the_copy(live: LiveNode) -> None:
    assert "contains the directory of the backups" in refuse(live.db, live.db / "backups")


def test_a_copy_among_the_backups_is_refused(live: LiveNode, backups: Path) -> None:
    source = Path(shutil.copytree(live.db, backups / "orders" / ".unfinished-copy"))
    with pytest.raises(EventStoreError, match="lies in it"):
        import_copy(source, backups)
    assert (source / "writer.chk").exists()


def test_the_directory_of_a_running_node_is_refused(live: LiveNode, backups: Path) -> None:
    with open(live.db / "writer.chk", "r+b"):
        assert f"process {os.getpid()} has its files open" in refuse(live.db, backups)


@pytest.mark.parametrize("check", [True, False])
def test_a_node_on_another_host_shows_by_its_writes(
    live: LiveNode, backups: Path, monkeypatch: pytest.MonkeyPatch, check: bool
) -> None:
    find_intact_log = foreign_copy.find_intact_log

    def find_and_write(db: Path) -> foreign_copy.IntactLog:
        found = find_intact_log(db)
        live.write()
        return found

    for path in live.db.iterdir():
        os.utime(path, (0, 0))
    monkeypatch.setattr(foreign_copy, "find_intact_log", find_and_write)
    with pytest.raises(EventStoreError, match="has changed during the import"):
        import_copy(live.db, backups, check=check)
    assert not list(backups.glob("orders/*"))


@pytest.mark.parametrize("number", [0, 1, 2])
@pytest.mark.parametrize("damage", ["missing", "header", "event", "length", "footer"])
def test_a_missing_or_corrupt_chunk_is_named(live: LiveNode, backups: Path, number: int, damage: str) -> None:
    chunk = live.node.data.chunks[number]
    path = live.db / chunk.name
    if damage == "missing":
        path.unlink()
    else:
        event = next(record for record in chunk.records if record.stream.startswith(b"orders"))
        offsets = {"header": 0, "event": path.read_bytes().index(event.data), "length": 128}
        flip_byte(path, offsets.get(damage, path.stat().st_size - 128))
    assert chunk.name in refuse(live.db, backups)


def test_an_altered_event_in_the_last_complete_chunk_is_refused(live: LiveNode, backups: Path) -> None:
    *_older, complete, active = live.node.data.chunks
    (live.db / active.name).unlink()
    set_checkpoint(live.db, "writer", complete.end)
    flip_byte(live.db / complete.name, (live.db / complete.name).read_bytes().index(complete.records[-1].data))
    assert f"{complete.name} is corrupt" in refuse(live.db, backups)


def test_a_copy_without_its_newest_chunk_is_imported_with_a_warning(live: LiveNode, backups: Path) -> None:
    active = live.node.data.chunks[-1]
    (live.db / active.name).unlink()
    result = import_copy(live.db, backups)
    assert (read_backup(result).end, result.cut) == (active.start, live.node.data.end - active.start)
    assert f"It lacks {active.name}" in result.warnings[0]


def test_a_partial_copy_of_a_new_version_gives_way_to_the_old_one(live: LiveNode, backups: Path) -> None:
    (live.db / "chunk-000001.000001").write_bytes((live.db / "chunk-000001.000000").read_bytes()[:700])
    (live.db / f"{uuid.uuid4()}.scavenge.tmp").write_bytes(b"x")
    result = import_copy(live.db, backups)
    assert (read_backup(result).records, result.warnings) == (live.node.data.records, [])


@pytest.mark.parametrize("name", ["writer", "chaser", "epoch", "truncate", "proposal"])
def test_an_empty_checkpoint_is_made_again(live: LiveNode, backups: Path, name: str) -> None:
    (live.db / f"{name}.chk").write_bytes(b"")
    result = import_copy(live.db, backups)
    assert read_backup(result).records == live.node.data.records
    assert len(result.warnings) == (name == "writer")
    assert reader.read_checkpoint(f"{result.directory}/db", "proposal") == live.node.data.epochs[-1].number


def test_records_beyond_an_older_writer_checkpoint_count_as_cut(live: LiveNode, backups: Path) -> None:
    active = live.node.data.chunks[-1]
    set_checkpoint(live.db, "writer", live.node.data.chunks[1].start)
    result = import_copy(live.db, backups)
    assert (read_backup(result).end, result.cut) == (active.start, live.node.data.end - active.start)


def test_a_pending_truncation_limits_the_log(live: LiveNode, backups: Path) -> None:
    first_of_batch = live.node.data.chunks[1].records[0]
    end = next(it for it in live.node.data.chunks[1].records if it.flags & reader.BEGINS and it != first_of_batch)
    set_checkpoint(live.db, "truncate", 0)
    assert "truncate.chk discards all" in refuse(live.db, backups)
    set_checkpoint(live.db, "truncate", end.position)
    result = import_copy(live.db, backups)
    assert read_backup(result).end == end.position
    assert "truncate.chk discards" in result.warnings[0]


def test_a_batch_that_spans_chunks_is_cut_in_the_chunk_where_it_begins(tmp_path: Path, backups: Path) -> None:
    live = LiveNode(tmp_path, OLD, random.Random(1))
    start = live.node.data.end
    live.cluster.write(b"orders", [1000] * 5)
    live.cluster.replicate()
    set_checkpoint(live.db, "writer", live.node.data.records[-1].position)
    assert read_backup(import_copy(live.db, backups)).end == start


def test_a_scavenge_point_without_the_footer_of_its_chunk_is_cut(live: LiveNode, backups: Path) -> None:
    live.cluster.write_scavenge_point()
    live.cluster.replicate()
    chunk = live.node.data.chunks[-2]
    (live.db / live.node.data.chunks[-1].name).unlink()
    write_in_place(str(live.db / chunk.name), bytes(128), (live.db / chunk.name).stat().st_size - 128)
    assert read_backup(import_copy(live.db, backups)).end == chunk.records[-1].position


def test_scavenged_chunks_without_their_scavenge_point_are_refused(tmp_path: Path, backups: Path) -> None:
    unpack(SCAVENGED, tmp_path / "snapshot")
    for name in ("chunk-000003.000001", "chunk-000004.000000"):
        (tmp_path / "snapshot" / SCAVENGED / "db" / name).unlink()
    assert "chunk-000002.000001 was scavenged after" in refuse(tmp_path / "snapshot", backups)


def test_an_encrypted_copy_is_refused(live: LiveNode, backups: Path) -> None:
    flip_byte(live.db / "chunk-000001.000000", 35)
    assert "is encrypted" in refuse(live.db, backups)


def test_a_full_disk_is_refused(live: LiveNode, backups: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(disk.LocalDisk, "measure_space", lambda *_given: disk.Space("", node_copy.RESERVE_BYTES))
    assert "MiB are free" in refuse(live.db, backups)


def test_a_damaged_import_is_replaced_only_by_an_intact_one(live: LiveNode, backups: Path) -> None:
    made = Path(import_copy(live.db, backups).directory)
    store.Store.around(made).note_failure(made.name, ["db/chunk-000001.000000"])
    flip_byte(live.db / "chunk-000000.000000", 20)
    with pytest.raises(EventStoreError, match="corrupt"):
        import_copy(live.db, backups)
    assert (made / "backup.json").exists()
    flip_byte(live.db / "chunk-000000.000000", 20)
    assert import_copy(live.db, backups).is_changed
    assert not store.Store.around(made).noted(made.name, store.FAILED)
    (made / "db" / "chunk-000001.000000").unlink()
    assert read_backup(import_copy(live.db, backups)).records == live.node.data.records


def test_the_history_and_the_version_come_from_the_marker(live: LiveNode, backups: Path) -> None:
    (live.db / "log-history").write_text(f"{'0' * 32} 20261218T201501Z-restore 24.10.14\n")
    backup = backup_manifest.load(Path(import_copy(live.db, backups).directory))
    assert (backup.history, backup.version) == ("20261218T201501Z-restore", "24.10.14")


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to another account")
def test_the_files_get_the_owner_of_the_node(live: LiveNode, tmp_path: Path, backups: Path) -> None:
    (tmp_path / "data").mkdir()
    os.chown(tmp_path / "data", 1234, 1235)
    (live.db / "chunk-000000.000000").chmod(0o4777)
    made = Path(import_copy(live.db, backups, data=str(tmp_path / "data")).directory)
    found = {(status.st_uid, status.st_gid, status.st_mode & 0o7777) for status in map(os.stat, made.glob("db/*"))}
    assert found == {(1234, 1235, 0o640)}


@pytest.fixture
def small(tmp_path: Path) -> logs.Writer:
    """A copy with one event, and without proposal.chk."""
    writer = logs.Writer(tmp_path / "small", chunk_size=4096)
    writer.elect()
    writer.write(b"orders")
    writer.close()
    return writer


def test_a_later_copy_is_imported_beside_the_earlier_one(small: logs.Writer, backups: Path) -> None:
    first = import_copy(small.directory, backups)
    assert (first.size, bool(first.last_event)) == (128 + small.position, True)
    small.write(b"orders", 1)
    set_checkpoint(small.close(), "proposal", 7)
    second = import_copy(small.directory, backups)
    assert sorted(os.listdir(backups / "orders")) == [first.backup, second.backup]
    assert reader.read_checkpoint(f"{second.directory}/db", "proposal") == 7


def test_the_size_of_an_import_counts_a_complete_last_chunk_whole(live: LiveNode, backups: Path) -> None:
    (live.db / live.node.data.chunks[-1].name).unlink()
    size = sum(path.stat().st_size for path in live.db.glob("chunk-*"))
    assert import_copy(live.db, backups, check=True).size == size


def test_a_finished_import_needs_no_space_in_a_dry_run(
    small: logs.Writer, backups: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    import_copy(small.directory, backups)
    monkeypatch.setattr(node_copy, "RESERVE_BYTES", 2**70)
    assert not import_copy(small.directory, backups, check=True).is_changed


def test_nothing_is_imported_below_a_missing_disk(
    small: logs.Writer, backups: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(mounts, "FSTAB", backups.with_name("fstab"))
    mounts.FSTAB.write_text(f"disk {backups} ext4\n")
    assert "none is mounted" in refuse(small.directory, backups)


def test_an_error_is_blamed_on_its_cause(small: logs.Writer, backups: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def change_and_fail(db: Path) -> None:
        (db / "chaser.chk").unlink()
        raise foreign_copy.report_corruption(db)

    for text, fault in {
        "cannot be read: denied": OSError(errno.EACCES, "denied", str(small.directory)),
        "Check the disk of eventstore_backup_dir": OSError(errno.EROFS, "read-only", str(backups)),
        "has changed during the import": change_and_fail,
    }.items():
        monkeypatch.setattr(foreign_copy, "find_intact_log", Mock(side_effect=fault))
        with pytest.raises(EventStoreError, match=text):
            import_copy(small.directory, backups)


def test_an_import_that_loses_a_file_is_not_published(
    small: logs.Writer, backups: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(imported_backup.atomic, "sync_file", lambda path: path.name == "epoch.chk" and path.unlink())
    with pytest.raises(EventStoreError, match="incomplete"):
        import_copy(small.directory, backups)
    assert not os.listdir(backups / "orders")


def test_the_chunk_with_the_cut_is_writable_when_it_is_resized_and_then_synced(
    small: logs.Writer, backups: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (small.directory / "chunk-000000.000000").chmod(0o444)
    truncate, steps = os.truncate, list[object]()
    monkeypatch.setattr(
        os, "truncate", lambda path, size: (steps.append(path.stat().st_mode & 0o777), truncate(path, size))
    )
    monkeypatch.setattr(imported_backup.atomic, "sync_file", lambda path: steps.append(path.name))
    import_copy(small.directory, backups)
    assert steps[:2] == [0o640, "chunk-000000.000000"]


def test_a_last_event_that_looks_like_a_footer_is_no_corruption(small: logs.Writer, backups: Path) -> None:
    small.write(b"orders", 1, database.complete(bytes(200))[-128:-8])
    os.truncate(small.close() / "chunk-000000.000000", 128 + small.position)
    assert import_copy(small.directory, backups).position == small.position


@pytest.mark.parametrize("user", [0, 1234])
def test_only_root_gives_the_files_away(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, user: int) -> None:
    (tmp_path / "writer.chk").touch()
    monkeypatch.setattr(os, "geteuid", lambda: user)
    monkeypatch.setattr(os, "chown", chown := Mock())
    imported_backup._give_to_node(tmp_path / "writer.chk", "")
    assert chown.called == (user == 0)


def test_an_archive_has_to_be_unpacked_first(tmp_path: Path) -> None:
    (tmp_path / "db.tgz").touch()
    with pytest.raises(EventStoreError, match=r"found a file.*unpack it"):
        foreign_copy.find_database(tmp_path / "db.tgz")


# ----------------------------------------------------------------------------------------------------------------------
# An imported backup reaches the repository and eventstore_backup_send, and displaces no other backup there.

COPY = "chunks-before-checkpoints"


def publish(files: dict[str, bytes], day: float, position: int, **fields: t.Any) -> str:
    """Upload a backup, by default an imported one."""
    fields = {"node": f"import-{position}-0123abcd", "position": position, **fields}
    content = f"up to {position}".encode()
    files[locate(content)] = content
    made = make_manifest(day, [content], **fields)
    with upload.begin_upload(connect(files), made.backup.node) as running:
        running.publish(made)
    return made.backup.name


def test_an_import_is_uploaded_once_and_is_kept_if_that_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    unpack(COPY, tmp_path / "snapshot")
    backups, stored = Store(str(tmp_path / "backups"), "orders"), tmp_path / "repository.json"
    request = imported_backup.Request(
        tmp_path / "snapshot", str(backups.path.parent), "orders", "26.1.0", repository=str(stored)
    )
    with pytest.raises(ServiceError, match=r"^(?!.*not uploaded).*no usable settings"):
        imported_backup.run(request, check=True)
    with pytest.raises(ServiceError, match=r"the backup is in .*-import-.*, but was not uploaded"):
        imported_backup.run(request, check=False)
    files: dict[str, bytes] = {}
    stored.touch()
    monkeypatch.setattr(node_upload, "open_stored", lambda _path, _cluster: connect(files))
    planned = imported_backup.run(request, check=True)
    assert (planned.is_changed, files) == (True, {})
    assert "it would be uploaded to the repository" in imported_backup.format_result(planned, check=True)[-2]
    assert imported_backup.run(request, check=False) == planned
    assert not imported_backup.run(request, check=False).is_changed
    report = verification.verify(connect(files), "es1", planned.backup)
    assert (report.backup, report.faults, list_broken_backups(files)) == (planned.backup, [], [])


def test_the_job_sends_an_import_last_and_not_as_the_newest_copy(tmp_path: Path) -> None:
    unpack(COPY, tmp_path / "snapshot")
    imported = import_copy(tmp_path / "snapshot", tmp_path / "backups").backup
    nodes = [{"name": "es2/database", "data": str(tmp_path / "data")}]
    command = f'echo "$NAME" >> {tmp_path}/sent'
    outbox = Outbox({"cluster": {"name": "orders"}, "nodes": nodes, "path": f"{tmp_path}/backups", "send": command})
    assert [each.name for each in outbox.list_waiting()] == [imported]
    database = Database(tmp_path / "data")
    database.write(100)
    own = back_up(database.path, tmp_path / "backups", "20200101T000000Z").name
    outbox.send(print)
    assert (tmp_path / "sent").read_text().split() == [own, imported]
    assert ((database.path / "last-sent").read_text(), outbox.list_waiting()) == (f"{own}\n", [])


def test_imports_stand_in_the_repository_where_their_logs_belong() -> None:
    files: dict[str, bytes] = {}
    first, second = add_backup(files, 1), add_backup(files, 3)
    between, older = publish(files, 2, 1500), publish(files, 0, 500)
    foreign, forked = publish(files, 5, 100, database="another"), publish(files, 4, 9000, history="restore-1")
    third = publish(files, 3.5, 2500, node="es1/database")
    listed = [each.backup.name for each in connect(files).list_backups().backups]
    assert listed == [older, forked, foreign, first, between, second, third]


def test_expiry_neither_deletes_nor_counts_imports() -> None:
    files: dict[str, bytes] = {}
    names = [add_backup(files, day) for day in range(3)]
    publish(files, -9, 10)
    for day in range(3, 9):
        publish(files, day, 9000 + day)
    assert expiry.expire(connect(files), 1) == expiry.Outcome(names[:1], copies=1)
    assert list_broken_backups(files) == []


def test_an_import_that_only_the_repository_has_is_a_change(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    unpack(COPY, tmp_path / "snapshot")
    name = import_copy(tmp_path / "snapshot", tmp_path, check=True).backup
    monkeypatch.setattr(node_upload, "open_stored", lambda *_given: SimpleNamespace(list_names=lambda: [name]))
    request = imported_backup.Request(tmp_path / "snapshot", str(tmp_path), "orders", "26.1.0")
    result = imported_backup.run(request._replace(repository="settings"), check=True)
    assert (result.is_changed, result.is_uploaded) == (True, False)


# ----------------------------------------------------------------------------------------------------------------------
# An imported backup is ordered by its log, displaces no other, and is not deleted by retention.

NOW = "20261231T000000Z"


def add(backups: store.Store, day: int, position: int, node: str = "es1/database", **given: t.Any) -> str:
    """Add a backup without files. ``given`` overrides the fields of its manifest."""
    backup = Backup("orders", node, "26.1.0", f"202612{day:02}T000000Z", position, history="original")
    backups.create()
    with backups.begun(backup):
        backups.finish(backup)
    vars(backup).update({"database": "ours", **given})
    (backup.path / "backup.json").write_text(backup.to_text())
    return backup.name


def add_import(backups: store.Store, day: int, position: int, **given: t.Any) -> str:
    return add(backups, day, position, f"import-{position}-0123abcd", **given)


def find_latest(*stores: store.Store, away: t.Sequence[str] = ()) -> str:
    machines = {f"es{number}": catalog.describe(backups) for number, backups in enumerate(stores)}
    return lookup.find_latest(lookup.Places(machines, away=away), NOW)


@pytest.fixture
def backup_store(tmp_path: Path) -> store.Store:
    return store.Store(str(tmp_path), "orders")


def test_imports_stand_where_their_logs_belong(backup_store: store.Store) -> None:
    first, second = add(backup_store, 10, 100), add(backup_store, 20, 200)
    newest, between = add_import(backup_store, 25, 250), add_import(backup_store, 15, 150)
    oldest, earlier = add_import(backup_store, 5, 50), add_import(backup_store, 12, 120)
    assert [backup.name for backup in backup_store.all()] == [oldest, first, earlier, between, second, newest]
    assert find_latest(backup_store) == newest
    later = add(backup_store, 26, 260)
    assert (backup_store.all()[-1].name, find_latest(backup_store)) == (later, later)


@pytest.mark.parametrize(
    ("day", "position", "given"),
    [
        (5, 50, {}),
        (20, 200, {}),
        (25, 150, {}),
        (15, 250, {}),
        (25, 250, {"database": "another"}),
        (25, 250, {"history": "20261221T000000Z-restore"}),
    ],
)
def test_an_import_is_not_the_latest_unless_it_continues_that(
    backup_store: store.Store, tmp_path: Path, day: int, position: int, given: dict[str, str]
) -> None:
    own, elsewhere = add(backup_store, 20, 200), store.Store(str(tmp_path / "other-host"), "orders")
    imported = add_import(elsewhere, day, position, **given)
    assert find_latest(backup_store, elsewhere) == find_latest(backup_store, away=[imported]) == own
    assert find_latest(elsewhere, away=[own]) == own
    add_import(backup_store, day, position, **given)
    assert find_latest(backup_store) == backup_store.all()[-1].name == own


def test_an_import_is_the_latest_of_a_new_cluster(backup_store: store.Store) -> None:
    imported = add_import(backup_store, 5, 500, database="former")
    add(backup_store, 20, 200, is_empty=True)
    assert find_latest(backup_store) == imported


def test_retention_neither_deletes_nor_counts_imports(backup_store: store.Store) -> None:
    old_import, replaced, kept = add_import(backup_store, 5, 50), add(backup_store, 10, 100), add(backup_store, 15, 150)
    new_import, made = add_import(backup_store, 18, 180), add(backup_store, 20, 200)
    assert retention.apply(backup_store, 2, made) == retention.Outcome(removed=[replaced], spared=[])
    assert [backup.name for backup in backup_store.all()] == [old_import, kept, new_import, made]
    assert not any(backup["may_be_sent"] for backup in catalog.describe(backup_store, {"name": made, "age": 0}))


# ----------------------------------------------------------------------------------------------------------------------
# restore_until can cut an imported backup, but prefers the database that the cluster had at the time.


@pytest.mark.parametrize(("cluster_began_s", "takes_import"), [(-10, False), (100, True)])
def test_another_database_is_used_only_before_the_cluster_began(
    tmp_path: Path, cluster_began_s: int, takes_import: bool
) -> None:
    foreign, own = Writer(tmp_path / "copy"), Writer(tmp_path / "node", step=7 * SECOND)
    own.time += cluster_began_s * SECOND
    for writer in (foreign, own):
        writer.elect()
        for number in range(20):
            writer.write(b"orders", number)
    imported = import_copy(foreign.close(), tmp_path / "backups").backup
    logs = sources.list_sources(Store(str(tmp_path / "backups"), "orders"), [str(own.close())])
    point = Point(NOON + 10 * SECOND, is_time=True)

    choice = source_choice.choose_source({"es1": candidates.survey(logs, point, "")}, point)

    assert choice.offer["name"] == (imported if takes_import else str(own.directory))
