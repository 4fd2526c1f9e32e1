# SPDX-License-Identifier: GPL-3.0-or-later
"""Two logs of one epoch complete a chunk. One has a short last record there, and the other has unused space."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import candidates, losses
from tests.doubles import logs
from tests.doubles.restores import HOSTS, Cluster

CHUNK = 4096


@pytest.fixture
def branches(tmp_path: Path) -> tuple[Path, Path, int]:
    """The log without the short record, the log with it, and its position."""
    writer = logs.Writer(tmp_path / "with", chunk_size=CHUNK)
    writer.elect()
    writer.write(b"event-1", data=bytes(CHUNK - writer.position - 225))
    fork = writer.fork(tmp_path / "without")
    position = writer.write(b"event-2", data=b"")
    assert position < CHUNK == writer.elect() == fork.elect()
    writer.elect()  # which makes it the newest log
    return fork.close(), writer.close(), position


def test_they_are_equal_only_up_to_that_record(branches: tuple[Path, Path, int]) -> None:
    *directories, position = branches
    for own in directories:
        for target in directories:
            common = losses.compare_with(Log(own), candidates.describe_kept(Log(target), CHUNK))
            assert common.position == (CHUNK if own == target else position)


def test_all_nodes_get_the_chunk_of_the_newest_log(
    branches: tuple[Path, Path, int], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = Cluster(tmp_path, monkeypatch)
    for host, db in cluster.db.items():
        shutil.copytree(branches[host != HOSTS[0]], db, dirs_exist_ok=True)
    cluster.restore(until=str(CHUNK))
    assert [cluster.read_streams(host) for host in HOSTS] == [["event-1", "event-2"]] * 3
