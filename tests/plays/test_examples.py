# SPDX-License-Identifier: GPL-3.0-or-later
"""The examples, run as they stand against scripted nodes: what is copied has to be safe."""

from __future__ import annotations

import json
import os
import re
import subprocess
import typing as t
from pathlib import Path

import pytest
import yaml

from tests.doubles.gossip import picture
from tests.doubles.gossip.server import Act, ScriptedCluster
from tests.support.ansible_runs import run_playbook

ROOT = Path(__file__).parents[2]
NET = "127.0.57"


@pytest.fixture
def cluster() -> t.Iterator[ScriptedCluster]:
    with ScriptedCluster() as servers:
        yield servers


def serve(cluster: ScriptedCluster, *states: str) -> None:
    """Node 1 of machine 1 is in the first state, that of machine 2 in the second; all say the same."""
    words = {f"{NET}.{number}": state for number, state in enumerate(states, start=1)}
    for ip, state in words.items():
        if "dead" in state:
            continue
        gossip = picture.body(picture.picture(f"{ip}:2112", words))
        info = json.dumps({"esVersion": "3.4.0.0", "state": state.lower()}).encode()
        cluster.answer(f"{ip}:2113", "/gossip", Act(gossip))
        cluster.answer(f"{ip}:2113", "/info", Act(info))


def run(tmp_path: Path, *arguments: str, machines: int = 3, **more: object) -> subprocess.CompletedProcess[str]:
    hosts = {f"node{number}": {"eventstore_int_ip": f"{NET}.{number}"} for number in range(1, machines + 1)}
    variables = {
        "ansible_connection": "ssh",  # no task of the examples connects to a machine
        "eventstore_version": "3.4.0",
        "eventstore_cluster_mode": "nodes",
        "eventstore_discovery": "seeds",
        **more,
    }
    inventory = tmp_path / "hosts.json"
    inventory.write_text(json.dumps({"eventstore": {"hosts": hosts, "vars": variables}}))
    given = arguments or ["examples/conditional.yml"]
    return run_playbook("-i", inventory, "--forks", "50", *given, home=tmp_path / "home")


def worked(done: subprocess.CompletedProcess[str]) -> list[str]:
    """The hosts on which the work ran."""
    return re.findall(r"^ok: \[(\S+)\] => *\n *msg: Maintenance would run", done.stdout, re.MULTILINE)


@pytest.fixture
def changed() -> t.Iterator[t.Callable[..., str]]:
    """``changed(OLD=NEW)``: the example with other lines, beside it."""
    playbook = ROOT / "examples" / f".conditional-{os.getpid()}.yml"

    def change(*replacements: tuple[str, str]) -> str:
        text = (ROOT / "examples/conditional.yml").read_text()
        for old, new in replacements:
            assert old in text
            text = text.replace(old, new)
        playbook.write_text(text)
        return str(playbook)

    yield change
    playbook.unlink(missing_ok=True)


QUICK = ("        settle: 5\n", "        wait_timeout: 1\n")


