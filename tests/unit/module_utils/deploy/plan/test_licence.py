# SPDX-License-Identifier: GPL-3.0-or-later
"""From 26.2 on a cluster needs a licence: the plan refuses one without, and the plan of an upgrade says so before."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import licence
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from tests.support.unknown_version import NEXT
from tests.unit.module_utils.deploy.upgrade.test_upgrade_report import gossip, plan_with_support, text

KEY = {"eventstore_database_options": {"Licensing": {"LicenseKey": "the-key"}}}
LAST = "26.0 (long-term) and 26.1 are the last series that run as a cluster without a licence"


def planned(version, count=3, **variables):
    common = {"eventstore_version": version, **variables}
    return plan({f"node{n}": {"eventstore_int_ip": f"192.168.1.1{n}", **common} for n in range(1, count + 1)})


@pytest.mark.parametrize("version", ["26.2.0", "26.2.3", f"{NEXT}.0.0"])
@pytest.mark.parametrize(
    "variables",
    [
        {},
        {"eventstore_database_options": {"Licensing": {"LicenseKey": " "}}},
        {"eventstore_database_options": {"Licensing": {"LicenceKey": "the-key"}}},
        {"eventstore_environment": {"KURRENTDB_LICENSING__LICENSE_KEY": ""}},
    ],
)
def test_a_cluster_without_a_key_is_refused(version, variables):
    problems = planned(version, **variables)["problems"]
    assert [(problem["code"], problem["where"]) for problem in problems] == [
        ("no-licence", f"node{n}/database") for n in (1, 2, 3)
    ]
    assert "LicenseKey" in problems[0]["hint"]
    assert LAST in problems[0]["hint"]


@pytest.mark.parametrize(
    ("version", "count", "variables"),
    [
        ("26.1.2", 3, {}),
        ("26.2.2", 1, {}),
        ("26.2.2", 3, KEY),
        ("26.2.2", 3, {"eventstore_environment": {"KURRENTDB_LICENSING__LICENSE_KEY": "the-key"}}),
    ],
)
def test_earlier_series_single_nodes_and_clusters_with_a_key_are_planned(version, count, variables):
    made = planned(version, count, **variables)
    assert made["problems"] == []
    assert not any("nothing is known" in note for note in made["hosts"]["node1"]["notes"])


def test_the_plan_of_an_upgrade_names_the_licence_and_the_last_series_without():
    running = gossip(*["26.1.2"] * 3)
    said = text(running, "26.2.2", planned("26.1.2"))
    assert LAST in said
    assert "before Get a licence that includes MULTI_NODE_CLUSTER" in said
    assert "26.2.2: the node shuts down, because a cluster needs a licence and none is set (node1/database," in said
    assert "A single node needs no licence" in said
    assert "A single node needs no licence" not in text(running, "26.2.2", planned("26.1.2", **KEY))
    assert "none is set" not in text(running, "26.2.2", planned("26.1.2", **KEY))
    assert LAST in text(gossip(*["24.10.14"] * 3), "26.0.4", planned("24.10.14"))


def test_a_single_node_is_upgraded_without_a_word_of_licences():
    found = plan_with_support(gossip("26.1.2", quorum_size=1, cluster_size=1), planned("26.1.2", 1), "26.2.2")
    assert found.hops[0]["before"] == []
    assert "licence" not in " ".join(found.lines)


def test_users_without_tls_are_refused():
    options = {"DisableTls": True, "ClusterSecret": "between-nodes"}
    (problem,) = planned("26.2.2", 1, eventstore_database_options=options)["problems"]
    assert "DisableTls is true" in problem["text"]
    assert planned("26.2.2", 1, eventstore_database_options=options, eventstore_tls="insecure")["problems"] == []


def test_a_key_is_lacking_if_any_node_would_shut_down(monkeypatch):
    monkeypatch.setattr(licence, "shuts_down", lambda _version, node: node == "b")
    assert licence.lacks_key({"hosts": {host: {"nodes": [host]} for host in "abc"}}, "26.1.0")


LICENSED_VALUES = [
    ({"AuthenticationType": "ldaps"}, {}, "AuthenticationType: ldaps needs a licence"),
    ({"AuthenticationType": "OAuth"}, {}, "AuthenticationType: OAuth needs a licence"),
    ({}, {"EVENTSTORE_AUTHENTICATION_TYPE": "ldaps"}, "and then exit"),
    ({"AuthorizationType": "legacy-authorization-with-stream-authorization-disabled"}, {}, "and then exit"),
    ({"Authorization": {"DefaultPolicyType": "streampolicy"}}, {}, "only administrators"),
    ({}, {"EVENTSTORE_AUTHORIZATION__DEFAULT_POLICY_TYPE": "streampolicy"}, "only administrators"),
]


@pytest.mark.parametrize("version", ["24.10.14", "26.1.2"])
@pytest.mark.parametrize(("options", "environment", "said"), LICENSED_VALUES)
def test_a_value_that_chooses_a_licensed_plugin_needs_a_key(version, options, environment, said):
    problems = planned(version, eventstore_database_options=options, eventstore_environment=environment)["problems"]
    assert [problem["code"] for problem in problems] == ["no-licence"] * 3
    assert said in problems[0]["text"]
    options = {**options, **KEY["eventstore_database_options"]}
    assert planned(version, eventstore_database_options=options, eventstore_environment=environment)["problems"] == []


@pytest.mark.parametrize(
    ("version", "count", "options", "variables"),
    [
        ("23.10.6", 3, {"AuthenticationType": "ldaps"}, {}),  # the commercial build, which has no keys
        ("26.2.2", 1, {"AuthenticationType": "ldaps"}, {}),
        ("26.1.2", 3, {"AuthenticationType": "ldaps"}, {"eventstore_tls": "insecure"}),
        ("26.1.2", 3, {"AuthenticationType": "internal", "Authorization": {"DefaultPolicyType": "acl"}}, {}),
    ],
)
def test_values_that_need_no_key(version, count, options, variables):
    assert planned(version, count, eventstore_database_options=options, **variables)["problems"] == []
