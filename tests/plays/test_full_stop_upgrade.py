# SPDX-License-Identifier: GPL-3.0-or-later
"""A whole cluster upgraded where it cannot roll: all nodes stop, and start in the new version."""

from __future__ import annotations

import json
import signal

import pytest

from tests.support.default_site import DefaultSite
from tests.support.lab_site import HOSTS, changed, curl, wait_for

pytestmark = pytest.mark.slow  # that nothing is stopped without its name: test_stop_start_recover.py
NET = "127.0.99"
NODES = [f"{NET}.{last}:2113" for last in (11, 12, 13)]
NEW = "4.0.3"


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory):
    made = DefaultSite(tmp_path_factory.mktemp("all"), NET)
    try:
        made.build(NEW)
        made.deploy()
        yield made
    finally:
        made.remove()


def text(output: str) -> str:
    return " ".join(output.split())


# The way of two hops rolls; where 3.9.4 is not wanted, the document of 4.0.0 stops all.
UPGRADE = "playbooks/full_stop_upgrade.yml"
TO = ("-e", f"eventstore_version={NEW}", "-e", "upgrade_shortest=true")
ACCEPT = (*TO, "-e", f"upgrade_accept={NEW}")
NAMED = (*ACCEPT, "-e", "stop_cluster=cluster1")


def versions() -> dict[str, str]:
    said = (curl(f"http://{address}/info") for address in NODES)
    return {host: json.loads(body)["esVersion"] if status else "" for host, (status, body) in zip(HOSTS, said)}


def configurations(site: DefaultSite) -> dict[str, bytes]:
    return {host: (site.lab / host / "config/database.yaml").read_bytes() for host in HOSTS}


def test_a_full_stop_needs_its_version_accepted(site: DefaultSite) -> None:
    """unit/module_utils/deploy/upgrade/test_refusals.py has the other reasons."""
    before = site.processes("eventstored"), configurations(site)
    done = site.play(UPGRADE, *TO, "-e", "stop_cluster=cluster1")
    assert done.returncode == 2, done.stdout + done.stderr
    assert f"-e upgrade_accept={NEW}" in text(done.stdout), done.stdout
    assert (site.processes("eventstored"), configurations(site)) == before
    assert site.has_leader()


def test_a_full_stop_begins_from_a_healthy_cluster_only(site: DefaultSite) -> None:
    """What is beside its files is no sign of a stop that was permitted before."""
    assert site.play("playbooks/stop.yml", "--limit", "node3").returncode == 0
    for host in HOSTS:
        (site.lab / host / f"config/database.yaml.{NEW}").write_text("MemDb: false\n")
    before = site.processes("eventstored")
    refused = site.play(UPGRADE, *NAMED)
    assert refused.returncode != 0
    assert ", and a full stop begins only when" in text(refused.stdout), refused.stdout
    assert site.processes("eventstored") == before
    assert site.play("playbooks/start.yml").returncode == 0
    wait_for(site.has_leader)


def test_no_node_stops_if_one_host_cannot_record_the_full_stop(site: DefaultSite) -> None:
    """That host would keep running the previous version, and the others would stay down."""
    mark = f"config/database.yaml.{NEW}.full-stop"
    (site.lab / "node2" / mark).mkdir()
    before = site.processes("eventstored")
    try:
        failed = site.play(UPGRADE, *NAMED)  # it has prepared the new version's files by then
        assert (failed.returncode, ".full-stop" in failed.stdout) == (2, True), failed.stdout
        assert site.processes("eventstored") == before
    finally:
        (site.lab / "node2" / mark).rmdir()
        for path in site.lab.glob(f"*/{mark}"):
            path.unlink()


def test_a_full_stop_goes_on_where_it_was_interrupted_and_loses_nothing(site: DefaultSite) -> None:
    """Killed when all is stopped; then the first machine refuses, then another one; then it comes to its end."""
    for host in ("node1", "node3"):
        (site.lab / host / "data/lab-refuses").write_text(NEW)
    old = configurations(site)
    option = ("-e", '{"eventstore_database_options": {"BetterOrdering": true}}')  # 3.4.0 does not know it
    with site.make_writer() as writer:
        wait_for(lambda: len(writer.acknowledged) > 50)
        killed = site.start(UPGRADE, *NAMED, *option)
        wait_for(lambda: killed.poll() is not None or not site.processes("eventstored"))
        assert killed.poll() is None, killed.communicate()
        killed.send_signal(signal.SIGKILL)
        killed.communicate()
        assert len(list(site.lab.glob("node*/config/*.full-stop"))) == 3
        assert "held by playbook full_stop_upgrade" in site.refused("playbooks/start.yml")
        for playbook in ("site.yml", "playbooks/recover.yml"):
            said = site.refused(playbook, *TO, "-e", f"release_hold={','.join(HOSTS)}")
            assert "node1, node2, node3: es-cluster1 last ran 3.4.0" in said
            assert "full_stop_upgrade" in said
        assert not site.processes("eventstored")
        assert configurations(site) == old

        first = site.play(UPGRADE, *NAMED, *option)
        assert first.returncode != 0
        said = text(first.stdout)
        assert "node1: es-cluster1, 3.4.0 -> 4.0.3: 4.0.3 failed:" in said, first.stdout
        assert "node1 is stopped; it last ran 4.0.3; it has failed" in said
        assert "node2 is stopped; it last ran 3.4.0" in said
        assert (
            "eventstore_version=3.4.0 -e upgrade_abandon=4.0.3 -e release_hold=node2,node3 --limit node2,node3" in said
        )
        assert not site.processes("eventstored")
        assert {host: text for host, text in configurations(site).items() if host != "node1"} == {
            host: old[host] for host in HOSTS if host != "node1"
        }

        (site.lab / "node1/data/lab-refuses").unlink()
        second = site.play(UPGRADE, *NAMED, *option)
        assert second.returncode != 0
        said = text(second.stdout)
        assert "node3 is stopped; it last ran 4.0.3; it has failed" in said, second.stdout
        assert "node2 runs 4.0.3" in said
        assert "A rollback to 3.4.0 is not planned" in said
        assert versions() == {"node1": "4.0.3.0", "node2": "4.0.3.0", "node3": ""}

        (site.lab / "node3/data/lab-refuses").unlink()
        left = {host: site.node(host).pid for host in ("node1", "node2")}
        before = len(writer.acknowledged)
        done = site.play(UPGRADE, *NAMED, *option)
        assert done.returncode == 0, done.stdout + done.stderr
        wait_for(lambda: len(writer.acknowledged) > before + 20)
    assert {host: site.node(host).pid for host in left} == left
    assert site.has_leader()
    assert set(versions().values()) == {"4.0.3.0"}
    for address in NODES:
        wait_for(lambda address=address: not writer.lost(address))
    assert all(b"BetterOrdering" in text for text in configurations(site).values())

    assert not list(site.lab.glob("node*/config/*.full-stop"))
    site.settled(UPGRADE, *NAMED, *option)

    pids = {each.pid for each in site.processes("")}
    again = site.play(UPGRADE, *NAMED, *option)
    assert again.returncode == 0, again.stdout + again.stderr
    assert set(changed(again.stdout).values()) == {0}
    assert {each.pid for each in site.processes("")} == pids
