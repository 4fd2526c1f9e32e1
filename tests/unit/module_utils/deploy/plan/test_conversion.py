# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps between a single node and a cluster of three, from each state that an interrupted run can leave."""

from __future__ import annotations

import typing as t
from dataclasses import replace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import conversion, scaling
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.conversion import ConversionNode
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import scale_choice

HOSTS = ("es1", "es2", "es3")
USAGES = ("digitalSignature", "keyEncipherment", "serverAuth", "clientAuth")


def planned(*leaving: str, version: str = "24.10.4", roles: dict[str, str] | None = None, with_leaving: bool = True):
    common = {"eventstore_version": version, "eventstore_discovery": "seeds", "eventstore_tls": "insecure"}
    hosts = {
        host: {"eventstore_int_ip": f"192.168.1.1{host[-1]}", "eventstore_leaving": host in leaving, **common}
        for host in HOSTS
    }
    for host, role in (roles or {}).items():
        hosts[host]["eventstore_role"] = role
    return plan(hosts, with_leaving=with_leaving)


THREE, ONE = planned(), planned("es2", "es3")


def log(end: int, **epochs: int) -> dict[str, object]:
    return {
        "end": end,
        "kept": {"end": end, "database": next(iter(epochs), "a"), "epochs": epochs or {"a": 0}},
        "database": next(iter(epochs), "a"),
        "history": "original",
        "aside": "",
    }


def gossip(leader: str = "es1", *, away: str = "", stranger: str = "", **certificates: object):
    members = [
        {
            "name": f"{host}/database",
            "host": host,
            "address": host,
            "internal": f"{host}:1112",
            "state": "Follower",
            "es_version": "",
            "is_alive": True,
            "asked": host != stranger,
            "in_sync": bool(leader) and host != away,
        }
        for host in HOSTS
    ]
    views = [{"name": f"{host}/database", "certificate": certificates.get(host)} for host in HOSTS]
    master = {"host": leader, "name": f"{leader}/database"} if leader else None
    return {"master": master, "members": members, "views": views}


def running(host: str, size: int, end: int = 100, **more: object) -> ConversionNode:
    return replace(ConversionNode(host, log(end), size, runs=True, starts_at_boot=True, has_data=True), **more)


def held(host: str, end: int = 100, **more: object) -> ConversionNode:
    return replace(running(host, 3, end, runs=False, is_held=True, leaves=host != "es1"), **more)


def find(made, *nodes: ConversionNode, seen=None, lost: int = 0) -> list[str] | str:
    """Return the steps as words, or the code of the refusal."""
    way = conversion.find_way(made, seen or gossip(), nodes, lost=lost)
    assert not (way.steps and way.problem)
    return way.problem.code if way.problem else [" ".join([step.action, step.host, *step.others]) for step in way.steps]


SINGLE, NEW2, NEW3 = running("es1", 1), ConversionNode("es2", {}), ConversionNode("es3", {})
SEEDED, JOINED = ConversionNode("es2", log(50), has_data=True), running("es2", 3, 50)
LEADER, LEAVING2, LEAVING3 = running("es1", 3), running("es2", 3, leaves=True), running("es3", 3, leaves=True)
GONE2, GONE3 = (ConversionNode(host, {"aside": "before-restore-1"}, leaves=True) for host in ("es2", "es3"))


@pytest.mark.parametrize(
    ("nodes", "steps"),
    [
        ((SINGLE, NEW2, NEW3), ["seed es2 es1", "join es2 es1", "enlarge es1 es2"]),
        ((SINGLE, SEEDED, NEW3), ["join es2 es1", "enlarge es1 es2"]),
        ((SINGLE, NEW2, replace(SEEDED, host="es3")), ["join es3 es1", "enlarge es1 es3"]),
        ((SINGLE, JOINED, NEW3), ["enlarge es1 es2"]),
        ((replace(SINGLE, runs=False), JOINED, NEW3), ["revive es1", "enlarge es1 es2"]),
        ((LEADER, JOINED, NEW3), []),  # the third node starts like any new one
    ],
)
def test_the_steps_to_three_nodes(nodes, steps):
    assert find(THREE, *nodes) == steps


