# SPDX-License-Identifier: GPL-3.0-or-later
"""The action sends the time and no secret, names the host, and refuses become on Windows."""

from __future__ import annotations

import copy
import hashlib
import pathlib
import re
import shutil
import time
import typing as t
import zipfile
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.plugins.shell import powershell, sh

from ansible_collections.eventstore.cluster.plugins.action.internal import es_preflight
from ansible_collections.eventstore.cluster.plugins.action.internal.es_preflight import ActionModule
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.sentences import EMPTY_HINT
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import admission
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import preflight as windows_preflight

SECRET = "hunter2"  # noqa: S105 the word that must not get out


@pytest.fixture
def make_action():
    def make(arguments, *, windows=False):
        connection = MagicMock(transport="winrm" if windows else "ssh")
        connection._shell = powershell.ShellModule() if windows else sh.ShellModule()
        action = ActionModule(
            task=MagicMock(action="eventstore.cluster.es_preflight", async_val=0, args=arguments),
            connection=connection,
            play_context=MagicMock(check_mode=False),
            loader=MagicMock(),
            templar=MagicMock(),
            shared_loader_obj=MagicMock(),
        )
        problem = {"code": "port-taken", "text": "it is: taken", "hint": "do", "where": ""}
        action._execute_module = MagicMock(return_value={"changed": False, "problems": [problem]})
        return action

    return make


@pytest.fixture(params=["managers", "nodes"])
def machine(request):
    group = {
        "eventstore_cluster_mode": request.param,
        "eventstore_database_options": {"CertificatePassword": SECRET},
        "eventstore_environment": {"TOKEN": SECRET},
        "eventstore_archive": f"https://archives.example/es.zip?key={SECRET}",
        "eventstore_archive_checksum": "sha256:" + "0" * 64,
    }
    made = plan({f"node{n}": {"eventstore_int_ip": f"127.0.71.{n}", **group} for n in (1, 2, 3)})
    return {**made["hosts"]["node1"], "dns": made["dns"], "provider": made["provider"]}


def test_secrets_stay_on_the_controller(make_action, machine):
    before = copy.deepcopy(machine)
    assert SECRET in repr(machine)
    action = make_action({"plan": machine})
    result = action.run(task_vars={"inventory_hostname": "node1"})
    sent = action._execute_module.call_args.kwargs["module_args"]
    assert SECRET not in repr(sent)
    options = sent["plan"]["nodes"][0]["options"]
    assert (options["Db"], options["IntHttpPort"]) == ("/var/lib/eventstore", 2112)
    assert "CertificatePassword" not in options
    assert sent["plan"]["software"]["archive"] is True
    assert abs(sent["controller_time"] - time.time()) < 5
    assert result["problems"] == [{"code": "port-taken", "text": "it is: taken", "hint": "do", "where": "node1"}]
    assert machine == before


@pytest.mark.parametrize(("version", "is_old", "code"), [("3.8.20", True, "python-old"), ("3.11.2", False, "no-yaml")])
def test_a_python_that_runs_no_other_module_is_the_only_problem(make_action, machine, version, is_old, code):
    action = make_action({"plan": machine})
    python = {"path": "/usr/bin/python3", "version": version, "is_old": is_old}
    action._execute_module.return_value = {"changed": False, "problems": [], "notes": [], "python": python}
    (problem,) = action.run(task_vars={"inventory_hostname": "node1"})["problems"]
    assert (problem["code"], problem["where"]) == (code, "node1")


@pytest.mark.parametrize("arguments", [{}, {"plan": "text"}])
def test_what_is_no_plan_is_refused(make_action, arguments):
    with pytest.raises(AnsibleActionFail, match="plan"):
        make_action(arguments).run(task_vars={"inventory_hostname": "node1"})


def test_become_is_refused_on_windows_before_anything_is_sent(make_action, machine):
    action = make_action({"plan": machine}, windows=True)
    action._play_context.become = True
    with pytest.raises(AnsibleActionFail, match="become has no effect on a Windows host"):
        action.run(task_vars={"inventory_hostname": "node1"})
    action._execute_module.assert_not_called()
    action._connection.exec_command.assert_not_called()


