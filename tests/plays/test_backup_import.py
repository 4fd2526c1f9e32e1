# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook backup_import, with the copy of a real server. It needs no deployed cluster."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.doubles.imports import read_tree, unpack
from tests.faults.simulation import reader
from tests.support.lab_site import Site, changed

NET = "127.0.232"
PLAYBOOK = "playbooks/backup_import.yml"


@pytest.mark.slow  # the import itself: unit/module_utils/recovery/importing
def test_a_copy_is_imported_once(tmp_path: Path) -> None:
    snapshot, backups = tmp_path / "snapshot", tmp_path / "backups"
    expected = unpack("chunks-before-checkpoints", snapshot)
    before = read_tree(snapshot)
    site = Site(tmp_path, NET, eventstore_backup_dir=str(backups))
    site.build(site.version)  # the inventory reads the checksum of the archive
    arguments = ("-e", f"import_path={snapshot}", "--limit", "node1")
    assert "the one host that has it with --limit" in site.refused(PLAYBOOK, *arguments[:2])
    planned = site.done(PLAYBOOK, *arguments, "--check")
    assert not backups.exists()
    done = site.done(PLAYBOOK, *arguments)
    (made,) = backups.glob("cluster1/[!.]*")
    assert f"would be imported as backup {made.name}" in planned
    assert f"was imported as backup {made.name}" in done
    assert reader.read_database(str(made / "db")).end == expected["end"]
    again = site.play(PLAYBOOK, *arguments)
    assert (again.returncode, set(changed(again.stdout).values())) == (0, {0})
    assert read_tree(snapshot) == before
