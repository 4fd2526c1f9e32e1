# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import json

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.tables import (
    WIDTH,
    shorten_names,
    strip_common_domain,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.overview import (
    BAD,
    DOUBTFUL,
    GOOD,
    PLAIN,
    build_overview_rows,
    format_certificate_table,
    format_cluster_table,
)
from tests.doubles.gossip.answers import REFUSED, judge_logs, manager, node


def planned(*hosts: str, mode: str = "managers", logs: str = "/var/log/eventstore") -> dict[str, object]:
    """As much of a plan as the table needs; ``{}`` in ``logs`` is the machine's name."""
    machines = {
        host: {
            "manager": {"options": {"Log": f"{logs}/manager".format(host)}},
            "nodes": [{"name": "database", "role": "voting", "log": logs.format(host)}],
        }
        for host in hosts
    }
    return {"version": "3.4.0", "cluster_name": "orders", "mode": mode, "tls": None, "hosts": machines}


def cluster(count: int, *, silent: int = 0, behind: int = 0, managers: bool = True) -> dict[str, object]:
    """Facts of nodes and managers, of which the last ``silent`` nodes are dead; node 2 is ``behind`` bytes."""
    words = {"10.0.0.1": "Master at=2000000000", "10.0.0.2": f"Slave at={2000000000 - behind}"}
    words |= {f"10.0.0.{number}": "Slave at=2000000000" for number in range(3, count + 1)}
    words |= {f"10.0.0.{number}": "Slave dead" for number in range(count - silent + 1, count + 1)}
    words |= {f"10.0.0.{number}/m": "Manager" for number in range(1, count + 1)} if managers else {}
    nodes = [node(number, words if number <= count - silent else REFUSED) for number in range(1, count + 1)]
    others = [manager(number, words) for number in range(1, count + 1)] if managers else []
    return judge_logs(*nodes, *others, size=count)


def test_a_cluster_in_order_is_one_line_for_each_machine():
    lines = format_cluster_table(cluster(3), planned("host1", "host2", "host3"))
    assert [line.text for line in lines] == [
        "orders has quorum, 3 of 3 nodes in sync, 2 needed, can lose 1",
        "host   state   external       lag  version  manager",
        "host1  Master  10.0.0.1:2113  0 B  3.4.0.0  up :30778",
        "host2  Slave   10.0.0.2:2113  0 B  3.4.0.0  up :30778",
        "host3  Slave   10.0.0.3:2113  0 B  3.4.0.0  up :30778",
        "State of the cluster: curl http://10.0.0.1:30778/gossip?format=json",
        "Logs: /var/log/eventstore/manager /var/log/eventstore",
    ]
    assert [line.tone for line in lines] == [GOOD, *[PLAIN] * 6]


def test_what_is_wrong_stands_out_and_problems_are_plain_bullets():
    hosts = planned(*(f"host{number}" for number in range(1, 6)))
    lines = format_cluster_table(cluster(5, silent=1, behind=50 * 1024 * 1024), hosts)
    by_text = {" ".join(line.text.split()): line.tone for line in lines}
    assert by_text["orders has quorum, 3 of 5 nodes in sync, 3 needed, can lose 0"] == GOOD
    assert by_text["host2 Slave 10.0.0.2:2113 50.0 MiB 3.4.0.0 up :30778"] == DOUBTFUL
    assert by_text["host5 no answer 10.0.0.5:2113 up :30778"] == BAD
    problems = [line for line in lines if line.text.startswith("- ")]
    assert [line.text.partition(":")[0] for line in problems] == ["- no-answer", "- lagging"]
    assert {line.tone for line in problems} == {BAD}


def test_advice_is_only_doubtful():
    words = {"10.0.0.1": "Master", "10.0.0.2": "Slave", "10.0.0.3": "Slave"}
    facts = judge_logs(node(1, words), node(2, words, skew_s=75.0), node(3, words))
    assert [line.tone for line in format_cluster_table(facts, planned("host1")) if "clock-skew" in line.text] == [
        DOUBTFUL
    ]


def test_without_quorum_the_first_line_says_so():
    first, *_rest = format_cluster_table(cluster(3, silent=2), planned("host1", "host2", "host3"))
    assert (first.text, first.tone) == ("orders NO QUORUM, 1 of 3 nodes in sync, 2 needed", BAD)


def test_without_a_trusted_certificate_nothing_is_said_of_the_quorum():
    hidden = cluster(3, silent=3) | {"problems": [{"code": "quorum-unknown", "text": "", "hint": "", "where": ""}]}
    hidden["views"] = [{"error": "untrusted"}]
    first, *_rest = format_cluster_table(hidden, planned("host1", "host2", "host3"))
    assert (first.text, first.tone) == ("orders QUORUM UNKNOWN, no certificate of its nodes is trusted", BAD)


def test_nine_cloud_names_fit_and_stay_different():
    text = json.dumps(cluster(9, silent=3, behind=123456789))
    for number in range(1, 10):
        text = text.replace(f'"host{number}"', f'"prod-eventstore-ip-10-0-0-{number}.eu-central-1.compute.vpc{number}"')
    lines = format_cluster_table(json.loads(text), planned("x"))
    shown = [line.text for line in lines[1:11]]
    assert max(map(len, shown)) <= WIDTH
    assert len({line.split()[0] for line in shown[1:]}) == 9
    assert all("..." in line for line in shown[1:])
    assert shown[1].startswith("prod-eventstore-ip-1")


@pytest.mark.parametrize(
    ("names", "shown"),
    [
        (["machine", "es1.example.test", "es2.example.test/database"], ["machine", "es1", "es2/database"]),
        (["es.dc1.example.test", "es.dc2.example.test"], ["es.dc1", "es.dc2"]),
        (["es1", "es1.example.test"], ["es1", "es1.example.test"]),
        (["10.0.0.1", "10.1.0.1"], ["10.0.0.1", "10.1.0.1"]),
    ],
)
def test_the_common_domain_is_left_out(names, shown):
    assert strip_common_domain(names) == shown


def test_without_managers_there_is_no_column_for_them():
    lines = [line.text for line in format_cluster_table(cluster(3, managers=False), planned("host1", mode="nodes"))]
    assert lines[1] == "host   state   external       lag  version"
    assert "State of the cluster: curl http://10.0.0.1:2113/gossip?format=json" in lines


def test_a_replica_has_its_role_and_is_in_order_though_it_does_not_vote():
    facts, plan = cluster(3, managers=False), planned("host1", "host2", "host3", mode="nodes")
    plan |= {"version": "24.10.4"}
    for machine in plan["hosts"].values():
        machine["manager"] = None
    for member in facts["members"]:
        member["name"] = f"{member['host']}/database"
    facts["members"][2] |= {"state": "ReadOnlyReplica", "in_sync": False}
    assert format_cluster_table(facts, plan)[1].text == "host   state            address        lag  version"
    plan["hosts"]["host3"]["nodes"][0]["role"] = "read_only"
    lines = format_cluster_table(facts, plan)
    assert lines[1].text == "host   role       state            address        lag  version"
    assert lines[4] == ("host3  read_only  ReadOnlyReplica  10.0.0.3:2113  0 B  3.4.0.0", PLAIN)


@pytest.mark.parametrize(
    ("name", "command"),
    [
        ("10.0.0.1", "curl --cacert <(cat certificates/ca/*.crt) https://10.0.0.1:2113/gossip"),
        (
            "es1.example.org",
            "curl --cacert <(cat certificates/ca/*.crt) --connect-to es1.example.org:2113:10.0.0.1:2113 "
            "https://es1.example.org:2113/gossip",
        ),
    ],
)
def test_over_tls_the_authority_and_the_name_in_the_certificate_belong_to_the_command(name, command):
    plan = {**planned("host1", mode="nodes"), "version": "24.10.4", "tls": {"ca": "certificates/ca"}}
    plan["endpoints"] = [{"address": "10.0.0.1:2113", "server_name": name}]
    lines = [line.text for line in format_cluster_table(cluster(3, managers=False), plan)]
    assert f"State of the cluster: {command}" in lines
    generated = format_cluster_table(cluster(3, managers=False), {**plan, "tls": {"ca": "."}})
    assert any(line.text.startswith("State of the cluster, once you have fetched its CA: ") for line in generated)


def test_several_nodes_of_a_machine_have_a_line_each_and_the_manager_one():
    facts = cluster(3)
    for member, name in zip(facts["members"], ("host1/first", "host1/second", "host3/first")):
        member |= {"name": name, "host": name.partition("/")[0]}
    facts["managers"] = [manager for manager in facts["managers"] if manager["host"] != "host2"]
    assert [(row.machine, bool(row.manager)) for row in build_overview_rows(facts)] == [
        ("host1/first", True),
        ("host1/second", False),
        ("host3", True),
    ]


def test_a_manager_at_another_address_than_its_node_is_shown_whole():
    facts = cluster(3)
    facts["managers"][0]["address"] = "10.9.0.1:30778"
    assert "up 10.9.0.1:30778" in format_cluster_table(facts, planned("host1"))[2].text


@pytest.mark.parametrize(("is_alive", "expected"), [(True, "seen alive"), (False, "seen dead")])
def test_a_server_that_was_not_asked_has_not_failed_to_answer(is_alive, expected):
    words = {"10.0.0.1": "Master", "10.0.0.2": "Slave", "10.0.0.9": "Clone" if is_alive else "Clone dead"}
    lines = format_cluster_table(judge_logs(node(1, words), node(2, words), size=2), planned("host1"))
    line = next(line for line in lines if line.text.startswith("10.0.0.9"))
    assert expected in line.text
    assert line.tone == (DOUBTFUL if is_alive else BAD)


def test_a_cluster_that_does_not_answer_points_to_the_logs():
    facts = judge_logs(*(node(number, REFUSED) for number in (1, 2, 3)))
    assert "State of the cluster: no server answers; see the logs" in [
        line.text for line in format_cluster_table(facts, planned("host1"))
    ]


def test_logs_in_the_same_place_are_named_once_also_where_the_machine_is_in_the_path():
    facts = cluster(3)
    assert format_cluster_table(facts, planned("host1", "host2", logs="/lab/{}/log"))[-1].text == (
        "Logs: /lab/<host>/log/manager /lab/<host>/log"
    )
    plan = planned("host1", "host2", "host3")
    plan["hosts"]["host2"] = {"manager": None, "nodes": [{"name": "database", "role": "voting", "log": None}]}
    assert [line.text.split(":")[0] for line in format_cluster_table(facts, plan)[-2:]] == [
        "Logs on host1, host3",
        "Logs on host2",
    ]


def test_a_node_without_a_log_directory_is_not_mistaken_for_a_path():
    plan = planned("host1")
    plan["hosts"]["host1"]["nodes"][0]["log"] = None
    assert format_cluster_table(cluster(3), plan)[-1].text == (
        "Logs: /var/log/eventstore/manager and the server's default directory"
    )


@pytest.mark.parametrize(
    ("names", "width", "expected"),
    [
        (["node1", "node2"], 20, ["node1", "node2"]),
        (["a-long-name-01.example.net"], 13, ["a-lon...e.net"]),
        (["prod-01.example.net", "prod-02.example.net"], 12, ["prod-01...et", "prod-02...et"]),
        (["aaaaaaaaaa1aaaaaaaaaa", "aaaaaaaaaa2aaaaaaaaaa"], 9, ["aaaaaaaaaa1aaaaaaaaaa", "aaaaaaaaaa2aaaaaaaaaa"]),
    ],
)
def test_names_are_cut_in_the_middle_but_stay_different(names, width, expected):
    assert shorten_names(names, width) == expected


@pytest.mark.parametrize(
    ("mode", "managers", "members", "address"),
    [
        ("managers", (False, True, True), (True, True, True), "10.0.0.2:30778"),
        ("managers", (False, False, False), (False, True, True), "10.0.0.2:2113"),
        ("nodes", (True, True, True), (False, True, True), "10.0.0.2:2113"),
    ],
)
def test_the_state_is_to_be_asked_of_a_server_that_answers(mode, managers, members, address):
    facts = cluster(3)
    for kind, answers in (("managers", managers), ("members", members)):
        for server, answer in zip(facts[kind], answers):
            server["answers"] = answer
    lines = [line.text for line in format_cluster_table(facts, planned("host1", mode=mode))]
    assert f"State of the cluster: curl http://{address}/gossip?format=json" in lines


def test_a_certificate_that_no_node_was_asked_about_is_not_refused() -> None:
    shown = {"not_after": "2027-01-01T00:00:00Z", "names": ["192.168.1.11"]}
    lines = format_certificate_table({"es1": {"certificate": shown, "refused_by": {}}}, 0.0)
    assert lines[-1].split()[-1] == "-"
    assert format_certificate_table({"es1": {"certificate": shown, "refused_by": {"es2/a": "no"}}}, 0.0)[1].endswith(
        "none"
    )
