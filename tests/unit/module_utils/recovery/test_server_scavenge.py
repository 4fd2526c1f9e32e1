# SPDX-License-Identifier: GPL-3.0-or-later
"""How a scavenge is started, awaited and stopped. The node and the clock are simulated, and the files are real."""

from __future__ import annotations

import json
import os
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import wait
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    FormatError,
    GossipError,
    ServiceError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import server_scavenge
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.server_scavenge import (
    NEEDED_BYTES,
    NodeFiles,
    Scavenge,
)

BY_LOG, BY_CURRENT, BY_LAST = "5.0.11", "23.10.6", "26.1.0"
END, ERROR = "SCAVENGING: total time taken: 1 s\n", "SCAVENGING: error while scavenging DB\n"
DAY_S = 86400


class Server:
    """A node whose scavenges take ``duration`` seconds. Each pause takes one, after which ``events`` may occur.

    ``requests``: the second of each POST. After the result of a scavenge is known, it stays current for a second.
    """

    def __init__(self, root: Path) -> None:
        self.files = NodeFiles(root / "data", root / "index", root / "log")
        for name in ("data", "index", "log"):
            (root / name).mkdir()
        self.version, self.result, self.status, self.duration = BY_LAST, "Success", 200, 3
        self.now, self.id, self.ends = 0, "", -1
        self.stats: dict[str, object] | None = {"proc": {"id": 1, "startTime": 0}}
        self.options: list[dict[str, str]] = []
        self.silence, self.still_answers = range(0), list[str]()
        self.events: dict[int, t.Callable[[], object]] = {}
        self.requests: list[int] = []
        self.deleted: list[str] = []

    def sleep(self, _seconds: float) -> None:
        self.now += 1
        assert self.now < 2000, "the wait does not end"
        self.events.get(self.now, list)()

    def send(self, method: str, _node: object, path: str, **_options: object) -> SimpleNamespace:
        if method == "DELETE":
            self.deleted.append(path)
            raise GossipError("no answer")
        self.requests.append(self.now)
        if self.version == BY_LOG or self.status != 200:
            return SimpleNamespace(status=self.status, body=b"")
        if self.now <= self.ends:
            return SimpleNamespace(status=400, body=b"")
        self.id, self.ends = f"at-{self.now}", self.now + self.duration
        return SimpleNamespace(status=200, body=json.dumps({"scavengeId": self.id}).encode())

    def ask(self, _node: object, path: str) -> object:
        if self.now in self.silence and path not in self.still_answers:
            raise GossipError("no answer")
        stats = self.stats and {**self.stats, "sys": {"cpu": self.now}}
        answers: dict[str, object] = {"/stats": stats, "/info/options": self.options}
        if self.version != BY_LOG:
            answers["/admin/scavenge/current"] = {"scavengeId": self.id if self.now <= self.ends else None}
        if self.version == BY_LAST:
            result = "InProgress" if self.now < self.ends else self.result
            answers["/admin/scavenge/last"] = {"scavengeId": self.id, "scavengeResult": result}
        return answers[path]

    def restart(self) -> None:
        self.stats, self.ends = {"proc": {"id": 1, "startTime": self.now}}, -1  # in a container, the pid stays

    def start_another(self, seconds: int = 5) -> None:
        self.id, self.ends = "another", self.now + seconds

    def log(self, text: str, name: str = "node.log") -> None:
        with (self.files.log / name).open("a") as stream:
            stream.write(text)

    def connect(self, version: str = BY_LAST) -> Scavenge:
        self.version = version
        return Scavenge(t.cast("t.Any", SimpleNamespace(name="es1/database")), t.cast("t.Any", self), self.files)


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Server:
    found = Server(tmp_path)
    clock = SimpleNamespace(monotonic=lambda: found.now, sleep=found.sleep, process_time=float, time=lambda: 2 * DAY_S)
    for module in (server_scavenge, wait):
        monkeypatch.setattr(module, "time", clock)
    return found


def keep_alive() -> None:
    """These tests hold no lock."""


@pytest.mark.parametrize("has_stats", [False, True])
@pytest.mark.parametrize(("version", "outcome"), [(BY_CURRENT, "ended"), (BY_LAST, "success")])
def test_each_pass_starts_when_the_previous_one_is_over(
    server: Server, version: str, outcome: str, has_stats: bool
) -> None:
    server.stats = server.stats if has_stats else None
    server.duration = 199
    (server.files.data / "left.scavenge.tmp").touch()
    work = server.connect(version)
    assert (work.run(keep_alive), server.requests, server.now, work.notes) == (outcome, [0, 200, 400], 600, [])


def test_a_scavenge_of_someone_else_is_awaited_and_does_not_count(server: Server) -> None:
    server.start_another()
    work = server.connect()
    assert (work.run(keep_alive), server.requests) == ("success", [0, 6, 10, 14])
    assert "has waited" in "".join(work.notes)


