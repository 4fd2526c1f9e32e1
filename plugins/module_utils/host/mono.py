# SPDX-License-Identifier: GPL-3.0-or-later
"""A server up to 5.x that runs as ``mono EventStore.ClusterNode.exe``, as that of the vendor's archive for Mono does.

The collection's copy of such a server gets a launcher with the name that the program has in all other archives. So
services, trial nodes and upgrades need not know the difference.
"""

from __future__ import annotations

import os
import re
import shlex
import typing as t
from pathlib import Path

from ..common.server_traits import Traits
from . import procfs

ASSEMBLY, LAUNCHER = Traits.windows_executable, Traits.executable
_RUNTIME = re.compile("mono(-sgen|-boehm)?|cli")


def skip_runtime(command: t.Sequence[str]) -> list[str]:
    """Return a node's command line without Mono and its options, and any other command line as it is."""
    if command and _RUNTIME.fullmatch(os.path.basename(command[0])):
        for position, word in enumerate(command):
            if os.path.basename(word) == ASSEMBLY:
                return list(command[position:])
    return list(command)


def name_launcher(command: t.Sequence[str]) -> list[str]:
    """Return a node's command line with the launcher in place of Mono and the assembly."""
    words = skip_runtime(command)
    if len(words) < len(command):
        words[0] = os.path.join(os.path.dirname(words[0]), LAUNCHER)
    return words


def build_launcher(folder: Path) -> str:
    """Return a script that starts a copy of the server in ``folder`` as it runs now; empty unless Mono runs it.

    It is also empty if processes run it in different ways, because any account can start one of them.
    """
    assembly, scripts = os.path.realpath(folder / ASSEMBLY), set()
    for pid in procfs.all_pids():
        command = procfs.command_line(pid)
        words = skip_runtime(command)
        if words == command or procfs.is_of_container(pid):
            continue
        if os.path.realpath(os.path.join(procfs.directory(pid), words[0])) == assembly:
            # An update of Mono deletes the file that the process was started from.
            program = procfs.program(pid).removesuffix(" (deleted)") or command[0]
            runtime = shlex.join([program, *command[1 : -len(words)]])
            scripts.add(f'#!/bin/sh\nexec {runtime} "$(dirname "$0")/{ASSEMBLY}" "$@"\n')
    return scripts.pop() if len(scripts) == 1 else ""