def test_only_the_two_nodes_with_data_start_for_the_first_election():
    assert find(THREE, replace(LEADER, runs=False), JOINED, NEW3, seen=gossip("")) == ["revive es1 es2"]


@pytest.mark.parametrize(
    ("nodes", "code"),
    [
        ((replace(SINGLE, is_corrupt=True), NEW2, NEW3), "data-damaged"),
        ((replace(SINGLE, has_data=None), NEW2, NEW3), "data-missing"),
        ((replace(SINGLE, log={}), NEW2, NEW3), "data-missing"),
        ((SINGLE, replace(SEEDED, log=log(101)), NEW3), "scale-not-new"),
        ((SINGLE, replace(SEEDED, log=log(50, a=0, own=40)), NEW3), "scale-not-new"),
        ((replace(SINGLE, log=log(100, a=0, restored=40)), SEEDED, NEW3), "scale-not-new"),
        ((SINGLE, replace(SEEDED, log={}), NEW3), "scale-not-new"),
        ((SINGLE, replace(JOINED, has_data=False), NEW3), "scale-not-new"),
        ((SINGLE, replace(JOINED, size=1), NEW3), "scale-not-new"),
        ((SINGLE, JOINED, replace(NEW3, size=3, runs=True)), "scale-not-new"),
        ((SINGLE, JOINED, replace(NEW3, size=3, starts_at_boot=True)), "scale-not-new"),
    ],
)
def test_growing_is_refused_if_the_log_of_the_single_node_could_lose(nodes, code):
    assert find(THREE, *nodes) == code


def test_of_two_single_nodes_neither_is_offered_for_removal():
    former, live = replace(SINGLE, runs=False), running("es2", 1, log=log(90, other=0))
    problem = conversion.find_way(THREE, gossip("es2"), (former, live, NEW3)).problem
    assert "es2 runs, and its log ends at 90; es1 is stopped, and its log ends at 100" in problem.text
    assert [command.name for remedy in problem.remedies for command in remedy.commands] == ["status"]


def test_no_node_joins_while_a_former_peer_is_back():
    assert find(THREE, SINGLE, SEEDED, NEW3, seen=gossip(stranger="es3")) == "may-return"


def test_scaling_does_not_remove_the_only_node():
    assert scaling.check_size_change([scaling.Voter("es1", 1, 0), scaling.Voter("es2", 0, 1)]).code == "single-node"
    assert scaling.check_size_change([scaling.Voter("es1", 0, 1), scaling.Voter("es2", 1, 0)]).code == "single-node"


def test_certificates_that_only_a_single_node_accepts_are_refused_before_the_restart():
    good = {"subject": "CN=eventstoredb-node", "usages": USAGES}
    assert find(THREE, SINGLE, JOINED, NEW3, seen=gossip(es1=good, es2=good)) == ["enlarge es1 es2"]
    no_client = gossip(es1={**good, "usages": USAGES[:-1]})
    assert "clientAuth" in conversion.find_way(THREE, no_client, (SINGLE, NEW2, NEW3)).problem.text
    other_name = gossip(es1={**good, "subject": "CN=db.example.com"}, es2=good)
    assert "db.example.com" in conversion.find_way(THREE, other_name, (SINGLE, JOINED, NEW3)).problem.text


def test_only_a_single_node_of_26_2_is_planned_without_a_licence():
    assert planned("es2", "es3", version="26.2.0", with_leaving=False)["problems"] == []
    assert {problem["code"] for problem in planned(version="26.2.0")["problems"]} == {"no-licence"}


def test_a_single_node_is_not_planned_with_a_replica():
    assert [
        problem["code"] for problem in planned("es2", roles={"es3": "read_only"}, with_leaving=False)["problems"]
    ] == ["no-start"]


