# SPDX-License-Identifier: GPL-3.0-or-later
"""The rows of test_yaml_conditions.py for upgrades, rolling restarts and hooks. Each runs on host a of a and b."""

from __future__ import annotations

import typing as t

from tests.unit.playbooks.yaml_tasks import ROOT, load

Variables = dict[str, t.Any]


def status(**fields: object) -> Variables:
    return {"__upgrade_status": {"upgrading": ["a", "b"], "stopped": [], "problems": [], "begun": False, **fields}}


def on(host: str, **variables: object) -> Variables:
    return {"hostvars": {name: {"inventory_hostname": name, **(variables if name == host else {})} for name in "ab"}}


def roll(leader: str, *services: str) -> Variables:
    plan = {"master": leader, "wanted": {"a": services, "b": []}}
    return {"__rolling_plan": plan, "rolling_plan": plan}


def led_by(host: str) -> Variables:
    return {"__upgrade_leader": host, "ansible_facts": {"es_gossip": {"master": {"host": host}}}}


def hooks(**state: bool) -> Variables:
    return {"services_hooks": state}


DISABLED: Variables = {"upgrade_reviewed": {"disabled": ["$streams"]}}
COMMON: Variables = {
    **load(ROOT / "roles/upgrade/defaults/main.yml"),
    **load(ROOT / "roles/upgrade/vars/main.yml"),
    **load(ROOT / "roles/rolling/defaults/main.yml"),
    **load(ROOT / "roles/rolling/vars/main.yml"),
    **status(),
    **on("a"),
    **led_by("b"),
    "upgrade_hop": {"one_way": ["a new index"]},
}
DRY: Variables = {"ansible_check_mode": True}
NO_HOP: Variables = {"upgrade_hop": {}}
PAUSE: Variables = {"upgrade_pause": "true"}
BACK: Variables = {"upgrade_abandon": "26.0.4"}
LAST: Variables = {"upgrade_last_turn": True, "rolling_last_turn": True}
PAUSED: Variables = {"upgrade_turn": {"paused": True}}
GOES_ON: Variables = {"upgrade_turn": {"checked": True, "paused": False}}
REPOSITORY: Variables = {"upgrade_inspected": {"nodes": [1]}, "eventstore_backup_repository": "/backups"}
WITHOUT_B: Variables = {"ansible_play_hosts": ["a"]}
WITH_HOOKS: Variables = {"eventstore_turn": {"after": ["a.yml"]}}
STOPPED, FAILED, UPGRADED = status(stopped=["b"]), status(problems=["x"]), status(upgrading=["b"])
RESTARTED = on("a", services_results={"results": []})
UNFINISHED, FINISHED = hooks(is_unfinished=True), hooks(is_unfinished=False)

