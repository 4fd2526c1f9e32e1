# SPDX-License-Identifier: GPL-3.0-or-later
"""What a deployment does on a host, in which order, and with which arguments. The first failure ends it."""

from __future__ import annotations

import copy
import functools
import os
import typing as t
from pathlib import Path
from unittest.mock import MagicMock, Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy import host_files
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.host_files import File
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.service.context import TaskContext
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.holds import Migration
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import (
    current_playbook,
    findings,
    host_calls,
    modules,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import HostAction, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import work
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import (
    deploy,
    deploy_services,
    named_tasks,
    own_play,
    software,
)
from tests.doubles.steps import make_task
from tests.unit.playbooks.yaml_tasks import find, list_tasks

Values = dict[str, t.Any]
REFUSED = {"failed": True, "msg": "refused"}
TLS = {"version": "24.10.4", "discovery": "seeds"}
EXPORTER = {"cluster_mode": "nodes", "exporter_port": 9400}
LEAVING, WINDOWS = {"manager": None, "nodes": []}, {"platform": "windows"}
NO_ACCOUNT = {"absent_user": "eventstore", "absent_group": "eventstore", "absent_home": "/nonexistent"}


@functools.cache
def make_plan(**given: t.Any) -> t.Any:
    return plan(
        {f"node{n}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"10.0.0.{n}", **given} for n in (1, 2, 3)}
    )


class Host:
    """Runs steps for node1. ``answers``: module or function -> its result, or an iterator with one for each call.

    ``machine`` replaces parts of the host's plan. The keywords are variables of the cluster, without their prefix.
    """

    present: t.ClassVar[Host]

    def __init__(self, look: t.Any = None, machine: t.Any = None, playbook: str = "", **variables: t.Any) -> None:
        given = {f"eventstore_{name}": value for name, value in variables.items()}
        made = dict(make_plan(**given))
        made["hosts"] = {**made["hosts"], "node1": copy.deepcopy(made["hosts"]["node1"]) | (machine or {})}
        assert made["problems"] == []
        self.variables: Values = {
            **given,
            **{"inventory_hostname": "node1", "preflight_plan": made, "preflight_look": look or {}},
            **{"preflight_playbook": playbook, "ansible_play_hosts_all": [], "ansible_play_hosts": ["node1"]},
            "services_results": {"results": []},
            "ansible_facts": {"es_gossip": {"members": [{"answers": True, "asked": True, "host": "other"}]}},
        }
        self.answers: Values = {}
        self.calls: list[tuple[str, t.Any]] = []

    def answer(self, name: str, arguments: object, default: object = None) -> t.Any:
        name = name.rpartition(".")[2].removeprefix("es_")
        self.calls.append((name, arguments))
        found = self.answers.get(name, default)
        found = next(found, default) if isinstance(found, t.Iterator) else found
        if isinstance(found, Exception):
            raise found
        return copy.copy(found)

    def run(self, step: str, *, check: bool = False, **arguments: object) -> Values:
        Host.present, self.calls = self, []
        task = make_task(self.variables, check=check)
        task._task.args = {"run": step, **arguments}
        vars(task)["run_step"] = lambda name, given, **_how: self.answer(name, given, {"changed": False})
        return task.run(task_vars=task.variables)

    def list_calls(self, step: str, **arguments: t.Any) -> str:
        self.run(step, **arguments)
        return self.names

    @property
    def names(self) -> str:
        return " ".join(name for name, _arguments in self.calls)


@pytest.fixture(autouse=True)
def doubles(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """What other files test is one call of the present host here."""

    def stand_in(owner: object, function: str, name: str, default: object = None) -> None:
        monkeypatch.setattr(owner, function, lambda *_given, **how: Host.present.answer(name, how, default))

    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(software, "manager", lambda: "es-manager.pyz")
    monkeypatch.setattr(
        host_calls, "call", lambda _task, function, *given, **_how: Host.present.answer(function.__name__, given, [])
    )
    stand_in(deploy.repository, "set_up", "repository")
    stand_in(deploy_services.patch, "protect", "patch")
    stand_in(deploy.fence, "write", "fence")
    stand_in(deploy.firewall, "apply", "firewall")
    stand_in(deploy.node_certificates, "try_planned", "trial", {})
    stand_in(deploy.node_certificates, "install", "certificates", deploy.node_certificates.Replacement(False, None, {}))
    timers = deploy_services.job_timers.Outcome(False, [], {"backup": "soon"}, t.cast("t.Any", {}), [], [])
    stand_in(deploy_services.job_timers, "set_up", "timers", timers)


def list_options(selector: str) -> set[str]:
    return set(find("site", selector).args)


def test_the_role_calls_the_public_modules_in_their_order() -> None:
    modules = [task.module.removeprefix("es_") for task in list_tasks("deploy/deploy")]
    wanted = ["distribution", "config", "urlacl", "watchdog", "service", "gossip_facts"]
    assert [module for module in modules if module in wanted] == wanted


def test_the_named_tasks_get_every_argument_and_no_step_shows_a_secret() -> None:
    host = Host(
        machine={"is_manual": True, "wrapper": {"dest": "nssm"}, "run_dir": "/run/es", "group": "db"},
        archive="https://example.org/es.tar.gz?token=hush-1",
        archive_checksum=f"sha256:{'a' * 64}",
        cluster_mode="nodes",
        reset_connections=False,
    )
    node = host.variables["preflight_plan"]["hosts"]["node1"]["nodes"][0]
    node["environment"], node["options"]["CertificatePassword"] = {"A_PASSWORD": "hush-2"}, "hush-3"
    shown = [host.run(step) for step in ("deploy.prepare_software", "deploy.prepare_files", "deploy_services.prepare")]
    assert "hush" not in str(shown)
    assert (shown[0]["has_url"], set(shown[0]["arguments"]) - list_options("es_distribution")) == (True, set())
    assert list_options("es_service") == {"environment", *shown[2]["services"][node["service"]]}
    assert list_options("es_config") == set(host.run("deploy.describe_files")) - {"changed"}
    assert find("site", "deploy.describe_files").get("no_log") is True


def test_a_host_that_is_as_planned_needs_only_the_public_modules() -> None:
    host = Host()
    assert host.run("deploy.install") == {"changed": False}
    assert host.names == "distribution config"
    assert host.calls[0][1]["programs"] == [{"src": "es-manager.pyz", "dest": "/opt/eventstore/es-manager.pyz"}]
    assert None not in [value for _name, arguments in host.calls for value in arguments.values()]
    assert [service["item"] for service in host.run("deploy_services.set_up")["results"]] == ["es-cluster1"]
    assert host.names == "service"
    for step in ("deploy.prepare_software", "deploy.prepare_files", "deploy_services.prepare"):
        assert host.list_calls(step) == ""


def test_what_a_module_changes_is_a_change_of_the_task() -> None:
    host = Host()
    host.answers["distribution"] = {"commands": ["a"]}
    host.answers["config"] = {"changed": True, "diff": [{"after": "b"}], "warnings": ["look"], "commands": ["b"]}
    assert host.run("deploy.install") == {**host.answers["config"], "commands": ["a", "b"]}


def test_a_failure_ends_the_task_and_names_what_was_changed_before() -> None:
    host = Host(machine={"urlacls": ["http://a/"]})
    refused = {"failed": True, "msg": "no space. Nothing was changed", "codes": ["disk-full"], "warnings": ["own"]}
    host.answers["config"] = refused
    assert (host.run("deploy.install"), host.names) == ({**refused, "changed": False}, "distribution config")
    host.answers["distribution"] = {"changed": True, "warnings": ["earlier"]}
    assert host.run("deploy.install", check=True)["warnings"] == ["earlier", "own"]
    result = host.run("deploy.install")
    assert (result["failed"], result["changed"], result["codes"]) == (True, True, ["disk-full"])
    assert result["msg"] == "no space. Nothing more was changed"
    assert result["warnings"][2].startswith("node1: before the error, this task changed the software. ")


def test_an_error_on_the_controller_names_the_changes_too() -> None:
    """So a module fails on Windows."""
    host = Host()
    host.answers["config"] = TaskFailure("it is locked", codes=["cannot-write"])
    with pytest.raises(TaskFailure):
        host.run("deploy.install")
    host.answers["distribution"] = {"changed": True}
    result = host.run("deploy.install")
    assert (result["failed"], result["changed"], result["msg"]) == (True, True, "it is locked")
    assert result["codes"] == ["cannot-write"]


def test_a_failed_module_reports_its_own_change() -> None:
    host = Host()
    host.answers["config"] = {"unreachable": True, "changed": True}
    assert host.run("deploy.install") == host.answers["config"]


def test_the_archive_of_an_address_is_checked_before_the_account_is_created() -> None:
    assert Host(NO_ACCOUNT).list_calls("deploy.install_software") == "group user distribution"
    host = Host(NO_ACCOUNT, archive="https://example.org/es.tar.gz", archive_checksum=f"sha256:{'a' * 64}")
    assert host.list_calls("deploy.prepare_software") == "distribution group user"
    assert host.calls[2][1]["group"] == "eventstore"
    host.answers["distribution"] = REFUSED
    assert host.list_calls("deploy.prepare_software") == "distribution"


@pytest.mark.parametrize(
    ("planned", "wanted"),
    [
        ({}, {"copy_of": "/old"}),
        ({"archive": "/a.tgz", "checksum": "sha256:1"}, {"src": "/a.tgz", "checksum": "sha256:1"}),
        ({"archive": "https://example.org/a"}, {"url": "https://example.org/a"}),
        ({"package": "kurrentdb"}, {"package": "kurrentdb"}),
    ],
)
def test_the_software_has_one_source(planned: Values, wanted: Values) -> None:
    usual = {**make_plan()["hosts"]["node1"]["software"], "archive": None, "package": "", "checksum": ""}
    host = Host(machine={"software": {**usual, **planned}})
    host.run("deploy.install_software", copy_of="/old")
    ((_name, given),) = host.calls
    assert {key: given[key] for key in given.keys() & {"src", "url", "package", "copy_of", "checksum"}} == wanted


@pytest.mark.parametrize(
    ("machine", "variables", "programs"),
    [
        ({}, {}, ["es-manager.pyz"]),
        ({"manager": None}, {}, []),
        ({"manager": None, "exporter": {"program": "/m"}}, {}, ["es-manager.pyz"]),
        ({"manager": None}, {"backup_schedule": "02:00"}, ["es-manager.pyz"]),
        ({**WINDOWS, "wrapper": {"src": "nssm.exe"}}, {}, ["nssm.exe"]),
    ],
)
def test_the_manager_is_installed_only_where_it_has_work(machine: Values, variables: Values, programs) -> None:
    found = Host(machine=machine, **variables).run("deploy.prepare_software")["arguments"]["programs"]
    assert [each["src"] for each in found] == programs


@pytest.mark.parametrize("step", ["deploy.install", "deploy.prepare_software"])
@pytest.mark.parametrize("refused", [["", "does not trust"], ["does not trust", ""], ["does not trust"] * 2])
def test_a_node_that_no_other_one_would_trust_gets_nothing(step: str, refused: list[str], monkeypatch) -> None:
    monkeypatch.setattr(deploy, "require_fence", Mock(return_value=None))
    host = Host(NO_ACCOUNT, playbook="site", **TLS)
    host.answers["trial"] = {f"node{n}/database": why for n, why in enumerate(refused, start=2)}
    if "" in refused:
        assert "user" in host.list_calls(step)
    else:
        with pytest.raises(TaskFailure, match="renew_certificates --limit node2,node3"):
            host.run(step)
        assert host.names == "trial"


def test_a_certificate_is_tried_only_for_a_node_that_joins_running_ones(monkeypatch) -> None:
    monkeypatch.setattr(deploy, "require_fence", Mock(return_value=None))
    host = Host(**TLS)
    assert host.list_calls("deploy.configure") == "trial certificates config"
    assert host.list_calls("deploy.write_files") == "config"
    assert host.list_calls("deploy.configure", suffix=".a") == "certificates config"
    host.variables["ansible_facts"] = {}
    assert host.list_calls("deploy.configure") == "certificates config"
    host = Host({"nodes": [{"running": each} for each in (False, True, False)]}, **TLS)
    assert host.list_calls("deploy.configure") == "certificates config"


def test_the_fence_is_recorded_once_before_the_first_file_in_use(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(deploy, "apply_to_machine", lambda machine, _fence: machine)
    monkeypatch.setattr(deploy, "has_record", lambda look, *_wanted: look["has"])
    host = Host({"has": False})
    assert host.list_calls("deploy.write_files") == "config"
    monkeypatch.setattr(deploy, "require_fence", require := Mock(return_value={"name": "a"}))
    assert host.list_calls("deploy.install") == "distribution fence config"
    assert host.list_calls("deploy.install_certificates") == host.list_calls("deploy.prepare_files") == "fence"
    assert host.list_calls("deploy.write_files", suffix=".a") == "config"
    assert host.list_calls("deploy.prepare_files", suffix=".a") == ""
    assert Host({"has": True}).list_calls("deploy.write_files") == "config"
    require.side_effect = TaskFailure("outside the fence")
    assert host.list_calls("deploy.install_software") == "distribution"
    host = Host(NO_ACCOUNT, playbook="site")
    for step in ("deploy.prepare_software", "deploy.prepare_files"):
        with pytest.raises(TaskFailure, match="outside"):
            host.run(step)
        assert host.calls == []


def test_the_repository_is_proved_before_the_files_in_use_change(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(current_playbook, "name_begun", lambda: "scale")
    host = Host(backup_repository="/mnt/backups")
    assert host.list_calls("deploy.install") == "distribution repository config"
    assert host.list_calls("deploy.prepare_files", starts=True) == "repository firewall"
    assert host.list_calls("deploy.prepare_files", starts=True, suffix=".staged") == ""
    for hold, size, steps in (("scale", 1, "config"), ("scale", 3, "repository config"), ("", 1, "repository config")):
        host.variables["services_hold"], host.variables["preflight_plan"]["cluster_size"] = hold, size
        assert host.list_calls("deploy.write_files") == steps
    assert Host(playbook="promote", backup_repository="/mnt/backups").list_calls("deploy.write_files") == "config"


def test_windows_gets_its_firewall_and_the_urls_that_it_lacks() -> None:
    look = {"kept_urls": ["http://b/"], "own_account": "ann"}
    host = Host(look, {**WINDOWS, "urlacls": ["http://a/", "http://b/"], "firewall": True})
    assert host.list_calls("deploy.write_files") == "firewall config urlacl"
    assert host.calls[-1][1] == {"urls": ["http://a/"], "user": "ann"}
    assert host.calls[-1][1].items() <= host.run("deploy.prepare_files").items()


def test_a_lost_hold_prevents_the_files_in_use_but_not_staging(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(deploy, "find_hold_owner", lambda _host: "ann")
    host = Host()
    host.answers["require_all_own"] = ModuleFailed(REFUSED)
    for step in ("deploy.write_files", "deploy.prepare_files"):
        assert host.run(step)["failed"]
        assert host.calls == [("require_all_own", (["/etc/eventstore/database.yaml"], "ann"))]
    assert host.list_calls("deploy.write_files", suffix=".a") == "config"
    assert Host(machine=WINDOWS).list_calls("deploy.write_files") == "config"


def test_staging_writes_no_file_in_use_and_starts_nothing() -> None:
    host = Host({**NO_ACCOUNT, "staged_files": ["/a"]}, playbook="site", backup_schedule="02:00", **EXPORTER)
    host.variables["services_results"] = {"results": []}
    findings.keep_verdict(host.variables["preflight_plan"], findings.Verdict(staging="all must stop"))
    assert not host.run("deploy.prepare_software")["is_needed"]
    assert host.list_calls("deploy.prepare_files", starts=True) == ""
    assert [entry["path"][-12:] for entry in host.run("deploy.describe_files")["files"]] == [".yaml.staged"]
    assert host.run("deploy_services.prepare") == {"changed": False, "services": {}, "watchdog": {}}
    assert host.list_calls("deploy_services.finish") == ""


RECORD = '{"host": "node1", "playbook": "db.yml", "variables": {"eventstore_backup_keep": ""}}'


@pytest.mark.parametrize(
    ("look", "planned", "differs", "obstacle"),
    [
        ({}, {}, False, ""),
        ({}, {}, True, "they differ"),
        ({"variable_records": {"/etc/eventstore/database.yaml.variables": RECORD}}, {}, False, "this run"),
        ({"running": ["node"]}, {}, False, "servers still"),
        ({}, {"undeployed_problems": []}, False, "the inventory"),
        ({}, {"lost": ["node2"]}, False, "not all"),
    ],
)
def test_staged_files_are_deployed_only_if_all_hosts_can_get_them(look, planned, differs, obstacle) -> None:
    host = Host(look)
    host.variables["hostvars"] = {"node1": {"preflight_look": look}}
    host.variables["preflight_plan"] |= {"lost": ["node2", "node3"], **planned}
    host.answers["config"] = {"changed": differs}
    assert not host.run("deploy.compare_staged", check=True)["changed"]
    assert " ".join(host.run("deploy.decide_staged")["obstacle"].split()[:2]) == obstacle


def test_staged_files_are_removed_only_after_a_start_with_new_files() -> None:
    host = Host({"staged_files": ["/a.staged"]})
    assert host.list_calls("deploy.write_files") == "config"
    assert host.list_calls("deploy_services.set_up") == "service"  # the files in use may be the old ones
    assert TaskContext.read(host.calls[0][1]).redefine == ["directories"]
    assert host.list_calls("deploy_services.finish") == "config"
    assert host.calls[0][1] == {"path": "/a.staged", "state": "absent"}
    assert TaskContext.read(host.run("deploy_services.prepare")["services"]["es-cluster1"]).redefine == ["all"]


def test_only_a_deployment_empties_the_node_that_the_operator_names() -> None:
    host = Host()
    assert not host.run("deploy_services.prepare")["services"]["es-cluster1"]["start_empty"]
    host.variables["start_empty"] = "node1"
    assert host.run("deploy_services.prepare")["services"]["es-cluster1"]["start_empty"]
    host.run("deploy_services.set_up")
    assert not host.calls[0][1]["start_empty"]


def test_a_host_that_leaves_only_loses_its_staged_files() -> None:
    host = Host({"staged_files": ["/a.staged"]}, LEAVING, backup_repository="/mnt/backups", backup_schedule="02:00")
    assert host.list_calls("deploy.install") == ""
    assert [host.run(f"deploy.prepare_{part}")["is_needed"] for part in ("software", "files")] == [False, False]
    assert host.list_calls("deploy_services.finish") == "config"


def test_a_service_that_can_reload_is_reloaded_and_its_updates_wait() -> None:
    host = Host()
    started = {"item": "es-cluster1", "changed": False, "reload_needed": ["LogLevel"], "unit": "/run/x"}
    host.variables["services_results"] = {"results": [started]}
    host.answers = {"service": {"changed": True, "reload_needed": []}, "patch": {"unattended_reboot": "02:00"}}
    summary = host.run("deploy_services.finish")["summary"]
    assert (host.names, host.calls[0][1]["state"]) == ("service patch", "reloaded")
    assert host.calls[1][1]["services"] == ["es-cluster1"]
    assert (summary["changed"], summary["unattended_reboot"]) == (True, "02:00")
    assert summary["results"] == [{**started, **host.answers["service"]}]


def test_the_summary_has_the_changes_of_earlier_tasks_once() -> None:
    host = Host(NO_ACCOUNT)
    host.variables["services_results"], host.answers["user"] = {"results": []}, {"changed": True}
    host.run("deploy.prepare_software")
    results = [host.run("deploy_services.finish") for _role in range(2)]
    assert [(each["changed"], each["summary"]["changed"]) for each in results] == [(False, True), (False, False)]


def test_the_exporter_is_restarted_only_for_its_files_or_removed() -> None:
    host = Host(**EXPORTER)
    assert host.list_calls("deploy_services.set_up") == "watchdog service update service"
    host.answers["service"] = iter([{}, {"restart_needed": ["exporter.yaml was written"]}])
    assert host.list_calls("deploy_services.set_up") == "watchdog service update service service"
    assert host.calls[-1][1]["state"] == "restarted"
    host = Host(**{**EXPORTER, "exporter_port": 0})
    assert host.list_calls("deploy_services.set_up") == "service service update"
    assert (host.calls[1][1]["state"], [file.text for file in host.calls[2][1][0]]) == ("absent", [None, None])


def test_timers_are_set_also_to_remove_them() -> None:
    host = Host(backup_schedule="")
    assert (host.run("deploy_services.set_up")["next_runs"], host.names) == ({"backup": "soon"}, "service timers")


@pytest.mark.parametrize(
    ("playbook", "cluster", "is_removed", "warned"),
    [
        ("site", "cluster1", True, []),
        ("", "cluster1", False, ["but its timer stays"]),
        ("site", "cluster1-staging", False, []),
    ],
)
def test_only_site_removes_the_timer_of_the_last_deleted_schedule(playbook, cluster, is_removed, warned) -> None:
    host = Host({"deployed": {"nodes": [], "timers": [f"es-{cluster}-job-scavenge.timer"]}}, playbook=playbook)
    warnings = host.run("deploy_services.set_up").get("warnings", [])
    assert ("timers" in host.names) == is_removed
    start = "node1: the inventory no longer sets eventstore_scavenge_schedule, "
    assert [warning.removeprefix(start).partition(".")[0] for warning in warnings] == warned


def test_a_new_cluster_is_marked_before_its_files_but_not_in_a_dry_run(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(deploy.access, "plan_marker", lambda _action: File("/marker", ""))
    assert Host().list_calls("deploy.write_files") == "update config"
    assert Host().list_calls("deploy.write_files", check=True) == "config"
    assert Host().list_calls("deploy.write_files", suffix=".next") == "config"


@pytest.mark.parametrize("hold", [None, {"operation": "migrate"}])
def test_a_node_of_a_migration_gets_its_hold_before_its_unit_and_no_start(hold: object) -> None:
    host = Host({"nodes": [{"hold": hold}]}, playbook="site")
    findings.keep_verdict(host.variables["preflight_plan"], findings.Verdict(migration=Migration("new", "old")))
    assert host.list_calls("deploy_services.prepare", check=True) == ""
    (call,) = host.run("deploy_services.prepare")["services"].values()
    assert (call["state"], "cluster" in call) == ("installed", False)
    stops = [(given["state"], given["cluster"]["hold"]) for _name, given in host.calls]
    assert stops == ([] if hold else [("stopped", "migrate")])


@pytest.mark.parametrize("step", ["deploy.prepare_software", "deploy.prepare_files", "deploy.write_files"])
def test_only_site_installs_something_beside_an_unmanaged_node(step: str) -> None:
    host = Host()
    host.variables["preflight_plan"]["is_unmanaged"] = True
    with pytest.raises(TaskFailure, match="unmanaged"):
        host.run(step)


@pytest.mark.parametrize(
    ("playbook", "nodes", "verbosity", "callback", "is_short"),
    [
        ("site", [], 0, "default", True),
        ("site", [{"is_ours": False}], 0, "default", True),
        ("site", [{"is_ours": False}, {"is_ours": True}], 0, "default", False),
        ("site", [], 1, "default", False),
        ("site", [], 0, "jsonl", False),
        ("take_over", [], 0, "default", False),
        ("", [], 0, "default", False),
    ],
)
def test_only_site_shortens_the_diff_of_a_new_host_for_a_person(
    monkeypatch, playbook, nodes, verbosity, callback, is_short
) -> None:
    monkeypatch.setattr(work, "Display", lambda: MagicMock(verbosity=verbosity))
    monkeypatch.setattr(work, "name_callback", lambda: callback)
    diff = {"before": {"versions": []}, "after": {"versions": ["/opt/1"], "programs": [], "directories": []}}
    result = run_named_task(monkeypatch, Host({"deployed": {"nodes": nodes}}, playbook=playbook), {"diff": diff})
    short = {"prepared": "New on node1 (-v shows the full diff):\n+ the software: /opt/1"}
    assert result["diff"] == [short if is_short else diff]


@pytest.mark.parametrize(
    ("machine", "changes", "pid", "reasons"),
    [
        ({}, {"restart_options": ["StatsPeriodSec"]}, 7, ["StatsPeriodSec would change"]),
        ({}, {"restart_options": ["StatsPeriodSec"]}, None, []),
        ({}, {"restart_options": []}, 7, []),  # a reload is enough
        (WINDOWS, {"restart_options": []}, 7, ["{path} would be written"]),
    ],
)
def test_a_restart_is_predicted_for_a_running_service_whose_file_would_change(machine, changes, pid, reasons) -> None:
    host = Host({"running": ["a"]}, machine, playbook="site", cluster_mode="nodes")
    (node,) = host.variables["preflight_plan"]["hosts"]["node1"]["nodes"]
    host.answers["config"] = {"changed": True, "files": [{"changed": True, "path": node["config"], **changes}]}
    host.answers["service"] = {"changed": False, "pid": pid, "restart_needed": []}
    predicted = host.run("deploy_services.predict_restarts")
    assert predicted.get(node["service"], []) == [reason.format(path=node["config"]) for reason in reasons]


def test_a_new_program_of_the_manager_needs_a_restart() -> None:
    host = Host({"running": ["a"]}, playbook="site")
    manager = host.variables["preflight_plan"]["hosts"]["node1"]["manager"]
    host.answers["distribution"] = {"changed": True, "programs": [manager["program"]]}
    host.answers["service"] = {"changed": False, "pid": 7, "restart_needed": ["an earlier reason"]}
    predicted = host.run("deploy_services.predict_restarts")
    assert predicted[manager["service"]] == [f"{manager['program']} would be replaced", "an earlier reason"]


def run_named_task(monkeypatch: pytest.MonkeyPatch, host: Host, result: Values, role: str = "distribution") -> Values:
    """Run es_distribution as a task of this role."""
    Host.present, task = host, MagicMock(action="eventstore.cluster.es_distribution", check_mode=False)
    monkeypatch.setattr(named_tasks.ansible_internals, "find_task", lambda: task)
    monkeypatch.setattr(HostAction, "act", lambda _action: {"changed": True, **result})
    monkeypatch.setattr(own_play.own_variables, "require_planned", Mock())
    action = named_tasks.DeployingAction(task, *[MagicMock(template=lambda value: value)] * 5)
    vars(action).update(changes=work.Subject.SOFTWARE, run_step=lambda name, given, **_: host.answer(name, given, {}))
    action.variables = {**host.variables, f"__{role}_deploys": True}
    return action.act()


@pytest.mark.parametrize(
    ("role", "lacks_software", "codes"),
    [("services", True, ["role-missing"]), ("services", False, None), ("distribution", True, None), ("x", True, None)],
)
def test_a_failure_in_the_operators_play_names_a_missing_role(monkeypatch, role, lacks_software, codes) -> None:
    host = Host()
    host.answers["distribution"] = {"changed": lacks_software}
    result = run_named_task(monkeypatch, host, REFUSED, role)
    assert (result["failed"], result["msg"].endswith("refused"), result.get("codes")) == (True, True, codes)


def test_a_host_is_not_the_first_new_one_after_any_other() -> None:
    hostvars = {"a": {}, "b": {"preflight_look": {"deployed": {"nodes": []}}}, "c": {}, "d": {}}
    variables = {"ansible_play_hosts": list(hostvars), "hostvars": hostvars}
    assert [work._is_first_new(Mock(host=host, variables=variables)) for host in "bd"] == [True, False]


def test_what_ansible_has_copied_is_brought_to_the_disk(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    Host.present = host = Host()
    action = Mock(is_dry_run=False, run_step=Mock(return_value={"changed": True}))
    path = tmp_path / "manager"
    work.Work(action).run(work.Subject.SOFTWARE, modules.COPY({"src": "manager", "dest": str(path), "mode": "0755"}))
    assert host.calls == [("sync", (str(path),))]
    path.touch()
    synced: list[str] = []
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.readlink(f"/proc/self/fd/{descriptor}")))
    host_files.sync(str(path))
    assert synced == [str(path), str(tmp_path)]


def test_a_small_file_changes_once_and_a_secret_is_not_returned(tmp_path: Path) -> None:
    path = tmp_path / "file"
    file = File(str(path), "a", 0o600)
    assert (host_files.update([file], check=True), path.exists()) == ([(str(path), "", "a")], False)
    assert [len(host_files.update([file], check=False)) for _run in range(2)] == [1, 0]
    path.chmod(0o644)
    assert (len(host_files.update([file], check=False)), path.stat().st_mode & 0o777) == (1, 0o600)
    assert host_files.update([file._replace(text="b", is_secret=True)], check=False) == [(str(path), "", "")]
    assert [len(host_files.update([File(str(path))], check=False)) for _run in range(2)] == [1, 0]
    assert not path.exists()
