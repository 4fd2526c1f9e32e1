# SPDX-License-Identifier: GPL-3.0-or-later
"""Which node is backed up, with which options, and when another one is tried."""

from __future__ import annotations

import contextlib
import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import TaskFailure
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backup
from tests.doubles.backup_steps import Play, make_gossip, play

__all__ = ["play"]
MADE, CORRUPT, LAGGING, FAILED = {"changed": True}, {"corrupt_file": "chunk"}, {"is_lagging": True}, {"failed": True}


@pytest.fixture(autouse=True)
def _es1_leads(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    play.set(**make_gossip("es1"), preflight_playbook="backup")
    monkeypatch.setattr(backup, "follow_record", lambda plan, _looks, _playbook: plan)


def back_up(play: Play, *answers: object) -> list[t.Any]:
    """Run the steps as the playbook does, and return the choice before each attempt."""
    play.module.side_effect = answers
    choices: list[t.Any] = [backup.choose(play.make_task())]
    for _attempt in choices[0]["attempts"]:
        if host := choices[-1]["host"]:
            with contextlib.suppress(AnsibleConnectionFailure, TaskFailure):
                backup.copy(play.make_task(host), event="event")
        choices.append(backup.choose_again(play.make_task()))
    assert not choices[-1]["host"]
    return [choice for choice in choices if choice["host"]]


@pytest.mark.parametrize(
    ("answers", "hosts"),
    [
        ([MADE], "2"),
        ([FAILED], "2"),
        ([TaskFailure("full")], "2"),
        ([LAGGING, MADE], "23"),
        ([AnsibleConnectionFailure("down"), {"unreachable": True}, LAGGING], "231"),
        ([CORRUPT, CORRUPT, CORRUPT, MADE], "2312"),
        ([CORRUPT, FAILED, TaskFailure("full"), FAILED], "2312"),
    ],
)
def test_another_node_is_tried_only_if_it_may_do_better(play: Play, answers: list[object], hosts: str) -> None:
    assert [choice["host"] for choice in back_up(play, *answers)] == [f"es{digit}" for digit in hosts]


def test_errors_are_ignored_only_between_a_corrupt_node_and_the_last_attempt(play: Play) -> None:
    choices = back_up(play, LAGGING, CORRUPT, FAILED, MADE)
    assert [choice["must_continue"] for choice in choices] == [False, False, True, False]
    assert [choice["is_last"] for choice in choices] == [False, False, False, True]
    skips = [(call.args[1]["skip_corrupt"], call.args[1]["skip_lagging"]) for call in play.module.call_args_list]
    assert skips == [(True, True)] * 3 + [(False, False)]


def test_no_node_is_backed_up_without_quorum(play: Play) -> None:
    assert backup.look_for_node(play.make_task()) == {"is_found": True}
    play.set(**make_gossip(""))
    assert backup.look_for_node(play.make_task()) == {"is_found": False}
    with pytest.raises(GossipError, match="no backup was made: no quorum"):
        backup.choose(play.make_task())


def test_the_backup_gets_the_settings_of_the_inventory_and_the_operator(play: Play) -> None:
    play.hosts = ["es2"]
    play.set(eventstore_backup_dir="/b", eventstore_backup_keep=30, eventstore_backup_fetch="here")
    play.set(eventstore_backup_repository="/mnt", claim_repository="orders", break_lease="killed")
    back_up(play, MADE)
    places = {"data": "/es2/db", "index": "/es2/index", "path": "/b", "repository": "/etc/es/repository.json"}
    kept = {"keep": 30, "fetch": "here", "local": True, "claim": "orders", "event": "event", "current": True}
    cluster = {"name": "orders", "break_lease": "killed"}
    expected = {"name": "es2/db", **places, **kept, "skip_corrupt": False, "skip_lagging": False, "cluster": cluster}
    play.module.assert_called_once_with("es_backup", expected)


def test_a_scavenge_backs_up_a_host_with_a_schedule_and_claims_no_repository(play: Play) -> None:
    play.set(preflight_playbook="scavenge", claim_repository="orders")
    play.hostvars["es3"]["eventstore_backup_schedule"] = "daily"
    back_up(play, MADE)
    given = play.module.call_args.args[1]
    assert (given["name"], "claim" in given, given["local"]) == ("es3/db", False, False)


@pytest.mark.parametrize(
    ("answer", "host"),
    [(["20200101T000000Z-es1-db"], "es1"), (ModuleFailed({}), "es2"), (AnsibleConnectionFailure("down"), "es2")],
)
def test_the_node_of_the_last_upload_is_chosen_if_a_host_can_name_it(play: Play, answer: object, host: str) -> None:
    play.set(eventstore_backup_repository="/mnt")
    task = play.make_task()
    task.call_on = mock.Mock(side_effect=[answer])
    assert (backup.choose(task)["host"], task.call_on.call_args.args[0]) == (host, "es2")
