# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups straight from a node's files, with the real rclone and a directory as the storage."""

from __future__ import annotations

import contextlib
import fcntl
import itertools
import os
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest, disk, move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import LAST_BACKUP
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.upload import Outbox
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    aftercare,
    node_upload,
    rclone,
    sources,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles import memory_storage
from tests.doubles.backup_repository import create, needs_rclone
from tests.doubles.corruption import point, shorten
from tests.doubles.database import TABLE, Database, back_up, make_fault
from tests.doubles.running_node import RunningNode
from tests.unit.module_utils.database.listings import sort_listings


class NodeWithRclone(RunningNode):
    """A node whose repository is a directory."""

    def __init__(self, path: Path) -> None:
        super().__init__(path / "data", path / "backups", "5.0.11")
        self.database, self.repository = Database(self.db), create(path, "")
        self.objects, self.local = path / "repository/orders/objects", path / "backups"
        self.database.write(3500)
        self.database.add_table()

    def back_up(self, **more: object) -> dict[str, t.Any]:
        params = {"name": "es2/database", "event": "", "cluster": {"name": "orders"}, **more}
        return node_upload.back_up_directly(self.repository, params, self.source, check=False)

    def read_backup(self, name: str) -> dict[str, bytes]:
        """Read a backup as the format is documented."""
        files = {}
        for line in (self.objects.parent / "backups" / name).read_text().splitlines()[1:-1]:
            sha256, size, _used, _crc32, _mark, path = line.split()
            copies = [copy.read_bytes() for copy in self.objects.glob(f"{sha256}.*")]
            files[path] = max(copies, key=len).ljust(int(size), b"\0")
        return files

    def read_live(self) -> dict[str, bytes]:
        root = self.database.path
        files = {f"db/{path.name}": path.read_bytes() for path in [*root.glob("chunk-*"), *root.glob("*.chk")]}
        return {**files, **{f"index/{name}": (root / "index" / name).read_bytes() for name in ("indexmap", TABLE)}}


@pytest.fixture
def real_node(tmp_path: Path) -> NodeWithRclone:
    return NodeWithRclone(tmp_path)


@needs_rclone
def test_complete_chunks_go_before_the_lock_and_later_changes_under_it(real_node: NodeWithRclone) -> None:
    def change() -> None:
        assert len(list(real_node.objects.iterdir())) == 3
        real_node.database.scavenge(1)
        real_node.database.write(900)

    real_node.stops.when_locked = change
    made = real_node.back_up()
    assert real_node.read_backup(made["uploaded"]) == real_node.read_live()
    assert made["position"] == 4400
    assert not real_node.local.exists()


@needs_rclone
def test_a_second_backup_reads_no_stored_chunk(real_node: NodeWithRclone, monkeypatch: pytest.MonkeyPatch) -> None:
    first = real_node.back_up()
    real_node.database.write(10)
    read, original = [], upload._read_checked
    monkeypatch.setattr(upload, "_read_checked", lambda path, *more: read.append(path.name) or original(path, *more))
    second = real_node.back_up()
    assert [name for name in read if name.startswith("chunk") or name == TABLE] == ["chunk-000003.000000"]
    assert second["copied"] == 128 + 510 + 8
    assert first["uploaded"] != second["uploaded"]
    assert real_node.read_backup(second["uploaded"]) == real_node.read_live()


@needs_rclone
def test_an_interrupted_upload_has_no_manifest_and_resumes(real_node: NodeWithRclone) -> None:
    def fail() -> None:
        raise StorageError("the network is down")

    real_node.stops.when_locked = fail
    with pytest.raises(StorageError):
        real_node.back_up()
    assert real_node.repository.list_names() == []
    torn, *whole = sorted(real_node.objects.iterdir())
    torn.write_bytes(torn.read_bytes()[:100])
    real_node.stops.when_locked = lambda: None
    made = real_node.back_up()
    assert real_node.read_backup(made["uploaded"]) == real_node.read_live()
    assert [len(list(real_node.objects.glob(f"{path.stem}.*"))) for path in (torn, *whole)] == [2, 1, 1]
    assert not list((real_node.objects.parent / "uploads").iterdir())


