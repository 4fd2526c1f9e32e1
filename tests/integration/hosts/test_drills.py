# SPDX-License-Identifier: GPL-3.0-or-later
"""Each row of the table in the guide to recovery is a drill: steps of the soak, whose operator follows the messages."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.faults.soak import steps

ROOT = Path(__file__).resolve().parents[3]
DRILLS = {
    "All hosts lost power": "power-cut how=all",
    "One host lost its data": "lose how=data",
    "One host lost its root disk, but not its data": "lose how=root-disk",
    "All hosts lost their root disks, but not their data": "lose how=root-disks",
    "One host is lost, and its replacement has the same name and address": "replace",
    "One host is lost and not yet replaced, and the others are stopped": "lose how=for-now",
    "One host is lost during a rolling upgrade": "lose how=in-upgrade",
    "Two of three hosts are lost": "lose how=majority",
    "All hosts are lost, and only two replacements are available": "lose how=all",
    "You are shrinking a cluster from five hosts to three, and the two that should leave are lost": "lose how=leaving",
    "A backup must be restored while one host is lost": "lose how=returns",
    "A whole site is lost, and another site has replicas": "promote how=lost",
    "A root disk is full": "hamper how=full",
    "A root disk is read-only": "hamper how=read-only",
    "Python is missing on a host": "hamper how=no-python",
    "The controller failed during a playbook": "patch at=Install troubles=kill",
}
# The other drills have the defaults: TLS and generated secrets. These have 5.0, with a password in the inventory.
WITH_MANAGERS = ("hamper how=read-only",)  # the drill of a full disk takes the same path with TLS


def test_each_row_of_the_guide_has_its_drill() -> None:
    guide = (ROOT / "docs/docsite/rst/troubleshooting.rst").read_text(encoding="utf-8")
    _head, *rows = re.findall(r"^   \* - (.+)$", guide.partition(".. contents::")[0], re.MULTILINE)
    assert rows == list(DRILLS)
    assert len(set(steps.parse("; ".join(DRILLS.values())))) == len(rows)
    assert set(WITH_MANAGERS) <= set(DRILLS.values())


@pytest.mark.slow  # minutes for each; unit/module_utils/deploy/plan/test_lost.py and unit/soak are the fast ones
@pytest.mark.parametrize("step", DRILLS.values())
def test_the_messages_lead_to_a_healthy_cluster_with_all_events(step: str) -> None:
    setup = "managers" if step in WITH_MANAGERS else "tls"
    command = [sys.executable, "-m", "tests.faults.soak", "--keep-going", "--setup", setup, "--steps", step]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if done.returncode == 77:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stdout + done.stderr
