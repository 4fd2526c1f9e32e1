# SPDX-License-Identifier: GPL-3.0-or-later
"""A Windows host stops a node only under a claim, after a fresh look at the cluster, and with the lease if any."""

from __future__ import annotations

import re
import types
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows.answers import Ran
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import permission
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.claim import Claim
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import guard
from tests.doubles.gossip.answers import HEALTHY, REFUSED, node
from tests.doubles.service_tasks import make_client
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

NODES = [{"kind": "database", "address": f"10.0.0.{number}:2113"} for number in (1, 2, 3)]
WHOLE = [node(number, HEALTHY) for number in (1, 2, 3)]
ONE_DOWN = [*WHOLE[:2], node(3, REFUSED)]
STOP = Stop("es", (frozenset({Endpoint("10.0.0.2", 2112)}),), 3)
COMMANDS = [["net.exe", "stop", "es"]]
STOPPED, RIVAL = "ES1:CLAIMED\nstopped\nES1:RC:0", "ES1:RIVALS:Established 10.0.0.2:2113 10.0.0.3:700"


class Host(MemoryHost):
    """``claims``: the scripts that could have stopped the node. Each gets the next of ``replies``."""

    def __init__(self) -> None:
        super().__init__()
        self.answers["EsTime"] = "TIME:0001-01-01T00:01:00"
        self.replies, self.claims, self.gossip = [STOPPED], list[str](), WHOLE

    def run_alone(self, part: str) -> str:
        self.claims.append(part)
        return self.replies.pop(0)


class Lease:
    def __init__(self, answer: bool | LeaseHeld) -> None:
        self.answer, self.is_held, self.requests = answer, False, 0

    def take(self, _seconds: float) -> bool:
        self.requests += 1
        if isinstance(self.answer, LeaseHeld):
            raise self.answer
        self.is_held = self.answer
        return self.is_held

    def renew(self, _seconds: float) -> bool:
        return self.is_held

    def release(self) -> None:
        self.is_held = False


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch, clock: list[float]) -> Host:
    def sleep(_seconds: float) -> None:
        clock[0] += 1

    made = Host()
    # The connections of the controller say nothing about the host.
    monkeypatch.setattr(Claim, "rivals", lambda _self: [Endpoint("10.0.0.9", 700)])
    monkeypatch.setattr(query, "ask", lambda *_asked: made.gossip)
    monkeypatch.setattr(permission, "REST_S", 0)
    monkeypatch.setattr(guard, "time", types.SimpleNamespace(monotonic=lambda: clock[0], sleep=sleep))
    return made


def permit(host: Host, lease: Lease | None = None, stop: Stop = STOP, **given: t.Any) -> t.ContextManager[t.Any]:
    cluster: t.Any = make_client({"name": "c", "endpoints": NODES, "cluster_size": 3, **given})
    cluster.make_lease_client = lambda: lease
    return guard.permit(host, cluster, stop, hold_s=10)


def test_the_host_connects_to_the_other_nodes_and_looks_for_rivals_on_its_own(host: Host, clock: list[float]) -> None:
    clock[0] = 5
    with permit(host) as permitted:
        assert not permitted.is_confirmed
        assert permitted.send(COMMANDS) == Ran(0, "stopped")
    assert permitted._watch.stopped_at == 5
    (claim,) = host.claims
    assert sorted(re.findall(r"EsLink \d+ '(\S+)' 2113", claim)) == ["10.0.0.1", "10.0.0.3"]
    assert r"(10\.0\.0\.2:2112|10\.0\.0\.2:2113)" in claim
    assert " 700000000 { & 'net.exe' 'stop' 'es'" in claim
    assert (permitted.is_confirmed, permitted.warnings, host.commands) == (True, [], ["net.exe stop es"])


