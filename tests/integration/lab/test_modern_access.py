# SPDX-License-Identifier: GPL-3.0-or-later
"""What the certificate of a node may ask, and how a node shows its options and addresses, as on 24.10.14 and 26.1.0."""

from __future__ import annotations

import contextlib
import json
import shutil
import typing as t
from pathlib import Path

import pytest

from tests.doubles.certificates import authority, leaf, rsa_key
from tests.integration.lab.modern_nodes import ADMIN, ModernNodes, ask, build, trusting, until

pytestmark = pytest.mark.slow
IPS = ("127.0.240.11", "127.0.240.12", "127.0.240.13")
Make = t.Callable[..., ModernNodes]
# Anonymous, admin, a certificate at the leader, a certificate at a follower.
MEASURED = {
    "GET /gossip": [200, 200, 200, 200],
    "GET /info": [200, 200, 200, 200],
    "GET /info/options": [401, 200, 200, 200],
    "GET /stats": [401, 200, 200, 200],
    "GET /admin/scavenge/current": [401, 200, 200, 200],
    "GET /subscriptions": [401, 200, 200, 401],
    "GET /subscriptions/s/g/info": [401, 200, 200, 401],
    "GET /projections/any": [401, 200, 200, 401],
    "GET /streams/%24persistentSubscriptionConfig/head": [401, 200, 200, 200],
    "POST /admin/node/priority/0": [401, 200, 200, 200],
    "POST /admin/reloadconfig": [401, 200, 200, 200],
    "GET /users/$current": [401, 200, 404, 401],
    "GET /license": [401, 404, 404, 404],
}


@pytest.fixture
def make(tmp_path: Path) -> t.Iterator[Make]:
    with contextlib.ExitStack() as stack:

        def made(version: str, ips: t.Sequence[str] = IPS[:1], **options: object) -> ModernNodes:
            nodes = ModernNodes(build(version, tmp_path), tmp_path, ips, **options)
            stack.callback(nodes.close)
            return nodes

        yield made


def ask_as_node(nodes: ModernNodes, number: int, path: str, method: str = "GET", **more: t.Any) -> int:
    context, files = trusting(authority()), nodes.files(number)
    context.load_cert_chain(str(files["CertificateFile"]), str(files["CertificatePrivateKeyFile"]))
    return ask(nodes.ips[number], path, method, tls=context, timeout_s=20, **more).status


def start_secure(nodes: ModernNodes) -> ModernNodes:
    nodes.secure()
    nodes.start()
    for number in nodes.ips:
        until("there are users", lambda at=number: nodes.ask(at, "/stats", user=ADMIN).status == 200, timeout_s=60)
    return nodes


def give_verdict(nodes: ModernNodes, verdict: str) -> None:
    (nodes.directory / "1/db").mkdir(parents=True, exist_ok=True)
    (nodes.directory / "1/db/lab-licence").write_text(verdict, encoding="utf-8")


def show_options(nodes: ModernNodes) -> dict[str, tuple[str, str]]:
    listed = nodes.ask(1, "/info/options", user=ADMIN).json()
    return {each["name"]: (each["value"], each["configurationSource"]) for each in listed}


def test_what_the_certificate_of_a_node_may_ask(make: Make) -> None:
    nodes = start_secure(make("26.1.0", IPS, RunProjections="All"))
    nodes.wait_healthy()
    leader, follower = nodes.leader(), nodes.others()[0]
    assert nodes.ask(leader, "/subscriptions/s/g", "PUT", user=ADMIN, body=b"{}").status == 201
    until("the follower has the group", lambda: nodes.read(follower, "$persistentSubscriptionConfig", user=ADMIN))
    until("projections have started", lambda: nodes.ask(leader, "/projections/any", user=ADMIN, timeout_s=1).body)
    got, with_wrong_password = {}, set()
    for request in MEASURED:
        method, path = request.split()
        got[request] = [nodes.ask(follower, path, method, user=user).status for user in (None, ADMIN)]
        got[request] += [ask_as_node(nodes, number, path, method) for number in (leader, follower)]
        with_wrong_password.add(ask_as_node(nodes, leader, path, method, user=("admin", "wrong")))
    assert got == MEASURED
    assert with_wrong_password == {401}
    assert nodes.ask(leader, "/users/$current", user=ADMIN).json()["data"]["fullName"] == "KurrentDB Administrator"
    assert nodes.ask(leader, "/license").headers["location"].endswith("/ui/login?ReturnUrl=%2Flicense")
    assert ask_as_node(nodes, follower, "/admin/node/resign", "POST") == 200
    assert nodes.leader() == leader
    assert ask_as_node(nodes, leader, "/admin/node/resign", "POST") == 200
    until("another one leads", lambda: nodes.leader() != leader)


def test_hidden_gossip_is_shown_to_a_node(make: Make) -> None:
    nodes = start_secure(make("24.10.14", OverrideAnonymousEndpointAccessForGossip=False))
    assert [nodes.ask(1, path).status for path in ("/gossip", "/info")] == [401, 200]
    assert (nodes.ask(1, "/gossip", user=ADMIN).status, ask_as_node(nodes, 1, "/gossip")) == (200, 200)


