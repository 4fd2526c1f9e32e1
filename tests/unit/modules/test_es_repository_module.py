# SPDX-License-Identifier: GPL-3.0-or-later
"""es_repository begins, forgets and removes only what it is asked to."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from tests.conftest import RunModule
from tests.doubles import directory_rclone


@directory_rclone.install()
def test_each_change_needs_its_own_argument(
    tmp_path: Path, run_module: RunModule, monkeypatch: pytest.MonkeyPatch
) -> None:
    def run(*, check: bool = False, **given: object) -> dict[str, t.Any]:
        usual = {"cluster": "orders", "config": str(config), "settings": Settings(str(tmp_path / "share")).to_text()}
        return run_module("es_repository", {**usual, **given}, check=check)

    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    config = tmp_path / "repository.json"
    assert run(forget=True)["needs"] == "repository"
    assert run(create=True, check=True)["changed"]
    assert run(check=True)["lines"][0].startswith("Would begin a new")
    assert not run(create=True, state="checked")["changed"]
    assert not (tmp_path / "share").exists()
    (tmp_path / "share/order").mkdir(parents=True)
    assert f"Began a new backup repository at {tmp_path}/share/orders, beside order/." in run(create=True)["lines"][0]
    assert ("lines" in run(), run(database="")["lines"][0].endswith("has no backup.")) == (False, True)
    begun = run()["id"]
    (tmp_path / "share").rename(tmp_path / "unmounted")
    assert not run(settings="")["changed"]
    assert run(state="absent", check=True)["changed"]
    assert run(state="recalled")["id"] == begun
    run(state="absent")
    assert not config.exists()
