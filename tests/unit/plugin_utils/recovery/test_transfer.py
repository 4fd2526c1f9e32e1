# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups that travel, with the real program in a real shell at the other end."""

from __future__ import annotations

import dataclasses
import io
import json
import os
import shutil
import subprocess
import sys
import tracemalloc
import typing as t
import zlib
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible.plugins.loader import become_loader, get_shell_plugin

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    CorruptionError,
    ServiceError,
    StorageError,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database import backup_manifest
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.host import procfs
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery import inspection
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.staging.pieces import sample
from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import channels, transfer
from ansible_collections.eventstore.cluster.plugins.plugin_utils.steps import inspect
from tests.doubles import logs
from tests.doubles.corruption import flip
from tests.doubles.database import Database, back_up, sign
from tests.unit.module_utils.recovery.restore.staging.test_clone import read_files

MIB = 2**20
PYTHON = f"{sys.executable} -S"
FIRST = "db/chunk-000000.000000"
# As sudo -S: it talks, asks on stderr, and reads one line.
SUDO = """#!/bin/sh
echo 'sudo: unable to resolve host es2' >&2
while [ "$1" != -p ]; do shift; done
while printf %s "$2" >&2; read -r word && [ "$word" != secret ]; do echo; echo 'Sorry, try again.'; done
shift 4
exec "$@"
"""


class OpenSSH:
    """Ansible's plugin, with a shell here in the place of ssh. ``login``: what that shell does with the command."""

    def __init__(self, login: str = 'echo Welcome; eval "$0"') -> None:
        self.login, self._play_context, self._shell = login, SimpleNamespace(), get_shell_plugin("sh", "/bin/sh")

    def get_option(self, name: str) -> object:
        return {"host": "es2", "timeout": 60, "remote_user": "deploy"}.get(name)

    def _build_command(self, *_arguments: str) -> list[str]:
        return ["sh", "-c", self.login]


