# SPDX-License-Identifier: GPL-3.0-or-later
"""A thief has deleted all objects of a locked bucket. Playbooks backups, restore and clone read it as it was."""

from __future__ import annotations

import shutil
import typing as t

import pytest

from tests.doubles import s3_server
from tests.doubles.backup_repository import needs_rclone
from tests.plays.test_restore import added
from tests.support.lab_site import HOSTS, Site, curl, lose_power, stored, wait_for

if t.TYPE_CHECKING:
    from pathlib import Path

NEW = "of-staging"


@needs_rclone
@s3_server.needs_seaweedfs
@pytest.mark.slow  # test_repository_on_s3.py reads such a bucket, and test_restore_from_repository.py has the steps
def test_the_bucket_as_it_was_is_restored_and_cloned(tmp_path: Path) -> None:
    (tmp_path / "s3").mkdir()
    with s3_server.serve(tmp_path / "s3") as server:
        server.make_bucket("locked", is_locked=True)
        variables: dict[str, t.Any] = {
            "eventstore_backup_repository": "store:locked/backups",
            "eventstore_backup_remotes": {"store": server.remote},
            "eventstore_backup_passphrase": "a long one",
            "eventstore_backup_dir": None,
        }
        site = Site(tmp_path, "127.0.204", **variables)
        try:
            site.deploy()
            old = added(site)
            site.done("playbooks/backup.yml")
            new, as_it_was = added(site), ("-e", f"repository_as_of={s3_server.pass_second()}")
            s3_server.delete_everything(server, "backups")

            latest = ("-e", "backup_name=latest", "-e", "stop_cluster=cluster1")
            assert "With repository_as_of" in site.refused("playbooks/restore.yml", *latest)
            assert "expected a time" in site.refused("playbooks/restore.yml", *latest, "-e", "repository_as_of=1h")
            assert "The repository can be restored up to" in site.done("playbooks/backups.yml", *as_it_was)
            site.done("playbooks/restore.yml", *latest, *as_it_was)
            assert [(old in stored(node), new in stored(node)) for node in site.nodes] == [(True, False)] * 3
            assert "<Key>" not in server.ask("GET", "/locked?list-type=2&prefix=backups")[1]

            lose_power(site, *HOSTS)
            for host in HOSTS:
                shutil.rmtree(site.lab / host)
            site.change(eventstore_cluster_name="staging")
            site.deploy()
            site.change(eventstore_clone_of="cluster1", eventstore_admin_password=NEW)
            clone = ("playbooks/clone.yml", "-e", "backup_name=latest", "-e", "stop_cluster=staging", *as_it_was)
            assert "from the repository" in site.done(*clone, "--check")
            assert "user ops: disabled" in site.done(*clone, "-e", "clone_password=changeit")
            for node in site.nodes:
                wait_for(lambda at=node: curl(f"http://{at}/users/$current", "-u", f"admin:{NEW}")[0] == 200)
                assert curl(f"http://{node}/users/$current", "-u", "admin:changeit")[0] == 401
                assert old in stored(node)
            assert [*site.lab.glob("*/data/.restore-*"), *tmp_path.rglob("backup.json")] == []
        finally:
            site.remove()
