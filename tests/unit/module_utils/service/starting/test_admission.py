# SPDX-License-Identifier: GPL-3.0-or-later
"""What the decision on a start does to the holds, the records and the data of the nodes."""

from __future__ import annotations

import contextlib
import os
import threading
import typing as t
from dataclasses import replace
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import query
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    data_directory,
    history_marker,
    identity,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.history_marker import Mark
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.admission import (
    Admission,
    describe_cluster,
    read_node,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import (
    StartingNode,
    StartReason,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.conditions import Stop
from ansible_collections.eventstore.cluster.plugins.module_utils.service.stopping.peers import ClusterClient
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, node
from tests.doubles.service_tasks import make_client
from tests.doubles.waited_time import WaitedTime
from tests.unit.module_utils.service.starting.test_start_conditions import (
    ALL_DOWN,
    BOTH,
    DATA,
    ENDPOINTS,
    LEADERLESS,
    MARK,
    ONE_DOWN,
    place,
)


def answer(*states: str) -> list[t.Any]:
    return [node(number + 1, cluster_of(*states)) for number in range(len(states))]


ALL_UP, COPYING = answer("Master", "Slave", "Slave"), answer("Master", "Slave", "CatchingUp")
PLACES = {number: place(f"10.0.0.{number}") for number in (2, 3, 4, 5)}
Facts = dict[str, t.Any]
NEW: Facts = {"data": None, "is_new": True}
LOST: Facts = {"data": None, "losses": [Problem("data-missing", "gone", "Mount it")]}
CORRUPT: Facts = {"corruption": ["a wrong checksum"]}
RESTORED = {"n1": "one/b@1", "n2": "one/b@1"}


class Host:
    """Implements NodeFiles with real records. ``done``: the changes that were asked of it."""

    def __init__(self, root: Path, clock: WaitedTime) -> None:
        self.root, self.clock, self.answers, self.keeps_down = root, clock, ONE_DOWN, False
        self.size = 3
        self.nodes: list[StartingNode] = []
        self.done: list[str] = []
        self.occasions: list[StartReason] = []

    def make_room(self, third: str = "") -> None:
        """Make it a cluster of seven, whose quorum runs without n3 to n5. ``third``: the state of n3, if it answers."""
        states = ["Master", "Slave", third or "Slave dead", "Slave dead", "Slave dead", "Slave", "Slave"]
        words, self.size = cluster_of(*states), len(states)
        self.answers = [node(number, REFUSED if "dead" in state else words) for number, state in enumerate(states, 1)]

    def add(self, number: int = 3, mark: Mark | None = MARK, **facts: t.Any) -> Place:
        at = replace(
            place(f"10.0.0.{number}", self.size), config=f"{self.root}/n{number}.yaml", db=f"{self.root}/n{number}"
        )
        Path(at.db).mkdir()
        if not facts.get("is_new"):
            Path(f"{at.config}.data").write_text(f"{at.db}\n")
            for path in (f"{at.config}.history", f"{at.db}/log-history"):
                Path(path).write_text(mark.line if mark else "")
        self.nodes.append(StartingNode(at, **{"data": DATA, **facts}))
        return at

    def admit(self, *, empty: bool = False, check: bool = False, alone: bool = False, **cluster: t.Any) -> Admission:
        given = {"name": "c", "endpoints": ENDPOINTS, "cluster_size": self.size, "data": BOTH, "wait": 2, "stall": 4}
        peers = None if alone else make_client(given | cluster)
        return Admission(
            self, peers, service="es", version="5.0.11", is_manager=True, start_empty=empty, is_dry_run=check
        )

    def decide(self, occasion: StartReason = StartReason.START, **given: t.Any) -> Admission:
        admission = self.admit(**given)
        admission.decide(occasion)
        return admission

    def look(self, occasion: StartReason) -> list[StartingNode]:
        self.occasions.append(occasion)
        return [
            replace(
                each,
                hold=holds.read_hold(each.place.config),
                last=history_marker.read(each.place.config, each.place.db),
            )
            for each in self.nodes
        ]

    def put_aside(self, at: Place) -> str:
        self.done.append(f"put aside {at.name}")
        return "/aside"

    @contextlib.contextmanager
    def give_up(self, at: Place) -> t.Iterator[None]:
        self.done.append(f"give up {at.name}")
        yield
        self.done.append(f"guard {at.name}")

    def note(self, at: Place) -> None:
        self.done.append(f"note {at.name}")

    def save(self) -> None:
        self.done.append("save")

    def spell(self, text: str) -> str:
        return text

    def read_files(self) -> dict[Path, str]:
        return {path: path.read_text() for path in self.root.rglob("*") if path.is_file()}

    def start(self, admission: Admission, *, runs: bool = False) -> tuple[bool, bool]:
        """Return whether a node that was kept down may start, and whether a change is reported."""
        result = ServiceOutcome()
        with admission.let_in(result, runs=runs) as is_let_in:
            self.done.append("start")
        return is_let_in, result.changed


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    made = Host(tmp_path, WaitedTime(monkeypatch))
    monkeypatch.setattr(query, "ask", lambda *_asked: made.answers)
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    return made


@pytest.mark.parametrize(
    ("facts", "given", "seconds"),
    [
        (NEW, {}, 4),
        (NEW, {"data": {"n1": "one"}}, 2),
        (NEW, {"data": {"n1": "one"}, "check": True}, 0),
        (CORRUPT, {"empty": True}, 0),
        (CORRUPT, {"empty": True, "starting": ["es1"]}, 4),
        (CORRUPT, {"empty": True, "alone": True}, 0),
    ],
)
def test_an_empty_node_waits_only_for_a_quorum_that_may_come(
    host: Host, facts: Facts, given: Facts, seconds: int
) -> None:
    host.add(**facts)
    host.answers = ALL_DOWN
    with pytest.raises(ServiceError) as refusal:
        host.decide(**given)
    assert (refusal.value.codes, host.clock.now) == (("start-empty",), seconds)


@pytest.mark.parametrize("given", [{"cluster_size": 5}, {"endpoints": []}])
def test_data_are_not_given_up_without_a_quorum_of_the_planned_cluster(host: Host, given: Facts) -> None:
    host.add(**CORRUPT)
    with pytest.raises(ServiceError, match="start_empty is set, but"):
        host.decide(empty=True, **given)


def test_without_a_given_size_the_largest_one_of_the_nodes_counts(host: Host) -> None:
    for number, effective in ((3, PLACES[3].effective), (4, place("10.0.0.4", 5).effective), (5, None)):
        at = host.add(number, **NEW)
        host.nodes[-1] = replace(host.nodes[-1], place=replace(at, effective=effective))
    with pytest.raises(ServiceError, match="no quorum"):
        host.decide(cluster_size=0, stall=0)


@pytest.mark.parametrize(
    ("keeps_down", "first", "second"),
    [(False, {}, NEW), (True, NEW, NEW), (True, {}, {"is_new": True}), (True, CORRUPT, NEW)],
)
def test_a_manager_that_cannot_keep_a_new_node_down_needs_the_quorum(
    host: Host, keeps_down: bool, first: Facts, second: Facts
) -> None:
    host.add(2, **first)
    host.add(3, **second)
    host.add(4, **NEW)
    host.keeps_down, host.answers = keeps_down, ALL_DOWN
    with pytest.raises(ServiceError, match="no quorum"):
        host.decide(empty=True)


def test_a_manager_starts_no_new_replica_of_a_corrupt_leader(host: Host) -> None:
    host.add(2)
    host.nodes.append(StartingNode(replace(PLACES[3], config=f"{host.root}/replica.yaml", votes=False), is_new=True))
    host.keeps_down = True
    with pytest.raises(ServiceError, match="has a corrupt chunk"):
        host.decide(corrupt=["n1"])


@pytest.mark.parametrize("has_quorum", [True, False])
def test_a_manager_starts_at_once_and_its_new_node_with_the_quorum(host: Host, has_quorum: bool) -> None:
    host.add(2)
    new = host.add(3, **NEW)
    host.keeps_down, host.answers = True, ONE_DOWN if has_quorum else ALL_DOWN
    admission = host.decide()
    host.start(admission)
    assert (history_marker.read_directory(new.config), host.clock.now) == (None if has_quorum else new.db, 0)
    host.answers = ALL_DOWN
    host.clock.events[3] = lambda: setattr(host, "answers", ONE_DOWN)
    assert admission.let_in_later() == []
    assert (history_marker.read_directory(new.config), host.clock.now) == (None, 0 if has_quorum else 3)


def test_a_node_with_sound_data_starts_at_once_without_the_others(host: Host) -> None:
    host.add()
    host.answers = ALL_DOWN
    assert (host.decide(empty=True).list_unfit(), host.clock.now) == ([], 0)


def test_a_foreign_service_starts_no_unfit_data_even_with_start_empty(host: Host) -> None:
    host.add(**CORRUPT)
    host.admit(empty=True).refuse_foreign_start(is_stopped=False)
    with pytest.raises(ServiceError, match="corrupt"):
        host.admit(empty=True).refuse_foreign_start(is_stopped=True)


@pytest.mark.parametrize("occasion", [StartReason.START, StartReason.HOLD])
def test_a_migration_to_another_cluster_neither_starts_nor_takes_a_held_node(host: Host, occasion: StartReason) -> None:
    migration = holds.Migration("new", "orders", "orders26")
    holds.acquire(host.add().config, "migrate", "ann", arguments=migration.to_arguments())
    host.decide(occasion, hold="migrate", is_playbooks_hold=True, hold_arguments=migration.to_arguments())
    with pytest.raises(ServiceError, match="held by a migration to orders26 of the group new"):
        host.decide(
            occasion,
            hold="migrate",
            is_playbooks_hold=True,
            hold_arguments=migration._replace(new="trial26").to_arguments(),
        )


def test_a_refused_stop_takes_back_only_the_holds_that_it_made(host: Host) -> None:
    held, free = host.add(2), host.add(3)
    for given in ({"check": True}, {"alone": True}):
        assert (host.decide(StartReason.HOLD, hold="patch", **given).hold(), host.done) == ([], [])
    holds.acquire(held.config, "patch", "bob")
    admission = host.decide(StartReason.HOLD, hold="patch", owner="ann", hold_arguments={"a": "b"}, hold_limit="es3")
    made = admission.hold()
    assert holds.read_hold(free.config)._replace(since="") == ("patch", "ann", "", {"a": "b"}, "es3", "5.0.11", False)
    admission.take_back(made)
    assert ([path.name for path in host.root.glob("*.hold")], host.done) == (["n2.yaml.hold"], ["save", "save"])


@pytest.mark.parametrize(
    ("given", "is_abandoned"),
    [({}, False), ({"release_hold": True}, True), ({"release_hold": True, "hold": "restore"}, False)],
)
def test_only_release_hold_outside_an_operation_abandons_a_restore(
    host: Host, given: Facts, is_abandoned: bool
) -> None:
    at = host.add()
    assert host.start(host.decide(**given)) == (False, False)
    holds.note_restore(at.config, "b@1")
    assert host.start(host.decide(**given)) == (False, is_abandoned)
    assert holds.read(at.config).restore == ("" if is_abandoned else "b@1")


def test_the_operation_releases_its_hold_before_the_start(host: Host) -> None:
    at, result = host.add(), ServiceOutcome()
    holds.acquire(at.config, "patch", "ann")
    with host.decide(hold="patch").let_in(result) as is_let_in:
        assert (is_let_in, result.changed, holds.read_hold(at.config)) == (True, True, None)


def test_a_dry_run_reports_and_changes_nothing(host: Host) -> None:
    host.make_room()
    lost, corrupt = host.add(3, **LOST), host.add(4, **CORRUPT)
    holds.acquire(lost.config, "restore", "ann")
    holds.note_restore(lost.config, "b@1")
    before, result = host.read_files(), ServiceOutcome()
    admission = host.decide(check=True, empty=True, release_hold=True)
    admission.put_aside(result, [corrupt])
    assert (result.changed, host.start(admission)) == (True, (True, True))
    assert (host.read_files(), host.done) == (before, ["start"])


def test_start_empty_moves_only_unfit_data_aside(host: Host) -> None:
    host.make_room()
    host.add(3, **LOST)
    unfit, sound, result = host.add(4, is_half_restored=True, **LOST), host.add(5), ServiceOutcome()
    admission = host.decide(empty=True)
    assert (admission.list_unfit(), admission.list_damaged()) == ([unfit], [sound])
    admission.put_aside(result, [sound])
    assert host.done == ["put aside n5"]
    assert "/aside" in result.warnings[0]
    host.answers = ALL_DOWN
    assert admission.list_damaged() == []


def test_a_node_that_exits_keeps_its_data_without_start_empty_or_quorum(host: Host) -> None:
    host.add()
    assert host.decide().list_damaged() == []
    admission, host.answers = host.decide(empty=True), ALL_DOWN
    with pytest.raises(ServiceError, match="could be lost"):
        admission.list_damaged()


@pytest.mark.parametrize(
    ("state", "has_sibling", "is_damaged"),
    [("CatchingUp", False, True), ("CatchingUp", True, False), ("Initializing", True, True), ("", True, True)],
)
def test_a_node_that_answers_keeps_its_data_if_the_exit_may_be_that_of_another(
    host: Host, state: str, has_sibling: bool, is_damaged: bool
) -> None:
    host.make_room(state)
    at = host.add()
    if has_sibling:
        host.add(4, data=None)
    assert host.decide(empty=True).list_damaged() == ([at] if is_damaged else [])


def test_no_node_is_judged_during_an_election(host: Host) -> None:
    host.add()
    admission = host.decide(empty=True)
    assert not admission.counts_for_quorum()
    for judge, expected in ((admission.counts_for_quorum, True), (admission.list_damaged, [])):
        host.answers = LEADERLESS
        host.clock.events[host.clock.now + 1] = lambda: setattr(host, "answers", ALL_UP)
        assert judge() == expected


@pytest.mark.parametrize(
    ("facts", "given", "answers", "must_join"),
    [
        ({}, {}, ONE_DOWN, False),
        ({}, {"empty": True}, ONE_DOWN, True),
        ({}, {"hold": "repair", "is_playbooks_hold": True}, ONE_DOWN, True),
        ({}, {"empty": True, "check": True}, ONE_DOWN, False),
        ({}, {"empty": True, "alone": True}, ONE_DOWN, False),
        ({}, {"empty": True, "endpoints": [], "wait": 9}, ONE_DOWN, False),
        ({}, {"empty": True}, LEADERLESS, False),
        (LOST, {"empty": True}, ALL_DOWN, True),
    ],
)
def test_an_emptied_or_repaired_node_must_join(
    host: Host, facts: Facts, given: Facts, answers: list[t.Any], must_join: bool
) -> None:
    host.add(**facts)
    admission, host.answers = host.decide(**given), answers
    with pytest.raises(ServiceError, match="it exits") if must_join else contextlib.nullcontext():
        admission.wait_until_joined(lambda: "it exits", float)
    assert host.clock.now <= 2


def test_a_node_without_its_data_is_unguarded_only_during_a_start_with_start_empty(host: Host) -> None:
    host.make_room()
    lost = host.add(3, **LOST)
    host.add(4)
    host.keeps_down = True
    assert host.admit().decide(StartReason.START) == ["gone. Mount it"]
    assert host.start(host.decide()) == (False, False)
    assert (host.done, history_marker.read_noted(lost.config)) == (["note n4", "save", "start"], [MARK])
    host.done.clear()
    assert host.start(host.decide(empty=True)) == (True, True)
    assert host.done == ["give up n3", "note n3", "note n4", "save", "start", "guard n3"]


def test_only_the_note_of_data_that_are_gone_is_given_up(host: Host) -> None:
    host.make_room()
    history_marker.forget_directory(host.add(3, **LOST).config)
    host.add(4, **CORRUPT)
    host.start(host.decide(empty=True))
    assert host.done == ["note n3", "note n4", "save", "start"]


@pytest.mark.parametrize(("service_runs", "node_runs"), [(True, True), (True, False), (False, True)])
def test_exchanged_data_are_accepted_for_a_node_that_is_to_start(
    host: Host, service_runs: bool, node_runs: bool
) -> None:
    at, starts = host.add(runs=node_runs), not (service_runs and node_runs)
    Path(at.db, "log-history").write_text(MARK._replace(token="b" * 32).line)
    assert host.start(host.decide(), runs=service_runs)[0] == starts
    assert history_marker.read(at.config, at.db).is_vouched_for == starts
    assert host.occasions[-1] == (StartReason.RUNNING if service_runs else StartReason.START)


def test_a_node_in_memory_or_without_a_directory_gets_no_mark(host: Host) -> None:
    at = host.add(3, data=None)
    host.nodes = [StartingNode(replace(at, in_memory=True)), StartingNode(replace(at, db=f"{at.db}/absent"))]
    before = host.read_files()
    assert (host.start(host.decide()), host.read_files()) == ((False, False), before)


@pytest.mark.parametrize(
    ("given", "history"),
    [
        ({"data": {"n1": "one/b@1", "n3": "one/original"}}, "b@1"),
        ({"data": {"n1": "one/b@1", "n2": "one/original"}}, "unknown"),
        ({"data": {"n1": False, "n2": False}}, "original"),
        ({"data": {"n1": False}}, "unknown"),
        ({"data": {}, "endpoints": []}, "unknown"),
        ({"alone": True}, "unknown"),
    ],
)
def test_an_empty_node_gets_the_history_that_it_will_copy(host: Host, given: Facts, history: str) -> None:
    at, admission = host.add(data=replace(DATA, writer=0)), host.admit(**given)
    host.start(admission)
    mark = history_marker.read_mark(at.db)
    assert (mark.history, mark.token == MARK.token) == (history, False)
    admission.record(at, at.db)
    assert history_marker.read_noted(at.config) == [mark]


def test_data_with_events_do_not_get_the_history_of_others_at_their_start(host: Host) -> None:
    marked, unmarked = host.add(3), host.add(4, mark=None)
    host.start(host.admit(data=RESTORED))
    assert history_marker.read_mark(marked.db) == MARK._replace(version="5.0.11")
    assert history_marker.read_mark(unmarked.db).history == "original"


@pytest.mark.parametrize(
    ("own", "seen", "given", "answers", "history"),
    [
        ("original", {}, {}, ALL_UP, "b@1"),
        ("original", {}, {}, COPYING, "original"),
        ("original", {}, {"cluster_size": 7}, ALL_UP, "original"),
        ("original", {"n3": "one/c@2"}, {}, ALL_UP, "original"),
        ("original", {"n2": None}, {}, ALL_UP, "original"),
        ("original", {}, {"endpoints": ENDPOINTS[1:]}, ALL_UP, "original"),
        ("unknown", {"n2": None}, {}, ALL_UP, "b@1"),
        ("unknown", {"n2": "one/c@2"}, {}, ALL_UP, "unknown"),
        ("unknown", {"n3": False}, {}, ALL_UP, "unknown"),
    ],
)
def test_a_node_adopts_the_history_of_the_others_only_if_all_are_in_sync(
    host: Host, own: str, seen: Facts, given: Facts, answers: list[t.Any], history: str
) -> None:
    at, host.answers = host.add(mark=MARK._replace(history=own)), answers
    host.admit(data={**RESTORED, "n3": f"one/{own}", **seen}, **given).record(at, at.db)
    assert history_marker.read_noted(at.config) == [Mark(MARK.token, history, "5.0.11")]


def test_the_directory_is_noted_even_if_the_mark_cannot_be_written_or_read(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    at = host.add(**NEW)
    with pytest.raises(Exception, match="cannot be written"):
        host.admit().record(at, f"{at.db}/absent")
    assert history_marker.read_directory(at.config) == f"{at.db}/absent"
    monkeypatch.setattr(history_marker, "read_mark", lambda _directory: None)
    host.admit().record(at, at.db)
    assert history_marker.read_directory(at.config) == at.db


def test_the_members_are_the_nodes_with_all_their_addresses() -> None:
    peers = make_client({"name": "c", "starting": ["host1"]})
    target = node(1, HEALTHY).target
    peers.targets = [target, replace(target, kind="manager"), replace(target, name="", host="b", internal=None)]
    assert [(each.name, each.addresses, each.is_starting) for each in describe_cluster(peers).members] == [
        ("n1", {target.address, target.internal}, True),
        ("10.0.0.1:2113", {target.address}, False),
    ]


WRITTEN = {"writer.chk": (900).to_bytes(8, "little"), "chunk-000000.000000": b""}
STAGED = {f"{data_directory.COPY}20260101T000000Z/file": b""}
OTHER_STAGED = {f"{data_directory.COPY}{year}0101T000000Z/file": b"" for year in (2025, 2027)}
ASIDE = {f"{data_directory.ASIDE}20260101T000000Z/file": b""}


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({}, ["is_new"]),
        ({"n.yaml.data": b""}, []),
        ({"n.yaml.data": b"", "writer.chk": bytes(8)}, ["is_new"]),
        (WRITTEN, []),
        (WRITTEN | {"truncate.chk": b"1"}, ["corruption"]),
        (STAGED, ["is_new"]),
        (STAGED | ASIDE, ["is_new", "is_half_restored"]),
        (STAGED | ASIDE | OTHER_STAGED, ["is_new", "is_half_restored"]),
        (STAGED | ASIDE | WRITTEN, []),
    ],
)
def test_the_state_of_a_node_is_read_from_its_files(
    tmp_path: Path, files: dict[str, bytes], expected: list[str]
) -> None:
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(content)
    found = read_node(replace(PLACES[3], config=f"{tmp_path}/n.yaml", db=str(tmp_path)))
    assert [fact for fact in ("is_new", "is_half_restored", "corruption") if getattr(found, fact)] == expected


def test_a_node_in_memory_is_never_new_and_remembers_its_former_directory(host: Host) -> None:
    old, new = (read_node(replace(at, in_memory=True)) for at in (host.add(2), host.add(3, **NEW)))
    assert (old.last.directory, new.last.directory, new.is_new) == (old.place.db, "", False)


def test_a_manager_needs_the_quorum_if_any_new_node_has_files(host: Host) -> None:
    host.add(2)
    host.add(3, **NEW)
    host.add(4, is_new=True)
    host.keeps_down, host.answers = True, ALL_DOWN
    with pytest.raises(ServiceError, match="no quorum"):
        host.decide()


def test_corrupt_files_go_aside_although_data_are_missing_too(host: Host) -> None:
    unfit = host.add(3, losses=LOST["losses"], **CORRUPT)
    assert host.decide(empty=True).list_unfit() == [unfit]


def test_any_node_in_sync_counts_for_the_quorum_and_keeps_its_data(host: Host) -> None:
    host.add(2)
    admission, host.answers = host.decide(empty=True), ALL_UP
    assert admission.counts_for_quorum()
    assert admission.list_damaged() == []


@pytest.mark.parametrize("data", [{"n1": None, "n2": False}, {"n1": False, "n2": None}])
def test_an_empty_node_assumes_no_history_while_any_other_is_unseen(host: Host, data: Facts) -> None:
    new = host.add(3, **NEW)
    assert host.decide(data=data)._inherit(new) == identity.ANY_HISTORY


def test_no_new_node_copies_a_corrupt_leader_beside_a_node_with_data(host: Host) -> None:
    host.nodes.append(StartingNode(replace(PLACES[3], config=f"{host.root}/replica.yaml", votes=False), is_new=True))
    host.add(2)
    with pytest.raises(ServiceError, match="has a corrupt chunk"):
        host.decide(corrupt=["n1"])


ADDRESSES = (PLACES[3].addresses,)


@pytest.mark.parametrize(("given", "told", "size"), [(None, 0, 3), (5, 0, 5), (None, 5, 5), (3, 5, 5)])
def test_the_former_size_is_asked_for_and_never_taken_for_one(
    host: Host, monkeypatch: pytest.MonkeyPatch, given: int | None, told: int, size: int
) -> None:
    host.answers = ALL_UP
    monkeypatch.setattr(ClusterClient, "sizes", lambda _peers, seen: {each.key: told for each in seen.nodes if told})
    assert host.admit(cluster_size=given).ask_size(Stop("es", ADDRESSES), restarts=True).cluster_size == size


@pytest.mark.parametrize(
    ("answers", "cluster", "is_refused"),
    [
        (ALL_UP, {}, True),
        (ALL_UP, {"override": "c"}, True),
        (ALL_UP, {"override": "c", "endpoints": None}, True),
        ([*ALL_DOWN[:2], node(3, cluster_of("Unknown dead", "Unknown dead", "Unknown"))], {"override": "c"}, False),
    ],
)
def test_a_restart_makes_a_cluster_of_one_only_of_the_last_node(
    host: Host, answers: list[t.Any], cluster: Facts, is_refused: bool
) -> None:
    at = host.add()
    host.answers = answers
    host.nodes = [replace(host.nodes[0], place=replace(at, effective=place("127.0.0.1", size=1).effective))]
    with pytest.raises(ServiceError, match="would have ClusterSize 1") if is_refused else contextlib.nullcontext():
        host.admit(data={}, **cluster).decide(StartReason.RESTART, size_before=3)


def test_a_start_removes_the_copy_of_a_hold_that_an_earlier_release_has_ended(host: Host) -> None:
    at = host.add()
    holds.acquire(at.config, "migrate", "ann")
    holds.locate_hold(at.config).rename(holds.locate_copy(at.config))
    Path(at.config).touch()
    for check in (True, False):
        assert host.start(host.decide(check=check)) == (False, False)
        assert holds.locate_copy(at.config).exists() is check


@pytest.mark.parametrize("holder", ["me", "another run"])
def test_a_start_that_has_hung_releases_no_hold_that_was_taken_over_meanwhile(host: Host, holder: str) -> None:
    config = host.add().config
    holds.acquire(config, holds.MIGRATE, "me")
    admission = host.decide(hold=holds.MIGRATE, hold_owner="me")
    holds.acquire(config, holds.MIGRATE, holder)
    with contextlib.suppress(ServiceError), admission.let_in(ServiceOutcome()):
        assert holder == "me"
    assert bool(holds.read_hold(config)) == (holder != "me")


def test_a_migration_cannot_hold_a_node_between_the_check_and_the_release(
    host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    config, release = host.add().config, holds.release
    holds.acquire(config, holds.MIGRATE, "me")
    rollback = threading.Thread(target=holds.acquire, args=(config, holds.MIGRATE, "rollback"))

    def stall(config: str) -> None:
        rollback.start()
        rollback.join(0.2)
        release(config)

    monkeypatch.setattr(holds, "release", stall)
    holds.release_own(config, "me")
    rollback.join()
    assert holds.check_own(holds.read_hold(config), "rollback", config) is None
