# SPDX-License-Identifier: GPL-3.0-or-later
"""What rclone is told to do, and what is made of its answers. The program itself is not started."""

from __future__ import annotations

import contextlib
import os
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import rclone
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import (
    CRYPT_REMOTE,
    Settings,
)
from tests.doubles import directory_rclone

ENCRYPTED = {"passphrase": "PLANTED"}


class Program:
    """Stands for each run of rclone. ``runs``: their arguments. ``timeouts``: how often it is still at work."""

    def __init__(self) -> None:
        self.returncode, self.output, self.errors, self.timeouts, self.is_killed = 0, b"", b"", 0, False
        self.runs: list[list[str]] = []
        self.waits: list[float] = []

    def start(self, arguments: list[str], **_options: object) -> t.ContextManager[Program]:
        self.runs.append(arguments)
        return contextlib.nullcontext(self)

    def communicate(self, given: bytes = b"", timeout: float = 0) -> tuple[bytes, bytes]:
        self.waits.append(timeout)
        if len(self.waits) <= self.timeouts:
            raise subprocess.TimeoutExpired("rclone", timeout)
        return given.lower() or self.output, self.errors

    def kill(self) -> None:
        self.is_killed = True


@pytest.fixture
def program(monkeypatch: pytest.MonkeyPatch) -> Program:
    made = Program()
    monkeypatch.setattr(rclone.programs, "Program", made.start)
    monkeypatch.setattr(rclone.shutil, "which", lambda name, path="": None if path else name)
    return made


def connect(location: object = "store:", **settings: t.Any) -> rclone.Rclone:
    return rclone.Rclone(Settings(str(location), **settings), "orders")


def test_only_the_named_files_of_this_cluster_are_deleted(tmp_path: Path) -> None:
    files, other = connect(tmp_path), rclone.Rclone(Settings(str(tmp_path)), "other")
    with directory_rclone.install():
        assert (files.list_files("log"), files.list_stored_names()) == ({}, [])
        for repository, path in ((files, "log/a/1"), (files, "log/a/10"), (files, "marker"), (other, "marker")):
            repository.write(path, b"text")
        files.delete(["log/a/1", "marker", "missing"])
        assert (files.list_files("log"), files.read("marker"), other.read("marker")) == ({"log/a/10": 4}, None, b"text")


def test_rclone_is_not_started_to_delete_no_files(program: Program) -> None:
    connect().delete(iter(()))
    assert program.runs == []


@pytest.mark.parametrize(
    ("location", "settings", "path", "remote"),
    [
        ("store:", {}, "log/", "store:orders/log/"),
        ("store:bucket", {}, "", "store:bucket/orders/"),
        ("store:", ENCRYPTED, "log/a", f"{CRYPT_REMOTE}:log/a"),
        ('/a"b/', ENCRYPTED, "log/", f'{CRYPT_REMOTE},remote="/a""b/orders/log/":'),
    ],
)
def test_each_path_is_below_the_cluster_and_goes_through_the_encryption(location, settings, path, remote) -> None:
    assert connect(location, **settings).remote(path) == remote


@pytest.mark.usefixtures("program")
def test_rclone_gets_the_settings_of_the_inventory_and_none_of_the_caller(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "environ", {"RCLONE_DRY_RUN": "true", "AWS_CA_BUNDLE": "ca"})
    remotes = {"first": {"type": "sftp"}, "store": {"type": "s3"}, "other": {"type": "smb"}}
    names = ["RCLONE_DRY_RUN", "RCLONE_CONFIG", "RCLONE_INPLACE", "AWS_CA_BUNDLE", "RCLONE_CA_CERT"]
    names.append(f"RCLONE_CONFIG_{CRYPT_REMOTE.upper()}_PASSWORD")
    local, remote = connect("/mnt").environment, connect(remotes=remotes, **ENCRYPTED).environment
    assert list(map(local.get, names)) == [None, os.devnull, "true", "ca", None, None]
    assert list(map(remote.get, names)) == [None, os.devnull, "false", None, "ca", "planted"]
    del os.environ["AWS_CA_BUNDLE"]
    assert connect(remotes=remotes).environment["RCLONE_CONFIG_STORE_TYPE"] == "s3"