def test_only_an_override_or_a_service_without_nodes_needs_no_quorum(host: Host) -> None:
    host.gossip = ONE_DOWN
    for host.is_dry_run in (True, False):
        with pytest.raises(ServiceError, match="not stopped"), permit(host):
            pass
    with pytest.raises(ServiceError, match="cluster is not set"), guard.permit(host, None, STOP, hold_s=10):
        pass
    with permit(host, override="c") as one, permit(host, stop=Stop("es", ())) as other:
        assert type(one) is type(other) is permission.Permission


def test_a_node_that_is_known_only_from_gossip_is_claimed_by_the_address_of_its_process(host: Host) -> None:
    host.gossip = WHOLE[::2]
    with permit(host) as permitted:
        permitted.send(COMMANDS)
    assert r"(10\.0\.0\.2:2112)" in host.claims[0]


def test_a_dry_run_takes_no_lease_and_can_send_no_stop(host: Host) -> None:
    host.is_dry_run, lease = True, Lease(True)
    with permit(host, lease) as permitted:
        assert (type(permitted), lease.requests) == (permission.Permission, 0)


def test_no_stop_is_sent_if_another_node_has_failed_since_the_decision(host: Host) -> None:
    with permit(host) as permitted:
        host.gossip = ONE_DOWN
        with pytest.raises(ServiceError, match="it would take down"):
            permitted.send(COMMANDS)
    assert host.claims == []


def test_no_stop_is_sent_if_another_run_has_got_the_lease(host: Host) -> None:
    lease = Lease(True)
    with permit(host, lease) as permitted:
        lease.is_held, lease.answer = False, LeaseHeld("taken", codes=["lease-held"])
        with pytest.raises(LeaseHeld, match="taken"):
            permitted.send(COMMANDS)
    assert host.claims == []


@pytest.mark.parametrize(
    ("answer", "has_built_in", "warnings"),
    [(True, True, 0), (False, True, 1), (False, False, 0), (LeaseHeld("silent", codes=["no-lease"]), False, 0)],
)
def test_only_built_in_managers_are_expected_to_grant_a_lease(
    host: Host, answer: bool | LeaseHeld, has_built_in: bool, warnings: int
) -> None:
    machines = {"a": {"platform": "windows", "manager": True}, "b": {"platform": "linux", "manager": has_built_in}}
    host.plan, lease = {"hosts": machines}, Lease(answer)
    with permit(host, lease) as permitted:
        permitted.send(COMMANDS)
        permitted.keep()
    assert (len(permitted.warnings), len(host.claims), lease.is_held) == (warnings, 1, False)


def test_built_in_managers_that_do_not_answer_prevent_the_stop(host: Host) -> None:
    host.plan = {"hosts": {name: {"platform": name, "manager": True} for name in ("linux", "windows")}}
    with pytest.raises(LeaseHeld), permit(host, Lease(LeaseHeld("silent", codes=["no-lease"]))):
        pass


@pytest.mark.parametrize(
    ("replies", "wait_s", "code"),
    [([RIVAL] * 5, 3, "lease-held"), (["ES1:LATE"] * 3, 0, "paused"), (["ES1:ERROR:1|no"] * 3, 0, "claim-blocked")],
)
def test_a_rival_is_waited_for_and_other_failures_are_tried_three_times(
    host: Host, replies: list[str], wait_s: int, code: str
) -> None:
    host.replies = list(replies)
    with permit(host, wait=wait_s) as permitted, pytest.raises(ServiceError) as caught:
        permitted.send(COMMANDS)
    assert (list(caught.value.codes), host.replies, host.commands, permitted.is_confirmed) == ([code], [], [], False)


def test_a_stop_with_an_unknown_outcome_is_not_repeated(host: Host) -> None:
    host.replies = ["ES1:CLAIMED\ncut off", "noise"]
    with permit(host) as permitted:
        assert permitted.send(COMMANDS) == Ran(-1, "cut off")
        with pytest.raises(HostError, match="not known whether the service was stopped"):
            permitted.send(COMMANDS)
