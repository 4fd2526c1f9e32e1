# SPDX-License-Identifier: GPL-3.0-or-later
"""Each check of the job on Windows can fail, and the password stays secret."""

from __future__ import annotations

import argparse
import base64
import contextlib
import hashlib
import subprocess
import sys
import types
import typing as t
import zipfile
from pathlib import Path

import pytest

from scripts.windows import chocolatey, job, judge
from scripts.windows.judge import Failure
from tests.unit.scripts.chocolatey_packages import install_package

NODE = job.NODES[0]
ADDRESSES = [node.address for node in job.NODES]
PASSWORD = "Es1-0123456789ABCDEF"  # noqa: S105 -- of nothing
RELEASE = ("26.1.0", "KurrentDB.exe")
ACL = "O:BAG:SYD:PAI(A;OICI;FA;;;SY)(A;OICI;{};;;LS)(A;OICI;FA;;;BA)"
# A word of the command -> what it prints; the first that fits counts.
DEPLOYED = {
    "reg.exe": r"""
    Start    REG_DWORD    0x2
    ImagePath    REG_EXPAND_SZ    "C:\Program Files\es-ci\node1\26.1.0\KurrentDB.exe" --config=CONFIG
    ObjectName    REG_SZ    NT AUTHORITY\LocalService
    DelayedAutostart    REG_DWORD    0x1
    FailureActions    REG_BINARY    0300000014000000010000008813000001000000881300000100000088130000
    FailureActionsOnNonCrashFailures    REG_DWORD    0x1
""".replace("CONFIG", r"C:\es-ci\node1\config\database.yaml"),
    "sc.exe": "        STATE              : 4  RUNNING \n",
    "netstat.exe": """
  TCP    127.0.0.11:1112        0.0.0.0:0              LISTENING       4242
  TCP    127.0.0.11:2113        0.0.0.0:0              LISTENING       4242
  TCP    127.0.0.12:2113        0.0.0.0:0              LISTENING       17
""",
    "schtasks.exe": "<Task/>",
    "Win32_Service": "4242\n",
    "\\data'": ACL.format("0x1301bf"),
    "\\log'": ACL.format("0x1301bf"),
    "Get-Acl": ACL.format("0x1200a9"),
    "/info": '{"esVersion": "26.1.0.3443", "state": "leader"}',
}
REMOVED = {
    "sc.exe": "[SC] EnumQueryServicesStatus:OpenService FAILED 1060:\n",
    "schtasks.exe": "ERROR: The system cannot find the file specified.\n",
    "netstat.exe": "  TCP    127.0.0.11:2113        127.0.0.1:50000        TIME_WAIT       0\n",
    "writer.chk": "yes",
    "KurrentDB.exe": "no",
    "database.yaml": "no",
}


def answer_with(monkeypatch: pytest.MonkeyPatch, outputs: dict[str, str]) -> None:
    def run_program(program: str, *arguments: str) -> subprocess.CompletedProcess[bytes]:
        text = base64.b64decode(arguments[-1]).decode("utf-16-le") if program == judge.POWERSHELL else program
        printed = next(output for word, output in outputs.items() if word in text)
        return subprocess.CompletedProcess(
            program, int("ERROR" in printed), printed.replace("\n", "\r\n").encode(), b""
        )

    monkeypatch.setattr(judge, "run_program", run_program)
    monkeypatch.setattr(judge, "send", lambda _node, _method, path: (200, outputs[path].encode()))


@pytest.fixture
def cluster(tmp_path: Path) -> job.Job:
    (tmp_path / "password").write_text(PASSWORD)
    (tmp_path / "work").mkdir()
    options = argparse.Namespace(connection="psrp", password_file=tmp_path / "password", report=tmp_path / "report")
    options.old = install_package(tmp_path, "eventstoredb-ee", "24.10.14")
    options.middle = install_package(tmp_path / "26.0", "kurrentdb", "26.0.3")
    options.new = install_package(tmp_path, "kurrentdb", "26.1.0")
    return job.Job(options, tmp_path / "work")


