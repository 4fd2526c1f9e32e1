# SPDX-License-Identifier: GPL-3.0-or-later
"""The texts that go to a Windows host run in a real PowerShell, and the stand-in answers each as PowerShell does.

PowerShell 7 on this computer, not the 5.1 of Windows: services, permissions, accounts and WMI are not there, so a
function of the test stands for Get-CimInstance. Files, quoting, arguments, errors and exit codes are real.
"""

from __future__ import annotations

import base64
import datetime
import hashlib
import json
import os
import pathlib
import random
import re
import shutil
import socket
import subprocess
import sys
import typing as t
import zipfile

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import answers, claim, data_script, script
from tests.doubles.windows import powershell as stand_in
from tests.doubles.windows.machine import Machine

# Of scripts/venv dev, or of this computer.
OWN = pathlib.Path(sys.executable).parents[1] / "powershell/bin"
PWSH = shutil.which("pwsh", path=f"{OWN}{os.pathsep}{os.environ['PATH']}")

pytestmark = pytest.mark.skipif(not PWSH, reason="PowerShell is missing; scripts/venv dev installs it with micromamba")

# Windows PowerShell 5.1 hands over arguments in this way, and 7 does if it is told to (about_Preference_Variables).
LEGACY = "$PSNativeCommandArgumentPassing = 'Legacy'\n"
# Answers as WMI does, with the types of its properties: a session may not see every path and command line.
CIM = """function Get-CimInstance($ClassName, $Filter, $ErrorAction) {
  if ($ClassName -eq 'Win32_Process' -and $Filter -eq 'ProcessId > 4') {
    [pscustomobject]@{ProcessId = [uint32]12; ParentProcessId = [uint32]7; CommandLine = '"c:\\a b\\es.exe" c:\\ü'}
    [pscustomobject]@{ProcessId = [uint32]13; ParentProcessId = [uint32]7; CommandLine = $null}
  } elseif ($ClassName -eq 'Win32_Process' -and -not $Filter) {
    [pscustomobject]@{ExecutablePath = $null}
    [pscustomobject]@{ExecutablePath = 'c:\\a b\\es.exe'}
  } elseif ($ClassName -eq 'Win32_Service' -and $Filter -eq "Name = 'es'") {
    [pscustomobject]@{ProcessId = [uint32]$PID}
  } elseif ($ClassName -eq 'Win32_Service' -and -not $Filter) {
    [pscustomobject]@{PathName = '"c:\\b.exe" x'}
  } else { throw "not WMI: $ClassName $Filter" }
}
"""
ECHO = f"#!{sys.executable}\nimport json, sys\nprint(json.dumps(sys.argv[1:]))\nsys.exit(41)\n"


