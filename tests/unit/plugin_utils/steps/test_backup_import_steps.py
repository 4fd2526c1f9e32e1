# SPDX-License-Identifier: GPL-3.0-or-later
"""An import takes one copy on one host, and puts it where the inventory has the backups."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.importing.imported_backup import (
    Imported,
    Request,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backup_import
from tests.doubles.backup_steps import Play, play

__all__ = ["play"]


@pytest.mark.parametrize(("hosts", "path"), [(["es1"], ""), (["es1", "es2"], "/copy")])
def test_one_copy_on_one_host_must_be_named(play: Play, hosts: list[str], path: str) -> None:
    play.hosts = hosts
    with pytest.raises(ConfigError, match="Nothing was imported"):
        backup_import.import_copy(play.make_task(import_path=path))
    play.call.assert_not_called()


@pytest.mark.parametrize(("location", "settings"), [("", ""), ("/mnt", "/etc/es/repository.json")])
def test_the_host_gets_the_places_of_the_inventory(play: Play, location: str, settings: str) -> None:
    play.hosts = ["es1"]
    play.call.return_value = Imported("B", "/b", "/copy", "id", "", 1, 0, 1, 1, ["short"], is_changed=True)
    task = play.make_task(import_path="/copy", eventstore_backup_dir="/b", eventstore_backup_repository=location)
    assert backup_import.import_copy(task) == {"changed": True, "warnings": ["short"]}
    assert play.arguments["request"] == Request(Path("/copy"), "/b", "orders", "26.1.0", "/es1/db", settings)
    assert play.read_lines()[-1] == "es1: it was imported as backup B"


def test_the_host_expands_the_directory_of_backups(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", "/var/lib/es")
    assert Request(Path("/copy"), "~/backups", "orders", "").backups.path == Path("/var/lib/es/backups/orders")
