# SPDX-License-Identifier: GPL-3.0-or-later
"""A segment counts as sent only once it is stored, and no rclone process outlives a failure."""

from __future__ import annotations

import http.client
import itertools
import json
import os
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import sender
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.rclone import Rclone
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles import directory_rclone


class Daemon:
    """Stands for the process of rclone and for the connection to it. Each look at the clock takes 10 s."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, bandwidth: str = "") -> None:
        self.events, self.limits, self.stored = list[str](), list[str](), dict[str, bytes]()
        self.said, self.poll = b"Serving on http://127.0.0.1:5572/", mock.Mock(return_value=None)
        self.getresponse = mock.Mock(return_value=SimpleNamespace(status=200, read=bytes))
        self.sender = sender.Sender(Rclone(Settings("store:", bandwidth=bandwidth), "orders"))
        clock = SimpleNamespace(monotonic=itertools.count(0, 10).__next__, sleep=lambda _s: self.events.append("pause"))
        monkeypatch.setattr(sender, "time", clock)
        monkeypatch.setattr(Rclone, "start", self.start)
        monkeypatch.setattr(http.client, "HTTPConnection", lambda *_address, **_how: self)

    def start(self, *arguments: str, stderr: t.BinaryIO, **_how: object) -> Daemon:
        os.write(stderr.fileno(), self.said)
        self.events.append("start")
        self.limits = [each for each in arguments if "bwlimit" in each]
        return self

    def __enter__(self) -> None:
        pass

    def __exit__(self, *_error: object) -> None:
        self.events.append("wait")

    def kill(self) -> None:
        self.events.append("kill")

    def request(self, _method: str, _path: str, body: str, _headers: object) -> None:
        job = json.loads(body)
        self.stored[job["dstFs"] + job["dstRemote"]] = Path(job["srcFs"], job["srcRemote"]).read_bytes()

    def close(self) -> None:
        pass


@pytest.mark.parametrize(("bandwidth", "limits"), [("", []), ("2M", ["--bwlimit=2M"])])
def test_one_process_stores_all_segments(monkeypatch: pytest.MonkeyPatch, bandwidth: str, limits: list[str]) -> None:
    daemon = Daemon(monkeypatch, bandwidth)
    daemon.sender.send("a", b"1")
    daemon.sender.send("b", b"2")
    daemon.sender.close()
    assert daemon.stored == {"store:orders/a": b"1", "store:orders/b": b"2"}
    assert (daemon.events, daemon.limits) == (["start", "kill", "wait"], limits)


def test_a_failed_upload_is_reported_and_the_next_one_gets_a_new_process(monkeypatch: pytest.MonkeyPatch) -> None:
    daemon = Daemon(monkeypatch)
    daemon.getresponse.side_effect = [SimpleNamespace(status=500, read=lambda: b'{"error": "full"}'), OSError("reset")]
    for reason in ("full", "reset"):
        with pytest.raises(StorageError, match=f"has failed: {reason}"):
            daemon.sender.send("a", b"1")
    assert daemon.events == ["start", "kill", "wait"] * 2


@pytest.mark.parametrize(("code", "pauses"), [(1, 0), (None, 3)])
def test_a_process_that_exits_or_never_listens_is_given_up(
    monkeypatch: pytest.MonkeyPatch, code: int | None, pauses: int
) -> None:
    daemon = Daemon(monkeypatch)
    daemon.said, daemon.poll.side_effect = b"no port", [code] * 9
    with pytest.raises(StorageError, match="rcd has failed: no port"):
        daemon.sender.send("a", b"1")
    assert daemon.events == ["start", *["pause"] * pauses, "kill", "wait"]


@directory_rclone.install()
def test_a_segment_goes_only_to_a_mounted_share_and_is_synced_before_it_gets_its_name(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    sending, synced = sender.Sender(Rclone(Settings(str(tmp_path)), "orders")), []
    segment = tmp_path / "orders/segment"
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append((os.fstat(descriptor).st_ino, segment.exists())))
    with pytest.raises(StorageError):
        sending.send("segment", b"1")
    segment.parent.mkdir()
    sending.send("segment", b"1")
    assert segment.read_bytes() == b"1"
    assert (segment.stat().st_ino, False) in synced
