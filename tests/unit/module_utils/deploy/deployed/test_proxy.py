# SPDX-License-Identifier: GPL-3.0-or-later
"""Proxy variables as .NET reads them, from the inventory, from systemd and from drop-ins."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.deployed import proxy
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan

URL = "http://user:secret@proxy.example.org:3128"
PEERS = "10.0.0.2, 10.0.0.3"


def check(environment: dict[str, str], of_systemd: t.Any = None, *, count: int = 3, **more: object) -> str:
    """Return the advice for es1; empty if there is no problem."""
    common = {"eventstore_version": "26.0.4", "eventstore_discovery": "seeds", "eventstore_environment": environment}
    hosts = {f"es{n}": {**common, "eventstore_int_ip": f"10.0.0.{n}", **more} for n in range(1, count + 1)}
    if "eventstore_advertise_host" in more:
        for name, variables in hosts.items():
            variables["eventstore_advertise_host"] = f"{name}.example.org"
    found = proxy.check_proxy(plan(hosts), "es1", of_systemd or {})
    assert "secret" not in repr(found)
    return found.hint if found else ""


@pytest.mark.parametrize(
    ("environment", "warns"),
    [
        ({}, False),
        ({"https_proxy": URL}, True),
        ({"HTTPS_PROXY": URL, "https_proxy": ""}, True),
        ({"ALL_PROXY": URL}, True),
        ({"http_proxy": URL}, False),
        ({"https_proxy": URL, "no_proxy": PEERS}, False),
        ({"https_proxy": URL, "NO_PROXY": PEERS}, False),
        ({"https_proxy": URL, "NO_PROXY": PEERS, "no_proxy": "localhost"}, True),
        ({"https_proxy": URL, "no_proxy": "10.0.0.2"}, True),
        ({"https_proxy": URL, "no_proxy": "10.0.0.0/8,10.0.0.*,*,10.0.0.2:2113,10.0.0.3:2113"}, True),
    ],
)
def test_only_a_proxy_without_an_exception_for_each_peer_is_reported(environment: dict[str, str], warns: bool) -> None:
    assert bool(check({}, {"inherited": environment})) == warns


def test_the_advice_keeps_the_present_exceptions_and_ends_the_warning() -> None:
    wanted = "localhost,10.0.0.0/8,10.0.0.1,10.0.0.2,10.0.0.3"
    of_systemd = {"inherited": {"no_proxy": "localhost,10.0.0.0/8"}}
    assert check({"https_proxy": URL}, of_systemd).startswith(f"Set no_proxy to {wanted} in eventstore_environment")
    assert not check({"https_proxy": URL, "no_proxy": wanted}, of_systemd)
    assert "drop-in" in check({"https_proxy": URL, "no_proxy": wanted}, {"overriding": {"no_proxy": ""}})


def test_the_scheme_the_version_and_the_size_decide() -> None:
    assert check({"http_proxy": URL}, eventstore_tls="insecure")
    assert not check({"https_proxy": URL}, eventstore_tls="insecure")
    assert not check({"all_proxy": URL}, count=1)
    assert not check({"all_proxy": URL}, eventstore_version="5.0.11")


def test_names_need_a_domain_with_a_dot_and_discovery_by_dns_needs_the_addresses_too() -> None:
    named = {"eventstore_advertise_host": ""}
    assert not check({"https_proxy": URL, "no_proxy": ".Example.org"}, **named)
    assert "es2.example.org" in check({"https_proxy": URL, "no_proxy": "example.org"}, **named)
    dns = {"eventstore_discovery": "dns", "eventstore_cluster_dns": "orders.example.org", **named}
    assert ".example.org,10.0.0.1,10.0.0.2,10.0.0.3 " in check({"https_proxy": URL, "no_proxy": ".example.org"}, **dns)


def test_what_systemd_adds_is_read_without_passwords(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    said = ["LANG=C\n"]
    monkeypatch.setattr(proxy.systemd, "UNITS", tmp_path)
    monkeypatch.setattr(proxy.systemd, "show", lambda _unit, *names: dict.fromkeys(names, ""))
    monkeypatch.setattr(proxy.programs, "said", lambda *_command: said[0])
    (tmp_path / "es.env").write_text('no_proxy="ours"\nALL_PROXY="ours"\n')
    unit = f"[Service]\nEnvironmentFile={tmp_path}/es.env\nExecStart=/opt/eventstored\n"
    (tmp_path / "es.service").write_text(unit)
    assert proxy.read_from_systemd("es") == {}
    said[0] += f"https_proxy={URL}\nNO_PROXY=$'a, *.b'\nhttp_proxy={URL}\n"
    (tmp_path / "environment").write_text("no_proxy=theirs\n")
    more = f"Environment=HTTP_PROXY={URL}\nEnvironmentFile={tmp_path}/environment\nUnsetEnvironment=http_proxy\n"
    (tmp_path / "es.service").write_text(unit + more)
    assert proxy.read_from_systemd("es") == {
        "inherited": {**dict.fromkeys(("https_proxy", "http_proxy", "HTTP_PROXY"), "********"), "NO_PROXY": "a, *.b"},
        "overriding": {"no_proxy": "theirs", "http_proxy": ""},
    }
