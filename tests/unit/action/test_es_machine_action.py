# SPDX-License-Identifier: GPL-3.0-or-later
"""One task does the work of several modules, with what the plan has for the machine; the first failure ends it."""

from __future__ import annotations

import copy
import functools
import json
import os
import typing as t
from pathlib import Path
from unittest.mock import ANY, MagicMock, Mock

import pytest
from ansible.plugins.action import ActionBase
from ansible.plugins.shell import sh

from ansible_collections.eventstore.cluster.plugins.action.internal import es_machine
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.config.files import task as files_task
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import preflight
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import patches, reboots
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.software import task as software_task
from ansible_collections.eventstore.cluster.plugins.module_utils.host import module as host_module
from ansible_collections.eventstore.cluster.plugins.module_utils.host import vendor
from ansible_collections.eventstore.cluster.plugins.module_utils.service import task as service_task
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from ansible_collections.eventstore.cluster.plugins.modules.internal import es_machine as module

Calls = list[tuple[str, dict[str, t.Any]]]
ALL = ["software", "certificates", "files", "services"]


@functools.cache
def make_plan(**given: t.Any) -> t.Any:
    return plan({f"node{n}": {"eventstore_int_ip": f"10.0.0.{n}", **given} for n in (1, 2, 3)})


@pytest.fixture
def run(monkeypatch: pytest.MonkeyPatch) -> t.Callable[..., tuple[dict[str, t.Any], Calls]]:
    """Run the action with these variables of the cluster; its result, and each module with its arguments.

    ``answers``: module -> its result, or a list of results, one for each call. ``machine``, ``facts`` and ``task``
    replace parts of the host's plan, of its variables and of the task.
    """
    monkeypatch.setattr(es_machine, "manager", lambda: "es-manager.pyz")
    ansible = MagicMock(template=lambda value: value)

    def run(
        parts: list[str],
        answers: dict[str, t.Any] | None = None,
        look: t.Any = None,
        arguments: dict[str, t.Any] | None = None,
        playbook: str = "",
        machine: t.Any = None,
        facts: t.Any = None,
        task: t.Any = None,
        **variables: t.Any,
    ) -> tuple[dict[str, t.Any], Calls]:
        given = {f"eventstore_{name}": value for name, value in variables.items()}
        made = dict(make_plan(**given))
        made["hosts"] = {**made["hosts"], "node1": copy.deepcopy(made["hosts"]["node1"]) | (machine or {})}
        assert made["problems"] == []
        calls: Calls = []
        left = {name: list(value) if isinstance(value, list) else [value] for name, value in (answers or {}).items()}

        def answer(name: str, arguments: dict[str, t.Any]) -> dict[str, t.Any]:
            name = name.rpartition(".")[2]
            calls.append((name, arguments))
            return dict(left[name].pop(0)) if left.get(name) else {"changed": False}

        action = es_machine.ActionModule(
            MagicMock(
                args={"parts": parts, "cluster": {"name": "orders"}, **(arguments or {})},
                async_val=0,
                **{"check_mode": False, **(task or {})},
            ),
            *[ansible] * 5,
        )

        def step(name: str, arguments: dict[str, t.Any], make: t.Any = None, **how: object) -> dict[str, t.Any]:
            before = make.args[0] if isinstance(make, functools.partial) and make.args else {}
            return answer(
                "+".join([*before, name.rpartition(".")[2]]),
                {**before, **arguments, **(how if how.get("check") else {})},
            )

        action.run_step = step  # type: ignore[method-assign, assignment]
        action._execute_module = lambda module_name, module_args, **_: answer(module_name, module_args)
        known = {"inventory_hostname": "node1", "preflight_plan": made, "preflight_look": look or {}, **given}
        known |= {"preflight_playbook": playbook, "ansible_play_hosts_all": [], "hostvars": {}}
        known["ansible_play_hosts"] = ["node1"]
        known["ansible_facts"] = {"es_gossip": {"members": [{"answers": True, "asked": True, "host": "other"}]}}
        return action.run(task_vars=known | (facts or {})), calls

    return run


def names(calls: Calls) -> list[str]:
    return [name for name, _arguments in calls]


