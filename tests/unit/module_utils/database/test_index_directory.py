# SPDX-License-Identifier: GPL-3.0-or-later
"""An Index in which the server would delete other files is refused, under whatever name it is reached."""

from __future__ import annotations

import errno
import os
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.database import index_directory
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import locations

TABLE = "0b5c2c1e-3f0a-4d51-9b1e-7c1d2e3f4a5b"


def check(db: Path, index: Path, others: dict[str, str] | None = None) -> str:
    problems = index_directory.check_index(str(db), str(index), others)
    assert [problem.code for problem in problems] in ([], ["unsafe-index"])
    return problems[0].text if problems else ""


@pytest.mark.parametrize("exists", [True, False])
def test_a_link_to_the_data_is_refused_also_before_there_are_any(tmp_path: Path, exists: bool) -> None:
    if exists:
        (tmp_path / "db").mkdir()
    (tmp_path / "index").symlink_to("db")
    with pytest.raises(ServiceError, match="is the directory of the data") as raised:
        index_directory.require_safe_index(str(tmp_path / "db"), str(tmp_path / "index"))
    assert raised.value.codes == ("unsafe-index",)


def test_a_bind_mount_of_the_data_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    db, index = tmp_path / "db", tmp_path / "index"
    db.mkdir()
    index.mkdir()
    assert check(db, index) == ""
    read_inode = locations._read_inode
    monkeypatch.setattr(locations, "_read_inode", lambda path: read_inode(db if path == index else path))
    assert "is the directory of the data" in check(db, index)


@pytest.mark.parametrize(
    ("target", "relation"),
    [("fast", "is"), *((f"fast/{name}", "contains") for name in ("scavenging/logs", "index"))],
)
def test_another_planned_directory_is_refused(tmp_path: Path, target: str, relation: str) -> None:
    (tmp_path / "fast").mkdir()
    (tmp_path / "log").symlink_to(target)
    assert f"{relation} the logs" in check(tmp_path / "db", tmp_path / "fast", {str(tmp_path / "log"): "the logs"})


@pytest.mark.parametrize("name", ["notes.txt", "chunk-000000.000000", "writer.chk", "log-history", "database.yaml"])
def test_a_file_that_is_not_the_indexs_is_refused(tmp_path: Path, name: str) -> None:
    (tmp_path / name).touch()
    assert f"has other files: {name}" in check(tmp_path / "db", tmp_path)


def test_an_index_with_all_that_servers_and_playbooks_leave_there_is_accepted(tmp_path: Path) -> None:
    index = tmp_path / "index"
    for folder in ("stream-existence", "lost+found", ".restore-20260101T000000Z"):
        (index / folder).mkdir(parents=True)
        (index / folder / "anything").touch()
    for name in (
        *("indexmap", TABLE, f"{TABLE}.bloomfilter", f"indexmap.{TABLE}.indexmap.tmp", ".forceverify", "merging.m"),
        *("moved-from", ".moved-from.17.new", ".nfs00000000000a1b2c00000001"),
    ):
        (index / name).touch()
    assert check(tmp_path, index, {str(tmp_path): "the data"}) == ""


def test_an_index_that_cannot_be_read_is_not_taken_for_empty(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def deny(_path: str) -> None:
        raise PermissionError(errno.EACCES, "Permission denied")

    with monkeypatch.context() as patch:
        patch.setattr(os, "scandir", deny)
        assert "cannot be read (Permission denied)" in check(tmp_path / "db", tmp_path / "index")


def test_data_and_logs_may_lie_below_the_index(tmp_path: Path) -> None:
    others = {str(tmp_path / name): name for name in ("db", "log")}
    for path in others:
        Path(path).mkdir()
    assert check(tmp_path / "db", tmp_path, others) == ""


def test_the_advice_is_never_to_move_the_files_of_a_database() -> None:
    for name, advice in (("writer.chk", "Set Index"), ("notes.txt", "Move these files")):
        (problem,) = index_directory.check_file_names("index", [name])
        assert problem.hint.startswith(advice)
