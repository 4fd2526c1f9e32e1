# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller decides for es_data, es_move_data, es_scavenge and es_patch. Their work on the host is a mock."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_scavenge
from ansible_collections.eventstore.cluster.plugins.action.internal import es_data, es_move_data, es_patch
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import logs

Result = dict[str, t.Any]


def make_action(plugin: t.Any, arguments: Result, result: Result | None = None, **variables: object) -> t.Any:
    action = object.__new__(plugin.ActionModule)
    action._task = mock.Mock(args=dict(arguments), check_mode=False, async_val=0, delegate_to=None)
    action.variables = {"inventory_hostname": "es1", **variables}
    action.run_module = lambda **_how: dict(result or {"failed": True})
    return action


def test_only_logs_are_removed_on_windows() -> None:
    task, host = {"directories": ["C:/logs"], "days": 30, "state": "absent"}, mock.Mock()
    with mock.patch.object(logs, "remove_old", return_value={}) as remove:
        with pytest.raises(HostError, match="Nothing was removed"):
            make_action(es_data, task).on_windows(host)
        make_action(es_data, {**task, "content": "logs"}).on_windows(host)
    remove.assert_called_once_with(host, ["C:/logs"], 30)


@pytest.mark.parametrize(
    ("days", "removed", "lines"),
    [(0, ["/a"], ["removed the logs in /a"]), (30, [], ["no logs are older than 30 days"]), (None, ["/a"], [])],
)
def test_a_removed_database_is_not_described_as_logs(days: int | None, removed: list[str], lines: list[str]) -> None:
    assert list(make_action(es_data, {"days": days}).describe({"removed": removed})) == lines


@pytest.mark.parametrize(("check", "lines"), [(False, []), (True, ["the data of /a would move to /b"])])
def test_a_dry_run_says_where_the_data_would_move(check: bool, lines: list[str]) -> None:
    action = make_action(es_move_data, {})
    action.variables = {"ansible_check_mode": check, "inventory_hostname": "es1"}
    assert list(action.describe({"moves": [{"from": "/a", "to": "/b"}]})) == lines
    action.variables["preflight_together"] = {"absent": {action.host: "down"}}
    first = [f"{line}, first and without hooks, because the node is down" for line in lines]
    assert list(action.describe({"moves": [{"from": "/a", "to": "/b"}]})) == first


@pytest.mark.parametrize(
    ("arguments", "has_plan", "job"),
    [
        ({"state": "stopped"}, True, "of-es2-scavenge"),
        ({"state": "stopped", "job": "own"}, True, "own"),
        ({"state": "stopped"}, False, None),
        ({}, True, None),
    ],
)
def test_a_stop_names_the_job_of_the_host_that_it_runs_on(arguments: Result, has_plan: bool, job: str | None) -> None:
    plan = {"hosts": {"es1": "of-es1", "es2": "of-es2"}} if has_plan else None
    action = make_action(es_scavenge, arguments, preflight_plan=plan)
    action._task.delegate_to = "es2"
    with mock.patch(f"{es_scavenge.__name__}.settings.build_unit_prefix", str):
        action.run_on_posix()
    assert action._task.args.get("job") == job


@pytest.mark.parametrize(
    ("skips", "code", "fails"),
    [(True, "data-corrupt", False), (True, "scavenge-repeats-deletion", True), (False, "data-corrupt", True)],
)
def test_the_playbook_goes_on_only_past_a_corrupt_node(skips: bool, code: str, fails: bool) -> None:
    refusal = {"failed": True, "codes": [code], "exception": "traceback"}
    result = make_action(es_scavenge, {}, refusal, __scavenge_skips_corrupt=skips).run_on_posix()
    assert result["failed"] == ("exception" in result) == fails


@pytest.mark.parametrize(
    ("found", "words"),
    [
        ({"unattended_reboot": "02:00"}, "These reboots ignore the quorum"),
        ({"pinned_release": "is pinned"}, "es1: is pinned"),
        ({"kept_back": ["libc6"]}, "apt does not update libc6"),
    ],
)
def test_what_undermines_patching_causes_a_warning(found: Result, words: str) -> None:
    (warning,) = make_action(es_patch, {"update": False}, found).run_on_posix()["warnings"]
    assert words in warning


@pytest.mark.parametrize(
    ("found", "line"),
    [
        ({}, "0 updates installed; no reboot needed"),
        ({"updates": list("abcde")}, "5 updates installed (a, b, c, d, e); no reboot needed"),
        ({"updates": list("abcdef")}, "6 updates installed (a, b, c, d, e, 1 more); no reboot needed"),
        (
            {"reboot": ["a"], "after_reboot": ["b"]},
            "0 updates installed; must reboot: a; 1 can be installed only after that",
        ),
        ({"not_booted": "9.9"}, "0 updates installed; no reboot needed; has not booted kernel 9.9"),
    ],
)
def test_one_line_says_what_was_patched(found: Result, line: str) -> None:
    assert list(make_action(es_patch, {}).describe({"updates": [], "reboot": [], **found})) == [line]
