# SPDX-License-Identifier: GPL-3.0-or-later
"""What releases from 2.7.0 on store for the heartbeat, for failed jobs and for drills is opened."""

from __future__ import annotations

import json
from pathlib import Path
from unittest import mock

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting import drill
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import health, repository_proof, results

STORED = Path(__file__).with_name("stored") / "2.7.0/heartbeat"


def test_the_settings(tmp_path: Path) -> None:
    settings, lines = json.loads((STORED / "jobs.json").read_text()), list[str]()
    settings["nodes"][0]["data"] = str(tmp_path)
    with mock.patch.object(health, "list_faults", return_value=[]), explanations.report_to(lines.append):
        health.send_heartbeat(settings)
    assert "exited with 7" in lines[0]
    with mock.patch.object(repository_proof.source_node, "choose", return_value={"host": "es1"}):
        setup = repository_proof.plan_drill(settings, mock.Mock())
    assert setup
    assert setup.software.environment == {"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1"}


def test_the_results_and_the_state_of_the_drill() -> None:
    noted, state = results.describe_jobs(str(STORED)), drill._load_state(STORED)
    faults = health.judge_results(noted, dict.fromkeys(("backup", "send", "proof"), ""))
    assert faults == ["the job backup has failed", "the job send has failed", "the restore drill has failed"]
    assert "has rejected" in noted["last"]["drill"]["name"]
    assert set() < set(state.digests) <= set(state.stamps.values())
    assert noted["jobs"]["continuous"]["leading_s"] > 0


def test_the_result_of_a_heartbeat() -> None:
    last = results.describe_jobs(str(STORED.parents[1] / "2.8.0/heartbeat"))["jobs"]["heartbeat"]
    assert (last["code"], "exited with 7" in last["text"], "sent_s" in last) == ("failed", True, True)
