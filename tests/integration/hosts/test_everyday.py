# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of tests/plays/everyday. The check ``everyday`` runs a fixed sample of it in CI."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.plays.everyday.jobs import JOBS
from tests.plays.everyday.states import SAMPLE, list_pairs
from tests.support.slices import take_slice

ROOT = Path(__file__).resolve().parents[3]


def test_every_job_has_a_state_and_the_sample_is_a_part_of_the_table() -> None:
    assert {pair.partition("/")[2] for pair in list_pairs()} == set(JOBS)
    assert set(SAMPLE) <= set(list_pairs())


@pytest.mark.slow
def test_each_job_finishes_or_says_how_in_each_state() -> None:
    command = [sys.executable, "-m", "tests.plays.everyday", *take_slice(list_pairs(), 11)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode == 77:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stdout + done.stderr
