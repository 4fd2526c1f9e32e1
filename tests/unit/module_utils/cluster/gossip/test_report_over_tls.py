# SPDX-License-Identifier: GPL-3.0-or-later
"""What is told of servers of 20.x and later: their certificates, users, replicas, and how the others see a node."""

from __future__ import annotations

import time
import typing as t

import pytest
from cryptography.hazmat.primitives import hashes

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep, tls
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.sweep import Result
from tests.doubles import certificates
from tests.doubles.gossip import picture
from tests.doubles.gossip.answers import codes, info, judge, judge_logs, ok, problem, status

DAY_S = 24 * 3600
GOOD = certificates.leaf("10.0.0.3", begins_days=0, ends_days=1000)
HEALTHY = {"10.0.0.1": "Leader", "10.0.0.2": "Follower", "10.0.0.3": "Follower"}


def gossip(number: int, words: t.Mapping[str, str], **rest: t.Any) -> Result:
    return ok(picture.modern_body(f"10.0.0.{number}", words))._replace(**rest)


def node(number: int, answer: Result | t.Mapping[str, str], state: Result | None = None) -> view.View:
    address = Endpoint(f"10.0.0.{number}", 2113)
    result = answer if isinstance(answer, Result) else gossip(number, answer)
    if not isinstance(answer, Result):
        state = state or info(answer[address.host].split()[0], "24.10.4")
    return view.read(view.Target(address, f"n{number}", f"host{number}", view.DATABASE), result, state)


def failed(kind: str, text: str = "why", certificate: bytes = GOOD.der) -> Result:
    return Result(b"", kind, text, 0, 0.01, 0.0, certificate=certificate)


@pytest.mark.parametrize(
    ("kind", "code", "remedy"),
    [
        (tls.UNTRUSTED, "certificate-untrusted", "install a certificate from that CA on host3, and reload"),
        (tls.WRONG_NAME, "certificate-name", "or set server_name to one"),
        (tls.EXPIRED, "certificate-expired", "install a new one on host3 and reload"),
        (tls.NOT_YET_VALID, "certificate-not-yet-valid", "Check the clocks of host3"),
        (tls.HANDSHAKE, "tls-handshake", "A 1024-bit key or a SHA-1 signature"),
        (tls.PLAIN_HTTP, "plain-http", "Remove tls for a cluster without TLS"),
        (sweep.IS_TLS, "tls-expected", "Set tls.ca to the CA"),
        (sweep.UNRESOLVED, "name-unresolved", "Correct the name"),
    ],
)
def test_each_reason_has_a_code_the_certificate_and_a_remedy(kind, code, remedy):
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), node(3, failed(kind), failed(kind)))
    found = problem(facts, code)
    assert found["text"].startswith("n3 on host3 (10.0.0.3:2113) ")
    begins, ends = (
        each.strftime("%Y-%m-%dT%H:%M:%SZ")
        for each in (GOOD.certificate.not_valid_before_utc, GOOD.certificate.not_valid_after_utc)
    )
    shown = f"certificate CN=eventstoredb-node, for 10.0.0.3, from {begins} to {ends}"
    assert f": why; it shows the {shown}. All others that answer list it as Follower, alive" in found["text"]
    assert remedy in found["hint"]
    assert (facts["has_quorum"], facts["healthy"], facts["can_lose"]) == (True, False, 0)
    assert facts["views"][2]["certificate"] == {
        "subject": "CN=eventstoredb-node",
        "names": ["10.0.0.3"],
        "not_before": begins,
        "not_after": ends,
        "thumbprint": GOOD.certificate.fingerprint(hashes.SHA1()).hex().upper(),  # noqa: S303 it is no secret
        "usages": ["digitalSignature", "keyEncipherment", "serverAuth", "clientAuth"],
    }


def test_nodes_with_expired_certificates_can_have_a_quorum():
    """They go on acknowledging writes (measured on 26.1.0), so that it would be wrong to say that there is none."""
    expired = [node(number, failed(tls.EXPIRED), failed(tls.EXPIRED)) for number in (1, 2, 3)]
    facts = judge(*expired)
    assert (facts["has_quorum"], codes(facts)) == (False, {"quorum-unknown", "certificate-expired"})
    assert "Do not restart or disconnect any node" in problem(facts, "quorum-unknown")["hint"]
    silent = [node(number, failed(sweep.REFUSED), failed(sweep.REFUSED)) for number in (2, 3)]
    assert "no-quorum" in codes(judge(expired[0], *silent))


def test_a_user_that_is_missing_or_wrong_is_told():
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), node(3, status(401), info("follower")))
    assert "HTTP status 401" in problem(facts, "user-refused")["text"]
    assert "set user and password" in problem(facts, "user-refused")["hint"]


