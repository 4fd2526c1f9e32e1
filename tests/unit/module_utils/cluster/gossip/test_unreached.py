# SPDX-License-Identifier: GPL-3.0-or-later
"""Silence is no lost quorum, and no sign that nothing runs."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.facts import warn_of_unread_quorum
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import sweep
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from es_manager import check
from tests.doubles.gossip.answers import (
    AWAY,
    FROZEN,
    HEALTHY,
    REFUSED,
    cluster_of,
    codes,
    judge,
    node,
    ok,
    problem,
    status,
)

SPEAKS_TLS = REFUSED._replace(error=sweep.IS_TLS, text="it speaks TLS, but was asked over plain HTTP")


def facts(*answers):
    return judge(*(node(number, answer) for number, answer in enumerate(answers, start=1)), size=3)


@pytest.mark.parametrize(
    ("answers", "verdict"),
    [
        ((AWAY, AWAY, AWAY), "QUORUM UNKNOWN"),
        ((REFUSED, AWAY, AWAY), "QUORUM UNKNOWN"),
        ((REFUSED, REFUSED, AWAY), "NO QUORUM"),
        ((REFUSED, REFUSED, REFUSED), "NO QUORUM"),
        ((FROZEN, FROZEN, FROZEN), "QUORUM UNKNOWN"),
        ((status(401), status(401), REFUSED), "QUORUM UNKNOWN"),
        ((status(404), ok(b"<html>"), REFUSED), "QUORUM UNKNOWN"),
        ((SPEAKS_TLS, SPEAKS_TLS, SPEAKS_TLS), "QUORUM UNKNOWN"),
        ((AWAY, HEALTHY, HEALTHY), "QUORUM UNKNOWN"),
        ((HEALTHY, REFUSED, REFUSED), "QUORUM UNKNOWN"),  # a firewall rejects, and the leader reaches them
        ((cluster_of("Master", "CatchingUp", "Slave dead"), AWAY, AWAY), "NO QUORUM"),
        (({"10.0.0.1": "Unknown", "10.0.0.2": "Slave dead", "10.0.0.3": "Slave dead"}, AWAY, AWAY), "NO QUORUM"),
    ],
)
def test_the_quorum_is_unknown_if_those_that_are_not_reached_could_have_it(answers, verdict):
    assert overview.format_quorum_verdict(facts(*answers)) == verdict


@pytest.mark.parametrize(
    ("states", "code"),
    [
        (("Master", "Slave", "Unknown"), "quorum-unknown"),
        (("Unknown", "Slave", "Unknown"), "no-quorum"),
        (("Master", "Master", "Slave"), "no-quorum"),
    ],
)
def test_without_gossip_the_states_in_info_can_speak_against_a_quorum(states, code):
    assert code in codes(judge(*(node(number, status(404), state) for number, state in enumerate(states, start=1))))


@pytest.mark.parametrize(
    ("answers", "words"),
    [
        ((SPEAKS_TLS,) * 3, ["is not known", "it speaks TLS", "Set tls.ca"]),
        ((status(401),) * 3, ["is not known", "set user and password"]),
        ((HEALTHY, AWAY, AWAY), ["n2, n3 cannot be reached"]),
        ((REFUSED,) * 3, ["no endpoint has answered", "connection refused"]),
    ],
)
def test_the_warning_names_why_the_nodes_were_not_read(answers, words):
    (warning,) = warn_of_unread_quorum(facts(*answers))
    assert [word for word in words if word not in warning] == []


@pytest.mark.parametrize(
    "answers", [(HEALTHY, HEALTHY, AWAY), (cluster_of("Unknown", "Slave dead", "Slave dead"), REFUSED, REFUSED)]
)
def test_a_quorum_that_is_known_gets_no_warning(answers):
    assert warn_of_unread_quorum(facts(*answers)) == []


def test_the_headline_says_how_many_nodes_were_read():
    assert overview.format_node_counts(facts(HEALTHY, AWAY, AWAY)) == "only 1 of 3 nodes could be read"
    assert overview.format_node_counts(facts(*(status(401),) * 3)) == "no node could be read"


def test_the_reason_is_said_once():
    away = AWAY._replace(detour="no host could ask (Permission denied)")
    found = facts(away, away, away)
    assert problem(found, "quorum-unknown")["text"].endswith(
        "n3 cannot be reached; no host could ask (Permission denied)"
    )
    assert overview.format_node_counts(found) == "no node is reached"


def test_a_change_is_refused_without_the_advice_to_restore_the_quorum(monkeypatch):
    monkeypatch.setattr(
        nodes.ClusterPoller, "__call__", lambda _look: ClusterView([node(n, AWAY) for n in (1, 2, 3)], 3)
    )
    with pytest.raises(GossipError, match=r"is not known.*recover nothing yet"):
        nodes.find_living_nodes(["10.0.0.1:2113"], None)


@pytest.mark.parametrize(
    ("answer", "running", "is_new"),
    [
        (REFUSED, {}, True),
        (AWAY, {}, False),
        (FROZEN, {}, False),
        (AWAY, {"host1": False, "host2": False, "host3": False}, True),
        (AWAY, {"host1": False, "host2": False}, False),
        (REFUSED, {"host1": True}, False),
    ],
)
def test_no_server_runs_only_if_each_refuses_or_was_looked_for(answer, running, is_new):
    assert overview.is_new(facts(answer, answer, answer), running) == is_new


@pytest.mark.parametrize(
    ("answer", "status", "in_sync"), [(AWAY, check.UNKNOWN, "in_sync=U;"), (REFUSED, check.CRITICAL, "in_sync=0;")]
)
def test_a_total_outage_is_critical_for_nagios_unless_unknown_is_asked_for(answer, status, in_sync):
    found, text = check.judge(facts(answer, answer, answer))
    assert (found, "in_sync=0;" in text) == (2, True)
    found, text = check.judge(facts(answer, answer, answer), unreachable=check.UNKNOWN)
    assert (found, in_sync in text) == (status, True)