class Host:
    """A PowerShell in a folder, which is its drive C: to the tests."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder / "C"
        self.bin = folder / "bin"
        self.folder.mkdir()
        self.bin.mkdir()

    def at(self, name: str) -> str:
        return str(self.folder / name)

    def run(self, text: str, before: str = "") -> subprocess.CompletedProcess[str]:
        """Start it as a host does; ``before`` is what the text would find there."""
        encoded = base64.b64encode((before + text).encode("utf-16-le")).decode()
        environment = {
            **os.environ,
            "PATH": f"{self.bin}{os.pathsep}{os.environ['PATH']}",
            "HOME": str(self.folder.parent),
            "TMPDIR": str(self.folder.parent),  # it leaves files there
            "POWERSHELL_TELEMETRY_OPTOUT": "1",
            "NO_COLOR": "1",
        }
        command = [str(PWSH), "-NoProfile", "-NonInteractive", "-ExecutionPolicy", "Unrestricted", "-EncodedCommand"]
        return subprocess.run(
            [*command, encoded], env=environment, capture_output=True, text=True, timeout=120, check=False
        )

    def ask(self, *parts: str, before: str = "") -> list[str]:
        """The answers to parts that are sent together."""
        done = self.run(script.together(parts), before)
        assert (done.returncode, done.stderr) == (0, "")
        found = answers.split_outputs(done.stdout, len(parts))
        assert found is not None, done.stdout
        return found


@pytest.fixture(autouse=True)
def any_path(monkeypatch: pytest.MonkeyPatch) -> None:
    """The files of this computer have no drive."""
    monkeypatch.setattr(script, "explain_bad_path", lambda _path, **_platform: "")


@pytest.fixture
def host(tmp_path: pathlib.Path) -> Host:
    return Host(tmp_path)


@pytest.fixture
def machine(tmp_path: pathlib.Path) -> Machine:
    return Machine(tmp_path / "machine")


def files(folder: pathlib.Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def steps(at: t.Callable[[str], str], checksum: str) -> list[str]:
    """All that is done with files, and what would fail; each step finds what those before have left."""
    text, new, old, spare = at("it's [x] $x.txt"), at("new.yaml"), at("old.yaml"), at("spare.yaml")
    place, inner, temporary = at("Event Store [1]"), at("Event Store [1]{}d"), at(".es-tmp-1")
    return [
        *(script.read_file(text), script.query_kind(text), script.query_kind(at("none")), script.read_file(at("none"))),
        *(script.make_directories(place, at("a & b")), script.make_directories(place), script.read_file(place)),
        script.split(at("bundle"), [new, spare]),
        *(script.copy(new, at("copy")), script.copy(spare, at("copy")), script.read_part(text, 3, 2)),
        *(script.list_files_below(at("none")), script.read_part(at("none"), 0, 1)),
        *(script.query_kind(at("bundle")), script.read_file(new), script.read_file(spare)),
        # The first time the place is free, then it is not; sent again after it was done, there is nothing to do.
        *(script.replace([(new, text + "2", old)], keep=True), script.replace([(new, text + "2", old)], keep=True)),
        *(script.replace([(spare, text + "2", old)], keep=True), script.read_file(old), script.read_file(text + "2")),
        *(
            script.replace([(old, text + "2", spare)], keep=False),
            script.query_kind(spare),
            script.read_file(text + "2"),
        ),
        *(script.move(at("a & b"), inner), script.move(at("none"), at("b")), script.move(place, at("bad-zip"))),
        *(script.unpack(at("es.zip"), "0" * 64, temporary), script.query_kind(temporary)),
        *(script.unpack(at("es.zip"), checksum, temporary), script.unpack(at("es.zip"), checksum, temporary)),
        script.install(at(".es-tmp-1{}top"), at("4.1.4"), (at(".es-tmp-1{}top{}mark"), "it's ü"), left=(temporary,)),
        *(script.query_kind(temporary), script.read_file(at("4.1.4{}mark")), script.read_file(at("4.1.4{}es.exe"))),
        script.install(at(".es-tmp-1{}top"), at("4.1.4"), (at(".es-tmp-1{}top{}mark"), "it's ü"), left=(at("es.zip"),)),
        *(
            script.list_directories(at("4.1.4")),
            script.list_directories(at("none")),
            script.list_directories(at("bad-zip")),
        ),
        *(script.remove(text, place, at("none")), script.remove(place), script.query_kind(place)),
    ]


def test_files_are_handled_as_the_stand_in_says(host: Host, machine: Machine) -> None:
    with zipfile.ZipFile(host.folder / "es.zip", "w") as archive:
        archive.writestr("top/es.exe", "program")
        archive.writestr("top/sub/ü.txt", "text")
    (host.folder / "it's [x] $x.txt").write_bytes(b"\xef\xbb\xbfa\r\nb")
    (host.folder / "bundle").write_bytes(b"YQ==\r\nYg==\r\n")
    (host.folder / "bad-zip").write_bytes(b"no zip")
    for path in host.folder.iterdir():
        machine.put(f"C:\\{path.name}", path.read_bytes())
    checksum = hashlib.sha256((host.folder / "es.zip").read_bytes()).hexdigest()

    real = host.ask(
        *steps(lambda name: host.at(name.replace("{}", "/")), checksum), before="function Unblock-File {}\n"
    )
    ran = stand_in.run(machine, script.together(steps(lambda name: "C:\\" + name.replace("{}", "\\"), checksum)))
    said = answers.split_outputs("\n".join(ran.output), len(real))
    assert said
    assert [plain(each) for each in real] == [plain(each) for each in said]
    assert files(host.folder) == files(machine.drives / "C")


def plain(answer: str) -> tuple[str, t.Any]:
    """An answer without what differs between two computers: times, folders, and the file system's own errors."""
    kind, value, _number = answers.parse_answer(answer) or ("", "", 0)
    if kind == "FILE" and value:
        return kind, answers.parse_file(value)[1]
    if kind == "DIRECTORIES":
        return kind, [pathlib.PureWindowsPath(path).name for path in answers.split_strings(value)]
    return kind, None if kind == "ERROR" else value


def test_the_transfers_of_processes_are_read(host: Host) -> None:
    counts = "ReadTransferCount = [uint64]5000000000; WriteTransferCount = [uint64]3; UserModeTime = [uint64]9"
    (said,) = host.ask(script.list_transfers(), before=CIM.replace("CommandLine = $null", counts))
    assert answers.parse_table((answers.parse_answer(said) or ("", ""))[1])[1] == ["13", "7", "5000000000 3 9"]


