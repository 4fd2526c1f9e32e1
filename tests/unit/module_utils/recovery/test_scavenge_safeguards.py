# SPDX-License-Identifier: GPL-3.0-or-later
"""When no node is asked to erase events, and what is recorded of a scavenge. The node and the cluster are mocks."""

from __future__ import annotations

import json
import os
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge, server_scavenge

START, SYNC = "/admin/scavenge", "/admin/scavenge?syncOnly=true"


class Node:
    """A node whose scavenges end at once with ``result``. ``started``: the requests for them."""

    def __init__(self, db: Path) -> None:
        self.version, self.result, self.chunk_size = "26.1.0", "Success", server_scavenge.CHUNK_BYTES
        self.started: list[str] = []
        self.machine = mock.MagicMock()
        self.machine.find_corruption.return_value = {}
        self.machine.stops.warnings = []
        self.files = self.machine.open_files.return_value = mock.Mock(wraps=server_scavenge.NodeFiles(db, db, db))
        self.files.data = self.files.index = db
        self.files.find_endangered.return_value = None
        self.files.measure_free_bytes.return_value = server_scavenge.NEEDED_BYTES

    def send(self, _method: str, _node: object, path: str) -> mock.Mock:
        assert self.machine.stops.held.return_value.__enter__.called, "nodes could be stopped meanwhile"
        self.started.append(path)
        return mock.Mock(status=200, body=json.dumps({"scavengeId": "one"}).encode())

    def ask(self, _node: object, path: str) -> object:
        return {
            "/info/options": [{"name": "ChunkSize", "value": str(self.chunk_size)}],
            f"{START}/last": {"scavengeId": "one", "scavengeResult": self.result},
            f"{START}/current": {"scavengeId": None},
        }.get(path)

    def run(self, *, check: bool = False, **given: object) -> dict[str, t.Any]:
        params = {"name": "es1/database", "user": "", "password": "", "state": "scavenged", "every": 0}
        return scavenge.run({**params, **given}, check=check, machine=self.machine)


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    found = Node(tmp_path)
    monkeypatch.setattr(f"{scavenge.__name__}.Admin.of", lambda *_given: found)
    monkeypatch.setattr(procfs, "all_pids", list)
    return found


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize("refusal", ["cannot be spared", "MiB are free", "could fill the disk", "ChunkSize", "corrupt"])
def test_no_scavenge_is_started_against_a_refusal(node: Node, refusal: str, check: bool) -> None:
    if refusal == "cannot be spared":
        node.machine.stops.require_spare.side_effect = ServiceError(refusal)
    elif refusal == "MiB are free":
        node.files.measure_free_bytes.return_value -= 1
    elif refusal == "could fill the disk":
        node.files.measure_shared.return_value = 1
    elif refusal == "ChunkSize":
        node.version, node.chunk_size = "24.10.4", 4096
    else:
        node.machine.find_corruption.return_value = {"chunk-000000.000000": "does not match its checksum"}
    with pytest.raises(ServiceError, match=refusal):
        node.run(check=check)
    assert not node.started


@pytest.mark.parametrize("is_on_one_disk", [False, True])
def test_the_largest_table_has_to_fit_too(node: Node, is_on_one_disk: bool) -> None:
    node.files.is_on_one_disk.return_value = is_on_one_disk
    node.files.measure_largest_table.return_value = 10 if is_on_one_disk else server_scavenge.NEEDED_BYTES
    with pytest.raises(ServiceError, match="tables of the index"):
        node.run()


def test_a_corrupt_node_is_scavenged_if_the_verification_is_turned_off(node: Node) -> None:
    node.machine.find_corruption.return_value = {"chunk-000000.000000": "does not match its checksum"}
    assert node.run(verify=False)["outcome"] == "success"


def test_a_dry_run_starts_nothing(node: Node) -> None:
    assert node.run(check=True)["changed"]
    assert (node.started, node.machine.note_end.called) == ([], False)


@pytest.mark.parametrize(("every", "is_due"), [(23, True), (25, False)])
def test_a_node_is_not_scavenged_before_it_is_due(node: Node, tmp_path: Path, every: int, is_due: bool) -> None:
    (tmp_path / "last-scavenge").touch()
    os.utime(tmp_path / "last-scavenge", (0, time.time() - 24 * 3600))
    assert node.run(every=every)["changed"] == bool(node.started) == is_due


@pytest.mark.parametrize(("sync_only", "requests"), [(False, [SYNC, SYNC, START]), (True, [SYNC, SYNC])])
def test_only_the_first_node_writes_a_scavenge_point(node: Node, sync_only: bool, requests: list[str]) -> None:
    node.run(sync_only=sync_only)
    assert (node.started, node.machine.note_end.called) == (requests, True)
    assert node.machine.stops.held.return_value.__enter__.return_value.called, "the lock was never renewed"


def test_a_scavenge_that_was_stopped_or_has_failed_is_neither_continued_nor_recorded(node: Node) -> None:
    node.result = "Stopped"
    assert node.run()["outcome"] == "stopped"
    node.result = "Errored"
    with pytest.raises(ServiceError, match="the scavenge has failed"):
        node.run()
    assert (node.started, node.machine.note_end.called) == ([SYNC, SYNC], False)


def test_a_request_to_stop_starts_nothing(node: Node) -> None:
    assert not node.run(state="stopped")["changed"]
    assert not node.started


@pytest.mark.parametrize("check", [False, True])
def test_a_dry_run_stops_neither_the_job_nor_the_scavenge(node: Node, check: bool) -> None:
    with mock.patch.multiple(scavenge, timers=mock.DEFAULT, results=mock.DEFAULT) as mocks:
        mocks["timers"].read_units.return_value = {"job.service": mock.Mock(is_active=True)}
        with mock.patch.object(server_scavenge.Scavenge, "stop", return_value=False) as stop:
            assert node.run(state="stopped", job="job", data="/data", check=check)["changed"]
    assert stop.called == mocks["timers"].run_systemctl.called == (not check)
