# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps call their hosts over OpenSSH with sudo, and show no secret with -vvvv. Faster: plays/test_secrets.py."""

from __future__ import annotations

import pytest

from tests.doubles.hosts.company import in_a_box


@pytest.mark.slow
def test_no_secret_is_shown_and_a_failed_login_keeps_its_reason() -> None:
    status = in_a_box("-m", "tests.integration.hosts.verbose_runs")
    if status == 77:
        pytest.skip("this computer cannot make machines with OpenSSH")
    assert status == 0
