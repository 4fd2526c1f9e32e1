# SPDX-License-Identifier: GPL-3.0-or-later
"""Ansible's parser loads each hook before the first stop. Only a fault that the hook is sure to meet is refused."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.support.ansible_runs import WITHOUT_CONFIG, run_playbook

UNKNOWN = "- example.balancer.member: {state: enabled}"
FILES = {
    "hooks/good.yml": "- debug: {}",
    "hooks/bad.yml": UNKNOWN,
    "hooks/remove.yml": "- debug: {}",
    "roles/services/tasks/remove.yml": "- debug: {}",
    "hooks/parts/outer.yml": "- include_tasks: inner.yml",
    "hooks/parts/inner.yml": UNKNOWN,
    "roles/balancer/tasks/main.yml": "- include_tasks: more.yml",
    "roles/balancer/tasks/more.yml": "- debug: {}",
    "roles/balancer/tasks/bad.yml": UNKNOWN,
    "roles/tools/tasks/main.yml": "- debug: {}",
    "roles/tools/library/pool_member.py": "",
}
REFUSED = [
    (UNKNOWN, "example.balancer.member"),
    (f"{UNKNOWN}\n  when: false", "example.balancer.member"),  # Ansible resolves the module all the same
    ("- {debug: {}, wehn: true}", "wehn"),
    ("- {block: [debug: {}], rescue: [no_such_module: {}]}", "no_such_module"),
    ("- import_role: {name: absent}", "absent"),
    ("- include_role: {name: absent}", "absent"),
    ("- {include_role: {name: absent}, tags: [balancer]}", "absent"),
    ("- {block: [debug: {}], always: [ansible.builtin.include_role: {name: example.balancer.pool}]}", "pool"),
    ("- include_role: {name: balancer, tasks_from: absent}", "absent"),
    ("- include_role: {name: balancer, tasks_from: bad}", "example.balancer.member"),
    ("- import_tasks: absent.yml", "absent.yml"),
    ("- import_tasks: bad.yml", "example.balancer.member"),
    ("- include_tasks: {file: bad.yml}", "example.balancer.member"),
    ("- include_tasks: parts/outer.yml", "example.balancer.member"),
    ("- import_tasks: parts/outer.yml", "example.balancer.member"),
    ("- {include_tasks: bad.yml, when: x}\n- include_tasks: bad.yml", "example.balancer.member"),
    ("- include_tasks: remove.yml", "roles/services/tasks/remove.yml"),
    ("- {include_tasks: ./remove.yml, when: has_balancer}", "roles/services/tasks/remove.yml"),
]
PASSED = [
    [""],
    ["- import_tasks: remove.yml"],
    ["- import_tasks: good.yml\n- include_tasks: good.yml"],
    ["- import_tasks: '{{ kind }}.yml'"],
    ["- include_tasks: '{{ registered.stdout }}'\n- include_role: {name: '{{ chosen }}'}"],
    ["- include_role: {name: balancer, tasks_from: '{{ chosen }}'}"],
    ["- include_role: {name: balancer}\n- import_role: {name: balancer}"],
    ["- {include_tasks: ITSELF, when: again}"],
    ["- {ping: {}, collections: [ansible.builtin]}"],
    ["- include_role: {name: tools}", "- pool_member: {}"],
]
WARNED = [
    ["- {include_role: {name: absent}, when: has_balancer}"],
    ["- {include_role: {name: absent}, loop: '{{ balancers }}'}"],
    ["- {include_role: {name: absent}, with_items: []}"],
    ["- {include_role: {name: absent}, tags: [never]}"],
    ["- {block: [include_tasks: bad.yml], when: has_balancer}"],
    ["- {import_tasks: parts/outer.yml, when: has_balancer}"],
    ["- {include_tasks: parts/outer.yml, when: has_balancer}"],
    ["- {block: [include_role: {name: absent}], rescue: [debug: {}]}"],
    ["- {block: [debug: {}], rescue: [include_role: {name: absent}]}"],
    ["- include_tasks: written-by-an-earlier-task.yml"],
    ["- import_tasks: '{{ services_file | dirname }}/good.yml'"],
    ["- include_role: {name: '{{ chosen }}'}", "- module_of_that_role: {}"],
]
CASES = [[text] for text, _said in REFUSED] + PASSED + WARNED
# Without 'after' hooks, the step does not connect to the host.
CHECK = """
- eventstore.cluster.es_step: {run: "{{ step | default('hooks.begin') }}", has_turn: "{{ has_turn | default(omit) }}"}
  register: checked
  ignore_errors: true
"""
PLAY = """
- hosts: all
  gather_facts: false
  vars: {kind: good}
  roles: [services]
  tasks:
    - debug:
        msg: REFUSED {% for host in groups.all if hostvars[host].checked is failed %}{{ host }} {% endfor %}END
      run_once: true
"""


@pytest.fixture(scope="module")
def output(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Check each case as a host of one run, because only a real task has Ansible's loaders."""
    project = tmp_path_factory.mktemp("project")
    files = {**FILES, "roles/services/tasks/main.yml": CHECK, "play.yml": PLAY}
    hosts: dict[str, dict[str, object]] = {}
    for number, texts in enumerate(CASES):
        own = {f"hooks/case{number}-{position}.yml": text for position, text in enumerate(texts)}
        files.update({name: text.replace("ITSELF", Path(name).name) for name, text in own.items()})
        hosts[f"case{number}"] = {"eventstore_turn": {"before": list(own)}}
    hosts["early"] = {"eventstore_turn": {"before": ["hooks/bad.yml"]}, "step": "hooks.check", "has_turn": True}
    files["hosts.json"] = json.dumps({"all": {"hosts": hosts, "vars": {"ansible_connection": "local"}}})
    for name, text in files.items():
        (project / name).parent.mkdir(parents=True, exist_ok=True)
        (project / name).write_text(text)
    done = run_playbook("-i", "hosts.json", "play.yml", cwd=project, environment=WITHOUT_CONFIG)
    assert done.returncode == 0, done.stdout + done.stderr
    return " ".join((done.stdout + done.stderr).split())


def is_refused(output: str, host: str) -> bool:
    return host in output.partition("REFUSED")[2].partition("END")[0].split()


@pytest.mark.parametrize(("text", "said"), REFUSED)
def test_a_hook_that_cannot_load_is_refused(output: str, text: str, said: str) -> None:
    host = f"case{CASES.index([text])}"
    assert is_refused(output, host)
    assert said in output.partition(f"{host}-0.yml cannot be loaded")[2].partition("Correct the file")[0]


@pytest.mark.parametrize("texts", PASSED)
def test_a_hook_that_works_passes(output: str, texts: list[str]) -> None:
    host = f"case{CASES.index(texts)}"
    assert not is_refused(output, host)
    assert f"{host}-" not in output


@pytest.mark.parametrize("texts", WARNED)
def test_a_fault_that_the_hook_may_never_meet_is_a_warning(output: str, texts: list[str]) -> None:
    host = f"case{CASES.index(texts)}"
    assert not is_refused(output, host)
    assert f"{len(texts) - 1}.yml may fail" in output.partition(f"{host}-")[2][:20]


def test_an_own_play_only_warns_before_its_turn_because_a_later_play_can_bring_modules(output: str) -> None:
    assert not is_refused(output, "early")
    assert "bad.yml may fail" in output
