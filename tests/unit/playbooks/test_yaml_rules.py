# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules for the YAML that deletes, overwrites or stops. CI has no time for a play that shows each mistake."""

from __future__ import annotations

import re
import typing as t

import pytest

from tests.unit.playbooks.yaml_tasks import PLAYBOOKS, ROOT, TASK_FILES, TASKS, VARS_FILES, find, list_tasks, load, walk

NODE = {"data": "options.Db", "index": "options.Index", "cluster": "plan.cluster"}
STORE = {"path": "eventstore_backup_dir"}
# Selector -> the arguments whose default or mix-up does harm, and where each must come from.
ARGUMENTS = {
    "es_backup": {**NODE, **STORE, "keep": "eventstore_backup_keep"},
    "es_backup event=": {"current": "True", "fetch": "eventstore_backup_fetch", "repository": "repository.json"},
    "es_backup_import": STORE,
    "es_backup_proof path=": {"environment": "environment"},
    "es_clone": {**STORE, "source": "eventstore_clone_of", "users": "eventstore_users", "backup": "__clone_cut"},
    "es_cut step=derive": {**STORE, "target": "plan.cluster_name"},
    "es_data clean_logs": {"content": "logs", "days": "clean_logs_days"},
    "es_data __services_host": {"nodes": "services_nodes"},
    "es_machine __upgrade_version": {"suffix": "__upgrade_version"},
    "es_promotion state=marked": {"history": "history"},
    "es_promotion state=rewound": {"history": "promotion.history", "kept": "promotion.kept"},
    "es_restore": {**NODE, **STORE},
    "es_scavenge": {**NODE, "verify": "eventstore_scavenge_verify", "sync_only": "scavenge_outcomes"},
    "es_service services_state }}": {"cluster": "__services_cluster", "config": "config", "version": "one.version"},
}
# An argument or variable that permits a loss -> the option of the operator that it must repeat.
CONSENTS = {
    "discard": "restore_discard",
    "discard_undeleted": "scavenge_discard_undeleted",
    "confirmed": "stop_cluster",
    **{
        name: name
        for name in ("restore_discard", "restore_again", "repair_discard", "database_remove_data", "break_lease")
    },
}
# The tasks that concern the whole cluster. All others read or change the host on which they run.
ONCE = (
    *("es_backlogs", "es_canary", "es_certificates", "es_definitions", "es_drift", "es_gossip_facts", "es_health"),
    *("es_jobs", "es_master", "es_refuse", "es_replay", "es_report", "es_user", "es_verify step=report"),
    *("es_backup_info command=", "es_backup_proof repository=", "es_cut repository=", "es_cut step=show_spans"),
    *("es_data clone_found", "es_preflight together=", "es_preflight hosts[item]", "es_restore_step phase="),
    *("es_upgrade step=plan", "es_upgrade step=review", "es_upgrade step=turn", "es_upgrade step=finish"),
    "es_upgrade step=resume",
    *("es_fence state=decided", "es_fence state=reported"),
    *("es_migrate step=check", "es_migrate step=decide", "es_migrate step=review", "es_migrate step=report"),
    *("es_promotion state=decided", "es_promotion state=told", "es_promotion state=awaited"),
)
STOP, START, REMOVE = (f"es_service services_state={state}" for state in ("stopped", "started", "absent"))
# A file, a check whose failure must stop every host, and the steps that follow it in this order.
ORDERS = [
    ("clean_logs", "fail clean_logs_days", "es_data"),
    (
        "clone",
        "es_refuse eventstore_clone_of",
        "es_refuse left-behind",
        "es_clone",
        "import_playbook restore.yml",
        "es_data",
    ),
    ("full_stop_upgrade", "es_report upgrade_checked.refusal", "es_service"),
    ("full_stop_upgrade", "es_service services_trial=True", "copy full_stop_mark", "command sync", STOP),
    ("move_data", "es_move_data", STOP, "es_move_data", "es_machine files", "es_timers", START, "es_refuse move_left"),
    ("promote", "es_fence state=checked", "es_refuse unconfirmed", STOP, "es_promotion state=aside", "es_fence", START),
    ("promote", STOP, "es_promotion state=seen", "es_promotion is_stopped=True", "es_promotion state=marked", START),
    ("recover", "es_refuse recover_order.problems", "es_service", "import_role =end", "es_service has_data"),
    ("remove", "es_refuse can_lose", REMOVE, "es_timers schedules={}", "fail services_failed", "es_data"),
    ("remove", "fail database_remove_data", "es_data services_check_data=True", REMOVE),
    ("repair", "es_repair step=examine", "es_repair step=stage", STOP, "es_repair step=apply", START),
    ("replace", "es_report scaling_step.problems", "es_service"),
    ("restore", "es_restore_step step=inspect", "include_tasks __restore_task"),
    ("rolling_upgrade", "es_report upgrade_checked.refusal", "es_backlogs", "es_service"),
    ("rolling_upgrade", "es_upgrade step=review", "es_upgrade step=note", "es_upgrade step=turn", "es_service"),
    ("full_stop_upgrade", "es_upgrade step=review", "es_upgrade step=note", STOP),
    *((name, "es_upgrade step=finish", "es_upgrade step=forget") for name in ("rolling_upgrade", "full_stop_upgrade")),
    ("scale", "es_report scaling_step.problems", "es_service"),
    ("scale", "es_backup keep=", "es_restore"),
    ("scavenge", "es_backup", "es_refuse scavenge_backup_codes", "es_scavenge"),
    ("stop", "es_refuse can_lose", STOP),
    ("take_over", "es_refuse take_over_plan.problems", "es_service"),
]


