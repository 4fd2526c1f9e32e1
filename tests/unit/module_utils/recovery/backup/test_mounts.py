# SPDX-License-Identifier: GPL-3.0-or-later
"""Only a disk that is expected under the backups has to be mounted."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import mounts


@pytest.fixture(autouse=True)
def mounted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> set[str]:
    points: set[str] = set()
    monkeypatch.setattr(mounts, "FSTAB", tmp_path / "fstab")
    monkeypatch.setattr(mounts, "UNITS", tmp_path)
    monkeypatch.setattr(locations, "read_mount_points", lambda: points)
    return points


def test_the_root_and_other_disks_do_not_count(tmp_path: Path) -> None:
    mounts.FSTAB.write_text(f"a / ext4\nb {tmp_path}/disk ext4\n")
    (tmp_path / "link").symlink_to("disk")
    mounts.require_mounted(f"{tmp_path}/other", str(tmp_path))
    with pytest.raises(StorageError, match="remove its entry in /etc/fstab"):
        mounts.require_mounted(f"{tmp_path}/link/orders")


def test_a_disk_is_remembered_for_one_node_and_directory(
    tmp_path: Path, mounted: set[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    data, path = str(tmp_path), f"{tmp_path}/disk/orders"
    mounted.update({"/", f"{tmp_path}/disk", f"{tmp_path}/another-disk"})
    mounts.remember(path, data)
    mounted.clear()
    with pytest.raises(StorageError, match=f"remove {tmp_path / mounts.LAST_DISK}"):
        mounts.require_mounted(path, data)
    monkeypatch.chdir(tmp_path)
    assert mounts.find_missing(path) == mounts.find_missing(f"{path}2", data) == []
    (tmp_path / mounts.LAST_DISK).write_bytes(b"\xff")
    assert mounts.find_missing(path, data) == []
