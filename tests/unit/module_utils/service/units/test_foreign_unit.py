# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node has from its former unit, and would lose when a take-over stops that unit."""

from __future__ import annotations

import os
import resource
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs, programs
from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import systemd
from ansible_collections.eventstore.cluster.plugins.module_utils.service.units import foreign_unit


@pytest.fixture
def shown(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> dict[str, str]:
    """The properties that systemd shows of the unit."""
    found: dict[str, str] = {}
    monkeypatch.setattr(systemd, "UNITS", tmp_path)
    monkeypatch.setattr(systemd, "show", lambda _unit, *names: {name: found.get(name, "") for name in names})
    return found


def test_neither_a_credential_nor_our_own_drop_in_is_listed(shown: dict[str, str], tmp_path: Path) -> None:
    (tmp_path / "store").write_text("SetCredential=key:s3cret\nExecStop=/bin/flush\n")
    (tmp_path / "ours.conf").write_text(f"{systemd.MARK}[Service]\nNice=1\n")
    shown["DropInPaths"] = f"{tmp_path}/ours.conf"
    assert foreign_unit.read_lines([tmp_path / "ours.conf"]) == {"Nice": ["1"]}
    assert foreign_unit.read_settings("store", f"{tmp_path}/store", None) == [
        "SetCredential=key ...",
        "ExecStop=/bin/flush",
    ]


def test_only_a_limit_above_ours_would_be_lost(shown: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    for shown["LimitNOFILE"], lost in (("32768", []), ("infinity", ["LimitNOFILE=infinity"])):
        assert foreign_unit.read_settings("store", os.devnull, None) == lost
    monkeypatch.setattr(foreign_unit, "OPEN_FILES", 0)
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    assert foreign_unit.read_settings("store", os.devnull, os.getpid()) == [f"LimitNOFILE={limit}"]


@pytest.mark.usefixtures("shown")
def test_a_process_that_is_exiting_has_no_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Path, "read_text", lambda *_given: "")
    assert foreign_unit.read_settings("store", os.devnull, os.getpid()) == []


def test_the_variables_that_every_unit_has_are_not_the_nodes(
    shown: dict[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    shown["Environment"], own = "LANG=C", {"LANG": "C", "OF_SCRIPT": "1"}
    monkeypatch.setattr(programs, "said", lambda *_words: "OF_ALL=1")
    monkeypatch.setattr(procfs, "environment", lambda _pid: {**own, "OF_ALL": "1", "INVOCATION_ID": "1"})
    assert foreign_unit.read_variables("store", os.getpid()) == own


def test_a_unit_that_stops_with_the_node_is_told_apart_from_one_that_only_waits(shown: dict[str, str]) -> None:
    shown |= {"RequiredBy": "shop.service", "Before": "shop.service report.service multi-user.target"}
    assert systemd.find_dependants("store") == ["shop.service"]
    assert foreign_unit.find_followers("store") == ["report.service"]
