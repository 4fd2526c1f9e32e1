# SPDX-License-Identifier: GPL-3.0-or-later
"""The index that an unfinished upgrade of 2.10.0 has set aside."""

from __future__ import annotations

import shutil
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate, old_index

STORED = Path(__file__).parent / "stored/2.10.0/old-index"


def test_the_end_of_the_upgrade_removes_it(tmp_path: Path) -> None:
    index = shutil.copytree(STORED, tmp_path / "index")
    assert gate.survey(tmp_path).foreign == []
    assert old_index.remove_old([str(index)], is_dry_run=False)
    assert list(index.iterdir()) == []
