# SPDX-License-Identifier: GPL-3.0-or-later
"""A playbook that does not run on Windows is refused by its first play."""

from __future__ import annotations

import pathlib

import pytest
import yaml

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.plan.plan import plan
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps.planning import fit_to_playbook

PLAYBOOKS = pathlib.Path(__file__).parents[5] / "playbooks"


@pytest.mark.parametrize("playbook", ["move_data", "clone", "promote"])
def test_it_is_refused_only_with_a_windows_machine_in_the_play(playbook: str) -> None:
    first = yaml.safe_load((PLAYBOOKS / f"{playbook}.yml").read_text(encoding="utf-8"))[0]
    assert first["vars"]["check_playbook"] == playbook
    machines = {f"node{n}": {"eventstore_version": "3.4.0", "eventstore_int_ip": f"192.168.1.1{n}"} for n in (1, 2, 3)}
    machines["node3"]["ansible_connection"] = "winrm"
    made = plan(machines)
    (problem,) = fit_to_playbook(made, playbook, list(machines))["problems"]
    assert (problem["where"], problem["code"]) == ("node3", "not-for-windows")
    assert fit_to_playbook(made, playbook, ["node1", "node2"]) == made
    assert fit_to_playbook(made, "site", list(machines)) == made
