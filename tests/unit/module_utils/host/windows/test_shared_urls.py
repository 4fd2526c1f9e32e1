# SPDX-License-Identifier: GPL-3.0-or-later
"""Accounts that share a URL with the one of the task keep it, and those that lose one are named."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_urlacl
from ansible_collections.eventstore.cluster.plugins.module_utils.host.windows import urlacl

URL = urlacl.parse_url("http://10.0.0.1:2113/")
OWN, OTHER = "(A;;GX;;;LS)", "(A;;GA;;;S-1-5-21-1-2-3-4)"


@pytest.mark.parametrize(
    ("before", "shares", "steps"),
    [
        (OTHER + OWN, True, []),
        (f"(A;;GX;;;S-1-5-19){OTHER}", True, []),
        (f"(A;;GW;;;LS){OTHER}", True, [(f"D:{OWN}{OTHER}", [])]),
        (OTHER, True, [(f"D:{OWN}", ["S-1-5-21-1-2-3-4"])]),
        (f"(D;;GX;;;WD){OWN}", True, [(f"D:{OWN}", [])]),
        (OTHER + OWN, False, [(f"D:{OWN}", ["S-1-5-21-1-2-3-4"])]),
    ],
)
def test_a_shared_url_stays_shared(before: str, shares: bool, steps: list[object]) -> None:
    found = urlacl.plan([URL], f"D:{OWN}", [urlacl.Reservation(str(URL), URL, f"D:{before}")], shares=shares)
    assert [(step.after, step.dropped) for step in found] == steps


@pytest.mark.parametrize("partner", ["", "(A;;GX;;;WD)"])
def test_the_result_tells_who_else_may_listen(monkeypatch: pytest.MonkeyPatch, partner: str) -> None:
    descriptor = f"D:{OWN}{partner}"
    monkeypatch.setattr(es_urlacl, "_read", lambda _host: [urlacl.Reservation(str(URL), URL, descriptor)])
    action = es_urlacl.ActionModule(mock.Mock(args={"url": str(URL)}), *[mock.MagicMock()] * 5)
    result = action.on_windows(mock.Mock())
    assert (result["changed"], result["sddl"]) == (False, descriptor)
    assert [descriptor in warning for warning in result["warnings"]] == [True] * bool(partner)
