# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the files of a backup that a repository lacks, and then its manifest.

An upload announces itself before it looks at the repository, and an expiry announces its deletions before it looks for
uploads. So at least one of them sees the other, whatever the clocks say.
"""

from __future__ import annotations

import contextlib
import copy
import hashlib
import json
import os
import sys
import tempfile
import typing as t
import zlib
from pathlib import Path

from ...common import explanations, meter
from ...common.errors import FormatError, StorageError
from ...common.sentences import join_names
from ...database import contents, disk
from ...database.backup_manifest import Backup, BackupName
from ...database.data_directory import INDEX_MAP
from ...database.integrity.verifying_read import Checksums, ServerChecksum, read_open_file
from ...database.lineage import History, Stamp
from ...database.log import reader
from ...database.move_aside import DB
from . import download, layout, manifest
from .rclone import make_scratch
from .settings import STORAGE
from .storage import Repository, Unreadable

# One rclone process sends so much. The files are still in the page cache then, and few are open.
BATCH_BYTES, BATCH_FILES = 1024 * disk.MIB, 256
# For the copy of the active chunk. /tmp can be in memory.
_SPOOL = "/var/tmp"  # noqa: S108 -- only for files without a name


class Content(t.NamedTuple):
    """What a manifest says about one file."""

    file: disk.File
    stored: manifest.StoredFile


class Upload:
    """One run that stores files of a node. Use ``begin_upload`` to get one.

    ``sent_bytes``: the size of the files that the repository lacked.
    """

    def __init__(self, repository: Repository, node: str) -> None:
        """Prepare an upload of the files of the node ``HOST/NAME`` to a repository. Nothing is sent yet."""
        self.repository, self._rclone, self._node = repository, repository.rclone, node
        self._run_id = layout.make_run_id()
        # The node's name is in that of the note, so that its next upload can delete the note of a killed one.
        self._note_prefix = f"{layout.UPLOADS}/{node.replace('/', '-')}."
        self._note = self._note_prefix + self._run_id
        self._own_notes = [self._note]
        self._by_fingerprint: dict[str, Content] = {}
        self._stored_sizes: dict[str, set[int]] = {}
        self._unproven: dict[str, list[layout.Copy]] = {}
        # What has become of contents that earlier backups need: by SHA-256, and by the names of the files sent again.
        self._losses: dict[str, str] = {}
        self._replaced: dict[str, str] = {}
        self._queue: dict[str, t.IO[bytes]] = {}
        self._stamps: dict[str, tuple[int, int]] = {}  # of each queued file when it was read
        self._queued_bytes = self._last_sequence = self.sent_bytes = 0

    def announce(self) -> None:
        """Write a note that keeps an expiry from deleting files during this upload, and list those already stored."""
        published: dict[str, int] = {}
        for found in self.repository.read_manifests():
            if not isinstance(found, Unreadable):
                self._last_sequence = max(self._last_sequence, found.backup.sequence)
                for path, stored in found.objects.items():
                    published[stored.sha256] = found.backup.files[path].used
                    self._by_fingerprint[stored.fingerprint] = Content(found.backup.files[path], stored)
        self._by_fingerprint.pop(manifest.NO_FINGERPRINT, None)
        self._rclone.write(self._note, json.dumps({"node": self._node, "sequence": self._last_sequence}).encode())
        condemned = self.repository.read_condemned()
        is_directory = self._rclone.settings.is_directory
        notes = self._rclone.list_files(layout.UPLOADS) if is_directory else {}
        unfinished = tuple(f".{note.rpartition('.')[2]}" for note in notes)
        listed = self.repository.list_copies()
        self._losses = {sha256: _describe_loss(listed.get(sha256, []), size) for sha256, size in published.items()}
        for sha256, copies in listed.items():
            usable = [each for each in copies if each.is_intact(each.size) and each.path not in condemned]
            if is_directory and (sha256 not in published or any(each.path.endswith(unfinished) for each in usable)):
                self._unproven[sha256] = usable
            else:
                self._stored_sizes[sha256] = {each.size for each in usable}

    def measure(self, title: str, files: t.Mapping[Path, disk.Wanted | disk.File]) -> t.ContextManager[meter.Meter]:
        """Return the step that shows the progress through these files, without those that are known to be stored."""
        total = 0
        for path, file in files.items():
            self._rclone.keep_alive()
            with contextlib.suppress(OSError), contents.open_without_links(path) as source:  # add reports the fault
                known = self._by_fingerprint.get(manifest.fingerprint(source.fileno()))
                total += 0 if known and self._has(known) else file.used
        return meter.step(title, total)

    def list_warnings(self) -> list[str]:
        """Return one warning if files of earlier backups had to be stored again."""
        if not self._replaced:
            return []
        fates, names = " or ".join(sorted(set(self._replaced.values()))), join_names(list(self._replaced))
        return [
            f"{self._rclone.location}: files that earlier backups need were {fates}, and have been stored again: "
            f"{names}. The likely cause is a lifecycle rule of the storage. Remove any rule that deletes or archives "
            "current objects, because new backups rely on old files. The playbook backups shows what can be restored"
        ]

    def add(self, path: Path, used: int = sys.maxsize, *, is_final: bool) -> Content:
        """Queue the first ``used`` bytes of a file, unless the repository has them. Raise Corrupt for a corrupt file.

        ``is_final``: the file never changes. Any other is copied to a temporary file at once.
        """
        with disk.detect_damage(path), contents.open_without_links(path) as source, contextlib.ExitStack() as held:
            is_recognisable = is_final and path.name != INDEX_MAP and contents.has_checksum(path, source.fileno())
            mark = manifest.fingerprint(source.fileno()) if is_recognisable else manifest.NO_FINGERPRINT
            known = self._by_fingerprint.get(mark)
            if known and self._has(known):
                return known
            spool = None if is_final else held.enter_context(_open_spool())
            stream = spool or held.enter_context(open(os.dup(source.fileno()), "rb"))
            stamp = _read_stamp(source)
            content = self._read(path, source.fileno(), used, spool, mark)
            if is_recognisable:
                self._by_fingerprint[mark] = content
            if not self._has(content):
                self._queue[content.stored.sha256] = stream
                self._stamps[content.stored.sha256] = _read_stamp(spool) if spool else stamp
                self._stored_sizes[content.stored.sha256] = {content.file.used}
                self._queued_bytes += content.file.used
                held.pop_all()
                if loss := self._losses.get(content.stored.sha256):
                    self._replaced[path.name] = loss
        return content

    def _has(self, content: Content) -> bool:
        """Tell whether the repository has a complete copy of some content, or will have one after ``flush``."""
        for left in self._unproven.pop(content.stored.sha256, ()):
            if left.size == content.file.used and self._adopt(left):
                self._stored_sizes[left.sha256] = {left.size}
        return content.file.used in self._stored_sizes.get(content.stored.sha256, ())

    def _adopt(self, left: layout.Copy) -> bool:
        """Read back and sync what an unfinished upload has left in a directory, and tell whether it is intact.

        That upload may not have synced the file, and a power cut can leave the right size with wrong bytes.
        """
        self._rclone.keep_alive()
        if download.hash_stored(self.repository, left) != left.sha256:
            self.repository.note_damage(left.path)
            return False
        self._rclone.sync([left.path])
        return True

    def _read(self, path: Path, descriptor: int, used: int, spool: t.IO[bytes] | None, mark: str) -> Content:
        """Read a file, compare the server's checksum and compute those of the manifest. ``spool`` gets the bytes."""
        sha256, crc32, length = hashlib.sha256(), 0, 0
        size = os.fstat(descriptor).st_size
        for block in _read_checked(path, descriptor, used):
            self._rclone.keep_alive()
            sha256.update(block)
            crc32, length = zlib.crc32(block, crc32), length + len(block)
            if spool:
                _write_to_spool(spool, block)
        return Content(disk.File(max(size, length), length, crc32), manifest.StoredFile(sha256.hexdigest(), mark))

    def flush_if_full(self) -> None:
        """Send the queued files if they are enough for one rclone process."""
        if self._queued_bytes >= BATCH_BYTES or len(self._queue) >= BATCH_FILES:
            self.flush()

    def flush(self) -> None:
        """Send the queued files. rclone reads them through their descriptors, so the node may delete them meanwhile."""
        if not self._queue:
            return
        with make_scratch() as scratch:
            (scratch / layout.OBJECTS).mkdir()
            for sha256, stream in self._queue.items():
                link = scratch / layout.locate_copy(sha256, self._run_id)
                link.symlink_to(f"/proc/{os.getpid()}/fd/{stream.fileno()}")
            self._require_unchanged()
            try:
                self._rclone.upload(scratch)
            finally:
                self._require_unchanged()
        explanations.explain(
            f"uploaded {len(self._queue)} files, {self._queued_bytes} bytes: the repository lacked them"
        )
        self.sent_bytes += self._queued_bytes
        self._close_queue()

    def _require_unchanged(self) -> None:
        """Raise StorageError if a queued file was overwritten, as by a rollback. Its copy would have a wrong name."""
        changed = [sha256 for sha256, stream in self._queue.items() if _read_stamp(stream) != self._stamps[sha256]]
        if changed:
            self._rclone.delete([layout.locate_copy(sha256, self._run_id) for sha256 in changed])
            raise self._build_error("a file of the node was overwritten during the upload")

    def _close_queue(self) -> None:
        """Close and forget the queued files."""
        for stream in self._queue.values():
            stream.close()
        self._queue, self._queued_bytes = {}, 0

    def publish(self, new: manifest.Manifest) -> None:
        """Check that the repository has all files of a backup, and then write its manifest."""
        self.require_complete(new)
        listed = self.repository.list_backups().backups
        new.backup.sequence = _choose_sequence(new.backup, [each.backup for each in listed])
        new.size = new.backup.size
        path = layout.locate_manifest(new.backup.name)
        self._rclone.write(path, new.to_bytes())
        # An expiry that takes this upload for dead deletes its note first, and then looks for manifests.
        notes = self._rclone.list_files(layout.UPLOADS)
        self._own_notes = [note for note in notes if note.rpartition(".")[0] + "." == self._note_prefix]
        if self._note not in notes:
            self._rclone.delete([path])
            raise self._build_error("another run has taken this upload for dead, and may have deleted its files")

    def require_complete(self, new: manifest.Manifest) -> None:
        """Send the queued files; raise StorageError unless each file of a backup then has an intact copy."""
        self.flush()
        copies = self.repository.list_copies()
        for path, stored in new.objects.items():
            same = copies.get(stored.sha256, [])
            if any(each.is_intact(new.backup.files[path].used) for each in same):
                continue
            problem = f"the repository has no intact copy of {path} after the upload"
            if any(each.is_archived for each in same):
                hint = "It is archived. Choose a storage class that can be read at once, and check the lifecycle rules"
                raise StorageError(problem, where=self._rclone.location, hint=hint, codes=[STORAGE])
            raise self._build_error(problem)

    def _build_error(self, problem: str) -> StorageError:
        """Return the error for an upload that has to be repeated."""
        hint = "Run the backup again, which sends only what is missing"
        return StorageError(problem, where=self._rclone.location, hint=hint, codes=[STORAGE])

    def end(self, *, has_succeeded: bool) -> None:
        """Close the queued files. After a success, delete the notes of this upload and of the node's killed ones.

        After a failure the note stays, so that expiry spares the files from which the next upload resumes.
        """
        self._close_queue()
        if has_succeeded:
            with contextlib.suppress(StorageError):  # the backup is complete, and the next one deletes the note
                self._rclone.delete(self._own_notes)


