# SPDX-License-Identifier: GPL-3.0-or-later
"""On Windows too, the wait for a node lasts while its processes read, write or compute."""

from __future__ import annotations

import base64
import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.activity import STEP_BYTES, wait_while_working
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import activity


class Host:
    """A manager 10 with its node 11, and a stranger 12. The process ``busy`` works a step before each answer."""

    def __init__(self, busy: int, step: tuple[int, ...] = (STEP_BYTES, 0, 0)) -> None:
        self.busy, self.step, self.asked = busy, step, 0

    def ask(self, _script: str, **_how: str) -> str:
        self.asked += 1
        rows = (
            f"{pid} {parent} {' '.join(str(self.asked * count * (pid == self.busy)) for count in self.step)}"
            for pid, parent in ((10, 700), (11, 10), (12, 700))
        )
        return base64.b64encode("\0".join(rows).encode()).decode()


@pytest.mark.parametrize(("busy", "is_awaited"), [(11, True), (12, False)])
@pytest.mark.parametrize("step", [(STEP_BYTES, 0, 0), (0, 0, 2 * 10**7)], ids=["reads", "computes"])
def test_only_the_work_of_the_service_prolongs_the_wait(monkeypatch, busy: int, is_awaited: bool, step) -> None:
    monkeypatch.setattr(activity, "INTERVAL_S", 0)
    host = Host(busy, step)
    work = activity.Activity(t.cast("t.Any", host), lambda: 10).count_steps
    assert wait_while_working(lambda: host.asked > 6, bool, timeout_s=0, work=work).ok is is_awaited


def test_a_quick_start_costs_no_script() -> None:
    host = Host(11)
    assert (activity.Activity(t.cast("t.Any", host), lambda: 10).count_steps(), host.asked) == (0, 0)
