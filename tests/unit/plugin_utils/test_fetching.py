# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups that are copied to the controller through a shell."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

import pytest
from ansible.playbook.play_context import PlayContext

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import copying, store
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError
from ansible_collections.eventstore.cluster.plugins.plugin_utils import fetching
from tests.doubles.database import Database, back_up


def shell(command: str) -> str:
    """As sudo with a terminal answers."""
    done = subprocess.run(["sh", "-c", command], capture_output=True, check=True, text=True)  # noqa: S607
    return f"sudo: unable to resolve host es2 <es2>\r\n{done.stdout}"


def test_a_backup_comes_whole_and_the_next_one_only_with_what_is_new(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(fetching, "PIECE_MIB", 1)
    source = Database(tmp_path / "data", 3 * 2**20)
    source.write(4 * 2**20)
    source.add_table()
    read: list[str] = []

    def run(command: str) -> str:
        read.extend(re.findall(r"if=\S*/(\S+) ", command))
        return shell(command)

    fetcher, here = fetching.Fetcher(run), str(tmp_path / "here")
    back_up(source.path, tmp_path / "backups", "0")
    first = back_up(source.path, tmp_path / "backups", "1")
    made = fetcher.fetch(str(first.path), here, 2)
    assert (made / "backup.json").read_bytes() == (first.path / "backup.json").read_bytes()
    copying.require_sound(store.load(made))
    assert made == tmp_path / "here/orders/1-es2-database"
    last = (made / "db/chunk-000001.000000").stat()
    assert (last.st_size, last.st_blocks * 512 < 2 * 2**20) == (3 * 2**20 + 256, True)
    assert read.count("chunk-000000.000000") == 4
    read.clear()
    source.write(10)
    for time in "23":
        new = back_up(source.path, tmp_path / "backups", time)
        copying.require_sound(store.load(fetcher.fetch(str(new.path), here, 2)))
    assert "chunk-000000.000000" not in read
    assert sorted(backup.name for backup in (tmp_path / "here/orders").iterdir()) == [
        "2-es2-database",
        "3-es2-database",
    ]


def test_a_copy_that_is_cut_off_or_damaged_is_no_backup(tmp_path: Path) -> None:
    Database(tmp_path / "data").write(1500)
    path = back_up(tmp_path / "data", tmp_path / "backups", "1").path
    chunk = path / "db/chunk-000000.000000"
    chunk.chmod(0o600)
    content = chunk.read_bytes()
    for spoilt in (content[:-1], content[:-1] + bytes([content[-1] ^ 1])):
        chunk.write_bytes(spoilt)
        with pytest.raises(ServiceError, match=r"chunk-000000\.000000 is damaged"):
            fetching.Fetcher(shell).fetch(str(path), str(tmp_path / "here"), 2)
    assert list((tmp_path / "here/orders").iterdir()) == []


def test_the_machine_links_no_file_that_arrived_damaged(tmp_path: Path) -> None:
    Database(tmp_path / "data").write(1500)
    made = back_up(tmp_path / "data", tmp_path / "backups", "1")
    chunk = made.path / "db/chunk-000000.000000"
    chunk.chmod(0o600)
    chunk.write_bytes(bytes(chunk.stat().st_size))
    with pytest.raises(ServiceError, match="is damaged"):
        fetching.Fetcher(shell).fetch(str(made.path), str(tmp_path / "here"), 2)
    last = store.Store.around(made.path).last_of(made.node)
    assert last
    assert set(made.files) - set(last.files) == {"db/chunk-000000.000000"}


def test_the_connection_does_not_log_the_data() -> None:
    context = PlayContext()
    with fetching.suppress_logging(context, context):
        assert context.no_log
    assert not context.no_log


def test_a_machine_without_a_backup_gets_it_whole_or_not_at_all(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(fetching, "SENT_PIECE_MIB", 1)
    source = Database(tmp_path / "data", 3 * 2**20)
    source.write(4 * 2**20)
    source.add_table()
    path = back_up(source.path, tmp_path / "here", "1").path
    there, scratch = tmp_path / "there/orders", tmp_path / "scratch/part"
    scratch.parent.mkdir()
    sent: list[str] = []

    def put(local: str, remote: str) -> None:
        sent.append(local)
        assert Path(local).stat().st_size <= 2**20
        if len(sent) == 3:
            raise OSError("the connection is lost")
        shutil.copyfile(local, remote)

    sender = fetching.Sender(lambda command: shell(command).partition("\n")[2], put)
    with pytest.raises(OSError, match="is lost"):
        sender.send(path, str(there), str(scratch), str(source.path), "node1")
    assert list(there.iterdir()) == []
    (there / ".unfinished-node1/db").mkdir(parents=True)  # of a run that was killed
    sender.send(path, str(there), str(scratch), str(source.path), "node1")
    (made,) = there.iterdir()
    copying.require_whole(store.load(made))
    copying.require_sound(store.load(made))
    assert (made / "backup.json").read_bytes() == (path / "backup.json").read_bytes()
    last = (made / "db/chunk-000001.000000").stat()
    assert (last.st_size, last.st_blocks * 512 < 2 * 2**20, last.st_mode & 0o077) == (3 * 2**20 + 256, True, 0)
