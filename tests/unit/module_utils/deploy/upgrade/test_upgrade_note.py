# SPDX-License-Identifier: GPL-3.0-or-later
"""Which notes of an upgrade are read, and the ways back that a note gives."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import way_back
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.new_appends import Search
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.note import (
    Note,
    format_note,
    parse_note,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.projection_check import Trial

OLD, NEW = "24.10.14", "26.0.4"
NOTE = Note(OLD, NEW, [], 0, "noon", "monday")
ROLES = {"es1": "voting", "es2": "voting", "es3": "voting", "es4": "read_only"}
HOSTS = {host: {"nodes": [{"name": name, "role": role} for name in "ab"]} for host, role in ROLES.items()}
PLAN: t.Any = {"cluster_name": "orders", "version": NEW, "hosts": HOSTS}
FAULTS: dict[str, list[object]] = {
    "format": [2, None],
    "is_paused": ["yes"],
    "old": [None],
    "new": ["latest"],
    "projections": ["p", ["a", 1, "z"]],
    "position": [-1, "7"],
    "time": [1],
    "backup": [1],
}


def test_a_damaged_or_later_note_is_refused() -> None:
    assert parse_note(format_note(NOTE)) == NOTE
    with pytest.raises(FormatError):
        parse_note("[]")
    for key, values in FAULTS.items():
        for value in values:
            with pytest.raises(FormatError):
                parse_note(json.dumps({**json.loads(format_note(NOTE)), key: value}))


def test_the_restore_point_is_the_best_of_all_hosts() -> None:
    ages = {"old": 9000, "new": 5, "from a wrong clock": -9000}
    last = [{"backup": {"name": name, "age": age}, "uploaded": {"age": abs(age)}} for name, age in ages.items()]
    assert way_back.add_restore_point(NOTE, [{}, *last], "now")[4:6] == ("now", "new")
    assert way_back.add_restore_point(NOTE, last[:1], "now")[4:6] == (None, "old")
    assert way_back.add_restore_point(NOTE, [{}], "now")[4:6] == (None, None)


def test_replicas_and_lost_hosts_cannot_keep_the_old_version_in_a_pause() -> None:
    assert way_back.list_voting_hosts(PLAN | {"lost": ["es2"]}) == ["es1", "es3"]
    assert way_back.explain_no_pause(PLAN | {"lost": ["es2"]}, "21.10.2", "21.10.11") == ""
    assert "only one host" in way_back.explain_no_pause(PLAN | {"lost": ["es2", "es3"]}, OLD, NEW)


@pytest.mark.parametrize(("lost", "more"), [([], ""), (["es2"], " -e lost=es2")])
def test_the_commands_name_the_right_versions_and_the_lost_hosts(lost: list[str], more: str) -> None:
    plan = PLAN | {"lost": lost}
    *_said, finish, abandon = way_back.format_pause(plan, NOTE, ["es3"], [])
    assert finish.endswith(f"rolling_upgrade -e upgrade_accept={NEW}{more}`")
    assert abandon.endswith(f"eventstore_version={OLD} -e upgrade_abandon={NEW}{more}`")
    hint = way_back.report_broken(plan, NOTE, [Trial("p")], "", [], []).hint
    assert "discards the events since noon" in hint
    without_lost = " --limit '!es2'" if lost else ""
    assert f"stop -e eventstore_version={NEW} -e stop_cluster=orders{without_lost}`" in hint
    assert f"={OLD} -e preflight_last_version={OLD} -e restore_until=noon -e stop_cluster=orders{more}`" in hint
    _text, refusal = way_back.judge_log(plan | {"version": OLD}, NOTE, Search("0@a"), old_leads=True)
    assert refusal
    assert f"eventstore_version={NEW} -e upgrade_accept={NEW}{more}`" in refusal.hint
    assert refusal.hint.endswith(f"`-e upgrade_accept={OLD}`")


def test_both_ways_back_to_23_10_6_name_the_loss_of_checkpoints() -> None:
    problem = way_back.report_broken(PLAN, Note("23.10.6", OLD), [Trial("p")], "es3", [], [])
    assert ["checkpoints" in remedy.discards for remedy in problem.remedies] == [False, True, True]
    assert "move_leader_to=es3" in problem.hint
