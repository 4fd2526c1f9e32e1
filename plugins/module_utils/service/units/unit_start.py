# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from the files of a unit how it starts its server: the command, the variables, the directory and the account.

Each fact is either certain or unknown. ``complete`` takes the unknown ones from the running node.
"""

from __future__ import annotations

import contextlib
import glob
import os
import re
import typing as t
from dataclasses import replace
from pathlib import Path

from ...common.errors import ServiceError
from ...host import procfs
from ..providers import systemd
from ..running import server_start
from ..running.server_start import Start
from . import foreign_unit, start_script
from .start_script import UNKNOWN

Lines = t.Mapping[str, t.Sequence[str]]
Texts = t.Mapping[Path, str]

# With these directives, a path does not mean to the node what it means to the host.
OWN_PATHS = ("RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths")
# With these, the account alone does not decide what the node may read.
_MORE_ACCESS = (*OWN_PATHS, "DynamicUser", "SupplementaryGroups", "AmbientCapabilities")
# With these, the start itself can make files and directories, or change their owner.
_PREPARATIONS = ("StateDirectory", "CacheDirectory")
# Each of these makes directories below its own writable.
_WRITABLE_BELOW = {
    "ReadWritePaths": "/",
    "ReadWriteDirectories": "/",
    "StateDirectory": "/var/lib",
    "LogsDirectory": "/var/log",
    "CacheDirectory": "/var/cache",
    "RuntimeDirectory": "/run",
    "ConfigurationDirectory": "/etc",
    "TemporaryFileSystem": "/",
    "BindPaths": "/",
}
_CREDENTIALS = (
    "LoadCredential",
    "LoadCredentialEncrypted",
    "ImportCredential",
    "SetCredential",
    "SetCredentialEncrypted",
)

_VARIABLE = re.compile(r"\$\$|\$\{(\w+)\}")
# An assignment in an EnvironmentFile: in single quotes, in double quotes, bare, or in any other form.
_ASSIGNMENT = re.compile(
    r"""(?m)^[ \t]*(\w+)[ \t]*=[ \t]*"""
    r"""(?:'([^'\\]*)'[ \t]*|"((?:[^"\\]|\\[\\"$`])*)"[ \t]*|([^'"\\\n]*)|((?:.*\\\n)*.*))$"""
)


def read_unit(
    unit: str, *, fragment: str = "", planned: Texts | None = None, own_command: t.Sequence[str] = ()
) -> Start:
    """Read the next start of a unit, with all drop-ins, also those that systemd has not loaded yet.

    ``fragment``: the unit's file, if a mask hides it. ``planned``: the texts that some of its files are about to get.
    ``own_command``: a command that is known to start a server, whatever the name of its program.
    """
    state = {"FragmentPath": "", "DropInPaths": ""}
    with contextlib.suppress(ServiceError):  # without a running systemd, only the files below /etc are known
        state = systemd.show(unit, *state)
    planned, main = planned or {}, systemd.UNITS / unit
    if main not in planned and not main.is_file():
        main = Path(fragment or state["FragmentPath"] or os.devnull)
    coming = [path for path in planned if path.suffix == ".conf"]
    paths = [main, *foreign_unit.complete_drop_ins(unit, state["DropInPaths"], coming)]
    unreadable: list[Path] = []
    texts = [_select_service(_read_text(path, planned, unreadable)) for path in paths]
    start = read(foreign_unit.parse_lines(texts), unit, planned, own_command)
    start.files[:0] = [path for path in paths if str(path) != os.devnull]
    start.unreadable += unreadable
    start.is_plain &= not start.unreadable
    return start


