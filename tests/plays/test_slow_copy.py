# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that has lost its data copies them for longer than any time limit, and is waited for."""

from __future__ import annotations

import shutil
import typing as t
import uuid

import pytest

from tests.support.lab_site import Site, append, curl, has_full_cluster, lose_power, stored, wait_for

pytestmark = (
    pytest.mark.slow
)  # unit/module_utils/cluster/gossip/test_facts.py, integration/service/test_joining_node.py
NET = "127.0.75"
EVENTS, COPYING_S = 100, 0.8


@pytest.fixture
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Site]:
    made = Site(
        tmp_path_factory.mktemp("copy"),
        NET,
        eventstore_version="24.10.4",
        eventstore_tls="insecure",
        eventstore_discovery="seeds",
        eventstore_database_options={"EnableAtomPubOverHttp": True},
        eventstore_environment={"LAB_COPYING_S": str(COPYING_S)},
    )
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def test_an_emptied_node_has_the_time_to_copy_all_data(site: Site) -> None:
    wait_for(lambda: has_full_cluster(NET))
    events = [str(uuid.uuid4()) for _number in range(EVENTS)]
    assert {append(site.nodes[0], event) for event in events} == {201}
    lose_power(site, "node3")
    shutil.rmtree(site.lab / "node3/data")
    (site.lab / "node3/data").mkdir()
    said = site.done("playbooks/start.yml", "-e", "start_empty=node3")
    assert "cluster1 has quorum, 3 of 3 nodes in sync" in said
    assert "is CatchingUp" in said
    assert '"follower"' in curl(f"http://{site.nodes[2]}/info")[1]
    assert all(event in stored(site.nodes[2]) for event in events)
