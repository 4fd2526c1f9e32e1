# SPDX-License-Identifier: GPL-3.0-or-later
"""Half-done operations are abandoned by the command that status names, and a lost node undoes no restore."""

from __future__ import annotations

import json
import re
import subprocess
import uuid

import pytest

from tests.support.advice import Advice, read_advice
from tests.support.default_site import DefaultSite
from tests.support.lab_site import kill_controller, lose_power, wait_for

OLD, NEW = "24.10.14", "26.1.0"
STATUS, RESTORE = "playbooks/status.yml", "playbooks/restore.yml"

# The decisions: test_way_back.py, test_holds.py, restore/steps/test_whole_backups.py
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory):
    folder = tmp_path_factory.mktemp("abandon")
    made = DefaultSite(
        folder,
        "127.0.127",
        eventstore_version=OLD,
        eventstore_discovery="seeds",
        eventstore_database_options={"EnableAtomPubOverHttp": True},
        eventstore_nameservers=None,
        eventstore_manager_log_dir=None,
        eventstore_backup_dir=f"{folder}/backups/{{{{ inventory_hostname }}}}",
    )
    try:
        made.deploy()
        yield made
    finally:
        made.remove()


def write(site: DefaultSite) -> str:
    event = str(uuid.uuid4())
    assert site.append(site.master(), event) == 201
    return event


def list_versions(site: DefaultSite) -> list[str]:
    return sorted(site.ask_info(address)["esVersion"][:2] for address in site.nodes)


def follow(site: DefaultSite, advice: Advice) -> None:
    for command in advice.commands:
        site.done(f"playbooks/{command.playbook}.yml", *command.arguments)


def find_advice(site: DefaultSite, word: str) -> Advice:
    (advice,) = [advice for advice in read_advice(site.play(STATUS).stdout) if word in str(advice)]
    return advice


def test_a_half_done_rolling_upgrade_is_abandoned(site: DefaultSite) -> None:
    site.build(NEW)
    hook = site.folder / "once.yml"
    hook.write_text(json.dumps([{"ansible.builtin.command": f"mkdir {site.folder}/first"}]))
    forward = {"eventstore_version": NEW, "upgrade_accept": NEW, "eventstore_turn": {"before": [str(hook)]}}
    assert site.play("playbooks/rolling_upgrade.yml", "-e", json.dumps(forward)).returncode
    assert list_versions(site) == ["24", "24", "26"]
    event = write(site)
    follow(site, find_advice(site, "upgrade_abandon"))
    assert list_versions(site) == ["24", "24", "24"]
    assert all(event in site.stored(address) for address in site.nodes)


def test_a_restore_that_has_replaced_all_data_is_abandoned(site: DefaultSite) -> None:
    write(site)  # "latest" needs an event of a client
    site.done("playbooks/backup.yml", "--limit", "node1")
    event = write(site)
    with site.start(RESTORE, "-e", "backup_name=latest", "-e", "stop_cluster=cluster1") as killed:
        wait_for(lambda: len(list(site.lab.glob("node*/data/before-restore-*/writer.chk"))) == 3)
        wait_for(lambda: not list(site.lab.glob("node*/data/.restore-*")))
        kill_controller(killed)
    follow(site, find_advice(site, "restore_until"))
    assert all(event in site.stored(address) for address in site.nodes)


def test_status_and_drift_ask_where_the_nodes_are_deployed(site: DefaultSite) -> None:
    pending = ("-e", "eventstore_node_port=2213")
    said = site.done(STATUS, *pending)
    assert "3 of 3 nodes in sync" in said
    assert "pending-change" in said
    assert "runs with NodePort 2113, but the inventory has 2213" in site.refused("playbooks/drift.yml", *pending)


def test_a_lost_node_undoes_no_restore(site: DefaultSite) -> None:
    kept = write(site)
    (name,) = re.findall(r"backups/node1/cluster1/(\S+)", site.done("playbooks/backup.yml", "--limit", "node1"))
    for _event in range(5):
        dropped = write(site)
    wait_for(lambda: dropped in site.stored(site.nodes[2]))
    node = site.node("node3")
    command, environment = node.cmdline(), node.environ()
    lose_power(site, "node3")
    lost = site.folder / "lost.yml"
    lost.write_text('{"all": {"hosts": {"node3": {"ansible_connection": "ssh", "ansible_port": 1}}}}')
    typed = ("-e", f"backup_name={name}", "-e", "stop_cluster=cluster1", "-e", "lost=node3")
    assert "UNREACHABLE" not in site.done(RESTORE, *typed, "-i", str(lost))
    since = write(site)
    assert int.from_bytes((site.lab / "node1/data/proposal.chk").read_bytes(), "little") > 1000

    lose_power(site, "node2")  # so that it stands for election against one restored node
    end = site.folder / "end"
    boot = subprocess.Popen(["/bin/sh", "-c", 'until [ -e "$0" ]; do "$@"; done', end, *command], env=environment)
    try:
        wait_for(lambda: since in site.stored(site.nodes[2]), 90)
        assert [event in site.stored(site.nodes[0]) for event in (kept, dropped, since)] == [True, False, True]
        assert "start -e start_empty=node3" in site.refused("playbooks/start.yml")  # its mark is still the old one
    finally:
        end.touch()
        lose_power(site, "node3")
        boot.wait()