def read(lines: Lines, unit: str = "", planned: Texts | None = None, own_command: t.Sequence[str] = ()) -> Start:
    """Read the start from the directives of a unit and its drop-ins. systemd.exec(5), systemd.service(5)."""
    start = Start(directives=_resolve_directives(lines, unit))
    line = get_last(start, "ExecStart")
    prefixes = line.removesuffix(line.lstrip("@-:+!"))
    if not set(prefixes) & set("+!"):  # with these, the command runs as root
        start.user, start.group = get_last(start, "User") or None, get_last(start, "Group") or None
    start.directory = get_last(start, "WorkingDirectory").removeprefix("-") or "/"
    start.is_plain = not set(prefixes) & set("@:") and start.directory != "~"
    _read_variables(start, planned or {})
    start.files += map(Path, list_credentials(start))
    words = _expand_words(split(line.removeprefix(prefixes)), start.environment)
    literal = replace(start, command=words, environment=dict(start.environment), unknown=set(), scripts=[])
    if any(word.endswith(".pyz") for word in words[:2]):  # the built-in manager names a node's program, too
        start = literal
    elif get_last(start, "Type") != "oneshot":
        start_script.follow(start, words)
    if words and words == list(own_command) and not start.is_plain:
        start = literal
    start.unknown |= {name for name, value in start.environment.items() if UNKNOWN in value}
    start.environment = {name: value for name, value in start.environment.items() if UNKNOWN not in value}
    return start


def complete(start: Start, pid: int) -> Start:
    """Take what is unknown from the running node. A variable that the unit has got since its start counts as set."""
    now = server_start.read_process(pid)
    if start.is_plain:
        taken = {name: value for name, value in now.environment.items() if name in start.unknown}
        return replace(start, environment={**start.environment, **taken})
    environment = dict(now.environment)
    for name in start.environment.keys() & _list_rewritten(start, pid):
        if name not in start.unknown or name not in environment:
            environment[name] = start.environment[name]
    return replace(start, command=now.command, directory=now.directory, environment=environment)


def list_changed(paths: t.Iterable[Path], pid: int) -> list[Path]:
    """List the files that were written after a process was started."""
    started = procfs.started_at(pid) or float("inf")
    return [path for path in dict.fromkeys(paths) if procfs.is_later(path, started)]


def may_have_other_command(start: Start, pid: int) -> bool:
    """Tell whether the sources of an unknown command have changed, so that the node ``pid`` no longer tells it."""
    if start.is_plain:
        return False
    if list_changed(start.scripts, pid):
        return True
    command = "\n".join([get_last(start, "ExecStart"), *map(foreign_unit.read_text, start.scripts)])
    inputs = {"ExecStart", "WorkingDirectory", *re.findall(r"\$\{?(\w+)", command)}
    return bool(inputs & _list_rewritten(start, pid)) and start.command != server_start.read_process(pid).command


def _list_rewritten(start: Start, pid: int) -> set[str]:
    """Return the directives and variables in the files that were written after a process was started."""
    return set(re.findall(r"\b(\w+) *=", "\n".join(map(foreign_unit.read_text, list_changed(start.files, pid)))))


def describe_unknown_change(start: Start, pid: int) -> str:
    """Return a warning if the start is not certain, and its files have changed under the node ``pid``."""
    changed = [] if start.is_certain else list_changed([*start.files, *start.scripts], pid)
    if not changed:
        return ""
    return (
        f"The effect of the change in {', '.join(map(str, changed))} is not known before the start, so the checks use "
        "the command and the variables of the running node. Its data directory and ClusterSize are checked afterwards"
    )


def get_last(start: Start, directive: str) -> str:
    return ["", *start.directives.get(directive, ())][-1]


def list_credentials(start: Start) -> list[str]:
    """List the files that systemd copies for the node at each start."""
    values = [*start.directives.get("LoadCredential", ()), *start.directives.get("LoadCredentialEncrypted", ())]
    return [value.partition(":")[2] for value in values if ":/" in value]


def get_deciding_account(start: Start) -> tuple[str | None, str | None]:
    """Return the user and the group, if they are known and alone decide which files the node may use."""
    if not start.user or UNKNOWN in f"{start.user}{start.group}" or start.directives.keys() & _MORE_ACCESS:
        return None, None
    return start.user, start.group


def list_writable(start: Start) -> list[str]:
    """List the only directories to which the node may write; empty if it is not confined, or they are unknown."""
    if get_last(start, "ProtectSystem") != "strict":
        return []
    writable = []
    for directive, parent in _WRITABLE_BELOW.items():
        for word in split(" ".join(start.directives.get(directive, ()))):
            paths = [word] if directive.startswith("ReadWrite") else word.split(":")
            is_bound_elsewhere = directive == "BindPaths" and len(paths) > 1
            writable.append(os.path.join(parent, paths[1 if is_bound_elsewhere else 0].lstrip("-+")))
    return [] if UNKNOWN in "".join(writable) else writable


