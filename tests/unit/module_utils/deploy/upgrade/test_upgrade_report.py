# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator and a playbook get: all that has to be known before a hop, and nothing that is guessed."""

from __future__ import annotations

import re

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import matrix, routes, support
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.briefing import Briefing
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles.assessment import Assessment
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.report import (
    Way,
    plan_upgrade_route,
    plan_with_support,
)
from tests.support.lab_site import ROOT

HOSTS = ("node1", "node2", "node3")


def planned(**variables):
    made = plan(
        {
            host: {"eventstore_version": "3.4.0", "eventstore_int_ip": f"192.168.1.1{n}", **variables}
            for n, host in enumerate(HOSTS, 1)
        }
    )
    assert made["problems"] == []
    return made


def gossip(*versions, **changes):
    members = [
        {
            "name": f"{host}/database",
            "host": host,
            "address": f"192.168.1.1{number}:2113",
            "state": "Slave" if number > 1 else "Master",
            "is_alive": True,
            "es_version": version,
        }
        for number, (host, version) in enumerate(zip(HOSTS, versions), start=1)
    ]
    facts = {"members": members, "problems": [], "healthy": True, "quorum_size": 2, "cluster_size": 3}
    facts["has_quorum"] = changes.get("healthy", True)
    return {**facts, **changes}


def text(facts, target, made=None):
    result = plan_with_support(facts, made or planned(), target)
    assert result.problems == ()
    return " ".join(" ".join(result.lines).split())


@pytest.fixture(autouse=True)
def fixed_day(monkeypatch):
    monkeypatch.setattr(support, "get_today", lambda: support.READ)


def test_the_target_is_read_as_people_write_it():
    assert text(gossip(*["3.9.3.0"] * 3), "v3.9.4-1").startswith("cluster1 from 3.9.3 to 3.9.4 in 1 upgrade")


def test_a_known_defect_of_the_next_version_is_told_once():
    said = text(gossip(*["24.10.14"] * 3), "25.1.1", planned(eventstore_version="24.10.14", eventstore_tls="insecure"))
    assert said.count('25.1.1: a follower can fail to join with "Data sizes violation", which stops a rolling') == 1
    assert said.count("Upgrade to 26.0.4") == 1


def test_a_hop_as_data():
    (hop,) = plan_with_support(gossip(*["3.9.3.0"] * 3), planned(), "3.9.4").hops
    assert hop == {
        "from": "3.9.3",
        "to": "3.9.4",
        "tls": "",
        "mode": "rolling",
        "nodes": ["node1/database", "node2/database", "node3/database"],
        "before": ["Back up the index of every node"],
        "how": {
            "Back up the index of every node": "One backup includes an index, and can restore every node: "
            "`ansible-playbook eventstore.cluster.backup -e eventstore_version=3.9.3`"
        },
        "clients": [],
        "one_way": [
            {
                "since": "3.9.4",
                "text": "older versions cannot read the index of this version",
                "going_back": "stop the node, restore the backup of its index, or delete the index and wait until it"
                " is rebuilt",
            }
        ],
        "notes": [],
        "inferred": "",
        "measured": "",
        "sources": ["release notes of 3.9.4 (2017-05-03)"],
    }


def test_every_hop_is_told_with_what_cannot_be_undone_before_it_is_done():
    said = text(gossip(*["3.4.0.0"] * 3), "20.10.6")
    assert said.startswith("cluster1 from 3.4.0 to 20.10.6 in 5 upgrades, 1 of them with all nodes down 3.4.0")
    places = [
        said.index(part)
        for part in (
            "3.4.0 runs on node1/database (Master), node2/database (Slave)",
            "RECOMMENDED: playbook migrate moves this cluster to 20.10.6",
            "Upgrade 1 of 5: 3.4.0 -> 3.9.4, rolling ONE WAY from 3.9.4 on: older versions cannot read the index",
            "note Each node rebuilds its index",
            "Upgrade 2 of 5: 3.9.4 -> 4.0.3, rolling ONE WAY from 4.0.0 on",
            "whenAny",
            "Upgrade 3 of 5: 4.0.3 -> 4.1.4, rolling, followers first, leader last before Back up the index",
            "note Projections can fault unless they are stopped",
            "Upgrade 4 of 5: 4.1.4 -> 5.0.11",
            "rollback a full rebuild of the index",
            "Update TCP clients to the library 5.0.12",
            "Upgrade 5 of 5: 5.0.11 -> 20.10.6, STOP ALL nodes, upgrade, start all",
            "insecure ends users and ACLs",
            "CompatibilityMode=auto",
            "note There are no managers",
            "Or in 4 upgrades, 2 of them with all nodes down: 3.4.0 -> 4.0.3 (stop all) -> 4.1.4",
            "20.10.6: the upgrade renames these options for you: ExtHttpPort -> HttpPort (node1/database, node2",
            "Nothing was changed",
        )
    ]
    assert places == sorted(places)


