# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts have reported decides which nodes playbook recover starts first, and whether any."""

from __future__ import annotations

import base64
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks.corruption import add_corruption
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.reports.recovery import Recovery
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.service import service_calls
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import recover as steps
from tests.doubles import logs, upgrades
from tests.doubles.steps import make_task
from tests.support.advice import Command, read_advice
from tests.unit.module_utils.deploy.reports.test_recovery import HOSTS, PLAN, checkpoints, gossip

FILES = checkpoints(a=(10, 500), b=(10, 700), c=(10, 600))


@pytest.fixture(autouse=True)
def _isolate(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    upgrades.isolate(monkeypatch, tmp_path)
    monkeypatch.chdir(tmp_path)


def read(seen: Result, *, platform: str = "linux", asked: t.Sequence[str] = HOSTS, **more: t.Any) -> Result:
    """Let each host read its log, and return the variables of the play. ``seen``: the only node of each host."""
    plan: t.Any = {**PLAN, "hosts": {"spare": {"nodes": []}}, "lost": more.pop("lost", [])}
    known = {"preflight_plan": plan, "hostvars": {}, "ansible_facts": {"es_gossip": gossip()}}
    known |= {"ansible_play_hosts": list(asked), "ansible_play_hosts_all": list(asked)}
    for host, node in seen.items():
        db = Path(f"db-{host}").absolute()
        shutil.rmtree(db, ignore_errors=True)
        db.mkdir()
        for name, content in node["checkpoints"].items():
            if content is not None:
                (db / name).write_bytes(base64.b64decode(content))
        planned = {"name": "database", "role": "voting", "config": "/etc/es db.yaml", "options": {"Db": str(db)}}
        plan["hosts"][host] = {"platform": platform, "nodes": [planned]}
        deployed = [{"name": "database", "is_ours": True, "role": node.get("role")}]
        known["hostvars"][host] = {"preflight_look": {"nodes": [node], "deployed": {"nodes": deployed}}, **more}
        if host in asked:
            with mock.patch.object(steps.servers, "inspect_nodes", return_value={"nodes": [node]}):
                steps.read_logs(make_task({**known, **known["hostvars"][host], "inventory_hostname": host}))
    return known


def recover(role: str | None = "voting", corruption: t.Sequence[str] = (), **more: t.Any) -> Result:
    """Decide on a recovery in which the node of b, which has the longest log, has this role and these corrupt files."""
    seen = {}
    for host in HOSTS:
        seen[host] = {"name": "database", "checkpoints": {**FILES[host]["database"], "truncate.chk": None}}
        seen[host] |= {"role": role, "corruption": corruption} if host == "b" else {}
    starts = upgrades.take(steps.decide, read(seen, **more))["starts"]
    return {when: [each["host"] for each in starts if each["group"] == f"recover_{when}"] for when in ("first", "last")}


def test_the_longest_log_starts_first_however_the_checkpoints_were_read() -> None:
    assert recover() == recover(role=None) == recover(platform="windows") == {"first": ["b", "c", "a"], "last": []}


@pytest.mark.parametrize(("unreadable", "order"), [("", "bca"), ("a", "abc")])
def test_a_deposed_leader_starts_last_although_its_epoch_begins_later(
    tmp_path: Path, unreadable: str, order: str
) -> None:
    seen = {}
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
        seen[host] = node
    assert steps.plan_recovery(make_task(read(seen))).order == list(order)


def recover_with_lost_disks(asked: str, emptied: str, lost: str = "") -> Recovery:
    """Each letter is a host. Those that are ``emptied`` still have the record of their data."""
    seen = {}
    for host in HOSTS:
        seen[host] = {"name": "database", "is_data_missing": host in emptied}
        seen[host]["checkpoints"] = {"writer.chk": ""} if host in emptied else FILES[host]["database"]
    return steps.plan_recovery(make_task(read(seen, asked=asked, lost=list(lost))))


def test_the_data_of_a_host_outside_of_the_limit_are_given_up_only_if_it_is_lost() -> None:
    found = recover_with_lost_disks("ab", emptied="b")
    assert "c/database: MISSING, its host is outside of --limit" in found.lines
    assert found.problems[0]["hint"] == "To check every host: the same command without `--limit`"
    assert "new_cluster" in recover_with_lost_disks("ab", emptied="b", lost="c").problems[0]["hint"]
    assert recover_with_lost_disks("ab", emptied="").order == ["b", "a"]


@pytest.mark.parametrize(
    ("emptied", "lost", "forgotten", "last"),
    [
        ("bc", "", "b", "site -e start_empty=c"),
        ("abc", "", "abc", "site -e new_cluster=cluster1"),
        ("ab", "c", "ab", "-e lost=c"),
    ],
)
def test_only_the_hosts_that_start_first_forget_their_data(emptied: str, lost: str, forgotten: str, last: str) -> None:
    hint = recover_with_lost_disks("abc".removesuffix(lost), emptied, lost).problems[0]["hint"]
    removals = [command for command in read_advice(hint)[-1].commands if command.line]
    assert removals == [Command(machine=host, line="rm '/etc/es db.yaml.data'") for host in forgotten]
    assert hint.endswith(f"{last}`")
    assert "mount" in hint.lower()


def test_a_deployed_replica_is_not_started_as_a_voter() -> None:
    with pytest.raises(TaskFailure, match="writes-at-risk"):
        recover(role="read_only")


@pytest.mark.parametrize(("start_empty", "last"), [("", []), ("a", []), ("b", ["b"])])
def test_a_corrupt_node_is_refilled_only_if_its_host_is_named(start_empty: str, last: list[str]) -> None:
    found = recover(corruption=["chunk-000000.000000"], start_empty=start_empty)
    assert found == {"first": ["c", "a"], "last": last}


def test_nodes_that_have_all_lost_their_data_are_restored_without_starting_empty() -> None:
    (restore,) = recover_with_lost_disks("abc", "abc").problems[0]["remedies"][0]["commands"]
    assert (restore["playbook"], restore["variables"]["backup_name"]) == ("restore", "latest")


@pytest.mark.parametrize(
    ("has_data", "named", "is_emptied"), [(False, "", True), (True, "", False), (True, "es1", True)]
)
def test_a_replica_keeps_its_data_unless_it_is_named(
    monkeypatch: pytest.MonkeyPatch, has_data: bool, named: str, is_emptied: bool
) -> None:
    monkeypatch.setattr(service_calls, "build_calls", build := mock.Mock(return_value=[]))
    steps.start_empty(make_task({"preflight_look": {"nodes": [{"has_data": has_data}]}, "start_empty": named}))
    assert build.call_args.args[-1].start_empty == is_emptied
