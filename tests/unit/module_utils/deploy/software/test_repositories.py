# SPDX-License-Identifier: GPL-3.0-or-later
"""What apt says and what comes of that; with real programs: integration/test_es_distribution.py."""

from __future__ import annotations

import os
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import DistributionError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import patches, repositories

# As apt 2.6.1 says it.
LOCKED = "E: Could not get lock /var/lib/apt/lists/lock. It is held by process 4711 (apt-get)"
UNKNOWN = "E: Version '26.1.0' for 'kurrentdb' was not found"


class Apt:
    """Has a package after an update, which another apt prevents for so many times."""

    def __init__(self, locked: int) -> None:
        self.locked, self.is_updated = locked, False

    def run(self, command: list[str], cwd: str = "", **_options: object) -> tuple[int, str, str]:
        if "update" in command:
            self.locked -= 1
            self.is_updated = self.locked < 0
            return (0, "", "") if self.is_updated else (100, "", LOCKED)
        if "download" in command:
            if not self.is_updated:
                return 100, "", UNKNOWN
            Path(cwd, "kurrentdb_26.1.0_amd64.deb").touch()
        return 0, "", ""


class Dnf:
    """Has a package that is installed, and an rpm2archive that writes to its output, as from rpm 4.18.2 on."""

    def __init__(self, folder: Path) -> None:
        self.steps: list[str] = []
        (folder / "rpm2archive").write_text('#!/bin/sh\n[ "$*" = - ] && sed s/package/archive/\n')
        (folder / "rpm2archive").chmod(0o755)
        self._path = {"PATH": f"{folder}:{os.environ['PATH']}"}

    def run(self, command: t.Any, cwd: str = "", **_options: object) -> tuple[int, str, str]:
        if isinstance(command, str):
            return subprocess.run(command, shell=True, env=self._path, check=True).returncode, "", ""  # noqa: S602
        self.steps.append(command[3])
        assert f"--setopt=destdir={cwd}" in command  # dnf5 has no --destdir here
        if "reinstall" in command:
            Path(cwd, "kurrentdb-26.1.0-1.x86_64.rpm").write_text("a package")
        return 0, "", ""


def test_dnf_gives_a_package_that_is_installed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(repositories, "program", lambda: "dnf")
    folder, programs = tmp_path / "it's here", tmp_path / "programs"
    folder.mkdir()
    programs.mkdir()
    dnf = Dnf(programs)
    found = repositories.fetch("kurrentdb=26.1.0", str(folder), dnf.run)
    assert Path(found).read_text() == "a archive"
    assert dnf.steps == ["install", "reinstall"]


@pytest.fixture(autouse=True)
def _apt(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(repositories, "program", lambda: "apt-get")
    monkeypatch.setattr(repositories, "LOCK_S", 0.5)


def test_it_waits_for_another_apt(tmp_path: Path) -> None:
    found = repositories.fetch("kurrentdb=26.1.0", str(tmp_path), Apt(locked=3).run)
    assert found == f"{tmp_path}/kurrentdb_26.1.0_amd64.deb.archive"


def test_after_a_while_it_says_what_was_in_the_way(tmp_path: Path) -> None:
    with pytest.raises(DistributionError, match=r"lists/lock\. It is held by process 4711"):
        repositories.fetch("kurrentdb=26.1.0", str(tmp_path), Apt(locked=10**9).run)


LTS = "https://packages.kurrent.io/public/kurrent-lts"
WITHOUT_KEY = "W: GPG error: {}/deb/debian bookworm InRelease: The following signatures couldn't be verified: {}"


def make_apt(said: str, status: int) -> t.Any:
    return lambda command, **_options: (status, "", said) if "update" in command else (100, "", UNKNOWN)


@pytest.mark.parametrize(
    ("source", "reason", "script"),
    [
        (LTS, "NO_PUBKEY E37CEF614246F899", LTS),
        (LTS, "Missing key F2A55ECC86437887F40D688EE37CEF614246F899, which is needed", LTS),
        ("http://mirror.test", "NO_PUBKEY E37CEF614246F899", "https://packages.kurrent.io/public/kurrent-latest"),
    ],
)
def test_a_host_without_the_vendors_new_key_is_told_to_run_its_script_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, source: str, reason: str, script: str
) -> None:
    monkeypatch.setattr(patches, "program", lambda: "apt-get")
    said, advice = WITHOUT_KEY.format(source, reason), f"4246 F899.* again .*{script}/setup.deb.sh"
    with pytest.raises(DistributionError, match=advice):
        repositories.fetch("kurrentdb=26.1.0", str(tmp_path), make_apt(said, 0))
    with pytest.raises(DistributionError, match=advice):
        patches.find_updates(make_apt(said, 100))


def test_the_key_of_another_repository_is_not_taken_for_the_vendors() -> None:
    said = WITHOUT_KEY.format("http://other.test", "NO_PUBKEY 0123456789ABCDEF")
    assert repositories.explain_new_key(f"{said}\nE: Failed to fetch {LTS}", "apt-get update") is None


def test_the_manual_has_the_fingerprint() -> None:
    assert repositories.FINGERPRINT in (Path(__file__).parents[5] / "docs/docsite/rst/deploy.rst").read_text("utf-8")
