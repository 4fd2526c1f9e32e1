# SPDX-License-Identifier: GPL-3.0-or-later
"""Windows and Linux find the same TCP clients in the same logs."""

from __future__ import annotations

import contextlib
import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade.obstacles import clients
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import windows_clients
from tests.unit.plugin_utils.windows.in_memory import MemoryHost


def as_text(security: str, address: str) -> bytes:
    return f"[PID:1] External TCP connection accepted: [{security}, {address}:3, L10.0.0.1:1113, {{c6}}].\r\n".encode()


def as_json(security: str, address: str) -> bytes:
    fields = {"serviceType": "External", "securityType": security, "remoteEndPoint": f"{address}:3"}
    return json.dumps({"@mt": "{serviceType} TCP connection accepted: [...]", **fields}).encode()


LOGS = {
    **{f"2027-01-0{day}/a-cluster-node.log": b"" for day in range(2, 8)},
    "2027-01-01/a-cluster-node.log": as_text("Normal", "10.9.0.9"),  # the eighth day
    "2027-01-08/a-cluster-node.log": as_text("Normal", "10.9.0.1") * 2 + as_text("Secure", "10.9.0.2"),
    "a-cluster-node/log20270108.json": as_json("Secure", "10.9.0.3"),
    "a-cluster-node/log-err20270108.json": as_json("Secure", "10.9.0.9"),
    "b-cluster-node/log.json": as_json("Secure", "10.9.0.6"),  # of 20.6 to 21.6
}
LOGGED = [("10.9.0.1", False), ("10.9.0.2", True), ("10.9.0.3", True), ("10.9.0.6", True)]
SOCKETS = "Established 10.0.0.1:1115 10.9.0.4:5|Established 10.0.0.1:2113 10.9.0.5:5|Established [::1]:7 [::1]:1113"


def find(monkeypatch: pytest.MonkeyPatch, log: str) -> tuple[list[tuple[str, bool]], list[str]]:
    host = MemoryHost({"d:\\logs\\" + name.replace("/", "\\"): content for name, content in LOGS.items()})
    host.answers["EsConnections"] = f"CONNECTIONS:{SOCKETS}"
    monkeypatch.setattr(windows_clients, "visit_host", lambda *_given: contextlib.nullcontext())
    monkeypatch.setattr(windows_clients, "WindowsHost", lambda *_given, **_more: host)
    found, unchecked = windows_clients.find_clients(t.cast("t.Any", None), "win1", 1113, log, 1115)
    return [(client["address"], client["has_tls"]) for client in found], unchecked


def test_windows_reads_the_sockets_and_the_logs(monkeypatch: pytest.MonkeyPatch) -> None:
    assert find(monkeypatch, "d:\\logs") == ([("10.9.0.4", True), *LOGGED], [])


def test_a_log_that_cannot_be_read_is_reported_as_not_checked(monkeypatch: pytest.MonkeyPatch) -> None:
    found, (unchecked,) = find(monkeypatch, "d:\\missing")
    assert found == [("10.9.0.4", True)]
    assert unchecked.startswith("The TCP clients in the log of win1:")


def test_linux_reads_the_same_logs(tmp_path: Path) -> None:
    for name, content in LOGS.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(content)
    assert [(client["address"], client["has_tls"]) for client in clients.find_on_host(1, tmp_path)] == LOGGED