@pytest.fixture
def archive(tmp_path):
    path = tmp_path / "es.zip"
    with zipfile.ZipFile(path, "w") as file:
        file.writestr("EventStore-OSS-Linux-v4.1.4/eventstored", "program")
    return path


@pytest.mark.parametrize("windows", [False, True], ids=["posix", "windows"])
@pytest.mark.parametrize(
    ("wrong", "problem"),
    [
        ({"checksum": "sha256:" + "0" * 64}, "checksum mismatch"),
        ({"executable": "other"}, "other"),
        (
            {"home": "c:\\es\\4.1.3"},
            "is the archive of another version: expected 4.1.3, found EventStore-OSS-Linux-v4.1.4",
        ),
        ({"archive": "/none.zip"}, "eventstore_archive /none.zip cannot be read on the controller"),
        ({"archive": "https://archives.example/es.zip"}, None),
        ({}, None),
    ],
    ids=["checksum", "program", "version", "missing", "url", "good"],
)
def test_an_archive_that_the_host_needs_is_looked_at_before_anything_is_made(
    make_action, monkeypatch, archive, windows, wrong, problem
):
    checksum = "sha256:" + hashlib.sha256(archive.read_bytes()).hexdigest()
    software = {"archive": str(archive), "checksum": checksum, "executable": "eventstored", "home": "/opt/4.1.4"}
    software.update(wrong)
    action = make_action({"plan": {"software": software, "nodes": [], "manager": None}}, windows=windows)
    seen = {"problems": [], "software_installed": False, "nodes": [], "deployed": {"nodes": [], "managers": []}}
    monkeypatch.setattr(windows_preflight, "inspect", lambda *_args, **_named: copy.deepcopy(seen))
    action._execute_module.return_value = copy.deepcopy(seen)

    def find(_kind, path):
        if not pathlib.Path(path).exists():
            raise AnsibleError("Could not find or access it\nIf you are using a module …")
        return path

    action._find_needle = find
    action._play_context.become = False
    found = action.run(task_vars={"inventory_hostname": "node1"})["problems"]
    assert [reported["code"] for reported in found] == ([] if problem is None else ["archive"])
    assert all(problem in reported["text"] and reported["where"] == "node1" for reported in found)
    action._execute_module.return_value = {"problems": [], "software_installed": True}
    if not windows:
        assert action.run(task_vars={"inventory_hostname": "node1"})["problems"] == []


@pytest.mark.parametrize(("kind", "words"), [("gztar", "is not a zip file"), ("zip", "another zip file, server.zip")])
def test_a_windows_host_of_26_is_told_how_to_get_the_zip_file(make_action, monkeypatch, tmp_path, kind, words):
    content = tmp_path / "content"
    content.mkdir()
    for name in ["KurrentDB.exe"] if kind == "gztar" else ["kurrentdb.nuspec", "server.zip"]:
        (content / name).write_text("content")
    path = pathlib.Path(shutil.make_archive(str(tmp_path / "download"), kind, content))
    checksum = "sha256:" + hashlib.sha256(path.read_bytes()).hexdigest()
    software = {"archive": str(path), "checksum": checksum, "executable": "KurrentDB.exe", "home": "c:\\es\\26.1.2"}
    planned = {"software": software, "platform": "windows", "nodes": [], "manager": None}
    action = make_action({"plan": planned}, windows=True)
    seen = {"problems": [], "software_installed": False, "nodes": [], "deployed": {"nodes": [], "managers": []}}
    monkeypatch.setattr(windows_preflight, "inspect", lambda *_args, **_named: seen)
    action._find_needle = lambda _kind, name: name
    action._play_context.become = False
    (problem,) = action.run(task_vars={"inventory_hostname": "node1"})["problems"]
    assert words in problem["text"]
    guide = (pathlib.Path(__file__).parents[3] / "docs/docsite/rst/guide_windows.rst").read_text("utf-8")
    assert re.findall("`(.*?)`", problem["hint"]) == re.findall(r"\$ ((?:curl|unzip) .*)", guide) != []


