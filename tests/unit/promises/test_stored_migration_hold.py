# SPDX-License-Identifier: GPL-3.0-or-later
"""The hold of a migration names the new cluster."""

from __future__ import annotations

import json
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds

CONFIG = str(Path(__file__).parent / "stored/2.11.0/migration-hold/database.yaml")
MIGRATION = holds.Migration("new", "orders", "orders26", ("192.0.2.11:2113", "192.0.2.12:2113"))


def test_the_stored_hold_is_read_and_has_what_a_new_one_has(tmp_path: Path) -> None:
    hold = holds.read_hold(CONFIG)
    assert (hold.migration, hold.owner, hold.may_be_released) == (MIGRATION, "alice@controller:4242:old1", False)
    assert "migrate -e eventstore_inventory_group=new -e stop_cluster=orders`" in boot.find_obstacle(CONFIG)
    config = str(tmp_path / "database.yaml")
    holds.acquire(config, "migrate", hold.owner, arguments=MIGRATION.to_arguments(), version="3.4.0", is_playbook=True)
    written = Path(f"{config}.hold").read_text().replace(holds.read_hold(config).since, hold.since)
    assert json.loads(written) == {**json.loads(Path(f"{CONFIG}.hold").read_text())["hold"], "is_playbook": True}


def test_a_hold_of_2_10_belongs_to_any_cluster_of_its_group(tmp_path: Path) -> None:
    arguments = {"eventstore_inventory_group": "new", "stop_cluster": "orders"}
    content = {"operation": "migrate", "owner": "alice", "since": "noon", "arguments": arguments}
    (tmp_path / "a.yaml.hold").write_text(json.dumps(content))
    found = holds.read_hold(str(tmp_path / "a.yaml")).migration
    assert (found.is_other_than(MIGRATION), found.is_other_than(MIGRATION._replace(group="trial"))) == (False, True)
