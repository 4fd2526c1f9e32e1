# SPDX-License-Identifier: GPL-3.0-or-later
"""What many answers together say: first as real nodes said it, then each case by itself."""

from __future__ import annotations

import json
import re
import typing as t
from dataclasses import replace
from pathlib import Path

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members, view
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from tests.doubles.gossip import picture, two_sites
from tests.doubles.gossip.answers import (
    AWAY,
    FROZEN,
    HEALTHY,
    REFUSED,
    cluster_of,
    codes,
    info,
    judge,
    judge_logs,
    manager,
    node,
    ok,
    problem,
    status,
)

FIXTURES = Path(__file__).parents[3] / "fixtures" / "gossip"


def recorded(name: str) -> dict[str, object]:
    frame = json.loads((FIXTURES / f"{name}.views.json").read_text())
    views = []
    for number, (ip, said) in enumerate(frame.items(), start=1):
        target = view.Target(Endpoint(ip, 2113), f"n{number}", f"host{number}", "database", Endpoint(ip, 2112))
        gossip = said["gossip"]
        silent = FROZEN if gossip == "TimeoutError" else REFUSED
        state = silent if said["info"].startswith("HTTP") else info(said["info"])
        views.append(view.read(target, ok(gossip) if isinstance(gossip, dict) else silent, state))
    return judge(*views)


@pytest.mark.parametrize(
    ("name", "has_quorum", "agreed", "can_lose", "master", "expected"),
    [
        ("formed", True, True, 1, "n2", set()),
        ("seeds-not-reached", False, False, 0, None, {"no-quorum", "no-master", "unresolved-seed", "disagree"}),
        ("dead-master-beside-the-new-one", True, True, 0, "n1", {"no-answer"}),
        ("majority-lost", False, False, 0, None, {"no-quorum", "no-answer", "no-master"}),
        ("cluster-size-one", False, False, 0, "n2", {"no-quorum", "several-masters", "cluster-size-one"}),
        ("slave-rejoins", True, False, 0, "n2", {"not-in-sync", "disagree"}),
    ],
)
def test_real_clusters(name, has_quorum, agreed, can_lose, master, expected):
    facts = recorded(name)
    assert (facts["has_quorum"], facts["agreed"], facts["can_lose"]) == (has_quorum, agreed, can_lose)
    assert (facts["master"] or {}).get("name") == master
    assert codes(facts) == expected
    assert facts["healthy"] == (not expected)


def test_a_healthy_cluster_has_nothing_to_say():
    facts = judge(*(node(number, HEALTHY) for number in (1, 2, 3)))
    assert facts["problems"] == []
    assert (facts["has_quorum"], facts["agreed"], facts["healthy"], facts["can_lose"]) == (True, True, True, 1)
    assert facts["nodes_by_state"] == {"Master": ["n1"], "Slave": ["n2", "n3"]}
    assert facts["master"] == {"name": "n1", "host": "host1", "address": "10.0.0.1:2113", "internal": "10.0.0.1:2112"}
    assert [member["lag_bytes"] for member in facts["members"]] == [0, 0, 0]
    assert facts == json.loads(json.dumps(facts))


def test_both_vocabularies():
    words = cluster_of("Leader", "Follower", "Follower")
    facts = judge(*(node(number, words) for number in (1, 2, 3)))
    assert facts["healthy"]
    assert facts["nodes_by_state"] == {"Leader": ["n1"], "Follower": ["n2", "n3"]}


def test_managers_are_shown_and_not_counted():
    words = cluster_of("Master", "Slave", "Slave", **{f"10.0.0.{n}/manager": "Manager" for n in (1, 2, 3)})
    nodes = [node(number, words) for number in (1, 2, 3)]
    managers = [manager(number, words) for number in (1, 2, 3)]
    facts = judge(*nodes, *managers)
    assert facts["healthy"], facts["problems"]
    assert [(each["name"], each["answers"]) for each in facts["managers"]] == [("m1", True), ("m2", True), ("m3", True)]
    assert [each["name"] for each in facts["members"]] == ["n1", "n2", "n3"]
    # Managers alone prove nothing, however many there are.
    facts = judge(*managers)
    assert not facts["has_quorum"]
    assert len([each for each in facts["problems"] if each["code"] == "not-asked"]) == 3


