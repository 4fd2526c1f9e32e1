# SPDX-License-Identifier: GPL-3.0-or-later
"""The documents lead somewhere: their links, their lists of pages and playbooks, and their version."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
PAGES = sorted(ROOT.glob("docs/docsite/rst/*.rst"))
MARKDOWN = sorted([*ROOT.glob("*.md"), *ROOT.glob("roles/*/README.md"), ROOT / "lab/README.md"])
README = (ROOT / "README.md").read_text(encoding="utf-8")
SEARCHED = (
    "dry run",
    "failover",
    "failback",
    "point-in-time restore",
    "RPO",
    "corruption",
    "consumer lag",
    "ports",
    "uninstall",
    "troubleshooting",
)
LABEL = r"ansible_collections\.eventstore\.cluster\.docsite\.(\w+)"


@pytest.mark.parametrize("path", MARKDOWN, ids=lambda path: path.relative_to(ROOT).as_posix())
def test_each_link_leads_to_a_file(path: Path) -> None:
    targets = re.findall(r"\]\(([\w./-]+)\)", path.read_text(encoding="utf-8"))
    assert [target for target in targets if not (path.parent / target).exists()] == []


def test_each_reference_has_its_label_and_former_labels_stay() -> None:
    text = "".join(page.read_text(encoding="utf-8") for page in PAGES)
    labels = set(re.findall(rf"^\.\. _{LABEL}:$", text, re.MULTILINE))
    assert set(re.findall(rf"<{LABEL}>", text)) - labels == set()
    assert {"guide_year", "guide_running_cluster", "guide_restart_and_upgrade"} <= labels


def test_readme_and_the_table_of_contents_list_each_page() -> None:
    sections = yaml.safe_load((ROOT / "docs/docsite/extra-docs.yml").read_text(encoding="utf-8"))["sections"]
    assert sorted(name for section in sections for name in section["toctree"]) == sorted(page.stem for page in PAGES)
    assert [page.name for page in PAGES if f"rst/{page.name})" not in README] == []


@pytest.mark.parametrize("term", SEARCHED)
def test_readme_links_each_common_topic_to_a_page_with_that_heading(term: str) -> None:
    (target,) = re.findall(rf"\[[^]]*\b{term}\b[^]]*\]\((.*?)\)", README)
    heading = rf"^.*\b{term}.*\n[=~^-]{{3,}}$"
    assert re.search(heading, (ROOT / target).read_text(encoding="utf-8"), re.IGNORECASE | re.MULTILINE)


def test_the_changelog_announces_only_plugins_that_exist() -> None:
    changelog = (ROOT / "CHANGELOG.md").read_text(encoding="utf-8").replace("\\", "")
    announced = set(re.findall(r"^\* eventstore\.cluster\.(\w+) - ", changelog, re.MULTILINE))
    assert "es_service" in announced
    assert announced - {path.stem for path in ROOT.glob("plugins/*/*.py")} == set()
