# SPDX-License-Identifier: GPL-3.0-or-later
"""A file that is hashed while it arrives is judged by the bytes that it ends up with, and reaches the disk."""

from __future__ import annotations

import hashlib
import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import arrivals, download, layout
from tests.doubles import backup_repository
from tests.doubles.memory_storage import connect, locate, make_manifest

CONTENT = bytes(range(256)) * 4096
HALF, DIGEST = len(CONTENT) // 2, hashlib.sha256(CONTENT).hexdigest()
KEY = "db/chunk-000000.000000"


@pytest.fixture(autouse=True)
def _follow_small_files(monkeypatch):
    monkeypatch.setattr(arrivals, "FOLLOWED_BYTES", 1000)


@pytest.mark.parametrize("first_name", ["file", "file.0a0a0a0a.partial"])
def test_a_growing_file_is_read_once_and_its_writeback_begins_before_its_end(tmp_path, monkeypatch, first_name):
    path, read, advised, pread = tmp_path / first_name, [], [], os.pread
    monkeypatch.setattr(os, "pread", lambda *given: read.append(pread(*given)) or read[-1])
    monkeypatch.setattr(os, "posix_fadvise", lambda _descriptor, *given: advised.append(given))
    with arrivals.Arrivals(tmp_path, syncs=True) as arriving, path.open("wb", buffering=0) as stream:
        stream.write(CONTENT[: HALF + 1])
        arriving.follow()
        assert advised == [(0, HALF, os.POSIX_FADV_DONTNEED)]
        stream.write(CONTENT[HALF + 1 :])
        path.rename(tmp_path / "file")
        assert arriving.finish([tmp_path / "file", tmp_path / "missing"]) == [DIGEST, ""]
    assert b"".join(read) == CONTENT


def test_a_file_that_rclone_has_begun_again_is_hashed_again(tmp_path):
    path = tmp_path / "file"
    with arrivals.Arrivals(tmp_path, syncs=True) as arriving:
        path.write_bytes(CONTENT[:HALF])
        arriving.follow()
        path.unlink()
        path.write_bytes(bytes(HALF) + CONTENT[HALF:])
        assert arriving.finish([path]) == [hashlib.sha256(path.read_bytes()).hexdigest()]


@pytest.mark.parametrize(("first", "second"), [(CONTENT, bytes(HALF)), (bytes(HALF), CONTENT)], ids=["bad", "good"])
def test_only_the_second_attempt_counts_when_it_overwrites_the_first(tmp_path, monkeypatch, first, second):
    repository = connect({locate(CONTENT): CONTENT})

    def write(paths, target, follow=None):
        for path in (target / each for each in paths):
            path.parent.mkdir(exist_ok=True)
            path.write_bytes(first[:HALF] if follow else second[:HALF] + CONTENT[HALF:])
        if follow:
            follow()
            raise StorageError("killed")

    monkeypatch.setattr(repository.rclone, "download", write)
    lost = download.Downloader(repository, make_manifest(0, [CONTENT])).download([KEY], tmp_path)
    assert (lost, [path.read_bytes() for path in tmp_path.iterdir()]) == (
        ([], [CONTENT]) if second == CONTENT else ([KEY], [])
    )


@backup_repository.needs_rclone
def test_rclone_delivers_the_intact_copy_and_only_a_preview_is_not_synced(tmp_path, monkeypatch):
    repository, synced = backup_repository.create(tmp_path), []
    for run_id in ("aa", "bb"):
        repository.rclone.write(locate(CONTENT, run_id), CONTENT)
    with repository.rclone.locate(locate(CONTENT, "aa")).open("r+b") as stream:
        stream.seek(HALF)
        stream.write(bytes(100))
    downloader = download.Downloader(repository, make_manifest(0, [CONTENT]))
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.fstat(descriptor).st_ino))
    with downloader.open_preview() as preview:
        for directory in (preview, tmp_path):
            synced.clear()
            assert downloader.download([KEY], directory) == []
            path = directory / os.path.basename(KEY)
            assert path.read_bytes() == CONTENT
            assert (path.stat().st_ino in synced) == (directory != preview)


def test_a_damaged_copy_is_tried_last():
    files = {locate(CONTENT): CONTENT, layout.locate_damage_note(locate(CONTENT)): b""}
    repository, manifest = connect(files), make_manifest(0, [CONTENT])
    assert download.Downloader(repository, manifest).list_copies(KEY)
    files |= {locate(CONTENT, "bb"): CONTENT, locate(b"single"): b"single"}
    assert download.Downloader(repository, manifest).list_copies(KEY)[0].path == locate(CONTENT, "bb")


@pytest.mark.parametrize("name", ["../repository.json", "a\nrepository.json", "..", "", "a" * 300])
def test_a_name_that_is_no_backup_is_never_asked_for(name):
    requests = []
    assert connect({}, lambda *request: requests.append(request)).load_manifest(name) is None
    assert requests == [("list", layout.BACKUPS)]


@pytest.mark.parametrize(("size", "syncs", "followed"), [(999, True, 0), (1000, True, 1), (HALF, False, 1)])
def test_only_large_files_are_held_open_and_only_whole_blocks_of_lasting_files_are_dropped(
    tmp_path: Path, size: int, syncs: bool, followed: int
) -> None:
    (tmp_path / "file").write_bytes(CONTENT[:size])
    with (
        mock.patch.object(os, "pread", wraps=os.pread) as pread,
        mock.patch.object(os, "posix_fadvise") as advise,
        arrivals.Arrivals(tmp_path, syncs=syncs) as arriving,
    ):
        arriving.follow()
        arriving.follow()
    descriptors = {call.args[0] for call in pread.call_args_list}
    assert (len(descriptors), advise.called) == (followed, False)
    assert not any(os.path.exists(f"/proc/self/fd/{each}") for each in descriptors)
    with pytest.raises(RuntimeError, match="after shutdown"):
        arriving.finish([tmp_path / "file"])
