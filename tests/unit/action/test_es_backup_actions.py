# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller fetches and prints of a backup, and when it may ignore a host that cannot list its own."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_backup
from ansible_collections.eventstore.cluster.plugins.action.internal import es_backup_info, es_backup_proof
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import HostError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common import windows_host
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import Result, TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import backups

MADE = {"directory": "/b", "position": 1, "size": 9, "copied": 9, "seconds": 1}


def make_action(plugin: t.Any, result: Result, *, check: bool = False, **arguments: object) -> t.Any:
    """Return an action whose module gives this result."""
    action = plugin.ActionModule(SimpleNamespace(args=arguments, check_mode=check, async_val=0), *[None] * 5)
    action.variables, action.run_module = {}, lambda **_how: dict(result)
    return action


def test_only_a_finished_backup_is_fetched_and_with_the_number_to_keep(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    fetch = Mock(side_effect=[tmp_path, OSError("full")])
    monkeypatch.setattr(es_backup, "transfer", SimpleNamespace(fetch=fetch, Machine=id))
    for result, path in ((MADE, ""), ({"directory": "/b"}, str(tmp_path))):
        action = make_action(es_backup, result, fetch=path, local=False)
        assert (action.run_on_posix(), action._task.args["local"]) == (result, bool(path))
    action = make_action(es_backup, MADE, fetch=str(tmp_path), keep="30")
    assert action.run_on_posix()["fetched"] == str(tmp_path)
    assert fetch.call_args.args[1:] == ("/b", str(tmp_path), 30)
    with pytest.raises(TaskFailure, match="is in /b of the host, but was not copied"):
        action.run_on_posix()


def test_a_backup_on_windows_is_fetched_but_has_no_repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(windows_host, "WindowsHost", lambda *_given, check_mode: check_mode)
    monkeypatch.setattr(es_backup.ExclusiveAction, "run_on_windows", lambda _action: dict(MADE))
    monkeypatch.setattr(backups, "fetch_backup", fetch := Mock(return_value=tmp_path))
    make_action(es_backup, {}, fetch=str(tmp_path)).run_on_windows()
    fetch.assert_called_once_with(False, "/b", str(tmp_path), 7)
    with pytest.raises(TaskFailure, match="needs Linux"):
        make_action(es_backup, {}, repository="settings").run_on_windows()


@pytest.mark.parametrize(
    ("plugin", "result", "check", "text"),
    [
        (es_backup, MADE, False, "backup up to position 1, 9 B, 9 B of them new, in 1.0 s: /b"),
        (es_backup, {"size": 9, "directory": "/b"}, True, "a backup would copy about 9 B to /b"),
        (es_backup, {"size": 9, "uploaded": "B"}, False, "backup B is in the repository"),
        (es_backup, {}, True, ""),
        (es_backup_proof, {"seconds": 1, "msg": "intact"}, False, "intact; 1.0 s"),
        (
            es_backup_proof,
            {**MADE, "backup": "B", "event": ""},
            False,
            "a node started with backup B has its log up to 1; 1.0 s",
        ),
        (es_backup_proof, {"backup": "B"}, True, "backup B would be verified"),
        (es_backup_proof, {"backup": ""}, True, ""),
    ],
)
def test_only_what_was_done_is_printed(plugin: object, result: Result, check: bool, text: str) -> None:
    assert "".join(make_action(plugin, {}, check=check).describe(result)) == text


def test_only_a_brief_listing_hides_a_failure() -> None:
    assert make_action(es_backup_info, {"failed": True}).run_on_posix() == {"failed": True}
    assert make_action(es_backup_info, {"failed": True}, brief=True).run_on_posix() == {"changed": False}
    assert make_action(es_backup_info, {"last": {}}, brief=True).run_on_posix() == {"last": {}}


def test_a_windows_host_that_cannot_list_is_not_one_without_backups(monkeypatch: pytest.MonkeyPatch) -> None:
    def ask(**given: object) -> t.Any:
        return make_action(es_backup_info, {}, cluster="orders", **given).on_windows(SimpleNamespace(name="es1"))

    monkeypatch.setattr(backups, "has_backup", lambda _host, _path, _cluster, name: name == "B")
    monkeypatch.setattr(backups, "describe_backups", Mock(side_effect=HostError("silent")))
    assert (ask(backup="B")["exists"], ask(brief=True)) == (True, {"changed": False})
    with pytest.raises(HostError, match="silent"):
        ask()
    with pytest.raises(HostError, match="does not run on Windows"):
        ask(command="list")
