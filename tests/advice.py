# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the remedies in the output of a playbook, as an operator who has only the messages does."""

from __future__ import annotations

import re
import shlex
import typing as t

_COMMAND = r"(?:on (this machine|[\w.-]+) )?`([^`]+)`"
_REMEDY = re.compile(rf"(?:\(discards (?P<discards>[^`]*?)\): )?(?P<commands>{_COMMAND}(?:, then {_COMMAND})*)")
_PLAYBOOK = "ansible-playbook eventstore.cluster."


class Command(t.NamedTuple):
    """A playbook with its arguments; or, without a playbook, a line for the shell of a machine."""

    playbook: str = ""
    arguments: tuple[str, ...] = ()
    machine: str = ""
    line: str = ""


class Advice(t.NamedTuple):
    """The commands of one remedy, in their order, and what it says that they discard."""

    commands: tuple[Command, ...]
    discards: str = ""


def read_advice(output: str) -> list[Advice]:
    """Return each remedy once, in the order of the output. Lines may be folded."""
    found = []
    for remedy in _REMEDY.finditer(" ".join(output.split())):
        commands = [_read_command(*parts) for parts in re.findall(_COMMAND, remedy["commands"])]
        if all(command.playbook or command.machine for command in commands):
            found.append(Advice(tuple(commands), remedy["discards"] or ""))
    return list(dict.fromkeys(found))


def _read_command(machine: str, line: str) -> Command:
    if machine or not line.startswith(_PLAYBOOK):
        return Command(machine=machine, line=line)
    playbook, *arguments = shlex.split(line.removeprefix(_PLAYBOOK))
    return Command(playbook, tuple(arguments))
