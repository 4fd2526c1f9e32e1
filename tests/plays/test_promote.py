# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook promote on the fewest machines: a swap, a loss, and the return. Scenario second-site has six, and TLS."""

from __future__ import annotations

import json
import subprocess
import typing as t
import uuid

import pytest

from tests.support.advice import read_advice
from tests.support.lab_site import Site, append, changed, curl, lose_power, stored, wait_for

NET = "127.0.216"
PROMOTE, CONFIRMED = "playbooks/promote.yml", ("-e", "stop_cluster=cluster1")


@pytest.fixture
def site(tmp_path) -> t.Iterator[Site]:
    made = Site(
        tmp_path,
        NET,
        eventstore_version="24.10.4",
        eventstore_tls="insecure",
        eventstore_discovery="seeds",
        eventstore_database_options={"EnableAtomPubOverHttp": True},
    )
    made.set_host("node4", eventstore_role="read_only")
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def give_votes(site: Site, *numbers: int) -> None:
    for number in (1, 2, 3, 4):
        site.set_host(f"node{number}", eventstore_role="voting" if number in numbers else "read_only")


def write(address: str) -> str:
    event = str(uuid.uuid4())
    wait_for(lambda: append(address, event, "--location-trusted") == 201)
    return event


def read_state(number: int, port: int = 2113) -> str:
    status, body = curl(f"http://{NET}.1{number}:{port}/info")
    return str(json.loads(body)["state"]) if status == 200 else ""


def test_a_replica_takes_over_and_the_old_site_returns_with_its_own_event_counted(site: Site) -> None:
    first = write(f"{NET}.11:2113")
    give_votes(site, 2, 3, 4)
    site.done(PROMOTE)
    assert (read_state(1), read_state(4) in ("follower", "leader")) == ("readonlyreplica", True)
    second = write(f"{NET}.14:2113")
    wait_for(lambda: second in stored(f"{NET}.11:2113"))

    old = [(site.node(host).cmdline(), site.node(host).environ()) for host in ("node2", "node3")]
    lose_power(site, "node2", "node3", "node4")
    give_votes(site, 1)
    lost = ("-e", "lost=node2,node3,node4", *CONFIRMED)
    assert "no-fence" in site.refused(PROMOTE, *lost)
    site.change(eventstore_node_port=2114)
    assert f"esdb://{NET}.11:2114?tls=false" in site.done(PROMOTE, *lost)
    kept = [first, second, write(f"{NET}.11:2114")]

    booted = [subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) for command, environment in old]
    only_old = write(f"{NET}.12:2113")
    lose_power(site, "node2", "node3")
    assert all(process.wait() is not None for process in booted)
    give_votes(site, 1, 2, 3)
    returned = site.play(PROMOTE, *CONFIRMED)
    assert returned.returncode == 0, returned.stdout + returned.stderr
    assert "copies the whole log" not in returned.stderr
    assert sorted(read_state(number, 2114) for number in (1, 2, 3, 4)) == [
        "follower",
        "follower",
        "leader",
        "readonlyreplica",
    ]
    for number in (1, 2, 3, 4):
        events = stored(f"{NET}.1{number}:2114")
        assert [event in events for event in (*kept, only_old)] == [True, True, True, False]

    summary = returned.stdout.rpartition("TASK [")[2]
    assert "in its planned roles" in summary
    assert "Only the old site has 1 event in 1 stream" in summary
    (export,) = (
        advice.commands[0] for advice in read_advice(returned.stdout) if advice.commands[0].playbook == "inspect"
    )
    site.done("playbooks/inspect.yml", *export.arguments)
    assert [json.loads(path.read_text())["id"] for path in site.folder.glob("*.jsonl")] == [only_old]
    assert set(changed(site.play(PROMOTE).stdout).values()) == {0}
