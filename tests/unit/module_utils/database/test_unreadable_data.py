# SPDX-License-Identifier: GPL-3.0-or-later
"""A database with a file that its disk cannot read."""

from __future__ import annotations

import errno
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import data_directory
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import preflight
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import roles
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import admission
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting.place import Place
from tests.doubles.database import Database


def spoil(monkeypatch: pytest.MonkeyPatch, name: str, number: int = errno.EIO) -> None:
    def fail(path: str, *given: t.Any, **named: t.Any) -> t.Any:
        if os.path.basename(path) == name:
            raise OSError(number, os.strerror(number))
        return open(path, *given, **named)

    monkeypatch.setattr(data_directory, "open", fail, raising=False)


@pytest.fixture
def db(tmp_path: Path) -> str:
    Database(tmp_path).write(1500)
    return str(tmp_path)


@pytest.mark.parametrize("number", [errno.EIO, errno.EBADMSG, errno.ENODATA])
@pytest.mark.parametrize("name", ["writer.chk", "chunk-000000.000000"])
def test_the_file_is_named(db: str, monkeypatch: pytest.MonkeyPatch, name: str, number: int) -> None:
    spoil(monkeypatch, name, number)
    with pytest.raises(ServiceError, match=f"{name} is corrupt: it cannot be read.*repair"):
        data_directory.find(db)
    found = data_directory.find(db, salvage=True)
    assert found
    assert found.unreadable == (name,)


def test_its_node_has_data_and_is_corrupt(db: str, monkeypatch: pytest.MonkeyPatch) -> None:
    spoil(monkeypatch, "writer.chk")
    node = admission.read_node(Place(f"{db}/node.yaml", db, f"{db}/index", False, "Db"))
    assert (node.is_new, node.corruption) == (False, ["writer.chk cannot be read"])


def test_a_missing_permission_is_no_damage(db: str, monkeypatch: pytest.MonkeyPatch) -> None:
    spoil(monkeypatch, "writer.chk", errno.EACCES)
    with pytest.raises(ServiceError, match="--become"):
        data_directory.find(db, salvage=True)


def test_no_copy_is_known_to_hold_a_log_of_unknown_length(db: str, monkeypatch: pytest.MonkeyPatch) -> None:
    copy = data_directory.find(db)
    spoil(monkeypatch, "writer.chk")
    original = data_directory.find(db, salvage=True)
    assert copy
    assert original
    assert not copy.holds(original)


@pytest.mark.parametrize("name", ["writer.chk", "epoch.chk"])
def test_a_voter_whose_position_is_unreadable_does_not_pass_for_one_that_lags(
    db: str, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    """The other former voter that has all events stays, and two that lack some would be a majority."""
    node = t.cast("t.Any", {"options": {"Db": db}, "environment": {}, "config": f"{db}/node.yaml"})
    whole = preflight._inspect_data(node, is_running=False, is_given_up=False)
    spoil(monkeypatch, name)
    unreadable = preflight._inspect_data(node, is_running=False, is_given_up=False)
    assert unreadable["has_data"]
    behind = {**whole, "log_end": whole["log_end"] - 1}
    seen = {"a": unreadable, "b": whole, "c": behind, "d": behind}
    former = {host: {"role": "voting", "running": False} for host in "abc"}
    monkeypatch.setattr(roles, "index_own_nodes", lambda _looks: former)
    monkeypatch.setattr(roles, "index_seen_nodes", lambda _looks: seen)
    monkeypatch.setattr(roles, "list_voting_nodes", lambda _plan: list("bcd"))
    assert not roles._is_safely_stopped(t.cast("t.Any", {"quorum_size": 2}), {})
