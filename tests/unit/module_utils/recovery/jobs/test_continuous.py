# SPDX-License-Identifier: GPL-3.0-or-later
"""When the service of continuous backup works, and what it says is at risk. The repository is in memory."""

from __future__ import annotations

import contextlib
import os
import threading
import typing as t
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import members
from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous, results
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import segments, shipper
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest
from tests.doubles import certificates, logs
from tests.doubles.gossip.picture import modern_body
from tests.doubles.gossip.server import Act, ScriptedCluster
from tests.doubles.memory_storage import MemoryRclone

if t.TYPE_CHECKING:
    from pathlib import Path


class Cluster:
    """One node, what it says of itself, and a storage with a backup of its first epoch."""

    def __init__(self, db: Path) -> None:
        self.log, self.note = logs.Writer(db, chunk_size=4096), db / "last-uploaded"
        self.last_commit = self.log.elect()
        epoch = Log(self.log.close()).epochs[0].id
        self.backup = Manifest(Backup("orders", "node", "", "", self.log.position, database=epoch), {}, epoch)
        self.state, self.is_down, self.rclone = "leader", False, None
        self.stored: list[segments.Segment] = []
        self.may_list, self.has_listed = threading.Event(), threading.Event()
        self.may_list.set()

    def make_uploader(self, *, is_behind: bool = False) -> continuous.Uploader:
        return continuous.Uploader(
            self.log.directory, self.ask, lambda: t.cast("t.Any", self), list, is_behind=is_behind
        )

    def ask(self) -> continuous.Role | None:
        role = continuous.Role(self.state == "leader", continuous.Term("", self.state), self.last_commit)
        return role if self.state else None

    def write(self, size: int = 10) -> None:
        self.last_commit = self.log.write(b"orders", data=b"x" * size)
        self.log.close()

    def _require_up(self) -> None:
        if self.is_down:
            raise StorageError("the storage is down", codes=["backup-storage"])

    def list_holdings(self, _repository: object, _own: object, **_how: bool) -> shipper.Holdings:
        self._require_up()
        holdings = shipper.Holdings(["backup"], [self.backup], list(self.stored))
        self.has_listed.set()
        assert self.may_list.wait(60)
        return holdings

    def send(self, path: str, content: bytes) -> None:
        self._require_up()
        self.stored += filter(None, [segments.Segment.parse(path, len(content))])

    def close(self) -> None:
        pass


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    cluster = Cluster(tmp_path)
    monkeypatch.setattr(continuous, "Sender", lambda _rclone: cluster)
    monkeypatch.setattr(shipper, "list_holdings", cluster.list_holdings)
    cluster.write()
    return cluster


@pytest.mark.parametrize("is_restarted", [False, True])
def test_an_election_during_an_outage_does_not_hide_what_is_at_risk(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, is_restarted: bool
) -> None:
    monkeypatch.setattr(continuous, "BACKUP_LOOK_S", 0.0)
    monkeypatch.setattr(shipper, "has_news", lambda *_reading: False)
    uploader, cluster.is_down = cluster.make_uploader(), True
    uploader.run_round()
    os.utime(cluster.note, (1, 1))
    uploader = cluster.make_uploader(is_behind=True) if is_restarted else uploader
    cluster.state = "follower"
    for cluster.is_down in (True, False):
        uploader.run_round()
        assert cluster.note.stat().st_mtime == 1

    cluster.state = "leader"
    cluster.make_uploader().run_round()
    os.utime(cluster.note, (1, 1))
    cluster.write()  # the next leader is always a little behind
    cluster.state = "follower"
    assert uploader.run_round() == ("", "the leader's host uploads the log")
    assert cluster.note.stat().st_mtime > 1


@pytest.mark.parametrize("is_down", [False, True])
def test_a_new_leader_takes_the_time_at_risk_from_the_repository(cluster: Cluster, monkeypatch, is_down: bool) -> None:
    uploader, cluster.state, noted = cluster.make_uploader(), "follower", []
    uploader.run_round()
    monkeypatch.setattr(cluster, "send", lambda *_segment: noted.append(cluster.note.stat().st_mtime))
    cluster.write(3950)
    cluster.state, cluster.is_down = "leader", is_down
    uploader.run_round()
    noon = 1797595200  # the log has an epoch of that second, and an event of each of the next two
    assert (noted or [cluster.note.stat().st_mtime]) == ([noon] if is_down else [noon + 1, noon + 2])


