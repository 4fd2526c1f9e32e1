# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of an upgrade and of its rollback, when the leader is missing, silent or cannot be moved."""

from __future__ import annotations

import contextlib
import typing as t
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import backlogs
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    GossipError,
    ServiceError,
    UpgradeError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.new_appends import Search
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import Note
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import upgrade_checks
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.upgrade_checks import Rollback, Upgrade
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy.upgrade_nodes import Leader
from tests.doubles.projections import FAULTED, WELL, ScriptedLeader
from tests.doubles.waited_time import WaitedTime

OLD, NEW = "24.10.14", "26.0.4"
PLAN: t.Any = {"cluster_name": "orders", "version": NEW, "tls": None}
NOTE = Note(OLD, NEW, ["a", "p", "z"], 100)


class Nodes:
    """``version``: that of the leader; empty if there is none."""

    def __init__(self, clock: WaitedTime) -> None:
        self.version, self.shown = NEW, list[str]()
        self.server = ScriptedLeader(clock, a=[{0: WELL}], p=[{0: WELL}], z=[{0: WELL}])
        self.is_deposed, self.explain_no_switchover = Mock(return_value=False), Mock(return_value="")
        self.move_leader = Mock(side_effect=self._elect)

    def _elect(self, version: str) -> list[str]:
        self.version = version
        return ["a backlog"]

    def find_leader(self) -> Leader | None:
        return Leader(f"node of {self.version}", self.version, 1, 500, self.server.connect()) if self.version else None


@pytest.fixture
def nodes(monkeypatch: pytest.MonkeyPatch) -> Nodes:
    made = Nodes(WaitedTime(monkeypatch))
    monkeypatch.setattr(upgrade_checks, "show", made.shown.append)
    return made


def test_the_note_is_renewed_only_until_a_node_is_upgraded(nodes: t.Any) -> None:
    nodes.server.starts["p"] = [{0: FAULTED}]
    upgrade = Upgrade(PLAN, nodes, NOTE)
    assert upgrade.review(has_begun=False) == Note(OLD, NEW, ["a", "z"], 500)
    assert (upgrade.review(has_begun=True), upgrade.warnings) == (NOTE, [])
    assert Upgrade(PLAN, nodes, Note(OLD, NEW, [])).review(has_begun=True) == Note(OLD, NEW, [])


def test_the_note_outlasts_a_run_that_cannot_list_the_projections(nodes: t.Any) -> None:
    nodes.server.status = 401
    assert Upgrade(PLAN, nodes, NOTE).review(has_begun=False).projections == NOTE.projections
    nodes.version = ""
    assert Upgrade(PLAN, nodes, NOTE).review(has_begun=False) == NOTE


@pytest.mark.parametrize(("version", "tls", "is_blamed"), [(OLD, True, True), (OLD, False, False), ("", True, False)])
def test_the_password_is_blamed_only_if_it_was_sent(nodes: t.Any, version: str, tls: bool, is_blamed: bool) -> None:
    nodes.version, nodes.server.status = version, 401
    upgrade = Upgrade(PLAN | {"tls": tls}, nodes, Note(OLD, NEW))
    upgrade.review(has_begun=False)
    assert ("eventstore_admin_password" in upgrade.warnings[0]) == is_blamed


def test_a_pause_begins_and_ends_with_a_new_leader_even_without_projections(nodes: t.Any) -> None:
    upgrade = Upgrade(PLAN, nodes, NOTE, pause=True, ignored=["a", "p", "z"])
    nodes.version = OLD
    upgrade.check_before_last("es3")
    assert (nodes.version, upgrade.changed, upgrade.warnings) == (NEW, True, ["a backlog"])
    nodes.version = OLD
    upgrade.check_at_end(["es3"], was_checked=True)
    assert nodes.version == NEW
    assert f"upgrade_accept={NEW} -e upgrade_ignore_projections=a,p,z`" in nodes.shown[-2]


@pytest.mark.parametrize("version", [OLD, ""])
def test_projections_do_not_pass_unless_a_new_node_stays_the_leader(nodes: t.Any, version: str) -> None:
    nodes.version, nodes.move_leader = version, Mock(return_value=[])
    with pytest.raises(UpgradeError, match=r"has stayed the leader.*upgrade_ignore_projections=z,a,p`"):
        Upgrade(PLAN, nodes, NOTE, ignored=["z"]).check_before_last("es3")


