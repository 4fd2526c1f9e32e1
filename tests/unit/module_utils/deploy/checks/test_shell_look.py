# SPDX-License-Identifier: GPL-3.0-or-later
"""The shell says why no module runs on a machine."""

from __future__ import annotations

import subprocess
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.deploy.checks.shell_look import (
    SCRIPT,
    explain_failed_look,
)

REASON = "Failed to create temporary directory. In some cases, you may have been able to authenticate"


def ask(home: Path, free: int, *programs: str) -> str:
    for name in ("df", *programs):
        (home / name).write_text(f"#!/bin/sh\necho head; echo disk 9 9 {free} 100% /\n")
        (home / name).chmod(0o755)
    environment = {"HOME": str(home), "PATH": str(home)}
    return subprocess.run(["/bin/sh", "-c", SCRIPT], env=environment, capture_output=True, text=True, check=True).stdout


def test_a_full_disk_and_a_missing_python_are_named(tmp_path: Path) -> None:
    problem = explain_failed_look(REASON, ask(tmp_path, 0))
    assert f"{tmp_path}, /tmp, /etc is full; it has no python3 (Failed to create temporary directory)" in problem.text
    assert problem.hint.startswith("Free some disk space. Install Python and PyYAML. Then, if its node is down: `")


def test_no_cause_is_named_that_was_not_seen(tmp_path: Path) -> None:
    problem = explain_failed_look(REASON, ask(tmp_path, 5, "python3"))
    assert (problem.text, problem.remedies) == (f"the host could not be inspected: {REASON}", ())


def test_a_read_only_disk_is_named_also_through_a_terminal() -> None:
    assert (
        ": /root, /etc cannot be written (" in explain_failed_look(REASON, "read-only /root\r\nread-only /etc\r\n").text
    )