@pytest.mark.parametrize(("version", "priority"), [("24.10.14", ("2", "Json")), ("26.1.0", ("1", "Yaml"))])
def test_options_are_those_of_the_start_with_their_sources(make: Make, version: str, priority: tuple[str, str]) -> None:
    nodes = make(version, NodePriority=1, CertificatePassword="secret")
    nodes.environment["EVENTSTORE_WORKER_THREADS"] = "3"
    folder = nodes.program.with_name("config")
    folder.mkdir()
    given = {"NodePriority": 2, "StatsPeriodSec": 7, "WorkerThreads": 4}
    (folder / "more.json").write_text(json.dumps({"EventStore": given}), encoding="utf-8")
    start_secure(nodes)
    shutil.rmtree(folder)
    assert nodes.ask(1, "/admin/reloadconfig", "POST", user=ADMIN).status == 200
    until("it has reloaded", lambda: "successfully reloaded" in nodes.said(1))
    shown = show_options(nodes)
    assert (shown["NodePriority"], shown["StatsPeriodSec"]) == (priority, ("7", "Json"))
    assert shown["WorkerThreads"][0] == "3"
    assert shown["WorkerThreads"][1].endswith("Environment Variables")
    assert (shown["CertificatePassword"], shown["NodePort"]) == (("********", "Yaml"), ("2113", "<DEFAULT>"))


@pytest.mark.parametrize(("text", "code"), [('{"EventStore": {"NoSuchOption": 1}}', 1), ("{", -6)])
def test_a_bad_json_file_ends_the_start(make: Make, text: str, code: int) -> None:
    nodes = make("24.10.14")
    nodes.program.with_name("config").mkdir()
    (nodes.program.with_name("config") / "bad.json").write_text(text, encoding="utf-8")
    nodes.start()
    assert nodes.wait(1) == code


def test_nodes_on_all_addresses_with_names_for_each_other_and_for_clients(make: Make) -> None:
    """The seeds are addresses, so each of them stays as a member without an id."""
    ports = {1: 17113, 2: 17114, 3: 17115}
    nodes = make("24.10.14", ["127.0.0.1"] * 3, GossipSeed=",".join(f"127.0.0.1:{port}" for port in ports.values()))
    nodes.secure()
    for number, port in ports.items():
        nodes.lay(number, leaf("localhost", "127.0.0.1", key=rsa_key(number)))
        nodes.start(
            number,
            NodeIp="0.0.0.0",
            NodePort=port,
            ReplicationPort=port + 10,
            NodeHostAdvertiseAs="localhost",
            AdvertiseHostToClientAs=f"db{number}.example.org",
            AdvertiseNodePortToClientAs=443,
        )

    def has_joined() -> bool:
        states = sorted(each["state"] for each in nodes.ask(1, "/gossip", port=ports[1]).json()["members"])
        return states.count("Follower") == 2 and "Leader" in states

    until("all have joined", has_joined, timeout_s=60)
    gossip = nodes.ask(1, "/gossip", port=ports[1]).json()
    assert (gossip["serverIp"], gossip["serverPort"]) == ("db1.example.org", 443)
    fields = ("internalHttpEndPointIp", "internalHttpEndPointPort", "httpEndPointIp", "httpEndPointPort")
    known = [each for each in gossip["members"] if each["instanceId"].strip("0-")]
    assert {tuple(each[field] for field in fields) for each in known} == {
        ("localhost", port, f"db{number}.example.org", 443) for number, port in ports.items()
    }
    assert {each["httpEndPointIp"] for each in gossip["members"] if each not in known} == {"127.0.0.1"}


def test_the_answers_about_a_licence(make: Make) -> None:
    nodes = start_secure(make("24.10.14"))
    answers = []
    for verdict in ("1234.5", "inconclusive", "Invalid license key."):
        give_verdict(nodes, verdict)
        answers.append(nodes.ask(1, "/license", user=ADMIN))
    valid, inconclusive, invalid = (each.json() for each in answers)
    assert [each.status for each in answers] == [200, 200, 404]
    assert (valid["daysRemaining"], valid["isValid"], valid["isExpired"]) == ("1,234.50", "true", "false")
    assert (inconclusive["licenseId"], inconclusive["isValid"]) == ("Temporary License", "false")
    assert invalid == "Invalid license key."


@pytest.mark.parametrize(("kind", "with_password"), [("ldaps", 200), ("oauth", 401)])
def test_other_authentication_needs_a_licence_and_has_no_users(make: Make, kind: str, with_password: int) -> None:
    nodes = make("24.10.14", AuthenticationType=kind)
    nodes.secure()
    nodes.start()
    assert nodes.wait(1) == 0
    assert "A license is required" in nodes.said(1)
    give_verdict(nodes, "365")
    nodes.start()
    until("it is ready", lambda: nodes.ask(1, "/health/live").status == 204)
    until("it has judged the password", lambda: nodes.ask(1, "/info/options", user=ADMIN).status == with_password)
    assert (ask_as_node(nodes, 1, "/info/options"), ask_as_node(nodes, 1, "/users")) == (200, 404)
    assert nodes.ask(1, "/info").json()["authentication"]["type"].lower() == f"{kind}authentication"