def _read_stamp(stream: t.IO[bytes]) -> tuple[int, int]:
    """Return the size and the modification time of an open file."""
    status = os.fstat(stream.fileno())
    return status.st_size, status.st_mtime_ns


def _describe_loss(copies: t.Sequence[layout.Copy], size: int) -> str:
    """Say what the storage has done to the copies of a content; empty if one is intact, or a check has reported it."""
    if any(each.is_intact(size) or each.is_damaged for each in copies):
        return ""
    if any(each.is_archived for each in copies):
        return "archived"
    return "emptied or cut short" if copies else "deleted"


def _choose_sequence(new: Backup, others: t.Sequence[Backup]) -> int:
    """Return a backup's place in the order: after all others, unless one has more of the same log.

    A local backup can wait for its upload while another host uploads a later one. Equal numbers sort by position.
    An imported backup can be of any age, so it follows only the last one that it continues, and else comes first.
    """
    others = [each for each in others if not BackupName.parse(each.name).is_imported]
    same_log = [
        each for each in others if new.database and (each.database, each.history) == (new.database, new.history)
    ]
    if BackupName.parse(new.name).is_imported:
        continued = [each for each in same_log if each.position < new.position and each.time <= new.time]
        return max((each.sequence for each in continued), default=0)
    later = [each.sequence for each in same_log if each.position > new.position and each.time > new.time]
    return min(later, default=1 + max((each.sequence for each in others), default=0))


