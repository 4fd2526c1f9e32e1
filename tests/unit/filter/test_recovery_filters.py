# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts have registered decides which nodes are started first, restored or backed up."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleFilterError

from ansible_collections.eventstore.cluster.plugins.filter.es_backup_node import es_backup_node
from ansible_collections.eventstore.cluster.plugins.filter.es_recovery import es_recovery
from ansible_collections.eventstore.cluster.plugins.filter.es_restore_step import es_restore_step
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks.corruption import add_corruption
from tests.advice import Command, read_advice
from tests.doubles import logs
from tests.unit.module_utils.deploy.reports.test_recovery import HOSTS, PLAN, checkpoints, gossip

FILES = checkpoints(a=(10, 500), b=(10, 700), c=(10, 600))
MADE: t.Any = PLAN


def recover(role: str | None = "voting", corruption: t.Sequence[str] = (), start_empty: str = "") -> dict[str, t.Any]:
    """Plan a recovery in which the node of b, which has the longest log, has this role and these corrupt files."""
    hostvars = {}
    for host in HOSTS:
        node = {"name": "database", "is_ours": True, "role": "voting"}
        node |= {"checkpoints": {**FILES[host]["database"], "truncate.chk": None}}
        node |= {"role": role, "corruption": corruption} if host == "b" else {}
        look = {"nodes": [node], "deployed": {"nodes": [node]}}
        hostvars[host] = {"preflight_look": look, "__recover_files": look, "start_empty": start_empty}
    return es_recovery(gossip(), MADE, dict.fromkeys(HOSTS, ()), hostvars)


def test_the_longest_log_starts_first_however_the_checkpoints_were_read() -> None:
    results = {}
    for host in HOSTS:
        results[host] = [
            {"item": ["database", name], "content": text} for name, text in FILES[host]["database"].items()
        ]
    assert es_recovery(gossip(), MADE, results)["order"] == ["b", "c", "a"]
    assert recover()["order"] == recover(role=None)["order"] == ["b", "c", "a"]


@pytest.mark.parametrize(("unreadable", "order"), [("", "bca"), ("a", "abc")])
def test_a_deposed_leader_starts_last_although_its_epoch_begins_later(
    tmp_path: Path, unreadable: str, order: str
) -> None:
    hostvars = {}
    for host, events, elections in (("a", 20, 1), ("b", 2, 2), ("c", 1, 2)):
        (tmp_path / host).mkdir()
        writer = logs.Writer(tmp_path / host)
        writer.elect()
        for number in range(events):
            writer.write(b"orders", number)
        epoch = max(writer.elect() for _election in range(elections))
        db = writer.close() / ("missing" if host == unreadable else "")
        node = {"name": "database", "epoch": epoch, "log_end": writer.position}
        node["checkpoints"] = checkpoints(a=(epoch, writer.position))["a"]["database"]
        record: t.Any = {"nodes": [{"name": "database", "is_ours": True, "db": str(db)}]}
        with mock.patch(f"{add_corruption.__module__}._diagnose_deployed", return_value=[]):
            add_corruption([node], record)
        hostvars[host] = {"preflight_look": {"nodes": [node]}, "__recover_files": {"nodes": [node]}}
    assert es_recovery(gossip(), MADE, dict.fromkeys(HOSTS, ()), hostvars)["order"] == list(order)


def recover_with_lost_disks(asked: str, emptied: str, lost: str = "") -> dict[str, t.Any]:
    """Each letter is a host. Those that are ``emptied`` still have the record of their data."""
    plan: t.Any = {**PLAN, "hosts": {"spare": {"nodes": []}}, "lost": list(lost)}
    hostvars = {}
    for host in HOSTS:
        node = {"name": "database", "role": "voting", "config": "/etc/es db.yaml", "is_data_missing": host in emptied}
        node["checkpoints"] = {"writer.chk": ""} if host in emptied else FILES[host]["database"]
        plan["hosts"][host], hostvars[host] = {"nodes": [node]}, {"preflight_look": {"nodes": [node]}}
    return es_recovery(gossip(), plan, dict.fromkeys(asked, ()), hostvars, asked=list(asked))


