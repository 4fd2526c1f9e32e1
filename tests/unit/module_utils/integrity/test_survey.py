# SPDX-License-Identifier: GPL-3.0-or-later
"""Real logs pass, and each measured kind of corruption is found in the right file."""

from __future__ import annotations

import random
import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.integrity.scanning import scan
from ansible_collections.eventstore.cluster.plugins.module_utils.integrity.survey import Survey, survey
from tests.doubles import corruption, logs

INTACT = [(server, f"{copy}/db") for server in logs.SERVERS for copy in logs.COPIES]
INTACT += [(cluster, f"node{number}") for cluster in corruption.CLUSTERS for number in (1, 2, 3)]


def examine(db: Path) -> Survey:
    found = survey(db, db / "index" if (db / "index").exists() else db.with_name("index"))
    assert scan(found)
    return found


@pytest.fixture
def db(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(f"{survey.__module__}._PAUSE_S", 0)
    return Path(shutil.copytree(logs.unpack("26.1.0-scavenged") / "node1", tmp_path / "db"))


@pytest.mark.parametrize(("server", "directory"), INTACT)
def test_a_real_log_has_no_fault(server: str, directory: str) -> None:
    found = examine(logs.unpack(server) / directory)
    assert found.faults == {}
    assert found.tail.epoch_id
    assert Survey.decode(found.encode()) == found


@pytest.mark.parametrize("kind", corruption.KINDS)
def test_corruption_is_found_in_its_file(db: Path, kind: str) -> None:
    name = corruption.KINDS[kind](db)
    assert list(examine(db).faults) == [name]


def test_any_bit_of_a_complete_chunk_is_found(db: Path) -> None:
    rng = random.Random(1)
    for _round in range(60):
        path = rng.choice(sorted(db.glob("chunk-*"))[:-1])
        at, bit = rng.choice([rng.randrange(34), rng.randrange(-128, 0), rng.randrange(20000)]), rng.randrange(8)
        corruption.flip(path, at, bit)
        assert path.name in examine(db).faults, (at, bit)
        corruption.flip(path, at, bit)


def test_the_leftovers_of_a_full_disk_are_no_fault(db: Path) -> None:
    (db / "chunk-000007.000000").unlink()
    (db / "index/00000000-0000-0000-0000-000000000000").write_bytes(b"unfinished")
    for name, position in (("writer.chk", 7 * 131072), ("chaser.chk", 7 * 131072), ("epoch.chk", 0)):
        corruption.point(db / name, position)
    assert examine(db).faults == {}


def test_archived_chunks_are_not_missing(db: Path) -> None:
    (db / "chunk-000000.000002").unlink()
    assert survey(db, db / "index", has_archive=True).faults == {}
    assert examine(db).faults == {"chunk-000000.000000": "is missing"}
