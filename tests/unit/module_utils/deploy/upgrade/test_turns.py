# SPDX-License-Identifier: GPL-3.0-or-later
"""The summary of a roll: what each turn and the time after the last one have brought about."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.turns import (
    format_restart_line,
    format_restart_table,
    list_write_loss_alarms,
)

CALM = {
    "began": "2026-11-28T11:54:55Z",
    "seconds": 12.4,
    "sweeps": 118,
    "calm_s": 5.1,
    "elections": 0,
    "epochs": [5],
    "masters": ["node1/database"],
    "two_masters_s": 0.0,
    "two_masters": [],
    "no_quorum_s": 0.0,
    "restarted": [],
    "ended": [],
    "back_s": 9.7,
    "copied_bytes": 1048576,
}
ELECTION = {**CALM, "elections": 1, "epochs": [5, 6], "masters": ["node1/database", "node2/database"]}
TORN = {
    **ELECTION,
    "began": "2026-11-28T11:56:00Z",
    "two_masters_s": 1.6,
    "two_masters": ["node1/database", "node2/database"],
    "ended": ["node1/database"],
}


def machines(**watched):
    """As the role services registers results: a skipped item, one that was not restarted, and the restart."""
    idle = [{"skipped": True}, {"changed": False, "watched": None}]
    return {
        host: {"services_results": {"results": [*idle, *({"watched": span} for span in found)]}}
        for host, found in watched.items()
    }


def test_the_line_of_a_turn_says_when_it_was_caught_up_what_it_copied_and_who_is_master():
    assert format_restart_line("es-cluster1", CALM) == (
        "es-cluster1 was caught up 9.7 s after its stop, 1.0 MiB copied, leader is node1/database"
    )
    assert format_restart_line("es-cluster1", ELECTION).endswith("leader is node2/database; 1 election")
    assert "leader is unknown" in format_restart_line("es-cluster1", {**CALM, "masters": []})


def test_the_table_has_each_turn_in_its_order_and_the_whole():
    after = {**CALM, "began": "2026-11-28T11:56:20Z", "seconds": 5.3}
    head, first, second, last, whole = format_restart_table(machines(node1=[TORN], node2=[CALM], node3=[]), after)
    assert head.split("  ")[0] == "host"
    assert first.split() == ["node2", "9.7", "s", "1.0", "MiB", "node1/database", "nothing"]
    assert second.startswith("node1 ")
    assert "were leader at the same time for 1.6 s: acknowledged writes of this time may be lost" in second
    assert {line.index("node1/database") for line in (first,)} == {head.index("leader then")}
    assert last == "In the 5 s after the last restart: the cluster was stable"
    assert whole.startswith("2 restarts in 90 s; whether clients could write was not measured")


def test_the_table_fits_the_terminal_with_the_names_of_a_cloud():
    names = [f"ip-10-0-12-{number}.eu-west-1.compute.internal" for number in (11, 12, 13)]
    found = {**ELECTION, "masters": [f"{name}/database" for name in names], "no_quorum_s": 12.5}
    *table, _last, _whole = format_restart_table(machines(**{name: [found] for name in names}), CALM)
    assert max(map(len, table)) <= 100
    assert len({line.split()[0] for line in table}) == 4


def test_the_longest_time_without_quorum_is_that_of_any_turn_or_of_the_time_after():
    lost = {**CALM, "no_quorum_s": 1.25}
    for found, after in (([lost, CALM], CALM), ([CALM], {**CALM, "no_quorum_s": 1.25}), ([lost], lost)):
        assert (
            "; gossip showed no quorum for over 1.2 s; whether"
            in format_restart_table(machines(node1=found), after)[-1]
        )


def test_what_a_writer_has_felt_is_told_before_what_gossip_has_shown():
    """A leader that ends slowly is listed as alive, and takes no write: 9.3 s on 26.1.0."""
    felt = {**CALM, "no_write_s": 9.3}
    assert format_restart_line("es-cluster1", felt).endswith(
        "leader is node1/database; no write was acknowledged for 9.3 s"
    )
    *_table, row, _last, whole = format_restart_table(machines(node1=[felt, {**CALM, "no_write_s": 0.1}]), CALM)
    assert "no write was acknowledged for 0.1 s" in row
    assert whole == "2 restarts in 12 s; the longest write outage was 9.3 s"
    assert "not measured" in format_restart_table(machines(node1=[felt, CALM]), CALM)[-1]


def test_where_nothing_was_restarted_there_is_nothing_to_say():
    assert format_restart_table(machines(node1=[]), ELECTION) == []
    assert format_restart_table({"node1": {}}, ELECTION) == []


def test_an_alarm_is_what_may_have_lost_writes():
    assert list_write_loss_alarms(ELECTION) == []
    assert list_write_loss_alarms({**CALM, "no_quorum_s": 3.0, "restarted": ["node1/database"]}) == []
    assert [line.partition(" were ")[0] for line in list_write_loss_alarms(TORN)] == [
        "node1/database and node2/database",
        "node1/database exited unexpectedly; see its log",
    ]


@pytest.mark.parametrize("domain", [".example.test", ".eu-west-1.compute.internal"])
@pytest.mark.parametrize("name", ["es{}", "prod-eventstore-{}"])
def test_no_name_is_cut_however_much_has_happened(name, domain):
    first, second = (name.format(number) for number in (1, 2))
    torn = {**TORN, "masters": [f"{second}{domain}/database"]}
    _head, row, _last, _whole = format_restart_table(machines(**{f"{first}{domain}": [torn]}), CALM)
    assert (row.split()[0], row.split()[5]) == (first, f"{second}/database")


def test_the_table_has_the_outage_and_the_exits_of_a_switchover():
    switchover = {**CALM, "elections": 2, "no_quorum_s": 48.0, "ended": ["node2/database"]}
    lines = format_restart_table(machines(node1=[{**CALM, "switchover": switchover}]), CALM)
    assert "a switchover with 2 elections and 48.0 s without a leader; node2/database exited" in lines[1]
    assert "no quorum for over 48.0 s" in lines[-1]
