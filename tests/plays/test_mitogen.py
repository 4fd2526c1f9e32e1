# SPDX-License-Identifier: GPL-3.0-or-later
"""The roles and modules in a play under Mitogen, which runs all modules of a host in one process of Python.

Through SSH and a jump host: integration/hosts/test_ssh_alone.py.
"""

from __future__ import annotations

import importlib.util
from pathlib import Path

import pytest
import yaml
from ansible.release import __version__ as core

from scripts.test import MIDDLE_CORE
from tests.support.ansible_runs import run_playbook
from tests.support.lab_site import Site

pytestmark = pytest.mark.skipif(not core.startswith(f"{MIDDLE_CORE}."), reason="only the check middle-core has Mitogen")

CLUSTER = {"cluster": "{{ preflight_plan.cluster }}"}
TASKS = [
    {"mitogen_get_stack": None, "register": "stack", "failed_when": "stack.result is not defined"},
    {"import_role": {"name": "eventstore.cluster.deploy"}},
    {"eventstore.cluster.es_gossip_facts": {**CLUSTER, "until": "healthy"}},
    {
        "eventstore.cluster.es_backup": {
            **CLUSTER,
            "name": "node1/database",
            "data": "{{ eventstore_data_dir }}",
            "path": "{{ lab_machine }}/backups",
        }
    },
    {
        "eventstore.cluster.es_watchdog": {
            "path": "{{ lab_machine }}/watchdog.esconfig",
            "nodes": [["--config", "/a.yaml"]],
        }
    },
]


def test_the_role_deploys_a_node_on_which_the_modules_work(tmp_path: Path) -> None:
    mitogen = importlib.util.find_spec("ansible_mitogen")
    assert mitogen, "scripts/install/core_venv installs Mitogen"
    plugins = Path(str(mitogen.origin)).with_name("plugins")
    defaults = {"eventstore_admin_password": None, "eventstore_default_acl": None}
    modern = {"eventstore_version": "26.0.4", "eventstore_discovery": "seeds"}
    site = Site(tmp_path, "127.0.176", compiled=False, **defaults, **modern)
    inventory = yaml.safe_load((site.inventory / "hosts.yml").read_text())
    inventory["eventstore"]["hosts"] = {"node1": inventory["eventstore"]["hosts"]["node1"]}
    (site.inventory / "hosts.yml").write_text(yaml.safe_dump(inventory))
    (tmp_path / "own.yml").write_text(yaml.safe_dump([{"hosts": "eventstore", "gather_facts": False, "tasks": TASKS}]))
    environment = {
        "ANSIBLE_STRATEGY": "mitogen_linear",
        "ANSIBLE_STRATEGY_PLUGINS": plugins / "strategy",
        "ANSIBLE_ACTION_PLUGINS": plugins / "action",
        "ANSIBLE_CALLBACK_PLUGINS": None,
        "ANSIBLE_DEPRECATION_WARNINGS": "false",  # Ansible warns of every strategy that is not its own
    }
    site.build("26.0.4")
    try:
        done = run_playbook(
            "own.yml", "-i", site.inventory, cwd=tmp_path, home=tmp_path / "home", environment=environment
        )
        assert done.returncode == 0, done.stdout + done.stderr
        assert len(site.node_processes()) == 1
        assert list(site.lab.glob("node1/backups/cluster1/*/db/writer.chk"))
        assert "a.yaml" in (site.lab / "node1/watchdog.esconfig").read_text()
    finally:
        site.remove()
