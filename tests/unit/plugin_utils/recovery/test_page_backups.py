# SPDX-License-Identifier: GPL-3.0-or-later
"""The HTML report of playbook backups."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.remote import notes
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery.backups import Fact
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import backups as backup_steps
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import restorable
from tests.doubles.backup_steps import Play, play
from tests.doubles.pages import Reader, backup, backups_page, span

__all__ = ["play"]


def list_marks(page):
    marks = (attributes for tag, attributes in Reader(page).tags if tag == "rect")
    return [(mark["class"], int(mark["x"]), int(mark["width"])) for mark in marks]


@pytest.mark.parametrize(
    ("listed", "more", "verdict"),
    [
        ([backup(1)], {}, "Backups are current"),
        ([], {"away": [backup(1)["name"]]}, "Backups are current"),
        ([backup(3)], {"facts": [Fact("Last backup", "1 h ago on es1", "good")]}, "Backups need attention"),
        ([backup(-3)], {}, "Backups need attention"),
        ([backup(1)], {"facts": [Fact("Last off-site copy", "never", "doubtful")]}, "Backups need attention"),
        ([backup(2), backup(1, failed=1.0)], {}, "Backups have failures"),
        ([backup(1)], {"problems": [{"code": "job-failed", "text": "a", "hint": ""}]}, "Backups have failures"),
        ([backup(1, corrupt_files=["chunk-000000.000000"]), backup(0, is_empty=True)], {}, "No usable backup"),
        ([], {}, "No backup"),
        ([], {"unread": ["es2"]}, "No backup found"),
    ],
)
def test_the_verdict(listed, more, verdict):
    assert Reader(backups_page({"es1": listed}, **more)).said[2] == verdict


def test_the_newest_backup_is_one_that_has_not_failed():
    said = Reader(backups_page({"es1": [backup(1), backup(0, failed=1.0)], "es2": [backup(1)]})).said
    assert "1 backup; the newest is 20261127T030405Z-es1-database, 24 h ago" in said


def test_spans_and_backups_share_one_axis_and_a_gap_stays_empty():
    listed = [backup(8, verified=1.0), backup(5, failed=1.0), backup(0)]
    page = backups_page({"es1": listed}, spans=[span(10, 6), span(3, 0)])
    assert list_marks(page) == [
        ("range", 0, 400),
        ("range", 700, 300),
        ("plain", 992, 8),
        ("good", 200, 8),
        ("bad", 500, 8),
    ]
    exact = "restore_until can be any time from 2026-11-25T03:04:06Z to 2026-11-28T03:04:05Z, database 5e1f00c2"
    assert exact in Reader(page).said
    assert "begins before" not in page


def test_a_log_of_years_does_not_squeeze_the_backups():
    page = backups_page({"es1": [backup(8)]}, spans=[span(900, 800), span(700, 0)])
    assert list_marks(page) == [("range", 0, 1000), ("plain", 200, 8)]
    assert "The log begins before this timeline" in page
    assert "2024-06-11T03:04:06Z" in page


def test_a_name_without_a_time_is_listed_but_not_drawn():
    page = backups_page({}, away=["friday"])
    assert "friday" in Reader(page).said
    assert list_marks(page) == []


def test_the_step_names_the_hosts_that_were_not_read(tmp_path, play: Play):
    notes.keep(restorable.SPANS, [span(2, 0)])
    for host in ("es1", "es2"):
        notes.keep(backup_steps.NOTED.of(host), {"backups": [backup(1)], "last": {}, "jobs": {}})
    notes.keep(restorable.LOGS.of("es2"), restorable.Restorable({"logs": [], "is_complete": False}, failure="bad disk"))
    play.hosts, play.module.return_value = ["es1", "es2"], {"failed": True}
    backup_steps.show_table(play.make_task())
    backup_steps.write_report(play.make_task(eventstore_report=str(tmp_path / "backups.html")))
    said = Reader((tmp_path / "backups.html").read_text()).said
    assert said[said.index("Not checked") + 1 :][:3] == [
        "The backups and logs on es3",
        "The times that restore_until accepts from es2",
        "Backups in other storage: set eventstore_backup_list",
    ]
