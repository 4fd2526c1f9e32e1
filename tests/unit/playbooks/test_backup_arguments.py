# SPDX-License-Identifier: GPL-3.0-or-later
"""The arguments without which a playbook would silently check less of the backups, or read other ones."""

from __future__ import annotations

import pytest

from tests.unit.playbooks.yaml_tasks import find

HOST = {"path": "eventstore_backup_dir", "data": "options.Db"}
LISTED = {"stored": "backups_stored.stored", "away": "backups_away.away", "registered": "backups_found"}
TRIAL = {"backup": "backup_name", "options": "'options'", "environment": "'environment'", "timeout": "backup_timeout"}
# (Playbook, selector) -> where each argument or variable must come from.
SOURCES = {
    ("status", "es_servers"): {"jobs": "True"},
    ("status", "es_cut"): {"registered": "status_services", "data": "options.Db"},
    ("backups", "es_cut check_stored"): {"as_of": "repository_as_of", "location": "eventstore_backup_repository"},
    ("backups", "es_backup_info"): HOST,
    ("backups", "es_jobs table=True"): {**LISTED, "ends": "backups_ends"},
    ("backups", "es_cut list_ends"): {"data": "options.Db"},
    ("backups", "es_jobs report="): {**LISTED, "spans": "backups_restorable.spans"},
    ("backups", "es_cut find_spans"): HOST,
    ("backups", "es_cut show_spans"): {"stored": "backups_stored.stored", "fetch": "eventstore_backup_fetch"},
    ("backup_verify", "es_backup_proof path="): TRIAL,
    ("backup_verify", "es_backup_proof repository="): {**TRIAL, "drill": "eventstore_backup_drill_dir"},
    ("backup_verify", "es_backup_proof passed="): {"passed": "backup_repository_proof.passed", "options": "'options'"},
    ("backup_export", "es_backup_export"): {
        **HOST,
        "owner": "export_owner",
        "backup": "backup_name",
        "until": "restore_until",
        "as_of": "repository_as_of",
    },
}


@pytest.mark.parametrize(("playbook", "selector"), SOURCES)
def test_each_argument_has_its_source(playbook: str, selector: str) -> None:
    given = find(playbook, selector).args
    assert [name for name, source in SOURCES[playbook, selector].items() if source not in str(given.get(name))] == []


def test_status_passes_on_its_option_and_the_problems_of_the_timers() -> None:
    asked = find("status", "es_report").vars["status_asked"]
    assert ("status_require_backups" in asked["backups"], "status_services" in asked["problems"]) == (True, True)


def test_a_failed_verification_ends_the_play_and_a_good_one_reaches_the_other_hosts() -> None:
    assert find("backup_verify", "es_backup_proof repository=").get("any_errors_fatal")
    assert "__backup_verify_result is skipped" in str(find("backup_verify", "es_backup_proof passed=").when)
