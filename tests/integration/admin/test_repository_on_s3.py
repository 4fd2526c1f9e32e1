# SPDX-License-Identifier: GPL-3.0-or-later
"""The repository on a real S3 server, also in a locked bucket. Without SeaweedFS, on ``rclone serve``."""

from __future__ import annotations

import contextlib
import hashlib
import time
import typing as t
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    download,
    expiry,
    host_setup,
    settings,
    storage,
    upload,
    verification,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.rclone import Rclone
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.sender import Sender
from tests.doubles import memory_storage, s3_server
from tests.doubles.backup_repository import PASSPHRASE, needs_rclone
from tests.doubles.database import Database, back_up
from tests.doubles.s3_server import needs_seaweedfs

if t.TYPE_CHECKING:
    from pathlib import Path

pytestmark = needs_rclone


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[s3_server.Server]:
    with s3_server.serve(tmp_path_factory.mktemp("s3")) as running:
        running.make_bucket("plain")
        running.make_bucket("locked", is_locked=True)
        yield running


@pytest.fixture
def remote(request: pytest.FixtureRequest, tmp_path: Path) -> t.Iterator[dict[str, str]]:
    if s3_server.WEED:
        yield request.getfixturevalue("server").remote
    else:
        with s3_server.serve_webdav(tmp_path) as served:
            yield served


def test_a_backup_is_stored_and_wrong_secrets_never_look_like_an_empty_repository(
    remote: dict[str, str], tmp_path: Path
) -> None:
    wanted, leave = (
        settings.Settings("store:plain/all", {"store": remote}, PASSPHRASE),
        host_setup.SetupPermissions(creates=True),
    )
    wanted = replace(wanted, environment={"no_proxy": "*"})
    assert not host_setup.set_up(wanted, "orders", tmp_path / "settings", leave, check=False).warnings
    repository, database = storage.open_repository(wanted, "orders"), Database(tmp_path / "data")
    database.write(2500)
    stored = upload.upload_backup(repository, back_up(database.path, tmp_path / "backups", "1"))
    (copy,) = repository.list_copies()[stored.objects["db/chunk-000001.000000"].sha256]
    assert repository.rclone.read(copy.path) == database.chunk(1).read_bytes()
    assert repository.rclone.list_files("uploads") == {}
    with pytest.raises(storage.WrongPassphrase):
        storage.open_repository(replace(wanted, passphrase=PASSPHRASE * 2), "orders")
    denied = replace(wanted, remotes={"store": {**remote, "access_key_id": "wrong", "user": "wrong"}})
    with pytest.raises(StorageError, match="rclone lsf has failed"):
        storage.open_repository(denied, "orders", creates=True)
    with pytest.raises(StorageError, match="repository_as_of needs " + ("an S3" if s3_server.WEED else "a remote")):
        storage.open_repository(replace(wanted, as_of="2099-01-01T00:00:00Z"), "orders")


@needs_seaweedfs
def test_a_locked_bucket_takes_uploads_and_expiry_and_is_read_as_it_was(
    server: s3_server.Server, tmp_path: Path
) -> None:
    requests: list[s3_server.Request] = []
    files: dict[str, bytes] = {}
    names = [memory_storage.add_backup(files, day) for day in range(3)]
    for path, content in files.items():
        (tmp_path / "files" / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "files" / path).write_bytes(content)
    with s3_server.relay(server, requests) as relay:
        wanted = settings.Settings("store:locked/expiry", {"store": relay.remote}, PASSPHRASE)
        repository = storage.open_repository(wanted, "orders", creates=True)
        repository.rclone.upload(tmp_path / "files")
        with contextlib.closing(Sender(repository.rclone)) as sender:
            sender.send("probes/segment", b"log")
        assert expiry.expire(repository, 1) == expiry.Outcome(names[:1], copies=1)
    # AWS refuses a write to a locked bucket without it.
    assert {each.has_md5 for each in requests if each.method == "PUT" and ".bin" in each.path} == {True}
    wanted = replace(wanted, remotes={"store": server.remote}, ids={"orders": repository.id})
    before_attack = s3_server.pass_second()
    Rclone(wanted, "orders").write(f"backups/{names[2]}", b"overwritten")
    s3_server.delete_everything(server, "expiry")
    with pytest.raises(storage.LostRepository, match="it is gone"):
        storage.open_repository(wanted, "orders", creates=True)
    begun = storage.open_repository(replace(wanted, ids={}), "orders", creates=True)
    past = storage.open_repository(replace(wanted, ids={"orders": begun.id}, as_of=before_attack), "orders")
    report = verification.verify(past, "es1")
    assert (past.list_names(), report.faults, report.warnings) == (names[1:], [], [])
    assert sorted(past.list_copies()) == sorted(
        hashlib.sha256(content).hexdigest() for content in (b"shared", b"only in backup 2", b"only in backup 3")
    )
    (shared,) = past.list_copies()[hashlib.sha256(b"shared").hexdigest()]
    assert download.hash_stored(past, shared) == shared.sha256
    assert past.rclone.read_part(shared.path, 1, 4) == b"hare"
    for read in (lambda: download.hash_stored(begun, shared), lambda: begun.rclone.read_part(shared.path, 0, 1)):
        with pytest.raises(StorageError, match="does not deliver it"):
            read()
    with pytest.raises(StorageError, match="can't modify or delete"):
        past.rclone.write("probes/file", b"text")
    with pytest.raises(StorageError, match="had no repository of orders at 2020-01-01T00:00:00Z"):
        storage.open_repository(replace(wanted, as_of="2020-01-01T00:00:00Z"), "orders")


@needs_seaweedfs
@pytest.mark.parametrize("options", [{}, {"upload_cutoff": "0", "use_multipart_etag": "true"}], ids=["whole", "parts"])
@pytest.mark.parametrize("passphrase", ["", PASSPHRASE], ids=["plain", "encrypted"])
def test_single_files_need_no_listing_and_no_right_to_read_versions(
    server: s3_server.Server, options: dict[str, str], passphrase: str
) -> None:
    requests: list[s3_server.Request] = []
    with s3_server.relay(server, requests) as relay:
        files = Rclone(settings.Settings("store:locked", {"store": {**relay.remote, **options}}, passphrase), "single")
        files.write("log/a", b"text")
        assert (files.read("log/a"), files.read_part("log/a", 2, 9)) == (b"text", b"xt")
        files.delete(["log/a", "log/missing"])
        assert files.read("log/a") is None
    assert [each for each in requests if "prefix=" in each.path or "versionId" in each.path] == []


@needs_seaweedfs
def test_a_download_of_many_files_ends_if_all_lookups_fail(server: s3_server.Server, tmp_path: Path) -> None:
    def require_time_left() -> None:
        assert time.monotonic() < deadline, "rclone hangs"

    files = Rclone(settings.Settings("store:plain", {"store": {**server.remote, "access_key_id": "wrong"}}), "orders")
    files.keep_alive, deadline = require_time_left, time.monotonic() + 60
    with pytest.raises(StorageError, match="rclone copy has failed"):
        files.download(map(str, range(256)), tmp_path)
