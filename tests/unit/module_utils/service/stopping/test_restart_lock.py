# SPDX-License-Identifier: GPL-3.0-or-later
"""The restart lock is waited for, lasts while it is extended, and is known to be lost."""

from __future__ import annotations

from unittest.mock import Mock, call

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.lease import LeaseHeld
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.restart_lock import (
    ByClaim,
    ByLease,
    report_rival,
)
from tests.doubles.waited_time import WaitedTime
from tests.unit.module_utils.service.stopping.test_lease import Managers

NODES, RIVALS = [Endpoint("es2", 2113)], [Endpoint("es3", 700)]


def test_a_lease_is_waited_for_extended_and_released(monkeypatch: pytest.MonkeyPatch) -> None:
    managers, clock = Managers(monkeypatch, "taken"), WaitedTime(monkeypatch)
    lock = ByLease(managers.connect(), seconds=30, wait_s=2, breaks="")
    with pytest.raises(LeaseHeld):
        lock.reserve()
    clock.events[4] = lambda: managers.connect().end("bob")
    assert (lock.reserve(), lock.secure(NODES)) == (True, True)
    lock.extend(90)
    assert managers.tables[0].holder().left_s == 90
    lock.release()
    assert (lock.secure(NODES), managers.list_owners()) == (False, [""])


def test_the_named_lease_is_broken_only_once(monkeypatch: pytest.MonkeyPatch) -> None:
    managers = Managers(monkeypatch, "taken")
    lock = ByLease(managers.connect(), seconds=30, wait_s=0, breaks="bob")
    assert lock.reserve()
    lock.release()
    managers.connect("bob").take(30)
    with pytest.raises(LeaseHeld):
        lock.reserve()


def test_a_claim_is_waited_for_and_renewed_only_while_it_is_held(monkeypatch: pytest.MonkeyPatch) -> None:
    WaitedTime(monkeypatch)
    found = iter([RIVALS, RIVALS, RIVALS, []])
    claim = Mock(attempt=lambda _nodes: next(found), unseen={NODES[0]: "blocked"})
    lock = ByClaim(claim, wait_s=1, explain=lambda rivals: report_rival(rivals[0].host, "es"))
    with pytest.raises(LeaseHeld, match=r"es3.*\[lease-held]"):
        lock.secure(NODES)
    lock.extend(60)
    assert (lock.secure(NODES), list(lock.unseen)) == (True, NODES)
    lock.extend(60)
    assert lock.reserve()  # for another decision
    lock.extend(60)
    assert claim.mock_calls == [call.renew(NODES), call.drop()]
