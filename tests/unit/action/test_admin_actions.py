# SPDX-License-Identifier: GPL-3.0-or-later
"""What the actions that log in to the leader check before they move it, replay messages or change definitions."""

from __future__ import annotations

import copy
import typing as t
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible import constants
from ansible.errors import AnsibleUndefinedVariable
from ansible.utils.display import Display

from ansible_collections.eventstore.cluster.plugins.action import es_master, es_user
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import backlogs, client, nodes, users
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    GossipError,
    ServiceError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import preparation
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import switchover
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import definitions, report
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import replay as replay_steps
from tests.doubles import steps
from tests.doubles.gossip.answers import AWAY
from tests.unit.module_utils.service.stopping.test_handover import KEYS, see

TLS = {"ca": "ca.crt"}
LOGIN = {"tls": TLS, "user": "ops", "password": "typed"}
PLANNED = {"endpoints": ["127.0.0.1:9"], "cluster_size": 3, "tls": TLS}
GROUP = {"replay_stream": "orders", "replay_group": "mail"}


def run(plugin: t.Any, arguments: t.Mapping[str, object], *, check: bool = False, version: str = "26.1.0") -> t.Any:
    action = object.__new__(plugin.ActionModule)
    action._task = SimpleNamespace(args={"endpoints": ["127.0.0.1:9"], **arguments}, check_mode=check)
    action._task.get_path = lambda: "/srv/project/users.yml:3"  # a user's own task
    action._templar, action.load_trust = SimpleNamespace(template=lambda value: value), lambda trust: trust
    action.variables = {"preflight_plan": {"version": version}, "eventstore_admin_password": "inventory"}
    return action.act()


def make_task(*, check: bool = False, **variables: object) -> t.Any:
    plan = {"version": "26.1.0", "hosts": {}, "cluster": PLANNED}
    known = {"preflight_plan": plan, "eventstore_admin_user": "ops", "eventstore_admin_password": "typed"}
    task: t.Any = steps.make_task({**known, **variables}, check=check)
    task.load_trust = lambda trust: trust
    return task


@pytest.fixture(autouse=True)
def cluster(monkeypatch: pytest.MonkeyPatch) -> t.Any:
    """Replace all that sends requests. Node 1 leads, and ``view`` is a copy that a test may change."""
    made = SimpleNamespace(view=copy.copy(see("Leader", "Follower", "Follower")), version="26.1.0")
    made.hand_over = Mock(return_value=es_master.handover.Result("node1", "node3", 1))
    made.await_backlogs, made.logins = Mock(return_value=["a backlog"]), []
    monkeypatch.setattr(nodes, "ClusterPoller", lambda *_given: lambda: made.view)
    for module in (client, es_user):
        monkeypatch.setattr(module, "fetch_versions", lambda *_given: [made.version])
    monkeypatch.setattr(es_master.election, "LONGEST_S", 0)
    monkeypatch.setattr(es_master.handover, "hand_over", made.hand_over)
    monkeypatch.setattr(backlogs, "await_backlogs", made.await_backlogs)
    monkeypatch.setattr(nodes, "make_command_sender", lambda *given: made.logins.append(given[2:]))
    monkeypatch.setattr(switchover.Operator, "is_known_to", lambda *_given: True)
    monkeypatch.setattr(preparation, "Admin", lambda *given: made.logins.append(given[1:]))
    return made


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
    monkeypatch.setattr(replay_steps, "Replay", lambda *_given: SimpleNamespace(run=made, warnings=()))
    return made


@pytest.mark.parametrize(("number", "check"), [(1, True), (None, False)])
def test_a_replay_gets_its_limits_and_the_dry_run(replay: Mock, number: int | None, check: bool) -> None:
    assert replay_steps.run(make_task(check=check, replay_limit=number, replay_from=number, **GROUP))["replayed"] == 1
    replay.assert_called_once_with(limit=number, start=number, check=check)


@pytest.mark.parametrize(
    "wrong",
    [
        *({"stream": ""}, {"group": ""}, {"group": "a%2Fb"}),
        *({"limit": -1}, {"limit": 1.5}, {"limit": ""}, {"from": 0}, {"from": ""}),
    ],
)
def test_a_replay_with_a_wrong_argument_does_not_begin(replay: Mock, wrong: dict[str, object]) -> None:
    with pytest.raises(ConfigError):
        replay_steps.run(make_task(**{**GROUP, **{f"replay_{name}": value for name, value in wrong.items()}}))
    replay.assert_not_called()


