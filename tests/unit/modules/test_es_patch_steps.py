# SPDX-License-Identifier: GPL-3.0-or-later
"""What es_patch does in which order. The package manager is a mock; tests/integration has real ones."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software.patches import Updates
from ansible_collections.eventstore.cluster.plugins.modules.internal import es_patch


@pytest.fixture
def system(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    found = mock.Mock(Updates=Updates)
    found.list_database_packages.return_value = ["kurrentdb"]
    found.find_unprotected.return_value = {tmp_path / "es.conf": "leave alone\n"}
    found.find_updates.return_value = Updates(["kurrentdb 1 to 2", "libc6 1 to 2"])
    found.find_reboot_reasons.return_value = []
    found.find_skipped_kernel.return_value = found.read_unattended_reboot.return_value = ""
    found.explain_pinned_release.return_value = "pinned"
    for name in ("patches", "reboots", "vendor"):
        monkeypatch.setattr(es_patch, name, found)
    return found


def list_changes(system: mock.Mock) -> list[str]:
    return [call[0] for call in system.mock_calls if call[0] in ("hold", "install", "sync")]


def test_the_database_is_protected_before_updates_are_installed(
    system: mock.Mock, run_module: t.Any, tmp_path: Path
) -> None:
    seen: list[str] = []
    system.install.side_effect = lambda _run: seen.append((tmp_path / "es.conf").read_text())
    result = run_module("es_patch", {})
    assert (list_changes(system), seen) == (["hold", "install", "sync"], ["leave alone\n"])
    system.hold.assert_called_once_with(["kurrentdb"], mock.ANY)
    assert (result["updates"], result["pinned_release"], "diff" in result) == (["libc6 1 to 2"], "pinned", False)


def test_a_dry_run_only_shows_the_updates(system: mock.Mock, run_module: t.Any, tmp_path: Path) -> None:
    assert "libc6 1 to 2" in run_module("es_patch", {}, check=True, diff=True)["diff"]["after"]
    assert (list_changes(system), (tmp_path / "es.conf").exists()) == ([], False)


def test_nothing_is_installed_without_update(system: mock.Mock, run_module: t.Any) -> None:
    assert run_module("es_patch", {"update": False, "verify": True})["pinned_release"] == ""
    assert list_changes(system) == ["hold"]


def test_a_reboot_is_refused_on_linux_before_any_change(system: mock.Mock, run_module: t.Any) -> None:
    assert "for Windows only" in run_module("es_patch", {"reboot_timeout": 60})["msg"]
    assert list_changes(system) == []


@pytest.mark.parametrize(
    ("reasons", "kernel", "words"), [(["libc6"], "", "has to reboot: libc6"), ([], "9.9", "although 9.9")]
)
def test_updates_that_are_not_in_use_fail_only_the_verification(
    system: mock.Mock, run_module: t.Any, reasons: list[str], kernel: str, words: str
) -> None:
    system.find_reboot_reasons.return_value, system.find_skipped_kernel.return_value = reasons, kernel
    assert run_module("es_patch", {})["reboot"] == reasons
    assert words in run_module("es_patch", {"verify": True})["msg"]