def test_no_quorum_from_a_minority():
    facts = judge(node(1, cluster_of("Master", "Slave dead", "Slave dead")), node(2, REFUSED), node(3, REFUSED))
    assert not facts["has_quorum"]
    assert "2 of 3 nodes must be in sync with one leader; in sync: n1" in problem(facts, "no-quorum")["text"]
    assert facts["nodes_by_state"] == {"Master": ["n1"], "Unreachable": ["n2", "n3"]}


@pytest.mark.parametrize("silence", [REFUSED, FROZEN, AWAY])
def test_a_master_that_does_not_answer_itself_is_no_master(silence):
    words = cluster_of("Master", "PreReplica", "PreReplica")
    facts = judge(node(1, silence), node(2, words), node(3, words))
    assert (facts["has_quorum"], facts["master"], facts["can_lose"]) == (False, None, 0)
    text = problem(facts, "master-silent")["text"]
    assert "n1 on host1 (10.0.0.1:2113) is a live leader in the gossip of n2, n3" in text
    assert "no-answer" not in codes(facts)
    # The same while the followers still call themselves followers.
    facts = judge(node(1, silence), node(2, HEALTHY), node(3, HEALTHY))
    assert (facts["has_quorum"], facts["master"]) == (False, None)


def test_a_master_whose_gossip_hangs_but_whose_info_answers():
    facts = judge(node(1, FROZEN, "Master"), node(2, HEALTHY), node(3, HEALTHY))
    assert not facts["has_quorum"]
    assert "master-silent" in codes(facts)
    assert "cluster-size-one" not in codes(facts)


def test_a_slave_that_does_not_answer_is_not_counted():
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), node(3, FROZEN))
    assert (facts["has_quorum"], facts["can_lose"], facts["healthy"]) == (True, 0, False)
    found = problem(facts, "no-answer")
    assert "n3 on host3 (10.0.0.3:2113) does not answer" in found["text"]
    assert "All others that answer list it as Slave, alive" in found["text"]
    assert "check its process on host3" in found["hint"]


def test_slaves_that_follow_another_master_are_not_counted():
    other = cluster_of("Slave", "Slave", "Slave", **{"10.0.0.4": "Master"})
    facts = judge(node(1, HEALTHY), node(2, other), node(3, other))
    assert not facts["has_quorum"]
    assert "the nodes do not agree on the leader" in problem(facts, "disagree")["text"]


def test_slaves_that_the_master_does_not_know_are_not_counted():
    alone = cluster_of("Master", "Slave dead", "Slave dead")
    facts = judge(node(1, alone), node(2, HEALTHY), node(3, HEALTHY))
    assert not facts["has_quorum"]
    assert [each["text"] for each in facts["problems"] if each["code"] == "cut-off"] == [
        "n2 on host2 (10.0.0.2:2113) answers, but is dead in the gossip of n1",
        "n3 on host3 (10.0.0.3:2113) answers, but is dead in the gossip of n1",
    ]


@pytest.mark.parametrize("state", sorted(members.STATES - members.MASTERS - members.SLAVES - {members.MANAGER}))
def test_only_slaves_count_beside_the_master(state):
    words = cluster_of("Master", state, state)
    assert not judge(*(node(number, words) for number in (1, 2, 3)))["has_quorum"]


def test_two_masters_by_gossip():
    facts = judge(
        node(1, cluster_of("Master", "Slave", "Slave")),
        node(2, cluster_of("Master", "Master", "Slave")),
        node(3, HEALTHY),
    )
    assert (facts["has_quorum"], facts["master"]) == (False, None)
    assert "n1 on host1 (10.0.0.1:2113), n2 on host2" in problem(facts, "several-masters")["text"]


def test_a_master_by_info_alone_takes_the_quorum_away():
    words = {**cluster_of("Master", "Slave"), "10.0.0.3": "Manager seed dead port=2112"}
    facts = judge(node(1, words), node(2, words), node(3, FROZEN, "Master"))
    assert not facts["has_quorum"]
    found = problem(facts, "cluster-size-one")
    assert "n3 on host3 (10.0.0.3:2113) reports Master in /info, but never answers /gossip" in found["text"]
    assert found["hint"].startswith("On host3 stop the node and set ClusterSize: 3 ")
    assert "move its data directory away before the start" in found["hint"]
    assert "several-masters" in codes(facts)
    # The same when it answers 408 within the deadline.
    assert "cluster-size-one" in codes(judge(node(1, words), node(2, words), node(3, status(408), "Master")))


