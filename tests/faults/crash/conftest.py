# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives the crash tests their disks, and counts the states that they check. CRASH_TESTS=full selects all states."""

from __future__ import annotations

import os
import tempfile
import typing as t
from pathlib import Path

import pytest

from tests.faults.crash.disks import Disks
from tests.unit.conftest import _only_own_processes  # noqa: F401  # a fixture that applies to every test

MEMORY = "/dev/shm"  # noqa: S108  # a real sync would only cost time


@pytest.fixture
def disks() -> t.Iterator[Disks]:
    chosen = os.environ.get("CRASH_TESTS") or "quick"
    if chosen not in ("quick", "full"):
        pytest.exit(f"CRASH_TESTS must be quick or full, not {chosen}", returncode=pytest.ExitCode.USAGE_ERROR)
    has_room = os.access(MEMORY, os.W_OK) and os.statvfs(MEMORY).f_bavail * os.statvfs(MEMORY).f_frsize > 2**32
    with tempfile.TemporaryDirectory(prefix="crash-", dir=MEMORY if has_room else None) as scratch:
        made = Disks(Path(scratch), is_full=chosen == "full")
        yield made
        made.close()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> t.Generator[None, t.Any, t.Any]:
    report = yield
    used = getattr(item, "funcargs", {}).get("disks")
    if isinstance(used, Disks) and call.when == "call":
        report.user_properties += [("crash_states", used.crash_states), ("faults", used.faults)]
        if report.failed and used.situation:
            report.sections.append(("State of the disks", used.situation))
    return report


def pytest_terminal_summary(terminalreporter: t.Any) -> None:
    counts = [dict(report.user_properties) for report in terminalreporter.stats.get("passed", [])]
    states, faults = (sum(count.get(name, 0) for count in counts) for name in ("crash_states", "faults"))
    terminalreporter.write_line(f"Checked {states} crash states and {faults} injected I/O errors.")
