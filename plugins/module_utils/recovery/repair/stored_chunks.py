# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads the repository's copies of a node's corrupt chunks, which a repair then judges like those of a backup."""

from __future__ import annotations

import contextlib
import os
import tempfile
import typing as t
from pathlib import Path

from ...database import chunk_files, gate
from ...database.file_key import FileKey
from ...database.move_aside import DB
from ..backup import node_copy, store
from ..repository import download, storage
from ..repository.manifest import Manifest
from . import examination
from .types import list_chunk_numbers

if t.TYPE_CHECKING:
    from .types import Copy

_MOST_VERSIONS = 3  # of the same chunks, as backups from before and after a scavenge have them


def offer(repository: storage.Repository, own: Copy, directory: Path) -> list[Copy]:
    """Download the corrupt chunks of ``own`` from the newest backups that differ in them, and verify them."""
    numbers = list_chunk_numbers(file for file in own.files.chunks if file.fault)
    listed = [each.backup for each in reversed(repository.list_backups().backups)]
    names = [backup.name for backup in listed if not own.database or backup.database == own.database]
    copies: list[Copy] = []
    seen = set()
    for manifest in repository.read_manifests(names):
        if not isinstance(manifest, Manifest) or len(copies) == _MOST_VERSIONS:
            continue
        keys = _list_chunks(manifest, numbers)
        contents = frozenset(manifest.objects[key].sha256 for key in keys)
        if keys and contents not in seen:
            seen.add(contents)
            copies.append(_offer_backup(repository, manifest, keys, own, directory / manifest.backup.name))
    return copies


def _list_chunks(manifest: Manifest, numbers: t.Iterable[int]) -> list[str]:
    """List the keys of the files that hold these chunks in a backup. A merged file is named by its first chunk."""
    names = chunk_files.select_newest(FileKey.parse(key).name for key in manifest.backup.files)
    firsts = {max((first for first in names if first <= number), default=-1) for number in numbers}
    return [str(FileKey(DB, names[first])) for first in sorted(firsts) if first in names]


def _offer_backup(repository: storage.Repository, manifest: Manifest, keys: list[str], own: Copy, path: Path) -> Copy:
    """Download some chunks of a backup into a new directory, and return them as a copy to repair from."""
    backup = manifest.backup
    (path / DB).mkdir(0o700, parents=True)
    node_copy.require_space(path, sum(backup.files[key].used for key in keys))
    lost = download.Downloader(repository, manifest).download(keys, path / DB)
    entry = store.ListedBackup(
        path=path,
        node=backup.node,
        time=backup.time,
        database=backup.database,
        sequence=backup.sequence,
        position=backup.position,
        size=None,
        history=backup.history,
        cut_of=backup.cut_of,
        is_empty=backup.is_empty,
        read_status=store.Status,
    )
    copy = examination.offer_backup(own.host, entry, own, [path / key for key in keys if key not in lost], [])
    copy.is_stored = True
    return copy


@contextlib.contextmanager
def open_directory(backups: store.Store, node: str, *, check: bool) -> t.Iterator[Path]:
    """Yield an empty directory for the downloads of a node's repair. Only in a dry run is it deleted afterwards."""
    if check:
        with tempfile.TemporaryDirectory(prefix="eventstore-repair-", dir=download.locate_temporary_files()) as name:
            yield Path(name)
        return
    remove_directory(backups, node)
    backups.create()
    _locate(backups, node).mkdir(0o700)
    yield _locate(backups, node)


def remove_directory(backups: store.Store, node: str) -> None:
    """Delete the downloads of a node's repair."""
    if os.path.isdir(_locate(backups, node)):
        gate.remove_scratch(_locate(backups, node))


def _locate(backups: store.Store, node: str) -> Path:
    """Return the directory of the downloads. It is named like an unfinished backup, which the next backup deletes."""
    return backups.path / f"{store.UNFINISHED}repair-{node}"
