# SPDX-License-Identifier: GPL-3.0-or-later
"""A Windows host without Ansible and without a network: its scripts go to the stand-in, or to a real PowerShell."""

from __future__ import annotations

import base64
import contextlib
import os
import re
import subprocess
import types
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.windows_host import WindowsHost
from tests.doubles.windows import powershell
from tests.doubles.windows.action import WithoutTask
from tests.doubles.windows.machine import Machine

END = "end of the script"
# What only Windows has is played by functions. One process runs all scripts, as under psrp.
SESSION = f"""
function Get-Acl($LiteralPath, $ErrorAction) {{ @{{Sddl = 'O:BAD:PAI(A;OICI;FA;;;BA)'}} }}
while ($line = [Console]::ReadLine()) {{
  & ([scriptblock]::Create([Text.Encoding]::UTF8.GetString([Convert]::FromBase64String($line))))
  '{END}'
}}
"""
# .NET on Linux locks files with flock: only FileShare.None excludes a writer, and the error is EWOULDBLOCK.
SHARING = (b"ES1:ERROR:11|", f"ES1:ERROR:{0x80070020 - 2**32}|".encode())


class Killed(BaseException):
    """The controller is gone: nothing more reaches the host."""


class Direct(WithoutTask):
    """Stands where the action plugin does. ``left``: how many more scripts are sent before the kill.

    The machine gets the ``drives`` that it lacks; by default those of the vendor's page.
    """

    def __init__(self, machine: Machine, session: subprocess.Popen[str] | None = None, drives: str = "CD") -> None:
        Machine(machine.folder, drives)
        self.machine, self._session = machine, session
        self.left = float("inf")
        self.sent: list[str] = []
        self._play_context = types.SimpleNamespace(no_log=False, remote_addr="127.0.0.1")
        self._connection = types.SimpleNamespace(
            transport="winrm", close=lambda: None, _play_context=self._play_context
        )

    def host(self, *, is_dry_run: bool = False) -> WindowsHost:
        return WindowsHost(t.cast("t.Any", self), "win1", is_dry_run)

    def _find_needle(self, _directory: str, path: str) -> str:
        return path

    def _count(self, text: str) -> None:
        self.left -= 1
        if self.left < 0:
            raise Killed
        self.sent.append(text)

    def _low_level_execute_command(self, command: str, *, sudoable: bool) -> dict[str, t.Any]:
        assert not sudoable
        self._count(command)
        lines = self._ask(self._session, command) if self._session else powershell.run(self.machine, command).output
        return {"stdout": "\n".join(lines), "stderr": "", "rc": 0}

    def _ask(self, session: subprocess.Popen[str], command: str) -> list[str]:
        text = re.sub(r"'([cd]:\\[^']*)'", lambda path: f"'{self.machine.path(path[1])}'", command)
        text = re.sub("EsFree '.'", "EsFree '/'", text).replace("'Read', 'Read')", "'Read', 'None')")
        assert session.stdin
        assert session.stdout
        print(base64.b64encode(text.encode()).decode(), file=session.stdin, flush=True)
        lines = []
        while (line := session.stdout.readline().strip()) != END:
            assert line.startswith("ES1:"), line
            lines.append(f"ES1:{base64.b64encode(base64.b64decode(line[4:]).replace(*SHARING)).decode()}")
        return lines

    def _transfer_data(self, path: str, data: bytes) -> None:
        self._count(f"put {path}")
        self.machine.put(path, data)

    def _transfer_file(self, source: str, path: str) -> None:
        self._transfer_data(path, Path(source).read_bytes())


@contextlib.contextmanager
def start_powershell(program: str, home: Path) -> t.Iterator[subprocess.Popen[str]]:
    environment = {**os.environ, "HOME": str(home), "TMPDIR": str(home), "POWERSHELL_TELEMETRY_OPTOUT": "1"}
    (home / "session.ps1").write_text(SESSION)
    command = [program, "-NoProfile", "-NonInteractive", "-File", str(home / "session.ps1")]
    pipe = subprocess.PIPE
    with subprocess.Popen(
        command, env=environment, stdin=pipe, stdout=pipe, stderr=subprocess.STDOUT, text=True
    ) as run:
        yield run
