# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies the files of a restore, by the server's MD5 and by the backup's CRC, in the pass that reads them anyway."""

from __future__ import annotations

import os
import zlib
from pathlib import Path

from ....common.errors import blame_file
from ....database import disk
from ....database.integrity import last_verification
from ....database.integrity.verifying_read import Checksums, ServerChecksum, read_blocks
from ....database.move_aside import DB, INDEX, DataDirectories
from .pieces import END_BYTES, NO_CRC, Piece, sample


class Check:
    """Verifies the bytes of a file for a restore as they pass: by the server's MD5, the backup's CRC, and their end."""

    def __init__(self, piece: Piece) -> None:
        """Begin to verify the bytes of one file of a restore against the checksums that ``piece`` states."""
        self._piece, self._tail = piece, b""
        stored = ServerChecksum.locate(os.path.basename(piece.path), has_checksum=piece.has_md5)
        self._checksums = Checksums(piece.used, stored, range(0 if piece.crc32 == NO_CRC else piece.used))

    def add(self, block: bytes) -> bool:
        """Take the next block. Return False for the last block of a corrupt file."""
        self._checksums.add(block)
        self._tail = (self._tail + block[-END_BYTES:])[-END_BYTES:]
        return not self._checksums.is_complete or self.is_intact

    @property
    def is_intact(self) -> bool:
        """Whether all bytes have passed, match their checksums, and end as they did when the restore was planned."""
        checksums, piece = self._checksums, self._piece
        has_crc = piece.crc32 in (NO_CRC, checksums.crc32)
        return checksums.is_complete and checksums.is_valid and has_crc and self._tail.hex() == piece.tail


def list_known_corrupt(db: Path) -> dict[str, int]:
    """Map the files that verify_data has found corrupt to their inodes.

    Files that only differ from another node's are left out, as either copy can be the right one.
    """
    return {name: fault.inode for name, fault in last_verification.read(db).faults.items() if not fault.is_difference}


def list_findings(place: DataDirectories) -> dict[str, last_verification.Fault]:
    """Return what verify_data has found wrong with the files of live or set-aside data, by file name."""
    return last_verification.list_corrupt_files(place[DB], place[INDEX])


def is_intact(piece: Piece) -> bool:
    """Read a file on this host, and tell whether it matches its checksums. A missing or unreadable one does not."""
    return _read_and_check(piece)


def is_equal(own: Piece, wanted: Piece) -> bool:
    """Read a file of the node, and tell whether it is intact and has the content of the wanted one.

    Each node can have its own header and footer. The backup's CRC is then compared with that of the node's records
    between the backup's header and footer.
    """
    if own.has_ends_of(wanted) or wanted.crc32 == NO_CRC:
        # The MD5 is the better proof: the CRC can be that of a file which was corrupt when it was backed up.
        return is_intact(own if own.has_md5 else own._replace(crc32=wanted.crc32))
    between_ends = range(END_BYTES, own.used - END_BYTES)
    records = Checksums(own.used, ServerChecksum.NONE, between_ends, zlib.crc32(bytes.fromhex(wanted.head)))
    return _read_and_check(own, records) and zlib.crc32(bytes.fromhex(wanted.tail), records.crc32) == wanted.crc32


def copy(piece: Piece, target: Path) -> bool:
    """Copy a file for a restore on this host, and tell whether it was intact. An error of the target is raised."""
    try:
        file = disk.copy_file(Path(piece.path), target, piece.used, like=target.parent)
    except disk.Corrupt:
        return False
    except FileNotFoundError as error:
        if str(error.filename) != piece.path:
            raise
        return False
    if file.size != piece.size:
        os.truncate(target, piece.size)
    with blame_file(target):
        return piece.crc32 in (NO_CRC, file.crc32) and sample(target, piece.used).has_ends_of(piece)


def _read_and_check(piece: Piece, also: Checksums | None = None) -> bool:
    """Read a file, pass its blocks to ``also``, and tell whether it is intact.

    An error that is not the fault of the file, such as a missing permission, is raised.
    """
    check = Check(piece)
    try:
        for block in read_blocks(Path(piece.path), 0, piece.used):
            check.add(block)
            if also:
                also.add(block)
    except OSError as error:
        if not disk.is_lost(error):
            raise
        return False
    return check.is_intact
