# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks that discard events, on scavenged chunks. The files are read here without the collection's code."""

from __future__ import annotations

import hashlib
import json
import re
import shutil
import struct
import typing as t
import uuid
from datetime import datetime, timezone
from pathlib import Path

import pytest

from tests.doubles import corruption, host_python
from tests.support.lab_site import HOSTS, Site, as_needed, curl, has_full_cluster, lose_power, wait_for

RESTORE, REPAIR, CONFIRMED = "playbooks/restore.yml", "playbooks/repair.yml", ("-e", "stop_cluster=cluster1")
# A Python for which the disk of DATA has 512 MiB free, plus whatever is deleted from the chunks there.
FULL_DISK = """
import os, pathlib
def statvfs(path, measure=os.statvfs):
    found = list(measure(path))
    if os.path.realpath(path).startswith({data!r}):
        chunks = {{chunk.stat().st_ino: chunk.stat().st_size for chunk in pathlib.Path({data!r}).rglob("chunk-*")}}
        found[3] = found[4] = (2**29 + max(0, {used} - sum(chunks.values()))) // found[1]
    return os.statvfs_result(found)
os.statvfs = statvfs
"""

pytestmark = pytest.mark.parametrize("cluster", ["modern"], indirect=True)


class Orders:
    """A new stream. ``erased``: its events that a scavenge has removed on all nodes. ``kept``: the others."""

    def __init__(self, site: Site) -> None:
        self.site, self.stream = site, f"order-{uuid.uuid4()}"
        self.data = {host: site.lab / host / "data" for host in HOSTS}
        self.erased, self.kept = [self.write(), self.write()], [self.write(), self.write()]
        self._post(f"{self.stream}/metadata", {"$tb": len(self.erased)})
        for host, address in zip(HOSTS, site.nodes):
            self._scavenge(host, address)
        self.kept.append(self.write())

    def write(self, padding: int = 0) -> str:
        event = self._post(self.stream, {"padding": "x" * padding})
        wait_for(lambda: all(event in self._fetch(address) for address in self.site.nodes))
        return event

    def _post(self, path: str, data: object) -> str:
        event = str(uuid.uuid4())
        body = json.dumps([{"eventId": event, "eventType": "placed", "data": data}])
        options = ("-d", body, "-H", "Content-Type: application/vnd.eventstore.events+json", "-H", "Expect:")
        wait_for(lambda: as_needed(f"http://{self.site.nodes[0]}/streams/{path}", *options)[0] == 201)
        return event

    def _scavenge(self, host: str, address: str) -> None:
        """A node that has not reached an earlier scavenge point goes only that far, and needs a second run."""
        for _run in range(2):
            assert as_needed(f"http://{address}/admin/scavenge", "-d", "")[0] == 200
            wait_for(lambda: not re.search(r"\w{8}-\w{4}", curl(f"http://{address}/admin/scavenge/current")[1]))
            if self.erased[0] not in self.read_files(host):
                break
        assert self.read_files(host) == self.kept

    def _fetch(self, address: str) -> list[str]:
        url = f"http://{address}/streams/{self.stream}/0/forward/100?embed=body"
        status, body = as_needed(url, "-H", "Accept: application/json")
        return [entry["eventId"] for entry in reversed(json.loads(body)["entries"])] if status == 200 else []

    def find_scavenged(self, host: str) -> Path:
        wanted = uuid.UUID(self.kept[0]).bytes_le
        (chunk,) = (path for path in self.data[host].glob("chunk-*") if wanted in path.read_bytes())
        assert chunk.suffix != ".000000"
        return chunk

    def read_files(self, host: str) -> list[str]:
        """Return the IDs of the stream's events in the chunks of a node, whose checksums must be right."""
        name = bytes([len(self.stream)]) + self.stream.encode()
        prepares = (record[36:] for record in read_records(self.data[host]) if record[4] == 0)
        return [str(uuid.UUID(bytes_le=rest[len(name) :][:16])) for rest in prepares if rest.startswith(name)]

    def expect(self, *events: str) -> None:
        """Check that each node has exactly these events and serves them, and that the cluster accepts another."""
        wait_for(lambda: has_full_cluster(self.site.net))
        expected = [*events, self.write()]
        assert [self._fetch(address) for address in self.site.nodes] == [expected] * 3
        assert [self.read_files(host) for host in HOSTS] == [expected] * 3


