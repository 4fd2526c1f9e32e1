# SPDX-License-Identifier: GPL-3.0-or-later
"""The one reader and writer of small state files."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError, StorageError
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import notes, state_files


def test_a_job_note_has_its_time_and_replaces_what_a_killed_writer_has_left(tmp_path: Path) -> None:
    (tmp_path / ".last-backup.1.new").write_text("half")
    state_files.write_job_note(tmp_path, "last-backup", "name\n", 1000.0)
    assert os.listdir(tmp_path) == ["last-backup"]
    assert (tmp_path / "last-backup").stat().st_mtime == 1000.0
    assert state_files.read(tmp_path / "last-backup", 2) == (b"na", 1000.0)


def test_a_plain_write_leaves_the_file_of_a_concurrent_writer(tmp_path: Path) -> None:
    (tmp_path / ".state.1.new").write_text("half")
    state_files.write(tmp_path / "state", b"")
    assert sorted(os.listdir(tmp_path)) == [".state.1.new", "state"]


def test_only_a_missing_file_is_none(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(b"a\r\n")
    (tmp_path / "link").symlink_to("file")
    assert state_files.read(tmp_path / "missing") is None
    assert state_files.read(tmp_path / "file" / "below") is None
    with pytest.raises(OSError, match="link") as caught:
        state_files.read(tmp_path / "link")
    assert caught.value.errno == errno.ELOOP
    assert notes.read_if_exists(tmp_path / "link") == "a\n"


def test_a_note_that_cannot_be_written_is_a_storage_error_that_older_handlers_catch(tmp_path: Path) -> None:
    with pytest.raises(ServiceError, match="cannot be written") as caught:
        notes.write(tmp_path / "missing" / "note", "", 0o644)
    assert isinstance(caught.value, StorageError)


@pytest.mark.parametrize("user", [0, 1000])
def test_only_root_gives_a_job_note_to_the_owner_of_the_data(tmp_path: Path, user: int) -> None:
    with mock.patch("os.geteuid", return_value=user), mock.patch("os.fchown") as chown:
        state_files.write_job_note(tmp_path, "last-backup", "", 0)
    status = tmp_path.stat()
    assert chown.call_args.args[1:] == ((-1, -1) if user else (status.st_uid, status.st_gid))


def test_an_unreadable_note_is_not_taken_for_a_missing_one(tmp_path: Path) -> None:
    (tmp_path / "hold").symlink_to("hold")
    with pytest.raises(StorageError, match="cannot be read"):
        notes.read_if_exists(tmp_path / "hold")
