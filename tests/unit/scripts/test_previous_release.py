# SPDX-License-Identifier: GPL-3.0-or-later
"""The release check lets the wording of messages change, and nothing else."""

from __future__ import annotations

import subprocess
import sys

import pytest

from scripts.previous_release import ignore_wording
from tests.releases import COMMITS, ROOT, read_files


@pytest.mark.parametrize(
    "assertion",
    [
        "assert done.returncode == 0, 'it has failed'",
        "assert (done.returncode, 'has quorum' in done.stdout) == (0, True)",
        "assert 'no-fence' in said",
        "assert changed(said) == {'node1': 0}",
        "assert event in stored(address)",
    ],
)
def test_exit_codes_and_results_are_still_asserted(assertion: str) -> None:
    assert ignore_wording(assertion) == assertion


def test_a_playbook_still_runs_when_its_wording_is_ignored() -> None:
    assert ignore_wording("assert 'has quorum' in site.done(STATUS)") == "'has quorum' in site.done(STATUS)"


def test_the_tests_of_the_previous_release_can_be_imported() -> None:
    """Otherwise a removed helper would show only when the next release is due."""
    read_files(list(COMMITS)[-1], "galaxy.yml")  # skips without the history
    command = [sys.executable, ROOT / "scripts/previous_release.py", "--collect-only", "-q", "-n0"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "tests/plays/test_restore.py" in done.stdout
