# SPDX-License-Identifier: GPL-3.0-or-later
"""The names, manifests, segments and notes of a repository are read as they were written, or refused."""

from __future__ import annotations

import hashlib
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import CorruptionError, FormatError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    continuous_note,
    layout,
    manifest,
    segment_file,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.log_name import LogName
from tests.doubles.memory_storage import locate, make_manifest


def test_a_manifest_that_is_cut_or_changed_or_names_a_path_outside_the_data_is_refused() -> None:
    def sign(body: bytes) -> bytes:
        return body + f"end {hashlib.sha256(body).hexdigest()}\n".encode()

    made = make_manifest(0, [b"chunk"])
    stored = made.to_bytes()
    assert (manifest.parse(stored).objects, manifest.parse(stored).backup.files) == (made.objects, made.backup.files)
    for content, reason in (
        (stored[:-1], "incomplete or corrupt"),
        (stored.replace(b" 5 5 ", b" 5 4 "), "incomplete or corrupt"),
        (sign(b""), "incomplete or corrupt"),
        (sign(b"[]\n"), "first line"),
        (sign(stored[:-69].replace(b"db/", b"db/../")), "expected a file"),
    ):
        with pytest.raises(FormatError, match=reason):
            manifest.parse(content)


def test_only_imports_without_a_number_are_ordered_by_their_dates() -> None:
    for node, sequence, last in (("import-1-0a0a0a0a", 0, 100), ("import-1-0a0a0a0a", 1, 900), ("es1", 0, 900)):
        backups = [
            make_manifest(day, [], node=node, sequence=sequence, position=end).backup
            for day, end in ((1, 900), (2, 100))
        ]
        assert max(backups, key=manifest.make_sort_key).position == last


def test_files_with_another_header_checksum_or_size_have_other_fingerprints(tmp_path: Path) -> None:
    marks = set()
    for at, content in enumerate([bytes(300), b"x" + bytes(299), bytes(299) + b"x", bytes(301), b""]):
        (tmp_path / str(at)).write_bytes(content)
        with (tmp_path / str(at)).open("rb") as stream:
            marks.add(manifest.fingerprint(stream.fileno()))
    assert len(marks) == 5


def test_a_file_of_the_operator_is_neither_a_copy_nor_a_note() -> None:
    copy, run_id = locate(b""), layout.make_run_id()
    for path in (copy, layout.locate_damage_note(copy), f"uploads/es1.{run_id}", f"expiries/{run_id}"):
        names = (path, f"{path}.saved", f"saved/{path}")
        assert [name for name in names if layout.parse_copy(name, 0) or layout.is_note(name)] == [path]


def test_the_name_of_a_log_leads_to_its_backup() -> None:
    log = LogName("20261202T000000Z", 700, "0a0a0a0a", "20261201T000000Z-es1-database")
    assert LogName.parse(str(log)) == log
    assert LogName.find_backup(str(log)) == LogName.find_backup(log.backup) == log.backup


def test_a_change_to_anything_that_a_restore_writes_makes_a_segment_corrupt(tmp_path: Path) -> None:
    def read(old: bytes, new: bytes) -> segment_file.Content:
        (tmp_path / new.hex()).write_bytes(content.to_bytes().replace(old, new))
        return segment_file.read(tmp_path / new.hex())

    content = segment_file.Content(700, b"two\nrecords", b"\xaa", b"\xbb", "original", "26.1.0")
    assert read(b"two", b"two") == content
    for change in ((b": 700", b": 701"), (b"records", b"record"), (b'"aa"', b'"ab"'), (b'"bb"', b'""'), (b"{", b"[")):
        with pytest.raises(CorruptionError):
            read(*change)
    with pytest.raises(FormatError, match="found format 2"):
        read(b'"format": 1', b'"format": 2')


def test_a_restart_does_not_hide_how_long_nothing_was_uploaded(tmp_path: Path) -> None:
    continuous_note.create_if_missing(tmp_path)
    continuous_note.renew(tmp_path, 1000)
    continuous_note.create_if_missing(tmp_path)
    assert continuous_note.read_time(tmp_path) == 1000
    for _run in range(2):
        continuous_note.remove(str(tmp_path))
        assert continuous_note.read_time(tmp_path) is None
    (tmp_path / continuous_note.NAME).symlink_to(tmp_path)
    continuous_note.renew(tmp_path, 1000)
    assert tmp_path.stat().st_mtime != 1000
