# SPDX-License-Identifier: GPL-3.0-or-later
"""Enables and disables projections that pass through the states of a real server."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin import projection_commands
from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.admin.projections import Projection

FAULTED = "Faulted (Enabled)"


@pytest.mark.parametrize(
    ("command", "states", "sent_in", "late"),
    [
        ("enable", ["LoadingStopped", "Stopped", "Starting", "Running"], ["Stopped"], {}),
        ("enable", ["Stopped", FAULTED, "Running"], ["Stopped", FAULTED], {}),
        ("enable", ["Stopped", FAULTED], ["Stopped", FAULTED], {"sums": FAULTED}),
        ("enable", ["Stopped", "Faulted/Running (Enabled)"], ["Stopped"], {}),
        ("disable", ["Running", "Stopped"], ["Running"], {}),
    ],
)
def test_a_command_is_sent_only_in_a_state_that_takes_it(
    monkeypatch: pytest.MonkeyPatch, command: str, states: list[str], sent_in: list[str], late: dict[str, str]
) -> None:
    monkeypatch.setattr(projection_commands, "REPEAT_S", 0.0)
    monkeypatch.setattr(projection_commands, "CALM_S", 0.2)
    seen, sent = list[str](), list[str]()

    def read() -> list[Projection]:
        seen.append(states[min(len(seen), len(states) - 1)])
        return [Projection("sums", seen[-1])]

    assert projection_commands.bring_about(command, ["sums"], read, lambda _name: sent.append(seen[-1])) == late
    assert sent == sent_in