@pytest.mark.parametrize(
    ("nodes", "leader", "steps"),
    [
        ((LEADER, LEAVING2, LEAVING3), "es1", ["halt es1 es2 es3 es1", "isolate es1 es2 es3"]),
        ((LEADER, LEAVING2, LEAVING3), "es2", ["hand-over es1", "halt es1 es2 es3 es1", "isolate es1 es2 es3"]),
        ((LEADER, LEAVING2, held("es3")), "es1", ["halt es1 es3 es2 es1", "isolate es1 es3 es2"]),
        ((LEADER, held("es2"), held("es3")), "", ["halt es1 es2 es3 es1", "isolate es1 es2 es3"]),
        ((held("es1"), held("es2", 60), held("es3")), "", ["isolate es1 es2 es3"]),
        ((held("es1"), held("es2", 60), held("es3", 101)), "", ["revive es1 es2 es3"]),
        ((held("es1"), held("es2"), held("es3", log=log(90, a=0, b=80))), "", ["revive es1 es2 es3"]),
        ((held("es1"), held("es2", has_data=False), held("es3")), "", ["isolate es1 es2 es3"]),
        ((held("es1"), replace(GONE2, size=3), held("es3")), "", ["isolate es1 es2 es3"]),
        (
            (held("es1"), replace(GONE2, size=3, starts_at_boot=True), GONE3),
            "",
            ["halt es1 es2 es1", "isolate es1 es2"],
        ),
        ((held("es1"), GONE2, GONE3), "", ["isolate es1"]),
        ((held("es1", size=1), GONE2, GONE3), "", ["isolate es1"]),
        ((SINGLE, GONE2, GONE3), "es1", []),
        ((SINGLE, replace(JOINED, leaves=True), GONE3), "es1", ["halt es1 es2", "isolate es1 es2"]),
    ],
)
def test_the_steps_to_one_node(nodes, leader, steps):
    assert find(ONE, *nodes, seen=gossip(leader)) == steps


@pytest.mark.parametrize(
    ("nodes", "seen", "code"),
    [
        ((LEADER, LEAVING2, LEAVING3), gossip(""), "not-healthy"),
        ((LEADER, LEAVING2, LEAVING3), {**gossip(), "master": None}, "not-healthy"),
        ((LEADER, LEAVING2, LEAVING3), gossip("es2", away="es1"), "not-healthy"),
        ((replace(LEADER, is_corrupt=True), LEAVING2, LEAVING3), gossip(), "data-damaged"),
        ((replace(LEADER, has_data=False), LEAVING2, LEAVING3), gossip(), "data-missing"),
        ((LEADER, LEAVING2, replace(LEAVING3, has_data=None)), gossip(), "data-missing"),
        ((LEADER, LEAVING2, replace(LEAVING3, log={})), gossip(), "data-missing"),
        ((LEADER,), gossip(), "may-return"),
        ((LEADER, LEAVING2), gossip(), "may-return"),
        ((LEADER, LEAVING2, LEAVING3), gossip(stranger="es3"), "may-return"),
        ((LEADER, LEAVING2, LEAVING3, held("es4", size=5)), gossip(), "two-hops"),
        ((SINGLE, held("es2", 101), GONE3), gossip(), "scale-not-new"),
        ((SINGLE, replace(LEAVING2, log=log(90, a=0, own=50)), LEAVING3), gossip("es2"), "scale-not-new"),
        ((LEADER, replace(LEAVING2, runs=False, log=log(50, other=0)), LEAVING3), gossip(), "scale-not-new"),
        ((ConversionNode("es1", {}), running("es2", 1, leaves=True), GONE3), gossip("es2"), "single-node"),
    ],
)
def test_shrinking_is_refused_if_events_could_be_lost_or_a_second_leader_elected(nodes, seen, code):
    assert find(ONE, *nodes, seen=seen) == code


def test_one_of_three_nodes_may_be_lost_but_not_two():
    assert find(ONE, LEADER, LEAVING2, lost=1) == ["halt es1 es2 es1", "isolate es1 es2"]
    assert find(ONE, LEADER, lost=2) == "may-return"


def test_both_leaving_hosts_may_be_lost_once_all_nodes_were_stopped():
    assert find(ONE, held("es1"), seen=gossip("")) == "may-return"
    assert find(ONE, held("es1"), seen=gossip(""), lost=2) == ["isolate es1"]
    assert find(ONE, held("es1"), seen=gossip(""), lost=1) == "may-return"


