# SPDX-License-Identifier: GPL-3.0-or-later
"""A clock on which each pause takes one second and nothing else takes any time."""

from __future__ import annotations

import typing as t

import pytest


class WaitedTime:
    """``now``: the seconds that were waited. ``events``: what happens at which second."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.now = 0.0
        self.events: dict[float, t.Callable[[], object]] = {}
        monkeypatch.setattr("time.monotonic", lambda: 1000 + self.now)
        monkeypatch.setattr("time.sleep", self._pause)

    def _pause(self, _seconds: float) -> None:
        self.now += 1
        assert self.now < 500, "the wait does not end"
        self.events.pop(self.now, lambda: None)()
