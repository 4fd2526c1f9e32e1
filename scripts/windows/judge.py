# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the nodes from outside: with the programs of Windows, which WSL starts, and over HTTP.

Uses neither WinRM nor the collection's parsers, so that a mistake of the collection cannot hide itself. The runners
have English texts.
"""

from __future__ import annotations

import base64
import http.client
import json
import re
import subprocess
import typing as t
from pathlib import Path

SYSTEM32 = Path("/mnt/c/Windows/System32")
POWERSHELL = "WindowsPowerShell/v1.0/powershell.exe"
PROGRAM_TIMEOUT_S = 120
HTTP_PORT, REPLICATION_PORT = 2113, 1112
# Administrators and SYSTEM, and the rights of icacls as they are written in SDDL.
ADMINISTRATORS = {("FA", "BA"), ("FA", "SY")}
READ, MODIFY = "0x1200a9", "0x1301bf"


class Failure(Exception):
    """The job cannot go on, or has found a defect."""


class Node(t.NamedTuple):
    """One host of the inventory. All are the same machine, so each has its own address, service and directories.

    ``has_defaults``: its software, configuration and backups are where an inventory has them that names no place.
    """

    name: str
    ip: str
    has_defaults: bool = False

    @property
    def address(self) -> str:
        return f"{self.ip}:{HTTP_PORT}"

    @property
    def service_prefix(self) -> str:
        return f"es-ci-{self.name}"

    @property
    def service(self) -> str:
        return f"{self.service_prefix}-database"

    @property
    def task(self) -> str:
        return f"{self.service}-restart"

    @property
    def registry_key(self) -> str:
        return rf"HKLM\SYSTEM\CurrentControlSet\Services\{self.service}"

    @property
    def root(self) -> str:
        """The directory of the software. With a space, the service's command line needs quotes."""
        return r"c:\EventStore" if self.has_defaults else rf"C:\Program Files\es-ci\{self.name}"

    @property
    def config_dir(self) -> str:
        return r"c:\EventStore-Config" if self.has_defaults else self.locate("config")

    @property
    def config(self) -> str:
        return rf"{self.config_dir}\database.yaml"

    @property
    def former_service(self) -> str:
        """The service that an operator has made by hand, for the take-over."""
        return f"former-{self.name}"

    def locate(self, path: str) -> str:
        """Return a path below the node's own directory, which has config, data and log."""
        return rf"C:\es-ci\{self.name}\{path}"


def expect(what: str, expected: object, found: object) -> None:
    """Raise Failure unless the two are equal."""
    if found != expected:
        raise Failure(f"{what}: expected {expected!r}, found {found!r}")


# -- asking Windows and the nodes --------------------------------------------------------------------------------------


def run_program(program: str, *arguments: str) -> subprocess.CompletedProcess[bytes]:
    """Run a program of Windows, which has the runner's account and is elevated."""
    command = [str(SYSTEM32 / program), *arguments]
    return subprocess.run(
        command, cwd=SYSTEM32, stdin=subprocess.DEVNULL, capture_output=True, timeout=PROGRAM_TIMEOUT_S, check=False
    )


def read_output(program: str, *arguments: str) -> str:
    """Return the output of a program that has to succeed."""
    done = run_program(program, *arguments)
    if done.returncode:
        printed = (done.stdout + done.stderr).decode("ascii", "replace").strip()
        raise Failure(f"{program} {' '.join(arguments)}: expected exit code 0, got {done.returncode}: {printed}")
    return done.stdout.decode("ascii", "replace").replace("\r", "")


def evaluate(expression: str) -> str:
    """Return the value of an expression in Windows PowerShell."""
    options = ("-NoProfile", "-NonInteractive", "-ExecutionPolicy", "Unrestricted", "-EncodedCommand")
    return read_output(POWERSHELL, *options, base64.b64encode(expression.encode("utf-16-le")).decode()).strip()


def has_file(path: str) -> bool:
    return evaluate(f"if ([IO.File]::Exists('{path}')) {{ 'yes' }} else {{ 'no' }}") == "yes"


def has_data_disk() -> bool:
    """Tell whether the machine has a drive D: other than the temporary disk of Azure."""
    has_drive = evaluate(r"if ([IO.Directory]::Exists('D:\')) { 'yes' } else { 'no' }") == "yes"
    return has_drive and not has_file(r"D:\DATALOSS_WARNING_README.txt")


