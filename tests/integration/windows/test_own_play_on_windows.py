# SPDX-License-Identifier: GPL-3.0-or-later
"""The manual's play with the five modules, and the EXAMPLES of es_urlacl, run on simulated hosts as printed."""

from __future__ import annotations

import contextlib
from pathlib import Path

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.modules import es_urlacl
from tests.integration.windows.machines import Ansible, Windows
from tests.support.lab_site import ROOT, changed, curl, has_full_cluster

NET = "127.0.195"

pytestmark = pytest.mark.slow  # in site.yml: test_site_on_windows.py


def test_the_examples_of_es_urlacl(tmp_path: Path) -> None:
    with Windows(tmp_path / "host", "psrp", f"{NET}.21") as host:
        results = Ansible(tmp_path / "ansible").tasks({"node1": host}, yaml.safe_load(es_urlacl.EXAMPLES))
        assert [(result["changed"], result["failed"]) for result in results["node1"]] == [(True, False)] * 2
        assert sorted(host.urlacl) == [f"http://192.168.1.11:{port}/" for port in (2113, 30777, 30778)]


@pytest.mark.parametrize("has_survivor", [False, True])
def test_the_five_modules_deploy_a_cluster_once_unless_one_host_has_data(tmp_path: Path, has_survivor: bool) -> None:
    with contextlib.ExitStack() as stack:
        hosts = {}
        for number in (1, 2, 3):
            host = stack.enter_context(Windows(tmp_path / str(number), "psrp", f"{NET}.1{number}"))
            for directory in ("c:\\EventStore\\3.4.0", "d:\\es-data", "d:\\es-log", "d:\\manager-log"):
                host.machine.make_directory(directory)
            for program in ("WindowsManager", "ClusterNode"):
                host.machine.put(f"c:\\EventStore\\3.4.0\\EventStore.{program}.exe", b"3.4.0")
            hosts[f"node{number}"] = host.variables
        ansible = Ansible(tmp_path / "ansible")
        (ansible.folder / "hosts.yml").write_text(yaml.safe_dump({"eventstore": {"hosts": hosts}}))
        play = ("ansible-playbook", "-i", "hosts.yml", f"{ROOT}/examples/own_playbooks/deploy_on_windows.yml")
        play += ("-e", "admin_password=a-password-of-admin clients=10.9.0.0/16")
        if has_survivor:
            host.machine.put("d:\\es-data\\writer.chk", (4096).to_bytes(8, "little"))
            refused = ansible.command(*play, "--limit", "node1")
            assert "node3 has data" in " ".join(refused.stdout.split())
            assert refused.returncode == 2
            return
        for changes, of_cluster in ((5, 2), (0, 0)):
            done = ansible.command(*play)
            assert done.returncode == 0, done.stdout + done.stderr
            assert changed(done.stdout) == {**dict.fromkeys(hosts, changes), "node1": changes + of_cluster}
        assert has_full_cluster(NET)
        rules = host.machine.read("firewall")
        assert rules["es-cluster1-peers"]["remoteaddress"] == [f"{NET}.1{number}" for number in (1, 2, 3)]
        assert rules["es-cluster1-clients"]["localport"] == ["1113", "2113", "30778"]
        for login in ((), ("-u", "admin:changeit"), ("-u", "ops:changeit")):
            assert curl(f"http://{NET}.11:2113/streams/orders", *login)[0] == 401
