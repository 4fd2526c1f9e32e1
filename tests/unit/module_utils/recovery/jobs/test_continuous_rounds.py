# SPDX-License-Identifier: GPL-3.0-or-later
"""When the service of continuous backup works, and what it says is at risk. The repository is in memory."""

from __future__ import annotations

import os
import threading
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import segments, shipper
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest
from tests.doubles import certificates, logs
from tests.doubles.gossip.picture import modern_body
from tests.doubles.gossip.server import Act, ScriptedCluster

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
        self.may_list = threading.Event()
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

    def list_holdings(self, _repository: object, _database: str) -> shipper.Holdings:
        self._require_up()
        holdings = shipper.Holdings(["backup"], [self.backup], list(self.stored))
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
    for name, value in {"REVIEW_S": 0.0, "REVIEW_WAIT_S": 0.0, "_REVIEW_SHARE": 1e9}.items():
        monkeypatch.setattr(continuous, name, value)
    uploader, threads = cluster.make_uploader(), set(threading.enumerate())
    uploader.run_round()
    cluster.may_list.clear()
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


@pytest.mark.parametrize(("state", "pause_s"), [("leader", 600), ("follower", 2), ("", 2)])
def test_only_a_leader_waits_a_whole_interval(cluster: Cluster, state: str, pause_s: float) -> None:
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
    assert line.startswith(f"uploading nothing: node does not answer at {address}")
