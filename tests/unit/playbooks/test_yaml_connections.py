# SPDX-License-Identifier: GPL-3.0-or-later
"""What the YAML hands to the code arrives. Ansible says nothing about a variable that is missing, or is never read."""

from __future__ import annotations

import functools
import re

import pytest

from ansible_collections.eventstore.cluster.plugins.action.es_step import derive_spec, find_step
from tests.unit.playbooks.yaml_tasks import PLAYBOOKS, ROOT, TASK_FILES, TASKS, VARS_FILES, Task, find, list_tasks

ALL = [task for path in PLAYBOOKS for task in list_tasks(path.stem)]
# A file, and steps that it runs in this order. A node that starts too early has no secrets, or admits a replaced host.
ORDERS = [
    ("site", "requirements.check", "deploy.prepare_files", "es_config", "es_service", "deploy_services.conclude"),
    ("site", "deploy_services.prepare_wait", "es_gossip_facts", "deploy_services.conclude"),
    *((f"services/{entry}", "es_service", "access.finish_deployment") for entry in ("main", "state", "turn")),
    *((name, "scale.choose", "bans.shut_out", "scale.deploy_node", "turn.decide") for name in ("scale", "replace")),
    *((name, "changing_hosts.check_secrets", "scale.deploy_node") for name in ("scale", "replace")),
    ("scale", "changing_hosts.keep_secrets", "certificates.find_secrets", "changing_hosts.remove_spare"),
    ("restore", "restore.start", "restore.wait", "access.finish_restore", "access.store_login", "restore.finish"),
    ("users", "es_user", "users.conclude"),
    (
        "services/with_hooks",
        *("turn.try_write", "hooks.begin", "services_file", "hooks.end_before", "services_work", "turn.note_work"),
        *("turn.try_write", "services_file", "hooks.finish", "turn.keep_evidence", "turn.pass_on"),
    ),
    ("remove", "es_service", "certificates.find_secrets", "distribution"),
]
# A playbook, and the variables that it must give to each of its turns.
TURNS = {
    "rolling_restart": {
        "services_work": "service.yml",
        "services_state": "restarted",
        "services_only": "{{ services_turn.services }}",  # not the host's other nodes
        "services_redefine": ["environment"],
    },
    "patch": {"services_work": "patch.yml", "services_hold": "patch"},  # or a reboot would start the node
    "move_data": {"services_work": "move.yml", "services_hold": "move_data", "services_redefine": ["directories"]},
    "rolling_upgrade": {
        "services_state": "restarted",
        "services_previous": "{{ upgrade_previous.plan }}",  # for the rollback
        "services_fails": "upgrade.fail_turn",
    },
}


@functools.cache
def read_code() -> str:
    paths = [path for part in ("action", "filter", "plugin_utils") for path in ROOT.glob(f"plugins/{part}/**/*.py")]
    return "\n".join(path.read_text(encoding="utf-8") for path in paths)


@functools.cache
def read_yaml() -> str:
    texts = [path.read_text(encoding="utf-8") for path in (*PLAYBOOKS, *TASK_FILES, *VARS_FILES)]
    return re.sub(r"(?m)(^|\s)#.*", "", "\n".join(texts))


def test_every_variable_that_a_task_gets_is_read() -> None:
    in_yaml = set(re.findall(r"\b(\w+)\b(?!:)", read_yaml()))
    in_code = set(re.findall(r'"(\w+)"', read_code()))
    in_code.update(f"{role}_{name}" for role in ("services", "preflight") for name in list(in_code))  # read_intent
    given = {name for task in TASKS for name in task.vars if not re.fullmatch(r"ansible_.*|__\w+_deploys", name)}
    assert given - in_yaml - in_code == set()


def test_a_task_gives_its_step_the_required_options_and_no_others() -> None:
    """Ansible finds that out only when the task runs, which for some takes a failure or an interruption."""
    wrong = []
    for task in TASKS:
        if task.module == "es_step" and "{{" not in task.args["run"]:
            spec = derive_spec(find_step(task.args["run"]))
            required = {name for name, option in spec.items() if option.get("required")}
            wrong += [] if required <= task.args.keys() - {"run"} <= spec.keys() else [task]
    assert wrong == []


def test_a_task_that_stores_a_plan_shows_nothing() -> None:
    storing = [task for task in TASKS if task.module == "set_fact" and re.search("es_plan", str(task.args))]
    assert storing
    assert [task for task in (*storing, find("site", "deploy.describe_files")) if task.get("no_log") is not True] == []


@pytest.mark.parametrize("order", ORDERS, ids=" ".join)
def test_steps_run_in_order(order: tuple[str, ...]) -> None:
    name, *steps = order
    remaining = iter(list_tasks(name))
    for step in steps:
        assert any(task.matches(step) or step in str(task.args) for task in remaining), f"{step} is missing or early"


def list_turns(playbook: str) -> list[Task]:
    return [task for task in list_tasks(playbook) if "turn.decide" in str(task.args)]


@pytest.mark.parametrize("playbook", TURNS)
def test_each_turn_gets_the_variables_of_its_work(playbook: str) -> None:
    wanted = TURNS[playbook]
    assert [{name: task.vars.get(name) for name in wanted} for task in list_turns(playbook)] == [wanted] * 2


@pytest.mark.parametrize("playbook", TURNS)
def test_the_hooks_and_the_subscriptions_are_checked_before_the_first_turn(playbook: str) -> None:
    tasks = list_tasks(playbook)
    before = {task.args.get("run") for task in tasks[: tasks.index(list_turns(playbook)[0])]}
    assert {"hooks.check", "hooks.confirm"} <= before
    assert not before.isdisjoint({"turn.protect_backlogs", "upgrade.protect_subscriptions"})


@pytest.mark.parametrize("playbook", ["clone", "move_data", "patch", "restore"])
def test_a_playbook_holds_its_nodes_under_its_own_name_in_each_play_that_starts_them(playbook: str) -> None:
    starting = [task for task in list_tasks(playbook) if task.calls_service or task.matches("restore.start")]
    assert {task.vars.get("services_hold") for task in starting} == {playbook}


def test_a_long_job_has_its_table_and_ends_with_the_first_failure() -> None:
    deciding = [task for task in ALL if task.matches("es_step job_decides")]
    assert {task.get("any_errors_fatal") for task in deciding} == {True}
    assert all(callable(find_step(task.vars["job_decides"])) for task in deciding)
    for name in ("restore", "clone"):
        phases = [task.vars["job_decides"] for task in list_tasks(name) if task.matches("es_step job_decides")]
        assert phases[-2:] == ["restore.prepare", "restore.exchange"]
