# SPDX-License-Identifier: GPL-3.0-or-later
"""One rolling upgrade and one full stop from beginning to end. Their failures and refusals are in the slow tests."""

from __future__ import annotations

import json
import subprocess
import typing as t
import uuid
from pathlib import Path

import pytest
import yaml

from tests.doubles.old_index import make_index, read_files, write_files
from tests.plays.roll_output import MOST_UPGRADE_LINES, check_length
from tests.support.default_site import DefaultSite, log_in
from tests.support.lab_site import HOSTS, wait_for

# As an operator of 5.0 has it, with what 20.6 renamed, turned round and removed.
OPTIONS = {"AdminOnExt": False, "StructuredLog": True, "EnableAtomPubOverHTTP": True, "MaxMemTableSize": 500000}


@pytest.fixture
def site(request: pytest.FixtureRequest, tmp_path: Path) -> t.Iterator[DefaultSite]:
    """A cluster with managers, whose first node has an index table of 3.8 or older."""
    net, old, new = request.param
    made = DefaultSite(tmp_path, net, eventstore_version=old)
    try:
        made.build(new)
        made.deploy()
        write_files(made.lab / "node1/data/index", make_index(1))
        yield made
    finally:
        made.remove()


def check_that_the_old_index_is_gone(site: DefaultSite, output: str) -> None:
    index = site.lab / "node1/data/index"
    assert "node1/database rebuilds its index" in output
    assert (read_files(index), (index / "replaced-by-upgrade").exists()) == ({}, False)


def make_authority(folder: Path) -> Path:
    """Make a CA for ``eventstore_certificates``, and return its certificate. An upgrade generates none."""
    (folder / "ca").mkdir(parents=True)
    files = ("-keyout", folder / "ca/ca.key", "-out", folder / "ca/ca.crt")
    request = ("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=lab", *files)
    subprocess.run(request, check=True, capture_output=True)
    return folder / "ca/ca.crt"


@pytest.mark.parametrize("site", [("127.0.133", "3.4.0", "3.9.4")], indirect=True, ids=["3.4.0"])
def test_a_rolling_upgrade_with_managers_takes_the_leader_last_and_loses_no_write(site: DefaultSite) -> None:
    leader = site.master()
    with site.make_watcher() as watcher, site.make_writer() as writer:
        done = site.play(
            "playbooks/rolling_upgrade.yml", "-e", "eventstore_version=3.9.4", "-e", "upgrade_accept=3.9.4"
        )
    assert done.returncode == 0, done.stdout + done.stderr
    assert "cluster1: upgraded to 3.9.4 on node1, node2, node3" in done.stdout
    assert (watcher.worst, watcher.outages[-1][0]) == (1, leader)
    assert len(writer.acknowledged) > 50
    for address in site.nodes:
        assert site.ask_info(address)["esVersion"] == "3.9.4.0"
        wait_for(lambda address=address: not writer.lost(address))
    check_that_the_old_index_is_gone(site, done.stdout)
    check_length(done.stdout, MOST_UPGRADE_LINES)


@pytest.mark.parametrize("site", [("127.0.134", "5.0.11", "22.10.5")], indirect=True, ids=["5.0.11"])
def test_a_full_stop_replaces_the_managers_by_nodes_with_tls(site: DefaultSite) -> None:
    events = [str(uuid.uuid4()) for _number in range(20)]
    assert {site.append(site.nodes[0], event) for event in events} == {201}
    login = site.login._replace(ca_file=make_authority(site.folder / "certificates"))
    given = {
        "eventstore_version": "22.10.5",
        "eventstore_discovery": "seeds",
        "eventstore_certificates": str(site.folder / "certificates"),
        "eventstore_database_options": OPTIONS,
        "upgrade_shortest": True,  # over 20.10 it is one hop more
        "upgrade_accept": "22.10.5",
        "stop_cluster": "cluster1",
    }
    output = site.done("playbooks/full_stop_upgrade.yml", "-e", json.dumps(given))
    site.login = login  # the generated password is that of 5.0
    for host, address in zip(HOSTS, site.nodes):
        assert site.ask_info(address)["esVersion"] == "22.10.5.0"
        assert log_in(address, login, login.with_default_password()) == [200, 401]
        body = site.curl(address, "/streams/test?from=0&count=1000")[1]
        assert {event["eventId"] for event in json.loads(body)["events"]} == set(events)
        folder = site.lab / host / "config"
        assert not [name for name in ("manager.yaml", "watchdog.esconfig") if (folder / name).exists()]
        assert not (site.lab / host / "software/es-manager.pyz").exists()
        options = yaml.safe_load((folder / "database.yaml").read_text())
        assert (options["DisableAdminUi"], options["HttpPort"], options["MaxMemTableSize"]) == (True, 2113, 500000)
        assert not {"IntHttpPort", "ExtHttpPort", "AdminOnExt", "StructuredLog"} & options.keys()
    assert not site.processes("es-manager.pyz")
    check_that_the_old_index_is_gone(site, output)
