# SPDX-License-Identifier: GPL-3.0-or-later
"""An export writes one directory on one host, from what the operator has named."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import rclone_setup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backup_export
from tests.doubles.backup_steps import Play, play

__all__ = ["play"]
REPOSITORY = {"eventstore_backup_repository": "/mnt", "eventstore_backup_encryption": False}
TIME = "2020-01-01T00:00:00Z"


@pytest.mark.parametrize(("hosts", "path"), [(["es1"], ""), (["es1", "es2"], "/copy")])
def test_one_directory_on_one_host_must_be_named(play: Play, hosts: list[str], path: str) -> None:
    play.hosts = hosts
    with pytest.raises(ConfigError, match="Nothing was exported"):
        backup_export.write(play.make_task(export_path=path))
    play.call.assert_not_called()


def test_the_host_gets_each_option(play: Play) -> None:
    play.hosts, play.call.side_effect = ["es1"], [None, ["exported"]]
    play.set(**REPOSITORY, eventstore_backup_dir="/b", export_path="/copy", export_owner="es")
    backup_export.write(play.make_task(backup_name="B", restore_until=7, repository_as_of=TIME))
    query, access, dest, owner, _check = play.arguments.values()
    assert (query, dest, owner) == (LogQuery("orders", "/b", ["/es1/db"], backup="B", until="7"), "/copy", "es")
    assert (access.location, access.as_of, "/mnt" in access.settings) == ("/mnt", TIME, True)
    assert play.read_lines() == ["exported"]


@pytest.mark.parametrize("empty", ["", None])
def test_an_empty_point_does_not_mean_the_whole_backup(play: Play, tmp_path: Path, empty: str | None) -> None:
    play.hosts, play.call.side_effect = ["es1"], lambda function, *given, **named: function(*given, **named)
    play.set(eventstore_backup_dir=str(tmp_path), export_path=str(tmp_path / "copy"))
    with pytest.raises(ConfigError, match=r"^restore_until"):
        backup_export.write(play.make_task(backup_name="latest", restore_until=empty))


def test_a_dry_run_ends_where_rclone_is_missing(play: Play) -> None:
    play.hosts, play.call.side_effect = ["es1"], [rclone_setup.Missing()]
    assert backup_export.write(play.make_task(check=True, export_path="/copy", **REPOSITORY)) == {"changed": True}
    assert "rclone would be installed" in play.read_lines()[0]
