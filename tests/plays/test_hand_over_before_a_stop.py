# SPDX-License-Identifier: GPL-3.0-or-later
"""What clients feel when a leader is stopped that ends slowly, because clients are connected to it, as real ones do."""

from __future__ import annotations

import typing as t

import pytest

from tests.doubles import certificates
from tests.support.lab_site import HOSTS, Site
from tests.support.watcher import Writer, trusting

pytestmark = pytest.mark.slow  # the hand-over alone: unit/module_utils/service/stopping/test_handover.py
NET = "127.0.74"
NODES = [f"{NET}.{last}:2113" for last in (11, 12, 13)]
STOPPING_S = 8
ROLL = ("playbooks/rolling_restart.yml", "-e", "rolling_all=cluster1")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Site]:
    folder = tmp_path_factory.mktemp("clients")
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
        eventstore_version="26.1.0",
        eventstore_discovery="seeds",
        eventstore_database_options={"EnableAtomPubOverHttp": True},
        eventstore_environment={"LAB_STOPPING_WITH_CLIENTS_S": str(STOPPING_S)},
        eventstore_turn={"canary": True},
    )
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def roll(site: Site, *arguments: str) -> tuple[str, float]:
    """What a roll of all machines prints, and the longest time in which a client could not write."""
    with Writer(NODES, trusting(site.folder / "certificates/ca")) as writer:
        done = site.play(*ROLL, *arguments)
    said = " ".join((done.stdout + done.stderr).split())
    assert done.returncode == 0, said
    assert writer.acknowledged
    assert not any(map(writer.lost, NODES))
    return said, writer.longest_gap_s


def test_another_node_leads_before_the_leader_is_stopped(site: Site) -> None:
    said, gap_s = roll(site, "-e", "eventstore_admin_password=changeit")
    assert gap_s < STOPPING_S / 2, said
    assert "is stopped without a switchover" not in said
    assert "the longest write outage was" in said
    assert "which can be stopped now" in said


def test_without_a_password_the_node_uses_its_certificate(site: Site) -> None:
    site.change(eventstore_turn={}, eventstore_admin_password="")  # the canary needs the password
    said, gap_s = roll(site)
    assert gap_s < STOPPING_S / 2, said
    assert "is stopped without a switchover" not in said
    assert "whether clients could write was not measured" in said
