# SPDX-License-Identifier: GPL-3.0-or-later
"""The traits of a playbook hold in all its plays. A unit test cannot show that: it names the playbook itself."""

from __future__ import annotations

import shutil
import typing as t

import pytest

from tests.plays.conftest import KINDS
from tests.support.lab_site import Site

NEW_HOSTS = ("node2", "node3")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Site]:
    """A single node on node1."""
    made = Site(tmp_path_factory.mktemp("traits"), "127.0.179", **KINDS["modern"])
    try:
        for host in NEW_HOSTS:
            made.set_host(host, eventstore_leaving=True)
        made.deploy()
        yield made
    finally:
        made.remove()


def test_a_restart_names_an_option_that_is_not_deployed(site: Site) -> None:
    before = site.node("node1").pid
    options = '{"eventstore_database_options": {"EnableAtomPubOverHttp": true, "StatsPeriodSec": 77}}'
    restart = ("-e", "rolling_all=cluster1 stop_cluster=cluster1")
    said = site.done("playbooks/rolling_restart.yml", *restart, "-e", options)
    assert site.node("node1").pid != before
    assert "StatsPeriodSec" in said
    assert "eventstore.cluster.site" in said


@pytest.mark.skipif(not shutil.which("rclone"), reason="needs rclone")
def test_scale_refuses_a_missing_repository_before_it_copies_anything(site: Site) -> None:
    repository = site.folder / "repository"
    repository.mkdir()
    for host in NEW_HOSTS:
        site.set_host(host, eventstore_leaving=False)
    variables = f"eventstore_backup_repository={repository} eventstore_backup_passphrase=correct-horse-battery"
    said = site.refused("playbooks/scale.yml", "-e", "stop_cluster=cluster1", "-e", variables)
    assert str(repository) in said
    assert not list(repository.iterdir())
    assert [path.parts[-3] for path in site.lab.glob("node*/data/writer.chk")] == ["node1"]