def test_a_machine_that_is_as_planned_needs_three_modules_and_changes_nothing(run):
    result, calls = run(ALL)
    assert names(calls) == ["es_distribution", "es_config", "es_service"]
    assert result["changed"] is False
    assert "commands" not in result
    assert [service["item"] for service in result["results"]] == ["es-cluster1"]
    assert calls[0][1]["programs"] == [{"src": "es-manager.pyz", "dest": "/opt/eventstore/es-manager.pyz"}]
    assert calls[2][1]["cluster"] == {"name": "orders"}
    assert None not in [value for _name, arguments in calls for value in arguments.values()]


THERE = {"software_installed": True}
TOGETHER = "es_distribution+es_config+es_service"


def test_where_the_software_is_there_one_process_does_it_all(run):
    queued = [{"changed": False, "of": name} for name in ("software", "files")]
    last = {"changed": True, "diff": {"before": "", "after": "started"}, "pid": 7}
    found = {"changed": True, "results": [*queued, last], "warnings": ["look there"]}
    result, calls = run(ALL, {TOGETHER: found}, THERE)
    assert names(calls) == [TOGETHER]
    assert (result["changed"], result["diff"], result["warnings"]) == (True, [last["diff"]], ["look there"])
    assert [(service["item"], service["pid"]) for service in result["results"]] == [("es-cluster1", 7)]


def test_the_one_process_gets_the_arguments_of_all_modules(monkeypatch):
    ran = MagicMock(return_value={"changed": False})
    monkeypatch.setattr(ActionBase, "_execute_module", ran)
    task = MagicMock(args={"name": "es-orders"}, async_val=0, check_mode=False)
    shell = MagicMock(_shell=sh.ShellModule())
    more = {name: MagicMock() for name in ("play_context", "loader", "templar", "shared_loader_obj")}
    joined = es_machine._MergedAction({"es_config": {"version": "4.1.4"}}, task=task, connection=shell, **more)
    assert joined.run(task_vars={"inventory_hostname": "node1"})["changed"] is False
    given = ran.call_args.kwargs
    assert given["module_name"] == "eventstore.cluster.es_machine"
    steps = json.loads(given["module_args"]["steps"])
    service = {"name": "es-orders", "reader": ANY, "run_s": ANY}  # the action adds the internal options
    assert steps == {"es_config": {"version": "4.1.4"}, "es_service": service}


def test_what_the_controller_has_to_bring_comes_first(run):
    _result, calls = run(ALL, {TOGETHER: {"changed": False, "needs": ["es-manager.pyz"]}}, THERE)
    assert names(calls) == [TOGETHER, "es_distribution", "es_config", "es_service"]


def test_a_failure_of_the_one_process_is_that_of_the_task(run):
    result, calls = run(ALL, {TOGETHER: {"failed": True, "msg": "no space"}}, THERE)
    assert (result["failed"], result["msg"], names(calls)) == (True, "no space", [TOGETHER])


@pytest.mark.parametrize("parts", [["software", "files"], ["services"], ["services", "files"]])
def test_nothing_waits_for_a_service_that_is_not_started_afterwards(run, parts):
    modules = {"software": "es_distribution", "files": "es_config", "services": "es_service"}
    assert names(run(parts, look=THERE)[1]) == [modules[part] for part in parts]


def test_what_one_module_changes_is_a_change_of_the_task_with_its_diff_and_warnings(run):
    written = {"changed": True, "diff": [{"before": "a", "after": "b"}], "warnings": ["look there"]}
    result, _calls = run(["files"], {"es_config": written})
    assert (result["changed"], result["diff"], result["warnings"]) == (True, written["diff"], ["look there"])


def test_nothing_is_done_after_a_failure(run):
    result, calls = run(ALL, {"es_config": {"failed": True, "msg": "no space"}})
    assert (result["failed"], result["msg"]) == (True, "no space")
    assert names(calls) == ["es_distribution", "es_config"]


@pytest.mark.parametrize("failing", ["es_config", "es_service"])
def test_a_failure_names_what_was_changed_before(run, failing):
    refused = {"failed": True, "msg": "no space. Nothing was changed", "codes": ["disk-full"], "warnings": ["own"]}
    result, _calls = run(ALL, {"es_distribution": {"changed": True, "warnings": ["earlier"]}, failing: refused})
    assert (result["failed"], result["changed"], result["codes"]) == (True, True, ["disk-full"])
    assert result["msg"] == "no space. Nothing more was changed"
    assert result["warnings"][:2] == ["earlier", "own"]
    assert result["warnings"][2].startswith("node1: before the error, this task changed the software. ")
    untouched, _calls = run(ALL, {failing: refused})
    assert (untouched["changed"], untouched["msg"], untouched["warnings"]) == (False, refused["msg"], ["own"])


