# SPDX-License-Identifier: GPL-3.0-or-later
"""The drop-in that shuts replaced hosts out is the only record of them."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service.providers import ban_table, shut_out, systemd


def test_the_addresses_of_replaced_hosts_are_read(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "UNITS", Path(__file__).parent / "stored/3.0.0/replaced")
    assert shut_out.read("es") == {"192.0.2.13": 1, "2001:db8::13": 1}


def test_lifted_bans_and_the_table_are_read(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(systemd, "UNITS", Path(__file__).parent / "stored/4.0.0/replaced")
    assert shut_out.read("es") == {"192.0.2.12": 2, "192.0.2.13": 1, "2001:db8::13": 3}
    assert ban_table.read("es") == ("es", ["192.0.2.13", "2001:db8::13"], [1112, 2113])