def find_listeners(node: Node) -> dict[int, int]:
    """Map each of the node's two ports that is open to the pid of its process."""
    pattern = rf"^ *TCP +{re.escape(node.ip)}:({HTTP_PORT}|{REPLICATION_PORT}) +\S+ +LISTENING +(\d+)"
    rows = re.findall(pattern, read_output("netstat.exe", "-ano", "-p", "TCP"), re.MULTILINE)
    return {int(port): int(pid) for port, pid in rows}


def find_pid(node: Node) -> int:
    """Return the pid of the node's service; 0 while it is stopped."""
    service = f"Get-CimInstance -ClassName 'Win32_Service' -Filter 'Name = ''{node.service}''' -ErrorAction Stop"
    return int(evaluate(f"({service}).ProcessId") or 0)


def send(node: Node, method: str, path: str) -> tuple[int, bytes]:
    """Return the status and the body of the node's answer; the status is 0 if none came."""
    connection = http.client.HTTPConnection(node.address, timeout=10)
    try:
        connection.request(method, path, headers={"Accept": "application/json"})
        response = connection.getresponse()
        return response.status, response.read()
    except (OSError, http.client.HTTPException):
        return 0, b""
    finally:
        connection.close()


def read_info(node: Node, key: str) -> str:
    """Return a value of the node's /info, or "" if it does not answer."""
    status, body = send(node, "GET", "/info")
    return str(json.loads(body).get(key, "")) if status == 200 else ""


# -- a cluster that was set up by hand --------------------------------------------------------------------------------


def copy_for_former_service(node: Node, version: str) -> None:
    """Copy the node's software and configuration to a directory that the collection does not know."""
    options = ("/E", "/R:2", "/W:5", "/NFL", "/NDL", "/NP", "/XF", ".es_distribution.json", "/XD", node.locate("data"))
    copied = run_program("robocopy.exe", rf"{node.root}\{version}", node.locate("former"), *options)
    expect(f"exit code of robocopy.exe for {node.name}, which is 1 if it has copied files", 1, copied.returncode)
    config = node.locate(r"former\es.yml")
    evaluate(f"[IO.File]::WriteAllBytes('{config}', [IO.File]::ReadAllBytes('{node.config}'))")


def start_former_service(node: Node, program: str) -> None:
    """Create and start a service of LocalSystem that runs the copy, as the vendor's page shows it."""
    line = rf"{node.locate('former')}\{program} --config={node.locate('former')}\es.yml"
    read_output("sc.exe", "create", node.former_service, "start=", "disabled", "binpath=", line)
    read_output("sc.exe", "config", node.former_service, "start=", "auto")
    read_output("net.exe", "start", node.former_service)


# -- checks ------------------------------------------------------------------------------------------------------------


def check_service(node: Node, version: str, program: str) -> None:
    """Check that the node runs in this version, as a service with the settings that the Windows guide promises."""
    printed = read_output("reg.exe", "query", node.registry_key)
    values = dict(re.findall(r"^ +(\w+) +reg_\w+ +(.*)$", printed.lower(), re.MULTILINE))
    path = rf"{node.root}\{version}\{program}"
    promised = {
        "ImagePath": f"{subprocess.list2cmdline([path])} --config={node.config}",
        "ObjectName": r"NT AUTHORITY\LocalService",
        "Start": "0x2",
        "DelayedAutostart": "0x1",
        "FailureActionsOnNonCrashFailures": "0x1",
    }
    for name, value in promised.items():
        expect(f"{name} of {node.service}", value.lower(), values.get(name.lower()))
    # The actions are last: three times 1 (restart) and 5000 ms, each in four bytes.
    actions = "0100000088130000" * 3
    expect(f"end of FailureActions of {node.service}", actions, values.get("failureactions", "")[-len(actions) :])

    state = re.findall(r"STATE +: \d+ +(\w+)", read_output("sc.exe", "query", node.service))
    expect(f"state of {node.service}", ["RUNNING"], state)
    ports = dict.fromkeys((HTTP_PORT, REPLICATION_PORT), find_pid(node))
    expect(f"ports of {node.ip} with their processes", ports, find_listeners(node))
    expect(f"version of {node.address}", version.split("."), re.findall(r"\d+", read_info(node, "esVersion"))[:3])
    read_output("schtasks.exe", "/Query", "/TN", node.task, "/XML")


