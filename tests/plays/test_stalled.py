# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that acknowledges no write, because the logs of its followers stand still, is cured by a roll."""

from __future__ import annotations

import typing as t
import uuid
from pathlib import Path

import pytest

from tests.support.lab_site import HOSTS, Site, append, stored

pytestmark = pytest.mark.slow


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[Site]:
    made = Site(
        tmp_path,
        "127.0.229",
        eventstore_version="21.10.11",
        eventstore_tls="insecure",
        eventstore_discovery="seeds",
        eventstore_database_options={"EnableAtomPubOverHttp": True},
        eventstore_environment={"LAB_CHUNK_BYTES": "8192"},
    )
    yield made
    made.remove()


def write_until_stalled(address: str) -> list[str]:
    """Return the events that were acknowledged."""
    acknowledged = []
    while append(address, event := str(uuid.uuid4())) == 201:
        acknowledged.append(event)
        assert len(acknowledged) < 200, "the cluster does not stall"
    return acknowledged


def test_an_upgrade_with_unfinished_hooks_cures_old_nodes_that_no_longer_replicate(site: Site) -> None:
    site.deploy()
    site.build("22.10.5")
    hook = site.folder / "after.yml"
    hook.write_text("- ansible.builtin.fail:")
    site.change(eventstore_version="22.10.5", eventstore_turn={"after": [str(hook)]})
    upgrade = ("playbooks/rolling_upgrade.yml", "-e", "upgrade_accept=22.10.5")
    assert site.play(*upgrade).returncode == 2
    (unfinished,) = site.lab.glob("node?/config/unfinished-hooks")
    upgraded = unfinished.parts[-3]

    site.done("playbooks/move_leader.yml", "-e", f"move_leader_to={upgraded}")
    acknowledged = write_until_stalled(site.nodes[HOSTS.index(upgraded)])

    hook.write_text("- ansible.builtin.debug:")
    assert "upgraded to 22.10.5 on node1, node2, node3" in site.done(*upgrade)
    assert not unfinished.exists()
    assert append(site.master(), str(uuid.uuid4())) == 201
    assert all(event in events for events in map(stored, site.nodes) for event in acknowledged)
