# SPDX-License-Identifier: GPL-3.0-or-later
"""What must have happened in a run. A simulation whose faults have no effect passes without testing anything."""

from __future__ import annotations

import typing as t

from tests.faults.simulation.damage import Kind
from tests.faults.simulation.world import Layout

ENOUGH_HISTORIES = 400  # fewer random ones can lack a rare effect by chance
REQUIRED = (
    *("soft delete", "hard delete", "stream reopened", "record scavenged", "index merge"),
    *("election", "lagging node", "crash", "lost disk", "unacknowledged write truncated"),
    *("backup", "backup expired", "damaged backup"),
    *(kind.value for kind in Kind),
    *("repair", "torn write discarded", "restore of a damaged node"),
    *("restore to a backup", "restore to a time", "restore to a position", "restore to a time in a backup"),
    *("restore forward", "restore repeated"),
    *("old data discarded", "index kept", "relay", "preview", "activity during a run"),
    *("failover", "failback"),
    *("full disk after a discard", "full disk in a backup", "full disk in a repair"),
    *("kill after the stop", "other request after a kill", "restore abandoned"),
    *("kill in a backup", "kill in a repair", "kill in a promotion"),
    *("refusal restore-space", "refusal point-scavenged", "refusal repair-loses-events", "refusal cannot-repair"),
)
REQUIRED_WITH_REPOSITORY = (
    *("upload", "kill in an upload", "outage in an upload", "upload with a wrong clock", "two hosts at work"),
    *("log uploaded", "kill in a continuous backup", "outage in a continuous backup", "log without a backup"),
    *("doomed write beside an upload", "stored backup expired", "backup downloaded", "outage in a restore"),
    *(f"every host lost, restore to a {kind}" for kind in ("latest state", "time", "backup")),
)
REQUIRED_WHEN_SHARED = (
    *("rehearsal", "backup of staging", "timers kept out", "refusal of competing logs", "claim"),
    *("stored file deleted", "stored file emptied", "stored file archived", "repository emptied", "writes refused"),
    *("election during a slow upload", "audit during a slow upload", "restore to an older backup", "rebuild"),
    *("promise of status kept", "promise of the metric kept", "loss within the time at risk", "failover"),
    *("latest restored on a spare host", "listed backup restored", "listed time restored"),
)


def list_missing(counts: t.Mapping[str, int], played: t.Iterable[Layout]) -> list[str]:
    required: set[str] = set()
    for layout in played:
        with_repository = REQUIRED_WHEN_SHARED if layout.is_shared else REQUIRED_WITH_REPOSITORY
        required.update(with_repository if layout.has_repository else REQUIRED)
    return sorted(effect for effect in required if not counts.get(effect))