def test_an_abandoned_way_to_one_node_starts_an_emptied_node_last():
    emptied = held("es3", leaves=False, has_data=False)
    assert find(THREE, held("es1"), held("es2", leaves=False), emptied, seen=gossip("")) == ["revive es1 es2"]
    assert find(THREE, LEADER, JOINED, emptied) == ["revive es1 es2 es3"]
    assert find(THREE, held("es1"), JOINED, emptied, seen=gossip("es2")) == ["revive es1 es2"]
    assert find(THREE, held("es1"), JOINED, running("es3", 3), seen=gossip("es2")) == ["revive es1 es2 es3"]
    assert find(THREE, held("es1"), NEW2, emptied, seen=gossip("")) == "scale-unfinished"


@pytest.mark.parametrize(("made", "nodes"), [(THREE, (SINGLE, NEW2, NEW3)), (ONE, (LEADER, LEAVING2, LEAVING3))])
def test_the_restart_needs_the_name_of_the_cluster(made, nodes):
    way = conversion.find_way(made, gossip(), nodes)
    (problem,) = conversion.check_way(made, gossip(), way, lost="", confirmed="other")
    assert problem.code == "writes-stop"
    assert not conversion.check_way(made, gossip(), way, lost="", confirmed="cluster1")


def test_a_node_that_is_alive_is_not_taken_for_lost():
    made = {**ONE, "lost": ["es3"]}
    way = conversion.find_way(made, gossip(), (LEADER, LEAVING2), lost=1)
    (problem,) = conversion.check_way(made, gossip(), way, lost="es3", confirmed="cluster1")
    assert problem.code == "lost-node-runs"


def seen_node(size: int | None, *, runs: bool = False, **more: object) -> dict[str, object]:
    return {"name": "database", "cluster_size": size, "running": runs, "has_data": bool(size), **more}


@pytest.mark.parametrize(
    ("made", "sizes", "writes_files", "is_refused"),
    [
        (THREE, (1, None, None), True, True),
        (THREE, (1, 3, None), True, True),
        (THREE, (1, 3, 3), False, True),
        (THREE, (1, 3, None), False, False),
        (THREE, (3, 3, None), True, False),
        (ONE, (3,), True, True),
        (ONE, (1,), True, False),
    ],
)
def test_other_playbooks_do_not_convert_stopped_nodes(made, sizes, writes_files, is_refused):
    nodes = {f"{host}/database": seen_node(size) for host, size in zip(HOSTS, sizes)}
    problem = conversion.check_no_conversion(made, nodes, writes_files=writes_files)
    assert (problem and problem.code) == ("cluster-size-changes" if is_refused else None)


def test_other_playbooks_start_no_empty_single_node_in_the_place_of_one_that_leaves():
    looks = {"es1": {"nodes": [seen_node(None)]}, "es2": {"nodes": [], "deployed": {"nodes": []}}}
    assert conversion.check_no_empty_successor(ONE, looks).code == "cluster-size-unknown"  # es3 was left out
    looks["es3"] = {"nodes": [], "deployed": {"nodes": []}}
    assert not conversion.check_no_empty_successor(ONE, looks)
    looks["es2"]["deployed"]["nodes"] = [{"name": "database", "is_ours": True}]
    assert conversion.check_no_empty_successor(ONE, looks).code == "single-node"
    assert not conversion.check_no_empty_successor(ONE, looks, is_new=True)


def test_release_hold_does_not_free_a_node_that_scale_has_stopped():
    nodes = {"es2/database": {"hold": holds.Hold("scale", "me", "now", {"stop_cluster": "cluster1"})._asdict()}}
    (problem,) = holds.find_holds(nodes, released=["es2"])
    assert {command.name for remedy in problem.remedies for command in remedy.commands} == {"scale"}


def test_no_conversion_begins_during_another_operation():
    nodes = [seen_node(1, hold=holds.Hold("restore", "me", "now")._asdict()), seen_node(None), seen_node(None)]
    looks = {host: {"nodes": [node], "problems": []} for host, node in zip(HOSTS, nodes)}
    logs = {host: log(100) for host in HOSTS}
    with pytest.raises(TaskFailure) as raised:
        scale_choice.choose(gossip(""), THREE, looks, logs, scale_choice.Typed(stop_cluster="cluster1"))
    assert raised.value.result["codes"] == ["held"]