def read_records(db: Path) -> t.Iterator[bytes]:
    end = corruption.read_position(db / "writer.chk")
    for number, path in enumerate(sorted(db.glob("chunk-*"))):
        content = path.read_bytes()
        size, first = struct.unpack_from("<2xii", content)
        assert first == number
        offset, used = 0, end - number * size
        if used >= size:
            assert hashlib.md5(content[:-16], usedforsecurity=False).digest() == content[-16:], path
            (used,) = struct.unpack_from("<i", content, len(content) - 127)
        while offset < used:
            length = struct.unpack_from("<i", content, 128 + offset)[0] + 8
            yield content[128 + offset : 128 + offset + length]
            offset += length


def list_old_data(site: Site) -> set[Path]:
    return set(site.lab.glob("node*/data/**/before-restore-*"))


@pytest.fixture
def orders(cluster: Site) -> t.Iterator[Orders]:
    cluster.need_stand_in("the test reads whole chunks, and sets what a disk has free")
    if not json.loads(curl(f"http://{cluster.nodes[0]}/info")[1])["features"]["atomPub"]:  # after a slow test
        cluster.change(eventstore_database_options={"EnableAtomPubOverHttp": True})
        cluster.deploy()
        cluster.done("playbooks/rolling_restart.yml")
    earlier = list_old_data(cluster)
    yield Orders(cluster)
    for directory in list_old_data(cluster) - earlier:  # other tests count them
        shutil.rmtree(directory)
    # The new history is no reason for another deployment.
    cluster.deployed |= {path: content for path, content in cluster.files().items() if path.endswith(".history")}


@pytest.fixture
def where(tmp_path: Path) -> tuple[str, str]:
    places = {"eventstore_backup_dir": f"{tmp_path}/{{{{ inventory_hostname }}}}"}
    return "-e", json.dumps({**places, "eventstore_backup_fetch": f"{tmp_path}/fetched"})


def test_a_restore_to_a_time_is_undone_by_the_command_that_it_prints(orders: Orders, where: tuple[str, str]) -> None:
    site, time = orders.site, datetime.now(timezone.utc).isoformat()
    dropped = [orders.write()]
    with site.start(RESTORE, *where, "-e", f"restore_until={time}", *CONFIRMED) as run:
        wait_for(lambda: run.poll() is not None or list(site.lab.glob("node*/data/.restore-*")))
        dropped.append(orders.write())  # while the files are staged
        said = run.communicate()[0]
    assert run.returncode == 0, said
    assert said.count("TASK [Stop the services]") == 1
    orders.expect(*orders.kept)
    (undo,) = re.findall(r"To undo this restore.*`ansible-playbook eventstore\.cluster\.restore (.*)`", said)
    assert "To undo this restore" in site.done(RESTORE, *where, *undo.split())
    orders.expect(*orders.kept, *dropped)


def test_a_backup_replaces_a_corrupt_scavenged_chunk_on_a_full_disk(
    orders: Orders, where: tuple[str, str], tmp_path: Path
) -> None:
    site, full = orders.site, orders.data["node1"]
    (name,) = set(re.findall(r"\d{8}T\d{6}Z-node.-database", site.done("playbooks/backup.yml", *where)))
    orders.write(padding=60_000)
    corruption.flip(orders.find_scavenged("node1"), 200)
    earlier = list_old_data(site)
    used = sum({chunk.stat().st_ino: chunk.stat().st_size for chunk in full.rglob("chunk-*")}.values())
    python = host_python.install(tmp_path / "python", FULL_DISK.format(data=str(full), used=used))
    asked = (*where, "-e", f"ansible_python_interpreter={python}", "-e", f"backup_name={name}", *CONFIRMED)
    said = site.done(RESTORE, *asked, "-e", "restore_discard=cluster1")
    assert "The old data on node1 are DELETED" in said
    assert "The old log of node1 is deleted" in said
    assert {path.relative_to(site.lab).parts[0] for path in list_old_data(site) - earlier} == {"node2", "node3"}
    orders.expect(*orders.kept)


def test_a_repair_replaces_a_scavenged_chunk_and_brings_no_erased_event_back(orders: Orders) -> None:
    chunk = orders.find_scavenged("node2")
    corruption.flip(chunk, chunk.read_bytes().index(uuid.UUID(orders.kept[0]).bytes_le))
    orders.site.done(REPAIR, "--limit", "node2")
    orders.expect(*orders.kept)


def test_a_repair_discards_an_event_that_no_node_can_read_only_on_request(orders: Orders) -> None:
    site = orders.site
    orders.write()
    lose_power(site, *HOSTS)
    for db in orders.data.values():
        corruption.tear(db)
    torn = [corruption.find_active(db).read_bytes() for db in orders.data.values()]
    assert "-e repair_discard=cluster1" in site.refused(REPAIR, "--limit", "node1")
    assert [corruption.find_active(db).read_bytes() for db in orders.data.values()] == torn
    site.done(REPAIR, "-e", "repair_discard=cluster1")
    orders.expect(*orders.kept)