def list_pairs(value: object, key: str = "") -> t.Iterator[tuple[str, object]]:
    """Each scalar with its key. Remedies are left out, as they only suggest a command."""
    if isinstance(value, list):
        for each in value:
            yield from list_pairs(each, key)
    elif not isinstance(value, dict):
        yield key, value
    elif key != "remedies":
        for name, each in value.items():
            yield from list_pairs(each, name)


PAIRS = [pair for path in PLAYBOOKS + TASK_FILES + VARS_FILES for pair in list_pairs(load(path))]


def test_every_registered_result_is_read() -> None:
    read = {word for key, value in PAIRS if key != "register" for word in re.findall(r"\w+", str(value))}
    for part in ("action", "filter", "plugin_utils"):
        for path in ROOT.glob(f"plugins/{part}/**/*.py"):
            read.update(re.findall(r'"(\w+)"', path.read_text(encoding="utf-8")))
    assert {value for key, value in PAIRS if key == "register"} - read <= {"backup_imported"}


@pytest.mark.parametrize("selector", ["es_promotion state=seen", "es_promotion state=decided"])
def test_a_second_reading_replaces_the_first(selector: str) -> None:
    assert len({task.get("register") for task in list_tasks("promote") if task.matches(selector)}) == 1


def test_no_host_answers_or_acts_for_the_others() -> None:
    """With run_once, even that of a block or an import, every host gets the result of the first."""
    once = [task for path in PLAYBOOKS for task in list_tasks(path.stem) if task.get("run_once")]
    assert [task for task in once if task.module.startswith("es_") and not any(map(task.matches, ONCE))] == []


@pytest.mark.parametrize("selector", ARGUMENTS)
def test_no_harmful_default_is_used(selector: str) -> None:
    tasks = [
        task for task in TASKS if task.matches(selector) and not re.match(r"\[.ansible_check_mode and", str(task.when))
    ]
    tasks = [task for task in tasks if task.get("check_mode") is not True]
    assert tasks
    for name, source in ARGUMENTS[selector].items():
        assert [task for task in tasks if source not in str(task.args.get(name))] == [], f"{name} must use {source}"


def test_only_the_operator_permits_a_loss() -> None:
    dry = [pair for task in TASKS if task.get("check_mode") is True for pair in task.args.items()]
    for key, value in PAIRS:
        if (key, value) in dry:
            dry.remove((key, value))
        elif key in CONSENTS or "discard" in key:
            option = CONSENTS.get(key, key)
            forms = (f"{option} | default('')", f"lookup('eventstore.cluster.es_option', '{option}')")
            assert value in ("", *("{{ " + form + " }}" for form in forms)), key


