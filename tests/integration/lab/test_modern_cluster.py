# SPDX-License-Identifier: GPL-3.0-or-later
"""Clusters of stand-in nodes from 20.6 on do what real ones were measured to do."""

from __future__ import annotations

import contextlib
import signal
import ssl
import time
import typing as t
from pathlib import Path

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from lab.dns.server import DnsServer
from tests.doubles.certificates import authority, leaf, rsa_key
from tests.integration.lab.modern_nodes import ADMIN, ModernNodes, build, trusting, until

pytestmark = pytest.mark.slow
IPS = ("127.0.43.11", "127.0.43.12", "127.0.43.13")
FOURTH = "127.0.43.14"
Make = t.Callable[..., ModernNodes]


@pytest.fixture(scope="session")
def programs(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    directory = tmp_path_factory.mktemp("programs")
    return {version: build(version, directory) for version in ("23.10.6", "24.10.4", "26.1.0")}


@pytest.fixture
def make(programs: dict[str, Path], tmp_path: Path) -> t.Iterator[Make]:
    """Nodes of a version that are stopped after the test."""
    with contextlib.ExitStack() as stack:

        def made(version: str = "24.10.4", ips: t.Sequence[str] = IPS, **options: object) -> ModernNodes:
            nodes = ModernNodes(programs[version], tmp_path, ips, **options)
            stack.callback(nodes.close)
            return nodes

        yield made


def healthy(nodes: ModernNodes) -> ModernNodes:
    nodes.start()
    nodes.wait_healthy()
    return nodes


@pytest.mark.parametrize("version", ["23.10.6", "26.1.0"])
def test_the_leader_is_stopped_and_another_one_leads(make: Make, version: str) -> None:
    nodes = healthy(make(version))
    old = nodes.leader()
    ids = [f"0000000{number}-1111-4222-8333-000000000001" for number in range(5)]
    assert {nodes.write(old, each).status for each in ids} == {201}
    assert nodes.end(old) == 0
    last = nodes.said(old).splitlines()[-1]
    assert last.endswith("IS SHUT DOWN.")
    until("another one leads", lambda: nodes.leader() != old)
    until("both know", lambda: sorted(nodes.gossip(nodes.leader()).values()) == ["Follower", "Leader", "Unknown dead"])
    nodes.start(old)
    nodes.wait_healthy()
    assert nodes.state(old) == "follower"
    assert all(nodes.read(number) == ids for number in nodes.ips)


def test_a_seed_that_does_not_answer_is_a_dead_manager(make: Make) -> None:
    nodes = make()
    nodes.start(1)
    seeds = [f"{ip}:2113" for ip in IPS[1:]]
    until("both are dead", lambda: [nodes.gossip(1)[seed] for seed in seeds] == ["Manager dead ghost"] * 2)
    until("it has discovered no one", lambda: nodes.state(1) == "unknown")
    assert nodes.write(1).status == 503


def resign(nodes: ModernNodes) -> tuple[int, int]:
    """The leader before and after."""
    old = nodes.leader()
    assert nodes.ask(old, "/admin/node/resign", "POST", body=b"").status == 200
    until("no leader", lambda: nodes.state(old) != "leader")
    until("one leads", lambda: "leader" in [nodes.state(number) for number in nodes.processes])
    nodes.wait_healthy()
    return old, nodes.leader()


def test_a_leader_resigns_in_vain_up_to_23_10_unless_its_priority_is_lower(make: Make) -> None:
    nodes = make("23.10.6")
    nodes.environment["LAB_RESIGNS_IN_VAIN"] = "1"
    healthy(nodes)
    old, new = resign(nodes)
    assert new == old
    old, new = resign(nodes)
    assert new != old
    assert nodes.ask(new, "/admin/node/priority/-1", "POST", body=b"").status == 200
    old, new = resign(nodes)
    assert new != old
    follower = nodes.others()[0]
    assert nodes.ask(follower, "/admin/node/resign", "POST", body=b"").status == 200
    time.sleep(0.5)  # nothing is to happen
    assert nodes.leader() == new


@pytest.mark.parametrize(("version", "ends"), [("23.10.6", 1), ("24.10.4", 2)])
def test_a_leader_with_other_entries_truncates_at_its_next_start(make: Make, version: str, ends: int) -> None:
    nodes = healthy(make(version))
    old = nodes.leader()
    others = nodes.others()
    for number in others:
        nodes.end(number, signal.SIGKILL)
    assert nodes.write(old).status == 500, "only the leader has it"
    nodes.processes[old].send_signal(signal.SIGSTOP)
    nodes.start(*others)
    until("another one leads", lambda: "leader" in [nodes.state(number) for number in others])
    kept = nodes.write(others[0], stream="kept")
    assert kept.status == 201
    nodes.processes[old].send_signal(signal.SIGCONT)
    assert nodes.wait(old) == 0
    assert "Offline truncation will happen" in nodes.said(old)
    for _again in range(ends - 1):
        nodes.start(old)
        assert nodes.wait(old) == 0
        assert "Truncation successful. Shutting down." in nodes.said(old)
    nodes.start(old)
    nodes.wait_healthy()
    assert nodes.read(old) == []
    assert len(nodes.read(old, "kept")) == 1


def test_a_surplus_node_ends_and_with_the_option_stays_a_clone(make: Make) -> None:
    nodes = healthy(make())
    nodes.ips[4] = FOURTH
    nodes.start(4)
    until("one has ended", lambda: any(process.poll() is not None for process in nodes.processes.values()))
    (ended,) = [number for number, process in nodes.processes.items() if process.poll() is not None]
    assert nodes.wait(ended) == 0  # on a slow machine an old follower may have lost its place to the new one
    assert "THIS MEANS THAT THERE IS A SURPLUS OF NODES IN THE CLUSTER, SHUTTING DOWN." in nodes.said(ended)
    nodes.close()
    nodes.options["UnsafeAllowSurplusNodes"] = True
    nodes.start()
    nodes.wait_healthy("Clone", "Follower", "Follower", "Leader")


def test_a_read_only_replica_does_not_count(make: Make) -> None:
    nodes = healthy(make())
    nodes.ips[4] = FOURTH
    nodes.start(4, ReadOnlyReplica=True)
    nodes.wait_healthy("Follower", "Follower", "Leader", "ReadOnlyReplica")
    leader = nodes.leader()
    for number in set(nodes.others()) - {4}:
        nodes.end(number, signal.SIGKILL)
    until("the leader has no quorum", lambda: nodes.state(leader) == "unknown")
    until("the replica has no leader", lambda: nodes.state(4) == "readonlyleaderless")


def test_names_and_addresses_make_one_machine_two_members(make: Make) -> None:
    names = {f"node{number}.es.test": [ip] for number, ip in enumerate(IPS, 1)}
    with DnsServer(Endpoint("127.0.43.10", 15353), names):
        nodes = make()
        nodes.environment["LAB_NAMESERVERS"] = "127.0.43.10:15353"
        for number in nodes.ips:
            nodes.start(number, NodeHostAdvertiseAs=f"node{number}.es.test")
        nodes.wait_healthy()
        listed = nodes.gossip(1)
        assert sorted(name for name, words in listed.items() if "ghost" not in words) == sorted(
            f"{name}:2113" for name in names
        )
        ghosts = {name: words for name, words in listed.items() if "ghost" in words}
        assert set(ghosts) <= {f"{ip}:2113" for ip in IPS}
        assert all(words.startswith("Unknown") for words in ghosts.values())
        stopped = nodes.others()[0]
        nodes.end(stopped)
        nodes.start(stopped, NodeHostAdvertiseAs=f"node{stopped}.es.test")
        nodes.wait_healthy("Follower", "Follower", "Leader")
        until("its seeds live anew", lambda: "Manager ghost" in nodes.gossip(nodes.leader()).values())


# -- TLS -----------------------------------------------------------------------------------------------------------


@pytest.fixture
def secure(make: Make) -> ModernNodes:
    nodes = make()
    nodes.secure()
    nodes.environment["LAB_CONNECTION_LIFE_S"] = "2"
    return nodes


def served(nodes: ModernNodes, number: int) -> bytes:
    return ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate((nodes.ips[number], 2113)))