@pytest.mark.parametrize(("platform", "told"), [("linux", False), ("windows", True)])
def test_net_framework_only_where_there_is_windows(platform, told):
    made = planned()
    made["hosts"]["node2"]["platform"] = platform
    assert (".NET Framework 4.7.1" in text(gossip(*["4.1.4"] * 3), "5.0.11", made)) == told


@pytest.mark.parametrize(("mode", "told"), [("managers", True), ("nodes", False)])
def test_managers_are_missed_only_where_there_are_some(mode, told):
    made = planned(eventstore_cluster_mode=mode)
    assert ("There are no managers" in text(gossip(*["5.0.11"] * 3), "20.10.6", made)) == told


def test_the_index_is_where_it_is_planned_to_be():
    made = planned(eventstore_database_options={"Index": "/fast/index"}, eventstore_data_dir="/srv/es")
    assert "node1: /fast/index node2: /fast/index" in text(gossip(*["3.9.3"] * 3), "3.9.4", made)
    made = planned(eventstore_data_dir="/srv/es")
    assert "node1: /srv/es/index node2: /srv/es/index" in text(gossip(*["3.9.3"] * 3), "3.9.4", made)


def test_an_interrupted_roll_names_the_nodes_that_are_left():
    said = text(gossip("3.9.3", "3.9.4", "3.9.4"), "3.9.4")
    assert "An upgrade was interrupted; the first one below finishes it" in said
    assert "nodes node1/database; the others already run 3.9.4" in said
    assert "node1: /var/lib/eventstore/index how" in said


def test_the_way_to_26_names_grpc_and_no_node_that_does_not_start():
    said = text(gossip(*["5.0.11"] * 3), "26.0.4")
    assert "move every TCP client to gRPC" in said
    assert "does not start" not in said


@pytest.mark.parametrize(("start", "target"), [("5.0.8", "5.0.11"), ("20.10.6", "26.0.4")])
def test_no_migration_is_recommended_where_it_saves_nothing(start, target):
    assert "migrate" not in text(gossip(*[start] * 3), target)


def test_nothing_to_do():
    result = plan_with_support(gossip(*["5.0.11.0"] * 3), planned(), "5.0.11")
    assert result == Way(lines=["cluster1 runs 5.0.11 on every node; there is nothing to do"])


def test_a_sick_cluster_is_told_before_the_first_hop():
    wrong = {"code": "lag", "text": "node2/database is behind", "hint": "Wait"}
    advice = {"code": "clock-skew", "text": "clocks differ", "hint": "Set them"}
    said = text(gossip(*["3.9.3"] * 3, healthy=False, problems=[wrong, advice]), "3.9.4")
    assert said.index("NOT NOW: the cluster is not healthy") < said.index("- lag: node2/database is behind. Wait.")
    assert said.index("- lag") < said.index("Upgrade 1 of 1")
    assert "clocks differ" not in said
    assert "NOT NOW" not in text(gossip(*["3.9.3"] * 3, problems=[advice]), "3.9.4")


@pytest.mark.parametrize(
    ("versions", "is_stalled", "is_cure"),
    [
        (["22.10.5", "21.10.11", "21.10.11"], True, True),
        (["22.10.5", "21.10.11", "21.10.11"], False, False),
        (["21.10.11", "22.10.5", "21.10.11"], True, False),  # the leader is old, so the stall has another cause
    ],
)
def test_an_upgrade_that_cures_a_stall_is_not_advised_against(
    versions: list[str], is_stalled: bool, is_cure: bool
) -> None:
    said = text(gossip(*versions, healthy=False, is_stalled=is_stalled), "22.10.5")
    assert ("Finishing the upgrade cures this" in said, "NOT NOW" in said) == (is_cure, not is_cure)


