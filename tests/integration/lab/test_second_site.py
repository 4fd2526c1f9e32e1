# SPDX-License-Identifier: GPL-3.0-or-later
"""Replicas that are promoted by hand lose events in the orders in which real ones did, and keep them in the others."""

from __future__ import annotations

import signal
import struct
import typing as t
import uuid

import pytest

from tests.doubles.certificates import leaf, rsa_key
from tests.integration.lab.modern_nodes import ADMIN, ModernNodes, ask, build, until

pytestmark = pytest.mark.slow
IPS = tuple(f"127.0.198.{last}" for last in range(11, 17))
OLD, NEW = (1, 2, 3), (4, 5, 6)
PROMOTED = {"GossipSeed": ",".join(f"{ip}:2113" for ip in IPS[3:])}


@pytest.fixture
def sites(request: pytest.FixtureRequest, tmp_path) -> t.Iterator[ModernNodes]:
    """Three voters and three replicas; with TLS if the test's parameter says so."""
    seeds = ",".join(f"{ip}:2113" for ip in IPS[:3])
    nodes = ModernNodes(build("26.1.0", tmp_path), tmp_path, IPS, ClusterSize=3, GossipSeed=seeds)
    if getattr(request, "param", False):
        nodes.secure()
    try:
        nodes.start(*OLD)
        nodes.start(*NEW, ReadOnlyReplica=True)
        nodes.wait_healthy("Leader", *["Follower"] * 2, *["ReadOnlyReplica"] * 3)
        yield nodes
    finally:
        nodes.close()


def write(nodes: ModernNodes, *readers: int) -> str:
    """Write an event through the first of these nodes, and wait until all of them have it."""
    event = str(uuid.uuid4())
    until("it is acknowledged", lambda: nodes.write(readers[0], event, user=ADMIN).status == 201)
    until("all have it", lambda: all(event in nodes.read(number, user=ADMIN) for number in readers))
    return event


def kill(nodes: ModernNodes, *numbers: int) -> None:
    for number in numbers:
        nodes.end(number, signal.SIGKILL)


def send(nodes: ModernNodes, sign: signal.Signals, *numbers: int) -> None:
    for number in numbers:
        nodes.processes[number].send_signal(sign)


def test_a_replica_lists_its_lost_leader_as_alive_for_a_while(sites: ModernNodes) -> None:
    leader = f"{sites.ips[sites.leader()]}:2113"
    kill(sites, *sites.others()[:2], sites.leader())
    assert (sites.state(4), sites.gossip(4)[leader]) == ("readonlyreplica", "Leader")
    until("it knows", lambda: sites.state(4) == "readonlyleaderless")
    until("it lists the leader as dead", lambda: sites.gossip(4)[leader] == "Leader dead")
    assert sites.ask(4, "/health/live").status == 204
    assert (sites.directory / "4/db/proposal.chk").read_bytes() == struct.pack("<q", -1)


@pytest.mark.parametrize(("first", "last", "is_kept"), [((4, 5), 6, False), ((4, 6), 5, True)])
def test_the_longest_log_is_cut_if_it_is_started_last(
    sites: ModernNodes, first: tuple[int, int], last: int, is_kept: bool
) -> None:
    kill(sites, 4, 5)
    event = write(sites, 1, 6)
    kill(sites, *OLD, 6)
    sites.start(*first, **PROMOTED)
    write(sites, *first)
    sites.start(last, **PROMOTED)
    for _end in () if is_kept else ("to ask for the truncation", "after it"):
        assert sites.wait(last) == 0
        sites.start(last, **PROMOTED)
    write(sites, *NEW)
    assert [event in sites.read(number) for number in NEW] == [is_kept] * 3


@pytest.mark.parametrize(("raised", "losers"), [(OLD, NEW), (NEW, OLD)])
def test_a_site_that_was_only_cut_off_joins_the_other_and_one_loses_its_events(
    sites: ModernNodes, raised: tuple[int, ...], losers: tuple[int, ...]
) -> None:
    kill(sites, *NEW)
    for number in raised:
        if number in OLD:
            kill(sites, number)
        (sites.directory / f"{number}/db/proposal.chk").write_bytes(struct.pack("<q", 1000 * number))
        if number in OLD:
            sites.start(number)
            write(sites, *OLD)
    write(sites, *OLD)
    send(sites, signal.SIGSTOP, *OLD)
    sites.start(*NEW, **PROMOTED)
    write(sites, *NEW)
    send(sites, signal.SIGCONT, *OLD)
    cuts = [sites.directory / f"{number}/db/truncate.chk" for number in losers]
    until("the losers cut their logs", lambda: all(path.read_bytes() != struct.pack("<q", -1) for path in cuts))


@pytest.mark.parametrize("sites", [True], indirect=True)
def test_another_common_name_keeps_the_sites_apart(sites: ModernNodes) -> None:
    kill(sites, *NEW)
    old = write(sites, *OLD)
    for number in NEW:
        sites.lay(number, leaf(sites.ips[number], key=rsa_key(number), common_name="second-site"))
    sites.start(*NEW, **PROMOTED)
    new = write(sites, *NEW)
    until("each refuses the old site", lambda: all("was denied because its CN" in sites.said(each) for each in NEW))
    for numbers, own, other in ((OLD, old, new), (NEW, new, old)):
        write(sites, *numbers)
        events = sites.read(numbers[0], user=ADMIN)
        assert (own in events, other in events) == (True, False)


def test_another_port_keeps_the_sites_apart_although_that_for_replication_stays(sites: ModernNodes) -> None:
    kill(sites, *NEW)
    write(sites, *OLD)
    for number in NEW:
        (sites.directory / f"{number}/db/proposal.chk").write_bytes(struct.pack("<q", 1000))
    sites.start(*NEW, NodePort=2114, GossipSeed=PROMOTED["GossipSeed"].replace("2113", "2114"))

    def count_leaders() -> int:
        return sum(b'"leader"' in ask(sites.ips[number], "/info", port=2114).body for number in NEW)

    until("the new site has a leader", count_leaders)
    write(sites, *OLD)  # their leader has called the replicas all the time
    proposals = [(sites.directory / f"{number}/db/proposal.chk").read_bytes() for number in OLD]
    assert max(struct.unpack("<q", proposal)[0] for proposal in proposals) < 1000
    assert count_leaders() == 1
