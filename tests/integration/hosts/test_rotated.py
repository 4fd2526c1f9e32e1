# SPDX-License-Identifier: GPL-3.0-or-later
"""A rotation on machines with systemd, OpenSSH and sudo. Faster, on loopback: plays/test_rotation.py."""

from __future__ import annotations

import shutil

import pytest

from tests.doubles.hosts.company import in_a_box

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not shutil.which("rclone"), reason="needs rclone")]


def test_five_nodes_are_rotated_beside_a_continuous_backup() -> None:
    status = in_a_box("-m", "tests.integration.hosts.rotated")
    if status == 77:
        pytest.skip("this computer cannot make machines with OpenSSH")
    assert status == 0
