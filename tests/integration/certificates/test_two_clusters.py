# SPDX-License-Identifier: GPL-3.0-or-later
"""Staging and production in the lab. Whom a node takes for a node is told by a handshake with the library of Python."""

from __future__ import annotations

import http.client
import re
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.plugin_utils.config import certificates
from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import make_authority
from tests.support.lab_site import ROOT, Site
from tests.support.watcher import trusting

NET = "127.0.173"
EXAMPLE = "examples/two_clusters"
VERSION = "26.0.4"

pytestmark = pytest.mark.slow  # unit/plugin_utils/config/test_shared_authority.py


@pytest.fixture
def site(tmp_path: Path) -> t.Iterator[Site]:
    made = Site(tmp_path, NET, eventstore_version=VERSION, eventstore_discovery="seeds")
    try:
        yield made
    finally:
        made.remove()


def accepts(address: str, own: Path, signer: Path) -> bool:
    """Tell whether a node with the CA in ``own`` gives its rights to a node's certificate of the CA in ``signer``."""
    (root,) = certificates.certificates((signer / "ca.crt").read_bytes())
    key = certificates.load_private_key((signer / "ca.key").read_bytes(), "")
    pair = signer.with_name("pair")
    pair.write_text("".join(certificates.sign(root, key, ["127.0.0.1"], "eventstoredb-node")))
    context = trusting(own)
    context.load_cert_chain(pair)
    connection = http.client.HTTPSConnection(address, 2113, timeout=30, context=context)
    try:
        connection.request("GET", "/info/options")
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def run(site: Site, playbook: str, *arguments: str) -> str:
    """Run a playbook that must succeed, and return its warnings."""
    done = site.play(playbook, *arguments)
    assert done.returncode == 0, done.stdout + done.stderr
    return " ".join(done.stderr.split())


def test_the_example_deploys_two_clusters_that_refuse_each_other(site: Site) -> None:
    project = site.inventory
    lab = yaml.safe_load((project / "hosts.yml").read_text())["lab"]
    shutil.copytree(ROOT / EXAMPLE, project, dirs_exist_ok=True)
    site.inventory = project / "hosts.yml"
    example = yaml.safe_load(site.inventory.read_text().replace("192.168.1", NET))
    for name in ("ansible_become", "eventstore_archive", "eventstore_archive_checksum"):  # the lab has its own
        del example["eventstore"]["vars"][name]
    site.inventory.write_text(yaml.safe_dump({**example, "lab": lab}))
    site.build(VERSION)
    (project / "group_vars").mkdir()
    for group in ("staging", "production"):
        (project / f"group_vars/{group}.yml").write_text(f"vault_{group}_password: {group}-secret\n")
        said = run(site, "playbooks/certificates.yml", "-e", "new_ca=true", "-e", f"eventstore_inventory_group={group}")
        said += run(site, str(project / f"deploy_{group}.yml"))
        assert "authority-shared" not in said
        assert "group_vars" not in said  # those beside the wrappers are also beside the inventory, and so are read
    orders, staging = (project / "certificates" / name / "ca" for name in ("orders", "staging"))
    assert accepts(f"{NET}.11", orders, orders)
    assert not accepts(f"{NET}.11", orders, staging)
    assert accepts(f"{NET}.14", staging, staging)
    assert not accepts(f"{NET}.14", staging, orders)


def test_the_advice_separates_a_deployed_cluster_without_a_restart(site: Site) -> None:
    shared, own = site.folder / "certificates/ca", site.folder / "certificates/cluster1/ca"
    make_authority(str(shared.parent), "orders", is_dry_run=False)
    site.change(eventstore_certificates=str(shared.parent))  # without it, a new cluster generates its own CA
    assert "authority-shared" in run(site, "site.yml")
    assert accepts(f"{NET}.11", shared, shared)
    running = site.pids()

    advice = run(site, "playbooks/renew_certificates.yml").partition("authority-shared")[2]
    setting, copy, *commands = re.findall(r"`([^`]+)`", advice)
    assert "eventstore.cluster.certificates -e new_ca=true" in commands[0]
    assert "eventstore.cluster.renew_certificates" in commands[1]
    site.change(**yaml.safe_load(setting))
    subprocess.run(["/bin/sh", "-c", copy], check=True)
    run(site, "playbooks/certificates.yml", "-e", "new_ca=true")
    assert f"authority-unused: {own}/shared.crt" in run(site, "playbooks/renew_certificates.yml")
    (own / "shared.crt").unlink()
    assert "authority-" not in run(site, "playbooks/renew_certificates.yml")

    for last in (11, 12, 13):
        assert accepts(f"{NET}.{last}", own, own)
        assert not accepts(f"{NET}.{last}", own, shared)
    assert site.pids() == running
