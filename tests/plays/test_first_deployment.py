# SPDX-License-Identifier: GPL-3.0-or-later
"""The first run of playbook site replaces the default passwords, and no later one changes them."""

from __future__ import annotations

from pathlib import Path

from tests.lab_site import Site, changed, curl

NET = "127.0.243"


def test_only_the_first_site_sets_the_passwords(tmp_path: Path) -> None:
    given = {"eventstore_admin_password": "of-admin", "eventstore_users": [{"name": "ops", "password": "of-ops"}]}
    site = Site(tmp_path, NET, eventstore_cluster_mode="nodes", eventstore_discovery="seeds")
    site.change(**given)
    try:
        said = site.deploy().stdout
        assert "Users and passwords set: admin, ops" in said
        assert "default-password" not in said
        site.change(eventstore_users=[{"name": "ops", "password": "another"}])
        assert set(changed(site.play("playbooks/site.yml").stdout).values()) == {0}
        logins = ("admin:changeit", "ops:changeit", "admin:of-admin", "ops:of-ops")
        url = f"http://{NET}.11:2113/users/$current"
        assert [curl(url, "--user", login)[0] for login in logins] == [401, 401, 200, 200]
    finally:
        site.remove()