def test_an_error_of_an_action_on_the_controller_names_the_changes_too(run, monkeypatch):
    """So a service fails on Windows."""
    refused = MagicMock(side_effect=es_machine.TaskFailure("it is STOPPED", codes=["cannot-start"]))
    monkeypatch.setattr(es_machine.ActionModule, "_start_services", refused)
    result, _calls = run(ALL, {"es_distribution": {"changed": True}})
    assert (result["failed"], result["changed"]) == (True, True)
    assert (result["msg"], result["codes"]) == ("it is STOPPED", ["cannot-start"])
    with pytest.raises(es_machine.TaskFailure):
        run(ALL)


def test_a_failure_of_the_one_process_names_what_it_has_changed(run):
    result, _calls = run(ALL, {TOGETHER: {"failed": True, "msg": "refused", "changed_by": ["es_config"]}}, THERE)
    assert (result["changed"], "changed_by" in result) == (True, False)
    assert "this task changed the configuration." in result["warnings"][0]


def test_the_one_process_returns_which_modules_made_a_change_before_its_error(monkeypatch):
    monkeypatch.setattr(module, "_copy_with_arguments", MagicMock())
    monkeypatch.setattr(files_task, "run", lambda _part: {"changed": True})
    monkeypatch.setattr(service_task, "run", MagicMock(side_effect=ServiceError("refused", codes=["held"])))
    given = MagicMock(params={"steps": json.dumps({"es_config": {}, "es_service": {}})})
    given.fail_json.side_effect = SystemExit
    monkeypatch.setattr(host_module, "DiscreetModule", lambda **_spec: given)
    monkeypatch.setattr(module, "compile_once", lambda: None)
    with pytest.raises(SystemExit):
        module.main()
    failure = given.fail_json.call_args.kwargs
    assert (failure["changed_by"], failure["codes"]) == (["es_config"], ["held"])


def test_the_archive_of_an_address_is_checked_before_the_account_is_created(run):
    look = {"absent_user": "eventstore", "absent_group": "eventstore", "absent_home": "/nonexistent"}
    url = {"archive": "https://example.org/es.tar.gz", "archive_checksum": f"sha256:{'a' * 64}"}
    assert names(run(["software"], look=look, **url)[1]) == ["es_distribution", "group", "user", "es_distribution"]
    _result, calls = run(["software"], look=look)
    assert names(calls) == ["group", "user", "es_distribution"]
    assert calls[1][1]["group"] == "eventstore"
    refused = {"es_distribution": {"failed": True, "msg": "Checksum mismatch"}}
    assert names(run(["software"], refused, look, **url)[1]) == ["es_distribution"]


def test_a_service_that_can_reload_is_reloaded_and_its_updates_wait(run):
    answers = [{"changed": False, "reload_needed": ["LogLevel"], "unit": "/run/x"}, {"changed": True}]
    result, calls = run(["services"], {"es_service": answers, "es_patch": {"unattended_reboot": "02:00"}})
    assert [arguments.get("state") for _name, arguments in calls] == [None, "reloaded", None]
    assert calls[2] == ("es_patch", {"update": False, "services": ["es-cluster1"]})
    assert (result["changed"], result["unattended_reboot"]) == (True, "02:00")


@pytest.mark.parametrize(
    ("port", "expected"),
    [
        (9400, ["es_service", "es_watchdog", "copy", "es_service", "es_service"]),
        (0, ["es_service", "es_service", "file", "file"]),
    ],
)
def test_the_exporter_is_restarted_for_its_files_or_removed(run, port, expected):
    answers = {"es_service": [{}, {"restart_needed": ["exporter.yaml was written"]}, {}]}
    _result, calls = run(["services"], answers, cluster_mode="nodes", exporter_port=port)
    assert names(calls) == expected
    assert calls[-1][1]["state"] == ("restarted" if port else "absent")


def test_timers_are_set_also_to_remove_them(run):
    assert names(run(["services"])[1]) == ["es_service"]
    assert names(run(["services"], backup_schedule="")[1]) == ["es_service", "es_timers"]


