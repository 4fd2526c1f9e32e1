# SPDX-License-Identifier: GPL-3.0-or-later
"""es_service without ``executable`` on hosts with systemd. The variants are slow; unit tests have their decisions."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest

from tests.doubles.hosts.company import HERE, ROOT
from tests.integration.hosts.existing_cluster import STORIES


@pytest.mark.parametrize(
    "story", [pytest.param(story, marks=() if story == "manual" else pytest.mark.slow) for story in STORIES]
)
def test_a_cluster_that_was_made_by_hand(story: str) -> None:
    environment = {**os.environ, "PYTHONPATH": f"{ROOT}:{ROOT / 'collections'}"}
    command = [HERE / "box", sys.executable, "-m", "tests.integration.hosts.existing_cluster", story]
    status = subprocess.call(command, cwd=ROOT, env=environment)
    if status == 77:
        pytest.skip("this computer cannot make machines")
    assert status == 0
