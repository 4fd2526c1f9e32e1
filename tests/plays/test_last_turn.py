# SPDX-License-Identifier: GPL-3.0-or-later
"""A roll whose last turn fails says so, and ends with another code than 0."""

from __future__ import annotations

import json

from tests.support.lab_site import HOSTS, Site


def test_a_failure_in_the_turn_of_the_leader_fails_the_roll(cluster: Site) -> None:
    tasks = cluster.folder / "fail_last.yml"
    is_last = "inventory_hostname == ansible_play_hosts_all | last"
    tasks.write_text(json.dumps([{"ansible.builtin.fail": {"msg": "no balancer"}, "when": is_last}]))
    turn = json.dumps({"eventstore_turn": {"before": [str(tasks)]}})
    before = cluster.pids()
    done = cluster.play("playbooks/rolling_restart.yml", "-e", "rolling_all=cluster1", "-e", turn)
    left = [host for host in HOSTS if cluster.node(host).pid == before[host]]
    assert done.returncode == 2, done.stdout
    assert f"NOT restarted on {left[0]}" in " ".join(done.stdout.split())
