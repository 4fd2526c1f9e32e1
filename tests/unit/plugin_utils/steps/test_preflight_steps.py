# SPDX-License-Identifier: GPL-3.0-or-later
"""The inspection of a host sends the time and no secret, names the host, and refuses become on Windows."""

from __future__ import annotations

import copy
import hashlib
import pathlib
import re
import shutil
import time
import typing as t
import zipfile
from unittest import mock

import pytest
from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure, AnsibleError
from ansible.plugins.shell import powershell

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Problem
from ansible_collections.eventstore.cluster.plugins.module_utils.common.sentences import EMPTY_HINT
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import shell_look
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import before_site, host_status
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import preflight
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import admission
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import preflight as windows_preflight
from tests.doubles.steps import make_task

SECRET = "hunter2"  # noqa: S105 the word that must not get out
TAKEN = Problem("port-taken", "it is: taken", "do").facts()
NOTHING_DEPLOYED: Result = {"nodes": [], "deployed": {"nodes": [], "managers": []}}


def plan_cluster(**given: object) -> t.Any:
    group = {
        "eventstore_version": "3.4.0",
        "eventstore_database_options": {"CertificatePassword": SECRET},
        "eventstore_environment": {"TOKEN": SECRET},
        "eventstore_archive": f"https://archives.example/es.zip?key={SECRET}",
        "eventstore_archive_checksum": "sha256:" + "0" * 64,
        **given,
    }
    return plan({f"es{n}": {**group, "eventstore_int_ip": f"127.0.71.{n}"} for n in (1, 2, 3)})