@pytest.mark.parametrize(
    ("playbook", "cluster", "is_removed", "warned"),
    [
        ("site", "cluster1", True, []),
        ("", "cluster1", False, ["but its timer stays"]),
        ("site", "cluster1-staging", False, []),
    ],
)
def test_only_site_removes_the_timer_of_the_last_deleted_schedule(run, playbook, cluster, is_removed, warned):
    look = {"deployed": {"nodes": [], "timers": [f"es-{cluster}-job-scavenge.timer"]}}
    result, calls = run(["services"], look=look, playbook=playbook)
    assert ("es_timers" in names(calls)) == is_removed
    start = "node1: the inventory no longer sets eventstore_scavenge_schedule, "
    assert [warning.removeprefix(start).partition(".")[0] for warning in result["warnings"]] == warned


def test_a_file_that_ansible_has_copied_is_brought_to_the_disk(run, tmp_path, monkeypatch):
    _result, calls = run(["services"], {"copy": {"changed": True}}, cluster_mode="nodes", exporter_port=9400)
    assert names(calls)[2:4] == ["copy", "es_machine"]
    assert json.loads(calls[3][1]["steps"]) == {"sync": calls[2][1]["dest"]}
    path, synced = tmp_path / "exporter.yaml", []
    path.touch()
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.readlink(f"/proc/self/fd/{descriptor}")))
    module.run(MagicMock(params={"steps": json.dumps({"sync": str(path)})}), [])
    assert synced == [str(path), str(tmp_path)]


@pytest.mark.parametrize(
    "refused", [["", "does not trust"], ["does not trust", ""], ["does not trust", "does not trust"]]
)
def test_a_node_that_no_other_one_would_trust_is_not_started(run, refused):
    found = {"changed": True, "refused_by": {f"node{n}/database": why for n, why in enumerate(refused, start=2)}}
    result, calls = run(ALL, {"es_certificates": found}, version="24.10.4", discovery="seeds")
    assert ("es_service" in names(calls)) == ("" in refused)
    assert bool(result.get("failed")) == ("" not in refused)
    assert "renew_certificates --limit node2,node3" in result.get("msg", "renew_certificates --limit node2,node3")


def test_the_commands_of_all_modules_are_told(run):
    result, _calls = run(["files", "services"], {"es_config": {"commands": ["a"]}, "es_service": {"commands": ["b"]}})
    assert result["commands"] == ["a", "b"]


def test_staging_writes_no_file_in_use_and_starts_nothing(run):
    result, calls = run(["staged"], {"es_config": {"changed": True}})
    assert names(calls) == ["es_config"]
    assert all(entry["path"].endswith(".yaml.staged") and "nodes" not in entry for entry in calls[0][1]["files"])
    assert result["already_staged"] is False


def test_staged_files_are_removed_only_after_the_services_have_started(run):
    look = {"staged_files": ["/etc/eventstore/database.yaml.staged"]}
    assert names(run(["files"], look=look)[1]) == ["es_config"]
    assert names(run(["services"], look=look)[1]) == ["es_service"]  # the files in use may be the old ones
    _result, calls = run(["files", "services"], look=look)
    assert calls[-1] == ("es_config", {"path": look["staged_files"][0], "state": "absent"})


REFUSED = {"failed": True, "msg": "refused"}
REBOOT = {"changed": True, "reboot": ["a new kernel"]}


@pytest.mark.parametrize(
    ("answers", "steps"),
    [
        ({"es_patch": [{}, {"reboot": []}]}, "es_patch es_service es_patch"),
        ({"es_patch": [{}, REBOOT]}, "es_patch es_service es_patch es_service reboot"),
        ({"es_patch": REFUSED}, "es_patch"),
        ({"es_service": REFUSED}, "es_patch es_service"),
        ({"es_patch": [{}, REBOOT], "es_service": [{}, REFUSED]}, "es_patch es_service es_patch es_service"),
    ],
    ids=["no reboot", "reboot", "no source of packages", "stop refused", "started meanwhile, and stop refused"],
)
def test_updates_and_the_reboot_each_follow_a_permitted_stop(run, answers, steps):
    result, calls = run(["updates"], answers)
    assert names(calls) == steps.split()
    assert bool(result.get("failed")) == ("refused" in str(answers))
    stops = [arguments for name, arguments in calls if name == "es_service"]
    assert all((stop["state"], stop["cluster"]) == ("stopped", {"name": "orders"}) for stop in stops)


