# SPDX-License-Identifier: GPL-3.0-or-later
"""What the actions that log in to the leader check before they move it, replay messages or change definitions."""

from __future__ import annotations

import copy
import typing as t
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_master, es_user
from ansible_collections.eventstore.cluster.plugins.action.internal import es_backlogs, es_definitions, es_replay
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import backlogs, client, nodes, users
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    GossipError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import preparation
from tests.doubles.gossip.answers import AWAY
from tests.unit.module_utils.service.stopping.test_handover import KEYS, see

TLS = {"ca": "ca.crt"}
LOGIN = {"tls": TLS, "user": "ops", "password": "typed"}


def run(plugin: t.Any, arguments: t.Mapping[str, object], *, check: bool = False, version: str = "26.1.0") -> t.Any:
    action = object.__new__(plugin.ActionModule)
    action._task = SimpleNamespace(args={"endpoints": ["127.0.0.1:9"], **arguments}, check_mode=check)
    action._templar, action.load_trust = SimpleNamespace(template=lambda value: value), lambda trust: trust
    action.variables = {"preflight_plan": {"version": version}, "eventstore_admin_password": "inventory"}
    return action.act()


@pytest.fixture(autouse=True)
def cluster(monkeypatch: pytest.MonkeyPatch) -> t.Any:
    """Replace all that sends requests. Node 1 leads, and ``view`` is a copy that a test may change."""
    made = SimpleNamespace(view=copy.copy(see("Leader", "Follower", "Follower")), version="26.1.0")
    made.hand_over = Mock(return_value=es_master.handover.Result("node1", "node3", 1))
    made.await_backlogs, made.logins = Mock(return_value=["a backlog"]), []
    for module in (nodes, es_backlogs):
        monkeypatch.setattr(module, "ClusterPoller", lambda *_given: lambda: made.view)
    for module in (client, es_user):
        monkeypatch.setattr(module, "fetch_versions", lambda *_given: [made.version])
    monkeypatch.setattr(es_master.election, "LONGEST_S", 0)
    monkeypatch.setattr(es_master.handover, "hand_over", made.hand_over)
    monkeypatch.setattr(backlogs, "await_backlogs", made.await_backlogs)
    monkeypatch.setattr(nodes, "make_command_sender", lambda *given: made.logins.append(given[2:]))
    monkeypatch.setattr(es_backlogs.Operator, "is_known_to", lambda *_given: True)
    monkeypatch.setattr(preparation, "Admin", lambda *given: made.logins.append(given[1:]))
    return made


def test_backlogs_are_awaited_only_if_the_leader_is_about_to_stop(cluster: t.Any) -> None:
    assert run(es_backlogs, {"stopping": ["host2", "host1"]})["warnings"] == ["a backlog"]
    assert run(es_backlogs, {"stopping": ["host2"]})["warnings"] == []
    for master in (None, SimpleNamespace(target=None)):
        vars(cluster.view)["master"] = master
        assert run(es_backlogs, {"stopping": ["host1"]})["warnings"] == []


def test_backlogs_are_read_as_the_user_of_the_task_or_else_of_the_inventory(cluster: t.Any) -> None:
    run(es_backlogs, {"stopping": ["host1"], **LOGIN})
    run(es_backlogs, {"stopping": ["host1"], "tls": TLS})
    assert cluster.logins == [("ops", "typed"), ("admin", "inventory")]


def test_a_restore_is_warned_of_backlogs_and_never_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(backlogs, "warn_of_restore", Mock(side_effect=[["may skip"], GossipError("no answer")]))
    assert run(es_backlogs, {"restore": True})["warnings"] == ["may skip"]
    assert "no answer" in run(es_backlogs, {"restore": True})["warnings"][0]


