# SPDX-License-Identifier: GPL-3.0-or-later
"""After scavenge_stop, no node of the cluster scavenges."""

from __future__ import annotations

import re
import typing as t

import pytest

from tests.support.lab_site import Site, curl, wait_for

if t.TYPE_CHECKING:
    from pathlib import Path

pytestmark = pytest.mark.slow
STOP = ("playbooks/scavenge.yml", "-e", "scavenge_stop=true")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Site]:
    made = Site(
        tmp_path_factory.mktemp("stop"),
        "127.0.231",
        eventstore_version="24.10.14",
        eventstore_discovery="seeds",
        eventstore_tls="insecure",
        eventstore_environment={"LAB_SCAVENGE_S": "600"},
    )
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def list_scavenges(site: Site) -> list[Path]:
    return list(site.lab.glob("node*/**/*.scavenge.tmp"))


def test_a_run_that_is_stopped_does_not_go_on_with_the_next_node(site: Site) -> None:
    with site.start("playbooks/scavenge.yml") as running:
        try:
            wait_for(lambda: list_scavenges(site))
            site.done(*STOP)
            output = " ".join(" ".join(running.communicate(timeout=120)).split())
        finally:
            running.kill()
    assert running.returncode == 2, output
    assert len(set(re.findall(r"(node\d) were not scavenged, because someone has stopped", output))) == 2, output
    assert list_scavenges(site) == []


def test_a_node_that_is_down_does_not_keep_the_stop_from_the_others(site: Site) -> None:
    site.done("playbooks/stop.yml", "--limit", "node1")
    assert curl(f"http://{site.nodes[2]}/admin/scavenge", "--data", "")[0] == 200
    wait_for(lambda: list_scavenges(site))
    assert site.play(*STOP).returncode == 2
    assert list_scavenges(site) == []