def test_restore_gets_each_option_that_a_hold_repeats() -> None:
    variables = load(ROOT / "playbooks/vars/restore.yml")
    passed = re.findall(r"\w+", str([*variables["__restore_request"].values(), *variables["__restore_host"].values()]))
    assert set(variables["services_hold_arguments"]) - set(passed) == {"lost", "eventstore_version"}  # in the plan


def test_an_upgrade_keeps_the_configuration_of_the_nodes() -> None:
    assert "config" in find("full_stop_upgrade", REMOVE).vars["services_kept"]


def test_only_scaling_overrides_the_quorum_check() -> None:
    overriding = {
        task.path.parts[-3] for task in TASKS if task.vars.get("services_override") or "stop_cluster" in task.vars
    }
    assert overriding == {"scaling"}


@pytest.mark.parametrize("order", ORDERS, ids=lambda order: f"{order[0]}: {order[1]}")
def test_a_fatal_check_comes_first(order: tuple[str, ...]) -> None:
    name, *steps = order
    check, tasks = find(name, steps[0]), list_tasks(name)
    assert check.get("any_errors_fatal") or check.get("run_once") or check.get("max_fail_percentage") == 0, check
    assert tasks.index(check) <= tasks.index(find(name, steps[-1]))
    remaining = iter(tasks)
    for step in steps:
        assert any(task.matches(step) for task in remaining), f"{step} is missing or too early"


@pytest.mark.parametrize("name", ["clone", "promote", "replace", "restore", "scale"])
def test_steps_that_depend_on_other_hosts_fail_together(name: str) -> None:
    tasks = [task for task in list_tasks(name) if re.match("es_(clone|cut|promotion|restore|service)", task.module)]
    assert {task.get("any_errors_fatal") for task in tasks} == {True}


@pytest.mark.parametrize("name", ["move_data", "patch", "repair", "rolling_restart", "rolling_upgrade", "take_over"])
def test_hosts_stop_in_turn_until_one_fails(name: str) -> None:
    stops = [task for task in list_tasks(name) if re.search("stopped|restarted", task.vars.get("services_state", ""))]
    # Not the hosts that are down already, nor the last turn of rolling_restart.
    running = [
        task
        for task in stops
        if {"upgrade_brought", "services_is_down"}.isdisjoint(task.vars)
        and "'tasks_from': 'last'" not in str(task.scopes[1])
    ]
    assert {(task.get("serial"), task.get("max_fail_percentage") or 0) for task in running} == {(1, 0)}


def test_no_failure_is_ignored() -> None:
    harmless = {"es_collect", "es_gossip_facts", "es_preflight"}
    ignoring = [task for task in TASKS if task.get("ignore_errors") or task.get("failed_when") is not None]
    look = find("status", "es_servers")
    assert look.get("ignore_errors") == "{{ not __status_is_own }}"  # only on the other cluster of a migration
    assert [task for task in ignoring if task.module not in harmless] == [look, find("tasks/back_up_node", "es_backup")]


def test_every_rescue_fails_again() -> None:
    failing = re.compile(
        r"^(fail|es_refuse) |'(failed|\w*_failed|pass_failure_on|start_after_failure|upgrade_failure)\b"
    )
    for task in TASKS:
        if task.get("rescue"):
            assert any(failing.search(f"{each.module} {each.args}") for each in walk(task.path, task.get("rescue"))), (
                task
            )


def test_a_dry_run_or_a_trial_changes_nothing() -> None:
    assert [task for task in TASKS if task.module.startswith("es_") and task.get("check_mode") is False] == []
    assert find("full_stop_upgrade", "es_service services_trial=True").get("check_mode") is True


def test_clone_removes_only_its_own_backups() -> None:
    names = ["20260102T030405Z-clone", "20260102T030405Z", "20260102T030405Z-clone-kept", "my-clone"]
    patterns = find("tasks/remove_copies", "find").args["patterns"]
    assert [name for name in names if any(re.match(pattern, name) for pattern in patterns)] == names[:1]


def test_a_path_on_the_controller_may_begin_with_a_tilde() -> None:
    assert [key for key, value in PAIRS if re.search(r"(?<!expanduser) \| realpath", str(value))] == []


def test_a_removal_checks_every_node_of_the_host() -> None:
    assert not re.search(r"\[|first|last", find("remove", "es_data __services_host").vars["services_nodes"])
