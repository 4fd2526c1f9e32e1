# SPDX-License-Identifier: GPL-3.0-or-later
"""The services of the stand-in depend on their account, the variables of the system and other services."""

from __future__ import annotations

import os

import psutil
import pytest

from tests.doubles.windows import registry, services
from tests.doubles.windows.machine import Machine
from tests.integration.windows import by_hand
from tests.integration.windows.by_hand import NAME

IP = "127.0.241.11"


@pytest.fixture
def machine(tmp_path):
    made = Machine(tmp_path, "CD")
    by_hand.install(made, IP, [IP], Db=None, ClusterSize=3)
    yield made
    services.change(made, "orders-api", pid=None)
    services.end_all(made)


def test_a_reservation_counts_only_for_the_account_of_the_service(machine):
    machine.write("machine", {"accounts": {"EXAMPLE\\es": "S-1-5-21-1-2-3-4"}})
    services.change(machine, NAME, account="EXAMPLE\\es")
    assert services.start(machine, NAME) == services.TERMINATED
    machine.write("urlacl", dict.fromkeys(machine.read("urlacl"), "D:(A;;GX;;;S-1-5-21-1-2-3-4)"))
    assert services.start(machine, NAME) == services.OK


def test_a_node_gets_the_variables_of_the_system_and_keeps_its_data_next_to_the_program(machine):
    registry.write(machine, registry.VARIABLES, {"EVENTSTORE_CLUSTER_SIZE": "1", "Path": "c:\\"})
    assert services.start(machine, NAME) == services.OK
    by_hand.await_cluster([IP])
    assert machine.path(f"{by_hand.HOME}\\data\\writer.chk").is_file()


def test_a_service_does_not_stop_while_a_dependant_runs(machine):
    services.install(machine, "orders-api", "c:\\orders\\api.exe", "", "")
    services.change(machine, "orders-api", pid=os.getpid(), created=psutil.Process().create_time())
    services.change(machine, NAME, dependants=["orders-api"])
    services.start(machine, NAME)
    assert services.stop(machine, NAME) == services.DEPENDANTS_RUN
    services.change(machine, "orders-api", pid=None)
    assert services.stop(machine, NAME) == services.OK
