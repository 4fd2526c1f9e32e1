# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook site deploys on the new cluster of a migration, and what it refuses."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import held_changes, record
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.unit.module_utils.deploy.deployed.test_changes import HOSTS, MODERN, gossip_of, look_at, plan_of

MIGRATION = holds.Migration("new", "legacy", "orders")
HOLD = holds.Hold("migrate", "ann", "noon", MIGRATION.to_arguments())._asdict()
DEPLOYED = plan_of(MODERN)


def see(plan: t.Any = DEPLOYED, deployed: t.Any = DEPLOYED, phase: str = "copying") -> t.Any:
    node = {"name": "database", "running": False, "has_data": True, "hold": HOLD, "migration_phase": phase}
    hostvars = look_at(deployed, plan, stopped=HOSTS)
    return {host: {**seen["preflight_look"], "nodes": [dict(node)]} for host, seen in hostvars.items()}


def refuse(plan: t.Any, looks: t.Any) -> str:
    problems = held_changes.find_problems(gossip_of(DEPLOYED, plan, stopped=HOSTS), plan, looks)
    return " ".join(f"{problem['text']} {problem['hint']}" for problem in problems)


@pytest.mark.parametrize(
    "change", [{}, {"database_options": {"EnableAtomPubOverHttp": True}}, {"tls": "insecure"}, {"node_port": 2114}]
)
def test_options_can_change(change: dict[str, object]) -> None:
    plan = plan_of(MODERN, change)
    assert (held_changes.find_migration(plan, see(plan), MIGRATION), refuse(plan, see(plan))) == (MIGRATION, "")


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ({"data_dir": "/srv/db"}, "has Db"),
        ({"cluster_name": "other"}, "to orders, and eventstore_cluster_name is other"),
        ({"config_dir": "/srv/etc"}, "has the file"),
        ({"version": "26.0.4"}, "has version 26.1.0"),
        ({"database_options": {"ChunkSize": 2**27}}, "has ChunkSize 268435456"),
    ],
)
def test_what_the_copy_depends_on_cannot(change: dict[str, object], said: str) -> None:
    plan = plan_of(MODERN, change)
    assert said in refuse(plan, see(plan))
    assert "database_remove_data" not in refuse(plan, see(plan, phase="abandoned"))  # clients may have written


def test_the_majority_cannot_change() -> None:
    plan = plan_of(MODERN, es5={"role": "voting"}, es6={"role": "voting"})
    assert "has ClusterSize 3" in refuse(plan, see(plan))


def test_a_wrong_chunk_size_can_be_taken_out() -> None:
    assert refuse(DEPLOYED, see(deployed=plan_of(MODERN, {"database_options": {"ChunkSize": 2**27}}))) == ""


@pytest.mark.parametrize("change", [{"running": True}, {"hold": None}, {"hold": None, "has_data": None}])
def test_a_node_that_runs_or_could_start_leaves_the_holds_in_the_way(change: dict[str, object]) -> None:
    looks = see()
    looks["es2"]["nodes"][0].update(change)
    assert held_changes.find_migration(DEPLOYED, looks, MIGRATION) is None


@pytest.mark.parametrize(("phase", "planned"), [("", None), ("finished", holds.Migration("middle", "", "legacy"))])
def test_an_old_cluster_is_left_alone(phase: str, planned: holds.Migration | None) -> None:
    assert held_changes.find_migration(DEPLOYED, see(phase=phase), planned) is None


def test_a_reinstalled_host_is_deployed_unless_it_has_data() -> None:
    looks = see()
    looks["es2"]["deployed"]["nodes"] = []
    assert held_changes.find_migration(DEPLOYED, looks, MIGRATION) is None  # it was removed, and has kept its hold
    looks["es2"]["nodes"] = [{"name": "database", "running": False, "has_data": False}]
    assert (held_changes.find_migration(DEPLOYED, looks, MIGRATION), refuse(DEPLOYED, looks)) == (MIGRATION, "")
    looks["es2"]["nodes"][0]["has_data"] = True
    assert "empty /var/lib/eventstore" in refuse(DEPLOYED, looks)


def test_the_state_of_a_node_has_the_phase_of_its_record(tmp_path: Path) -> None:
    config = str(tmp_path / "a.yaml")
    record.write(config, record.Record(record.STARTED))
    assert holds.read(config).facts() == {"migration_phase": "started"}
    Path(config + record.SUFFIX).write_text("[")
    assert holds.read(config).facts() == {"migration_phase": "unknown"}
