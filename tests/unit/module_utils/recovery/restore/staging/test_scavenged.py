# SPDX-License-Identifier: GPL-3.0-or-later
"""Restores in place on logs that servers before 22.10 have scavenged."""

from __future__ import annotations

import shutil
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import format_time
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.database.scavenge_note import keep_note
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge
from tests.doubles import logs
from tests.unit.module_utils.recovery.restore.staging import test_in_place
from tests.unit.module_utils.recovery.restore.staging.test_in_place import Host, give_own_headers, read_index
from tests.unit.module_utils.recovery.restore.steps.test_cut_task import BEFORE_DELETIONS, real

host = test_in_place.host
pytestmark = pytest.mark.parametrize("server", logs.SERVERS[:2])


def scavenge_and_write(host: Host, server: str, leaders_end: int | None = 0) -> list[int]:
    """Return the positions of the events that the real server has read from its log afterwards."""
    host.give(real(server, "scavenged"))
    with mock.patch.object(scavenge.job_lock, "Exclusive") as stops:
        stops().read_leaders_end.return_value = leaders_end
        scavenge.Machine({"data": str(host.db), "cluster": {}}).note_end()
    shutil.rmtree(host.db / "index")
    host.give(real(server, "later"))
    return [event["position"] for event in logs.read_lines(logs.unpack(server) / "later/all.jsonl")]


@pytest.mark.parametrize("has_backup", [False, True])
def test_back_and_forward_keeps_chunks_and_index_and_revives_nothing(host: Host, server: str, has_backup: bool) -> None:
    if has_backup:
        host.back_up(real(server, "after"))
    positions = scavenge_and_write(host, server)
    log, index = Log(host.db), read_index(host.db)
    inodes = {chunk.path: chunk.path.stat().st_ino for chunk in log.chunks if chunk.is_scavenged}
    events = list(log.read_events())
    for number in (-6, -2):  # batches have two events
        host.restore(format_time(events[number].time))
        assert [event.position for event in Log(host.db).read_events()] == positions[:number]
        assert {path: path.stat().st_ino for path in inodes} == inodes != {}
        assert read_index(host.db) == index


def test_a_point_before_the_scavenge_is_refused(host: Host, server: str) -> None:
    scavenge_and_write(host, server)
    with pytest.raises(ServiceError, match="a scavenge may have removed"):
        host.choose(BEFORE_DELETIONS[server])


@pytest.mark.parametrize("doubt", ["no leader", "catching up", "another scavenge", "", "[]", '{"format": 1}'])
def test_a_note_that_proves_nothing_is_not_trusted(host: Host, server: str, doubt: str) -> None:
    ends = {"no leader": None, "catching up": 10**9}
    positions = scavenge_and_write(host, server, ends.get(doubt, 0))
    if doubt == "another scavenge":
        give_own_headers(host.db)  # even if it has removed the same events
    elif doubt not in ends:
        (host.db / "last-scavenge-chunks").write_text(doubt)
    with pytest.raises(ServiceError, match="a scavenge may have removed"):
        host.choose(positions[-1])


def test_a_repair_with_an_equal_chunk_of_a_peer_keeps_the_note_valid(host: Host, server: str) -> None:
    positions = scavenge_and_write(host, server)
    with keep_note(host.db):
        give_own_headers(host.db)
    assert host.choose(positions[-2])["offer"]["is_whole"]


def test_a_later_scavenge_of_a_peer_brings_no_erased_event_back(host: Host, server: str) -> None:
    host.back_up(real(server, "after"))
    positions = scavenge_and_write(host, server)
    report = mock.Mock(position=positions[-1], type=b"$scavengeCompleted")
    with mock.patch.object(Log, "find_streams", return_value=[report]):
        assert not host.choose(positions[-2])["offer"]["may_revive"]


def test_a_scavenged_index_is_not_kept_for_chunks_that_show_no_scavenge(host: Host, server: str) -> None:
    """A second restore, to before the deletions, would keep it too, and their events would not be found."""
    positions = scavenge_and_write(host, server)
    peer = Host(host.db.parent / "peer")
    peer.give(real(server, "after"))
    for path in (*host.db.glob("*.chk"), max(host.db.glob("chunk-*"))):
        shutil.copy(path, peer.db)
    packed = peer.describe(positions[-2])["blueprint"]
    assert host.stage(check=True, blueprint=packed, is_local=False)["cost"]["indexed"] == 0
