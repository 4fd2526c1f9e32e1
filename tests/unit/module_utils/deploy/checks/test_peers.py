# SPDX-License-Identifier: GPL-3.0-or-later
"""The advice for names that do not resolve, and for addresses that a host lacks."""

from __future__ import annotations

import socket
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip import discovery
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks import peers


@pytest.mark.parametrize(
    ("name", "domains", "is_withheld"),
    [
        ("es.corp.local", "", True),
        ("es.Corp.LOCAL", "~. other.local orp.local", True),
        ("es.corp.local", "~corp.local", False),
        ("es.corp.local", "local", False),
        ("es.corp.test", "", False),
        pytest.param("es.corp.local", None, False, id="another resolver"),
    ],
)
def test_systemd_resolved_is_blamed_only_for_names_that_it_withholds(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str, domains: str | None, is_withheld: bool
) -> None:
    def fail(*_given: object, **_named: object) -> t.NoReturn:
        raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution")

    monkeypatch.setattr(socket, "getaddrinfo", fail)
    monkeypatch.setattr(peers, "UPSTREAM_SERVERS", tmp_path / "resolv.conf")
    monkeypatch.setattr(peers.programs, "said", lambda *_argv: f"Global:\nLink 2 (eth0): {domains}\n")
    if domains is not None:
        peers.UPSTREAM_SERVERS.write_text("nameserver 192.0.2.1\nnameserver 192.0.2.2\nnameserver 192.0.2.1\n")
    machine: t.Any = {"dns": {"name": name, "addresses": [], "nameservers": []}, "peers": {"b": [f"{name}:2113"]}}
    (of_windows,) = peers.check_cluster_dns(machine | {"platform": "windows"}, discovery.resolve)
    assert not of_windows.remedies
    (of_cluster,) = peers.check_cluster_dns(machine | {"platform": "linux"}, discovery.resolve)
    (of_peer,) = peers.check_peer_names(machine, peers.resolve_peer_names(machine))
    for problem in (of_cluster, of_peer):
        assert ("'DNS=192.0.2.1 192.0.2.2' 'Domains=~corp.local'" in problem.hint) is is_withheld
        assert problem.hint.startswith("Add ") is not is_withheld


@pytest.mark.parametrize(("ip", "variable"), [("192.0.2.1", "eventstore_int_ip"), ("192.0.2.2", "eventstore_ext_ip")])
def test_the_variable_of_an_absent_address_is_named(ip: str, variable: str) -> None:
    machine: t.Any = {"int_ip": "192.0.2.1"}
    assert peers.advise_on_absent_address(machine, ip).startswith(f"Set {variable} ")
