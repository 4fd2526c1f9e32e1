# SPDX-License-Identifier: GPL-3.0-or-later
"""The backups that earlier releases have made are listed, verified and restored."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from tests.lab_site import ROOT, Site, as_needed

STORED = sorted(ROOT.glob("tests/unit/promises/stored/*/backup"))
ATOM = "Accept: application/vnd.eventstore.atom+json"


@pytest.mark.slow  # that they open: unit/promises
def test_each_is_listed_verified_and_restored(tmp_path: Path) -> None:
    site = Site(tmp_path, "127.0.133", eventstore_backup_dir=f"{tmp_path}/backups/{{{{ inventory_hostname }}}}")
    site.need_stand_in("the backups are the stand-in's")
    events = {}
    for folder in STORED:
        manifest = json.loads((folder / "backup.json").read_text())
        name = f"{manifest['time']}-{manifest['node'].replace('/', '-')}"
        shutil.copytree(folder, tmp_path / "backups/node2/cluster1" / name)
        (tmp_path / "backups/node2/cluster1" / name / "index").mkdir()  # git keeps no empty directory
        events[name] = manifest["event"].split()
    assert len(events) == 2
    try:
        site.deploy()
        listed = site.done("playbooks/backups.yml")
        for name, (path, event) in events.items():
            assert name in listed
            assert path in site.done("playbooks/backup_verify.yml", "-e", f"backup_name={name}")
            site.done("playbooks/restore.yml", "-e", f"backup_name={name}", "-e", "stop_cluster=cluster1")
            for address in site.nodes:
                assert event in as_needed(f"http://{address}{path}", "-H", ATOM)[1]
    finally:
        site.remove()
