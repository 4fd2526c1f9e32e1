# SPDX-License-Identifier: GPL-3.0-or-later
"""Each row of the table in the guide to recovery is a drill: steps of the soak, whose operator follows the messages."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.soak import steps

ROOT = Path(__file__).resolve().parents[3]
DRILLS = {
    "The power of all machines": "power-cut how=all",
    "The data of one machine": "lose how=data",
    "The root disk of one machine, but not its data": "lose how=root-disk",
    "The root disks of all machines, but not their data": "lose how=root-disks",
    "One machine, and a new one has its name": "replace",
    "One machine, with no new one yet, while the others are stopped": "lose how=for-now",
    "One machine, in the middle of a rolling upgrade": "lose how=in-upgrade",
    "Two of three machines": "lose how=majority",
    "All machines, and only two new ones are there": "lose how=all",
    "Two machines that were to leave a cluster of five": "lose how=leaving",
    "Events, while one machine is gone": "lose how=returns",
    "A whole site, with replicas in another": "promote how=lost",
    "The free space of a root disk": "hamper how=full",
    "The write access to a root disk": "hamper how=read-only",
    "The Python of a machine": "hamper how=no-python",
    "The controller, in the middle of a playbook": "patch at=20 troubles=kill",
}


def test_each_row_of_the_guide_has_its_drill() -> None:
    guide = (ROOT / "docs/docsite/rst/guide_recovery.rst").read_text(encoding="utf-8")
    _head, *rows = re.findall(r"^   \* - (.+)$", guide.partition(".. contents::")[0], re.MULTILINE)
    assert rows == list(DRILLS)
    assert len(set(steps.parse("; ".join(DRILLS.values())))) == len(rows)


@pytest.mark.slow  # minutes for each; tests/unit/module_utils/plan/test_lost.py and tests/unit/soak are the fast ones
@pytest.mark.parametrize("setup", ["tls", "managers"])
@pytest.mark.parametrize("step", DRILLS.values())
def test_the_messages_lead_to_a_healthy_cluster_with_all_events(step: str, setup: str) -> None:
    command = [sys.executable, "-m", "tests.soak", "--keep-going", "--setup", setup, "--steps", step]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode == 77:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stdout + done.stderr
