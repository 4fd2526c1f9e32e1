# SPDX-License-Identifier: GPL-3.0-or-later
"""Which directories of a Windows host a restore may replace, and what it notes there."""

from __future__ import annotations

import contextlib
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.steps import node_restore
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows import restore
from ansible_collections.eventstore.cluster.plugins.plugin_utils.windows.mirror import open_mirror
from tests.doubles import restored_node
from tests.unit.plugin_utils.windows.in_memory import MemoryHost

CONFIG = "c:\\es\\database.yaml"
DATA = {"d:\\db\\writer.chk": bytes(8), "d:\\db\\notes.txt": b"mine", "d:\\db\\index\\indexmap": b"map"}
ORDER = restored_node.make_order(path="d:\\backups", data="d:\\db", config=CONFIG)


@contextlib.contextmanager
def open_node(files: dict[str, bytes], index: str = "d:\\db\\index", **given: t.Any) -> t.Iterator[restore.WindowsNode]:
    with open_mirror(MemoryHost(files)) as mirror:
        yield restore.WindowsNode(mirror, ORDER._replace(**given), mirror.mount("d:\\db"), mirror.mount(index))


@pytest.mark.parametrize(
    ("files", "index", "refusal"),
    [
        ({**DATA, CONFIG: b"Db: D:/DB"}, "d:\\db\\index", ""),
        ({"d:\\db\\notes.txt": b""}, "d:\\db\\index", ""),
        (DATA, "d:\\db\\index", "no node of this cluster is known to have used it"),
        ({**DATA, "d:\\db\\z.txt": b""}, "d:\\db\\index", "no node of this cluster is known to have used it"),
        ({"d:\\old\\writer.chk": b"", CONFIG: b"Db: d:\\old"}, "d:\\db\\index", "the node has them in d:"),
        ({"d:\\old\\writer.chk": b"", CONFIG: b"Db: d:\\db"}, "d:\\old\\index", "lies in another database"),
    ],
)
def test_only_the_nodes_own_directories_are_replaced(files: dict[str, bytes], index: str, refusal: str) -> None:
    outcome = pytest.raises(ServiceError, match=refusal) if refusal else contextlib.nullcontext()
    with outcome, open_node(files, index) as node:
        node.require_own()


def test_an_index_directory_with_other_files_is_refused() -> None:
    files = {**DATA, "d:\\db\\index\\folder\\a": b"", "d:\\db\\index\\mine.txt": b""}
    with pytest.raises(ServiceError, match=r"has other files: mine\.txt\. "), open_node(files) as node:
        node.require_safe_index()


@pytest.mark.parametrize(
    ("config", "text", "is_on"),
    [
        (CONFIG, b"Archive: {Enabled: true}", True),
        (CONFIG, b"- a", None),
        ("c:\\es\\absent", b"", False),
        ("", b"", False),
    ],
)
def test_an_archive_is_found_in_the_file_or_in_the_plan(config: str, text: bytes, is_on: bool | None) -> None:
    with open_node({CONFIG: text}, config=config) as node:
        assert node.read_settings().is_on("Archive.Enabled") is is_on
        assert node.read_settings({"Archive": {"Enabled": True}}).is_on("Archive.Enabled")


@pytest.mark.parametrize(
    ("config", "notes"),
    [(CONFIG, [f"{CONFIG}.restore", "d:\\db\\log-history", f"{CONFIG}.history"]), ("", ["d:\\db\\log-history"])],
)
def test_the_note_of_the_restore_reaches_the_host_before_the_history(
    monkeypatch: pytest.MonkeyPatch, config: str, notes: list[str]
) -> None:
    def run(target: node_restore.Target, *, check: bool, **_how: bool) -> node_restore.RestoreOutcome:
        db, file = target.data_dirs["db"], target.order.config
        assert (check, (db / "writer.chk").exists()) == (False, True)
        for path in (f"{db}/log-history", *([f"{file}.history", f"{file}.restore"] if file else [])):
            Path(path).write_text("note")
        target.backups.disk.flush()
        return node_restore.RestoreOutcome(True, previous=f"{db}/old")

    monkeypatch.setattr(node_restore, "put_backup", run)
    host = MemoryHost({**DATA, CONFIG: b""})
    assert restore.restore_backup(host, ORDER._replace(config=config)).previous == "d:\\db\\old"
    assert [path for path in host.changed if ".es-" not in path] == notes


def test_a_dry_run_does_not_finish_a_restore() -> None:
    host = MemoryHost({f"{CONFIG}.restore": b"backup@now\n\n"}, is_dry_run=True)
    assert restore.finish(host, ORDER)
    assert host.changed == []


def test_data_that_are_put_aside_are_all_kept() -> None:
    host = MemoryHost(DATA)
    with open_mirror(host) as mirror:
        aside = restore.put_aside(mirror, mirror.mount("d:\\db"), mirror.mount("d:\\db\\index"))
    assert f"{aside}\\writer.chk" in host.files
    assert host.files.keys() & DATA.keys() == {"d:\\db\\notes.txt"}
    assert set(DATA.values()) <= set(host.files.values())
