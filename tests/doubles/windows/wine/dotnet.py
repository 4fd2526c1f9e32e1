# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs of our own on the .NET of PowerShell for Windows, and a host whose scripts run in its engine."""

from __future__ import annotations

import base64
import contextlib
import os
import select
import shutil
import subprocess
import sys
import types
import typing as t
from pathlib import Path, PureWindowsPath

from tests.doubles.windows.action import WithoutTask
from tests.doubles.windows.wine.prefix import WINE, WINESERVER, Prefix
from tests.support.lab_site import wait_for

HERE = Path(__file__).parent
RUNTIME = HERE.parents[3] / ".cache/powershell-win-64/powershell"
# It has the compiler of C#. Of scripts/venv dev, or of this computer.
PWSH = shutil.which("pwsh", path=f"{Path(sys.executable).parents[1]}/powershell/bin{os.pathsep}{os.environ['PATH']}")
IS_INSTALLED = bool(WINE and WINESERVER and PWSH and RUNTIME.is_dir())
SKIP_REASON = "wine or a PowerShell is missing: scripts/venv dev, and tests/doubles/windows/wine/install"
ENGINE = "c:\\engine\\pwsh.exe"
TIMEOUT_S = 120


class Windows(Prefix):
    """A prefix in which .NET runs, with the drives c: and d:."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.environment["POWERSHELL_TELEMETRY_OPTOUT"] = "1"

    def boot(self) -> None:
        """Make the prefix. .NET needs mscoree, which would ask for a download while a prefix is made."""
        assert self.run("winecfg.exe", "-v", "win10").code == 0
        self.end()
        self.environment["WINEDLLOVERRIDES"] = "mshtml,winedbg.exe="
        (self._folder / "d").mkdir()
        (self._folder / "prefix/dosdevices/d:").symlink_to(self._folder / "d")
        (self._folder / "prefix/dosdevices/z:").unlink()  # all files of this computer
        self.build("Engine.cs", ENGINE)

    def locate(self, path: str) -> Path:
        """Return the place on Linux of a path with a drive."""
        given = PureWindowsPath(path)
        return self._folder.joinpath("prefix/dosdevices", given.drive.lower(), *given.parts[1:])

    def put(self, path: str, content: bytes) -> None:
        self.locate(path).parent.mkdir(parents=True, exist_ok=True)
        self.locate(path).write_bytes(content)

    def build(self, source: str, program: str) -> None:
        """Make a self-contained program. pwsh.exe, under any name, starts .NET with the pwsh.dll next to it."""
        self.put(program, (RUNTIME / "pwsh.exe").read_bytes())
        home = self.locate(program).parent
        paths = (HERE / "compile.ps1", HERE / source, RUNTIME, home / "pwsh.dll")
        command = [str(PWSH), "-NoProfile", "-File", *map(str, paths)]
        subprocess.run(command, env=self.environment, check=True, timeout=TIMEOUT_S)
        for entry in RUNTIME.iterdir():
            if entry.name not in ("pwsh.exe", "pwsh.dll"):
                (home / entry.name).symlink_to(entry)

    @contextlib.contextmanager
    def start_engine(self) -> t.Iterator[Engine]:
        """Start a process that runs scripts."""
        pipe, home = subprocess.PIPE, self.locate("c:\\")
        with subprocess.Popen([str(WINE), ENGINE], env=self.environment, cwd=home, stdin=pipe, stdout=pipe) as process:
            try:
                yield Engine(self, process)
            finally:
                process.kill()


class Engine(WithoutTask):
    """A process with the engine of PowerShell for Windows; stands where the action plugin does."""

    def __init__(self, windows: Windows, process: subprocess.Popen[bytes]) -> None:
        self.windows, self._process = windows, process
        self._play_context = types.SimpleNamespace(no_log=False, remote_addr="127.0.0.1")
        self._connection = types.SimpleNamespace(
            transport="winrm", close=lambda: None, _play_context=self._play_context
        )

    def run(self, text: str) -> str:
        """Run a script that must write no error, and return its output."""
        assert self._process.stdin
        assert self._process.stdout
        self._process.stdin.write(base64.b64encode(text.encode()) + b"\n")
        self._process.stdin.flush()
        assert select.select([self._process.stdout], [], [], TIMEOUT_S)[0], f"no answer to {text}"
        line = self._process.stdout.readline()
        assert line, f"the engine has ended at {text}"
        output, errors = (base64.b64decode(part).decode() for part in line.split(b"|"))
        assert not errors, errors
        return output

    def _low_level_execute_command(self, command: str, *, sudoable: bool) -> dict[str, t.Any]:
        assert not sudoable
        return {"stdout": self.run((HERE / "missing.ps1").read_text() + command), "stderr": "", "rc": 0}

    def _transfer_data(self, path: str, data: bytes) -> None:
        self.windows.locate(path).write_bytes(data)


@contextlib.contextmanager
def start_windows(folder: Path) -> t.Iterator[Engine]:
    """Make a prefix with a running engine, and leave neither it nor a process of it afterwards."""
    windows = Windows(folder)
    try:
        windows.boot()
        with windows.start_engine() as engine:
            wait_for(lambda: "RUNNING" in engine.run("sc.exe query PlugPlay"), TIMEOUT_S)
            yield engine
    finally:
        windows.end()
        wait_for(lambda: not windows.list_processes(), TIMEOUT_S)
        shutil.rmtree(folder / "prefix", ignore_errors=True)  # 700 MB, and pytest keeps the folders of three runs
