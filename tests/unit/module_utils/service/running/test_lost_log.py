# SPDX-License-Identifier: GPL-3.0-or-later
"""A running node whose files were deleted has its events only as long as it runs."""

from __future__ import annotations

import contextlib
import glob
import os
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import MARK
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import lost_log

FILES = {"writer.chk": b"12345678", "chaser.chk": b"1234567", "chunk-000000.000000": b"a", "chunk-000001.000000": b"b"}


@pytest.fixture
def db(tmp_path: Path) -> t.Iterator[Path]:
    """A log that this process has open, each file twice, in a directory whose name a shell would split."""
    directory = tmp_path / "the data"
    directory.mkdir()
    with contextlib.ExitStack() as opened:
        for name, content in [*FILES.items()] * 2:
            (directory / name).write_bytes(content)
            opened.enter_context((directory / name).open("r+b"))
        yield directory


@pytest.mark.parametrize("name", ["writer.chk", "chunk-000001.000000"])
def test_one_deleted_file_of_the_log_is_enough(db: Path, name: str) -> None:
    assert lost_log.is_on_disk(os.getpid()) is True
    (db / name).unlink()
    (db / name).write_bytes(FILES[name])  # a copy does not get what the node writes from now on
    assert lost_log.is_on_disk(os.getpid()) is False
    with pytest.raises(ServiceError, match=name) as refused:
        lost_log.refuse([os.getpid()], "es")
    assert refused.value.codes == ("log-deleted",)


def test_a_chunk_that_a_scavenge_has_replaced_is_no_loss(db: Path) -> None:
    (db / "chunk-000000.000001").touch()
    (db / "chunk-000000.000000").unlink()
    assert lost_log.find([os.getpid()]) == []


@pytest.mark.parametrize("shell", ["sh", "bash"])
def test_the_command_of_the_message_saves_the_whole_log(db: Path, shell: str) -> None:
    for name in list(FILES)[:3]:
        (db / name).unlink()
    (lost,) = lost_log.find([os.getpid()])
    remedy = lost_log.explain(lost).remedies[0]
    subprocess.run([shell, "-c", remedy.commands[0].facts()["shell"]], check=True, cwd=db.parent)
    assert {path.name: path.read_bytes() for path in Path(f"{db}-saved-{os.getpid()}").iterdir()} == FILES


def test_other_deleted_files_are_no_loss(db: Path) -> None:
    (db / "chaser.chk").unlink()
    assert lost_log.find([os.getpid()]) == []


def test_nothing_is_known_of_a_process_that_may_not_be_seen(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lost_log.procfs, "is_visible", lambda _pid: False)
    assert lost_log.is_on_disk(os.getpid()) is None


def test_the_history_marker_is_saved_with_the_log_if_there_is_one(db: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    config = str(db / "a.yaml")
    monkeypatch.setattr(lost_log.process_tree, "find_config_file", lambda _pid: config)
    monkeypatch.setattr(lost_log.process_tree, "find_with_config", lambda paths: [os.getpid()] * (config in paths))
    monkeypatch.setattr(lost_log.procfs, "list_descendants", lambda _pids: [])
    (db / "chunk-000001.000000").unlink()
    assert lost_log.check_node("b.yaml") == []
    assert "tail" not in lost_log.check_node(config)[0].hint.replace(str(db), "")
    Path(f"{config}.history").touch()
    assert f"tail -n 1 '{config}.history' >\"$to/{MARK}\"" in lost_log.check_node(config)[0].hint


@pytest.mark.parametrize("versions", [(0, 2), (2, 0)])
def test_an_older_version_of_a_chunk_does_not_hide_its_replacement(
    monkeypatch: pytest.MonkeyPatch, versions: tuple[int, int]
) -> None:
    monkeypatch.setattr(glob, "glob", lambda _pattern: [f"/db/chunk-000000.{version:06}" for version in versions])
    assert not lost_log._is_needed("/db/chunk-000000.000001")
