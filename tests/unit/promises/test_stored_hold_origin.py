# SPDX-License-Identifier: GPL-3.0-or-later
"""From 4.0.0 on, a hold records whether a playbook has set it. Earlier holds are judged by their name."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import Operation
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import clone_guard
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds

STORED = Path(__file__).parent / "stored"


@pytest.mark.parametrize(("name", "is_playbook"), [("playbook", True), ("user", False)])
def test_a_hold_is_read_and_written_with_its_origin(name: str, is_playbook: bool, tmp_path: Path) -> None:
    stored, config = f"{STORED}/4.0.0/holds/{name}.yaml", str(tmp_path / "database.yaml")
    hold = holds.read_hold(stored)
    assert (hold.purpose, hold.may_be_released) == (Operation("scale", is_playbook), not is_playbook)
    assert not hold.belongs_to(Operation("scale", not is_playbook))
    holds.acquire(config, "scale", hold.owner, version="26.1.0", is_playbook=is_playbook)
    written = holds.locate_hold(config).read_text().replace(holds.read_hold(config).since, hold.since)
    assert written == holds.locate_hold(stored).read_text()


def test_an_earlier_hold_keeps_its_traits_and_whoever_has_set_it_can_continue() -> None:
    hold = holds.read_hold(f"{STORED}/2.5.0-recovery/scaling/database.yaml")
    assert not hold.may_be_released
    assert hold.belongs_to(Operation("scale", is_playbook=True))
    assert hold.belongs_to(Operation("scale"))


def test_the_hold_of_a_restore_on_a_clone_names_the_original(tmp_path: Path) -> None:
    stored, config = f"{STORED}/4.0.0/holds/clone.yaml", str(tmp_path / "database.yaml")
    hold = holds.read_hold(stored)
    assert hold.arguments[clone_guard.VARIABLE] == "orders"
    holds.acquire(config, "restore", hold.owner, arguments=hold.arguments, version="26.1.0", is_playbook=True)
    written = holds.locate_hold(config).read_text().replace(holds.read_hold(config).since, hold.since)
    assert written == holds.locate_hold(stored).read_text()
