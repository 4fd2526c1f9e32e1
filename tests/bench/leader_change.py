# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures what a backup of a scavenged log uploads after a change of leader: ``python tests/bench/leader_change.py``.

Three stand-in nodes, and an encrypted repository in a directory. The node of the first backup becomes the leader. The
last line is a control, which backs up another node. Needs rclone. Exits with 1 if the target is missed.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import typing as t
import uuid
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:1] = [str(ROOT), str(ROOT / "collections")]

from tests.doubles.corruption import read_position
from tests.support.lab_site import HOSTS, Site, as_needed, wait_for

RATIO, CHUNK_BYTES, EVENT_BYTES, EVENTS = 1.1, 65536, 4000, 400


def append(site: Site, stream: str, data: object) -> None:
    body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "placed", "data": data}])
    options = ("-d", body, "-H", "Content-Type: application/vnd.eventstore.events+json", "-H", "Expect:")
    wait_for(lambda: as_needed(f"http://{site.nodes[0]}/streams/{stream}", *options)[0] == 201)


def write(site: Site) -> int:
    """Append events to two streams, and return by how much the log has grown."""
    checkpoint = site.lab / HOSTS[0] / "data/writer.chk"
    before = read_position(checkpoint)
    for number in range(EVENTS):
        append(site, "kept" if number % 8 else "deleted", {"text": os.urandom(EVENT_BYTES // 2).hex()})
    return read_position(checkpoint) - before


def run_timers(site: Site) -> None:
    """Start the backup job of each host at the same time, as the timers do."""
    endpoints = [
        {"name": f"{host}/database", "host": host, "address": address, "kind": "database"}
        for host, address in zip(HOSTS, site.nodes)
    ]
    environment = {**os.environ, "PYTHONPATH": f"{ROOT / 'collections'}:{ROOT}"}
    jobs = []
    for host in HOSTS:
        settings = {
            "cluster": {"name": "cluster1", "endpoints": endpoints, "cluster_size": len(HOSTS), "tls": None},
            "nodes": [{"name": f"{host}/database", "data": str(site.lab / host / "data"), "index": None}],
            "repository": str(next((site.lab / host).rglob("repository.json"))),
            "path": str(site.folder / "backups"),
            "local": False,
            "user": "admin",
            "password": None,
        }
        config = site.folder / f"{host}.json"
        config.write_text(json.dumps(settings))
        command = [sys.executable, "-m", "es_manager", "job", "backup", "--config", str(config)]
        jobs.append(subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL))
    assert [job.wait() for job in jobs] == [0] * len(HOSTS)


def measure(site: Site, title: str, back_up: t.Callable[[], object]) -> float:
    """Write events, make a backup, and return the ratio of the uploaded bytes to the new ones."""
    repository = site.folder / "repository"
    before, new = set(repository.rglob("*.bin")), write(site)
    back_up()
    sent = sum(path.stat().st_size for path in set(repository.rglob("*.bin")) - before)
    print(f"{title}: {sent} bytes uploaded for {new} new ones, {sent / new:.2f} times (target: {RATIO})", flush=True)
    return sent / new


def main(folder: Path) -> int:
    variables: dict[str, t.Any] = {
        "eventstore_backup_repository": str(folder / "repository"),
        "eventstore_backup_passphrase": "correct horse battery staple",
        "eventstore_tls": "insecure",
        "eventstore_database_options": {"EnableAtomPubOverHttp": True},
        "eventstore_environment": {"LAB_CHUNK_BYTES": str(CHUNK_BYTES)},
    }
    (folder / "repository").mkdir()
    site = Site(folder, "127.0.222", family="24.10", **variables)
    try:
        site.deploy()
        write(site)
        append(site, "deleted/metadata", {"$tb": EVENTS // 8})
        site.done("playbooks/scavenge.yml")
        assert len({path.read_bytes() for path in site.lab.glob("*/data/chunk-000001.000001")}) == len(HOSTS)
        site.done("playbooks/backup.yml")
        (source,) = (host for host in HOSTS if (site.lab / host / "data/last-backup").exists())
        site.done("playbooks/move_leader.yml", "-e", f"move_leader_to={source}")
        ratios = [
            measure(site, "playbook", lambda: site.done("playbooks/backup.yml")),
            measure(site, "timers", lambda: run_timers(site)),
        ]
        measure(site, "another node", lambda: site.done("playbooks/backup.yml", "--limit", f"!{source}"))
    finally:
        site.remove()
    return int(max(ratios) > RATIO)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name:
        sys.exit(main(Path(name)))
