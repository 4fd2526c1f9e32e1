# SPDX-License-Identifier: GPL-3.0-or-later
"""es_service with a node that has one HTTP port, over TLS or not: what counts as started."""

from __future__ import annotations

import hashlib
import signal
import socket
import ssl
from pathlib import Path

import pytest

from tests.doubles import certificates
from tests.doubles.gossip import picture
from tests.doubles.gossip.server import Act, ScriptedCluster


@pytest.fixture
def node(place):
    """The arguments of a node of 24.10; with ``names`` it has a certificate for them."""

    def arguments(*names: str, **more):
        certificate = {"Insecure": "true"}
        if names:
            pair = certificates.leaf(*names, key=certificates.rsa_key())
            (place.path / "node.crt").write_bytes(pair.certificate_pem)
            (place.path / "node.key").write_bytes(pair.key_pem())
            file, trusted = place.path / "node.crt", place.path / "ca"
            trusted.mkdir(exist_ok=True)
            (trusted / "ca.crt").write_bytes(certificates.authority().certificate_pem)
            certificate = {
                "CertificateFile": file,
                "CertificatePrivateKeyFile": place.path / "node.key",
                "TrustedRootCertificatesPath": trusted,
            }
        place.write("database.yaml", NodeIp=place.ip, ReplicationIp=place.ip, **certificate)
        return place.database(version="24.10.4", **more)

    return arguments


