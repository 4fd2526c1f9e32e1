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
PEERS, SEEDS = ["10.0.0.1", "10.0.0.2"], ["10.0.0.2:30777"]


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Mock:
    made = Mock(stored=Table("es", [], []), connections=[], listening=[], own=[])
    monkeypatch.setattr(changing, "install", made.install)
    monkeypatch.setattr(changing, "remove", made.remove)
    monkeypatch.setattr(reading, "read_table", lambda _service: (made.stored, None))
    monkeypatch.setattr(reading.procfs, "connections", lambda: made.connections)
    monkeypatch.setattr(reading.procfs, "listening", lambda _pids: made.listening)
    monkeypatch.setattr(reading, "list_own_addresses", lambda _seeds: made.own)
    return made


def test_only_the_peers_are_admitted(host: Mock) -> None:
    host.connections = [(PORT, Endpoint("10.0.0.2", 50000)), (Endpoint("10.0.0.1", 2113), Endpoint("10.9.0.1", 50000))]
    own_service.close("es", [str(PORT)], ["10.0.0.1", "10.0.0.2/32", "10.1.0.0/16"], SEEDS, check=True)
    host.install.assert_called_once_with(Table("es", ["10.0.0.1:1112"], [*PEERS, "10.1.0.0/16"]), check=True)


def test_a_host_that_is_connected_is_not_cut_off(host: Mock) -> None:
    host.connections = [(PORT, Endpoint("10.0.0.3", 50000))]
    with pytest.raises(ServiceError, match=r"10\.0\.0\.3 is connected.*add it to firewall_peers"):
        own_service.close("es", [str(PORT)], PEERS, SEEDS, check=False)
    host.install.assert_not_called()


@pytest.mark.parametrize(
    ("peers", "own", "missing"),
    [(["10.0.0.1"], [], "10.0.0.2"), (["10.0.0.2"], [], "10.0.0.1"), (PEERS, ["10.5.0.1"], "10.5.0.1")],
)
def test_a_follower_refuses_a_list_that_lacks_a_member(host: Mock, peers: list[str], own: object, missing: str) -> None:
    host.own = own
    with pytest.raises(ServiceError, match=f"lacks {missing},"):
        own_service.close("es", [str(PORT)], peers, SEEDS, check=False)
    host.install.assert_not_called()


@pytest.mark.parametrize(
    ("seeds", "is_connected", "is_kept"), [(SEEDS, True, True), (SEEDS, False, False), ([], False, True)]
)
def test_a_former_peer_stays_while_it_is_connected_or_the_members_are_unknown(
    host: Mock, seeds: list[str], is_connected: bool, is_kept: bool
) -> None:
    host.stored, host.listening = Table("es", [str(PORT)], [*PEERS, "10.0.0.3"]), [(7, PORT)]
    host.connections = [(PORT, Endpoint("10.0.0.3", 50000))] * is_connected
    own_service.close("es", [str(PORT)], [*PEERS, "10.0.0.9"], seeds, check=False)
    table = host.install.call_args.args[0]
    assert (table.admits("10.0.0.9"), table.admits("10.0.0.3")) == (True, is_kept)


def test_a_network_that_has_left_the_list_keeps_nobody_admitted(host: Mock) -> None:
    host.stored, host.listening = Table("es", [str(PORT)], ["10.0.0.0/8"]), [(7, PORT)]
    own_service.close("es", [str(PORT)], PEERS, [], check=False)
    assert host.install.call_args.args[0].sources == PEERS
    host.connections = [(PORT, Endpoint("10.9.9.9", 50000))]
    with pytest.raises(ServiceError, match=r"10\.9\.9\.9 is connected"):
        own_service.close("es", [str(PORT)], PEERS, SEEDS, check=False)


def test_a_former_port_stays_closed_until_its_node_has_restarted(host: Mock) -> None:
    host.stored, host.listening = Table("es", ["10.0.0.1:1112", "10.0.0.1:1122"], []), [(7, PORT)]
    own_service.close("es", ["10.0.0.1:1132"], PEERS, SEEDS, check=False)
    assert host.install.call_args.args[0].listeners == ["10.0.0.1:1112", "10.0.0.1:1132"]


def test_a_service_without_ports_needs_no_table_and_any_removes_it(host: Mock) -> None:
    assert not own_service.close("es", [], PEERS, SEEDS, check=False).is_changed
    own_service.close("es", [str(PORT)], ["Any"], SEEDS, check=False)
    host.install.assert_not_called()
    host.remove.assert_called_once_with("es", check=False)
