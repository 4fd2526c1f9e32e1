# SPDX-License-Identifier: GPL-3.0-or-later
"""What a Windows host has after its files were replaced. The failures of each step: test_windows_host.py."""

from __future__ import annotations

from pathlib import PureWindowsPath

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files.wanted import Desired
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import files
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

ONE, OTHER, THIRD = "c:\\es\\one", "c:\\es\\other", "c:\\es\\third"


def test_the_result_names_the_backup() -> None:
    host = MemoryHost({ONE: b"old"})
    (result,) = files.replace(files.Task(host, {"backup": True}), [Desired(ONE, "new", {"changed": True}, "", "")])
    assert host.files == {ONE: b"new", result["backup_file"]: b"old"}


def test_after_a_failure_each_file_is_as_before() -> None:
    before = {ONE: b"one", THIRD: b"third"}
    host = MemoryHost(before)
    host.errors["EsPut", f"{THIRD}.es-new"] = 112
    with pytest.raises(HostError, match="cannot be written"):
        files.write(host, dict.fromkeys((ONE, OTHER, THIRD), b"new"))
    assert host.files == before


def test_an_upgrade_copies_moves_and_removes_without_leftovers() -> None:
    host = MemoryHost({ONE: b"one", OTHER: b"other", THIRD: b"third"})
    disk, (one, other, third) = files.WindowsUpgradeDisk(host), map(PureWindowsPath, host.files)
    disk.copy(one, other)
    disk.move(other, third)
    assert host.files == {ONE: b"one", THIRD: b"one"}
    disk.remove(one)
    assert (disk.read(one), disk.read(third)) == (None, b"one")


def test_a_failure_is_not_hidden_by_a_last_file_that_has_its_new_content() -> None:
    host = MemoryHost({ONE: b"one", THIRD: b"new"})
    host.errors["EsPut", f"{ONE}.es-new"] = 112
    with pytest.raises(HostError, match="cannot be written"):
        files.write(host, dict.fromkeys((ONE, THIRD), b"new"))
