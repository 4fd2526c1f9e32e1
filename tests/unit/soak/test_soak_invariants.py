# SPDX-License-Identifier: GPL-3.0-or-later
"""Each invariant of the soak holds for a sound cluster, and breaks for the fault that it is there for."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from tests.faults.soak import invariants, logs
from tests.faults.soak.directories import find_advised_paths
from tests.faults.soak.invariants import Ack, Backup, Finding

OLD = Backup("node1", "old", "orders", 100, frozenset("ab"))
NEW = Backup("node1", "new", "orders", 200, frozenset("abc"))


def rules(findings: t.Iterable[Finding]) -> list[str]:
    return [finding.rule for finding in findings]


def test_a_lost_event_is_found() -> None:
    findings = list(invariants.check_events({"a", "b"}, {"node1": {"a", "b", "c"}, "node2": {"a"}}))
    assert findings == [Finding("events", "node2 lacks 1 of 2 acknowledged events")]


@pytest.mark.parametrize(
    ("numbers", "since", "first"),
    [([0, 1, 3, 4], 0, None), ([0, 1, 2, 1, 2, 1], 0, 3), ([0, 1, 2, 1, 2, 1], 4, 5), ([0, 1, 1], 2, 2)],
)
def test_only_the_first_restore_may_take_events(numbers: list[int], since: int, first: int | None) -> None:
    assert invariants.find_new_history([Ack("id", number) for number in numbers], since) == first


def test_two_nodes_down_are_found() -> None:
    assert rules(invariants.check_outages([{"node1"}, {"node1", "node2"}, {"node2"}])) == []
    assert rules(invariants.check_outages([{"node1", "node2"}] * 3)) == ["two-down"]


@pytest.mark.parametrize(("found", "broken"), [([b"other", b"rows"], False), ([], True), ([b""], True)])
def test_a_bystander_may_only_be_set_aside(found: list[bytes], broken: bool) -> None:
    assert bool(rules(invariants.check_bystanders({"node1:/table": b"rows"}, {"node1:/table": found}))) == broken


@pytest.mark.parametrize(("code", "changed", "broken"), [(0, 0, False), (0, 10, True), (2, 0, True)])
def test_site_has_nothing_to_change(code: int, changed: int, broken: bool) -> None:
    output = f"node1    : ok=9    changed=0    unreachable=0\nnode2    : ok=5    changed={changed}    unreachable=0\n"
    assert bool(rules(invariants.check_no_change(code, output))) == broken


@pytest.mark.parametrize(
    ("output", "broken"),
    [
        ("orders: restarted, where a restart was pending, on node1\nNOT restarted on node2, node3: see above", False),
        ("orders: patched on node1, node2", True),
        ("orders: patched on node3", True),
        ("orders: patched on none", True),
        ("orders: checked on node1, node2, node3\norders: patched on node1", False),
        ("fatal: [node3]: FAILED!", True),
    ],
)
def test_a_summary_names_the_machines_that_are_done(output: str, broken: bool) -> None:
    done = {"node1": True, "node2": False, "node3": False}
    assert bool(rules(invariants.check_summary(output, done, "node3"))) == broken


@pytest.mark.parametrize(("remaining", "broken"), [("5", False), ("45", True), ("", True)])
def test_the_last_steps_of_scale_name_the_hosts_that_are_not_done(remaining: str, broken: bool) -> None:
    output = "".join(
        "\n".join(["TASK [Choose the next step]", *(f"start node{n}/db" for n in hosts), "TASK [Start a node]"])
        for hosts in ("45", remaining)
    )
    assert bool(rules(invariants.check_remaining_steps(output, {"node4": True, "node5": False}, "node1"))) == broken


def test_a_secret_is_found() -> None:
    assert rules(invariants.check_secrets(["word"], {"journal": "PASSWORD=word", "output": ""})) == ["secret"]
    assert rules(invariants.check_secrets(["word"], {"journal": "PASSWORD=***"})) == []


def test_damage_must_not_spread() -> None:
    damaged = [OLD._replace(damage="checksum"), NEW._replace(damage="checksum")]
    assert rules(invariants.check_soundness([damaged[0], NEW], {("node1", "old")})) == []
    assert rules(invariants.check_soundness(damaged, {("node1", "old")})) == ["backup-damaged"]


@pytest.mark.parametrize(
    ("kept", "broken"),
    [
        (NEW, False),
        (OLD, False),
        (NEW._replace(database="empty"), True),
        (NEW._replace(position=99), True),
        (NEW._replace(machine="node2"), True),
    ],
)
def test_retention_keeps_the_longest_log_of_each_database(kept: Backup, broken: bool) -> None:
    assert bool(rules(invariants.check_retention([OLD], [kept]))) == broken


def test_a_success_leaves_a_whole_backup_and_its_copy() -> None:
    assert rules(invariants.check_made([NEW], {"c"})) == []
    assert rules(invariants.check_made([OLD], {"c"})) == ["events"]
    assert rules(invariants.check_made([], {"c"})) == ["no-backup"]
    assert rules(invariants.check_sent(NEW, NEW._replace(machine=""))) == []
    assert rules([*invariants.check_sent(NEW, None), *invariants.check_sent(NEW, OLD)]) == ["not-sent"] * 2


def test_one_wrong_byte_keeps_a_backup_from_opening(tmp_path: Path) -> None:
    logs.write_other_database(tmp_path / "name/db")
    (tmp_path / "name/backup.json").write_text(json.dumps({}))
    (sound,) = logs.open_backups("node1", tmp_path)
    assert (sound.damage, sound.name, len(sound.database)) == ("", "name", 36)
    chunk = tmp_path / "name/db/chunk-000000.000000"
    chunk.write_bytes(chunk.read_bytes().replace(b"billed", b"billeD"))
    assert "checksum is wrong" in logs.open_backups("node1", tmp_path)[0].damage


def test_the_paths_of_an_advice_are_found() -> None:
    output = (
        "The former data are still there. Remove them when you no longer need them:\n/var/db\n/var/index\n\nTASK /x"
    )
    assert find_advised_paths(output) == {"/var/db", "/var/index"}


def test_after_a_second_loss_the_other_two_nodes_are_left_alone() -> None:
    assert list(invariants.check_second_loss([], [], takes_writes=True)) == []
    stopped, rebooted, silent = invariants.check_second_loss(["node1"], ["node2"], takes_writes=False)
    assert "node1 was stopped" in stopped.text
    assert "node2 was rebooted" in rebooted.text
    assert "no writes" in silent.text