def test_a_replaced_host_that_goes_back_asks_for_the_old_package(make_action, archive):
    checksum = "sha256:" + hashlib.sha256(archive.read_bytes()).hexdigest()
    software = {"archive": str(archive), "checksum": checksum, "executable": "clusternode", "home": "/opt/3.9.4"}
    action = make_action({"plan": {"software": software, "nodes": [], "manager": None}})
    seen = {"problems": [], "software_installed": False, "last_versions": {"es": "4.1.4"}}
    action._execute_module.return_value, action._find_needle = seen, lambda _kind, path: path
    (problem,) = action.run(task_vars={"inventory_hostname": "node1"})["problems"]
    assert "eventstore_archive_checksum to the package of 3.9.4" in problem["hint"]


def test_the_machines_together_are_checked_with_the_answers_of_the_nodes(make_action):
    given = {"eventstore_version": "3.4.0"}
    made = plan({f"node{n}": {"eventstore_int_ip": f"127.0.71.{n}", **given} for n in (1, 2, 3)})
    taken = {"code": "port-taken", "text": "it is taken", "hint": "Stop it", "where": "node2"}
    hostvars = {host: {"preflight_look": {"problems": [], "nodes": []}} for host in made["hosts"]}
    gossip = {"members": [], "managers": [], "problems": [], "has_quorum": False, "master": None}
    action = make_action({"together": {}})
    action.run_step = MagicMock(return_value={"changed": False, "ansible_facts": {"es_gossip": gossip}})
    known = {"preflight_plan": made, "ansible_play_hosts_all": list(hostvars), "hostvars": hostvars}
    assert action.run(task_vars=known)["ansible_facts"]["es_gossip"] is gossip
    assert action.run_step.call_args.args[1] == {"cluster": made["cluster"], "await_election": True}
    hostvars["node2"]["preflight_look"]["problems"].append(taken)
    with pytest.raises(AnsibleActionFail, match="port-taken: node2: it is taken") as error:
        action.run(task_vars=known)
    assert error.value.result["codes"] == ["port-taken"]
    action._execute_module.assert_not_called()


def test_a_controller_without_the_ca_is_told_to_fetch_it_from_a_machine(make_action):
    given = {"eventstore_version": "26.1.0", "eventstore_discovery": "seeds"}
    made = plan({f"node{n}": {"eventstore_int_ip": f"127.0.71.{n}", **given} for n in (1, 2, 3)})
    hostvars = {host: {"preflight_look": {"problems": [], "nodes": []}} for host in made["hosts"]}
    hostvars["node2"]["preflight_look"]["ca_files"] = ["/etc/eventstore/certs/ca/ca.crt"]
    action = make_action({"together": {"only_version": True}})
    action._find_needle = MagicMock(side_effect=AnsibleError("Could not find or access it"))
    known = {"preflight_plan": made, "ansible_play_hosts_all": list(hostvars), "hostvars": hostvars}
    with pytest.raises(AnsibleActionFail) as error:
        action.run(task_vars=known)
    assert error.value.result["codes"] == ["no-ca"]
    fetch = "ansible node2 --become -m ansible.builtin.fetch -a"
    assert f"{fetch} 'src=/etc/eventstore/certs/ca/ca.crt dest=certificates/ca/ flat=true'" in str(error.value)


@pytest.mark.parametrize("hint", [f"Mount it. {EMPTY_HINT}", "Mount it"])
def test_the_advice_for_missing_data_names_the_machine(make_action, machine, hint):
    action = make_action({"plan": machine})
    missing = {"code": "data-missing", "text": "no database", "hint": hint, "where": ""}
    action._execute_module.return_value = {"changed": False, "problems": [missing]}
    (problem,) = action.run(task_vars={"inventory_hostname": "node1"})["problems"]
    assert problem["remedies"][0]["commands"][0]["variables"] == {"start_empty": "node1"}
    assert "<host>" not in problem["hint"]


