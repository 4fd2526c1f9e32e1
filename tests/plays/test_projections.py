# SPDX-License-Identifier: GPL-3.0-or-later
"""What gossip does not show, at the end of plays: projections that an election has broken, and full disks."""

from __future__ import annotations

import json

import pytest

from lab.node.disk import FREE
from lab.node.modern.projections import FAULTS, NAMES
from tests.support.lab_site import HOSTS, Site, curl, wait_for

PROJECTIONS = {"RunProjections": "System", "StartStandardProjections": True}


def statuses(site: Site) -> dict[str, str]:
    """Asked at any node."""
    status, body = curl(f"http://{site.nodes[0]}/projections/any", "--max-time", "3")
    return {each["name"]: each["status"] for each in json.loads(body)["projections"]} if status == 200 else {}


@pytest.mark.parametrize("cluster", ["modern"], indirect=True)
@pytest.mark.slow  # integration/admin/test_health.py
def test_a_roll_enables_again_what_its_election_broke_and_status_names_a_full_disk(cluster: Site) -> None:
    cluster.need_stand_in("a file makes a projection fail, and the disk full")
    cluster.change(eventstore_database_options=PROJECTIONS)
    cluster.deploy()
    cluster.done("playbooks/rolling_restart.yml")
    wait_for(lambda: statuses(cluster) == dict.fromkeys(NAMES, "Running"))
    for host in HOSTS:
        (cluster.lab / host / "data" / FAULTS).write_text("$streams")
    said = cluster.done("playbooks/rolling_restart.yml", "-e", "rolling_all=cluster1")
    assert "projections-enabled: enabled again: $streams, which had stalled after an election" in said
    assert statuses(cluster) == dict.fromkeys(NAMES, "Running")

    (cluster.lab / "node2/data" / FREE).write_text(str(2**20))
    said = cluster.refused("playbooks/status.yml")
    assert "disk-full: the disk of node2/database has 1 MiB left" in said
    assert "1.0 MiB" in said
    assert "known-defect: 24.10.4: its metrics do not show faulted projections" in said
    for host in HOSTS:
        (cluster.lab / host / "data" / FAULTS).unlink()
    (cluster.lab / "node2/data" / FREE).unlink()
    assert "has quorum, 3 of 3" in cluster.done("playbooks/status.yml")