def test_a_scavenge_that_ends_just_after_the_refusal_is_not_awaited(server: Server) -> None:
    server.status = 400
    assert server.connect(BY_CURRENT).run(lambda: setattr(server, "status", 200)) == "ended"
    assert server.requests == [0, 0, 4, 8]


def test_a_scavenge_that_someone_else_has_stopped_is_not_resumed(server: Server) -> None:
    server.start_another()
    server.result = "Stopped"
    with pytest.raises(ServiceError, match="was stopped, and none was started"):
        server.connect().run(keep_alive)
    assert server.requests == [0]


def test_a_failed_scavenge_of_someone_else_is_not_repeated(server: Server) -> None:
    server.start_another()
    server.result = "Errored"
    assert (server.connect().run(keep_alive), server.requests) == ("failed", [0])


def test_a_later_scavenge_is_not_taken_for_our_own(server: Server) -> None:
    server.events[10] = server.start_another
    assert (server.connect().run(keep_alive), server.now) == ("ended", 10)


def test_a_refused_request_is_an_error(server: Server) -> None:
    server.status = 503
    with pytest.raises(ServiceError, match="HTTP status 503"):
        server.connect().run(keep_alive)


@pytest.mark.parametrize(("restarts", "outcome"), [([1, 2], "success"), ([1, 2, 3], "cut off")])
def test_a_scavenge_is_started_again_after_two_restarts_at_most(
    server: Server, restarts: list[int], outcome: str
) -> None:
    server.events = dict.fromkeys(restarts, server.restart)
    work = server.connect()
    assert (work.run(keep_alive), len(work.notes)) == (outcome, len(restarts))


@pytest.mark.parametrize("version", [BY_CURRENT, BY_LAST])
def test_a_node_that_exits_between_two_requests_is_awaited(server: Server, version: str) -> None:
    server.silence, server.still_answers, server.events[2] = range(1, 2), ["/stats"], server.restart
    work = server.connect(version)
    assert work.run(keep_alive, sync_only=True) in ("success", "ended")
    assert work.notes == ["a restart of the node interrupted the scavenge, which needs a new start"]


@pytest.mark.parametrize("still_answers", [[], ["/stats"]])
def test_a_silent_node_gets_ten_minutes_from_its_last_answer(server: Server, still_answers: list[str]) -> None:
    server.silence, server.still_answers = range(3, 2000), still_answers
    with pytest.raises(ServiceError, match="has not answered for 600 s"):
        server.connect().run(keep_alive)
    assert server.now == 603


@pytest.mark.parametrize("name", ["node.log", "next-day.json"])
@pytest.mark.parametrize(
    ("text", "outcome", "second"),
    [(END, "success", 2), (ERROR, "failed", 2), (ERROR + END, "failed", 2), (f"Index {END.lower()}", "ended", 10)],
)
def test_an_old_server_is_judged_by_its_new_log_lines(
    server: Server, name: str, text: str, outcome: str, second: int
) -> None:
    server.log(ERROR + END)
    server.events[2] = lambda: server.log(text, name)
    assert (server.connect(BY_LOG).run(keep_alive), server.now, server.requests) == (outcome, second, [0])


def test_an_old_server_is_awaited_while_it_has_a_temporary_chunk(server: Server) -> None:
    temporary = server.files.data / "1.scavenge.tmp"
    temporary.touch()
    server.events[31] = temporary.unlink
    work = server.connect(BY_LOG)
    assert (work.run(keep_alive), server.now, server.requests) == ("ended", 40, [0])
    assert "has waited" in "".join(work.notes)


def test_only_recent_log_files_are_read(server: Server) -> None:
    for name, modified_at in (("new.log", 1), ("old.log", 0), ("stats.csv", 1)):
        server.log("line\n", name)
        os.utime(server.files.log / name, (0, modified_at))
    (server.files.log / "directory.log").mkdir()
    assert server.files.measure_logs() == {server.files.log / "new.log": 5}


def test_the_last_error_about_a_scavenge_is_quoted(server: Server) -> None:
    server.log("ERR Scavenge: first\nERR Scavenge: second\nERR Gossip\nINF Scavenge\n")
    assert server.connect().read_last_error() == "ERR Scavenge: second"


def test_a_stop_waits_for_the_end_even_without_an_answer(server: Server) -> None:
    assert (server.connect().stop(), server.deleted) == (False, [])
    server.start_another()
    assert (server.connect().stop(), server.deleted, server.now) == (True, ["/admin/scavenge/another"], 6)


@pytest.mark.parametrize(("version", "words"), [(BY_LOG, "cannot be stopped"), (BY_LAST, "still runs")])
def test_a_scavenge_that_goes_on_is_not_reported_as_stopped(server: Server, version: str, words: str) -> None:
    server.start_another(1000)
    with pytest.raises(ServiceError, match=words):
        server.connect(version).stop()


