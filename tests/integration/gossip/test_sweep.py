# SPDX-License-Identifier: GPL-3.0-or-later
"""The sweep against servers that do whatever servers can do to it."""

from __future__ import annotations

import subprocess
import time
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.sweep import Request
from tests.doubles.gossip.server import WAYS, Act

ROOT = Path(__file__).parents[3]
BODY = b'{"answer": "' + b"x" * 700 + b'"}'

EXPECTED = {
    "whole": "",
    "chunked": "",
    "until-close": "",
    "hang": sweep.TIMEOUT,
    "close": sweep.CLOSED,
    "reset": sweep.CLOSED,
    "cut": sweep.CLOSED,
    "drip": sweep.TIMEOUT,
    "huge": sweep.TOO_LONG,
    "huge-chunked": sweep.TOO_LONG,
    "raw": sweep.NOT_HTTP,
}


def requests_to(*addresses: str) -> list[Request]:
    return [Request(Endpoint.parse(address), "/gossip") for address in addresses]


def test_every_way_to_answer_in_one_sweep(scripted_cluster):
    assert EXPECTED.keys() == WAYS.keys()
    addresses = {f"127.0.59.{number}:2113": way for number, way in enumerate(WAYS, start=1)}
    for address, way in addresses.items():
        scripted_cluster.answer(address, "/gossip", Act(BODY, way=way))
    start = time.monotonic()
    results = sweep.Sweeper().sweep(requests_to(*addresses), timeout_s=3)
    assert 3 <= time.monotonic() - start < 6  # two of them take all the time that they get
    assert {way: result.error for way, result in zip(addresses.values(), results)} == EXPECTED
    for way, result in zip(addresses.values(), results):
        assert result.body == (b"" if EXPECTED[way] else BODY)
        assert bool(result.text) == bool(result.error)
        assert result.seconds >= 2.9 or EXPECTED[way] != sweep.TIMEOUT


def test_curl_reads_the_same(scripted_cluster):
    for number, way in enumerate(("whole", "chunked", "until-close"), start=1):
        address = f"127.0.59.{number}:2113"
        scripted_cluster.answer(address, "/gossip", Act(BODY, way=way))
        (result,) = sweep.Sweeper().sweep(requests_to(address), timeout_s=2)
        curl = subprocess.run(["curl", "-s", f"http://{address}/gossip"], capture_output=True, check=True)  # noqa: S607
        assert result.body == curl.stdout == BODY


def test_refusals_and_statuses(scripted_cluster):
    scripted_cluster.answer("127.0.59.1:2113", "/other", Act(b"{}"))
    scripted_cluster.answer("127.0.59.2:2113", "/gossip", Act(b"no", status=408))
    missing, late, refused, refused6, nowhere = sweep.Sweeper().sweep(
        requests_to("127.0.59.1:2113", "127.0.59.2:2113", "127.0.59.3:2113", "[::1]:9", "255.255.255.255:80"),
        timeout_s=2,
    )
    assert (missing.error, missing.status) == (sweep.STATUS, 404)
    assert (late.error, late.status, late.text) == (sweep.STATUS, 408, "HTTP status 408 Request Timeout")
    assert refused.error == sweep.REFUSED
    assert refused6.error in (sweep.REFUSED, sweep.UNREACHABLE)
    assert nowhere.error == sweep.UNREACHABLE


def test_a_server_that_changes_while_it_runs(scripted_cluster):
    address = "127.0.59.1:2113"
    scripted_cluster.answer(address, "/gossip", Act(b"{}"))
    assert sweep.Sweeper().sweep(requests_to(address), timeout_s=2)[0].error == ""
    scripted_cluster.refuse(address)
    assert sweep.Sweeper().sweep(requests_to(address), timeout_s=2)[0].error == sweep.REFUSED
    scripted_cluster.answer(address, "/gossip", Act(b"{}", delay_s=0.2))
    result = sweep.Sweeper().sweep(requests_to(address), timeout_s=2)[0]
    assert result.error == ""
    assert 0.2 <= result.seconds < 2


def test_few_threads_are_enough_for_many_endpoints(scripted_cluster, monkeypatch):
    monkeypatch.setattr(sweep, "MAX_THREADS", 4)
    addresses = [f"127.1.51.{number}:2113" for number in range(1, 61)]
    for address in addresses:
        scripted_cluster.answer(address, "/gossip", Act(address.encode()))
    results = sweep.Sweeper().sweep(requests_to(*addresses), timeout_s=5)
    assert [result.body.decode() for result in results] == addresses


def test_who_could_not_be_asked_in_time_is_told_so(scripted_cluster, monkeypatch):
    monkeypatch.setattr(sweep, "MAX_THREADS", 1)
    for number in (1, 2):
        scripted_cluster.answer(f"127.0.59.{number}:2113", "/gossip", Act(way="hang"))
    first, second = sweep.Sweeper().sweep(requests_to("127.0.59.1:2113", "127.0.59.2:2113"), timeout_s=0.2)
    assert first.text == "connected, but no whole answer within 0.2 s"
    assert not first._replace(text="").is_unreached
    assert second.text == "not asked within 0.2 s"


@pytest.mark.parametrize("way", ["hang", "drip"])
def test_one_deadline_for_all(scripted_cluster, way):
    addresses = [f"127.1.53.{number}:2113" for number in range(1, 101)]
    for address in addresses:
        scripted_cluster.answer(address, "/gossip", Act(b"{}", way=way))
    start = time.monotonic()
    results = sweep.Sweeper().sweep(requests_to(*addresses), timeout_s=0.5)
    assert time.monotonic() - start < 10  # one after the other they take 50 s
    assert {result.error for result in results} == {sweep.TIMEOUT}
