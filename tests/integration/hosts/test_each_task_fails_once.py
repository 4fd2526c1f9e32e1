# SPDX-License-Identifier: GPL-3.0-or-later
"""Each task that changes something fails once, on the first, the last and the leader's machine.

The run must not end with 0, its summary must name the right machines, and a second run must finish the work. The soak
does that and checks its other invariants too; all of it takes hours, so choose a playbook with -k.
"""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
STEPS = (
    "site; rolling_restart; stop; stop how=all; stop how=recover; patch; move_data; backup; restore; restore how=one; "
    "clone; remove; replace; scale; upgrade; scavenge; move_leader; credentials"
)

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("setup", ["tls", "managers"])
@pytest.mark.parametrize("step", STEPS.split("; "))
def test_a_failed_task_is_reported_and_the_next_run_finishes(step: str, setup: str) -> None:
    command = [sys.executable, "-m", "tests.soak", "--each-task", "--keep-going", "--setup", setup, "--steps", step]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode == 77:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stdout + done.stderr
