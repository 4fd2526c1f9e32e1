# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import asyncio

import pytest

from es_manager import background_tasks as module
from es_manager.background_tasks import lasting


@pytest.fixture(autouse=True)
def quick(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(module, "AGAIN_S", 0.001)


def test_work_that_fails_is_logged_and_done_again(caplog: pytest.LogCaptureFixture) -> None:
    failures = iter([ValueError("odd"), OSError(24, "Too many open files"), RecursionError("deep")])

    async def work() -> None:
        error = next(failures, None)
        if error:
            raise error

    asyncio.run(lasting("gossip", work))
    assert "gossip failed: ValueError: odd (test_background_tasks.py, line" in caplog.text
    assert "gossip failed: [Errno 24] Too many open files; tried again in" in caplog.text
    assert "gossip failed: RecursionError: deep" in caplog.text