CLUSTER = {"tls": None, "endpoints": [{"address": "127.0.71.1:2113"}]}
MOVED = {"tls": None, "endpoints": [{"address": "127.0.71.1:2114"}]}


class Preflight(es_preflight.ActionModule):
    """The action on node1, without Ansible. ``steps``: the other actions that it runs, which all give ``answer``."""

    def __init__(self) -> None:
        self._templar: t.Any = SimpleNamespace(template=lambda value: value)
        self.variables = {"inventory_hostname": "node1", "hostvars": {}}
        self.plan = {"cluster": CLUSTER, "hosts": {"node1": {"certificates": None}, "node2": {"certificates": None}}}
        self.answer: Result = {"ansible_facts": {"es_gossip": {}}, "warnings": ["expires"], "keyless": []}
        self.steps: list[Result] = []
        self.seen: Result = {"problems": [], "nodes": [], "deployed": {"nodes": [], "managers": []}}
        self.sent: Result = {}
        self.deployed, self.codes, self.can_stage = dict[str, object](CLUSTER), list[str](), True

    def run_step(self, name: str, arguments: Result, **how: t.Any) -> Result:
        self.steps.append({"name": name, **arguments, **how})
        return self.answer

    def _inspect(self, plan: Result) -> Result:
        self.sent = plan
        return copy.deepcopy(self.seen)

    def _find_needle(self, dirname: str, needle: str) -> str:
        raise AnsibleError(f"{needle} is not in {dirname}")

    def check_all(self, **together: object) -> Result:
        self._task: t.Any = SimpleNamespace(args={"together": together}, check_mode=False)
        return self.act()

    def check_host(self, changes: Result, *, windows: bool = False, certificates: bool = True) -> Result:
        machine = {"software": {"home": "/opt/26.1.0"}, "nodes": [], "manager": None, **changes}
        self._task = SimpleNamespace(args={"plan": machine, "certificates": certificates})
        return self.on_windows(t.cast("t.Any", None)) if windows else self.run_on_posix()


@pytest.fixture
def preflight(monkeypatch: pytest.MonkeyPatch) -> Preflight:
    """The rules for all hosts have their own tests. Here they give ``deployed``, ``codes`` and ``can_stage``."""
    made = Preflight()

    def find_problems(*_seen: object, **_given: object) -> object:
        return [Problem(code, "it is wrong", "").facts() for code in made.codes]

    monkeypatch.setattr(es_preflight, "find_machine_problems", find_problems)
    monkeypatch.setattr(es_preflight, "es_running_plan", lambda planned, _hostvars: planned)
    monkeypatch.setattr(es_preflight, "follow_record", lambda *_seen: {"cluster": made.deployed})
    monkeypatch.setattr(es_preflight.in_use, "can_stage", lambda *_seen: made.can_stage)
    monkeypatch.setattr(es_preflight.in_use, "explain_staging", lambda *_seen, **_how: "staged")
    monkeypatch.setattr(windows_preflight, "inspect", lambda *_given: copy.deepcopy(made.seen))
    monkeypatch.setattr(admission, "describe_nodes", lambda _host, _plan, nodes, **how: nodes.append(how))
    return made


def test_a_held_node_stops_the_play_unless_it_is_released_or_its_work_is_continued(preflight: Preflight) -> None:
    hold = {"operation": "patch", "owner": "ann@elsewhere:1", "since": "2026-12-26T23:30:00Z"}
    preflight.preflight_results = {"node1": {"nodes": [{"name": "db", "hold": hold}]}}
    for released, reason in (("", "held by"), ("node2", "held by"), ("node1,node9", "names node9")):
        with pytest.raises(TaskFailure, match=reason):
            preflight.check_all(release_hold=released)
    assert preflight.check_all(release_hold="node1")["staging"] == preflight.check_all(hold="patch")["staging"] == ""