def test_each_election_begins_the_check_anew(nodes: t.Any) -> None:
    nodes.is_deposed.return_value = True
    with pytest.raises(UpgradeError, match="3 elections"):
        Upgrade(PLAN, nodes, NOTE).check_before_last("es3")
    assert nodes.is_deposed.call_count == 3


def test_enabling_any_projection_is_a_change(nodes: t.Any) -> None:
    nodes.server.starts["p"] = [{0: FAULTED}, {0: WELL}]
    upgrade = Upgrade(PLAN, nodes, NOTE)
    upgrade.check_at_end([], was_checked=False)
    assert (upgrade.changed, nodes.shown[-1]) == (True, f"3 of 3 projections have passed on {NEW}")


@pytest.mark.parametrize("trouble", ["busy", "starting", "election"])
def test_a_missing_answer_at_the_end_does_not_hide_a_fault(nodes: t.Any, trouble: str) -> None:
    server, faulted = nodes.server, {"p": [{0: FAULTED}]}
    server.status = 503 if trouble == "busy" else 200
    server.starts = {} if trouble == "starting" else faulted
    nodes.version = "" if trouble == "election" else NEW
    server.clock.events[1] = lambda: vars(server).update(status=200, starts=faulted)
    with pytest.raises(UpgradeError, match="upgrade-breaks-projections"):
        Upgrade(PLAN, nodes, NOTE).check_at_end([], was_checked=True)


def test_a_fault_at_the_end_of_a_pause_leaves_the_way_back(nodes: t.Any) -> None:
    nodes.server.starts["p"] = nodes.server.starts["z"] = [{0: FAULTED}]
    with pytest.raises(UpgradeError, match=r"es3 was not upgraded.*upgrade_ignore_projections=z,p`"):
        Upgrade(PLAN, nodes, NOTE, pause=True, ignored=["z"]).check_at_end(["es3"], was_checked=True)


def test_a_silent_leader_of_5_x_fails_the_check(nodes: t.Any) -> None:
    nodes.version, nodes.server.status = "5.0.11", 503
    with pytest.raises(UpgradeError, match="has not listed them"):
        Upgrade(PLAN, nodes, Note("4.1.4", "5.0.11", ["p"])).check_at_end([], was_checked=False)


def test_a_backlog_is_refused_as_such_in_both_directions(nodes: t.Any) -> None:
    nodes.move_leader.side_effect = ServiceError("would skip", codes=[backlogs.CODE])
    with pytest.raises(ServiceError, match="would skip"):
        Rollback(PLAN, nodes, NOTE, is_accepted=True).check_turn(Mock(), None)
    nodes.version = OLD
    with pytest.raises(ServiceError, match="would skip"):
        Upgrade(PLAN, nodes, NOTE).check_before_last("es3")


@pytest.mark.parametrize("pause", [False, True])
def test_a_dry_run_names_the_projections_and_the_pause(nodes: t.Any, pause: bool) -> None:
    Upgrade(PLAN, nodes, NOTE, pause=pause, ignored=["a", "z"]).describe_dry_run()
    assert nodes.shown[0].endswith(f"checked on {NEW}: p")
    assert ("would pause" in nodes.shown[-1]) == pause


@pytest.mark.parametrize(
    ("found", "position"),
    [(Search(end=400), 400), (Search(end=600), 500), (Search("0@a"), None), (Search(unknown="encrypted"), None)],
)
def test_the_second_search_covers_what_an_election_can_replace(nodes: t.Any, found: Search, position: object) -> None:
    search = Mock(return_value=found)
    assert Rollback(PLAN, nodes, NOTE, is_accepted=True).review(search) == position
    search.assert_called_once_with(f"node of {NEW}", 100)


@pytest.mark.parametrize(
    ("found", "said"), [(Search("0@a"), "0@a was appended to several streams"), (Search(unknown="hidden"), "hidden")]
)
def test_the_switchover_does_not_excuse_what_the_second_search_finds(nodes: t.Any, found: Search, said: str) -> None:
    search = Mock(return_value=found)
    with pytest.raises(UpgradeError, match=said):
        Rollback(PLAN, nodes, NOTE).check_turn(search, 0)
    search.assert_called_once_with(f"node of {OLD}", 0)


