# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in the warnings of a module are completed, in whatever form this ansible-core passes them on."""

from __future__ import annotations

import sys
from pathlib import Path

from tests.support.ansible_runs import WITHOUT_CONFIG, run_playbook

MODULE = """#!/usr/bin/python
from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule({})
module.warn("To check: `ansible-playbook eventstore.cluster.status`")
module.exit_json()
"""
ACTION = """from ansible_collections.eventstore.cluster.plugins.plugin_utils.common.action import HostAction
class ActionModule(HostAction):
    pass
"""
PLAY = "[{hosts: all, gather_facts: false, vars: {eventstore_inventory_group: a}, tasks: [{warner: {}}]}]"


def test_a_warning_of_a_module_has_the_inventory_and_the_group(tmp_path: Path) -> None:
    for name, content in (("library/warner.py", MODULE), ("action_plugins/warner.py", ACTION), ("play.yml", PLAY)):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(content)
    (tmp_path / "hosts").write_text(f"es1 ansible_connection=local ansible_python_interpreter={sys.executable}")
    done = run_playbook("play.yml", "-i", "hosts", cwd=tmp_path, home=tmp_path, environment=WITHOUT_CONFIG)
    assert done.returncode == 0, done.stdout + done.stderr
    said = " ".join(done.stderr.split())
    assert said.count("To check") == 1
    assert "`ansible-playbook eventstore.cluster.status -e eventstore_inventory_group=a -i hosts`" in said