def test_gossip_that_is_switched_off_is_told():
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), node(3, status(404), info("follower")))
    assert "set DisableGossipOnHttp: false" in problem(facts, "gossip-off")["hint"]


def test_a_stranger_that_knows_no_gossip_is_not_said_to_have_it_switched_off():
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), node(3, status(404), status(404)))
    assert codes(facts) == {"no-answer"}


def test_who_follows_in_its_own_word_and_is_dead_to_all_others_is_named():
    """Measured with a SAN that lacks the dialled address: its own gossip is perfect, as it dials the others itself."""
    others = {**HEALTHY, "10.0.0.3": "Follower dead"}
    own = node(3, gossip(3, HEALTHY, certificate=GOOD.der), info("Follower"))
    facts = judge(node(1, others), node(2, others), own)
    found = problem(facts, "dead-to-peers")
    assert found["text"].startswith(
        "n3 on host3 (10.0.0.3:2113) says that it is Follower, but is dead in the gossip of n1, n2: they cannot reach "
        "it at 10.0.0.3:2113; it shows the certificate CN=eventstoredb-node, for 10.0.0.3,"
    )
    assert "Check that its certificate covers 10.0.0.3" in found["hint"]
    assert (facts["has_quorum"], facts["healthy"], facts["can_lose"]) == (True, False, 0)
    assert "cut-off" not in codes(facts)


def test_who_sees_nobody_either_is_cut_off():
    own = {"10.0.0.1": "Leader dead", "10.0.0.2": "Follower dead", "10.0.0.3": "Follower"}
    others = {**HEALTHY, "10.0.0.3": "Follower dead"}
    facts = judge(node(1, others), node(2, others), node(3, own))
    assert "cut-off" in codes(facts)
    assert "dead-to-peers" not in codes(facts)


@pytest.mark.parametrize(
    ("lifetime", "days", "code", "left"),
    [
        (100, 30.1, None, ""),
        (100, 29.9, "certificate-ends-soon", "29 days"),
        (100, 7.1, "certificate-ends-soon", "7 days"),
        (100, 6.9, "certificate-ends", "6 days"),
        (6, 5.9, None, ""),
        (6, 1.9, "certificate-ends-soon", "45.6 hours"),
        (6, 0.5, "certificate-ends", "12.0 hours"),
        (1, 0.34, None, ""),
        (1, 0.3, "certificate-ends-soon", "7.2 hours"),
        (1, 0.05, "certificate-ends", "1.2 hours"),
    ],
)
def test_the_end_of_a_certificate_is_advice_before_it_is_a_problem(lifetime, days, code, left):
    answer = gossip(3, HEALTHY)
    ends_days = (answer.time - time.time()) / DAY_S + days
    ending = certificates.leaf("10.0.0.3", begins_days=ends_days - lifetime, ends_days=ends_days).der
    own = node(3, answer._replace(certificate=ending), info("Follower", "24.10.4"))
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), own)
    assert (codes(facts), facts["healthy"]) == ({code} if code else set(), code != "certificate-ends")
    if code:
        assert f"{left} left: the certificate CN=eventstoredb-node" in problem(facts, code)["text"]


def test_replicas_lag_apart_from_the_voters():
    far = picture.POSITION + 1
    words = {"10.0.0.1": f"Leader at={far}", "10.0.0.2": f"Follower at={far}", "10.0.0.3": f"Follower at={far}"}
    words["10.0.0.4"] = "ReadOnlyReplica"
    facts = judge_logs(*(node(number, words) for number in (1, 2, 3, 4)))
    assert codes(facts) == {"replica-lagging"}
    assert (facts["healthy"], facts["can_lose"]) == (True, 1)


def test_a_replica_without_a_leader_is_told_while_there_is_one():
    words = {**HEALTHY, "10.0.0.4": "ReadOnlyLeaderless"}
    facts = judge(*(node(number, words) for number in (1, 2, 3, 4)))
    assert codes(facts) == {"replica-leaderless"}


def test_a_leader_that_resigns_is_no_fault():
    words = {**HEALTHY, "10.0.0.1": "ResigningLeader"}
    facts = judge(*(node(number, words) for number in (1, 2, 3)))
    assert problem(facts, "no-master")["hint"].startswith("n1 is resigning: the others elect another leader")


def test_a_version_that_a_node_does_not_know_is_none():
    answer = gossip(1, HEALTHY)
    unknown = answer._replace(body=answer.body.replace(b"24.10.4", b"unknown_version"))
    assert node(1, unknown).es_version == ""
    assert node(1, answer).es_version == "24.10.4"
