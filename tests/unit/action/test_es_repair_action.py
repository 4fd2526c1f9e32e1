# SPDX-License-Identifier: GPL-3.0-or-later
"""A cut that relies on the other nodes is made only if they still have quorum after the stop."""

from __future__ import annotations

from unittest.mock import MagicMock

import pytest

from ansible_collections.eventstore.cluster.plugins.action import es_repair
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.gossip.view import ClusterView
from ansible_collections.eventstore.cluster.plugins.module_utils.repair.types import QUORUM, Plan
from tests.doubles.gossip.answers import HEALTHY, REFUSED, node


def test_the_log_is_not_cut_once_the_others_have_lost_quorum(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(es_repair, "ELECTION_S", 0)
    action = MagicMock(host="host3", _label="n3", plan={"hosts": {"host3": {"manager": None}}})
    action._state = {"plan": Plan(cut=5, safety=QUORUM).encode()}
    action._list_leaders = lambda: es_repair.ActionModule._list_leaders(action)
    action._sweep.return_value = ClusterView([node(1, HEALTHY), node(2, HEALTHY), node(3, HEALTHY)], 3)
    assert action._list_leaders() == ["n1"]
    action._sweep.return_value = ClusterView([node(1, HEALTHY), node(2, REFUSED), node(3, HEALTHY)], 3)
    with pytest.raises(ServiceError, match="lost quorum"):
        es_repair.ActionModule._apply(action)
    action._ask.assert_not_called()