@pytest.mark.parametrize(("leader", "is_postponed"), [("node1", True), ("node2", False)])
def test_the_machine_of_the_leader_is_spared(run, leader, is_postponed):
    gossip = {"ansible_facts": {"es_gossip": {"master": {"host": leader}}}}
    answers = {"es_gossip_facts": gossip, "es_patch": [{}, {"reboot": []}]}
    result, calls = run(["updates"], answers, arguments={"spare_leader": True})
    assert ("postponed" in result, "es_service" in names(calls)) == (is_postponed, not is_postponed)


@pytest.mark.parametrize(("parts", "redefined"), [(ALL, ["all"]), (["services"], ["directories"]), (["rejoin"], [])])
def test_the_services_are_redefined_only_together_with_the_configuration(run, parts, redefined):
    _result, calls = run(parts)
    assert [arguments["redefine"] for name, arguments in calls if name == "es_service"] == [redefined]


def test_a_machine_has_rejoined_only_when_the_cluster_is_stable(run):
    result, calls = run(["rejoin"], {"es_gossip_facts": REFUSED})
    assert (calls[0][1]["state"], calls[1][1]["until"], result["failed"]) == ("started", "steady", True)


def test_the_files_of_a_held_node_are_written_together_with_the_check_of_the_hold(run, monkeypatch):
    monkeypatch.setattr(es_machine, "find_hold_owner", lambda _host: "ann@desk:7:node1")
    monkeypatch.setattr(es_machine.ActionModule, "apply_defaults", lambda _self, _name, arguments: arguments)
    monkeypatch.setattr(es_machine.ActionModule, "run_module", MagicMock(return_value={"results": [{"changed": True}]}))
    result, calls = run(["files"])
    steps = json.loads(es_machine.ActionModule.run_module.call_args.args[0]["steps"])
    assert steps["holds"] == {"/etc/eventstore/database.yaml": "ann@desk:7:node1"}
    assert (result["changed"], calls, list(steps)) == (True, [], ["holds", "es_config"])


def test_the_connection_reset_can_be_turned_off_for_updates(run):
    _result, calls = run(["updates"], {"es_patch": [{}, {"reboot": False}]}, reset_connections=False)
    assert [given.get("reset_connections") for name, given in calls if name == "es_service"] == [False]


@pytest.mark.parametrize(
    ("playbook", "nodes", "verbosity", "callback", "is_short"),
    [
        ("site", [], 0, "default", True),
        ("site", [{"is_ours": False}], 0, "default", True),
        ("site", [{"is_ours": True}], 0, "default", False),
        ("site", [], 1, "default", False),
        ("site", [], 0, "jsonl", False),
        ("take_over", [], 0, "default", False),
        ("", [], 0, "default", False),
    ],
)
def test_only_site_shortens_the_diff_of_a_new_host_for_a_person(
    run, monkeypatch, playbook, nodes, verbosity, callback, is_short
):
    monkeypatch.setattr(es_machine, "Display", lambda: MagicMock(verbosity=verbosity))
    monkeypatch.setattr(es_machine, "name_callback", lambda: callback)
    diff = {"before": {"versions": []}, "after": {"versions": ["/opt/1"], "programs": [], "directories": []}}
    answers = {"es_distribution": {"changed": True, "diff": diff}}
    result, _calls = run(["software"], answers, {"deployed": {"nodes": nodes}}, playbook=playbook)
    short = {"prepared": "New on node1 (-v shows the full diff):\n+ the software: /opt/1"}
    assert result["diff"] == [short if is_short else diff]


TLS = {"version": "24.10.4", "discovery": "seeds"}
REPOSITORY = {"eventstore_backup_repository": "/mnt/backups"}
LEAVING, WINDOWS = {"manager": None, "nodes": []}, {"platform": "windows"}
UNCHECKED = {"preflight_look": None, "ansible_facts": {}}
NO_REBOOT = {"es_patch": [{}, {"reboot": []}]}


def list_steps(run: t.Any, *given: t.Any, **more: t.Any) -> str:
    """Name the modules without their prefix, and mark a dry run with a question mark."""
    return " ".join(name.replace("es_", "") + "?" * ("check" in each) for name, each in run(*given, **more)[1])


