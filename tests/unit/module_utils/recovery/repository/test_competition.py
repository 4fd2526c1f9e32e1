# SPDX-License-Identifier: GPL-3.0-or-later
"""Two clusters of one name share a repository: what a restore takes, what each reports, and what a claim changes."""

from __future__ import annotations

import collections
import dataclasses
import re
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import lookup
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    aftercare,
    node_upload,
    segment_list,
    standing,
)
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import backup_choice
from tests.doubles.shared_repository import Bucket, Site, list_names

DAY_S = 86400
PROMOTION = "promotion-{fork}@{time}"


@pytest.fixture(params=[True, False], ids=["continuous", "only backups"])
def production(bucket: Bucket, request: pytest.FixtureRequest) -> Site:
    bucket.is_continuous = request.param
    site = bucket.deploy("es1")
    site.write("first")
    site.back_up()
    return site


def restore_each(bucket: Bucket, problem: t.Any) -> list[list[str]]:
    """Return the events that each command of a refusal restores."""
    assert problem["code"] == "backup-contested"
    return sorted(map(bucket.restore, list_names(problem)))


def test_a_rehearsal_does_not_hide_what_production_writes_afterwards(bucket: Bucket, production: Site) -> None:
    production.copy("spare").store("test")
    production.store("second")
    doubt = bucket.ask("list_stored")["doubt"]
    assert restore_each(bucket, doubt) == [["first", "second"], ["first", "test"]]
    assert re.search("log of spare .*last event .*test.*log of es1 .*last event .*second", str(doubt["remedies"]))
    assert "superseded" in production.check()["problem"]["text"]
    assert production.check()["at_risk_s"] is None


def test_an_idle_production_cluster_objects_to_a_rehearsal(bucket: Bucket, production: Site) -> None:
    rehearsal = production.copy("spare")
    rehearsal.store("test")
    production.store()
    assert restore_each(bucket, bucket.ask("list_stored")["doubt"]) == [["first"], ["first", "test"]]
    assert rehearsal.check()["problem"]["code"] == "backup-contested"


def test_the_copy_of_a_virtual_machine_competes_although_its_history_is_the_same(
    bucket: Bucket, production: Site
) -> None:
    production.copy("twin", history="original").store("test")
    production.store("second")
    assert restore_each(bucket, bucket.ask("list_stored")["doubt"]) == [["first", "second"], ["first", "test"]]
    production.claim()
    assert bucket.restore_latest() == ["first", "second"]


def test_an_ordinary_restore_causes_no_refusal_although_clients_write_while_it_is_prepared(
    bucket: Bucket, production: Site
) -> None:
    restored = production.copy("es1", starts=False)
    production.store("dropped")
    restored.elect()
    restored.store("second")
    assert bucket.restore_latest() == ["first", "second"]
    assert restored.check()["problem"] is None


def test_an_old_site_competes_only_if_clients_write_to_it_after_the_failover(bucket: Bucket, production: Site) -> None:
    production.copy("standby", history=PROMOTION).store("second")
    production.elect()
    production.store("eventstore.cluster-canary")
    assert bucket.restore_latest() == ["first", "second"]
    production.store("split")
    assert len(restore_each(bucket, bucket.ask("list_stored")["doubt"])) == 2


def test_an_old_site_competes_if_a_lost_segment_hides_what_was_written_to_it(bucket: Bucket) -> None:
    old = bucket.deploy("es1")
    old.write("first")
    old.back_up()
    old.copy("standby", history=PROMOTION).store("second")
    before = set(bucket.root.glob("segments/*/*/*"))
    old.store("lost")
    (lost,) = set(bucket.root.glob("segments/*/*/*")) - before
    old.store("beyond the gap")
    lost.unlink()
    doubt = bucket.ask("list_stored")["doubt"]
    assert doubt
    assert restore_each(bucket, doubt) == [["first"], ["first", "second"]]


