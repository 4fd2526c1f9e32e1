# SPDX-License-Identifier: GPL-3.0-or-later
"""Under systemd, the run directory of a manager survives a reboot, or is refused."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import run_directory
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations

MOUNTS = {"/": "ext4", "/run": "tmpfs", "/ram": "tmpfs", "/ram/disk": "xfs"}


def list_codes(monkeypatch: pytest.MonkeyPatch, path: str, mounts: t.Mapping[str, str], **more: object) -> list[str]:
    text = "".join(f"1 1 0:1 / {point} rw shared:1 - {kind} source rw\n" for point, kind in mounts.items())
    monkeypatch.setattr(locations, "read_mounts", lambda: locations._parse_mounts(text))
    machine: t.Any = {"manager": {"service": "es"}, "provider": "systemd", "run_dir": path, **more}
    return [problem.code for problem in run_directory.check(machine)]


@pytest.mark.parametrize("path", ["/tmp", "/tmp/es", "/var/tmp/es", "/dev/shm/es", "/ram/es", "/srv/../tmp/es"])  # noqa: S108
def test_a_directory_that_a_boot_lacks_is_refused_only_for_a_managers_unit(monkeypatch, path: str) -> None:
    assert list_codes(monkeypatch, path, MOUNTS) == ["run-directory"]
    assert list_codes(monkeypatch, path, MOUNTS, provider="process") == []
    assert list_codes(monkeypatch, path, MOUNTS, manager=None) == []


@pytest.mark.parametrize("path", ["/run", "/run/es", "/var/run/es", "/srv/es", "/tmpfiles/es", "/ram/disk/es"])  # noqa: S108
def test_a_directory_below_run_or_on_a_disk_is_accepted(monkeypatch, path: str) -> None:
    assert list_codes(monkeypatch, path, MOUNTS) == []


def test_a_host_that_keeps_even_its_units_in_memory_is_accepted(monkeypatch) -> None:
    assert list_codes(monkeypatch, "/srv/es", {"/": "tmpfs"}) == []