def test_the_repository_is_proved_before_the_files_in_use_change(run) -> None:
    assert list_steps(run, ALL, facts=REPOSITORY) == "distribution repository config service"
    assert list_steps(run, ["files"], facts=REPOSITORY, playbook="promote") == "config"
    assert list_steps(run, ["files"], facts=REPOSITORY, arguments={"suffix": ".staged"}) == "config"
    assert list_steps(run, ["files"]) == "config"
    for hold, size, steps in (("scale", 1, "config"), ("scale", 3, "repository config"), ("", 1, "repository config")):
        facts = {**REPOSITORY, "services_hold": hold, "preflight_plan": {**make_plan(), "cluster_size": size}}
        assert list_steps(run, ["files"], facts=facts) == steps


def test_a_machine_that_leaves_only_loses_its_staged_files(run) -> None:
    look = {**THERE, "staged_files": ["/a.staged"]}
    calls = run(ALL, look=look, machine=LEAVING, facts=REPOSITORY, backup_schedule="02:00")[1]
    assert calls == [("es_config", {"path": "/a.staged", "state": "absent"})]


def test_calls_are_not_merged_if_something_must_happen_between_them(run, monkeypatch) -> None:
    for given in (
        {"look": {**THERE, "absent_user": "es"}},
        {"look": {**THERE, "absent_group": "es"}},
        {"look": THERE, "arguments": {"start_empty": True}},
        {"look": THERE, "machine": WINDOWS},
    ):
        assert list_steps(run, ["files", "services"], **given) == "config service"
    steps = list_steps(run, ALL, look=THERE, machine={"urlacls": ["http://a/"], "firewall": True})
    assert steps == "distribution config urlacl firewall service"
    monkeypatch.setattr(es_machine, "find_hold_owner", lambda _host: "ann")
    assert list_steps(run, ["software", "services"], look=THERE) == "distribution service"


def test_a_lost_hold_prevents_the_start_but_not_staging(run, monkeypatch) -> None:
    monkeypatch.setattr(es_machine, "find_hold_owner", lambda _host: "ann")
    monkeypatch.setattr(es_machine.ActionModule, "run_module", lambda *_given: REFUSED)
    assert list_steps(run, ["files", "services"]) == ""
    assert list_steps(run, ["staged"]) == list_steps(run, ["files"], machine=WINDOWS) == "config"


def test_a_play_without_preflight_results_deploys_too(run) -> None:
    assert list_steps(run, ALL, facts=UNCHECKED) == "distribution config service"


def test_the_fence_is_recorded_once_before_the_first_file_in_use(run, monkeypatch) -> None:
    monkeypatch.setattr(es_machine, "apply_to_machine", lambda machine, _fence: machine)
    monkeypatch.setattr(es_machine, "has_record", lambda look, *_wanted: look["has"])
    assert list_steps(run, ["files"], look={"has": False}) == "config"
    monkeypatch.setattr(es_machine, "require_fence", Mock())
    for part, steps in (("certificates", "fence"), ("files", "fence config"), ("staged", "config")):
        assert list_steps(run, [part], look={"has": False}) == steps
    assert list_steps(run, ["certificates", "files"], look={"has": False}) == "fence config"
    assert list_steps(run, ["files"], look={"has": True}) == list_steps(run, ["files"]) == "config"
    es_machine.require_fence.side_effect = es_machine.TaskFailure("outside the fence")
    assert list_steps(run, ["software"]) == "distribution"


def test_a_certificate_is_tried_only_for_a_node_that_joins_running_ones(run, monkeypatch) -> None:
    monkeypatch.setattr(es_machine, "require_fence", Mock(return_value=None))
    assert list_steps(run, ["certificates"], **TLS) == "certificates? certificates certificates"
    assert list_steps(run, ["files"], **TLS) == "config"
    for given in ({"look": {"nodes": [{"running": True}]}}, {"facts": UNCHECKED}, {"arguments": {"suffix": ".a"}}):
        assert list_steps(run, ["certificates"], **given, **TLS) == "certificates"