def test_what_windows_alone_has_is_read(host: Host) -> None:
    parts = [
        script.list_processes(),
        script.list_programs(),
        script.query_process("es"),
        script.query_sid("CONTOSO\\it's $x"),
    ]
    rest = [
        script.query_time(),
        script.query_free_bytes("/"),
        script.resolve_addresses("127.0.0.1"),
        script.query_permissions("c:\\it's"),
    ]
    acl = 'function Get-Acl($LiteralPath, $ErrorAction) { [pscustomobject]@{Sddl = "O:BA $LiteralPath"} }\n'
    said = [(answers.parse_answer(each) or ("", ""))[:2] for each in host.ask(*parts, *rest, before=CIM + acl)]
    assert [kind for kind, _value in said] == [
        *("PROCESSES", "PROGRAMS", "PROCESS", "ERROR", "TIME", "FREE", "ADDRESSES", "SDDL"),
    ]
    values = [value for _kind, value in said]
    assert answers.parse_table(values[0]) == [["12", "7", '"c:\\a b\\es.exe" c:\\ü'], ["13", "7", ""]]
    assert answers.split_strings(values[1]) == ["c:\\a b\\es.exe", '"c:\\b.exe" x']
    assert re.fullmatch(r"[0-9]+ 20[0-9-]{8}T[0-9:]{8}", values[2])
    assert "not supported on this platform" in values[3]  # what translates names is part of Windows
    assert datetime.datetime.fromisoformat(values[4]).year >= 2026
    assert int(values[5]) > 0
    assert values[6:] == ["127.0.0.1", "O:BA c:\\it's"]


def test_the_copier_compiles_as_the_c_sharp_5_of_windows(host: Host) -> None:
    part = f"Add-Type -TypeDefinition {script.literal(data_script.COPIER)} -CompilerOptions '-langversion:5'"
    assert host.ask(f"{part} -ErrorAction Stop; 'ES1:OK'") == ["ES1:OK"]


def test_any_value_is_a_literal_and_never_code(host: Host) -> None:
    chance = random.Random(6)
    alphabet = "ab '\u2018\u2019\u201a\u201b\u201c\u201d\u201e\"`$%&();|{}[]\\/@#,\n\u00e4\u65e5-"
    values = ["".join(chance.choices(alphabet, k=chance.randrange(1, 12))) for _ in range(500)]
    text = ", ".join(script.literal(value) for value in values)
    done = host.run(f"ConvertTo-Json -Compress -InputObject @({text})")
    assert json.loads(done.stdout) == values


def test_a_program_gets_the_arguments_as_they_are(host: Host) -> None:
    """Also as Windows PowerShell 5.1 hands them over, which does not escape quotes; such values are not sent."""
    (host.bin / "echo.exe").write_text(ECHO)
    (host.bin / "echo.exe").chmod(0o755)
    changed = host.run("& 'echo.exe' 'a\"b c' '' 'd'", before=LEGACY).stdout
    assert json.loads(changed) == ["ab c  d"]
    assert not script.is_text('a"b c')
    assert not script.is_text("")
    chance = random.Random(7)
    alphabet = "ab '\u2019\"`$%&();|{}[]\\/@#,\u00e4\u65e5-"
    values = ["".join(chance.choices(alphabet, k=chance.randrange(1, 9))) for _ in range(300)]
    values = [value for value in values if script.is_text(value)]
    assert len(values) > 100
    for before in ("", LEGACY):
        (answer,) = host.ask(script.run("echo.exe", *values), before=before)
        ran = answers.parse_run(answer)
        assert ran
        assert (ran.code, json.loads(ran.output)) == (41, values)


def test_a_missing_program_is_an_error_that_comes_with_the_other_answers(host: Host) -> None:
    missing, other = host.ask(script.run("none.exe", "a"), script.query_kind(host.at("")))
    assert answers.parse_run(missing) is None
    assert (answers.parse_answer(missing) or ("",))[0] == "ERROR"
    assert other == "ES1:DIRECTORY"


def test_the_reason_on_stderr_the_files_of_a_directory_and_the_zone_are_read(host: Host) -> None:
    (host.bin / "net.exe").write_text("#!/bin/sh\necho 'System error 1069' >&2\nexit 2\n")
    (host.bin / "net.exe").chmod(0o755)
    (host.folder / "day").mkdir()
    (host.folder / "day/a b.log").touch()
    failed, listed, now = host.ask(
        script.run("net.exe"), script.list_files_below(host.at("")), script.query_local_time()
    )
    assert answers.parse_run(failed) == (2, "System error 1069")
    (row,) = answers.split_strings(listed.removeprefix("ES1:FILES:"))
    assert row[19:] == f" {host.at('day/a b.log')}"
    assert re.fullmatch("[+-][0-9]{2}:[0-9]{2}", now[-6:])


