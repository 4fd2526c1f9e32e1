# SPDX-License-Identifier: GPL-3.0-or-later
"""A host that does not answer is a result of the probe; one that may have a node is never called bare."""

from __future__ import annotations

import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import lost_hosts


def probe(answer: object, *, is_on_windows: bool) -> lost_hosts.Probe:
    """Probe a host that gives this answer, or raises it."""
    asked = mock.Mock(side_effect=[answer])
    machine = {"nodes": [], "config_dir": "/etc"}
    task = mock.Mock(is_on_windows=is_on_windows, host_plan=machine, run_command=asked, run_step=asked)
    return lost_hosts.probe_host(task)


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
    assert probe(answer, is_on_windows=is_on_windows) == lost_hosts.Probe(silent, has_node, runs=False)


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
        question = ["sh", "-c", lost_hosts.build_question(str(config), str(tmp_path))]
        done = subprocess.run(question, capture_output=True, text=True, check=False)
    found = probe({"rc": done.returncode, "stdout": done.stdout}, is_on_windows=False)
    assert (found.has_node, found.runs) == (True, runs)
