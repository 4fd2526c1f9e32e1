# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the chunks of an unmanaged node open until they are uploaded.

Its owner does not announce a scavenge, which replaces the active chunk within a second. A deleted file stays readable
while it is open, and that does not disturb the server.
"""

from __future__ import annotations

import contextlib
import copy
import os
import threading
import typing as t
from pathlib import Path

from ...common.errors import FormatError
from ...database import chunk_files
from ...database.log import records
from ...database.log.chunks import read_chunk
from ...host.files.links import OWN_DESCRIPTORS, open_file

if t.TYPE_CHECKING:
    from .segment_cutter import Branch

MOST = 12  # each one keeps its disk space after a scavenge


class _OpenChunk(chunk_files.Chunk):
    """A chunk whose ``directory`` is the path of a descriptor of this process."""

    @property
    def path(self) -> Path:
        """The path by which the file can be opened again, even after it was deleted."""
        return Path(self.directory)

    @property
    def location(self) -> str:
        """The same as a string."""
        return self.directory


class _Held(t.NamedTuple):
    """An open chunk, and the epoch of the node when it was opened."""

    descriptor: int
    chunk: _OpenChunk
    epoch_id: str


class HeldChunks:
    """The open chunks of one node."""

    def __init__(self, db: Path) -> None:
        """Prepare to hold chunks of this directory. None is open yet."""
        self._db = db
        self._held: dict[int, _Held] = {}
        self._numbers, self._epoch_id, self._lock = range(0), "", threading.RLock()

    def hold(self, first: int, epoch_id: str) -> None:
        """Hold the chunks from a number on, as far as they exist, and close all others."""
        with self._lock:
            self._numbers, self._epoch_id = range(first, first + MOST), epoch_id
            self._close([number for number in self._held if number not in self._numbers or self._is_exchanged(number)])
            self.open_new()

    def _is_exchanged(self, number: int) -> bool:
        """Tell whether another file has the name of an open chunk, as after a rollback."""
        held = self._held[number]
        try:
            return not os.path.samestat(os.fstat(held.descriptor), os.lstat(self._db / held.chunk.name))
        except FileNotFoundError:
            return False

    def open_new(self) -> None:
        """Open the chunks that the node has begun since. Another thread calls this, as an upload can take long."""
        with self._lock:
            for number in set(self._numbers).difference(self._held):
                path = self._db / chunk_files.format_name(number)
                with contextlib.suppress(OSError, FormatError), open_file(path) as opened:  # not begun, or replaced
                    chunk, descriptor = read_chunk(path), os.dup(opened)
                    chunk = chunk._replace(directory=f"{OWN_DESCRIPTORS}/{descriptor}")
                    self._held[number] = _Held(descriptor, _OpenChunk(*chunk), self._epoch_id)

    def release(self) -> None:
        """Close the files that still exist, so that the volume of a stopped node can be unmounted."""
        with self._lock:
            self._numbers = range(0)
            self._close([number for number, held in self._held.items() if os.fstat(held.descriptor).st_nlink])

    def _close(self, numbers: t.Iterable[int]) -> None:
        """Close and forget these chunks."""
        for number in numbers:
            os.close(self._held.pop(number).descriptor)

    def find(self, branch: Branch, position: int) -> Branch | None:
        """Return a view of the log with only the original chunk of a position; None if that is not held.

        After a rollback, the open file is of the abandoned log. That shows in the epochs.
        """
        held = self._held.get(position // branch.log.chunks[-1].chunk_size)
        if held is None or not branch.has(held.epoch_id, held.chunk.start + 1):
            return None
        view = copy.copy(branch)
        view.log = branch.log.narrow_to(held.chunk)
        try:
            if view.log.is_active(held.chunk) or not view.log.find_previous(held.chunk.end):
                return None
            for epoch in (each for each in branch.log.epochs if held.chunk.start <= each.position < held.chunk.end):
                record = view.log.find_next(epoch.position)
                if record is None or records.parse_epoch(record) != epoch:
                    return None
        except FormatError:
            return None
        return view
