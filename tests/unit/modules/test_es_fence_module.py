# SPDX-License-Identifier: GPL-3.0-or-later
"""es_fence changes the record of a machine only when it is given one, and never in a dry run."""

from __future__ import annotations

import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import installed
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence import firewall
from ansible_collections.eventstore.cluster.plugins.modules.internal import es_fence
from tests.conftest import RunModule
from tests.unit.module_utils.deploy.fence.test_fence import make_fence


def test_the_record_is_written_once_and_removed_only_on_request(tmp_path: Path, run_module: RunModule) -> None:
    def run(**work: object) -> dict[str, t.Any]:
        return es_fence.run({"directory": str(tmp_path), **work}, check_mode=False)

    path = tmp_path / "fence.json"
    assert run(fence=make_fence())["changed"]
    inode = path.stat().st_ino
    assert not run(fence=make_fence())["changed"]
    assert run_module("es_fence", {"work": json.dumps({"directory": str(tmp_path), "fence": None})}, check=True)[
        "changed"
    ]
    assert (run(), path.stat().st_ino) == ({"fence": make_fence()}, inode)
    assert [run(fence=None)["changed"], run(fence=None)["changed"], path.exists()] == [True, False, False]


def test_a_machine_reports_its_rules_its_closed_peers_and_its_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(firewall, "read_rules", lambda: "-A INPUT -s 10.0.0.1/32 -j DROP")
    monkeypatch.setattr(firewall, "is_reached", lambda address: address == "near")
    monkeypatch.setattr(installed, "read_common_name", lambda path, password: f"{path} with {password}")
    assert es_fence.run({"addresses": ["10.0.0.1", "10.0.0.2"]}, check_mode=True) == {
        "blocked": {"10.0.0.1": 1, "10.0.0.2": 0}
    }
    assert es_fence.run({"peers": ["near", "far"]}, check_mode=True) == {"closed": ["far"]}
    assert es_fence.run({"certificate": "a", "password": "b"}, check_mode=True) == {"common_name": "a with b"}
