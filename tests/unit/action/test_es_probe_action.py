# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine that does not answer is a result of es_probe; one that may have a node is never called bare."""

from __future__ import annotations

import subprocess
import typing as t
from pathlib import Path

import pytest
from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ansible_collections.eventstore.cluster.plugins.action.internal import es_probe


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
        (False, {"rc": 0, "stdout": ""}, "", True),
        (False, {"rc": 1, "stdout": ""}, "", False),
        (False, {"rc": 127, "stdout": ""}, "", True),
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
        "runs": False,
    }


@pytest.mark.parametrize(
    ("arguments", "runs"),
    [(["--config", "{}"], True), (["--config", "{}.other"], False), (["{}"], False)],
    ids=["the node", "another node", "an editor"],
)
def test_a_node_runs_if_a_process_was_started_with_its_file(tmp_path: Path, arguments: list[str], runs: bool) -> None:
    config = tmp_path / "it's a.yaml"
    config.touch()
    command = ["sh", "-c", "echo; read line", "sh", *(argument.format(config) for argument in arguments)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        assert process.stdout
        process.stdout.readline()
        question = ["sh", "-c", es_probe.build_question(str(config), str(tmp_path))]
        done = subprocess.run(question, capture_output=True, text=True, check=False)
    found = Probe({"rc": done.returncode, "stdout": done.stdout}, is_on_windows=False).act()
    assert (found["has_node"], found["runs"]) == (True, runs)
