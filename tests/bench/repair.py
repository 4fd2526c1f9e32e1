# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts the bytes that a host receives over OpenSSH while one chunk is repaired: ``python tests/bench/repair.py``.

It needs root, for machines, and 8 GiB of memory for their disks.
"""

from __future__ import annotations

import base64
import json
import os
import shutil
import sys
import uuid
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "collections")]

from lab.node.log import FileLog
from lab.node.raft import Entry, Kind
from tests.doubles.hosts.company import ADDRESSES, DOMAIN, SUDO_PASSWORD, Company, in_a_box, on
from tests.support.lab_site import OPEN

MIB = 2**20
CHUNK_BYTES, CHUNKS, EVENT_BYTES = 256 * MIB, 8, MIB // 2
RATIO = 1.1  # Ansible's modules travel too
VERSION = "24.10.14"


def deploy(company: Company) -> None:
    package, checksum = company.package(VERSION, "files")
    variables = {
        "ansible_host": f"{{{{ inventory_hostname }}}}.{DOMAIN}",
        "ansible_user": "deploy",
        "ansible_ssh_common_args": f"-o ProxyJump=deploy@jump.{DOMAIN}",
        "ansible_become": True,
        "ansible_become_password": SUDO_PASSWORD,
        "eventstore_version": VERSION,
        **OPEN,
        "eventstore_archive": str(package),
        "eventstore_archive_checksum": checksum,
        "eventstore_cluster_name": "orders",
        "eventstore_discovery": "seeds",
        "eventstore_tls": "insecure",
        "eventstore_environment": {"LAB_CHUNK_BYTES": str(CHUNK_BYTES)},
    }
    hosts = {name: {"eventstore_int_ip": address} for name, address in ADDRESSES.items()}
    company.write("hosts.yml", json.dumps({"eventstore": {"hosts": hosts, "vars": variables}}))
    company.play("hosts.yml", "site")


def fill(db: Path) -> None:
    """Append events to the log of a stopped node, which is faster than HTTP. They are random, as ssh compresses."""
    data = base64.b85encode(os.urandom(EVENT_BYTES * 4 // 5)).decode()  # far longer than the window of zlib
    log = FileLog(db)
    while log.end <= CHUNKS * CHUNK_BYTES:
        events = [{"eventId": str(uuid.uuid4()), "eventType": "fill", "data": {"a": data}}]
        payload = json.dumps({"stream": "a", "events": events}).encode()
        log.append([Entry(term=log.term_at(log.last_index), kind=Kind.EVENTS, payload=payload)])
    log.chaser.write(log.end)
    log.close()


def fill_all(company: Company) -> None:
    company.play("hosts.yml", "stop", "-e", "stop_cluster=orders")
    first, *others = (Path("/run/lab-hosts", host, "data") for host in ADDRESSES)
    fill(first)
    for path in (*first.glob("chunk-*"), *(first / f"{name}.chk" for name in ("writer", "chaser", "epoch"))):
        for copy in (path, *(Path(shutil.copy(path, db)) for db in others)):
            os.chown(copy, copy.parent.stat().st_uid, copy.parent.stat().st_gid)
    company.play("hosts.yml", "start", "-e", "quorum_timeout=300")


def count_received() -> int:
    rows = (line.split() for line in on("es2", "cat /proc/net/dev").splitlines()[2:])
    return sum(int(row[1]) for row in rows if row[0] != "lo:")


def main() -> int:
    company = Company()
    deploy(company)
    fill_all(company)
    chunk = Path("/run/lab-hosts/es2/data/chunk-000001.000000")
    records = chunk.read_bytes()[128:-128]
    with chunk.open("r+b") as stream:  # in place, as the node has it open
        stream.seek(128 + MIB // 4)
        stream.write(bytes([records[MIB // 4] ^ 1]))
    before = count_received()
    print(company.play("hosts.yml", "repair", "--limit", "es2").text)
    received, size = count_received() - before, chunk.stat().st_size
    is_met = chunk.read_bytes()[128:-128] == records and received <= RATIO * size
    print(f"{received / MIB:.1f} MiB received for a chunk of {size / MIB:.1f} MiB, in a log of {CHUNKS} chunks")
    print(f"Bar: {RATIO:g} times the chunk: {'met' if is_met else 'MISSED'}")
    return 0 if is_met else 1


if __name__ == "__main__":
    os.environ["LAB_HOSTS_DATA"] = "2900m"  # 70 % full
    status = main() if sys.argv[1:] == ["--in-box"] else in_a_box(__file__, "--in-box")
    sys.exit(0 if status == 77 else status)