@pytest.mark.parametrize(
    "obstacle", [{}, {"deployed": MOVED}, {"can_stage": False}, {"codes": ["changes-together", "port-taken"]}]
)
def test_a_change_for_a_full_stop_is_staged_only_if_that_is_allowed_and_nothing_else_is_wrong(
    preflight: Preflight, obstacle: Result
) -> None:
    preflight.codes = ["changes-together"]
    assert preflight.check_all(may_stage=True)["staging"] == "staged"
    vars(preflight).update(obstacle)
    with pytest.raises(TaskFailure, match="changes-together"):
        preflight.check_all(may_stage=bool(obstacle))


def test_the_nodes_are_asked_where_their_files_say_except_in_an_upgrade(preflight: Preflight) -> None:
    preflight.deployed.update(MOVED)
    preflight.check_all()
    preflight.check_all(other_version=True)
    assert [step["cluster"] for step in preflight.steps] == [MOVED, CLUSTER]


def test_a_query_that_fails_is_the_failure_of_the_task(preflight: Preflight) -> None:
    preflight.deployed["tls"], preflight.answer = {"ca": "nowhere"}, {"failed": True, "msg": "no CA"}
    assert preflight.check_all().items() >= preflight.answer.items()


def test_certificates_are_checked_if_the_play_installs_some(preflight: Preflight) -> None:
    assert preflight.check_all(certificates=True)["warnings"] == []
    preflight.plan["hosts"]["node2"]["certificates"] = {"directory": "/certs"}
    preflight.plan["hosts"]["node3"] = {"certificates": None}
    assert preflight.check_all()["warnings"] == []
    assert preflight.check_all(certificates=True)["warnings"] == ["expires"]


@pytest.mark.parametrize("windows", [False, True])
def test_a_key_that_only_the_host_has_is_tried_without_writing_anything(preflight: Preflight, windows: bool) -> None:
    def list_codes(machine: Result, *, certificates: bool = True) -> list[str]:
        result = preflight.check_host(machine, windows=windows, certificates=certificates)
        return [problem["code"] for problem in result["problems"]]

    managed = {"certificates": {"directory": "/certs"}}
    preflight.answer = {"keyless": ["node1"]}
    assert list_codes(managed) == []
    assert preflight.steps[-1] == {"name": "es_certificates", "part": "authorities", "check": True}
    preflight.answer.update(failed=True, msg="another key")
    assert list_codes(managed) == ["no-key"]
    assert list_codes(managed, certificates=False) == list_codes({}) == []
    preflight.answer["keyless"] = ["node2"]
    assert list_codes(managed) == []


def test_the_host_looks_for_the_certificate_files_that_the_operator_provides(preflight: Preflight) -> None:
    secure = {"CertificateFile": "/a.crt", "CertificatePrivateKeyFile": "relative.key"}
    machine = {"nodes": [{"options": secure}, {"options": {"Insecure": True, "CertificateFile": "/b.crt"}}]}
    preflight.seen = {"problems": []}
    preflight.check_host(machine)
    assert preflight.sent["certificate_files"] == ["/a.crt"]
    preflight.check_host(machine, certificates=False)
    assert "certificate_files" not in preflight.sent
    preflight.check_host({**machine, "certificates": {"directory": "/certs"}})
    assert "certificate_files" not in preflight.sent


def test_a_windows_host_describes_its_nodes_and_refuses_a_schedule(preflight: Preflight) -> None:
    preflight.variables.update(services_hold="restore", eventstore_backup_schedule="daily")
    result = preflight.check_host({}, windows=True)
    assert result["nodes"] == [{"is_operation": True}]
    assert [problem["code"] for problem in result["problems"]] == ["not-for-windows"]


def test_a_host_without_servers_or_an_archive_needs_no_full_stop(preflight: Preflight) -> None:
    preflight.seen["software_installed"] = False
    result = preflight.check_host({})
    assert not result["stop_all_needed"]
    assert result["problems"] == []


