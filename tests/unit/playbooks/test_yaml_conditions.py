# SPDX-License-Identifier: GPL-3.0-or-later
"""Truth tables of the conditions that protect data, evaluated by Ansible."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import typing as t

import pytest

from tests.unit.playbooks import access_conditions, roll_conditions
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
DRY = {"ansible_check_mode": True}


def promotion(**fields: object) -> Variables:
    return {"promotion": {"stops": ["a", "b"], "prepares": True, "only_previews": False, **fields}}


# (File, selector or start of the name, keyword or argument if not `when`, its test)
# -> variables that make it true, and false.
TABLES: dict[tuple[str, ...], tuple[list[Variables], list[Variables]]] = {
    **roll_conditions.TABLES,
    **access_conditions.TABLES,
    ("promote", "promote.end_preview"): ([promotion(only_previews=True)], [promotion()]),
    ("promote", "promote.decide is_stopped"): ([promotion(is_full_stop=True)], [promotion(is_full_stop=False)]),
    ("promote", "promote.hold"): ([promotion()], [promotion(stops=["b"]), promotion(only_previews=True)]),
    ("scale", "es_service =absent"): ([{"scale_step": {"left": ["a"]}}], [{"scale_step": {"left": ["b"]}}]),
    ("services/write", "set_fact services_is_written"): ([{}], [{"services_suffix": ".26.0.4"}]),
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
