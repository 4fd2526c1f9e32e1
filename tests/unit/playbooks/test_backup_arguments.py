# SPDX-License-Identifier: GPL-3.0-or-later
"""The arguments without which a playbook would silently check less of the backups, or read other ones."""

from __future__ import annotations

import pytest

from tests.unit.playbooks.yaml_tasks import find

# (Playbook, selector) -> where each argument or variable must come from.
SOURCES = {
    ("status", "servers.inspect"): {"jobs": "True"},
}


@pytest.mark.parametrize(("playbook", "selector"), SOURCES)
def test_each_argument_has_its_source(playbook: str, selector: str) -> None:
    given = find(playbook, selector).args
    assert [name for name, source in SOURCES[playbook, selector].items() if source not in str(given.get(name))] == []


def test_a_failed_verification_ends_the_play_and_a_good_one_reaches_the_other_hosts() -> None:
    assert find("backup_verify", "backup_verify.verify_repository").get("any_errors_fatal")
    assert "not in ['', inventory_hostname]" in find("backup_verify", "backup_verify.end_alarm").when[0]