@pytest.mark.parametrize(
    ("version", "is_on_one_disk", "needed"),
    [
        ("4.1.4", True, {"data": NEEDED_BYTES}),
        (BY_LAST, True, {"data": NEEDED_BYTES + 110}),
        (BY_LAST, False, {"data": NEEDED_BYTES, "index": 110}),
    ],
)
def test_each_disk_needs_room_for_what_is_written_to_it(
    server: Server, monkeypatch: pytest.MonkeyPatch, version: str, is_on_one_disk: bool, needed: dict[str, int]
) -> None:
    for size in (10, 100):
        (server.files.index / str(size)).write_bytes(bytes(size))
    free = dict(needed)
    monkeypatch.setattr(server.files, "measure_free_bytes", lambda path: free[path.name])
    if not is_on_one_disk:
        monkeypatch.setattr(server.files, "is_on_one_disk", lambda: False)
    server.connect(version).require_space()
    for name, size in needed.items():
        free = {**needed, name: size - 1}
        with pytest.raises(StorageError, match=f"/{name}, and"):
            server.connect(version).require_space()


def test_a_directory_in_the_index_is_not_a_table(server: Server) -> None:
    (server.files.index / "scavenge/below").mkdir(parents=True)
    assert server.files.measure_largest_table() == 0


@pytest.mark.parametrize("is_link", [False, True])
def test_only_chunks_that_old_data_share_need_more_room(server: Server, tmp_path: Path, is_link: bool) -> None:
    data, old = server.files.data, server.files.data / "before-restore-1"
    server.files.index.rmdir()
    old.symlink_to(tmp_path) if is_link else old.mkdir()
    for path in (data / "chunk-0", data / "chunk-1", old / "chunk-1"):
        path.write_bytes(os.urandom(8192))
    os.link(data / "chunk-0", old / "chunk-0")
    needed = NEEDED_BYTES + (data / "chunk-0").stat().st_blocks * 512
    with mock.patch.object(server.files, "measure_free_bytes", return_value=needed) as free:
        server.connect().require_space()
        free.return_value -= 1
        with pytest.raises(StorageError, match="hard-linked"):
            server.connect().require_space()


@pytest.mark.parametrize(("version", "size"), [("24.10.4", ""), ("24.10.4", "268435456"), ("25.0.0", "4096")])
def test_a_chunk_size_that_the_server_can_scavenge_is_accepted(server: Server, version: str, size: str) -> None:
    server.options = [{"name": "ClusterSize", "value": "3"}, {"name": "ChunkSize", "value": size}]
    server.connect(version).require_chunk_size()


@pytest.mark.parametrize("error", [FormatError("unreadable"), OSError(5, "unreadable")])
@pytest.mark.parametrize("version", [BY_LOG, BY_CURRENT])
def test_an_unreadable_log_is_reported_if_it_could_have_scavenge_points(
    server: Server, version: str, error: Exception
) -> None:
    work = server.connect(version)
    with mock.patch.object(server.files, "find_endangered", side_effect=error):
        work.protect_undeleted()
    assert "".join(work.notes).endswith(": unreadable") == (version == BY_CURRENT)


@pytest.mark.parametrize(("count", "has_begun"), [(10, False), (11, True)])
def test_the_refusal_advises_a_new_point_only_while_that_saves_the_events(
    server: Server, count: int, has_begun: bool
) -> None:
    found = mock.Mock(streams=[b"orders"] * count, point=mock.Mock(time=0), has_begun=has_begun)
    with mock.patch.object(server.files, "find_endangered", return_value=found), pytest.raises(ServiceError) as refusal:
        server.connect().protect_undeleted()
    assert ("it writes a new point" in str(refusal.value)) != has_begun
    assert ("orders, ..." in str(refusal.value)) == (count == 11)


def test_a_symbolic_link_to_the_data_holds_no_space(server: Server) -> None:
    (server.files.data / "chunk-0").write_bytes(os.urandom(8192))
    (server.files.data / "before-restore-1").symlink_to(".")
    assert server.files.measure_shared() == 0


@pytest.mark.parametrize(("had_point", "runs"), [(True, 3), (False, 4), (None, 4)])
def test_only_the_run_to_the_first_point_is_repeated_and_only_once(
    server: Server, had_point: bool | None, runs: int
) -> None:
    def fail_after_the_syncs() -> None:
        server.result = "Errored" if len(server.requests) > 2 else "Success"

    with mock.patch.object(NodeFiles, "has_scavenge_point", side_effect=[had_point, True]):
        assert server.connect().run(fail_after_the_syncs) == server_scavenge.FAILED
    assert len(server.requests) == runs