def test_a_follower_does_not_read_the_repository(cluster: Cluster) -> None:
    cluster.state, cluster.is_down = "follower", True
    assert cluster.make_uploader().run_round() == ("", "the leader's host uploads the log")


def test_a_node_that_never_answers_counts_as_at_risk(cluster: Cluster) -> None:
    cluster.state = ""
    assert cluster.make_uploader().run_round() is None
    assert cluster.note.exists()


def test_a_directory_that_the_node_has_left_is_no_backup(cluster: Cluster) -> None:
    uploader = cluster.make_uploader()
    uploader.run_round()
    os.utime(cluster.note, (1, 1))
    cluster.last_commit = cluster.log.position
    assert uploader.run_round() is None
    assert "which the node has committed" in str(uploader.run_round())
    assert cluster.note.stat().st_mtime == 1


def test_uploads_go_on_while_a_large_repository_is_read(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {"REVIEW_S": 0.0, "REVIEW_WAIT_S": 0.0}.items():
        monkeypatch.setattr(continuous, name, value)
    uploader, threads = cluster.make_uploader(), set(threading.enumerate())
    uploader.run_round()
    cluster.may_list.clear()
    cluster.has_listed.clear()
    uploader.run_round()
    assert cluster.has_listed.wait(60)  # so that the listing lacks the next segments
    for count in (2, 3):
        cluster.write()
        uploader.run_round()
        assert len(cluster.stored) == count
    del cluster.stored[0]  # the next reading refills it
    cluster.may_list.set()
    for thread in set(threading.enumerate()) - threads:
        thread.join()
    uploader.run_round()
    assert len({segment.start for segment in cluster.stored}) == len(cluster.stored), "a segment was sent again"
    monkeypatch.setattr(continuous, "REVIEW_WAIT_S", 60.0)
    uploader.run_round()
    assert segments.join(cluster.backup.backup.position, cluster.stored)[-1].end == cluster.log.position


@pytest.mark.parametrize(("state", "pause_s"), [("leader", 240), ("follower", 2), ("", 2)])
def test_only_a_leader_waits_long(cluster: Cluster, state: str, pause_s: float) -> None:
    uploader, cluster.state = cluster.make_uploader(), state
    assert uploader.compute_pause(600) == 0
    uploader.run_round()
    assert pause_s - 60 < uploader.compute_pause(600) <= pause_s


def test_a_completed_chunk_is_uploaded_before_a_scavenge_can_rewrite_it(cluster: Cluster) -> None:
    uploader = cluster.make_uploader()
    uploader.run_round()
    cluster.write(3950)
    assert uploader.compute_pause(600) <= continuous.LOOK_S


def test_a_node_is_asked_again_after_it_has_got_another_ca(tmp_path: Path) -> None:
    ip, said = "127.0.141.1", list[str]()
    address, new = f"{ip}:2113", certificates.authority("new")
    (tmp_path / "ca.crt").write_bytes(certificates.authority().certificate_pem)
    endpoint = {"name": "node", "address": address, "server_name": ip}
    settings = {"endpoints": [endpoint], "cluster_size": 3, "tls": {"ca": str(tmp_path)}}
    reader = continuous.RoleReader(settings, "node")
    with ScriptedCluster() as server, explanations.report_to(said.append):
        server.serve_tls(address, certificates.leaf(ip, signer=new))
        server.answer(address, "/gossip", Act(modern_body(ip, {ip: "Leader"})))
        assert (reader.ask(), reader.ask()) == (None, None)
        (tmp_path / "ca.crt").write_bytes(new.certificate_pem)
        assert reader.ask()
    (line,) = said
    assert line.startswith(f"node does not answer at {address}")


class Service:
    """An uploader with a clock that stands still. ``steps``: what it has asked of the storage and of systemd.

    ``answers``: what the node says or raises next, before it gives its true role again.
    """

    def __init__(self, cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
        self.now, self.names = 0.0, ["backup"]
        self.steps: list[str] = []
        self.answers: list[t.Any] = []
        self._cluster = cluster
        monkeypatch.setattr(continuous, "time", SimpleNamespace(monotonic=lambda: self.now, time=lambda: self.now))
        monkeypatch.setattr(continuous, "REVIEW_WAIT_S", 60.0)
        monkeypatch.setattr(cluster, "close", lambda: self.steps.append("close"))
        self.restart()

    def restart(self, *, is_behind: bool = False) -> None:
        self.uploader = continuous.Uploader(
            self._cluster.log.directory, self._ask, self._open, lambda: self.steps.append("backup"), is_behind=is_behind
        )

    def _ask(self) -> continuous.Role | None:
        answer = self.answers.pop(0) if self.answers else self._cluster.ask()
        if isinstance(answer, Exception):
            raise answer
        return answer

    def _open(self) -> t.Any:
        assert threading.current_thread().daemon, "a storage that hangs would keep the service from ending"
        self.steps.append("read")
        return SimpleNamespace(rclone=MemoryRclone({}, lambda *_request: None), list_names=self._list_names)

    def _list_names(self) -> list[str]:
        self.steps.append("look")
        return self.names

    def run_at(self, now: float) -> tuple[str | None, list[str]]:
        """Return the code of a round, and its steps."""
        self.now, self.steps = now, []
        outcome = self.uploader.run_round()
        return outcome.code if outcome else None, self.steps


@pytest.fixture
def service(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> Service:
    return Service(cluster, monkeypatch)


def make_role(last_commit: int | None, term: str = "leader", *, is_leader: bool = True) -> continuous.Role:
    return continuous.Role(is_leader, continuous.Term("", term), last_commit)


@pytest.mark.parametrize(
    ("own", "size", "count", "expected"),
    [
        ({}, 1, 1, (True, None)),
        ({}, 3, 1, (True, 7)),
        ({}, 1, 2, (True, 7)),
        ({"is_master": False, "is_in_sync": False, "state": members.REPLICA}, 3, 4, (False, 7)),
        ({"is_in_sync": False}, 3, 3, None),
        ({"is_alive": False}, 3, 3, None),
        (None, 3, 2, None),
    ],
)
def test_only_a_single_node_has_committed_all_that_it_has_written(own, size: int, count: int, expected) -> None:
    leader = {"is_alive": True, "is_in_sync": True, "is_master": True, "state": "", "last_commit_position": 7}
    member = (
        None
        if own is None
        else SimpleNamespace(**leader | own, instance_id="process", epoch_id="epoch", es_version="v")
    )
    gossip: t.Any = SimpleNamespace(own=member, members=[member] * count)
    assert continuous.read_role(gossip, size) == (expected and (expected[0], ("process", "epoch"), expected[1], "v"))


@pytest.mark.parametrize("trust", [None, {"ca": "file"}])
def test_the_own_node_is_asked_and_the_journal_says_once_that_it_is_not_in_sync(monkeypatch, trust) -> None:
    ip, states, loaded, said = "192.0.2.2", ["CatchingUp", "CatchingUp", "Leader"], list[str](), list[str]()

    def answer(requests: t.Any, **_how: object) -> list[SimpleNamespace]:
        assert ip in str(requests)
        return [SimpleNamespace(error="", body=modern_body(ip, {ip: states.pop(0)}))]

    monkeypatch.setattr(
        continuous.sweep, "Sweeper", lambda _access: contextlib.nullcontext(SimpleNamespace(sweep=answer))
    )
    monkeypatch.setattr(continuous.tls, "build_context_from_path", loaded.append)
    endpoints = [{"name": "other", "address": "es1.test:2113"}, {"name": "node", "address": f"{ip}:2113"}]
    reader = continuous.RoleReader({"endpoints": endpoints, "cluster_size": 3, "tls": trust}, "node")
    with explanations.report_to(said.append):
        assert [bool(reader.ask()) for _time in range(3)] == [False, False, True]
    assert (said, loaded) == (["node is neither a leader nor a follower"], ["file"] * bool(trust))


def test_nothing_is_written_into_a_directory_without_a_database(cluster: Cluster, service: Service) -> None:
    (cluster.log.directory / "writer.chk").unlink()
    cluster.state = ""
    assert (service.run_at(0), cluster.note.exists()) == ((None, []), False)


def test_a_write_is_uploaded_only_when_it_is_committed(cluster: Cluster, service: Service) -> None:
    service.answers, end = [cluster.ask()], cluster.log.position
    cluster.write()
    assert (service.run_at(5)[0], cluster.stored[-1].end, cluster.note.stat().st_mtime) == ("", end, 5)
    service.answers = [make_role(None)]
    assert (service.run_at(6)[0], cluster.stored[-1].end) == ("", cluster.log.position)


def test_a_single_node_may_be_in_the_middle_of_a_write_or_of_a_restore(cluster: Cluster, service: Service) -> None:
    end = cluster.log.write(b"orders", flags=0x123)
    cluster.log.close()
    service.answers = [make_role(None)]
    assert (service.run_at(0)[0], cluster.stored[-1].end) == ("", end)
    (cluster.log.directory / "writer.chk").unlink()
    service.answers = [make_role(None)]
    service.run_at(1)
    assert len(cluster.stored) == 1


@pytest.mark.parametrize("later", [None, make_role(0, "next"), make_role(0, is_leader=False)])
@pytest.mark.parametrize("answers_before", [1, 2])
def test_a_leader_that_is_deposed_during_a_round_uploads_nothing(cluster, service, later, answers_before: int) -> None:
    service.answers = [*[cluster.ask()] * answers_before, later]
    assert (service.run_at(0)[0], cluster.stored, service.uploader.compute_pause(600)) == (None, [], 2)


def test_the_repository_is_read_again_after_four_minutes_an_election_or_an_unreadable_log(cluster, service) -> None:
    assert [service.run_at(now)[1] for now in (0, 59, 240)] == [["read"], [], ["look"]]
    assert service.run_at(241) == ("", ["read", "close"])
    service.answers = [FileNotFoundError(), FileNotFoundError()]
    assert [service.run_at(3602) for _round in range(3)] == [(None, []), ("failed", ["close"]), ("", ["read"])]
    service.answers = [PermissionError(), *[make_role(cluster.last_commit, "next")] * 2]
    assert [service.run_at(3603) for _round in range(2)] == [("failed", []), ("", ["close", "read"])]
    cluster.state = "follower"
    assert service.run_at(3604) == ("", ["close"])


def test_only_one_round_waits_for_a_slow_reading(service: Service, monkeypatch: pytest.MonkeyPatch) -> None:
    waits: list[float] = []
    service.run_at(0)
    only_reading = [SimpleNamespace(ends_within=waits.append)]
    monkeypatch.setattr(continuous, "_Review", lambda *_repository: only_reading.pop())
    assert ([service.run_at(4000)[0] for _round in range(2)], waits) == (["", ""], [continuous.REVIEW_WAIT_S, 0])


def test_a_missing_backup_is_started_once_an_hour_and_looked_for_often(cluster: Cluster, service: Service) -> None:
    backup, cluster.backup = cluster.backup, Manifest(cluster.backup.backup, {}, "another epoch")
    rounds = {0: ["read", "backup"], 9: [], 10: ["look"], 3599: ["read", "close"], 3600: ["backup"]}
    for now, steps in rounds.items():
        assert service.run_at(now) == ("backup-needed", steps)
    assert results.read_results(cluster.log.directory)["continuous"]["code"] == "backup-needed"
    cluster.backup, service.names = backup, ["backup", "new"]
    assert [service.run_at(now)[0] for now in (3700, 3701)] == ["backup-needed", ""]


def test_a_new_database_needs_a_backup_only_from_its_first_event(cluster: Cluster, service: Service) -> None:
    cluster.log = logs.Writer(cluster.log.directory, chunk_size=4096)
    cluster.last_commit, cluster.state = cluster.log.elect(), "follower"
    cluster.log.close()
    service.restart(is_behind=True)
    assert service.run_at(0) == ("", ["read"])
    cluster.state = "leader"
    assert service.run_at(1) == ("", ["read"])
    cluster.write()
    assert service.run_at(2) == ("backup-needed", ["backup"])


def test_a_former_leader_is_current_only_if_a_restore_would_get_its_log(cluster: Cluster, service: Service) -> None:
    service.run_at(0)
    service.restart(is_behind=True)
    cluster.state = "follower"
    service.answers = [cluster.ask(), None, cluster.ask(), cluster.ask(), make_role(0, "next")]
    assert [service.run_at(now) for now in (0, 59, 60)] == [(None, ["read"]), (None, []), (None, ["read"])]
    backup, cluster.backup = cluster.backup, Manifest(cluster.backup.backup, {}, "another epoch")
    assert service.run_at(120)[0] is None
    cluster.backup = backup
    assert service.run_at(180)[0] == ""
    service.restart(is_behind=True)
    service.answers = [make_role(None, is_leader=False)]
    assert service.run_at(181) == ("", [])


def test_the_hurry_for_a_completed_chunk_ends(cluster: Cluster, service: Service) -> None:
    service.run_at(0)
    cluster.write(3950)
    for service.now, pause_s in ((0, 0.5), (9, 0), (10, 230)):
        assert service.uploader.compute_pause(600) == pause_s


@pytest.mark.parametrize(("interval", "last_code"), [("1m", ""), ("60s", "failed")])
def test_the_service_records_each_new_outcome_until_its_settings_change(
    tmp_path, monkeypatch, interval, last_code
) -> None:
    good, bad = continuous.Outcome("", "stored"), continuous.Outcome("failed", "down")
    outcomes, steps, due = [good, good, None, bad], list[object](), [True]

    def make_uploader(*_node: object, is_behind: bool, node: str, **_how: bool) -> SimpleNamespace:
        assert (is_behind, node) == (bool(last_code), "node")
        return SimpleNamespace(
            compute_pause=lambda interval_s: 0 if due else {60: 60}[interval_s],
            run_round=lambda: due.pop() and outcomes.pop(0),
            close=lambda: steps.append("close"),
            is_node_silent=False,
        )

    def sleep(seconds: float) -> None:
        steps.append(seconds)
        assert len(steps) < 10
        due.extend([True] * (steps.count(seconds) > 1))
        if not outcomes:
            (tmp_path / "repository.json").touch()

    results.note(str(tmp_path), "continuous", last_code, "")
    monkeypatch.setattr(results, "note", lambda _data, _job, *outcome: steps.append(outcome))
    monkeypatch.setattr(continuous, "Uploader", make_uploader)
    monkeypatch.setattr(continuous, "time", SimpleNamespace(sleep=sleep))
    node = {"name": "node", "address": "192.0.2.1:2113"}
    settings = {
        "cluster": {"name": "orders", "cluster_size": 3, "endpoints": [node]},
        "nodes": [{**node, "data": str(tmp_path)}],
        "repository": str(tmp_path / "repository.json"),
        "schedules": {"continuous": interval},
        "units": "es",
    }
    continuous.run(settings, [])
    assert steps == [good, 0.5, 0.5, 0.5, 0.5, bad, 0.5, "close"]


def test_a_database_that_has_had_events_is_not_taken_for_a_new_one(
    cluster: Cluster, service: Service, monkeypatch
) -> None:
    cluster.backup = Manifest(cluster.backup.backup, {}, "another epoch")
    service.run_at(0)
    monkeypatch.setattr(continuous.emptiness, "is_of_client", lambda _event: False)
    cluster.write()
    assert service.run_at(1)[0] == "backup-needed"


def test_a_log_that_the_repository_does_not_take_stays_at_risk(bucket) -> None:
    (production := bucket.deploy("es1")).write("first")
    production.back_up()
    (other := bucket.deploy("staging")).write("stray")
    assert other.upload().code == "backup-contested"
    assert (other.db / "last-uploaded").stat().st_mtime == shipper.date_position(Log(other.db), 0)
