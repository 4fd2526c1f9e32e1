# SPDX-License-Identifier: GPL-3.0-or-later
"""The backups that earlier releases have made are listed, restored and verified."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from tests.support.lab_site import ROOT, Site, as_needed

STORED = sorted(ROOT.glob("tests/unit/promises/stored/*/backup"))
ATOM = "Accept: application/vnd.eventstore.atom+json"


@pytest.mark.slow  # that they open: unit/promises
@pytest.mark.parametrize("folder", STORED, ids=lambda folder: folder.parent.name)
def test_it_is_listed_restored_and_verified(tmp_path: Path, folder: Path) -> None:
    # Unlike the server, the stand-in has the addresses of its voters in its log.
    voter = json.loads((folder / "db/ballot.chk").read_text().partition(" ")[2])["voted_for"]
    site = Site(tmp_path, voter.rpartition(".")[0], eventstore_backup_dir=f"{tmp_path}/backups")
    site.need_stand_in("the backups are the stand-in's")
    manifest = json.loads((folder / "backup.json").read_text())
    name = f"{manifest['time']}-{manifest['node'].replace('/', '-')}"
    copy = shutil.copytree(folder, tmp_path / "backups/cluster1" / name)
    (copy / "index").mkdir()  # git keeps no empty directory
    path, event = manifest["event"].split()
    try:
        site.deploy()
        assert name in site.done("playbooks/backups.yml")
        site.done("playbooks/restore.yml", "-e", f"backup_name={name}", "-e", "stop_cluster=cluster1")
        for address in site.nodes:
            assert event in as_needed(f"http://{address}{path}", "-H", ATOM)[1]
        # Not before the restore: without a database, the test node runs as nobody, who cannot enter pytest's directory.
        named = ("-e", f"backup_name={name}") if manifest.get("cut_of") else ()  # a cut is never the latest backup
        assert path in site.done("playbooks/backup_verify.yml", "--limit", "node1", *named)
    finally:
        site.remove()
