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
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import (
    comparison,
    estimates,
    record,
    stream_filter,
    trial,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.hosts import Answer, Login
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.listing import ChunkFile, Listing
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import Receiver
from tests.doubles.logs import Writer

SOFTWARE, MIB = Software("/nowhere/kurrentd", "26.0.3"), 2**20


class Server:
    """As measured on 26.0.3: a start without a saved filter takes 5.6 s for a million streams, and saves after 72 s."""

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
        self.streams, self.saves_after_s = 0, 72.0
        self.now = self._opened = 0.0
        record.write(self.node.config, record.Record(record.COPYING))

    @property
    def saved(self) -> int:
        return int(struct.unpack("<q", self.checkpoint.read_bytes())[0])

    @contextlib.contextmanager
    def run(self, *_arguments: object) -> t.Iterator[str]:
        if not self.checkpoint.exists():
            self.checkpoint.parent.mkdir(parents=True)
            self.checkpoint.write_bytes(struct.pack("<q", -1))
            with open(self.node.index / str(uuid.uuid4()), "wb") as table:
                table.truncate(24 * self.streams)
        self.now += 4 + (5.6e-6 * self.streams if self.saved < 0 else 0)
        self._opened = self.now
        yield ""

    def sleep(self, seconds: float) -> None:
        self.now += max(seconds, 0.001)
        if self.now - self._opened >= self.saves_after_s:
            self.checkpoint.write_bytes(struct.pack("<q", self.end))


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Server:
    made = Server(tmp_path)
    clock = types.SimpleNamespace(monotonic=lambda: made.now, sleep=made.sleep, process_time=float)
    monkeypatch.setattr(wait, "time", clock)
    monkeypatch.setattr(trial, "time", clock)
    monkeypatch.setattr(trial, "_run", made.run)
    monkeypatch.setattr(Receiver, "require_copy", lambda node: record.read(node.config))
    return made


@pytest.mark.parametrize("streams", [500_000, 100_000_000])
def test_the_filter_of_a_large_index_is_saved_so_that_the_start_does_not_grow(server: Server, streams: int) -> None:
    server.streams = streams
    assert trial.build_index(server.node, SOFTWARE)
    assert server.saved == server.end
    assert trial.time_start(server.node, SOFTWARE).opened_s == pytest.approx(4)
    assert not trial.build_index(server.node, SOFTWARE)


@pytest.mark.parametrize(("streams", "options"), [(499_999, {}), (500_000, {"StreamExistenceFilterSize": 0})])
def test_nothing_waits_for_a_small_or_disabled_filter(server: Server, streams: int, options: dict[str, int]) -> None:
    server.streams = streams
    assert trial.build_index(server.node, SOFTWARE._replace(options=options))
    assert server.now < 7


def test_a_filter_that_was_not_saved_counts_for_the_outage_until_a_later_run_saves_it(server: Server) -> None:
    server.streams, server.saves_after_s = 10_000_000, 1000
    trial.build_index(server.node, SOFTWARE)
    assert trial.time_start(server.node, SOFTWARE).opened_s == pytest.approx(60)
    server.saves_after_s = 72
    assert trial.build_index(server.node, SOFTWARE)
    assert server.saved == server.end


def test_a_saved_filter_is_renewed_after_much_growth_and_goes_with_a_log_that_is_cut(server: Server) -> None:
    server.streams = 500_000
    trial.build_index(server.node, SOFTWARE)
    assert not stream_filter.is_worth_saving(server.node.index, server.end + MIB)
    assert stream_filter.is_worth_saving(server.node.index, server.end + 100 * MIB)
    server.node.cut([], 0)
    assert not server.checkpoint.exists()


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
