# SPDX-License-Identifier: GPL-3.0-or-later
"""Events that a restore or an export leaves out are named wherever they are, with a command that can work."""

from __future__ import annotations

import os
import time
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log import records
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import lookup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import segment_file
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import outcome
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.request import RestoreRequest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.run import HostReport
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored import stored_task
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backup_choice, restore_commands
from tests.doubles.shared_repository import Bucket, Site
from tests.unit.module_utils.recovery.exporting import test_export
from tests.unit.module_utils.recovery.restore.stored.test_other_logs import (
    PLAN,
    find_names,
    list_later,
    restore_too_little,
)

OLD = {"name": "20200101T000000Z-es1-db", "database": "d", "position": 200, "history": "original", "failed": None}
NEW = {**OLD, "name": "20200103T000000Z-es1-db", "position": 300, "history": "promotion-100@20200102T000000Z"}
OTHER = {"name": "other", "until": "2021-01-01T00:00:00Z", "event": "0@c", "has_all": True, "is_given_up": False}


def restore_again(fork: int) -> dict[str, t.Any]:
    return {**NEW, "name": "20200105T000000Z-es1-db", "history": f"promotion-{fork}@20200104T000000Z"}


@pytest.mark.parametrize(
    ("local", "uploaded", "is_named"),
    [
        ([OLD, NEW, restore_again(250)], [], True),
        ([OLD, NEW, restore_again(200)], [], False),
        ([OLD, NEW], [OLD], False),
        ([OLD | {"failed": 1}, NEW], [], False),
        ([OLD | {"database": "another"}, NEW], [], False),
    ],
)
def test_an_abandoned_backup_is_offered_until_it_is_restored(local: t.Any, uploaded: t.Any, is_named: bool) -> None:
    remedies = restore_commands.suggest_other_logs(lookup.Places({"es1": local}), {"backups": uploaded})
    assert (OLD["name"] in " ".join(map(str, remedies))) == is_named


@pytest.mark.parametrize(
    ("change", "local"), [({}, []), ({"has_all": False}, []), ({"event": ""}, []), ({"name": ""}, []), ({}, [OLD, NEW])]
)
def test_only_a_log_with_all_known_events_is_called_everything(change: t.Any, local: t.Any) -> None:
    lines = restore_commands.format_commands(
        PLAN, lookup.Places({"es1": local}), {"latest": "b", "others": [OTHER | change]}
    )
    assert ("everything" in lines[0]) == (not change and not local)


def test_a_local_backup_is_not_called_everything_beside_an_unread_repository() -> None:
    assert restore_commands.format_commands(PLAN, lookup.Places({"es1": [OLD]}), {"error": {"code": "failed"}}) == []


def test_a_second_restore_of_latest_offers_what_the_first_has_left_out() -> None:
    stored: t.Any = {"others": [OTHER, OTHER | {"name": ""}]}
    request = RestoreRequest("orders", source_cluster="orders")
    nodes = {"es1/db": {"history": f"{OLD['name']}@200@20200102T120000Z"}}
    with mock.patch.object(time, "time", return_value=1578009660), pytest.raises(ServiceError) as refusal:  # after NEW
        backup_choice._find_latest(request, stored, lookup.Places({"es1": [NEW | nodes["es1/db"]]}), nodes)
    assert [find_names(remedy) for remedy in refusal.value.remedies] == [["other"], [NEW["name"]]]


def describe_log(year: int, end: int = 150) -> t.Any:
    event = {"time": f"{year}-01-01T00:00:00Z"}
    return {"database": "d", "end": end, "epochs": ["own"], "last": event, "last_of_clients": event}


def make_run(*backups: t.Any) -> t.Any:
    """Return a restore of a log of 2019 on a host with these backups."""
    request = mock.Mock(
        cluster="orders",
        clone_of="",
        repository="",
        repository_as_of="",
        list_command="",
        lost_hosts=(),
        other_hosts=(),
    )
    reports = {"es1": HostReport(backups=list(backups))}
    return mock.Mock(request=request, plan=mock.Mock(source={"kept": describe_log(2019)}), read_reports=lambda: reports)


def review(year: int, *, faults: t.Any = (), unread: t.Any = ()) -> t.Any:
    offer = {
        "name": f"/db/before-restore-{year}0102T000000Z",
        "kind": "aside",
        "kept": describe_log(year),
        "faults": faults,
    }
    return {"survey": {"offers": [offer], "unread": unread}, "replaced": [offer["name"]]}


