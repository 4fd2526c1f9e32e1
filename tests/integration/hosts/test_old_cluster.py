# SPDX-License-Identifier: GPL-3.0-or-later
"""The routes from an old version, on hosts with systemd. test_between_versions.py has all pairs of versions."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest

from tests.doubles.hosts.company import HERE, ROOT
from tests.integration.hosts.old_cluster import STORIES


@pytest.mark.parametrize(
    "story", [pytest.param(story, marks=() if story == "in-place" else pytest.mark.slow) for story in STORIES]
)
def test_a_cluster_leaves_its_old_version(story: str) -> None:
    environment = {**os.environ, "PYTHONPATH": f"{ROOT}:{ROOT / 'collections'}"}
    command = [HERE / "box", sys.executable, "-m", "tests.integration.hosts.old_cluster", story]
    status = subprocess.call(command, cwd=ROOT, env=environment)
    if status == 77:
        pytest.skip("this computer cannot make machines")
    assert status == 0
