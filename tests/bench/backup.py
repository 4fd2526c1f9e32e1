# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup of 5 GB against ``cp -a`` of the same database, each until it is on the disk, and a node's writes meanwhile.

``python tests/bench/backup.py [MB]``. It also times ``md5sum``, which a copy that checks each MD5 in turn cannot beat.
Before each copy the page cache forgets the database, and the order changes from round to round. All the time another
process appends to a file with fsync, as a node does at each write; it has priority, so that other programs count less.

Bars: at most 1.5 times the time of ``cp -a``, though each file gets a checksum; at most a quarter of the delay that
``cp -a`` adds to a write; the next backup copies no more than the last chunk and small files. Exit 1 over a bar.

A write waits for the piece of the copy that the disk is busy with. That takes the same time however fast a write is
otherwise, so a ratio to the writes without a copy would measure the disk and not the backup.
"""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import typing as t
from multiprocessing.synchronize import Event
from pathlib import Path

ROOT = Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from tests.doubles.database import Database

MB, CHUNK_BYTES = 1_000_000, 256 * 1024 * 1024
SIZE_MB, ROUNDS, QUIET_S = int(sys.argv[1]) if sys.argv[1:] else 5000, 3, 5.0
EVENT, PAUSE_S = b"e" * 1000, 0.01
BAR, DELAY_BAR, SMALL_BYTES = 1.5, 0.25, 10_000


def back_up(
    data: Path, backups: store.Store, number: int, last: backup_manifest.Backup | None = None
) -> tuple[backup_manifest.Backup, int]:
    """The backup, and how many bytes were copied."""
    new = backup_manifest.Backup("orders", "es2/database", "4.1.4", str(number))
    return new, node_copy.fill(backups, new, str(data), str(data / "index"), last, lambda: None)


def copy(data: Path, target: Path) -> None:
    subprocess.run(["cp", "-a", str(data), str(target)], check=True)  # noqa: S607
    subprocess.run(["sync", "-f", str(target)], check=True)  # noqa: S607


def append(path: Path, started: Event, until: Event, times: multiprocessing.Queue[list[float]]) -> None:
    """Write events, and send the seconds that each has taken."""
    with contextlib.suppress(PermissionError):
        os.nice(-20)
    found = []
    with path.open("wb", buffering=0) as stream:
        os.truncate(path, CHUNK_BYTES)
        while not until.is_set():
            start = time.perf_counter()
            stream.write(EVENT)
            os.fsync(stream.fileno())
            found.append(time.perf_counter() - start)
            started.set()
            time.sleep(PAUSE_S)
    times.put(found)


def beside_writes(folder: Path, work: t.Callable[[], object]) -> tuple[float, list[float]]:
    """The seconds that the work takes, and those of each write meanwhile."""
    started, until = multiprocessing.Event(), multiprocessing.Event()
    times: multiprocessing.Queue[list[float]] = multiprocessing.Queue()
    process = multiprocessing.Process(target=append, args=(folder / "chunk", started, until, times))
    process.start()
    started.wait()
    start = time.perf_counter()
    try:
        work()
        took_s = time.perf_counter() - start
    finally:
        until.set()
        found = times.get()
        process.join()
    return took_s, found


def forget(data: Path) -> None:
    """Have all files read from the disk again."""
    subprocess.run(["sync", "-f", str(data)], check=True)  # noqa: S607
    for path in filter(Path.is_file, data.rglob("*")):
        with path.open("rb") as stream:
            os.posix_fadvise(stream.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def main() -> int:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        folder = Path(name)
        data, target, backups = folder / "data", folder / "copy", store.Store(str(folder / "backups"), "orders")
        database = Database(data, CHUNK_BYTES)
        for _part in range(SIZE_MB // 10):
            database.write(10 * MB)
        database.add_table()
        backups.create()
        work: dict[str, t.Callable[[], object]] = {
            "backup": lambda: back_up(data, backups, 0),
            "cp -a": lambda: copy(data, target),
            "md5sum": lambda: subprocess.check_output(["/usr/bin/md5sum", *data.glob("chunk-*")]),
            "nothing": lambda: time.sleep(QUIET_S),
        }
        seconds: dict[str, list[float]] = {each: [] for each in work}
        writes: dict[str, list[float]] = {each: [] for each in work}
        for number in range(ROUNDS):
            for each in ("nothing", *(("backup", "cp -a") if number % 2 else ("cp -a", "backup")), "md5sum", "nothing"):
                forget(data)
                took_s, times = beside_writes(folder, work[each])
                seconds[each].append(took_s)
                writes[each] += times
                for made in (target, *backups.path.glob("*")):
                    shutil.rmtree(made, ignore_errors=True)
        last, _copied = back_up(data, backups, 1)
        start = time.perf_counter()
        _made, copied = back_up(data, backups, 2, last)
        again_s = time.perf_counter() - start
    for each, times in writes.items():
        mean_ms, slowest_ms = statistics.mean(times) * 1000, statistics.quantiles(times, n=100)[-1] * 1000
        took = "" if each == "nothing" else f"{min(seconds[each]):.1f} s; "
        print(f"{each}: {took}a write takes {mean_ms:.1f} ms meanwhile, 1 % of them over {slowest_ms:.0f} ms")
    ratio = min(seconds["backup"]) / min(seconds["cp -a"])
    ours, theirs = (statistics.mean(writes[each]) - statistics.mean(writes["nothing"]) for each in ("backup", "cp -a"))
    expected = SIZE_MB * MB % CHUNK_BYTES + SMALL_BYTES
    print(f"backup against cp -a {ratio:.2f} (at most {BAR})")
    print(f"delay of a write {ours * 1000:.1f} ms, {ours / theirs:.2f} of that by cp -a (at most {DELAY_BAR})")
    print(f"backup against md5sum {min(seconds['backup']) / min(seconds['md5sum']):.2f}")
    print(f"the next one: {again_s * 1000:.0f} ms, {copied} bytes copied (at most {expected})")
    return int(ratio > BAR or ours > DELAY_BAR * theirs or copied > expected)


if __name__ == "__main__":
    sys.exit(main())
