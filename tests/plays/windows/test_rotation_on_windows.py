# SPDX-License-Identifier: GPL-3.0-or-later
"""A Windows host has generated secrets only beside Linux hosts, which keep them."""

from __future__ import annotations

import contextlib
import getpass
import ssl
from pathlib import Path

import pytest
import yaml

from tests.plays.migration import provide_group
from tests.plays.windows.apart import NET, site_in
from tests.support.lab_site import OPEN, curl

pytestmark = pytest.mark.slow  # the refusals: unit/plugin_utils/steps/test_rotate.py


def test_a_windows_node_beside_two_linux_hosts_is_rotated(tmp_path: Path) -> None:
    with contextlib.ExitStack() as stack:
        site = stack.enter_context(site_in(tmp_path))
        windows = site.machines["node1"]
        group = stack.enter_context(provide_group(tmp_path, "orders", [f"{NET}.14", f"{NET}.15"], "26.1.0"))
        linux = group["vars"]
        del linux["eventstore_admin_password"], linux["eventstore_default_acl"], linux["eventstore_service_provider"]
        linux["eventstore_user"] = getpass.getuser()  # no other account can enter the test's directory
        site.plan("26.1.0")
        site.variables["eventstore_firewall_clients"] = ["any"]
        shared = ("eventstore_cluster_name", "eventstore_discovery")
        own = {name: value for name, value in OPEN.items() if name in linux} | {name: linux[name] for name in shared}
        hosts = {name: {**linux, **host, "eventstore_service_name": name} for name, host in group["hosts"].items()}
        hosts["node1"] = {**own, **windows.variables, **site.variables, "eventstore_int_ip": windows.ip}
        site.inventory = tmp_path / "hosts.yml"
        site.inventory.write_text(yaml.safe_dump({"eventstore": {"hosts": hosts}}))
        site.inside = []  # the Linux hosts are local, so the controller runs beside their addresses
        site.works("site")

        config, url = tmp_path / "orders/orders1/config", f"https://{windows.ip}:2113/users/$current"
        former_ca = tmp_path / "former.crt"
        former_ca.write_text((config / "certs/ca/ca.crt").read_text())
        former = (config / "cluster.secrets").read_text().partition("\n")[0]
        served, pids = (
            ssl.get_server_certificate((windows.ip, 2113)),
            [each["pid"] for each in windows.services.values()],
        )
        site.works("rotate_secrets")
        login = (config / "cluster.secrets").read_text().partition("\n")[0]
        for ca in (former_ca, config / "certs/ca/ca.crt"):
            assert [curl(url, "--cacert", str(ca), "--user", each)[0] for each in (former, login)] == [401, 200]
        assert ssl.get_server_certificate((windows.ip, 2113)) != served
        assert [each["pid"] for each in windows.services.values()] != pids
