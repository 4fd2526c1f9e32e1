# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that has missed a restore stays down, and no other node does."""

from __future__ import annotations

import asyncio
import json
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from es_manager import histories
from es_manager.process import Node

# The later restore is of the older backup.
EARLIER, LATER = "backup-2@900@20261201T000000Z", "backup-1@500@20261202T000000Z"
DOWN, PEER = Endpoint("192.0.2.2", 30777), Endpoint("192.0.2.3", 30777)


def make_node(db: Path, history: str, process: t.Any = None) -> Node:
    db.mkdir(exist_ok=True)
    if history:
        (db / "log-history").write_text(f"{'0' * 32} {history} 24.10.14\n")
    return Node("database", (), db / "out", data=(db, db / "index"), process=process)


def test_a_manager_reports_only_the_known_histories_of_running_nodes(tmp_path: Path) -> None:
    running: t.Any = object()
    nodes = [make_node(tmp_path / f"of-{history}", history, running) for history in ("", "unknown", EARLIER)]
    nodes += [make_node(tmp_path, LATER), Node("in memory", (), tmp_path, process=running)]
    assert histories.list_running(nodes) == [EARLIER]


@pytest.mark.parametrize(
    ("own", "status", "answer", "dns", "is_held"),
    [
        ("original", 200, [EARLIER], "", True),
        (EARLIER, 200, [1, "original", LATER], "works", True),
        (EARLIER, 200, [LATER], "fails", False),
        (EARLIER, 404, [LATER], "", False),
        (EARLIER, 200, {LATER: 1}, "", False),
        (LATER, 200, ["original", EARLIER, LATER], "", False),
        ("unknown", 200, [LATER], "", False),
    ],
)
def test_only_a_later_restore_on_another_host_keeps_a_node_down(
    tmp_path: Path, monkeypatch, own, status, answer, dns, is_held
) -> None:
    async def request(_method: str, peer: Endpoint, _path: str, **_how: object) -> SimpleNamespace:
        if peer != PEER:
            raise GossipError("no answer")
        return SimpleNamespace(status=status, body=json.dumps(answer).encode())

    def resolve(name: str, **_how: object) -> list[str]:
        assert dns, "seeds need no DNS"
        if name == "fails":
            raise GossipError("no answer")
        return [DOWN.host, PEER.host]

    monkeypatch.setattr(histories.client, "request", request)
    monkeypatch.setattr(histories.discovery, "resolve", resolve)
    monkeypatch.setattr(histories, "TIMEOUT_S", 600)
    options = {"DiscoverViaDns": bool(dns), "ClusterDns": dns, "ClusterGossipPort": 30777, "GossipSeed": [DOWN, PEER]}
    manager: t.Any = SimpleNamespace(value=options.get)
    reason = asyncio.run(histories.find_later_restore(manager, make_node(tmp_path, own)))
    assert (bool(reason), PEER.host in reason) == (is_held, is_held)
