# SPDX-License-Identifier: GPL-3.0-or-later
"""Whom the replication port of a host admits, and when a run refuses to decide that."""

from __future__ import annotations

import os
import socket
import typing as t
from unittest.mock import Mock, patch

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import Plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.replication_port import decisions, reading
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.replication_port.table import Table
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import replication_port

HOSTS, PORT = ["10.0.0.1", "10.0.0.2", "10.0.0.3"], "10.0.0.1:1112"
STORED = {"listeners": [PORT], "sources": HOSTS, "is_in_force": True}


def make_plan(ips: t.Sequence[str] = HOSTS, first: t.Mapping[str, object] | None = None, **variables: object) -> Plan:
    shared = {"version": "5.0.11", "discovery": "seeds", **variables}
    hosts = {f"n{number}": {**shared, "int_ip": ip} for number, ip in enumerate(ips, 1)}
    hosts["n1"].update(first or {})
    return plan({host: {f"eventstore_{key}": value for key, value in own.items()} for host, own in hosts.items()})


def look(*, is_new: bool = False, **state: object) -> t.Any:
    node = {"is_ours": True, "running": False, "service": "es-cluster1"}
    return {"deployed": {"nodes": [] if is_new else [node], "replication_port": state}}


def decide(made: Plan, own: object, **others: object) -> decisions.Decision:
    looks: t.Any = {**dict.fromkeys(made["hosts"], look()), "n1": own, **others}
    return decisions.decide(made, looks, "n1")


def list_sources(decision: decisions.Decision) -> list[str]:
    assert decision.install
    assert not decision.problems
    return decision.install.sources


def test_a_running_cluster_gets_a_table_with_its_hosts() -> None:
    connected = {PORT: HOSTS[1:], "10.0.0.1:2113": ["10.9.9.9"]}
    assert decide(make_plan(), look(connected=connected)) == decisions.Decision(Table("es-cluster1", [PORT], HOSTS))


def test_a_right_table_needs_no_call_and_a_flushed_one_is_loaded_again() -> None:
    assert decide(make_plan(), look(**STORED)) == decisions.Decision()
    assert list_sources(decide(make_plan(), look(**{**STORED, "is_in_force": False}))) == HOSTS


def test_the_source_address_of_a_peer_and_the_variable_are_admitted() -> None:
    made = make_plan(firewall_peers=["fd00:0::/64"])
    sources = list_sources(decide(made, look(), n2=look(own_addresses=["10.0.0.20", "; flush ruleset"])))
    assert sources == sorted([*HOSTS, "10.0.0.20", "fd00::/64"])


def test_the_secure_port_and_a_former_port_in_use_are_closed_too() -> None:
    made = make_plan(int_tcp_port=1200, database_options={"IntSecureTcpPort": 1201})
    table = decide(made, look(**STORED, in_use=[PORT])).install
    assert table
    assert table.listeners == [PORT, "10.0.0.1:1200", "10.0.0.1:1201"]


@pytest.mark.parametrize(
    "made",
    [
        pytest.param(make_plan(firewall_peers=["any"]), id="turned off"),
        pytest.param(make_plan(version="20.10.6"), id="upgraded"),
        pytest.param(make_plan(HOSTS[:1]), id="single node"),
        pytest.param(make_plan(["127.0.0.1", "127.0.0.2", "127.0.0.3"]), id="loopback"),
    ],
)
def test_a_needless_table_is_not_made_and_is_removed(made: Plan) -> None:
    assert decide(made, look()) == decisions.Decision()
    assert decide(made, look(**STORED)) == decisions.Decision(removes=True)
    assert not list(decisions.report(made, "n1", look()))


def test_a_host_without_systemd_gets_none() -> None:
    assert decide(make_plan(), {"deployed": {"nodes": []}}) == decisions.Decision()


