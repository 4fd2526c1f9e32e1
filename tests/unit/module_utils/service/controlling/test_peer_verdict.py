# SPDX-License-Identifier: GPL-3.0-or-later
"""When the objections of peers to a node's certificate prevent its restart."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service.controlling import peer_verdict

OBJECTION = {"address": "10.0.0.2:2113", "keys": [], "reason": "rejects it", "is_old": False, "is_dead": True}


def make_verdict(asked: int) -> t.Any:
    return {"service": "db", "fault": "", "conflicts": [OBJECTION], "asked": asked, "is_outside": False}


def test_a_restart_is_refused_if_every_peer_objects_even_if_gossip_lists_them_as_dead() -> None:
    with pytest.raises(ServiceError, match="rejects it"):
        peer_verdict.check_restart(make_verdict(asked=1), only_warns=False)


def test_the_objection_of_a_dead_peer_is_only_a_warning_if_another_peer_accepts() -> None:
    assert "rejects it" in str(peer_verdict.check_restart(make_verdict(asked=2), only_warns=False))