def test_a_corrupt_log_is_compared_up_to_its_checkpoint_and_not_only_as_far_as_it_can_be_read() -> None:
    corrupt = {**log(50, a=0), "end": 800}
    assert conversion.is_copy(corrupt, log(900, a=0))
    assert not conversion.is_copy(corrupt, log(900, a=0, b=100))


def with_host(made: t.Any, host: str, **changes: object) -> t.Any:
    return {**made, "hosts": {**made["hosts"], host: {**made["hosts"][host], **changes}}}


LOOKS = {host: {"nodes": [seen_node(None)]} for host in HOSTS}
REPLICA = running("es4", 3, votes=False, leaves=True)


def test_a_node_is_described_by_its_own_service_hold_and_log() -> None:
    ours, other = {"is_ours": True, "starts_at_boot": True}, {"is_ours": False, "starts_at_boot": True}
    looks = {
        "es1": {
            "nodes": [seen_node(3, runs=True, hold=holds.Hold("restore", "", "")._asdict())],
            "deployed": {"nodes": [ours]},
        },
        "es2": {"nodes": [seen_node(3, hold=holds.Hold("scale", "", "")._asdict())], "deployed": {"nodes": [ours]}},
        "es3": {"nodes": [seen_node(None)], "deployed": {"nodes": [other]}},
    }
    nodes = conversion.describe_nodes(ONE, looks, {"es1": log(100), "es2": log(60)})
    assert nodes == [LEADER, held("es2", 60), replace(NEW3, leaves=True)]


@pytest.mark.parametrize(
    ("made", "hosts", "count"),
    [
        (with_host(THREE, "es2", platform="windows"), HOSTS, 0),
        (with_host(THREE, "es3", nodes=THREE["hosts"]["es3"]["nodes"] * 2), HOSTS, 0),
        ({**THREE, "version": "5.0.11"}, HOSTS, 0),
        (THREE, HOSTS[:2], 0),
        ({**THREE, "lost": ["es3"]}, HOSTS[:2], 2),
    ],
)
def test_only_a_supported_cluster_whose_hosts_were_all_seen_is_converted(
    made: t.Any, hosts: t.Sequence[str], count: int
) -> None:
    assert len(conversion.describe_nodes(made, {host: LOOKS[host] for host in hosts}, {})) == count


READABLE = {**log(100), "epoch": 7}
ENCRYPTED = {**READABLE, "kept": {}}


@pytest.mark.parametrize(
    ("own", "original", "expected"),
    [
        (ENCRYPTED, READABLE, True),
        (READABLE, ENCRYPTED, True),
        ({**ENCRYPTED, "end": 101}, ENCRYPTED, False),
        ({**ENCRYPTED, "epoch": 8}, ENCRYPTED, False),
        ({**ENCRYPTED, "database": "b"}, ENCRYPTED, False),
        (READABLE, {}, False),
        (*[{**READABLE, "kept": {**READABLE["kept"], "epochs": {}}}] * 2, False),
    ],
)
def test_a_log_that_cannot_be_read_is_a_copy_only_with_proof(own: t.Any, original: t.Any, expected: bool) -> None:
    assert conversion.is_copy(own, original) is expected


@pytest.mark.parametrize(
    ("made", "nodes", "lost"),
    [
        pytest.param(ONE, (), 0, id="cannot be converted"),
        pytest.param(ONE, (ConversionNode("es1", {}),), 0, id="not deployed"),
        pytest.param(ONE, (replace(SINGLE, runs=False),), 0, id="a stopped single node"),
        pytest.param(ONE, (replace(SINGLE, runs=False, has_data=False), GONE2), 0, id="would start empty"),
        pytest.param(ONE, (running("es1", 5), LEAVING2), 0, id="from five"),
        pytest.param({**THREE, "cluster_size": 5}, (SINGLE, NEW2, NEW3), 2, id="to five"),
        pytest.param(THREE, (SINGLE, NEW2), 1, id="a new host is lost"),
        pytest.param(THREE, (LEADER, JOINED, NEW3), 1, id="a replacement"),
        pytest.param(THREE, (LEADER, NEW2, NEW3), 0, id="one of three"),
        pytest.param(THREE, (running("es1", 5), running("es2", 5), NEW3), 0, id="two of five"),
        pytest.param(THREE, (LEADER, JOINED, running("es3", 3)), 0, id="an election"),
    ],
)
def test_no_node_is_touched_if_there_is_no_conversion(
    made: t.Any, nodes: t.Sequence[ConversionNode], lost: int
) -> None:
    assert find(made, *nodes, seen=gossip(""), lost=lost) == []


