# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node that has ended said, and which of it keeps it from the next start."""

from __future__ import annotations

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.service import data
from es_manager import conditions
from es_manager.process import Node


@pytest.mark.parametrize(
    ("words", "had_started", "disk_full", "few_files"),
    [
        ("Unexpected error in StorageWriterService: Disk full. Path /srv/chunk-000001.000000", True, True, False),
        ("System.IO.IOException: No space left on device", False, True, False),
        ("Global Unhandled Exception occurred. Too many open files", False, False, True),
        ("Global Unhandled Exception occurred. Too many open files", True, False, False),
        ("Exiting with exit code: 1.", False, False, False),
    ],
)
def test_the_words_of_the_last_start_count(tmp_path, words, had_started, disk_full, few_files):
    said = tmp_path / "database.out"
    said.write_text("Disk full, Too many open files: of the start before\n")
    since = said.stat().st_size
    with said.open("a") as stream:
        stream.write(f"{words}\n")
    end = conditions.end(said, since, had_started=had_started)
    assert (end.disk_full, end.max_files > 0) == (disk_full, few_files)


def test_without_its_output_nothing_is_known(tmp_path):
    assert conditions.end(tmp_path / "missing", 0, had_started=False) == conditions.End()


def test_data_that_are_where_they_were_are_not_looked_through(tmp_path, monkeypatch):
    """With thousands of chunks on a slow disk, that would keep a node down for as long as it takes."""
    config, db = tmp_path / "database.yaml", tmp_path / "db"
    db.mkdir()
    (db / "writer.chk").write_bytes(bytes([1] * 8))
    config.write_text(f"Db: {db}\n")
    data.note(str(config), str(db))
    node = Node("database", ("eventstored", "--config", str(config)), tmp_path / "database.out")
    monkeypatch.setattr(data, "find", lambda _directory: pytest.fail("it looks at each file"))
    assert conditions.obstacle(node, conditions.End()) == ""
    monkeypatch.undo()
    config.write_text(f"Db: {db}\nMemDb: true\n")
    assert "MemDb is true" in conditions.obstacle(node, conditions.End())


def test_no_node_is_started_whose_index_has_become_its_data_or_whose_emptied_note_is_all_that_is_left(tmp_path):
    config, db = tmp_path / "database.yaml", tmp_path / "db"
    node = Node("database", ("eventstored", "--config", str(config)), tmp_path / "database.out")
    config.write_text(f"Db: {db}\n")
    data.note_path(str(config)).touch()
    assert "there is no database" in conditions.obstacle(node, conditions.End())
    db.mkdir()
    (db / "writer.chk").write_bytes(bytes([1] * 8))
    assert conditions.obstacle(node, conditions.End()) == ""
    (db / "index").symlink_to(db)
    assert "[unsafe-index]" in conditions.obstacle(node, conditions.End())
