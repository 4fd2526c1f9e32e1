# SPDX-License-Identifier: GPL-3.0-or-later
"""A log that release 2.7.0 has downloaded among the local backups counts only if it is named.

The stored log is that of a rehearsal, with the events a, t and u. Production has a, c and d.
"""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import catalog, lookup
from tests.doubles import shared_repository
from tests.unit.module_utils.recovery.restore import test_readme
from tests.unit.module_utils.recovery.restore.test_readme import HOSTS, Cluster, spell

ARCHIVE = Path(__file__).with_name("stored") / "2.7.0/downloaded-log/files.tar.xz"
NAME = "20261218T120900Z-log-3123-6ef7129d-after-20261218T120201Z-es1-database"
TIME = "2026-12-18T12:08:00Z"

bucket, cluster = shared_repository.bucket, test_readme.cluster


@pytest.fixture(autouse=True)
def _unpacked(cluster: Cluster) -> None:
    subprocess.run(["/bin/tar", "-xf", ARCHIVE, "-C", cluster.folder / "es1"], check=True)
    for host in HOSTS:
        shutil.copytree(cluster.folder / "es1/production", cluster.db[host], dirs_exist_ok=True)


def test_it_is_listed_but_is_not_the_latest_backup(cluster: Cluster) -> None:
    listed = catalog.describe(cluster.open_store("es1"))
    assert [backup["name"] for backup in listed] == [NAME]
    assert lookup.find_latest(lookup.Places({"es1": listed}), "20270101T000000Z") == ""


@pytest.mark.parametrize(
    ("asked", "events"),
    [({"until": TIME}, "a c"), ({"backup": NAME}, "a t u"), ({"backup": NAME, "until": TIME}, "a t")],
)
def test_it_is_restored_only_by_its_name(cluster: Cluster, asked: dict[str, str], events: str) -> None:
    cluster.restore(**asked)
    assert spell(cluster.read_streams("es2")) == events


def test_its_interrupted_restore_is_finished(cluster: Cluster) -> None:
    note = cluster.folder / "es1/node.yaml.restore"
    history = note.read_text().strip()
    cluster.restore(backup=NAME, until=TIME)
    assert [spell(cluster.read_streams(host)) for host in HOSTS] == ["a t"] * len(HOSTS)
    assert history in (cluster.db["es2"] / "log-history").read_text()