@pytest.mark.parametrize("other", [ConversionNode("es4", {}, votes=False), ConversionNode("es4", {}, leaves=True)])
def test_the_second_node_is_a_voter_that_stays(other: ConversionNode) -> None:
    assert find(THREE, other, SINGLE, NEW2, NEW3)[0] == "seed es2 es1"


def test_two_running_copies_could_outvote_the_single_node() -> None:
    assert find(THREE, SINGLE, JOINED, replace(JOINED, host="es3")) == "scale-not-new"


def test_a_dead_former_peer_does_not_prevent_growing() -> None:
    seen = gossip(stranger="es3")
    seen["members"][2]["is_alive"] = False
    assert find(THREE, SINGLE, JOINED, NEW3, seen=seen) == ["enlarge es1 es2"]


RESERVING = {**THREE["hosts"]["es1"]["nodes"][0], "options": {"CertificateReservedNodeCommonName": "db"}}


@pytest.mark.parametrize(
    ("made", "subject", "usages", "is_refused"),
    [
        (with_host(THREE, "es1", certificates={"names": ["es1"]}), "CN=db", (), False),  # the role renews it
        ({**THREE, "version": "23.10.6"}, "CN=eventstoredb-node", (), False),
        (with_host(THREE, "es1", nodes=[RESERVING]), "O=Example, CN=db", USAGES, False),
        (with_host(THREE, "es1", nodes=[RESERVING]), "CN=other", USAGES, True),
    ],
)
def test_a_certificate_is_judged_as_the_planned_nodes_would(
    made: t.Any, subject: str, usages: t.Sequence[str], is_refused: bool
) -> None:
    seen = gossip(es1={"subject": subject, "usages": usages})
    assert bool(conversion.find_way(made, seen, (SINGLE, NEW2, NEW3)).problem) is is_refused


@pytest.mark.parametrize(("second", "leader"), [(JOINED, ""), (held("es2", leaves=False), "es1")])
def test_an_emptied_node_waits_for_a_leader_and_for_both_other_nodes(second: ConversionNode, leader: str) -> None:
    emptied = held("es3", leaves=False, has_data=False)
    assert find(THREE, LEADER, second, emptied, seen=gossip(leader)) == ["revive es1 es2"]


HALF_ASIDE = held("es3", has_data=None, log={"is_half_aside": True})
WITHOUT_FILE = replace(LEAVING2, size=0)
# The nodes, and the next step or the refusal.
SHRINKING = {
    "the kept host is listed last": ((LEAVING2, LEAVING3, LEADER), "halt es1 es2 es3 es1"),
    "a replica stops first": ((LEADER, LEAVING2, LEAVING3, REPLICA), "halt es1 es4 es2 es3 es1"),
    "a held node still runs": ((held("es1"), held("es2", runs=True), GONE3), "halt es1 es2 es1"),
    "a disabled node is not held": (
        (held("es1"), held("es2", is_held=False, starts_at_boot=False), GONE3),
        "halt es1 es2 es1",
    ),
    "a node runs without a file": ((SINGLE, WITHOUT_FILE), "halt es1 es2"),
    "and has more events": ((SINGLE, replace(WITHOUT_FILE, log=log(101))), "scale-not-new"),
    "only the hold is left": ((replace(SINGLE, is_held=True),), "isolate es1"),
    "only the start is left": ((replace(SINGLE, runs=False), GONE2), "isolate es1"),
    "data without a node are left alone": (
        (SINGLE, held("es2"), replace(GONE3, has_data=True, log=log(101))),
        "isolate es1 es2",
    ),
    "a removed node needs no data": ((held("es1"), held("es2"), replace(GONE3, has_data=None)), "isolate es1 es2"),
    "an empty node has no log": ((held("es1"), GONE2, held("es3", has_data=False, log={})), "isolate es1 es3"),
    "the data are half set aside": ((held("es1"), GONE2, HALF_ASIDE), "isolate es1 es3"),
    "an emptied node gets no vote": ((held("es1"), held("es2", 101), held("es3", has_data=False)), "revive es1 es2"),
    "a log cannot be read": ((SINGLE, held("es2", log={})), "data-missing"),
    "the kept log is corrupt": ((held("es1", log={**log(100), "corruption": "x"}), GONE2, GONE3), "data-damaged"),
    "data were set aside by an earlier run": ((LEADER, LEAVING2, GONE3), "may-return"),
    "a host never had a node": ((held("es1"), GONE2, replace(GONE3, log={})), "may-return"),
    "a host has a node of another cluster": ((held("es1"), GONE2, replace(GONE3, size=1)), "may-return"),
    "a replica is not the third voter": ((LEADER, LEAVING2, REPLICA), "may-return"),
    "four voters": ((LEADER, LEAVING2, LEAVING3, held("es4")), "two-hops"),
    "a voter of five": ((SINGLE, held("es2", size=5), held("es3")), "two-hops"),
}


