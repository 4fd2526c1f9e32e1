# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the remedies in the output of a playbook, as an operator who has only the messages does."""

from __future__ import annotations

import re
import shlex
import typing as t

_AGAIN = "the same command"
_COMMAND = (
    rf"(?:(?P<again>{_AGAIN} (?:again|without `--limit`(?: and with `[^`]+`)?|with `[^`]+`))"
    r"|(?:on (?P<machine>this host|[\w.-]+) )?`(?P<line>[^`]+)`)"
)
_ANY = re.sub(r"\?P<\w+>", "?:", _COMMAND)
_REMEDY = re.compile(rf"(?:\(discards (?P<discards>[^`]*?)\): )?(?P<commands>{_ANY}(?:, then {_ANY})*)")
_HERE = "this host"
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


def read_advice(output: str, ran: Command | None = None) -> list[Advice]:
    """Return each remedy once, in the order of the output. Lines may be folded.

    ``ran``: the command that has printed it. Without that, remedies that repeat the command are left out.
    """
    found, text = [], " ".join(output.split())
    for remedy in _REMEDY.finditer(text):
        places = ["".join(place) for place in _PLACE.findall(text, 0, remedy.start())]
        here = places[-1].split(", ") if places else [_HERE]
        commands: list[Command] = []
        for again, machine, line in re.findall(_COMMAND, remedy["commands"]):
            if again:
                commands.append(_repeat(ran, again) if ran else Command())
                continue
            commands += [_read_command(each, line) for each in (here if machine == _HERE else [machine])]
        if all(command.playbook or command.machine for command in commands):
            found.append(Advice(tuple(commands), remedy["discards"] or ""))
    return list(dict.fromkeys(found))


def _repeat(ran: Command, changes: str) -> Command:
    arguments = list(ran.arguments)
    if "without `--limit`" in changes and "--limit" in arguments:
        del arguments[arguments.index("--limit") : arguments.index("--limit") + 2]
    more = re.search(r"with `([^`]+)`", changes)
    return ran._replace(arguments=(*arguments, *shlex.split(more[1] if more else "")))


def _read_command(machine: str, line: str) -> Command:
    if machine or not line.startswith(_PLAYBOOK):
        return Command(machine=machine, line=line)
    playbook, *arguments = shlex.split(line.removeprefix(_PLAYBOOK))
    while "-i" in arguments:  # whoever runs the command adds the inventory
        del arguments[arguments.index("-i") : arguments.index("-i") + 2]
    return Command(playbook, tuple(arguments))
