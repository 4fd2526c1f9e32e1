# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine that does not answer is a result of es_probe; one that may have a node is never called bare."""

from __future__ import annotations

import typing as t

import pytest
from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ansible_collections.eventstore.cluster.plugins.action import es_probe


class Probe(es_probe.ActionModule):
    """The action on a machine that gives this answer, or raises it."""

    is_on_windows = False

    def __init__(self, answer: t.Any, *, is_on_windows: bool) -> None:
        self.answer, self.is_on_windows = answer, is_on_windows

    def validate_argument_spec(self, *_given: t.Any, **_rules: t.Any) -> t.Any:
        return None, {"config": "/etc/a.yaml", "directory": "/etc"}

    def run_command(self, *_given: t.Any, **_how: t.Any) -> t.Any:
        if isinstance(self.answer, Exception):
            raise self.answer
        return self.answer

    run_step = run_command

    def forget_temporary_directory(self) -> None:
        pass


@pytest.mark.parametrize(
    ("is_on_windows", "answer", "silent", "has_node"),
    [
        (False, {"rc": 0}, "", True),
        (False, {"rc": 1}, "", False),
        (False, {"rc": 127}, "", True),
        (False, AnsibleError("Missing sudo password"), "", True),
        (False, AnsibleConnectionFailure("No route\r\nto host"), "No route to host", False),
        (True, {"changed": True}, "", True),
        (True, {"failed": True}, "", True),
        (True, {"changed": False}, "", False),
        (True, AnsibleConnectionFailure("timed out"), "timed out", False),
    ],
)
def test_the_answer(is_on_windows: bool, answer: t.Any, silent: str, has_node: bool) -> None:
    assert Probe(answer, is_on_windows=is_on_windows).act() == {
        "changed": False,
        "silent": silent,
        "has_node": has_node,
    }
