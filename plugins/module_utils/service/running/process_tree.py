# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from the running processes of a service what they are, and which database nodes they make up.

A task says what someone believes, and a wrong word there must not pass a node by the guard: what cannot be shown to be
something else is a node.
"""

from __future__ import annotations

import os
import typing as t
import zipfile
from dataclasses import dataclass
from pathlib import Path

from ...common.endpoint import Endpoint
from ...config import addresses, keyed
from ...config.effective import DEFAULT
from ...host import mono, procfs
from . import server_start

if t.TYPE_CHECKING:
    from ...config.effective import Effective

# What the archive of the built-in manager has and nothing else.
MANAGER_MODULE = "es_manager/__main__.py"
_LOOKS = frozenset({"check"})  # as in ``python es-manager.pyz check``


@dataclass(frozen=True)
class Process:
    """A process of a service. ``held``: the addresses on which it listens. ``named``: those that it advertises."""

    pid: int
    parent: int | None = None
    is_manager: bool = False
    held: frozenset[Endpoint] = frozenset()
    named: frozenset[Endpoint] = frozenset()

    @property
    def known_as(self) -> frozenset[Endpoint]:
        return self.held | self.named


def inspect(pids: t.Sequence[int]) -> list[Process]:
    """Describe the processes, without those that have exited: nodes up to 5.x run ``df`` all the time."""
    held: dict[int, set[Endpoint]] = {}
    for pid, endpoint in procfs.listening(pids):
        held.setdefault(pid, set()).add(endpoint)
    found = []
    for pid in pids:
        runs_manager, named = is_manager(pid), _read_advertised(pid)
        parent = procfs.parent(pid)  # last, so that all that was read is of a process that ran
        if parent is not None:
            found.append(Process(pid, parent, runs_manager, frozenset(held.get(pid, ())), named))
    return found


def is_manager(pid: int) -> bool:
    """Tell whether a process runs the built-in manager, as ``python es-manager.pyz`` or by its first line."""
    words = procfs.command_line(pid)
    program = os.path.basename(procfs.program(pid) or (words[0] if words else ""))
    return "python" in program and any(
        _is_manager_archive(os.path.join(procfs.directory(pid), word)) for word in words[:2]
    )


def is_manager_check(pid: int) -> bool:
    """Tell whether a process runs the built-in manager with a command that starts no node, such as ``check``."""
    return not _LOOKS.isdisjoint(procfs.command_line(pid)[2:3]) and is_manager(pid)


def _is_manager_archive(path: str) -> bool:
    try:
        with zipfile.ZipFile(path) as archive:
            return MANAGER_MODULE in archive.namelist()
    except (OSError, ValueError, zipfile.BadZipFile):
        return False


def select_nodes(family: t.Iterable[Process]) -> list[Process]:
    """Select the processes of a service that are, or may be, database nodes.

    For example, take a shell script that has the node's options and starts the server, which listens and runs ``df``.
    Only the server is selected: the script is its wrapper, and ``df`` is its child. A process that has nothing to do
    with a recognized one is selected too, because it may be a node that does not listen yet.
    """
    candidates = {process.pid: process for process in family if not process.is_manager}
    ancestors = {pid: _list_ancestors(pid, candidates) for pid in candidates}
    recognized = {pid for pid, process in candidates.items() if process.known_as}
    wrappers = {ancestor for pid in recognized for ancestor in ancestors[pid]}

    def may_be_node(process: Process) -> bool:
        if process.held:
            return True
        if process.pid in wrappers:
            return False
        return bool(process.named) or (recognized | wrappers).isdisjoint(ancestors[process.pid])

    return list(filter(may_be_node, candidates.values()))


def _list_ancestors(pid: int, others: t.Mapping[int, Process]) -> list[int]:
    """Return the processes above it that are no managers, the nearest first."""
    found: list[int] = []
    over = others[pid].parent
    while over is not None and over in others and over not in found:
        found.append(over)
        over = others[over].parent
    return found


def group_addresses(nodes: t.Iterable[Process]) -> list[frozenset[Endpoint]]:
    """Return the addresses of each node: processes with one in common are one node."""
    found: list[frozenset[Endpoint]] = []
    for node in nodes:
        same = [known for known in found if known & node.known_as]
        found = [known for known in found if known not in same] + [node.known_as.union(*same)]
    return found


def read_cluster_size(pid: int) -> int | None:
    """Return the ClusterSize with which a node was started; None if unknown, as when its files changed since."""
    start, started = server_start.read_process(pid), procfs.started_at(pid)
    if started is None or not procfs.is_visible(pid):
        return None
    path = find_config_file(pid) or start.find_config()
    if path and procfs.is_later(Path(path), started):
        backup = find_backup_before(Path(path), started)
        if backup is None:
            return None
        path = str(backup)
    effective = start.guess_options(path)
    if effective is None:
        return None
    if effective["ClusterSize"].source in (DEFAULT, keyed.JSON):
        traits = effective.options.traits
        others = [*keyed.list_json_folders(traits, start.home), *keyed.list_json_files(traits, start.home)]
        if any(procfs.is_later(Path(other), started) for other in others):
            return None
    return int(effective.value("ClusterSize"))


def find_backup_before(path: Path, started: float) -> Path | None:
    """Find the backup that has the content of a file as it was when a process was started.

    es_config makes it; it has the time of the file that it was made from. One that was made before the start is of a
    file that was replaced before the start: what the process has read is lost, where someone else has written since.
    """
    backups = [backup for backup in list_backups_since(path, started) if not procfs.is_later(backup, started)]
    return max(backups, key=lambda backup: backup.stat().st_mtime, default=None)


def list_backups_since(path: Path, since: float) -> list[Path]:
    """List the backups of a file that were made since a time, each with a content that the file has had since."""
    return [backup for backup in path.parent.glob(f"{path.name}.*~") if backup.stat().st_ctime >= since]


def _read_advertised(pid: int) -> frozenset[Endpoint]:
    """Return the addresses in the options of a process. One without options, such as a shell, gets no defaults."""
    named = any(map(server_start.OPTION_VARIABLE.match, procfs.environment(pid)))
    effective = read_process_options(pid) if find_config_file(pid) or named else None
    if effective is None:
        return frozenset()
    return addresses.list_known_addresses({name: setting.value for name, setting in effective.items()})


def read_process_options(pid: int, kind: str = "database", source: Path | None = None) -> Effective | None:
    """Return the effective options of a process, with its own file or with ``source``; None if unknown."""
    path = str(source) if source else find_config_file(pid)
    return server_start.read_process(pid).guess_options(path, kind)


def is_node(pid: int) -> bool:
    """Tell whether a process runs a server's program, under whichever service."""
    return any(map(server_start.is_node_program, mono.skip_runtime(procfs.command_line(pid))[:2]))


def find_config_file(pid: int) -> str | None:
    """Return the file that the command line of any process chooses; for a node also its default file."""
    words = mono.skip_runtime(procfs.command_line(pid))
    path = server_start.parse_config_argument(words)
    if not path and any(map(server_start.is_node_program, words[:2])):
        path = server_start.read_process(pid).find_config()
    return os.path.realpath(os.path.join(procfs.directory(pid), path)) if path else None


def find_with_config(paths: t.Iterable[str]) -> list[int]:
    """Find the processes that were started with one of these files, except those that only print help or options."""
    wanted = {os.path.realpath(path) for path in paths}
    own = {os.getpid(), *procfs.list_ancestors(os.getpid())}
    found = (pid for pid in procfs.all_pids() if pid not in own and find_config_file(pid) in wanted)
    return sorted(
        pid
        for pid in found
        if not _ASKS.intersection(map(str.lower, _read_arguments(pid)))
        and not is_manager_check(pid)
        and not procfs.is_of_container(pid)
    )


_ASKS = frozenset({"--whatif", "-whatif", "--what-if", "-what-if", "--help", "-help", "--version", "-version"})


def _read_arguments(pid: int) -> list[str]:
    return server_start.skip_program(procfs.command_line(pid))
