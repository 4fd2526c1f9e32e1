# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the scan before an upgrade with ``inspect``: ``python tests/bench/scan.py [MIB]``, by default 2048.

Each measurement is a process that reads the same log of small events; its processor time and its largest memory count.
"""

from __future__ import annotations

import json
import multiprocessing
import os
import sys
import tempfile
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import open_log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.summary import summarize
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles.log_checks import scan_log
from tests.doubles import logs

MIB = 1024 * 1024
RATIO, MORE_MIB = 1.5, 10.0  # of memory, for a stream for each event
DATA = {"text": "x" * 150, "number": 1}
# The server indents the JSON that it gets over HTTP, which takes the scan longer to check.
COMPACT, INDENTED = json.dumps(DATA).encode(), json.dumps(DATA, indent=2).encode()


def write_log(directory: Path, size: int, streams: int, data: bytes) -> None:
    writer = logs.Writer(directory, chunk_size=256 * MIB, step=1000)
    writer.version, count = 0, 0
    writer.elect()
    while writer.position < size:
        writer.write(b"order-%08d" % (count % streams), count // streams, data)
        if count < 1000:
            writer.write(b"$$order-%08d" % count, 0, b'{"$maxAge":86400}', kind=b"$metadata")
        count += 1
    writer.close()


def inspect(directory: Path) -> None:
    log = open_log(directory, for_inspection=True)
    summarize(log, log.start, log.end)


def measure(work: t.Callable[[Path], object], directory: Path) -> tuple[float, float]:
    """Return the processor seconds and the MiB of one run."""
    process = multiprocessing.get_context("fork").Process(target=work, args=(directory,))
    process.start()
    _pid, status, usage = os.wait4(process.pid or 0, 0)
    if status:
        sys.exit(f"{work.__name__} has failed with status {status}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def main() -> int:
    size = int(sys.argv[1]) * MIB if sys.argv[1:] else 2048 * MIB
    cases = {"1,000 streams, indented JSON": (1000, INDENTED), "a stream for each event": (sys.maxsize, COMPACT)}
    ratios, memory = [], []
    for name, case in cases.items():
        with tempfile.TemporaryDirectory() as folder:
            writing = multiprocessing.Process(target=write_log, args=(Path(folder), size, *case))
            writing.start()
            writing.join()
            inspect_s, _mib = measure(inspect, Path(folder))
            scan_s, mib = measure(scan_log, Path(folder))
        ratios.append(scan_s / inspect_s)
        memory.append(mib)
        print(f"{name}: inspect {inspect_s:.1f} s, scan {scan_s:.1f} s, ratio {ratios[-1]:.2f}, {mib:.0f} MiB")
    is_met = max(ratios) <= RATIO and memory[1] - memory[0] < MORE_MIB
    print(f"Bars: {RATIO:g} times inspect, and no more memory for more streams: {'met' if is_met else 'MISSED'}")
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
