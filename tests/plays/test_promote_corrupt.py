# SPDX-License-Identifier: GPL-3.0-or-later
"""A failover with corrupt replicas loses no event, and no node has to copy the whole log."""

from __future__ import annotations

import typing as t
import uuid
from pathlib import Path

import pytest

from tests.doubles import corruption
from tests.support.default_site import MODERN, DefaultSite
from tests.support.lab_site import HOSTS, changed, lose_power, wait_for

NET, SECOND = "127.0.245", ("node4", "node5", "node6")
FAILOVER = ("playbooks/promote.yml", "-e", f"lost={','.join(HOSTS)} stop_cluster=cluster1")


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[DefaultSite]:
    made = DefaultSite(
        tmp_path,
        NET,
        **MODERN,
        eventstore_environment={"LAB_CHUNK_BYTES": "4096"},
    )
    for host in SECOND:
        made.set_host(host, eventstore_role="read_only")
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def write(site: DefaultSite, *replicas: str) -> str:
    event = str(uuid.uuid4())
    wait_for(lambda: site.append(f"{NET}.11:2113", event, "--location-trusted") == 201, 60)
    wait_for(lambda: all(event in site.stored(f"{NET}.1{host[-1]}:2113") for host in replicas), 60)
    return event


@pytest.mark.slow
def test_the_best_log_is_repaired_before_the_failover_and_another_one_after_it(site: DefaultSite) -> None:
    data = {host: next((site.lab / host).rglob("writer.chk")).parent for host in SECOND}
    while len(list(data["node4"].glob("chunk-*"))) < 3:
        write(site)
    write(site, *SECOND)
    lose_power(site, "node5", "node6")
    last = write(site, "node4")
    lose_power(site, *HOSTS, "node4")
    chunk = data["node4"] / "chunk-000000.000000"
    chunk.write_bytes(chunk.read_bytes()[:1000])
    corruption.tear(data["node6"])
    for host in (*HOSTS, *SECOND):
        site.set_host(host, eventstore_role="voting" if host in SECOND else "read_only")

    assert "node4 has the best log, but it is corrupt" in site.refused(*FAILOVER)
    site.done("playbooks/repair.yml", "--limit", "node4")
    said = site.done(*FAILOVER)
    assert "esdb://" in said
    assert "node6 stays stopped" in said
    assert not list(data["node6"].glob("before-restore-*"))
    assert set(changed(site.play(*FAILOVER).stdout).values()) == {0}
    site.done("playbooks/repair.yml", "--limit", "node6")
    site.done(*FAILOVER)
    assert all(last in site.stored(f"{NET}.1{host[-1]}:2113") for host in SECOND)