@pytest.mark.parametrize(("said", "quorum"), [("Master", True), ("Unknown", False)])
def test_a_node_between_two_states_is_not_believed(said, quorum):
    facts = judge(node(1, HEALTHY, said), node(2, HEALTHY), node(3, HEALTHY))
    assert (facts["has_quorum"], facts["agreed"]) == (quorum, quorum)


def test_slaves_between_two_states_are_not_counted():
    facts = judge(node(1, HEALTHY), node(2, HEALTHY, "PreReplica"), node(3, HEALTHY, "Clone"))
    assert not facts["has_quorum"]


def test_slaves_count_by_their_own_word():
    """The leader calls them followers, as one does that was cut off a moment ago."""
    views = [node(1, HEALTHY)]
    for number in (2, 3):
        words = {**HEALTHY, f"10.0.0.{number}": "PreReplica"}
        views.append(node(number, words))
    assert not judge(*views)["has_quorum"]


def test_a_cluster_of_one_is_asked_by_info():
    for silence in (FROZEN, status(408)):
        facts = judge(node(1, silence, "Master"), size=1)
        assert (facts["has_quorum"], facts["agreed"], facts["healthy"]) == (True, True, True), facts["problems"]
        assert (facts["quorum_size"], facts["can_lose"], facts["master"]["name"]) == (1, 0, "n1")
        assert judge(node(1, silence, "Master"), size=None)["has_quorum"]
    assert not judge(node(1, status(408), "Unknown"), size=1)["has_quorum"]
    assert not judge(node(1, REFUSED), size=1)["has_quorum"]
    # One node with gossip switched off may belong to any cluster.
    assert not judge(node(1, status(404), "Master"), size=None)["has_quorum"]


@pytest.mark.parametrize(
    ("asked", "size", "expected", "quorum"),
    [
        ((1, 2, 3), None, 3, True),
        ((1,), None, 3, False),
        ((1, 2), None, 3, True),
        ((1, 2, 3), 5, 5, True),
        ((1, 2, 3), 7, 7, False),
    ],
)
def test_cluster_size(asked, size, expected, quorum):
    facts = judge(*(node(number, HEALTHY) for number in asked), size=size)
    assert (facts["cluster_size"], facts["has_quorum"]) == (expected, quorum)
    assert facts["quorum_size"] == expected // 2 + 1


def test_more_in_sync_than_cluster_size_is_no_proof():
    words = cluster_of("Master", "Slave", "Slave", "Slave", "Slave")
    facts = judge(*(node(number, words) for number in range(1, 6)), size=3)
    assert not facts["has_quorum"]
    assert "5 nodes are leader or in sync, but cluster_size is 3" in problem(facts, "cluster-size")["text"]


def test_read_only_replicas_do_not_vote():
    words = cluster_of("Leader", "Follower", "Follower", "ReadOnlyReplica")
    facts = judge(*(node(number, words) for number in range(1, 5)), size=None)
    assert (facts["cluster_size"], facts["healthy"]) == (3, True)


def test_a_name_twice_does_not_make_a_quorum():
    views = [node(1, HEALTHY)]
    for number in (2, 3):
        said = ok(picture.body(picture.picture("10.0.0.1:2112", HEALTHY)))
        target = view.Target(Endpoint(f"10.0.0.{number}", 2113))
        views.append(view.read(target, said, info("Master")))
    facts = judge(*views)
    assert not facts["has_quorum"]
    assert [each["error"] for each in facts["views"]] == ["", "not_itself", "not_itself"]
    assert len([each for each in facts["problems"] if each["code"] == "not-itself"]) == 2


def test_who_lies_about_itself_is_not_counted():
    lie = ok(picture.body(picture.picture("10.0.0.1:2112", HEALTHY)))
    facts = judge(node(1, HEALTHY), node(2, lie, "Slave"), node(3, REFUSED))
    assert not facts["has_quorum"]
    assert (
        "the server at n2 on host2 (10.0.0.2:2113) advertises 10.0.0.1:2112" in (problem(facts, "not-itself")["text"])
    )
    assert "which is the address of n1 on host1" in problem(facts, "not-itself")["text"]
    nobody = ok(picture.body(picture.picture("10.0.0.2:2112", cluster_of("Master"))))
    facts = judge(node(1, HEALTHY), node(2, nobody, "Slave"), node(3, REFUSED))
    assert "but lists no such member" in problem(facts, "not-itself")["text"]


