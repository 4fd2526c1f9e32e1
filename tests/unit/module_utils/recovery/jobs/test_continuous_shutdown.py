# SPDX-License-Identifier: GPL-3.0-or-later
"""An orderly shutdown of a host uploads the end of the log, and no other stop of the service waits for that."""

from __future__ import annotations

import contextlib
import signal
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous, results, timers, units
from tests.doubles.shared_repository import Bucket
from tests.unit.module_utils.recovery.jobs.test_continuous_stopped import ALL, Host, keep_open

if t.TYPE_CHECKING:
    pass


@pytest.fixture
def host(bucket: Bucket) -> Host:
    (site := bucket.deploy("es1")).write("a")
    site.back_up()
    return Host(site)


def shut_down(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run the service, which gets SIGTERM between two rounds that are an hour apart."""

    def pause(_interval_s: float) -> float:
        handler = signal.getsignal(signal.SIGTERM)
        assert callable(handler)
        handler(signal.SIGTERM, None)
        return 0.001

    monkeypatch.setattr(timers, "is_machine_staying_up", lambda: False)
    monkeypatch.setattr(continuous, "_make_uploader", lambda *_given: host.uploader)
    monkeypatch.setattr(host.uploader, "compute_pause", pause)
    given: t.Any = {"schedules": {"continuous": "1h"}, "repository": "", "nodes": [{"data": str(host.site.db)}]}
    continuous.run(given, [])


@pytest.mark.parametrize("has_just_looked", [False, True])
def test_a_shutdown_uploads_the_end_of_the_log(host: Host, monkeypatch, has_just_looked: bool) -> None:
    if has_just_looked:
        host.uploader.run_round()
    host.site.write("i")
    shut_down(host, monkeypatch)
    assert host.bucket.restore_latest() == [*ALL, "i"]
    assert "uploaded to its end" in results.read_results(host.site.db)["continuous"]["text"]


def test_the_last_upload_waits_for_a_node_that_still_runs(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    with contextlib.ExitStack() as node:
        node.enter_context(keep_open(host.site.db / "writer.chk", "r+b"))

        def stop_node(seconds: float) -> None:
            if seconds == continuous.LOOK_S:
                host.site.write("i")
                node.close()

        monkeypatch.setattr(continuous, "time", mock.Mock(wraps=continuous.time, sleep=stop_node))
        shut_down(host, monkeypatch)
    assert host.bucket.restore_latest() == [*ALL, "i"]


def test_storage_that_is_down_is_tried_once(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    with mock.patch.object(continuous.Sender, "send", side_effect=StorageError("down")) as send:
        shut_down(host, monkeypatch)
    assert (send.call_count, results.read_results(host.site.db)["continuous"]["text"]) == (1, "down")


def test_a_restart_of_the_service_ends_it_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(timers, "is_machine_staying_up", lambda: True)
    monkeypatch.setattr(signal, "raise_signal", mock.Mock(side_effect=SystemExit))
    with continuous._notice_shutdown():
        handler = signal.getsignal(signal.SIGTERM)
        assert callable(handler)
        with pytest.raises(SystemExit):
            handler(signal.SIGTERM, None)
        assert signal.getsignal(signal.SIGTERM) == signal.SIG_DFL


@pytest.mark.parametrize(
    ("repository", "is_single", "order"),
    [
        ("", True, ["After=srv-my\\x2ddb.mount srv.mount", "Before=node.service"]),
        ("", False, ["After=srv-my\\x2ddb.mount srv.mount node.service"]),
        ("/.a b", True, ["After=\\x2ea\\x20b.mount srv-my\\x2ddb.mount srv.mount"]),
    ],
)
def test_the_unit_is_ordered_and_limited_but_bound_to_nothing(repository: str, is_single: bool, order: list[str]):
    lines = units.order_uploader(["node"], ["/srv/my-db"], repository, is_single=is_single)
    texts = units.render_units("es", ["program"], {"continuous": "10s", "backup": "daily"}, lines)
    assert lines.splitlines() == order
    assert (lines in texts["es-continuous.service"], lines in texts["es-backup.service"]) == (True, False)
    assert {"KillMode=mixed", "TimeoutStopSec=25"} < set(texts["es-continuous.service"].splitlines())
