# SPDX-License-Identifier: GPL-3.0-or-later
"""The chapters on own playbooks print the tested files, and ansible-doc's lists mark what is deprecated."""

from __future__ import annotations

import re
import textwrap
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize(("guide", "single_tasks"), [("guide_own_playbooks", 0), ("guide_handler", 2)])
def test_each_play_is_taken_from_its_file(guide: str, single_tasks: int) -> None:
    page = (ROOT / f"docs/docsite/rst/{guide}.rst").read_text()
    blocks = re.findall(r"code-block:: yaml\n\n    # (\S+)\n((?:    .*\n|\n)+)", page)
    assert len(blocks) == page.count("code-block:: yaml") - single_tasks > 0
    for name, block in blocks:
        assert textwrap.dedent(block).strip() in (ROOT / name).read_text(), name


def test_the_short_description_says_what_is_deprecated() -> None:
    for path in ROOT.glob("roles/*/meta/argument_specs.yml"):
        for name, entry in yaml.load(path.read_text(), yaml.CSafeLoader)["argument_specs"].items():
            is_marked = entry["short_description"].startswith("Deprecated - ")
            assert is_marked == ("Deprecated." in str(entry.get("description"))), (path, name)
    for path in ROOT.glob("plugins/filter/*.py"):
        text = path.read_text()
        assert ("short_description: Internal - Deprecated - " in text) == ("deprecate_filter(" in text), path
