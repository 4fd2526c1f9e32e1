# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node that has ended said, and which of it keeps it from the next start."""

from __future__ import annotations

import os
from pathlib import Path
from types import SimpleNamespace

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import history_marker
from ansible_collections.eventstore.cluster.plugins.module_utils.service.running import data
from es_manager import conditions
from es_manager.process import Node
from tests.doubles.logs import Writer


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
    history_marker.note_directory(str(config), str(db))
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
    history_marker.locate_directory_note(str(config)).touch()
    assert "there is no database" in conditions.obstacle(node, conditions.End())
    db.mkdir()
    (db / "writer.chk").write_bytes(bytes([1] * 8))
    assert conditions.obstacle(node, conditions.End()) == ""
    (db / "index").symlink_to(db)
    assert "[unsafe-index]" in conditions.obstacle(node, conditions.End())


@pytest.fixture
def node(tmp_path: Path) -> Node:
    """A node with events in ``db``, of which no playbook has recorded anything."""
    config, log = tmp_path / "database.yaml", Writer(tmp_path / "db")
    log.elect()
    config.write_text(f"Db: {log.close()}\n")
    return Node(
        "database", ("eventstored", "--config", str(config)), tmp_path / "out", data=(tmp_path / "new", log.directory)
    )


@pytest.mark.parametrize("arguments", [(), ("--mem-db",)])
def test_a_node_without_a_configuration_file_starts(tmp_path: Path, arguments: tuple[str, ...]) -> None:
    assert conditions.obstacle(Node("database", ("eventstored", *arguments), tmp_path), conditions.End()) == ""


def test_no_node_starts_that_would_truncate_its_whole_log(node: Node) -> None:
    assert conditions.obstacle(node, conditions.End()) == ""
    (node.data[1] / "truncate.chk").write_bytes(b"")
    assert "truncate.chk" in conditions.obstacle(node, conditions.End())


@pytest.mark.parametrize("change", ["emptied", "elsewhere", "exchanged"])
def test_no_node_starts_without_the_data_that_it_had(node: Node, change: str) -> None:
    config, (new, db) = node.command[-1], node.data
    history_marker.note_directory(config, str(db))
    history_marker.record(config, str(db), history_marker.make_mark("original", "24.10.14"))
    assert conditions.obstacle(node, conditions.End()) == ""
    if change == "emptied":
        db.rename(new)
        db.mkdir()
    elif change == "elsewhere":
        Path(config).write_text(f"Db: {new}\n")
    else:
        history_marker.record("", str(db), history_marker.make_mark("original", "24.10.14"))
    assert str(db) in conditions.obstacle(node, conditions.End())


@pytest.mark.parametrize(("name", "flags", "words"), [("db", os.ST_RDONLY, "read-only"), ("writer.chk", 0, "account")])
def test_no_node_starts_on_data_that_it_cannot_write(
    node: Node, monkeypatch, name: str, flags: int, words: str
) -> None:
    node.data[0].mkdir()
    monkeypatch.setattr(os, "access", lambda path, _mode: path.exists() and path.name != name)
    monkeypatch.setattr(os, "statvfs", lambda _path: SimpleNamespace(f_flag=flags))
    reason = conditions.obstacle(node, conditions.End())
    assert (reason.startswith(str(node.data[1])), words in reason) == (True, True)


@pytest.mark.parametrize(
    ("last", "lacking_bytes", "is_held"),
    [
        (conditions.End(disk_full=True), 1, True),
        (conditions.End(disk_full=True), 0, False),
        (conditions.End(max_files=1024), 0, True),
        (conditions.End(max_files=1023), 1, False),
    ],
)
def test_a_node_waits_until_it_has_what_it_lacked(
    node: Node, monkeypatch, last, lacking_bytes: int, is_held: bool
) -> None:
    usage = SimpleNamespace(free=conditions.CHUNK_BYTES - lacking_bytes)
    monkeypatch.setattr(conditions.shutil, "disk_usage", {node.data[1]: usage}.get)
    monkeypatch.setattr(conditions.resource, "getrlimit", lambda _kind: (1024, 4096))
    assert bool(conditions.obstacle(node, last)) == is_held


def test_the_index_of_a_node_in_memory_does_not_matter(node: Node) -> None:
    config, db = node.command[-1], node.data[1]
    history_marker.note_directory(config, str(db))
    (db / "index").symlink_to(db)
    Path(config).write_text(f"Db: {db}\nMemDb: true\n")
    assert "MemDb is true" in conditions.obstacle(node, conditions.End())


def test_a_stray_file_in_the_index_does_not_keep_a_node_down(node: Node) -> None:
    history_marker.note_directory(node.command[-1], str(node.data[1]))
    (node.data[1] / "index").mkdir()
    (node.data[1] / "index/notes.txt").touch()
    assert conditions.obstacle(node, conditions.End()) == ""
