# SPDX-License-Identifier: GPL-3.0-or-later
"""An ignored variable stops only a run that would deploy or upgrade to something else than it asks for."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.playbooks.table import PLAYBOOKS
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import ignored
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed.describe import describe_planned
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

BASE = {"int_ip": "10.0.0.1", "version": "24.10.4", "tls": "insecure", "discovery": "seeds"}
DISK = {"data_dir": "/srv/big"}
OPTION = {"database_options": {"StatsPeriodSec": 99}}


def inventory(**given: object) -> dict[str, t.Any]:
    return {"a": {f"eventstore_{name}": value for name, value in {**BASE, **given}.items()}}


def ask(**given: object) -> list[ignored.Ignored]:
    names = {f"eventstore_{name}": value for name, value in given.items()}
    return [ignored.Ignored("a", name, name, ignored.IN_PLAY, value) for name, value in names.items()]


def inspect(deployed: dict[str, t.Any] | None) -> t.Any:
    """The result of preflight for a host that was deployed with these variables; None for a new host."""
    made = plan(inventory(**deployed or {}))
    node = describe_planned("database", "database", made["hosts"]["a"]["nodes"][0], made["version"])
    return {"a": {"deployed": {"nodes": [] if deployed is None else [{**node, "is_ours": True}], "managers": []}}}


@pytest.mark.parametrize(
    ("deployed", "planned", "asked", "is_refused"),
    [
        (None, {}, DISK, True),
        (None, {}, {"service_provider": "systemd"}, True),
        (None, {}, {"backup_schedule": "daily"}, True),  # in group_vars that are not read
        (None, DISK, DISK, False),  # the play has made its own plan
        ({}, {}, DISK, False),
        ({}, {}, {"version": "26.0.4"}, False),
        ({}, OPTION, DISK, False),  # a change that has nothing to do with it
        (OPTION, {}, OPTION, True),  # moved from the inventory to a wrapper
    ],
)
def test_a_deployment(deployed: t.Any, planned: t.Any, asked: t.Any, is_refused: bool) -> None:
    used = inventory(**planned)
    assert bool(ignored.select_for_deployment(ask(**asked), used, plan(used), inspect(deployed))) == is_refused


@pytest.mark.parametrize(
    ("running", "asked", "is_refused"),
    [
        ("24.10.4", {"version": "26.0.4"}, True),
        ("24.10.4", {"archive": "package"}, False),
        ("23.10.6", {"archive": "package"}, True),
        ("23.10.6", DISK, False),
    ],
)
def test_an_upgrade(running: str, asked: t.Any, is_refused: bool) -> None:
    assert (
        bool(ignored.select_for_upgrade(ask(**asked), plan(inventory()), inspect({"version": running}))) == is_refused
    )


@pytest.mark.parametrize(
    ("asked", "planned", "accepted", "kept"),
    [
        ({"version": "23.10.6"}, {}, "24.10.4", []),
        ({"version": "5.0.11"}, {"version": "v24.10.4"}, "24.10.4", []),
        ({"version": "23.10.6"}, {}, None, ["version"]),
        ({"version": "23.10.6"}, {}, "23.10.6", ["version"]),
        ({"version": "23.10.6"}, {}, "26.0.4", ["version"]),
        ({"version": "24.10.14"}, {}, "24.10.4", ["version"]),
        ({"version": "latest"}, {}, "24.10.4", ["version"]),
        ({"version": "23.10.6", "archive": "old.tgz", "tls": "x"}, {"archive": "new.tgz"}, "24.10.4", ["tls"]),
        ({"version": "23.10.6", "archive": "package"}, {}, "24.10.4", ["archive"]),
        ({"archive": "other.tgz"}, {"archive": "new.tgz"}, "24.10.4", ["archive"]),
    ],
)
def test_a_default_is_stale_if_the_target_is_named_twice(
    asked: t.Any, planned: t.Any, accepted: object, kept: list[str]
) -> None:
    found = ignored.drop_stale_defaults(ask(**asked), inventory(**planned), accepted)
    assert [each.variable.removeprefix("eventstore_") for each in found] == kept


def test_only_the_playbook_that_would_make_the_change_is_always_refused() -> None:
    assert [name for name in PLAYBOOKS if ignored.select_goals(ask(**DISK), name)] == ["move_data"]


@pytest.mark.parametrize(("value", "expected"), [(2113, False), ("2113", False), (2114, True), ("high", True)])
def test_the_default_has_no_effect(value: object, expected: bool) -> None:
    assert ignored.has_effect("a", inventory()["a"], "eventstore_node_port", value) == expected


@pytest.mark.parametrize(
    ("name", "value", "meant"),
    [
        ("datadir", "/srv", "data_dir"),
        ("data_dirs", ["/srv"], ""),
        ("database_options_base", {}, ""),
        ("team", "a", ""),
    ],
)
def test_a_variable_of_the_operator_is_no_typo(name: str, value: object, meant: str) -> None:
    assert (
        ignored.guess_variable("a", inventory()["a"], f"eventstore_{name}", value).removeprefix("eventstore_") == meant
    )