@pytest.mark.parametrize(("nodes", "expected"), SHRINKING.values(), ids=list(SHRINKING))
def test_data_are_set_aside_only_when_all_voters_are_found_stopped_and_compared(
    nodes: t.Sequence[ConversionNode], expected: str
) -> None:
    found = find(ONE, *nodes)
    assert (found if isinstance(found, str) else found[0]) == expected


@pytest.mark.parametrize("last", [held("es1", runs=True), held("es1", is_held=False)])
def test_two_hosts_may_not_be_lost_before_scale_has_stopped_the_last_node(last: ConversionNode) -> None:
    assert find(ONE, last, lost=2) == "may-return"


@pytest.mark.parametrize(
    ("nodes", "words"),
    [
        ((held("es1"),), "in the option lost"),
        ((LEADER, LEAVING2, GONE3), ". es3 has no node"),
        (
            (held("es1", runs=True), GONE2, ConversionNode("es4", {}, votes=False, leaves=True)),
            "At most one may be lost",
        ),
    ],
)
def test_a_missing_voter_is_refused_with_fitting_advice_despite_the_confirmation(
    nodes: t.Sequence[ConversionNode], words: str
) -> None:
    way = conversion.find_way(ONE, gossip(), nodes)
    (problem,) = conversion.check_way(ONE, gossip(), way, lost="", confirmed="cluster1")
    assert words in problem.hint


@pytest.mark.parametrize(
    ("nodes", "seen", "line"),
    [
        ((SINGLE, LEAVING2), gossip(""), "stop es2: writes go on"),
        ((SINGLE, LEAVING2), gossip("es2"), "stop es2: writes go on"),
        ((LEADER, LEAVING2, held("es3")), gossip("es2", away="es1"), "stop es3, then es2, then es1: writes stop"),
    ],
)
def test_there_is_no_switchover_to_a_node_that_cannot_follow(
    nodes: t.Sequence[ConversionNode], seen: t.Any, line: str
) -> None:
    halt, isolate = conversion.find_way(ONE, seen, nodes).steps
    assert halt.line.startswith(line)
    assert "set aside the data of es" in isolate.line


def test_the_last_start_needs_no_confirmation() -> None:
    way = conversion.find_way(ONE, gossip(""), (held("es1"), GONE2, GONE3))
    assert [step.line for step in way.steps] == ["run es1 with ClusterSize 1"]
    assert conversion.check_way(ONE, gossip(""), way, lost="", confirmed="") == []


