# SPDX-License-Identifier: GPL-3.0-or-later
"""The role deploy makes the vendor's cluster on Windows from the variables of a play, and site does not undo them."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from tests.plays.windows.apart import NET, site_in
from tests.support.lab_site import curl

CONFIG = "C:\\EventStore-Config\\database.yaml"


@pytest.mark.slow  # test_site_on_windows.py runs the same role
def test_the_role_deploys_the_cluster_of_the_vendors_page(tmp_path: Path) -> None:
    options = {"eventstore_database_options": {"StatsPeriodSec": 77}}
    play = {"hosts": "eventstore", "gather_facts": False, "vars": options, "roles": ["eventstore.cluster.deploy"]}
    path = tmp_path / "db.yml"
    path.write_text(json.dumps([play]))
    with site_in(tmp_path) as site:
        site.plan("3.4.0")
        site.works(str(path))
        members = json.loads(curl(f"http://{NET}.11:30778/gossip?format=json")[1])["members"]
        states = sorted(member["state"] for member in members if member["isAlive"])
        assert states == ["Manager"] * 3 + ["Master", "Slave", "Slave"]
        machines = list(site.machines.values())[:3]
        assert [yaml.safe_load(machine.file(CONFIG) or b"")["StatsPeriodSec"] for machine in machines] == [77] * 3
        assert site.works(str(path)).count("changed=0") == 3

        before = site.state()
        code, said = site.play("site")
        assert (code, site.state()) == (2, before)
        assert "db.yml, which sets eventstore_database_options" in said
        assert "missing-variables" in site.works("status")

        site.variables |= options
        site.works("site")
        assert [machine.file(f"{CONFIG}.variables") for machine in machines] == [None] * 3


@pytest.mark.slow  # test_first_deployment.py does this on Linux
def test_a_site_that_ended_after_the_election_is_finished_by_the_next(tmp_path: Path) -> None:
    with site_in(tmp_path) as site:
        site.plan("3.4.0")
        site.variables |= {"eventstore_admin_password": "of-admin", "eventstore_users": [{"name": "has no password"}]}
        # Without the check before the start, the run fails only when it creates that user.
        assert site.play("site", "-e", '{"preflight_sets_up": []}')[0] == 2
        site.variables["eventstore_users"] = [{"name": "ops", "password": "of-ops"}]
        assert "passwords set: admin, ops" in site.works("site")
        logins = ("admin:changeit", "ops:changeit", "admin:of-admin", "ops:of-ops")
        url = f"http://{NET}.11:2113/users/$current"
        assert [curl(url, "--user", login)[0] for login in logins] == [401, 401, 200, 200]
        site.works("remove", "-e", "stop_cluster=cluster1")
        assert not any(machine.file(f"{CONFIG}.first-passwords") for machine in site.machines.values())
