# SPDX-License-Identifier: GPL-3.0-or-later
"""What a user reads at the terminal: lines of the playbooks on three machines, default callback, no ansible.cfg."""

from __future__ import annotations

import json
import os
import shutil
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import NOTES
from tests.support.ansible_runs import WITHOUT_CONFIG, run_playbook
from tests.support.lab_site import ROOT, Site, changed

STATUS, AGAIN, IDLE = 31, 96, 59  # a roll: test_rolling.py


def play(site: Site, playbook: str, *arguments: str) -> list[str]:
    """The lines of a play that ends well, without a warning; paths as short as those of a real machine."""
    config = site.folder / "ansible.cfg"
    config.touch()
    given = (ROOT / f"playbooks/{playbook}.yml", "-i", site.inventory, *arguments)
    settings = {**WITHOUT_CONFIG, "ANSIBLE_CONFIG": config}
    done = run_playbook(*given, cwd=site.folder, home=site.folder / "controller", environment=settings)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "[WARNING]" not in done.stdout + done.stderr
    return done.stdout.rstrip("\n").split("\n")


@pytest.mark.parametrize(
    ("playbook", "most", "said"),
    [
        ("status", STATUS, "cluster1 has quorum, 3 of 3 nodes in sync"),
        ("site", AGAIN, "cluster1: deployed on node1, node2, node3"),
        pytest.param(
            *("rolling_restart", IDLE, "checked, with no restart pending, on node1, node2, node3"),
            marks=pytest.mark.slow,
        ),
    ],
)
def test_a_play_with_nothing_to_do_changes_nothing_and_is_short(
    cluster: Site, playbook: str, most: int, said: str
) -> None:
    if "is pending:" in cluster.deploy().stdout:  # what another test has left to do
        cluster.done("playbooks/rolling_restart.yml")
    for note in cluster.lab.glob(f"node*/data/{NOTES}*"):  # of other tests' backups, about which status has lines
        note.unlink()
    for old in list(cluster.lab.glob("node*/data/**/before-restore-*")):  # and of their restores
        shutil.rmtree(old)
    before = cluster.state()
    lines = play(cluster, playbook)
    assert set(changed("\n".join(lines)).values()) == {0}
    assert cluster.state() == before
    if not os.environ.get("ARCHIVE"):  # a real server has more notes
        assert len(lines) <= most, "\n".join(lines)
    assert any(said in line for line in lines)


# As ansible.posix.json: one document at the end, and nothing before it.
JSON_CALLBACK = """
import json
from ansible.plugins.callback import CallbackBase

class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "json_at_the_end"

    def v2_playbook_on_stats(self, stats):
        self._display.display(json.dumps({"ok": stats.ok}))
"""


def test_a_program_that_reads_json_from_stdout_gets_no_line_beside_it(tmp_path: Path) -> None:
    (tmp_path / "json_at_the_end.py").write_text(JSON_CALLBACK)
    task = {"eventstore.cluster.es_step": {"run": "report.tell", "lines": ["orders: all is well"]}}
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [task]}]))
    settings = {**WITHOUT_CONFIG, "ANSIBLE_CALLBACK_PLUGINS": tmp_path, "ANSIBLE_STDOUT_CALLBACK": "json_at_the_end"}
    done = run_playbook("play.yml", "-i", "localhost,", cwd=tmp_path, environment=settings)
    assert json.loads(done.stdout) == {"ok": {"localhost": 1}}, done
    assert "orders: all is well" in done.stderr