def test_rclone_is_found_outside_the_path_of_sudo_or_reported(program: Program, monkeypatch) -> None:
    monkeypatch.setattr(rclone.shutil, "which", lambda _name, path="": path.partition(":")[0])
    assert rclone.find_program() == "/usr/local/bin"
    monkeypatch.setattr(rclone.shutil, "which", lambda _name, **_where: None)
    with pytest.raises(StorageError, match="not installed"):
        connect().list_stored_names()
    assert program.runs == []


def test_a_failure_is_not_taken_for_an_empty_directory_or_a_success(program: Program) -> None:
    program.returncode = 1
    with pytest.raises(StorageError, match="lsjson has failed"):
        connect().list_files("backups")
    with pytest.raises(StorageError, match="obscure has failed"):
        connect(**ENCRYPTED).write("marker", b"")
    program.returncode = 3
    with pytest.raises(StorageError, match="copy has failed"):
        connect().write("marker", b"")


def test_an_error_has_the_last_message_without_secrets() -> None:
    files = connect(remotes={"store": {"type": "s3", "key": "PLANTED-too"}}, **ENCRYPTED)
    errors = b"2026/12/01 10:00:00 first\n2026/12/01 10:00:01 ERROR : s3 PLANTED-too\n PLANTED https://a:b@host/?sig=c"
    assert files.explain_failure("copy", errors).problem == "rclone copy has failed: s3 *** *** https://host/"


def test_an_upload_has_only_the_limits_that_are_set(program: Program) -> None:
    connect().write("marker", b"")
    connect(bandwidth="20M", as_of="2026-12-01").write("marker", b"")
    limits = [[word for word in run if word.startswith(("--bw", "--s3"))] for run in program.runs]
    assert limits == [[], ["--bwlimit=20M", "--s3-version-at=2026-12-01"]]


def test_a_download_that_is_followed_overwrites_nothing(program: Program, tmp_path: Path) -> None:
    files, looks = connect(**ENCRYPTED), list[str]()
    files.download(["a"], tmp_path, decrypts=False)
    program.timeouts = len(program.waits) + 1
    files.download(["a"], tmp_path, follow=lambda: looks.append("look"))
    copies = [("--retries=1" in run, *run[-3:-1]) for run in program.runs[1:]]
    assert copies == [(False, "store:orders/", str(tmp_path)), (True, f"{CRYPT_REMOTE}:", str(tmp_path))]
    assert (len(looks), program.waits[1:]) == (2, [2, 0.1, 0.1])


def test_a_deletion_ends_when_the_lease_is_lost(program: Program) -> None:
    files, program.timeouts = connect(), 5
    files.keep_alive = [None].pop
    with pytest.raises(IndexError):
        files.delete(["a"])
    assert program.is_killed


@pytest.mark.usefixtures("program")
def test_an_upload_to_a_directory_counts_only_when_it_is_on_the_disk(tmp_path: Path, monkeypatch) -> None:
    files, synced, stored = connect(tmp_path, **ENCRYPTED), list[int](), tmp_path / "orders/log/a.bin"
    with pytest.raises(StorageError, match="could not be synced"):
        files.write("log/a", b"")
    stored.parent.mkdir(parents=True)
    stored.touch()
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.fstat(descriptor).st_ino))
    files.write("log/a", b"")
    assert synced == [path.stat().st_ino for path in (stored, *stored.parents)[:4]]


def test_a_playbook_takes_the_same_rclone_as_a_job(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rclone.shutil, "which", lambda name, path="/usr/bin": f"{path.partition(':')[0]}/{name}")
    assert rclone.find_program() == "/usr/local/bin/rclone"


def test_an_error_has_no_request_id_and_no_secret_of_the_environment() -> None:
    files = connect(environment={"AWS_SECRET_ACCESS_KEY": "PLANTED"})
    for errors in (b"PLANTED 403, request id: 18F6, host id: a+/=", b"PLANTED 403, RequestID: 18F6, HostID: "):
        assert files.explain_failure("cat", errors).problem == "rclone cat has failed: *** 403"


def test_a_directory_is_listed_for_many_files_and_after_a_failed_lookup(program: Program) -> None:
    files = connect(remotes={"store": {"type": "s3"}})
    files.delete(map(str, range(256)))
    files.delete(map(str, range(257)))
    program.returncode = 1
    with pytest.raises(StorageError):
        files.delete(["a"])
    assert ["--no-traverse" in run for run in program.runs] == [True, False, True, False]
