# SPDX-License-Identifier: GPL-3.0-or-later
"""A database node as a process of this machine: found, adopted from an earlier manager, or started."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import subprocess
import time
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree, server_start

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
    from es_manager.disks import Disk

STOP_GRACE_S = 10.0
POLL_S = 0.05
MAX_OUTPUT_BYTES = 10 * 1024 * 1024


@dataclass
class Node:
    """A database node: its command (the executable first), where its output goes, where its HTTP should answer.

    ``log``: the directory of its log files. ``data``: those of its database and index, none in memory. ``server_name``:
    the name in its certificate, if that is not its address. ``silence_limit_s``: after so long without an answer it is
    killed, if it has answered before; 0: never.

    The fields from ``process`` on are its current state, set by the watchdog or the exporter; None is unknown.
    """

    name: str
    command: tuple[str, ...]
    output: Path
    endpoint: Endpoint | None = None
    log: Path | None = None
    data: tuple[Path, ...] = ()
    cluster_size: int = 1
    server_name: str = ""
    silence_limit_s: float = 0.0
    process: Process | None = None
    runs_unseen: bool = False  # it is unmanaged and answers; the sandbox of the exporter hides its process
    restarts: int = 0  # after it had exited by itself, since this program started
    exit_code: int | None = None
    is_held: bool = False  # it is not started until a condition has gone
    certificate_begins: float | None = None
    certificate_ends: float | None = None
    stats: t.Mapping[str, t.Any] = field(default_factory=dict)  # its answer to GET /stats
    disks: t.Sequence[Disk] = ()  # those of its data, the fullest first

    @property
    def runs(self) -> bool:
        return self.process is not None or self.runs_unseen

    @property
    def pid(self) -> int | None:
        return self.process.running.pid if self.process else None


@dataclass(frozen=True)
class Running:
    """A process that runs a command; ``started`` tells it from a later one with the same pid.

    ``said``: how long the file of its output was when it started; -1: not known.
    """

    pid: int
    started: int
    command: tuple[str, ...]
    said: int = -1


def find_running(command: t.Sequence[str]) -> Running | None:
    """The process of this user that runs the command, or has its configuration file; the oldest, started by anyone.

    A wrapper such as run-node.sh that was killed leaves a node behind that has another command line.
    """
    exact = procfs.find(command)
    config = server_start.parse_config_argument(command)
    candidates = []
    for pid in {*exact, *(process_tree.find_with_config([config]) if config else ())}:
        started = procfs.start_time(pid)
        with contextlib.suppress(FileNotFoundError):
            if started is not None and (procfs.PROC / str(pid)).stat().st_uid == os.geteuid():
                candidates.append(Running(pid, started, tuple(command)))
    return min(candidates, key=lambda running: (running.pid not in exact, running.started, running.pid), default=None)


class AddressHeldError(ServiceError):
    """Another process listens on a node's address. An operator has to stop it; a new manager would not help."""


def look_for(node: Node) -> Running | None:
    """Return the running node. Raise AddressHeldError if another process has its address: it may use the database."""
    running = find_running(node.command)
    holder = procfs.find_holder(node.endpoint) if node.endpoint and not running else None
    if holder is not None:
        raise AddressHeldError(
            f"{node.endpoint} is held by {procfs.describe(holder)}", hint="Stop that, or change the port"
        )
    return running


class Process:
    """A running node, either a child or one that an earlier manager started."""

    def __init__(self, running: Running, child: subprocess.Popen[bytes] | None = None) -> None:
        self.running = running
        self._child = child
        # Its last words, where it has said that it exits and did not; how far its logs went when it started.
        self.gave_up = ""
        self.marks: dict[Path, int] = {}
        self.exit_code: int | None = None

    @classmethod
    def start(cls, node: Node) -> Process:
        """Start the node in its own session; OSError if that is not possible."""
        home = os.path.dirname(node.command[0])
        # The vendor's archive holds its libraries next to the executable, as its run-node.sh says.
        library_path = [home, *filter(None, [os.environ.get("LD_LIBRARY_PATH")])]
        if node.output.exists() and node.output.stat().st_size > MAX_OUTPUT_BYTES:
            node.output.replace(f"{node.output}.1")
        with node.output.open("ab") as file:
            said = file.tell()
            child = subprocess.Popen(
                node.command,
                cwd=home,
                env={**os.environ, "LD_LIBRARY_PATH": os.pathsep.join(library_path)},
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        # A child that has exited already has no start time; 0 then is no one's. It runs, so nothing may fail here.
        started = None
        with contextlib.suppress(ServiceError):
            started = procfs.start_time(child.pid)
        return cls(Running(child.pid, started or 0, node.command, said), child)

    def send(self, number: signal.Signals) -> None:
        """Send a signal to the node. Its own children are stopped after it has exited."""
        if self._is_running():
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.running.pid, number)

    def _is_running(self) -> bool:
        if self._child is not None:
            return self._child.poll() is None
        return procfs.is_running(self.running.pid, self.running.started)

    async def wait(self) -> str:
        """Wait until the node and all processes that it started have exited; describe its exit code or signal."""
        await self._wait_for_exit()
        if self._child is None:
            how = "its exit code is not known, because an earlier manager started it"
        else:
            self.exit_code = code = self._child.wait()
            how = f"exit code {code}" if code >= 0 else f"signal {-code}, {signal.strsignal(-code)}"
        await self._stop_group()
        return how

    async def _wait_for_exit(self) -> None:
        try:
            descriptor = os.pidfd_open(self.running.pid)
        except (AttributeError, OSError):  # Linux before 5.3, already gone, or no descriptor left
            while self._is_running():
                await asyncio.sleep(POLL_S)
            return
        loop = asyncio.get_running_loop()
        ended = asyncio.Event()
        loop.add_reader(descriptor, ended.set)
        try:
            if self._is_running():
                await ended.wait()
        finally:
            loop.remove_reader(descriptor)
            os.close(descriptor)

    async def _stop_group(self) -> None:
        """Stop the processes that outlived a wrapper such as run-node.sh: they would hold the Db directory."""
        group = self.running.pid
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(group, signal.SIGTERM)
            give_up = time.monotonic() + STOP_GRACE_S
            pause_s = 0.002
            # Looked up, not asked of killpg: where no one fetches orphans, a zombie keeps the group forever.
            while procfs.list_process_group(group):
                if time.monotonic() >= give_up:
                    os.killpg(group, signal.SIGKILL)
                await asyncio.sleep(pause_s)
                pause_s = min(2 * pause_s, POLL_S)