@needs_rclone
def test_no_backup_relies_on_a_damaged_copy_or_one_that_an_expiry_may_delete(real_node: NodeWithRclone) -> None:
    real_node.back_up()
    damaged, condemned = [copies[0] for copies in real_node.repository.list_copies().values()][:2]
    real_node.repository.note_damage(damaged.path)
    real_node.repository.rclone.write("expiries/1", f"{condemned.path}\n".encode())
    made = real_node.back_up()
    for copy in (damaged, condemned):
        (real_node.objects.parent / copy.path).unlink()
    assert real_node.read_backup(made["uploaded"]) == real_node.read_live()


@needs_rclone
@pytest.mark.parametrize(
    ("folder", "problem"), [("uploads", "taken this upload for dead"), ("objects", "no intact copy")]
)
def test_an_upload_that_loses_its_note_or_a_file_leaves_no_backup(
    real_node: NodeWithRclone, folder: str, problem: str
) -> None:
    real_node.stops.when_locked = lambda: next((real_node.objects.parent / folder).iterdir()).unlink()
    with pytest.raises(StorageError, match=problem):
        real_node.back_up()
    assert real_node.repository.list_names() == []


@needs_rclone
def test_a_corrupt_chunk_is_never_uploaded(real_node: NodeWithRclone) -> None:
    chunk = real_node.database.chunk(0)
    chunk.chmod(0o644)
    content = bytearray(chunk.read_bytes())
    content[500] ^= 1
    chunk.write_bytes(content)
    assert real_node.back_up(skip_corrupt=True)["corrupt_file"] == str(chunk)
    with pytest.raises(disk.Corrupt):
        real_node.back_up()
    assert not real_node.objects.exists()


@needs_rclone
def test_an_outage_at_any_request_leaves_no_broken_backup_and_nothing_is_sent_twice(real_node: NodeWithRclone) -> None:
    def fail_after(requests: int) -> t.Callable[[str, str], None]:
        seen = itertools.count()

        def count(_kind: str, _path: str) -> None:
            if next(seen) >= requests:
                raise StorageError("the network is down")

        return count

    for requests in itertools.count():
        files: dict[str, bytes] = {}
        real_node.repository = memory_storage.connect(files, fail_after(requests))
        with contextlib.suppress(StorageError):
            real_node.back_up()
            break
        assert memory_storage.list_broken_backups(files) == []
        real_node.repository = memory_storage.connect(files)
        assert f"backups/{real_node.back_up()['uploaded']}" in files
        contents = [content for path, content in files.items() if path.startswith("objects/")]
        assert (len(contents), memory_storage.list_broken_backups(files)) == (len(set(contents)), [])
        assert not [path for path in files if path.startswith("uploads/")]
    assert requests > 15


@needs_rclone
def test_a_repository_among_the_data_is_refused(real_node: NodeWithRclone) -> None:
    real_node.repository = create(real_node.database.path, "")
    with pytest.raises(ServiceError, match="in a directory of the node's data"):
        real_node.back_up()


@needs_rclone
def test_no_local_backup_is_uploaded_to_a_repository_among_the_data(real_node: NodeWithRclone, tmp_path: Path) -> None:
    made, repository = back_up(real_node.database.path, real_node.local, "1"), create(real_node.database.path, "")
    (tmp_path / "settings").write_text(repository.rclone.settings.to_text())
    with pytest.raises(StorageError, match="in a directory of a node's data"):
        node_upload.upload_local(str(tmp_path / "settings"), made.path)


