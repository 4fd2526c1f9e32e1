# SPDX-License-Identifier: GPL-3.0-or-later
"""Plays and inventories that users wrote for earlier releases, or copied from them, do today what they did.

More of them are in test_former_names.py, test_batches.py, test_last_turn.py and test_changed_options.py.
"""

from __future__ import annotations

import hashlib
import json
import os
import subprocess
import tarfile
import typing as t
from pathlib import Path

import pytest
import yaml

from tests import releases
from tests.doubles.gossip.server import ScriptedCluster
from tests.lab_site import BIN, HOSTS, ROOT, Site
from tests.plays import test_examples
from tests.watcher import Watcher

pytestmark = pytest.mark.slow  # their names and arguments: unit/promises
NET = "127.0.197"
SEEDS = {"eventstore_version": "4.1.4", "eventstore_discovery": "seeds"}


def run_play(folder: Path, inventory: object, plays: object, *arguments: str) -> subprocess.CompletedProcess[str]:
    (folder / "hosts.json").write_text(json.dumps(inventory))
    (folder / "play.json").write_text(json.dumps(plays))
    command = [str(BIN / "ansible-playbook"), "-i", "hosts.json", "play.json", *arguments]
    environment = {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_HOME": str(folder)}
    return subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, check=False, timeout=240
    )


def import_role(name: str, entry: str = "main") -> dict[str, t.Any]:
    return {"ansible.builtin.import_role": {"name": f"eventstore.cluster.{name}", "tasks_from": entry}}


@pytest.mark.parametrize("release", releases.list_changes("examples/conditional.yml"))
def test_the_conditional_example_of_each_release_spares_the_leader(release: str, tmp_path: Path) -> None:
    releases.write_files(release, tmp_path, "examples")
    with ScriptedCluster() as nodes:
        test_examples.serve(nodes, "Master", "Slave", "Slave")
        done = test_examples.run(tmp_path, str(tmp_path / "examples/conditional.yml"))
    assert done.returncode == 0, done.stdout + done.stderr
    assert sorted(test_examples.worked(done)) == (["node2", "node3"] if release == "1.0.0" else ["node2"])


@pytest.mark.parametrize("release", releases.list_changes("examples/prometheus/targets.yml"))
def test_the_targets_example_of_each_release_lists_the_managers(release: str, tmp_path: Path) -> None:
    releases.write_files(release, tmp_path, "examples")
    play, targets = tmp_path / "examples/prometheus/targets.yml", tmp_path / "targets.json"
    done = test_examples.run(tmp_path, str(play), "-e", f"targets_file={targets}", eventstore_cluster_mode="managers")
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads(targets.read_text())[0]["targets"] == [f"{test_examples.NET}.{last}:30778" for last in (1, 2, 3)]


@pytest.mark.parametrize("release", releases.list_changes("examples/vendor-page/hosts.yml"))
def test_the_vendors_example_of_each_release_is_rendered(release: str, tmp_path: Path) -> None:
    inventory = yaml.safe_load(releases.read_files(release, "examples")["examples/vendor-page/hosts.yml"])
    render = [{"ansible.builtin.import_playbook": "eventstore.cluster.render"}]
    done = run_play(tmp_path, inventory, render, "-e", f"render_directory={tmp_path}/files")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "IntIp: 192.168.1.12" in (tmp_path / "files/node2/database.yaml").read_text()


def test_a_copy_of_the_first_rolling_restart_restarts_one_node_at_a_time(cluster: Site, tmp_path: Path) -> None:
    releases.write_files("1.0.0", tmp_path, "playbooks")
    before = cluster.pids()
    with Watcher(cluster.nodes) as watcher:
        cluster.done(str(tmp_path / "playbooks/rolling_restart.yml"), "-e", "rolling_all=cluster1")
    assert watcher.worst == 1, watcher.worst_nodes
    assert all(cluster.node(host).pid != before[host] for host in HOSTS)


