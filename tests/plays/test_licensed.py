# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of stand-in nodes with LDAP, whose licence is about to expire."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.lab_site import Site

WARNING = "the licence expires in 12 days"


@pytest.mark.slow  # without playbooks: integration/admin/test_licensed.py
def test_playbooks_warn_of_the_licence_once_and_move_the_leader_with_ldap(tmp_path: Path) -> None:
    site = Site(tmp_path, "127.0.239", family="24.10", **{"eventstore_admin_password": "of-admin"})
    site.need_stand_in("a real server needs a licence key")
    try:
        site.deploy()
        for checkpoint in site.lab.rglob("writer.chk"):
            checkpoint.with_name("lab-licence").write_text("12", encoding="utf-8")
        site.change(eventstore_database_options={"AuthenticationType": "ldaps", "Licensing": {"LicenseKey": "a-key"}})
        site.deploy()
        for arguments in (["--check"], []):
            done = site.play("playbooks/rolling_restart.yml", *arguments)
            said = " ".join((done.stdout + done.stderr).split())
            assert (done.returncode, said.count(WARNING)) == (0, 1), said
        assert "is the leader in place of" in site.done("playbooks/move_leader.yml")
        assert site.done("playbooks/status.yml").count(WARNING) == 1
    finally:
        site.remove()
