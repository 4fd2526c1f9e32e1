# SPDX-License-Identifier: GPL-3.0-or-later
"""What the hosts and the repository tell status after a loss of data, a change of repository and during a restart."""

from __future__ import annotations

import shutil
import time
import typing as t
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import mounts
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import continuous, health, results
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import job_review
from tests.doubles.shared_repository import Bucket, bucket

if t.TYPE_CHECKING:
    from pathlib import Path

__all__ = ["bucket"]


def test_a_host_without_data_reports_the_backup_of_the_repository(bucket: Bucket) -> None:
    (site := bucket.deploy("es1")).write("a")
    site.back_up()
    before = site.check()
    shutil.rmtree(site.db)
    after = site.check()
    assert (before["lacks_log"], after["lacks_log"], after["problem"]) == (False, True, None)
    assert after["backup_age_s"] == pytest.approx(before["backup_age_s"], abs=600)
    assert (before["is_on_host"], mounts.is_on_host("/proc", str(site.db))) == (True, False)


@pytest.mark.parametrize(("second", "host"), [({}, "es1"), ({"log_end": 5, "epoch": 0, "running": False}, "es2")])
def test_a_host_without_data_reads_the_repository_only_if_none_has_any(second: dict[str, t.Any], host: str) -> None:
    states: t.Any = {"es1": {"nodes": [{"has_data": False}]}, "es2": {"nodes": [second]}}
    assert job_review._find_newest_log(states) == host


@pytest.mark.parametrize(("has_outcome", "is_silent"), [(False, False), (True, True), (True, False)])
def test_the_continuous_backup_notes_that_it_waits_for_its_node(
    tmp_path: Path, has_outcome: bool, is_silent: bool
) -> None:
    uploader = mock.Mock(is_node_silent=is_silent, compute_pause=lambda _interval: 0)
    uploader.run_round.side_effect = [continuous.Outcome("", "done") if has_outcome else None, SystemExit]
    results.note(str(tmp_path), "continuous", "", "")
    given: t.Any = {"schedules": {"continuous": "1s"}, "repository": "", "nodes": [{"data": str(tmp_path)}]}
    with mock.patch.object(continuous, "_make_uploader", return_value=uploader), pytest.raises(SystemExit):
        continuous.run(given, [])
    assert ("waiting_s" in results.describe_jobs(str(tmp_path))["jobs"]["continuous"]) == (is_silent or not has_outcome)


def test_a_new_leader_has_five_minutes_to_read_the_repository(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> None:
    site, now = bucket.deploy("es1"), 4e9
    monkeypatch.setattr(time, "time", lambda: now)
    continuous.continuous_note.create_if_missing(site.db)
    results.note(str(site.db), "continuous", "", "the leader's host uploads the log")
    site.make_uploader()._await_reading(mock.Mock(ends_within=lambda _seconds: False), is_proven=False)
    assert not health.judge_results(results.describe_jobs(str(site.db)), {"continuous": "10s"})
    now += 300
    assert health.judge_results(results.describe_jobs(str(site.db)), {"continuous": "10s"})
