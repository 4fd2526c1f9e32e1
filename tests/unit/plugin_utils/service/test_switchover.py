# SPDX-License-Identifier: GPL-3.0-or-later
"""When the stop of a host needs a switchover, and when the backlog of a subscription prevents it."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import backlogs, nodes
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import RunState
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping import handover, preparation
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.preparation import HandedOver
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.admin_login import AdminLogin
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import switchover
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service.switchover import Batch, Operator
from tests.doubles.gossip.answers import FROZEN, HEALTHY, REFUSED, node
from tests.doubles.waited_time import WaitedTime

ALL_UP = ClusterView([node(number, HEALTHY) for number in (1, 2, 3)], 3)
LEADER_GONE = ClusterView([node(1, REFUSED)], 3)
BACKLOG = ServiceError("a group would skip events", codes=[backlogs.CODE])


class Cluster(preparation.Caller):
    """A cluster that host1 leads, and its operator. ``verdicts``: those of the next checks of the backlogs."""

    def __init__(self) -> None:
        super().__init__()
        self.user = "admin"
        self.connections: list[t.Any] = [{}]
        self.view, self.successors, self.refusal, self.failure = ALL_UP, [], "", None
        self.verdicts: list[str | ServiceError] = ["first", "second", "third"]
        self.asked: dict[str, object] = {}
        self.rehearse = lambda: True

    def look(self, _endpoints: object, size: int | None, _trust: object) -> t.Callable[[], ClusterView]:
        self.asked["size"] = size
        return lambda: self.view

    def await_switchover(self, *_where: object, **how: object) -> handover.Switchover:
        self.asked |= how
        return handover.Switchover(self.view, self.successors, self.refusal)

    def switch(
        self, _look: object, _post: object, _successors: object, protect: t.Any, watch: t.Any
    ) -> handover.Result:
        if self.failure:
            raise self.failure
        return handover.Result("n1", "n2", 1, protect(self.view), {**watch.facts(), "elections": 1})

    def protect_subscriptions(self, *_asked: object) -> list[str]:
        verdict = self.verdicts.pop(0)
        if isinstance(verdict, ServiceError):
            raise verdict
        return [verdict] if verdict else []

    def find_groups(self, *_asked: object) -> t.Any:
        return self

    def count_connections(self) -> t.Any:
        answer = self.connections.pop(0) if self.connections[1:] else self.connections[0]
        if isinstance(answer, ServiceError):
            raise answer
        return answer

    def stop(self, host: int, *others: int, **given: t.Any) -> HandedOver:
        how = {name: given.pop(name) for name in ("check", "is_exempt", "maintenance") if name in given}
        batch = Batch([f"host{number}" for number in (host, *others)], "es")
        return switchover.hand_over({"endpoints": [], **given}, f"host{host}", self, (), batch, **how)


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    made = Cluster()
    monkeypatch.setattr(notes, "open_run_state", lambda: RunState(str(tmp_path)))
    monkeypatch.setattr(nodes, "ClusterPoller", made.look)
    monkeypatch.setattr(nodes, "make_command_sender", lambda *_access: None)
    monkeypatch.setattr(handover, "await_switchover", made.await_switchover)
    monkeypatch.setattr(handover, "hand_over", made.switch)
    monkeypatch.setattr(switchover, "show", print)
    return made


@pytest.mark.parametrize(
    ("hosts", "given", "is_checked"),
    [
        ([1], {}, True),
        ([1], {"is_exempt": True}, True),
        ([2, 1], {}, False),
        ([2], {"override": "c"}, False),
        ([2, 3], {"override": "c"}, True),
        ([1], {"override": "c", "is_exempt": True}, False),
    ],
)
def test_backlogs_are_checked_if_the_stop_ends_the_leadership(
    cluster: Cluster, hosts: list[int], given: dict[str, t.Any], is_checked: bool
) -> None:
    assert cluster.stop(*hosts, **given) == HandedOver(["first"] if is_checked else [])


def test_a_stop_that_causes_no_election_checks_no_backlogs(cluster: Cluster) -> None:
    cluster.view = ClusterView([node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED)], 3)
    assert not cluster.stop(2).warnings, "the module refuses this stop"
    cluster.view = LEADER_GONE
    assert not cluster.stop(1).warnings


def test_all_hosts_of_a_full_stop_get_one_verdict(cluster: Cluster) -> None:
    cluster.verdicts.insert(0, BACKLOG)
    assert not cluster.stop(2, 4, override="c").warnings
    for hosts in ((4, 1), (1, 4)):
        with pytest.raises(ServiceError, match="would skip"):
            cluster.stop(*hosts, override="c")
    assert [cluster.stop(*hosts, override="c").warnings for hosts in ((1, 2), (2, 1), (3, 1))] == [
        ["first"],
        ["first"],
        ["second"],
    ]


@pytest.mark.parametrize(
    ("given", "differs"),
    [
        ({}, {}),
        ({"check": True}, {"wait_s": 0}),
        ({"override": "c"}, {"wait_s": 0}),
        ({"whole": "perhaps"}, {}),
        ({"whole": "true", "wait": "60", "cluster_size": "5"}, {"whole": True, "wait_s": 60, "size": 5}),
    ],
)
def test_the_switchover_waits_for_what_the_stop_requires(
    cluster: Cluster, given: dict[str, t.Any], differs: dict[str, object]
) -> None:
    cluster.stop(2, **given)
    assert cluster.asked == {"size": None, "wait_s": 15, "whole": False, "maintenance": False, **differs}


def test_a_switchover_is_never_exempt_from_the_check_nor_made_in_a_dry_run(cluster: Cluster) -> None:
    cluster.successors = ["n2"]
    assert cluster.stop(1, check=True) == HandedOver(["first"])
    done = cluster.stop(1, override="c", is_exempt=True)
    assert (done.watched["elections"], done.after({"changed": True})) == (1, ["second", "third"])


def test_after_a_failed_switchover_a_backlog_prevents_the_stop(cluster: Cluster) -> None:
    cluster.successors, cluster.failure = ["n2"], ServiceError("no answer")
    done = cluster.stop(1)
    assert (done.warnings, "no answer" in done.cost) == (["first", "second"], True)
    assert cluster.stop(2).warnings == [], "it is no longer the leader"
    cluster.failure, cluster.verdicts = BACKLOG, ["", ""]
    with pytest.raises(ServiceError, match="would skip"):
        cluster.stop(1)


def test_only_a_forced_stop_goes_on_while_a_node_is_not_back_from_the_switchover(cluster: Cluster) -> None:
    cluster.successors, cluster.failure = ["n2"], ServiceError("n3 not in sync", codes=[handover.NOT_BACK])
    with pytest.raises(ServiceError, match="n3 not in sync"):
        cluster.stop(1)
    assert "n3 not in sync" in cluster.stop(1, override="c").cost


@pytest.mark.usefixtures("cluster")
def test_the_switchover_of_an_earlier_task_is_reported_once_for_the_former_leader() -> None:
    switchover.note_switchover("host1", {"elections": 2})
    assert list(map(switchover.take_noted_switchover, ("host2", "host1", "host1"))) == [None, {"elections": 2}, None]


def test_the_cost_of_a_refused_switchover_is_told_once_the_leader_is_stopped(cluster: Cluster) -> None:
    cluster.refusal, cluster.verdicts = "no password", [""]
    done = cluster.stop(1)
    assert (done.after({"failed": True}), done.after({"changed": True})) == ([], [done.cost])
    cluster.view = LEADER_GONE
    assert "no password" in done.after({"failed": True})[0]


def test_the_leader_stays_if_the_rehearsal_finds_nothing_to_stop(cluster: Cluster) -> None:
    cluster.successors, cluster.rehearse = ["n2"], lambda: False
    assert cluster.stop(1) == HandedOver()


@pytest.mark.parametrize(
    ("password", "options", "gossip", "is_known"),
    [
        ("word", [200, 0], [200, 0], True),
        ("word", [0, 0], [0, 0], True),
        ("word", [401, 0], [200, 0], False),
        ("word", [200, 200], [401, 401], False),
        ("", [200, 200], [200, 200], False),
    ],
)
def test_a_password_is_usable_unless_the_nodes_refuse_it_or_close_their_gossip(
    monkeypatch: pytest.MonkeyPatch, password: str, options: list[int], gossip: list[int], is_known: bool
) -> None:
    def get(_admin: object, _targets: object, path: str, **_how: object) -> list[SimpleNamespace]:
        return [SimpleNamespace(status=status) for status in (gossip if path == "/gossip" else options)]

    monkeypatch.setattr(switchover.Admin, "get", get)
    operator = make_operator(eventstore_admin_password=password)
    assert operator.is_known_to([], None) == is_known
    assert operator.is_accepted({"endpoints": ["10.0.0.1:2113"]}), "without TLS, the nodes have no users"


@pytest.mark.parametrize(("refusing", "is_known"), [("leader", False), ("catchingup", True), ("", True)])
def test_a_password_is_not_usable_if_the_leader_alone_refuses_it(
    monkeypatch: pytest.MonkeyPatch, refusing: str, is_known: bool
) -> None:
    def get(_admin: object, states: list[str], _path: str, *, as_user: bool, **_how: object) -> list[SimpleNamespace]:
        bodies = {state: f'{{"state": "{state}"}}'.encode() if state else b"" for state in states}
        return [
            SimpleNamespace(status=401 if as_user and each == refusing else 200, body=bodies[each]) for each in states
        ]

    monkeypatch.setattr(switchover.Admin, "get", get)
    states: t.Any = ["follower", "leader", "catchingup", ""]
    assert make_operator(eventstore_admin_password="word").is_known_to(states, None) == is_known  # noqa: S106


def make_operator(**variables: object) -> Operator:
    login = AdminLogin(
        *(
            str(variables.get(f"eventstore_admin_{name}", default))
            for name, default in (("user", "admin"), ("password", ""))
        )
    )
    return Operator(variables, SimpleNamespace(template=lambda value: value), login)


def test_only_the_named_groups_may_skip_events() -> None:
    plain = make_operator()
    assert (plain.user, plain.password, plain.has_canary, plain.may_skip) == ("admin", "", False, [])
    assert make_operator(eventstore_turn={"canary": True}).has_canary
    for names in ("a, b", ["a", "b"]):
        assert make_operator(**{backlogs.OVERRIDE: names}).may_skip == ["a", "b"]


@pytest.mark.usefixtures("cluster")
def test_a_leader_from_20_6_on_is_asked_and_gets_the_password_only_over_tls(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(preparation, "Admin", lambda _trust, *account: account)
    monkeypatch.setattr(preparation, "Groups", lambda target, account, _unfiltered: [target, *account])
    monkeypatch.setattr(backlogs, "await_backlogs", lambda groups, *_limits, show, **_more: show("checked") or groups)
    operator, leader = (
        make_operator(**{"eventstore_admin_user": "ann", "eventstore_admin_password": "word"}),
        SimpleNamespace(target="n1"),
    )
    for is_modern, master, trust, asked in (
        (True, leader, "tls", ["n1", "ann", "word"]),
        (True, leader, None, ["n1", "ann", ""]),
        (False, leader, None, []),
        (True, None, None, []),
        (True, SimpleNamespace(target=None), None, []),
    ):
        assert operator.protect_subscriptions(SimpleNamespace(is_modern=is_modern, master=master), trust, 0) == asked
    assert capsys.readouterr().out == "checked\n"


def test_a_leader_without_gossip_counts_as_stopped_after_a_failure(cluster: Cluster) -> None:
    cluster.view, cluster.refusal = ClusterView([node(1, FROZEN, "Master")], 1), "no successor"
    assert "no successor" in cluster.stop(1).after({"failed": True})[-1]


@pytest.mark.parametrize("names", [["archive", "audit"], "archive, audit"])
def test_the_inventory_names_the_groups_without_a_filter(monkeypatch: pytest.MonkeyPatch, names: object) -> None:
    monkeypatch.setattr(preparation, "Groups", lambda _leader, _admin, unfiltered: unfiltered)
    cluster = SimpleNamespace(is_modern=True, master=SimpleNamespace(target="n1"))
    assert make_operator(eventstore_unfiltered_subscriptions=names).find_groups(cluster, None) == ["archive", "audit"]


# ----------------------------------------------------------------------------------------------------------------------
# The cost of a missing hand-over is told if the leader was stopped, and only then.


@pytest.mark.parametrize(
    ("result", "has_ended", "is_told"),
    [
        ({"changed": True}, True, True),
        ({"changed": False}, False, False),
        ({"failed": True}, False, False),
        ({"failed": True}, True, True),
    ],
)
def test_the_warning_is_for_a_stop_that_took_place(result, has_ended, is_told):
    assert HandedOver((), "cost", lambda: has_ended).after(result) == (["cost"] if is_told else [])


@pytest.mark.parametrize(
    ("afterwards", "warning"),
    [
        ([{}, {"mail": 1}, {"mail": 2}], ""),
        ([{"mail": 1}], "1 of 2 consumers of mail have reconnected within 15 s. Restart the consumers"),
        ([{}], "0 of 2 consumers of mail"),
        ([ServiceError("no answer")], "could not be counted: no answer"),
    ],
)
def test_consumers_that_do_not_come_back_after_a_switchover_are_reported(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, afterwards: list[object], warning: str
) -> None:
    WaitedTime(monkeypatch)
    cluster.successors, cluster.verdicts = ["n2"], ["", ""]
    cluster.connections = [{"mail": 2, "unused": 0}, *afterwards]
    assert [warning in each for each in cluster.stop(1).warnings] == ([True] if warning else [])
