# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the command of a unit to the node, through ``sh -c`` and start scripts. Nothing is run.

A plain script has only ``set``, assignments, ``cd``, sourced files and the node's command, in literal words. One line
of any other kind makes the start unknown. The reader then still goes on, because nothing else hints at the program and
the data of a unit that may not be started, as after a take-over. Teach it no more syntax: a node is examined again
after its start.
"""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import typing as t
from pathlib import Path

from ..running.server_start import Start, is_node_program

SCRIPT_BYTES = 65536
MAX_SCRIPTS = 16  # scripts can source each other without end
UNKNOWN = "\N{REPLACEMENT CHARACTER}"  # stands for the unknown part of a text

_SHELL = re.compile("(ba|da|a|k|z)?sh")
_VARIABLE = re.compile(r"\$(\w+)|\$\{(\w+)(?::?-([^}$]*))?\}|\$")
_ASSIGNMENT = re.compile(r"(?s)([A-Za-z_]\w*)=(.*)")
_SUBSTITUTION = re.compile(r"\$\([^()\n]*\)|`[^`\n]*`")
_SEPARATORS = frozenset(";&|")
# Words of a script after which the command proper begins.
_BEFORE_A_COMMAND = ("then", "else", "do", "{", "export", "env", "nohup")
# Programs that run the command among their arguments, with the same variables and in the same directory.
_PLAIN_LAUNCHERS = ("chrt", "ionice", "nice", "numactl", "prlimit", "setsid", "stdbuf", "taskset")
_LAUNCHERS = (*_PLAIN_LAUNCHERS, "runuser", "setpriv", "mono", "mono-sgen")
_ALL_EXPORT = re.compile(r"([-+])(?:[a-z]*a[a-z]*|o allexport)(?: |$)")

# A value that means the same with and without quotes. Only such variables may occur in a plain script.
_LITERAL = r"[\w/.:=,+@%-]"
_REFERENCE = r"\$[A-Za-z_1-9]|\$\{\w+\}"
_PLAIN_LINE = re.compile(
    rf"""(?:{_LITERAL}|[ \t;]|&&|{_REFERENCE}|(?<= )"\$@"(?!\S)|'[^'$`<>;&|]*'|"(?:[^"$`\\<>;&|]|{_REFERENCE})*")*"""
    r"(?:(?<!\S)#.*(?<!\\))?"
)
_PLAIN_SET = re.compile(r"(?:[-+][aeux]*(?:[aeux]|o (?:allexport|errexit|nounset|pipefail)) )+")
_PLAIN_SHEBANG = re.compile(r"#! ?\S*/(?:env )?(?:ba|da)?sh(?: -[eux]+)? *\n")
_VENDORS_PID_FILE = re.compile(r"^echo \$+ *> *[\w/.-]+ *;")


def follow(start: Start, words: t.Sequence[str]) -> None:
    """Complete ``start``, which has the variables and the directory of the unit, from the words of ExecStart."""
    reader = _Reader(start)
    reader.follow_command(words)
    reader.forget_unexported()
    if not start.command or UNKNOWN in "".join([*start.command, start.directory]):
        start.is_plain = False
    if not start.is_plain:
        start.unknown |= reader.assigned & start.environment.keys()


def split(text: str) -> list[str]:
    try:
        return shlex.split(text)
    except ValueError:
        return [word + UNKNOWN for word in text.split()]


