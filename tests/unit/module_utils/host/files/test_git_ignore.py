# SPDX-License-Identifier: GPL-3.0-or-later
"""Git takes no copy of events, whatever its name, and still takes the operator's files."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import git_ignore


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
@pytest.mark.parametrize("name", ["events.jsonl", "*", "#a [1] ", "!a\\b", "a\nb"])
def test_git_ignores_exactly_that_file(tmp_path: Path, name: str) -> None:
    (tmp_path / ".gitignore").write_text("own")
    for file in (name, "own", "hosts.yml"):
        (tmp_path / file).touch()
    for _time in range(2):
        git_ignore.add(tmp_path, f"/{git_ignore.escape(name)}")
    taken = subprocess.check_output(
        ["/bin/sh", "-c", "git init -q && git add -A && git ls-files"], cwd=tmp_path, text=True
    )
    assert taken.split() == [".gitignore", "hosts.yml"]
    assert len((tmp_path / ".gitignore").read_text().splitlines()) == 2


def test_a_link_is_not_followed_and_is_an_error_only_in_a_repository(tmp_path: Path) -> None:
    (tmp_path / ".gitignore").symlink_to("other")
    git_ignore.add(tmp_path, "*")
    (tmp_path / ".git").mkdir()
    with pytest.raises(OSError, match="symbolic links"):
        git_ignore.add(tmp_path, "*")
    assert not (tmp_path / "other").exists()