def served(ip: str) -> str:
    """The thumbprint of what a handshake shows."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with context.wrap_socket(socket.create_connection((ip, 2113), 5)) as connection:
        return hashlib.sha1(connection.getpeercert(True), usedforsecurity=False).hexdigest().upper()


def test_a_node_without_tls_is_started_once(place, node):
    args = node()
    first = place.run(args)
    assert first["changed"]
    assert first["answer"] == {"url": f"http://{place.ip}:2113/info", "version": "24.10.4", "state": "leader"}
    assert first["processes"][0]["listening"] == [f"{place.ip}:2113"]
    again = place.run(args)
    assert not again["changed"]
    assert (again["restart_needed"], again["reload_needed"]) == ([], [])
    assert place.run(args, "stopped")["changed"]  # ClusterSize is 1 by default
    assert place.processes() == []


def test_over_tls_its_certificate_is_that_of_the_file(place, node):
    args = node(place.ip)
    first = place.run(args)
    before = served(place.ip)
    assert first["answer"]["url"] == f"https://{place.ip}:2113/info"
    assert first["answer"]["certificate"] == before
    assert first["reload_needed"] == []

    file = place.path / "node.crt"
    file.write_bytes(certificates.leaf(place.ip, key=certificates.rsa_key()).certificate_pem)
    again = place.run(args)
    assert not again["changed"]
    assert len(again["reload_needed"]) == 1
    assert again["reload_needed"][0].startswith(f"it serves the certificate {before}, and {file} contains ")


def test_one_whose_certificate_has_ended_is_not_stopped_for_a_restart(place, node):
    """It runs on and notices nothing, but would not start again."""
    args = node(place.ip)
    assert place.run(args)["changed"]
    (place.path / "node.crt").write_bytes(
        certificates.leaf(place.ip, ends_days=-0.5, key=certificates.rsa_key()).certificate_pem
    )
    before = place.processes()
    result = place.run(args, "restarted")
    assert "certificate has expired" in result["msg"]
    assert place.processes() == before != []


@pytest.mark.parametrize(
    ("mode", "why"),
    [
        ("sick", "the node is shuttingdown"),
        ("older", "it answers as 23.10.6.0, and not as 24.10.4"),
        ("html", "expected the esVersion and state of a database node"),
    ],
)
def test_one_that_only_runs_is_not_started(place, node, mode, why):
    result = place.run(node(environment={"STAND_IN": mode}, timeout=3))
    assert result["failed"]
    assert why in result["msg"]


def test_one_that_ends_twice_to_cut_its_log_is_started_until_it_stays(place, node):
    started = place.run(node(environment={"STAND_IN": "truncates"}))
    assert started["answer"]["state"] == "leader"
    assert (place.path / "database.yaml.starts").read_text() == "..."
    assert len(place.processes()) == 1


def test_one_for_which_the_cluster_has_no_place_is_told_and_not_started_again(place, node):
    refused = place.run(node(environment={"STAND_IN": "surplus"}))
    assert "the leader has no place for it" in refused["msg"]
    assert (place.path / "run/es-database.out").read_text().count("SURPLUS") == 1


def test_one_with_options_in_a_file_of_all_nodes_is_neither_started_nor_stopped(place, node):
    """With another ClusterSize than the others a node could elect a second leader."""
    args = node()
    place.run(args)
    (place.path / "config").mkdir()
    (place.path / "config/mine.json").write_text('{"EventStore": {"ClusterSize": 3}}')
    before = place.processes()
    refused = place.run(args, "restarted")
    assert f"{place.path}/config/mine.json, ClusterSize: every node of this host reads" in refused["msg"]
    assert place.processes() == before != []


def test_a_restarted_node_hears_sighup(place, node):
    """It reloads then; a process that is started with the signal ignored never does."""
    args = node()
    place.run(args)
    pid = place.run(args, "restarted")["pid"]
    ignored = next(line for line in Path(f"/proc/{pid}/status").read_text().splitlines() if line.startswith("SigIgn"))
    assert int(ignored.split()[1], 16) & 1 << (signal.SIGHUP - 1) == 0


# -- a stop ------------------------------------------------------------------------------------------------------------


@pytest.fixture
def cluster(place, node):
    """A node of a cluster of three over TLS, of which the two others are scripted, and the arguments to stop it."""
    one, *others = ips = [place.ip, place.other_ip(1), place.other_ip(2)]
    words = dict(zip(ips, ["Leader", "Follower", "Follower"]))
    (place.path / "gossip.json").write_bytes(picture.modern_body(one, words))
    args = node(one)
    with (place.path / "database.yaml").open("a") as file:
        file.write("ClusterSize: 3\nDiscoverViaDns: false\nGossipSeed: 10.0.0.1:2113\n")
    assert place.run(args)["changed"]
    with ScriptedCluster() as scripted:
        for ip in others:
            scripted.serve_tls(f"{ip}:2113", certificates.leaf(ip))
            scripted.answer(f"{ip}:2113", "/gossip", Act(picture.modern_body(ip, words)))
            scripted.answer(f"{ip}:2113", "/info", Act(b'{"esVersion": "24.10.4", "state": "follower"}'))
        endpoints = [{"address": f"{ip}:2113", "kind": "database"} for ip in ips]
        yield {**args, "cluster": {"name": "c", "endpoints": endpoints, "cluster_size": 3, "wait": 1}}


def trust(*name: str) -> dict[str, str]:
    return {"ca": certificates.authority(*name).certificate_pem.decode()}


def test_a_stop_asks_the_others_over_tls(place, cluster):
    cluster["cluster"]["tls"] = trust()
    stopped = place.run(cluster, "stopped")
    assert "msg" not in stopped, stopped["msg"]
    assert place.processes() == []


@pytest.mark.parametrize(
    ("given", "why"),
    [
        (None, "it speaks TLS, but was asked over plain HTTP"),
        (trust("somebody else"), "unable to get local issuer certificate"),
    ],
)
def test_a_node_of_which_nothing_trusted_is_known_is_not_stopped(place, cluster, given, why):
    cluster["cluster"]["tls"] = given
    refused = place.run(cluster, "stopped")
    assert refused["codes"][0] == "no-one-master"
    other = cluster["cluster"]["endpoints"][1]["address"]
    assert f"no node that answers is leader ({other}: {why}" in refused["msg"]
    assert len(place.processes()) == 1


def test_a_node_of_a_cluster_is_not_stopped_as_if_it_were_alone(place, cluster):
    """Whatever version the task says: what runs has ClusterSize 3."""
    for version in ("24.10.4", "3.4.0"):
        refused = place.run({**cluster, "cluster": None, "version": version}, "stopped")
        assert refused["codes"] == ["cluster-not-given"]
        assert "of a cluster of 3 nodes" in refused["msg"]


def test_a_fourth_node_is_not_started_beside_three(place, cluster):
    """A leader of 24.10 would end it, and systemd would bring it back, again and again."""
    options = {"ClusterSize": 3, "DiscoverViaDns": "false", "GossipSeed": "10.0.0.1:2113", "Insecure": "true"}
    place.write("fourth.yaml", NodeIp=place.other_ip(3), ReplicationIp=place.other_ip(3), **options)
    given = {**cluster["cluster"], "tls": trust()}
    refused = place.run({**place.database("fourth", version="24.10.4"), "cluster": given})
    assert "3 other voting nodes run" in refused["msg"]
    assert len(place.processes()) == 1
    replica = (place.path / "fourth.yaml").read_text() + "ReadOnlyReplica: true\n"
    (place.path / "fourth.yaml").write_text(replica)
    assert place.run({**place.database("fourth", version="24.10.4"), "cluster": given})["changed"]


def test_one_whose_pkcs12_file_would_not_load_is_not_stopped(place, node):
    args = node(place.ip)
    assert place.run(args)["changed"]
    (place.path / "node.p12").write_bytes(certificates.leaf(place.ip).pkcs12("right"))
    files = {"CertificateFile": place.path / "node.p12", "TrustedRootCertificatesPath": place.path / "ca"}
    files["CertificatePassword"] = "hunter2"
    place.write("database.yaml", NodeIp=place.ip, ReplicationIp=place.ip, **files)
    before = place.processes()
    refused = place.run(args, "restarted")
    assert "node.p12: CertificatePassword is not its password" in refused["msg"]
    assert place.processes() == before != []
