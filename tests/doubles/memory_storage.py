# SPDX-License-Identifier: GPL-3.0-or-later
"""A repository in memory, in which a test can act before each request, and made-up backups for it."""

from __future__ import annotations

import hashlib
import time
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import Backup
from ansible_collections.eventstore.cluster.plugins.module_utils.database.disk import File
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import read_time
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import layout
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.manifest import (
    Manifest,
    StoredFile,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.rclone import Follow, Rclone
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.segments import Segment
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.settings import Settings
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.storage import Repository

if t.TYPE_CHECKING:
    from pathlib import Path

DATABASE = "0a0a0a0a-0000-4000-8000-000000000000"
_FIRST_DAY = 1798761600  # 1 January 2027


class MemoryRclone(Rclone):
    """Keeps the files in a dictionary. ``before`` gets the kind and the path of each request, and may raise."""

    def __init__(self, files: dict[str, bytes], before: t.Callable[[str, str], None]) -> None:
        super().__init__(Settings("memory:"), "orders")
        self.files, self.before = files, before

    def list_files(self, directory: str) -> dict[str, int]:
        self.before("list", directory)
        return {path: len(content) for path, content in self.files.items() if path.startswith(f"{directory}/")}

    def list_files_in(self, directory: str, children: t.Sequence[str]) -> dict[str, int]:
        return {path: size for child in children for path, size in self.list_files(f"{directory}/{child}").items()}

    def list_directories(self, directory: str, depth: int) -> list[str]:
        self.before("list", f"{directory}/")
        parents = {path.rpartition("/")[0] for path in self.files if path.startswith(f"{directory}/")}
        return sorted(path for path in parents if path.count("/") == directory.count("/") + depth)

    def remove_if_empty(self, directory: str) -> None:
        """Like a bucket, this storage has no directories."""

    def download(
        self, paths: t.Iterable[str], target: Path, *, decrypts: bool = True, follow: Follow | None = None
    ) -> None:
        assert decrypts
        assert not follow
        for path in paths:
            self.before("get", path)
            if path in self.files:
                (target / path).parent.mkdir(parents=True, exist_ok=True)
                (target / path).write_bytes(self.files[path])

    def upload(self, source: Path) -> None:
        for file in sorted(source.rglob("*")):
            if file.is_file():
                self.write(str(file.relative_to(source)), file.read_bytes())

    def write(self, path: str, content: bytes) -> None:
        self.before("put", path)
        self.files[path] = content

    def delete(self, paths: t.Iterable[str]) -> None:
        for path in paths:
            self.before("delete", path)
            self.files.pop(path, None)


def connect(files: dict[str, bytes], before: t.Callable[[str, str], None] = lambda _kind, _path: None) -> Repository:
    """Return one host's view of the repository whose content is ``files``."""
    return Repository(MemoryRclone(files, before))


def format_day(day: float) -> str:
    """Return the time of a backup that is made so many days after the first."""
    return time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(_FIRST_DAY + day * 86400))


def count_ticks(day: float) -> int:
    """Return the same time in ticks."""
    return read_time(format_day(day)) or 0


def name_epoch(number: int) -> str:
    """Return the ID of an epoch."""
    return f"0a0a0a0a-0000-4000-8000-{number:012}"


def make_manifest(day: float, contents: t.Iterable[bytes], epoch: int = 0, **fields: t.Any) -> Manifest:
    """Return the manifest of a backup with one chunk for each content. ``fields`` are those of Backup."""
    defaults = {"node": "es1/database", "database": DATABASE, "history": "original"}
    backup = Backup(cluster="orders", version="24.10.14", time=format_day(day), **{**defaults, **fields})
    made = Manifest(backup, {}, name_epoch(epoch), epoch)
    for number, content in enumerate(contents):
        path = f"db/chunk-{number:06}.000000"
        backup.files[path] = File(len(content), len(content), 0)
        made.objects[path] = StoredFile(hashlib.sha256(content).hexdigest())
    return made


def add_backup(files: dict[str, bytes], day: float, epoch: int = 0, **fields: t.Any) -> str:
    """Store the next backup, with a chunk that all share and one of its own, and return its name."""
    sequence = 1 + sum(path.startswith(layout.BACKUPS) for path in files)
    contents = [b"shared", f"only in backup {sequence}".encode()]
    made = make_manifest(day, contents, epoch, **{"sequence": sequence, "position": 1000 * sequence, **fields})
    for content in contents:
        files[locate(content)] = content
    files[layout.locate_manifest(made.backup.name)] = made.to_bytes()
    return made.backup.name


def add_segment(files: dict[str, bytes], start: int, end: int, day: float, **fields: t.Any) -> str:
    """Store a segment, by default of the first epoch, and return its path. ``fields`` are those of Segment."""
    segment = Segment("", 1, DATABASE, 0, name_epoch(0), "none", 0, start, end, count_ticks(day))
    path = segment._replace(**fields).with_new_path().path
    files[path] = b"x"
    return path


def locate(content: bytes, run_id: str = "aa") -> str:
    """Return the path of a copy of some content."""
    return layout.locate_copy(hashlib.sha256(content).hexdigest(), run_id)


def list_broken_backups(files: t.Mapping[str, bytes]) -> list[str]:
    """Return the manifests that name a content which no copy has. Uses none of the product's code."""
    stored = {hashlib.sha256(content).hexdigest() for path, content in files.items() if path.startswith("objects/")}
    broken = []
    for path, content in files.items():
        if path.startswith("backups/") and any(line[:64] not in stored for line in content.decode().splitlines()[1:-1]):
            broken.append(path)
    return broken
