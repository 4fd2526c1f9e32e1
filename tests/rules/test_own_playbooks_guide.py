# SPDX-License-Identifier: GPL-3.0-or-later
"""The chapter on own playbooks prints the tested files."""

from __future__ import annotations

import re
import textwrap
from pathlib import Path

ROOT = Path(__file__).parents[2]
FRAGMENTS = 3  # two single tasks and a condition, which are in no file


def test_each_play_is_taken_from_its_file() -> None:
    page = (ROOT / "docs/docsite/rst/own-playbooks.rst").read_text()
    blocks = re.findall(r"code-block:: yaml\n\n    # (\S+)\n((?:    .*\n|\n)+)", page)
    assert len(blocks) == page.count("code-block:: yaml") - FRAGMENTS > 0
    for name, block in blocks:
        assert textwrap.dedent(block).strip() in (ROOT / name).read_text(), name