def test_the_longest_usable_backup_of_each_history_is_offered() -> None:
    unfit = [{"position": 160}, {"position": 900, "failed": 1}, {"position": 900, "database": "another"}]
    run = make_run(OLD, NEW, *({**OLD, "name": "unfit", **change} for change in unfit))
    run.request.configure_mock(lost_hosts=["es3"], repository_as_of="noon")
    lines = outcome.list_later_events(run.request, run.plan, run.read_reports())
    assert (find_names(lines), "-e lost=es3 -e repository_as_of=noon" in lines[0]) == ([OLD["name"], NEW["name"]], True)


@pytest.mark.parametrize(
    ("change", "command", "is_unread"),
    [
        ({"position": 100, "epoch_id": "own"}, "", False),
        ({"position": 100}, "", True),
        ({"failed": 1}, "", True),
        ({}, "ls", True),
    ],
)
def test_backups_that_cannot_be_judged_may_have_later_events(change: t.Any, command: str, is_unread: bool) -> None:
    run = make_run(OLD | change)
    run.request.list_command = command
    assert outcome._has_unread_backups(run, describe_log(2019)) == is_unread


def test_the_latest_old_log_and_an_unreadable_one_are_named() -> None:
    run = make_run()
    run.cluster = {"version": "26.1.0"}
    run.reviews = {"es1": review(2020), "es2": review(2021), "es3": review(2020, unread=["torn"])}
    latest, unread = outcome._name_later_old_log(run, describe_log(2019))
    assert ("on es2" in latest, "es3 cannot be read" in unread) == (True, True)


@pytest.mark.parametrize(("faults", "lost"), [([], []), (["torn"], []), ([], ["es3"])])
def test_a_corrupt_or_lost_log_may_have_had_more_events(faults: list[str], lost: list[str]) -> None:
    run = make_run()
    run.reviews, run.request.lost_hosts = {"es1": review(2019), "es2": review(2019, faults=faults)}, lost
    assert outcome._has_kept_all(run, "last") == (not faults and not lost)


@pytest.fixture
def site(bucket: Bucket) -> Site:
    (found := bucket.deploy("es1")).write("a")
    found.back_up()
    return found


def test_a_deletion_and_an_unreadable_segment_count_as_later_events(bucket: Bucket, site: Site) -> None:
    (name,) = os.listdir(bucket.root / "backups")
    site.writer.write(b"a", flags=records.DELETES | records.COMMITTED | records.ENDS)
    site.store()
    assert len(list_later(bucket, name)) == 1
    with mock.patch.object(segment_file, "read", side_effect=OSError):
        assert len(list_later(bucket, name)) == 1


def test_a_second_log_of_the_same_history_is_named_also_in_the_past(bucket: Bucket, site: Site) -> None:
    site.copy("snapshot", "original").store("x")
    site.store("b")
    with mock.patch.object(stored_task, "open_repository", return_value=bucket.open()):
        stored = bucket.ask("check_stored", as_of="noon")
    assert [other["event"][:3] for other in stored["others"]] == ["0@b"]
    assert "repository_as_of=noon" in stored["doubt"]["hint"]


def test_an_abandoned_log_is_offered_only_as_far_as_its_files_are_usable(bucket: Bucket) -> None:
    lost, _restored = restore_too_little(bucket)
    bucket.archived.add(str(max(bucket.root.glob("segments/*/0_*/*"))))
    before = set(bucket.root.glob("objects/**/*.*"))
    lost.back_up()
    for path in set(bucket.root.glob("objects/**/*.*")) - before:
        path.unlink()
    assert bucket.restore(bucket.ask("check_stored")["others"][0]["name"]) == ["a", "b"]


def test_a_backup_that_was_given_up_is_no_source_for_a_time(bucket: Bucket, site: Site) -> None:
    (spare := site.copy("spare")).write("test")
    spare.back_up()
    site.claim()
    found = stored_task.find_stored_point(stored_task.Access("orders", bucket.settings), bucket.tell_time())
    assert [("spare" in each["name"], each["version"]) for each in found.backups] == [(False, "26.1.0")]


def test_a_corrupt_segment_does_not_shorten_a_restore_on_bare_hosts(bucket: Bucket, site: Site) -> None:
    site.store("b")
    site.write("c")
    until = bucket.tell_time()
    site.store("d")
    last = max(bucket.root.glob("segments/*/*/*"))
    last.write_bytes(last.read_bytes().replace(b"...", b"!..", 1))
    with pytest.raises(EventStoreError, match="corrupt"):
        bucket.ask("find_stored_point", until=until)


def test_an_export_warns_of_the_very_next_event_and_offers_another_directory(bucket: Bucket, site: Site) -> None:
    site.write("b")
    assert f"export_path={bucket.folder}/copy-2" in test_export.run(bucket, data=[str(site.db)])
