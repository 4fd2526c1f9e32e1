# SPDX-License-Identifier: GPL-3.0-or-later
"""An expiry deletes nothing that only seems to be its own."""

from __future__ import annotations

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.expiry import expire
from tests.doubles.memory_storage import add_backup, add_segment, connect, count_ticks, format_day, locate, name_epoch


def test_the_operators_own_files_stay_and_hold_nothing_up():
    own = {
        "uploads/invoice.pdf": b"%PDF",
        "uploads/2026/dump.db": b"",
        "damaged/chunk-000007.000000": b"kept for the support",
        "expiries/list.txt": b"end\n",
    }
    files = dict(own)
    for day in range(5):
        add_backup(files, day)
    expire(connect(files), 2)
    assert own.items() <= files.items()
    assert locate(b"only in backup 1") not in files


def test_a_new_encrypted_database_does_not_replace_the_old_one_when_it_outgrows_it():
    files, names = {}, []
    for day, position in enumerate([1000, 2000, 10, 1500, 3000, 4000, 5000, 6000]):
        names.append(add_backup(files, day, database="", position=position, sequence=day + 1))
    outcome = expire(connect(files), 2)
    assert (outcome.backups, outcome.warnings) == ([names[0], *names[3:5]], [])
    assert expire(connect(files), 2).backups == []


def test_a_clone_does_not_expire_what_the_original_has_written_since():
    files = {}
    add_backup(files, 0)
    fork = {"epoch_number": 1, "epoch_id": name_epoch(1), "previous_id": name_epoch(0), "epoch_position": 1000}
    add_segment(files, 1000, 9000, 1, history_began=count_ticks(0.5), **fork)
    for day in range(1, 5):
        add_backup(files, day, epoch=1, history=f"restore-{format_day(0.5)}", position=9000)
    original = {add_segment(files, 1000, 1100, 0.9), add_segment(files, 1100, 1200, 4)}
    expire(connect(files), 2)
    assert original <= set(files)


def test_the_files_of_manifests_that_were_moved_away_stay_for_the_whole_period():
    files = {locate(b"of a lost manifest"): b"of a lost manifest"}
    for day in range(4):
        assert locate(b"of a lost manifest") in files
        add_backup(files, day)
        expire(connect(files), 3)
    assert locate(b"of a lost manifest") not in files