def test_a_connected_stranger_is_refused_by_its_address() -> None:
    (problem,) = decide(make_plan(), look(connected={PORT: ["10.0.0.2", "10.9.9.9"]})).problems
    assert (problem.code, problem.where) == ("unknown-peer", "n1")
    assert problem.text.startswith("10.9.9.9 is connected")
    assert not decide(make_plan(firewall_peers=["10.9.0.0/16"]), look(connected={PORT: ["10.9.9.9"]})).problems


def test_site_refuses_for_all_hosts_together_and_other_playbooks_do_not() -> None:
    looks = {"n1": look(), "n2": look(connected={"10.0.0.2:1112": ["10.9.9.9"]}), "n3": look()}
    assert [problem.where for problem in decisions.find_refusals("site", make_plan(), looks)] == ["n2"]
    assert not decisions.find_refusals("start", make_plan(), looks)


def test_a_former_peer_stays_only_while_it_is_connected() -> None:
    stored = {**STORED, "sources": [*HOSTS, "10.0.0.4"]}
    kept = decide(make_plan(), look(**stored, connected={PORT: ["10.0.0.4"]}))
    assert (kept.install, kept.problems) == (None, [])
    assert "10.0.0.4" in kept.warnings[0]
    assert list_sources(decide(make_plan(), look(**stored))) == HOSTS


def test_address_translation_needs_the_variable() -> None:
    behind = {"database_options": {"IntIpAdvertiseAs": "192.0.2.1"}}
    (problem,) = decide(make_plan(first=behind), look()).problems
    assert "advertises 192.0.2.1:1112" in problem.text
    assert "eventstore_firewall_peers" in problem.hint
    assert "192.0.2.1" in list_sources(decide(make_plan(first=behind, firewall_peers=[]), look()))
    for_clients = {"database_options": {"ExtIpAdvertiseAs": "192.0.2.1"}}
    assert list_sources(decide(make_plan(first=for_clients), look())) == HOSTS


def test_a_limited_run_gives_a_first_table_only_to_a_new_host() -> None:
    skipped = decide(make_plan(), look(), n3={"unreachable": True})
    assert skipped.install is None
    assert "stays open to everyone, because this run lacks n3" in skipped.warnings[0]
    assert list_sources(decide(make_plan(), look(is_new=True), n2={}, n3={})) == HOSTS


def test_a_batch_is_refused_if_the_other_tables_cannot_know_its_source_address() -> None:
    (problem,) = decide(make_plan(), look(is_new=True, own_addresses=["10.0.0.10"]), n3={}).problems
    assert "from 10.0.0.10" in problem.text
    known = {**STORED, "sources": sorted([*HOSTS, "10.0.0.10"])}
    assert decide(make_plan(), look(**known, own_addresses=["10.0.0.10"]), n3={}) == decisions.Decision()


def test_a_limited_run_takes_no_address_away_and_names_the_hosts_that_lack_a_new_one() -> None:
    decision = decide(make_plan([*HOSTS[:2], "10.0.0.4"]), look(**STORED), n2={})
    assert list_sources(decision) == [*HOSTS, "10.0.0.4"]
    assert "admits 10.0.0.4 to its replication port, but this run lacks n2" in decision.warnings[0]


def test_a_host_that_leaves_is_admitted_until_its_service_has_gone() -> None:
    made, stored = make_plan([*HOSTS, "10.0.0.4"]), {**STORED, "sources": [*HOSTS, "10.0.0.4"]}
    made["hosts"]["n4"]["leaving"] = True
    assert decide(made, look(**stored)) == decisions.Decision()
    assert decide(made, look(**stored), n4={}) == decisions.Decision()
    assert list_sources(decide(made, look(**stored), n4=look(is_new=True))) == HOSTS
    assert decide(made, look(**STORED), n4={}) == decisions.Decision()
    assert not list(decisions.report(made, "n1", look(**STORED)))
    assert decisions.decide(made, {"n4": look(is_new=True, **stored)}, "n4") == decisions.Decision(removes=True)


def test_a_lost_host_is_not_waited_for() -> None:
    assert list_sources(decide({**make_plan(), "lost": ["n3"]}, look(), n3={})) == HOSTS