class Action:
    """An action over any other plugin, where sudo has a terminal."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory

    def put_file(self, path: str, name: str) -> str:
        assert os.path.getsize(path) < 2 * MIB
        return str(shutil.copyfile(path, self._directory / name))

    def run_command(self, command: str, *, quiet: bool) -> dict[str, str]:
        assert quiet, "-vvv would print the database"
        done = subprocess.run(["/bin/sh", "-c", command], capture_output=True, check=False, text=True)
        assert len(done.stdout) < 2 * MIB
        return {"stdout": f"sudo: <es2>\n{done.stdout}".replace("\n", "\r\n"), "stderr": done.stderr}


class Counted(transfer.End):
    """A source that counts what it gives, and whose connection is lost after each of ``cuts`` bytes in all."""

    def __init__(self, connect) -> None:
        super().__init__("es2", connect)
        self.given, self.cuts = 0, []

    def read(self, parts):
        for block in super().read(parts):
            if self.cuts and self.given >= self.cuts[0]:
                self.cuts.pop(0)
                raise channels.Interrupted("the connection ended", where=self.name)
            self.given += len(block)
            yield block


def stream(login: str | None = None, become=None) -> channels.Stream:
    return channels.open_stream(OpenSSH(*filter(None, [login])), become, PYTHON)


@pytest.fixture(autouse=True)
def lines(monkeypatch) -> list[str]:
    shown: list[str] = []
    monkeypatch.setattr(transfer, "show", shown.append)
    monkeypatch.setattr(transfer, "PAUSE_S", 0)
    return shown


@pytest.fixture(params=["stream", "commands"])
def connect(request, tmp_path, monkeypatch):
    monkeypatch.setattr(channels.Commands, "read_bytes", MIB)
    monkeypatch.setattr(channels.Commands, "write_bytes", MIB + 1)
    return stream if request.param == "stream" else lambda: channels.Commands(Action(tmp_path), PYTHON)


@pytest.fixture
def node(tmp_path) -> Database:
    database = Database(tmp_path / "data", 2 * MIB)
    database.write(2 * MIB + 10_000)
    database.add_table()
    return database


@pytest.fixture
def backup(node, tmp_path) -> backup_manifest.Backup:
    return back_up(node.path, tmp_path / "backups", "1")


def assert_same(made: Path, backup: backup_manifest.Backup) -> None:
    names = {str(path.relative_to(made)) for path in made.rglob("*") if path.is_file()}
    assert names == {*backup.files, backup_manifest.MANIFEST}
    assert [name for name in backup.files if (made / name).read_bytes() != (backup.path / name).read_bytes()] == []
    assert backup_manifest.load(made).files == backup.files
    last = (made / "db/chunk-000001.000000").stat()
    assert (last.st_blocks * 512 < MIB, last.st_mode & 0o077) == (True, 0)


def spoil(path: Path, position: int) -> None:
    path.chmod(0o600)
    with path.open("r+b") as file:
        byte = os.pread(file.fileno(), 1, position)
        os.pwrite(file.fileno(), bytes([byte[0] ^ 1]), position)


def send(source, backup: backup_manifest.Backup, tmp_path: Path, connect=stream, data: str = "none") -> Path:
    there = tmp_path / "there/orders"
    transfer.End("es1", connect).receive(source, str(backup.path), str(there), str(tmp_path / data))
    return there / backup.name


def test_a_backup_comes_whole_and_the_next_one_only_with_what_is_new(connect, node, backup, tmp_path):
    source, here = Counted(connect), str(tmp_path / "here")
    made = transfer.fetch(source, str(backup.path), here, 2, "es2")
    assert made == tmp_path / "here/orders/1-es2-database"
    assert_same(made, backup)
    source.given = 0
    node.write(10)
    for time in "23":
        new = back_up(node.path, tmp_path / "backups", time)
        assert_same(transfer.fetch(source, str(new.path), here, 2, "es2"), new)
    assert source.given < 20_000
    assert sorted(os.listdir(made.parent)) == ["2-es2-database", "3-es2-database"]


@pytest.mark.parametrize("damage", [lambda path: spoil(path, MIB), lambda path: os.truncate(path, MIB)])
def test_a_damaged_file_makes_no_backup_and_is_not_linked_again(connect, backup, tmp_path, damage):
    (backup.path / FIRST).chmod(0o600)
    damage(backup.path / FIRST)
    with pytest.raises(CorruptionError, match=f"{FIRST} is corrupt"):
        transfer.fetch(Counted(connect), str(backup.path), str(tmp_path / "here"), 2, "es2")
    assert os.listdir(tmp_path / "here/orders") == []
    assert store.Store.around(backup.path).damaged_files(backup.name) == [FIRST]
    with pytest.raises(CorruptionError, match=f"{FIRST} is corrupt"):
        send(transfer.Controller(), backup, tmp_path, connect)
    assert os.listdir(tmp_path / "there/orders") == []


def test_a_machine_gets_a_backup_from_another_one(connect, backup, tmp_path):
    stale = tmp_path / f"there/orders/.notes/{backup.name}.failed"
    stale.parent.mkdir(parents=True)
    stale.touch()
    made = send(Counted(stream), backup, tmp_path, connect)
    assert_same(made, backup)
    assert (made / backup_manifest.MANIFEST).read_bytes() == (backup.path / backup_manifest.MANIFEST).read_bytes()
    assert sorted(path.name for path in made.parent.iterdir()) == [".notes", backup.name]
    assert not stale.exists()


def test_what_the_log_of_the_machine_has_does_not_travel(connect, node, backup, tmp_path):
    """Its node has written on, and has its own headers, footers and versions of the chunks."""
    node.write(MIB)
    for position in (20, 2 * MIB + 200):
        spoil(node.chunk(0), position)
    node.chunk(0).rename(node.chunk(0).with_suffix(".000001"))
    source = Counted(stream)
    made = send(source, backup, tmp_path, connect, "data")
    assert_same(made, backup)
    assert source.given < 2000
    assert (made / FIRST).stat().st_nlink == 1


@pytest.mark.parametrize("position", [1000, MIB + 128])
def test_a_chunk_with_other_records_is_not_taken_from_the_log(node, backup, tmp_path, position):
    spoil(node.chunk(0), position)
    source = Counted(stream)
    assert_same(send(source, backup, tmp_path, data="data"), backup)
    assert 2 * MIB < source.given < 2 * MIB + 3000


@pytest.mark.parametrize("make", [os.mkfifo, lambda path: path.symlink_to(path.parents[1] / "elsewhere")])
def test_only_plain_files_of_the_node_are_read(node, backup, tmp_path, make):
    node.chunk(0).rename(tmp_path / "elsewhere")
    make(node.chunk(0))
    source = Counted(stream)
    assert_same(send(source, backup, tmp_path, data="data"), backup)
    assert source.given > 2 * MIB


@pytest.mark.parametrize("is_sound", [True, False])
def test_a_file_of_another_backup_is_linked_if_it_has_its_checksum(node, backup, tmp_path, is_sound):
    old = back_up(node.path, tmp_path / "there", "0")
    if not is_sound:
        spoil(old.path / FIRST, 1000)
    source = Counted(stream)
    made = send(source, backup, tmp_path)
    assert (made / FIRST).read_bytes() == (backup.path / FIRST).read_bytes()
    assert ((made / FIRST).samefile(old.path / FIRST), source.given < MIB) == (is_sound, is_sound)


def test_an_interrupted_transfer_goes_on_by_itself(backup, tmp_path, lines):
    source = Counted(stream)
    source.cuts = [MIB * number // 3 for number in range(1, 6)]
    made = transfer.fetch(source, str(backup.path), str(tmp_path / "here"), 2, "es2")
    assert_same(made, backup)
    assert source.given == backup.size
    assert sum("interrupted, resuming in 0 s: es2: the connection ended" in line for line in lines) == 5


@pytest.mark.parametrize("is_sound", [True, False])
def test_the_next_run_goes_on_also_with_a_newer_backup(node, backup, tmp_path, is_sound):
    source, here = Counted(stream), tmp_path / "here"
    source.cuts = [MIB] * 9
    with pytest.raises(ServiceError, match="Run the playbook again"):
        transfer.fetch(source, str(backup.path), str(here), 2, "es2")
    assert store.Store(str(here), "orders").all() == []
    if not is_sound:  # as after a loss of power
        spoil(here / f"orders/.unfinished-fetch/{FIRST}.part", 1000)
    node.write(10)
    source, new = Counted(stream), back_up(node.path, tmp_path / "backups", "2")
    assert_same(transfer.fetch(source, str(new.path), str(here), 2, "es2"), new)
    assert (source.given < 1.1 * MIB) == is_sound
    assert store.Store.around(new.path).damaged_files(new.name) == []


def test_a_source_that_is_cut_off_meanwhile_is_not_asked_for_ever(backup, tmp_path):
    source = Counted(stream)
    source.cuts = [MIB] * 9
    with pytest.raises(ServiceError, match="Run the playbook again"):
        send(source, backup, tmp_path)
    (backup.path / FIRST).chmod(0o600)
    os.truncate(backup.path / FIRST, 1000)
    with pytest.raises(ServiceError, match="is corrupt"):
        send(transfer.Controller(), backup, tmp_path)


@pytest.mark.parametrize("blocks", [0, 2])
def test_a_transfer_ends_when_another_takes_its_directory_and_blames_no_backup(node, backup, tmp_path, blocks):
    """Before it writes, and in the middle of a file."""
    node.scavenge(0)
    node.chunk(0).with_suffix(".000001").rename(node.chunk(0))
    other, rival = back_up(node.path, tmp_path / "others", "2"), Counted(channels.Here)
    rival.cuts = [300_000] * 9

    def begin_the_other() -> None:
        with pytest.raises(ServiceError, match="the connection ended"):
            send(rival, other, tmp_path, channels.Here)

    class Overtaken(channels.Here):
        def run(self, request, payload=()):
            if request["operation"] == "write" and not blocks:
                begin_the_other()
            return super().run(request, self.interrupt(payload))

        def interrupt(self, payload):
            count = 0
            for block in payload:
                yield block
                count += len(block) > 100_000
                if blocks and count == blocks:
                    begin_the_other()

    with pytest.raises((OSError, ServiceError), match="another run has taken"):
        send(transfer.Controller(), backup, tmp_path, Overtaken)
    assert not (tmp_path / "there/orders" / backup.name).exists()
    assert not (tmp_path / "there/orders/.unfinished-es1" / FIRST).exists()
    assert store.Store.around(backup.path).damaged_files(backup.name) == []


def test_a_machine_whose_ssh_ends_in_a_file_gets_the_rest(backup, tmp_path):
    login = 'dd bs=4096 count=200 2>/dev/null | eval "$0"'
    source = Counted(stream)
    assert_same(send(source, backup, tmp_path, lambda: stream(login)), backup)
    assert source.given < 2 * backup.size


@pytest.mark.parametrize(("own_login", "logins"), [(":", ["-o", "-o"]), ("exit 255", ["-o", "-C", "-C"])])
def test_much_goes_without_compression_if_ssh_can_log_in_alone(backup, tmp_path, monkeypatch, own_login, logins):
    monkeypatch.setattr(channels, "OWN_LOGIN_BYTES", MIB)
    ssh = tmp_path / "ssh"
    ssh.write_text(
        '#!/bin/sh\n[ "$1" != -G ] || exec echo ciphers aes256-ctr,aes256-gcm@openssh.com\n'
        '[ "$1" = -C ] || [ "$2" = Ciphers=aes256-gcm@openssh.com,aes256-ctr ] || exit 255\n'
        f'echo "$1" >>$0.log; [ "$1" = -C ] || {own_login}; for last; do :; done; eval "$last"\n'
    )
    ssh.chmod(0o755)
    connection = OpenSSH()
    connection._build_command = lambda *_arguments: [ssh, b"-C"]
    source = Counted(lambda: channels.open_stream(connection, None, PYTHON))
    for length in (MIB, MIB, 1):
        assert sum(map(len, source.read([transfer.Part(str(backup.path / FIRST), 0, length)]))) == length
    assert (tmp_path / "ssh.log").read_text().split() == ["-C", *logins, "-C"]


def test_a_silent_machine_ends_the_transfer(monkeypatch):
    monkeypatch.setattr(channels, "SILENCE_S", 0.1)
    with pytest.raises(channels.Interrupted, match="no answer within"):
        stream("echo es-transfer is ready; exec sleep 600")


def test_a_failed_login_has_its_reason():
    with pytest.raises(channels.Interrupted, match="Permission denied"):
        stream("echo 'Permission denied (publickey).' >&2; exit 255")


def test_an_error_on_the_machine_names_it_and_the_file(connect, tmp_path):
    with pytest.raises(ServiceError, match=f"es2: {tmp_path}/backup.json: No such file"):
        Counted(connect).read_manifest(str(tmp_path))


def test_a_full_disk_of_the_machine_is_a_storage_error(tmp_path):
    (tmp_path / "source").write_bytes(b"events")
    (tmp_path / "target.part").symlink_to("/dev/full")
    with pytest.raises(StorageError, match="No space left"):
        transfer.End("es1", stream).put(
            transfer.Controller(), {f"{tmp_path}/target": sample(tmp_path / "source")}, "es1"
        )
    assert not (tmp_path / "target").exists()


def test_a_backup_that_does_not_fit_is_refused_before_it_travels(backup, tmp_path, monkeypatch):
    monkeypatch.setattr(node_copy, "RESERVE_BYTES", 2**60)
    source = Counted(stream)
    with pytest.raises(StorageError, match="set eventstore_backup_dir"):
        send(source, backup, tmp_path)
    assert (source.given, os.listdir(tmp_path / "there/orders")) == (0, [])


def test_sudo_gets_its_password_once(backup, tmp_path):
    sudo = tmp_path / "sudo"
    sudo.write_text(SUDO)
    sudo.chmod(0o755)
    become = become_loader.get("sudo")
    become.set_options(direct={"become_exe": str(sudo), "become_pass": "secret", "become_user": "root"})
    assert_same(send(transfer.Controller(), backup, tmp_path, lambda: stream(become=become)), backup)
    become.set_option("become_pass", "wrong")
    with pytest.raises(ServiceError, match="password of sudo is wrong"):
        stream(become=become)
    become.set_options(direct={"become_exe": "/no/sudo", "become_user": "deploy"})
    assert stream(become=become), "the user of the login needs no sudo"


def test_memory_does_not_grow_with_a_file(tmp_path):
    Database(tmp_path / "data", 24 * MIB).write(25 * MIB)
    backup = back_up(tmp_path / "data", tmp_path / "backups", "1")
    tracemalloc.start()
    try:
        send(Counted(stream), backup, tmp_path)
        assert tracemalloc.get_traced_memory()[1] < 6 * MIB
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("fault", ["changed", "short", "missing"])
def test_a_corrupt_file_gets_no_name_and_the_others_arrive(tmp_path: Path, fault: str) -> None:
    (tmp_path / "target").mkdir()
    files, content = {}, os.urandom(600_000)
    for name in "abc":
        (tmp_path / name).write_bytes(content)
        files[f"{tmp_path}/target/{name}"] = sample(tmp_path / name)._replace(crc32=zlib.crc32(content))
    (tmp_path / "b").write_bytes(b"changed" + content[7:] if fault == "changed" else content[:100])
    if fault == "missing":
        (tmp_path / "b").unlink()
    assert transfer.Controller().put(transfer.Controller(), files, "es1") == [f"{tmp_path}/target/b"]
    assert {path.name: path.read_bytes() for path in (tmp_path / "target").glob("?")} == {"a": content, "c": content}


@pytest.mark.parametrize("arrived", ["ab", "a"])
def test_the_files_of_a_restore_resume_until_attempts_bring_nothing(tmp_path, arrived):
    (tmp_path / "target").mkdir()
    contents = {name: os.urandom(600_000) for name in "ab"}
    for name, content in contents.items():
        (tmp_path / name).write_bytes(content)
    (tmp_path / "target/a.part").write_bytes(b"what an earlier release has left")
    files = {f"{tmp_path}/target/{name}": sample(tmp_path / name) for name in contents}
    source, receiver = Counted(channels.Here), transfer.End("es1", channels.Here)
    source.cuts = [1, 1_000_000, 1_000_001] if arrived == "ab" else [1_000_000] * 9
    if arrived == "ab":
        assert receiver.put(source, files, "es1") == []
    else:
        with pytest.raises(ServiceError, match="Run the playbook again to resume"):
            receiver.put(source, files, "es1")
    assert {path.name: path.read_bytes() for path in (tmp_path / "target").glob("?")} == {
        name: contents[name] for name in arrived
    }


def test_a_transfer_says_why_it_sends_a_file_or_does_not(node, backup, tmp_path):
    source, here, lines = Counted(channels.Here), str(tmp_path / "here"), []
    transfer.fetch(source, str(backup.path), here, 2, "es2")
    node.write(10)
    new = back_up(node.path, tmp_path / "backups", "2")
    with explanations.report_to(lines.append):
        transfer.fetch(source, str(new.path), here, 2, "es2")
    by_decision = {line.split()[0]: line for line in lines}
    assert FIRST in by_decision["linked"]
    assert by_decision["linked"].endswith(": also in another backup on the controller")
    assert by_decision["copied"].startswith("copied locally db/chunk-000001.000000: the same records")
    assert "db/writer.chk" in by_decision["transferring"]


@pytest.mark.parametrize(("fault", "count"), [("", 60), ("record", 50), ("connection", 0)])
def test_an_export_over_a_stream_has_each_readable_event_once_or_nothing(tmp_path, fault, count):
    writer, texts = logs.Writer(tmp_path, chunk_size=16 * MIB), [os.urandom(100_000).hex() for _event in range(60)]
    writer.elect()
    positions = []
    for number, text in enumerate(texts):
        positions.append(writer.position)
        writer.write(b"s", number, text.encode())
    with open(writer.close() / "chunk-000000.000000", "r+b") as chunk:
        os.pwrite(chunk.fileno(), bytes(4 * (fault == "record")), 128 + positions[50])
    request = inspection.Request("orders", str(tmp_path), [str(tmp_path)], since="0", exports=True)
    login = 'eval "$0" | dd bs=4096 count=200 2>/dev/null' if fault == "connection" else None
    file = io.BytesIO()
    export = inspect._Export(file)
    result = export.receive(transfer.End("es2", lambda: stream(login)), request)
    assert [json.loads(line)["data"] for line in file.getvalue().splitlines()] == texts[:count]
    assert (result.summary["events"] if result else 0) == export.count == count


# ----------------------------------------------------------------------------------------------------------------------
# When a transfer resumes, gives up, condemns a backup or deletes one. Both ends run in this process.

CHUNK = "db/chunk-000000.000000"


class Source(transfer.Controller):
    """Each attempt is interrupted after the next number of bytes in ``limits``. ``given``: the bytes of all."""

    def __init__(self, *limits: int) -> None:
        super().__init__()
        self.limits, self.given = list(limits), 0

    def read(self, parts: t.Sequence[transfer.Part]) -> t.Iterator[bytes]:
        room = self.limits.pop(0) if self.limits else sys.maxsize
        for block in super().read(parts):
            self.given += len(block[:room])
            yield from filter(None, [block[:room]])
            room -= len(block)
            if room < 0:
                raise channels.Interrupted("the connection ended")


@pytest.fixture
def pauses(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    found: list[float] = []
    for name in ("fsync", "fdatasync"):
        monkeypatch.setattr(os, name, lambda _descriptor: None)
    monkeypatch.setattr(procfs, "all_pids", list)
    monkeypatch.setattr(transfer, "time", SimpleNamespace(sleep=found.append, monotonic=float))
    monkeypatch.setattr(transfer, "show", str)
    return found


@pytest.fixture
def small_backup(tmp_path: Path) -> Backup:
    Database(tmp_path / "data", 8000).write(5000)
    return back_up(tmp_path / "data", tmp_path / "backups", "1")


def fetch(backup: Backup, source: Source | None = None, keep: int = 1) -> Path:
    return transfer.fetch(source or Source(), str(backup.path), str(backup.path.parents[2] / "here"), keep, "es2")


def interrupt(backup: Backup) -> Path:
    with pytest.raises(ServiceError, match="Run the playbook again"):
        fetch(backup, Source(1000, 0, 0, 0))
    return backup.path.parents[2] / f"here/orders/.unfinished-fetch/{CHUNK}.part"


def list_damaged(backup: Backup) -> list[str]:
    return store.Store.around(backup.path).damaged_files(backup.name)


@pytest.mark.usefixtures("pauses")
def test_an_older_backup_is_deleted_only_after_a_whole_one_has_arrived(small_backup: Backup, tmp_path: Path) -> None:
    old, new = fetch(small_backup), back_up(tmp_path / "data", tmp_path / "backups", "2")
    (old.parent / ".unfinished-other").mkdir()
    (new.path / "backup.json").write_text(dataclasses.replace(new, files={CHUNK: new.files[CHUNK]}).to_text())
    with pytest.raises(CorruptionError, match="incomplete"):
        fetch(new)
    assert old.exists()
    (new.path / "backup.json").write_text(new.to_text())
    assert sorted(os.listdir(fetch(new))) == ["backup.json", "db", "index"]
    assert os.listdir(old.parent) == [new.name]


@pytest.mark.usefixtures("pauses")
@pytest.mark.parametrize("has_failed", [False, True])
def test_the_last_backup_is_linked_unread_unless_it_has_failed(
    small_backup: Backup, tmp_path: Path, has_failed: bool
) -> None:
    old = back_up(tmp_path / "data", tmp_path / "here", "0")
    flip(old.path / CHUNK, 300)
    if has_failed:
        store.Store.around(old.path).note_failure(old.name)
    inode = (old.path / CHUNK).stat().st_ino
    assert ((fetch(small_backup) / CHUNK).stat().st_ino == inode) != has_failed


@pytest.mark.usefixtures("pauses")
def test_a_transfer_resumes_for_as_long_as_it_advances(small_backup: Backup, pauses: list[float]) -> None:
    source = Source(*[1000] * 5)
    assert read_files(fetch(small_backup, source) / "db") == read_files(small_backup.path / "db")
    assert (source.given, pauses) == (small_backup.size, [transfer.PAUSE_S] * 5)


@pytest.mark.usefixtures("pauses")
def test_a_transfer_gives_up_if_the_receiver_keeps_losing_what_has_arrived(
    small_backup: Backup, tmp_path: Path
) -> None:
    def lose_progress(_seconds: float) -> None:
        for part in tmp_path.rglob("*.part"):
            if part.stat().st_size > 1000:
                part.unlink()

    with mock.patch.object(transfer.time, "sleep", lose_progress), pytest.raises(ServiceError, match="again"):
        fetch(small_backup, Source(*[1000] * 9))


@pytest.mark.usefixtures("pauses")
def test_damage_at_the_receiver_does_not_condemn_the_backup(small_backup: Backup) -> None:
    flip(interrupt(small_backup), 300)
    assert (read_files(fetch(small_backup) / "db"), list_damaged(small_backup)) == (
        read_files(small_backup.path / "db"),
        [],
    )


@pytest.mark.usefixtures("pauses")
@pytest.mark.parametrize("is_resumed", [False, True])
def test_a_damaged_backup_is_marked_and_only_its_copy_is_deleted(
    small_backup: Backup, tmp_path: Path, is_resumed: bool
) -> None:
    flip(small_backup.path / CHUNK, 300)
    if is_resumed:
        interrupt(small_backup)
        os.truncate(small_backup.path / CHUNK, 2000)
    source, before = Source(), read_files(small_backup.path)
    with pytest.raises(CorruptionError):
        fetch(small_backup, source)
    assert (list_damaged(small_backup), os.listdir(tmp_path / "here/orders"), read_files(small_backup.path)) == (
        [CHUNK],
        [],
        before,
    )
    assert source.given <= small_backup.size


@pytest.mark.usefixtures("pauses")
def test_a_file_that_ends_early_condemns_only_a_piece(small_backup: Backup, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Source, "read", lambda *_any: iter(()))
    interrupt(small_backup)
    assert list_damaged(small_backup) == []
    assert transfer.list_corrupt(Source(), {CHUNK: sample(small_backup.path / CHUNK)}, "es1") == [CHUNK]


@pytest.mark.usefixtures("pauses")
def test_a_full_disk_keeps_what_has_arrived_and_a_reserve_for_the_node(small_backup: Backup, tmp_path: Path) -> None:
    part = interrupt(small_backup)
    with mock.patch.object(shutil, "disk_usage", return_value=SimpleNamespace(free=small_backup.size - 1001)) as usage:
        with pytest.raises(StorageError, match=r"needs [^,]*Add space, or set eventstore_backup_fetch"):
            fetch(small_backup)
        assert part.exists()
        usage.return_value.free += 1
        fetch(small_backup)
        usage.return_value.free = small_backup.size + node_copy.RESERVE_BYTES - 1
        with pytest.raises(StorageError, match=r"and the node .* eventstore_backup_dir"):
            transfer.Controller().receive(
                Source(), str(small_backup.path), str(tmp_path / "host"), str(tmp_path / "data")
            )
    assert os.listdir(tmp_path / "host") == []


@pytest.mark.usefixtures("pauses")
@pytest.mark.parametrize("index", [None, "elsewhere"])
def test_a_host_takes_the_files_that_its_node_has(tmp_path: Path, index: str | None) -> None:
    node, source = Database(tmp_path / "data", 8000), Source()
    node.write(5000)
    node.add_table()
    next(node.path.glob("index/*-*")).write_bytes(sign(bytes(5000)))
    backup = back_up(node.path, tmp_path / "backups", "1")
    moved = index and str((node.path / "index").rename(tmp_path / index))
    transfer.Controller().receive(source, str(backup.path), str(tmp_path / "host"), str(node.path), moved)
    assert (read_files(tmp_path / "host" / backup.name), source.given < 1000) == (read_files(backup.path), True)


@pytest.mark.usefixtures("pauses")
def test_a_corrupt_piece_replaces_no_file_and_marks_only_a_backup(small_backup: Backup, tmp_path: Path) -> None:
    piece, target = sample(small_backup.path / CHUNK), tmp_path / "target"
    target.write_text("old")
    for corrupt, marked in ((piece._replace(tail=""), []), (piece._replace(crc32=1), [CHUNK])):
        assert transfer.copy_pieces(Source(), Source(), {CHUNK: corrupt}, {str(target): CHUNK}, "es1") == [CHUNK]
        assert (target.read_text(), list_damaged(small_backup)) == ("old", marked)


@pytest.mark.usefixtures("pauses")
def test_pieces_resume_in_requests_that_the_connection_can_carry(tmp_path: Path) -> None:
    class Narrow(channels.Here):
        write_bytes = 4

        def run(self, request: t.Any, payload: t.Iterable[bytes] = ()) -> t.Any:
            sizes.append([part.length for part in request["parts"]])
            return super().run(request, list(payload))  # it is uploaded before the agent starts

    sizes: list[list[int]] = []
    contents = {"a": b"1234", "b": b"567890", "c": b"", "d": b"x"}
    for name, content in contents.items():
        (tmp_path / name).write_bytes(content)
    files = {f"{tmp_path}/{name}-copy": sample(tmp_path / name) for name in contents}
    (tmp_path / "c").unlink()  # an empty file is not read
    assert transfer.End("es1", Narrow).put(Source(), files, "es1") == []
    assert (sizes, [Path(path).read_bytes() for path in files]) == ([[4], [4], [2, 0, 1]], list(contents.values()))
    assert Source().put(Source(0, 0, 4, 0, 6, 0), files, "es1") == []
    with pytest.raises(ServiceError, match="Run the playbook again"):
        Source().put(Source(0, 0, 0), files, "es1")
    assert transfer.End("es1", lambda: pytest.fail("there is nothing to send")).put(Source(), {}, "es1") == []
    (tmp_path / "d").write_text("!")
    assert transfer.End("es1", Narrow).put(Source(), files, "es1") == [f"{tmp_path}/d-copy"]


@pytest.mark.usefixtures("pauses")
@pytest.mark.parametrize(("name", "kind"), [("ENOSPC", StorageError), ("EBUSY", ServiceError)])
def test_an_error_of_a_host_is_raised(name: str, kind: type[Exception]) -> None:
    channel = mock.Mock(run=lambda *_any: [b"error", {"error": "failed", "errno": name, "where": "/file"}])
    with pytest.raises(kind, match="es1: /file: failed") as raised:
        transfer.End("es1", lambda: channel).read_manifest("/")
    assert raised.type is kind


@pytest.mark.usefixtures("pauses")
def test_a_host_that_cannot_be_asked_does_not_count_as_lacking_a_backup() -> None:
    answers = [
        {"rc": rc, "stdout": text, "stderr": "denied"} for rc, text in ((0, "there\r\n"), (0, "missing"), (1, ""))
    ]
    machine = transfer.Machine(mock.Mock(target="es1", run_command=lambda _command: answers.pop(0)))
    assert [machine.has("/b"), machine.has("/b")] == [True, False]
    with pytest.raises(ServiceError, match="denied"):
        machine.has("/b")


@pytest.mark.usefixtures("pauses")
@pytest.mark.parametrize(("plugin", "is_posix"), [("ssh", True), ("ssh", False), ("paramiko", True)])
def test_only_openssh_to_a_posix_host_gives_a_stream(
    monkeypatch: pytest.MonkeyPatch, plugin: str, is_posix: bool
) -> None:
    connection = SimpleNamespace(plugin=plugin, become=None)
    monkeypatch.setattr(transfer.ansible_internals, "is_openssh", lambda it: it and it.plugin == "ssh")
    monkeypatch.setattr(channels, "open_stream", lambda *_any: channels.Here())
    monkeypatch.setattr(
        transfer, "Login", lambda *_any: mock.Mock(is_remote_posix=is_posix, connection=lambda: connection)
    )
    action = mock.Mock(connection=connection, variables={"hostvars": {}}, resolve=lambda value: value)
    assert bool(transfer.reach(action, "es2")) == (plugin == "ssh" and is_posix)
    assert isinstance(transfer.Machine(action).channel, channels.Here if plugin == "ssh" else channels.Commands)
