# SPDX-License-Identifier: GPL-3.0-or-later
"""Segments of real servers' logs, stored with the real rclone, and the chunks that are rebuilt from them."""

from __future__ import annotations

import contextlib
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.members import ClusterInfo
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous, units
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    continuous_note,
    rebuild,
    segment_file,
    segments,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.branch import Branch
from tests.doubles import backup_repository, logs
from tests.doubles.database import back_up
from tests.doubles.gossip.picture import member

LEADER = continuous.Role(is_leader=True, term=continuous.Term("", ""), last_commit=None)
STORED = (
    b'{"format": 1, "start": 7, "sha256": "4d5d504b1e8551e2ed159102eddc242121146bec4fd582fbfadfdaf8472558f8", '
    b'"header": "0203", "footer": "03", "history": "original", "version": "26.1.0"}\nrecords'
)


def read_chunks(db: Path, first: int = 0) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in db.glob("chunk-*") if int(path.name[6:12]) >= first}


def cut_segments(db: Path, position: int, target: Path) -> list[Path]:
    branch, files = Branch(Log(db)), list[Path]()
    while position < branch.log.end:
        chunk = branch.log.find_chunk(position)
        piece = chunk and branch.cut_piece(chunk, position, branch.log.end)
        assert piece
        files.append(target / f"segment-{position}")
        files[-1].write_bytes(piece.content.to_bytes())
        position = piece.end
    return files


@pytest.mark.parametrize("server", ["24.10.14-to-26.1.0", "26.1.0"])
@pytest.mark.parametrize(("first", "second"), [("before", "after"), ("after", "scavenged"), ("scavenged", "later")])
def test_rebuilt_chunks_are_those_of_the_server(tmp_path: Path, server: str, first: str, second: str) -> None:
    db, later = (
        shutil.copytree(logs.unpack(server) / first / "db", tmp_path / "db"),
        logs.unpack(server) / second / "db",
    )
    position = Log(db).end
    first_chunk = position // 4096
    for file in cut_segments(later, position, tmp_path):
        position = rebuild.append(db, position, file)
    assert position == Log(later).end
    assert read_chunks(db, first_chunk) == read_chunks(later, first_chunk)


@pytest.mark.parametrize("fault", ["is missing", "is corrupt", "server's checksum"])
def test_a_log_that_would_not_be_exact_is_refused(tmp_path: Path, fault: str) -> None:
    db = shutil.copytree(logs.unpack("26.1.0") / "before/db", tmp_path / "db")
    position = Log(db).end
    files = cut_segments(logs.unpack("26.1.0") / "after/db", position, tmp_path)
    changed = files[0] if fault == "is corrupt" else max(db.glob("chunk-*"))
    content = bytearray(changed.read_bytes())
    content[-1 if fault == "is corrupt" else 200] ^= 1
    changed.write_bytes(content)
    with pytest.raises(CorruptionError, match=fault):
        rebuild.append(db, position, files[fault == "is missing"])


def test_format_1_stays_readable(tmp_path: Path) -> None:
    (tmp_path / "segment").write_bytes(STORED)
    assert segment_file.read(tmp_path / "segment") == (7, b"records", b"\2\3", b"\3", "original", "26.1.0", "")
    path = "segments/0a-1/3_0c-3_0b-2_4096/0000000000004096-0000000000005000-639-600-1300.00ff"
    assert segments.Segment.parse(path, 1300) == (
        path,
        1300,
        "0a-1",
        3,
        "0c-3",
        "0b-2",
        4096,
        4096,
        5000,
        639,
        600,
        False,
    )
    assert segments.Segment.parse(path, 1299) is None


@backup_repository.needs_rclone
def test_the_uploader_catches_up_after_an_outage_and_reports_a_gap(tmp_path: Path) -> None:
    copies, db, started = logs.unpack("26.1.0"), tmp_path / "db", list[str]()
    repository, stored = backup_repository.create(tmp_path), tmp_path / "repository/orders"

    def run_round(copy: str) -> continuous.Outcome:
        for chunk in db.glob("chunk-*"):
            chunk.unlink()
        shutil.copytree(copies / copy / "db", db, dirs_exist_ok=True)
        with contextlib.closing(uploader):
            outcome = uploader.run_round()
        assert outcome
        return outcome

    uploader = continuous.Uploader(db, lambda: LEADER, lambda: repository, lambda: started.append("backup"))
    rebuilt = shutil.copytree(copies / "before/db", tmp_path / "rebuilt")
    base = upload.upload_backup(repository, back_up(rebuilt, tmp_path / "backups", "20261226T023000Z", "26.1.0"))
    away = stored.rename(tmp_path / "away")
    assert run_round("after").code == "backup-storage"
    assert not stored.exists()
    failed_at = continuous_note.read_time(db)

    away.rename(stored)
    assert not run_round("after").code
    assert continuous_note.read_time(db) != failed_at
    assert not any(b"orders-2" in path.read_bytes() for path in stored.rglob("*.bin"))
    chain = segments.find_chain(base.backup.position, base.epoch_id, segments.list_segments(repository))
    assert chain
    assert chain.is_complete
    repository.rclone.download([each.path for each in chain.segments], tmp_path)
    position = base.backup.position
    for segment in chain.segments:
        position = rebuild.append(rebuilt, position, tmp_path / segment.path, segment.end)
    assert read_chunks(rebuilt) == read_chunks(db)

    shutil.rmtree(stored / "segments")  # as if the outage had lasted until after a scavenge of chunk 17
    uploaded_at = continuous_note.read_time(db)
    assert "a scavenge has rewritten" in run_round("later").text
    assert started == ["backup"]
    assert continuous_note.read_time(db) < uploaded_at, "the events in the gap are at risk again"
    chain = segments.find_chain(base.backup.position, base.epoch_id, segments.list_segments(repository))
    assert chain
    assert (chain.is_complete, chain.segments[-1].end) == (False, 17 * 4096)


@pytest.mark.parametrize(
    ("state", "cluster_size", "expected"),
    [
        ("Leader", 3, (True, 500)),
        ("Leader", 1, (True, None)),
        ("Follower", 3, (False, 500)),
        *[(state, 3, None) for state in ("Unknown", "PreReplica", "CatchingUp", "PreLeader", "Leader dead")],
    ],
)
def test_only_a_node_in_sync_knows_what_is_committed(state: str, cluster_size: int, expected: t.Any) -> None:
    own = member("127.0.0.1", f"{state} at=500")
    role = continuous.read_role(ClusterInfo((own,), own.internal_http), cluster_size)
    assert (role and (role.is_leader, role.last_commit)) == expected


def test_the_timer_keeps_the_service_running() -> None:
    texts = units.render_units("job", ["es-manager"], {units.CONTINUOUS: "10s"})
    assert "Restart=always" in texts["job-continuous.service"]
    assert "OnActiveSec=1s\nOnUnitInactiveSec=1min" in texts["job-continuous.timer"]
