# SPDX-License-Identifier: GPL-3.0-or-later
"""The way back needs a confirmation unless the new cluster is known to have no events of its own."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration import (
    decision,
    hosts,
    record,
    situation,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.migration.receiver import Usage
from ansible_collections.eventstore.cluster.plugins.module_utils.service.starting import holds
from tests.unit.module_utils.recovery.migration.test_migration_checks import make_situation


@pytest.mark.parametrize(("counts", "codes"), [([0, 0, 0], []), ([None, None, 0], ["migration-has-events"])])
def test_a_follower_without_new_events_does_not_answer_for_unreadable_logs(
    counts: list[int | None], codes: list[str]
) -> None:
    now = make_situation({"gossip": hosts.Gossip()}, hold="migrate", migration=holds.Migration("new", "old"))
    finished = record.Record(record.FINISHED, fork=900)
    usage = {name: Usage(finished, count, 0) for name, count in zip(now.usage, counts)}
    decided = decision.decide(now._replace(usage=usage), situation.Wish(is_back=True))
    assert ([problem.code for problem in decided.problems], bool(decided.steps)) == (codes, not codes)
