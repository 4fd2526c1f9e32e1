# SPDX-License-Identifier: GPL-3.0-or-later
"""The installed collection has every file to which its manual refers."""

from __future__ import annotations

import os
import re
from fnmatch import fnmatch
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
IGNORED = yaml.safe_load((ROOT / "galaxy.yml").read_text(encoding="utf-8"))["build_ignore"]
PATTERNS = ("README.md", "docs/README.md", "docs/docsite/**/*.rst", "roles/*/README.md", "examples/*/README.md")
MANUAL = sorted(path for pattern in PATTERNS for path in ROOT.glob(pattern))
LINK = r"(?:\]\(|<|image:: )([\w./-]+)(?:#[\w-]+)?(?:\)|>`__|$)"


def is_installed(name: str) -> bool:
    """As ansible-galaxy does, match each pattern against the path from the root, and skip a directory that matches."""
    steps = [Path(name), *Path(name).parents[:-1]]
    return (ROOT / name).exists() and not any(fnmatch(str(step), pattern) for step in steps for pattern in IGNORED)


def list_references(page: Path) -> list[str]:
    """Return the files that a page links to, and the examples that it names. Commands for a clone are left out."""
    text = page.read_text(encoding="utf-8")
    linked = [os.path.relpath(page.parent / link, ROOT) for link in re.findall(LINK, text, re.MULTILINE)]
    return linked + re.findall(r"(?<![\w/])examples/[\w./-]*\w", text)


@pytest.mark.parametrize("page", MANUAL, ids=lambda page: page.relative_to(ROOT).as_posix())
def test_a_page_refers_only_to_installed_files(page: Path) -> None:
    assert [name for name in list_references(page) if not is_installed(name)] == []


def test_references_are_found_and_files_of_the_clone_are_not_installed() -> None:
    assert {"CHANGELOG.md", "docs/docsite/rst/limits.rst"} <= set(list_references(ROOT / "README.md"))
    assert "docs/docsite/rst/variables.rst" in list_references(ROOT / "docs/docsite/rst/playbooks.rst")
    assert not is_installed("tests/bench/README.rst")


def test_galaxy_lints_no_example_that_imports_a_playbook_of_the_collection() -> None:
    """Its ansible-lint would not find that playbook, and CI leaves that lint out."""
    assert [name for name in (".ansible-lint", ".ansible", ".ci", ".gitignore") if is_installed(name)] == [
        ".ansible-lint"
    ]
    excluded = yaml.safe_load((ROOT / ".ansible-lint").read_text(encoding="utf-8"))["exclude_paths"]
    wrappers = [path for path in ROOT.glob("examples/**/*.yml") if "import_playbook: eventstore." in path.read_text()]
    assert wrappers
    for path in wrappers:
        assert any(fnmatch(path.relative_to(ROOT).as_posix(), pattern) for pattern in excluded), path
