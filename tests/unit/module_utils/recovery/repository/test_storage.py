# SPDX-License-Identifier: GPL-3.0-or-later
"""A repository is begun only where there is none, and its listings never take an outage for damage."""

from __future__ import annotations

import hashlib
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import inventory, storage
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles.memory_storage import MemoryRclone, add_backup, connect, locate, make_manifest

Files = dict[str, bytes]


def seal(content: bytes, key: str = "own") -> bytes:
    """Add as many bytes as rclone's encryption does, which only fit this content and this passphrase."""
    return b"RCLONE\0\0" + hashlib.sha512(key.encode() + content).digest()[:40] + content


class Bucket(MemoryRclone):
    """Like rclone, it copies the files that it can decrypt and write, and fails if there is any other."""

    versioning = b'"Enabled"\n'

    def __init__(self, files: Files, settings: Settings, cluster: str) -> None:
        if settings.is_directory:  # the product's own copy of some encrypted files
            root = Path(settings.location, cluster)
            files = {str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*.bin")}
        super().__init__(files, lambda _kind, _path: None)
        self.settings, self.suffix, self.exists = settings, ".bin" * bool(settings.passphrase), bool(files)

    def _is_readable(self, path: str) -> bool:
        stored = self.files.get(f"{path}.bin", b"")
        return stored == seal(stored[48:], self.settings.passphrase)

    def list_stored_names(self) -> list[str]:
        return ["".join(path.partition("/")[:2]) for path in self.files]

    def list_files(self, directory: str) -> dict[str, int]:
        listed = super().list_files(directory).items()
        return {path.removesuffix(self.suffix): size - 48 * bool(self.suffix) for path, size in listed}

    def download(self, paths: t.Iterable[str], target: Path, *, decrypts: bool = True, follow: object = None) -> None:
        assert not follow
        assert self.exists or not paths
        if not (decrypts and self.suffix):
            super().download(paths, target)
            return
        stored = [path for path in paths if f"{path}.bin" in self.files]
        readable = {
            path: self.files[f"{path}.bin"][48:] for path in stored if self._is_readable(path) and target.is_dir()
        }
        MemoryRclone(readable, self.before).download(stored, target)
        if len(readable) < len(stored):
            raise StorageError("copy has failed")

    def write(self, path: str, content: bytes) -> None:
        assert self.exists
        self.files[path + self.suffix] = seal(content, self.settings.passphrase) if self.suffix else content

    def run(self, *arguments: str, **_how: object) -> bytes:
        self.exists |= arguments[0] == "mkdir"
        if arguments[0] == "cat" and not self._is_readable(arguments[-1].partition(":")[2]):
            raise StorageError("cat has failed")
        return self.versioning


@pytest.fixture
def files(monkeypatch: pytest.MonkeyPatch) -> Files:
    stored: Files = {}
    monkeypatch.setattr(storage, "Rclone", lambda *given: Bucket(stored, *given))
    return stored


def open_bucket(key: str = "own", *, creates: bool = True, **settings: t.Any) -> storage.Repository:
    return storage.open_repository(
        Settings(**{"location": "store:", **settings}, passphrase=key), "orders", creates=creates
    )


PLAIN, SEALED, ID = "repository.json", "repository.json.bin", "0123456789abcdef"
MARKER = b'{"format": 1, "id": "0123456789abcdef"}\n'
NAME, MANIFEST = make_manifest(0, []).backup.name, make_manifest(0, [b"chunk"]).to_bytes()
BACKUP, COPY, SECOND_COPY = f"backups/{NAME}.bin", f"{locate(b'1')}.bin", f"{locate(b'2')}.bin"


@pytest.mark.parametrize(
    ("key", "stored", "reason"),
    [
        ("own", {PLAIN: MARKER}, "is not encrypted"),
        ("", {SEALED: seal(MARKER)}, "no passphrase is set"),
        ("other", {SEALED: seal(MARKER)}, "passphrase is wrong"),
        ("other", {BACKUP: seal(MANIFEST)}, "passphrase is wrong"),
        ("other", {COPY: seal(b"1")}, "passphrase is wrong"),
    ],
)
def test_nothing_is_written_with_another_passphrase(files: Files, key: str, stored: Files, reason: str) -> None:
    files |= stored
    with pytest.raises(storage.WrongPassphrase, match=reason):
        open_bucket(key)
    assert files == stored


@pytest.mark.parametrize(
    ("key", "stored"),
    [
        ("own", {}),
        ("", {PLAIN: MARKER[:9]}),
        ("own", {SEALED: seal(MARKER)[:-1]}),
        ("own", {SEALED: bytes(200)}),
        ("own", {COPY: seal(b"1"), SECOND_COPY: seal(b"torn")[:-1]}),
        ("own", {COPY: bytes(48), "objects/notes.bin": bytes(99)}),
    ],
)
def test_what_a_kill_has_left_does_not_prevent_a_new_repository(files: Files, key: str, stored: Files) -> None:
    files |= stored
    assert open_bucket(key).id == open_bucket(key, creates=False).id != ""


def test_a_repository_is_begun_only_on_request_and_never_in_place_of_a_known_one(files: Files) -> None:
    with pytest.raises(storage.NoRepository):
        open_bucket(creates=False)
    with pytest.raises(storage.LostRepository, match="it is gone"):
        open_bucket(ids={"orders": ID})
    assert not files
    files[SEALED] = seal(MARKER)
    with pytest.raises(storage.LostRepository, match=f"another one, {ID}"):
        open_bucket(ids={"orders": "former"})
    assert {open_bucket(ids=ids).id for ids in ({}, {"orders": ID}, {"orders": ""})} == {ID}


def test_backups_stay_usable_without_the_marker(files: Files) -> None:
    files[BACKUP] = seal(MANIFEST)
    assert open_bucket(ids={"orders": ID}).list_names() == [NAME]


def test_a_marker_of_a_later_release_or_one_that_is_not_delivered_is_not_overwritten(files: Files) -> None:
    files[SEALED] = seal(b'{"format": 2}')
    with pytest.raises(FormatError, match="found format 2"):
        open_bucket()
    with mock.patch.object(Bucket, "download"), pytest.raises(StorageError, match="does not deliver"):
        open_bucket()


def test_the_past_is_read_only_from_a_versioned_bucket_that_had_the_repository(files: Files, tmp_path: Path) -> None:
    past: t.Any = {"as_of": "2026-12-01T00:00:00Z", "remotes": {"store": {"type": "s3"}, "nas": {"type": "smb"}}}
    for location, reason in ((str(tmp_path), "of type s3"), ("nas:", "of type s3"), ("store:", "had no repository")):
        with pytest.raises(StorageError, match=reason):
            open_bucket(location=location, **past)
    files[SEALED] = seal(MARKER)
    assert open_bucket(ids={"orders": "later"}, **past).id == ID
    with mock.patch.object(Bucket, "versioning", b"Unversioned"), pytest.raises(StorageError, match="is unversioned"):
        open_bucket(**past)


def test_only_a_delivered_file_that_cannot_be_decrypted_is_damaged(files: Files, tmp_path: Path) -> None:
    repository = open_bucket()
    files |= {"good.bin": seal(b"good"), "bad.bin": bytes(60)}
    with mock.patch.object(repository.rclone, "before", side_effect=[StorageError("short outage"), *[None] * 3]):
        assert repository.download_readable(["good", "bad", "gone"], tmp_path) == {"bad"}
    assert (tmp_path / "good").read_bytes() == b"good"
    with pytest.raises(StorageError, match="intact, but could not be written"):
        repository.download_readable(["good"], tmp_path / "good")
    with pytest.raises(StorageError, match="outage"):
        connect({}, mock.Mock(side_effect=[StorageError("outage"), None])).download_readable(["gone"], tmp_path)


def test_backups_are_listed_in_the_order_of_their_uploads_and_only_under_their_own_names() -> None:
    stored: Files = {}
    names = [add_backup(stored, 9), add_backup(stored, 1)]
    stored["backups/a copy"], repository = MANIFEST, connect(stored)
    listed = repository.list_backups().backups
    assert [(each.backup.name, each.objects) for each in listed] == [(name, {}) for name in names]
    assert repository.load_manifest(names[0])
    assert repository.load_manifest("gone") is None
    with pytest.raises(FormatError, match=f"it is the manifest of {NAME}"):
        repository.load_manifest("a copy")


def test_an_inventory_tells_unreadable_manifests_from_those_that_vanish_while_it_is_made() -> None:
    def delete(kind: str, path: str) -> None:
        if kind == "get" and path.endswith("gone"):
            del stored[path]

    stored: Files = {"backups/torn": b"{", "backups/gone": b"", "expiries/gone": b"a\n", "expiries/1": b"b\nc\n"}
    names = [add_backup(stored, 9), add_backup(stored, 1)]
    found = inventory.read_inventory(connect(stored, delete))
    assert [(each.name, len(each.needs)) for each in found.backups] == [(name, 2) for name in names]
    assert ([each.name for each in found.unreadable], found.vanished, found.condemned) == (
        ["torn"],
        {"gone"},
        {"b", "c"},
    )


def test_content_lasts_only_in_a_whole_copy_that_is_neither_damaged_nor_about_to_be_deleted() -> None:
    contents = [b"damaged", b"torn", b"condemned", b"twice"]
    stored = {locate(each): each for each in contents} | {locate(b"torn"): b"to", locate(b"twice", "bb"): b"twice"}
    stored |= {f"backups/{NAME}": make_manifest(0, contents).to_bytes(), "objects/notes": b""}
    stored["expiries/1"] = f"{locate(b'condemned')}\n{locate(b'twice')}\n".encode()
    requests: list[str] = []
    repository = connect(stored, lambda _kind, path: requests.append(path))
    repository.note_damage(repository.list_copies()[hashlib.sha256(b"damaged").hexdigest()][0].path)
    assert inventory.read_inventory(repository).find_lasting_contents() == {hashlib.sha256(b"twice").hexdigest()}
    assert requests[-1] == "objects", "an expiry that has ended meanwhile has left no note of what it has deleted"


def test_a_repository_may_not_lie_in_a_database_even_through_a_link(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "db/inner").mkdir(parents=True)
    (tmp_path / "db/writer.chk").touch()
    (tmp_path / "link").symlink_to("db/inner")
    monkeypatch.chdir(tmp_path / "db")
    for location in (str(tmp_path), "store:"):
        storage.require_apart_from_data(Settings(location), "orders")
    with pytest.raises(StorageError, match="a node's data"):
        storage.require_apart_from_data(Settings(str(tmp_path / "link")), "orders")
