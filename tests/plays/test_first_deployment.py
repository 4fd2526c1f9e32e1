# SPDX-License-Identifier: GPL-3.0-or-later
"""The first run of playbook site replaces the default passwords, and no later one changes them."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.lab_site import Site, changed, curl

NET = "127.0.243"


# A real server from 20.6 on has passwords only with TLS, so ARCHIVE selects one of the two by its version.
@pytest.mark.parametrize("family", ["", pytest.param("24.10", marks=pytest.mark.slow)])
def test_only_the_first_site_sets_the_passwords(tmp_path: Path, family: str) -> None:
    given = {"eventstore_admin_password": "of-admin", "eventstore_users": [{"name": "ops", "password": "of-ops"}]}
    version = {} if family else {"eventstore_version": "3.4.0"}
    site = Site(tmp_path, NET, family=family, eventstore_cluster_mode="nodes", eventstore_discovery="seeds", **version)
    trust = ("--cacert", str(site.lab / "certificates/ca/ca.crt")) if family else ()
    site.change(**given)
    try:
        said = site.deploy().stdout
        assert "Users and passwords set: admin, ops" in said
        assert "default-password" not in said
        site.change(eventstore_users=[{"name": "ops", "password": "another"}])
        again = site.play("playbooks/site.yml")
        assert set(changed(again.stdout).values()) == {0}
        assert (again.returncode, "the password of ops is not that of the inventory" in again.stdout) == (2, True)
        logins = ("admin:changeit", "ops:changeit", "admin:of-admin", "ops:of-ops")
        url = f"{'https' if family else 'http'}://{site.nodes[0]}/users/$current"
        assert [curl(url, "--user", login, *trust)[0] for login in logins] == [401, 401, 200, 200]
    finally:
        site.remove()


@pytest.mark.slow  # without playbooks: unit/plugin_utils/deploy/test_first_passwords.py
def test_a_site_that_ended_after_the_election_is_finished_by_the_next(tmp_path: Path) -> None:
    site = Site(
        tmp_path, "127.0.166", eventstore_version="3.4.0", eventstore_cluster_mode="nodes", eventstore_discovery="seeds"
    )
    given = {"eventstore_admin_password": "of-admin", "eventstore_users": [{"name": "has no password"}]}
    site.change(**given)
    try:
        # Without the check before the start, the run fails only when it creates that user.
        assert site.play("site.yml", "-e", '{"preflight_sets_up": []}').returncode == 2
        url = f"http://{site.master()}/users/"
        by_hand = '{"loginName": "app", "fullName": "app", "groups": [], "password": "by-hand"}'
        assert curl(url, "--user", "admin:changeit", "-H", "Content-Type: application/json", "-d", by_hand)[0] == 201
        site.change(eventstore_users=[{"name": name, "password": f"of-{name}"} for name in ("ops", "app")])
        assert "passwords would be set: admin, ops" in site.done("playbooks/site.yml", "--check")
        assert "passwords set: admin, ops" in site.done("playbooks/site.yml")
        logins = ("admin:changeit", "admin:of-admin", "ops:of-ops", "app:by-hand")
        assert [curl(f"{url}$current", "--user", login)[0] for login in logins] == [401, 200, 200, 200]
        site.done("playbooks/remove.yml", "-e", "stop_cluster=cluster1")
        assert not list(site.lab.rglob("*.first-passwords"))
    finally:
        site.remove()
