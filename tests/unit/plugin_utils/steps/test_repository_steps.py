# SPDX-License-Identifier: GPL-3.0-or-later
"""When a host may begin a repository or forget its own. The answers of the hosts are given."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
from ansible import constants

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    HostError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.host_setup import SetupOutcome
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.rclone_setup import Missing
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import repository
from tests.doubles.steps import make_task

Result = dict[str, t.Any]
MISSING, FOUND, NO_RCLONE, UNUSED = SetupOutcome(is_missing=True), SetupOutcome(id="a"), Missing(), None
FAILED, SILENT = {"failed": True}, ModuleFailed({"msg": "no route"})


class Play:
    """Of es1 and es2. ``calls``: for each call of the last host, the permissions or the question that it had."""

    def __init__(self) -> None:
        self.calls: list[str] = []
        self.requests: list[t.Any] = []

    def run(self, host: str, *answers: object, check: bool = False, **variables: object) -> Result:
        def answer(call: str) -> object:
            self.calls.append(call)
            given = answers[len(self.calls) - 1]
            if isinstance(given, Exception):
                raise given
            return given

        def call(_function: object, request: t.Any, **_how: object) -> object:
            self.requests.append(request)
            return answer(" ".join(name for name, value in request.leave._asdict().items() if value) or "look")

        self.calls = []
        nodes = [{"options": {"Db": "/data"}}]
        hosts = {name: {"config_dir": f"/{name}", "nodes": nodes} for name in ("es1", "es2")}
        usual = {
            "preflight_plan": {"cluster_name": "orders", "hosts": hosts, "is_unmanaged": True},
            "inventory_hostname": host,
            "ansible_play_hosts_all": list(hosts),
            "eventstore_backup_repository": "/mnt/backups",
            "eventstore_backup_encryption": False,
        }
        task: t.Any = make_task({**usual, **variables}, check=check)
        task.call, task.call_on = call, lambda *given: answer(f"ask {given[-1]}")
        task.run_step = lambda _module, arguments: answer(" ".join(arguments))
        return {**(repository.set_up(task) or {}), **task.passed_on}


@pytest.fixture
def play(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Play:
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    return Play()


def test_only_the_first_host_begins_a_repository_after_it_has_asked_the_others(play: Play) -> None:
    assert play.run("es1", MISSING, MISSING, UNUSED, FOUND._replace(is_changed=True))["changed"]
    assert play.calls == ["look", "is_locked", "ask /es2/repository.json", "creates"]
    with pytest.raises(ModuleFailed):
        play.run("es2", MISSING, SILENT)
    assert play.calls == ["look", "seen_by"]


@pytest.mark.parametrize(
    ("answers", "variables", "words"),
    [
        ([MISSING, MISSING, "a"], {}, "es2 has used the repository a"),
        ([MISSING, "a"], {"check": True}, "es2 has used the repository a"),
        ([MISSING, MISSING, SILENT], {}, "cannot say.*no route"),
        ([MISSING, MISSING], {"ansible_play_hosts_all": ["es1"]}, "does not look for one on es2"),
        ([MISSING, MISSING], {"preflight_playbook": "scale"}, "does not look for one on es2"),
        ([MISSING, MISSING], {"preflight_playbook": "replace"}, "does not look for one on es2"),
    ],
)
def test_no_repository_is_begun_if_another_host_may_have_used_one(play: Play, answers, variables, words: str) -> None:
    with pytest.raises(StorageError, match=words):
        play.run("es1", *answers, **variables)


def test_a_repository_is_given_up_only_with_the_name_of_the_cluster(play: Play) -> None:
    with pytest.raises(ConfigError, match="expected the name of the cluster"):
        play.run("es1", new_repository=True)
    play.run("es1", MISSING, MISSING, FOUND, new_repository="orders")
    assert play.calls == ["forgets", "forgets is_locked", "creates forgets"]


def test_each_host_must_find_the_repository_of_the_first_that_has_found_one(play: Play) -> None:
    play.run("es2", SetupOutcome(warnings=["an outage"]))
    play.run(
        "es1",
        FOUND,
        eventstore_backup_remotes={"a": {"type": "s3"}, "b": {"type": "s3"}},
        eventstore_backup_repository="a:x",
    )
    same = {
        "eventstore_backup_remotes": {"b": {"type": "s3"}, "a": {"type": "s3"}},
        "eventstore_backup_repository": "a:x",
    }
    for found, words in ((SetupOutcome(id="b"), "the repository b"), (MISSING, "no repository")):
        with pytest.raises(StorageError, match=f"es1 has the repository a there, and es2 has {words}"):
            play.run("es2", found, found, **same)
    assert play.run("es2", FOUND, **same) == {"changed": False}


def test_a_host_gets_the_facts_of_its_cluster(play: Play) -> None:
    play.run("es1", FOUND, eventstore_clone_of="shop")
    (request,) = play.requests
    assert (request.data, request.leave.original, request.is_unmanaged) == (["/data"], "shop", True)


def test_nothing_is_set_up_without_a_repository(play: Play) -> None:
    assert (play.run("es1", eventstore_backup_repository=""), play.calls) == ({}, [])


def test_rclone_is_installed_where_it_is_missing(play: Play) -> None:
    assert (play.run("es1", NO_RCLONE, {}, FOUND), play.calls) == ({"changed": True}, ["look", "name", "look"])
    with pytest.raises(ModuleFailed, match="not on the PATH"):
        play.run("es1", NO_RCLONE, FAILED, {}, NO_RCLONE)
    assert play.calls == ["look", "name", "name update_cache", "look"]
    with pytest.raises(HostError, match="could not be installed"):
        play.run("es1", NO_RCLONE, FAILED, FAILED)


def test_the_report_says_that_a_repository_is_new_although_a_later_host_finds_it(play: Play) -> None:
    play.run("es2", MISSING, MISSING, UNUSED, FOUND._replace(lines=["began"]))
    play.run("es1", FOUND._replace(lines=["no backup"]))
    assert notes.recall(repository.LINES) == ["began"]


@pytest.mark.parametrize("is_dry_run", [False, True])
def test_only_a_dry_run_warns_that_the_repository_was_not_tested(play: Play, is_dry_run: bool) -> None:
    result = play.run("es1", NO_RCLONE, check=True, ansible_check_mode=is_dry_run)
    warning = "rclone would be installed. Without it, the repository was not tested"
    assert result == {"changed": True, **({"warnings": [warning]} if is_dry_run else {})}
