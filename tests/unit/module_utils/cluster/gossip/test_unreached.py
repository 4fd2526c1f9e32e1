# SPDX-License-Identifier: GPL-3.0-or-later
"""Silence is no lost quorum, and no sign that nothing runs."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports import overview
from es_manager import check
from tests.doubles.gossip.answers import AWAY, FROZEN, REFUSED, judge, node, problem


def facts(*answers):
    return judge(*(node(number, answer) for number, answer in enumerate(answers, start=1)), size=3)


@pytest.mark.parametrize(
    ("answers", "verdict"),
    [
        ((AWAY, AWAY, AWAY), "QUORUM UNKNOWN"),
        ((REFUSED, AWAY, AWAY), "QUORUM UNKNOWN"),
        ((REFUSED, REFUSED, AWAY), "NO QUORUM"),
        ((FROZEN, FROZEN, FROZEN), "NO QUORUM"),
        (({"10.0.0.1": "Unknown", "10.0.0.2": "Slave dead", "10.0.0.3": "Slave dead"}, AWAY, AWAY), "NO QUORUM"),
    ],
)
def test_the_quorum_is_unknown_if_those_that_are_not_reached_could_have_it(answers, verdict):
    assert overview.format_quorum_verdict(facts(*answers)) == verdict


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
