# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures backup_export and the restore drill on SeaweedFS, with 2 and with 20 chunks, which are 2 GiB.

Run ``python tests/bench/drill.py``. The stand-in cannot serve these logs, so the drill's node is left out, and the
estimate is compared with a restore up to the start of the node. Exits with 1 if a target is missed.
"""

from __future__ import annotations

import os
import shutil
import statistics
import sys
import tempfile
import time
import typing as t
from pathlib import Path
from unittest import mock

import psutil

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting import drill, drill_node, export
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import layout, upload
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from tests.bench.repository import MIB, VERSION, begin_repository, open_empty_hosts, sum_chunks
from tests.doubles import logs, s3_server
from tests.doubles.database import back_up
from tests.doubles.restores import HOSTS

CHUNK_BYTES, RATIO, ESTIMATE, RUNS = 102 * MIB, 1.2, 0.3, 3


def export_latest(folder: Path) -> Path:
    """Export the latest log of the repository whose settings are in a folder."""
    query, access = (
        LogQuery("orders", f"{folder}/none", backup="latest"),
        stored_task.Access("orders", f"{folder}/repository.json"),
    )
    export.run(query, access, f"{folder}/export", check=False)
    return folder / "export"


def run_drill(folder: Path) -> tuple[drill.DrillOutcome, int]:
    """Return the outcome of a drill, and the bytes that have passed the loopback interface meanwhile."""
    given = stored_task.Access("orders", f"{folder}/repository.json")
    os.sync()
    before = psutil.net_io_counters(pernic=True)["lo"].bytes_recv
    began, repository = time.monotonic(), stored_task.open_repository(given)
    reader, _listed = stored_task.open_log(repository, stored_task.require_latest(repository))
    setup = drill.Setup(folder / "drill", trial_start.Software("", VERSION), str(folder / "db"))
    with mock.patch.object(drill_node, "run"), mock.patch.object(drill_node, "require_served"):
        outcome = drill.run(reader, setup, planning_s=time.monotonic() - began)
    return outcome, psutil.net_io_counters(pernic=True)["lo"].bytes_recv - before


def measure_seconds(work: t.Callable[[], object]) -> float:
    os.sync()
    began = time.monotonic()
    work()
    return time.monotonic() - began


def measure(server: s3_server.Server, folder: Path, chunks: int) -> bool:
    repository, writer = begin_repository(server, folder), logs.Writer(folder / "db", chunk_size=CHUNK_BYTES)
    writer.elect()

    def grow_to(position: float, day: int) -> None:
        while writer.position < position:
            writer.write(b"orders", data=os.urandom(MIB // 4))
        upload.upload_backup(repository, back_up(writer.close(), folder / "backups", f"202612{day}T201501Z", VERSION))
        shutil.rmtree(folder / "backups")

    grow_to((chunks - 0.5) * CHUNK_BYTES, 18)
    size, objects = writer.position, repository.rclone.remote(f"{layout.OBJECTS}/")
    copies, synced, exports = [], [], []
    for _run in range(RUNS):
        copies.append(measure_seconds(lambda: repository.rclone.run("copy", objects, f"{folder}/plain")))
        began = time.monotonic()
        os.sync()
        synced.append(copies[-1] + time.monotonic() - began)
        shutil.rmtree(folder / "plain")
        exports.append(measure_seconds(lambda: export_latest(folder)))
        assert sum_chunks(folder / "export") == sum_chunks(writer.directory)
        shutil.rmtree(folder / "export")
    copied, exported = statistics.median(copies), statistics.median(exports)
    with open_empty_hosts(folder, repository) as cluster:
        restored = measure_seconds(
            lambda: [cluster.plan(backup="latest"), *(cluster.run(it, HOSTS[:1]) for it in ("stage", "replace"))]
        )
    _first, whole = run_drill(folder)
    grow_to(size * 1.01, 19)
    outcome, traffic = run_drill(folder)
    # Each byte passes the interface more than once, because the parts of SeaweedFS use it too.
    downloaded, allowed = traffic * size / whole, RATIO * (writer.position - size) + writer.position % CHUNK_BYTES
    print(f"{chunks} chunks: export {exported:.1f} s, rclone {copied:.1f} s, {exported / copied:.2f} times")
    print(f"  rclone and sync {statistics.median(synced):.1f} s, {exported / statistics.median(synced):.2f} times")
    print(f"  second drill {downloaded / MIB:.0f} MiB of {size / MIB:.0f} (at most {allowed / MIB:.0f})")
    print(f"  estimate {outcome.restore_s:.1f} s, restore {restored:.1f} s", flush=True)
    is_fast = exported <= RATIO * copied or chunks < 20
    return is_fast and downloaded <= allowed and abs(outcome.restore_s / restored - 1) <= ESTIMATE


def main() -> int:
    with tempfile.TemporaryDirectory() as top, s3_server.serve(Path(top)) as server:
        server.make_bucket("bench")
        results = [measure(server, Path(top, f"chunks-{chunks}"), chunks) for chunks in (2, 20)]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
