# SPDX-License-Identifier: GPL-3.0-or-later
"""Which recorded variables a run lacks, and what the record holds after it."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.variable_record import (
    Record,
    Run,
    list_missing,
    parse,
    read_all,
    update,
)

RECORD = Record("es1", "db.yml", {"options": "tuned", "port": "old"})


def make_run(inventory: t.Mapping[str, str] | None = None, **given: t.Any) -> Run:
    """A run of another playbook with the inventory as it was."""
    digests = inventory or {}
    return Run({}, (), lambda name: digests.get(name, ""), "other.yml", is_whole=True)._replace(**given)


@pytest.mark.parametrize(
    ("run", "missing"),
    [
        pytest.param(make_run(), ["options", "port"], id="without them"),
        pytest.param(make_run(own=RECORD.variables), [], id="with them"),
        pytest.param(make_run(extra=["port"]), ["options"], id="one with -e"),
        pytest.param(make_run({"options": "tuned"}), ["port"], id="one moved to the inventory"),
        pytest.param(make_run({"options": "new"}), ["options", "port"], id="another value in the inventory"),
        pytest.param(make_run(own={"port": "old"}), ["options"], id="another playbook with one"),
        pytest.param(make_run(own={"port": "old"}, playbook="db.yml"), [], id="one deleted"),
        pytest.param(make_run(own={"port": "old"}, playbook="db.yml", is_whole=False), ["options"], id="one skipped"),
        pytest.param(make_run(playbook="db.yml"), ["options", "port"], id="only the same name"),
    ],
)
def test_a_run_lacks_what_nothing_has_replaced(run: Run, missing: list[str]) -> None:
    assert list_missing(RECORD, run) == missing


@pytest.mark.parametrize(
    ("run", "after"),
    [
        pytest.param(make_run(own=RECORD.variables), RECORD, id="the same variables"),
        pytest.param(make_run(extra=["options", "port"]), RECORD, id="-e is for one run"),
        pytest.param(make_run(RECORD.variables), None, id="all moved to the inventory"),
        pytest.param(
            make_run(own={"port": "old"}, playbook="db.yml"), Record("es1", "db.yml", {"port": "old"}), id="one deleted"
        ),
        pytest.param(
            make_run(own={"port": "old", "version": ""}, is_whole=False),
            Record("es1", "db.yml", {"options": "tuned", "port": "old", "version": ""}),
            id="an upgrade keeps those that it does not need",
        ),
    ],
)
def test_the_record_after_a_run(run: Run, after: Record | None) -> None:
    assert update(RECORD, "es1", run) == after


def test_a_deployment_from_the_inventory_has_no_record() -> None:
    assert update(None, "es1", make_run()) is None


def test_a_record_is_read_beside_the_configuration(tmp_path: Path) -> None:
    (tmp_path / "database.yaml.variables").write_text(RECORD.format())
    texts = read_all({"config": str(tmp_path / name)} for name in ("database.yaml", "other.yaml"))
    assert {path: parse(text) for path, text in texts.items()} == {f"{tmp_path}/database.yaml.variables": RECORD}


@pytest.mark.parametrize("text", ["", "\0\0", "[]", '{"host": "es1"}', '{"host": "", "playbook": "", "variables": 1}'])
def test_a_corrupt_record_is_no_empty_one(text: str) -> None:
    assert parse(text) is None