def test_the_host_learns_where_the_data_are_and_which_sections_are_off(preflight: Preflight) -> None:
    needed = {"EVENTSTORE_DB": "/data", "EVENTSTORE_LOG": "/log"}
    others = {"EVENTSTORE_CHUNKS_CACHE_SIZE": "1", "MY_DB": SECRET, "KURRENTDB_LOG": "${env:LOGS}"}
    node = {"options": {"Connectors": {"Enabled": False, "Token": SECRET}}, "environment": {**needed, **others}}
    preflight.seen = {"problems": []}
    preflight.check_host({"nodes": [node]})
    assert preflight.sent["nodes"] == [{"options": {"Connectors": {"Enabled": False}}, "environment": needed}]
    preflight.check_host({"software": {"home": "/opt/4.1.4"}, "manager": {"options": {}, "service": "manager"}})
    assert preflight.sent["manager"]["service"] == "manager"


def test_no_other_problem_advises_to_start_without_the_data(preflight: Preflight) -> None:
    taken = Problem("port-taken", "it is taken", "Stop it").facts()
    preflight.seen = {"problems": [dict(taken)]}
    assert preflight.check_host({"nodes": None, "software": None})["problems"] == [{**taken, "where": "node1"}]


def test_a_failure_of_the_module_is_not_hidden(preflight: Preflight) -> None:
    preflight.seen = {"failed": True, "msg": "Permission denied"}
    assert preflight.check_host({"certificates": {"directory": "/certs"}}) == preflight.seen


def test_the_settings_of_the_repository_are_checked_for_a_host_that_stays(preflight: Preflight) -> None:
    preflight.variables.update(preflight_sets_up=["repository"], eventstore_backup_repository="nowhere")
    preflight.seen, machine = {"problems": []}, {"nodes": [{"options": {}}]}
    (problem,) = preflight.check_host(machine)["problems"]
    assert (problem["code"], problem["where"]) == ("wrong-value", "node1")
    assert preflight.check_host({**machine, "leaving": True})["problems"] == []


def test_a_host_without_the_software_judges_the_program_of_the_archive(make_action, machine, archive):
    checksum = "sha256:" + hashlib.sha256(archive.read_bytes()).hexdigest()
    machine["software"].update(archive=str(archive), checksum=checksum, executable="eventstored")
    machine["nodes"][0]["environment"]["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1"
    action = make_action({"plan": machine})
    action._find_needle = lambda _kind, path: path
    action._execute_module.return_value = {"problems": [], "software_installed": False}
    action.run(task_vars={"inventory_hostname": "node1"})
    sent = action._execute_module.call_args.kwargs["module_args"]["plan"]
    assert bytes.fromhex(sent["program_head"]) == b"program"
    assert sent["nodes"][0]["environment"] == {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1"}


@pytest.mark.parametrize(("become", "is_named"), [("sudo", True), ("su", False)])
def test_a_missed_prompt_of_sudo_names_sudo_rs(make_action, machine, become, is_named):
    action = make_action({"plan": machine})
    action._connection.become.name = become
    action._execute_module.side_effect = AnsibleError("Timeout (12s) waiting for privilege escalation prompt: ")
    with pytest.raises(AnsibleError) as raised:
        action.run(task_vars={"inventory_hostname": "node1"})
    assert ("ansible_become_exe: sudo.ws" in str(raised.value)) is is_named


# ----------------------------------------------------------------------------------------------------------------------
# Playbook site inspects and deploys a host with one packed module.

MACHINE = "eventstore.cluster.es_machine"


@pytest.mark.parametrize(
    ("playbook", "results", "modules"),
    [
        ("site", [{"problems": []}], [MACHINE]),
        ("site", [{"failed": True}, {"python": {"is_old": True}}], [MACHINE, None]),
        ("stop", [{"problems": []}], [None]),
    ],
)
def test_es_preflight_itself_runs_only_where_needed(playbook: str, results: list[object], modules: list[str]) -> None:
    action = MagicMock(variables={"preflight_playbook": playbook})
    action.run_module.side_effect = results
    assert ActionModule._inspect(action, {}) == results[-1]
    assert [call.kwargs.get("module_name") for call in action.run_module.call_args_list] == modules
