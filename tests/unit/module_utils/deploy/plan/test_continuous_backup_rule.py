# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook site, and no other, refuses a continuous backup that could not be restored exactly."""

from __future__ import annotations

import typing as t
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import continuous_backup
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.planning import fit_to_playbook

SHARED = {
    "eventstore_version": "24.10.14",
    "eventstore_discovery": "seeds",
    "eventstore_backup_schedule": "02:30 UTC",
    "eventstore_backup_repository": "/mnt/backups",
    "eventstore_continuous_backup": "10s",
}


def list_problems(shared: t.Mapping[str, t.Any], playbook: str = "site", **last: t.Any) -> list[str]:
    hosts = {f"n{n}": {**SHARED, **shared, "eventstore_int_ip": f"192.168.1.1{n}"} for n in range(3)}
    hosts["n2"] |= last
    return [problem["text"] for problem in fit_to_playbook(plan(hosts), playbook, list(hosts))["problems"]]


@pytest.mark.parametrize("interval", ["1s", "10s", "600s", "10m", "", 10, "10", "10 s", "1min", False])
def test_an_interval_is_accepted(interval: object) -> None:
    assert list_problems({"eventstore_continuous_backup": interval}) == []


@pytest.mark.parametrize("interval", ["0s", "1h", "601", "true", "1M"])
def test_an_interval_is_refused(interval: str) -> None:
    assert "not an interval" in list_problems({"eventstore_continuous_backup": interval})[0]


@pytest.mark.parametrize(
    ("shared", "reason"),
    [
        ({"eventstore_version": "23.10.6"}, "needs version 24.10.0"),
        ({"eventstore_backup_repository": None}, "eventstore_backup_repository is not set"),
        ({"eventstore_backup_schedule": None}, "eventstore_backup_schedule is not set"),
        ({"eventstore_database_options": {"EncryptionAtRest": {"Enabled": True}}}, "work with EncryptionAtRest"),
        ({"eventstore_environment": {"EVENTSTORE_DB_LOG_FORMAT": "ExperimentalV3"}}, "work with DbLogFormat"),
    ],
)
def test_only_site_refuses_it(shared: dict[str, t.Any], reason: str) -> None:
    assert any(reason in text for text in list_problems(shared))
    for playbook in ("restore", "status", "promote", "rolling_upgrade", ""):
        assert not any("continuous" in text for text in list_problems(shared, playbook))


@pytest.mark.parametrize("off", [False, "false", "off"])
def test_turned_off_it_needs_no_repository(off: object) -> None:
    assert list_problems({"eventstore_continuous_backup": off, "eventstore_backup_repository": None}) == []


def test_every_voter_needs_it() -> None:
    (text,) = list_problems({}, eventstore_continuous_backup=None)
    assert "nothing would be uploaded while this one leads" in text


def test_a_voter_needs_it_wherever_it_is_among_hosts_and_nodes() -> None:
    nodes = [{"role": role} for role in ("read_only", "voting", "read_only")]
    made: t.Any = {"hosts": {"es1": {"nodes": nodes}, "es2": {"nodes": []}}}
    inventory = [MagicMock(host=host) for host in made["hosts"]]
    inventory[0].__getitem__.return_value = None
    (problem,) = continuous_backup.check(made, inventory)
    assert "nothing would be uploaded while this one leads" in problem.text
