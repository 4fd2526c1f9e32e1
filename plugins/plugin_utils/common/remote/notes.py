# SPDX-License-Identifier: GPL-3.0-or-later
"""Notes in which one task leaves something for the later tasks of the same run.

Each task is a process of its own. The notes are files in Ansible's temporary directory, which ends with the run.
Steps use the typed ``keep``, ``recall`` and ``need``. No note may hold a secret.
``read`` and ``write`` are for findings that a task can make again; ``load`` and ``store`` for what must not be lost.
"""

from __future__ import annotations

import contextlib
import time
import typing as t

from ansible import constants

from ....module_utils.common.errors import ServiceError
from ....module_utils.host.coordination import Note, RunState, T
from .. import ansible_internals

# For so long no task waits again for a machine that did not answer.
DOWN_S = 30.0


def open_run_state() -> RunState:
    """Return the store of this run that raises an error for every lost note."""
    return RunState(constants.DEFAULT_LOCAL_TMP)  # type: ignore[attr-defined]


def keep(note: Note[T], value: T) -> None:
    """Leave a value for later steps, or raise ServiceError."""
    store(_name(note), value)


def recall(note: Note[T]) -> T | None:
    """Return what an earlier step has left; None if none has."""
    return t.cast("T | None", load(_name(note)))


def need(note: Note[T]) -> T:
    """Return what an earlier step has left, or raise ServiceError."""
    return t.cast("T", load(_name(note), is_required=True))


def begin_playbook() -> None:
    """End the notes of the playbook that ran before this one, in a playbook that imports both."""
    store("playbook", ansible_internals.identify_play())


def _name(note: Note[T]) -> str:
    return f"{note.name} of {load('playbook') if note.lasts_for_playbook else ansible_internals.identify_play()}"


def read(name: str) -> t.Any:
    """Return the note of this name; None if there is none."""
    with contextlib.suppress(ServiceError):  # the task finds it out again
        return open_run_state().load(name)
    return None


def write(name: str, value: object) -> None:
    with contextlib.suppress(ServiceError):  # the next task finds it out again
        open_run_state().store(name, value)


def load(name: str, *, is_required: bool = False) -> t.Any:
    """Return a note, or None if there is none and none ``is_required``. Raise ServiceError if it cannot be read."""
    return open_run_state().load(name, is_required=is_required)


def store(name: str, value: object) -> None:
    """Write a note, or raise ServiceError."""
    open_run_state().store(name, value)


def lock_note(name: str) -> t.ContextManager[None]:
    """Keep the tasks of other hosts waiting while this one finds something out for all."""
    return open_run_state().lock(name)


def mark_down(host: str, why: str) -> None:
    write(f"down {host}", {"why": why, "until": time.time() + DOWN_S})


def mark_slow(host: str) -> None:
    """Note that a machine, its disk or its sudo may hang. It is then used only if no other machine can be."""
    write(f"slow {host}", time.time() + DOWN_S)


def is_slow(host: str) -> bool:
    return time.time() < (read(f"slow {host}") or 0)


def read_down_reason(host: str) -> str:
    """Return why the machine could not be used a moment ago; empty if there was no such failure."""
    note = read(f"down {host}")
    return str(note["why"]) if note and time.time() < note["until"] else ""
