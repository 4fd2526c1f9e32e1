# SPDX-License-Identifier: GPL-3.0-or-later
"""Which rclone a host gets, and what is said about remotes. No storage is contacted."""

from __future__ import annotations

import os
import shutil
import zipfile
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    EventStoreError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.archive import compute_checksum
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    rclone,
    rclone_setup,
    settings,
)
from tests.doubles.backup_repository import needs_rclone

NEEDED = rclone_setup.Missing()
SCRIPT = b"#!/bin/sh\necho rclone v1.73.3\n"


@pytest.fixture
def target(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Where a host without rclone gets it."""
    path = tmp_path / "bin/rclone"
    monkeypatch.setattr(rclone, "LOCAL_PROGRAM", path)
    monkeypatch.setattr(rclone, "find_program", lambda: shutil.which(path))
    return path


def supply(folder: Path, name: str, content: bytes = SCRIPT, checksum: str = "") -> rclone_setup.Supplied:
    path = str(folder / "rclone.zip")
    with zipfile.ZipFile(path, "w") as packed:
        packed.writestr(name, content)
    (folder / "unpacked").mkdir()
    return rclone_setup.unpack(path, checksum or compute_checksum(path), folder / "unpacked")


def test_a_supplied_rclone_is_installed_once_and_not_by_a_dry_run(tmp_path: Path, target: Path) -> None:
    supplied = supply(tmp_path, "rclone-v1.73.3-linux-amd64/rclone")
    assert rclone_setup.provide(supplied, check=False) == NEEDED
    supplied["src"] = str(tmp_path / "unpacked/rclone")
    assert (rclone_setup.provide(supplied, check=True), target.exists()) == (NEEDED, False)
    with pytest.raises(EventStoreError, match="sha256"):
        rclone_setup.provide({**supplied, "src": __file__}, check=False)
    assert (rclone_setup.provide(supplied, check=False), target.read_bytes()) == (None, SCRIPT)
    assert rclone_setup.provide(supplied, check=True) is None
    with mock.patch("os.access", return_value=False), pytest.raises(StorageError, match="not writable"):
        rclone_setup.provide({**supplied, "checksum": "another"}, check=True)


@pytest.mark.usefixtures("target")
@pytest.mark.parametrize(
    ("given", "words"),
    [
        (["rclone-v1.53.3-linux-amd64/rclone"], "found 1.53"),
        (["rclone-v1.73.3-freebsd-amd64/rclone"], "for Linux"),
        (["rclone-v1.73.3-windows-amd64/rclone.exe"], "expected the program rclone"),
        (["rclone", b"\xcf\xfa\xed\xfe"], "for macOS"),
        (["rclone", SCRIPT, "sha256:" + "0" * 64], "0" * 64),
    ],
)
def test_a_dry_run_refuses_an_unusable_archive(tmp_path: Path, given, words: str) -> None:
    with pytest.raises(EventStoreError, match=words):
        rclone_setup.provide(supply(tmp_path, *given), check=True)


@pytest.mark.parametrize(("path", "words"), [("rclone.zip", "expected the SHA-256"), ("https://a.test/b", "got a URL")])
def test_an_archive_is_a_file_with_a_checksum(path: str, words: str) -> None:
    with pytest.raises(ConfigError, match=words):
        settings.read_variables({settings.LOCATION: "/mnt", settings.ARCHIVE: path})


@pytest.mark.skipif(not shutil.which("apt-get"), reason="apt is not installed")
@pytest.mark.usefixtures("target")
def test_apt_is_asked_for_its_version_without_a_change_to_the_host(tmp_path: Path, monkeypatch) -> None:
    def offer(name: str, version: str) -> None:
        (tmp_path / "Packages").write_text(f"Package: {name}\nVersion: {version}\nArchitecture: all\nFilename: a\n")

    lists = tmp_path / "var/lib/apt/lists"
    for directory in (lists, tmp_path / "etc/apt"):
        directory.mkdir(parents=True)
    (tmp_path / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{tmp_path} ./\n")
    hook = f'APT::Update::Post-Invoke {{"touch {lists}/hook";}};'
    (tmp_path / "apt.conf").write_text(f'Dir "{tmp_path}";\nDir::State::status "/dev/null";\n{hook}\n')
    monkeypatch.setenv("APT_CONFIG", str(tmp_path / "apt.conf"))
    for name, words in (("other", "do not offer it"), ("rclone", "found 1.53")):
        offer(name, "1.53.3-4ubuntu1")
        with pytest.raises(StorageError, match=f"{words}.*eventstore_rclone_archive"):
            rclone_setup.provide(None, check=True)
    offer("rclone", "1.60.1+dfsg-2")
    assert (rclone_setup.provide(None, check=False), os.listdir(lists)) == (NEEDED, [])


@pytest.mark.usefixtures("target")
def test_a_package_manager_that_fails_leaves_the_version_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rclone_setup.vendor, "program", lambda: "dnf")
    monkeypatch.setattr(rclone_setup.programs, "run", mock.Mock(side_effect=[(1, "", ""), (0, "1.57.0\n", "")]))
    assert "is unknown" in rclone_setup.provide(None, check=True).doubt
    with pytest.raises(StorageError, match=r"found 1\.57"):
        rclone_setup.provide(None, check=True)


@pytest.mark.parametrize("version", ["rclone v1.60.0", "a custom build"])
def test_only_an_rclone_that_is_known_to_be_old_is_refused(monkeypatch: pytest.MonkeyPatch, version: str) -> None:
    monkeypatch.setattr(rclone_setup.programs, "said", mock.Mock(side_effect=[version, "rclone v1.59.2"]))
    rclone_setup.require_version("rclone")
    with pytest.raises(StorageError, match=r"found 1\.59"):
        rclone_setup.require_version("rclone")


@needs_rclone
def test_options_are_compared_with_the_list_of_rclone() -> None:
    remote = {"type": "s3", "endpoint": "http://127.0.0.1:1", "Access-Key-ID": "a", "secret_access_key": "hidden"}
    harmless = settings.Settings("a:", {"a": {**remote, "regoin": "hidden", "ca_cert": "hidden"}})
    unknown, misspelt = rclone_setup.review_remotes(harmless, None)
    assert ("no option ca_cert" in unknown, misspelt.endswith("Did you mean region?")) == (True, True)
    assert "hidden" not in unknown + misspelt
    harmful = settings.Settings("a:", {"a": {**remote, "server_side_encrypton": "AES256"}})
    with pytest.raises(ConfigError, match="Did you mean server_side_encryption"):
        rclone_setup.review_remotes(harmful, harmless)
    assert "ignores it" in rclone_setup.review_remotes(harmful, harmful)[0]


def test_credentials_that_will_fail_in_a_job_cause_a_warning(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rclone_setup.programs, "said", lambda *_command, **_how: "")  # rclone is not started
    monkeypatch.setattr(os, "environ", dict.fromkeys(("OS_PASSWORD", "OS_USERNAME", "SSH_AUTH_SOCK"), "hidden"))
    remotes = {
        "a": {"type": "box", "token": "hidden"},
        "b": {"type": "swift", "env_auth": "true"},
        "c": {"type": "sftp"},
        "d": {"type": "sftp", "key_file": "/root/key"},
        "e": {"type": "swift"},
    }
    wanted = settings.Settings("a:", remotes, environment={"OS_USERNAME": "me"})
    box, swift, sftp = rclone_setup.review_remotes(wanted, None)
    assert ("token expires" in box, "login's OS_PASSWORD." in swift, "SSH_AUTH_SOCK" in sftp) == (True, True, True)