def test_a_rollback_without_a_leader_needs_consent(nodes: t.Any) -> None:
    nodes.version = ""
    with pytest.raises(UpgradeError, match="no node is leader"):
        Rollback(PLAN, nodes, NOTE).review(Mock())


def test_an_old_leader_needs_no_switchover(nodes: t.Any) -> None:
    nodes.version, nodes.explain_no_switchover.return_value = OLD, "no password"
    rollback, search = Rollback(PLAN, nodes, NOTE._replace(position=0)), Mock(return_value=Search(end=400))
    assert rollback.review(search) == 400
    rollback.check_turn(search, 400)
    assert (rollback.changed, str(nodes.shown).count("No append since")) == (False, 1)


@pytest.mark.parametrize(("old", "new", "warnings"), [("24.10.4", OLD, 1), ("5.0.8", "5.0.11", 0)])
def test_versions_with_the_same_appends_go_back_under_any_leader(
    nodes: t.Any, old: str, new: str, warnings: int
) -> None:
    nodes.version, nodes.move_leader.side_effect = new, GossipError("no password")
    rollback, search = Rollback(PLAN, nodes, Note(old, new)), Mock()
    rollback.check_turn(search, rollback.review(search))
    assert (search.called, len(rollback.warnings)) == (False, warnings)


# -- a hop whose new leader cannot replicate to the old version --------------------------------------------------------

EARLY = Note("21.10.11", "23.10.8")
THREE: t.Any = {**PLAN, "quorum_size": 2, "hosts": {}}


def mix(nodes: t.Any, upgraded: int, *, is_stalled: bool) -> None:
    nodes.version = EARLY.new
    nodes.locate_in_sync = lambda _version: [f"es{number}" for number in range(upgraded)]
    nodes.lack_leaders_log = lambda _version: is_stalled


@pytest.mark.parametrize("is_dry_run", [False, True])
@pytest.mark.parametrize("trouble", ["stalled", "no password"])
def test_going_back_is_refused_if_no_old_node_can_lead(nodes: t.Any, trouble: str, is_dry_run: bool) -> None:
    mix(nodes, 2, is_stalled=trouble == "stalled")
    nodes.explain_no_switchover.return_value = "no password" if trouble == "no password" else ""
    rollback = Rollback(THREE, nodes, EARLY, is_accepted=True, is_dry_run=is_dry_run)
    for step in (lambda: rollback.review(Mock()), lambda: rollback.check_turn(Mock(), None)):
        with pytest.raises(UpgradeError, match=r"stop all writes.*upgrade_accept=23\.10\.8.*stop_cluster=orders"):
            step()
    nodes.move_leader.assert_not_called()


def test_a_confirmed_outage_goes_back_without_a_hopeless_election(nodes: t.Any) -> None:
    mix(nodes, 2, is_stalled=True)
    rollback = Rollback(THREE, nodes, EARLY, accepts_outage=True)
    rollback.check_turn(Mock(), None)
    assert "Writes stop" in rollback.warnings[0]
    nodes.move_leader.assert_not_called()


@pytest.mark.parametrize(("upgraded", "is_refused"), [(1, False), (2, True), (3, False)])
def test_a_failed_switchover_ends_the_way_back_if_the_next_stop_needs_it(
    nodes: t.Any, upgraded: int, is_refused: bool
) -> None:
    mix(nodes, upgraded, is_stalled=False)
    nodes.move_leader.side_effect = ServiceError("it stays")
    with pytest.raises(UpgradeError, match="none of them was elected") if is_refused else contextlib.nullcontext():
        Rollback(THREE, nodes, EARLY).check_turn(Mock(), None)


@pytest.mark.parametrize(
    ("upgraded", "is_stalled", "stopped", "moves"),
    [(1, False, [], True), (2, False, [], False), (1, True, [], False), (1, False, ["es2"], False)],
)
def test_an_upgrade_gives_the_lead_back_while_the_quorum_needs_old_nodes(
    nodes: t.Any, upgraded: int, is_stalled: bool, stopped: list[str], moves: bool
) -> None:
    mix(nodes, upgraded, is_stalled=is_stalled)
    nodes.move_leader = Mock(return_value=[])
    upgrade = Upgrade(THREE, nodes, EARLY, stopped=stopped)
    upgrade.keep_old_leader(["es2"])
    assert [call.args for call in nodes.move_leader.mock_calls] == [(EARLY.old, ["es2"])] * moves
    assert upgrade.changed is moves
