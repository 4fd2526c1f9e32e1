# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks site and backup with a repository: no local copy, no change on the second run, and no secret shown."""

from __future__ import annotations

import re
import typing as t

import pytest

from tests.doubles.backup_repository import needs_rclone
from tests.support.lab_site import Site

if t.TYPE_CHECKING:
    from pathlib import Path


@needs_rclone
@pytest.mark.slow
def test_a_backup_goes_straight_to_the_repository(tmp_path: Path) -> None:
    variables: dict[str, t.Any] = {
        "eventstore_backup_repository": f"store:{tmp_path}/repository",
        "eventstore_backup_remotes": {"store": {"type": "local", "token": "PLANTED-token"}},
        "eventstore_backup_passphrase": "PLANTED-passphrase",
    }
    site = Site(tmp_path, "127.0.203", **variables)
    try:
        shown = site.done("site.yml", "-vvv", "--diff")
        again = site.done("site.yml", "--diff")
        assert not re.search("changed=[1-9]", again), again
        shown += site.done("playbooks/backup.yml", "-vvv")
        (manifest,) = (tmp_path / "repository/cluster1/backups").iterdir()
        assert f"backup {manifest.stem} is in the repository" in shown
        wrong = site.play("site.yml", "-vvv", "-e", "eventstore_backup_passphrase=another")
        assert wrong.returncode
        assert "the passphrase is wrong" in wrong.stdout + wrong.stderr
        assert "PLANTED" not in shown + wrong.stdout + wrong.stderr
        stored = list(tmp_path.rglob("repository.json"))
        assert ["PLANTED-passphrase" in path.read_text() for path in stored] == [True] * 3
    finally:
        site.remove()
