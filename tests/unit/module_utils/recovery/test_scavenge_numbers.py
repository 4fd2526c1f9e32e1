# SPDX-License-Identifier: GPL-3.0-or-later
"""No scavenge erases misnumbered events, and a checked log is not read again. The log is real, the nodes are mocks."""

from __future__ import annotations

import json
import os
import shutil
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.http.sweep import Result
from ansible_collections.eventstore.cluster.plugins.module_utils.database import gate, history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.database.integrity import (
    checked_numbers,
    event_numbers,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import scavenge_numbers, verify_data
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.server_scavenge import NodeFiles
from tests.doubles import logs

STORED = Path(__file__).parents[2] / "promises/stored/4.0.0/numbering"
OFF, ON, SILENT = "0", "256000000", ""


class Cluster:
    """Three nodes with these ``filters``, of which the first has ``log``. ``readings``: how often that was read."""

    def __init__(self, db: Path) -> None:
        self.db, self.log, self.filters = db, logs.Writer(db, chunk_size=4096), [OFF] * 3
        self.log.elect()
        for number in range(100):
            self.log.write(b"orders", number)
        self.admin = mock.Mock(version="24.10.14", get=lambda *_given: list(map(self._answer, self.filters)))
        self.stops = mock.Mock(**{"require_current.return_value": 0})
        self.files, self.readings = NodeFiles(db, db / "index", db), 0

    def _answer(self, size: str) -> Result:
        options = [{"name": "StreamExistenceFilterSize", "value": size}]
        return Result(json.dumps(options).encode(), status=200) if size else mock.Mock(status=0, error="refused")

    def misnumber(self) -> int:
        position = self.log.position
        self.log.write(b"orders", 0)
        return position

    def guard(self, **given: object) -> scavenge_numbers.Guard:
        self.log.close()
        endpoints = [{"name": f"es{n}/database", "address": f"127.0.0.{n}:2113"} for n in (1, 2, 3)]
        params = {"name": "es1/database", "cluster": {"endpoints": endpoints, "cluster_size": 3}, **given}
        return scavenge_numbers.Guard(params, self.admin, self.files, self.stops)

    def scavenge(self, work: t.Callable[[], object] = int, alive: t.Callable[[], t.Any] = int, **given: object) -> None:
        guard = self.guard(**given)
        guard.refuse_known()
        with mock.patch.object(event_numbers, "check", wraps=event_numbers.check) as check:
            try:
                with guard.protect(alive):
                    work()
            finally:
                self.readings += check.call_count

    def verify(self) -> None:
        verify_data._check_numbers(self.log.close(), self.files.index, rate=0, accepted=-1, check=False)

    def replace_chunk(self) -> None:
        shutil.copy(self.db / "chunk-000000.000000", self.db / "new")
        os.replace(self.db / "new", self.db / "chunk-000000.000000")

    def write_filter(self) -> None:
        (self.files.index / "stream-existence").mkdir(parents=True)
        (self.files.index / "stream-existence/streamExistenceFilter.dat").touch()


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path / "db")


def test_only_accepted_events_are_scavenged(cluster: Cluster) -> None:
    first, work = cluster.misnumber(), mock.Mock()
    last = cluster.misnumber()
    for accepted in (None, first, last - 1):
        with pytest.raises(ServiceError, match=f"those of orders(?s:.*)accept_misnumbered={last}") as caught:
            cluster.scavenge(work, accept_misnumbered=accepted)
        assert list(caught.value.codes) == ["events-misnumbered"]
    assert not work.called
    cluster.scavenge(work, accept_misnumbered=last)
    assert (work.called, cluster.readings) == (True, 1)


def test_an_acceptance_is_not_remembered(cluster: Cluster) -> None:
    cluster.scavenge(accept_misnumbered=cluster.misnumber())
    with pytest.raises(ServiceError, match="misnumbered"):
        cluster.scavenge()


def test_a_dry_run_knows_what_a_verification_has_found(cluster: Cluster) -> None:
    cluster.misnumber()
    cluster.verify()
    with pytest.raises(ServiceError, match="misnumbered"):
        cluster.guard().refuse_known()


def test_a_checked_log_stays_checked_over_scavenges_elections_and_verifications(cluster: Cluster) -> None:
    for _round in range(3):
        cluster.scavenge(cluster.replace_chunk)
        cluster.log.elect()
        cluster.verify()
        cluster.log.elect()
    assert (cluster.readings, gate.survey(cluster.db).foreign) == (1, [])


@pytest.mark.parametrize("has_election", [False, True])
def test_a_verification_counts_only_under_the_same_leader(cluster: Cluster, has_election: bool) -> None:
    cluster.verify()
    if has_election:
        cluster.log.elect()
    cluster.scavenge()
    assert cluster.readings == has_election


