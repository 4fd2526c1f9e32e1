# SPDX-License-Identifier: GPL-3.0-or-later
"""What playbook backup_verify asks of which host, and what it prints."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup.trial_start import Software
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import backup_proof, repository_proof
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backup_verify
from tests.doubles.backup_steps import Play, make_gossip, play

__all__ = ["play"]
SOFTWARE = Software("/opt/26.1.0/kurrentd", "26.1.0", {"Db": "/es1/db", "Index": "/es1/index"}, {"A": "b"})
REPOSITORY = {"eventstore_backup_repository": "/mnt", "eventstore_backup_encryption": False}


@pytest.mark.parametrize(("name", "backup"), [("", None), ("latest", None), ("B", "B")])
def test_the_node_starts_as_the_inventory_has_it(play: Play, name: str, backup: str | None) -> None:
    play.call.return_value = None
    backup_verify.verify_local(play.make_task(backup_name=name, backup_timeout="2m", eventstore_backup_dir="/b"))
    request = backup_proof.Request("orders", SOFTWARE, 120, backup, "/es1/db")
    assert (play.arguments["request"], play.arguments["path"], play.read_lines()) == (request, "/b", [])


@pytest.mark.parametrize(
    ("event", "seconds", "line"),
    [
        ("", 1, "a node started with backup B has its log up to 1; 1.0 s"),
        ("/streams/a/7 id", 1, "a node started with backup B has its log up to 1 and the event /streams/a/7; 1.0 s"),
        ("", None, "backup B would be verified"),
    ],
)
def test_only_what_was_done_is_printed(play: Play, event: str, seconds: float | None, line: str) -> None:
    play.call.return_value = backup_proof.Verified("B", 1, event, seconds, ["unread"])
    backup_verify.verify_local(task := play.make_task())
    assert (play.read_lines(), task.passed_on["warnings"]) == ([f"es1: {line}"], ["unread"])
    backup_verify.require_backup(play.make_task("es2"))


def test_the_copy_of_a_clone_is_not_the_last_verification_of_its_host(play: Play) -> None:
    play.call.return_value = None
    backup_verify.verify_cut(play.make_task(eventstore_clone_of="live"), backup="B")
    software = SOFTWARE._replace(options={"Index": "/es1/index"})
    assert play.arguments["request"] == backup_proof.Request("live", software, 900, "B")


@pytest.mark.parametrize(
    ("drilling", "leader", "chosen"),
    [([], "es1", "es1"), (["es3"], "es3", "es3"), (["es2", "es3"], "es2", "es3"), (["es2", "es3"], "", "es2")],
)
def test_a_follower_with_a_drill_verifies_the_repository(
    play: Play, drilling: list[str], leader: str, chosen: str
) -> None:
    for host in drilling:
        play.hostvars[host]["eventstore_backup_drill_dir"] = "/drill"
    assert backup_verify.choose_host(play.make_task()) == {"host": ""}
    play.set(**REPOSITORY)
    play.module.return_value = make_gossip(leader)
    assert backup_verify.choose_host(play.make_task()) == {"host": chosen}


def test_the_repository_is_verified_with_the_drill_and_the_settings_of_the_inventory(play: Play) -> None:
    play.set(**REPOSITORY, eventstore_backup_drill_dir="/d")
    play.call.return_value = repository_proof.Verified("B", "intact", 1)
    for check in (True, False):
        backup_verify.verify_repository(play.make_task(check=check))
    given = play.arguments
    assert (given["request"].software, given["drill_dir"], given["wanted"].location) == (SOFTWARE, "/d", "/mnt")
    dry = "es1: backup B would be verified, and a drill would start a node on a copy in /d"
    assert play.read_lines() == [dry, "es1: intact; 1.0 s"]


@pytest.mark.parametrize("is_whole", [True, False])
def test_only_a_verification_of_everything_ends_the_alarms_of_other_hosts(play: Play, is_whole: bool) -> None:
    play.call.return_value = repository_proof.Verified("B", is_whole=is_whole, has_drilled=True)
    backup_verify.verify_repository(play.make_task())
    backup_verify.end_alarm(play.make_task("es2"))
    assert (play.arguments == {"data": "/es2/db", "has_drilled": True, "check": False}) == is_whole
    backup_verify.require_backup(play.make_task())


def test_it_is_a_failure_if_there_was_nothing_to_verify(play: Play) -> None:
    with pytest.raises(ServiceError, match=r"has a backup of orders in eventstore_backup_dir\. To list the backups"):
        backup_verify.require_backup(play.make_task())
    play.call.return_value = repository_proof.Verified("")
    backup_verify.verify_repository(play.make_task())
    with pytest.raises(ServiceError, match=r"has backup B of .* or the repository\. Without backup_name"):
        backup_verify.require_backup(play.make_task(backup_name="B"))
