# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the free space and the notes in the data directories of this machine's nodes."""

from __future__ import annotations

import shutil
import threading
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import NOTES
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import last_verification
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results

DISK_PATIENCE_S = 0.01


class Disk(t.NamedTuple):
    """The space of a directory's disk, when its data were last backed up and so on, and why jobs have failed."""

    free: int
    size: int
    times: t.Mapping[str, float]
    jobs: t.Mapping[str, str]  # of timers; why the last run failed, empty if it did not
    verification: last_verification.Record = last_verification.Record(0, {})
    drill: results.Drill | None = None


class Disks:
    """A reader of the nodes' disks. A disk that hangs blocks only its own thread, and has no values meanwhile."""

    def __init__(self, directories: t.Iterable[Path]) -> None:
        self._directories = set(directories)
        self._found: dict[Path, Disk] = {}
        self._readers: dict[Path, threading.Thread] = {}

    def read(self) -> dict[Path, Disk]:
        """Return the current values of each disk, or the previous ones if a disk takes longer than a moment."""
        for directory in self._directories:
            if directory in self._readers and self._readers[directory].is_alive():
                self._found.pop(directory, None)
                continue
            self._readers[directory] = threading.Thread(target=self._read_disk, args=(directory,), daemon=True)
            self._readers[directory].start()
        until = time.monotonic() + DISK_PATIENCE_S
        for reader in self._readers.values():
            reader.join(max(0.0, until - time.monotonic()))
        return dict(self._found)

    def _read_disk(self, directory: Path) -> None:
        try:
            usage = shutil.disk_usage(directory)
            times = {path.name: path.stat().st_mtime for path in state_files.locate_notes(directory).glob(f"{NOTES}*")}
            jobs = {job: result["code"] for job, result in results.read_results(directory).items()}
            self._found[directory] = Disk(
                usage.free, usage.total, times, jobs, last_verification.read(directory), results.read_drill(directory)
            )
        except OSError:  # not there before the first start
            self._found.pop(directory, None)