def test_an_answer_of_somebody_else_is_not_counted():
    stranger = ok(picture.body(picture.picture("10.0.0.99:2112", {"10.0.0.99": "Slave", **HEALTHY})))
    facts = judge(node(1, HEALTHY), node(2, stranger, "Slave"), node(3, REFUSED))
    assert [each["error"] for each in facts["views"]] == ["", "not_itself", "refused"]
    # 10.0.0.99 was not asked, so it is not said to be another one's
    assert "10.0.0.99:2112, but is expected at 10.0.0.2:2112" in problem(facts, "not-itself")["text"]


def test_a_node_that_gives_the_others_the_wildcard_is_told_so():
    said = picture.body(picture.picture("10.0.0.1:2112", HEALTHY)).replace(b"10.0.0.1", b"0.0.0.0")
    facts = judge(node(1, ok(said), "Master"), node(2, REFUSED), node(3, REFUSED))
    assert "not-itself" not in codes(facts)
    told = problem(facts, "wildcard-address")
    assert "n1 on host1 (10.0.0.1:2113) advertises 0.0.0.0:2112" in told["text"]
    assert "host1 set IntIp" in told["hint"]
    assert "IntIpAdvertiseAs" in told["hint"]


def test_one_node_behind_two_addresses_counts_once():
    views = []
    for number in (1, 2, 3):
        said = ok(picture.body(picture.picture("10.0.0.1:2112", HEALTHY)))
        views.append(view.read(view.Target(Endpoint(f"192.0.2.{number}", 2113)), said, info("Master")))
    facts = judge(*views)
    assert [each["error"] for each in facts["views"]] == ["", "not_itself", "not_itself"]
    told = [each["text"] for each in facts["problems"] if each["code"] == "not-itself"]
    assert all("like 192.0.2.1:2113" in text for text in told)
    assert not facts["has_quorum"]


def test_behind_address_translation_a_node_may_give_another_address():
    views = []
    for number in (1, 2, 3):
        said = ok(picture.body(picture.picture(f"10.0.0.{number}:2112", HEALTHY)))
        views.append(view.read(view.Target(Endpoint(f"192.0.2.{number}", 2113)), said, None))
    assert judge(*views)["healthy"]


def test_targets_without_internal_address_are_found_in_the_gossip_of_others():
    views = [node(1, HEALTHY), node(2, HEALTHY), view.read(view.Target(Endpoint("10.0.0.3", 2113)), REFUSED, REFUSED)]
    facts = judge(*views, size=None)
    assert facts["cluster_size"] == 3
    assert facts["members"][2]["internal"] == "10.0.0.3:2112"
    assert codes(facts) == {"no-answer"}


@pytest.mark.parametrize("asked", [True, False])
def test_managers_and_seeds_whose_state_an_election_reset_are_no_database_nodes(asked):
    """From 5.0.11 on the winner calls every other member Unknown until it has heard of it again."""
    managers = {f"10.0.0.{number}/manager": "Manager" for number in (1, 2, 3)}
    reset = {**dict.fromkeys(managers, "Unknown manager"), "10.0.0.9/seed": "Unknown seed"}
    true = {**HEALTHY, **managers}
    views = [node(1, {**HEALTHY, **reset}), node(2, {**HEALTHY, **reset}), node(3, true)]
    if asked:
        views += [manager(number, true) for number in (1, 2, 3)]
    facts = judge(*views, size=None)
    assert (facts["cluster_size"], facts["agreed"], facts["can_lose"]) == (3, True, 1)
    assert [each["name"] for each in facts["members"]] == ["n1", "n2", "n3"]
    assert len(facts["managers"]) == 3
    assert facts["unresolved_seeds"] == ["10.0.0.9:30777"]
    assert codes(facts) == {"unreached-seed"}
    assert facts["healthy"]


def test_a_manager_whose_own_word_is_not_manager_stays_one():
    words = {**HEALTHY, "10.0.0.1/manager": "Unknown manager"}
    facts = judge(*(node(number, words) for number in (1, 2, 3)), manager(1, words), size=None)
    assert facts["healthy"], facts["problems"]
    assert [each["name"] for each in facts["managers"]] == ["m1"]