def write_program(path: Path, text: str) -> None:
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


# -- the settings ------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("word", "right", "wrong", "message"),
    [
        ("reg.exe", "26.1.0", "24.10.14", "ImagePath of es-ci-node1-database"),
        ("reg.exe", '"', "", "ImagePath"),
        ("reg.exe", r"NT AUTHORITY\LocalService", "LocalSystem", "ObjectName"),
        ("reg.exe", "0x2", "0x4", "Start of"),
        ("reg.exe", "DelayedAutostart", "Other", "DelayedAutostart"),
        ("reg.exe", "OnNonCrashFailures", "Other", "FailureActionsOnNonCrashFailures"),
        ("reg.exe", "0100000088130000\n", "0000000000000000\n", "end of FailureActions"),
        ("sc.exe", "4  RUNNING", "2  START_PENDING", "state of"),
        ("Win32_Service", "4242", "17", "ports of 127.0.0.11"),
        ("/info", "26.1.0", "24.10.14", "version of 127.0.0.11:2113"),
        ("schtasks.exe", "<Task/>", "ERROR", "schtasks.exe .* expected exit code 0"),
        ("\\data'", ";BA)", ";BA)(A;OICIID;0x1200a9;;;BU)", "ACL of .*data"),
        ("Get-Acl", "0x1200a9", "0x1301bf", "ACL of .*Program Files"),
    ],
)
def test_a_wrong_setting_fails(
    monkeypatch: pytest.MonkeyPatch, word: str, right: str, wrong: str, message: str
) -> None:
    def check() -> None:
        judge.check_service(NODE, *RELEASE)
        judge.check_permissions(NODE)

    answer_with(monkeypatch, DEPLOYED)
    check()
    answer_with(monkeypatch, {**DEPLOYED, word: DEPLOYED[word].replace(right, wrong)})
    with pytest.raises(Failure, match=message):
        check()


@pytest.mark.parametrize(
    ("word", "wrong", "message"),
    [
        ("sc.exe", DEPLOYED["sc.exe"], "error of sc.exe query"),
        ("schtasks.exe", "<Task/>", "exit code of schtasks.exe"),
        ("netstat.exe", DEPLOYED["netstat.exe"], "ports of"),
        ("KurrentDB.exe", "yes", "KurrentDB.exe exists: expected False"),
        ("database.yaml", "yes", "database.yaml exists: expected False"),
        ("writer.chk", "no", "writer.chk exists: expected True"),
    ],
)
def test_a_wrong_removal_fails(monkeypatch: pytest.MonkeyPatch, word: str, wrong: str, message: str) -> None:
    answer_with(monkeypatch, REMOVED)
    judge.check_removed(NODE, *RELEASE)
    answer_with(monkeypatch, {**REMOVED, word: wrong})
    with pytest.raises(Failure, match=message):
        judge.check_removed(NODE, *RELEASE)


@pytest.mark.parametrize(("state", "start", "message"), [("4  RUNNING", 4, "state of"), ("1  STOPPED", 2, "Start of")])
def test_a_former_service_that_could_run_fails(
    monkeypatch: pytest.MonkeyPatch, state: str, start: int, message: str
) -> None:
    answer_with(monkeypatch, {"sc.exe": f"STATE  : {state}", "reg.exe": f"  Start  REG_DWORD  0x{start}"})
    with pytest.raises(Failure, match=f"{message} former-node1"):
        judge.check_taken_over(NODE)


def test_a_wrong_assumption_about_the_runtime_fails(cluster: job.Job) -> None:
    job.compare_runtimes(cluster)
    with zipfile.ZipFile(cluster.packages[1].archive, "a") as archive:
        archive.writestr("vcruntime140_1.dll", "")
    with pytest.raises(Failure, match=r"26\.0\.3 needs the Visual C\+\+ runtime: expected True"):
        job.compare_runtimes(cluster)


