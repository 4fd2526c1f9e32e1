# SPDX-License-Identifier: GPL-3.0-or-later
"""The bound on what a roll of three machines prints with Ansible's default callback."""

from __future__ import annotations

import re

MOST_LINES = 110
# An upgrade also keeps a note on each host, and checks the backups and the way back. From 3.4.0, 15 lines report the
# findings in the log and the rebuild of each index. Its summary is a task of its own, so that it comes last.
MOST_UPGRADE_LINES = 160
# A restart that takes longer than 10 s, as on a busy computer, says again and again what it waits for.
PROGRESS = re.compile(r"(node\d: |While node\d restarts: )?node\d/\w+ (is|has) ")


def check_length(output: str, most: int = MOST_LINES) -> None:
    lines = [line for line in output.rstrip("\n").split("\n") if not PROGRESS.match(line)]
    assert len(lines) <= most, output