def test_a_claim_holds_until_the_other_cluster_writes_again_or_a_restore_follows(
    bucket: Bucket, production: Site
) -> None:
    rehearsal = production.copy("spare")
    rehearsal.store("test")
    production.store("second")
    before = bucket.list_files()
    assert "log of spare" in production.claim(check=True)[0]
    assert bucket.list_files() == before
    production.claim()
    assert (production.claim(), len(bucket.list_files())) == ([], len(before) + 1)
    production.elect()
    production.store("third")
    rehearsal.elect()
    rehearsal.store()
    assert (bucket.restore_latest(), production.check()["problem"]) == (["first", "second", "third"], None)
    assert "superseded" in rehearsal.check()["problem"]["text"]
    rehearsal.store("more")
    assert len(restore_each(bucket, bucket.ask("list_stored")["doubt"])) == 2
    production.copy("new").store("fourth")
    assert bucket.restore_latest() == ["first", "second", "third", "fourth"]


def test_a_torn_claim_counts_as_none(bucket: Bucket, production: Site) -> None:
    production.copy("spare").store("test")
    production.store("second")
    production.claim()
    next(bucket.root.glob("claims/0*")).write_text('{"database": ')
    assert bucket.ask("list_stored")["doubt"]
    production.claim()
    assert bucket.restore_latest() == ["first", "second"]


def test_timers_store_nothing_of_another_database_and_a_manual_backup_only_competes(
    bucket: Bucket, production: Site
) -> None:
    staging, before = bucket.deploy("staging"), bucket.list_files()
    with pytest.raises(ServiceError, match="no client has written"):
        staging.claim()
    staging.write("stray")
    assert staging.upload().code == "backup-contested"
    with pytest.raises(standing.ForeignRepository):
        staging.back_up(is_scheduled=True)
    assert (bucket.list_files(), bucket.restore_latest()) == (before, ["first"])
    assert "claim_repository=orders" in staging.back_up()[0]
    assert restore_each(bucket, bucket.ask("list_stored")["doubt"]) == [["first"], ["stray"]]
    shown = bucket.ask("check_stored")["doubt"]["remedies"]
    assert [each["commands"][0]["playbook"] for each in shown] == ["restore", "restore", "backup"]
    production.claim()
    assert bucket.restore_latest() == ["first"]
    staging.claim()
    assert bucket.restore_latest() == ["stray"]
    assert "superseded" in production.check()["problem"]["text"]


def test_a_time_is_refused_only_while_two_logs_compete(bucket: Bucket) -> None:
    production = bucket.deploy("es1")
    production.write("first")
    production.back_up()
    production.store("second")
    before = bucket.tell_time()
    production.store("third")
    rehearsal = production.copy("spare")
    rehearsal.store("test")
    production.store("fourth")
    during = bucket.tell_time()
    rehearsal.store("late")
    production.store("fifth")
    assert bucket.restore(bucket.ask("find_stored_point", until=before)["exact"]) == ["first", "second"]
    with pytest.raises(ServiceError) as refusal:
        bucket.ask("find_stored_point", until=during)
    assert [each[-1] for each in restore_each(bucket, refusal.value.as_problem(refusal.value.codes[0]).facts())] == [
        "fourth",
        "test",
    ]
    production.claim()
    assert bucket.restore(bucket.ask("find_stored_point", until=during)["exact"])[-1] == "fourth"


def test_the_time_of_a_loss_is_not_sought_in_the_database_of_the_new_cluster(bucket: Bucket, production: Site) -> None:
    production.store("second")
    lost, new = bucket.tell_time(), bucket.deploy("new")
    new.write("health")
    new.back_up()
    found = bucket.ask("find_stored_point", until=lost)
    assert not [name for name in found["backups"] if "new" in name]
    assert [bucket.restore(name) for name in list_names(found["problem"])] == [["first", "second"]]


def test_nothing_expires_beside_another_cluster_and_a_rehearsal_does_not_block_it_for_ever(
    bucket: Bucket, production: Site
) -> None:
    (oldest,) = bucket.root.glob("backups/*")
    production.copy("spare").store("test")
    for _day in range(3):
        bucket.wait(DAY_S)
        production.store("more")
        production.back_up()
    assert "do not expire" in expire(bucket, production)[0]
    assert oldest.exists()
    production.claim()
    assert (expire(bucket, production), oldest.exists()) == ([], False)
    assert bucket.restore_latest() == ["first", "more", "more", "more"]


