# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the settings that a node has from a foreign unit, and would not have from a unit of this collection; and
whether that unit is the node's own.

systemd is asked, because the unit's own folder does not tell it all: ``systemctl set-property`` writes elsewhere, a
link in ``UNIT.requires`` is a dependency, a start script exports variables, and other units name this one.
"""

from __future__ import annotations

import contextlib
import os
import pwd
import re
import shlex
import typing as t
from pathlib import Path

from ...host import procfs, programs
from ..providers import systemd

OPEN_FILES = 32768  # LimitNOFILE of the collection's units
SHOWN_PROGRAMS = 5
# Directives that the plan has as options or variables, or that are read from systemd and the process instead.
_CARRIED = re.compile("Environment(File)?|ExecStart|User|Group|LimitNOFILE|After|Requires|Wants|BindsTo|Requisite")
# What a unit of a node has in any case, so that no one misses it in another unit.
_USUAL = re.compile("Description|Documentation|PIDFile|Restart(Sec)?|TimeoutStopSec|Type|WantedBy")
# Their values can hold a password.
_COMMANDS = re.compile("Exec.*|SetCredential.*")
_NEEDS = ("Requires", "Requisite", "BindsTo", "Wants", "After")
# What the collection's units depend on, too; they get the mounts of their directories from RequiresMountsFor=.
_IMPLIED = re.compile(
    r"(sysinit|basic|local-fs|syslog|network|network-online|multi-user)\.target|.+\.slice|-\.mount|tmp\.mount"
    r"|systemd-(journald(-dev-log)?\.socket|(tmpfiles-setup|remount-fs)\.service)"
)
# What systemd and a shell set for each process. systemd.exec(5).
OF_SYSTEMD = re.compile(
    "PATH|LANG|LOGNAME|USER|SHELL|INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_EXEC_PID|PIDFILE|MAINPID|NOTIFY_SOCKET"
    "|(RUNTIME|STATE|CACHE|LOGS|CONFIGURATION|CREDENTIALS)_DIRECTORY|(MEMORY_PRESSURE|WATCHDOG|LISTEN)_.+"
    "|PWD|OLDPWD|SHLVL|_"
)
# Programs that only start another one, and wait for it.
_LAUNCHERS = re.compile("(ba|da|a|k|z)?sh|su|sudo|runuser|tini|dumb-init")
# What a start script, or systemd, runs beside a node for the node's sake.
_HELPERS = ("sleep", "tail", "(sd-pam)")
_NAMED_FOR_NODE = re.compile("event-?store|kurrent|esdb", re.IGNORECASE)


def explain_sharing(unit: str, pid: int) -> str:
    """Say why a unit is more than the service of the node ``pid``, as cron or a supervisor is; empty if it is not.

    systemd stops all processes of a unit. One that is the node's own has none but the node, the scripts that start it,
    and the readers of its output.
    """
    above, below = procfs.list_ancestors(pid), procfs.list_descendants([pid])
    members = [other for other in procfs.all_pids() if other != pid and procfs.unit(other) == unit]
    strangers = []
    for other in members:
        name = _read_program_name(other)
        if not name or other in below:  # without a name it has just ended
            continue
        if not (_starts_node(other, pid) if other in above else _helps_node(other, pid)):
            strangers.append(name)
    if strangers:
        return f"it also runs {', '.join(sorted(set(strangers))[:SHOWN_PROGRAMS])}"
    # An init script has no main process; nor have rc-local and cloud-final, which do other work at each boot.
    main = int(systemd.show(unit, "MainPID")["MainPID"] or 0)
    if main == pid or main in members or (not main and _NAMED_FOR_NODE.search(unit)):
        return ""
    return "the node is not what that service runs, but was left behind by it"


def _read_program_name(pid: int) -> str:
    """Return the name of a process's program, or of its script; never an argument, which can be a secret."""
    words = procfs.command_line(pid)
    is_script = len(words) > 1 and os.path.basename(words[0]).startswith("python") and os.path.isfile(words[1])
    return os.path.basename(words[is_script].partition(" ")[0]).lstrip("-").rstrip(":") if words else ""


def _starts_node(ancestor: int, node: int) -> bool:
    """Tell whether a process above the node is a shell, or has the node's command as its arguments."""
    program = _read_program_name(node)
    names_node = any(os.path.basename(word) == program for word in procfs.command_line(ancestor))
    return names_node or bool(_LAUNCHERS.fullmatch(_read_program_name(ancestor)))


def _helps_node(other: int, node: int) -> bool:
    """Tell whether a process beside the node only waits, or reads the node's output, as tee and logger do."""
    output = {target for number, target in procfs.list_descriptors(node) if number in ("1", "2")}
    source = dict(procfs.list_descriptors(other)).get("0", "")
    return _read_program_name(other) in _HELPERS or (source.startswith("pipe:") and source in output)


