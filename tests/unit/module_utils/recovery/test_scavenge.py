# SPDX-License-Identifier: GPL-3.0-or-later
"""When no node is asked to erase events, and what is recorded of a scavenge. The node and the cluster are mocks."""

from __future__ import annotations

import json
import os
import shutil
import time
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge, server_scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.server_scavenge import NodeFiles
from tests.doubles import corruption, logs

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


def test_a_dry_run_notices_a_wrong_password(node: Node) -> None:
    with mock.patch.object(node, "ask", side_effect=ServiceError("401")), pytest.raises(ServiceError, match="401"):
        node.run(check=True)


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


@pytest.mark.parametrize("check", [False, True])
def test_undeleted_events_are_erased_only_with_consent(node: Node, check: bool) -> None:
    node.files.find_endangered.return_value = mock.Mock(streams=[b"orders"], point=mock.Mock(time=0))
    node.machine.stops.target.return_value.name = "es1/database"
    with pytest.raises(ServiceError, match="undeleted"):
        node.run(check=check, verify=False, sync_only=True)
    assert not node.started
    assert node.run(check=check, discard_undeleted=True)["changed"]


def test_a_node_is_due_when_the_interval_is_just_over(node: Node, tmp_path: Path) -> None:
    (tmp_path / "last-scavenge").touch()
    os.utime(tmp_path / "last-scavenge", (0, 0))
    with mock.patch.object(scavenge, "time", mock.Mock(time=lambda: 3600)):
        assert node.run(every=1)["changed"]


@pytest.mark.parametrize(("outcome", "words"), [("failed", "has failed"), ("cut off", "interrupted by restarts")])
def test_an_unfinished_scavenge_is_an_error(node: Node, outcome: str, words: str) -> None:
    with (
        mock.patch.object(server_scavenge.Scavenge, "run", return_value=outcome),
        pytest.raises(ServiceError, match=words),
    ):
        node.run()
    assert not node.machine.note_end.called


@pytest.mark.parametrize(("given", "sent"), [("secret", "secret"), (None, "")])
def test_the_node_gets_the_credentials_of_the_task(node: Node, given: str | None, sent: str) -> None:
    with mock.patch(f"{scavenge.__name__}.Admin.of", return_value=node) as connect:
        node.run(check=True, user="ops", password=given)
    assert connect.call_args.args[2:] == ("ops", sent)


@pytest.mark.parametrize("is_active", [False, True])
def test_only_an_active_job_is_stopped_and_recorded_as_cancelled(node: Node, is_active: bool) -> None:
    with mock.patch.multiple(scavenge, timers=mock.DEFAULT, results=mock.DEFAULT) as mocks:
        mocks["timers"].read_units.return_value = {"job.service": mock.Mock(is_active=is_active)}
        for check, words in ((True, "would be stopped"), (False, "was stopped")):
            notes = node.run(state="stopped", job="job", data="/data", check=check)["notes"]
            assert (words in "".join(notes)) == is_active
    assert mocks["timers"].run_systemctl.mock_calls == [mock.call("stop", "job.service")] * is_active
    assert mocks["results"].note_cancellation.mock_calls == [mock.call("/data", "scavenge", mock.ANY)] * is_active


def test_the_scavenge_is_stopped_without_a_job_and_if_systemd_fails(node: Node) -> None:
    with (
        mock.patch.object(server_scavenge.Scavenge, "stop", return_value=True) as stop,
        mock.patch.object(scavenge, "timers") as timers,
    ):
        assert node.run(state="stopped")["changed"]
        timers.read_units.side_effect = ServiceError("systemd does not answer")
        with pytest.raises(ServiceError, match="systemd"):
            node.run(state="stopped", job="job", data="/data")
    assert stop.call_count == 2


def make_machine(**params: object) -> t.Any:
    with mock.patch.object(scavenge, "job_lock"):
        return scavenge.Machine({"cluster": {}, **params})


@pytest.mark.parametrize(
    ("given", "expected"),
    [({"log": None}, ["/data/index", "/var/log/kurrentdb"]), ({"index": "/fast", "log": "/logs"}, ["/fast", "/logs"])],
)
def test_the_directories_default_to_those_of_the_server(given: dict[str, object], expected: list[str]) -> None:
    files = make_machine(data="/data", **given).open_files("26.1.0")
    assert [str(files.data), str(files.index), str(files.log)] == ["/data", *expected]


