# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller fetches and prints of a backup."""

from __future__ import annotations

import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_backup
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
    monkeypatch.setattr(windows_host, "WindowsHost", lambda *_given, is_dry_run: is_dry_run)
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
    ],
)
def test_only_what_was_done_is_printed(plugin: object, result: Result, check: bool, text: str) -> None:
    assert "".join(make_action(plugin, {}, check=check).describe(result)) == text
