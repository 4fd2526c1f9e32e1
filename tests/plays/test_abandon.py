# SPDX-License-Identifier: GPL-3.0-or-later
"""Half-done operations are abandoned by the command that status names, and a lost node undoes no restore."""

from __future__ import annotations

import json
import subprocess
import uuid

import pytest

from tests.advice import Advice, read_advice
from tests.lab_site import Site, append, curl, has_full_cluster, lose_power, stored, wait_for

OLD, NEW = "24.10.14", "26.1.0"
STATUS, RESTORE = "playbooks/status.yml", "playbooks/restore.yml"

# The decisions: unit/module_utils/upgrade/test_way_back.py, starting/test_unfinished.py, modules/test_es_restore.py
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory):
    folder = tmp_path_factory.mktemp("abandon")
    made = Site(
        folder,
        "127.0.83",
        eventstore_version=OLD,
        eventstore_tls="insecure",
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


def write(site: Site) -> str:
    event = str(uuid.uuid4())
    assert append(site.master(), event) == 201
    return event


def list_versions(site: Site) -> list[str]:
    return sorted(json.loads(curl(f"http://{address}/info")[1])["esVersion"][:2] for address in site.nodes)


def follow(site: Site, advice: Advice) -> None:
    for command in advice.commands:
        site.done(f"playbooks/{command.playbook}.yml", *command.arguments)


def find_advice(site: Site, word: str) -> Advice:
    (advice,) = [advice for advice in read_advice(site.play(STATUS).stdout) if word in str(advice)]
    return advice


def test_a_half_done_rolling_upgrade_is_abandoned(site: Site) -> None:
    site.build(NEW)
    hook = site.folder / "once.yml"
    hook.write_text(json.dumps([{"ansible.builtin.command": f"mkdir {site.folder}/first"}]))
    forward = {"eventstore_version": NEW, "upgrade_accept": NEW, "eventstore_turn": {"before": [str(hook)]}}
    assert site.play("playbooks/rolling_upgrade.yml", "-e", json.dumps(forward)).returncode
    assert list_versions(site) == ["24", "24", "26"]
    event = write(site)
    follow(site, find_advice(site, "upgrade_abandon"))
    assert list_versions(site) == ["24", "24", "24"]
    assert all(event in stored(address) for address in site.nodes)


def test_a_lost_node_undoes_no_restore_which_can_be_abandoned(site: Site) -> None:
    kept = write(site)
    site.done("playbooks/backup.yml", "--limit", "node1")
    dropped = write(site)
    wait_for(lambda: dropped in stored(site.nodes[2]))
    node = site.node("node3")
    command, environment = node.cmdline(), node.environ()
    lose_power(site, "node3")
    config = site.lab / "node3/config"
    config.rename(config.with_name("away"))

    typed = ("-e", "backup_name=latest", "-e", "stop_cluster=cluster1", "-e", "lost=node3")
    site.done(RESTORE, *typed)
    since = write(site)
    for host in ("node1", "node2"):
        assert int.from_bytes((site.lab / host / "data/proposal.chk").read_bytes(), "little") > 1000

    # Alone with one restored node, it has the longer log.
    lose_power(site, "node2")
    config.with_name("away").rename(config)
    with subprocess.Popen(["sh", "-c", 'until [ -e "$0" ]; do "$@"; done', config / "end", *command], env=environment) as boot:
        try:
            wait_for(lambda: since in stored(site.nodes[2]), 90)
            assert [event in stored(site.nodes[0]) for event in (kept, dropped, since)] == [True, False, True]
        finally:
            boot.kill()
