# SPDX-License-Identifier: GPL-3.0-or-later
"""A leader whose projections pass through the phases that were measured on 26.0.3, on a clock that only pauses move."""

from __future__ import annotations

import json
import typing as t
from types import SimpleNamespace

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.client import Change
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.projections import Projections
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import GossipError
from tests.doubles.waited_time import WaitedTime

Phases = dict[float, dict[str, object]]  # seconds since the projection's start -> its statistics from then on

STARTING = {"status": "Running", "progress": -1.0, "eventsProcessedAfterRestart": 0, "bufferedEvents": 0}
WELL = {"status": "Running", "progress": 99.2, "eventsProcessedAfterRestart": 7, "bufferedEvents": 0}
BUSY = {**WELL, "bufferedEvents": 4}
STOPPING = {"status": "Running/FaultedStopping", "progress": 0.0, "stateReason": "", "bufferedEvents": 104}
FAULTED = {**WELL, "status": "Faulted (Enabled)", "stateReason": "Unexpected token 'o' in JSON at position 1"}
SLOW = {**FAULTED, "stateReason": f"Position: {'stream: 1; ' * 40}\r\nProjection script took too long to execute"}
HEALTHY: Phases = {0: {"status": "Preparing"}, 2: STARTING, 4: WELL}
BROKEN: Phases = {0: STARTING, 13: STOPPING, 16: FAULTED}


class ScriptedLeader:
    """Each projection has phases for each start; the last ones repeat. An ``enable`` starts it after ``delay_s``."""

    def __init__(self, clock: WaitedTime, **starts: list[Phases]) -> None:
        self.clock, self.starts = clock, starts
        self.status, self.delay_s, self.answers_commands = 200, 3, True
        self.version = "26.0.3"
        self.enabled: list[tuple[str, float]] = []

    def connect(self) -> Projections:
        return Projections(t.cast("t.Any", self), t.cast("t.Any", self))

    def get(self, *_asked: object, **_how: object) -> list[object]:
        listed = [self._show(name) for name in self.starts]
        body = json.dumps({"state": "leader", "esVersion": self.version, "projections": listed}).encode()
        return [SimpleNamespace(status=self.status, error="" if self.status == 200 else "status", body=body)]

    def change(self, _target: object, change: Change) -> None:
        assert change.path.endswith("/command/enable")
        self.enabled.append((change.path.split("/")[2], self.clock.now + self.delay_s))
        if not self.answers_commands:
            raise GossipError("HTTP status 408")

    def _show(self, name: str) -> dict[str, object]:
        began = [0, *(at for each, at in self.enabled if each == name and at <= self.clock.now)]
        phases = self.starts[name][: len(began)][-1]
        return {"name": name, **phases[max(at for at in phases if at <= self.clock.now - began[-1])]}
