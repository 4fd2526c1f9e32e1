# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files of an interrupted backup are used again, and which are deleted."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import disk
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.partial_backup import JOURNAL, Partial

FIRST, SECOND, TORN = (f"db/chunk-00000{number}.000000" for number in range(3))


def resume(root: Path) -> Partial:
    return Partial(store.Store(str(root), "orders"), "es1/database", {"db": root / "db"})


def begin(partial: Partial) -> contextlib.AbstractContextManager[None]:
    return partial.open(Backup("orders", "es1/database", "26.1.0", "1"))


def list_files(path: Path) -> set[str]:
    return {str(file.relative_to(path)) for file in path.rglob("*") if file.is_file()}


@pytest.fixture
def partial(tmp_path: Path) -> Partial:
    """A backup that was interrupted in its third file."""
    for name in ("db", "orders"):
        (tmp_path / name).mkdir()
    made = resume(tmp_path)
    with begin(made):
        for name in (FIRST, SECOND, TORN):
            (tmp_path / name).write_text("log")
            (made.path / name).write_text("log")
        for name in (FIRST, SECOND):
            made.add(name, disk.File(3, 3, 0))
            with (made.path / JOURNAL).open("a") as journal:
                journal.write('\n["torn')
    return made


@pytest.mark.parametrize("change", ["size", "time", "inode", "size of the copy", "time of the copy"])
def test_only_finished_and_unchanged_files_are_kept(partial: Partial, tmp_path: Path, change: str) -> None:
    path = (partial.path if "copy" in change else tmp_path) / FIRST
    modified = path.stat().st_mtime_ns
    if change == "inode":
        path.rename(tmp_path / "former")
    path.write_text("longer" if "size" in change else "new")
    os.utime(path, ns=(0, 0 if "time" in change else modified))
    with begin(partial):
        assert (list(partial.files), list_files(partial.path)) == ([SECOND], {SECOND, JOURNAL})
    assert len(list_files(tmp_path / "db")) == 3


def test_a_sealed_backup_has_only_its_own_files(partial: Partial) -> None:
    (partial.path.parent / ".unfinished-another").mkdir()
    with begin(partial):
        partial.seal([SECOND])
        finished = partial.path.rename(partial.path.with_name("finished"))
    assert (list_files(finished), os.listdir(finished.parent)) == ({SECOND}, ["finished"])


@pytest.mark.parametrize(("error", "is_kept"), [(OSError, False), (KeyboardInterrupt, True)])
def test_only_a_failed_disk_discards_the_finished_files(
    partial: Partial, error: type[BaseException], is_kept: bool
) -> None:
    with pytest.raises(error), begin(partial):
        raise error
    assert partial.path.exists() == is_kept


def test_a_second_run_deletes_nothing_of_a_running_one(partial: Partial, tmp_path: Path) -> None:
    with begin(partial):
        (partial.path / TORN).touch()
        with pytest.raises(ServiceError, match="another run"), begin(resume(tmp_path)):
            pass
        assert (partial.path / TORN).exists()
