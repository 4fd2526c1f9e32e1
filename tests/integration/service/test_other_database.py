# SPDX-License-Identifier: GPL-3.0-or-later
"""A node whose database is not that of the others would delete its own events to join them."""

from __future__ import annotations

import pytest

from tests.doubles import database

OWN, OTHER = "7f3c1f0e-7e53-4a8e-9a60-4bd8e0f4a1f2", "1d1ebd7c-12dc-412a-a5b2-aa387e00598c"


@pytest.fixture
def node(place):
    """The arguments of a stopped node with 5000 bytes of a log, and those of the option ``cluster``."""
    made = database.Database(place.path / "db", 2**20)
    made.write(5000)
    made.begin_epoch(OWN)
    place.write("database.yaml", IntIp=place.ip, ExtIp=place.ip, Db=made.path, ClusterSize=3)
    addresses = {"es1": place.ip, "es2": place.other_ip(1), "es3": place.other_ip(2)}
    endpoints = [{"name": name, "address": f"{ip}:2113"} for name, ip in addresses.items()]
    return place.database(), {"name": "c", "endpoints": endpoints, "cluster_size": 3, "wait": 0}


@pytest.mark.parametrize(
    ("data", "more", "code"),
    [
        ({"es2": OTHER, "es3": True}, {}, "two-databases"),
        ({"es2": OTHER, "es3": OTHER}, {"start_empty": True}, "start-empty"),  # without quorum no one could fill it
        ({"es1": OTHER, "es2": OWN, "es3": None}, {}, None),
    ],
)
def test_it_is_not_started_next_to_them(place, node, data, more, code):
    arguments, cluster = node
    done = place.run({**arguments, "cluster": {**cluster, "data": data}, **more})
    assert done.get("codes", [None]) == [code], done
    assert bool(place.processes()) == (code is None)
    assert (place.path / "db/chunk-000000.000000").exists()


def test_a_manager_is_kept_from_its_empty_node_until_others_have_quorum(place, node):
    """The other one is started: the quorum may need it."""
    _arguments, cluster = node
    manager = place.manager(nodes=2)
    for number, name in enumerate(("db", "none")):
        ports = {option: first + 10 * number for option, first in (("IntHttpPort", 2112), ("ExtHttpPort", 2113))}
        place.write(f"node{number}.yaml", IntIp=place.ip, ExtIp=place.ip, Db=place.path / name, ClusterSize=3, **ports)
    endpoints = [{"name": "es0", "address": f"{place.ip}:2123"}, *cluster["endpoints"]]
    done = place.run({**manager, "cluster": {**cluster, "endpoints": endpoints, "data": {"es1": True, "es2": None}}})
    assert any("es0 would start without data" in each for each in done["warnings"]), done
    assert place.processes()
    assert (place.path / "node1.yaml.data").read_text() == f"{place.path}/none\n"
    assert not (place.path / "node0.yaml.data").exists()


def test_a_node_that_could_not_start_again_is_not_stopped_for_an_operation(place):
    arguments = place.database()
    assert place.run(arguments)["changed"]
    running = place.processes()
    (place.path / "eventstored").chmod(0o644)
    refused = place.run(
        {**arguments, "cluster": {"name": "c", "override": "c", "hold": "patch", "is_playbooks_hold": True}}, "stopped"
    )
    assert "is not executable" in refused["msg"]
    assert place.processes() == running
    assert not (place.path / "database.yaml.hold").exists()


def test_a_node_that_has_deleted_its_log_fails_its_start_and_is_stopped_by_nothing(place, node):
    arguments, _cluster = node
    arguments = {**arguments, "environment": {"STAND_IN": "cleans"}, "cluster": {"name": "c", "override": "c"}}
    assert place.run(arguments)["codes"] == ["log-deleted"]
    running = place.processes()
    for state in ("started", "restarted", "stopped", "absent"):
        for check in (True, False):
            assert place.run(arguments, state, check=check)["codes"] == ["log-deleted"]
    assert place.processes() == running != []


def test_a_node_that_reads_its_database_is_waited_for_beyond_the_timeout(place):
    assert place.run(place.database(environment={"STAND_IN": "verifies"}, timeout=3))["answer"]["state"] == "master"
