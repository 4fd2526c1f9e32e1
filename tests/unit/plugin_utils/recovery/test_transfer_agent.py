# SPDX-License-Identifier: GPL-3.0-or-later
"""What the receiver of a transfer keeps, links, replaces and deletes. It runs in this process, on small files."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import io
import json
import os
import sys
import typing as t
import zipfile
import zlib
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.eventstore.cluster.plugins.plugin_utils.recovery import transfer_agent as agent

NAME, CONTENT = "db/chunk-000000.000000", bytes(range(256)) * 16


def describe(content: bytes, unused: int = 0) -> list[int]:
    return [len(content) + unused, len(content), zlib.crc32(content)]


def put(path: Path, content: bytes) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    return path


def run(operation: str, blocks: t.Iterable[bytes] = (), **request: object) -> list[t.Any]:
    output = agent.OPERATIONS[operation](request, agent.Feed(blocks))
    return [item for item in output if isinstance(item, bytes) or "checked" not in item]


class Receiver:
    """A host that gets a backup with these ``files``. ``synced``: the name and the size of what it has synced."""

    def __init__(self, folder: Path) -> None:
        self.backups, self.data = folder / "backups", folder / "data"
        self.directory, self.files = self.backups / ".unfinished", {NAME: describe(CONTENT)}
        self.synced: list[tuple[str, int | None]] = []

    def sync(self, descriptor: int) -> None:
        path = Path(os.readlink(f"/proc/self/fd/{descriptor}"))
        self.synced.append((path.name, path.stat().st_size if path.is_file() else None))

    def ask(self, operation: str, blocks: t.Iterable[bytes] = (), **more: object) -> list[t.Any]:
        request = {
            "directory": str(self.directory),
            "rooms": {"db": str(self.data)},
            "manifest": "backup.json",
            "trusted": {},
        }
        return run(operation, blocks, **{**request, "files": self.files, "digest": agent.digest(self.files), **more})

    def begin(self, **more: object) -> t.Any:
        return self.ask("begin", **more)[-1]

    def write(self, content: bytes = CONTENT, start: int = 0) -> list[t.Any]:
        return self.ask("write", [content], parts=[(NAME, start, len(content))])

    def publish(self) -> None:
        self.ask("publish", [b"new"], length=3, name="b", data=str(self.data), notes=str(self.backups / ".notes/b"))

    def add_backup(self, name: str, content: bytes = CONTENT, listed: bytes = CONTENT) -> Path:
        put(self.backups / name / "backup.json", json.dumps({"files": {NAME: describe(listed)}}).encode())
        return put(self.backups / name / NAME, content)

    def reuse(self) -> list[t.Any]:
        return self.ask("reuse", [CONTENT[at : at + size] for at, size in agent.locate_samples(4096)], names=[NAME])

    def read(self) -> dict[str, bytes]:
        return {f"db/{path.name}": path.read_bytes() for path in self.directory.glob("db/*")}


@pytest.fixture
def receiver(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Receiver:
    found = Receiver(tmp_path)
    monkeypatch.setattr(os, "fsync", found.sync)
    return found


def test_a_source_tells_a_lost_file_from_other_errors(tmp_path: Path) -> None:
    path, missing = str(put(tmp_path / "file", b"events")), str(tmp_path / "missing")
    parts = [(path, 0, None), (path, 1, 2), (path, 2, 4), (path, 2, 5), (path, 0, 1)]
    assert run("read", parts=parts) == [b"events", b"ve", b"ents", {"short": path}]
    assert run("read", parts=[(missing, 0, 1)]) == [{"short": missing}]
    for part in ((missing, 0, None), (str(tmp_path), 0, 1)):
        with pytest.raises((FileNotFoundError, IsADirectoryError)):
            run("read", parts=[part])


@pytest.mark.parametrize("first", [0, 1, 4095])
def test_a_file_gets_its_name_only_when_it_is_whole_intact_and_synced(receiver: Receiver, first: int) -> None:
    receiver.files = {NAME: describe(CONTENT, unused=4)}
    for content, reply, files in (
        (b"!" + CONTENT[1:], "damaged", {}),
        (CONTENT, "arrived", {NAME: CONTENT + bytes(4)}),
    ):
        receiver.begin()
        assert (receiver.write(content[:first]), receiver.begin()["missing"]) == ([], {NAME: first})
        assert (receiver.write(content[first:], first), receiver.read()) == ([{reply: NAME}], files)
    assert receiver.synced == [("chunk-000000.000000.part", 4100)]


def test_a_checksum_of_zero_is_compared_too(receiver: Receiver) -> None:
    receiver.files[NAME][2] = 0
    receiver.begin()
    assert receiver.write() == [{"damaged": NAME}]


def test_only_the_leftovers_that_this_backup_can_use_are_kept(receiver: Receiver) -> None:
    receiver.files = {f"db/{name}": describe(b"12") for name in "abcdef"}
    receiver.begin()
    for name in ("a", "a.part", "b.part", "c", "d.part", "f.copy", "other"):
        put(receiver.directory / "db" / name, b"12")
    put(receiver.directory / "db/e.part", b"123")
    receiver.files |= dict.fromkeys(("db/c", "db/d"), describe(b"34"))
    with mock.patch.object(Path, "write_text", side_effect=InterruptedError), pytest.raises(InterruptedError):
        receiver.begin()
    found = receiver.begin()
    assert (sorted(receiver.read()), found["kept"]) == (["db/a", "db/b.part"], ["db/a"])
    assert found["missing"] == {"db/b": 2, "db/c": 0, "db/d": 0, "db/e": 0, "db/f": 0}


@pytest.mark.parametrize(
    ("content", "listed", "trusted", "is_linked"),
    [
        (CONTENT, CONTENT, [], True),
        (CONTENT[::-1], CONTENT, [], False),
        (CONTENT[:-1], CONTENT, [], False),
        (CONTENT[::-1], CONTENT, [NAME], True),
        (CONTENT + b"!", CONTENT, [NAME], False),
        (b"other", b"other", [NAME], False),
    ],
    ids=["intact", "corrupt", "short", "trusted", "long", "another file"],
)
def test_the_newest_backup_with_the_same_file_supplies_it(
    receiver: Receiver, content: bytes, listed: bytes, trusted: list[str], is_linked: bool
) -> None:
    receiver.begin()
    receiver.write(CONTENT[:9])
    older, newer = receiver.add_backup("1"), receiver.add_backup("2", content, listed)
    assert (receiver.begin(trusted={"2": trusted})["missing"], list(receiver.read())) == ({}, [NAME])
    assert (receiver.directory / NAME).samefile(newer if is_linked else older)
    assert newer.read_bytes() == content


def test_only_large_files_that_are_not_begun_are_looked_for_among_the_data(receiver: Receiver) -> None:
    receiver.files |= {"db/small": describe(CONTENT[1:]), "db/table1": describe(CONTENT)}
    for name in ("chunk-000000.000002", "small", "table2"):
        put(receiver.data / name, CONTENT)
    assert receiver.begin()["similar"] == [NAME]
    receiver.write(CONTENT[:9])
    assert receiver.begin()["similar"] == []


def test_a_chunk_is_built_only_from_a_copy_with_the_same_records(receiver: Receiver) -> None:
    receiver.begin()
    corrupt = put(receiver.data / "chunk-000000.000001", CONTENT[:200] + b"!" + CONTENT[201:])
    os.link(corrupt, corrupt.with_suffix(".000002"))
    put(corrupt.with_suffix(".000003"), CONTENT[::-1])
    own = receiver.add_backup("1", CONTENT[:3000])
    assert (receiver.reuse(), receiver.read()) == ([], {})
    own.write_bytes(b"!" + CONTENT[1:-1] + b"!")
    assert (receiver.reuse(), receiver.read()) == ([{"reused": NAME}], {NAME: CONTENT})
    assert own.read_bytes()[:1] == b"!"


def test_a_device_is_no_copy_of_a_chunk() -> None:
    assert list(agent._open_matching_files(["/dev/zero"], 4096, bytes(agent.END_BYTES))) == []


def test_the_order_of_its_files_does_not_make_it_another_backup() -> None:
    assert (
        agent.digest({"a": [1], "b": [2]}) == agent.digest({"b": [2], "a": [1]}) != agent.digest({"a": [2], "b": [1]})
    )


def test_only_the_transfer_that_has_the_directory_changes_or_deletes_it(receiver: Receiver) -> None:
    receiver.begin()
    receiver.write()
    for operation in ("write", "reuse", "publish", "discard"):
        with pytest.raises(OSError, match="another run has taken"):
            receiver.ask(operation, digest="another", name="b")
    assert receiver.read() == {NAME: CONTENT}
    receiver.add_backup("1")
    receiver.ask("discard")
    assert os.listdir(receiver.backups) == ["1"]


@pytest.mark.parametrize("rival", [{}, {f"{NAME}.part": b"other"}])
def test_a_write_keeps_cleanups_out_and_does_not_finish_the_file_of_a_rival(
    receiver: Receiver, rival: dict[str, bytes]
) -> None:
    def interfere() -> t.Iterator[bytes]:
        descriptor = os.open(receiver.directory, os.O_RDONLY)
        with pytest.raises(BlockingIOError):
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        os.close(descriptor)
        (receiver.directory / f"{NAME}.part").unlink()
        for name, content in rival.items():
            put(receiver.directory / name, content)
        yield CONTENT

    receiver.begin()
    with pytest.raises(OSError, match="another run has taken"):
        receiver.ask("write", interfere(), parts=[(NAME, 0, 4096)])
    assert receiver.read() == rival


def test_a_backup_is_published_whole_synced_and_without_the_notes_of_an_earlier_one(receiver: Receiver) -> None:
    receiver.data.mkdir()
    descriptors = set(os.listdir("/proc/self/fd"))
    receiver.begin()
    for name in ("b.failed", "b2.failed", "b2.failed"):
        run("note", path=str(receiver.backups / ".notes" / name), line="x")
    with pytest.raises(FileNotFoundError):
        receiver.publish()
    receiver.write()
    with mock.patch.object(os, "chown") as chown:
        receiver.publish()
    owner = receiver.data.stat()
    chown.assert_called_with(receiver.directory / NAME, owner.st_uid, owner.st_gid, follow_symlinks=False)
    assert receiver.synced[1:] == [("backup.json", 3), ("db", None), (".unfinished", None), ("backups", None)]
    assert sorted(os.listdir(receiver.backups / "b")) == ["backup.json", "db"]
    assert [path.read_text() for path in receiver.backups.glob(".notes/*")] == ["x\nx\n"]
    assert set(os.listdir("/proc/self/fd")) <= descriptors


@pytest.mark.parametrize("is_backup", [True, False])
def test_a_directory_of_that_name_is_never_replaced(receiver: Receiver, is_backup: bool) -> None:
    receiver.begin()
    receiver.write()
    there = [
        put(receiver.backups / name, b"old") for name in (".notes/b.failed", "b/backup.json" if is_backup else "b/x")
    ]
    with contextlib.nullcontext() if is_backup else pytest.raises(OSError, match=r"not empty|exists"):
        receiver.publish()
    assert ([path.read_bytes() for path in there], receiver.directory.exists()) == ([b"old"] * 2, not is_backup)


@pytest.mark.usefixtures("receiver")
def test_a_staged_file_stays_in_the_directory_that_was_checked(tmp_path: Path) -> None:
    target, descriptors = put(tmp_path / "staging/file", b"stale"), set(os.listdir("/proc/self/fd"))
    request: t.Any = {"parts": [(str(target), 0, 3)], "files": {str(target): (3, 3, -1)}}
    with mock.patch.object(os, "geteuid", return_value=-1), pytest.raises(OSError, match="another account"):
        run("write", [b"new"], **request)
    with pytest.raises(EOFError):
        run("write", [b"n"], **request)
    exists = Path.exists
    with mock.patch.object(Path, "exists", lambda path: path.parts[1] != "proc" and exists(path)):  # as on macOS
        assert run("write", [b"mac"], **request) == [{"arrived": str(target)}]

    def move_directory() -> t.Iterator[bytes]:
        target.parent.rename(tmp_path / "moved")
        put(target, b"other")
        yield b"new"

    run("write", move_directory(), **request)
    assert (target.read_bytes(), (tmp_path / "moved/file").read_bytes()) == (b"other", b"new")
    assert set(os.listdir("/proc/self/fd")) <= descriptors


@pytest.mark.parametrize("can_advise", [True, False])
def test_long_work_reports_each_slice_lest_the_host_count_as_silent(
    receiver: Receiver, monkeypatch: pytest.MonkeyPatch, can_advise: bool
) -> None:
    monkeypatch.setattr(agent, "BLOCK_BYTES", 1000)
    monkeypatch.setattr(agent, "SLICE_BYTES", 2000)
    if not can_advise:
        monkeypatch.delattr(os, "posix_fadvise")
    source, file = put(receiver.data / "source", CONTENT), agent.File(*describe(CONTENT))
    blocks, expected = run("read", parts=[(source, 0, None)]), [{"checked": size} for size in (2000, 2000, 96)]
    assert list(agent._append_and_finish(receiver.data / "copy.part", blocks, file)) == expected
    assert list(agent._link_if_intact(source, receiver.data / "link", file, is_trusted=False)) == expected
    assert list(agent._link_if_intact(source, receiver.data / "unread", file, is_trusted=True)) == []


def serve(folder: Path, payload: bytes = b"", **request: object) -> list[object]:
    """Run the agent as a host does, and return its messages, each followed by any bytes."""
    given, output = put(folder / "in", json.dumps(request).encode() + b"\n" + payload), folder / "out"
    with given.open() as stdin, output.open("w") as stdout, mock.patch.multiple(sys, stdin=stdin, stdout=stdout):
        agent.serve()
        frames = [frame.split(b"\n", 1) for frame in output.read_bytes().split(agent.MARK)[1:]]
    assert frames.pop() == [b'{"end": true}', b""]
    return [item for line, data in frames for item in (json.loads(line), data) if item]


def test_a_host_answers_with_bytes_or_text_and_names_its_errors(tmp_path: Path) -> None:
    path = str(put(tmp_path / "file", b"abc"))
    parts = [(path, 0, 3), (path, 0, 4)]
    assert serve(tmp_path, operation="read", parts=parts) == [{"length": 3}, b"abc", {"short": path}]
    assert serve(tmp_path, operation="read", parts=parts, as_text=True) == [{"text": "YWJj"}, {"short": path}]
    errors = {OSError(errno.ENOSPC, "failed", "/file"): ("ENOSPC", "/file"), OSError("failed"): (None, "/backup")}
    for error, (name, where) in errors.items():
        with mock.patch.dict(agent.OPERATIONS, write=mock.Mock(side_effect=error)):
            assert serve(tmp_path, operation="write", directory="/backup") == [
                {"error": "failed", "errno": name, "where": where}
            ]


@pytest.mark.parametrize("lacks_memfd", [False, True])
def test_a_host_runs_a_function_of_the_code_that_it_is_sent(monkeypatch: pytest.MonkeyPatch, lacks_memfd: bool) -> None:
    if lacks_memfd:
        monkeypatch.delattr("os.memfd_create", raising=False)
    code = io.BytesIO()
    with zipfile.ZipFile(code, "w") as archive:
        archive.writestr("sent_code.py", "def echo(params, send): return params")
    request: t.Any = {"length": code.tell(), "module": "sent_code", "function": "echo", "params": {"a": 1}}
    with mock.patch.object(sys, "path", list(sys.path)), mock.patch.dict(sys.path_importer_cache):
        assert run("call", [code.getvalue()], **request) == [{"a": 1}]
    del sys.modules["sent_code"]
