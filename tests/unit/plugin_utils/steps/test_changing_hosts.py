# SPDX-License-Identifier: GPL-3.0-or-later
"""What becomes of the generated secrets when a host leaves."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.cluster_secrets import FILE, Secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import kept_secrets
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import changing_hosts


def make_task(data: Path, *, is_leaving: bool = True, is_dry_run: bool = False, version: str = "5.0.11") -> t.Any:
    machine = {"platform": "linux", "leaving": is_leaving, "nodes": [{"data": [str(data)]}]}
    plan = {"version": version, "hosts": {"es3": machine}}
    task = Mock(host="es3", plan=plan, host_plan=machine, is_dry_run=is_dry_run)
    task.call = lambda function, *given, **how: function(*given, **how)
    return task


@pytest.mark.parametrize("version", ["5.0.11", "22.10.5"], ids=["5.x", "upgraded since"])
def test_the_data_disk_of_a_host_that_has_left_loses_the_secrets(tmp_path: Path, version: str) -> None:
    (tmp_path / FILE).touch()
    tasks = [make_task(tmp_path, is_dry_run=each, version=version) for each in (True, False, False)]
    runs = [changing_hosts.remove_spare(task) for task in tasks]
    assert runs == [{"changed": True}, {"changed": True}, {"changed": False}]
    assert not (tmp_path / FILE).exists()


@pytest.mark.parametrize(
    ("is_leaving", "lost", "kept", "named"),
    [
        (True, [], Secrets(ca_key="key"), "es3"),
        (False, ["192.0.2.9"], Secrets("admin", "generated"), "192.0.2.9"),
        (False, [], Secrets(ca_key="key"), ""),
        (True, [], Secrets(), ""),
    ],
)
def test_a_rotation_is_advised_if_a_host_has_gone_with_generated_secrets(
    is_leaving: bool, lost: list[str], kept: Secrets, named: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(changing_hosts, "read_given", lambda *_given: Mock(read={"lost": lost}.get))
    monkeypatch.setattr(kept_secrets, "read", lambda _task: kept)
    lines = changing_hosts.advise_rotation(make_task(Path("/data"), is_leaving=is_leaving))
    assert [named in line and "rotate_secrets" in line for line in lines] == ([True] if named else [])
