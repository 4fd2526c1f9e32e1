# SPDX-License-Identifier: GPL-3.0-or-later
"""The copy of a migration's hold that 2.12.0 stored holds a removed node, but none that was released."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import boot, holds

MIGRATION = holds.Migration("new", "orders", "orders26")


def hold(folder: Path) -> str:
    config = folder / "database.yaml"
    config.write_text("Db: /data\n")
    Path(f"{config}.data").write_text("/data\n")
    holds.acquire(str(config), holds.MIGRATE, "ann", arguments=MIGRATION.to_arguments())
    assert not holds.locate_copy(str(config)).exists()
    shutil.copy(f"{config}.hold", f"{config}.hold-copy")
    return str(config)


def test_the_stored_copy_is_read() -> None:
    config = Path(__file__).parent / "stored/2.12.0/removed-while-held/database.yaml"
    assert holds.read(str(config)).hold.migration.new == "orders26"


@pytest.mark.parametrize(
    ("deleted", "is_held"),
    [(["", ".hold"], True), ([".hold"], False), (["", ".hold", ".data"], False)],
    ids=["removed", "released", "removed with its data"],
)
def test_what_an_earlier_release_leaves(tmp_path: Path, deleted: list[str], is_held: bool) -> None:
    config = hold(tmp_path)
    for suffix in deleted:
        Path(config + suffix).unlink()
    problems = holds.find_holds({"es1/database": holds.read(config).facts()}, released=["es1"])
    assert ([problem.code for problem in problems], holds.outlasts_service(config)) == (["held"] * is_held, is_held)
    assert is_held or not boot.find_obstacle(config)


def test_a_release_leaves_no_copy(tmp_path: Path) -> None:
    holds.release(hold(tmp_path))
    assert not list(tmp_path.glob("*.hold*"))


@pytest.mark.parametrize(("deleted", "is_held"), [([".hold"], True), ([".hold", ".data"], False)])
def test_the_hold_of_a_removed_service_comes_back_with_its_data(
    tmp_path: Path, deleted: list[str], is_held: bool
) -> None:
    config = hold(tmp_path)
    for suffix in deleted:
        Path(config + suffix).unlink()
    holds.reinstate(config)
    assert ("held by playbook migrate" in boot.find_obstacle(config)) is is_held