def seen(nodes: ModernNodes, by: int, who: int) -> str:
    return nodes.gossip(by)[f"{nodes.ips[who]}:2113"]


def test_a_certificate_for_another_address_is_noticed_by_the_others_alone(secure: ModernNodes) -> None:
    secure.lay(3, leaf("192.0.2.1", key=rsa_key(3)))
    secure.start()
    secure.tls = trusting(authority())
    secure.tls.check_hostname = False
    until("it follows", lambda: secure.state(3) == "follower")
    until("it sees all well", lambda: sorted(secure.gossip(3).values()) == ["Follower", "Follower", "Leader"])
    until("the others do not", lambda: [seen(secure, by, 3) for by in (1, 2)] == ["Follower dead"] * 2)
    assert "RemoteCertificateNameMismatch" in secure.said(1)
    left = next(number for number in secure.others() if number != 3)
    secure.end(secure.leader(), signal.SIGKILL)
    until("the leader is missed", lambda: secure.state(left) == "prereplica")
    time.sleep(4)  # an election takes less; this one never ends, as one of the two cannot be called
    assert secure.state(left) == "prereplica"


def test_a_reload_takes_good_files_and_no_bad_ones(secure: ModernNodes) -> None:
    healthy(secure)
    before = served(secure, 1)
    renewed = secure.lay(1, leaf(IPS[0], key=rsa_key(7)))
    assert served(secure, 1) == before
    secure.processes[1].send_signal(signal.SIGHUP)
    until("the new one is served", lambda: served(secure, 1) == renewed.der)
    (secure.directory / "1/certs/node.key").write_text("garbage")
    assert secure.ask(1, "/admin/reloadconfig", "POST", user=ADMIN, body=b"").status == 200
    until("it says so", lambda: "An error has occurred while reloading the configuration" in secure.said(1))
    assert served(secure, 1) == renewed.der
    secure.wait_healthy()


