# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds the inventory group of this run to the commands in messages. Without it they would act on another cluster.

Modules do not know the group, so it is added where their messages leave for the operator. So are the
arguments of the command line, such as the inventory.
"""

from __future__ import annotations

import contextlib
import contextvars
import re
import shlex
import typing as t

from ...module_utils.deploy.plan.group import VARIABLE
from .command_line import read_command_line

_DEFAULT = "eventstore"
_COMMAND = re.compile(rf"(?<=`)ansible-playbook eventstore\.cluster\.\w+\b(?![^`]*{VARIABLE}=)")
_group = contextvars.ContextVar("group", default=_DEFAULT)


@contextlib.contextmanager
def use_group(group: object) -> t.Iterator[None]:
    """Name this group meanwhile; None is the default one, which commands need not name."""
    token = _group.set(str(group or _DEFAULT))
    try:
        yield
    finally:
        _group.reset(token)


def add_group_to_text(text: str) -> str:
    if _group.get() != _DEFAULT:
        argument = shlex.quote(f"{VARIABLE}={_group.get()}")
        text = _COMMAND.sub(lambda command: f"{command[0]} -e {argument}", text)
    return read_command_line().complete(text)


def add_group_to_failure(result: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the result of a failed task with the group in its ``msg`` and its ``remedies``."""
    named = dict(result)
    if isinstance(named.get("msg"), str):
        named["msg"] = add_group_to_text(named["msg"])
    if _group.get() != _DEFAULT and "remedies" in named:
        named["remedies"] = [
            {**remedy, "commands": list(map(_add_to_command, remedy["commands"]))} for remedy in named["remedies"]
        ]
    return named


def _add_to_command(command: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
    if "playbook" not in command:
        return command
    return {**command, "variables": {VARIABLE: _group.get(), **command["variables"]}}
