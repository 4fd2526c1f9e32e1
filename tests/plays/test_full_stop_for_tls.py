# SPDX-License-Identifier: GPL-3.0-or-later
"""TLS is switched on by a full stop that fails at its first machine. Then both ways out that it names work."""

from __future__ import annotations

import json
import typing as t
import uuid

import pytest

from tests.doubles import certificates
from tests.support.lab_site import HOSTS, Site, append, curl, has_full_cluster, stored, wait_for

pytestmark = pytest.mark.slow  # a node that is started alone over TLS: service/test_joining_node.py
NET = "127.0.73"
NODES = [f"{NET}.{last}:2113" for last in (11, 12, 13)]
VERSION = "24.10.4"
TO_TLS = (
    *("playbooks/full_stop_upgrade.yml", "-e", "stop_cluster=cluster1"),
    *("-e", f"upgrade_accept={VERSION}", "-e", "eventstore_tls=certificates"),
)


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Site]:
    folder = tmp_path_factory.mktemp("tls")
    given = {"ca/ca.crt": certificates.authority().certificate_pem}
    for number, host in enumerate(HOSTS):
        own = certificates.leaf(f"{NET}.1{number + 1}", key=certificates.rsa_key(number))
        given |= {f"{host}/node.crt": own.certificate_pem, f"{host}/node.key": own.key_pem()}
    for name, content in given.items():
        path = folder / "certificates" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    made = Site(
        folder,
        NET,
        eventstore_version=VERSION,
        eventstore_tls="insecure",
        eventstore_discovery="seeds",
        eventstore_database_options={"EnableAtomPubOverHttp": True},
    )
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def fail_at_node1(site: Site) -> str:
    (site.lab / "node1/data/lab-refuses").write_text(VERSION)
    done = site.play(*TO_TLS)
    assert done.returncode != 0
    assert not site.node_processes()
    (site.lab / "node1/data/lab-refuses").unlink()
    return " ".join(done.stdout.split())


def test_the_way_back_and_the_way_on(site: Site) -> None:
    event = str(uuid.uuid4())
    wait_for(lambda: append(NODES[0], event) == 201)
    said = fail_at_node1(site)
    assert "Next: fix the cause, and run the same command again" in said, said
    assert "set eventstore_tls to insecure again, and run `ansible-playbook eventstore.cluster.site" in said

    release = f"release_hold={','.join(HOSTS)}"
    assert release in said
    site.done("site.yml", "-e", release)
    wait_for(lambda: has_full_cluster(NET))
    assert event in stored(NODES[0])

    fail_at_node1(site)
    site.done(*TO_TLS)
    trusted = ("--cacert", str(site.folder / "certificates/ca/ca.crt"), "-u", "admin:changeit")
    states = [json.loads(curl(f"https://{node}/info", *trusted[:2])[1])["state"] for node in NODES]
    assert sorted(states) == ["follower", "follower", "leader"]
    assert event in curl(f"https://{NODES[0]}/streams/test?from=0&count=1000", *trusted)[1]
