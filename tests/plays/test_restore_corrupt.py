# SPDX-License-Identifier: GPL-3.0-or-later
"""Restores that meet a corrupt chunk, in a node or in a backup."""

from __future__ import annotations

import json
import shutil
import uuid
import zlib
from datetime import datetime, timezone

import pytest

from tests.plays import test_repair
from tests.plays.test_repair import FIRST, change_event, require_intact, write_event
from tests.plays.test_restore import RESTORE, back_up
from tests.support.default_site import DefaultSite
from tests.support.lab_site import HOSTS

pytestmark = pytest.mark.slow  # unit/module_utils/recovery/restore
site = test_repair.site
CONFIRMED = ("-e", "stop_cluster=cluster1")


def test_a_corrupt_chunk_comes_from_another_copy_and_a_corrupt_index_is_left_out(site: DefaultSite) -> None:
    kept, arguments, dropped = write_event(site), back_up(site), write_event(site)
    (manifest,) = site.folder.glob("backups/*/cluster1/*/backup.json")
    backup, host, content = manifest.parent, manifest.parents[2].name, json.loads(manifest.read_text())
    table = f"index/{uuid.uuid4()}"
    (backup / table).write_bytes(b"x" * 999)
    content["files"][table] = [999, 999, zlib.crc32(b"x" * 999)]
    manifest.write_text(json.dumps(content))
    shutil.copytree(backup, site.folder / "backups" / max(set(HOSTS) - {host}) / "cluster1" / backup.name)
    change_event(backup / "db")
    change_event(site.lab / host / "data")
    said = site.done(RESTORE, *arguments, *CONFIRMED)
    assert f"{host}/database: corrupt or missing: {backup}/db/{FIRST}" in said
    assert not list(site.lab.glob(f"node*/data/{table}"))
    require_intact(site, kept)
    assert dropped not in site.stored(site.nodes[0])


def test_going_back_replaces_only_the_chunk_that_is_known_to_be_corrupt(site: DefaultSite) -> None:
    kept, time, dropped = write_event(site), datetime.now(timezone.utc), write_event(site)
    change_event(site.lab / "node2/data")
    site.refused("playbooks/verify_data.yml")
    second = site.lab / "node2/data/chunk-000001.000000"
    inode = second.stat().st_ino
    fetch = f"eventstore_backup_fetch={site.folder}/fetched"
    site.done(RESTORE, "-e", f"restore_until={time.isoformat()}", "-e", fetch, *CONFIRMED)
    assert second.stat().st_ino == inode
    require_intact(site, kept)
    assert dropped not in site.stored(site.nodes[1])


def test_a_refusal_on_one_host_leaves_no_staged_files_on_any(site: DefaultSite) -> None:
    arguments, later = back_up(site), write_event(site)
    (manifest,) = site.folder.glob(f"backups/*/cluster1/{arguments[3].partition('backup_name=')[2]}/backup.json")
    change_event(manifest.parent / "db")
    change_event(site.lab / "node2/data")
    assert "no intact copy was found" in site.refused(RESTORE, *arguments, *CONFIRMED)
    assert not [*site.lab.rglob(".restore-*"), *site.folder.rglob(".unfinished-*")]
    assert later in site.stored(site.nodes[0])
