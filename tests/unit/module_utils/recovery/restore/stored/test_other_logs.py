# SPDX-License-Identifier: GPL-3.0-or-later
"""No restore hides the events that it leaves out, and each printed name restores them."""

from __future__ import annotations

import re
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import format_time
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import catalog, lookup, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import segment_list
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import other_logs, stored_task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import restore_commands
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backups as backup_steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import restorable
from tests.doubles.backup_steps import Play, play
from tests.doubles.shared_repository import Bucket, Site

__all__ = ["play"]
PLAN, ALL = {"cluster_name": "orders"}, ["a", "b", "c"]


def restore_too_little(bucket: Bucket) -> tuple[Site, Site]:
    """Return a lost cluster that has uploaded a, b and c, and one that was restored from its backup of a."""
    lost = bucket.deploy("es1")
    lost.write("a")
    lost.back_up()
    restored = lost.copy("es1", starts=False)
    lost.store("b")
    lost.store("c")
    restored.elect()
    restored.store("$stats")
    return lost, restored


def list_later(bucket: Bucket, name: str = "") -> t.Any:
    return bucket.ask("describe_stored", backup=name or bucket.ask("list_stored")["latest"])["later"]


def show_backups(bucket: Bucket) -> list[str]:
    return restore_commands.format_commands(PLAN, lookup.Places({}), bucket.ask("check_stored"))


def find_names(text: object) -> list[str]:
    return re.findall(r"backup_name=([\w-]+)", str(text))


@pytest.mark.parametrize("is_continuous", [True, False])
def test_left_out_events_outlast_elections_writes_and_backups(bucket: Bucket, is_continuous: bool) -> None:
    bucket.is_continuous = is_continuous
    _lost, restored = restore_too_little(bucket)
    assert [bucket.restore(other["name"]) for other in list_later(bucket)] == [ALL]
    restored.elect()
    restored.store(*"wxyz")
    restored.back_up()
    (other,) = list_later(bucket)
    assert (bucket.restore(other["name"]), other["has_all"]) == (ALL, False)
    lines = show_backups(bucket)
    assert (find_names(lines), "everything" in str(lines)) == (["latest", other["name"]], False)
    assert [bucket.restore(it["name"])[-1] for it in list_later(bucket, other["name"])] == ["z"]
    restored.copy("es1").store("again")
    assert other["name"] in find_names(show_backups(bucket))


@pytest.mark.parametrize("directory_segments", [1, 1000])
def test_the_first_command_of_backups_restores_everything(
    bucket: Bucket, monkeypatch: pytest.MonkeyPatch, directory_segments: int
) -> None:
    monkeypatch.setattr(segment_list, "DIRECTORY_SEGMENTS", directory_segments)
    lost, _restored = restore_too_little(bucket)
    first = show_backups(bucket)[0]
    (name,) = find_names(first)
    assert (first.startswith("To restore everything"), bucket.restore(name)) == (True, ALL)
    assert list_later(bucket, name) == []  # the short log has only records of the server
    lost.copy("es1").store("d")
    first, event, _note = show_backups(bucket)
    command = "ansible-playbook eventstore.cluster.restore -e backup_name=latest"
    assert (first, "0@d" in event) == (f"To restore everything: `{command}`", True)
    assert [bucket.restore(it["name"]) for it in list_later(bucket, name.split("-after-")[1])] == [[*ALL, "d"]]


