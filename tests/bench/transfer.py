# SPDX-License-Identifier: GPL-3.0-or-later
"""The way of a backup over OpenSSH, with sudo and its password, beside ``rsync -aHS`` in the same run.

``python tests/bench/transfer.py [MIB]``, as root, with rsync installed; 2048 MiB by default, and five times as much
memory. A restore goes from one machine through the controller to two others, while rsync goes to them directly.

Bars: twice the time of rsync; 60 MiB of memory on a machine, and so much more than Ansible's own on the controller; no
more than one chunk for machines whose log has the rest. Exit 1 over a bar.
"""

from __future__ import annotations

import contextlib
import json
import re
import shutil
import subprocess
import sys
import threading
import time
import typing as t
from pathlib import Path

import psutil

ROOT = Path(__file__).parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from tests.doubles.hosts import company as network
from tests.doubles.hosts.company import DOMAIN, HOME, on
from tests.doubles.hosts.transfers import BACKUPS, DATA, RSYNC, Transfers, measure_in_a_box

MIB = 1024 * 1024
BAR, MEMORY_MIB = 2.0, 60
OTHERS = ("es2", "es3")


@contextlib.contextmanager
def watch_memory(peaks: dict[str, float]) -> t.Iterator[None]:
    """Note the most MiB that the program on a machine has, and that a worker of Ansible has more than its parent."""
    has_ended = threading.Event()

    def watch() -> None:
        while not has_ended.wait(0.3):
            for process in psutil.process_iter(["cmdline"]):
                with contextlib.suppress(psutil.Error):  # it has ended
                    words = " ".join(process.info["cmdline"] or ())
                    if "ansible-playbook" in words and process.parent().cmdline() == process.info["cmdline"]:
                        own, parent = process.memory_info(), process.parent().memory_info()
                        more = (own.rss - own.shared) - (parent.rss - parent.shared)  # a fork maps files anew
                        peaks["controller"] = max(peaks["controller"], more / MIB)
                    elif "setraw" in words and process.name().startswith("python"):
                        peaks["machine"] = max(peaks["machine"], process.memory_info().rss / MIB)

    thread = threading.Thread(target=watch)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


def measure_seconds(work: t.Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def measure(mib: int) -> int:
    transfers = Transfers(mib * MIB, min(256, mib // 4) * MIB)
    transfers.leave_out_the_jump_host()
    transfers.allow_rsync()
    peaks, rows = {"controller": 0.0, "machine": 0.0}, {}

    fetch = f"{RSYNC} deploy@es1.{DOMAIN}:{BACKUPS}/ {HOME}/by-rsync"
    theirs = measure_seconds(lambda: subprocess.run(["/bin/sh", "-c", fetch], user=network.OPERATOR, check=True))
    shutil.rmtree(HOME / "by-rsync")
    with watch_memory(peaks):
        rows["fetch"] = transfers.play("es1", "fetched").seconds, theirs
    shutil.rmtree(HOME / "backups")

    theirs = measure_seconds(lambda: transfers.rsync_to_others("/var/by-rsync"))
    for name in OTHERS:
        on(name, "rm -r /var/by-rsync")
    with watch_memory(peaks):
        rows["restore"] = transfers.play(",".join(OTHERS), "received").seconds, theirs
    transfers.require_backup(*OTHERS)

    on("es2", f"cp -a {BACKUPS}/*/db/. {DATA}; rm -r {BACKUPS} {DATA}/chunk-000001.*")
    again = transfers.play("es2", "received")
    transfers.require_backup("es2")
    (moved,) = re.findall(r"transferred ([\d.]+) MiB", again.text)

    for title, (ours, theirs) in rows.items():
        times = f"{ours:.1f} s ({mib / ours:.0f} MiB/s), rsync {theirs:.1f} s"
        print(f"{title:8} {mib} MiB in {times}: {ours / theirs:.2f} x  (bar {BAR:g})")
    print(f"a machine whose log lacks one chunk gets {moved} MiB, in {again.seconds:.1f} s")
    print(f"memory in MiB: {json.dumps({name: round(peak) for name, peak in peaks.items()})}  (bar {MEMORY_MIB})")
    is_slow = any(ours > BAR * theirs for ours, theirs in rows.values())
    return int(is_slow or max(peaks.values()) > MEMORY_MIB or float(moved) > min(256, mib // 4) + 1)


def main() -> int:
    mib = int(sys.argv[1]) if sys.argv[1:] else 2048
    return measure_in_a_box(__file__, lambda: measure(mib), mib)


if __name__ == "__main__":
    sys.exit(main())
