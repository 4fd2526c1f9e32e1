# SPDX-License-Identifier: GPL-3.0-or-later
"""The cost of a long backup history on a database host: ``python tests/bench/history.py [CHUNKS BACKUPS]``.

Measures the CPU time and memory of what ``backups`` and the preview of ``restore_until`` run on the host, by default
with 7,500 chunks (as in 2 TB) and 100 backups. ``du``, which visits each link once, runs for comparison.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import restorable

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import format_second
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import cut_task
from tests.doubles import logs

TARGET_S, TARGET_MIB = 5.0, 100


def write_history(folder: Path, chunks: int, backups: int) -> None:
    writer = logs.Writer(folder / "db", chunk_size=4096)
    for number in range(chunks):
        if number % 50 == 0:
            writer.elect()
        writer.write(b"order-%d" % number, 0, b"x" * 3000)
        if number >= chunks - backups:
            db, time = writer.close(), format_second(writer.time).replace("-", "").replace(":", "")
            backup = backup_manifest.Backup(
                "orders", "es1/database", "24.10.14", time, writer.position, sequence=number
            )
            target, active = folder / "orders" / backup.name, f"chunk-{number:06}.000000"
            (target / "db").mkdir(parents=True)
            (target / backup_manifest.MANIFEST).write_text(backup.to_text())
            for name in os.listdir(db):
                copy = shutil.copy if name == active or name.endswith(".chk") else os.link
                copy(f"{db}/{name}", f"{target}/db/{name}")


def measure(*command: str) -> tuple[float, float]:
    """Return the CPU seconds and the MiB of a process."""
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    _pid, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit(f"{command} failed")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def main() -> int:
    chunks, backups = map(int, sys.argv[1:] or ("7500", "100"))
    os.environ["PYTHONPATH"] = str(ROOT / "collections")
    with tempfile.TemporaryDirectory() as folder:
        write_history(Path(folder), chunks, backups)
        until = format_second(logs.NOON + (chunks + chunks // 50 - 5) * logs.SECOND)
        params = {
            "path": folder,
            "data": [f"{folder}/db"],
            "cluster": "orders",
            "target": "orders",
            "backup": "",
            "until": until,
        }
        start = f"import {cut_task.__name__} as task, {restorable.__name__} as logs\n"
        start += f"query = task.LogQuery(**{params!r}); assert "
        results = {
            "du": measure("du", "-s", folder),
            "backups": measure(sys.executable, "-c", f"{start} logs.find_spans(query)"),
            "preview": measure(sys.executable, "-c", f"{start} task.survey(query)['survey']['offers']"),
        }
    for name, (seconds, mib) in results.items():
        print(f"{name}: {seconds:.1f} s ({seconds / results['du'][0]:.1f} x du), {mib:.0f} MiB")
    is_met = results["backups"][0] <= TARGET_S and results["backups"][1] <= TARGET_MIB
    print(f"Target for backups: {TARGET_S:g} s, {TARGET_MIB} MiB: {'met' if is_met else 'MISSED'}")
    return int(not is_met)


if __name__ == "__main__":
    sys.exit(main())