def test_a_restore_without_a_leader_says_that_backlogs_were_not_checked(
    cluster: t.Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    shown: list[str] = []
    monkeypatch.setattr(es_backlogs, "show", shown.append)
    vars(cluster.view)["master"] = None
    assert run(es_backlogs, {"restore": True}, version="5.0.11")["warnings"] == shown == []
    assert (run(es_backlogs, {"restore": True})["warnings"], len(shown)) == ([], 1)


@pytest.mark.parametrize("lacking", ["master", "has_quorum", "agreed"])
def test_the_leader_of_an_unsettled_cluster_is_not_moved(cluster: t.Any, lacking: str) -> None:
    vars(cluster.view).update({"has_quorum": True, "agreed": True, lacking: None})
    with pytest.raises(ServiceError, match="no-one-master"):
        run(es_master, {})
    cluster.hand_over.assert_not_called()


def test_nodes_that_cannot_be_reached_are_not_said_to_have_lost_quorum(cluster: t.Any) -> None:
    cluster.view = view.ClusterView([view.read(each.target, AWAY, AWAY) for each in cluster.view.views], 3)
    with pytest.raises(GossipError, match="quorum-unknown"):
        run(es_master, {})


@pytest.mark.parametrize(("machine", "candidates"), [(None, []), ("host3", KEYS[2:])])
def test_the_leader_resigns_in_favour_of_the_named_host_or_of_any(
    cluster: t.Any, machine: str | None, candidates: object
) -> None:
    result = run(es_master, {"machine": machine, **LOGIN})
    assert result == {"changed": True, "before": "node1", "after": "node3", "restart": "", "warnings": ["a backlog"]}
    assert cluster.hand_over.call_args.args[2] == candidates
    assert cluster.logins == [("ops", "typed")] * 2


def test_the_leader_stays_if_it_is_the_wanted_one_in_a_dry_run_and_if_events_would_be_skipped(cluster: t.Any) -> None:
    assert not run(es_master, {"machine": "host1"})["changed"]
    assert run(es_master, {}, check=True)["changed"]
    cluster.await_backlogs.side_effect = ServiceError("would skip events")
    with pytest.raises(ServiceError, match="would skip events"):
        run(es_master, {})
    cluster.hand_over.assert_not_called()


def test_a_leader_that_cannot_resign_is_restarted_only_if_a_wanted_node_is_sure_to_win(cluster: t.Any) -> None:
    vars(cluster.view)["is_modern"] = False
    assert run(es_master, {})["restart"] == "host1"
    with pytest.raises(ServiceError, match="no-priority"):
        run(es_master, {"machine": "host3"})
    cluster.hand_over.assert_not_called()


@pytest.fixture
def replay(monkeypatch: pytest.MonkeyPatch) -> Mock:
    made = Mock(return_value=(range(1, 2), 0))
    monkeypatch.setattr(es_replay, "Replay", lambda *_given: SimpleNamespace(run=made, warnings=()))
    return made


@pytest.mark.parametrize(("number", "check"), [(1, True), (None, False)])
def test_a_replay_gets_its_limits_and_the_dry_run(replay: Mock, number: int | None, check: bool) -> None:
    arguments = {"stream": "orders", "group": "mail", "limit": number, "start": number, **LOGIN}
    assert run(es_replay, arguments, check=check)["replayed"] == 1
    replay.assert_called_once_with(limit=number, start=number, check=check)


@pytest.mark.parametrize("wrong", [{"stream": ""}, {"group": ""}, {"group": "a%2Fb"}, {"limit": -1}, {"start": 0}])
def test_a_replay_with_a_wrong_argument_does_not_begin(replay: Mock, wrong: dict[str, object]) -> None:
    with pytest.raises(ConfigError):
        run(es_replay, {"stream": "orders", "group": "mail", **wrong})
    replay.assert_not_called()


def test_a_server_that_would_replay_everything_at_once_is_refused(cluster: t.Any, replay: Mock) -> None:
    cluster.version = "5.0.11"
    with pytest.raises(ConfigError, match="batches"):
        run(es_replay, {"stream": "orders", "group": "mail", **LOGIN})
    replay.assert_not_called()


@pytest.fixture
def apply(monkeypatch: pytest.MonkeyPatch) -> Mock:
    made = Mock(return_value={})
    monkeypatch.setattr(es_definitions.all_definitions, "apply_users_and_definitions", made)
    monkeypatch.setattr(users.Users, "bring", made)
    monkeypatch.setattr(users.Users, "log_in", lambda *_given: True)
    return made


def test_the_default_acl_is_replaced_only_if_one_is_given(apply: Mock) -> None:
    assert run(es_definitions, {"default_acl": {}}) == {"changed": False, "changes": []}
    run(es_definitions, {"users": [{"name": "ann"}], **LOGIN})
    assert apply.call_args.args[2:] == (users.Wanted("ops", "typed"), [users.Wanted("ann")], [])
    run(es_definitions, {"default_acl": {"user_streams": {"read": ["ann"]}}}, check=True)
    assert (len(apply.call_args.args[4]), apply.call_args.kwargs) == (1, {"check": True, "cluster": None})
    run(es_definitions, {"default_acl": {"user_streams": None, "system_streams": {"read": ["ann"]}}})
    assert apply.call_args.kwargs == {"check": False, "cluster": None}


@pytest.mark.parametrize(
    ("plugin", "user", "reason"),
    [
        (es_definitions, {"password": False}, "quotes"),
        (es_definitions, {"stat": "absent"}, "stat"),
        (es_user, {"password": False}, "quotes"),
        (es_user, {"password": "schl\u00fcssel"}, "locked out"),
    ],
)
def test_no_user_is_changed_in_a_way_that_was_not_meant(
    cluster: t.Any, apply: Mock, plugin: object, user: dict[str, object], reason: str
) -> None:
    cluster.version = "21.10.0"
    with pytest.raises(ConfigError, match=reason):
        run(plugin, {"users": [{"name": "ann", **user}], **LOGIN})
    apply.assert_not_called()


def test_the_password_of_the_administrator_is_replaced_only_if_it_is_the_default(
    apply: Mock, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert run(es_user, LOGIN)["warnings"] == []
    apply.assert_called_with([], check=False)
    monkeypatch.setattr(users.Users, "log_in", lambda *_given: False)
    assert run(es_user, {"password": "typed"}, check=True)["warnings"] == [client.PLAIN]
    apply.assert_called_with([users.Wanted("admin", "typed")], check=True)