@pytest.mark.skipif(os.geteuid() != 0, reason="only root may connect from a port below 1024")
def test_a_claim_runs_the_stop_unless_it_has_a_rival_is_late_or_a_node_is_down(host: Host) -> None:
    with (
        socket.create_server(("127.0.0.1", 0)) as own,
        socket.create_server(("127.0.0.1", 0)) as other,
        socket.create_server(("127.0.0.1", 0)) as claimed,
        socket.socket() as rival,
        socket.socket() as down,
    ):
        down.bind(("127.0.0.1", 0))
        rival.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        rival.bind(("127.0.0.1", 1023))
        rival.connect(claimed.getsockname())
        here, there, taken, gone = (Endpoint(*each.getsockname()) for each in (own, other, claimed, down))
        now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S")
        soon, past = claim.to_ticks(now, 600), claim.to_ticks(now, -1)
        stop = [script.run("echo", "stopped")]
        ports = random.sample(range(700, 1000), 5)
        printed = host.ask(
            claim.build_claim([here], {ports[0]: there, ports[1]: there}, soon, stop),
            claim.build_claim([taken], {ports[2]: there}, soon, stop),
            claim.build_claim([here], {ports[3]: there}, past, stop),
            claim.build_claim([here], {ports[4]: gone}, soon, stop),
        )
        assert other.accept()[1][1] in ports[:2]
    attempts = [claim.read(text) for text in printed]
    assert [attempt and attempt.kind for attempt in attempts] == [
        claim.CLAIMED,
        claim.RIVALS,
        claim.LATE,
        claim.BLOCKED,
    ]
    assert ["stopped" in text for text in printed] == [True, False, False, False]


# Stand for the cmdlets that only Windows has, with the types of their parameters and results by Microsoft's reference.
SETTINGS = """enum Enabled { True = 1; False = 2 }
function Get-NetFirewallRule($ErrorAction) { 'other', 'ES.1-peers' | ForEach-Object {
  [pscustomobject]@{Name = $_; Enabled = [Enabled]::True; Direction = 'Inbound'; Action = 'Allow'; Profile = 'Any'} } }
function Get-NetFirewallPortFilter($AssociatedNetFirewallRule, $ErrorAction) {
  @{Protocol = 'TCP'; LocalPort = '1', '2'} }
function Get-NetFirewallAddressFilter($AssociatedNetFirewallRule, $ErrorAction) { @{RemoteAddress = 'Any'} }
function Set-NetFirewallRule([string[]]$LocalPort, [string[]]$RemoteAddress) {
  throw "$($LocalPort.Count) $RemoteAddress" }
function Test-Path($LiteralPath, $ErrorAction) { $LiteralPath -eq 'HKLM:\\a b' }
function Get-Item($LiteralPath, $ErrorAction) { $key = [pscustomobject]@{}
  $key | Add-Member ScriptMethod GetValueNames { '', 'Number', 'List' }
  $key | Add-Member ScriptMethod GetValue { @{'' = 'ü'; Number = 5; List = 'A=1', 'B=2'}[$args[0]] } -PassThru }
"""


@pytest.mark.slow
def test_rules_values_and_processes_are_listed_as_rows(host: Host) -> None:
    (host.folder / "file").write_bytes(b"MZ")
    listings = [script.list_firewall_rules([name]) for name in ("es.1-peers", "none")]
    listings += [script.query_registry("a b"), script.query_registry("none"), script.query_start(os.getpid())]
    others = [script.set_firewall_rule("x", ["1", "2"], ["Any"], is_new=False), script.probe_writer(host.at("file"))]
    others += [script.query_checksum(host.at(name)) for name in ("file", "none")]
    said = [
        t.cast("answers.Said", answers.parse_answer(text)) for text in host.ask(*listings, *others, before=SETTINGS)
    ]
    *listed, ((started, program),) = (answers.parse_rows(one.value, width) for one, width in zip(said, (4, 4, 2, 2, 2)))
    values = [["", "ü"], ["Number", "5"], ["List", "A=1\nB=2"]]
    assert listed == [[["ES.1-peers", "True Inbound Allow Any TCP", "1,2", "Any"]], [], values, []]
    assert (len(started), program) == (19, os.path.realpath(sys.executable))
    digest = hashlib.sha256(b"MZ").hexdigest().upper()
    assert [one[:2] for one in said[5:]] == [("ERROR", "2 Any"), ("OK", ""), ("HASH", digest), ("ABSENT", "")]