@pytest.mark.parametrize(("skew_s", "advice"), [(0, set()), (59, set()), (61, {"clock-skew"}), (-3600, {"clock-skew"})])
def test_clock_skew_is_advice(skew_s, advice):
    facts = judge(node(1, HEALTHY), node(2, HEALTHY, skew_s=skew_s), node(3, HEALTHY))
    assert codes(facts) == advice
    assert facts["clock_skew_s"] == pytest.approx(abs(skew_s), abs=1)
    assert facts["healthy"]


@pytest.mark.parametrize(("position", "lag", "told"), [(17102, 0, False), (1000, 16102, True), (18000, 0, False)])
def test_lag(position, lag, told):
    words = cluster_of("Master at=17102", "Slave", f"Slave at={position}")
    facts = judge_logs(*(node(number, words) for number in (1, 2, 3)))
    assert facts["members"][2]["lag_bytes"] == lag
    assert ("lagging" in codes(facts)) == told


def test_a_slave_far_behind_is_told():
    words = cluster_of("Master at=100000000", "Slave at=100000000", "Slave at=1")
    facts = judge_logs(*(node(number, words) for number in (1, 2, 3)))
    assert (
        "n3 on host3 (10.0.0.3:2113) is Slave, but 99999999 bytes behind the leader"
        in (problem(facts, "lagging")["text"])
    )
    assert (facts["has_quorum"], facts["healthy"]) == (True, False)


def test_version_drift_is_advice():
    facts = judge(node(1, HEALTHY), node(2, HEALTHY), node(3, HEALTHY, info("Slave", "3.5.0.0")))
    assert "3.4.0.0 on n1, n2; 3.5.0.0 on n3" in problem(facts, "versions-differ")["text"]
    assert facts["healthy"]


STATES = st.sampled_from(
    ["Master", "Slave", "Master dead", "Slave dead", "PreReplica", "Unknown", "Clone", "Manager seed"]
)
ANSWERS = st.one_of(
    st.tuples(STATES, STATES, STATES).map(lambda states: cluster_of(*states)),
    st.sampled_from([REFUSED, FROZEN, status(408)]),
)


@example(
    (
        cluster_of("Master", "Master", "Master"),
        cluster_of("Master", "Slave dead", "Master"),
        cluster_of("Master", "Slave", "Slave dead"),
    ),
    ("", "", ""),
)
@example(
    (FROZEN, cluster_of("Slave", "Slave", "Master"), cluster_of("Master", "Master", "Master dead")),
    ("", "", ""),
)
@example(
    (
        cluster_of("Manager seed", "Master", "Slave"),
        cluster_of("Slave", "Master", "Slave"),
        cluster_of("Slave", "Master", "Slave"),
    ),
    ("Master", "Master", ""),
)
@given(st.tuples(ANSWERS, ANSWERS, ANSWERS), st.tuples(*[st.sampled_from(["", "Master", "Slave", "Unknown"])] * 3))
def test_whatever_they_answer_quorum_means_a_majority_under_one_master(answers, infos):
    views = []
    for number, (answer, state) in enumerate(zip(answers, infos), start=1):
        views.append(node(number, answer, info(state) if state else REFUSED))
    facts = judge(*views)
    assert json.dumps(facts)
    if facts["has_quorum"]:
        own = [
            answers[number][f"10.0.0.{number + 1}"] if isinstance(answers[number], dict) else "" for number in range(3)
        ]
        assert own.count("Master") == 1
        assert own.count("Slave") >= 1
        # A server that is not in its own gossip is another one than was asked, so its /info does not count.
        assert [state for state, entry in zip(infos, own) if entry != "Manager seed"].count("Master") <= 1
        assert json.dumps(facts).count('"error": "not_itself"') == own.count("Manager seed")
    else:
        assert facts["problems"][0]["code"] in ("no-quorum", "quorum-unknown")
        assert facts["can_lose"] == 0
    for each in facts["problems"]:
        assert each["text"]
        assert each["hint"]