def test_the_software_has_one_source(run) -> None:
    for planned, wanted in (
        ({}, {"copy_of": "/old"}),
        ({"archive": "/a.tgz", "checksum": "sha256:1"}, {"src": "/a.tgz", "checksum": "sha256:1"}),
        ({"archive": "https://example.org/a"}, {"url": "https://example.org/a"}),
        ({"package": "kurrentdb"}, {"package": "kurrentdb"}),
    ):
        software = {
            **make_plan()["hosts"]["node1"]["software"],
            "archive": None,
            "package": "",
            "checksum": "",
            **planned,
        }
        ((_name, given),) = run(["software"], arguments={"copy_of": "/old"}, machine={"software": software})[1]
        assert {key: given[key] for key in given.keys() & {"src", "url", "package", "copy_of", "checksum"}} == wanted
    for part in ("user", "group"):
        look = {f"absent_{part}": "es", "absent_home": "/"}
        calls = run(["software"], look=look, machine={"software": software, "group": "db"})[1]
        assert (names(calls), calls[1][1].get("group", "db")) == (["es_distribution", part, "es_distribution"], "db")


def test_the_manager_is_installed_only_where_it_has_work(run) -> None:
    for machine, facts, programs in (
        ({}, {}, ["es-manager.pyz"]),
        ({"manager": None}, {}, []),
        ({"manager": None, "exporter": {"program": "/m"}}, {}, ["es-manager.pyz"]),
        ({"manager": None}, {"eventstore_backup_schedule": "02:00"}, ["es-manager.pyz"]),
        ({**WINDOWS, "wrapper": {"src": "nssm.exe"}}, {}, ["nssm.exe"]),
    ):
        assert [
            each["src"] for each in run(["software"], machine=machine, facts=facts)[1][0][1]["programs"]
        ] == programs


@pytest.mark.parametrize("account", [{"user": "es", "group": "db", "run_dir": "/run/es"}, {}])
def test_services_get_the_planned_account_and_start_empty_only_on_request(run, account) -> None:
    machine, empty = {"user": "", "group": "", "run_dir": "", **account}, bool(account)
    calls = run(["software", "services", "rejoin"], machine=machine, arguments={"start_empty": empty})[1]
    assert (calls[0][1].get("owner"), calls[0][1].get("group")) == (account.get("user"), account.get("group"))
    for _name, given in calls[1:3]:
        assert {key: given[key] for key in given.keys() & {*machine, "files"}} == account
        assert (given["name"], given["start_empty"]) == ("es-cluster1", empty)


def test_a_dry_run_writes_no_marker_and_has_changed_nothing(run, monkeypatch) -> None:
    monkeypatch.setattr(es_machine.first_passwords, "plan_marker", lambda _action: ("marker", {}))
    assert list_steps(run, ["services"]) == "marker service"
    answers = {"copy": {"changed": True}, "es_service": [{}, REFUSED]}
    result, calls = run(["services"], answers, task={"check_mode": True}, cluster_mode="nodes", exporter_port=9400)
    assert (names(calls), result["warnings"]) == (["es_service", "es_watchdog", "copy", "es_service"], [])


def test_a_failed_module_reports_its_own_change_and_no_other(run) -> None:
    result = run(ALL, {"es_config": {"unreachable": True, "changed": True}})[0]
    assert (result["unreachable"], result["changed"], result["warnings"]) == (True, True, [])


def test_updates_are_held_back_unless_all_services_are_protected(run) -> None:
    machine = {"manager": None, "nodes": make_plan()["hosts"]["node1"]["nodes"] * 2}
    for protected in ((True, True), (True, False), (False, True)):
        answers = {"es_service": [{"unit": "a", "is_protected": each} for each in protected]}
        steps = "service service" if all(protected) else "service service patch"
        assert list_steps(run, ["services"], answers, machine=machine) == steps


def test_no_update_is_installed_before_the_stop(run) -> None:
    answers = {**NO_REBOOT, "es_gossip_facts": {"ansible_facts": {"es_gossip": {"master": None}}}}
    assert (
        list_steps(run, ["updates"], answers, arguments={"spare_leader": True}) == "gossip_facts patch? service patch"
    )
    assert run(["updates"], {**NO_REBOOT, "es_service": {"changed": True}})[0]["changed"]
    assert run(["updates"], {"es_service": {**REFUSED, "warnings": ["once"]}})[0]["warnings"] == ["once"]


def test_an_unchanged_exporter_keeps_running(run) -> None:
    assert list_steps(run, ["services"], cluster_mode="nodes", exporter_port=9400) == "service watchdog copy service"


