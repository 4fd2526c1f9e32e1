# SPDX-License-Identifier: GPL-3.0-or-later
"""The next step of a growing cluster, from facts as preflight and es_gossip_facts return them."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan import scaling
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import scale_choice

HOSTS = [f"es{number}" for number in range(1, 6)]
INSECURE = {"eventstore_tls": "insecure"}
MODERN = {"eventstore_version": "24.10.4", "eventstore_discovery": "seeds", **INSECURE}


def planned(version: str = "24.10.4", leaving: tuple[str, ...] = (), **variables: object) -> scaling.Plan:
    common = {"eventstore_version": version, "eventstore_discovery": "seeds", **variables}
    machines = {host: {"eventstore_int_ip": f"192.168.1.1{host[-1]}", **common} for host in HOSTS}
    for host in leaving:
        machines[host]["eventstore_leaving"] = True
    return plan(machines, with_leaving=True)


FIVE = planned(**INSECURE)
SWAP = planned(leaving=("es2", "es3"), **INSECURE)
THREE = plan({host: {"eventstore_int_ip": f"192.168.1.1{host[-1]}", **MODERN} for host in HOSTS[:3]})


def seen(*sizes: int) -> dict[str, scaling.SeenNode]:
    return {
        f"{host}/database": {"name": "database", "running": bool(size), "cluster_size": size or None}
        for host, size in zip(HOSTS, sizes)
    }


def gossip(master: str = "es1", away: str = "", *, agreed: bool = True) -> dict[str, object]:
    members = [
        {
            "name": f"{host}/database",
            "host": host,
            "address": f"192.168.1.1{host[-1]}:2113",
            "instance_id": host,
            "in_sync": host != away,
            "asked": True,
            "answers": host in HOSTS[:3],
            "es_version": "",
            "is_alive": True,
            "state": "",
            "internal": "",
        }
        for host in HOSTS
    ]
    leader = {"name": f"{master}/database"} if master else None
    return {"master": leader, "members": members, "agreed": agreed, "has_quorum": bool(master)}


def test_the_step_names_the_machine_its_service_and_what_comes_after():
    step = scaling.plan_next_step(FIVE, gossip(), seen(3, 3, 3, 0, 0))
    assert (step.action, step.host, step.services) == ("restart", "es2", ["es-cluster1-database"])
    assert step.way == [
        "restart es2/database with ClusterSize 5: writes go on",
        "restart es3/database with ClusterSize 5: writes go on",
        "make es2/database or es3/database leader: writes pause for an election",
        "start es4/database, which copies all data: writes go on",
        "restart es1/database with ClusterSize 5: writes go on",
        "start es5/database, which copies all data: writes go on",
    ]


def test_the_nodes_that_do_not_run_are_not_asked():
    step = scaling.plan_next_step(FIVE, gossip("es2"), seen(3, 5, 5, 0, 0))
    assert step.action == "start"
    assert [endpoint["host"] for endpoint in step.before.endpoints] == HOSTS[:3]
    assert [endpoint["host"] for endpoint in step.after.endpoints] == HOSTS[:4]
    assert (step.before.size, step.after.size) == (3, 4)
    assert step.calm_s == 0


def test_machines_that_leave_are_stopped_in_between():
    smaller = planned(leaving=("es4", "es5"), **INSECURE)
    step = scaling.plan_next_step(smaller, gossip(), seen(5, 5, 5, 5, 5))
    assert (step.action, step.host, step.services) == ("stop", "es4", ["es-cluster1-database"])
    assert step.way == [
        "stop es4/database permanently: writes go on",
        "restart es2/database with ClusterSize 3: writes go on",
        "stop es5/database permanently: writes go on, but until the next steps are done, the cluster can lose no node",
        "make es2/database leader: writes pause for an election",
        "restart es1/database with ClusterSize 3: writes go on",
        "restart es3/database with ClusterSize 3: writes go on",
    ]
    assert [endpoint["host"] for endpoint in step.before.endpoints] == HOSTS
    assert [endpoint["host"] for endpoint in step.after.endpoints] == ["es1", "es2", "es3", "es5"]
    assert (step.after.size, step.left) == (4, [])


def test_a_machine_that_has_left_is_not_missed():
    smaller = planned(leaving=("es4", "es5"), **INSECURE)
    machines = seen(5, 3, 5, 0, 5)
    machines["es4/database"]["cluster_size"] = 5
    assert scaling.check_scaling(smaller, gossip(away="es4"), machines) == []
    step = scaling.plan_next_step(smaller, gossip(), machines)
    assert (step.action, step.host, step.left) == ("stop", "es5", ["es4"])


def test_replicas_come_and_go_first():
    roles = {"es4": {"eventstore_role": "read_only"}, "es5": {"eventstore_role": "read_only"}}
    machines = {
        host: {"eventstore_int_ip": f"192.168.1.1{host[-1]}", **MODERN, **roles.get(host, {})} for host in HOSTS
    }
    machines["es5"]["eventstore_leaving"] = True
    made = plan(machines, with_leaving=True)
    assert scaling.plan_next_step(made, gossip(), seen(3, 3, 3, 0, 3)).way == [
        "start es4/database, which copies all data: writes go on",
        "stop es5/database permanently: writes go on",
    ]
    step = scaling.plan_next_step(made, gossip(), seen(3, 3, 3, 3, 3))
    assert (step.action, step.host, step.after.size) == ("stop", "es5", 3)


def test_a_whole_cluster_has_no_step():
    for made in (FIVE, MANAGED):
        step = scaling.plan_next_step(made, gossip(), seen(5, 5, 5, 5, 5))
        assert (step.action, step.way, step.before.size) == ("", [], 5)


@pytest.mark.parametrize(
    ("code", "facts", "sizes"),
    [
        ("not-healthy", gossip(away="es2"), (3, 3, 3, 0, 0)),
        ("not-healthy", gossip(""), (3, 3, 3, 0, 0)),
        ("not-healthy", gossip(agreed=False), (3, 3, 3, 0, 0)),
        ("cluster-size-unknown", gossip(), (3, 3, 3)),
        ("nothing-runs", gossip(""), (0, 0, 0, 0, 0)),
        ("single-node", gossip(), (1, 0, 0, 0, 0)),
    ],
)
def test_no_step_is_taken(code, facts, sizes):
    assert [problem.code for problem in scaling.check_scaling(FIVE, facts, seen(*sizes))] == [code]


def test_a_planned_voter_that_runs_as_a_replica_is_left_to_promote_and_not_called_out_of_sync():
    facts = gossip(away="es2")
    facts["members"][1] |= {"is_replica": True, "answers": True}
    (problem,) = scaling.check_scaling(FIVE, facts, seen(3, 3, 3, 0, 0))
    assert (problem.code, problem.remedies[0].commands[0].name) == ("role-differs", "promote")


def test_without_a_step_there_are_its_reasons():
    with pytest.raises(TaskFailure, match="cluster-size-unknown"):
        scale_choice.choose(gossip(""), FIVE, {}, {}, scale_choice.Typed())


@pytest.mark.parametrize(("leader", "codes"), [("es1", ["leader-corrupt"]), ("es2", [])])
def test_no_step_is_taken_if_new_nodes_would_copy_a_corrupt_leader(leader, codes, monkeypatch):
    monkeypatch.setattr(scale_choice.all_machines, "check_all_machines", lambda *_given, **_more: [])
    nodes = [{**node, "has_data": node["running"]} for node in seen(3, 3, 3, 0, 0).values()]
    nodes[-1]["has_data"] = True
    nodes[0]["verification"] = {"faults": {"chunk-000001.000000": "does not match its checksum"}}
    looks, found = {host: {"nodes": [node], "problems": []} for host, node in zip(HOSTS, nodes)}, []
    try:
        scale_choice.choose(gossip(leader), FIVE, looks, {}, scale_choice.Typed())
    except TaskFailure as failure:
        found = failure.result["codes"]
    assert found == codes


@pytest.mark.parametrize(
    ("is_alive", "has_data", "codes"), [(True, False, ["surplus-node"]), (False, False, []), (True, True, [])]
)
def test_site_starts_no_new_voter_beside_one_that_the_inventory_lacks(is_alive, has_data, codes):
    facts, nodes = gossip(away="es3"), seen(3, 3, 0)
    facts["members"][3:] = [{**DEAD, "is_alive": is_alive, "in_sync": False, "state": "Slave"}]
    nodes["es3/database"]["has_data"] = has_data
    assert [problem.code for problem in scaling.check_new_voters(THREE, facts, nodes)] == codes


@pytest.mark.parametrize("advertised", ["es5.example.org", "203.0.113.5"])
def test_a_host_that_leaves_is_known_by_what_it_advertises(advertised):
    machines = {host: {"eventstore_int_ip": f"192.168.1.1{host[-1]}", **MODERN} for host in (*HOSTS[:3], "es5")}
    machines["es5"] |= {"eventstore_leaving": True, "eventstore_advertise_host": advertised}
    facts, nodes = gossip(away="es3"), seen(3, 3, 0)
    facts["members"][3:] = [{**DEAD, "internal": f"{advertised}:2113", "is_alive": True, "state": "Follower"}]
    nodes["es3/database"]["has_data"] = False
    assert list(scaling.check_new_voters(plan(machines), facts, nodes)) == []


def test_a_node_that_does_not_run_yet_may_be_away():
    assert scaling.check_scaling(FIVE, gossip(away="es5"), seen(3, 3, 3, 0, 0)) == []


def test_a_member_that_is_down_is_not_taken_for_a_new_node():
    machines = seen(3, 3, 3, 0, 0)
    machines["es2/database"]["running"] = False
    (problem,) = scaling.check_scaling(FIVE, gossip(away="es2"), machines)
    assert problem.code == "not-healthy"
    assert "es2/database not in sync" in problem.text
    machines["es2/database"]["cluster_size"] = (
        5  # a restart with the new size was interrupted: its start is the next step
    )
    assert scaling.check_scaling(FIVE, gossip(away="es2"), machines) == []
    assert scaling.plan_next_step(FIVE, gossip(away="es2"), machines).services == ["es-cluster1-database"]


def with_managers(*hosts: str, **variables: object) -> scaling.Plan:
    common = {"eventstore_version": "4.1.4", "eventstore_cluster_dns": "cluster1.local"}
    machines = {host: {"eventstore_int_ip": f"192.168.1.1{host[-1]}", **common, **variables} for host in hosts}
    return plan(machines, with_leaving=True)


MANAGED = with_managers(*HOSTS)


def test_up_to_5_a_new_node_is_a_clone_before_the_master_changes():
    made = with_managers(*HOSTS)
    step = scaling.plan_next_step(made, gossip(), seen(3, 5, 5, 0, 0))
    assert (step.action, step.host, step.services) == ("start", "es4", ["es-cluster1"])
    assert step.calm_s == 30
    assert step.way[1:] == [
        "restart es1/database with ClusterSize 5: writes pause for an election",
        "start es5/database, which copies all data: writes go on",
    ]
    sizes = {endpoint["name"]: endpoint["cluster_size"] for endpoint in step.after.endpoints}
    assert sizes == {
        **{"es1/database": 3, "es2/database": 5, "es3/database": 5, "es4/database": 5},
        **{f"es{number}/manager": 0 for number in range(1, 5)},
    }
    assert step.after.size == 3  # the leader's, so that the fourth may be a clone
    assert step.after.reduce(made)["cluster"] == {
        **made["cluster"],
        "endpoints": step.after.endpoints,
        "cluster_size": 3,
    }


@pytest.mark.parametrize(("state", "codes"), [("Clone", []), ("CatchingUp", ["not-healthy"])])
def test_a_clone_counts_where_the_master_has_no_place_for_it(state, codes):
    facts = gossip(away="es4")
    facts["members"][3]["state"] = state
    facts["members"][4]["in_sync"] = False
    found = scaling.check_scaling(MANAGED, facts, seen(3, 5, 5, 5, 0))
    assert [problem.code for problem in found] == codes
    facts["members"][1]["in_sync"] = False  # now the leader has a place, and the clone is on its way to it
    found = scaling.check_scaling(MANAGED, facts, seen(3, 5, 5, 5, 0))
    assert [problem.code for problem in found] == ["not-healthy"]


def test_a_step_that_stops_writes_needs_the_name_of_the_cluster():
    made = with_managers(*HOSTS)
    for host in ("es4", "es5"):
        made["hosts"][host]["leaving"] = True
    made["cluster_size"] = 3
    (problem,) = scaling.check_scaling(made, gossip(), seen(5, 5, 5, 5, 5))
    assert problem.code == "writes-stop"
    assert "restart es3/database with ClusterSize 3: writes stop until the node is back" in problem.text
    assert scaling.check_scaling(made, gossip(), seen(5, 5, 5, 5, 5), confirmed="cluster1") == []
    assert not scaling.plan_next_step(made, gossip(), seen(5, 5, 5, 5, 5)).is_unchecked
    assert scaling.plan_next_step(made, gossip(), seen(5, 3, 5, 0, 0)).is_unchecked


def test_the_last_node_with_the_larger_size_needs_the_name_up_to_5():
    """After a kill, this step can be the only one that is left."""
    left = seen(5, 3, 3, 0, 0)
    for made, code in ((with_managers(*HOSTS), ["writes-stop"]), (planned(**INSECURE), [])):
        for host in ("es4", "es5"):
            made["hosts"][host]["leaving"] = True
        made["cluster_size"] = 3
        assert [problem.code for problem in scaling.check_scaling(made, gossip(), left)] == code
        assert scaling.plan_next_step(made, gossip(), left).is_unchecked == bool(code)


def test_nodes_of_one_machine_cannot_change_one_after_the_other():
    made = with_managers(*HOSTS[:3], eventstore_nodes=[{"name": "a"}, {"name": "b", "options": {"IntTcpPort": 1}}])
    names = [f"{host}/{name}" for host in HOSTS[:3] for name in "ab"]
    machines = {name: {"name": name[-1], "running": True, "cluster_size": 5} for name in names}
    assert [problem.code for problem in scaling.check_scaling(made, gossip(), machines)] == ["nodes-together"]


DEAD = {"name": "192.168.1.19:2113", "host": "", "internal": "192.168.1.19:2113", "asked": False, "is_alive": False}


@pytest.mark.parametrize(
    ("is_alive", "lost", "codes"),
    [
        (False, "", ["may-return"]),
        (False, "192.168.1.19", []),
        (False, "192.168.1.18,192.168.1.19", []),
        (False, "192.168.1.1", ["may-return"]),
        (True, "192.168.1.19", ["lost-node-runs"]),
        (True, "", ["surplus-node"]),  # it was left out of the inventory, or has died a moment ago
    ],
)
def test_a_node_takes_the_place_of_one_that_never_returns(is_alive, lost, codes):
    facts = gossip(away="es3")
    facts["members"][3:] = [{**DEAD, "is_alive": is_alive, "in_sync": False, "state": "Unknown"}]
    found = scaling.check_scaling(THREE, facts, seen(3, 3, 0), lost=lost)
    assert [problem.code for problem in found] == codes


@pytest.mark.parametrize(
    ("has_data", "runs", "is_alive", "refused"),
    [
        (False, False, False, True),
        (True, False, False, False),
        (False, True, False, False),
        (False, False, True, False),
    ],
)
def test_a_new_node_does_not_take_the_place_of_one_that_may_return(has_data, runs, is_alive, refused):
    """Of three machines, one was replaced in the inventory, and site is to start the new one."""
    facts = gossip()
    facts["members"] = [*facts["members"][:2], {**facts["members"][2], "asked": False, "is_alive": is_alive}]
    facts["members"][2]["internal"] = "192.168.1.9:2113"
    nodes = {f"{host}/database": {"running": True, "cluster_size": 3} for host in HOSTS[:2]}
    nodes["es3/database"] = {"running": runs, "cluster_size": None, "has_data": has_data}
    found = scaling.check_successors(THREE, facts, nodes)
    assert [problem.code for problem in found] == (["may-return"] if refused else [])


@pytest.mark.parametrize(("instance", "codes"), [("known", []), (None, ["may-return"])])
def test_a_successor_at_the_same_address_is_not_asked_about_nodes_that_scale_has_removed(instance, codes):
    facts = gossip(away="es3")
    facts["members"][2]["instance_id"] = instance
    facts["members"][3:] = [{**DEAD, "in_sync": False, "state": "Unknown"}]
    found = scaling.check_scaling(THREE, facts, seen(3, 3, 0), lost="es3")
    assert [problem.code for problem in found] == codes


def look_with_seed(seed: str, *, runs: bool = True, **record: object) -> t.Any:
    node = {
        "is_ours": True,
        "service": "es",
        "running": runs,
        "options": {"GossipSeed": ["192.168.1.12:2113", f"{seed}:2113"]},
    }
    return {"es1": {"deployed": {"nodes": [node], "managers": [], **record}}}


@pytest.mark.parametrize(
    ("looks", "lost", "codes"),
    [
        pytest.param(look_with_seed("192.168.1.19"), "es3", ["may-return"], id="its name has a new address"),
        pytest.param(look_with_seed("192.168.1.19"), "192.168.1.91", ["may-return"], id="mistyped"),
        pytest.param(look_with_seed("192.168.1.19"), "192.168.1.19", [], id="declared"),
        pytest.param(look_with_seed("192.168.1.13"), "es3", [], id="the same address"),
        pytest.param(look_with_seed("192.168.1.19", shut_out=["192.168.1.19"]), "es3", [], id="replaced earlier"),
        pytest.param(look_with_seed("192.168.1.19", runs=False), "es3", [], id="the seed of a stopped node"),
        pytest.param(look_with_seed("es3.example.org"), "es3", [], id="a name may be that of a planned host"),
    ],
)
def test_a_lost_node_that_gossip_has_forgotten_is_known_from_the_seeds(
    looks: t.Any, lost: str, codes: list[str]
) -> None:
    facts = gossip(away="es3")
    facts["members"][2:] = [{**facts["members"][2], "instance_id": None}]
    assert list_codes(scaling.check_scaling(THREE, facts, seen(3, 3, 0), lost=lost, looks=looks)) == codes


def test_the_translated_address_of_a_planned_host_is_no_former_seed() -> None:
    machines = {
        host: {
            "eventstore_version": "21.10.11",
            "eventstore_int_ip": f"192.168.1.1{host[-1]}",
            "eventstore_advertise_host": f"10.9.0.{host[-1]}",
            "eventstore_database_options": {"AdvertiseHostToClientAs": f"{host}.example.com"},
        }
        for host in HOSTS[:3]
    }
    assert scaling.list_absent_voters(plan(machines), gossip(), look_with_seed("10.9.0.3")) == []


@pytest.mark.parametrize("facts", [{"is_ours": False}, {"options": None}], ids=["another cluster", "unreadable"])
def test_only_the_known_seeds_of_this_cluster_count(facts: dict[str, object]) -> None:
    looks = look_with_seed("192.168.1.19")
    looks["es1"]["deployed"]["nodes"][0].update(facts)
    assert scaling.list_absent_voters(THREE, gossip(), looks) == []


def test_the_translated_address_of_a_host_that_leaves_is_no_former_seed() -> None:
    leaving = {**THREE["hosts"]["es3"], "nodes": [], "leaving": True, "advertise_host": "10.9.0.4"}
    made = {**THREE, "hosts": {**THREE["hosts"], "es4": leaving}}
    assert scaling.list_absent_voters(made, gossip(), look_with_seed("10.9.0.4")) == []


def test_a_cluster_without_any_data_has_lost_no_majority() -> None:
    assert not scaling.is_majority_lost(THREE, gossip(master=""), seen(0, 0, 0))


def test_after_the_loss_of_a_majority_the_seeds_of_a_stopped_survivor_count() -> None:
    looks = look_with_seed("192.168.1.19", runs=False)
    assert scaling.list_absent_voters(THREE, gossip(), looks, with_stopped=True) == ["192.168.1.19"]


@pytest.mark.parametrize(
    ("has_data", "has_quorum", "codes"),
    [
        ((True, True, False), True, ["may-return"]),
        ((True, True, False), False, ["may-return"]),
        ((True, None, False), True, ["may-return"]),
        ((True, False, False), False, []),
    ],
)
def test_site_does_not_advise_replace_after_the_loss_of_a_majority(
    has_data: tuple[bool | None, ...], has_quorum: bool, codes: list[str]
) -> None:
    nodes = {
        f"{host}/database": {"running": has is not False, "cluster_size": 3, "has_data": has}
        for host, has in zip(HOSTS, has_data)
    }
    facts = {**gossip(), "has_quorum": has_quorum}
    assert list_codes(scaling.check_successors(THREE, facts, nodes, look_with_seed("192.168.1.19"))) == codes


def without(*lost):
    facts = gossip()
    for member in facts["members"]:
        member["is_alive"] = member["in_sync"] = member["host"] not in lost
    return facts


def test_a_cluster_shrinks_by_machines_that_are_lost():
    made = {**planned(leaving=("es4", "es5"), **INSECURE), "lost": ["es4", "es5"]}
    (problem,) = scaling.check_scaling(made, without("es4", "es5"), seen(5, 5, 5), lost="es4,es5")
    assert problem.hint.endswith("eventstore.cluster.scale -e stop_cluster=cluster1 -e lost=es4,es5`")
    confirmed = {"lost": "es4,es5", "confirmed": "cluster1"}
    assert not scaling.check_scaling(made, without("es4", "es5"), seen(5, 5, 5), **confirmed)
    (alive,) = scaling.check_scaling(made, without("es4"), seen(5, 5, 5), **confirmed)
    assert alive.code == "lost-node-runs"


def test_a_new_size_does_not_count_a_lost_machine():
    made = {**FIVE, "lost": ["es5"]}
    (problem,) = scaling.check_scaling(made, without("es5"), seen(3, 3, 3, 0), lost="es5")
    assert "counts the nodes of es5, which are lost" in problem.text
    assert not scaling.check_scaling(made, without("es5"), seen(5, 5, 5, 0), lost="es4,es5")


@pytest.mark.parametrize(
    ("versions", "sizes", "outdated"),
    [
        (("24.10.4", "23.10.6"), (5, 5, 0), ["es2"]),
        (("23.10.6", "23.10.6"), (5, 5, 0), []),  # no upgrade has begun
        (("24.10.4", "25.0.1"), (5, 5, 0), []),  # the inventory is older
        (("24.10.4", "23.10.6", "25.0.1"), (5, 5, 5), []),
        (("24.10.4", "25.0.1", "23.10.6"), (5, 5, 5), []),
        (("24.10.4", "23.10.6"), (5, 3, 0), []),
        (("24.10.4", "23.10.6"), (3, 3, 0), []),  # restarts would upgrade es2
    ],
)
def test_a_new_node_joins_a_half_done_upgrade(versions, sizes, outdated):
    facts = gossip()
    for member, version in zip(facts["members"], versions):
        member["es_version"] = version
    assert scaling.list_outdated_machines(FIVE, facts, seen(*sizes)) == outdated


def test_a_removed_replica_that_was_last_seen_stopping_is_no_voter():
    facts = gossip(away="es3")
    facts["members"][3:] = [{**DEAD, "in_sync": False, "answers": False, "state": "ShuttingDown", "is_replica": True}]
    assert not list(scaling.check_scaling(THREE, facts, seen(3, 3, 0)))


def list_codes(problems: t.Iterable[t.Any]) -> list[str]:
    return [problem.code for problem in problems]


def with_nodes(made: t.Any, host: str, *changes: dict[str, str]) -> t.Any:
    """Return the plan in which a host has these variants of its node."""
    machine = made["hosts"][host]
    nodes = [{**machine["nodes"][0], **change} for change in changes]
    return {**made, "hosts": {**made["hosts"], host: {**machine, "nodes": nodes}}}


def with_dead_node(**changes: object) -> t.Any:
    facts = gossip()
    facts["members"].append({**DEAD, "in_sync": False, "answers": False, "state": "Unknown", **changes})
    return facts


WITH_REPLICA = with_nodes(FIVE, "es5", {"role": "read_only"})


@pytest.mark.parametrize(
    ("sizes", "words"),
    [((0, 0, 0, 0, 0), "no node runs"), ((0, 0, 0, 0, 5), "no voting node runs"), ((5,) * 5, "do not agree")],
)
def test_a_cluster_without_a_leader_is_told_what_it_lacks(sizes: tuple[int, ...], words: str) -> None:
    (problem,) = scaling.check_scaling(WITH_REPLICA, gossip(""), seen(*sizes))
    assert words in problem.text


@pytest.mark.parametrize(("made", "size"), [(WITH_REPLICA, 5), (FIVE, 0)])
def test_neither_a_planned_replica_nor_a_former_one_has_the_wrong_role(made: t.Any, size: int) -> None:
    facts = gossip(away="es5")
    facts["members"][4] |= {"is_replica": True, "answers": bool(size)}
    assert scaling.check_scaling(made, facts, seen(5, 5, 5, 5, size)) == []


def test_a_replica_with_the_former_size_is_restarted_and_not_removed() -> None:
    assert scaling.plan_next_step(WITH_REPLICA, gossip(), seen(5, 5, 5, 5, 3)).action == "restart"


def test_a_running_node_of_unknown_size_is_not_taken_for_a_stopped_one() -> None:
    nodes = seen(3, 3, 3)
    nodes["es3/database"]["cluster_size"] = None
    assert scaling.plan_next_step(THREE, gossip(), nodes).way == []


def test_a_second_node_of_a_host_is_started_by_itself() -> None:
    made = with_nodes(FIVE, "es1", {}, {"name": "b", "service": "es-b"})
    made["endpoints"] = [*made["endpoints"], {**made["endpoints"][0], "name": "es1/b"}]
    new = {"es1/b": {"name": "b", "running": False, "cluster_size": None}}
    assert scaling.check_scaling(made, gossip(), {**seen(3, 3, 3, 0, 0), **new}) == []
    step = scaling.plan_next_step(made, gossip(), {**seen(5, 5, 5, 5, 0), **new})
    assert step.services == ["es-b"]
    assert "es1/b" not in [endpoint["name"] for endpoint in step.before.endpoints]
    facts = gossip()
    facts["members"][4]["name"] = "es1/b"
    new["es1/b"] |= {"running": True, "cluster_size": 5}
    assert scaling.check_scaling(made, facts, {**seen(5, 5, 5, 5, 0), **new}) == []


def test_a_clone_does_not_count_while_the_leader_has_a_place_for_it() -> None:
    facts = without("es4", "es5") | {"master": {"name": "es2/database"}}
    facts["members"][3]["state"] = "Clone"
    assert list_codes(scaling.check_scaling(MANAGED, facts, seen(3, 5, 5, 5, 0))) == ["not-healthy"]


@pytest.mark.parametrize(("made", "hands_over"), [(MANAGED, False), (FIVE, True)])
def test_a_growing_cluster_keeps_the_checks_of_a_stop_and_removes_no_host(made: t.Any, hands_over: bool) -> None:
    step = scaling.plan_next_step(made, gossip(), seen(3, 3, 3, 0, 0))
    assert (step.is_unchecked, step.left, step.calm_s, step.hands_over) == (False, [], 0, hands_over)


def test_the_name_of_another_cluster_confirms_nothing() -> None:
    (problem,) = scaling.check_scaling(THREE, gossip(), seen(5, 5, 5), confirmed="other")
    assert problem.remedies[0].commands[0].variables == {"stop_cluster": "cluster1"}


@pytest.mark.parametrize(
    ("made", "sizes", "dead", "lost", "codes"),
    [
        pytest.param(THREE, (3, 3, 3), {}, "", [], id="nothing to do"),
        pytest.param(FIVE, (3, 3, 3, 0, 0), {}, "", ["may-return"], id="a later step adds a voter"),
        pytest.param(FIVE, (5, 5, 5, 0, 0), {}, "", ["may-return"], id="there is no place for the last one"),
        pytest.param(FIVE, (3, 5, 5, 5, 5), {}, "", [], id="a restart adds no voter"),
        pytest.param(SWAP, (3, 3, 3, 0, 0), {}, "", ["may-return"], id="a voter would be removed first"),
        pytest.param(SWAP, (3, 3, 3, 0, 0), {}, "192.168.1.19", [], id="it was declared lost"),
        pytest.param(THREE, (3, 3, 0), {"state": "ReadOnlyReplica"}, "", [], id="a replica"),
        pytest.param(THREE, (3, 3, 0), {"state": "Manager", "is_replica": True}, "", ["may-return"], id="never seen"),
        pytest.param(THREE, (3, 3, 0), {}, "es2", ["may-return"], id="another host was replaced"),
    ],
)
def test_a_dead_node_prevents_only_a_start_that_makes_two_leaders_possible(
    made: t.Any, sizes: tuple[int, ...], dead: t.Any, lost: str, codes: list[str]
) -> None:
    assert list_codes(scaling.check_scaling(made, with_dead_node(**dead), seen(*sizes), lost=lost)) == codes


@pytest.mark.parametrize(("facts", "size"), [(with_dead_node(), 5), (gossip(), 3)])
def test_a_new_node_that_replaces_no_dead_one_is_no_successor(facts: t.Any, size: int) -> None:
    nodes = seen(size, size, size, 0)  # --limit has left out es5
    nodes["es4/database"]["has_data"] = False
    assert list_codes(scaling.check_successors(FIVE, facts, nodes)) == []


def test_a_cluster_runs_although_its_first_host_is_new():
    problems = scaling.check_scaling(FIVE, gossip("es2"), seen(0, 3, 3, 3, 0))
    assert "nothing-runs" not in [problem.code for problem in problems]


def plan_six(*leaving: int, **more: object) -> scaling.Plan:
    hosts = {
        f"es{n}": {**MODERN, "eventstore_int_ip": f"192.168.1.1{n}", "eventstore_leaving": n in leaving, **more}
        for n in range(1, 7)
    }
    return plan(hosts, with_leaving=True)


def see_six(*sizes: int) -> t.Any:
    return {
        f"es{n}/database": {"running": size > 0, "cluster_size": abs(size) or None} for n, size in enumerate(sizes, 1)
    }


@pytest.mark.parametrize("more", [{}, {"eventstore_discovery": "dns", "eventstore_cluster_dns": "es.example.org"}])
def test_not_all_voters_leave_in_one_run_and_the_advised_runs_move_them(more: dict[str, str]) -> None:
    (problem,) = scaling.check_scaling(plan_six(1, 2, 3, **more), gossip("es2"), see_six(3, 3, 3, 0, 0, 0))
    assert problem.code == "no-seed-stays"
    assert "to false for es2 and to true for es6, and then" in problem.remedies[0].purpose
    assert ("DNS records" in problem.hint) == bool(more)
    for leaving, sizes, joining in (((1, 3, 6), (3, 3, 3, 0, 0, 0), "45"), ((1, 2, 3), (0, 3, 0, 3, 3, 0), "6")):
        made = plan_six(*leaving, **more)
        assert scaling.check_scaling(made, gossip("es2"), see_six(*sizes)) == []
        assert scaling.plan_next_step(made, gossip("es2"), see_six(*sizes)).joining == [f"es{n}" for n in joining]


def test_a_new_node_that_has_found_no_cluster_is_removed_first() -> None:
    facts: t.Any = gossip("es2", away="es4")
    facts["members"][3] |= {"state": "Unknown", "writer_checkpoint": 0}
    (problem,) = scaling.check_scaling(plan_six(1, 2, 3), facts, see_six(0, 3, 3, 3, 0, 0))
    assert "eventstore.cluster.remove --limit es4`" in str(problem.remedies[0])
    facts["members"][3]["writer_checkpoint"] = 4096  # it has been a member
    assert list_codes(scaling.check_scaling(plan_six(1, 2, 3), facts, see_six(0, 3, 3, 3, 0, 0))) == ["not-healthy"]


@pytest.mark.parametrize(("leaving", "kept", "codes"), [((2, 3, 6), 1, []), ((2, 3, 4), 6, ["not-healthy"])])
def test_the_only_voter_that_stays_must_run_before_a_new_one_starts(leaving, kept: int, codes: list[str]) -> None:
    nodes = see_six(0, 3, 3, 0, 0, 0)
    nodes[f"es{kept}/database"] |= {"cluster_size": 3, "has_data": True}
    assert list_codes(scaling.check_scaling(plan_six(*leaving), gossip("es2"), nodes)) == codes


@pytest.mark.parametrize(
    ("leaving", "sizes", "asked"),
    [
        pytest.param((1, 2, 3), (3, 3, 3, 0, 0, 0), "123", id="before the move"),
        pytest.param((1, 2, 3), (-3, 3, 3, 0, 0, 0), "123", id="an old node is down"),
        pytest.param((1, 2, 3), (-3, 3, 3, 3, 0, 0), "234", id="one was replaced"),
        pytest.param((1, 2, 6), (3, 3, -3, 0, 0, 0), "123", id="the one that stays is down"),
        pytest.param((1, 2, 3), (-3, 3, -3, 3, 3, 0), "245", id="the last one may be the leader"),
        pytest.param((1, 2, 3), (-3, -3, -3, -3, -3, 3), "", id="all have left"),
    ],
)
def test_status_can_ask_the_voters_that_leave(leaving, sizes, asked) -> None:
    nodes = see_six(*sizes)
    gone = {f"es{n}/database": nodes.pop(f"es{n}/database") for n in leaving}
    followed = scaling.follow_leaving_voters(plan_six(*leaving), nodes, gone)
    assert "".join(each["host"][2] for each in (followed["cluster"]["endpoints"] if followed else ())) == asked
