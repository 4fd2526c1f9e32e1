# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak's operator follows the messages, and reports advice that leads nowhere."""

from __future__ import annotations

import types
import typing as t
from subprocess import CompletedProcess

import pytest

from tests.faults.soak.following import get_out
from tests.faults.soak.invariants import Broken
from tests.support.advice import Command


class Talking:
    """A cluster whose playbooks end with the given exit codes and outputs."""

    def __init__(self, **answers: tuple[int, str]) -> None:
        self.answers = answers
        self.played: list[str] = []
        self.runs: list[t.Any] = []

    def play(self, playbook: str, *arguments: str) -> int:
        code, output = self.answers[playbook]
        self.played.append(playbook)
        self.runs.append(types.SimpleNamespace(output=output, folder=playbook, command=Command(playbook, arguments)))
        return code


def name(playbook: str) -> str:
    return f"`ansible-playbook eventstore.cluster.{playbook}`"


def follow(cluster: t.Any, *, may_discard: bool = False) -> None:
    get_out(cluster, Command("site"), lambda: cluster.played[-1] == "start", may_discard=may_discard)


def test_the_commands_of_the_last_error_are_run_in_their_order() -> None:
    output = f"See {name('status')}\n[ERROR]: To go on: {name('replace')}, then {name('start')}"
    cluster = Talking(site=(2, output), replace=(0, ""), start=(0, ""))
    follow(cluster)
    assert cluster.played == ["site", "replace", "start"]


def test_the_same_command_is_the_one_that_was_refused() -> None:
    cluster = Talking(site=(2, name("replace")), replace=(2, "To go on: the same command with `-e lost=es3`"))
    with pytest.raises(Broken):
        follow(cluster)
    assert cluster.runs[2].command == Command("replace", ("-e", "lost=es3"))


def test_the_refused_command_follows_a_shell_command_and_not_the_next_remedy() -> None:
    cluster: t.Any = Talking(site=(2, f"To go on: on es2 `chown -R es: /data`. Or else: {name('start')}"))
    mend = cluster.answers.update
    cluster.hosts = {"es2": types.SimpleNamespace(enter=lambda *_: mend(site=(0, "")) or CompletedProcess("", 0))}
    cluster.say = print
    get_out(cluster, Command("site"), lambda: len(cluster.played) > 1)
    assert cluster.played == ["site", "site"]


def test_advice_in_a_circle_is_a_dead_end() -> None:
    with pytest.raises(Broken, match="3 advised commands after site do not lead out"):
        follow(Talking(site=(2, name("replace")), replace=(2, name("site"))))


def test_a_remedy_that_discards_is_followed_only_where_the_drill_allows_it() -> None:
    answers = {"site": (2, f"To go on (discards the last events): {name('start')}"), "start": (0, "")}
    follow(Talking(**answers), may_discard=True)
    with pytest.raises(Broken):
        follow(Talking(**answers))