@pytest.mark.parametrize(("size", "quorum", "told"), [(3, 2, False), (2, 2, True), (1, 1, True)])
def test_no_node_to_spare(size, quorum, told):
    facts = gossip(*["3.9.3"] * 3, cluster_size=size, quorum_size=quorum)
    assert ("NO NODE TO SPARE" in text(facts, "3.9.4")) == told


def refusal(facts, target):
    result = plan_with_support(facts, planned(), str(target))
    assert (result.hops, result.lines) == ((), ())
    return list(result.problems)


def test_refused_while_a_node_does_not_answer_with_what_is_known_of_it():
    silent = {"code": "no-answer", "text": "node3/database does not answer", "hint": "Look there"}
    problems = refusal(gossip("3.4.0", "3.4.0", "", problems=[silent]), "5.0.11")
    assert [problem["code"] for problem in problems] == ["unknown-version", "no-answer"]
    assert "version: node3/database (192.168.1.13:2113)" in problems[0]["text"]
    assert "copy its previous configuration back" in problems[0]["hint"]


SERVICE = "es-cluster1"


@pytest.mark.parametrize(
    ("answers", "stopped", "start", "expected"),
    [
        # Nothing runs: what each machine ran last tells, also where a part is done.
        (["", "", ""], [{SERVICE: "3.4.0"}] * 3, "", ("3.4.0", "4.0.3", [1, 2, 3])),
        (["", "", ""], [{SERVICE: "4.0.3"}, {SERVICE: "3.4.0"}, {SERVICE: "3.4.0"}], "", ("3.4.0", "4.0.3", [2, 3])),
        (["4.0.3.0", "", "4.0.3.0"], [None, {SERVICE: "3.4.0"}, None], "", ("3.4.0", "4.0.3", [2])),
        (["", "", ""], [{SERVICE: "4.0.3"}] * 3, "", None),
        # A machine that does not tell it is as old as the oldest, or as the operator says.
        (["", "", ""], [{SERVICE: "3.4.0"}, {}, {}], "", ("3.4.0", "4.0.3", [1, 2, 3])),
        (["", "", ""], [{}, {}, {}], "3.4.0", ("3.4.0", "4.0.3", [1, 2, 3])),
        (["", "", ""], [{SERVICE: "4.0.3"}, {}, {}], "3.4.0", ("3.4.0", "4.0.3", [2, 3])),
        (["", "", ""], [{}, {}, {}], "", "version: node1/database (192.168.1.11:2113), node2/database ("),
        (
            ["", "", ""],
            [{SERVICE: "4.0.3"}, {}, {}],
            "",
            "version: node2/database (192.168.1.12:2113), node3/database (",
        ),
        (["4.0.3.0", "3.4.0.0", ""], [None, None, {SERVICE: "3.4.0"}], "", "cannot form one cluster"),
    ],
)
def test_what_does_not_run_has_the_version_that_it_ran_last(answers, stopped, start, expected):
    facts = gossip(*answers)
    silent = {host: versions for host, versions in zip(HOSTS, stopped) if versions is not None}
    result = plan_upgrade_route(facts, planned(), "4.0.3", stopped=silent, start=start, shortest=True)
    if isinstance(expected, str):
        assert expected in result.problems[0]["text"]
        return
    hops = [(hop["from"], hop["to"], hop["nodes"]) for hop in result.hops]
    assert hops == ([(*expected[:2], [f"node{n}/database" for n in expected[2]])] if expected else [])


def test_without_managers_each_node_has_the_version_of_its_own_service():
    made = planned(eventstore_cluster_mode="nodes")
    assert made["hosts"]["node1"]["nodes"][0]["service"] == "es-cluster1-database"
    facts = gossip("", "3.4.0.0", "3.4.0.0")
    for service, nodes in (("es-cluster1-database", 2), ("es-cluster1-other", 3)):
        result = plan_upgrade_route(facts, made, "3.9.4", stopped={"node1": {service: "3.9.4"}})
        assert [len(hop["nodes"]) for hop in result.hops] == [nodes]


def stranger(**changes):
    told = {"name": "192.168.1.99:2112", "host": "", "address": "192.168.1.99:2113", "state": "Slave"}
    return {**told, "es_version": "", **changes}


def test_a_live_member_that_is_not_planned_counts_and_a_dead_one_does_not():
    facts = gossip(*["3.9.3"] * 3)
    facts["members"].append(stranger(is_alive=True))
    assert "version: 192.168.1.99:2112" in refusal(facts, "3.9.4")[0]["text"]
    facts["members"][-1] = stranger(is_alive=False)
    assert plan_with_support(facts, planned(), "3.9.4").problems == ()


