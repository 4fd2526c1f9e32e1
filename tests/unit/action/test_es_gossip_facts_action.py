# SPDX-License-Identifier: GPL-3.0-or-later
"""Asks on the controller without touching the connection; ``from: target`` runs the module, and not on Windows."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.plugins.shell import powershell, sh

from ansible_collections.eventstore.cluster.plugins.action import es_gossip_facts
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import names
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import router
from tests.doubles.gossip.answers import HEALTHY, REFUSED, Network, cluster_of, node

ENDPOINTS = ["10.0.0.1:2113"]
FROM_HOST = {"master": None, "members": [], "managers": [], "views": [], "problems": []}
HOSTVARS = {f"node{n}": {"ansible_host": f"10.0.0.{n}"} for n in (1, 2, 3)}


@pytest.fixture
def run(monkeypatch):
    """Run the action; returns its result and the mock of ``_execute_module``."""

    def run(args, *, windows=False, check=False, views=None, ask=None, hostvars=None):
        monkeypatch.setattr(query, "ask", ask or (lambda *_arguments: views or [node(n, HEALTHY) for n in (1, 2, 3)]))
        task = MagicMock(action="eventstore.cluster.es_gossip_facts", async_val=0, args=args, check_mode=check)
        connection = MagicMock(
            transport="winrm" if windows else "ssh",
            spec=["transport", "_shell", "has_native_async", "has_option", "become"],
        )
        connection.become, connection.has_option.return_value = None, False  # it needs no password
        connection._shell = powershell.ShellModule() if windows else sh.ShellModule()
        action = es_gossip_facts.ActionModule(
            task=task,
            connection=connection,
            play_context=MagicMock(check_mode=check, become=False),
            loader=MagicMock(),
            templar=MagicMock(),
            shared_loader_obj=MagicMock(),
        )
        action._load_name = task.action  # by the plugin loader; ansible-core before 2.19 needs it
        module = action._execute_module = MagicMock(return_value={"ansible_facts": {"es_gossip": FROM_HOST}})
        return action.run(task_vars={"inventory_hostname": "node1", "hostvars": hostvars or {}}), module

    return run


@pytest.mark.parametrize("windows", [False, True])
@pytest.mark.parametrize("check", [False, True])
def test_the_controller_asks_for_every_kind_of_host(run, windows, check):
    result, module = run({"endpoints": ENDPOINTS, "cluster_size": "3"}, windows=windows, check=check)
    assert result["ansible_facts"]["es_gossip"]["has_quorum"] is True
    assert list(result["ansible_facts"]) == ["es_gossip"]
    assert result["changed"] is False
    module.assert_not_called()


def test_the_cluster_of_a_plan_takes_the_place_of_its_parts(run):
    result, _module = run({"cluster": {"name": "orders", "endpoints": ENDPOINTS, "cluster_size": 5, "tls": None}})
    assert result["ansible_facts"]["es_gossip"]["cluster_size"] == 5
    with pytest.raises(AnsibleActionFail, match=r"mutually exclusive: cluster\|endpoints"):
        run({"cluster": {"name": "orders", "endpoints": ENDPOINTS}, "endpoints": ENDPOINTS})


@pytest.mark.parametrize(("args", "windows"), [({"from": "controller"}, False), ({}, True)])
def test_only_a_linux_host_can_do_without_endpoints(run, args, windows):
    with pytest.raises(AnsibleActionFail, match="One of the options endpoints and cluster is required"):
        run(args, windows=windows)


def test_from_target_runs_the_module(run):
    result, module = run({"endpoints": ENDPOINTS, "from": "target"})
    assert result["ansible_facts"]["es_gossip"] == FROM_HOST
    module.assert_called_once()


def test_from_target_on_windows_is_refused(run):
    with pytest.raises(AnsibleActionFail) as error:
        run({"endpoints": ENDPOINTS, "from": "target"}, windows=True)
    assert "node1: es_gossip_facts does not run on Windows" in str(error.value)
    assert "Remove 'from' to query from the controller" in str(error.value)


def test_until_that_does_not_hold_fails_in_words_and_returns_the_facts(run):
    views = [node(1, HEALTHY), node(2, REFUSED), node(3, REFUSED)]
    result, _module = run({"endpoints": ENDPOINTS, "until": "quorum", "wait_timeout": 0}, views=views)
    assert result["failed"]
    assert "- no-answer: n2 on host2 (10.0.0.2:2113) does not answer: connection refused" in result["msg"]
    assert result["ansible_facts"]["es_gossip"]["has_quorum"] is False


def test_bad_endpoints_fail_in_plain_words(run):
    result, _module = run({"endpoints": ["node 1:2113"]})
    assert result["failed"]
    assert result["msg"].startswith("endpoints, entry 1: 'node 1:2113' does not begin with an IP address or a name")
    assert "ansible_facts" not in result


@pytest.mark.parametrize(
    ("args", "expected"),
    [
        ({"util": "quorum"}, "util"),
        ({"endpoints": ENDPOINTS, "util": "quorum"}, "util"),
        (
            {"endpoints": ENDPOINTS, "until": "quorate"},
            "value of until must be one of: none, answered, quorum, healthy",
        ),
        ({"endpoints": ENDPOINTS, "timeout": "soon"}, "timeout"),
    ],
)
def test_arguments_are_held_against_the_module_s_own_specification(run, args, expected):
    with pytest.raises(AnsibleError) as error:
        run(args)
    assert expected in str(error.value)


def test_without_endpoints_the_host_lists_them_and_then_asks_them(monkeypatch):
    sent = []

    def call(_action, function, params, host):
        sent.append({**params, "host": host})
        own = {"address": "a:2113", "internal": "10.0.0.1:2113", "host": "node1"}
        listed = [own, {"address": "b:2113", "internal": "10.0.0.2:2113"}]
        return listed if function is es_gossip_facts.local_cluster.list_endpoints else {}

    monkeypatch.setattr(es_gossip_facts.host_calls, "call", call)
    task = MagicMock(action="eventstore.cluster.es_gossip_facts", async_val=0, args={}, delegate_to=None)
    connection = MagicMock(transport="ssh", _shell=sh.ShellModule())
    action = es_gossip_facts.ActionModule(task, connection, MagicMock(), MagicMock(), MagicMock(), MagicMock())
    action._load_name = task.action
    action.run(
        task_vars={"inventory_hostname": "node1", "hostvars": {"node1": {}, "node2": {"ansible_host": "10.0.0.2"}}}
    )
    listing, asking = sent
    assert (listing["host"], listing["endpoints"]) == ("node1", None)
    assert asking["endpoints"] == [{"address": "a:2113", "host": "node1"}, {"address": "b:2113", "host": "node2"}]


def test_the_servers_behind_a_manager_get_their_hosts(run):
    hostvars = {f"node{n}": {"ansible_host": f"10.0.0.{n}"} for n in (1, 2, 3)}
    result, _module = run({"endpoints": ["10.0.0.2:30778"]}, ask=Network(HEALTHY).ask, hostvars=hostvars)
    gossip = result["ansible_facts"]["es_gossip"]
    assert gossip["master"]["host"] == "node1"
    assert [member["host"] for member in gossip["members"]] == list(hostvars)
    assert not result.get("warnings")


def test_an_unknown_quorum_is_a_warning(run, capsys):
    result, _module = run({"endpoints": ENDPOINTS}, ask=Network(HEALTHY).ask)
    told = " ".join([*result.get("warnings", ()), *capsys.readouterr().err.split()])
    assert "only 1 of 3 nodes were queried" in told


@pytest.mark.parametrize(
    "endpoints",
    [
        [f"{ip}:2113" for ip in HEALTHY],
        [f"{ip}:2112" for ip in HEALTHY],
        ["10.0.0.2:30777"],
        ["orders.test:30778"],
        ["orders.test:2112"],
    ],
)
def test_the_facts_are_the_same_however_one_asks(run, monkeypatch, endpoints):
    def fail(*_name):
        raise OSError("only the hosts know this name")

    monkeypatch.setattr(names, "lookup", fail)
    monkeypatch.setattr(router.Router, "lookup", lambda *_name: list(HEALTHY), raising=False)
    result, _module = run({"endpoints": endpoints}, ask=Network(HEALTHY).ask, hostvars=HOSTVARS)
    gossip = result["ansible_facts"]["es_gossip"]
    assert gossip["master"]["address"] == "10.0.0.1:2113"
    assert [(each["host"], each["address"]) for each in gossip["members"]] == [
        (f"node{n}", f"10.0.0.{n}:2113") for n in (1, 2, 3)
    ]
    assert {(each["host"], each["address"]) for each in gossip["managers"]} == {
        (f"node{n}", f"10.0.0.{n}:30778") for n in (1, 2, 3)
    }
    assert (gossip["leader"], gossip["followers"]) == ("node1", ["node2", "node3"])


@pytest.mark.parametrize(
    ("states", "hosts", "leader", "followers"),
    [
        (cluster_of("Slave", "Master", "Slave"), "abc", "b", ["a", "c"]),
        (cluster_of("Master", "Slave", "Slave dead"), "abc", "a", ["b"]),
        (cluster_of("Master", "Slave", "CatchingUp"), "abc", "a", ["b"]),
        (cluster_of("Unknown", "Slave dead", "Slave dead"), "abc", "", []),
        (HEALTHY, "aab", "a", ["b"]),
        (HEALTHY, "abb", "a", ["b"]),
        (HEALTHY, ["a", "", "c"], "a", ["c"]),
        (HEALTHY, ["", "b", "c"], "", []),  # either host may have the leader too
    ],
)
def test_the_followers_are_the_other_hosts_that_are_in_sync(run, states, hosts, leader, followers):
    endpoints = [{"address": f"{ip}:2113", "host": host} for ip, host in zip(states, hosts)]
    result, _module = run({"endpoints": endpoints}, ask=Network(states).ask, hostvars={host: {} for host in "abc"})
    gossip = result["ansible_facts"]["es_gossip"]
    assert (gossip["leader"], gossip["followers"]) == (leader, followers)
