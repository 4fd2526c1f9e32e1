# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for a source hold for backups as for logs, and for an export as for a restore."""

from __future__ import annotations

import os
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import parse_point
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import segment_list
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.choice import (
    source_choice,
    target_choice,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import cut_task, planner
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps.offsite import Offsite
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored.point_search import (
    Action,
    Decision,
    PointSearch,
    Situation,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored.stored_task import (
    AroundPoint,
    FoundPoint,
)
from tests.doubles.cuts import make_query
from tests.doubles.shared_repository import Bucket
from tests.unit.module_utils.recovery.exporting import test_export

POINT = parse_point("2026-12-18T12:00:12Z", where="restore_until")


def make_search(around: AroundPoint, source: t.Any, **situation: t.Any) -> PointSearch:
    sources = mock.Mock(downloaded=[], look_around=lambda _point: around)
    sources.choose_local.return_value = target_choice.TargetChoice(source, [])
    return PointSearch(sources, Situation("", has_repository=True, **situation), mock.Mock())


@pytest.mark.parametrize(
    ("change", "action"),
    [
        ({}, Action.USE_REPOSITORY),
        ({"position": 101}, Action.DOWNLOAD),
        ({"epoch_id": "another"}, Action.DOWNLOAD),
        ({"position": 99}, Action.USE_HOSTS),
        ({"version": "26.2.0"}, Action.USE_HOSTS),
        ({"history": "another"}, Action.USE_HOSTS),
        ({"database": "another"}, Action.USE_HOSTS),
    ],
)
def test_only_an_old_backup_of_the_same_log_replaces_an_upgraded_one(change: t.Any, action: Action) -> None:
    backup = {"name": "b", "database": "d", "history": "h", "position": 100, "epoch_id": "e", "version": "26.1.0"}
    local = {"kept": {"database": "d", "end": 100}, "history": "h", "epoch": "e", "unfit_version": "26.2.0"}
    assert (
        make_search(AroundPoint(backups=[backup | change]), local, version="26.1.0").decide("", POINT).action is action
    )


def test_an_export_does_not_prefer_segments_with_a_gap_to_its_host() -> None:
    search = make_search(AroundPoint(FoundPoint("log", warnings=["a gap"])), {"name": "db"}, sees_all_hosts=False)
    assert search.decide("", POINT).action is Action.USE_HOSTS


def test_a_backup_of_a_later_version_gives_way_to_a_log_that_fits(bucket: Bucket) -> None:
    (site := bucket.deploy("es1")).write("a")
    until = bucket.tell_time()
    site.write("b")
    site.back_up()
    (path,) = bucket.folder.glob("tmp*/orders")
    params = {"cluster": "orders", "target": "orders", "path": str(path.parent), "backup": "", "until": until}
    upgraded = cut_task.survey(make_query({**params, "data": [], "version": "24.10.4"}))["survey"]
    old = cut_task.survey(make_query({**params, "data": [str(site.db)], "path": str(bucket.make_directory())}))[
        "survey"
    ]
    point = parse_point(until, where="restore_until")
    assert target_choice.choose_log({"es1": upgraded, "es2": old}, point, "orders", "").source["machine"] == "es2"
    unfit = {**upgraded["offers"][0], "machine": "es1"}
    planner.require_fit_version(unfit, [upgraded, old], "this restore", "24.10.4")
    with pytest.raises(ServiceError, match="may not start"):
        planner.require_fit_version(unfit, [upgraded], "this restore", "24.10.4")


@pytest.mark.parametrize(
    ("may_lack_events", "gap", "is_refused"), [(True, 2, True), (True, 1, False), (False, 2, False)]
)
def test_a_failed_backup_matters_only_if_events_can_be_missing(
    may_lack_events: bool, gap: int, is_refused: bool
) -> None:
    source: t.Any = {"time_before": POINT.value - gap, "kept": {}, "reaches": False}
    with mock.patch.object(source_choice, "refuse_failed_backup") as refuse:
        target_choice.require_no_longer_backup(
            {}, POINT, target_choice.TargetChoice(source, [], may_lack_events=may_lack_events)
        )
    assert refuse.called == is_refused


def test_an_export_shows_the_warnings_of_the_search(bucket: Bucket) -> None:
    (site := bucket.deploy("es1")).write("a")
    site.back_up()
    decision = Decision(Action.USE_REPOSITORY, os.listdir(bucket.root / "backups")[0], ["Warning: a gap"])
    with mock.patch.object(PointSearch, "decide", return_value=decision):
        assert "Warning: a gap" in test_export.run(bucket, check=True)


def test_a_restore_shows_the_warnings_of_the_search_and_tells_it_the_version() -> None:
    offsite = Offsite(mock.Mock(cluster={"version": "26.1.0"}))
    decision = Decision(Action.USE_REPOSITORY, "log", ["Warning: a gap"])
    with (
        mock.patch.object(PointSearch, "decide", return_value=decision),
        mock.patch.object(offsite, "_choose") as choose,
    ):
        offsite.provide_point(POINT, mock.Mock())
    assert (choose.call_args.args, offsite._search._situation.version) == (("log", ["Warning: a gap"]), "26.1.0")


def test_an_export_prefers_the_segments_to_the_outdated_log_of_its_host(bucket: Bucket) -> None:
    (site := bucket.deploy("es1")).write("a")
    site.back_up()
    deposed = site.copy("es2", "original", starts=False)
    site.elect()
    site.write("b")
    until = bucket.tell_time()
    site.store("c")
    deposed.write("uncommitted")
    test_export.run(bucket, backup="", until=until, data=[str(deposed.db)])
    assert test_export.read_events(bucket) == "ab"


def test_a_killed_upload_does_not_date_the_end_of_an_epoch_with_many_directories(bucket: Bucket, monkeypatch) -> None:
    monkeypatch.setattr(segment_list, "DIRECTORY_SEGMENTS", 1)
    (site := bucket.deploy("es1")).write("a")
    site.back_up()
    for event in "bc":
        site.store(event)
    end = bucket.now
    bucket.wait(60)
    site.store("d")
    max(bucket.root.glob("segments/*/*/*"), key=lambda path: path.name).write_bytes(b"torn")
    assert max(each.ticks for each in segment_list.SegmentList(bucket.open().rclone).segments) < end