@pytest.fixture
def known_faults(monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    faults: dict[str, str] = {}
    monkeypatch.setattr(f"{scavenge.__name__}.last_verification.read_faults", lambda _data: dict(faults))
    return faults


@pytest.fixture
def verification(node: Node, monkeypatch: pytest.MonkeyPatch) -> mock.Mock:
    stand_in = mock.Mock()
    monkeypatch.setattr(scavenge, "Verification", stand_in)
    node.machine.find_corruption = make_machine().find_corruption
    return stand_in


def test_a_dry_run_goes_by_the_last_verification(
    node: Node, known_faults: dict[str, str], verification: mock.Mock
) -> None:
    known_faults["chunk-000001.000000"] = "is missing"
    with pytest.raises(CorruptionError):
        node.run(check=True)
    assert not verification.called


def test_a_failed_verification_refuses_only_if_it_has_found_corruption(
    node: Node, known_faults: dict[str, str], verification: mock.Mock
) -> None:
    def find_and_fail(**_options: object) -> None:
        known_faults["chunk-000001.000000"] = "is missing"
        raise PermissionError

    verification().run.side_effect = PermissionError("denied")
    assert node.run()["notes"] == ["the data was not verified first: denied"]
    verification().run.side_effect = find_and_fail
    with pytest.raises(CorruptionError):
        node.run()


@pytest.mark.parametrize(("given", "rate"), [(None, 0), (20, 20)])
def test_the_verification_spares_the_disk(node: Node, verification: mock.Mock, given: int | None, rate: int) -> None:
    make_machine(verify_rate=given).find_corruption(node.files, check=False)
    assert verification.call_args.kwargs["rate"] == rate
    verification().run.assert_called_once_with(skips_recent=True)


def test_a_first_chunk_that_is_known_to_be_lost_is_not_taken_for_archived(
    node: Node, known_faults: dict[str, str], verification: mock.Mock
) -> None:
    known_faults["chunk-000000.000000"] = "is missing"
    make_machine().find_corruption(node.files, check=False)
    assert verification.call_args.kwargs["has_archive"] is False


@pytest.mark.parametrize("safe_start", [None, 0])
def test_the_end_is_recorded_with_its_position_unless_the_log_shows_that(
    tmp_path: Path, safe_start: int | None
) -> None:
    with mock.patch.multiple(
        scavenge, Log=mock.DEFAULT, scavenge_safety=mock.DEFAULT, scavenge_note=mock.DEFAULT
    ) as mocks:
        mocks["scavenge_safety"].find_safe_start.return_value = safe_start
        make_machine(data=str(tmp_path)).note_end()
    assert (tmp_path / "last-scavenge").exists()
    assert mocks["scavenge_note"].note_position.called == (safe_start is None)


@pytest.mark.parametrize("check", [False, True])
def test_the_module_verifies_by_default_and_passes_check_mode_on(node: Node, run_module: t.Any, check: bool) -> None:
    task = {"name": "es1/database", "data": str(node.files.data), "cluster": {"name": "orders", "endpoints": []}}
    with mock.patch.object(scavenge, "Machine", return_value=node.machine):
        assert run_module("es_scavenge", task, check=check)["changed"]
    assert node.started == ([] if check else [SYNC, SYNC, START])
    assert node.machine.find_corruption.called
    assert node.files.find_endangered.called


# ----------------------------------------------------------------------------------------------------------------------
# The verification before a scavenge takes a gap in the log for corruption, unless there is an archive.


def test_only_an_archive_explains_a_gap(tmp_path: Path) -> None:
    db = Path(shutil.copytree(logs.unpack("26.1.0-healthy") / "node1", tmp_path / "data"))

    def find_corruption(**params: bool) -> list[str]:
        with mock.patch.object(scavenge, "job_lock"):
            machine = scavenge.Machine({"cluster": {}, **params})
        return list(machine.find_corruption(NodeFiles(db, db / "index", tmp_path), check=False))

    name = corruption.remove(db / "chunk-000001.000000")
    assert find_corruption() == [name]
    assert find_corruption(archive=True) == []
    assert find_corruption() == []  # the playbook goes by the last run that knew


@pytest.mark.parametrize("check", ["refuse_known", "protect"])
def test_the_event_numbers_are_checked_even_without_verification(node: Node, check: str) -> None:
    getattr(node.machine.guard_numbers.return_value, check).side_effect = ServiceError("misnumbered")
    with pytest.raises(ServiceError, match="misnumbered"):
        node.run(verify=False)
    assert not node.started
