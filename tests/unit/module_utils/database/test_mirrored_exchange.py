# SPDX-License-Identifier: GPL-3.0-or-later
"""An exchange on a host whose files are known only as of the last look, as on Windows."""

from __future__ import annotations

import contextlib
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.eventstore.cluster.plugins.module_utils.database import exchange, move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import LocalDisk
from tests.unit.module_utils.database.test_exchange_states import NEW, OLD, STAGED, WRITER, leave
from tests.unit.module_utils.database.test_gate_refusals import CHUNK, create, list_files


class MirroredDisk(LocalDisk):
    """Changes the files in ``host``. As with ``WindowsDisk``, ``move_all`` shows in the mirror only after a look."""

    is_local = False

    def __init__(self, folder: Path) -> None:
        self.host, self.mirror = folder / "host", folder / "mirror"
        self.data_dirs = move_aside.locate_data_directories(str(self.mirror), "index")

    def locate(self, path: Path) -> Path:
        return self.host / path.relative_to(self.mirror)

    def look(self, directory: Path, pattern: str = "") -> None:
        for path in filter(Path.is_file, list(directory.glob("*"))):
            path.unlink()
        for path in self.locate(directory).glob("*"):
            directory.mkdir(exist_ok=True)
            if path.is_dir():
                (directory / path.name).mkdir(exist_ok=True)
            else:
                (directory / path.name).write_bytes(path.read_bytes() if pattern and path.match(pattern) else b"")

    def look_at_file(self, path: Path) -> None:
        shutil.copy(self.locate(path), path)

    def look_at_log(self, db: Path) -> None:
        self.look(db, "*.chk")

    def look_at_index(self, index: Path) -> None:
        self.look(index, "indexmap")

    def make_directories(self, *paths: Path, **_options: object) -> None:
        for path in (*paths, *map(self.locate, paths)):
            path.mkdir(parents=True, exist_ok=True)

    @contextlib.contextmanager
    def open_directories(self, paths: t.Mapping[str, Path]) -> t.Iterator[dict[str, Path]]:
        self.make_directories(*paths.values())
        yield dict(paths)

    def write(self, path: Path, content: bytes, **_options: object) -> None:
        self.locate(path).write_bytes(content)
        path.write_bytes(content)

    def move(self, source: Path, target: Path) -> None:
        super().move(self.locate(source), self.locate(target))
        source.rename(target)

    def move_all(self, source: Path, target: Path, names: t.Sequence[str]) -> None:
        for name in names:
            super().move(self.locate(source / name), self.locate(target / name))

    def remove_notes(self, directory: Path, names: t.Sequence[str]) -> None:
        for name in names:
            self.locate(directory / name).unlink(missing_ok=True)
            (directory / name).unlink(missing_ok=True)

    def remove_scratch(self, directory: Path) -> None:
        shutil.rmtree(self.locate(directory))
        shutil.rmtree(directory)


@pytest.fixture
def disk(tmp_path: Path) -> MirroredDisk:
    return MirroredDisk(tmp_path)


def resume(disk: MirroredDisk) -> str:
    move_aside.look(disk.data_dirs, disk)
    for found in exchange.find_all(disk.data_dirs, disk):
        found.look()
    return exchange.settle(disk.data_dirs, disk)


def test_the_new_files_arrive_and_can_be_read_at_once(disk: MirroredDisk) -> None:
    create(disk.host, WRITER, CHUNK, "index/indexmap")
    resume(disk)
    staged = exchange.begin(disk.data_dirs, "b", disk)
    disk.locate(staged.staging["db"] / CHUNK).write_text("new")
    disk.locate(staged.staging["index"] / "indexmap").write_text("new")
    staged.seal(exchange.Journal("b", [f"db/{CHUNK}", "index/indexmap"]), 7)
    assert list_files(disk.locate(Path(staged.finish()))) == {WRITER, CHUNK}
    assert (disk.host / CHUNK).read_text() == (disk.mirror / "index/indexmap").read_text() == "new"
    assert (disk.mirror / WRITER).read_bytes() == (7).to_bytes(8, "little")


def test_an_exchange_that_has_begun_is_finished_although_a_start_has_left_files(disk: MirroredDisk) -> None:
    leave(disk.host, [WRITER, f"{OLD}/{WRITER}", *STAGED])
    assert resume(disk)
    assert (disk.host / CHUNK).read_text() == f"{NEW}/{CHUNK}"


def test_old_data_that_were_not_listed_yet_are_not_deleted_as_empty(disk: MirroredDisk) -> None:
    files = {WRITER, CHUNK, f"{OLD}/{WRITER}", f"index/{OLD}/indexmap"}
    leave(disk.host, files)
    assert not resume(disk)
    assert list_files(disk.host) == files


def test_an_interrupted_move_aside_is_finished_and_replaces_nothing(disk: MirroredDisk) -> None:
    leave(disk.host, [WRITER, CHUNK, "index/indexmap", f"{OLD}/{WRITER}"])
    move_aside.put_aside(str(disk.mirror), "index", disk, name=OLD)
    assert list_files(disk.host) == {f"{OLD}/{WRITER}", f"{OLD}/{WRITER}~", f"{OLD}/{CHUNK}", f"index/{OLD}/indexmap"}
    assert (disk.host / OLD / WRITER).read_text() == f"{OLD}/{WRITER}"
