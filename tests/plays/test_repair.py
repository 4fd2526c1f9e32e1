# SPDX-License-Identifier: GPL-3.0-or-later
"""Corrupt nodes are repaired or resynchronized. With ARCHIVE, this needs a server with chunks of 1 MiB at most.

test_destructive.py and test_default_cluster.py have the plain repair of one chunk.
"""

from __future__ import annotations

import json
import re
import typing as t
import uuid
from pathlib import Path

import pytest
import yaml

from tests.doubles import corruption
from tests.support.default_site import MODERN, DefaultSite
from tests.support.lab_site import HOSTS, changed, kill_controller, lose_power, wait_for

REPAIR, START = "playbooks/repair.yml", "playbooks/start.yml"
FIRST = "chunk-000000.000000"


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[DefaultSite]:
    made = DefaultSite(
        tmp_path_factory.mktemp("repair"), "127.0.219", eventstore_environment={"LAB_CHUNK_BYTES": "262144"}
    )
    try:
        made.deploy()
        wait_for(made.has_leader)
        for _event in range(100):
            events = json.dumps([{"eventId": str(uuid.uuid4()), "eventType": "fill", "data": {"a": "MARKER" * 9000}}])
            content = "Content-Type: application/vnd.eventstore.events+json"
            made.curl(made.nodes[0], "/streams/fill", "-d", events, "-H", content, "-H", "Expect:")
            if len(list(made.lab.glob("node*/data/chunk-000003.*"))) == len(HOSTS):
                break
        else:
            pytest.skip("the chunks of this server are too large")
        yield made
    finally:
        made.remove()


def write_event(site: DefaultSite) -> str:
    wait_for(site.has_leader)
    event = str(uuid.uuid4())
    wait_for(lambda: site.append(site.nodes[0], event) == 201)
    wait_for(lambda: all(event in site.stored(address) for address in site.nodes))
    return event


def require_intact(site: DefaultSite, event: str) -> None:
    write_event(site)
    assert all(event in site.stored(address) for address in site.nodes)
    assert len({(site.lab / host / "data" / FIRST).read_bytes()[128:-128] for host in HOSTS}) == 1


def change_event(db: Path) -> str:
    (db / FIRST).chmod(0o640)
    return corruption.flip(db / FIRST, (db / FIRST).read_bytes().index(b"MARKER"))


@pytest.mark.slow  # unit/plugin_utils/steps/test_backup_steps.py
def test_a_backup_passes_over_a_corrupt_node(site: DefaultSite) -> None:
    where = ("-e", f"eventstore_backup_dir={site.folder}/passed-over")
    event, dry = write_event(site), site.done("playbooks/backup.yml", *where, "--check")
    (first,) = re.findall(r"(node.)/database: a backup would copy", dry)
    change_event(site.lab / first / "data")
    (copied,) = re.findall(r"(node.)/database: backup up to position", site.done("playbooks/backup.yml", *where))
    assert copied != first
    site.done(REPAIR, "--limit", first)
    require_intact(site, event)


@pytest.mark.slow  # unit/module_utils/recovery/repair
def test_two_nodes_are_repaired_the_stopped_one_first(site: DefaultSite) -> None:
    event, db = write_event(site), site.lab / "node3/data"
    lose_power(site, "node3")
    corruption.tear(db)
    (db / "truncate.chk").write_bytes(b"")
    corruption.point(db / "epoch.chk", 7)
    change_event(site.lab / "node1/data")
    assert "no-majority" in site.refused(REPAIR, "--limit", "node1", "--check")
    assert "truncate.chk is empty" in site.refused("playbooks/status.yml")
    assert "cut the log at position" in site.done(REPAIR)
    require_intact(site, event)
    assert set(changed(site.play(REPAIR).stdout).values()) == {0}


@pytest.mark.slow  # unit/module_utils/recovery/repair
def test_a_killed_repair_finishes_in_the_next_run(site: DefaultSite) -> None:
    event, db = write_event(site), site.lab / "node2/data"
    change_event(db)
    corruption.renew_checksum(db / FIRST)
    with site.start(REPAIR, "--limit", "node2") as killed:
        wait_for(lambda: killed.poll() is not None or (site.lab / "node2/config/database.yaml.hold").exists())
        kill_controller(killed)
    assert "held by playbook repair" in " ".join(site.play(START, "--check").stdout.split())
    site.done(REPAIR, "--limit", "node2")
    require_intact(site, event)


@pytest.mark.slow  # unit/module_utils/service/starting/test_joining.py
def test_start_empty_heals_a_node_that_answers_before_it_exits(site: DefaultSite) -> None:
    event, db = write_event(site), site.lab / "node3/data"
    node = site.node("node3")
    node.suspend()
    change_event(db)
    node.kill()  # its manager starts it again and again
    site.done(START, "-e", "start_empty=node3")
    require_intact(site, event)


