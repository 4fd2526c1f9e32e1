# SPDX-License-Identifier: GPL-3.0-or-later
"""What clusters that were set up by hand have in their files is accepted, and their usual mistakes are named."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import EventStoreError
from ansible_collections.eventstore.cluster.plugins.module_utils.config import checks, commands, layers
from ansible_collections.eventstore.cluster.plugins.module_utils.config.effective import Effective
from ansible_collections.eventstore.cluster.plugins.module_utils.config.options import option_set
from ansible_collections.eventstore.cluster.plugins.module_utils.config.suspicious_values import (
    describe_suspicious_values,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.upgrade import configuration

SEEDS = "GossipSeed: ['10.0.0.1:30777']\n"
MEMBER = f"ClusterSize: 3\nDiscoverViaDns: false\n{SEEDS}"


def read(text: str, version: str = "3.4.0", kind: str = "database") -> Effective:
    return layers.effective(option_set(kind, version), file=text, checked=False)


@pytest.mark.parametrize("version", ["3.4.0", "5.0.11", "21.10.11", "23.10.8", "24.10.4"])
def test_the_section_of_the_ldap_plugin_is_accepted_in_silence(version: str) -> None:
    options = option_set("database", version)
    assert checks.check(options, {"LdapsAuth": {"Host": "a"}}).values == {"LdapsAuth": {"Host": "a"}}
    assert read("LdapsAuth:\n  Host: a\n", version).ignored == ()
    assert len(read("LdapAuth:\n  Host: a\n", version).ignored) == 1
    with pytest.raises(EventStoreError, match="did you mean LdapsAuth"):
        checks.check(options, {"LdapAuth": {"Host": "a"}})


def test_a_manager_has_no_ldap_plugin() -> None:
    with pytest.raises(EventStoreError, match="not a section"):
        checks.check(option_set("manager", "3.4.0"), {"LdapsAuth": {"Host": "a"}})


@pytest.mark.parametrize(
    ("text", "kind", "told"),
    [
        (MEMBER, "database", ""),
        (f"{MEMBER}ExtTcpPort: 1112", "database", "IntTcpPort and ExtTcpPort are both 127.0.0.1:1112"),
        (f"{MEMBER}ExtTcpPort: 1112\nExtIp: 10.0.0.1", "database", ""),
        ("ExtTcpPort: 1112", "database", ""),  # a single node opens no internal port
        ("ExtHttpPort: 30777", "manager", "IntHttpPort and ExtHttpPort are both"),
        (f"ClusterSize: 3\n{SEEDS}", "database", "is ignored while DiscoverViaDns is true"),
        (f"ClusterDns: es.example.org\n{SEEDS}", "manager", "is ignored while DiscoverViaDns is true"),
        (SEEDS, "database", ""),
    ],
)
def test_one_port_for_two_listeners_and_ignored_seeds_are_named(text: str, kind: str, told: str) -> None:
    found = describe_suspicious_values(read(text, kind=kind))
    assert [told in each for each in found] == [True] * bool(told)


def test_a_relative_path_gets_no_advice_for_another_platform() -> None:
    with pytest.raises(EventStoreError, match="not an absolute path") as refused:
        commands.render_checked_nodes([["--config", "database.yaml"]])
    assert "drive" not in str(refused.value)


def test_the_section_of_the_ldap_plugin_does_not_block_an_upgrade() -> None:
    server = {"options": {"LdapsAuth": {"Host": "a"}, "LdapAuth": {"Host": "a"}}, "environment": {}}
    old, new = (option_set("database", version) for version in ("5.0.11", "21.10.11"))
    (finding,) = configuration._check_translation(new, old, t.cast("t.Any", server))
    assert "does not start with LdapAuth" in finding