def _read_checked(path: Path, descriptor: int, used: int) -> t.Iterator[bytes]:
    """Yield the first ``used`` bytes of an open file; raise Corrupt if a whole file fails the server's checksum."""
    has_checksum = used >= os.fstat(descriptor).st_size and contents.has_checksum(path, descriptor)
    length = min(used, os.fstat(descriptor).st_size)
    checksums = Checksums(length, ServerChecksum.locate(path.name, has_checksum=has_checksum))
    yield from checksums.pass_on(read_open_file(descriptor, 0, length))
    if not checksums.is_valid:
        raise disk.Corrupt(path)


def _open_spool() -> t.IO[bytes]:
    """Open a temporary file. It has no buffer, which on a full disk would fail once more when it is closed."""
    with _blame_spool():
        return tempfile.TemporaryFile(buffering=0, dir=_SPOOL)


def _write_to_spool(spool: t.IO[bytes], block: bytes) -> None:
    """Append a whole block to a temporary file."""
    with _blame_spool():
        while block:
            block = block[spool.write(block) :]


@contextlib.contextmanager
def _blame_spool() -> t.Iterator[None]:
    """Name the temporary directory in an error: a full disk is not the fault of the file that is read."""
    try:
        yield
    except OSError as error:
        hint = "An upload needs room there for one chunk"
        raise StorageError(str(error.strerror), where=_SPOOL, hint=hint, codes=[STORAGE]) from None


