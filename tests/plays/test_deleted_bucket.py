# SPDX-License-Identifier: GPL-3.0-or-later
"""A thief has deleted all objects of a locked bucket. Playbooks backups, restore and clone read it as it was."""

from __future__ import annotations

import shutil
import typing as t
import uuid

import pytest

from tests.doubles import s3_server
from tests.doubles.backup_repository import needs_rclone
from tests.support.default_site import MODERN, DefaultSite, log_in
from tests.support.lab_site import HOSTS, lose_power, wait_for

if t.TYPE_CHECKING:
    from pathlib import Path


def add_event(site: DefaultSite) -> str:
    event = str(uuid.uuid4())
    wait_for(lambda: site.append(site.nodes[0], event) == 201)
    wait_for(lambda: all(event in site.stored(node) for node in site.nodes))
    return event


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
        site = DefaultSite(tmp_path, "127.0.204", **MODERN, **variables)
        try:
            site.deploy()
            old = add_event(site)
            site.done("playbooks/backup.yml")
            new, as_it_was = add_event(site), ("-e", f"repository_as_of={s3_server.pass_second()}")
            s3_server.delete_everything(server, "backups")

            latest = ("-e", "backup_name=latest", "-e", "stop_cluster=cluster1")
            assert "With repository_as_of" in site.refused("playbooks/restore.yml", *latest)
            assert "expected a time" in site.refused("playbooks/restore.yml", *latest, "-e", "repository_as_of=1h")
            assert "The repository can be restored up to" in site.done("playbooks/backups.yml", *as_it_was)
            site.done("playbooks/restore.yml", *latest, *as_it_was)
            assert [(old in site.stored(node), new in site.stored(node)) for node in site.nodes] == [(True, False)] * 3
            assert "<Key>" not in server.ask("GET", "/locked?list-type=2&prefix=backups")[1]

            of_production = site.login
            lose_power(site, *HOSTS)
            for host in HOSTS:
                shutil.rmtree(site.lab / host)
            site.change(eventstore_cluster_name="staging")
            site.deploy()
            site.change(eventstore_clone_of="cluster1")
            clone = ("playbooks/clone.yml", "-e", "backup_name=latest", "-e", "stop_cluster=staging", *as_it_was)
            assert "from the repository" in site.done(*clone, "--check")
            of_staging = site.login
            site.done(*clone, "-e", f"clone_password={of_production.password}")
            for node in site.nodes:
                wait_for(lambda at=node: log_in(at, of_staging) == [200])
                assert log_in(node, of_production, of_staging.with_default_password("ops")) == [401, 401]
                assert '"disabled":true' in site.curl(node, "/users/ops")[1].replace(" ", "")
                assert old in site.stored(node)
            assert [*site.lab.glob("*/data/.restore-*"), *tmp_path.rglob("backup.json")] == []
        finally:
            site.remove()