@pytest.mark.parametrize(("claim", "repository"), [("true", "repository.json"), ("orders", None)])
def test_a_claim_needs_the_name_of_the_cluster_and_a_repository(claim: str, repository: str | None) -> None:
    with pytest.raises(ConfigError, match="claim_repository"):
        node_upload.run({"claim": claim, "cluster": {"name": "orders"}, "repository": repository}, check=False)


def expire(bucket: Bucket, site: Site) -> list[str]:
    """Run what follows a backup with eventstore_backup_keep_days: 1, and return the warnings."""
    repository = bucket.open()
    repository.rclone.settings = dataclasses.replace(repository.rclone.settings, keep_days=1)
    return aftercare.run(repository, site.db)


def test_a_rehearsal_stays_given_up_after_a_failover_and_another_claim(bucket: Bucket) -> None:
    production = bucket.deploy("es1")
    production.write("first")
    production.back_up()
    rehearsal = production.copy("spare")
    rehearsal.store("test")
    production.write("second")
    during = bucket.tell_time()
    rehearsal.store("late")
    production.claim()
    production.store("third")
    promoted = production.copy("standby", history=PROMOTION)
    promoted.store("fourth")
    promoted.claim()
    assert bucket.restore(bucket.ask("find_stored_point", until=during)["exact"]) == ["first", "second"]


def test_only_the_restore_of_the_log_that_has_objected_settles_the_objection(bucket: Bucket, production: Site) -> None:
    rehearsal = production.copy("spare")
    rehearsal.store("test")
    production.store("second", "third")
    rehearsal.copy("spare").store("again")
    assert bucket.ask("list_stored")["doubt"]
    production.copy("new").store("fourth")
    assert bucket.restore_latest() == ["first", "second", "third", "fourth"]


@pytest.mark.parametrize("other", ["restored staging", "twin", "restarted twin"])
def test_another_cluster_does_not_expire_the_backups_of_production(
    bucket: Bucket, production: Site, other: str
) -> None:
    site = production.copy("twin", history="original") if "twin" in other else bucket.deploy("staging")
    site.write(*"abcd")
    if other == "restarted twin":
        site.elect()
    site.back_up()
    production.write("second")
    production.back_up()
    site = site if "twin" in other else site.copy("staging")
    for _day in range(3):
        bucket.wait(DAY_S)
        site.write("more")
        site.back_up()
    assert "do not expire" in expire(bucket, site)[0]
    assert len(list(bucket.root.glob("backups/*es1*"))) == 2
    assert production.check()["problem"]["code"] == bucket.ask("list_stored")["doubt"]["code"] == "backup-contested"


