# SPDX-License-Identifier: GPL-3.0-or-later
"""What a clone refuses, and which passwords it replaces. No server is started."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import users
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice.sources import LogQuery
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging import clone
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import clone_task
from tests.doubles.calls import call_here
from tests.unit.module_utils.recovery.restore.staging import test_clone
from tests.unit.module_utils.recovery.restore.staging.test_clone import Host, read_files

host = test_clone.host
ENDPOINTS = [{"name": "a", "address": "127.0.0.1:9"}, {"name": "b", "address": "localhost:9", "server_name": "stage2"}]
TASK: dict[str, t.Any] = {
    "name": "a",
    "source": "orders",
    "backup": "1-es2-database",
    "version": "3.4.0",
    "executable": "/nonexistent",
}
TASK |= {
    "user": "admin",
    "password": "new-secret",
    "users": [],
    "cluster": {"name": "staging", "endpoints": ENDPOINTS, "tls": None},
}


def make_order(given: t.Mapping[str, t.Any]) -> clone_task.Order:
    task = {"user": "admin", "path": "", "options": {}, "timeout": 60, "draft": "", "backup_password": "", **given}
    admin = users.Wanted(task["user"], task["password"])
    return clone_task.Order(
        task["name"],
        {"tls": None, **task["cluster"]},
        LogQuery(task["source"], task["path"], backup=task["backup"]),
        Software(task["executable"], task["version"], task["options"]),
        clone_task.Logins(admin, users.read(task["users"], admin.name), task["backup_password"]),
        task["timeout"],
        task["draft"],
    )


def make_copy(given: t.Mapping[str, t.Any], *, check: bool = False) -> dict[str, t.Any]:
    """Return the copy as a dictionary, or the facts of its error."""
    try:
        return dict(call_here(clone_task.make_copy, make_order(given), check=check)._asdict())
    except EventStoreError as error:
        return dict(error.facts())


def read_access(**given: object) -> t.Any:
    return clone_task.read_access(make_order({**TASK, **given}))


def test_the_passwords_are_replaced_wherever_nodes_have_users(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(clone_task.tls, "build_context_from_pem", str.upper)
    assert read_access(version="26.1.0") is None
    assert read_access()[1:] == ("new-secret", [], None, "127.0.0.1", False)
    given = {"backup_password": "old", "cluster": {**TASK["cluster"], "tls": {"ca": "pem"}}}
    access = read_access(version="26.1.0", name="b", **given)
    assert (access.admin.password, *access[1:]) == ("new-secret", "old", [], "PEM", "stage2", False)


@pytest.mark.parametrize(("password", "reason"), [(None, "is missing"), ("pässword", "locked out")])
def test_a_clone_needs_a_new_password_that_works(password: str | None, reason: str) -> None:
    with pytest.raises(ConfigError, match=reason):
        read_access(password=password, version="21.10.0", cluster={**TASK["cluster"], "tls": {"ca": ""}})


@pytest.mark.parametrize("is_draft", [False, True])
def test_only_a_real_run_writes(host: Host, tmp_path: Path, is_draft: bool) -> None:
    task = {**TASK, "path": str(tmp_path / "backups"), "options": host.software.options}
    if is_draft:
        task["draft"] = Blueprint(host.stage().journal.purpose, "orders", "3.4.0", "", {"writer.chk": 1500}).pack()
    else:
        host.back_up()
    before = read_files(tmp_path)
    assert (make_copy(task, check=True)["backup"], read_files(tmp_path)) == ("", before)
    result = make_copy(task)
    assert (result["changes"], bool(result["blueprint"])) == (["admin: password"], is_draft)
    assert (tmp_path / "backups/staging" / result["backup"]).exists() != is_draft


def test_a_dry_run_reports_what_would_keep_the_node_from_starting(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    task = {**TASK, "path": str(host.back_up().path.parents[1]), "options": {}}
    assert "may not start" in make_copy({**task, "version": "26.1.0"}, check=True)["msg"]
    monkeypatch.setattr(clone, "require_keys", lambda *_any: ["unknown keys"])
    assert make_copy(task, check=True)["warnings"] == ["unknown keys"]
