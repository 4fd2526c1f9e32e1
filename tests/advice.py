# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the remedies in the output of a playbook, as an operator who has only the messages does."""

from __future__ import annotations

import re
import shlex
import typing as t

_COMMAND = r"(?:on (this machine|[\w.-]+) )?`([^`]+)`"
_REMEDY = re.compile(rf"(?:\(discards (?P<discards>[^`]*?)\): )?(?P<commands>{_COMMAND}(?:, then {_COMMAND})*)")
_HERE = "this machine"
# The machines that a problem or a failed task is about.
_PLACE = re.compile(r"- [a-z-]+: ([\w.-]+(?:, [\w.-]+)*)[:/]|(?:fatal|failed): \[([\w.-]+)\]")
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
    found, text = [], " ".join(output.split())
    for remedy in _REMEDY.finditer(text):
        places = ["".join(place) for place in _PLACE.findall(text, 0, remedy.start())]
        here = places[-1].split(", ") if places else [_HERE]
        commands: list[Command] = []
        for machine, line in re.findall(_COMMAND, remedy["commands"]):
            commands += [_read_command(each, line) for each in (here if machine == _HERE else [machine])]
        if all(command.playbook or command.machine for command in commands):
            found.append(Advice(tuple(commands), remedy["discards"] or ""))
    return list(dict.fromkeys(found))


def _read_command(machine: str, line: str) -> Command:
    if machine or not line.startswith(_PLAYBOOK):
        return Command(machine=machine, line=line)
    playbook, *arguments = shlex.split(line.removeprefix(_PLAYBOOK))
    return Command(playbook, tuple(arguments))
