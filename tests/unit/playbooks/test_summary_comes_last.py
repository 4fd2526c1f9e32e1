# SPDX-License-Identifier: GPL-3.0-or-later
"""The last task of a playbook prints its summary. Even a skipped task after it would push it up the screen."""

from __future__ import annotations

import pytest

from tests.unit.playbooks.yaml_tasks import PLAYBOOKS, list_tasks

SUMMARIES = {
    *("summary.end", "summary.show", "report.outcome", "report.tell", "restore.summarize", "scale.finish"),
    *(f"{file}.conclude" for file in ("apply", "backups", "deploy_services", "drift", "leader", "move", "patch")),
    *(f"{file}.conclude" for file in ("renewal", "repair", "restart", "start", "users")),
    *("clone.summarize", "promote.show_result"),
    *(f"{file}.show" for file in ("definitions", "live_check", "remove", "rotate", "status")),
    *("adopt.report", "backup_export.write", "backup_import.import_copy", "certificates.show_table", "render.tell"),
    *("replay.run", "support.show_bundle", "support.show_logs", "upgrade_plan.explain", "verify.report"),
}
# The parts of other playbooks, and those in which a host reports its own work.
WITHOUT_SUMMARY = {"check_group", "take_turns", "backup", "backup_verify", "clean_logs", "inspect", "scavenge"}


@pytest.mark.parametrize("playbook", sorted({path.stem for path in PLAYBOOKS} - WITHOUT_SUMMARY))
def test_every_run_ends_with_its_summary(playbook: str) -> None:
    tasks = [task for task in list_tasks(playbook) if task.path.stem != "check_group"]
    last = tasks[-1]
    assert last.args.get("run") in SUMMARIES, f"the last task prints no summary: {last}"
    assert (last.when, last.get("run_once")) == ([], True), f"the last task does not run exactly once: {last}"
    assert [task for task in tasks if task.module == "meta" and task.args["file"] == "end_play"] == []
