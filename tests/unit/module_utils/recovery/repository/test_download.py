# SPDX-License-Identifier: GPL-3.0-or-later
"""A downloaded file gets its name only if it is intact, and neither an outage nor a full disk is taken for damage."""

from __future__ import annotations

import contextlib
import errno
import io
import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import File
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import arrivals, download, layout
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles.backup_repository import create, needs_rclone
from tests.doubles.memory_storage import connect, locate, make_manifest

KEYS = [f"db/chunk-00000{number}.000000" for number in range(4)]


@pytest.fixture(autouse=True)
def synced(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    inodes: list[int] = []
    monkeypatch.setattr(os, "fsync", lambda descriptor: inodes.append(os.fstat(descriptor).st_ino))
    return inodes


def prepare(*contents: bytes) -> t.Any:
    """Return the downloader of a backup with these chunks, each of which is stored once."""
    return download.Downloader(connect({locate(each): each for each in contents}), make_manifest(0, contents))


def read(directory: Path) -> list[bytes]:
    return [path.read_bytes() for path in sorted(directory.iterdir())]


def test_each_file_comes_from_an_intact_copy_or_is_reported_lost(tmp_path: Path) -> None:
    manifest = make_manifest(0, [b"same", b"same", b"lost", b"active"])
    manifest.backup.files[KEYS[3]] = File(8, 6, 0)
    files = {
        locate(b"same"): b"same",
        locate(b"lost"): b"LOST",
        locate(b"active"): b"ACTIVE",
        locate(b"active", "bb"): b"active",
    }
    (tmp_path / ".download/left-by-a-kill").mkdir(parents=True)
    assert download.Downloader(connect(files), manifest).download(KEYS, tmp_path) == [KEYS[2]]
    assert read(tmp_path) == [b"same", b"same", b"active\0\0"]


def test_an_outage_loses_only_the_present_batch(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(_kind: str, path: str) -> None:
        if path == locate(b"3"):
            raise StorageError("outage")

    monkeypatch.setattr(download, "BATCH_BYTES", 2)
    downloader = prepare(b"0", b"1", b"2", b"3")
    downloader.repository.rclone.before = requests = mock.Mock(side_effect=fail)
    with pytest.raises(StorageError, match="outage"):
        downloader.download(KEYS, tmp_path)
    assert read(tmp_path) == [b"0", b"1"]
    assert requests.call_args_list.count(mock.call("get", locate(b"2"))) == 1


def test_only_a_preview_is_not_synced(tmp_path: Path, synced: list[int]) -> None:
    downloader = prepare(b"0")
    with downloader.open_preview() as preview:
        for directory in (preview, tmp_path):
            downloader.download(KEYS[:1], directory)
            assert (next(directory.iterdir()).stat().st_ino in synced) == (directory == tmp_path)


def test_a_full_disk_is_not_taken_for_an_outage(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    allocate = mock.Mock(side_effect=[OSError(errno.ENOSPC, "full"), OSError(errno.EOPNOTSUPP, "")])
    monkeypatch.setattr(os, "posix_fallocate", allocate)
    for reason in ("cannot be written: full", "outage"):
        with pytest.raises(StorageError, match=reason):
            download.download_paths(connect({}, mock.Mock(side_effect=StorageError("outage"))), {"file": 70}, tmp_path)
    allocate.assert_called_with(mock.ANY, 0, 70)


def test_a_batch_is_followed_if_its_largest_file_is_like_a_chunk(tmp_path: Path) -> None:
    repository, least = mock.Mock(), arrivals.FOLLOWED_BYTES
    for size in (least - 1, least, 2**30, 2**30 + 1):
        download.download_paths(repository, {"small": 8, "large": size}, tmp_path, mock.Mock())
    download.download_paths(repository, {"large": least}, tmp_path)
    assert [bool(call.kwargs["follow"]) for call in repository.rclone.download.call_args_list] == [
        False,
        True,
        True,
        False,
        False,
    ]


def test_the_ends_of_a_file_come_from_a_whole_copy_and_keep_their_places(tmp_path: Path) -> None:
    def cat(_command: str, offset: str, count: str, path: str) -> bytes:
        return files[path.partition("/")[2]][int(offset.partition("=")[2]) :][: int(count.partition("=")[2])]

    files, manifest = {locate(b"abcdef"): b"abc", locate(b"abcdef", "bb"): b"abcdef"}, make_manifest(0, [b"abcdef"])
    manifest.backup.files[KEYS[0]], repository = File(7, 6, 0), connect(files)
    with mock.patch.object(repository.rclone, "run", cat):
        download.Downloader(repository, manifest).download_ends(KEYS[0], tmp_path / "ends", 1, 2)
    assert read(tmp_path) == [b"a\0\0\0ef\0"]


@pytest.mark.parametrize(("passphrase", "suffix"), [("", ""), ("secret", ".bin")])
def test_a_copy_counts_as_damaged_only_if_the_storage_delivers_it(passphrase: str, suffix: str) -> None:
    def is_intact(output: bytes, *codes: int) -> bool:
        reads = [mock.Mock(stdout=io.BytesIO(output), returncode=code) for code in codes]
        files.start = mock.Mock(side_effect=map(contextlib.nullcontext, reads))
        return bool(downloader.is_intact(KEYS[0]))

    downloader = prepare(b"good")
    files = downloader.repository.rclone
    files.settings, files.run = Settings("memory:", passphrase=passphrase), mock.Mock(return_value=b"")
    assert [is_intact(b"good", 0), is_intact(b"evil", 0), is_intact(b"good", 1, 1)] == [True, False, False]
    assert is_intact(b"good", 1, 0), "the outage ended after the first read"
    files.run.side_effect = StorageError("outage")
    with pytest.raises(StorageError, match="outage"):
        is_intact(b"", 1)
    files.run.assert_called_with("cat", "--discard", f"memory:orders/{locate(b'good')}{suffix}")


def test_a_copy_that_has_failed_a_check_comes_last_whichever_file_it_is_of() -> None:
    contents = (b"one", b"two")
    for key, content in zip(KEYS, contents):
        damaged, good = locate(content), locate(content, "bb")
        files = {damaged: content, good: content, layout.locate_damage_note(damaged): b"damaged\n"}
        files = {locate(each): each for each in contents} | files
        downloader = download.Downloader(connect(files), make_manifest(0, contents))
        assert [copy.path for copy in downloader.list_copies(key)] == [good, damaged]


# ----------------------------------------------------------------------------------------------------------------------
# A file that the host cannot store, as on a full disk, is not taken for a damaged one.


@needs_rclone
def test_only_a_file_that_cannot_be_decrypted_is_damaged(tmp_path):
    repository, target = create(tmp_path), tmp_path / "target"
    repository.rclone.write("objects/file", b"content")
    target.mkdir()
    (target / "objects").touch()  # even root cannot write below a file
    with pytest.raises(StorageError, match="intact, but could not be written") as caught:
        repository.download_readable(["objects/file"], target)
    assert caught.value.where == str(target)

    (target / "objects").unlink()
    stored = tmp_path / "repository/orders/objects/file.bin"
    content = bytearray(stored.read_bytes())
    content[-1] ^= 1
    stored.write_bytes(content)
    assert repository.download_readable(["objects/file"], target) == {"objects/file"}