class _Reader:
    """The state of a shell. ``assigned``: the variables that a script may have set."""

    def __init__(self, start: Start) -> None:
        self._start = start
        self._exported = set(start.environment)
        self._exports_all = False
        self._exits_on_error = self._has_conditions = False
        self.assigned: set[str] = set()

    def _require(self, is_plain: object) -> None:
        if not is_plain:
            self._start.is_plain = False

    def forget_unexported(self) -> None:
        variables = self._start.environment
        self._start.environment = {name: value for name, value in variables.items() if name in self._exported}
        self._exports_all = self._exits_on_error = False

    def follow_command(self, words: t.Sequence[str]) -> None:
        """Follow a command: to the node's program, into the text of ``sh -c``, or into a script."""
        if not words:
            return
        name = os.path.basename(words[0])
        for position, word in enumerate(words):
            if is_node_program(word) and (position == 0 or not set(word) & set(" ;=")):
                self._take_command(words[:position], word, words[position + 1 :])
                return
        self.forget_unexported()
        if not _SHELL.fullmatch(name) or not words[1:]:
            self._follow_script(words[0], words[1:])
        elif not words[1].startswith("-"):
            self._follow_script(words[1], words[2:])
        elif words[2:]:
            self._require(re.fullmatch("-[ceux]+", words[1]))
            if "c" in words[1]:
                self._require(not words[3:])
                self._follow_text(_VENDORS_PID_FILE.sub("", words[2]), ())
            else:
                self._follow_script(words[2], words[3:])

    def _take_command(self, before: t.Sequence[str], program: str, arguments: t.Sequence[str]) -> None:
        start = self._start
        assigned = dict(word.partition("=")[::2] for word in before if _ASSIGNMENT.match(word))
        if before and os.path.basename(before[0]) == "env":
            self._require(len(assigned) == len(before) - 1)
        elif before:
            has_only_options = all(re.match(r"[-\d]", word) for word in before[1:])
            self._require(os.path.basename(before[0]) in _PLAIN_LAUNCHERS and has_only_options)
        start.environment.update(assigned)
        self._exported.update(assigned)
        if UNKNOWN in program and start.scripts:  # as in the vendor's run-node.sh
            self._require(False)
            program = str(start.scripts[-1].parent / os.path.basename(program))
        start.command = [start.resolve_program(program), *arguments]

    def _follow_script(self, name: str, arguments: t.Sequence[str]) -> None:
        start, text = self._start, None
        path = Path(start.directory, name)
        with contextlib.suppress(OSError, ValueError):
            if len(start.scripts) < MAX_SCRIPTS and path.is_file() and path.stat().st_size <= SCRIPT_BYTES:
                text = path.read_bytes().decode("utf-8")
        if text is None:
            self._require(False)
            if start.scripts:  # a file that is sourced can set any variable
                self.assigned.update(start.environment)
            return
        start.scripts.append(path)
        self._require("/" in name)  # else a shell looks in PATH
        self._require(not text.startswith("#!") or _PLAIN_SHEBANG.match(text))
        self._follow_text(text, arguments)

    def _follow_text(self, text: str, arguments: t.Sequence[str]) -> None:
        """Follow the commands of a shell up to the first that starts a node."""
        self._has_conditions |= "&&" in text
        self.assigned.update(re.findall(r"\b(\w+)=", text))
        self._require(not re.search(r"(?m)^[^#\n]*#.*\\$", text))  # a comment is never continued
        self._require(all(map(_PLAIN_LINE.fullmatch, text.replace(" \\\n", " ").split("\n"))))
        for words in filter(None, _list_commands(text)):
            if self._start.command:
                self._require(False)  # so the first one may only have asked for the version
                return
            self._follow_words(words, arguments)

    def _follow_words(self, words: list[str], arguments: t.Sequence[str]) -> None:
        variables = self._start.environment
        positional = {str(number): argument for number, argument in enumerate(arguments, 1)}
        keywords: list[str] = []
        names: list[str] = []
        while words and (words[0] in _BEFORE_A_COMMAND or _ASSIGNMENT.match(words[0])):
            name, equals, value = words.pop(0).partition("=")
            if equals:
                variables[name] = self._expand_and_check(value, positional, names)
                names.append(name)
            else:
                keywords.append(name)
        if words or self._exports_all or "export" in keywords:
            self._exported.update(names)
        expanded: list[str] = []
        for word in words:
            if word in ("$@", "$*", "${@}"):
                expanded += arguments
            elif re.fullmatch(r"\$[A-Za-z_]\w*", word):
                value = self._expand_and_check(word, positional, names)
                expanded += split(value) if word[1:] in variables else []
            else:
                expanded.append(self._expand_and_check(word, positional, names))
        if "export" in keywords:
            self._require(all(word.isidentifier() for word in expanded))
            self._exported.update(variables if UNKNOWN in "".join(expanded) else expanded)
        elif expanded:
            self._follow_shell_command(expanded)

    def _follow_shell_command(self, words: t.Sequence[str]) -> None:
        start, first, rest = self._start, words[0], words[1:]
        if first in ("cd", ".", "source") and start.is_plain and self._exits_on_error and not self._has_conditions:
            start.needed += rest[:1]
        if first == "cd" and rest:
            directory = os.path.join(start.directory, rest[0])
            self._require(os.path.isdir(directory))
            if UNKNOWN not in directory:
                start.directory = directory
            elif start.scripts:
                start.directory = str(start.scripts[-1].parent)
        elif first in (".", "source") and rest:
            self._follow_script(rest[0], ())
        elif first == "exec":
            self.follow_command(rest)
        elif first == "set":
            self._require(_PLAIN_SET.fullmatch(" ".join(rest) + " "))
            for sign in re.findall(r"([-+])(?:[a-z]*e|o errexit)", " ".join(rest)):
                self._exits_on_error = sign == "-"
            for sign in _ALL_EXPORT.findall(" ".join(rest)):
                self._exports_all = sign == "-"
        elif is_node_program(first) or (os.path.basename(first) in _LAUNCHERS and any(map(is_node_program, rest))):
            self.follow_command(words)
        else:
            self._require(False)

    def _expand_and_check(self, word: str, positional: t.Mapping[str, str], assigned: t.Container[str]) -> str:
        """Replace the variables in a word, and mark the script as not plain if a shell might get another result.

        That is so if a value is unknown or has special characters. It is also so for a variable that the same command
        has ``assigned``, as in ``A=1 run $A``, where the shell may use the old value or the new one.
        """
        for use in _VARIABLE.finditer(word):
            is_literal = re.fullmatch(f"{_LITERAL}+", self._look_up(use, positional))
            self._require(is_literal and (use[1] or use[2]) not in assigned)
        return _VARIABLE.sub(lambda use: self._look_up(use, positional), word)

    def _look_up(self, use: re.Match[str], positional: t.Mapping[str, str]) -> str:
        """Return the value of ``$NAME``, ``${NAME}`` or ``${NAME:-DEFAULT}``."""
        name = use[1] or use[2]
        default = UNKNOWN if use[3] is None else use[3]
        return positional.get(name) or self._start.environment.get(name, default)


def _list_commands(text: str) -> t.Iterator[list[str]]:
    """Yield the words of each simple command in a script, without redirections."""
    for _level in range(3):  # of nested substitutions, whose output is unknown
        text = _SUBSTITUTION.sub(UNKNOWN, text)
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
