# SPDX-License-Identifier: GPL-3.0-or-later
"""upgrade_plan.yml on a cluster that runs: it asks, plans and refuses, and touches nothing."""

from __future__ import annotations

import signal

import pytest

from tests.support.lab_site import Site, wait_for


def said(site: Site, *arguments: str) -> tuple[int, str]:
    done = site.play("playbooks/upgrade_plan.yml", *arguments)
    return done.returncode, " ".join(done.stdout.replace("- '", " ").replace("'", " ").split())


def test_the_plan_of_what_runs(cluster: Site) -> None:
    if cluster.version != "3.4.0":
        pytest.skip(f"is about the way from 3.4.0, and ARCHIVE is {cluster.version}")
    before = cluster.state()
    status, output = said(cluster, "-e", "upgrade_to=5.0.11")
    assert status == 0, output
    for text in (
        "from 3.4.0 to 5.0.11 in 4 upgrades",
        "rolling_upgrade -e eventstore_version=3.9.4 -e upgrade_accept=3.9.4",
        "from 5.0.0 on: it writes version 2",
        "Nothing was changed",
    ):
        assert text in output
    assert cluster.state() == before


@pytest.mark.slow  # other targets: unit/module_utils/deploy/upgrade/test_upgrade_report.py
def test_refused_without_a_target(cluster: Site) -> None:
    status, output = said(cluster)
    assert status == 2
    assert "upgrade_to: expected a release such as 5.0.11" in output
    assert "Hop" not in output


@pytest.mark.slow
def test_refused_while_a_node_does_not_answer(cluster: Site) -> None:
    manager, node = cluster.manager("node3"), cluster.node("node3")
    manager.send_signal(signal.SIGSTOP)  # or it would start the node again
    node.send_signal(signal.SIGSTOP)
    try:
        status, output = said(cluster, "-e", "upgrade_to=5.0.11")
    finally:
        node.send_signal(signal.SIGCONT)
        manager.send_signal(signal.SIGCONT)
    assert status == 2
    assert f"do not report their version: node3/database ({cluster.net}.13:2113). Start these nodes" in output
    assert "Hop" not in output
    wait_for(lambda: said(cluster, "-e", "upgrade_to=5.0.11")[0] == 0)