def test_a_dead_node_that_is_asked_at_the_address_of_its_name_is_listed_once():
    words = {"10.0.0.1": "Leader", "10.0.0.2": "Follower", "10.0.0.3": "Follower dead"}
    views = []
    for number, ip in enumerate(words, start=1):
        target = view.Target(Endpoint(ip, 2113), kind="database", server_name=f"es{number}.test")
        gossip = json.loads(re.sub(r"10\.0\.0\.(\d)", r"es\1.test", picture.modern_body(ip, words).decode()))
        answers = (REFUSED, REFUSED) if "dead" in words[ip] else (ok(gossip), info(words[ip].lower()))
        views.append(view.read(target, *answers))
    assert [str(found.key) for found in view.ClusterView(views, 3).nodes] == [f"es{n}.test:2113" for n in (1, 2, 3)]


def target_at(address: str, internal: str = "", **more: t.Any) -> view.Target:
    return view.Target(Endpoint.parse(address), internal=Endpoint.parse(internal) if internal else None, **more)


def change_entry(answer: view.View, number: int, **changes: t.Any) -> view.View:
    """Return the answer with other values in its entry for one node."""
    listed = [replace(each, **changes) if at == number else each for at, each in enumerate(answer.listed, start=1)]
    return replace(answer, gossip=replace(answer.gossip, members=tuple(listed)))


def advertise(answer: view.View, number: int, host: str) -> view.View:
    """Return the answer in which a node has this host for HTTP, and its former address only for TCP."""
    entry = answer.listed[number - 1]
    internal, external = Endpoint(host, entry.internal_http.port), Endpoint(host, entry.external_http.port)
    changed = change_entry(answer, number, internal_http=internal, external_http=external)
    return replace(changed, gossip=replace(changed.gossip, server=internal)) if entry is answer.own else changed


N1, N2, N3 = (node(number, HEALTHY) for number in (1, 2, 3))
(MODERN,) = two_sites.ask([1], two_sites.VOTERS)
SILENT3 = node(3, REFUSED)
MANAGED = {**HEALTHY, "10.0.0.1/manager": "Manager"}


def test_a_server_is_named_by_what_is_known_of_it() -> None:
    bare = target_at("10.0.0.1:2113")
    assert (bare.title, bare.place, bare.label) == ("10.0.0.1:2113", "10.0.0.1", "10.0.0.1:2113")
    assert replace(bare, host="es1").label == "es1 (10.0.0.1:2113)"
    assert replace(bare, host="es1", name="es1/database").label == "es1/database (10.0.0.1:2113)"
    cluster = view.ClusterView([N3, N1])
    assert [server.place for server in cluster.nodes] == ["host3", "host1", "10.0.0.2"]
    assert cluster.name_at(N1.target.internal) == "n1"


@pytest.mark.parametrize(
    ("answer", "state", "version"),
    [
        (info("Leader", "26.1.0"), "Leader", "26.1.0"),
        (None, "", "24.10.4"),
        (ok({"state": 1, "esVersion": 26}), "", "24.10.4"),
        (ok(b"<html>"), "", "24.10.4"),
        (status(503)._replace(body=info("Leader").body), "", "24.10.4"),
    ],
)
def test_only_a_valid_info_adds_to_the_gossip(answer: t.Any, state: str, version: str) -> None:
    found = view.read(MODERN.target, MODERN.answer, answer)
    assert (found.state, found.es_version) == (state, version)
    assert found.clock_offset_s is not None


def test_a_placeholder_is_no_version() -> None:
    answer = ok(MODERN.answer.body.replace(b"24.10.4", b"unknown_version"))
    assert view.read(MODERN.target, answer, None).es_version == ""


@pytest.mark.parametrize(
    ("third", "state", "answers"),
    [
        (replace(N3, state="Clone"), "Slave", True),
        (replace(N3, state=""), "Slave", True),
        (node(3, FROZEN, "Clone"), "Clone", True),
        (SILENT3, "Shutdown", False),
    ],
)
def test_the_word_of_a_node_counts_before_the_latest_word_of_the_others(
    third: view.View, state: str, answers: bool
) -> None:
    earlier = change_entry(N1, 3, is_alive=False, state="Unknown", time_stamp="2026-01-01T00:00:00Z")
    later = change_entry(N2, 3, is_alive=False, state="Shutdown", time_stamp="2026-01-01T00:00:01Z")
    found = view.ClusterView([earlier, later, third]).nodes[2]
    assert (found.state, found.answers, found.is_alive) == (state, answers, answers)
    assert found.member is (third.own or later.listed[2])


