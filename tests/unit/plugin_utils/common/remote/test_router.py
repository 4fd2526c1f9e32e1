# SPDX-License-Identifier: GPL-3.0-or-later
"""Who asks a server, in networks that are made up."""

from __future__ import annotations

import threading
import time

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import client, relay, sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.relay import OPEN, REFUSED, SILENT
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes, router
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote.relays import Down

NODES = {f"es{number}": Endpoint(f"10.0.0.{number}", 2113) for number in (1, 2, 3)}
FAILURES = {
    REFUSED: sweep.Result(error=sweep.REFUSED, text="connection refused"),
    SILENT: sweep.Result(error=sweep.TIMEOUT, text="no connection within 2 s"),
}
RESIGN = client.Message("POST", NODES["es2"], "/admin/node/resign", b"", {}, 1.0, None, None, "")


def seen_by(asker: str, reach: dict[Endpoint, int], endpoint: Endpoint) -> sweep.Result:
    return FAILURES.get(reach[endpoint]) or sweep.Result(asker.encode(), status=200)


class Machine:
    """``reach``: what comes of its connections; ``fault``: why it cannot be used; it ``hangs`` until that is set."""

    def __init__(self, host: str) -> None:
        self.host, self.is_up, self.fault = host, False, ""
        self.reach = dict.fromkeys(NODES.values(), OPEN)
        self.hangs: threading.Event | None = None
        self.asked: list[str] = []

    def prepare(self) -> None:
        pass

    def here(self, its_time: float) -> float:
        return its_time

    def hello(self, _seconds: float = 0) -> None:
        if self.hangs:
            self.hangs.wait()
        self.is_up = not self.fault
        if self.fault:
            notes.mark_down(self.host, self.fault)
            raise Down(self.fault)

    def ask(self, work: str, timeout_s: float, **asked):
        del timeout_s
        self.asked.append(work)
        self.hello()
        if work == "knock":
            return [self.reach[endpoint] for endpoint in asked["endpoints"]]
        if work == "lookup":
            return [endpoint.host for endpoint in NODES.values()]
        if work == "send":
            return {"answer": relay.pack_record(client.Answer(200, "OK", {}, self.host.encode()))}
        return [relay.pack_record(seen_by(self.host, self.reach, request.endpoint)) for request in asked["requests"]]


class Network:
    """Machines, and a controller that reaches all nodes."""

    def __init__(self) -> None:
        self.machines = {host: Machine(host) for host in NODES}
        self.reach = dict.fromkeys(NODES.values(), OPEN)
        self.knocks = 0
        self.tls, self.user = None, {}

    def relays(self, _endpoints):
        return list(self.machines.values())

    def own(self, endpoint):
        return next(machine for host, machine in self.machines.items() if NODES[host] == endpoint)

    def knock(self, endpoint, _timeout_s):
        self.knocks += 1
        return self.reach[endpoint]

    def sweep_from_here(self, requests, _timeout_s):
        return [seen_by("controller", self.reach, request.endpoint) for request in requests]

    def firewall(self, effect: int) -> None:
        self.reach = dict.fromkeys(self.reach, effect)

    def task(self, choice: str = router.AUTO) -> list[sweep.Result]:
        """One sweep of a new task."""
        requests = [sweep.Request(endpoint, "/gossip") for endpoint in NODES.values()]
        return router.Router(self, choice).sweep(self, requests, 1.0)

    def askers(self, choice: str = router.AUTO) -> list[str]:
        return [result.error or result.body.decode() for result in self.task(choice)]


