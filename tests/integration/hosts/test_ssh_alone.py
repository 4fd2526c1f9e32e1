# SPDX-License-Identifier: GPL-3.0-or-later
"""Real OpenSSH, a jump host and a firewall. Faster, with a script for ssh: plays/test_through_ssh.py."""

from __future__ import annotations

import os

import pytest

from tests.doubles.hosts.company import in_a_box
from tests.integration.hosts.ssh_alone import STORIES

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("story", STORIES)
def test_an_operator_needs_nothing_but_ssh(story: str) -> None:
    if story == "mitogen" and "MITOGEN" not in os.environ:  # it follows ansible-core with a delay, so it is not pinned
        pytest.skip("needs MITOGEN=DIRECTORY, after pip install --target DIRECTORY mitogen")
    status = in_a_box("-m", "tests.integration.hosts.ssh_alone", story)
    if status == 77:
        pytest.skip("this computer cannot make machines with OpenSSH")
    assert status == 0
