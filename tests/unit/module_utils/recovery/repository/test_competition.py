# SPDX-License-Identifier: GPL-3.0-or-later
"""Two clusters of one name share a repository: what a restore takes, what each reports, and what a claim changes."""

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ConfigError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    aftercare,
    node_upload,
    standing,
)
from tests.doubles.shared_repository import Bucket, Site, list_names

DAY_S = 86400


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
    production.copy("standby", history="promotion-{fork}@{time}").store("second")
    production.elect()
    production.store("eventstore.cluster-canary")
    assert bucket.restore_latest() == ["first", "second"]
    production.store("split")
    assert len(restore_each(bucket, bucket.ask("list_stored")["doubt"])) == 2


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
    repository = bucket.open()
    repository.rclone.settings = dataclasses.replace(repository.rclone.settings, keep_days=1)
    assert "do not expire" in aftercare.run(repository, production.db)[0]
    assert oldest.exists()
    production.claim()
    assert (aftercare.run(repository, production.db), oldest.exists()) == ([], False)
    assert bucket.restore_latest() == ["first", "more", "more", "more"]


@pytest.mark.parametrize(("claim", "repository"), [("true", "repository.json"), ("orders", None)])
def test_a_claim_needs_the_name_of_the_cluster_and_a_repository(claim: str, repository: str | None) -> None:
    with pytest.raises(ConfigError, match="claim_repository"):
        node_upload.run({"claim": claim, "cluster": {"name": "orders"}, "repository": repository}, check=False)
