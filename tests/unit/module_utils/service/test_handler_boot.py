# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that was stopped because it had opened another database stays down, also when its host boots."""

from __future__ import annotations

import os
import shlex
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import readiness, restart_check
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import foreign_unit
from tests.unit.module_utils.service import test_handler
from tests.unit.module_utils.service.test_handler import Host

host = test_handler.host


def starts_at_boot(host: Host) -> bool:
    """Evaluate the assertions of the unit as systemd does."""
    lines = foreign_unit.read_lines([host.unit, *host.unit.parent.glob("es.service.d/*.conf")])
    return all(os.path.exists(path.lstrip("!")) != path.startswith("!") for path in lines.get("AssertPathExists", ()))


def open_another_database(host: Host, **task: object) -> EventStoreError:
    host.variables = {"EVENTSTORE_DB": "/other"}
    with pytest.raises(EventStoreError, match="It was stopped again") as raised:
        host.run(**task)
    return raised.value


def test_the_node_stays_down_until_a_task_has_started_it_with_its_own_database(host: Host) -> None:
    host.use_script()
    for state in ("restarted", "started"):
        open_another_database(host, state=state)
        assert (host.told[-1], starts_at_boot(host)) == ("daemon-reload", False)
    host.variables = {}
    host.run("started", check=True)
    assert not starts_at_boot(host)
    assert host.run("started")["restart_needed"] == []
    assert list(host.unit.parent.iterdir()) == [host.unit]


def test_a_start_that_fails_before_the_comparison_leaves_the_node_down(host: Host) -> None:
    open_another_database(host)
    host.patch(host, "boot", lambda: None)
    with pytest.raises(EventStoreError, match="it exited"):
        host.run("started")
    assert not starts_at_boot(host)


@pytest.mark.parametrize("defines_unit", [False, True])
@pytest.mark.parametrize("is_corrected", [False, True])
def test_a_node_that_has_opened_its_own_database_after_the_timeout_may_boot_again(
    host: Host, monkeypatch: pytest.MonkeyPatch, defines_unit: bool, is_corrected: bool
) -> None:
    task: dict[str, t.Any] = {}
    if defines_unit:
        host.unit.write_text(systemd.MARK + host.unit.read_text())
        task = {"executable": host.command[0], "config": str(host.config), "version": host.version, "kind": "database"}
        task["enabled"] = False  # the double never reports a unit as enabled
    open_another_database(host, **task)
    if is_corrected:
        host.variables = {}
    with monkeypatch.context() as slow:
        slow.setattr(restart_check, "read", lambda *_pids, **_how: None)
        slow.setattr(readiness, "inspect", lambda *_at, **_of: readiness.Readiness("no answer", {}))
        with pytest.raises(EventStoreError, match="It was left running"):
            host.run("started", **task)
    if is_corrected:
        assert host.run("started", check=True, **task)["changed"]
        assert not starts_at_boot(host)
        assert host.run("started", **task)["changed"]
        assert not host.run("started", **task)["changed"]
    else:
        with pytest.raises(EventStoreError, match="It was left running, and clients may write to it"):
            host.run("started", **task)
    assert starts_at_boot(host) == is_corrected


def test_the_printed_command_accepts_the_other_database(host: Host) -> None:
    removal = open_another_database(host).remedies[0].commands[0].facts()["shell"].partition(" && ")[0]
    assert not starts_at_boot(host)
    for path in shlex.split(removal)[1:]:
        Path(path).unlink()
    assert starts_at_boot(host)
    assert host.run("started")["changed"]


def test_a_task_that_defines_the_unit_remembers_the_database_after_a_boot(host: Host) -> None:
    host.unit.write_text(systemd.MARK + host.unit.read_text())
    task = {"executable": host.command[0], "config": str(host.config), "version": host.version, "kind": "database"}
    task["run_dir"] = str(host.folder / "volatile")
    open_another_database(host, **task)
    for path in host.folder.glob("volatile/*"):
        path.unlink()
    assert not starts_at_boot(host)
    open_another_database(host, state="started", **task)
    host.run("absent", **task)
    assert list(host.unit.parent.iterdir()) == []
