# SPDX-License-Identifier: GPL-3.0-or-later
"""examples/vendor-page is deployed and upgraded, one playbook a hop, while a client writes."""

from __future__ import annotations

import pathlib

import pytest

from tests.plays.windows.apart import site_in

pytestmark = pytest.mark.slow  # the steps alone: unit/plugin_utils/windows/test_windows_registration.py

SERVICE = "es-cluster1"


def test_the_vendors_example_goes_from_3_4_0_to_5_0_11_and_a_failed_upgrade_rolls_back(tmp_path: pathlib.Path) -> None:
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
            for version in ("3.9.4", "4.1.4", "5.0.11"):
                site.plan(version)
                site.works("rolling_upgrade", "-e", f"upgrade_accept={version}")
                assert site.versions() == [version] * 3
        for machine in machines:
            service = machine.services[SERVICE]
            assert service["image"] == before[0].replace("3.4.0", "5.0.11")
            assert (service["start"], service["account"]) == (2, "NT AUTHORITY\\LocalService")
        assert "changed=0" in site.works("rolling_upgrade")