TABLES: dict[tuple[str, ...], tuple[list[Variables], list[Variables]]] = {
    ("upgrade/hop", "es_cut"): ([REPOSITORY], [REPOSITORY | NO_HOP, REPOSITORY | {"eventstore_backup_repository": ""}]),
    ("upgrade/hop", "es_upgrade step=review", "cluster", "== [1]"): ([{"upgrade_previous": {"cluster": [1]}}], []),
    ("upgrade/hop", "set_fact", "services_results", "== {}"): ([RESTARTED], []),
    ("upgrade/stage", "es_machine"): ([{}], [UPGRADED]),
    ("upgrade/stage", "es_machine", "parts", " is contains 'software'"): (
        [{"preflight_look": {"software_installed": True}}, BACK | {"preflight_look": {"software_installed": False}}],
        [BACK | {"preflight_look": {"software_installed": True}}],
    ),
    ("upgrade/stage", "es_upgrade"): ([{}, UPGRADED], []),
    ("upgrade/prepare", "es_hooks", "has_turn"): ([{}], [UPGRADED]),
    ("upgrade/prepare", "es_hooks", "may_pause"): ([PAUSE], [{}]),
    ("upgrade/prepare", "es_backlogs"): ([{}], [STOPPED, NO_HOP]),
    ("upgrade/prepare", "meta end_play"): ([{}], [STOPPED, FAILED, on("b", **UNFINISHED)]),
    ("upgrade/prepare", "include_role finish_hooks"): (
        [UNFINISHED, UNFINISHED | BACK | UPGRADED],
        [FINISHED, UNFINISHED | BACK],
    ),
    ("upgrade/back", "es_upgrade"): ([STOPPED], [{}, STOPPED | BACK]),
    ("upgrade/back", "es_upgrade", "hosts", "== ['b']"): ([STOPPED], []),
    ("upgrade/back", "include_tasks bring"): ([STOPPED, FAILED], [{}]),
    ("upgrade/back", "include_tasks bring", "upgrade_brought", "== ['b']"): ([STOPPED], [STOPPED | DRY]),
    ("upgrade/bring", "Restart the services", "services_revive"): ([{}], [{"upgrade_stop_all": True}]),
    ("upgrade/status", "Check that the upgrade can continue"): ([FAILED], [{}]),
    ("upgrade/next", "es_upgrade step=turn"): ([{}, BACK, led_by("a") | LAST], [led_by("a"), RESTARTED, UPGRADED, DRY]),
    ("upgrade/rest", "meta end_play"): ([on("b", **PAUSED), status(upgrading=[])], [on("b", **GOES_ON)]),
    ("upgrade/restart", "es_upgrade step=turn"): ([{}], []),
    ("upgrade/restart", "es_upgrade step=turn", "hosts", "== ['a']"): ([{}], []),
    ("upgrade/restart", "import_role in_turn"): ([GOES_ON, {"upgrade_turn": {}}], [PAUSED]),
    ("upgrade/turn", "include_role resume_hooks"): ([{}], [BACK, FINISHED]),
    ("upgrade/turn", "Skip this host if it has"): ([DRY, UPGRADED, {"upgrade_done": True}], [{}]),
    ("upgrade/turn", "Skip this host if it runs"): ([led_by("a")], [{}, led_by("a") | LAST]),
    ("upgrade/turn", "set_fact upgrade_done"): ([GOES_ON], [PAUSED]),
    ("upgrade/stop", "Wait until the nodes are in sync"): ([{}], [status(begun=True)]),
    ("upgrade/stop", "Stop the services of the previous"): ([{}], [led_by("a"), UPGRADED]),
    ("upgrade/stop", "Stop the services of the leader"): ([led_by("a")], [{}, led_by("a") | UPGRADED]),
    ("full_stop_upgrade", "include_role stop.yml"): ([{}], [DRY]),
    ("full_stop_upgrade", "es_upgrade step=finish"): ([{}, NO_HOP], []),
    ("upgrade/restart", "es_upgrade step=resume"): ([DISABLED | GOES_ON], [GOES_ON]),
    ("rolling_upgrade", "Enable the projections that"): ([DISABLED, DISABLED | NO_HOP], [{}]),
    ("rolling_upgrade", "es_upgrade step=finish"): ([{}, NO_HOP, PAUSE], []),
    ("rolling_upgrade", "es_upgrade step=forget"): ([BACK, {"upgrade_pause": "false"}, PAUSE | NO_HOP], [PAUSE]),
    ("rolling_upgrade", "Wait until the cluster is stable", "quorum_version"): ([{}, PAUSE | NO_HOP], [PAUSE]),
    ("rolling_upgrade", "Wait until the cluster is stable", "quorum_done", "== ''"): ([PAUSE], [NO_HOP]),
    ("rolling/turn", "meta end_play"): ([roll("b")], [roll("b", "es")]),
    ("rolling/turn", "import_role in_turn", "services_only", "== ['es']"): (
        [roll("b", "es"), roll("a", "es") | LAST],
        [roll("a", "es")],
    ),
    ("rolling/main", "include_role resume_hooks"): ([{}], [FINISHED]),
    ("rolling/patch", "include_role resume_hooks"): ([{}], [FINISHED]),
    ("rolling/patch", "Skip the leader"): ([led_by("a")], [{}, led_by("a") | LAST]),
    ("rolling/patch", "Update this host", "tasks_from", "== 'turn'"): ([WITH_HOOKS], [{}]),
    ("rolling/update", "include_tasks", "file", "== 'patch.yml'"): ([WITH_HOOKS], []),
    ("rolling/check", "es_hooks", "has_turn"): ([roll("a", "es")], [roll("a")]),
    ("rolling_restart", "es_hooks", "has_turn"): ([roll("a", "es")], [roll("a")]),
    ("patch", "es_hooks", "kinds", "| sort == ['after', 'before', 'patch']"): ([{}], []),
    **{
        (name, "include_role finish_all_hooks"): ([on("b", **UNFINISHED)], [on("b", **hooks(skipped=True))])
        for name in ("rolling/check", "rolling_restart", "patch", "move_data")
    },
    ("scaling/main", "Finish the hooks of a host that was stopped"): ([UNFINISHED], [FINISHED]),
    ("tasks/promote_run", "Finish the hooks of a host that was stopped"): (
        [UNFINISHED | {"promotion": {"left_stopped": ["b"]}}],
        [UNFINISHED | {"promotion": {"left_stopped": ["a"]}}],
    ),
    ("services/resume_hooks", "include_tasks finish_hooks"): ([UNFINISHED], [FINISHED]),
    ("services/finish_hooks", "include_tasks repeat_hooks"): (
        [UNFINISHED, hooks(is_unfinished=True, can_defer=True) | {"services_turns_are_over": True}],
        [FINISHED, FINISHED | {"services_turns_are_over": True}, hooks(is_unfinished=True, can_defer=True)],
    ),
    **{
        (name, "Finish the hooks of a host that was stopped", "services_turns_are_over"): ([{}], [])
        for name in ("scaling/main", "tasks/promote_run")
    },
    ("services/confirm_hooks", "es_refuse"): (
        [on("b", services_waiting_for_hooks=["a", "b"]) | WITHOUT_B],
        [on("b", services_waiting_for_hooks=["a", "b"]), on("a", services_waiting_for_hooks=["a"]) | WITHOUT_B],
    ),
    ("services/turn", "es_hooks has_before_failed"): ([hooks(is_in_before=True)], [{}, UNFINISHED]),
    ("upgrade/prepare", "Wait until the nodes are in sync, before"): (
        [on("b", **UNFINISHED)],
        [{}, on("b", **UNFINISHED) | BACK],
    ),
    ("services/check_hooks", "es_hooks"): ([WITH_HOOKS], [{"eventstore_turn": None}]),
    ("services/after_hooks", "es_hooks"): ([UNFINISHED], [FINISHED]),
    ("quorum/failed", "es_report", "outcome", "| length > 0"): ([UNFINISHED], [{}, FINISHED]),
}
