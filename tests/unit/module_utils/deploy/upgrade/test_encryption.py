# SPDX-License-Identifier: GPL-3.0-or-later
"""TLS on and off is a full stop; before it, the nodes are asked as they run, and after its first start as planned."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import encryption
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.refusals import Asked, check

HOSTS = ("node1", "node2", "node3")


def planned(tls="certificates", version="23.10.6"):
    group = {"eventstore_version": version, "eventstore_discovery": "seeds"}
    group |= {"eventstore_tls": tls} if tls else {}
    made = plan({host: {"eventstore_int_ip": f"10.0.0.{n}", **group} for n, host in enumerate(HOSTS, 1)})
    assert made["problems"] == []
    return made


def looks(*insecure, version="23.10.6", running=True):
    return {
        host: {
            "last_versions": {"es-cluster1-database": version} if version else {},
            "nodes": [{"name": "database", "running": running, "cluster_size": 3, "insecure": is_insecure}],
            "running": [{}] if running else [],
        }
        for host, is_insecure in zip(HOSTS, insecure)
    }


@pytest.mark.parametrize(
    ("made", "seen", "expected"),
    [
        (planned(), looks(True, True, True), {"tls": "insecure"}),
        (planned("insecure"), looks(False, False, False), {"tls": "certificates"}),
        (planned(), looks(False, True, True), {}),  # the first one has started as planned
        (planned(), looks(False, False, False), {}),
        (planned(), looks(None, None, None), {}),
        (planned(), looks(True, True, True, version=""), {}),
        (planned(), {}, {}),
        (planned(), looks(False, False, False, version="5.0.11"), {"version": "5.0.11"}),
        (planned(None, "5.0.11"), looks(False, False, False, version="5.0.9"), {}),
        (planned(None, "5.0.11"), looks(False, False, False, version="20.10.6"), {}),
    ],
)
def test_how_the_nodes_are_asked(made, seen, expected):
    assert encryption.find_running_protocol(made, seen) == expected


def test_one_machine_of_the_new_family_is_enough():
    seen = looks(False, False, False, version="5.0.11")
    seen["node1"]["last_versions"] = {"es-cluster1-database": "23.10.6"}
    assert encryption.find_running_protocol(planned(), seen) == {}


def test_nothing_is_written_while_a_node_of_the_other_kind_runs():
    (problem,) = encryption.check_tls_change(planned(), looks(True, True, False))
    assert problem.code == "tls-changes"
    assert "node1/database, node2/database run without TLS" in problem.text
    (problem,) = encryption.check_tls_change(planned("insecure"), looks(False, True, True))
    assert "node1/database runs with TLS" in problem.text
    assert [*encryption.check_tls_change(planned(), looks(True, True, True, running=False))] == []
    assert [*encryption.check_tls_change(planned(), looks(False, False, False))] == []
    assert [*encryption.check_tls_change(planned(None, "5.0.11"), looks(False, False, False, version="5.0.11"))] == []


def gossip(version="23.10.6"):
    members = [
        {"name": f"{host}/database", "host": host, "address": "", "state": "Leader", "is_alive": True} for host in HOSTS
    ]
    members = [{**member, "es_version": version} for member in members]
    facts = {"members": members, "views": [], "problems": [], "healthy": True, "has_quorum": True}
    return {**facts, "quorum_size": 2, "cluster_size": 3}


ACCEPTED = {"accept": "23.10.6", "stop_cluster": "cluster1"}


@pytest.mark.parametrize(
    ("asked", "refusal"),
    [
        ({"stop_all": True, **ACCEPTED}, ""),
        ({"stop_all": True, "stop_cluster": "cluster1"}, "-e upgrade_accept=23.10.6"),
        ({"stop_all": True}, "-e stop_cluster=cluster1"),
        ({}, "Run `ansible-playbook eventstore.cluster.full_stop_upgrade"),
    ],
)
def test_the_hop_that_changes_tls_is_told_and_accepted_like_any_other(asked, refusal):
    found = check(gossip(), planned(), looks(True, True, True), Asked(**asked))
    assert found.hop["nodes"] == [f"{host}/database" for host in HOSTS]
    assert (found.hop["from"], found.hop["to"], found.hop["tls"]) == ("23.10.6", "23.10.6", "insecure")
    assert found.lines[0] == "cluster1 gets TLS, STOP ALL nodes, upgrade, start all"
    assert "The playbook users sets their passwords" in " ".join(" ".join(found.lines).split())
    assert refusal in found.refusal
    assert bool(refusal) == bool(found.refusal)


def test_tls_and_the_version_change_one_after_the_other():
    found = check(gossip("22.10.5"), planned(), looks(True, True, True, version="22.10.5"), Asked(**ACCEPTED))
    assert "eventstore_tls would change with the version" in found.refusal
    assert "-e eventstore_version=22.10.5" in found.refusal
    found = check(gossip("22.10.5"), planned(), looks(False, False, False, version="22.10.5"), Asked(**ACCEPTED))
    assert found.refusal == ""


def test_where_nothing_changes_there_is_no_hop():
    found = check(gossip(), planned(), looks(False, False, False), Asked(stop_all=True, **ACCEPTED))
    assert (found.hop, found.refusal) == (None, "")


def test_a_machine_with_any_service_of_the_old_family_says_nothing_about_tls():
    seen = looks(True, None, None)
    seen["node1"]["last_versions"] = {"a": "23.10.6", "b": "5.0.11", "c": "23.10.6"}
    assert encryption.find_running_protocol(planned(), seen) == {}
