# SPDX-License-Identifier: GPL-3.0-or-later
"""Which versions es_distribution installs and removes. Downloads and package repositories are mocks."""

from __future__ import annotations

import hashlib
import io
import os
import shutil
import typing as t
import zipfile
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible.module_utils import urls

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import installed, repositories, task
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic

Options = dict[str, t.Any]
URL, OTHER_CHECKSUM = "https://example.test/server.zip", "sha256:" + 64 * "0"
SOURCES = ("src", "url", "package", "copy_of")


class Host:
    """A host that has version 3.0.0 in ``old``, and is to get 3.4.0 in ``home``."""

    def __init__(self, root: Path) -> None:
        self.root, self.old, self.home, self.archive = root, root / "opt/3.0.0", root / "opt/3.4.0", root / "server.zip"
        self.old.mkdir(parents=True)
        (self.old / "eventstored").write_text("program")
        (self.old / ".es_distribution.json").write_text(f'{{"checksum": "{OTHER_CHECKSUM}"}}')
        self.warnings: list[str] = []
        self.status, self.downloads = 200, 0

    def offer(self, source: str, name: str = "top/eventstored", content: bytes = b"program") -> Options:
        """Provide the software in one of the SOURCES, and return the options for that."""
        with zipfile.ZipFile(self.archive, "w") as file:
            file.writestr("usr/share/eventstore/eventstored" if source == "package" else name, content)
        checksum = hashlib.sha256(self.archive.read_bytes()).hexdigest()
        options: dict[str, Options] = {
            "src": {"src": str(self.archive), "remote_src": True, "checksum": checksum},
            "url": {"url": URL, "checksum": checksum},
            "package": {"package": "eventstore-oss=3.4.0"},
            "copy_of": {"copy_of": str(self.old)},
        }
        return options[source]

    def fetch_url(self, _module: object, url: str, **how: object) -> tuple[io.BytesIO, Options]:
        assert (url, how["decompress"]) == (URL, False)
        self.downloads += 1
        return io.BytesIO(self.archive.read_bytes()), {"status": self.status, "msg": ""}

    def fetch_package(self, package: str, folder: str, _run: object) -> str:
        assert package == "eventstore-oss=3.4.0"
        self.downloads += 1
        return shutil.copy(self.archive, f"{folder}/downloaded.deb")

    def run(self, *, check: bool = False, **given: t.Any) -> Options:
        params = {name: spec.get("default") for name, spec in task.ARGUMENTS.items()}
        params |= {"home": str(self.home), "keep_versions": 1, **given}
        module: t.Any = SimpleNamespace(
            params=params, check_mode=check, warn=self.warnings.append, tmpdir=str(self.root), run_command=None
        )
        return task.run(module)

    def list_versions(self) -> list[str]:
        return sorted(os.listdir(self.home.parent))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    found = Host(tmp_path)
    monkeypatch.setattr(urls, "fetch_url", found.fetch_url)
    monkeypatch.setattr(repositories, "fetch", found.fetch_package)
    monkeypatch.setattr(installed, "UNITS", tmp_path)
    monkeypatch.setattr(procfs, "all_pids", list)
    return found


@pytest.mark.parametrize("source", SOURCES)
def test_a_new_version_replaces_the_old_one_once_and_not_in_a_dry_run(host: Host, source: str) -> None:
    options = host.offer(source)
    assert host.run(check=True, **options)["removed"] == [str(host.old)]
    assert (host.list_versions(), host.downloads) == (["3.0.0"], 0)
    for changed in (True, False):
        result = host.run(**options)
        assert (result["changed"], result["diff"]["after"]["versions"]) == (changed, [str(host.home)])
        assert "needs" not in result
        assert (host.list_versions(), (host.home / "eventstored").read_text()) == (["3.4.0"], "program")


def test_a_downloaded_package_is_removed_because_the_login_user_could_not(host: Host) -> None:
    with pytest.raises(DistributionError):
        host.run(**host.offer("package"), checksum="0" * 64)
    assert host.run(**host.offer("package"))["changed"]
    assert (host.downloads, list(host.root.rglob("downloaded.deb"))) == (2, [])


def test_the_old_version_stays_until_the_controller_has_sent_the_archive(host: Host) -> None:
    assert host.run(**host.offer("src") | {"remote_src": False})["needs"] == ["archive"]
    assert host.list_versions() == ["3.0.0"]


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize(
    ("archive", "options", "words"),
    [
        ({}, {"checksum": OTHER_CHECKSUM}, "checksum mismatch"),
        ({"name": "top/other"}, {}, "has no file eventstored"),
        ({"name": "EventStore-v4.1.4/eventstored"}, {}, "another version"),
        ({"name": "kurrentdb-26.0.4-linux-x64/kurrentd"}, {}, "another version"),
        (
            {"content": b"\xcf\xfa\xed\xfe"},
            {},
            "for macOS",
        ),
    ],
    ids=["checksum", "program", "version", "family", "platform"],
)
def test_the_old_version_stays_if_the_archive_is_wrong(
    host: Host, archive: Options, options: Options, words: str, check: bool
) -> None:
    with pytest.raises(DistributionError, match=words):
        host.run(check=check, **host.offer("src", **archive) | options)
    assert host.list_versions() == ["3.0.0"]


