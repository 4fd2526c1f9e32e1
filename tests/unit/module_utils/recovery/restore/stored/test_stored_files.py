# SPDX-License-Identifier: GPL-3.0-or-later
"""How a host gets the files of a log in the repository, and verifies them before it deletes its own."""

from __future__ import annotations

import contextlib
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import (
    Manifest,
    fingerprint,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import (
    stored_files,
    stored_task,
)
from tests.doubles import directory_rclone
from tests.doubles.database import TABLE, make_fault
from tests.doubles.restores import Cluster
from tests.unit.action.test_restore_from_repository import Original, damage, read_chunks
from tests.unit.module_utils.recovery.restore.staging.test_clone import add_index

CHUNKS = [f"db/chunk-{number:06}.000000" for number in range(5)]


class Stored(Original):
    """A log with a repository, and a host whose data are in ``db``. ``gets``: the paths that were downloaded."""

    def __init__(self, cluster: Cluster, gets: list[str]) -> None:
        super().__init__(cluster)
        self.db, self.gets = cluster.db["es1"], gets
        self.access = stored_task.Access("orders", str(self.db.with_name("repository.json")), "orders")

    def back_up_after(self, *events: int) -> str:
        self.write(*events)
        self.name = self.back_up()
        return self.name

    @contextlib.contextmanager
    def edit_manifest(self) -> t.Iterator[Manifest]:
        manifest = stored_files.require_manifest(self.repository, self.name)
        yield manifest
        (self.root / "backups" / self.name).write_bytes(manifest.to_bytes())

    def locate(self, key: str) -> Path:
        digest = stored_files.require_manifest(self.repository, self.name).objects[key].sha256
        return next(self.root.glob(f"objects/{digest}*"))

    def list_stored(self, **given: str) -> t.Any:
        return stored_task.list_stored(self.access._replace(**given))

    def describe(self, name: str = "") -> t.Any:
        name = name or self.list_stored()["latest"]
        self.gets.clear()
        return stored_task.describe_stored(self.access, name)

    def plan(self, name: str = "") -> Blueprint:
        return Blueprint.unpack(self.describe(name)["blueprint"])

    def open_stager(self) -> stored_files.RepositoryStager:
        data_dirs = {"db": self.db, "index": self.db / "index"}
        return stored_files.RepositoryStager(data_dirs, self.plan(), self.access.settings_file)


@pytest.fixture
def stored(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Stored]:
    gets: list[str] = []
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    with directory_rclone.install(lambda kind, path: gets.extend([path] * (kind == "get"))):
        yield Stored(Cluster(tmp_path, monkeypatch), gets)


def test_a_node_keeps_only_its_intact_files_and_downloads_the_rest(stored: Stored) -> None:
    add_index(stored.writer.directory, [f"{n}{TABLE[1:]}" for n in range(6)])  # a shorter map is never compared
    stored.back_up_after(*range(9))
    stored.ship(9, 10, 11, 12)
    shutil.copytree(stored.writer.directory, stored.db, dirs_exist_ok=True)
    kept, corrupt = sorted(stored.db.glob("chunk-*"))[:2]
    damage(corrupt)
    fault = make_fault(stored.db, stored.db, kept.name, "differs")  # which the backup refutes
    last_verification.write(stored.db, last_verification.Record(1, {kept.name: fault}))
    with stored.edit_manifest() as manifest, (stored.db / "index/indexmap").open() as changing:
        mark = fingerprint(changing.fileno())
        manifest.objects["index/indexmap"] = manifest.objects["index/indexmap"]._replace(fingerprint=mark)
    stager, own, size = (
        stored.open_stager(),
        read_chunks(stored.db),
        kept.stat().st_size + corrupt.stat().st_size + 6 * 500,
    )
    cost = stager.measure()
    assert (cost["keep"], cost["read"], 4096 < cost["transfer"] < 2 * 4096) == (size, size, True)
    progress = stager.stage("h")
    staging = Path(progress["staging"]["db"])
    assert (progress["missing"], progress["corrupt"]) == ([], [])
    assert (read_chunks(staging), read_chunks(stored.db)) == (read_chunks(stored.writer.directory), own)
    assert [path.name for path in staging.iterdir() if path.stat().st_nlink > 1] == [kept.name]
    assert not (staging / "last-verification").exists()
    (staging / "writer.chk").unlink()  # as after a kill, which also leaves these
    for name in (".download", ".rebuild"):
        (staging / name).mkdir()
    shutil.rmtree(stored.root)
    assert stager.stage("h")["missing"] == []
    assert not list(staging.glob(".*"))


def test_a_download_resumes_after_the_chunks_that_are_on_the_disk(
    stored: Stored, monkeypatch: pytest.MonkeyPatch
) -> None:
    stored.back_up_after(0)
    segments, synced = stored.ship(*range(1, 14)), list[Path]()
    stager = stored.open_stager()
    monkeypatch.setattr(stored_files, "_SEGMENT_BATCH_BYTES", 1)
    monkeypatch.setattr(stored_files.atomic, "sync_file", synced.append)
    hidden = segments[3].rename(stored.root / "hidden")
    with pytest.raises(ServiceError, match="position 12288 is unusable"):
        stager.stage("h")
    hidden.rename(segments[3])
    stored.gets.clear()
    staging = Path(stager.stage("h")["staging"]["db"])
    assert [str(path) in stored.gets for path in segments] == [False, False, True, True]
    assert [f"db/{path.name}" for path in synced] == CHUNKS[:4]
    for name in ("writer.chk", "chunk-000002.000000"):
        (staging / name).unlink()
    stager.stage("h")
    assert read_chunks(staging) == read_chunks(stored.writer.directory)


def test_each_object_and_segment_is_verified_before_old_data_are_deleted(stored: Stored) -> None:
    stored.back_up_after(*range(5))
    segments, stager = stored.ship(5, 6, 7, 8), stored.open_stager()
    progress = stager.stage("h", only_kept=True)
    assert (progress["missing"], progress["corrupt"]) == (CHUNKS[:3], [])
    damage(segments[-1])
    with pytest.raises(ServiceError, match="is unusable"):
        stager.stage("h", only_kept=True)
    for key in CHUNKS[:2]:
        damage(stored.locate(key))
    assert stager.stage("h", only_kept=True)["corrupt"] == CHUNKS[:2]
    assert stager.stage("h")["corrupt"] == CHUNKS[:1]
    assert not list(stored.db.rglob("chunk-*"))


def test_an_earlier_backup_is_offered_for_a_corrupt_chunk_but_not_for_an_index(stored: Stored) -> None:
    older = stored.back_up_after(0)
    stored.ship(1)
    add_index(stored.writer.directory)
    stored.back_up_after()
    stager = stored.open_stager()
    damage(stored.locate(f"index/{TABLE}"))
    assert stager.stage("h", only_kept=True)["corrupt"] == [f"index/{TABLE}"]
    damage(stored.locate(CHUNKS[0]))
    for step in (lambda: stager.stage("h"), stored.describe):
        with pytest.raises(CorruptionError, match=f"same events.*-after-{older}"):
            step()


def test_a_preview_reads_the_last_segments_first(stored: Stored, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stored_files, "_TAIL_SEGMENTS", 2)
    stored.back_up_after(0)
    files = [*stored.ship(1), *stored.ship(2), *stored.ship(3, 4)]
    assert stored.describe()["kept"]["last"]["stream"] == "event-4"
    assert [str(path) in stored.gets for path in files] == [False, False, False, True]
    for _count in range(2):
        stored.writer.write(b"$stats")
        files += stored.ship()
    assert stored.describe()["kept"]["last_of_clients"]["stream"] == "event-4"
    for path in files[3:]:
        path.unlink()
    assert stored.describe()["kept"]["last"]["stream"] == "event-3"


def test_a_preview_reads_only_the_end_of_a_long_active_chunk(stored: Stored, monkeypatch: pytest.MonkeyPatch) -> None:
    def cat(program: t.Any, path: Path) -> bytes:
        return path.read_bytes()[int(program._options.get("--offset", 0)) :][
            : int(program._options.get("--count", 2**30))
        ]

    monkeypatch.setattr(directory_rclone._Program, "_cat", cat)
    stored.back_up_after(0, 1, 2)
    chunk = str(stored.locate(CHUNKS[0]))
    for tail_bytes, is_downloaded in ((1000, False), (200, True), (2000, True)):
        monkeypatch.setattr(stored_files, "_TAIL_BYTES", tail_bytes)
        assert (stored.describe(stored.name)["kept"]["last"]["stream"], chunk in stored.gets) == (
            "event-2",
            is_downloaded,
        )
    monkeypatch.setattr(stored_files, "_TAIL_BYTES", 1000)
    monkeypatch.setattr(
        directory_rclone._Program, "_cat", lambda it, path: cat(it, Path(str(path).replace(chunk, f"{chunk}-gone")))
    )
    assert stored.describe(stored.name)["kept"]["last"]["stream"] == "event-2"