def test_a_backup_without_load_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    answer_with(monkeypatch, DEPLOYED)
    with pytest.raises(Failure, match="at least 1000 acknowledged events"), job.write_batches():
        pass


# -- the events --------------------------------------------------------------------------------------------------------


def watch_with(monkeypatch: pytest.MonkeyPatch, new: str, stored: set[str], **seen: t.Any) -> None:
    """Let the writer get ``new`` acknowledged, the nodes have ``stored``, and the watcher see this."""
    writer = types.SimpleNamespace(acknowledged=[new], longest_gap_s=0.0)
    writer.lost = lambda _address: set(writer.acknowledged) - stored
    watcher = types.SimpleNamespace(**{"worst": 0, "worst_nodes": [], "outages": [], **seen})
    monkeypatch.setattr(job, "Writer", lambda *_nodes, **_options: contextlib.nullcontext(writer))
    monkeypatch.setattr(job, "Watcher", lambda *_nodes, **_options: contextlib.nullcontext(watcher))
    monkeypatch.setattr(job.Job, "check_cluster", lambda _job: None)
    monkeypatch.setattr(job, "EVENTS", 0)
    monkeypatch.setattr(job, "TIMEOUT_S", 0)


def test_an_event_of_an_earlier_step_must_not_be_lost(cluster: job.Job, monkeypatch: pytest.MonkeyPatch) -> None:
    watch_with(monkeypatch, "first", {"first"})
    with cluster.write_events(down=()):
        pass
    watch_with(monkeypatch, "second", {"second"})
    with (
        pytest.raises(Failure, match=r"does not have: expected \[\], found \['first'\]"),
        cluster.write_events(down=()),
    ):
        pass


def test_a_cluster_that_acknowledges_nothing_fails(cluster: job.Job, monkeypatch: pytest.MonkeyPatch) -> None:
    watch_with(monkeypatch, "first", {"first"})
    monkeypatch.setattr(job, "EVENTS", 1)
    with pytest.raises(Failure, match="expected 1 acknowledged events"), cluster.write_events(down=()):
        pass


@pytest.mark.parametrize(
    ("seen", "message"),
    [
        ({"worst": 2, "worst_nodes": ADDRESSES[:2]}, "at most one node down at once"),
        ({"worst": 1, "outages": [(address, 0, 1) for address in ADDRESSES[:2]]}, "nodes that went down and returned"),
    ],
)
def test_a_restart_takes_each_node_alone(
    cluster: job.Job, monkeypatch: pytest.MonkeyPatch, seen: dict[str, t.Any], message: str
) -> None:
    watch_with(monkeypatch, "first", {"first"}, **seen)
    with pytest.raises(Failure, match=message), cluster.write_events(down=job.NODES):
        pass


def test_a_failed_upgrade_takes_down_one_node_only(cluster: job.Job, monkeypatch: pytest.MonkeyPatch) -> None:
    watch_with(monkeypatch, "first", {"first"}, worst=1, outages=[(address, 0, 1) for address in ADDRESSES[:2]])
    with pytest.raises(Failure, match="number of nodes that went down"), cluster.write_events(down=1):
        pass


def test_a_node_that_stays_down_fails(cluster: job.Job, monkeypatch: pytest.MonkeyPatch) -> None:
    watch_with(monkeypatch, "first", {"first"})
    answer_with(monkeypatch, {"Win32_Service": "0", "/info": '{"state": "follower"}', "/admin/shutdown": ""})
    with pytest.raises(Failure, match="expected a new process"):
        job.let_node_exit(cluster)


# -- playbooks, the password and the report ----------------------------------------------------------------------------