def check_permissions(node: Node) -> None:
    """Check that only administrators and LOCAL SERVICE may use the node's directories, and what the latter may do."""
    rights = {node.root: READ, node.config_dir: READ, node.locate("data"): MODIFY, node.locate("log"): MODIFY}
    for path, right in rights.items():
        sddl = evaluate(f"(Get-Acl -LiteralPath '{path}' -ErrorAction Stop).Sddl")
        allowed = set(re.findall(r"\(A;\w*;(\w+);;;([\w-]+)\)", sddl))
        expect(f"ACL of {path}", sorted({*ADMINISTRATORS, (right, "LS")}), sorted(allowed))


def check_taken_over(node: Node) -> None:
    """Check that the former service is stopped and disabled, and still there for a rollback."""
    name = node.former_service
    expect(f"state of {name}", ["STOPPED"], re.findall(r"STATE +: \d+ +(\w+)", read_output("sc.exe", "query", name)))
    printed = read_output("reg.exe", "query", rf"HKLM\SYSTEM\CurrentControlSet\Services\{name}")
    expect(f"Start of {name}", ["0x4"], re.findall(r" Start +REG_DWORD +(\w+)", printed))


def check_removed(node: Node, version: str, program: str) -> None:
    """Check that service, task, configuration and software are gone, and that the data are not."""
    # By the text: WSL keeps 8 bits of an exit code.
    printed = run_program("sc.exe", "query", node.service).stdout.decode("ascii", "replace")
    expect(f"error of sc.exe query {node.service}", ["1060"], re.findall(r"FAILED (\d+)", printed))
    task = run_program("schtasks.exe", "/Query", "/TN", node.task, "/XML")
    expect(f"exit code of schtasks.exe /Query /TN {node.task}", 1, task.returncode)
    expect(f"ports of {node.ip} with their processes", {}, find_listeners(node))
    for path in (rf"{node.root}\{version}\{program}", node.config):
        expect(f"whether {path} exists", False, has_file(path))
    writer = node.locate(r"data\writer.chk")
    expect(f"whether {writer} exists", True, has_file(writer))


# -- raw outputs -------------------------------------------------------------------------------------------------------


def list_captures(nodes: t.Iterable[Node]) -> dict[str, tuple[str, ...]]:
    """Map file names to the commands whose output the simulated host imitates, or which explain a failure."""
    captures: dict[str, tuple[str, ...]] = {
        "netstat": ("netstat.exe", "-ano", "-p", "TCP"),
        "netsh-urlacl": ("netsh.exe", "http", "show", "urlacl"),
        "netsh-servicestate": ("netsh.exe", "http", "show", "servicestate", "view=requestq"),
        "route": ("route.exe", "print", "-4"),
        "events-system": ("wevtutil.exe", "qe", "System", "/c:100", "/rd:true", "/f:text"),
        "events-application": ("wevtutil.exe", "qe", "Application", "/c:100", "/rd:true", "/f:text"),
    }
    for node in nodes:
        for verb in ("query", "qc", "qfailure"):
            captures[f"{node.name}-sc-{verb}"] = ("sc.exe", verb, node.service)
        captures[f"{node.name}-reg"] = ("reg.exe", "query", node.registry_key)
        captures[f"{node.name}-schtasks"] = ("schtasks.exe", "/Query", "/TN", node.task, "/XML")
        captures[f"{node.name}-icacls"] = ("icacls.exe", node.locate("data"))
    return captures


def capture_outputs(nodes: t.Iterable[Node], folder: Path) -> None:
    """Save the bytes that each command prints, and list the commands with their exit codes in commands.txt.

    A command that fails is recorded and is no error: it must not hide the failure of a step.
    """
    lines = []
    for name, command in list_captures(nodes).items():
        try:
            done = run_program(*command)
        except (OSError, subprocess.TimeoutExpired) as error:
            lines.append(f"{name}: {' '.join(command)}: {error}\n")
            continue
        lines.append(f"{name}: {' '.join(command)}: exit code {done.returncode} (modulo 256)\n")
        (folder / f"{name}.stdout").write_bytes(done.stdout)
        if done.stderr:
            (folder / f"{name}.stderr").write_bytes(done.stderr)
    (folder / "commands.txt").write_text("".join(lines), encoding="utf-8")