@pytest.mark.parametrize("change", ["repair", "restore", "own filter", "site", "damage", ON])
def test_the_log_is_read_again_after(cluster: Cluster, change: str) -> None:
    cluster.scavenge()
    if change == "repair":
        cluster.replace_chunk()
    elif change == "restore":
        history_marker.record("", str(cluster.db), history_marker.make_mark("backup", "24.10.14"))
    elif change == "own filter":
        cluster.write_filter()
    elif change == "site":
        checked_numbers.note_filter([str(cluster.db)], check=False)
    elif change == "damage":
        (cluster.db / "last-numbering").write_text("[]")
    else:
        cluster.filters[2] = change
    cluster.log.elect()
    cluster.misnumber()
    with pytest.raises(ServiceError, match="misnumbered"):
        cluster.scavenge()


def test_a_check_with_the_filter_on_does_not_outlast_the_restart(cluster: Cluster) -> None:
    cluster.filters[1] = ON
    cluster.scavenge()
    cluster.misnumber()
    cluster.filters[1] = OFF
    cluster.log.elect()
    with pytest.raises(ServiceError, match="misnumbered"):
        cluster.scavenge()


def test_events_that_are_written_during_the_check_are_checked_too(cluster: Cluster) -> None:
    def write_once() -> None:
        if cluster.filters[0] == ON:
            cluster.filters[0] = OFF
            cluster.misnumber()
            cluster.log.close()

    cluster.filters[0] = ON
    with pytest.raises(ServiceError, match="misnumbered"):
        cluster.scavenge(alive=write_once)


def test_a_node_that_lags_is_not_taken_for_checked(cluster: Cluster) -> None:
    cluster.stops.require_current.return_value = 7
    with pytest.raises(GossipError, match="lacks 7 bytes"):
        cluster.scavenge()
    assert checked_numbers.read(cluster.db) is None


@pytest.mark.parametrize("is_windows", [False, True])
@pytest.mark.parametrize("sign", [ON, "own filter"])
def test_an_unreadable_log_needs_consent_if_the_filter_was_used(cluster: Cluster, sign: str, is_windows: bool) -> None:
    cluster.files.can_read_log = not is_windows
    with mock.patch.object(event_numbers, "check", return_value=event_numbers.Numbering(is_encrypted=True)):
        cluster.scavenge()
        if sign == ON:
            cluster.filters[2] = ON
        else:
            cluster.write_filter()
        with pytest.raises(ServiceError, match="cannot be checked"):
            cluster.scavenge(accept_misnumbered=cluster.log.position - 1)
        cluster.scavenge(accept_misnumbered=cluster.log.position)


def test_the_filter_of_another_node_counts_for_a_log_that_cannot_be_read(cluster: Cluster) -> None:
    cluster.scavenge(filter_was_used=True)
    cluster.files.can_read_log = False
    with pytest.raises(ServiceError, match="cannot be checked"):
        cluster.scavenge(filter_was_used=True)


def test_the_stored_settings_of_a_timer_reach_the_check(cluster: Cluster) -> None:
    stored = json.loads((STORED.parent / "scavenge/jobs.json").read_text())
    given = {name: stored[name] for name in ("accept_misnumbered", "filter_was_used")}
    cluster.files.can_read_log = False
    assert cluster.log.position > given["accept_misnumbered"]
    with pytest.raises(ServiceError, match="cannot be checked"):
        cluster.scavenge(**given)


def test_a_check_that_fails_refuses(cluster: Cluster) -> None:
    failed = event_numbers.Numbering(failure="no space")
    with mock.patch.object(event_numbers, "check", return_value=failed), pytest.raises(ServiceError, match="no space"):
        cluster.scavenge()


def test_a_version_without_the_filter_is_not_read(cluster: Cluster) -> None:
    cluster.admin.version = "20.10.6"
    cluster.scavenge()
    assert cluster.readings == 0


def test_the_note_of_release_4_0_0_is_read() -> None:
    stored = checked_numbers.parse((STORED / "last-numbering").read_bytes())
    assert stored
    assert (stored.position, stored.last, stored.filter_time, stored.is_lasting) == (9100, 8640, 0, True)


@pytest.mark.parametrize(("was_checked", "readings"), [(True, 1), (False, 2)])
def test_a_silent_node_neither_undoes_a_check_nor_makes_one_last(
    cluster: Cluster, was_checked: bool, readings: int
) -> None:
    if was_checked:
        cluster.scavenge()
    cluster.filters[2] = SILENT
    for _round in range(2):
        cluster.log.elect()
        cluster.scavenge()
    assert cluster.readings == readings


def test_a_refusal_names_the_silent_node(cluster: Cluster) -> None:
    cluster.files.can_read_log, cluster.filters[2] = False, SILENT
    with pytest.raises(ServiceError, match="not known whether the filter is off for es3/database"):
        cluster.scavenge()
