# SPDX-License-Identifier: GPL-3.0-or-later
"""With any_errors_fatal, ansible-core 2.17 and later also send the hosts that have not failed into a rescue block."""

from __future__ import annotations

import json
from pathlib import Path

from ansible import release

from tests.support.ansible_runs import run_playbook


def test_a_host_that_has_not_failed_passes_on_the_failure_of_another(tmp_path: Path) -> None:
    rescue = {"eventstore.cluster.es_step": {"run": "turn.pass_on"}}
    turn = {"name": "Take a turn", "fail": {"msg": "no"}, "when": "inventory_hostname == 'one'"}
    tasks = [{"block": [turn, {"debug": {}}], "rescue": [rescue]}]
    play = tmp_path / "play.yml"
    play.write_text(json.dumps([{"hosts": "all", "gather_facts": False, "any_errors_fatal": True, "tasks": tasks}]))
    done = run_playbook("-i", "one,two", "-c", "local", play)
    said = " ".join((done.stdout + done.stderr).split())
    assert (done.returncode, "undefined" in said) == (2, False), said
    assert "The task 'Take a turn' has failed" in said
    assert ("An include or another host has failed" in said) != release.__version__.startswith("2.16.")
