# SPDX-License-Identifier: GPL-3.0-or-later
"""A hash changes with each file that a slow test depends on, and with no other."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from scripts.release.code_state import CodeState, list_changes

PLAY, GUIDE, SCENARIO = "tests/plays/test_a.py::test[1]", "tests/plays/test_guide.py", "molecule/year"
FILES = {
    "tests/plays/test_a.py": "from tests.plays import (\n    story,\n)\nfrom tests.support.site import Site",
    "tests/plays/story.py": "run('-m', 'tests.plays.table')",
    "tests/plays/table/__main__.py": "",
    "tests/plays/test_guide.py": 'read("docs/docsite/rst/upgrade.rst")',
    "molecule/year/molecule.yml": "prepare: ../modern/prepare.yml",
    "molecule/modern/prepare.yml": "",
}


def write(root: Path, name: str, text: str) -> None:
    (root / name).parent.mkdir(parents=True, exist_ok=True)
    (root / name).write_text(text)


@pytest.fixture
def root(tmp_path: Path) -> Path:
    for name, text in FILES.items():
        write(tmp_path / "checkout", name, text)
    return tmp_path / "checkout"


@pytest.mark.parametrize(
    ("changed", "outdated", "with_own_files"),
    [
        ("plugins/modules/es_service.py", {PLAY, GUIDE, SCENARIO}, set()),
        ("tests/support/site.py", {PLAY, GUIDE, SCENARIO}, set()),
        ("tests/plays/conftest.py", {PLAY, GUIDE, SCENARIO}, set()),
        ("tests/plays/test_a.py", {PLAY}, {PLAY}),
        ("tests/plays/table/__main__.py", {PLAY}, {PLAY}),
        ("molecule/modern/prepare.yml", {SCENARIO}, {SCENARIO}),
        ("docs/docsite/rst/upgrade.rst", {GUIDE}, set()),
        ("tests/unit/test_other.py", set(), set()),
        ("tests/passed.json", set(), set()),
        ("plugins/modules/__pycache__/es_service.pyc", set(), set()),
    ],
)
def test_a_change_outdates_the_jobs_that_depend_on_it(
    root: Path, changed: str, outdated: set[str], with_own_files: set[str]
) -> None:
    before = CodeState(root)
    write(root, changed, "changed")
    after, jobs = CodeState(root), (PLAY, GUIDE, SCENARIO)
    assert {job for job in jobs if after.hash_job(job) != before.hash_job(job)} == outdated
    assert {job for job in jobs if after.hash_own_files(job) != before.hash_own_files(job)} == with_own_files
    assert (after.product != before.product) is (changed == "plugins/modules/es_service.py")


def test_documents_records_and_the_place_of_a_checkout_change_no_choice(root: Path, tmp_path: Path) -> None:
    other = Path(shutil.copytree(root, tmp_path / "other"))
    for name in ("README.md", "roles/site/README.md", "docs/docsite/rst/a.rst", "tests/durations.json"):
        write(other, name, "changed")
    assert CodeState(other).product_and_tests == CodeState(root).product_and_tests
    write(other, "tests/unit/test_other.py", "")
    assert CodeState(other).product_and_tests != CodeState(root).product_and_tests


@pytest.mark.parametrize(
    ("name", "line"), [("galaxy.yml", "version: {}\n"), ("es_manager/__init__.py", 'VERSION = "{}"  # a comment\n')]
)
def test_a_release_keeps_the_passes_of_its_version(root: Path, name: str, line: str) -> None:
    hashes = []
    for version in ("4.0.0-dev", "4.0.0", "4.1.0-dev"):
        write(root, name, line.format(version))
        hashes.append(CodeState(root).hash_job(PLAY))
    assert hashes[0] == hashes[1] != hashes[2]


def test_the_history_has_only_changes_of_code(root: Path) -> None:
    def git(*arguments: str) -> None:
        command = ["git", "-c", "user.name=t", "-c", "user.email=t@example.test", *arguments]
        subprocess.run(command, cwd=root, check=True)

    git("init", "--quiet")
    for name in ("galaxy.yml", "tests/plays/story.py", "README.md"):
        write(root, name, "changed")
        git("add", "--all")
        git("commit", "--quiet", "--no-gpg-sign", "--message", name)
    assert list_changes(root) == [{"tests/plays/story.py"}, {"galaxy.yml", *FILES}]
    write(root, "tests/plays/test_new.py", "")
    assert list_changes(root)[0] == {"tests/plays/test_new.py"}
