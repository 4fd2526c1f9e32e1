# SPDX-License-Identifier: GPL-3.0-or-later
"""Which firewall rules a task of es_service changes on a Windows host."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import firewall


@pytest.mark.parametrize(("clients", "changed"), [(None, ["es-peers"]), ([], ["es-peers", "es-clients"])])
def test_the_rule_for_clients_stays_unless_the_task_lists_them(
    clients: list[str] | None, changed: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("Server", "_change"):
        monkeypatch.setattr(firewall, name, mock.MagicMock())
    monkeypatch.setattr(firewall, "_read", lambda _host, _names: {})
    monkeypatch.setattr(firewall.windows_firewall, "plan_rules", lambda *_given: {})
    firewall.bring_for_service(mock.Mock(), {"state": "started", "name": "es"}, ["10.0.0.2"], clients)
    assert [call.args[1] for call in firewall._change.call_args_list] == changed


def test_a_list_that_lacks_a_seed_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    server = mock.MagicMock()
    server.files().effective.value = {"DiscoverViaDns": False, "GossipSeed": ["10.0.0.3:30777"]}.get
    monkeypatch.setattr(firewall, "Server", lambda *_given: server)
    with pytest.raises(ServiceError, match=r"lacks 10\.0\.0\.3"):
        firewall.bring_for_service(mock.Mock(), {"state": "started", "name": "es"}, ["10.0.0.2"], None)
