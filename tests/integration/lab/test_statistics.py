# SPDX-License-Identifier: GPL-3.0-or-later
"""An idle node up to 5.0 fills its log with statistics, and still counts as empty."""

from __future__ import annotations

import contextlib
import uuid
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import emptiness
from tests.integration.lab.modern_nodes import build
from tests.integration.lab.nodes import Nodes, until
from tests.support.lab_site import append

IP = "127.0.48.11"


def test_an_idle_node_stays_empty_until_a_client_writes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(emptiness, "LONGEST_BYTES", 50_000)
    with contextlib.closing(Nodes(build("3.4.0", tmp_path), tmp_path, [IP], ClusterSize=1)) as nodes:
        nodes.environment["LAB_STATISTICS_S"] = "0.05"
        nodes.start(1)
        writer = nodes.data(1) / "writer.chk"
        until("the log has grown", lambda: int.from_bytes(writer.read_bytes(), "little") > 100_000)
        assert emptiness.is_empty(nodes.data(1))
        assert append(f"{IP}:2113", str(uuid.uuid4())) == 201
        assert not emptiness.is_empty(nodes.data(1))