def list_drop_ins(unit: str) -> list[Path]:
    """List the drop-ins of a unit, except those for all services."""
    paths = complete_drop_ins(unit, systemd.show(unit, "DropInPaths")["DropInPaths"])
    return [path for path in paths if path.parent.name != "service.d"]


def complete_drop_ins(unit: str, shown: str, coming: t.Iterable[Path] = ()) -> list[Path]:
    """Return all drop-ins in order. systemd has ``shown`` none for a masked unit, and no new one until a reload."""
    paths = [path for path in map(Path, shown.split()) if os.path.lexists(path)]
    for folder in (systemd.BOOTED, systemd.UNITS):  # of two files with one name, the later one here counts
        for name in ("service", re.sub(r"@.+\.", "@.", unit), unit):
            paths += (folder / f"{name}.d").glob("[!.]*.conf")
    by_name = {path.name: path for path in (*paths, *coming)}
    return [by_name[name] for name in sorted(by_name)]


def read_lines(paths: t.Iterable[Path]) -> dict[str, list[str]]:
    """Read the values of each directive from a unit and its drop-ins: systemd shows none for a masked unit."""
    return parse_lines(map(read_text, paths))


def read_text(path: Path) -> str:
    """Read a file of a unit; empty if that fails."""
    with contextlib.suppress(OSError):
        return path.read_text("utf-8", "replace")
    return ""


def parse_lines(texts: t.Iterable[str]) -> dict[str, list[str]]:
    """Return the values of each directive in the texts of a unit and its drop-ins."""
    found: dict[str, list[str]] = {}
    for text in texts:
        for line in re.sub(r"(?m)^[ \t]*[#;].*\n?", "", text).replace("\\\n", " ").splitlines():
            name, equals, value = line.partition("=")
            if equals:
                found.setdefault(name.strip(), []).append(value.strip())
    return found


def read_settings(unit: str, fragment: str, pid: int | None) -> list[str]:
    """Return the settings that the node would lose in another unit, as lines of a drop-in."""
    added = read_lines(path for path in list_drop_ins(unit) if not systemd.is_ours(path))
    lines = {name: values for name, values in read_lines([Path(fragment)]).items() if not _USUAL.fullmatch(name)}
    for name, values in added.items():
        lines.setdefault(name, []).extend(values)
    directives = [
        f"{name}={_strip_arguments(value) if _COMMANDS.fullmatch(name) else value}"
        for name, values in lines.items()
        if not _CARRIED.fullmatch(name)
        for value in filter(None, values)
    ]
    state = systemd.show(unit, "LimitNOFILE", *_NEEDS)
    limit = _read_open_files_limit(pid) if pid else state["LimitNOFILE"]
    if limit in ("infinity", "unlimited") or (limit.isdigit() and int(limit) > OPEN_FILES):
        directives.append(f"LimitNOFILE={limit.replace('unlimited', 'infinity')}")
    for name in _NEEDS:
        needed = sorted(other for other in state[name].split() if not _IMPLIED.fullmatch(other))
        directives += [f"{name}={other}" for other in needed]
    return list(dict.fromkeys(directives))


def _strip_arguments(command: str) -> str:
    """Return a command without its arguments."""
    program, *arguments = command.partition(":")[0].split()
    return f"{program} ..." if arguments or ":" in command else program


def _read_open_files_limit(pid: int) -> str:
    """Return the number of files that a process may open now; a start script, or its runtime, can have raised it."""
    with contextlib.suppress(OSError):
        found = re.search(r"Max open files +(\S+)", Path(f"/proc/{pid}/limits").read_text("ascii"))
        return found[1] if found else ""
    return ""


def read_variables(unit: str, pid: int) -> dict[str, str]:
    """Return the variables that the node has from its unit, from a file of variables or from a start script."""
    of_all = _parse_assignments(programs.said("systemctl", "show-environment"))
    with contextlib.suppress(KeyError, OSError):
        of_all["HOME"] = pwd.getpwuid(os.stat(f"/proc/{pid}").st_uid).pw_dir
    written = _parse_assignments(systemd.show(unit, "Environment")["Environment"])
    return {
        name: value
        for name, value in procfs.environment(pid).items()
        if name in written or not (OF_SYSTEMD.fullmatch(name) or of_all.get(name) == value)
    }


def _parse_assignments(text: str) -> dict[str, str]:
    try:
        words = shlex.split(text)
    except ValueError:  # systemctl quotes control characters in its own way
        words = text.split()
    return dict(word.partition("=")[::2] for word in words)


def find_followers(unit: str) -> list[str]:
    """Return the services, timers and the like that start this unit or wait for it, and can run without it."""
    state = systemd.show(unit, "WantedBy", "Before", "TriggeredBy")
    found = {other for units in state.values() for other in units.split() if not other.endswith(".target")}
    return sorted(found.difference(systemd.find_dependants(unit)))