def test_refused_without_any_member():
    assert "no database node" in refusal(gossip(), "5.0.11")[0]["text"]


@pytest.mark.parametrize(("target", "said"), [("3.3.0", "downgrade"), ("", "upgrade_to"), (5.0, "got '5.0'")])
def test_refused_as_a_problem_with_a_hint(target, said):
    (problem,) = refusal(gossip(*["3.4.0"] * 3), target)
    assert problem["code"] == "no-upgrade"
    assert said in f"{problem['where']}: {problem['text']}"
    assert problem["hint"]


def test_every_option_known_on_the_way():
    made = planned(eventstore_database_options={"RunProjections": "All"})
    assert "all options in the inventory are valid in each of these versions" in text(
        gossip(*["3.4.0"] * 3), "5.0.11", made
    )


def test_options_of_the_target_that_a_version_on_the_way_refuses():
    made = planned(eventstore_version="5.0.11", eventstore_database_options={"StructuredLog": False})
    said = text(gossip(*["4.0.3"] * 3), "5.0.11", made)
    assert (
        "4.1.4: the server refuses StructuredLog, which is available from 5.0.0 on: configure it only then "
        "(node1/database, node2/database, node3/database)" in said
    )
    assert "5.0.11: the server refuses" not in said


@pytest.mark.parametrize(("start", "end", "told"), [("4.1.4", "5.0.11", True), ("5.0.10", "5.0.11", False)])
def test_a_reference_in_the_environment_changes_its_meaning_with_5_0(start, end, told):
    made = planned()
    made["hosts"]["node2"]["nodes"][0]["environment"] = {"EVENTSTORE_EXT_IP": "${env:HOST_IP}", "OTHER": "${env:X}"}
    said = text(gossip(*[start] * 3), end, made)
    assert ("the environment variable EVENTSTORE_EXT_IP was the string ${env:HOST_IP}" in said) == told
    assert "OTHER" not in said


def test_a_changed_meaning_is_told_where_5_0_is_passed_and_not_again():
    made = planned()
    made["hosts"]["node2"]["nodes"][0]["environment"] = {"EVENTSTORE_EXT_IP": "${env:HOST_IP}"}
    assert text(gossip("4.1.4", "5.0.9", "5.0.9"), "5.0.11", made).count("${env:HOST_IP}") == 1


OF_22 = {"RunProjections": "All", "PrepareCount": 3, "IntTcpHeartbeatTimeout": 2500}


def of_22_10(**options):
    """A plan for 22.10, with the options of its nodes as that version has them."""
    made = planned()
    for machine in made["hosts"].values():
        machine["manager"] = None
        machine["nodes"][0]["options"] = {"Db": "/srv/db", "IntIp": "10.0.0.1", "HttpPort": 2113, **OF_22, **options}
    return {**made, "mode": "nodes", "version": "22.10.5"}


def test_each_version_of_today_is_told_the_new_names_once():
    said = text(gossip(*["22.10.5.0"] * 3), "26.1.0", of_22_10())
    assert "the upgrade renames these options for you: IntIp -> ReplicationIp, HttpPort -> NodePort, IntTcp" in said
    assert "PrepareCount is omitted: a majority of ClusterSize acknowledges" in said
    assert "26.1.0 is not a long-term support release; 26.0.4 is" in said
    assert "on 23.10.6, a persistent subscription began at event 0 again" in said
    assert "on three real nodes" not in said
    again = text(gossip(*["23.10.6.0"] * 3), "24.10.4", of_22_10())
    assert "all options in the inventory are valid in each of these versions" in again


def test_what_no_longer_can_be_said_is_named_before_the_hop():
    made = of_22_10(EnableExternalTcp=True)
    made["hosts"]["node2"]["nodes"][0]["environment"] = {"EVENTSTORE_INT_IP": "10.0.0.2", "HOME": "/srv"}
    said = text(gossip(*["22.10.5.0"] * 3), "26.1.0", made)
    assert (
        "26.1.0: the server does not start with EnableExternalTcp; it was removed after 23.10; from 24.x on TCP" in said
    )
    assert "not start with the variable EVENTSTORE_INT_IP; write ReplicationIp (node2/database)" in said
    assert "HOME" not in said


