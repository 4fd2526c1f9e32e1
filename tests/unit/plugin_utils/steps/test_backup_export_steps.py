# SPDX-License-Identifier: GPL-3.0-or-later
"""An export writes one directory on one host, from what the operator has named."""

from __future__ import annotations

import contextlib
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import rclone_setup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backup_export
from tests.doubles import logs
from tests.doubles.backup_steps import Play, play
from tests.doubles.database import back_up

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


@pytest.mark.parametrize("newest", ["es1", "es2", "controller", "silent"])
def test_latest_is_the_newest_backup_of_all_hosts(play: Play, tmp_path: Path, monkeypatch, newest: str) -> None:
    log = logs.Writer(tmp_path / "db", chunk_size=4096)
    log.elect()
    for number, place in enumerate(("es1", "es3", newest)):
        log.write(b"orders", number)
        back_up(log.close(), tmp_path / place, f"2020010{number + 1}T000000Z", "26.1.0")
    for host, variables in play.hostvars.items():
        variables.update(eventstore_backup_dir=str(tmp_path / host), eventstore_backup_fetch=f"{tmp_path}/controller")
    play.hosts, play.call.side_effect = ["es1"], lambda function, *given, **named: function(*given, **named)
    monkeypatch.setattr(backup_export.transfer, "Machine", lambda _task: backup_export.transfer.Controller())
    monkeypatch.setattr(backup_export, "visit_host", lambda *_given: contextlib.nullcontext())

    def call_on(host: str, *call: object) -> object:
        if (host, newest) == ("es2", "silent"):
            raise ModuleFailed({"msg": "unreachable"})
        return play.call(*call)

    task = play.make_task(backup_name="latest", export_path=str(tmp_path / "copy"))
    task.call_on = mock.Mock(side_effect=call_on)
    if newest == "silent":
        with pytest.raises(ServiceError, match="es2 did not answer"):
            backup_export.write(task)
        assert not (tmp_path / "copy").exists()
    else:
        backup_export.write(task)
        assert (tmp_path / "copy/writer.chk").read_bytes() == (tmp_path / "db/writer.chk").read_bytes()
        assert (tmp_path / "copy/truncate.chk").is_file()