def test_a_server_that_would_replay_everything_at_once_is_refused(cluster: t.Any, replay: Mock) -> None:
    cluster.version = "5.0.11"
    with pytest.raises(ConfigError, match="batches"):
        replay_steps.run(make_task(**GROUP))
    replay.assert_not_called()


@pytest.fixture
def apply(monkeypatch: pytest.MonkeyPatch, tmp_path: object) -> Mock:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    made = Mock(return_value={"changes": ["user ann: password", "projection a: query"]})
    monkeypatch.setattr(definitions.all_definitions, "apply_users_and_definitions", made)
    monkeypatch.setattr(users.Users, "bring", made)
    monkeypatch.setattr(users.Users, "log_in", lambda *_given: True)
    return made


def test_the_default_acl_is_replaced_only_if_one_is_given(apply: Mock) -> None:
    assert definitions.apply(make_task(eventstore_default_acl={})) == {"changes": []}
    definitions.apply(make_task(eventstore_users=[{"name": "ann"}]))
    assert apply.call_args.args[2:] == (users.Wanted("ops", "typed"), [users.Wanted("ann")], [])
    definitions.apply(make_task(eventstore_default_acl={"user_streams": {"read": ["ann"]}}, check=True))
    assert (len(apply.call_args.args[4]), apply.call_args.kwargs) == (1, {"check": True, "cluster": PLANNED})
    definitions.apply(make_task(eventstore_default_acl={"user_streams": None, "system_streams": {"read": ["ann"]}}))
    assert apply.call_args.kwargs == {"check": False, "cluster": PLANNED}


@pytest.mark.usefixtures("apply")
def test_each_changed_definition_gets_a_line(monkeypatch: pytest.MonkeyPatch) -> None:
    shown: list[str] = []
    monkeypatch.setattr(report, "show", shown.append)
    definitions.show(make_task())
    definitions.apply(make_task(eventstore_users=[{"name": "ann"}]))
    for check in (False, True):
        definitions.show(make_task(check=check))
    assert shown == [
        "The database has everything that the inventory defines",
        *("user ann: password set", "projection a: query"),
        *("user ann would be changed: password set", "projection a would be changed: query"),
    ]


@pytest.mark.parametrize("name", ["admin_password", "users", "projections", "default_acl"])
def test_a_variable_with_an_undefined_template_is_named(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    def template(value: object, **_how: object) -> object:
        if "vault_pasword" in str(value):
            raise AnsibleUndefinedVariable("'vault_pasword' is undefined")
        return value

    monkeypatch.setattr(Display(), "warning", warn := Mock())
    task = make_task(**{f"eventstore_{name}": "{{ vault_pasword }}"})
    task._templar.template = template
    definitions.apply(task)
    warn.assert_called_once_with(f"eventstore_{name} counts as not set: 'vault_pasword' is undefined")


@pytest.mark.parametrize(("user", "reason"), [({"password": False}, "quotes"), ({"stat": "absent"}, "stat")])
def test_no_definition_is_set_if_a_user_is_not_as_it_was_meant(
    apply: Mock, user: dict[str, object], reason: str
) -> None:
    with pytest.raises(ConfigError, match=reason):
        definitions.apply(make_task(eventstore_users=[{"name": "ann", **user}]))
    apply.assert_not_called()


@pytest.mark.parametrize(
    ("user", "reason"), [({"password": False}, "quotes"), ({"password": "schl\u00fcssel"}, "locked out")]
)
def test_no_user_is_changed_in_a_way_that_was_not_meant(
    cluster: t.Any, apply: Mock, user: dict[str, object], reason: str
) -> None:
    cluster.version = "21.10.0"
    with pytest.raises(ConfigError, match=reason):
        run(es_user, {"users": [{"name": "ann", **user}], **LOGIN})
    apply.assert_not_called()


def test_the_password_of_the_administrator_is_replaced_only_if_it_is_the_default(
    apply: Mock, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert not run(es_user, LOGIN).get("warnings")
    apply.assert_called_with([], check=False)
    monkeypatch.setattr(users.Users, "log_in", lambda *_given: False)
    assert not run(es_user, {"password": "typed"}, check=True).get("warnings")
    apply.assert_called_with([users.Wanted("admin", "typed")], check=True)


def test_playbook_users_without_any_password_names_the_variable(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_user, "is_ours", lambda _task: True)
    with pytest.raises(ConfigError, match="Set eventstore_admin_password"):
        run(es_user, {"user": "admin"})
