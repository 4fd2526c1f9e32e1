# SPDX-License-Identifier: GPL-3.0-or-later
"""What the inventory defines in the database, on a cluster: refused, shown, made, and made again after a loss."""

from __future__ import annotations

import pytest

from tests.support.lab_site import Site, curl

OPTIONS = {"RunProjections": "All", "EnableAtomPubOverHttp": True}
QUERY = "fromStream('orders')\n.when({\n  $init: () => ({count: 0})\n})\n"
PROJECTION = {"name": "order-count", "query": QUERY, "projection_execution_timeout": 1000}
DEFINED = {
    "eventstore_projections": [PROJECTION],
    "eventstore_subscriptions": [{"stream": "orders", "group": "invoicing", "max_retry_count": 5}],
}
MADE = (
    "projection order-count: created",
    "persistent subscription orders::invoicing: created",
)


@pytest.mark.parametrize("cluster", ["modern"], indirect=True)
@pytest.mark.slow  # integration/admin/test_definitions_checked_first.py
def test_definitions_are_shown_made_and_made_again(cluster: Site) -> None:
    cluster.change(**DEFINED)
    assert "RunProjections" in cluster.refused("playbooks/definitions.yml")
    cluster.change(eventstore_database_options=OPTIONS)
    cluster.deploy()
    cluster.settled("playbooks/rolling_restart.yml")

    shown = cluster.done("playbooks/definitions.yml", "--check", "--diff")
    assert "+ $init: () => ({count: 0})" in shown
    assert [line for line in MADE if line.replace(": ", " would be changed: ") not in shown] == []
    done = cluster.done("playbooks/definitions.yml")
    assert [line for line in MADE if line not in done] == []
    again = cluster.settled("playbooks/definitions.yml")
    assert again.count("The database has everything that the inventory defines") == 1

    assert curl(f"http://{cluster.nodes[0]}/subscriptions/orders/invoicing", "-X", "DELETE")[0] == 200
    changed = {**PROJECTION, "query": QUERY.replace("count: 0", "count: 1")}
    cluster.change(eventstore_projections=[changed])
    done = cluster.done("playbooks/definitions.yml", "--diff")
    assert "- $init: () => ({count: 0}) + $init: () => ({count: 1})" in done
    assert "projection order-count: query" in done
    assert MADE[1] in done

    cluster.change(eventstore_projections=[{"name": "order-count", "state": "absent"}])
    assert "projection order-count: stopped, removed" in cluster.done("playbooks/definitions.yml")