def test_a_silent_node_is_alive_while_one_server_says_so() -> None:
    assert view.ClusterView([change_entry(N1, 3, is_alive=False), N2, SILENT3]).nodes[2].is_alive


@pytest.mark.parametrize(
    ("first", "third", "in_sync", "can_lose"),
    [
        pytest.param(N1, N3, 3, 1, id="all"),
        pytest.param(replace(N1, state=""), N3, 3, 1, id="the leader answers no info"),
        pytest.param(N1, node(3, FROZEN, "Slave"), 2, 0, id="a follower answers only info"),
        pytest.param(N1, node(3, cluster_of("Master", "Slave", "CatchingUp")), 2, 0, id="copies by its own word"),
        pytest.param(change_entry(N1, 3, state="CatchingUp"), N3, 2, 0, id="copies by the word of the leader"),
        pytest.param(node(1, cluster_of("Master", "Slave")), N3, 2, 0, id="unknown to the leader"),
        pytest.param(N1, change_entry(N3, 3, is_read_only_replica=True), 2, 0, id="has no vote"),
        pytest.param(replace(N1, state="Unknown"), N3, 0, 0, id="the leader has just given up"),
    ],
)
def test_a_node_may_stop_only_if_the_third_one_surely_acknowledges_writes(
    first: view.View, third: view.View, in_sync: int, can_lose: int
) -> None:
    cluster = view.ClusterView([first, N2, third], 3)
    assert (len(cluster.in_sync), cluster.has_quorum, cluster.can_lose) == (in_sync, bool(in_sync), can_lose)


def test_three_known_nodes_of_five_have_none_to_spare() -> None:
    assert view.ClusterView([N1, N2, N3], 5).can_lose == 0


def test_agreement_is_about_one_leader_and_not_about_managers() -> None:
    assert view.ClusterView([node(1, MANAGED), N2, N3], 3).agreed
    assert not view.ClusterView([N2, N3], 3).agreed


def test_a_single_node_leads_without_gossip_and_a_frozen_node_is_not_taken_for_one() -> None:
    assert view.ClusterView([node(1, status(404), "Master")], 1).has_quorum
    assert not view.lets_gossip_hang(node(1, FROZEN))


@pytest.mark.parametrize(("position", "lag"), [(0, picture.POSITION), (-1, None)])
def test_an_empty_log_lacks_everything_and_an_unknown_one_has_no_lag(position: int, lag: int | None) -> None:
    cluster = view.ClusterView([N1, change_entry(N2, 2, writer_checkpoint=position)], 3)
    assert cluster.lag_bytes(cluster.nodes[1]) == lag


def test_a_manager_that_does_not_list_itself_is_believed_and_has_no_clock() -> None:
    views = (replace(N1, clock_offset_s=-2.0), replace(N2, clock_offset_s=5.0), manager(1, HEALTHY))
    cluster = view.ClusterView(views, 3)
    assert (cluster.trusted, cluster.clock_skew_s) == (views, 7)


@pytest.mark.parametrize(
    ("time", "is_alive", "is_recent"), [("08:01", False, True), ("08:00", False, False), ("00:00", True, True)]
)
def test_a_node_may_come_back_for_two_minutes(time: str, is_alive: bool, is_recent: bool) -> None:
    answer = change_entry(node(1, cluster_of("Master", "Slave")), 1, time_stamp="2026-01-01T00:10:00Z")
    answer = change_entry(answer, 2, time_stamp=f"2026-01-01T00:{time}Z", is_alive=is_alive)
    assert view.ClusterView([answer]).is_recent(answer.listed[1]) is is_recent


def test_a_cluster_never_formed_only_if_several_nodes_answer_and_each_is_alone() -> None:
    first, second = (node(number, {f"10.0.0.{number}": "Unknown"}) for number in (1, 2))
    assert view.ClusterView([first, second, SILENT3]).never_formed
    assert not view.ClusterView([first, SILENT3]).never_formed
    assert not view.ClusterView([first, second, N3]).never_formed


def test_from_20_on_a_seed_is_no_missing_node_and_one_at_a_known_machine_is_not_listed() -> None:
    (answer,) = two_sites.ask([1], {1: "Leader", 8: "Manager seed", 9: "Manager seed"})
    cluster = view.ClusterView([replace(answer, target=target_at("10.0.0.1:2113", "10.0.0.8:2113"))], 3)
    assert cluster.seeds == [Endpoint("10.0.0.9", 2113)]
    assert cluster.is_spare(cluster.seeds[0])
    assert [view.ClusterView([each]).is_modern for each in (answer, N1, SILENT3)] == [True, False, False]


