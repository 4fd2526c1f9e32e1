# SPDX-License-Identifier: GPL-3.0-or-later
"""Looks for data on the other hosts before an empty voter starts, if no preflight has.

It only reads files, and needs no Python there: the hosts of later batches have not been prepared yet.
"""

from __future__ import annotations

import ntpath
import posixpath
import shlex
import typing as t

from ansible.errors import AnsibleError

from ...module_utils.common.data_files import WRITER
from ...module_utils.common.errors import EventStoreError, HostError
from ...module_utils.config import document, file_text, watchdog
from ...module_utils.database.history_marker import DIRECTORY_SUFFIX
from ...module_utils.service.providers import systemd
from ...module_utils.service.running.server_start import parse_config_argument
from ..cluster import endpoint_hosts
from ..common import ansible_internals
from ..common.remote import notes
from ..common.remote.logins import visit_host

if t.TYPE_CHECKING:
    from ...module_utils.service.starting.survey import HasData, Question
    from ..common.action import Action

Read = t.Callable[[str], t.Optional[bytes]]  # a file of a host; None if it is known not to exist

# A file is absent only if the nearest directory above it can be searched.
_READ = (
    'if [ -e "$0" ]; then echo FILE; od -An -v -tx1 <"$0"; else '
    'up=$0; while [ ! -e "$up" ]; do up=$(dirname "$up"); done; [ -x "$up" ] && echo ABSENT; fi'
)


class Finding(t.NamedTuple):
    """What a host has. ``voters``: how many of its nodes vote; None if it has no configuration yet."""

    has_data: bool | None
    voters: int | None = None


def answer(action: Action, own: str, question: Question) -> HasData:
    """Tell for the other hosts whether they have data. Voters that none of them accounts for are unknown."""
    hosts, local = _choose_hosts(action, own, question)
    # The first host of a new cluster looks for all, before any node runs.
    task = f"{ansible_internals.identify_play()} {action._task.get_path()} {action._task.args.get('name')}"
    note = f"survey {task} {' '.join(sorted({own, *hosts}))}"
    with notes.lock_note(note):
        if notes.read(note):
            return {**dict.fromkeys(hosts, False), **local}
        found: dict[str, bool | None] = dict(local)
        if question.has_data:
            found[own] = True
        seen = question.voters + len(local)
        for host, seeds in hosts.items():
            finding = _visit(action, own, host, question)
            found[host] = finding.has_data
            voters = question.voters if finding.voters is None else finding.voters
            seen += voters and max(seeds, voters)
        if seen < question.size:
            found[f"any other of the {question.size} voters"] = None
        if set(found.values()) == {False}:
            notes.write(note, True)
    return found


def _choose_hosts(action: Action, own: str, question: Question) -> tuple[dict[str, int], HasData]:
    """Return the hosts to visit, with the number of nodes that the seeds show there, and the nodes of ``own``.

    The seeds choose the hosts, because a play can have several clusters. Its hosts stand in for unclear seeds.
    """
    variables = action.variables
    entries = endpoint_hosts.complete(list(question.seeds), variables).endpoints
    hosts: dict[str, int] = {}
    local, is_unclear = {}, False
    for seed, entry in zip(question.seeds, entries):
        host = entry.get("host") if isinstance(entry, dict) else None
        if host and host != own:
            hosts[host] = hosts.get(host, 0) + (not question.has_manager)
        elif seed in question.local:
            local[seed] = question.local[seed]
        elif not host:
            is_unclear = True
    expected = question.voters + len(local) + sum(max(seeds, question.voters) for seeds in hosts.values())
    if expected < question.size or is_unclear:
        groups = variables.get("groups", {})  # which --limit does not reduce
        of_play = [host for pattern in action._task.get_play().hosts for host in groups.get(pattern, ())]
        for host in (*variables.get("ansible_play_hosts_all", ()), *of_play):
            if host != own:
                hosts.setdefault(str(host), 0)
    return hosts, local


def _visit(action: Action, own: str, host: str, question: Question) -> Finding:
    def adapt(paths: t.Sequence[str]) -> list[str]:
        """Add the paths that a template with inventory_hostname gives on that host."""
        return list(dict.fromkeys([*paths, *(path.replace(own, host) for path in paths)]))

    configs, directories = adapt(question.configs), adapt(question.directories)
    try:
        with visit_host(action, host) as visitor:
            if visitor.is_on_windows != action.is_on_windows:  # the paths would say nothing
                return Finding(None)
            if not visitor.is_on_windows:
                service = str(action._task.args.get("name")).removesuffix(".service")
                return inspect(lambda path: read_with_shell(visitor, path), configs, directories, service)
            from ..common.windows_host import WindowsHost

            return inspect(WindowsHost(visitor, host, is_dry_run=True).read, configs, directories, is_windows=True)
    except (AnsibleError, EventStoreError, LookupError, ValueError):
        return Finding(None)


def inspect(
    read: Read, configs: t.Sequence[str], directories: t.Sequence[str], service: str = "", *, is_windows: bool = False
) -> Finding:
    """Look for data in ``directories``, and wherever the host's ``configs``, their notes and its ``service`` lead."""
    join = ntpath.join if is_windows else posixpath.join
    candidates = list(directories)
    noted: list[str] = []
    votes: list[bool] = []
    pending = list(dict.fromkeys([*configs, *(_read_unit(read, service) if service else ())]))
    for config in pending:
        options = _read_options(read, config)
        if listed := options.get("watchdogconfig"):
            entries = watchdog.parse(_read_text(read, listed), where=listed)
            pending += [entry.config for entry in entries if entry.config and entry.config not in pending]
            continue
        if options:
            votes.append(options.get("readonlyreplica", "").lower() != "true")
        candidates += filter(None, [options.get("db")])
        noted += filter(None, [_read_text(read, config + DIRECTORY_SUFFIX).strip()])
    writers = {directory: read(join(directory, WRITER)) for directory in dict.fromkeys([*candidates, *noted])}
    voters = sum(votes) if votes else None
    if any(any(position or b"") for position in writers.values()):  # a node that never had a leader has 0
        return Finding(True, voters)
    is_away = any(writers[directory] is None for directory in noted)
    return Finding(None if is_away else False, voters)


def _read_unit(read: Read, service: str) -> list[str]:
    """Return the configuration file of a unit that es_service has written."""
    lines = _read_text(read, str(systemd.UNITS / f"{service}.service")).splitlines()
    commands = [shlex.split(line.partition("=")[2]) for line in lines if line.startswith("ExecStart=")]
    return list(filter(None, map(parse_config_argument, commands)))


def _read_options(read: Read, config: str) -> dict[str, str]:
    items = document.read(_read_text(read, config), where=config, keyed=True).items
    return {item.key.lower(): item.raw for item in items if isinstance(item.raw, str)}


def _read_text(read: Read, path: str) -> str:
    return file_text.decode(read(path) or b"")


def read_with_shell(action: Action, path: str) -> bytes | None:
    """Return a file of a POSIX host, or None if it has none; raise HostError if that is not known."""
    result = action.run_command(shlex.join(["sh", "-c", _READ, path]), quiet=True)
    words = result["stdout"].split()
    if result["rc"] == 0 and "FILE" in words:  # a login can print other lines first
        return bytes.fromhex("".join(words[words.index("FILE") + 1 :]))
    if result["rc"] == 0 and "ABSENT" in words:
        return None
    raise HostError("cannot be read", where=path)
