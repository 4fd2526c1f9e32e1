# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine reboots when an update needs that, and not otherwise. The usual cases are in test_patches.py."""

from __future__ import annotations

import os
import types
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import reboots
from tests.unit.module_utils.deploy.software.test_patches import Machine, with_programs

BOOT, NEWER = 2000, "6.1.0-28-amd64"


@pytest.fixture(autouse=True)
def _booted(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(reboots, "REBOOT_REQUIRED", tmp_path / "reboot-required")
    monkeypatch.setattr(reboots, "DNF_AUTOMATIC", tmp_path / "automatic.conf")
    monkeypatch.setattr(reboots, "KERNELS", tmp_path / "boot")
    monkeypatch.setattr(reboots.procfs, "started_at", lambda _pid: BOOT)
    monkeypatch.setattr(os, "uname", lambda: os.uname_result(("Linux", "es1", "6.1.0-9-amd64", "", "")))
    with_programs(monkeypatch)


def test_a_container_without_kernels_and_package_tools_is_asked_nothing() -> None:
    machine = Machine()
    assert reboots.find_reboot_reasons(machine.run) == []
    assert (reboots.find_skipped_kernel(), reboots.read_unattended_reboot(machine.run), machine.asked) == ("", "", [])


@pytest.mark.parametrize(("boot", "count"), [(BOOT, 0), (BOOT - 1, 1), (None, 1)])
def test_a_library_needs_a_reboot_unless_it_was_there_at_the_boot(
    monkeypatch: pytest.MonkeyPatch, boot: t.Any, count: int
) -> None:
    with_programs(monkeypatch, "dnf")
    monkeypatch.setattr(reboots.procfs, "started_at", lambda _pid: boot)
    assert len(reboots.find_reboot_reasons(Machine(dnf=(1, ""), rpm=(0, f"glibc {BOOT}\n")).run)) == count


@pytest.mark.parametrize(("initrd", "skipped"), [(BOOT - 1, NEWER), (BOOT, "")])
def test_the_newest_kernel_gets_another_boot_only_if_its_initrd_came_too_late(
    monkeypatch: pytest.MonkeyPatch, initrd: int, skipped: str
) -> None:
    times = {f"vmlinuz-{NEWER}": 1, f"initrd.img-{NEWER}": initrd, "vmlinuz-6.1.0-10-amd64": 1, "grub": BOOT + 1}
    reboots.KERNELS.mkdir()
    for name in times:
        (reboots.KERNELS / name).touch()
    with monkeypatch.context() as patch:  # the time of an inode cannot be set
        patch.setattr(Path, "lstat", lambda path: types.SimpleNamespace(st_ctime=times[path.name]))
        found = reboots.find_skipped_kernel(), bool(reboots.find_reboot_reasons(Machine().run))
    assert found == (skipped, not skipped)


@pytest.mark.parametrize(("programs", "time"), [(["dnf", "systemctl"], "now"), (["dnf"], "")])
def test_the_last_setting_of_dnf_counts_where_timers_can_run(
    monkeypatch: pytest.MonkeyPatch, programs: list[str], time: str
) -> None:
    with_programs(monkeypatch, *programs)
    reboots.DNF_AUTOMATIC.write_text("[commands]\nreboot = when-needed\nreboot = never\n")
    assert reboots.read_unattended_reboot(Machine().run) == ""
    reboots.DNF_AUTOMATIC.write_text("[commands]\nreboot = never\nreboot = when-needed\n")
    assert reboots.read_unattended_reboot(Machine().run) == time


def test_a_kernel_is_new_if_any_of_its_files_is(monkeypatch: pytest.MonkeyPatch) -> None:
    files = [SimpleNamespace(name="6.1", lstat=lambda at=at: SimpleNamespace(st_ctime=at)) for at in (1, 3, 1)]
    monkeypatch.setattr(reboots, "KERNELS", SimpleNamespace(iterdir=lambda: files))
    monkeypatch.setattr(reboots, "_read_boot_time", lambda: 2)
    assert not reboots._was_there_at_boot("6.1")