@pytest.mark.slow
@pytest.mark.parametrize("returns", [True, False], ids=["returns", "exits"])
def test_a_repaired_node_that_falls_silent_decides_the_exit_code(site: DefaultSite, *, returns: bool) -> None:
    site.need_stand_in("only it has a ballot")
    event, db, said = write_event(site), site.lab / "node2/data", ""
    change_event(db)
    with site.start(REPAIR, "--limit", "node2") as run:
        for line in run.stdout or ():
            said += line
            if "PLAY [Show the cluster]" in line:
                site.node("node2").suspend()
            elif "NOT joined: node2" in line and returns:
                site.node("node2").resume()
            elif "NOT joined: node2" in line:
                corruption.flip(db / "ballot.chk", 0)
                site.node("node2").kill()
    assert "NOT joined: node2" in said
    assert (run.returncode == 0) == ("node2/database: in the cluster now" in said) == returns, said
    if not returns:
        site.done(START, "-e", "start_empty=node2")
    require_intact(site, event)


@pytest.mark.slow  # unit/plugin_utils/steps/test_repair_steps.py
def test_a_single_node_is_repaired_from_its_backup_once_the_outage_is_accepted(tmp_path: Path) -> None:
    environment = {"LAB_CHUNK_BYTES": "4096"}
    backups = str(tmp_path / "backups")
    site = DefaultSite(
        tmp_path, "127.0.221", **MODERN, eventstore_environment=environment, eventstore_backup_dir=backups
    )
    site.need_stand_in("its chunks can be small")
    inventory = yaml.safe_load((site.inventory / "hosts.yml").read_text())
    for host in HOSTS[1:]:
        del inventory["eventstore"]["hosts"][host]
    (site.inventory / "hosts.yml").write_text(yaml.safe_dump(inventory))
    chunk = site.lab / "node1/data/chunk-000001.000000"
    try:
        site.deploy()
        while not chunk.with_name("chunk-000002.000000").exists():
            wait_for(lambda: site.append(site.nodes[0], str(uuid.uuid4())) == 201)
        site.done("playbooks/backup.yml")
        content = chunk.read_bytes()
        corruption.flip(chunk, 1000)
        said = site.refused(REPAIR, "--limit", "node1")
        assert "transferred" not in said
        accept = re.search(r"To accept that outage: .*?-e (stop_cluster=[\w-]+)", said)
        assert accept, said
        site.done(REPAIR, "--limit", "node1", "-e", accept[1])
        assert chunk.read_bytes() == content
        assert site.append(site.nodes[0], str(uuid.uuid4())) == 201
    finally:
        site.remove()


@pytest.mark.slow
def test_a_manager_starts_when_all_of_its_nodes_are_repaired(tmp_path: Path) -> None:
    ports = {"int_tcp_port": 3112, "ext_tcp_port": 3113, "int_http_port": 4112, "ext_http_port": 4113}
    site = DefaultSite(tmp_path, "127.0.220")
    site.need_managers()
    for host in HOSTS[:2]:
        site.set_host(host, eventstore_nodes=[{"name": "database"}, {"name": "second", **ports}])
    try:
        site.deploy()
        lose_power(site, "node1")
        emptied = [site.lab / "node1" / name / "truncate.chk" for name in ("data", "data-second")]
        for path in emptied:
            path.write_bytes(b"")
        assert "5 of 5 nodes in sync" in site.done(REPAIR, "--limit", "node1")
        assert list(map(corruption.read_position, emptied)) == [-1, -1]
    finally:
        site.remove()


@pytest.mark.slow
def test_a_corrupt_leader_with_tls_is_not_copied_until_it_is_repaired(tmp_path: Path) -> None:
    environment = {"LAB_CHUNK_BYTES": "4096"}
    site = DefaultSite(tmp_path, "127.0.221", **MODERN, eventstore_environment=environment)
    site.need_stand_in("its chunks can be small")
    try:
        site.deploy()
        while len(list(site.lab.glob("node*/data/chunk-000002.*"))) < len(HOSTS):
            wait_for(lambda: site.append(site.nodes[0], str(uuid.uuid4())) == 201)
        leader = HOSTS[site.nodes.index(site.master())]
        follower = next(host for host in HOSTS if host != leader)
        chunk = site.lab / leader / "data/chunk-000001.000000"
        records = chunk.read_bytes()[128:-128]
        corruption.flip(chunk, 1000)
        assert "data-corrupt" in site.refused("playbooks/verify_data.yml")
        assert "Not healthy: data-corrupt" in site.refused("playbooks/status.yml")
        lose_power(site, follower)
        corruption.shorten(site.lab / follower / "data/writer.chk")
        assert "leader-corrupt" in site.refused(START, "--limit", follower, "-e", f"start_empty={follower}")
        site.done(REPAIR)
        assert chunk.read_bytes()[128:-128] == records
        site.done("playbooks/status.yml")
    finally:
        site.remove()
