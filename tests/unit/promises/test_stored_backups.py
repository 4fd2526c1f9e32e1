# SPDX-License-Identifier: GPL-3.0-or-later
"""What release 2.4.0 stores about corrupt, extra and interrupted backups stays readable."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import resuming, store

STORED = Path(__file__).parent / "stored/2.4.0/backups"


def test_a_corrupt_backup_before_a_scavenge() -> None:
    backups = store.Store(str(STORED), "orders")
    backup = store.load(backups.all()[0].path)
    assert backup.is_checked
    assert backup.corrupt == backups.damaged_files(backup.name) == ["db/chunk-000001.000000"]
    assert backups.noted(backup.name, store.EXTRA) is not None


def test_the_journal_of_an_interrupted_backup(tmp_path: Path, monkeypatch) -> None:
    (tmp_path / "orders/.unfinished-copy-es1-database").mkdir(parents=True)
    shutil.copy(STORED / "copied.jsonl", tmp_path / "orders/.unfinished-copy-es1-database")
    stamps = json.loads((STORED / "copied.jsonl").read_text().splitlines()[-1])[2]
    monkeypatch.setattr(resuming.Partial, "_read_stamps", lambda _self, _name: stamps)  # git keeps no inodes or times
    files = resuming.Partial(store.Store(str(tmp_path), "orders"), "es1/database", {}).files
    assert {name: file.used for name, file in files.items()} == {"db/chunk-000000.000000": 1256}
