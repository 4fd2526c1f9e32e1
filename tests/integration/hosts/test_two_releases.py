# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's code takes over a cluster with continuous backup from the last release, and no event is lost."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import typing as t

import pytest

from tests.integration.hosts.test_hosts import MACHINE, ROOT, Box, probe
from tests.integration.hosts.test_timers import DATA, VARIABLES, VERSION
from tests.support import releases

pytestmark = pytest.mark.skipif(
    (probe.returncode == 77 or not shutil.which("rclone")) and not os.environ.get("LAB_HOSTS_REQUIRED"),
    reason="needs rclone, and hosts with systemd",
)
PREVIOUS, EARLIER_TREE = list(releases.COMMITS)[-1], "/run/earlier"
REPOSITORY, STREAM = "/srv/repository/cluster1", "http://192.168.1.11:2113/streams/orders"
INVENTORY = {
    **VARIABLES,
    "eventstore_database_options": {"EnableAtomPubOverHttp": True},
    "eventstore_environment": {"LAB_CHUNK_BYTES": "65536"},
    "eventstore_backup_schedule": "2099-01-01 02:30",
    "eventstore_backup_repository": "/srv/repository",
    "eventstore_backup_encryption": False,
    "eventstore_continuous_backup": "2s",
}


class Cluster:
    """One host. Its repository is not encrypted, so grep shows what has been uploaded."""

    def __init__(self, box: Box) -> None:
        self.box, self.written = box, list[str]()

    def run(self, command: str) -> str:
        return self.box(f"{MACHINE} exec one timeout 180 sh -ec {shlex.quote(command)}")

    def play(self, tree: object, name: str, options: str = "{}") -> None:
        self.box(
            f"cd /run && ANSIBLE_PIPELINING=1 ANSIBLE_COLLECTIONS_PATH={tree}/collections "
            f"ANSIBLE_CONNECTION_PLUGINS={ROOT}/tests/doubles/hosts/connection_plugins "
            f"ansible-playbook -i hosts.json eventstore.cluster.{name} -e '{options}'"
        )

    def write(self) -> None:
        """Write an event, and wait until a segment has it."""
        number = len(self.written)
        event = {"eventId": f"00000000-0000-4000-8000-{number:012}", "eventType": f"order-{number}", "data": {}}
        self.box(f"curl -sf -H Content-Type:application/vnd.eventstore.events+json -d '{json.dumps([event])}' {STREAM}")
        self.written.append(f"order-{number}")
        self.run(f"until grep -rqs --exclude='*.part' order-{number} {REPOSITORY}/segments; do sleep 0.2; done")

    def restart_uploads(self) -> None:
        self.run("systemctl restart es-cluster1-job-continuous.service")

    def age_epoch(self) -> None:
        """Fill the first directory of segments, as three hours of uploads would."""
        self.run(f'set -- {REPOSITORY}/segments/*/*/*; tee $(seq -f "${{1%.*}}.%g" 1000) <"$1" >/dev/null')
        self.restart_uploads()


def list_events(text: str) -> list[str]:
    return sorted(set(re.findall(r"order-\d", text)))


@pytest.fixture
def cluster() -> t.Iterator[Cluster]:
    releases.read_files(PREVIOUS, "galaxy.yml")  # skips the test in a shallow clone
    box = Box()
    try:
        parts = " ".join(releases.list_parts(PREVIOUS))
        archive = f"git -C {ROOT} archive {releases.COMMITS[PREVIOUS]} collections {parts}"
        box(f"mkdir {EARLIER_TREE} && {archive} | tar -x -C {EARLIER_TREE}")
        box(f"{MACHINE} create one=192.168.1.11")
        box(f"python3 {ROOT}/lab/build --version={VERSION} --output=/run/lab-hosts/archive --python=/usr/bin/python3")
        box(f"{MACHINE} exec one sh -c 'cd /usr/local/bin; cat >rclone; chmod 755 rclone' <{shutil.which('rclone')}")
        box(f"echo {shlex.quote(json.dumps({'eventstore': {'hosts': {'one': INVENTORY}}}))} >/run/hosts.json")
        yield Cluster(box)
    finally:
        box.end()


def test_the_uploads_of_the_last_release_are_continued_and_restored(cluster: Cluster) -> None:
    cluster.play(EARLIER_TREE, "site")
    cluster.write()
    cluster.run(f"until [ -e {DATA}/last-backup ] && ls {REPOSITORY}/backups/*; do sleep 0.2; done")
    cluster.age_epoch()
    cluster.write()
    assert len(cluster.run(f"ls {REPOSITORY}/segments/*").split()) == 2

    cluster.play(ROOT, "backup_export", "backup_name=latest export_path=/srv/export")
    assert list_events(cluster.run("grep -aoh 'order-[0-9]' /srv/export/chunk-*")) == cluster.written
    cluster.play(ROOT, "site")
    cluster.restart_uploads()  # so that today's code surely uploads the next event
    cluster.write()

    cluster.run(f"systemctl stop es-cluster1-database; rm -r {DATA}/*")
    cluster.play(ROOT, "restore", "backup_name=latest stop_cluster=cluster1")
    assert list_events(cluster.box(f"curl -sf -H Accept:application/json {STREAM}?embed=body")) == cluster.written
