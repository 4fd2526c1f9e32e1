# SPDX-License-Identifier: GPL-3.0-or-later
"""A new cluster serves no anonymous client, and later runs keep its users as the inventory has them."""

from __future__ import annotations

import json
import uuid
from pathlib import Path

import pytest

from tests.support.lab_site import Site, changed, curl

SHOP = {"name": "shop", "password": "of-shop", "groups": ["writers"]}
CLOSED = {"eventstore_admin_password": "of-admin", "eventstore_default_acl": {}, "eventstore_users": [SHOP]}


def append(url: str, *arguments: str) -> int:
    body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "Placed", "data": {}}])
    kind = "Content-Type: application/vnd.eventstore.events+json"
    return curl(f"{url}/streams/order-1", "-H", kind, "-d", body, *arguments)[0]


@pytest.mark.slow  # without playbooks: integration/admin/test_access.py
def test_the_first_site_closes_a_cluster_whose_leader_keeps_old_logins(tmp_path: Path) -> None:
    site = Site(tmp_path, "127.0.236", eventstore_version="3.4.0", eventstore_discovery="seeds")
    site.change(**CLOSED, eventstore_environment={"LAB_KEEPS_LOGINS": "1"})
    site.change(eventstore_backup_dir="{{ lab_machine }}/backups")
    try:
        assert "was restarted, because it had kept the old ones" in site.deploy().stdout
        for node in site.nodes:
            logins = ((), ("--user", "admin:changeit"), ("--user", "shop:of-shop"))
            assert [append(f"http://{node}", *login) for login in logins] == [401, 401, 201]
        site.done("playbooks/backup.yml")
        assert "and the event /streams/eventstore.cluster-canary/" in site.done("playbooks/backup_verify.yml")

        site.change(eventstore_users=[{"name": "shop", "state": "absent"}])
        assert "shop: removed" in site.play("playbooks/drift.yml").stdout
        removal = site.play("playbooks/site.yml")
        assert (removal.returncode, "rolling_restart" in removal.stdout) == (2, True)
    finally:
        site.remove()


@pytest.mark.slow
def test_22_10_gets_atompub_for_its_acl_and_keeps_it(tmp_path: Path) -> None:
    site = Site(tmp_path, "127.0.237", family="22.10", eventstore_discovery="seeds")
    site.change(**CLOSED, eventstore_database_options={})
    trust = ("--cacert", str(site.lab / "certificates/ca/ca.crt"))
    try:
        site.deploy()
        url = f"https://{site.nodes[0]}"
        assert [append(url, *trust, *login) for login in ((), ("--user", "shop:of-shop"))] == [401, 201]
        assert set(changed(site.play("playbooks/site.yml").stdout).values()) == {0}
        assert "As planned" in site.done("playbooks/drift.yml")

        site.change(eventstore_database_options={"RunProjections": "All"})
        assert "open-projections" in site.refused("playbooks/site.yml")
        site.change(eventstore_accept_open_projections=True)
        site.deploy()
        site.done("playbooks/rolling_restart.yml")
        site.done("playbooks/status.yml")
        assert append(url, *trust) == 401

        site.change(eventstore_accept_open_projections=False)
        assert "not protected: open-projections" in site.refused("playbooks/status.yml")
        assert set(changed(site.deploy().stdout).values()) == {0}
    finally:
        site.remove()


@pytest.mark.slow
def test_a_clone_does_not_open_22_10_with_the_streams_of_projections(tmp_path: Path) -> None:
    site = Site(tmp_path, "127.0.230", family="22.10", eventstore_discovery="seeds")
    site.change(**CLOSED, eventstore_database_options={}, eventstore_backup_dir="{{ lab_machine }}/backups")
    site.change(eventstore_backup_fetch=str(tmp_path / "sent"))
    trust = ("--cacert", str(site.lab / "certificates/ca/ca.crt"))
    links = f"https://{site.nodes[0]}/streams/%24streams"

    def post(url: str, kind: str, data: object) -> None:
        body = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": kind, "data": data}])
        events = "Content-Type: application/vnd.eventstore.events+json"
        assert curl(url, *trust, "--user", "admin:of-admin", "-H", events, "-d", body)[0] == 201

    try:
        site.deploy()
        post(links, "Linked", {})  # the stand-in's projections write no streams
        post(f"{links}/metadata", "$metadata", {"$acl": {"$r": "$all"}})
        site.done("playbooks/backup.yml")
        (tmp_path / "sent/cluster1").rename(tmp_path / "sent/orders")  # as if it were another cluster's
        (backup,) = (tmp_path / "sent/orders").iterdir()
        post(f"{links}/metadata", "$metadata", {})

        site.change(eventstore_clone_of="orders")
        clone = ("playbooks/clone.yml", "-e", f"backup_name={backup.name}", "-e", "stop_cluster=cluster1")
        assert "set eventstore_accept_open_projections: true" in site.refused(*clone)
        assert curl(links, *trust)[0] == 401

        site.change(eventstore_accept_open_projections=True)
        site.done(*clone)
        assert curl(links, *trust)[0] == 200
    finally:
        site.remove()