def test_a_split_brain_is_reported_also_after_later_elections_and_backups(
    bucket: Bucket, production: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(segment_list, "DIRECTORY_SEGMENTS", 2)
    promoted = production.copy("standby", history=PROMOTION)
    if bucket.is_continuous:
        promoted.upload()
    production.store("split")
    for event in "abc" if bucket.is_continuous else "":
        promoted.store(event)
    promoted.elect()
    promoted.store("d")
    promoted.back_up()
    assert promoted.check()["problem"]["code"] == bucket.ask("list_stored")["doubt"]["code"] == "backup-contested"


def test_a_node_that_has_missed_an_election_reports_no_other_cluster(production: Site) -> None:
    follower = production.copy("es2", history="original", starts=False)
    production.elect()
    production.store("second")
    assert follower.back_up() == []


def test_a_database_whose_events_are_all_in_segments_is_not_locked_out(bucket: Bucket) -> None:
    production, staging = bucket.deploy("es1"), bucket.deploy("staging")
    production.write("$stats")
    production.back_up()
    staging.write("stray")
    staging.back_up(is_scheduled=True)
    production.store("first")
    assert restore_each(bucket, bucket.ask("list_stored")["doubt"]) == [["$stats", "first"], ["stray"]]


@pytest.mark.usefixtures("production")
def test_archived_manifests_do_not_make_a_new_database_the_latest(bucket: Bucket) -> None:
    bucket.archived.update(map(str, bucket.root.glob("backups/*")))
    bucket.wait(60)
    new = bucket.deploy("new")
    new.write("health")
    new.back_up()
    assert "archive" in bucket.ask("list_stored")["doubt"]["text"]


@pytest.mark.usefixtures("production")
@pytest.mark.parametrize(("day", "running", "is_refused"), [(17, "other", True), (17, "", False), (19, "", True)])
def test_a_local_backup_of_another_database_competes_if_it_is_newer_or_the_nodes_have_it(
    bucket: Bucket, day: int, running: str, is_refused: bool
) -> None:
    time = f"202612{day}T000000Z"
    local = collections.defaultdict(
        lambda: None,
        name=f"{time}-es1-db",
        directory="/b",
        node="es1/db",
        time=time,
        database="other",
        position=9,
        history="original",
    )
    places = lookup.Places(
        {"es1": [local]}, stored=backup_choice._parse_stored(bucket.ask("list_stored"), "latest", [])
    )
    latest = lookup.prefer_repository(local["name"], places, "20261220T000000Z")
    assert bool(backup_choice._find_doubt(latest, places, {"es1/db": {"database": running}})) == is_refused


def test_a_rehearsal_that_was_given_up_and_left_running_keeps_no_segment(bucket: Bucket, production: Site) -> None:
    rehearsal = production.copy("spare")
    rehearsal.store()
    production.claim()
    for _day in range(4):
        bucket.wait(DAY_S)
        production.write("more")
        production.upload()
        production.back_up()
        rehearsal.back_up()
    first = min(bucket.root.glob("segments/*/0_*/*"))
    assert (expire(bucket, production), first.exists()) == ([], False)


def test_a_node_that_lags_cannot_claim(monkeypatch: pytest.MonkeyPatch) -> None:
    source = mock.Mock(**{"stops.require_current.return_value": 500})
    monkeypatch.setattr(node_upload.node_backup, "open_source", lambda _params: source)
    with pytest.raises(ServiceError, match="behind the leader"):
        node_upload.run(
            {"claim": "orders", "cluster": {"name": "orders"}, "repository": "file", "name": "es2/db"}, check=False
        )


def test_a_database_that_was_given_up_is_current_again_after_its_restore(bucket: Bucket, production: Site) -> None:
    (staging := bucket.deploy("staging")).write("stray")
    staging.back_up()
    staging.claim()
    (restored := production.copy("new")).store("second")
    assert (bucket.restore_latest(), restored.check()["problem"]) == (["first", "second"], None)


def test_an_old_site_competes_if_its_last_event_cannot_be_read(bucket: Bucket) -> None:
    (old := bucket.deploy("es1")).write("first")
    old.back_up()
    old.copy("standby", history=PROMOTION).store("second")
    old.store("split")
    (segment,) = (path for path in bucket.list_files() if b"split" in path.read_bytes())
    segment.write_bytes(segment.read_bytes().replace(b"...", b"!..", 1))
    doubt = bucket.ask("list_stored")["doubt"]
    assert doubt
    assert doubt["code"] == "backup-contested"


def test_an_old_site_does_not_extend_the_times_that_can_be_restored(bucket: Bucket) -> None:
    (old := bucket.deploy("es1")).write("first")
    old.back_up()
    old.store("second")
    old.copy("standby", history=PROMOTION).store("third")
    end = bucket.now
    bucket.wait(60)
    old.store("$stats")
    assert max(span["until"] for span in bucket.ask("check_stored")["spans"]) < end


def test_a_refusal_outlasts_an_election_before_the_next_backup(bucket: Bucket) -> None:
    (old := bucket.deploy("es1")).write("first")
    old.back_up()
    (promoted := old.copy("standby", history=PROMOTION)).store("second")
    old.store("split")
    promoted.elect()
    promoted.store("third")
    assert restore_each(bucket, bucket.ask("list_stored")["doubt"]) == [
        ["first", "second", "third"],
        ["first", "split"],
    ]
