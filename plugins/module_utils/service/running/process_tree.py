# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Reads from the running processes of a service what they are, and which database nodes they make up.

A task says what someone believes, and a wrong word there must not pass a node by the guard: what cannot be shown to be
something else is a node.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import typing as t
import zipfile
from dataclasses import dataclass
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import server_traits
from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses, document, file_text, layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import VERSIONS, option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.layers import Effective
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import OptionSet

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
    """Select the processes that are database nodes. Several can be one node, see ``addresses_of``.

    What listens is one, and what has a node's options, unless that is a wrapper of such a process. What neither belongs
    to these nor is a manager may be one, too.
    """
    others = {process.pid: process for process in family if not process.is_manager}
    above = {pid: _list_ancestors(pid, others) for pid in others}
    known = [pid for pid, process in others.items() if process.known_as]
    wrappers = {over for pid in known for over in above[pid]}
    related = wrappers.union(known)
    return [
        process
        for pid, process in others.items()
        if process.held or (pid not in wrappers and (process.named or related.isdisjoint(above[pid])))
    ]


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
    """Return the ClusterSize with which a node was started; None if unknown, as when its file changed since."""
    path, started = find_config_file(pid) or _find_default_file(pid), procfs.started_at(pid)
    if started is None or not procfs.is_visible(pid):
        return None
    source = Path(path) if path else None
    if source and procfs.is_later(source, started):
        source = find_backup_before(source, started)
        if source is None:
            return None
    effective = read_process_options(pid, source=source)
    return effective.value("ClusterSize") if effective else None


def find_backup_before(path: Path, started: float) -> Path | None:
    """Find the backup that has the content of a file as it was when a process was started.

    es_config makes it; it has the time of the file that it was made from. One that was made before the start is of a
    file that was replaced before the start: what the process has read is lost, where someone else has written since.
    """
    found = [backup for backup in path.parent.glob(f"{path.name}.*~") if not procfs.is_later(backup, started)]
    backups = [backup for backup in found if backup.stat().st_ctime >= started]
    return max(backups, key=lambda backup: backup.stat().st_mtime, default=None)


def _read_advertised(pid: int) -> frozenset[Endpoint]:
    """Return the addresses in the options of a process. One without options, such as a shell, gets no defaults."""
    named = any(map(_VARIABLE.match, procfs.environment(pid)))
    effective = read_process_options(pid) if find_config_file(pid) or named else None
    if effective is None:
        return frozenset()
    return addresses.list_known_addresses({name: setting.value for name, setting in effective.items()})


def read_process_options(pid: int, kind: str = "database", source: Path | None = None) -> Effective | None:
    """Return the effective options of a process, with its own file or with ``source``; None if unknown."""
    path = str(source) if source else find_config_file(pid)
    return read_effective(_read_arguments(pid), path, procfs.environment(pid), kind)


def read_effective(
    arguments: t.Sequence[str],
    path: str | None,
    environment: t.Mapping[str, str],
    kind: str = "database",
    *,
    program: str = "",
) -> Effective | None:
    """Return the effective options for this start; None if unknown. ``program``: its name tells versions apart."""
    try:
        text = file_text.read(path) if path else None
        names = _read_keys(text, path or "") if text else []
    except (OSError, EventStoreError):
        return None
    for options in _choose_option_sets(kind, names, environment, arguments, os.path.basename(program)):
        with contextlib.suppress(EventStoreError):  # what one version refuses, another one starts with
            return layers.effective(
                options.extended(name for name in names if not options.find(name)),
                file=text,
                file_name=path or "",
                environment=environment,
                arguments=arguments,
            )
    return None


def _read_keys(text: str, path: str) -> list[str]:
    """Return the keys of a file that some version reads."""
    try:
        items = document.read(text, where=path).items
    except ConfigError:
        items = document.read(text, where=path, keyed=True).items
    return [item.key for item in items]


def _choose_option_sets(
    kind: str, names: t.Iterable[str], environment: t.Mapping[str, str], arguments: t.Iterable[str], executable: str
) -> list[OptionSet]:
    """Choose the option sets that know the most of a server's options: nothing says which version a process is."""
    given = _normalize_names(names, environment, arguments)
    newest = option_set(kind, VERSIONS[-1])  # it has all options of those before
    if kind == "manager" or (not executable and all(map(newest.find, given))):
        return [newest]
    later = [version for version in reversed(server_traits.SAMPLES) if not server_traits.traits(version).managers]
    sets = [newest, *(option_set(kind, version) for version in later)]
    sets = [options for options in sets if options.traits.executable == executable] or sets
    known = {options: sum(1 for name in given if options.find(name)) for options in sets}
    return [options for options in known if known[options] == max(known.values())]


def _normalize_names(names: t.Iterable[str], environment: t.Mapping[str, str], arguments: t.Iterable[str]) -> set[str]:
    """Return the option names of a file, an environment and a command line in one spelling."""
    given = {name.lower() for name in names}
    given |= {match[1].replace("_", "").lower() for match in map(_VARIABLE.match, environment) if match}
    given |= {re.sub("[-_]", "", word.partition("=")[0]).lower() for word in arguments if word.startswith("-")}
    return given


_VARIABLE = re.compile(f"(?:{'|'.join(server_traits.traits(server_traits.SAMPLES[-1]).prefixes)})_*(.+)", re.IGNORECASE)


_LAST, _BEFORE = (
    server_traits.traits(server_traits.find_newest_sample(family))
    for family in (server_traits.KURRENT, server_traits.ESDB)
)
# Program of a node -> what it reads where nothing else is chosen, as by the vendor's packages: the first that exists.
DEFAULT_FILES = {_BEFORE.executable: [_BEFORE.config], _LAST.executable: [_LAST.config, _BEFORE.config]}


def find_config_file(pid: int) -> str | None:
    """Return the file that the command line of any process chooses; for a node also its default file."""
    words = procfs.command_line(pid)
    is_node = any(os.path.basename(word) in DEFAULT_FILES for word in words[:2])
    path = parse_config_argument(words) or (_find_default_file(pid) if is_node else None)
    return os.path.realpath(os.path.join(procfs.directory(pid), path)) if path else None


def _find_default_file(pid: int) -> str | None:
    return choose_default_file(procfs.command_line(pid), procfs.environment(pid))


def choose_default_file(command: t.Sequence[str], environment: t.Mapping[str, str]) -> str | None:
    """Return the file that a node reads if its command line chooses none."""
    chosen = next(filter(None, (environment.get(f"{prefix}CONFIG") for prefix in _LAST.prefixes)), None)
    names = map(os.path.basename, command[:2])
    places = next(filter(None, map(DEFAULT_FILES.get, names)), DEFAULT_FILES[_LAST.executable])
    return chosen or next(filter(os.path.isfile, places), None)


def parse_config_argument(command: t.Sequence[str]) -> str | None:
    """Return the configuration file that a command line chooses, as it stands there."""
    words = skip_program(command)
    if not any("config" in word.lower() for word in words):  # most processes of a machine
        return None
    try:
        return layers.find_config_file(option_set("database", VERSIONS[-1]), words)
    except EventStoreError:
        return None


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
    return skip_program(procfs.command_line(pid))


def skip_program(command: t.Sequence[str]) -> list[str]:
    return list(itertools.dropwhile(lambda word: not word.startswith("-"), command))
