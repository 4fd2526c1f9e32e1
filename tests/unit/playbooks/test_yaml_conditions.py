# SPDX-License-Identifier: GPL-3.0-or-later
"""Truth tables of the conditions that protect data, evaluated by Ansible."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import typing as t

import pytest

from tests.unit.playbooks import roll_conditions
from tests.unit.playbooks.yaml_tasks import ROOT, find, list_tasks, load

# In its own process, because Ansible's collection loader would take over the imports of all later tests.
EVALUATE = """
import json, sys
from ansible import template
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import init_plugin_loader

init_plugin_loader()
trust = getattr(template, "trust_as_template", str)  # from ansible-core 2.19 on
mark = lambda v: trust(v) if type(v) is str else list(map(mark, v)) if type(v) is list else v
for case in json.load(sys.stdin, object_hook=lambda d: {k: mark(v) for k, v in d.items()}):
    try:
        print(template.Templar(DataLoader(), case["vars"]).template(case["text"]))
    except Exception as error:
        print(repr(str(error)))
"""
Variables = dict[str, t.Any]
COMMON: Variables = {
    **load(ROOT / "roles/services/defaults/main.yml"),
    **load(ROOT / "roles/services/vars/main.yml"),
    **roll_conditions.COMMON,
    "inventory_hostname": "a",
    "ansible_check_mode": False,
    "ansible_play_hosts": ["a", "b"],
    "ansible_play_hosts_all": ["a", "b"],
    "preflight_plan": {"cluster_name": "prod", "cluster": {}, "hosts": {"a": {}, "b": {}}},
}
DRY, REMOVE = {"ansible_check_mode": True}, {"database_remove_data": "prod"}


def backup(*codes: str, schedule: str = "daily") -> Variables:
    return {"hostvars": {"a": {}, "b": {"eventstore_backup_schedule": schedule, "backup_made": {"codes": codes}}}}


def gossip(can_lose: int) -> Variables:
    members = [{"host": host, "in_sync": True} for host in "abc"]
    return {"ansible_facts": {"es_gossip": {"has_quorum": True, "can_lose": can_lose, "members": members}}}


def promotion(**fields: object) -> Variables:
    return {"promotion": {"stops": ["a", "b"], "new": [], "returning": ["b"], "rewound": ["b"], **fields}}


SOURCE, TARGET = ({"scaling_step": {"host": host, "others": [other]}} for host, other in ("ba", "ab"))
FULL_DISK = backup("backup-storage")
# (File, selector or start of the name, keyword or argument if not `when`, its test)
# -> variables that make it true, and false.
TABLES: dict[tuple[str, ...], tuple[list[Variables], list[Variables]]] = {
    **roll_conditions.TABLES,
    ("scavenge", "include_tasks back_up.yml"): (
        [backup()],
        [backup(schedule=""), backup() | {"scavenge_backup": "false"}],
    ),
    ("scavenge", "es_refuse scavenge_backup_codes"): (
        [backup(), FULL_DISK | {"scavenge_backup": "true"}, FULL_DISK | {"eventstore_scavenge_backup": True}],
        [FULL_DISK],
    ),
    ("scavenge", "es_scavenge", "verify"): ([{}], [{"scavenge_verify": "false"}]),
    ("backup", "es_backup", "ignore_errors"): (
        [{"__backup_choice": {"is_last": False}, "__backup_tried": {"b": True}}],
        [{"__backup_choice": {"is_last": last}, "__backup_tried": {"b": last}} for last in (True, False)],
    ),
    ("remove", "fail database_remove_data"): (
        [{"database_remove_data": name} for name in ("test", True)],
        [{}, REMOVE],
    ),
    ("remove", "fail services_failed"): ([REMOVE | {"ansible_play_hosts": ["a"]}], [REMOVE]),
    ("services/data", "es_data"): ([REMOVE], [{}, {"database_remove_data": ""}]),
    ("services/data", "es_data", "check_mode"): ([DRY, {"services_check_data": True}], [{}]),
    ("services/service", "es_service", "start_empty"): ([{"start_empty": "a,b"}], [{}, {"start_empty": "ab"}]),
    ("stop", "es_refuse can_lose"): (
        [gossip(1), gossip(1) | {"stop_cluster": "test"}],
        [gossip(2), gossip(1) | {"stop_cluster": "prod"}],
    ),
    ("clone", "es_refuse eventstore_clone_of"): (
        [{}, {"eventstore_clone_of": "prod"}],
        [{"eventstore_clone_of": "live"}],
    ),
    ("restore", "include_tasks __restore_task", "__restore_only_plans"): ([DRY], [{}]),
    ("clone", "include_tasks __restore_task", "__restore_only_plans"): ([DRY, {}], []),
    ("promote", "es_refuse unconfirmed"): ([promotion(unconfirmed=["x"])], [promotion(unconfirmed=[])]),
    ("promote", "es_promotion is_stopped"): ([promotion(is_full_stop=True)], [promotion(is_full_stop=False)]),
    ("promote", "es_promotion state=aside"): (
        [promotion(returning=["a"])],
        [promotion(), promotion(returning=["a"]) | DRY],
    ),
    ("promote", "es_promotion state=rewound"): ([promotion(rewound=["a"])], [promotion(returning=["a"])]),
    ("scaling/convert_seed", "es_backup"): ([SOURCE], [TARGET]),
    ("scaling/convert_seed", "es_restore state=None"): ([TARGET], [SOURCE]),
    ("scale", "es_service =absent"): ([{"scaling_step": {"left": ["a"]}}], [{"scaling_step": {"left": ["b"]}}]),
    ("upgrade/prepare", "es_hooks", "services_has_turn"): (
        [{"__upgrade_status": {"upgrading": ["a", "b"], "stopped": ["b"]}}],
        [{"__upgrade_status": {"upgrading": [host], "stopped": ["a"]}} for host in "ab"],
    ),
    ("scavenge", "es_scavenge", "serial", "| string == '1'"): ([{}], [{"scavenge_stop": "true"}]),
    ("services/write", "set_fact services_is_written"): ([{}], [{"services_suffix": ".26.0.4"}]),
    ("services/state", "es_service", "redefine", " is contains('all')"): (
        [{"services_is_written": True, "preflight_plan": {"version": "26.0.4"}}],
        [{"preflight_plan": {"version": "26.0.4"}}],
    ),
    ("stop", "es_service", "cluster", ".override"): ([{"stop_cluster": "prod"}], [{}]),
    ("scaling/convert_isolate", "es_promotion state=aside"): ([SOURCE], [TARGET]),
    ("clean_logs", "fail clean_logs_days"): ([{"clean_logs_days": days} for days in ("", "12h", 0.5)], [{}]),
    **{
        (name, f"es_refuse {result}.{field}"): ([{result: {field: ["x"]}}], [{result: {field: []}}])
        for name, result, field in [
            ("recover", "recover_order", "problems"),
            ("take_over", "take_over_plan", "problems"),
            ("move_data", "move_left", "moves"),
            ("tasks/repair_node", "__repair_plan", "left"),
        ]
    },
}


def build_case(given: Variables, name: str, selector: str, key: str = "", test: str = "| bool") -> Variables:
    named = [task for task in list_tasks(name) if str(task.get("name")).startswith(selector)]
    task = named[0] if named else find(name, selector)
    conditions = [f"tested{test}"] if key else task.when
    tested = {**task.vars, **task.args}.get(key, task.get(key))
    text = "{% if true" + "".join(f" and ({each})" for each in conditions) + " %}yes{% else %}no{% endif %}"
    return {"text": text, "vars": {**COMMON, **task.vars, **given, "tested": tested}}


def test_safety_conditions() -> None:
    rows = [
        (key, given, answer)
        for key, table in TABLES.items()
        for answer, side in zip(("yes", "no"), table)
        for given in side
    ]
    answers = subprocess.check_output(
        [sys.executable, "-c", EVALUATE],
        input=json.dumps([build_case(given, *key) for key, given, _ in rows]),
        env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "collections")},
        text=True,
        timeout=120,
    ).splitlines()
    assert len(answers) == len(rows)
    wrong = [f"{key} with {given}: {got}" for (key, given, expected), got in zip(rows, answers) if got != expected]
    if wrong:
        pytest.fail("\n".join(wrong))
