# SPDX-License-Identifier: GPL-3.0-or-later
"""The documents lead somewhere: their links, their lists of pages and playbooks, and their version."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.support.releases import COMMITS

ROOT = Path(__file__).resolve().parents[2]
PAGES = sorted(ROOT.glob("docs/docsite/rst/*.rst"))
OTHER_PAGES = [
    ROOT / name
    for name in (
        "docs/docsite/index.rst",
        "tests/bench/README.rst",
    )
]
MARKDOWN = sorted(
    [
        *ROOT.glob("*.md"),
        *ROOT.glob("roles/**/README.md"),
        ROOT / "es_manager/README.md",
        *ROOT.glob("plugins/**/README.md"),
        *ROOT.glob("[a-z]*/README.md"),
    ]
)
README = (ROOT / "README.md").read_text(encoding="utf-8")
# The section of each task that the front page links to for an incident, and the start of its command.
INCIDENTS = {
    "restore the latest backup": "restore -i hosts.yml -e backup_name=latest -e stop_cluster",
    "undo a deletion": "client.set_stream_metadata",
    "fail over to a second site": "promote -i hosts.yml -e lost=es1,es2,es3 -e stop_cluster",
    "replace a host": "replace -i hosts.yml -e lost=",
    "repair a corrupt node": "repair -i hosts.yml",
    "rebuild after losing every host": "restore -i hosts.yml -e backup_name=latest -e stop_cluster",
}
SCREEN_LINES = 24
LABEL = r"ansible_collections\.eventstore\.cluster\.docsite\.(\w+)"


@pytest.mark.parametrize("path", MARKDOWN, ids=lambda path: path.relative_to(ROOT).as_posix())
def test_each_link_leads_to_a_file(path: Path) -> None:
    targets = re.findall(r"\]\(([\w./-]+)\)", path.read_text(encoding="utf-8"))
    assert [target for target in targets if not (path.parent / target).exists()] == []


def test_the_table_of_contents_lists_each_page() -> None:
    sections = yaml.safe_load((ROOT / "docs/docsite/extra-docs.yml").read_text(encoding="utf-8"))["sections"]
    assert sorted(name for section in sections for name in section["toctree"]) == sorted(page.stem for page in PAGES)


def read_sections(page: str | Path) -> dict[str, list[str]]:
    """Return the lines below each heading of a page, by the heading's anchor on GitHub."""
    _top, *parts = re.split(r"^(\S.*)\n[=^-]{3,}$", (ROOT / page).read_text(encoding="utf-8"), flags=re.MULTILINE)
    anchors = [re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in parts[::2]]
    return {anchor: body.splitlines() for anchor, body in zip(anchors, parts[1::2], strict=True)}


def test_each_link_of_the_readme_to_a_section_has_its_heading() -> None:
    links = re.findall(r"\]\((\S+\.rst)#([\w-]+)\)", README)
    assert links
    assert [(page, anchor) for page, anchor in links if anchor not in read_sections(page)] == []


@pytest.mark.parametrize("page", [*PAGES, *OTHER_PAGES], ids=lambda page: page.name)
def test_the_links_of_a_page_work_in_the_preview_of_a_code_host(page: Path) -> None:
    text = page.read_text(encoding="utf-8")
    assert re.findall(r":\w+:`[^`]+`", text) == [], "only Sphinx knows roles"
    for link in re.findall(r"<(?!https:)(\S+)>`__", text) + re.findall(r"image:: (\S+)", text):
        name, _, anchor = link.partition("#")
        target = page.parent / (name or page.name)
        assert target.exists(), link
        if anchor:
            assert anchor in read_sections(target), link
            headings = re.findall(r"^(\S.*)\n[=^-]{3,}$", target.read_text(encoding="utf-8"), re.MULTILINE)
            in_site = [re.sub(r"[^a-z0-9]+", "-", heading.lower()).strip("-") for heading in headings]
            assert anchor in in_site, f"{link}: Sphinx gives this heading another anchor"


def test_the_site_gets_a_front_page_groups_and_links_to_built_pages(tmp_path: Path) -> None:
    (tmp_path / "index.rst").write_text("generated")
    subprocess.run([sys.executable, ROOT / "scripts/generate/arrange_site.py", tmp_path], check=True)
    pages = {page.stem: page.read_text(encoding="utf-8") for page in tmp_path.rglob("*.rst")}
    assert pages["collection"] == "generated"
    assert ":caption: Getting started\n\n   docsite/concepts\n" in pages["index"]
    assert "<docsite/restore.html#undo-a-deletion>" in pages["index"]
    assert "<../es_config_module.html>" in pages["own-playbooks"]
    assert "(``examples/prometheus/alerts.yml`` in the source)" in pages["metrics"]
    assert "`changelog <changelog.html>`__" in pages["install"]
    assert "Changelog <docsite/changelog>" in pages["index"]
    assert "<troubleshooting.html#misnumbered-events>" in pages["changelog"]
    assert re.findall(r"<\S+\.(?:rst|py|yml)\b\S*>`", "".join(pages.values())) == []


@pytest.mark.parametrize(("task", "command"), INCIDENTS.items())
def test_the_command_for_an_incident_is_on_the_first_screen_of_a_linked_section(task: str, command: str) -> None:
    front = ROOT / "docs/docsite/index.rst"
    ((page, anchor),) = re.findall(rf"`{task} <(\S+)#([\w-]+)>", front.read_text(encoding="utf-8"), re.IGNORECASE)
    assert command in "\n".join(read_sections(front.parent / page)[anchor][:SCREEN_LINES])


def test_the_changelog_has_the_commits_that_the_tests_use() -> None:
    entries = yaml.safe_load((ROOT / "changelogs/changelog.yaml").read_text(encoding="utf-8"))["releases"]
    summaries = {version: entry["changes"]["release_summary"] for version, entry in entries.items()}
    listed = {version: "".join(re.findall(r"^Commit ``(\w+)``", text)) for version, text in summaries.items()}
    releases = {version: commit for version, commit in COMMITS.items() if not version.endswith("-dev")}
    assert {version: listed.get(version, "")[: len(commit)] for version, commit in releases.items()} == releases
