# SPDX-License-Identifier: GPL-3.0-or-later
"""The address of a machine that has only a name."""

from __future__ import annotations

import socket
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.http import relay
from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.names import Said, choose

NAMES = {"es1": "es1.example.test", "es2": "es2.example.test"}
PRIVATE = {"es1.example.test": "10.0.0.1", "es2.example.test": "10.0.0.2"}
PUBLIC = {"es1.example.test": "203.0.113.1", "es2.example.test": "203.0.113.2"}


@pytest.mark.parametrize("resolved", [{}, PRIVATE, PUBLIC])
def test_the_only_address_is_taken_whatever_the_name_says(resolved):
    said = {"es1": Said(["10.0.0.1"], resolved), "es2": Said(["10.0.0.2"], resolved)}
    assert choose(NAMES, said, {}) == {"es1": "10.0.0.1", "es2": "10.0.0.2"}


def test_of_several_the_name_chooses_also_where_the_machine_itself_takes_it_for_loopback():
    said = {
        "es1": Said(["172.17.0.1", "10.0.0.1"], {"es1.example.test": "127.0.1.1"}),
        "es2": Said(["10.0.0.2"], PRIVATE),
    }
    assert choose(NAMES, said, {})["es1"] == "10.0.0.1"


@pytest.mark.parametrize("resolved", [{}, PUBLIC])
def test_otherwise_they_are_listed(resolved):
    problem = choose(NAMES, {"es1": Said(["10.0.0.1", "10.1.0.1"], resolved)}, {"es2": "off"})["es1"]
    assert (problem.where, problem.text.rpartition(": ")[2]) == ("es1", "10.0.0.1, 10.1.0.1")
    assert "eventstore_int_ip" in problem.hint


def test_a_machine_that_is_down_has_the_address_of_its_name_if_the_others_do():
    assert choose(NAMES, {"es1": Said(["10.0.0.1"], PRIVATE)}, {"es2": "off"})["es2"] == "10.0.0.2"


@pytest.mark.parametrize("resolved", [{}, PUBLIC, {"es2.example.test": "10.0.0.2"}])
def test_and_else_it_is_not_guessed(resolved):
    problem = choose(NAMES, {"es1": Said(["10.0.0.1"], resolved)}, {"es2": "No route to host"})["es2"]
    assert problem.text.endswith("cannot be asked for its address: No route to host")


@pytest.mark.parametrize("resolved", [{"es1.example.test": "10.1.0.1"}, {}], ids=["name-moves", "second-address"])
def test_a_machine_keeps_the_address_that_is_deployed(resolved):
    said = {"es1": Said(["10.1.0.1", "10.0.0.1"], resolved, ["10.0.0.1"])}
    assert choose(NAMES, said, {"es2": "off"})["es1"] == "10.0.0.1"


def test_a_deployed_address_that_the_machine_has_lost_is_not_chosen():
    assert choose(NAMES, {"es1": Said(["10.1.0.1"], {}, ["10.0.0.1"])}, {"es2": "off"})["es1"] == "10.1.0.1"


def test_a_machine_reads_the_deployed_address_from_files_or_sockets(tmp_path):
    (tmp_path / "old.yaml").write_text("ExtIp: 10.9.0.1\nIntIp: 10.0.0.1\n")
    (tmp_path / "new.yaml").write_text("ReplicationIp: '10.0.0.2'\n")
    files = [str(tmp_path / f"{name}.yaml") for name in ("old", "absent", "new")]
    assert relay.find_deployed_addresses(files, []) == ["10.0.0.1", "10.0.0.2"]
    with socket.create_server(("127.0.0.1", 0)) as server:
        table = Path("/proc/net/tcp").read_text()
        assert "127.0.0.1" in relay.parse_listening_addresses(table, [str(server.getsockname()[1])])
        assert relay.parse_listening_addresses(table, ["0"]) == []


def test_no_address_is_taken_from_a_name_if_any_machine_has_another_one():
    names = {f"es{number}": f"es{number}.example.test" for number in (1, 2, 3, 4)}
    resolved = {name: f"10.0.0.{host[2]}" for host, name in names.items()}
    said = {host: Said([ip], resolved) for host, ip in zip(names, ("10.0.0.1", "10.1.0.2", "10.0.0.3"))}
    assert choose(names, said, {"es4": "off"})["es4"].code == "wrong-value"
