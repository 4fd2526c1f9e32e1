# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificates, scavenges, backups, restores and updates on three Windows machines with nodes of 26.1 and TLS.

The tests share one cluster, and run in the order of this file. What is true is told by curl and the machines' folders.
"""

from __future__ import annotations

import json
import os
import shutil
import ssl
import typing as t
import uuid

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.config.certificate_folder import make_authority
from tests.doubles.windows import rights, updates
from tests.integration.windows.machines import ROOT, Windows
from tests.plays.windows.apart import Site, site_in
from tests.support.lab_site import curl, wait_for

pytestmark = pytest.mark.slow  # the files alone: integration/windows/test_data_on_windows.py

DATA, CERTS, BACKUPS = "d:\\es-data", "c:\\EventStore-Config\\certs", "c:\\EventStore-Backups\\cluster1"
TYPED = ("-e", "stop_cluster=cluster1")
ADMIN = ("--insecure", "--user", "admin:changeit")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Site]:
    with site_in(tmp_path_factory.mktemp("windows")) as made:
        made.variables = {"eventstore_discovery": "seeds", "eventstore_admin_password": "changeit"}
        made.variables |= {"eventstore_cluster_dns": None, "eventstore_manager_log_dir": None}
        made.variables |= {"eventstore_certificates": str(made.folder / "certificates")}
        made.variables |= {"stand_in_folder": str(made.folder)}
        made.variables["eventstore_database_options"] = {"EnableAtomPubOverHttp": True}
        made.plan("26.1.0")
        made.works("certificates", "-e", "new_ca=true")
        assert "3 of 3 nodes in sync" in made.works("site")
        yield made


def three(site: Site) -> list[Windows]:
    return list(site.machines.values())[:3]


def served(machine: Windows) -> bytes:
    return ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate((machine.ip, 2113)))


def installed(machine: Windows) -> bytes:
    return ssl.PEM_cert_to_DER_cert(machine.machine.get(f"{CERTS}\\node.crt").decode())


def pids(site: Site) -> list[int | None]:
    return [service["pid"] for machine in three(site) for service in machine.services.values()]


def write(site: Site) -> str:
    event = str(uuid.uuid4())
    body = json.dumps([{"eventId": event, "eventType": "test", "data": {"of": event}}])
    sent = ("-L", "-d", body, "-H", "Content-Type: application/vnd.eventstore.events+json", *ADMIN)
    wait_for(lambda: any(curl(f"https://{machine.ip}:2113/streams/test", *sent)[0] == 201 for machine in three(site)))
    wait_for(lambda: count_nodes_with(site, event) == sum(map(bool, pids(site))))
    return event


def count_nodes_with(site: Site, event: str) -> int:
    urls = [f"https://{machine.ip}:2113/streams/test/0/forward/100?embed=body" for machine in three(site)]
    return sum(event in curl(url, "-H", "Accept: application/json", *ADMIN)[1] for url in urls)


def test_site_sets_the_permissions_before_it_sends_a_key_and_no_script_has_one(site: Site) -> None:
    for machine in three(site):
        assert served(machine) == installed(machine)
        ran = [" ".join(words) for words in machine.ran() if ".certs-new" in " ".join(words)]
        assert ran[0].startswith("icacls.exe")
        assert any(line.startswith("put_file") and "node.key" in line for line in ran[1:])
        assert rights.of(machine.machine, f"{CERTS}\\node.key").endswith(
            "PAI(A;OICI;FA;;;BA)(A;OICI;FA;;;SY)(A;OICI;0x1200a9;;;LS)"
        )
        key = machine.machine.get(f"{CERTS}\\node.key").decode().splitlines()[2]
        assert key not in (machine.machine.folder / "started.jsonl").read_text()
    assert site.works("site").count("changed=0") == 3


def test_the_ca_and_the_certificates_are_replaced_without_a_restart(site: Site) -> None:
    before, running = [served(machine) for machine in three(site)], pids(site)
    folder = site.folder / "certificates"
    old = folder.rename(site.folder / "old")
    make_authority(str(folder), "cluster1 anew", is_dry_run=False)
    shutil.copy(old / "ca/ca.crt", folder / "ca/old.crt")
    assert "renewed on node1, node2, node3" in site.works("renew_certificates")
    assert [served(machine) for machine in three(site)] == [installed(machine) for machine in three(site)]
    assert not {served(machine) for machine in three(site)} & set(before)
    assert pids(site) == running
    assert site.works("renew_certificates").count("changed=0") == 3


def test_each_node_is_scavenged_unless_its_drive_is_full(site: Site) -> None:
    one = site.machines["node1"]
    one.set(free_bytes=2**20)
    code, output = site.play("scavenge", "--limit", "node1")
    one.set(free_bytes=2**40)
    assert code == 2
    assert "1 MiB are free in d:" in output
    assert site.works("scavenge").count("scavenge: success") == 3
    assert all(machine.file(f"{DATA}\\last-scavenge") == b"" for machine in three(site))


def test_a_restore_that_fails_half_way_starts_no_old_data_and_continues(site: Site) -> None:
    early = write(site)
    site.works("backup")
    late = write(site)
    (name,) = (path.name for machine in three(site) for path in machine.machine.path(BACKUPS).glob("2*"))
    assert name in site.works("backups")
    restore = ("restore", "-e", f"backup_name={name}", *TYPED)
    last = site.machines["node3"].machine
    last.write("held", {f"{DATA}\\writer.chk": 10**6})  # as a virus scanner does
    assert site.play(*restore)[0] == 2
    last.write("held", {})
    for release, text in (("", "held by playbook restore"), ("node1,node2,node3", "two-databases")):
        code, output = site.play("start", "-e", f"release_hold={release}")
        assert (code, pids(site)) == (2, [None] * 3)
        assert text in output
    site.works(*restore)
    assert (count_nodes_with(site, early), count_nodes_with(site, late)) == (3, 0)
    newer = write(site)
    code, output = site.play(*restore)
    assert (code, count_nodes_with(site, newer)) == (2, 3)
    assert "restore_again" in output


def test_a_node_with_data_from_before_the_restore_starts_only_without_them(site: Site) -> None:
    newer, data = write(site), site.machines["node1"].machine.path(DATA)
    site.works("stop", "--limit", "node1")
    for file in next(data.glob("before-restore-*")).iterdir():
        shutil.copy(file, data)
    code, output = site.play("start")
    assert (code, pids(site)[0]) == (2, None)
    assert "two-databases" in output
    site.works("start", "-e", "start_empty=node1")
    wait_for(lambda: count_nodes_with(site, newer) == 3)
    assert site.works("site").count("changed=0") == 3


def test_patch_needs_ansible_windows_and_reboots_only_stopped_machines(site: Site, monkeypatch) -> None:
    monkeypatch.setenv("ANSIBLE_COLLECTIONS_PATH", f"{ROOT}/collections:{site.folder}/collections")
    before = site.state()
    code, output = site.play("patch")
    assert (code, site.state()) == (2, before)
    assert "without the collection ansible.windows" in output
    updates.install(site.folder / "collections")
    for machine, pending, registry in zip(three(site), (["KB1"], ["KB1"], []), ({}, {updates.KEY: {}}, {})):
        machine.machine.write("updates", {"pending": pending, "reboots": 0})
        machine.machine.write("registry", registry)
    site.works("patch")
    states = [machine.machine.read("updates") for machine in three(site)]
    assert states == [{"pending": [], "reboots": reboots} for reboots in (1, 2, 0)]
    assert count_nodes_with(site, write(site)) == 3


def test_old_logs_are_removed(site: Site) -> None:
    day = site.machines["node1"].machine.path("d:\\es-log\\2020-01-01")
    day.mkdir()
    (day / "192.168.1.11-2113-cluster-node.log").touch()
    os.utime(day, (0, 0))
    site.works("clean_logs")
    assert not day.exists()


def test_a_cluster_without_data_stays_down_until_its_backup_is_restored(site: Site) -> None:
    event = write(site)
    site.works("backup")
    site.works("stop", *TYPED)
    for machine in three(site):
        shutil.rmtree(machine.machine.path(DATA))
        for note in machine.machine.path(CERTS).parent.glob("database.yaml.*"):  # as on a reinstalled host
            note.unlink()
    assert "The nodes stay DOWN" in site.works("site")
    assert (site.play("start")[0], pids(site)) == (2, [None] * 3)
    name = max(path.name for machine in three(site) for path in machine.machine.path(BACKUPS).glob("2*"))
    site.works("restore", "-e", f"backup_name={name}", *TYPED)
    assert count_nodes_with(site, event) == 3


def test_the_default_password_is_replaced(site: Site) -> None:
    users = [{"name": "ops", "password": "a-third-one"}]
    site.works("users", "-e", json.dumps({"eventstore_admin_password": "another-one", "eventstore_users": users}))
    url = f"https://{site.machines['node1'].ip}:2113/users/admin"
    wait_for(lambda: curl(url, *ADMIN)[0] == 401)
    assert curl(url, "--insecure", "--user", "admin:another-one")[0] == 200
