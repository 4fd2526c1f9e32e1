# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that has lost its data copies them for longer than any time limit, and is waited for."""

from __future__ import annotations

import shutil
import typing as t
import uuid

import pytest

from tests.support.default_site import MODERN, DefaultSite
from tests.support.lab_site import lose_power, wait_for

pytestmark = (
    pytest.mark.slow
)  # unit/module_utils/cluster/gossip/test_facts.py, integration/service/test_joining_node.py
NET = "127.0.75"
EVENTS, COPYING_S = 100, 0.8


@pytest.fixture
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[DefaultSite]:
    slow = {"LAB_COPYING_S": str(COPYING_S)}
    made = DefaultSite(tmp_path_factory.mktemp("copy"), NET, **MODERN, eventstore_environment=slow)
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def test_an_emptied_node_has_the_time_to_copy_all_data(site: DefaultSite) -> None:
    wait_for(site.has_leader)
    events = [str(uuid.uuid4()) for _number in range(EVENTS)]
    assert {site.append(site.nodes[0], event) for event in events} == {201}
    lose_power(site, "node3")
    shutil.rmtree(site.lab / "node3/data")
    (site.lab / "node3/data").mkdir()
    said = site.done("playbooks/start.yml", "-e", "start_empty=node3")
    assert "is CatchingUp" in said
    assert site.has_leader()
    found = site.stored(site.nodes[2])
    assert [event for event in events if event not in found] == []
