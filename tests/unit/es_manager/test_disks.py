# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk that hangs delays no answer, and gets no numbers."""

from __future__ import annotations

import os
import shutil
import threading
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results
from es_manager import check, contacts, disks


def test_a_disk_that_hangs_has_no_numbers_and_the_others_have(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    hangs, ends = tmp_path / "hangs", threading.Event()
    real = shutil.disk_usage

    def usage(path: Path) -> t.Any:
        if path == hangs:
            ends.wait()
        return real(path)

    (tmp_path / "last-backup").write_text("20261218T201501Z-es2-database")
    os.utime(tmp_path / "last-backup", (0, 1_800_000_000))
    results.note(str(tmp_path), "backup", "", "done")
    results.note(str(tmp_path), "send", "failed", "no network")
    monkeypatch.setattr(shutil, "disk_usage", usage)
    monkeypatch.setattr(disks, "DISK_PATIENCE_S", 0.5)
    found = disks.Disks([hangs, tmp_path, tmp_path / "missing"])
    began = time.monotonic()
    try:
        assert found.read().keys() == {tmp_path}
        threads = threading.active_count()
        disk = found.read()[tmp_path]
        assert (disk.size, disk.times["last-backup"]) == (real(tmp_path).total, 1_800_000_000)
        assert disk.jobs == {"backup": "", "send": "failed"}
        assert threading.active_count() <= threads
        assert time.monotonic() - began < 10
    finally:
        ends.set()


# ----------------------------------------------------------------------------------------------------------------------
# ``check --config`` knows the disks of its machine, also where nodes tell them only to a user.


@pytest.mark.parametrize(("free", "codes"), [(100, ["disk-full"]), (300, ["disk-nearly-full"]), (600, [])])
def test_a_full_disk_of_this_machine_is_a_problem(monkeypatch, tmp_path, free, codes):
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: shutil._ntuple_diskusage(0, 0, free * 2**20))
    asked = contacts.Contacts([], data=(tmp_path,))
    found = check.beyond_gossip(view.ClusterView((), 3), asked, 1).problems
    assert [problem.code for problem in found] == codes
    assert all(f"the disk of {tmp_path} has {free} MiB left" in problem.text for problem in found)
