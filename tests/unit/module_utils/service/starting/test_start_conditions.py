# SPDX-License-Identifier: GPL-3.0-or-later
"""Each condition of a start says no by itself, and without it one of these starts would be let through."""

from __future__ import annotations

import typing as t
from dataclasses import replace
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import election, query
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.common import sentences
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import Data
from ansible_collections.eventstore.cluster.plugins.module_utils.database.history_marker import LastData, Mark
from ansible_collections.eventstore.cluster.plugins.module_utils.database.identity import NodeData
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import conditions
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.admission import Admission
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.conditions import (
    StartContext,
    StartingNode,
    StartReason,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import Hold
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place, make_place
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.survey import (
    Question,
    Survey,
    Unanswered,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import ServiceOutcome
from tests.doubles.gossip.answers import HEALTHY, REFUSED, cluster_of, node
from tests.doubles.service_tasks import make_client

ONE_DOWN = [node(1, HEALTHY), node(2, HEALTHY), node(3, REFUSED)]
ALL_DOWN = [node(number, REFUSED) for number in (1, 2, 3)]
LEADERLESS = [*(node(number, cluster_of("Unknown", "Unknown", "Unknown dead")) for number in (1, 2)), node(3, REFUSED)]
UNLISTED = cluster_of("Master", "Slave dead", "Slave dead", "Slave")  # 10.0.0.4 has the place of n2
BESIDE_UNLISTED = [node(1, UNLISTED), node(2, REFUSED), node(3, REFUSED)]
ENDPOINTS = [
    {"name": f"n{number}", "host": f"es{number}", "kind": "database", "address": f"10.0.0.{number}:2113"}
    for number in (1, 2, 3)
]


def place(ip: str = "10.0.0.3", size: int = 3) -> Place:
    text = f"IntIp: {ip}\nExtIp: {ip}\nDb: /db\nClusterSize: {size}\n"
    return make_place(layers.effective(option_set("database", "4.1.4"), file=text), "/etc/database.yaml")


def replica_place() -> Place:
    text = "NodeIp: 10.0.0.3\nInsecure: true\nDb: /db\nClusterSize: 2\nReadOnlyReplica: true\n"
    return make_place(layers.effective(option_set("database", "24.10.14"), file=text), "/etc/database.yaml")


MARK = Mark("a" * 32, "original", "4.1.4")
NEWER = MARK._replace(version="5.0.11")
DATA = Data("/db", 1, 4096, 1000, 0, b"", "one")
SOUND = StartingNode(place(), data=DATA, last=LastData("/db", (MARK,), MARK))
NEW = StartingNode(place(), is_new=True)
LOST = StartingNode(place(), losses=[Problem("data-missing", "gone", sentences.EMPTY_HINT)])
HELD = replace(SOUND, hold=Hold("patch", "ann@laptop:17:es3", "noon"))
OTHER = replace(SOUND, data=replace(DATA, identity="other"))
EXCHANGED = replace(SOUND, last=LastData("/db", (MARK,), MARK._replace(token="b" * 32)))
REINSTALLED = replace(SOUND, last=LastData(mark=MARK))
REPLICA = replace(REINSTALLED, place=replica_place())
BAD_INDEX = replace(SOUND, index_faults=[Problem("unsafe-index", "it is Db", "")])
BOTH = {"n1": "one/original", "n2": "one/original"}


class Start(t.NamedTuple):
    """A start of n3. ``cluster``: what differs in that option. ``sweeps``: the last one stays."""

    node: StartingNode
    cluster: t.Mapping[str, t.Any] = {}
    sweeps: t.Sequence[t.Any] = (ONE_DOWN,)
    occasion: StartReason = StartReason.START
    obstacles: t.Sequence[str] = ()
    start_empty: bool = False
    is_dry_run: bool = False
    size_before: int = 0


def decide(start: Start) -> ServiceError | None:
    class Files:
        keeps_down = False

        def look(self, _occasion: StartReason) -> list[StartingNode]:
            return [start.node]

    sweeps = list(start.sweeps)
    given = {"name": "c", "endpoints": ENDPOINTS, "cluster_size": 3, "data": BOTH, "stall": 0.2, **start.cluster}
    options = {"service": "es", "version": "4.1.4", "is_manager": False, "start_empty": start.start_empty}
    admission = Admission(t.cast("t.Any", Files()), make_client(given), is_dry_run=start.is_dry_run, **options)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(query, "ask", lambda *_asked: sweeps.pop(0) if sweeps[1:] else sweeps[0])
        patch.setattr(election, "LONGEST_S", 0.02)
        try:
            admission.decide(start.occasion, start.obstacles, start.size_before)
        except ServiceError as refusal:
            return refusal
    return None


COMING = (ALL_DOWN, ALL_DOWN, ONE_DOWN)
REFUSED_STARTS = {
    "its hold was released": ("hold-lost", Start(SOUND, {"hold": "patch", "hold_owner": "me"})),
    "another run has taken it over": ("hold-lost", Start(HELD, {"hold": "patch", "hold_owner": "me"})),
    "held": ("held", Start(HELD)),
    "released in a promotion that has stopped all": (
        "held",
        Start(replace(SOUND, hold=Hold("promote", "", "", {"stop_cluster": "c"})), {"release_hold": True}),
    ),
    "held for another operation": ("held", Start(HELD, {"hold": "restore"}, occasion=StartReason.HOLD)),
    "could not start after the operation": (
        "cannot-start",
        Start(SOUND, occasion=StartReason.HOLD, obstacles=["port"]),
    ),
    "Index is Db": ("unsafe-index", Start(BAD_INDEX, start_empty=True)),
    "Index has become Db": ("unsafe-index", Start(replace(BAD_INDEX, runs=True), occasion=StartReason.RESTART)),
    "half restored": ("restore-unfinished", Start(replace(SOUND, is_half_restored=True))),
    "corrupt": ("data-damaged", Start(replace(SOUND, corruption=["truncate.chk is empty"]))),
    "corrupt, and running": (
        "data-damaged",
        Start(replace(SOUND, runs=True, corruption=["truncate.chk is empty"]), occasion=StartReason.RESTART),
    ),
    "data gone": ("data-missing", Start(LOST)),
    "newer data after a reinstall": ("data-newer", Start(replace(SOUND, last=LastData(mark=NEWER)))),
    "newer data of another node": ("data-newer", Start(replace(SOUND, last=LastData("/db", (MARK,), NEWER)))),
    "another database": ("two-databases", Start(OTHER)),
    "another database than one": ("two-databases", Start(OTHER, {"data": {"n1": "one", "n2": True}})),
    "from before a restore": ("two-databases", Start(SOUND, {"data": {"n1": "one/b@1"}})),
    "exchanged, and alone": ("data-exchanged", Start(EXCHANGED, {"data": {"n3": True}})),
    "a reinstalled replica, no voter seen": (
        "data-exchanged",
        Start(REPLICA, {"data": {"n3": True}, "cluster_size": 2}),
    ),
    "one too many": ("surplus-node", Start(replace(SOUND, place=place(size=1)))),
    "new, beside a voter that the inventory lacks": ("surplus-node", Start(NEW, {"new": "c"}, [BESIDE_UNLISTED])),
    "shrinks too far": (
        "surplus-node",
        Start(replace(SOUND, place=place(size=1)), occasion=StartReason.RESTART, size_before=3),
    ),
    "new, the others not seen": ("start-empty", Start(NEW, {"data": {"n3": False}}, [ALL_DOWN])),
    "new, one not seen": ("start-empty", Start(NEW, {"data": {"n1": False}}, [ALL_DOWN])),
    "new, one has data": ("start-empty", Start(NEW, {"data": {"n1": True, "n2": False}}, [ALL_DOWN])),
    "new, the others do not come up": ("start-empty", Start(NEW, sweeps=[ALL_DOWN])),
    "new, beside a leader without a majority": (
        "start-empty",
        Start(NEW, sweeps=[[node(1, cluster_of("Master", "Slave dead", "Slave dead")), *ALL_DOWN[1:]]]),
    ),
    "new, in check mode": ("start-empty", Start(NEW, {"data": {"n1": True}}, [ALL_DOWN], is_dry_run=True)),
    "new, the leader is corrupt": ("leader-corrupt", Start(NEW, {"corrupt": ["n1"]})),
    "emptied, the leader is corrupt": ("leader-corrupt", Start(LOST, {"corrupt": ["n1"]}, start_empty=True)),
    "no one to copy from": ("start-empty", Start(LOST, sweeps=[ALL_DOWN], start_empty=True)),
    "an election without an end": ("start-empty", Start(OTHER, sweeps=[LEADERLESS], start_empty=True)),
    "too few for the size with which it runs": (
        "start-empty",
        Start(replace(OTHER, runs=True), occasion=StartReason.RUNNING, start_empty=True, size_before=5),
    ),
    "too few for the size of its file": (
        "start-empty",
        Start(replace(LOST, place=place(size=5)), {"override": "c"}, start_empty=True),
    ),
    "no one starts the others": ("start-empty", Start(OTHER, sweeps=COMING, start_empty=True)),
}
ALLOWED_STARTS = {
    "new, a follower is corrupt": Start(NEW, {"corrupt": ["n2"]}),
    "with its data, the leader is corrupt": Start(SOUND, {"corrupt": ["n1"]}),
    "as ever": Start(SOUND),
    "with its data, beside a voter that the inventory lacks": Start(SOUND, sweeps=[BESIDE_UNLISTED]),
    "new, beside a host that leaves": Start(NEW, {"new": "c", "gone": ["10.0.0.4"]}, [BESIDE_UNLISTED]),
    "new, with the override": Start(NEW, {"new": "c", "override": "c"}, [BESIDE_UNLISTED]),
    "new, beside a dead entry": Start(
        NEW,
        sweeps=[[*(node(n, cluster_of("Master", "Slave", "Slave dead", "Slave dead")) for n in (1, 2)), ALL_DOWN[2]]],
    ),
    "by its operation": Start(HELD, {"hold": "patch", "hold_owner": "ann@laptop:17:es3"}),
    "released": Start(HELD, {"release_hold": True}),
    "a restore brings the data": Start(LOST, {"hold": "restore"}, occasion=StartReason.HOLD),
    "a rollback": Start(replace(SOUND, last=LastData("/db", (NEWER,), NEWER))),
    "it had another when the play began": Start(SOUND, {"data": {**BOTH, "n3": "former"}}),
    "the others are encrypted or away": Start(OTHER, {"data": {"n1": True, "n2": None}}),
    "it is encrypted": Start(replace(SOUND, data=replace(DATA, identity=""))),
    "all get a new database": Start(OTHER, {"new": "c"}),
    "it has joined already": Start(replace(OTHER, runs=True), occasion=StartReason.RESTART),
    "exchanged, and compared": Start(EXCHANGED),
    "exchanged, and compared with one": Start(EXCHANGED, {"data": {"n2": BOTH["n2"]}}),
    "a reinstalled replica, and compared": Start(REPLICA, {"data": {"n1": BOTH["n1"]}, "cluster_size": 2}),
    "a replica with its record": Start(replace(REPLICA, last=SOUND.last), {"data": {"n3": True}, "cluster_size": 2}),
    "a reinstalled voter": Start(REINSTALLED, {"data": {"n3": True}}),
    "new, beside a quorum": Start(NEW),
    "a new cluster": Start(NEW, {"data": {"n1": False, "n2": False}}, [ALL_DOWN]),
    "a new cluster by name": Start(NEW, {"new": "c"}, [ALL_DOWN]),
    "no play has looked": Start(NEW, {"data": {}}, [ALL_DOWN]),
    "no other is known": Start(NEW, {"endpoints": []}, [ALL_DOWN]),
    "the only one": Start(NEW, {"endpoints": ENDPOINTS[2:]}, [ALL_DOWN]),
    "new, the others start now": Start(NEW, {"stall": 60}, COMING),
    "new, a real run would start them": Start(NEW, sweeps=[ALL_DOWN], is_dry_run=True),
    "refilled": Start(LOST, start_empty=True),
    "refilled once another has started": Start(OTHER, {"starting": ["es2"], "stall": 60}, COMING, start_empty=True),
    "refilled by nodes of the same play": Start(
        OTHER, {"starting": ["es1", "es2"], "stall": 60}, COMING, start_empty=True
    ),
}


@pytest.mark.parametrize("name", REFUSED_STARTS)
def test_a_start_is_refused_for_its_one_reason(name: str) -> None:
    code, start = REFUSED_STARTS[name]
    refusal = decide(start)
    assert refusal
    assert refusal.codes == (code,)


@pytest.mark.parametrize("name", ALLOWED_STARTS)
def test_a_start_is_allowed(name: str) -> None:
    assert decide(ALLOWED_STARTS[name]) is None


LISTS = ("CONDITIONS", "DATA_CONDITIONS", "CLUSTER_CONDITIONS")


@pytest.mark.parametrize(
    ("listed", "condition"),
    [pytest.param(name, each, id=each.__name__) for name in LISTS for each in getattr(conditions, name)],
)
def test_each_condition_is_needed(monkeypatch: pytest.MonkeyPatch, listed: str, condition: object) -> None:
    monkeypatch.setattr(
        conditions, listed, tuple(each for each in getattr(conditions, listed) if each is not condition)
    )
    assert any(decide(start) is None for _code, start in REFUSED_STARTS.values())


def test_the_advice_to_start_empty_names_the_machine_and_what_it_discards() -> None:
    assert "(discards events that only es3 has): `ansible-playbook eventstore.cluster.start -e start_empty=es3`" in str(
        decide(Start(LOST))
    )


def test_a_new_node_is_told_whose_data_it_would_outvote() -> None:
    refusal = str(decide(Start(NEW, {"data": {"n1": True}}, [ALL_DOWN])))
    for part in ("n3 would start without data", "n1 has data", "whether n2 has data is not known", "-e new_cluster=c"):
        assert part in refusal


def test_a_manager_starts_beside_a_node_without_its_data_and_keeps_that_down() -> None:
    """Also after a crash that its other node has outlived: the lease needs the managers."""
    case = conditions.StartContext("es", "4.1.4", StartReason.START, [replace(SOUND, runs=True), LOST], keeps_down=True)
    assert (conditions.find_refusals(case), conditions.list_kept_down(case)) == ([], [LOST])
    assert conditions.find_refusals(replace(case, nodes=[LOST]))
    assert conditions.find_refusals(replace(case, keeps_down=False))


@pytest.mark.parametrize(("sweep", "is_kept_down"), [(ALL_DOWN, True), (ONE_DOWN, False)])
def test_a_manager_gets_its_new_node_only_when_the_others_have_quorum(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, sweep: t.Any, is_kept_down: bool
) -> None:
    """A manager starts no node whose noted directory has no database, so that note keeps the new one down."""
    config, note = str(tmp_path / "second.yaml"), tmp_path / "second.yaml.data"
    nodes = [replace(SOUND, place=place("10.0.0.2")), replace(NEW, place=replace(place(), config=config))]
    files = MagicMock(keeps_down=True, look=lambda _occasion: nodes)
    given = {"name": "c", "endpoints": ENDPOINTS, "cluster_size": 3, "data": BOTH, "stall": 0.2}
    options = {"service": "es", "version": "4.1.4", "is_manager": True, "start_empty": False, "is_dry_run": False}
    admission = Admission(files, make_client(given), **options)
    monkeypatch.setattr(query, "ask", lambda *_asked: ALL_DOWN)
    admission.decide(StartReason.START)
    with admission.let_in(ServiceOutcome()):
        assert note.read_text() == "/db\n"
    monkeypatch.setattr(query, "ask", lambda *_asked: sweep)
    warnings = admission.let_in_later()
    assert (note.exists(), "n3 would start without data" in "".join(warnings)) == (is_kept_down, is_kept_down)


@pytest.mark.parametrize("text", ["", MARK.line[:20], MARK.line.replace("\n", "\r\n")])
def test_data_with_a_damaged_mark_may_be_from_before_the_restore(tmp_path: Path, text: str) -> None:
    config = str(tmp_path / "database.yaml")
    history_marker.record(config, str(tmp_path), MARK._replace(history="b@1"))
    (tmp_path / "log-history").write_bytes(text.encode())
    refusal = decide(
        Start(replace(SOUND, last=history_marker.read(config, str(tmp_path))), {"data": {"n1": "one/b@1"}})
    )
    assert refusal
    assert refusal.codes == ("two-databases",)


@pytest.mark.parametrize("is_back", [False, True])
def test_a_node_that_is_in_sync_again_after_its_exits_keeps_its_data(
    monkeypatch: pytest.MonkeyPatch, is_back: bool
) -> None:
    monkeypatch.setattr(query, "ask", lambda *_asked: [*ONE_DOWN[:2], node(3, HEALTHY if is_back else REFUSED)])
    files = MagicMock(keeps_down=False, look=lambda _occasion: [SOUND])
    peers = make_client({"name": "c", "endpoints": ENDPOINTS, "cluster_size": 3})
    admission = Admission(
        files, peers, service="es", version="4.1.4", is_manager=False, start_empty=True, is_dry_run=False
    )
    admission.decide(StartReason.RUNNING)
    assert admission.list_damaged() == ([] if is_back else [SOUND.place])


# ----------------------------------------------------------------------------------------------------------------------
# When a node gives up its data at a start, and to which nodes and occasions each condition applies.

START, RESTART, HOLD, RUNNING = StartReason.START, StartReason.RESTART, StartReason.HOLD, StartReason.RUNNING
FULL, UNSEEN = NodeData(True, "one", "original"), NodeData()
CORRUPT = replace(SOUND, corruption=["truncate.chk is empty"])
SURPLUS = replace(SOUND, place=place(size=1))
NEW_REPLICA = replace(NEW, place=replica_place())
WITHOUT_N2 = [node(1, HEALTHY), node(2, REFUSED), node(3, HEALTHY)]
TWO_LEADERS = [node(1, HEALTHY), node(2, cluster_of("Slave", "Master", "Slave")), node(3, REFUSED)]


def make_cluster(*data: NodeData, starting: t.Container[int] = (), **changes: t.Any) -> conditions.Cluster:
    """Three nodes, of which the first ones have these data."""
    members = []
    for number, seen in enumerate([*data, UNSEEN, UNSEEN, UNSEEN][:3], start=1):
        addresses = frozenset({Endpoint(f"10.0.0.{number}", 2112)})
        members.append(conditions.Member(f"n{number}", f"es{number}", addresses, seen, number in starting))
    return replace(conditions.Cluster("c", 3, members, was_seen=True), **changes)


SEEN = make_cluster(FULL, FULL)


def make_case(
    *nodes: StartingNode, occasion: StartReason = START, cluster: t.Any = SEEN, **more: t.Any
) -> StartContext:
    return StartContext("es", "4.1.4", occasion, nodes, cluster, **more)


def runs(stopped: StartingNode) -> StartingNode:
    return replace(stopped, runs=True)


def find_refusal_code(case: StartContext, answers: t.Any = ONE_DOWN) -> str:
    """Return the code of the refusal, or an empty string."""
    problems = conditions.find_refusals(case)
    if not problems and conditions.needs_sweep(case):
        problems = conditions.find_cluster_refusals(case, conditions.Sweep(ClusterView(answers, 3), {}))
    return problems[0].code if problems else ""


def test_data_are_given_up_only_if_they_are_at_fault_and_the_operator_has_said_so() -> None:
    assert conditions.list_discarding(make_case(SOUND, CORRUPT)) == []
    assert conditions.list_discarding(make_case(SOUND, CORRUPT, start_empty=True)) == [CORRUPT]


@pytest.mark.parametrize("changes", [{"occasion": RESTART}, {"start_empty": True}])
def test_a_node_is_kept_down_only_at_a_plain_start(changes: dict[str, t.Any]) -> None:
    assert conditions.list_kept_down(make_case(SOUND, LOST, keeps_down=True, **changes)) == []


def test_a_replica_or_a_node_in_memory_has_no_data_that_a_quorum_could_need() -> None:
    in_memory = replace(SOUND, place=replace(SOUND.place, in_memory=True))
    assert conditions.is_all_new(make_case(NEW, REPLICA, in_memory))
    assert not conditions.is_all_new(make_case(NEW, SOUND))


def test_a_quorum_is_expected_only_of_nodes_that_keep_their_data() -> None:
    assert not conditions.expects_quorum(make_case(NEW, cluster=None))
    own_and_one = make_cluster(FULL, UNSEEN, FULL, starting=[1])
    assert not conditions.expects_quorum(make_case(OTHER, cluster=own_and_one, start_empty=True))
    assert conditions.expects_quorum(make_case(SOUND, cluster=own_and_one))
    assert conditions.expects_quorum(make_case(OTHER, cluster=make_cluster(FULL, FULL, starting=[1]), start_empty=True))


TWO_STARTING = make_cluster(FULL, FULL, starting=[1, 2])
BAD_LEADER = make_cluster(FULL, FULL, corrupt=["n1"])


@pytest.mark.parametrize(
    ("case", "answers", "code"),
    [
        pytest.param(
            make_case(runs(OTHER), start_empty=True), WITHOUT_N2, "start-empty", id="it is part of the quorum"
        ),
        pytest.param(make_case(LOST, start_empty=True, cluster=None), ONE_DOWN, "start-empty", id="no cluster"),
        pytest.param(make_case(LOST, start_empty=True), TWO_LEADERS, "start-empty", id="two leaders"),
        pytest.param(
            make_case(OTHER, start_empty=True, cluster=TWO_STARTING), ALL_DOWN, "start-empty", id="only expected"
        ),
        pytest.param(
            make_case(OTHER, start_empty=True, cluster=TWO_STARTING, is_dry_run=True), ALL_DOWN, "", id="check mode"
        ),
        pytest.param(make_case(OTHER, start_empty=True, is_dry_run=True), ALL_DOWN, "start-empty", id="nobody comes"),
        pytest.param(make_case(LOST, occasion=RUNNING, start_empty=True), ALL_DOWN, "start-empty", id="kept down"),
        pytest.param(make_case(NEW_REPLICA), ALL_DOWN, "", id="a new replica outvotes nobody"),
        pytest.param(make_case(NEW, occasion=HOLD), ALL_DOWN, "", id="a restore brings its data"),
        pytest.param(make_case(NEW, cluster=None), ALL_DOWN, "", id="new, without a cluster"),
        pytest.param(make_case(SOUND), ALL_DOWN, "", id="the first node with data"),
        pytest.param(make_case(NEW_REPLICA, cluster=BAD_LEADER), ONE_DOWN, "leader-corrupt", id="replica copies"),
        pytest.param(make_case(SOUND, NEW, cluster=BAD_LEADER), ONE_DOWN, "leader-corrupt", id="one of two copies"),
        pytest.param(make_case(NEW, cluster=BAD_LEADER, occasion=HOLD), ONE_DOWN, "", id="nothing copies yet"),
        pytest.param(make_case(NEW_REPLICA, cluster=BAD_LEADER), ALL_DOWN, "", id="no leader to copy from"),
    ],
)
def test_a_node_without_data_needs_a_quorum_of_the_others(case: StartContext, answers: t.Any, code: str) -> None:
    assert find_refusal_code(case, answers) == code


NOT_SEEN, NOBODY_LOOKED = make_cluster(size=2), make_cluster(size=2, was_seen=False)
TOO_NEW = replace(SOUND, last=LastData(mark=NEWER))


@pytest.mark.parametrize(
    ("case", "code"),
    [
        (make_case(BAD_INDEX, occasion=RUNNING), "unsafe-index"),
        (make_case(runs(BAD_INDEX), occasion=RUNNING), ""),
        (make_case(BAD_INDEX, occasion=HOLD), ""),
        (make_case(runs(replace(SOUND, is_half_restored=True)), occasion=RUNNING), ""),
        (make_case(LOST, occasion=RUNNING), ""),
        (make_case(CORRUPT, occasion=RUNNING), "data-damaged"),
        (make_case(runs(CORRUPT), occasion=RUNNING), ""),
        (make_case(runs(TOO_NEW), occasion=RUNNING), ""),
        (make_case(replace(TOO_NEW, data=None)), ""),
        (make_case(replace(OTHER, data=replace(DATA, identity="other", writer=0))), ""),
        (make_case(EXCHANGED, cluster=NOBODY_LOOKED), ""),
        (make_case(EXCHANGED, cluster=make_cluster(FULL)), ""),
        (make_case(runs(EXCHANGED), cluster=NOT_SEEN, occasion=RUNNING), ""),
        (make_case(REPLICA, cluster=NOT_SEEN), "data-exchanged"),
        (make_case(REPLICA, cluster=NOBODY_LOOKED), ""),
        (make_case(REINSTALLED, cluster=NOT_SEEN), ""),
        (make_case(replace(REPLICA, last=LastData()), cluster=NOT_SEEN), ""),
        (make_case(SOUND, release_hold=True), ""),
    ],
)
def test_data_are_in_question_only_for_a_node_that_is_about_to_join_with_them(case: StartContext, code: str) -> None:
    assert find_refusal_code(case) == code


def make_fourth_node(*, is_replica: bool) -> StartingNode:
    text = f"NodeIp: 10.0.0.4\nInsecure: true\nDb: /db\nClusterSize: 2\nReadOnlyReplica: {is_replica}\n"
    effective = layers.effective(option_set("database", "24.10.14"), file=text)
    return replace(SOUND, place=make_place(effective, "/etc/database.yaml"))


@pytest.mark.parametrize(
    ("case", "code"),
    [
        (make_case(make_fourth_node(is_replica=False)), "surplus-node"),
        (make_case(make_fourth_node(is_replica=True)), ""),
        (make_case(SURPLUS), "surplus-node"),
        (make_case(SURPLUS, cluster=None), ""),
        (make_case(SURPLUS, cluster=make_cluster(members=[])), ""),
        (make_case(SURPLUS, cluster=make_cluster(is_overridden=True)), ""),
        (make_case(make_fourth_node(is_replica=False), is_manager=True), "surplus-node"),
        (make_case(runs(make_fourth_node(is_replica=False)), is_manager=True), ""),
        (make_case(make_fourth_node(is_replica=False), cluster=None, survey=Survey(None, "c")), "surplus-node"),
        (make_case(SURPLUS, is_manager=True), ""),
        (make_case(SURPLUS, occasion=RUNNING, size_before=3), ""),
        (make_case(SURPLUS, occasion=RESTART), ""),
        (make_case(replace(SURPLUS, place=replace(SURPLUS.place, effective=None))), ""),
        (make_case(), ""),
    ],
)
def test_only_a_voter_that_joins_with_a_new_size_needs_a_place(case: StartContext, code: str) -> None:
    assert find_refusal_code(case, [node(number, HEALTHY) for number in (1, 2, 3)]) == code


@pytest.mark.parametrize(
    ("occasion", "size", "code"),
    [(RESTART, 3, "surplus-node"), (HOLD, 3, "surplus-node"), (RESTART, 4, ""), (RESTART, 5, ""), (RUNNING, 3, "")],
)
def test_a_restart_with_a_smaller_size_must_not_allow_two_leaders(occasion: StartReason, size: int, code: str) -> None:
    """One of five nodes gets ClusterSize 3. It could elect a leader with one other, and so could the other three."""
    five = cluster_of("Master", "Slave", "Slave", "Slave", "Slave")
    shrinking = runs(replace(SOUND, place=place(size=size)))
    case = make_case(shrinking, occasion=occasion, size_before=5)
    assert find_refusal_code(case, [node(number, five) for number in range(1, 6)]) == code


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_a_migration_holds_a_node_that_cannot_start_and_its_dry_run_refuses_it(is_dry_run: bool) -> None:
    start = Start(
        SOUND,
        {"hold": "migrate", "is_playbooks_hold": True},
        occasion=StartReason.HOLD,
        obstacles=["port"],
        is_dry_run=is_dry_run,
    )
    assert bool(decide(start)) == is_dry_run


def test_a_node_whose_place_is_taken_names_the_host_to_switch_off() -> None:
    words = cluster_of("Master", "Slave", "Slave dead", "Slave")
    refusal = decide(Start(SOUND, sweeps=[[node(1, words), node(2, words), node(3, REFUSED)]]))
    assert "switch off 10.0.0.4" in str(refusal)


def test_each_node_of_a_manager_needs_a_place() -> None:
    two = [replace(SOUND, place=place(f"10.0.0.{number}")) for number in (4, 5)]
    words = cluster_of("Master", "Slave", "Slave dead")
    answers = [node(1, words), node(2, words), node(3, REFUSED)]
    assert find_refusal_code(make_case(two[0], is_manager=True), answers) == ""
    assert find_refusal_code(make_case(*two, is_manager=True), answers) == "surplus-node"


def test_the_nodes_of_managers_count_with_the_sizes_that_playbook_scale_knows() -> None:
    views = [node(number, HEALTHY) for number in (1, 2, 3)]
    larger = [replace(view, target=replace(view.target, cluster_size=5)) for view in views]
    case = make_case(replace(SOUND, place=place("10.0.0.4")), is_manager=True)
    assert [find_refusal_code(case, answers) for answers in (views, larger)] == ["surplus-node", ""]


def test_a_node_on_all_addresses_is_not_counted_twice_right_after_its_stop() -> None:
    case = make_case(replace(SOUND, place=place("0.0.0.0")), cluster=None, survey=Survey(None, "c"))
    assert find_refusal_code(case, ONE_DOWN) == ""


def start_unseen(
    monkeypatch: pytest.MonkeyPatch, own: StartingNode, survey: Survey, *sweeps: t.Any, enables: bool = False
) -> str:
    """Start or enable n3 in a task without the option cluster. Return "asks", the code of its refusal, or nothing."""
    left = list(sweeps)
    monkeypatch.setattr(query, "ask", lambda *_asked: left.pop(0) if left[1:] else left[0])
    files = MagicMock(keeps_down=False, look=lambda _occasion: [own])
    files.find_peers.return_value = make_client({"endpoints": ENDPOINTS})
    files.pose_question.return_value = Question(3, 1, [], [], [], {})
    options = {"service": "es", "version": "4.1.4", "is_manager": False, "start_empty": False, "is_dry_run": False}
    admission = Admission(files, None, survey=survey, **options)
    try:
        if enables:
            admission.decide_boot()
        else:
            admission.decide(START)
    except Unanswered:
        return "asks"
    except ServiceError as refusal:
        return refusal.codes[0] if "add cluster: {new: c} to the task" in str(refusal) else "lacks the way out"
    return ""


@pytest.mark.parametrize(
    ("own", "survey", "sweeps", "expected"),
    [
        pytest.param(NEW, Survey(None, "c", wait_s=60), COMING, "asks", id="no quorum, and it does not wait for one"),
        pytest.param(NEW, Survey(None, "c"), [ONE_DOWN], "", id="the seeds have quorum"),
        pytest.param(SOUND, Survey(None, "c"), [ALL_DOWN], "", id="it has data"),
        pytest.param(NEW, Survey(None, "c", is_new=True), [ALL_DOWN], "", id="confirmed"),
        pytest.param(NEW, Survey({"a": False, "b": False}, "c"), [ALL_DOWN], "", id="a first deployment"),
        pytest.param(NEW, Survey({}, "c"), [ALL_DOWN], "", id="the service runs all voters"),
        pytest.param(NEW, Survey({"a": False, "b": None}, "c"), [ALL_DOWN], "start-empty", id="one is off"),
        pytest.param(NEW, Survey({"a": False, "b": True}, "c", stall_s=60), COMING, "start-empty", id="one has data"),
        pytest.param(NEW, Survey({"a": True, "b": True}, "c", stall_s=60), COMING, "", id="two are starting"),
    ],
)
def test_without_preflight_an_empty_voter_needs_a_quorum_or_a_look_at_the_other_hosts(
    monkeypatch: pytest.MonkeyPatch, own: StartingNode, survey: Survey, sweeps: t.Any, expected: str
) -> None:
    assert start_unseen(monkeypatch, own, survey, *sweeps) == expected
    assert start_unseen(monkeypatch, own, survey, *sweeps, enables=True) == expected


@pytest.mark.parametrize("facts", [{"runs": True}, {"hold": MagicMock()}], ids=["running", "held"])
def test_a_boot_adds_no_voter_that_runs_or_is_held(monkeypatch: pytest.MonkeyPatch, facts: t.Any) -> None:
    assert start_unseen(monkeypatch, replace(NEW, **facts), Survey({"a": True}, "c"), ALL_DOWN, enables=True) == ""


@pytest.mark.parametrize("order", [1, -1])
def test_one_new_voter_of_a_manager_is_enough_to_check_its_boot(order: int) -> None:
    nodes = [NEW, replace(NEW, place=place("10.0.0.2"), runs=True)][::order]
    files = MagicMock(keeps_down=True, look=lambda _occasion: nodes)
    files.find_peers.return_value = None
    options = {"service": "es", "version": "4.1.4", "is_manager": True, "start_empty": False, "is_dry_run": False}
    with pytest.raises(ServiceError, match="cannot be enabled"):
        Admission(files, None, survey=Survey({"a": None}, "c"), **options).decide_boot()


@pytest.mark.parametrize(("has_data", "is_advised"), [(True, True), (None, False)])
def test_an_own_play_is_told_how_to_copy_the_only_data(has_data: bool | None, is_advised: bool) -> None:
    case = make_case(NEW, cluster=None, survey=Survey({"a": False, "b": has_data}, "c"))
    (problem,) = conditions.find_cluster_refusals(case, conditions.Sweep(ClusterView(ALL_DOWN, 3), {}))
    assert ("--limit" in problem.hint) == is_advised


@pytest.mark.parametrize(("sibling", "has_data"), [(NEW, False), (SOUND, True)])
def test_the_question_tells_of_the_other_nodes_of_a_manager(sibling: StartingNode, has_data: bool) -> None:
    files = MagicMock(keeps_down=True, look=lambda _occasion: [NEW, replace(sibling, place=place("10.0.0.2"))])
    files.find_peers.return_value = None
    files.pose_question.return_value = Question(3, 2, [], [], [], {})
    options = {"service": "es", "version": "4.1.4", "is_manager": True, "start_empty": False, "is_dry_run": False}
    with pytest.raises(Unanswered) as asked:
        Admission(files, None, survey=Survey(None, "c"), **options).decide(START)
    assert asked.value.question.has_data is has_data


def test_what_preflight_has_seen_replaces_the_look_at_the_other_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(query, "ask", lambda *_asked: ALL_DOWN)
    files = MagicMock(keeps_down=False, look=lambda _occasion: [NEW])
    peers = make_client({"name": "c", "endpoints": ENDPOINTS, "data": {"n1": True, "n2": False}})
    options = {"service": "es", "version": "4.1.4", "is_manager": False, "start_empty": False, "is_dry_run": False}
    with pytest.raises(ServiceError) as refusal:
        Admission(files, peers, survey=Survey({}, "c"), **options).decide(START)
    assert refusal.value.codes == ("start-empty",)
