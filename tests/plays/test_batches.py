# SPDX-License-Identifier: GPL-3.0-or-later
"""A user's play deploys a new cluster with the roles, one machine at a time."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.lab_site import Site, has_full_cluster, wait_for

NET = "127.0.79"


@pytest.mark.slow
def test_a_first_deployment_with_serial_forms_a_cluster(tmp_path: Path) -> None:
    roles = [f"eventstore.cluster.{name}" for name in ("preflight", "distribution", "services")]
    play = tmp_path / "batches.yml"
    play.write_text(json.dumps([{"hosts": "eventstore", "gather_facts": False, "serial": 1, "roles": roles}]))
    site = Site(tmp_path, NET, eventstore_discovery="seeds")
    try:
        site.build(site.version)
        site.done(str(play))
        wait_for(lambda: has_full_cluster(NET))
    finally:
        site.remove()
