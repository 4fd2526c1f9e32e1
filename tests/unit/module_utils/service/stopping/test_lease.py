# SPDX-License-Identifier: GPL-3.0-or-later
"""What one manager lends and reads, and what a client makes of the answers of all."""

from __future__ import annotations

import json
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import lease
from es_manager import leases


class Clock:
    now = 100.0

    def __call__(self) -> float:
        return self.now


@pytest.fixture
def clock():
    return Clock()


def ask(book, owner, seconds, token="", **more):
    return book.ask(lease.Request(owner, seconds, token, **more))


def test_one_owner_at_a_time_until_it_gives_back(clock):
    book = leases.LeaseTable(clock=clock)
    assert book.holder() == lease.Lease()
    assert ask(book, "a", 30)
    clock.now += 10
    assert not ask(book, "b", 30)
    assert not ask(book, "b", 0)  # nobody gives back what another has
    assert book.holder() == lease.Lease("a", 10.0, 20.0)
    assert ask(book, "a", 0)
    assert book.holder() == lease.Lease()
    assert ask(book, "b", 30)


def test_it_expires_and_is_prolonged(clock):
    book = leases.LeaseTable(clock=clock)
    ask(book, "a", 30)
    clock.now += 20
    assert ask(book, "a", 30)
    clock.now += 29
    assert book.holder() == lease.Lease("a", 49.0, 1.0)
    clock.now += 1
    assert book.holder() == lease.Lease()
    assert ask(book, "b", 1)
    assert book.holder().held_s == 0.0


@pytest.mark.parametrize("seconds", [0, 30])
@pytest.mark.parametrize("token", ["", "of-b", "of-a-2"])
def test_the_owner_s_name_is_not_enough_to_end_or_to_take_a_lease(clock, seconds, token):
    book = leases.LeaseTable(clock=clock)
    assert ask(book, "a", 30, "of-a")
    assert not ask(book, "a", seconds, token)
    assert not ask(book, "a", seconds, token, renew=True)
    assert book.holder() == lease.Lease("a", 0.0, 30.0)
    assert ask(book, "a", 0, "of-a")
    assert book.holder() == lease.Lease()


def test_an_operator_breaks_it_by_the_owner_s_name(clock):
    book = leases.LeaseTable(clock=clock)
    ask(book, "a", 30, "of-a")
    assert not ask(book, "b", 0, breaks=True)
    assert ask(book, "a", 0, breaks=True)
    assert book.holder() == lease.Lease()


def test_what_was_lost_meanwhile_is_not_renewed(clock):
    book = leases.LeaseTable(clock=clock)
    assert not ask(book, "a", 30, "of-a", renew=True)  # a manager that was restarted has forgotten it
    assert ask(book, "a", 30, "of-a")
    assert ask(book, "a", 40, "of-a", renew=True)
    assert book.holder().left_s == 40
    clock.now += 41
    assert not ask(book, "a", 30, "of-a", renew=True)
    assert book.holder() == lease.Lease()
    assert ask(book, "b", 1, "of-b")
    assert ask(book, "b", 0, "of-b")
    assert not ask(book, "a", 30, "of-a", renew=True)  # another one has had it and has given it back


def test_the_token_is_in_no_text():
    request = lease.Request("a", 1.0, "s3cret")
    assert "s3cret" not in f"{request} {request!r}"
    assert "s3cret" not in str(lease.Lease("a", 1.0, 1.0).to_wire())


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"\xff",
        b"[]",
        b"null",
        b"[" * 100_000,
        b"{}",
        b'{"owner": "", "seconds": 1}',
        b'{"owner": 1, "seconds": 1}',
        b'{"owner": "a\\nb", "seconds": 1}',
        b'{"owner": "%s", "seconds": 1}' % (b"a" * 201),
        b'{"owner": "a"}',
        b'{"owner": "a", "seconds": "1"}',
        b'{"owner": "a", "seconds": true}',
        b'{"owner": "a", "seconds": -1}',
        b'{"owner": "a", "seconds": 3601}',
        b'{"owner": "a", "seconds": NaN}',
        b'{"owner": "a", "seconds": 1e999}',
        b'{"owner": "a", "seconds": 1, "token": 1}',
        b'{"owner": "a", "seconds": 1, "token": null}',
        b'{"owner": "a", "seconds": 1, "token": "a\\nb"}',
        b'{"owner": "a", "seconds": 1, "token": "\\ud800"}',
        b'{"owner": "a", "seconds": 1, "token": "%s"}' % (b"a" * 65),
        b'{"owner": "a", "seconds": 1, "renew": 1}',
        b'{"owner": "a", "seconds": 0, "break": "yes"}',
        b'{"owner": "a", "seconds": 1, "break": true}',
        b'{"owner": "a", "seconds": 0, "break": true, "renew": true}',
    ],
)
def test_what_is_no_request_for_a_lease(body):
    with pytest.raises(ValueError, match=r"."):
        leases.parse(body)


@pytest.mark.parametrize(
    "request_",
    [
        lease.Request("alice@control:1:node1", 0.0),
        lease.Request("alice@control:1:node1", 30.0, "s3cret", renew=True),
        lease.Request("alice@control:1:node1", 0.0, breaks=True),
    ],
)
def test_a_request_is_read_back(request_):
    assert leases.parse(json.dumps(request_.to_wire()).encode()) == request_


