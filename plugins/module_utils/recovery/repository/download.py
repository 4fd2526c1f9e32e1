# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads the files of a backup from the repository. A file gets its name only if it has the manifest's SHA-256."""

from __future__ import annotations

import contextlib
import errno
import functools
import hashlib
import os
import subprocess
import tempfile
import typing as t
from pathlib import Path

from ...common import meter
from ...common.errors import StorageError, blame_file
from ...database import contents, gate
from . import arrivals, layout
from .settings import STORAGE

if t.TYPE_CHECKING:
    from .layout import Copy
    from .manifest import Manifest
    from .storage import Repository

# One rclone process gets this much, so an interruption loses no more.
BATCH_BYTES = 2 * 1024**3
_BLOCK_BYTES = 1024 * 1024
# A larger file, which can only be an index table, is left to rclone to download in several pieces at once.
_LARGEST_FOLLOWED_BYTES = 1024**3
_SCRATCH = ".download"


class Downloader:
    """Gets the files of one backup. An outage raises StorageError, and is never taken for a damaged file."""

    def __init__(self, repository: Repository, manifest: Manifest) -> None:
        """Prepare the downloads. The objects are listed at their first use."""
        self.repository, self._manifest = repository, manifest
        self._previews: set[Path] = set()

    @functools.cached_property
    def _copies(self) -> dict[str, list[Copy]]:
        """The stored copies of each content, by its SHA-256."""
        return self.repository.list_copies()

    @contextlib.contextmanager
    def open_preview(self) -> t.Iterator[Path]:
        """Yield a temporary directory with room for a few chunks. What is downloaded into it is not synced."""
        with tempfile.TemporaryDirectory(prefix="eventstore-preview-", dir=locate_temporary_files()) as name:
            self._previews.add(Path(name))
            yield Path(name)

    def list_copies(self, key: str) -> list[Copy]:
        """List the stored copies of a file that have its size. Those that have failed a check come last."""
        size = self._manifest.backup.files[key].used
        return [copy for copy in self._copies.get(self._manifest.objects[key].sha256, ()) if copy.size == size]

    def download(self, keys: t.Iterable[str], directory: Path) -> list[str]:
        """Put these files into a directory that lacks them. Return the keys of those that have no intact copy."""
        untried = {key: self.list_copies(key) for key in keys}
        lost = []
        while untried:
            lost += [key for key, copies in untried.items() if not copies]
            untried = {key: copies for key, copies in untried.items() if copies}
            batch = _take_batch(untried)
            for key in self._download_batch(batch, directory):
                del untried[key]
        return lost

    def _download_batch(self, batch: t.Mapping[str, Copy], directory: Path) -> list[str]:
        """Download one copy of each file, and move the intact ones into the directory. Return their keys."""
        arrived, syncs = [], self._previews.isdisjoint((directory, *directory.parents))
        with open_scratch(directory) as scratch, arrivals.Arrivals(scratch / layout.OBJECTS, syncs=syncs) as arriving:
            download_paths(self.repository, {copy.path: copy.size for copy in batch.values()}, scratch, arriving)
            digests = arriving.finish(scratch / copy.path for copy in batch.values())
            for (key, copy), digest in zip(batch.items(), digests):
                if digest == copy.sha256:
                    with blame_file(directory):
                        os.truncate(scratch / copy.path, self._manifest.backup.files[key].size)
                    gate.move(scratch / copy.path, directory / os.path.basename(key))
                    meter.advance(copy.size)
                    arrived.append(key)
                else:
                    self.repository.suspects.add(copy.path)
        return arrived

    def download_ends(self, key: str, target: Path, head: int, tail: int) -> None:
        """Write only the first and the last bytes of a file, with a hole between them. They are NOT verified."""
        file, rclone = self._manifest.backup.files[key], self.repository.rclone
        with blame_file(target), open(target, "wb") as stream:
            stream.truncate(file.size)
            for copy in self.list_copies(key)[:1]:
                for offset, count in ((0, head), (file.used - tail, tail)):
                    stream.seek(offset)
                    stream.write(rclone.read_part(copy.path, offset, count))

    def is_intact(self, key: str) -> bool:
        """Read a file from the repository without storing it, and tell whether any copy of it is intact."""
        for copy in self.list_copies(key):
            digest = hash_stored(self.repository, copy)
            meter.advance(copy.size)
            if digest == copy.sha256:
                return True
        return False


