# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows of test_yaml_conditions.py for upgrades, rolling restarts and hooks. Each runs on host a of a and b."""

from __future__ import annotations

import typing as t

Variables = dict[str, t.Any]


def decided(**fields: object) -> Variables:
    return {"upgrade_decision": {"changing": ["a", "b"], "stopped": [], "goes_back": False, **fields}}


def unfinished(*hosts: str) -> Variables:
    return {"services_ready": {"unfinished": hosts}}


def hooks(**state: bool) -> Variables:
    return {"services_hooks": state}


COMMON: Variables = {**decided(), "hostvars": {name: {"inventory_hostname": name} for name in "ab"}}
DRY: Variables = {"ansible_check_mode": True}
FIRST, SECOND = ({"upgrade_first": {"hosts": [host]}} for host in "ab")
UNFINISHED, FINISHED = hooks(is_unfinished=True), hooks(is_unfinished=False)

TABLES: dict[tuple[str, ...], tuple[list[Variables], list[Variables]]] = {
    ("tasks/upgrade_check", "upgrade.inspect", "register", "== 'services_results'"): ([{}], []),
    ("tasks/upgrade_stage", "Install the version"): ([{}], [decided(changing=["b"])]),
    ("tasks/upgrade_stage", "upgrade.write_note"): ([{}, decided(changing=["b"])], []),
    ("rolling_upgrade", "hooks.check", "may_pause"): ([decided(pauses=True)], [decided(pauses=False)]),
    ("tasks/upgrade_resume", "Start the stopped hosts"): ([decided(stopped=["a"])], [{}, decided(stopped=["a"]) | DRY]),
    ("tasks/upgrade_progress", "upgrade.refuse"): (
        [{"upgrade_progress": {"is_stuck": True}}],
        [{"upgrade_progress": {"is_stuck": False}}],
    ),
    ("tasks/full_stop", "Start the first host alone"): ([FIRST], [SECOND]),
    ("tasks/full_stop", "Start the other hosts"): ([SECOND], [FIRST]),
    ("full_stop_upgrade", "full_stop.stop"): ([{}], [DRY]),
    **{(name, "upgrade.finish"): ([{}], []) for name in ("rolling_upgrade", "full_stop_upgrade")},
    ("services/turn", "Do the work"): ([{"services_turn": {"is_now": True}}], [{"services_turn": {"is_now": False}}]),
    ("services/turn", "Do the work", "file", "== 'with_hooks.yml'"): (
        [{"services_turn": {"has_hooks": True}}],
        [{"services_turn": {"has_hooks": False}, "services_work": "patch.yml"}],
    ),
    ("patch", "hooks.check", "updates"): ([{}], []),
    **{
        (name, "include_role finish_all_hooks"): ([unfinished("b")], [unfinished()])
        for name in ("rolling_restart", "patch", "move_data")
    },
    ("services/finish_all_hooks", "include_tasks finish_hooks"): ([unfinished("a")], [unfinished("b")]),
    ("tasks/scale", "Finish the hooks of a host that was stopped"): ([UNFINISHED], [FINISHED]),
    ("tasks/promote_run", "Finish the hooks of a host that was stopped"): (
        [UNFINISHED | {"promotion": {"left_stopped": ["b"]}}],
        [UNFINISHED | {"promotion": {"left_stopped": ["a"]}}],
    ),
    ("services/finish_hooks", "include_tasks repeat_hooks"): ([hooks(repeats=True)], [hooks(repeats=False)]),
    **{
        (name, "Finish the hooks of a host that was stopped", "services_turns_are_over"): ([{}], [])
        for name in ("tasks/scale", "tasks/promote_run")
    },
}
