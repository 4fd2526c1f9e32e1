# SPDX-License-Identifier: GPL-3.0-or-later
"""After a promotion with TLS, later runs keep the new common name, and never give it to the old voter."""

from __future__ import annotations

import ssl
import typing as t

import pytest
import yaml
from cryptography import x509

from tests.support.lab_site import Site, curl, wait_for

NET = "127.0.172"
OLD, NEW = ("node1", "node2", "node3"), ("node4", "node5", "node6")
CONFIRM = ("-e", "stop_cluster=cluster1")


@pytest.fixture
def site(tmp_path, monkeypatch) -> t.Iterator[Site]:
    monkeypatch.setenv("ANSIBLE_FORKS", "6")
    made = Site(tmp_path, NET, family="24.10")
    try:
        yield made
    finally:
        made.remove()


def plan_sites(site: Site, voters: t.Container[str], cut_off: t.Container[str] = ()) -> None:
    path = site.inventory / "hosts.yml"
    data = yaml.safe_load(path.read_text())
    for host in (*OLD, *NEW):
        address = f"{NET}.1{host[-1]}"
        closed = {"ansible_connection": "ssh", "ansible_host": address, "ansible_port": 1} if host in cut_off else {}
        role = "voting" if host in voters else "read_only"
        data["eventstore"]["hosts"][host] = {"eventstore_int_ip": address, "eventstore_role": role, **closed}
    path.write_text(yaml.safe_dump(data))


def fetch_served(number: int) -> x509.Certificate:
    return x509.load_pem_x509_certificate(ssl.get_server_certificate((f"{NET}.1{number}", 2113)).encode())


@pytest.mark.slow  # unit/plugin_utils/steps/test_fence_steps.py and unit/module_utils/deploy/fence have the decisions
def test_later_runs_keep_the_fence(site: Site) -> None:
    plan_sites(site, OLD)
    site.deploy()
    old_nodes = [site.node(host) for host in OLD]
    try:
        for process in old_nodes:
            process.suspend()
        wait_for(lambda: all("leaderless" in curl(f"https://{NET}.1{n}:2113/info", "-k")[1] for n in (4, 5, 6)))
        plan_sites(site, NEW, cut_off=OLD)
        said = site.done("playbooks/promote.yml", "-e", f"lost={','.join(OLD)}", *CONFIRM)
    finally:
        for process in old_nodes:
            process.resume()
    assert "The fence against node1, node2, node3: node certificates" in said
    fenced = fetch_served(4)
    assert (fenced.subject != fetch_served(1).subject, fenced.issuer) == (True, fetch_served(1).issuer)

    plan_sites(site, NEW)
    assert "outside-fence: node1, node2, node3" in site.refused("playbooks/renew_certificates.yml")
    assert "--limit node4,node5,node6" in site.refused("playbooks/site.yml")

    site.settled("playbooks/promote.yml", *CONFIRM)
    site.done("playbooks/renew_certificates.yml")
    assert fetch_served(1).subject == fetch_served(4).subject == fenced.subject

    assert len(list(site.lab.glob("node*/config/fence.json"))) == 6
    site.done("playbooks/remove.yml", *CONFIRM)
    assert list(site.lab.glob("node*/config/fence.json")) == []