def test_a_request_of_an_earlier_release_is_read():
    assert leases.parse(b'{"owner": "a", "seconds": 30}') == lease.Request("a", 30.0)


def test_a_holder_in_words():
    assert str(lease.Lease("alice@control:1:node1", 3.2, 56.8)) == (
        "alice@control:1:node1 has held it for 3 s; it expires in 57 s"
    )


# -- the client --------------------------------------------------------------------------------------------------------


class Managers:
    """Managers that are free, taken by bob, old (without leases), down, refusing or garbled, and answer in this order.

    A request arrives only when it is waited for, or at ``deliver``.
    """

    def __init__(self, monkeypatch: pytest.MonkeyPatch, states: str) -> None:
        self.states, self.clock = states.split(), Clock()
        self.endpoints = [Endpoint("127.0.0.1", number) for number in range(len(self.states))]
        self.tables = [leases.LeaseTable(clock=self.clock) for _state in self.states]
        self._under_way: list[SimpleNamespace] = []
        for table, state in zip(self.tables, self.states):
            if state == "taken":
                ask(table, "bob", 30, "of-bob")
        pool = SimpleNamespace(submit=self._submit, shutdown=lambda wait: wait and self.deliver())
        monkeypatch.setattr(lease, "ThreadPoolExecutor", lambda _size: pool)
        monkeypatch.setattr(lease, "as_completed", iter)
        monkeypatch.setattr(lease, "wait", self.deliver)
        monkeypatch.setattr(lease.client, "send", self._answer)

    def connect(self, owner: str = "ann") -> lease.LeaseClient:
        return lease.LeaseClient(self.endpoints, owner, cluster="orders")

    def list_owners(self) -> list[str]:
        return [table.holder().owner for table in self.tables]

    def deliver(self, only: t.Container[SimpleNamespace] | None = None) -> None:
        for request in [each for each in self._under_way if only is None or each in only]:
            request.result()

    def _submit(self, post: t.Callable[..., object], *arguments: object) -> SimpleNamespace:
        def arrive() -> object:
            self._under_way.remove(request)
            return post(*arguments)

        request = SimpleNamespace(result=arrive)
        self._under_way.append(request)
        return request

    def _answer(self, _method: str, manager: Endpoint, _path: str, body: bytes, **_more: object) -> SimpleNamespace:
        state, table = self.states[manager.port], self.tables[manager.port]
        if state == "down":
            raise GossipError("no connection")
        if state in ("old", "refusing", "garbled"):
            return SimpleNamespace(status={"old": 404, "refusing": 403, "garbled": 200}[state], body=b"not from there")
        status = 200 if table.ask(leases.parse(body)) else 409
        return SimpleNamespace(status=status, body=json.dumps(table.holder().to_wire()).encode())


@pytest.mark.parametrize(
    ("states", "is_held"), [("down free free", True), ("taken free free", True), ("free old down", False)]
)
def test_a_majority_grants_the_lease_or_has_none(monkeypatch: pytest.MonkeyPatch, states: str, is_held: bool) -> None:
    client = Managers(monkeypatch, states).connect()
    assert client.take(30) is is_held
    assert client.renew(30)


@pytest.mark.parametrize(
    ("states", "said"),
    [
        ("taken taken free", r"bob has held it .*\[lease-held]"),
        ("taken old old", r"\[lease-held]"),
        ("free free down down", r"2 of 4 managers .*no connection.*\[no-lease]"),
        ("free refusing garbled", r"not from there.*got something else.*\[no-lease]"),
    ],
)
def test_without_a_majority_nothing_is_held(monkeypatch: pytest.MonkeyPatch, states: str, said: str) -> None:
    managers = Managers(monkeypatch, states)
    client, before = managers.connect(), managers.list_owners()
    with pytest.raises(lease.LeaseHeld, match=said):
        client.take(30)
    assert managers.list_owners() == before
    assert not client.renew(30)


@pytest.mark.parametrize(("states", "is_renewed"), [("free free down", False), ("free old old", True)])
def test_an_expired_lease_is_not_taken_by_a_renewal(
    monkeypatch: pytest.MonkeyPatch, states: str, is_renewed: bool
) -> None:
    managers = Managers(monkeypatch, states)
    client = managers.connect()
    client.take(30)
    managers.clock.now += 30
    assert client.renew(30) is is_renewed
    assert managers.list_owners() == ["", "", ""]


def test_a_slow_manager_delays_no_stop_and_keeps_no_lease_after_the_release(monkeypatch: pytest.MonkeyPatch) -> None:
    managers = Managers(monkeypatch, "free free free")
    client = managers.connect()
    client.take(30)
    assert managers.list_owners() == ["ann", "ann", ""]
    client.release()
    assert managers.list_owners() == ["", "", ""]
    managers.deliver()
    assert managers.list_owners() == ["", "", ""]


def test_another_process_ends_a_lease_only_by_breaking_it_by_name(monkeypatch: pytest.MonkeyPatch) -> None:
    managers = Managers(monkeypatch, "taken free free")
    managers.connect().take(30)
    with pytest.raises(lease.LeaseHeld):
        managers.connect().take(30)
    assert managers.list_owners() == ["bob", "ann", "ann"]
    managers.connect("eve").end("ann")
    assert managers.list_owners() == ["bob", "", ""]
