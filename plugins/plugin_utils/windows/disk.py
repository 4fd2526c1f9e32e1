# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a Windows host for backups and restores: read in a mirror, and changed by scripts."""

from __future__ import annotations

import contextlib
import typing as t

from ...module_utils.common.data_files import WRITER
from ...module_utils.database.data_directory import is_known_file
from ...module_utils.database.disk import File, Keep, Space, Wanted
from ...module_utils.host.windows.data_script import Copy
from .mirror import LOG, Mirror, open_mirror
from .work import lock_directory

if t.TYPE_CHECKING:
    from pathlib import Path

    from ..common.windows_host import WindowsHost


@contextlib.contextmanager
def open_directory(host: WindowsHost, directory: str) -> t.Iterator[tuple[WindowsDisk, Path]]:
    """Yield the disk of a host, and the place of one of its directories in a new mirror."""
    with open_mirror(host) as mirror:
        yield WindowsDisk(mirror), mirror.mount(directory)


# ruff: noqa: ARG002 -- the arguments are those of Disk
class WindowsDisk:
    """The ``Disk`` of a Windows host. Files inherit their permissions, and the mirror renews locks and claims."""

    has_holes = is_local = False

    def __init__(self, mirror: Mirror) -> None:
        self.mirror = mirror

    def look(self, directory: Path) -> None:
        self.mirror.look(directory)

    def look_at_file(self, path: Path) -> None:
        self.mirror.pull(path)

    def look_at_log(self, db: Path) -> None:
        self.mirror.look(db, LOG)

    def look_at_index(self, index: Path) -> None:
        self.mirror.look_at_index(index)

    def flush(self) -> None:
        self.mirror.push()

    def measure_space(self, directory: Path) -> Space:
        return Space(self.mirror.get_drive(directory), self.mirror.measure_free_bytes(directory))

    def is_sound(self, path: Path, file: File, keep: Keep) -> bool:
        """Say no: only a copy reads a whole file."""
        return False

    def may_be_linked(self, one: Path, other: Path) -> bool:
        """Say yes: the mirror does not show links."""
        return True

    def name_writers(self, db: Path) -> str:
        return "a process" if self.mirror.is_written(db / WRITER) else ""

    def require_unused(self, directory: Path) -> None:
        """Do nothing: Windows itself moves no file that a node has open."""

    def lock(self, directory: Path, refused: str) -> t.ContextManager[None]:
        return lock_directory(self.mirror, directory, refused)

    def make_directories(self, *paths: Path, like: Path | None = None) -> None:
        self.mirror.make_directories(*paths)

    @contextlib.contextmanager
    def open_directories(self, paths: t.Mapping[str, Path]) -> t.Iterator[dict[str, Path]]:
        self.mirror.make_directories(*paths.values())
        yield dict(paths)

    def write(self, path: Path, content: bytes, *, like: Path | None = None) -> None:
        self.mirror.write(path, content)

    def copy(
        self, source: Path, target: Path, wanted: t.Sequence[Wanted], keep: Keep, *, like: Path | None = None
    ) -> t.Iterator[File]:
        yield from self.mirror.copy(source, target, [Copy(file.name, file.used) for file in wanted])

    def link(self, source: Path, target: Path, names: t.Sequence[str]) -> list[str]:
        return self.mirror.link(source, target, names)

    def move(self, source: Path, target: Path) -> None:
        self.mirror.rename(source, target)

    def move_all(self, source: Path, target: Path, names: t.Sequence[str]) -> None:
        self.mirror.move(source, target, names)

    def remove_notes(self, directory: Path, names: t.Sequence[str]) -> None:
        self.mirror.remove_notes(directory, names)

    def remove_files(self, directory: Path, names: t.Sequence[str]) -> None:
        self.mirror.remove_notes(directory, list(filter(is_known_file, names)))

    def remove_scratch(self, directory: Path) -> None:
        self.mirror.remove_scratch(directory)

    def remove_backup(self, directory: Path) -> bool:
        return self.mirror.remove_backup(directory)
