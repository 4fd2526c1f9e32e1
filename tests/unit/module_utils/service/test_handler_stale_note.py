# SPDX-License-Identifier: GPL-3.0-or-later
"""The note about a node's database can be older than a change that its operator has made on purpose."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import restart_check
from tests.doubles.database import Database
from tests.unit.module_utils.service.test_handler import Host


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    return Host(tmp_path, monkeypatch)


def replace_database(host: Host) -> None:
    """Let a task see the node, and then give it another disk and database without Ansible."""
    host.run("started")
    shutil.rmtree(host.folder / "orders")
    Database(host.folder / "orders").write(1500)
    host.disk = "new"
    host.boot()


def test_a_restart_does_not_leave_a_node_down_that_has_kept_its_database(host: Host) -> None:
    host.use_script()
    replace_database(host)
    for _run in range(2):
        with pytest.raises(EventStoreError, match=r"another database.*It was left running"):
            host.run()
        assert host.pid
    host.note.unlink()
    assert host.run()["changed"]


def test_a_restart_stops_a_node_that_has_a_third_database(host: Host) -> None:
    host.use_script()
    replace_database(host)
    host.variables = {"EVENTSTORE_DB": "/other"}
    with pytest.raises(EventStoreError, match="It was stopped again"):
        host.run()
    assert not host.pid


@pytest.mark.parametrize("check", [True, False])
def test_a_stop_warns_that_the_start_will_be_refused(host: Host, check: bool) -> None:
    replace_database(host)
    host.run("stopped", check=check)
    assert [str(host.note) in warning for warning in host.warnings] == [True]


@pytest.mark.parametrize("start_empty", [True, False])
def test_start_empty_ends_the_claim_of_a_failed_restart(host: Host, start_empty: bool) -> None:
    host.run("stopped")
    host.unit.unlink()
    given = {"kind": "database", "executable": host.command[0], "config": str(host.config), "version": host.version}
    shutil.rmtree(host.folder / "orders")
    host.patch(host, "boot", lambda: (Database(host.folder / "orders").write(900), Host.boot(host)))
    host.run("started", start_empty=start_empty, **given)
    assert (restart_check.recall(host.note) is None) == start_empty
