# SPDX-License-Identifier: GPL-3.0-or-later
"""A prefix of wine: its drives, its registry, its service control manager, and the processes in it."""

from __future__ import annotations

import os
import shutil
import subprocess
import typing as t
from pathlib import Path

import psutil

from tests.doubles.windows import programs

WINE, WINESERVER = shutil.which("wine"), shutil.which("wineserver") or shutil.which("/usr/lib/wine/wineserver")


class Prefix:
    """The first process makes the prefix. Without one that stays, wine ends its service control manager."""

    def __init__(self, folder: Path) -> None:
        self.environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(folder),
            "TMPDIR": str(folder),  # its server makes a directory there and leaves it
            "LC_ALL": "C.UTF-8",
            "WINEPREFIX": str(folder / "prefix"),
            "WINEDEBUG": "-all",
            "WINEDLLOVERRIDES": "mscoree,mshtml,winedbg.exe=",  # asks for no downloads, and starts no debugger
        }
        self._folder = folder

    def run(self, program: str, *arguments: str) -> programs.Done:
        """Run a program. Its output goes to a file: what wine leaves running would keep a pipe open."""
        with (self._folder / "output").open("w+b") as output:
            streams: dict[str, t.Any] = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
            command = [str(WINE), program, *arguments]
            done = subprocess.run(command, env=self.environment, check=False, timeout=120, **streams)
            output.seek(0)
            return programs.Done(done.returncode, output.read().decode("utf-8", "replace"))

    def end(self) -> None:
        """End all processes of this prefix, and no others."""
        subprocess.run([str(WINESERVER), "-k"], env=self.environment, check=False, timeout=60)
        subprocess.run([str(WINESERVER), "-w"], env=self.environment, check=False, timeout=60)

    def list_processes(self) -> list[psutil.Process]:
        """List the processes of this prefix, as Linux has them."""
        prefix = self.environment["WINEPREFIX"]
        return [
            process
            for process in psutil.process_iter(["cmdline", "environ", "status"])
            if (process.info["environ"] or {}).get("WINEPREFIX") == prefix
            and process.info["status"] != psutil.STATUS_ZOMBIE
        ]