class Host:
    """The host es1, which answers with ``seen``. The other actions that it runs all give ``answer``."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.task: t.Any = make_task({"preflight_plan": plan_cluster()})
        self.machine = self.task.host_plan
        self.seen: Result = {"problems": [], "notes": []}
        self.answer: Result = {"keyless": []}
        self.task.call = mock.Mock(side_effect=self._look)
        self.task.run_step = mock.Mock(side_effect=lambda *_given, **_how: self.answer)
        self.task._find_needle = self._find
        monkeypatch.setattr(
            windows_preflight, "inspect", lambda *_given: {**copy.deepcopy(NOTHING_DEPLOYED), **self._look()}
        )
        monkeypatch.setattr(admission, "describe_nodes", lambda _host, _plan, nodes, **how: nodes.append(how))

    def _look(self, *_given: object, **_named: object) -> Result:
        return copy.deepcopy(self.seen)

    def _find(self, _kind: str, path: str) -> str:
        if not pathlib.Path(path).exists():
            raise AnsibleError("Could not find or access it\nIf you are using a module …")
        return path

    def run_windows(self) -> None:
        self.task.connection._shell, self.task._play_context.become = powershell.ShellModule(), False

    def need(self, archive: pathlib.Path, **software: str) -> None:
        checksum = "sha256:" + hashlib.sha256(archive.read_bytes()).hexdigest()
        given = {"archive": str(archive), "checksum": checksum, "executable": "eventstored", "home": "/opt/4.1.4"}
        self.machine["software"].update({**given, **software})
        self.seen["software_installed"] = False

    def inspect(self, **how: bool) -> t.Any:
        return preflight.inspect_host(self.task, **how)

    def list_codes(self, **how: bool) -> list[str]:
        return [problem["code"] for problem in self.inspect(**how)["problems"]]

    @property
    def sent(self) -> t.Any:
        return self.task.call.call_args.args[1]


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(monkeypatch)


@pytest.fixture
def archive(tmp_path: pathlib.Path) -> pathlib.Path:
    with zipfile.ZipFile(tmp_path / "es.zip", "w") as file:
        file.writestr("EventStore-OSS-Linux-v4.1.4/eventstored", "program")
    return tmp_path / "es.zip"


@pytest.mark.parametrize("mode", ["managers", "nodes"])
def test_secrets_stay_on_the_controller(host: Host, mode: str) -> None:
    host.task.plan = plan_cluster(eventstore_cluster_mode=mode)
    before, host.seen["problems"] = copy.deepcopy(host.task.plan), [TAKEN]
    assert SECRET in repr(before)
    assert host.inspect()["problems"] == [{**TAKEN, "where": "es1"}]
    assert SECRET not in repr(host.sent)
    options = host.sent["nodes"][0]["options"]
    assert (options["Db"], options["IntHttpPort"]) == ("/var/lib/eventstore", 2112)
    assert "CertificatePassword" not in options
    assert host.sent["software"]["archive"] is True
    assert abs(host.task.call.call_args.kwargs["controller_time"] - time.time()) < 5
    assert host.task.plan == before


def test_a_python_that_is_too_old_is_the_only_problem(host: Host) -> None:
    host.task.variables.update(preflight_sets_up=["repository"], eventstore_backup_repository="nowhere")
    old = shell_look.report_old_python("/usr/bin/python3", "3.8.20").facts()
    host.task.call.side_effect = ModuleFailed({"failed": True, "problems": [old]})
    assert [(each["code"], each["where"]) for each in host.inspect()["problems"]] == [("python-old", "es1")]


def test_any_other_failure_is_not_hidden(host: Host) -> None:
    host.task.call.side_effect = ModuleFailed({"failed": True, "msg": "Permission denied"})
    with pytest.raises(ModuleFailed, match="Permission denied"):
        host.inspect()


def test_become_is_refused_on_windows_before_anything_is_sent(host: Host) -> None:
    host.run_windows()
    host.task._play_context.become, host.task._task.args = True, {"run": "preflight.inspect"}
    with pytest.raises(AnsibleActionFail, match="become has no effect on a Windows host"):
        host.task.run(task_vars=host.task.variables)
    host.task.connection.exec_command.assert_not_called()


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
def test_an_archive_that_the_host_needs_is_looked_at_before_anything_is_made(host, archive, windows, wrong, problem):
    host.need(archive)
    host.machine["software"].update(wrong)
    if windows:
        host.run_windows()
    found = host.inspect()["problems"]
    assert [reported["code"] for reported in found] == ([] if problem is None else ["archive"])
    assert all(problem in reported["text"] and reported["where"] == "es1" for reported in found)
    host.seen["software_installed"] = True
    assert host.list_codes() == []


@pytest.mark.parametrize(("kind", "words"), [("gztar", "is not a zip file"), ("zip", "another zip file, server.zip")])
def test_a_windows_host_of_26_is_told_how_to_get_the_zip_file(host: Host, tmp_path, kind: str, words: str) -> None:
    content = tmp_path / "content"
    content.mkdir()
    for name in ["KurrentDB.exe"] if kind == "gztar" else ["kurrentdb.nuspec", "server.zip"]:
        (content / name).write_text("content")
    path = pathlib.Path(shutil.make_archive(str(tmp_path / "download"), kind, content))
    host.need(path, executable="KurrentDB.exe", home="c:\\es\\26.1.3")
    host.machine.update(platform="windows", nodes=[], manager=None)
    host.run_windows()
    (problem,) = host.inspect()["problems"]
    assert words in problem["text"]
    guide = (pathlib.Path(__file__).parents[4] / "docs/docsite/rst/windows.rst").read_text("utf-8")
    assert re.findall("`(.*?)`", problem["hint"]) == re.findall(r"(?m)^ +((?:choco|Compress-Archive) .*)", guide) != []


def test_a_replaced_host_that_goes_back_asks_for_the_old_package(host: Host, archive: pathlib.Path) -> None:
    host.need(archive, executable="clusternode", home="/opt/3.9.4")
    host.seen["last_versions"] = {"es": "4.1.4"}
    (problem,) = host.inspect()["problems"]
    assert "eventstore_archive_checksum to the package of 3.9.4" in problem["hint"]


@pytest.mark.parametrize(("is_upgrade", "calls"), [(False, 2), (True, 1)])
def test_a_host_without_the_software_judges_the_program_of_the_archive(host, archive, is_upgrade, calls) -> None:
    host.need(archive)
    host.machine["nodes"][0]["environment"]["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1"
    host.inspect(is_upgrade=is_upgrade)
    assert (bytes.fromhex(host.sent["program_head"]), host.task.call.call_count) == (b"program", calls)
    assert host.sent["nodes"][0]["environment"] == {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1"}
    assert (host.task.call.call_args.args[0] is host_status.inspect_for_upgrade) is is_upgrade


def test_a_host_with_the_software_makes_the_controller_read_no_archive(host: Host, archive: pathlib.Path) -> None:
    host.need(archive)
    host.seen["software_installed"] = True
    with mock.patch.object(preflight.server_archive, "read") as read:
        host.inspect()
    assert (read.call_count, host.task.call.call_count) == (0, 1)


@pytest.mark.parametrize("silent", ["", "timed out"])
def test_a_host_is_inspected_unless_it_is_silent(host: Host, silent: str) -> None:
    with mock.patch.object(preflight.lost_hosts, "probe_host", return_value=preflight.lost_hosts.Probe(silent)):
        assert preflight.inspect(host.task, may_be_silent=True) == ({"silent": silent} if silent else host.seen)


@pytest.mark.parametrize("hint", [f"Mount it. {EMPTY_HINT}", "Mount it"])
def test_the_advice_for_missing_data_names_the_host(host: Host, hint: str) -> None:
    host.seen["problems"] = [{"code": "data-missing", "text": "no database", "hint": hint, "where": ""}]
    (problem,) = host.inspect()["problems"]
    assert problem["remedies"][0]["commands"][0]["variables"] == {"start_empty": "es1"}
    assert "<host>" not in problem["hint"]


@pytest.mark.parametrize(("typed", "is_empty"), [("es2,es1", True), ("es11", False), (None, False)])
def test_only_a_host_that_the_operator_names_may_start_empty(host: Host, typed: str | None, is_empty: bool) -> None:
    host.task.variables["start_empty"] = typed
    preflight.inspect(host.task)
    assert host.sent["start_empty"] is is_empty


@pytest.mark.parametrize("windows", [False, True])
def test_a_key_that_only_the_host_has_is_tried_without_writing_anything(host: Host, windows: bool, monkeypatch) -> None:
    if windows:
        host.run_windows()
    host.machine["certificates"], checked = {"directory": "/certs"}, preflight.node_certificates.Checked([], ["es1"])
    monkeypatch.setattr(preflight.node_certificates, "check_folder", check := mock.Mock(return_value=checked))
    monkeypatch.setattr(preflight.node_certificates, "install", install := mock.Mock())
    assert host.list_codes(certificates=True) == []
    assert (install.call_args.args[1].part, install.call_args.kwargs) == ("authorities", {"check": True})
    install.side_effect = preflight.ModuleFailed({"failed": True, "msg": "another key"})
    assert (host.list_codes(certificates=True), host.list_codes()) == (["no-key"], [])
    checked.keyless[:] = ["es2"]
    assert host.list_codes(certificates=True) == []
    check.side_effect = preflight.TaskFailure("the folder has no CA")
    assert host.list_codes(certificates=True) == []


def test_the_host_looks_for_the_certificate_files_that_the_operator_provides(host: Host, monkeypatch) -> None:
    monkeypatch.setattr(preflight, "_check_key", lambda _task: [])
    secure = {"CertificateFile": "/a.crt", "CertificatePrivateKeyFile": "relative.key"}
    host.machine["nodes"] = [{"options": secure}, {"options": {"Insecure": True, "CertificateFile": "/b.crt"}}]
    host.inspect(certificates=True)
    assert host.sent["certificate_files"] == ["/a.crt"]
    host.inspect()
    assert "certificate_files" not in host.sent
    host.machine["certificates"] = {"directory": "/certs"}
    host.inspect(certificates=True)
    assert "certificate_files" not in host.sent


def test_a_windows_host_describes_its_nodes_and_refuses_a_schedule(host: Host) -> None:
    host.run_windows()
    host.task.variables.update(services_hold="restore", eventstore_backup_schedule="daily")
    assert (host.inspect()["nodes"], host.list_codes()) == ([{"is_operation": True}], ["not-for-windows"])


def test_a_host_without_servers_or_an_archive_needs_no_full_stop(host: Host) -> None:
    host.machine["software"]["archive"] = ""
    host.seen.update(NOTHING_DEPLOYED, software_installed=False)
    assert (host.inspect()["stop_all_needed"], host.list_codes()) == ([], [])


def test_the_host_learns_where_the_data_are_and_which_sections_are_off(host: Host) -> None:
    needed = {"EVENTSTORE_DB": "/data", "EVENTSTORE_LOG": "/log"}
    others = {"EVENTSTORE_CHUNKS_CACHE_SIZE": "1", "MY_DB": SECRET, "KURRENTDB_LOG": "${env:LOGS}"}
    node = {"options": {"Connectors": {"Enabled": False, "Token": SECRET}}, "environment": {**needed, **others}}
    host.inspect()
    assert host.sent["manager"]["service"] == host.machine["manager"]["service"]
    host.machine.update(software={"home": "/opt/26.1.0"}, nodes=[node], manager=None)
    host.inspect()
    assert host.sent["nodes"] == [{"options": {"Connectors": {"Enabled": False}}, "environment": needed}]


def test_the_settings_of_the_repository_are_checked_for_a_host_that_stays(host: Host) -> None:
    host.task.variables.update(preflight_sets_up=["repository"], eventstore_backup_repository="nowhere")
    assert [(each["code"], each["where"]) for each in host.inspect()["problems"]] == [("wrong-value", "es1")]
    host.machine["leaving"] = True
    assert host.list_codes() == []


def test_unfinished_hooks_are_mentioned(host: Host) -> None:
    host.task.variables["preflight_playbook"], host.seen["hook_marker"] = "site", "/marker"
    host.task.call.side_effect = [before_site.Found(t.cast("t.Any", host.seen))]
    with mock.patch.object(preflight.replication_port, "try_first_table", return_value=[]):
        assert "`rm /marker`" in str(host.inspect()["notes"])


@pytest.mark.parametrize(
    ("seen", "found"),
    [
        ({"problems": [TAKEN], "nodes": [{"has_data": True}]}, {"nodes": [{"has_data": True}]}),
        ({"problems": [{"code": "address-absent"}], "nodes": [{"has_data": False}]}, {}),
        ({"problems": [{"code": "no-yaml"}]}, {}),
        (ModuleFailed({"msg": "no"}), {}),
        (AnsibleConnectionFailure("no route"), {}),
    ],
)
def test_the_data_of_a_later_batch_are_unknown_unless_that_very_host_answers(host: Host, seen, found) -> None:
    host.task._task.delegate_to, host.task.call.side_effect = "es2", [seen]
    assert preflight.find_data(host.task) == found
    assert (host.sent["int_ip"], host.sent["dns"]) == ("127.0.71.2", None)


@pytest.mark.parametrize(("become", "is_named"), [("sudo", True), ("su", False)])
def test_a_missed_prompt_of_sudo_names_sudo_rs(host: Host, become: str, is_named: bool) -> None:
    host.task.connection.become.name, host.task._task.args = become, {"run": "preflight.inspect"}
    host.task.call.side_effect = AnsibleError("Timeout (12s) waiting for privilege escalation prompt: ")
    with pytest.raises(AnsibleError) as raised:
        host.task.run(task_vars=host.task.variables)
    assert ("ansible_become_exe: sudo.ws" in str(raised.value)) is is_named