def test_a_node_behind_address_translation_has_the_asked_and_the_advertised_addresses() -> None:
    found = view.ClusterView([replace(N1, target=target_at("192.0.2.1:80"))]).nodes[0]
    assert set(map(str, found.addresses)) == {"192.0.2.1:80", "10.0.0.1:2112", "10.0.0.1:2113"}


@pytest.mark.parametrize(
    ("answer", "target", "is_believed"),
    [
        (N1, target_at("192.0.2.1:2113"), True),
        (N1, target_at("192.0.2.1:2113", "10.0.0.1:2112"), True),
        (N1, target_at("10.0.0.1:2113", "192.0.2.1:2112"), True),
        (N3, target_at("192.0.2.1:2113"), False),
        (advertise(MODERN, 1, "es1.test"), MODERN.target, True),
        (advertise(MODERN, 1, "192.0.2.1"), MODERN.target, False),
        (advertise(N1, 1, "es1.test"), N1.target, False),
    ],
)
def test_an_answer_counts_only_for_the_server_that_was_asked(
    answer: view.View, target: view.Target, is_believed: bool
) -> None:
    cluster = view.ClusterView([replace(answer, target=target), SILENT3], 3)
    found = cluster.nodes[0]
    assert [bool(cluster.trusted), found.answers, bool(found.own), found.key == answer.own.key] == [is_believed] * 4


NAMED3 = advertise(MODERN, 3, "es3.test")


@pytest.mark.parametrize(
    ("witness", "target", "key"),
    [
        (N1, target_at("10.0.0.3:2113"), "10.0.0.3:2112"),
        (N1, target_at("10.0.0.3:2113", "192.0.2.3:2112"), "192.0.2.3:2112"),
        (N1, target_at("192.0.2.3:2113", server_name="10.0.0.3"), "192.0.2.3:2113"),
        (advertise(N1, 3, "192.0.2.3"), target_at("10.0.0.3:2113"), "10.0.0.3:2113"),
        (NAMED3, target_at("192.0.2.3:2113", "10.0.0.3:2113"), "es3.test:2113"),
        (NAMED3, target_at("10.0.0.3:2213"), "10.0.0.3:2213"),
        (NAMED3, target_at("10.0.0.4:2113", "10.0.0.4:2113", server_name="es3.test"), "10.0.0.4:2113"),
    ],
)
def test_a_silent_node_is_neither_counted_twice_nor_taken_for_another(
    witness: view.View, target: view.Target, key: str
) -> None:
    assert str(view.ClusterView([witness, replace(SILENT3, target=target)]).asked[1].key) == key


@pytest.mark.parametrize(
    ("answer", "target", "voters"),
    [
        (manager(1, MANAGED), target_at("10.0.0.1:30778", kind="database"), 3),
        (SILENT3, target_at("10.0.0.1:30778"), 3),
        (SILENT3, target_at("10.0.0.1:30778", kind="database"), 4),
        (SILENT3, target_at("192.0.2.1:2113", "10.0.0.1:30777"), 4),
    ],
)
def test_a_server_is_counted_as_a_voter_unless_it_is_known_to_be_a_manager(
    answer: view.View, target: view.Target, voters: int
) -> None:
    cluster = view.ClusterView([node(1, MANAGED), replace(answer, target=target)])
    assert len(cluster.nodes) == cluster.count_voters() == voters


def test_a_seed_at_the_planned_address_of_a_running_node_is_not_spare() -> None:
    answer = node(1, {**cluster_of("Master", "Slave", "Slave"), "10.0.0.8": "Manager seed"})
    for planned, is_spare in (("10.0.0.1:2112", True), ("10.0.0.8:999", False)):
        cluster = view.ClusterView([replace(answer, target=target_at("10.0.0.1:2113", planned)), N2, N3], 3)
        assert cluster.is_spare(cluster.seeds[0]) is is_spare


def test_the_nodes_do_not_agree_while_any_of_them_changes_its_state():
    assert not view.ClusterView([node(1, HEALTHY), node(2, HEALTHY, "Unknown"), node(3, HEALTHY)], 3).agreed