def test_a_failed_or_oversized_download_is_refused(host: Host) -> None:
    options, size = host.offer("url"), host.archive.stat().st_size
    host.status = 404
    with pytest.raises(DistributionError, match="got 404"):
        host.run(**options)
    host.status = 200
    with mock.patch.object(task, "MAX_BYTES", size - 1), pytest.raises(DistributionError, match="sends more than"):
        host.run(**options)
    with mock.patch.object(task, "MAX_BYTES", size):
        assert host.run(**options)["changed"]


@pytest.mark.parametrize("source", ["src", "package"])
def test_a_version_from_another_archive_is_not_replaced(host: Host, source: str) -> None:
    with pytest.raises(DistributionError, match="software of another archive"):
        host.run(home=str(host.old), **host.offer(source) | {"checksum": 64 * "1"})


def test_software_of_the_operator_is_used_and_nothing_is_removed(host: Host) -> None:
    host.home.mkdir()
    (host.home / "eventstored").touch()
    assert not host.run(checksum=OTHER_CHECKSUM)["changed"]
    assert not host.run(state="absent")["changed"]
    assert host.list_versions() == ["3.0.0", "3.4.0"]


def test_an_emptied_copy_is_left_alone_without_a_source(host: Host) -> None:
    host.run(**host.offer("copy_of"))
    (host.home / "eventstored").write_text("")
    assert not host.run()["changed"]


def test_leftovers_are_removed_but_not_by_a_dry_run(host: Host) -> None:
    leftover = host.home.with_name(".es_distribution-2.0.0")
    leftover.mkdir()
    for check in (True, False):
        assert (host.run(check=check, state="absent")["changed"], leftover.exists()) == (True, check)


def test_a_service_counts_neither_in_a_dry_run_nor_for_a_missing_version(host: Host) -> None:
    (host.root / "es.service").write_text(f"ExecStart={host.old}/eventstored {host.home}/eventstored\n")
    assert host.run(check=True, home=str(host.old), state="absent")["changed"]
    assert not host.run(state="absent")["changed"]
    assert (host.warnings, host.list_versions()) == ([], ["3.0.0"])


def test_a_removal_creates_nothing(host: Host) -> None:
    program = {"src": "/on/the/controller", "dest": str(host.root / "manager"), "checksum": OTHER_CHECKSUM}
    options: Options = {"programs": [program], "directories": [str(host.root / "data")]}
    assert not host.run(state="absent", **options)["changed"]
    assert host.run(home=str(host.old), **options)["needs"] == [program["dest"]]


def test_a_configuration_directory_that_also_has_the_data_goes_to_the_services(host: Host) -> None:
    path = str(host.root / "data")
    result = host.run(home=str(host.old), config_dir=path, directories=[path])
    assert (result["diff"]["after"]["directories"], os.stat(path).st_mode & 0o777) == ([path], 0o750)


@pytest.mark.parametrize("has_owner", [False, True])
def test_an_account_is_synced_when_it_gets_a_directory(host: Host, has_owner: bool) -> None:
    with mock.patch.object(atomic, "sync") as sync:
        for _run in range(2):
            host.run(
                home=str(host.old),
                directories=[str(host.root / "data")],
                owner=str(os.geteuid()) if has_owner else None,
            )
    assert sync.mock_calls == [mock.call("/etc")] * has_owner


def test_a_strict_umask_is_lifted_for_the_task_only(host: Host) -> None:
    usual = os.umask(0o077)
    try:
        host.run(home=str(host.root / "new/3.4.0"), **host.offer("src"))
    finally:
        left = os.umask(usual)
    assert (left, (host.root / "new").stat().st_mode & 0o777) == (0o077, 0o755)


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"home": "opt/eventstore/3.4.0"}, "home is"),
        ({"home": "/no-such-directory/3.4.0/.."}, "home is"),
        ({"home": "/no-such-directory/3.4.0"}, "eventstored is missing"),
        ({"executable": "../eventstored"}, "executable is"),
        ({"keep_versions": -1}, "keep_versions is"),
        ({"directories": ["data"]}, "directories has"),
        ({"url": "example.test/server.zip"}, "url is not"),
    ],
)
def test_mistaken_options_are_refused(host: Host, options: Options, words: str) -> None:
    with pytest.raises(DistributionError, match=words):
        host.run(check=True, **options)


def test_no_part_of_the_executable_leads_out_of_home() -> None:
    with pytest.raises(DistributionError, match="executable is"):
        task._check_options({"home": "/opt/eventstore/3.4.0", "executable": "bin/../../eventstored"})
