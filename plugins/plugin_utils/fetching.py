# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Copies a backup from its machine to the controller and back, over any connection that can run a command.

Ansible's own fetch reads a whole file into memory twice where it needs root, and a file of the log has 256 MiB.
"""

from __future__ import annotations

import base64
import contextlib
import os
import shlex
import tempfile
import typing as t
import zlib
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.backup import copying, retention, store
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import ServiceError

MIB = 1024 * 1024
PIECE_MIB = 8
# So much passes through the temporary directory of the login user at once. A table of the index can have gigabytes.
SENT_PIECE_MIB = 64


class Fetcher:
    """Copies a backup to the controller. ``run`` runs a shell command on the machine, and returns its output."""

    def __init__(self, run: t.Callable[[str], str]) -> None:
        self._run = run

    def fetch(self, directory: str, path: str, keep: int) -> Path:
        """Copy the backup in ``directory`` to ``path``, and keep ``keep`` there. Unchanged files are linked."""
        new = store.read(b"".join(self._read_pieces(f"{directory}/{store.MANIFEST}")))
        backups = store.Store(path, new.cluster)
        backups.create()
        with copying.lock_directory(backups.path, "another backup is being fetched"):
            last = backups.last_of(new.node)
            with backups.begun(new):
                for name, file in new.files.items():
                    if not (last and _link(last, new, name)):
                        self._copy(directory, name, new.path / name, file)
                copying.require_whole(new)
                backups.finish(new)
            retention.apply(backups, keep, new.name)
        return new.path

    def _copy(self, directory: str, name: str, target: Path, file: store.File) -> None:
        checksum, left = 0, file.used
        with open(target, "xb") as stream:
            if left:
                for piece in self._read_pieces(f"{directory}/{name}"):
                    checksum = zlib.crc32(piece[:left], checksum)
                    left -= stream.write(piece[:left])
                    if not left:
                        break
            stream.flush()
            os.ftruncate(stream.fileno(), file.size)
            os.fsync(stream.fileno())
        if left or checksum != file.crc32:
            if not left:  # or the connection was cut
                self._note_damage(directory, name)
            raise copying.report_damage(target.name, target.parent)

    def _note_damage(self, directory: str, name: str) -> None:
        """Keep the next backup on the machine from linking a file that has arrived with another checksum."""
        parent, backup = os.path.split(directory)
        notes = shlex.quote(f"{parent}/{store.NOTES}")
        note = f"{notes}/{shlex.quote(backup)}.{store.FAILED}"
        with contextlib.suppress(ServiceError):
            self._run(f"umask 077; mkdir -p {notes} && echo {shlex.quote(name)} >>{note}")

    def _read_pieces(self, path: str) -> t.Iterator[bytes]:
        """Yield the content of a file in pieces. With a terminal, messages of sudo come before the mark ">"."""
        number, piece = 0, b""
        while not number or len(piece) == PIECE_MIB * MIB:
            where = f"if={shlex.quote(path)} bs={MIB} skip={number * PIECE_MIB} count={PIECE_MIB}"
            piece = base64.b64decode(self._run(f"printf '>'; dd {where} 2>/dev/null | base64").rpartition(">")[2])
            number += 1
            yield piece


class Sender:
    """Copies a backup to a machine. ``run`` runs a command there and returns its output; ``put`` transfers a file."""

    def __init__(self, run: t.Callable[[str], str], put: t.Callable[[str, str], object]) -> None:
        self._run, self._put = run, put

    def send(self, source: Path, path: str, scratch: str, data: str, host: str) -> None:
        """Copy the backup ``source`` to the directory ``path`` of the machine, where it is seen when it is whole.

        ``scratch``: a file there that may be written. Its files get the owner of ``data``, as ``es_backup`` does it.
        """
        backup = store.load(source)
        copying.require_whole(backup)
        copying.require_sound(backup)
        made = f"{path}/{backup.name}"
        fresh = f"{path}/{store.UNFINISHED}{host}"  # machines can have one directory in common
        self._run(f"rm -rf {shlex.quote(fresh)}")  # what a killed run has left takes space
        self._require_space(path, backup.size)
        rooms = " ".join(shlex.quote(f"{fresh}/{name}") for name in (copying.DB, copying.INDEX))
        self._run(f"umask 077; mkdir {shlex.quote(fresh)} {rooms}")
        try:
            for name, file in backup.files.items():
                self._send(source / name, f"{fresh}/{name}", scratch, file)
            self._run(f"chown -R --reference={shlex.quote(data)} {rooms} 2>/dev/null || :")
            manifest = os.stat(source / store.MANIFEST).st_size
            self._send(source / store.MANIFEST, f"{fresh}/{store.MANIFEST}", scratch, store.File(manifest, manifest, 0))
            notes = shlex.quote(f"{path}/{store.NOTES}/{backup.name}")  # of an earlier copy that was removed by hand
            self._run(f"test -e {shlex.quote(made)} || rm -f {notes}.*")
            self._run(f"mv -T {shlex.quote(fresh)} {shlex.quote(made)} || test -e {shlex.quote(made)}/{store.MANIFEST}")
        finally:
            self._run(f"rm -rf {shlex.quote(fresh)}")

    def _require_space(self, path: str, needed: int) -> None:
        where = shlex.quote(path)
        said = self._run(f"mkdir -p -m 711 {where} && printf '>' && stat -f -c '%a %S' {where}").rpartition(">")[2]
        blocks, size = map(int, said.split())
        if blocks * size < needed + copying.RESERVE_BYTES:
            raise ServiceError(
                f"{blocks * size // MIB} MiB are free, and the backup needs {needed // MIB} MiB, and the node "
                f"{copying.RESERVE_BYTES // MIB} MiB",
                where=path,
                hint="Nothing was copied. Set eventstore_backup_dir to another disk",
            )

    def _send(self, source: Path, target: str, scratch: str, file: store.File) -> None:
        """Transfer the used part of a file, and extend it to its size: the rest of the last chunk is a hole."""
        to, piece_bytes = shlex.quote(target), SENT_PIECE_MIB * MIB
        with open(source, "rb") as stream:
            for start in range(0, file.used or 1, piece_bytes):
                with tempfile.NamedTemporaryFile() as part:
                    part.write(stream.read(min(piece_bytes, file.used - start)))
                    part.flush()
                    self._put(part.name, scratch)
                is_last = start + piece_bytes >= file.used
                finish = f" && truncate -s {file.size} {to}" if is_last else ""
                self._run(f"umask 077; cat {shlex.quote(scratch)} >>{to}{finish}")


def _link(last: store.Backup, new: store.Backup, name: str) -> bool:
    """Link a file of the last backup into the new one if it is the same; tell whether that was done."""
    with contextlib.suppress(OSError):  # also where the file system has no links
        file = new.files[name]
        if last.files.get(name) == file and (not copying.has_failed(last) or copying.is_sound(last.path / name, file)):
            os.link(last.path / name, new.path / name)
            return True
    return False


@contextlib.contextmanager
def suppress_logging(*contexts: t.Any) -> t.Iterator[None]:
    """Set no_log in these play contexts: with -vvv a connection prints the output of a command, here the database."""
    before = [context.no_log for context in contexts]
    for context in contexts:
        context.no_log = True
    try:
        yield
    finally:
        for context, value in zip(contexts, before):
            context.no_log = value


__all__ = ["Fetcher", "Sender", "suppress_logging"]
