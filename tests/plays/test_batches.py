# SPDX-License-Identifier: GPL-3.0-or-later
"""A user's play deploys a new cluster with the roles, one machine at a time."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.support.lab_site import Site

NET = "127.0.79"


@pytest.mark.slow
def test_a_first_deployment_with_serial_forms_a_cluster(tmp_path: Path) -> None:
    roles: list[object] = [
        f"eventstore.cluster.{name}" for name in ("preflight", "distribution", "manager", "database")
    ]
    roles.append({"role": "eventstore.cluster.quorum", "quorum_until": "healthy"})
    play = tmp_path / "batches.yml"
    play.write_text(json.dumps([{"hosts": "eventstore", "gather_facts": False, "serial": 1, "roles": roles}]))
    site = Site(tmp_path, NET, eventstore_discovery="seeds")
    site.set_host("node4")  # the fourth batch then has quorum, but is not healthy
    site.set_host("node5")
    try:
        site.build(site.version)
        assert "5 of 5 nodes in sync" in site.done(str(play))
    finally:
        site.remove()