def may_prepare_files(start: Start, *, is_ours: bool) -> bool:
    """Tell whether the start itself may make what the node needs. One ExecStartPre of our own units only reads."""
    commands = start.directives.get("ExecStartPre", ())[is_ours:]
    return not start.is_plain or bool(commands or start.directives.keys() & _PREPARATIONS)


def may_write_options(start: Start) -> bool:
    """Tell whether the node's configuration or certificates may exist only while its unit runs."""
    has_temporary_files = {"ExecStartPre", "RuntimeDirectory"} <= start.directives.keys()
    return has_temporary_files or bool(start.directives.keys() & _CREDENTIALS)


def split(text: str) -> list[str]:
    """Split the value of a directive into words. Of its escapes, only those that a shell shares are known."""
    known = "" if "'" in text else '\\"'
    return start_script.split(re.sub(r"\\(.)", lambda found: found[0] if found[1] in known else UNKNOWN, text))


def _read_text(path: Path, planned: Texts, unreadable: list[Path]) -> str:
    if path in planned:
        return planned[path]
    try:
        return path.read_text("utf-8-sig", "replace")
    except FileNotFoundError:  # it was removed after systemd had loaded it
        return ""
    except OSError:
        unreadable.append(path)
        return ""


def _select_service(text: str) -> str:
    """Return the section [Service]; systemd ignores its directives anywhere else."""
    return "".join(re.findall(r"(?ms)^[ \t]*\[Service\](.*?)(?=^[ \t]*\[[\w-]+\]|\Z)", text))


def _resolve_directives(lines: Lines, unit: str) -> dict[str, list[str]]:
    """Return the values that are in effect: an empty one forgets all before it."""
    directives: dict[str, list[str]] = {}
    for name, values in lines.items():
        for value in values:
            if value:
                directives.setdefault(name, []).append(_expand_specifiers(value, unit))
            else:
                directives.pop(name, None)
    return directives


def _read_variables(start: Start, planned: Texts) -> None:
    variables, directives = start.environment, start.directives
    variables.update(dict.fromkeys(" ".join(directives.get("PassEnvironment", ())).split(), UNKNOWN))
    for value in directives.get("Environment", ()):
        variables.update(word.partition("=")[::2] for word in split(value) if "=" in word)
    for value in directives.get("EnvironmentFile", ()):
        pattern = value.removeprefix("-")
        paths = [pattern] if Path(pattern) in planned else sorted(glob.glob(pattern))
        is_made_at_start = not paths and pattern.startswith(("/run/", "/var/run/"))
        if UNKNOWN in pattern or is_made_at_start:
            start.is_plain = False
        start.files += map(Path, paths)
    for path in start.files:
        for name, single, double, bare, other in _ASSIGNMENT.findall(_read_text(path, planned, start.unreadable)):
            variables[name] = UNKNOWN if other else single + re.sub(r"\\(.)", r"\1", double) + bare.rstrip()
    for word in split(" ".join(directives.get("UnsetEnvironment", ()))):
        variables[word.partition("=")[0]] = UNKNOWN


def _expand_words(words: t.Iterable[str], variables: t.Mapping[str, str]) -> list[str]:
    """Replace the variables in a command. A word that is only ``$NAME`` becomes as many words as its value has."""
    expanded = []
    for word in words:
        if re.fullmatch(r"\$\w+", word):
            is_of_systemd = foreign_unit.OF_SYSTEMD.fullmatch(word[1:]) or word == "$HOME"
            expanded += split(variables.get(word[1:], UNKNOWN if is_of_systemd else ""))
        else:
            expanded.append(_VARIABLE.sub(lambda found: variables.get(found[1], UNKNOWN) if found[1] else "$", word))
    return expanded


def _expand_specifiers(value: str, unit: str) -> str:
    """Replace the specifiers that stand for a part of the unit's name. systemd.unit(5)."""
    name = unit.removesuffix(".service")
    prefix, _at, instance = name.partition("@")
    known = {"%": "%", "n": unit, "N": name, "p": prefix, "i": instance, "I": instance.replace("-", "/")}
    known |= {"E": "/etc", "L": "/var/log", "S": "/var/lib", "t": "/run", "d": f"/run/credentials/{unit}"}
    known["H"] = os.uname().nodename
    return re.sub("%(.)", lambda found: known.get(found[1], UNKNOWN), value)
