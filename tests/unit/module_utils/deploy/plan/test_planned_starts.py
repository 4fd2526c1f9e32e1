# SPDX-License-Identifier: GPL-3.0-or-later
"""Which planned servers would not start as planned, and what is only noted."""

from __future__ import annotations

import copy
import functools
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import starts
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

OLD, MODERN = "4.1.4", "26.1.0"
KEY, AUTO = {"Licensing": {"LicenseKey": "example"}}, {"AutoScavenge": {"Enabled": True}}


class Variables(dict[str, str]):
    host = "es1"


@functools.cache
def make_plan(version: str) -> t.Any:
    shared = {"eventstore_version": version, "eventstore_discovery": "seeds"}
    return plan({f"es{number}": {**shared, "eventstore_int_ip": f"10.0.0.{number}"} for number in (1, 2, 3)})


def change(version: str, options: t.Any, environment: t.Any = (), hosts: t.Sequence[str] = ("es1",)) -> t.Any:
    """Return the part of a cluster's plan that has these hosts, with more options and variables for their nodes."""
    machines = {host: copy.deepcopy(make_plan(version)["hosts"][host]) for host in hosts}
    for machine in machines.values():
        machine["notes"] = []
        machine["nodes"][0]["options"].update(options)
        machine["nodes"][0]["environment"].update(environment)
    return {**make_plan(version), "hosts": machines}


@pytest.mark.parametrize(
    ("version", "options", "environment", "code", "words"),
    [
        (OLD, {}, {"EVENTSTORE_DB": "/other"}, "environment-wins", "EVENTSTORE_DB in"),
        (MODERN, {}, {"KURRENTDB_INDEX": "/other"}, "environment-wins", "sets Index"),
        (MODERN, {}, {"KURRENTDB_CLUSTER_SIZE": "5"}, "environment-wins", "overrides ClusterSize"),
        (MODERN, {}, {"KURRENTDB_NO_SUCH": "1"}, "no-start", "in eventstore_environment"),
        (MODERN, {"StatsPeriodSec": "often"}, {}, "no-start", "in eventstore_database_options"),
        (MODERN, {"Dev": True}, {}, "dev-mode", "from eventstore_database_options"),
        (MODERN, {}, {"KURRENTDB_DEV": "true"}, "dev-mode", "from eventstore_environment"),
        (MODERN, {"OpenTelemetry": {"Otlp": {"Endpoint": "x"}, "Logs": {"Enabled": False}}}, {}, "no-licence", "Open"),
    ],
)
def test_a_refusal_names_the_setting_to_correct(
    version: str, options: t.Any, environment: t.Any, code: str, words: str
) -> None:
    (problem,) = starts.check(change(version, options, environment), [], [])
    assert (problem.code, problem.where) == (code, "es1/database")
    assert words in f"{problem.text} {problem.hint}"


def test_a_single_node_may_run_in_dev_mode() -> None:
    made = change(MODERN, {"Dev": True})
    assert starts.check({**made, "endpoints": made["endpoints"][:1]}, [], []) == []


@pytest.mark.parametrize(
    ("code", "where", "count"),
    [("other", "", 0), ("other", "es1/database", 0), ("environment-value", "es2, es1", 0), ("other", "es1", 1)],
)
def test_a_server_that_is_already_refused_is_not_checked(code: str, where: str, count: int) -> None:
    assert len(starts.check(change(MODERN, {"Dev": True}), [Problem(code, "", "", where)], [])) == count


@pytest.mark.parametrize(
    ("version", "options", "schedule", "words"),
    [
        (OLD, {"ExtIpAdvertiseAs": "203.0.113.1"}, "", "400 Invalid host"),
        (MODERN, {"DisableAdminUi": True}, "", "DisableAdminUi disables"),
        (MODERN, {"Archive": {"Enable": True}}, "", "without Enabled; it has Enable"),
        (MODERN, {"Archive": {}}, "", "it has no setting"),
        (MODERN, {**KEY, **AUTO}, "daily", "both AutoScavenge and"),
        (MODERN, {**KEY, **AUTO}, "", ""),
        (MODERN, AUTO, "daily", ""),
        (MODERN, KEY, "daily", ""),
    ],
)
def test_what_does_not_prevent_a_start_is_noted(version: str, options: t.Any, schedule: str, words: str) -> None:
    made = change(version, options)
    assert starts.check(made, [], [Variables(scavenge_schedule=schedule)]) == []
    assert [words in note for note in made["hosts"]["es1"]["notes"]] == ([True] if words else [])


@pytest.mark.parametrize(
    ("options", "known", "is_noted"),
    [({}, [], True), ({"Dev": True}, [], False), ({}, [Problem("other", "", "", "es2/database")], False)],
)
def test_client_addresses_are_compared_only_in_a_valid_plan(options: t.Any, known: t.Any, is_noted: bool) -> None:
    made = change(MODERN, {"AdvertiseHostToClientAs": "lb.example.test", **options}, hosts=["es1", "es2"])
    starts.check(made, known, [])
    assert ("2 nodes advertise the same address" in str(made["hosts"]["es1"]["notes"])) is is_noted


def test_a_manager_is_not_judged_as_an_address_for_clients() -> None:
    made = change(OLD, {}, hosts=["es1", "es2"])
    for machine in made["hosts"].values():
        machine["manager"]["options"] |= {
            "ExtIp": "203.0.113.1",
            "IntIp": "0.0.0.0",
        }
    assert starts.check(made, [], []) == []
    assert "clients" not in str(made["hosts"]["es1"]["notes"])
