# SPDX-License-Identifier: GPL-3.0-or-later
"""No public name of the last release disappears without a line in the changelog."""

from __future__ import annotations

import re
import runpy
import typing as t
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[3]
SCRIPT = runpy.run_path(str(ROOT / "scripts/generate/public_names.py"))


def list_unannounced(before: t.Any, now: t.Any, lines: list[str]) -> list[list[str]]:
    named = [set(re.findall(r"\w+(?:\.\w+)*", line)) for line in lines]
    return [gone for gone in SCRIPT["find_gone"](before, now) if not any(words.issuperset(gone) for words in named)]


def test_each_name_that_is_gone_has_a_line_in_the_changelog() -> None:
    lines = []
    for path in ROOT.glob("changelogs/fragments/*.yml"):
        fragment = yaml.safe_load(path.read_text(encoding="utf-8"))
        lines += [*fragment.get("breaking_changes", ()), *fragment.get("removed_features", ())]
    assert list_unannounced(SCRIPT["read_record"](), SCRIPT["list_names"](), lines) == []


def test_a_line_must_name_both_the_option_and_its_owner() -> None:
    before = {"module es_config": ["path", "exclusive"], "role services write": ["suffix"], "playbook site": []}
    now = {"module es_config": ["path"], "playbook site": []}
    assert list_unannounced(before, now, ["es_service - exclusive is gone", "es_config - path"]) == [
        ["es_config", "exclusive"],
        ["services", "write"],
    ]
    assert list_unannounced(before, now, ["es_config - no ``exclusive``.", "services - no ``write``."]) == []