def test_records_that_were_not_read_may_be_events(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> None:
    lost, _restored = restore_too_little(bucket)
    lost.store("$stats")
    monkeypatch.setattr(other_logs, "_READ_SEGMENTS", 1)
    assert [(bool(other["name"]), other["event"]) for other in list_later(bucket)] == [(True, "")]


def test_events_after_a_missing_segment_are_not_denied(bucket: Bucket) -> None:
    restore_too_little(bucket)
    min(bucket.root.glob("segments/*/0_*/*")).unlink()
    (other,) = list_later(bucket)
    assert (other["name"], "0@c" in other["event"]) == ("", True)
    first, *_event, gap, _note = show_backups(bucket)
    assert ("current log" in first, "0@c" in gap) == (True, True)


def test_backups_does_not_offer_a_rehearsal_that_was_given_up(bucket: Bucket) -> None:
    (production := bucket.deploy("es1")).write("a")
    production.back_up()
    production.copy("spare").store("test")
    production.claim()
    assert find_names(show_backups(bucket)) == ["latest"]
    assert "given up" in other_logs.describe(*list_later(bucket))


def test_the_time_of_the_loss_and_the_end_of_its_span_lead_to_all_events(bucket: Bucket) -> None:
    (lost := bucket.deploy("es1")).write("a")
    lost.back_up()
    backup = lost.copy("es1", starts=False)
    lost.store("b", "c")
    time = bucket.tell_time()
    backup.copy("es1").store("$stats")
    assert list(map(bucket.restore, find_names(bucket.ask("find_stored_point", until=time)["problem"]))) == [ALL]
    end = format_time(bucket.ask("check_stored")["spans"][0]["until"])
    assert bucket.restore(bucket.ask("find_stored_point", until=end)["exact"]) == ALL


@pytest.mark.parametrize(("fork", "is_named"), [(100, True), (200, False), (250, False)])
def test_a_local_backup_is_named_if_a_restore_has_cut_its_log(fork: int, is_named: bool) -> None:
    old = {"name": "20200101T000000Z-es1-db", "position": 200, "history": "original"}
    new = {"name": "20200103T000000Z-es1-db", "position": 300, "history": f"promotion-{fork}@20200102T000000Z"}
    places, expected = lookup.Places({"es1": [old, new]}), [old["name"]] * is_named
    assert find_names(restore_commands.format_commands(PLAN, places, {})) == ["latest", *expected]
    assert find_names(list(map(str, restore_commands.suggest_other_logs(places, {})))) == expected


@pytest.mark.parametrize(
    ("plan", "stored", "expected"),
    [
        ({"is_unmanaged": True}, {}, "backup_export -e backup_name=latest -e export_path=/srv/orders-restored`"),
        ({}, {"as_of": "noon"}, "-e repository_as_of=noon`"),
        ({}, {"lost": {"newer": 1}}, "backup_name=intact`"),
        ({}, {"doubt": {"code": "backup-missing"}}, ""),
        ({}, {"latest": ""}, ""),
    ],
)
def test_the_first_command_is_one_that_works(plan: t.Any, stored: t.Any, expected: str) -> None:
    text = "".join(restore_commands.format_commands(PLAN | plan, lookup.Places({}), {"latest": "intact"} | stored))
    assert text.endswith(expected) if expected else not text


def answer_gossip(*codes: str, has_quorum: bool = False, is_stalled: bool = False) -> dict[str, t.Any]:
    gossip = {"has_quorum": has_quorum, "is_stalled": is_stalled, "problems": [{"code": code} for code in codes]}
    return {"ansible_facts": {"es_gossip": gossip}}


@pytest.mark.parametrize(
    ("answer", "is_confirmed"),
    [
        (answer_gossip("no-quorum"), True),
        (answer_gossip(has_quorum=True), False),
        (answer_gossip("leader-stuck", is_stalled=True), False),
        (answer_gossip("quorum-unknown"), False),
        ({"failed": True}, False),
    ],
)
def test_the_table_comes_first_and_a_restore_is_confirmed_only_while_the_cluster_is_down(
    bucket: Bucket, play: Play, answer: dict[str, t.Any], is_confirmed: bool
) -> None:
    restore_too_little(bucket)
    stored, local = bucket.ask("check_stored"), store.Store(str(bucket.make_directory()), "orders")
    stored_task.receive(local, stored["backups"][0]["name"], bucket.settings, "")
    play.plan = {**play.plan, **PLAN, "hosts": {"es1": {"nodes": [], "manager": None, "exporter": None}}}
    play.module.return_value = answer
    notes.keep(restorable.STORED, stored)
    notes.keep(backup_steps.NOTED.of("es1"), {"last": {}, "jobs": {}, "backups": catalog.describe(local)})
    backup_steps.show_table(play.make_task())
    lines = play.read_lines()
    commands = [line for line in lines if "cluster.restore" in line]
    assert (lines[0].split()[0], {"stop_cluster=orders" in line for line in commands}) == ("name", {is_confirmed})
    assert bucket.restore(*find_names(commands[0])) == ALL
    assert str(lines).count(" 26.1.0 ") == 2


def test_a_log_is_not_called_everything_beside_a_later_local_backup(bucket: Bucket) -> None:
    restore_too_little(bucket)
    places = lookup.Places({"es1": [{"name": f"{bucket.tell_time('-:')}-es1-db"}]})
    assert "everything" not in str(restore_commands.format_commands(PLAN, places, bucket.ask("check_stored")))
    assert "discards" in show_backups(bucket)[0]
