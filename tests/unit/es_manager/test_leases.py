# SPDX-License-Identifier: GPL-3.0-or-later
"""The largest request for a lease. The other rules are in module_utils/service/stopping/test_lease.py."""

from __future__ import annotations

import json

from es_manager import leases


def test_a_request_at_all_limits_is_granted() -> None:
    table = leases.LeaseTable(clock=lambda: 5.0)
    assert table.ask(leases.parse(json.dumps({"owner": "a" * 200, "seconds": 3600, "token": "b" * 64}).encode()))
    assert table.holder().left_s == 3600
