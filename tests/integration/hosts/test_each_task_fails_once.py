# SPDX-License-Identifier: GPL-3.0-or-later
"""Each task that changes something fails once.

The run must not end with 0, its summary must name the right machines, and a second run must finish the work. The soak
does that and checks its other invariants too.

The setups and machines take turns. With SOAK_TESTS=full, each task fails in both setups, and on the first, the last and
the leader's machine. That takes hours, so choose a playbook with -k.
"""

from __future__ import annotations

import itertools
import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]
STEPS = (
    "site; rolling_restart; stop; stop how=all; stop how=recover; patch; move_data; backup; restore; restore how=one; "
    "clone; remove; replace; scale; upgrade; scavenge; move_leader"
)
SETUPS = ("tls", "managers")
IS_FULL = os.environ.get("SOAK_TESTS") == "full"
CASES = itertools.product(STEPS.split("; "), SETUPS) if IS_FULL else zip(STEPS.split("; "), itertools.cycle(SETUPS))

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(("step", "setup"), [*CASES, ("credentials", "tls"), ("rotate", "tls")])  # they need a CA
def test_a_failed_task_is_reported_and_the_next_run_finishes(step: str, setup: str) -> None:
    command = [
        sys.executable,
        "-m",
        "tests.faults.soak",
        "--each-task",
        "--keep-going",
        "--setup",
        setup,
        "--steps",
        step,
    ]
    command += [] if IS_FULL else ["--one-machine"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode == 77:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stdout + done.stderr
    assert " fail at " in done.stdout, f"no task was made to fail:\n{done.stdout}"
