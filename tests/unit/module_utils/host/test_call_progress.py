# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller ends a call that shows no progress, so slow work on a large log must show it."""

from __future__ import annotations

import secrets
import socket
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.database import emptiness
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.reader import Log
from ansible_collections.eventstore.cluster.plugins.module_utils.host import call_module, calls
from tests.doubles import logs


def test_listing_and_searching_a_log_are_progress_that_the_controller_can_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    writer, name, marks = logs.Writer(tmp_path / "db"), secrets.token_hex(8), []
    writer.elect()
    writer.write(b"$users")
    writer.close()

    def read_mark() -> None:
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(f"\0{name}")
            marks.append(client.recv(1000).splitlines()[2])

    def serve(_call: str, **_how: bool) -> dict[str, str]:
        read_mark()
        log = Log(tmp_path / "db")
        read_mark()
        events = list(log.read_events(0))
        read_mark()
        emptiness.Search().shows_use(events)
        read_mark()
        return {"answer": ""}

    monkeypatch.setenv(meter.VARIABLE, name)
    monkeypatch.setattr(calls, "serve", serve)
    monkeypatch.setattr(call_module, "DiscreetModule", mock.MagicMock())
    monkeypatch.setattr(call_module, "finish", lambda _module, work: work())
    call_module.main()
    assert marks[0] != marks[1]
    assert marks[2] != marks[3]
