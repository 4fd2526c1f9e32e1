# SPDX-License-Identifier: GPL-3.0-or-later
"""Every host is lost with all its files. The inventory and the backup repository bring the events back."""

from __future__ import annotations

import shutil
import typing as t
import uuid

from tests.doubles.backup_repository import needs_rclone
from tests.support.lab_site import HOSTS, Site, append, changed, lose_power, stored

if t.TYPE_CHECKING:
    from pathlib import Path


@needs_rclone
def test_site_and_restore_bring_back_the_events_from_the_repository(tmp_path: Path) -> None:
    variables = {"eventstore_backup_repository": f"{tmp_path}/repository", "eventstore_backup_passphrase": "a long one"}
    site = Site(tmp_path, "127.0.200", **t.cast("dict[str, t.Any]", variables))
    events = [str(uuid.uuid4()) for _ in range(3)]
    try:
        site.deploy()
        assert [append(site.master(), event) for event in events] == [201] * 3
        site.done("playbooks/backup.yml")
        lose_power(site, *HOSTS)
        for host in HOSTS:
            shutil.rmtree(site.lab / host)

        assert "restore -e backup_name=latest -e stop_cluster=cluster1" in site.deploy().stdout
        assert set(changed(site.deploy().stdout).values()) == {0}
        assert "the cluster has backups" in site.refused("playbooks/start.yml")
        assert not site.node_processes()
        assert "The repository can be restored up to" in site.done("playbooks/backups.yml")
        said = site.done("playbooks/restore.yml", "-e", "backup_name=latest", "-e", "stop_cluster=cluster1")
        assert "from the repository" in said
        for address in site.nodes:
            found = stored(address)
            assert [event for event in events if event in found] == events
    finally:
        site.remove()
