# SPDX-License-Identifier: GPL-3.0-or-later
"""A deployment, a roll, a backup and a restore over TLS. CI runs them on the oldest and the newest ansible-core.

``Site.play`` fails on each deprecation and each error of a callback.
"""

from __future__ import annotations

import json
import pathlib
import re
import uuid

from tests.support.lab_site import HOSTS, Site, append, stored, wait_for

NET = "127.0.199"


def test_a_cluster_is_deployed_rolled_backed_up_and_restored(tmp_path: pathlib.Path) -> None:
    site = Site(
        tmp_path,
        NET,
        eventstore_version="26.1.0",
        eventstore_discovery="seeds",
        eventstore_database_options={"EnableAtomPubOverHttp": True},
        eventstore_backup_dir=f"{tmp_path}/backups/{{{{ inventory_hostname }}}}",
    )
    trust = ("--cacert", str(tmp_path / "certificates/ca/ca.crt"))
    kept, undone = str(uuid.uuid4()), str(uuid.uuid4())
    try:
        site.build(site.version)
        site.done("playbooks/certificates.yml", "-e", "new_ca=true")
        site.deploy()
        before = site.pids()
        rolled = site.play("playbooks/rolling_restart.yml", "-e", "rolling_all=cluster1 eventstore_admin_password=")
        assert rolled.returncode == 0, rolled.stdout + rolled.stderr
        assert "which can be stopped now" in rolled.stdout, "without a password, the node's certificate serves"
        assert "were not checked" not in " ".join(rolled.stderr.split())
        assert all(site.pids()[host] != before[host] for host in HOSTS)
        wait_for(lambda: append(site.nodes[0], kept, *trust, scheme="https") == 201)
        (name,) = re.findall(r"backups/node./cluster1/(\S+)", site.done("playbooks/backup.yml"))
        wait_for(lambda: append(site.nodes[0], undone, *trust, scheme="https") == 201)
        site.done("playbooks/restore.yml", "-e", json.dumps({"backup_name": name, "stop_cluster": "cluster1"}))
        for address in site.nodes:
            events = stored(address, *trust, scheme="https")
            assert (kept in events, undone in events) == (True, False)
    finally:
        site.remove()