@pytest.fixture
def network(monkeypatch, tmp_path):
    made = Network()
    monkeypatch.setattr(notes.constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(relay, "knock", made.knock)
    # No thread is too late on a busy computer.
    for name in ("HEAD_START_S", "NEXT_LOGIN_S", "FINDING_S"):
        monkeypatch.setattr(router, name, 60.0)
    return made


def test_a_controller_that_reaches_the_nodes_logs_in_nowhere(network):
    assert network.askers() == ["controller"] * 3
    assert not any(machine.is_up for machine in network.machines.values())


def test_nor_does_it_for_a_node_that_is_stopped(network):
    network.reach[NODES["es3"]] = REFUSED
    assert network.askers() == ["controller", "controller", "refused"]
    assert not any(machine.is_up for machine in network.machines.values())


@pytest.mark.parametrize("effect", [SILENT, REFUSED])
def test_behind_a_firewall_a_machine_asks_and_the_way_is_found_once_in_a_run(network, effect):
    network.firewall(effect)
    assert [network.askers(), network.askers()] == [["es1"] * 3] * 2
    assert (network.knocks, network.machines["es1"].asked) == (3, ["knock", "sweep", "sweep"])


def test_a_firewall_that_refuses_is_found_when_the_nodes_have_started(network):
    network.firewall(REFUSED)
    first = network.machines["es1"]
    running, first.reach = first.reach, dict(network.reach)
    assert network.askers() == ["refused"] * 3
    first.reach = running
    assert network.askers() == ["es1"] * 3


def test_each_node_has_its_own_way(network):
    network.reach[NODES["es2"]] = SILENT
    assert network.askers() == ["controller", "es1", "controller"]


def test_another_machine_asks_when_the_first_goes_down(network):
    network.firewall(SILENT)
    network.askers()
    network.machines["es1"].fault = "Connection timed out"
    assert set(network.askers()) in ({"es2"}, {"es3"})


def test_a_machine_that_hangs_is_not_waited_for(network, monkeypatch):
    monkeypatch.setattr(router, "NEXT_LOGIN_S", 0.01)
    network.firewall(SILENT)
    hangs = network.machines["es1"].hangs = threading.Event()
    try:
        assert set(network.askers()) in ({"es2"}, {"es3"})
    finally:
        hangs.set()


def test_a_controller_that_reaches_others_gives_up_on_machines_that_hang(network, monkeypatch):
    monkeypatch.setattr(router, "FINDING_S", 0.05)
    network.reach[NODES["es1"]] = SILENT
    hangs = threading.Event()
    for machine in network.machines.values():
        machine.hangs = hangs
    try:
        assert network.askers() == ["timeout", "controller", "controller"]
    finally:
        hangs.set()


def test_a_machine_that_is_cut_off_does_not_make_the_others_look_dead(network):
    network.firewall(SILENT)
    network.machines["es1"].reach |= {NODES["es2"]: SILENT, NODES["es3"]: SILENT}
    assert [network.askers(), network.askers()] == [["es1", "es2", "es3"]] * 2


def test_without_any_way_each_result_says_why(network):
    network.firewall(SILENT)
    for machine in network.machines.values():
        machine.fault = "Permission denied (publickey)"
    why = "no host could ask for the controller (es1, es2, es3: Permission denied (publickey))"
    assert [(result.is_unreached, result.detour) for result in network.task()] == [(True, why)] * 3


def test_a_machine_that_was_slow_is_the_last_choice_but_a_choice(network):
    network.firewall(SILENT)
    notes.mark_slow("es1")
    assert network.askers() == ["es2"] * 3
    network.machines["es2"].fault = network.machines["es3"].fault = "down"
    assert network.askers() == ["es1"] * 3


def test_a_machine_is_tried_again_after_a_while(network, monkeypatch):
    network.firewall(SILENT)
    for host in NODES:
        notes.mark_down(host, "it reboots")
    assert network.askers() == ["timeout"] * 3
    later = time.time() + notes.DOWN_S + 1
    monkeypatch.setattr(time, "time", lambda: later)
    assert network.askers() == ["es1"] * 3


def test_the_variable_forces_either_way(network):
    assert network.askers(router.MACHINES) == ["es1"] * 3
    network.firewall(SILENT)
    assert network.askers(router.CONTROLLER) == ["timeout"] * 3
    assert network.knocks == 0


def test_a_controller_that_must_not_ask_does_not_where_no_machine_can(network):
    for machine in network.machines.values():
        machine.fault = "down"
    assert network.askers(router.MACHINES) == ["unreachable"] * 3
    with pytest.raises(GossipError, match="no host could ask"):
        router.Router(network, router.MACHINES).send(RESIGN)


def test_a_change_is_not_sent_again_through_another_machine(network):
    way = router.Router(network, router.MACHINES)
    assert way.send(RESIGN).body == b"es1"
    network.machines["es1"].fault = "Broken pipe"
    with pytest.raises(GossipError, match="no answer through es1: Broken pipe"):
        way.send(RESIGN)
    assert [machine.asked for machine in network.machines.values()] == [["send", "send"], [], []]


@pytest.mark.parametrize(("choice", "count"), [(router.AUTO, 3), (router.MACHINES, 3), (router.CONTROLLER, 0)])
def test_a_machine_that_works_resolves_a_name_unless_only_the_controller_may_ask(network, choice, count):
    network.machines["es1"].fault = "no route to host"
    assert len(router.Router(network, choice).lookup(Endpoint("orders.test", 2113), 1.0)) == count


LOGIN = {"Authorization": "Basic c2VjcmV0"}


def send_password(network, monkeypatch, choice=router.AUTO, **changes) -> str:
    """Return who has sent a request with a password."""
    monkeypatch.setattr(client, "send_from_here", lambda _message: client.Answer(200, "OK", {}, b"controller"))
    return router.Router(network, choice).send(RESIGN._replace(headers=LOGIN, **changes)).body.decode()


def test_without_tls_a_password_goes_through_a_machine_and_nothing_else_does(network, monkeypatch):
    assert network.askers() == ["controller"] * 3
    network.user = LOGIN
    assert (network.askers(), send_password(network, monkeypatch)) == (["es1"] * 3, "es1")
    network.user = {}
    assert network.askers() == ["controller"] * 3


def test_a_password_needs_no_machine_with_tls_on_loopback_or_if_the_operator_says_so(network, monkeypatch):
    monkeypatch.setattr(router.Display(), "warning", pytest.fail)
    network.user, local = LOGIN, Endpoint("127.0.0.11", 2113)
    network.reach[local] = OPEN
    assert send_password(network, monkeypatch, endpoint=local) == "controller"
    assert send_password(network, monkeypatch, router.CONTROLLER) == "controller"
    assert network.askers(router.CONTROLLER) == ["controller"] * 3
    network.tls = object()
    assert (network.askers(), send_password(network, monkeypatch, tls=network.tls)) == (
        ["controller"] * 3,
        "controller",
    )


def test_a_password_is_withheld_while_the_machines_are_down(network, monkeypatch):
    network.user = LOGIN
    for machine in network.machines.values():
        machine.fault = "down"
    assert all(result.error and "-e eventstore_query_from=controller" in result.text for result in network.task())
    with pytest.raises(GossipError, match="-e eventstore_query_from=controller"):
        send_password(network, monkeypatch)


def test_hosts_that_can_never_relay_get_the_password_from_the_controller_with_a_warning(network, monkeypatch):
    warnings = []
    monkeypatch.setattr(router.Display(), "warning", warnings.append)
    network.machines = {}
    assert (send_password(network, monkeypatch), warnings) == ("controller", [router.PLAIN])
