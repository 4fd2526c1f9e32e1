# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of open-source 5.0.11 that was set up by hand in three ways is adopted, taken over, and given back.

The tests share the cluster, and run in the order of this file.
"""

from __future__ import annotations

import typing as t

import pytest
import yaml

from tests.doubles.windows import registry, services
from tests.doubles.windows.wrappers import NSSM
from tests.integration.windows.machines import PASSWORD, Windows
from tests.plays.windows.apart import NET, Site, site_in
from tests.support.lab_site import wait_for

pytestmark = pytest.mark.slow  # the decisions alone: unit/module_utils/deploy/plan/test_on_windows.py

VERSION, OLD, NEW = "5.0.11", "Event Store", "es-orders-database"
HOME = "c:\\Program Files\\Event Store"
PROGRAM = f"{HOME}\\EventStore.ClusterNode.exe"
KEY = f"{registry.SERVICES}{OLD}\\Parameters"


def set_up(host: Windows, way: str) -> None:
    """NSSM with arguments only; NSSM with a file in UTF-16 and variables; a wrapper of one's own."""
    machine = host.machine
    seeds = ",".join(f"{NET}.{last}:2112" for last in (11, 12, 13) if f"{NET}.{last}" != host.ip)
    machine.make_directory(HOME)
    machine.put(PROGRAM, VERSION.encode())
    machine.put("c:\\nssm.exe", NSSM)
    cluster = f"--cluster-size=3 --discover-via-dns=false --gossip-seed={seeds}"
    cluster += " --disable-first-level-http-authorization=true"  # for the writer
    values: dict[str, t.Any] = {
        "Application": PROGRAM,
        "AppParameters": f"--int-ip {host.ip} --ext-ip {host.ip} {cluster}",
    }
    if way == "file":
        machine.put(f"{HOME}\\es.yaml", f"IntIp: {host.ip}\r\nExtIp: {host.ip}\r\nDb: db\r\n".encode("utf-16"))
        values |= {"AppParameters": f"--config es.yaml {cluster}", "AppDirectory": HOME, "AppStdout": "d:\\out.log"}
        values["AppEnvironmentExtra"] = ["EVENTSTORE_STATS_PERIOD_SEC=31"]
    services.install(machine, OLD, "c:\\own\\wrapper.exe" if way == "own" else "c:\\nssm.exe", "", "", "LocalSystem")
    services.change(machine, OLD, delayed=False, **({"starts": values} if way == "own" else {}))
    registry.write(machine, KEY, {} if way == "own" else values)
    assert services.start(machine, OLD) == 0


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Site]:
    with site_in(tmp_path_factory.mktemp("take-over")) as made:
        for machine, way in zip(made.machines.values(), ("arguments", "file", "own")):
            set_up(machine, way)
        wait_for(lambda: len(made.followers()) == 2)
        yield made


def set_variables(site: Site, **variables: t.Any) -> None:
    assert site.inventory
    inventory = yaml.safe_load(site.inventory.read_text())
    inventory["eventstore"]["vars"] |= variables
    site.inventory.write_text(yaml.safe_dump(inventory))


def list_running(site: Site) -> list[dict[str, int]]:
    """For each machine its services that run or are not disabled, with their start modes."""
    return [
        {name: found["start"] for name, found in machine.services.items() if found["start"] != 4 or found["pid"]}
        for machine in list(site.machines.values())[:3]
    ]


def test_adopt_reads_each_way_and_names_what_it_cannot_carry_over(site: Site) -> None:
    before, path = site.state()[0][0], site.folder / "orders.yml"
    assert "take_over" in site.works("adopt", "-e", f"adopt_inventory={path}")
    text = path.read_text()
    hosts = yaml.safe_load(text)["eventstore"]["hosts"]
    assert [host["eventstore_data_dir"] for host in hosts.values()] == [
        f"{HOME}\\{name}" for name in ("data", "db", "data")
    ]
    assert hosts["node2"]["eventstore_database_options"]["StatsPeriodSec"] == 31
    for said in ("node2: AppStdout=d:\\out.log of", "node3: the variables that", "- eventstore_windows_wrapper"):
        assert said in text
    assert (PASSWORD in text, site.state()[0][0]) == (False, before)
    site.inventory = path
    set_variables(site, ansible_password=PASSWORD, ansible_ssh_args="")


def test_all_that_is_in_the_way_is_named_before_any_change(site: Site) -> None:
    one, two = site.machines["node1"].machine, site.machines["node2"].machine
    services.change(one, OLD, dependants=["orders-api"])
    variables = registry.read(two, KEY)["AppEnvironmentExtra"]
    registry.write(two, KEY, {"AppEnvironmentExtra": [*variables, "COMPlus_gcServer=1"]})
    code, output = site.play("take_over")
    services.change(one, OLD, dependants=[])
    registry.write(two, KEY, {"AppEnvironmentExtra": variables})
    assert (code, [machine.changes() for machine in site.machines.values()]) == (2, [[]] * 5)
    for said in ("would stop orders-api", "sets COMPlus_gcServer", "Set eventstore_windows_wrapper"):
        assert said in output


def test_a_node_that_fails_goes_back_and_the_next_run_takes_over_all(site: Site) -> None:
    set_variables(site, eventstore_user="LocalService", eventstore_firewall_clients=["any"], **site.bring_nssm())
    with site.written_to():
        for machine in site.machines.values():
            machine.set(fails_in=NEW)
        code, output = site.play("take_over")
        assert (code, list_running(site)) == (2, [{OLD: 2}] * 3)
        assert f"{OLD} runs again" in output
        assert "the account changes from LocalSystem to LocalService" in output
        for machine in site.machines.values():
            machine.set(fails_in="")
        site.works("take_over")
    assert list_running(site) == [{NEW: 2}] * 3
    assert site.machines["node1"].files("c:\\es-orders-software\\5.0.11") == [
        ".es_distribution.json",
        "EventStore.ClusterNode.exe",
    ]
    assert site.works("site").count("changed=0") == 3


def test_the_nodes_are_restarted_below_nssm(site: Site) -> None:
    before = [machine.services[NEW]["pid"] for machine in list(site.machines.values())[:3]]
    site.works("rolling_restart", "-e", "rolling_all=orders")
    assert not {machine.services[NEW]["pid"] for machine in list(site.machines.values())[:3]} & {None, *before}


def test_the_nodes_are_given_back_also_one_that_is_stopped(site: Site) -> None:
    with site.written_to():
        site.works("stop", "--limit", site.followers()[0])
        site.works("take_over", "-e", "take_over_back=orders")
    assert list_running(site) == [{OLD: 2}] * 3
    assert not any(machine.services[OLD]["delayed"] for machine in list(site.machines.values())[:3])