@contextlib.contextmanager
def begin_upload(repository: Repository, node: str) -> t.Iterator[Upload]:
    """Yield an announced upload for the node ``HOST/NAME``, and end it afterwards."""
    upload, has_succeeded = Upload(repository, node), False
    try:
        upload.announce()
        yield upload
        has_succeeded = True
    finally:
        upload.end(has_succeeded=has_succeeded)


def begin_manifest(backup: Backup, files: t.Mapping[str, Content], db: Path) -> manifest.Manifest:
    """Return the manifest of a backup with these files. Its last epoch is read from the log in ``db``.

    Example: a log has epochs at 0 (Monday), 400 (Tuesday, just after a restore) and 700 (Wednesday). The backup ends at
    900, with a record of Thursday. The manifest names the epoch at 700, so that the segments which continue the backup
    can be found. Its times are ``created`` Monday, ``restored`` Tuesday, ``elected`` Wednesday and ``ended`` Thursday.
    """
    new = manifest.Manifest(copy.copy(backup), {path: content.stored for path, content in files.items()})
    new.backup.files = {path: content.file for path, content in files.items()}
    new.backup.is_checked = True
    with contextlib.suppress(FormatError):  # an encrypted log has no readable epochs, and gets no segments
        log = reader.Log(db)
        if epoch := log.find_epoch(backup.position):
            new.epoch_id, new.epoch_number = epoch.id, epoch.number
            last = log.find_previous(backup.position)
            history = History.parse(backup.history)
            since = [
                it.time for it in log.epochs if history.began and history.had_begun_at(Stamp(it.position, it.time))
            ]
            new.times = manifest.LogTimes(log.epochs[0].time, epoch.time, last.time if last else 0, *since[:1])
    return new


def upload_backup(
    repository: Repository, backup: Backup, warn: t.Callable[[list[str]], None] = lambda _warnings: None
) -> manifest.Manifest:
    """Store a local backup, and return its manifest. Raise Corrupt if a file differs from its ``backup.json``."""
    files, paths = {}, {backup.path / name: file for name, file in backup.files.items()}
    with begin_upload(repository, backup.node) as upload, upload.measure(f"uploading backup {backup.name}", paths):
        for name, file in backup.files.items():
            files[name] = upload.add(backup.path / name, file.used, is_final=file.used == file.size)
            if files[name].file != file:
                raise disk.Corrupt(backup.path / name)
            upload.flush_if_full()
        new = begin_manifest(backup, files, backup.path / DB)
        # An earlier run can have been killed after its last write. A second manifest would change the order.
        for found in list(repository.read_manifests([backup.name] if backup.name in repository.list_names() else [])):
            if not isinstance(found, Unreadable) and found.objects == new.objects:
                upload.require_complete(found)
                new = found
                break
        else:
            upload.publish(new)
    warn(upload.list_warnings())
    return new
