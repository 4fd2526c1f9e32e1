# SPDX-License-Identifier: GPL-3.0-or-later
"""Which holds belong to this run, and which to another run that is still working."""

from __future__ import annotations

import socket
import subprocess
from pathlib import Path

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import runs


@pytest.mark.parametrize(
    ("owner", "is_other"),
    [
        pytest.param("ann@here:11:es1", True, id="another playbook"),
        pytest.param("ann@here:14", True, id="python -m ansible playbook"),
        pytest.param("ann@here:10:es1", False, id="this playbook"),
        pytest.param("ann@here:12", False, id="a reused process id"),
        pytest.param("ann@here:13", False, id="a killed playbook"),
        pytest.param("ann@there:11", False, id="another controller"),
        pytest.param("", False, id="no owner"),
    ],
)
def test_only_a_living_playbook_on_this_controller_is_another_run(
    monkeypatch: pytest.MonkeyPatch, owner: str, is_other: bool
) -> None:
    playbook = ["python3", "/usr/bin/ansible-playbook", "eventstore.cluster.restore"]
    module = ["python3", "-um", "ansible", "-v", "playbook", "eventstore.cluster.restore"]
    commands = {10: playbook, 11: playbook, 12: ["vi", "playbook"], 13: [], 14: module}
    monkeypatch.setattr(runs.procfs, "command_line", commands.get)
    monkeypatch.setattr("socket.gethostname", lambda: "here")
    monkeypatch.setattr("os.getppid", lambda: 10)
    assert runs.is_other_run_here(owner) is is_other


def test_another_run_is_also_found_without_proc(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(runs.procfs, "PROC", tmp_path / "proc")
    with subprocess.Popen(
        ["/bin/sh", "-c", "read -r line", "/usr/bin/ansible-playbook"], stdin=subprocess.PIPE
    ) as other:
        owner = f"ann@{socket.gethostname()}:{other.pid}"
        assert runs.is_other_run_here(owner)
    assert not runs.is_other_run_here(owner)


def test_a_run_holds_only_the_services_that_it_has_not_released(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    runs.note_hold("es1", "a", "first")
    runs.note_hold("es1", "b", "second")
    assert [runs.find_hold_owner("es1", service) for service in "abc"] == ["first", "second", ""]
    assert runs.find_hold_owner("es2") == ""
    runs.note_hold("es1", "a", "")
    assert (runs.find_hold_owner("es1", "a"), runs.find_hold_owner("es1")) == ("", "second")