def test_a_value_that_only_a_later_version_refuses_is_named_before_the_hop():
    """Up to 25.0 there is no MaxAppendSize that 25.1 starts with alone."""
    made = of_22_10(Insecure=True, MaxAppendSize=4194304)
    said = text(gossip(*["22.10.5.0"] * 3), "25.1.4", made)
    assert "25.1.4: the server does not start with MaxAppendSize (Yaml): is 4194304, less than MaxAppendEvent" in said
    assert "Write MaxAppendEventSize: 4194304 too, or remove MaxAppendSize (node1/database, node2/database" in said
    assert "MaxAppendSize" not in text(gossip(*["22.10.5.0"] * 3), "24.10.14", made)


def test_a_hop_that_no_guide_has_is_marked_as_such():
    shown = plan_with_support(gossip(*["20.10.6.0"] * 3), of_22_10(), "23.10.6").lines
    assert "Or in 1 upgrade, never all nodes down: 20.10.6 -> 23.10.6 (in no guide)" in " ".join(shown)
    made = plan_upgrade_route(gossip(*["20.10.6.0"] * 3), of_22_10(), "23.10.6", shortest=True)
    assert "note No guide covers this upgrade" in " ".join(" ".join(made.lines).split())
    assert made.hops[0]["measured"].startswith("20.10.6 -> 23.10.6")


@pytest.mark.parametrize("target", ["3.9.4", "5.0.11", "26.0.0"])
def test_lines_fit_beside_what_ansible_puts_before_them(target):
    result = plan_with_support(gossip(*["3.4.0"] * 3), planned(), target)
    assert max(len(line) for line in result.lines if not re.fullmatch(" *`[^`]*`", line)) <= 72


def test_a_removed_option_is_named_once():
    made = of_22_10(Insecure=True, EnableExternalTcp=True, DisableExternalTcpTls=True)
    said = text(gossip(*["22.10.5"] * 3), "26.2.3", made).partition("Configuration:")[2]
    assert (said.count("DisableExternalTcpTls"), said.count("TcpPlugin")) == (1, 1)


@pytest.mark.parametrize("target", ["25.1.1", "26.0.4", "26.1.0"])
def test_the_route_from_21_10_can_go_back_and_keeps_tcp_clients(target):
    assert [str(hop.end) for hop in routes.plan_route({"a": "21.10.11"}, target).hops] == ["23.10.8", target]


def test_each_preparation_has_a_command_or_a_link():
    for crossing in matrix.CROSSINGS:
        if crossing.before not in ("", matrix.BACK_UP_INDEX) and not crossing.guide.startswith("https://"):
            file, anchor = crossing.guide.split("#")
            lines = (ROOT / "docs/docsite/rst" / file).read_text().lower().splitlines()
            assert anchor in [re.sub(r"\W+", "-", line) for line in lines]


@pytest.mark.parametrize(("size", "has_outage"), [(1, True), (3, False)])
def test_only_a_rolling_hop_without_a_spare_node_has_an_outage_to_confirm(size, has_outage):
    made = {**planned(), "cluster_size": size}
    route = plan_with_support(gossip(*["5.0.8"] * size), made, "5.0.11")
    briefing = Briefing(made, route.hops, route.overview, Assessment("5.0.8", "5.0.11", [], [], []))
    said = " ".join(briefing.format_lines(route.lines))
    assert ("has an outage" in said, "never all nodes down" in said) == (has_outage, not has_outage)
    assert ("stop_cluster=cluster1" in briefing.list_next_steps()[-1]) == has_outage


@pytest.mark.parametrize(("archive", "is_named"), [({}, False), ({"eventstore_archive": "server.tar.gz"}, True)])
def test_only_an_inventory_with_an_archive_is_told_to_change_it(archive, is_named):
    checksum = {"eventstore_archive_checksum": f"sha256:{'0' * 64}"} if archive else {}
    made = planned(eventstore_version="26.0.3", eventstore_discovery="seeds", **archive, **checksum)
    route = plan_with_support(gossip(*["26.0.3"] * 3), made, "26.0.4")
    steps = Briefing(made, route.hops, route.overview, Assessment("26.0.3", "26.0.4", [], [], [])).list_next_steps()
    (step,) = [step for step in steps if "set eventstore_version to 26.0.4" in step]
    assert ("eventstore_archive" in step) == is_named
