# SPDX-License-Identifier: GPL-3.0-or-later
"""A deployment, a roll, a backup and a restore with the defaults.

CI runs them on the oldest and the newest ansible-core. ``Site.play`` fails on each deprecation and each error of a
callback.
"""

from __future__ import annotations

import json
import pathlib
import re
import uuid

from tests.support.default_site import MODERN, DefaultSite
from tests.support.lab_site import HOSTS, wait_for

NET = "127.0.199"


def test_a_cluster_is_deployed_rolled_backed_up_and_restored(tmp_path: pathlib.Path) -> None:
    site = DefaultSite(
        tmp_path,
        NET,
        **{**MODERN, "eventstore_version": "26.1.0"},
        eventstore_backup_dir=f"{tmp_path}/backups/{{{{ inventory_hostname }}}}",
    )
    kept, undone = str(uuid.uuid4()), str(uuid.uuid4())
    try:
        site.deploy()
        before = site.pids()
        rolled = site.play("playbooks/rolling_restart.yml", "-e", "rolling_all=cluster1")
        assert rolled.returncode == 0, rolled.stdout + rolled.stderr
        assert "which can be stopped now" in rolled.stdout
        assert "were not checked" not in " ".join(rolled.stderr.split())
        assert all(site.pids()[host] != before[host] for host in HOSTS)
        wait_for(lambda: site.append(site.nodes[0], kept) == 201)
        (name,) = re.findall(r"backups/node./cluster1/(\S+)", site.done("playbooks/backup.yml"))
        wait_for(lambda: site.append(site.nodes[0], undone) == 201)
        site.done("playbooks/restore.yml", "-e", json.dumps({"backup_name": name, "stop_cluster": "cluster1"}))
        for address in site.nodes:
            events = site.stored(address)
            assert (kept in events, undone in events) == (True, False)
    finally:
        site.remove()