def test_module_defaults_reach_a_module_that_a_role_runs(tmp_path: Path) -> None:
    site = Site(tmp_path, NET, eventstore_discovery="seeds")
    site.build(site.version)
    defaults = {"eventstore.cluster.es_config": {"mode": "0600", "header": "Managed by Ansible"}}
    tasks = [import_role("distribution"), import_role("services", "write")]
    play = {"hosts": "node1", "gather_facts": False, "module_defaults": defaults, "tasks": tasks}
    (tmp_path / "play.json").write_text(json.dumps([play]))
    site.done(str(tmp_path / "play.json"))
    written = site.lab / "node1/config/database.yaml"
    assert (written.stat().st_mode & 0o777, written.read_text().splitlines()[0]) == (0o600, "# Managed by Ansible")


def test_an_inventory_without_a_version_deploys_the_default(tmp_path: Path) -> None:
    site = Site(tmp_path, NET, eventstore_discovery="seeds")
    site.build("3.4.0")
    path = site.inventory / "hosts.yml"
    inventory = yaml.safe_load(path.read_text())
    variables = inventory["eventstore"]["vars"]
    del variables["eventstore_version"]
    variables["eventstore_archive"] = str(site.lab / "EventStore-Lab-v3.4.0.zip")
    path.write_text(yaml.safe_dump(inventory))
    assert "software/3.4.0" in site.done("playbooks/site.yml", "--check", "--diff")


def test_a_role_plans_its_own_cluster_after_a_playbook_for_another(tmp_path: Path) -> None:
    inventory: dict[str, t.Any] = {"all": {"vars": SEEDS}}
    for group, name, tens in (("eventstore", "orders", 10), ("billing", "billing", 20)):
        hosts = {f"{NET}.{tens + last}": None for last in (1, 2, 3)}
        inventory[group] = {"hosts": hosts, "vars": {"eventstore_cluster_name": name}}
    shown = {"ansible.builtin.debug": {"msg": "planned {{ preflight_plan.cluster_name }}"}, "run_once": True}
    own = {"hosts": "billing", "gather_facts": False, "vars": {"eventstore_inventory_group": "billing"}}
    plays = [
        {"ansible.builtin.import_playbook": "eventstore.cluster.render"},
        {**own, "tasks": [import_role("preflight", "plan"), shown]},
    ]
    done = run_play(tmp_path, inventory, plays, "-e", f"render_directory={tmp_path}/files")
    assert "planned billing" in done.stdout, done.stdout + done.stderr


def test_check_mode_refuses_an_archive_with_a_link_that_leads_outside(tmp_path: Path) -> None:
    (tmp_path / "top").mkdir()
    (tmp_path / "top/eventstored").touch(0o755)
    (tmp_path / "top/link").symlink_to("../../elsewhere")
    with tarfile.open(tmp_path / "server.tar.gz", "w:gz") as archive:
        archive.add(tmp_path / "top", "top")
    checksum = hashlib.sha256((tmp_path / "server.tar.gz").read_bytes()).hexdigest()
    arguments = {"src": f"{tmp_path}/server.tar.gz", "checksum": f"sha256:{checksum}", "home": f"{tmp_path}/4.1.4"}
    play = {"hosts": "localhost", "gather_facts": False, "tasks": [{"eventstore.cluster.es_distribution": arguments}]}
    done = run_play(tmp_path, {}, [play], "--check")
    assert (done.returncode, "../../elsewhere" in done.stdout) == (2, True), done.stdout + done.stderr


def test_status_shows_the_cluster_beside_a_machine_whose_login_hangs(tmp_path: Path) -> None:
    ssh = tmp_path / "ssh"
    ssh.write_text(f'#!/bin/sh\ncase "$*" in *ControlPersist*{NET}.13*) exec sleep 300 ;; esac\nexit 255\n')
    ssh.chmod(0o755)
    hosts = {f"{NET}.{last}": None for last in (11, 12, 13)}
    inventory = {"eventstore": {"hosts": hosts, "vars": {**SEEDS, "ansible_ssh_executable": str(ssh)}}}
    status = [{"ansible.builtin.import_playbook": "eventstore.cluster.status"}]
    done = run_play(tmp_path, inventory, status, "-e", "status_fail=false")
    assert (done.returncode, "NO QUORUM" in done.stdout) == (0, True), done.stdout + done.stderr
