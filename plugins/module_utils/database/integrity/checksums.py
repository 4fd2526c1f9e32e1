# SPDX-License-Identifier: GPL-3.0-or-later
"""The server's own checksums: a complete chunk and an index table end with their MD5, and the map begins with it."""

from __future__ import annotations

import hashlib

from ..chunk_files import MD5_BYTES


class Md5Check:
    """Verifies a complete chunk or an index table of ``size`` bytes, as its blocks pass."""

    def __init__(self, size: int) -> None:
        """Begin to compute the MD5 of a chunk or an index table of ``size`` bytes, to compare with the stored one."""
        self._md5 = hashlib.md5(usedforsecurity=False)
        self._left = max(0, size - MD5_BYTES)
        self.stored = b""

    def add(self, block: bytes | memoryview) -> None:
        """Take the next block of the file. Its last 16 bytes are kept as the ``stored`` checksum."""
        view = memoryview(block)
        self._md5.update(view[: self._left])
        self.stored += view[self._left :]
        self._left = max(0, self._left - len(view))

    @property
    def computed(self) -> bytes:
        """The MD5 of the bytes so far, without those of the stored checksum."""
        return self._md5.digest()

    @property
    def is_valid(self) -> bool:
        """Whether the whole file has passed, and matches its checksum."""
        return self.stored == self.computed


def is_valid_map(content: bytes) -> bool:
    """Tell whether an index map matches the checksum in its first line."""
    return content[:32].lower() == hashlib.md5(content[32:], usedforsecurity=False).hexdigest().encode()