@needs_rclone
def test_the_job_send_uploads_a_local_backup_when_no_other_upload_runs(
    real_node: NodeWithRclone, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(node_upload, "TURN_S", 0.0)
    path, name = tmp_path / "repository.json", back_up(real_node.database.path, real_node.local, "1").name
    path.write_text(real_node.repository.rclone.settings.to_text())
    nodes = [{"name": "es2/database", "data": str(real_node.database.path)}]
    given = {"cluster": {"name": "orders"}, "nodes": nodes, "path": str(real_node.local), "send": None}
    outbox = Outbox({**given, "repository": str(path)})
    with path.open() as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        with pytest.raises(ServiceError, match="another upload of this host"):
            outbox.send(print)
    assert outbox.send(print).startswith(f"{name} sent")
    assert (real_node.read_backup(name), outbox.list_waiting()) == (real_node.read_live(), [])
    assert {copy.stat().st_mode & 0o777 for copy in real_node.objects.iterdir()} == {0o600}


@needs_rclone
def test_the_bandwidth_limit_reaches_rclone_and_no_secret_its_command_line(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    lines, original = [], rclone.programs.Program
    monkeypatch.setattr(rclone.programs, "Program", lambda argv, **how: lines.append(argv) or original(argv, **how))
    remotes = {"my-store": {"type": "alias", "remote": str(tmp_path)}, "other": {"type": "s3", "secret": "hidden-1"}}
    rclone.Rclone(rclone.Settings("my-store:a", remotes, "hidden-2", bandwidth="20M"), "orders").write("file", b"text")
    assert (tmp_path / "a/orders/file.bin").read_bytes().startswith(b"RCLONE")
    assert "--bwlimit=20M" in lines[-1]
    assert "hidden" not in str(lines)


# ----------------------------------------------------------------------------------------------------------------------
# When a node is backed up to the repository, and which of its files are. No test starts rclone.

FILTER, OTHER_TABLE = f"{TABLE}.bloomfilter", TABLE.replace("e", "a")
COMPLETE, ACTIVE = "chunk-000000.000000", "chunk-000001.000000"


class Node(RunningNode):
    """A node whose repository is in memory. ``changes``: what happens once after a file is queued."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__(folder / "db", folder, "5.0.11")
        self.database = Database(self.db)
        self.database.write(1500)
        self.database.add_table()
        self.files, self.events = dict[str, bytes](), self.stops.steps
        self.changes: dict[str, t.Callable[[], object]] = {}
        self.repository = memory_storage.connect(self.files, self._note_request)
        self.settings = folder / "settings"
        self.settings.touch()
        add = upload.Upload.add

        def add_and_change(running: upload.Upload, path: Path, *more: int, is_final: bool) -> upload.Content:
            content = add(running, path, *more, is_final=is_final)
            self.events.append(path.name)
            self.changes.pop(path.name, list)()
            return content

        monkeypatch.setattr(upload.Upload, "add", add_and_change)
        monkeypatch.setattr(node_backup, "open_source", lambda _params: self.source)
        monkeypatch.setattr(node_upload, "open_stored", lambda *_where: self.repository)

    def _note_request(self, kind: str, path: str) -> None:
        self.repository.rclone.keep_alive()
        if kind == "put" and path.startswith("objects"):
            self.events.append("sent")

    def run(self, *, check: bool = False, alive: disk.Keep = lambda: None, **more: object) -> dict[str, t.Any]:
        params = {"name": "es2/database", "event": "", "cluster": {"name": "orders"}, "data": str(self.db)}
        return node_upload.run(
            {**params, "repository": str(self.settings), "local": False, **more}, check=check, alive=alive
        )

    def back_up(self) -> dict[str, bytes]:
        """Return the files of a new backup by their names."""
        lines = self.files[f"backups/{self.run()['uploaded']}"].decode().splitlines()[1:-1]
        stored = {Path(path).stem: content for path, content in self.files.items()}
        return {Path(line[-1]).name: stored[line[0]].ljust(int(line[1]), b"\0") for line in map(str.split, lines)}

    def refuse(self, reason: str, **given: t.Any) -> ServiceError:
        with pytest.raises(ServiceError, match=reason) as caught:
            self.run(**given)
        assert self.repository.list_names() == []
        return caught.value


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(node_backup, "ATTEMPTS", 2)
    monkeypatch.setattr(node_upload, "TURN_S", 0)
    return Node(tmp_path, monkeypatch)


def test_a_backup_has_each_file_as_it_was_when_it_was_read(node: Node) -> None:
    (node.index / FILTER).write_bytes(b"filter")
    before = {path.name: path.read_bytes() for path in node.db.rglob("*") if path.is_file()}
    node.changes = {"writer.chk": lambda: node.database.write(10), ACTIVE: lambda: node.database.add_table(OTHER_TABLE)}
    with mock.patch.object(upload, "_write_to_spool", wraps=upload._write_to_spool) as spool:
        assert node.back_up() == before
    spooled = b"".join(call.args[1] for call in spool.call_args_list)
    assert not any(before[name] in spooled for name in (COMPLETE, TABLE, FILTER)), "they could fill the system disk"
    assert node.events[:3] == [COMPLETE, "sent", "lock"]
    assert (
        (node.db / LAST_BACKUP).read_text().split()
        == (node.db / move_aside.LAST_SENT).read_text().split()
        == node.repository.list_names()
    )


def test_a_chunk_that_is_trimmed_during_the_backup_keeps_its_room_for_new_events(node: Node) -> None:
    node.changes["writer.chk"] = lambda: node.changes.update({COMPLETE: lambda: shorten(node.db / ACTIVE, 756)})
    assert len(node.back_up()[ACTIVE]) == 1256


def test_full_batches_are_sent_at_once_and_the_lock_is_renewed_meanwhile(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(upload, "BATCH_FILES", 1)
    node.database.write(500)
    node.run(alive=lambda: node.events.append("alive"))
    events = " ".join(node.events)
    assert f"{COMPLETE} alive sent" in events
    assert events.index(ACTIVE) < events.index("lock")
    assert all(f"{name} renew alive sent" in events for name in (TABLE, "chunk-000002.000000"))
    assert node.events[-2:] == ["alive", "alive"]


def test_an_upload_waits_for_another_of_its_host_and_a_dry_run_does_not(node: Node) -> None:
    alive = mock.Mock()
    with node.settings.open() as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        node.refuse("another upload of this host", alive=alive)
        assert node.run(check=True)["changed"]
    assert (node.files, alive.called) == ({}, True)


def test_a_dry_run_refuses_what_a_real_run_would(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(node.db)  # the name of a remote is no relative path
    node.run(check=True)
    node.repository.rclone.settings = Settings(str(node.db.parent / "share"))
    (node.db / COMPLETE).unlink()
    node.refuse("begins with chunk 1", check=True)
    node.machine.is_scavenging = True
    node.refuse("being scavenged", check=True)
    node.stops.answers = False
    node.refuse("no answer", check=True)
    node.repository.rclone.settings = Settings(str(node.db / "share"))
    node.refuse("in a directory of the node's data", check=True)


def test_the_node_is_checked_again_after_the_first_pass(node: Node) -> None:
    node.stops.require_current = mock.Mock(side_effect=ServiceError("is behind"))
    node.refuse("is behind", current=True)
    node.changes[COMPLETE] = lambda: setattr(node.machine, "is_scavenging", True)
    node.refuse("being scavenged")


def test_a_merge_or_a_truncation_makes_the_backup_start_again(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_backup, "ATTEMPTS", 3)
    node.changes["indexmap"] = lambda: node.database.add_table(OTHER_TABLE)
    node.changes[ACTIVE] = lambda: [point(node.db / name, 1200) for name in ("writer.chk", "chaser.chk")]
    files = node.back_up()
    assert (OTHER_TABLE in files, files["writer.chk"]) == (True, (1200).to_bytes(8, "little"))
    assert TABLE not in files


def test_a_table_that_is_merged_away_during_the_backup_is_left_out(node: Node) -> None:
    def merge() -> None:
        node.database.add_table(OTHER_TABLE)
        (node.index / FILTER).unlink()

    (node.index / FILTER).write_bytes(b"filter")
    node.changes[TABLE] = merge
    files = node.back_up()
    assert files.keys() & {TABLE, FILTER, OTHER_TABLE} == {OTHER_TABLE}
    assert OTHER_TABLE.encode() in files["indexmap"]


def test_a_log_that_is_about_to_be_truncated_is_not_backed_up(node: Node) -> None:
    point(node.db / "truncate.chk", 1200)
    node.machine.is_archived = True
    node.refuse("did not fit together.*about to truncate")


def test_a_missing_chunk_is_corruption_unless_the_node_has_an_archive(node: Node) -> None:
    node.database.write(1000)
    (node.db / ACTIVE).unlink()
    assert isinstance(node.refuse("chunk"), disk.Corrupt)
    node.machine.is_archived = True
    node.refuse("in the archive only")


def test_a_missing_table_is_recorded_as_corruption(node: Node) -> None:
    (node.index / TABLE).unlink()
    assert node.run(skip_corrupt=True)["corrupt_file"] == str(node.index / TABLE)
    assert list(last_verification.read_faults(node.db)) == [f"index/{TABLE}"]


def test_an_index_may_lack_its_map_only_if_it_has_no_tables(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    sort_listings(monkeypatch)
    (node.index / "before-restore-1").mkdir()
    (node.index / "indexmap").rename(node.index / "other")
    node.refuse("replaces the map")
    (node.index / TABLE).unlink()
    assert "indexmap" not in node.back_up()


def test_a_corrupt_filter_is_left_out_and_no_backup_replaces_one_of_the_same_second(
    node: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(time, "time", lambda: 1798761600)
    earlier = memory_storage.add_backup(node.files, 0, node="es2/database")
    (node.index / FILTER).write_bytes(b"filter")
    fault = make_fault(node.db, node.index, f"index/{FILTER}", "contains only zeros")
    last_verification.write(node.db, last_verification.Record(1, {fault.path: fault}))
    assert FILTER not in node.back_up()
    assert node.repository.list_names() == [earlier, "20270101T000001Z-es2-database"]


def test_a_local_backup_counts_as_sent_only_after_its_upload(
    node: Node, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    made = back_up(node.db, tmp_path, "20261201T000000Z")
    monkeypatch.setattr(node_backup, "run", lambda *_params, **_how: {"position": 1, "directory": str(made.path)})
    monkeypatch.setattr(aftercare, "run", lambda *_given: ["expired"])
    with mock.patch.object(node.repository.rclone, "settings", Settings(str(node.db / "share"))):
        node.refuse("was not uploaded: is in a directory of a node's data", local=True)
    assert not list(tmp_path.rglob("*.sent"))
    assert node.run(local=True)["warnings"] == ["expired"]
    assert node.repository.list_names() == [path.stem for path in tmp_path.rglob("*.sent")] == [made.name]
    monkeypatch.setattr(backup_manifest.BackupName, "is_imported", True)  # its date must make nothing expire
    assert node_upload.upload_local(str(node.settings), made.path) == []


def test_an_outage_fails_a_dry_run_but_prevents_no_local_backup(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node_backup, "run", lambda *_params, **_how: {"changed": False})
    monkeypatch.setattr(node_upload, "open_stored", mock.Mock(side_effect=StorageError("outage")))
    node.refuse("outage", local=True, check=True)
    assert node.run(local=True) == node.run(repository="") == {"changed": False}


@pytest.mark.parametrize("is_local", [False, True])
@pytest.mark.parametrize("fate", ["deleted", "emptied", "archived"])
def test_a_file_that_the_storage_has_lost_is_stored_again_with_one_warning(
    node: Node, tmp_path: Path, fate: str, is_local: bool
) -> None:
    """The log does not change, and the local backup is the one that was already sent."""
    local = back_up(node.db, tmp_path, "20261201T000000Z")

    def send() -> list[str]:
        return node_upload.upload_local(str(node.settings), local.path) if is_local else node.run()["warnings"]

    assert send() == []
    wanted = {path.read_bytes() for path in (node.db / COMPLETE, node.index / TABLE)}
    lost = [path for path, content in node.files.items() if content in wanted]
    for path in lost:
        if fate == "deleted":
            del node.files[path]
        elif fate == "emptied":
            node.files[path] = b""
        else:
            node.repository.rclone.archived.add(path)
    (warning,) = send()
    assert all(word in warning for word in (fate, COMPLETE, TABLE, "lifecycle rule"))
    assert wanted <= {content for path, content in node.files.items() if path not in lost}
    assert send() == []


def test_no_lifecycle_rule_is_blamed_for_damage_or_an_expiry(node: Node) -> None:
    node.run()
    damaged, condemned, *_rest = (copies[0] for copies in node.repository.list_copies().values())
    node.repository.note_damage(damaged.path)
    node.files["expiries/1"] = condemned.path.encode()
    made = node.run()
    assert (made["copied"], made["warnings"]) == (damaged.size + condemned.size, [])


def test_storage_that_archives_new_files_at_once_gets_no_backup(node: Node) -> None:
    node.changes[ACTIVE] = lambda: node.repository.rclone.archived.update(node.files)
    node.refuse("storage class")


@pytest.mark.parametrize("is_local", [False, True])
def test_progress_counts_neither_stored_files_nor_the_unused_end_of_the_log(
    node: Node, tmp_path: Path, is_local: bool
) -> None:
    local = back_up(node.db, tmp_path, "20261201T000000Z")
    for expected in (1256 + 500 + 628, 628):
        with mock.patch.object(meter, "step", wraps=meter.step) as step:
            _made = node_upload.upload_local(str(node.settings), local.path) if is_local else node.run()
        assert expected <= step.call_args.args[1] < expected + 150  # the checkpoints and the map


def test_a_follower_that_stays_behind_gets_no_manifest(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(node.stops, "require_current", lambda _node: 700)
    assert node.run(current=True, skip_lagging=True)["is_lagging"]
    assert node.repository.list_names() == []


def test_an_outage_does_not_prevent_the_choice_of_a_node(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    node.settings.write_text(Settings("/share").to_text())
    monkeypatch.setattr(sources, "Rclone", mock.Mock(side_effect=[node.repository.rclone, StorageError("outage")]))
    for expected in ([node.run()["uploaded"]], []):
        assert sources.list_stored_names(str(node.settings), "orders") == expected
