# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that NSSM runs on Windows: what adopt writes for it, and what keeps it from being taken over."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import on_windows
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.adopt import adopt
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.take_over import take_over

Values = dict[str, t.Any]
IPS = {f"n{number}": f"192.168.1.1{number}" for number in (1, 2, 3)}
HOME = "c:\\EventStore"
GOSSIP = {"master": {"name": "n1/database", "host": "n1"}, "has_quorum": True, "members": []}


def node(host: str, data: str = f"{HOME}\\data", **more: t.Any) -> Values:
    """A node as servers.inspect finds it."""
    seeds = [f"{ip}:2112" for other, ip in IPS.items() if other != host]
    options = {"Db": data or "c:\\gone", "Log": f"{HOME}\\logs", "IntIp": IPS[host], "ExtIp": IPS[host]}
    return {
        **{"platform": "windows", "kind": "database", "version": "5.0.11", "user": "LocalSystem", "group": ""},
        **dict.fromkeys(("name", "unit", "service", "config"), "Event Store"),
        "options": {**options, "ClusterSize": 3, "DiscoverViaDns": False, "GossipSeed": seeds},
        **{"environment": {}, "secrets": [], "watchdog": [], "command": [f"{HOME}\\EventStore.ClusterNode.exe"]},
        **{"file": "", "folder": HOME, "data": data, "real": {"Db": options["Db"]}, "dependent_services": []},
        **more,
    }


def plan_take_over(first: Values | None, look: Values | None = None, **typed: str) -> Values:
    """Adopt three nodes, of which this is the first, and plan their take-over. None: the first has stopped since."""
    running: t.Any = {host: [node(host)] for host in IPS} | ({"n1": [first]} if first else {})
    group = adopt(running, "orders")[0]["eventstore"]
    made = plan({host: {**group["vars"], **own, "ansible_connection": "winrm"} for host, own in group["hosts"].items()})
    assert made["problems"] == []
    machines = {host: {"servers": servers, "look": {}} for host, servers in running.items()}
    machines["n1"] = {"servers": [first] if first else [], "look": look or {}}
    return take_over(made, machines, GOSSIP, **typed)


def test_the_inventory_has_places_of_its_own_and_keeps_data_and_account() -> None:
    adopted, unknown = adopt(t.cast("t.Any", {host: [node(host)] for host in IPS}), "orders")
    assert {name.removeprefix("eventstore_"): value for name, value in adopted["eventstore"]["vars"].items()} == {
        **{"version": "5.0.11", "cluster_name": "orders", "cluster_mode": "nodes"},
        **{"root": "c:\\es-orders-software", "config_dir": "c:\\es-orders-config", "user": "LocalSystem"},
        **{"data_dir": f"{HOME}\\data", "log_dir": f"{HOME}\\logs"},
    }
    assert [line.split()[0] for line in unknown] == ["eventstore_archive", "eventstore_windows_wrapper"]


def test_what_is_not_carried_over_is_named() -> None:
    found = plan_take_over(node("n1", left_behind=["AppAffinity=0-3"], hides_variables=True))
    assert (found["problems"], found["order"]) == ([], ["n2", "n3", "n1"])
    assert found["turns"]["n1"] == {"replaces": {"es-orders-database": "Event Store"}, "copy_of": HOME}
    for said in ("AppAffinity=0-3 of Event Store is not carried over", "do not remove that", "cannot be read"):
        assert any(line.startswith("n1: ") and said in line for line in found["lines"])


@pytest.mark.parametrize(
    ("facts", "code", "can_be_accepted"),
    [
        ({"user": ".\\events"}, "other-account", False),
        ({"dependent_services": ["api"]}, "has-dependants", False),
        ({"unit": "ES-orders-database"}, "no-way-back", False),
        ({"file": "C:\\es-orders-config\\Database.yaml"}, "no-way-back", False),
        ({"data": ""}, "other-data", False),
        ({"data": "C:\\ProgramData\\Chocolatey\\lib\\eventstore-oss\\tools\\data"}, "other-data", False),
        ({"data": "c:\\es-orders-software\\5.0.11\\data"}, "other-data", False),
        ({"unconverted": ["COMPlus_gcServer"]}, "variable-missing", True),
        ({"unsure": ["its file is newer"]}, "other-option", True),
    ],
)
def test_each_obstacle_alone_is_refused(facts: Values, code: str, can_be_accepted: bool) -> None:
    assert [problem["code"] for problem in plan_take_over(node("n1", **facts))["problems"]] == [code]
    assert bool(plan_take_over(node("n1", **facts), changes="orders")["problems"]) != can_be_accepted


def test_a_stopped_node_is_started_only_if_its_turn_had_begun() -> None:
    """Else its former service is not known, and would start a second node at the next boot."""
    written = {"nodes": [{"name": "database", "cluster_size": 3}]}
    assert [problem["code"] for problem in plan_take_over(None, written)["problems"]] == ["not-running"]
    found = plan_take_over(None, {**written, "others": {"database": "Event Store"}})
    assert (found["problems"], found["order"][0]) == ([], "n1")


def test_every_server_of_a_host_has_a_say_in_the_need_for_a_wrapper(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(on_windows, "is_windows", lambda _server: True)
    native, old = ({"kind": "database", "version": version} for version in ("26.1.0", "5.0.11"))
    assert on_windows.needs_wrapper([native, old, native])
    assert not on_windows.needs_wrapper([old, {**old, "kind": "manager"}, old])
