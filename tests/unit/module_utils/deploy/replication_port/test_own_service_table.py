# SPDX-License-Identifier: GPL-3.0-or-later
"""The table that the option firewall_peers of es_service makes."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.endpoint import Endpoint
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.replication_port import (
    changing,
    own_service,
    reading,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.replication_port.table import Table

PORT = Endpoint("10.0.0.1", 1112)


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Mock:
    made = Mock(stored=Table("es", [], []), connections=[], listening=[])
    monkeypatch.setattr(changing, "install", made.install)
    monkeypatch.setattr(changing, "remove", made.remove)
    monkeypatch.setattr(reading, "read_table", lambda _service: (made.stored, None))
    monkeypatch.setattr(reading.procfs, "connections", lambda: made.connections)
    monkeypatch.setattr(reading.procfs, "listening", lambda _pids: made.listening)
    return made


def test_only_the_peers_are_admitted(host: Mock) -> None:
    host.connections = [(PORT, Endpoint("10.0.0.2", 50000)), (Endpoint("10.0.0.1", 2113), Endpoint("10.9.0.1", 50000))]
    own_service.close("es", [str(PORT)], ["10.0.0.2/32", "10.1.0.0/16"], check=True)
    host.install.assert_called_once_with(Table("es", ["10.0.0.1:1112"], ["10.0.0.2", "10.1.0.0/16"]), check=True)


def test_a_host_that_is_connected_is_not_cut_off(host: Mock) -> None:
    host.connections = [(PORT, Endpoint("10.0.0.3", 50000))]
    with pytest.raises(ServiceError, match=r"10\.0\.0\.3 is connected.*add it to firewall_peers"):
        own_service.close("es", [str(PORT)], ["10.0.0.2"], check=False)
    host.install.assert_not_called()


def test_a_former_port_stays_closed_until_its_node_has_restarted(host: Mock) -> None:
    host.stored, host.listening = Table("es", ["10.0.0.1:1112", "10.0.0.1:1122"], []), [(7, PORT)]
    own_service.close("es", ["10.0.0.1:1132"], ["10.0.0.2"], check=False)
    assert host.install.call_args.args[0].listeners == ["10.0.0.1:1112", "10.0.0.1:1132"]


def test_a_service_without_ports_needs_no_table_and_any_removes_it(host: Mock) -> None:
    assert not own_service.close("es", [], ["10.0.0.2"], check=False).is_changed
    own_service.close("es", [str(PORT)], ["Any"], check=False)
    host.install.assert_not_called()
    host.remove.assert_called_once_with("es", check=False)
