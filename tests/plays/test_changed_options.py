# SPDX-License-Identifier: GPL-3.0-or-later
"""A changed option of each class, on a cluster that runs: what site.yml says of it, and what a rolling restart does.

The usual one, an option that takes a restart, is in test_rolling.py.
"""

from __future__ import annotations

import json

import psutil
import pytest

from tests.support.lab_site import Site, has_full_cluster, lose_power, wait_for

NET = "127.0.92"
PENDING = "is pending"
STOP = ("playbooks/stop.yml", "-e", "stop_cluster=cluster1")
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory):
    made = Site(tmp_path_factory.mktemp("options"), NET)
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def options(**changed: object) -> tuple[str, ...]:
    return ("-e", json.dumps({"eventstore_database_options": changed}))


def test_a_change_without_an_effect_restarts_nothing(site: Site) -> None:
    """The file has one more line, with the default."""
    before = site.pids()
    changed = options(StatsPeriodSec=30)
    said = site.deploy(*changed)
    assert "StatsPeriodSec" in (site.lab / "node1/config/database.yaml").read_text()
    assert PENDING not in said.stdout
    done = site.play("playbooks/rolling_restart.yml", *changed)
    assert done.returncode == 0, done.stdout + done.stderr
    assert site.pids() == before


def test_an_option_that_was_changed_back_takes_no_restart(site: Site) -> None:
    before = site.pids()
    assert PENDING in site.deploy(*options(StatsPeriodSec=78)).stdout
    assert PENDING not in site.deploy().stdout
    assert site.pids() == before


def listen_on(port: int) -> int:
    """Count the nodes that listen on a port."""
    sockets = psutil.net_connections("tcp4")
    return sum(held.status == "LISTEN" and held.laddr.port == port and NET in held.laddr.ip for held in sockets)


def test_an_option_of_the_whole_cluster_waits_in_staged_files_until_all_nodes_start(site: Site) -> None:
    before, files = site.pids(), site.files()
    changed = options(IntTcpPort=1212)
    assert "changes-together: IntTcpPort must" in site.refused("playbooks/site.yml", *changed, "--limit", "node1")
    assert "without --check" in site.done("playbooks/site.yml", *changed, "--check")
    said = site.done("playbooks/site.yml", *changed)
    assert "NOT deployed yet: IntTcpPort must change on all nodes together" in said
    assert "deployed on" not in said
    assert {path: content for path, content in site.files().items() if not path.endswith(".staged")} == files
    assert site.pids() == before
    assert "Playbook scale does not make this change" in site.refused("playbooks/scale.yml", *changed)

    lose_power(site, "node2")  # it must come back with the port of the others
    assert "NOT deployed, because servers still run" in site.done("playbooks/start.yml", *changed)
    wait_for(lambda: has_full_cluster(NET))
    assert listen_on(1212) == 0

    site.done(*STOP, *changed)
    site.settled("playbooks/start.yml", *changed)
    wait_for(lambda: has_full_cluster(NET))
    assert listen_on(1212) == 3
    assert not list(site.lab.glob("node*/config/*.staged"))


def test_staged_files_that_the_inventory_no_longer_wants_are_not_deployed(site: Site) -> None:
    """Then the other order, stop and site, deploys another change, and removes them."""
    running = options(IntTcpPort=1212)
    site.done("playbooks/site.yml", *options(IntTcpPort=1312))
    site.done(*STOP, *running)
    assert "NOT deployed, because they differ from the inventory" in site.done("playbooks/start.yml", *running)
    assert listen_on(1212) == 3
    site.done(*STOP, *running)
    site.deploy(*options(IntTcpPort=1412))
    assert listen_on(1412) == 3
    assert not list(site.lab.glob("node*/config/*.staged"))