def test_who_is_not_trusted_any_more_is_dead_when_connections_are_renewed(secure: ModernNodes) -> None:
    """It goes on following all the while; an authority that all trust heals it without a restart."""
    healthy(secure)
    other = authority("another authority")
    number = secure.others()[0]
    secure.lay(number, leaf(secure.ips[number], key=rsa_key(number), signer=other), other)
    secure.processes[number].send_signal(signal.SIGHUP)
    watching = [each for each in secure.processes if each != number]
    until("the others see it dead", lambda: all("dead" in seen(secure, by, number) for by in watching))
    secure.lay(number)
    secure.processes[number].send_signal(signal.SIGHUP)
    secure.wait_healthy()


def test_other_common_names_break_gossip_but_not_replication(secure: ModernNodes) -> None:
    leader = healthy(secure).leader()
    for number, ip in secure.ips.items():
        secure.lay(number, leaf(ip, key=rsa_key(number), common_name=f"node{number}"))
        secure.processes[number].send_signal(signal.SIGHUP)
    until("the followers are dead", lambda: all("dead" in seen(secure, leader, who) for who in secure.others()))
    until("a write is acknowledged", lambda: secure.write(leader, user=ADMIN).status == 201)


@pytest.mark.parametrize(("version", "status", "state"), [("23.10.6", 200, "follower"), ("26.1.0", 401, "unknown")])
def test_a_follower_restarts_without_client_authentication(make: Make, version: str, status: int, state: str) -> None:
    nodes = make(version)
    nodes.secure()
    leader = healthy(nodes).leader()
    number = nodes.others()[0]
    nodes.end(number)
    nodes.lay(number, leaf(nodes.ips[number], key=rsa_key(number), purposes=[ExtendedKeyUsageOID.SERVER_AUTH]))
    nodes.start(number)
    until(f"it is {state}", lambda: nodes.state(number) == state)
    assert nodes.tls
    files = nodes.files(number)
    nodes.tls.load_cert_chain(str(files["CertificateFile"]), str(files["CertificatePrivateKeyFile"]))
    assert nodes.ask(leader, "/info/options").status == status


def test_the_certificate_of_a_node_opens_everything(secure: ModernNodes) -> None:
    healthy(secure)
    assert secure.ask(1, "/info/options").status == 401
    assert secure.tls
    files = secure.files(2)
    secure.tls.load_cert_chain(str(files["CertificateFile"]), str(files["CertificatePrivateKeyFile"]))
    assert secure.ask(1, "/info/options").status == 200
    assert secure.ask(1, "/admin/shutdown", "POST", body=b"").status == 200
    assert secure.wait(1) == 0