@pytest.fixture
def ansible(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the path at which the job looks for ansible-playbook."""
    monkeypatch.setattr(sys, "executable", str(tmp_path / "python"))
    return tmp_path / "ansible-playbook"


def test_the_password_is_in_no_argument_and_not_in_the_inventory(cluster: job.Job, ansible: Path) -> None:
    write_program(ansible, f'{{ echo "$@"; cat "$3"; }} >{ansible}.seen; test "$ES_CI_PASSWORD" = {PASSWORD}')
    cluster.play("site")
    seen = Path(f"{ansible}.seen").read_text()
    assert "ansible_password" in seen
    assert PASSWORD not in seen


def test_a_printed_password_is_masked_and_fails(
    cluster: job.Job, ansible: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    write_program(ansible, 'echo "rejected: $ES_CI_PASSWORD" >&2')
    with pytest.raises(Failure, match="site has printed the password"):
        cluster.play("site")
    assert capsys.readouterr().out == "rejected: ********\n"


@pytest.mark.parametrize(
    "recap", ["node1 : ok=9 changed=0\nnode2 : ok=9 changed=1\nnode3 : ok=9 changed=0", "no hosts"]
)
def test_a_second_site_must_report_no_change_for_each_host(
    cluster: job.Job, ansible: Path, monkeypatch: pytest.MonkeyPatch, recap: str
) -> None:
    watch_with(monkeypatch, "first", {"first"})
    write_program(ansible, f"echo '{recap}'")
    with pytest.raises(Failure, match="changed tasks of site"):
        job.deploy_again(cluster)


def test_a_failed_step_ends_the_job_and_leaves_the_raw_outputs(
    cluster: job.Job, ansible: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_program(ansible, "exit 2")
    write_program(tmp_path / "sc.exe", r"printf '%s \201\r\n' $1; exit 36")
    monkeypatch.setattr(judge, "SYSTEM32", tmp_path)
    with pytest.raises(Failure, match="step check_modules: exit code of windows_live_check: expected 0, found 2"):
        job.run_steps(cluster)
    (folder,) = cluster.report.glob("0*")
    assert (folder / "node2-sc-qc.stdout").read_bytes() == b"qc \x81\r\n"
    commands = (folder / "commands.txt").read_text()
    assert "sc.exe qc es-ci-node2-database: exit code 36" in commands
    assert "route.exe print -4: [Errno 2]" in commands


# -- packages ----------------------------------------------------------------------------------------------------------


def test_the_nupkg_itself_is_the_archive(cluster: job.Job, tmp_path: Path) -> None:
    digest = hashlib.sha256((tmp_path / "kurrentdb/kurrentdb.nupkg").read_bytes()).hexdigest()
    assert cluster.packages[2][:2] == RELEASE
    assert cluster.packages[2].list_variables()["eventstore_archive_checksum"] == f"sha256:{digest}"
    assert "kurrentdb-26.1.0-windows.x64/KurrentDB.exe\n" in (cluster.report / "26.1.0-kurrentdb.nupkg.txt").read_text()


def test_a_program_that_came_with_the_installation_is_packed(tmp_path: Path) -> None:
    installed = install_package(tmp_path, "kurrentdb", "26.1.0", downloads=True)
    with zipfile.ZipFile(chocolatey.take_package(installed, tmp_path, tmp_path).archive) as packed:
        names = packed.namelist()
    assert names == ["kurrentdb-26.1.0-windows.x64/KurrentDB.exe", "kurrentdb.nuspec", "tools/chocolateyinstall.ps1"]
    (installed / names[0]).unlink()
    with pytest.raises(Failure, match=r"expected EventStore\.ClusterNode\.exe or KurrentDB\.exe"):
        chocolatey.take_package(installed, tmp_path, tmp_path)


def test_a_package_that_is_not_installed_is_named(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "password").write_text(PASSWORD)
    files = ["--password-file", tmp_path / "password", "--report", tmp_path, *[tmp_path / "old"] * 3]
    assert job.main(["--connection", "winrm", *map(str, files)]) == 1
    assert "expected old.nupkg and old.nuspec. Run install_package.ps1 first" in capsys.readouterr().err
