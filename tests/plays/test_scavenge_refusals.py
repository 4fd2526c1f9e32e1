# SPDX-License-Identifier: GPL-3.0-or-later
"""How the playbook scavenge reports a node that it must not scavenge."""

from __future__ import annotations

import pytest

from tests.doubles import corruption
from tests.plays import test_destructive
from tests.plays.test_destructive import Orders
from tests.support.lab_site import lose_power

orders = test_destructive.orders
pytestmark = [pytest.mark.slow, pytest.mark.parametrize("cluster", ["modern"], indirect=True)]
SCAVENGE = "playbooks/scavenge.yml"


def test_a_corrupt_node_is_skipped_and_any_other_refusal_is_printed_once(orders: Orders) -> None:
    site, chunk = orders.site, orders.find_scavenged("node1")
    corruption.flip(chunk, 200)
    said = site.refused(SCAVENGE)
    assert said.count("scavenge: success") == 2
    assert "would give corrupt data a valid checksum" in said.partition("PLAY [Report the nodes that were left out]")[2]
    site.done("playbooks/repair.yml", "--limit", "node1")
    lose_power(site, "node3")
    done = site.play(SCAVENGE, "--limit", "node1")
    assert done.returncode != 0
    assert (done.stdout + done.stderr).count("[ERROR]") == 1, done.stdout + done.stderr
    assert '"remedies"' not in done.stdout
    backups = site.folder / "before-the-scavenge"
    scheduled = f"eventstore_backup_schedule=daily eventstore_backup_dir={backups}"
    assert "could not do without it" in site.refused(SCAVENGE, "--limit", "node1", "-e", scheduled)
    assert not backups.exists()
