# SPDX-License-Identifier: GPL-3.0-or-later
"""Every host is lost with all its files and generated secrets. The inventory and the repository bring the events back.

Up to 5.x, this needs a password in the inventory. test_nodes_await_their_data.py rebuilds such a cluster.
"""

from __future__ import annotations

import shutil
import typing as t
import uuid

from tests.doubles.backup_repository import needs_rclone
from tests.support.default_site import MODERN, DefaultSite, log_in
from tests.support.lab_site import HOSTS, changed, lose_power

if t.TYPE_CHECKING:
    from pathlib import Path


@needs_rclone
def test_site_and_restore_bring_back_the_events_from_the_repository(tmp_path: Path) -> None:
    variables = {"eventstore_backup_repository": f"{tmp_path}/repository", "eventstore_backup_passphrase": "a long one"}
    site = DefaultSite(tmp_path, "127.0.200", **MODERN, **variables)
    events = [str(uuid.uuid4()) for _ in range(3)]
    try:
        site.deploy()
        of_old_hosts, old_ca = site.login, (tmp_path / "ca.crt").read_text()
        assert [site.append(site.master(), event) for event in events] == [201] * 3
        site.done("playbooks/backup.yml")
        lose_power(site, *HOSTS)
        for host in HOSTS:
            shutil.rmtree(site.lab / host)

        assert "restore -e backup_name=latest -e stop_cluster=cluster1" in site.deploy().stdout
        assert set(changed(site.deploy().stdout).values()) == {0}
        assert "the cluster has backups" in site.refused("playbooks/start.yml")
        assert not site.node_processes()
        assert "The repository can be restored up to" in site.done("playbooks/backups.yml")
        site.done("playbooks/restore.yml", "-e", "backup_name=latest", "-e", "stop_cluster=cluster1")

        # admin keeps the password that applications may know, so the playbooks get a user of their own.
        assert site.login.user == "ansible"
        assert (tmp_path / "ca.crt").read_text() != old_ca
        for address in site.nodes:
            found = site.stored(address)
            assert [event for event in events if event in found] == events
            assert log_in(address, site.login, of_old_hosts, site.login.with_default_password()) == [200, 200, 401]
    finally:
        site.remove()
