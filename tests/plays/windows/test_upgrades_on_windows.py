# SPDX-License-Identifier: GPL-3.0-or-later
"""examples/vendor-page is deployed and upgraded while a client writes."""

from __future__ import annotations

import pathlib

import pytest

from tests.plays.windows.apart import OPEN_5, OPEN_20, site_in

pytestmark = pytest.mark.slow  # the steps alone: integration/windows/test_registration.py

SERVICE = "es-cluster1"


def test_the_vendors_example_goes_from_3_4_0_to_3_9_4_and_a_failed_upgrade_rolls_back(tmp_path: pathlib.Path) -> None:
    with site_in(tmp_path) as site:
        machines = list(site.machines.values())[:3]
        site.plan("3.4.0")
        assert "cluster1 has quorum, 3 of 3 nodes in sync" in site.works("site")
        for machine in machines:  # no upgrade needs the installer, which does nothing without a user
            machine.set(logged_in=False, nodes_run="3.4.0")
        with site.written_to():
            site.plan("3.9.4")
            before = [machine.services[SERVICE]["image"] for machine in machines]
            code, output = site.play("rolling_upgrade", "-e", "upgrade_accept=3.9.4")
            assert code == 2
            assert "and not as 3.9.4" in output
            assert "3.4.0 runs again" in output
            assert [machine.services[SERVICE]["image"] for machine in machines] == before
            assert site.versions() == ["3.4.0"] * 3
            for machine in machines:
                machine.set(nodes_run="")
            site.works("rolling_upgrade", "-e", "upgrade_accept=3.9.4")
            assert site.versions() == ["3.9.4"] * 3
        for machine in machines:
            service = machine.services[SERVICE]
            assert service["image"] == before[0].replace("3.4.0", "3.9.4")
            assert (service["start"], service["account"]) == (2, "NT AUTHORITY\\LocalService")
        assert site.works("rolling_upgrade").count("changed=0") == 3


def test_managers_of_5_x_give_way_to_nodes_of_20_10_below_nssm_and_return(tmp_path: pathlib.Path) -> None:
    with site_in(tmp_path) as site:
        site.variables = {"eventstore_discovery": "seeds", "eventstore_firewall_clients": ["any"], **site.bring_nssm()}
        site.variables |= OPEN_5
        site.plan("5.0.11")
        site.works("site")
        with site.written_to():
            site.works("status")
        site.works("backup")
        of_5_x = dict(site.variables)
        site.plan("20.10.6")
        site.variables |= OPEN_20
        with site.written_to():
            site.works("full_stop_upgrade", "-e", "upgrade_accept=20.10.6", "-e", "stop_cluster=cluster1")
        assert site.versions() == ["20.10.6"] * 3
        for machine in list(site.machines.values())[:3]:
            assert (list(machine.services), machine.urlacl) == ([f"{SERVICE}-database"], {})
            assert "2113" in machine.machine.read("firewall")[f"{SERVICE}-peers"]["localport"]

        site.works("stop", "-e", "stop_cluster=cluster1")
        of_20_10, site.variables = site.variables, of_5_x
        site.plan("5.0.11")
        site.works("restore", "-e", "preflight_last_version=5.0.11 backup_name=latest stop_cluster=cluster1")
        assert site.versions() == ["5.0.11"] * 3
        for machine in list(site.machines.values())[:3]:
            assert list(machine.services) == [SERVICE]

        site.works("stop", "-e", "stop_cluster=cluster1")
        site.variables = of_20_10
        site.plan("20.10.6")
        forward = "preflight_last_version=20.10.6 backup_name=latest stop_cluster=cluster1 restore_again=cluster1"
        site.works("restore", "-e", forward)
        assert site.versions() == ["20.10.6"] * 3
        for machine in list(site.machines.values())[:3]:
            assert list(machine.services) == [f"{SERVICE}-database"]
