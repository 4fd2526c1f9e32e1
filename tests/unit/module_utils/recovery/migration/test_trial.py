# SPDX-License-Identifier: GPL-3.0-or-later
"""What a migration prepares and measures before its outage. A model stands in for the server."""

from __future__ import annotations

import contextlib
import os
import shutil
import struct
import types
import typing as t
import uuid
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import wait
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import trial_start
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import (
    comparison,
    estimates,
    record,
    trial,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Answer, Login
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.listing import ChunkFile, Listing
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import Receiver
from tests.doubles.logs import Writer

SOFTWARE, MIB = Software("/nowhere/kurrentd", "26.0.3"), 2**20
STORED = Path(__file__).parents[3] / "promises/stored/2.12.0/migration-filter/stream-filter.chk"


class Server:
    """As measured on 26.0.3: a start without a saved filter takes 5.6 s for a million streams."""

    def __init__(self, folder: Path) -> None:
        log = Writer(folder / "db")
        log.elect()
        for stream in (b"written", b"older", b"later"):
            log.write(b"$$" + stream, data=b'{"$maxCount": 1}')
        log.write(b"$$deleted", data=b'{"$tb": 2147483647}')
        log.write(b"written", 7)
        self.end, db = log.position, log.close()
        for name, position in (("chaser", self.end), ("truncate", -1)):
            (db / f"{name}.chk").write_bytes(struct.pack("<q", position))
        self.node = Receiver(str(folder / "node.yaml"), db, db / "index", "run")
        self.checkpoint = db / "index/stream-existence/streamExistenceFilter.chk"
        self.streams, self.now = 1_000_000, 0.0
        record.write(self.node.config, record.Record(record.COPYING))

    def save_filter(self) -> None:
        self.checkpoint.parent.mkdir(parents=True, exist_ok=True)
        self.checkpoint.with_suffix(".dat").write_bytes(b"streams")
        self.checkpoint.write_bytes(struct.pack("<q", self.end))

    @contextlib.contextmanager
    def run(self, _scratch: Path, _end: int, software: Software, adjust: t.Any, _states: object) -> t.Iterator[str]:
        inherited = {name: value for name, value in software.options.items() if name.lower() in trial_start._INHERITED}
        self.now += 4
        if adjust({"NodePort": 2113, **inherited}).get("StreamExistenceFilterSize") != 0:
            self.now += 0 if self.checkpoint.exists() else 5.6e-6 * self.streams
            self.save_filter()
        yield ""

    def sleep(self, seconds: float) -> None:
        self.now += max(seconds, 0.001)


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Server:
    made = Server(tmp_path)
    clock = types.SimpleNamespace(monotonic=lambda: made.now, sleep=made.sleep, process_time=float)
    monkeypatch.setattr(wait, "time", clock)
    monkeypatch.setattr(trial, "time", clock)
    monkeypatch.setattr(trial, "_run", made.run)
    monkeypatch.setattr(Receiver, "require_copy", lambda node: record.read(node.config))
    return made


def test_the_index_is_built_without_a_filter(server: Server) -> None:
    assert trial.build_index(server.node, SOFTWARE)
    assert (server.now, server.checkpoint.exists()) == (4, False)
    assert not trial.build_index(server.node, SOFTWARE)


@pytest.mark.parametrize(("options", "seconds"), [({"StreamExistenceFilterSize": 0}, 4), ({}, 9.6)])
def test_the_expected_outage_includes_building_a_filter_that_is_on(
    server: Server, options: dict[str, int], seconds: float
) -> None:
    server.save_filter()
    assert trial.time_start(server.node, SOFTWARE._replace(options=options)).opened_s == pytest.approx(seconds)


@pytest.mark.parametrize("has_checkpoint", [True, False])
def test_the_final_copy_loses_the_filter_that_2_12_has_prepared(server: Server, has_checkpoint: bool) -> None:
    server.save_filter()
    server.node.incoming.mkdir()
    shutil.copy(STORED, server.node.incoming)
    shutil.copy(STORED, server.checkpoint)
    if not has_checkpoint:  # the removal was interrupted
        server.checkpoint.unlink()
    record.write(server.node.config, record.Record(record.SWITCHING))
    server.node.seal(server.end, 1.0)
    assert not server.checkpoint.parent.exists()
    assert not server.node.incoming.exists()


def test_a_stream_with_only_metadata_in_the_copy_is_not_compared(
    server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    def ask(_address: str, _user: object, requests: t.Any) -> list[Answer]:
        return [Answer(200 if "older" in request.path else 404, "") for request in requests]

    monkeypatch.setattr(trial, "ask", ask)
    answers = trial.rehearse(server.node, SOFTWARE, Login("admin", ""), comparison.Catalog([], [], []), ["gone"])
    assert {path.split("/")[2] for path in answers if "/0/" in path} == {"written", "older", "gone"}


def test_26_2_needs_a_licence_key_for_the_index() -> None:
    with pytest.raises(ServiceError, match=r"26\.2\.3 needs a licence"):
        trial.require_licence(SOFTWARE._replace(version="26.2.3"))
    trial.require_licence(SOFTWARE._replace(version="26.2.3", options={"Licensing": {"LicenseKey": "key"}}))


@pytest.mark.parametrize(("options", "more_mib"), [({}, 20), ({"SecondaryIndexing": {"Enabled": False}}, 0)])
def test_secondary_indexes_need_a_fifth_of_the_log(options: dict[str, object], more_mib: int) -> None:
    log = Listing(100 * MIB, 0, [ChunkFile("chunk-000000.000000", 0, 256 * MIB, 256 * MIB, 100 * MIB)])
    without = estimates.estimate_space(log, SOFTWARE._replace(version="24.10.14"))
    assert (estimates.estimate_space(log, SOFTWARE._replace(options=options)) - without) // MIB == more_mib


def test_the_index_of_a_copy_does_not_shrink_its_room(server: Server, monkeypatch: pytest.MonkeyPatch) -> None:
    disk = types.SimpleNamespace(free=10 * MIB)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: disk)
    before = server.node.inspect(counts=False).room
    server.node.index.mkdir()
    disk.free -= (server.node.index / str(uuid.uuid4())).write_bytes(os.urandom(MIB))
    assert server.node.inspect(counts=False).room == before


def test_the_outage_follows_the_start_of_a_majority_and_the_speed_of_the_hosts() -> None:
    def estimate(*starts: float, call_s: float = 1) -> float:
        return estimates.estimate_outage([estimates.Timing(start, call_s) for start in starts], 0, 0)

    assert estimate(3, 63, 500) - estimate(3, 3, 3) == pytest.approx(60)
    assert estimate(3, call_s=5) > 2 * estimate(3)


def test_the_traffic_counts_what_each_new_host_lacks() -> None:
    size = 100 * 10**9
    chunks = [ChunkFile(f"chunk-{at}", at * size, (at + 1) * size, size, size, "md5") for at in range(2)]
    log = Listing(2 * size, 0, chunks)
    assert estimates.describe_traffic(log, [0, 0, 0])[0].endswith("At 20 Mbit/s, this copy takes 66 h 40 min.")
    (line,) = estimates.describe_traffic(log, [log.end - MIB, log.end - MIB, log.end])
    assert line.startswith("About 2.0 MiB will pass through this controller")
    assert "Mbit/s" not in line
