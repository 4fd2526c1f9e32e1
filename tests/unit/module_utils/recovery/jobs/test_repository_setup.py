# SPDX-License-Identifier: GPL-3.0-or-later
"""A host begins and forgets a repository only if it is permitted to."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import repository_setup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs.repository_setup import SetupRequest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    contents,
    host_setup,
    rclone_setup,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.host_setup import SetupPermissions
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.doubles import directory_rclone
from tests.doubles.shared_repository import Bucket

CREATES = SetupPermissions(creates=True)


@directory_rclone.install()
def test_each_change_needs_its_own_permission(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def run(*, check: bool = False, **given: t.Any) -> t.Any:
        return repository_setup.set_up(usual._replace(**given), check=check)

    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    usual = SetupRequest(Settings(str(tmp_path / "share")), "orders", tmp_path / "repository.json")
    assert run(leave=SetupPermissions(forgets=True)).is_missing
    assert run(leave=CREATES, check=True).is_changed
    assert run(check=True).lines[0].startswith("Would begin a new")
    repository_setup.check_first(usual._replace(leave=CREATES))
    assert not (tmp_path / "share").exists()
    (tmp_path / "share/order").mkdir(parents=True)
    assert f"Began a new backup repository at {tmp_path}/share/orders, beside order/." in run(leave=CREATES).lines[0]
    assert (run().lines, run(database="").lines[0].endswith("has no backup.")) == ([], True)
    begun = run().id
    (tmp_path / "share").rename(tmp_path / "unmounted")
    assert host_setup.recall(usual.wanted.location, "orders", usual.path) == begun


def test_the_advice_for_another_database_suits_an_unmanaged_node(bucket: Bucket, monkeypatch) -> None:
    (site := bucket.deploy("es1")).write("a")
    site.back_up()
    monkeypatch.setattr(rclone_setup, "provide", mock.Mock(return_value=None))
    monkeypatch.setattr(host_setup, "set_up", mock.Mock(return_value=host_setup.SetupOutcome(id="a")))
    wanted = Settings(str(bucket.root.parent))
    request = SetupRequest(wanted, "orders", Path(bucket.settings), database="another", is_unmanaged=True)
    assert "backup_export" in str(repository_setup.set_up(request, check=True))


def test_the_verification_of_a_former_repository_is_forgotten(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rclone_setup, "provide", mock.Mock(return_value=None))
    monkeypatch.setattr(contents, "describe_new", mock.Mock())
    (note := bucket.folder / move_aside.LAST_PROOF).touch()
    for name, check, stays in (
        ("bucket", False, True),
        ("bucket", False, True),
        ("new", True, True),
        ("new", False, False),
    ):
        wanted = Settings(str(bucket.folder / name))
        request = SetupRequest(wanted, "orders", Path(bucket.settings), CREATES, data=[str(bucket.folder)])
        repository_setup.set_up(request, check=check)
        assert note.exists() == stays