def test_the_conditional_example_works_on_one_slave_and_no_other(cluster, tmp_path):
    serve(cluster, "Master", "Slave", "Slave")
    done = run(tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    assert worked(done) == ["node2"]


@pytest.mark.slow  # the test before it
def test_the_conditional_example_chooses_the_first_slave_also_where_the_play_is_cut_into_batches(
    cluster, tmp_path, changed
):
    serve(cluster, "Slave", "Slave", "Master", "Slave", "Slave")
    playbook = changed(QUICK, ("  gather_facts: false\n", "  gather_facts: false\n  serial: 2\n"))
    done = run(tmp_path, playbook, machines=5)
    assert done.returncode == 0, done.stdout + done.stderr
    assert worked(done) == ["node1"]


@pytest.mark.slow  # the first test
def test_the_conditional_example_does_nothing_beyond_its_limit(cluster, tmp_path, changed):
    serve(cluster, "Slave", "Master", "Slave")
    assert worked(run(tmp_path, changed(QUICK), "--limit", "node3")) == []


@pytest.mark.slow  # the first test; unit/module_utils/service/stopping/test_conditions.py
@pytest.mark.parametrize("states", [("Master", "Slave", "Slave dead"), ("Unknown", "Slave", "Slave")])
def test_the_conditional_example_does_nothing_where_no_node_can_be_spared(cluster, tmp_path, changed, states):
    serve(cluster, *states)
    done = run(tmp_path, changed(QUICK))
    assert done.returncode == 2, done.stdout + done.stderr
    assert worked(done) == []
    # The second look does not rest on the first one alone.
    playbook = changed(("        until: steady\n        settle: 5\n", "        until: none\n"))
    done = run(tmp_path, playbook)
    assert done.returncode == 2, done.stdout + done.stderr
    assert worked(done) == []


(FOLLOWERS,) = yaml.safe_load((ROOT / "examples/own_playbooks/followers.yml").read_text("utf-8"))
CONDITION = FOLLOWERS["tasks"][1]["when"]
HEALTHY = ("Slave", "Master", "Slave")


@pytest.mark.parametrize(
    ("states", "hosts", "expected"),
    [
        pytest.param(HEALTHY, ("node1", "node2", "node3"), ["node1", "node3"], id="healthy"),
        pytest.param(HEALTHY, ("", "", ""), [], id="no-host-is-matched"),
        pytest.param(HEALTHY, ("node1", "", "node2"), [], id="only-the-leader-is-unmatched"),
        pytest.param(HEALTHY, ("node1", "node1", "node3"), ["node3"], id="a-follower-beside-the-leader"),
        pytest.param(("Unknown", "Slave", "Slave"), ("node1", "node2", "node3"), [], id="no-leader"),
    ],
)
def test_the_readmes_condition_holds_only_on_the_hosts_of_followers(
    cluster, tmp_path: Path, states: tuple[str, ...], hosts: tuple[str, ...], expected: list[str]
) -> None:
    addresses = [f"{NET}.{number}:2113" for number in (1, 2, 3)]
    endpoints = [
        {"host": host, "address": address} if host else address for host, address in zip(hosts, addresses, strict=True)
    ]
    tasks = [
        {"eventstore.cluster.es_gossip_facts": {"endpoints": endpoints, "cluster_size": 3}, "run_once": True},
        {"ansible.builtin.debug": {"msg": "Maintenance would run"}, "when": CONDITION},
    ]
    play = tmp_path / "play.yml"
    play.write_text(yaml.safe_dump([{"hosts": "eventstore", "gather_facts": False, "tasks": tasks}]))
    serve(cluster, *states)
    done = run(tmp_path, str(play), "-e", f"eventstore_int_ip={NET}.99")  # no address tells a node's host
    assert done.returncode == 0, done.stdout + done.stderr
    assert sorted(worked(done)) == expected


def test_the_modules_example_has_the_same_condition() -> None:
    text = (ROOT / "plugins/modules/es_gossip_facts.py").read_text("utf-8")
    assert f"  when: {CONDITION}\n" in text


@pytest.mark.parametrize(
    ("mode", "port"), [({"eventstore_exporter_port": 9400}, 9400), ({"eventstore_cluster_mode": "managers"}, 30778)]
)
def test_the_targets_of_prometheus_are_the_addresses_with_metrics(tmp_path, mode, port):
    path = tmp_path / "targets.json"
    done = run(tmp_path, "examples/prometheus/targets.yml", "-e", f"targets_file={path}", **mode)
    assert done.returncode == 0, done.stdout + done.stderr
    (entry,) = json.loads(path.read_text())
    assert entry["targets"] == [f"{NET}.{number}:{port}" for number in (1, 2, 3)]
    assert entry["labels"] == {"cluster": "cluster1"}


@pytest.mark.parametrize(
    ("variables", "said"),
    [
        ({}, "Set eventstore_exporter_port"),
        pytest.param({"eventstore_exporter_prot": 1}, "prot", marks=pytest.mark.slow),
    ],
)
def test_prometheus_gets_no_empty_list_of_targets(tmp_path, variables, said):
    done = run(tmp_path, "examples/prometheus/targets.yml", "-e", f"targets_file={tmp_path}/targets.json", **variables)
    assert (done.returncode, said in done.stdout, (tmp_path / "targets.json").exists()) == (2, True, False)


def test_prometheus_asks_nodes_with_tls_by_the_names_in_their_certificates(tmp_path):
    path = tmp_path / "targets.json"
    modern = {"eventstore_version": "26.1.2", "eventstore_advertise_host": "{{ inventory_hostname }}.example.test"}
    done = run(tmp_path, "examples/prometheus/targets.yml", "-e", f"targets_file={path} targets_of=nodes", **modern)
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads(path.read_text())[0]["targets"] == [f"node{number}.example.test:2113" for number in (1, 2, 3)]
