# SPDX-License-Identifier: GPL-3.0-or-later
"""Segments of a database, a site or a time that the cluster has left do not decide what is restored."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import Point
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import Manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segments import NO_EPOCH, Segment
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import stored_logs
from tests.doubles.logs import NOON, SECOND


def make_backup(second: int, position: int, database: str = "a", epoch_id: str = "e0") -> Manifest:
    backup = Backup("orders", "es1/database", "26.1.0", f"20261218T1200{second:02}Z", position, history="original")
    backup.database = database
    return Manifest(backup, {}, epoch_id, 0 if epoch_id else -1)


def make_segment(second: int, start: int, end: int) -> Segment:
    """Return a segment of the first epoch of database a."""
    return Segment(f"{start}-{end}", 1, "a", 0, "e0", NO_EPOCH, 0, start, end, NOON + second * SECOND)


def move_to_new_history(segment: Segment, second: int, fork: int) -> Segment:
    """Return the segment as one of a restore or a promotion that began at this second."""
    began = NOON + second * SECOND
    return segment._replace(epoch_number=1, epoch_id="e1", previous_id="e0", epoch_position=fork, history_began=began)


def test_backups_made_after_encryption_was_turned_on_are_newer_than_the_last_segment() -> None:
    encrypted = make_backup(50, 900, epoch_id="")
    (latest,) = stored_logs.list_newest_logs([make_backup(1, 100), encrypted], [make_segment(5, 100, 200)])
    assert latest == stored_logs.StoredLog(encrypted)


def test_a_backup_with_unreadable_epochs_does_not_hide_later_segments() -> None:
    backups = [make_backup(1, 100), make_backup(3, 150, epoch_id="")]
    assert stored_logs.list_newest_logs(backups, [make_segment(5, 100, 200)])[0].end == 200


def test_a_database_that_was_restored_after_the_backup_of_another_one_is_the_newest() -> None:
    backups, listed = [make_backup(1, 100), make_backup(20, 50, "b", "f0")], [make_segment(5, 100, 200)]
    assert [log.end for log in stored_logs.list_newest_logs(backups, listed)] == [50, 200]
    listed.append(move_to_new_history(make_segment(40, 200, 300), 30, fork=200))
    assert [log.end for log in stored_logs.list_newest_logs(backups, listed)] == [300, 50]


def test_a_time_after_a_promotion_is_not_taken_from_the_old_site_that_went_on_writing() -> None:
    old_site = [make_segment(5, 100, 200), make_segment(11, 200, 300), make_segment(24, 300, 400)]
    old_site.append(make_segment(26, 400, 500))
    promoted = [move_to_new_history(each, 10, 200) for each in (make_segment(12, 200, 250), make_segment(30, 250, 280))]
    listed, point = [*old_site, *promoted], Point(NOON + 25 * SECOND, is_time=True)
    (log,) = stored_logs.list_logs_through(point, [make_backup(1, 100)], listed)
    assert log.segments[-1] == promoted[-1]
    assert not stored_logs.has_other_events_before(point, log, 260, listed)
    # The servers go on writing while a restore is prepared.
    (log,) = stored_logs.list_logs_through(Point(NOON + 11 * SECOND, is_time=True), [make_backup(1, 100)], listed)
    assert log.segments[-1] == old_site[1]


def test_only_a_history_that_had_written_before_a_time_replaces_the_log() -> None:
    own, point = make_segment(20, 100, 300), Point(NOON + 15 * SECOND, is_time=True)
    log = stored_logs.StoredLog(make_backup(1, 100), [own])
    written, completed = (move_to_new_history(make_segment(12, 100, 150), began, 100) for began in (10, 30))
    assert stored_logs.has_other_events_before(point, log, 200, [written])
    assert not stored_logs.has_other_events_before(point, log, 200, [own, completed])


def test_a_restore_to_before_all_backups_leaves_the_earlier_segments_restorable() -> None:
    listed = [make_segment(5, 100, 200), move_to_new_history(make_segment(40, 50, 80), 30, fork=50)]
    (log,) = stored_logs.list_newest_logs([make_backup(1, 100)], listed)
    assert (log.end, log.beyond_gap) == (200, listed[1])


def test_the_backup_of_a_lagging_node_is_neither_the_latest_nor_proof_of_an_idle_database() -> None:
    current, lagging = make_backup(1, 200), make_backup(2, 100)
    assert stored_logs.list_newest_logs([current, lagging], [])[0].manifest is current
    assert stored_logs.list_witnesses([current, lagging]) == [current.backup.name]


def test_the_backup_of_a_node_that_has_missed_an_election_is_not_the_latest() -> None:
    earlier, current = make_backup(1, 100), Manifest(make_backup(2, 900).backup, {}, "e1", 1)
    assert stored_logs.list_newest_logs([earlier, current, make_backup(3, 400)], [])[0].end == 900
    restored_by_hand = make_backup(3, 400, epoch_id="f0")
    assert stored_logs.list_newest_logs([earlier, current, restored_by_hand], [])[0].end == 400


def test_a_promotion_is_recognized_if_the_new_site_has_uploaded_the_last_records_of_the_old_one() -> None:
    caught_up = make_segment(5, 100, 200)._replace(history_began=NOON + 10 * SECOND)
    promoted = move_to_new_history(make_segment(12, 200, 300), 10, fork=200)
    log = stored_logs.StoredLog(make_backup(1, 100), [caught_up, promoted, promoted._replace(epoch_position=300)])
    assert (log.is_restored_at(200), log.is_restored_at(300)) == (True, False)


def test_a_later_history_that_only_completes_a_chunk_does_not_hide_the_history_of_a_time() -> None:
    completing = move_to_new_history(make_segment(5, 100, 200), 30, fork=200)._replace(epoch_id="e2")
    log = stored_logs.StoredLog(make_backup(1, 100), [completing])
    then = move_to_new_history(make_segment(12, 50, 80), 10, fork=50)
    assert stored_logs.has_other_events_before(Point(NOON + 15 * SECOND, is_time=True), log, 200, [completing, then])