@pytest.mark.parametrize(
    ("state", "codes"),
    [
        (STORED, []),
        ({**STORED, "is_in_force": None}, []),
        ({"is_new": True}, []),
        ({}, ["replication-port-open"]),
        ({**STORED, "is_in_force": False}, ["replication-port-open"]),
        ({**STORED, "listeners": ["10.0.0.1:1200"]}, ["replication-port-open"]),
        ({**STORED, "sources": HOSTS[:2]}, ["peer-shut-out"]),
    ],
)
def test_status_reports_a_missing_or_outdated_table(state: dict[str, t.Any], codes: list[str]) -> None:
    assert [problem.code for problem in decisions.report(make_plan(), "n1", look(**state))] == codes


def test_the_variable_takes_only_addresses_and_networks() -> None:
    problems = make_plan(firewall_peers=["node4"])["problems"]
    assert any("eventstore_firewall_peers has 'node4'" in problem["text"] for problem in problems)


def deploy_last_host(looks: dict[str, t.Any], batch: list[str]) -> t.Mapping[str, object]:
    """Do on n3 what the role services does. The call to the host only says that it changes the table."""
    variables = {"preflight_look": looks["n3"], "ansible_play_hosts": list(looks), "ansible_play_batch": batch}
    action = Mock(plan=make_plan(), host="n3", variables=variables, preflight_results=looks)
    with patch.object(replication_port.host_calls, "call", return_value=Mock(is_changed=True)):
        return replication_port.close(action)


def test_the_last_batch_is_refused_if_the_earlier_tables_lack_its_source_address() -> None:
    looks = {"n1": look(is_new=True), "n2": look(is_new=True), "n3": look(is_new=True, own_addresses=["10.0.0.30"])}
    with pytest.raises(TaskFailure, match=r"from 10\.0\.0\.30"):
        deploy_last_host(looks, ["n3"])
    assert deploy_last_host(looks, list(looks))["changed"]


def test_no_host_gets_a_table_while_a_stranger_is_connected_to_another() -> None:
    looks = {"n1": look(connected={PORT: ["10.9.9.9"]}), "n2": look(), "n3": look()}
    with pytest.raises(TaskFailure, match=r"10\.9\.9\.9 is connected"):
        deploy_last_host(looks, list(looks))


def test_status_reports_a_table_that_lacks_an_address_of_the_variable() -> None:
    made = make_plan(firewall_peers=["10.8.0.0/24", "10.0.0.30/32"])
    (problem,) = decisions.report(made, "n1", look(**STORED))
    assert problem.code == "peer-shut-out"
    assert "does not admit 10.8.0.0/24, 10.0.0.30," in problem.text
    assert not list(decisions.report(made, "n1", look(**{**STORED, "sources": [*HOSTS, "10.8.0.0/24", "10.0.0.30"]})))
    for peers in (["any"], ["node4"]):  # status runs despite a wrong value
        assert not list(decisions.report(make_plan(firewall_peers=peers), "n1", look(**STORED)))


def test_a_former_port_that_clients_are_to_use_is_not_closed() -> None:
    table = decide(make_plan(int_tcp_port=1111, ext_tcp_port=1112), look(**STORED, in_use=[PORT])).install
    assert table
    assert table.listeners == ["10.0.0.1:1111"]


def test_a_former_port_is_in_use_only_while_a_server_of_the_cluster_has_it(monkeypatch: pytest.MonkeyPatch) -> None:
    machine = t.cast("t.Any", make_plan()["hosts"]["n1"]) | {"peers": {}}
    with socket.create_server(("127.0.0.1", 0)) as server:
        former = f"127.0.0.1:{server.getsockname()[1]}"
        monkeypatch.setattr(reading, "read_table", lambda service: (Table(service, [former], HOSTS), ""))
        assert reading.read(machine, [])["in_use"] == []
        assert reading.read(machine, [os.getpid()])["in_use"] == [former]
