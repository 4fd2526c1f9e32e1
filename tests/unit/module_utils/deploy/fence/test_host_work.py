# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of a host changes only when it differs, and never in a dry run."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.config.certificates import installed
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.fence import firewall, host_work
from tests.unit.module_utils.deploy.fence.test_fence import make_fence


def test_the_record_is_written_once_and_removed_only_on_request(tmp_path: Path) -> None:
    directory, path = str(tmp_path), tmp_path / "fence.json"
    assert host_work.replace_record(directory, make_fence()).is_changed
    inode = path.stat().st_ino
    assert not host_work.replace_record(directory, make_fence()).is_changed
    assert host_work.replace_record(directory, None, check=True).is_changed
    assert (host_work.read_record(directory), path.stat().st_ino) == (make_fence(), inode)
    assert [host_work.replace_record(directory, None).is_changed for _run in (1, 2)] == [True, False]
    assert not path.exists()


def test_a_host_reports_its_rules_its_closed_peers_and_its_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(firewall, "read_rules", lambda: "-A INPUT -s 10.0.0.1/32 -j DROP")
    monkeypatch.setattr(firewall, "is_reached", lambda address: address == "near")
    monkeypatch.setattr(installed, "read_common_name", lambda path, password: f"{path} with {password}")
    assert host_work.count_rules(["10.0.0.1", "10.0.0.2"]) == {"10.0.0.1": 1, "10.0.0.2": 0}
    assert host_work.list_closed(["near", "far"]) == ["far"]
    assert host_work.read_common_name("a", password=None) == "a with None"
