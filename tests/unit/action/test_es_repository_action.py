# SPDX-License-Identifier: GPL-3.0-or-later
"""When a host may begin a repository or forget its own. The answers of the module are given."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible.errors import AnsibleError

from ansible_collections.eventstore.cluster.plugins.action.internal import es_repository
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import RunState

Result = dict[str, t.Any]
MISSING, FOUND, NO_RCLONE, FAILED = {"needs": "repository"}, {"id": "a"}, {"needs": "rclone"}, {"failed": True}
UNUSED = {"id": None}


class Play:
    """Of es1 and es2. ``calls``: for each call of the last host, the permissions or the question that it had."""

    def __init__(self) -> None:
        self.arguments: Result = {}
        self.calls: list[str] = []

    def run(self, host: str, *answers: object, **variables: object) -> Result:
        def call(arguments: Result) -> object:
            keys = ("forget", "locked", "create", "seen_by", "name", "update_cache")
            words = " ".join(filter(arguments.get, keys)) or ("look" if "settings" in arguments else "no settings")
            self.calls.append(f"ask {arguments['config']}" if arguments.get("state") == "recalled" else words)
            answer = answers[len(self.calls) - 1]
            if isinstance(answer, Exception):
                raise answer
            return answer

        self.calls = []
        action: t.Any = object.__new__(es_repository.ActionModule)
        action._task = SimpleNamespace(args=self.arguments, check_mode=False)
        action._templar = SimpleNamespace(template=lambda value: value)
        action.run_module, action.run_step = call, lambda _module, arguments: call(arguments)
        hosts = {name: {"config_dir": f"/{name}"} for name in ("es1", "es2")}
        action.variables = {
            "preflight_plan": {"cluster_name": "orders", "hosts": hosts},
            "inventory_hostname": host,
            "ansible_play_hosts_all": list(hosts),
            "eventstore_backup_repository": "/mnt/backups",
            "eventstore_backup_encryption": False,
            **variables,
        }
        return dict(action.run_on_posix())


@pytest.fixture
def play(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Play:
    monkeypatch.setattr(es_repository, "visit_host", lambda action, _host: contextlib.nullcontext(action))
    monkeypatch.setattr(es_repository, "open_run_state", lambda: RunState(str(tmp_path)))
    monkeypatch.setattr(es_repository.ansible_internals, "identify_play", lambda: "play")
    return Play()


def test_only_the_first_host_begins_a_repository_after_it_has_asked_the_others(play: Play) -> None:
    assert play.run("es1", MISSING, MISSING, UNUSED, {**FOUND, "changed": True})["changed"]
    assert play.calls == ["look", "locked", "ask /es2/repository.json", "create"]
    assert play.run("es2", MISSING, FAILED)["failed"]
    assert play.calls == ["look", "seen_by"]


@pytest.mark.parametrize(
    ("answers", "variables", "words"),
    [
        ([MISSING, MISSING, FOUND], {}, "es2 has used the repository a"),
        ([UNUSED, FOUND], {}, "es2 has used the repository a"),
        ([MISSING, MISSING, AnsibleError("no route")], {}, "cannot say.*no route"),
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
    assert play.calls == ["forget", "forget locked", "forget create"]


def test_each_host_must_find_the_repository_of_the_first_that_has_found_one(play: Play) -> None:
    play.run("es2", FAILED)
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
    for found, words in (("b", "the repository b"), (None, "no repository")):
        with pytest.raises(StorageError, match=f"es1 has the repository a there, and es2 has {words}"):
            play.run("es2", {"id": found}, **same)
    assert play.run("es2", FOUND, **same) == {**FOUND, "changed": False}


def test_a_removal_does_not_read_the_inventory(play: Play) -> None:
    play.arguments = {"state": "absent"}
    assert (play.run("es1", {}), play.calls) == ({}, ["no settings"])


@pytest.mark.parametrize(
    ("answers", "calls", "words"),
    [
        ([{}, FOUND], ["name", "look"], "'id': 'a', 'changed': True"),
        ([FAILED, {}, NO_RCLONE], ["name", "name update_cache", "look"], "not on the PATH"),
        ([FAILED, FAILED], ["name", "name update_cache"], "could not be installed"),
    ],
)
def test_rclone_is_installed_where_it_is_missing(play: Play, answers, calls: list[str], words: str) -> None:
    assert words in str(play.run("es1", NO_RCLONE, *answers))
    assert play.calls == ["look", *calls]


def test_the_report_says_that_a_repository_is_new_although_a_later_host_finds_it(play: Play, tmp_path: Path) -> None:
    play.run("es2", MISSING, MISSING, UNUSED, {**FOUND, "lines": ["began"]})
    play.run("es1", {**FOUND, "lines": ["no backup"]})
    assert RunState(str(tmp_path)).load("repository lines play") == ["began"]
