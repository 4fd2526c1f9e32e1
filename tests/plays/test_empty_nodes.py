# SPDX-License-Identifier: GPL-3.0-or-later
"""New machines next to nodes that lack acknowledged events, or next to none; told by curl and the files."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import subprocess
import uuid

import pytest
import yaml

from tests.support.advice import Command, read_advice
from tests.support.lab_site import Site, append, has_full_cluster, lose_power, stored, wait_for

SITE = "playbooks/site.yml"
RECOVER = "playbooks/recover.yml"


def out_of_reach(site: Site, *hosts: str) -> tuple[str, str]:
    """The arguments with which these machines cannot be reached."""
    path = site.folder / "away.yml"
    away = {host: {"ansible_connection": "ssh", "ansible_port": 1} for host in hosts}
    path.write_text(json.dumps({"all": {"hosts": away}}))
    return "-i", str(path)


def renew(site: Site, *hosts: str) -> None:
    """Other machines, with nothing on them, take the places of these."""
    lose_power(site, *hosts)
    for host in hosts:
        shutil.rmtree(site.lab / host)


def test_an_empty_machine_gets_no_vote_next_to_an_outdated_node(cluster: Site) -> None:
    """The newest node would cut its log when it returns."""
    lose_power(cluster, "node1")
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[1], event) == 201)
    lose_power(cluster, "node2")
    renew(cluster, "node3")
    away = out_of_reach(cluster, "node2")
    said = cluster.refused(SITE, *away)
    assert "start-empty: node3/database would start without data" in said
    assert "node1/database has data; whether node2/database has data is not known" in said
    cluster.done("playbooks/start.yml", "--limit", "node1,node2")
    cluster.done(SITE)
    wait_for(lambda: has_full_cluster(cluster.net))
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))


@pytest.mark.slow  # the test before it; unit/module_utils/service/starting/test_start_conditions.py
def test_a_start_gives_an_emptied_node_no_vote_next_to_an_outdated_one(cluster: Site) -> None:
    """Each machine knows that by itself: playbook start makes no plan of what it starts."""
    lose_power(cluster, "node1")
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[1], event) == 201)
    lose_power(cluster, "node2", "node3")
    shutil.rmtree(cluster.lab / "node3/data")
    (cluster.lab / "node3/data").mkdir()
    (cluster.lab / "node3/config/database.yaml.data").unlink()
    started = cluster.play("playbooks/start.yml", "--limit", "node1,node3", "-e", "quorum_timeout=5")
    said = " ".join(started.stdout.split())
    assert "start-empty" in said, said
    assert "new_cluster=" not in said  # node2 is only left out, not lost
    assert "node1/database has data; whether node2/database has data is not known" in said
    assert not [each for each in cluster.processes("") if any("/node3/" in word for word in each.cmdline())]
    cluster.done("playbooks/start.yml")
    wait_for(lambda: has_full_cluster(cluster.net))
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))


def test_new_machines_copy_what_the_last_one_has_by_the_way_that_recover_names(cluster: Site) -> None:
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[0], event) == 201)
    wait_for(lambda: event in stored(cluster.nodes[2]))
    renew(cluster, "node1", "node2")
    lose_power(cluster, "node3")
    first, then = next(advice for advice in read_advice(cluster.refused(RECOVER)) if advice.discards).commands
    assert (first.playbook, then) == ("site", Command("site"))
    assert "could be elected without node3/database" in cluster.refused(SITE, "-e", "new_cluster=cluster1")
    cluster.done(SITE, *first.arguments)
    assert event in stored(cluster.nodes[2])
    cluster.done(SITE)
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))


@pytest.mark.slow  # the test above has the advice, and test_exit_reasons.py the decision
@pytest.mark.parametrize("cluster", ["modern"], indirect=True)
def test_that_way_also_works_if_the_election_makes_the_last_node_exit(cluster: Site) -> None:
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[0], event) == 201)
    wait_for(lambda: event in stored(cluster.nodes[2]))
    renew(cluster, "node1", "node2")
    lose_power(cluster, "node3")
    (cluster.lab / "node3/data/proposal.chk").write_bytes(b"\xff" * 8)  # it has never voted
    for command in next(advice for advice in read_advice(cluster.refused(RECOVER)) if advice.discards).commands:
        cluster.done(SITE, *command.arguments)
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))
    has_exited = any("Cannot add Epoch" in path.read_text() for path in (cluster.lab / "node3").rglob("log*.json"))
    assert has_exited or os.environ.get("ARCHIVE")  # a real node exits only in some runs


def test_a_new_machine_is_not_started_where_the_one_that_it_replaces_may_return(
    cluster: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    lose_power(cluster, "node3")
    data = yaml.safe_load((cluster.inventory / "hosts.yml").read_text())
    del data["eventstore"]["hosts"]["node3"]
    data["eventstore"]["hosts"]["node6"] = {"eventstore_int_ip": f"{cluster.net}.16"}
    inventory = cluster.folder / "replaced"
    inventory.mkdir()
    (inventory / "hosts.yml").write_text(yaml.safe_dump(data))
    monkeypatch.setattr(cluster, "inventory", inventory)
    said = f"may-return: with node6/database, two leaders become possible if the dead node at {cluster.net}.13 returns"
    assert said in cluster.refused(SITE)


@pytest.mark.slow  # unit/plugin_utils/steps/test_recover_steps.py has the advice
def test_the_advice_of_recover_works_after_two_data_disks_are_lost(cluster: Site) -> None:
    event = str(uuid.uuid4())
    wait_for(lambda: append(cluster.nodes[0], event) == 201)
    wait_for(lambda: event in stored(cluster.nodes[0]))
    lose_power(cluster, "node1", "node2", "node3")
    for host in ("node2", "node3"):
        shutil.rmtree(cluster.lab / host / "data")
        (cluster.lab / host / "data").mkdir()
    assert "--limit leaves out node1" in cluster.refused(RECOVER, "--limit", "node2,node3")
    removal, *plays = next(advice for advice in read_advice(cluster.refused(RECOVER)) if advice.discards).commands
    subprocess.run(shlex.split(removal.line), check=True)
    for command in plays:
        cluster.done(f"playbooks/{command.playbook}.yml", *command.arguments)
    wait_for(lambda: all(event in stored(address) for address in cluster.nodes))