def hash_stored(repository: Repository, copy: Copy) -> str:
    """Return the SHA-256 of a stored copy; empty if the storage delivers it but it cannot be decrypted."""
    rclone = repository.rclone
    suffix = layout.ENCRYPTED_SUFFIX if rclone.settings.passphrase else ""
    for _attempt in range(2):  # an outage can end between the two requests
        with rclone.select_file(copy.path) as selection:
            cat = rclone.start("cat", *selection, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            with cat as running:
                digest = _hash_stream(t.cast("t.BinaryIO", running.stdout))
        if not running.returncode:
            if copy.size and digest == hashlib.sha256().hexdigest():
                raise rclone.report_undelivered(copy.path)
            return digest
        with rclone.select_file(copy.path + suffix, decrypts=False) as selection:
            rclone.run("cat", "--discard", *selection)  # which fails in an outage
    return ""


def _take_batch(untried: t.Mapping[str, list[Copy]]) -> dict[str, Copy]:
    """Remove the first copy of each of the next files from ``untried``, and return these copies by key."""
    batch: dict[str, Copy] = {}
    paths, size = set(), 0
    for key, copies in untried.items():
        if size >= BATCH_BYTES:
            break
        if copies[0].path not in paths:  # of two files with the same content, the second waits for the next batch
            batch[key] = copy = copies.pop(0)
            paths.add(copy.path)
            size += copy.size
    return batch


def download_paths(
    repository: Repository, sizes: t.Mapping[str, int], scratch: Path, arriving: arrivals.Arrivals | None = None
) -> None:
    """Download files to the same paths below ``scratch``, without those that are missing or cannot be decrypted."""
    is_followed = arrivals.FOLLOWED_BYTES <= max(sizes.values(), default=0) <= _LARGEST_FOLLOWED_BYTES
    try:
        repository.rclone.download(sizes, scratch, follow=arriving.follow if arriving and is_followed else None)
    except StorageError:
        if arriving:
            arriving.forget()
        for path, size in sizes.items():  # one by one, which tells a damaged file from an outage
            if not (scratch / path).exists() or (scratch / path).stat().st_size != size:
                _require_room(scratch, size)
                repository.download_readable([path], scratch)


def _require_room(directory: Path, size: int) -> None:
    """Raise StorageError for a directory whose disk cannot take a file. rclone fails there as in an outage."""
    try:
        with tempfile.NamedTemporaryFile(dir=directory) as probe:
            os.posix_fallocate(probe.fileno(), 0, max(1, size))
    except OSError as error:
        if error.errno not in (errno.EOPNOTSUPP, errno.EINVAL):  # some file systems cannot allocate in advance
            raise StorageError(
                f"a download cannot be written: {error.strerror}",
                where=os.path.realpath(directory),
                hint="Check that disk, or make room on it",
                codes=[STORAGE],
            ) from None


@contextlib.contextmanager
def open_scratch(directory: Path, name: str = _SCRATCH) -> t.Iterator[Path]:
    """Yield an empty directory inside another, by a path that rclone can use too, and delete it afterwards."""
    remove_scratch(directory, name)
    (directory / name).mkdir(0o700)
    try:
        # A staging directory is opened through /proc/self, which in rclone's process would be another directory.
        yield Path(str(directory / name).replace("/proc/self/", f"{os.path.realpath('/proc/self')}/", 1))
    finally:
        remove_scratch(directory, name)


def locate_temporary_files() -> str:
    """Return where to make a private directory for a few chunks. /tmp is often in memory."""
    return os.environ.get("TMPDIR", "/var/tmp")  # noqa: S108 -- the callers use tempfile


def remove_scratch(directory: Path, name: str = _SCRATCH) -> None:
    """Delete what a download has left in a directory."""
    if (directory / name).exists():
        gate.remove_scratch(directory / name)


def hash_file(path: Path) -> str:
    """Return the SHA-256 of a file on this host, and count its bytes as progress."""
    with contents.open_without_links(path) as stream:
        digest = _hash_stream(stream)
        meter.advance(stream.tell())
    return digest


def _hash_stream(stream: t.BinaryIO) -> str:
    """Return the SHA-256 of all that a stream delivers."""
    digest = hashlib.sha256()
    while block := stream.read(_BLOCK_BYTES):
        digest.update(block)
    return digest.hexdigest()
