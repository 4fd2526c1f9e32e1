# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Reads from the files of a unit how it starts a node: the command, the variables and the directory.

Nothing is run. A start script is followed only through assignments, ``cd`` and the files that it sources.
"""

from __future__ import annotations

import contextlib
import glob
import os
import re
import shlex
import shutil
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import process_tree
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import foreign_unit

SCRIPT_BYTES = 65536
MAX_SCRIPTS = 16  # scripts can source each other without end

Lines = t.Mapping[str, t.Sequence[str]]

_SHELL = re.compile("(ba|da|a|k|z)?sh")
_VARIABLE = re.compile(r"\$\$|\$(\w+)|\$\{(\w+)(?::?-([^}$]*))?\}")
_ASSIGNMENT = re.compile(r"(?s)([A-Za-z_]\w*)=(.*)")
_SUBSTITUTION = re.compile(r"\$\([^()\n]*\)|`[^`\n]*`")
_SEPARATORS = frozenset(";&|")
# Words of a script after which the command proper begins.
_BEFORE_A_COMMAND = ("then", "else", "do", "{", "export", "env", "nohup")
# Programs that run the command among their arguments.
_LAUNCHERS = ("chrt", "ionice", "nice", "numactl", "prlimit", "runuser", "setpriv", "setsid", "stdbuf", "taskset")
_ALL_EXPORT = re.compile(r"([-+])(?:[a-z]*a[a-z]*|o allexport)(?: |$)")


@dataclass
class Start:
    """How a unit starts a node. ``command`` is empty if it starts none.

    ``files``: the files of variables. ``scripts``: the scripts that were read. A word or value that only a shell could
    work out keeps its ``$``, and ``computed`` names the variables with such a value.
    ``exported``: the variables that a shell passes on. ``exports_all``: ``set -a`` is in effect.
    """

    command: list[str] = field(default_factory=list)
    environment: dict[str, str] = field(default_factory=dict)
    directory: str = "/"
    files: list[Path] = field(default_factory=list)
    scripts: list[Path] = field(default_factory=list)
    computed: set[str] = field(default_factory=set)
    exported: set[str] = field(default_factory=set)
    exports_all: bool = False


def read(lines: Lines, unit: str = "") -> Start:
    """Read the start from the directives of a unit and its drop-ins. systemd.exec(5), systemd.service(5)."""

    def list_values(directive: str) -> list[str]:
        values: list[str] = []
        for value in lines.get(directive, ()):
            values = [*values, _expand_specifiers(value, unit)] if value else []
        return values

    start = Start()
    for value in list_values("Environment"):
        start.environment.update(word.partition("=")[::2] for word in _split(value) if "=" in word)
    for value in list_values("EnvironmentFile"):
        start.files += map(Path, sorted(glob.glob(value.removeprefix("-"))))
    for name, values in foreign_unit.read_lines(start.files).items():
        start.environment[name] = _unquote(values[-1])
    for value in list_values("WorkingDirectory"):
        start.directory = value.removeprefix("-")
    commands = list_values("ExecStart")
    if commands and "oneshot" not in lines.get("Type", ()):
        start.exported.update(start.environment)
        _follow_command(start, _split(commands[-1].lstrip("@-:+!")))
        start.environment = {name: value for name, value in start.environment.items() if name in start.exported}
        start.computed &= start.exported
    return start


def read_process(pid: int) -> Start:
    """Read how a running node was started, without the interpreter before its program."""
    start = Start(environment=procfs.environment(pid), directory=procfs.directory(pid) or "/")
    words = procfs.command_line(pid)
    if words[1:] and os.path.basename(words[1]) in process_tree.DEFAULT_FILES:
        del words[0]
    if words:
        start.command = [resolve_program(start, words[0]), *words[1:]]
    return start


def is_computed(word: str) -> bool:
    """Tell whether a word of a command has a part that only a shell could work out."""
    return "$" in word or "`" in word


def _follow_command(start: Start, written: t.Sequence[str]) -> None:
    """Follow the words of ExecStart: to the program, into the text of ``sh -c``, or into a script."""
    words = _expand_words(written, start.environment)
    for position, word in enumerate(words):
        if _is_program(word):
            assigned = dict(each.partition("=")[::2] for each in words[:position] if _ASSIGNMENT.match(each))
            start.environment.update(assigned)
            start.exported.update(assigned)
            start.command = [resolve_program(start, word), *words[position + 1 :]]
            return
    if words and _SHELL.fullmatch(os.path.basename(words[0])):
        words = [word for word in words[1:2] if not word.startswith("-")] + words[2:]
        if words and not os.path.isfile(os.path.join(start.directory, words[0])):
            _follow_text(start, words[0], ())
            return
    if words:
        _follow_script(start, words[0], words[1:])


def _follow_script(start: Start, name: str, arguments: t.Sequence[str]) -> None:
    """Follow a program that is a short script, and ignore any other."""
    path = Path(start.directory, name)
    with contextlib.suppress(OSError, ValueError):
        if len(start.scripts) < MAX_SCRIPTS and path.is_file() and path.stat().st_size <= SCRIPT_BYTES:
            text = path.read_text("utf-8")
            start.scripts.append(path)
            _follow_text(start, text, arguments)


def _follow_text(start: Start, text: str, arguments: t.Sequence[str]) -> None:
    """Follow the commands of a shell up to the first that starts a node."""
    positional = {str(number): argument for number, argument in enumerate(arguments, 1)}
    for words in _list_commands(text):
        if start.command:
            return
        before = []
        while words and (words[0] in _BEFORE_A_COMMAND or _ASSIGNMENT.match(words[0])):
            before.append(words.pop(0))
            _assign(start, before[-1], positional)
        if words or start.exports_all or "export" in before:
            start.exported.update(word.partition("=")[0] for word in before if "=" in word)
        variables = {**start.environment, **positional}
        expanded: list[str] = []
        for word in words:
            expanded += arguments if word in ("$@", "$*", "${@}") else _expand_words([word], variables)
        if "export" in before:
            start.exported.update(start.environment if any(map(is_computed, expanded)) else expanded)
        elif expanded:
            _follow_shell_command(start, expanded)


def _follow_shell_command(start: Start, words: t.Sequence[str]) -> None:
    first, rest = words[0], words[1:]
    if first == "cd" and rest:
        beside = start.scripts[-1].parent if start.scripts else start.directory
        start.directory = str(beside) if is_computed(rest[0]) else os.path.join(start.directory, rest[0])
    elif first in (".", "source") and rest:
        _follow_script(start, rest[0], ())
    elif first == "exec":
        _follow_command(start, rest)
    elif first == "set":
        for sign in _ALL_EXPORT.findall(" ".join(rest)):
            start.exports_all = sign == "-"
    elif _is_program(first) or (os.path.basename(first) in _LAUNCHERS and any(map(_is_program, rest))):
        _follow_command(start, words)  # any other command only looks for the program, or stops it


def _assign(start: Start, word: str, positional: t.Mapping[str, str]) -> None:
    assignment = _ASSIGNMENT.match(word)
    if assignment:
        name, value = assignment[1], _expand(assignment[2], {**start.environment, **positional})
        start.environment[name] = value
        start.computed.discard(name)
        if is_computed(value):
            start.computed.add(name)


def _list_commands(text: str) -> t.Iterator[list[str]]:
    """Yield the words of each simple command in a script, without redirections."""
    for _level in range(3):  # of nested substitutions, whose output is unknown
        text = _SUBSTITUTION.sub("$?", text)
    for line in text.replace("\\\n", " ").splitlines():
        reader = shlex.shlex(line, posix=True, punctuation_chars=";&|<>")
        reader.whitespace_split = True
        words: list[str] = []
        is_redirected = False
        with contextlib.suppress(ValueError):  # a quote that ends in another line
            for word in reader:
                if word and set(word) <= _SEPARATORS:
                    yield words
                    words, is_redirected = [], False
                elif word.startswith(("<", ">", "&>")):
                    words = words[:-1] if words[-1:] == ["2"] and not is_redirected else words
                    is_redirected = True
                elif not is_redirected:
                    words.append(word)
        yield words


def _is_program(word: str) -> bool:
    return os.path.basename(word) in process_tree.DEFAULT_FILES and not any(mark in word for mark in " ;=")


def resolve_program(start: Start, program: str) -> str:
    """Resolve the path of a program as a shell would. One in a computed directory is looked for beside its script."""
    if is_computed(program) and start.scripts:
        return str(start.scripts[-1].parent / os.path.basename(program))
    if "/" in program:
        return os.path.normpath(os.path.join(start.directory, program))
    return shutil.which(program, path=start.environment.get("PATH")) or program


def _expand_words(words: t.Iterable[str], environment: t.Mapping[str, str]) -> list[str]:
    """Replace the variables in a command. A word that is only ``$NAME`` becomes as many words as its value has."""
    expanded = []
    for word in words:
        if re.fullmatch(r"\$[A-Za-z_]\w*", word):
            expanded += _split(environment.get(word[1:], ""))
        else:
            expanded.append(_expand(word, environment))
    return expanded


def _expand(word: str, environment: t.Mapping[str, str]) -> str:
    def replace(found: re.Match[str]) -> str:
        if found[0] == "$$":
            return "$"
        default = found[0] if found[3] is None else found[3]
        return environment.get(found[1] or found[2], default)

    return _VARIABLE.sub(replace, word)


def _expand_specifiers(value: str, unit: str) -> str:
    """Replace the specifiers that stand for a part of the unit's name. systemd.unit(5)."""
    name = unit.removesuffix(".service")
    prefix, _at, instance = name.partition("@")
    known = {"%": "%", "n": unit, "N": name, "p": prefix, "i": instance, "I": instance.replace("-", "/")}
    known |= {"E": "/etc", "L": "/var/log", "S": "/var/lib", "t": "/run", "d": f"/run/credentials/{unit}"}
    known["H"] = os.uname().nodename
    return re.sub("%(.)", lambda found: known.get(found[1], found[0]), value)


def _split(text: str) -> list[str]:
    try:
        return shlex.split(text)
    except ValueError:
        return text.split()


def _unquote(value: str) -> str:
    if value.startswith('"'):
        return re.sub(r'\\([\\"$`])', r"\1", value[1:].removesuffix('"'))
    return value.strip("'")