@pytest.fixture
def deploy(run_module, monkeypatch: pytest.MonkeyPatch) -> t.Any:
    """Run the module es_machine with steps, each of which returns its argument ``result``."""
    monkeypatch.setattr(module, "compile_once", lambda: None)
    for work in (software_task, files_task, service_task):
        monkeypatch.setattr(work, "ARGUMENTS", {"result": {"type": "dict", "default": {}}, "name": {}})
        monkeypatch.setattr(work, "RULES", {})
        monkeypatch.setattr(work, "run", Mock(side_effect=lambda part: {"changed": False, **part.params["result"]}))
    return lambda steps, **how: run_module("es_machine", {"parts": [], "steps": json.dumps(steps)}, **how)


def test_the_one_process_writes_no_file_without_its_hold_its_software_or_valid_arguments(deploy, monkeypatch) -> None:
    monkeypatch.setattr(holds, "require_own", Mock(side_effect=ServiceError("not held")))
    assert "not held" in deploy({"holds": {"/a.yaml": "ann"}, "es_config": {}})["msg"]
    assert deploy({"es_distribution": {"result": {"needs": ["a"]}}, "es_config": {}})["needs"] == ["a"]
    assert "misspelt" in deploy({"es_config": {"misspelt": 1}})["msg"]
    monkeypatch.setattr(host_module, "require_yaml", lambda given: given.fail_json(msg="no PyYAML"))
    assert deploy({"es_config": {}})["failed"]
    assert not files_task.run.called


@pytest.mark.parametrize("diff", [True, False])
def test_the_one_process_returns_each_result_without_secrets(deploy, monkeypatch, diff) -> None:
    monkeypatch.setattr(host_module.DiscreetModule, "secrets", lambda part: {part.params.get("name")} - {None})
    monkeypatch.setattr(module, "_is_protected", Mock(return_value=True))
    written = {"name": "hush-hush-1", "result": {"changed": True, "diff": "hush-hush-1"}}
    result = deploy({"es_config": written, "es_service": {}}, diff=diff, check=True)
    assert (result["changed"], "diff" in result["results"][0], result["results"][1]) == (True, diff, {"changed": False})
    assert "hush" not in str(result)
    service_task.run.side_effect = ServiceError("refused")
    assert not deploy({"es_config": {}, "es_service": {}}).get("changed_by")


def test_a_service_is_protected_only_if_no_automatic_update_can_stop_it(deploy, monkeypatch) -> None:
    threats = {vendor: "list_database_packages", patches: "find_unprotected", reboots: "read_unattended_reboot"}
    for present in (None, *threats):
        for source, name in threats.items():
            monkeypatch.setattr(source, name, Mock(return_value=source is present))
        assert deploy({"es_service": {"result": {"unit": "a"}}})["results"][0]["is_protected"] == (present is None)


def test_the_module_also_inspects_and_syncs_a_removal(deploy, monkeypatch, tmp_path: Path) -> None:
    monkeypatch.setattr(preflight, "inspect", Mock(return_value={"nodes": []}))
    assert deploy({"es_preflight": {"plan": {}, "controller_time": 0}})["nodes"] == []
    assert "failed" not in deploy({"sync": str(tmp_path / "removed")})


def test_the_one_process_reports_the_change_of_a_later_module(deploy) -> None:
    assert deploy({"es_config": {}, "es_service": {"result": {"changed": True}}})["changed"]


def test_a_host_is_not_new_with_its_node_among_those_of_other_clusters() -> None:
    nodes = [{"is_ours": each} for each in (False, True, False)]
    assert not es_machine._is_new({"preflight_look": {"deployed": {"nodes": nodes}}})


@pytest.mark.parametrize("runs", [True, False])
def test_trust_is_tried_if_any_other_node_answers_and_none_runs_here(runs: bool) -> None:
    look = {"nodes": [{"running": each} for each in (False, runs, False)]}
    gossip = {"members": [{"answers": each} for each in (False, True, False)]}
    action = MagicMock(variables={"preflight_look": look, "ansible_facts": {"es_gossip": gossip}})
    action.run_step.return_value = {}
    es_machine.ActionModule._require_trust(action)
    assert action.run_step.called is not runs


def test_a_host_is_not_the_first_new_one_after_any_other() -> None:
    hostvars = {"a": {}, "b": {"preflight_look": {"deployed": {"nodes": []}}}, "c": {}, "d": {}}
    action = Mock(host="d", variables={"ansible_play_hosts": list(hostvars), "hostvars": hostvars})
    assert not es_machine.ActionModule._is_first_new(action)
