# SPDX-License-Identifier: GPL-3.0-or-later
"""The first deployment on each release of Debian, or on LAB_HOSTS_SYSTEM. Faster: the unit tests of deploy/checks."""

from __future__ import annotations

import os
import shutil

import pytest

from tests.doubles.hosts.company import in_a_box
from tests.integration.hosts.first_day import OFFERED, STORIES
from tests.support.slices import take_slice

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not shutil.which("rclone"), reason="needs rclone")]

SYSTEMS = os.environ.get("LAB_HOSTS_SYSTEM", "debian-11 debian-12 debian-13").split()


@pytest.mark.parametrize("story", STORIES)
@pytest.mark.parametrize("system", take_slice(SYSTEMS, 3))
def test_site_succeeds_or_its_dry_run_gives_a_remedy(system: str, story: str) -> None:
    if story == "sudo-rs" and system not in ("debian-13", "ubuntu-26.04"):
        pytest.skip("this system has no sudo-rs that Ansible can call")
    offered = "sudo-rs" if story == "sudo-rs" else OFFERED
    status = in_a_box(
        "-m", "tests.integration.hosts.first_day", story, LAB_HOSTS_SYSTEM=system, LAB_HOSTS_OFFERED=offered
    )
    if status == 77:
        pytest.skip("this computer cannot make machines with OpenSSH")
    assert status == 0
