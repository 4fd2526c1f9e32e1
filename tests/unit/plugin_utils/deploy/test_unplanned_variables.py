# SPDX-License-Identifier: GPL-3.0-or-later
"""A variable that would fail a deployment half way is refused before it, and no secret is quoted."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import Playbook, Remedy, StorageError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.deploy import unplanned_variables
from tests.unit.plugin_utils.deploy.test_first_passwords import EMPTY, FULL, make_action

REPOSITORY = {"backup_repository": "/mnt/backups", "backup_passphrase": "hunter2"}
UNDEFINED = "hunter2{{ vault_ops }}"
ENCRYPTED = "ENC[AES256_GCM,data:hunter2=,iv:aXY=,tag:dGFn,type:str]"
ALL = ("repository", "timers", "passwords")


def check(given: dict[str, t.Any], sets_up: t.Sequence[str] = ALL, data: object = EMPTY, trial: object = None) -> str:
    action = make_action(data)
    action.variables |= {"preflight_sets_up": sets_up, **{f"eventstore_{name}": value for name, value in given.items()}}
    action.run_step = MagicMock(side_effect=[trial or {}] * 2)
    problems = [*unplanned_variables.check_host(action), *unplanned_variables.check_first_passwords(action)]
    assert all(call.kwargs == {"check": True} for call in action.run_step.call_args_list)
    return "".join(f"{problem.text}. {problem.hint}" for problem in problems)


@pytest.mark.parametrize(
    ("given", "named"),
    [
        ({**REPOSITORY, "backup_bandwidth": "fast"}, "backup_bandwidth"),
        ({**REPOSITORY, "backup_keep_days": -1}, "backup_keep_days"),
        ({**REPOSITORY, "backup_remotes": "hunter2"}, "backup_remotes"),
        ({**REPOSITORY, "backup_passphrase": UNDEFINED}, "backup_passphrase cannot be read: 'vault_ops' is undefined"),
        ({"backup_schedule": "daily", "admin_password": UNDEFINED}, "admin_password cannot be read"),
        ({"admin_password": "hunter2\n"}, "admin_password"),
        ({"admin_password": True}, "admin_password"),
        ({"admin_password": ENCRYPTED}, "admin_password: expected the decrypted"),
        ({"users": [{"name": "shop", "password": ENCRYPTED}]}, "users, the password of shop: expected the decrypted"),
        ({"users": [{"name": "shop", "password": UNDEFINED}]}, "users cannot be read"),
        ({"users": [{"name": "shop", "groups": ["writers"]}]}, "users, shop: a new cluster"),
        ({"users": "ops:hunter2"}, "users"),
        ({"users": [{"name": "ops", "pasword": "hunter2"}]}, "users"),
        ({"users": [{"name": "ops", "password": ""}]}, "users, entry 1"),
    ],
)
def test_only_a_play_that_needs_a_variable_refuses_it(given: dict[str, t.Any], named: str) -> None:
    assert check(given).startswith(f"eventstore_{named}")
    assert "hunter2" not in check(given)
    assert check(given, sets_up=()) == ""


def test_what_the_deployment_does_not_need_may_be_undefined_or_wrong() -> None:
    assert check({**REPOSITORY, "backup_schedule": "daily", "users": [{"name": "ops", "password": "x"}]}) == ""
    assert (
        check({"admin_password": UNDEFINED, "users": [{"password": UNDEFINED}], "backup_passphrase": UNDEFINED}) == ""
    )
    assert check({"users": "ops"}, data=FULL) == check({"admin_password": ENCRYPTED}, data=FULL) == ""
    assert check({"users": [{"name": "ops"}, {"name": "former", "state": "absent"}]}) == ""
    assert check({"admin_user": "ann", "users": [{"name": "ann"}]}) == ""


@pytest.mark.parametrize("failure", [{"failed": True, "msg": "no such time"}, TaskFailure("no such time")])
def test_the_host_judges_a_schedule(failure: object) -> None:
    assert "no such time" in check({"backup_schedule": "nightly"}, trial=failure)


def test_the_storage_judges_the_key() -> None:
    remedy = Remedy("Then", Playbook("site"))
    error = StorageError("access denied", codes=["backup-storage"], remedies=[remedy])
    assert check(REPOSITORY, trial={"failed": True, **error.facts()}) == f"access denied. {remedy}"


@pytest.mark.parametrize(("inventory", "count"), [("hosts.yml", 0), (".", 0), ("inventory/hosts.yml", 1)])
def test_group_vars_that_ansible_does_not_read_are_named(
    inventory: str, count: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    for group in ("eventstore", "web"):
        Path("group_vars", group).mkdir(parents=True)
    known = {"ansible_inventory_sources": [inventory], "playbook_dir": "/none/playbooks", "group_names": ["eventstore"]}
    action = make_action(variables={"preflight_sets_up": ALL, **known})
    assert len(list(unplanned_variables.warn_of_unread_directory(action))) == count


@pytest.mark.parametrize(
    ("command", "is_refused"),
    [
        ("curl --fail http://monitor/hunter2?status=up&msg=OK&ping=", True),
        ("echo url = http://monitor/hunter2?a=1&wait=5 | curl --config -", True),
        ("curl 'http://monitor/hunter2' &", True),
        ("curl http://monitor/hunter2?a='1'&'b'&c", True),
        ("curl 'http://monitor/hunter2?a&b' && curl \"http://monitor/?a&b\" http://monitor/?a\\&b", False),
        ("curl hunter2 >/dev/null 2>&1 &>/dev/null |& cat # up & running", False),
        ("curl hunter2 & curl other & wait", False),
        ("curl --config - <<'END'\nurl = http://monitor/hunter2?a&b\nEND\n", False),
        ("curl hunter2/$((3 & 1))", False),
    ],
)
def test_a_heartbeat_that_would_run_in_the_background_is_refused(command: str, is_refused: bool) -> None:
    said = check({"backup_schedule": "daily", "backup_heartbeat": command})
    assert ("curl --fail 'https://" in said, "hunter2" in said) == (is_refused, False)


def test_a_new_cluster_keeps_an_administrator_whose_password_is_known() -> None:
    assert "ops is no administrator" in check({"admin_user": "ops"})
    assert not check({"admin_user": "ops"}, data=FULL)
    assert not check({"admin_user": "ops", "admin_password": "changeit"})
    assert not check({"admin_user": "ops", "users": [{"name": "admin", "password": "of-admin"}]})
    assert not check({"admin_user": "ops", "users": [{"name": "ops", "groups": ["$admins"]}]})