@pytest.mark.parametrize(
    ("made", "nodes", "is_new", "discards"),
    [
        (ONE, [seen_node(3)], False, [False, True]),
        (ONE, [seen_node(3)], True, None),
        ({**ONE, "version": "5.0.11"}, [seen_node(3)], False, [True]),
        (ONE, [seen_node(None, has_data=True)], False, None),
        (ONE, [seen_node(3, has_data=False)], False, None),
        (ONE, [seen_node(3, has_data=None)], False, [False, True]),
        (ONE, [seen_node(3, runs=True)] * 3, False, None),  # the check of the sizes refuses this
        (THREE, [seen_node(1, runs=True), seen_node(1)], False, [False]),
    ],
)
def test_site_rewrites_the_size_of_a_stopped_node_only_without_data_or_on_request(
    made: t.Any, nodes: t.Any, is_new: bool, discards: list[bool] | None
) -> None:
    named = {f"{host}/database": node for host, node in zip(HOSTS, nodes)}
    problem = conversion.check_no_conversion(made, named, writes_files=True, is_new=is_new)
    assert (problem and [bool(remedy.discards) for remedy in problem.remedies]) == discards


@pytest.mark.parametrize(
    ("made", "size"), [(ONE, 1), ({**ONE, "lost": ["es2", "es3"]}, None), ({**ONE, "cluster_size": 3}, None)]
)
def test_only_an_empty_single_node_has_to_wait_for_hosts_that_may_return(made: t.Any, size: int | None) -> None:
    assert conversion.check_no_empty_successor(made, {"es1": {"nodes": [seen_node(size)]}}) is None


@pytest.mark.parametrize(
    ("made", "nodes", "action", "asked", "sizes", "awaits_leader"),
    [
        (THREE, (replace(SINGLE, runs=False), JOINED, NEW3), "revive", "es1", (1, 1), True),
        (THREE, (SINGLE, NEW2, NEW3), "seed", "es1", (1, 1), False),
        (THREE, (SINGLE, SEEDED, NEW3), "join", "es1 es2", (3, 2), False),
        (THREE, (SINGLE, JOINED, NEW3), "enlarge", "es1 es2", (3, 2), True),
        (ONE, (LEADER, LEAVING2, held("es3")), "hand-over", "es1 es2", (3, 2), True),
        (ONE, (held("es1"), held("es2", 101), held("es3")), "revive", "es1 es2 es3", (3, 3), True),
        (ONE, (held("es1"), held("es2"), GONE3), "isolate", "es1", (1, 1), True),
    ],
)
def test_each_step_is_checked_against_the_nodes_that_take_part(
    made: t.Any, nodes: t.Sequence[ConversionNode], action: str, asked: str, sizes: tuple[int, int], awaits_leader: bool
) -> None:
    steps = conversion.find_way(made, gossip("es2"), nodes).steps
    told = conversion.describe_next_step(made, nodes, steps)
    assert (told.action, told.awaits_leader) == (action, awaits_leader)
    assert (told.host, told.others, told.left) == (steps[0].host, steps[0].others, ())
    assert [endpoint["host"] for endpoint in told.before.endpoints] == asked.split()
    assert (told.before.size, told.after.size) == sizes
    assert (told.history == "original") == (action == "join")
    assert list(told.joining) == {"seed": ["es2", "es3"], "join": ["es2", "es3"]}.get(action, ["es3"] * (made is THREE))
    assert told.way[len(steps) :] == (["start es3, which copies all data"] if made is THREE else [])


def test_the_node_that_stays_need_not_be_the_first() -> None:
    nodes = running("es1", 3, leaves=True), running("es2", 3), LEAVING3
    assert find(planned("es1", "es3"), *nodes)[0] == f"{conversion.HAND_OVER} es2"


def test_a_host_starts_at_boot_if_any_of_its_deployed_nodes_does() -> None:
    deployed = {"nodes": [{"is_ours": True, "starts_at_boot": each} for each in (False, True, False)]}
    looks = {host: {**look, "deployed": deployed} for host, look in LOOKS.items()}
    assert conversion.describe_nodes(THREE, looks, {})[0].starts_at_boot


def test_no_stopped_single_node_is_rewritten_beside_running_ones() -> None:
    nodes = {f"{host}/database": {"cluster_size": 1, "running": host != "es2"} for host in HOSTS}
    assert conversion.check_no_conversion(THREE, nodes, writes_files=True)


def test_any_leaving_voter_of_a_larger_cluster_is_refused() -> None:
    assert find(ONE, LEADER, LEAVING2, replace(LEAVING3, size=5), lost=1) == "two-hops"