def test_the_data_of_a_host_outside_of_the_limit_are_given_up_only_if_it_is_lost() -> None:
    found = recover_with_lost_disks("ab", emptied="b")
    assert "c/database: MISSING, its host is outside of --limit" in found["lines"]
    assert found["problems"][0]["hint"] == "To check every host: the same command without `--limit`"
    assert "new_cluster" in recover_with_lost_disks("ab", emptied="b", lost="c")["problems"][0]["hint"]
    assert recover_with_lost_disks("ab", emptied="")["order"] == ["b", "a"]


@pytest.mark.parametrize(
    ("emptied", "lost", "forgotten", "last"),
    [("bc", "", "b", "site -e start_empty=c"), ("abc", "", "abc", "site"), ("ab", "c", "ab", "-e lost=c")],
)
def test_only_the_hosts_that_start_first_forget_their_data(emptied: str, lost: str, forgotten: str, last: str) -> None:
    hint = recover_with_lost_disks("abc".removesuffix(lost), emptied, lost)["problems"][0]["hint"]
    removals = [command for command in read_advice(hint)[-1].commands if command.line]
    assert removals == [Command(machine=host, line="rm '/etc/es db.yaml.data'") for host in forgotten]
    assert hint.endswith(f"{last}`")
    assert "mount" in hint.lower()


def test_a_deployed_replica_is_not_started_as_a_voter() -> None:
    found = recover(role="read_only")
    assert (found["order"], [problem["code"] for problem in found["problems"]]) == ([], ["writes-at-risk"])


@pytest.mark.parametrize(("start_empty", "last"), [("", []), ("a", []), ("b", ["b"])])
def test_a_corrupt_node_is_refilled_only_if_its_host_is_named(start_empty: str, last: list[str]) -> None:
    found = recover(corruption=["chunk-000000.000000"], start_empty=start_empty)
    assert (found["order"], found["last"]) == (["c", "a"], last)


@pytest.mark.parametrize(("again", "is_refused"), [("", True), ("yes", True), ("cluster1", False)])
def test_a_finished_restore_is_repeated_only_by_the_name_of_the_cluster(again: str, is_refused: bool) -> None:
    history = es_restore_step(MADE, {host: {} for host in HOSTS}, "night")["history"]
    hostvars = {host: {"preflight_look": {"nodes": [{"name": "database", "history": history}]}} for host in HOSTS}
    found = es_restore_step(MADE, hostvars, "night", again)
    assert [problem["code"] for problem in found["problems"]] == ["restored-before"] * is_refused
    assert bool(found["history"]) is not is_refused


def test_a_backup_takes_the_next_follower_and_no_node_without_quorum() -> None:
    members = [{"name": host, "host": host, "in_sync": True, "state": ""} for host in HOSTS]
    facts: t.Any = {"master": members[0], "has_quorum": True, "members": members}
    assert es_backup_node(facts, HOSTS) == "b"
    assert es_backup_node(facts, HOSTS, explain=True) == {"name": "b", "refusal": ""}
    assert es_backup_node(facts, HOSTS, explain=True, tried={"b": False}) == {
        "name": "c",
        "refusal": "",
        "is_last": False,
    }
    facts["has_quorum"] = False
    refused: t.Any = es_backup_node(facts, HOSTS, explain=True)
    assert (refused["name"], "no quorum" in refused["refusal"]) == ("", True)
    with pytest.raises(AnsibleFilterError, match="no quorum"):
        es_backup_node(facts, HOSTS)


def test_nodes_that_have_all_lost_their_data_are_restored_without_starting_empty() -> None:
    (restore,) = recover_with_lost_disks("abc", "abc")["problems"][0]["remedies"][0]["commands"]
    assert (restore["playbook"], restore["variables"]["backup_name"]) == ("restore", "latest")
