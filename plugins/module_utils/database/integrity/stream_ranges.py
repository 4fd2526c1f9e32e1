# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares each event number with the previous one of its stream, for more streams than fit into memory.

The streams of one part of the log are in a dictionary. When that is full, their first and last numbers go to a
temporary file, as a run that is sorted by stream. A merge of the runs compares each part of a stream with the next.
"""

from __future__ import annotations

import hashlib
import heapq
import itertools
import operator
import os
import shutil
import struct
import tempfile
import typing as t

from ...common import meter
from ...common.errors import StorageError
from ...common.space import format_byte_size
from ..log.records import LARGEST_NUMBERS, Record

MEMORY_BYTES = 96 * 1024 * 1024
MOST_RUNS = 1024  # a merge has one block of each in memory
_STREAM_BYTES = 250  # in the dictionary, besides the name
_KEY_BYTES = 12  # of a billion streams, two share a key with a probability below 1e-11
# A stream's key, the position and number of its first event, and the number of its last one.
_RANGE = struct.Struct(f"<{_KEY_BYTES}sqqq")
_BLOCK_RANGES = 1024
_Range = tuple[bytes, int, int, int]  # a named record would double the time of a merge

# Is told the position of an event, its number, and the previous number of its stream.
Report = t.Callable[[int, int, int], None]


class StreamRanges:
    """Reports each event whose number is not above the previous one. Some are reported only by ``finish``.

    The temporary files have no names. They are in ``directory``, and leave half of its free space.
    """

    def __init__(self, directory: str, report: Report) -> None:
        self._directory, self._report = directory, report
        self._reserve = shutil.disk_usage(directory).free // 2
        self._streams: dict[bytes, list[int]] = {}
        self._bytes = 0
        self._file: t.BinaryIO | None = None
        self._runs: list[range] = []  # their offsets in the file, oldest first

    def add(self, events: t.Iterable[Record]) -> None:
        """Take the next events of the log."""
        streams = self._streams
        for event in events:
            known = streams.get(event.stream)
            if known is None:
                streams[event.stream] = [event.position, event.number, event.number]
                self._bytes += _STREAM_BYTES + len(event.stream)
                if self._bytes >= MEMORY_BYTES:
                    self._spill()
                continue
            if event.number <= known[2]:
                self._report(event.position, event.number, known[2])
            known[2] = event.number

    def finish(self) -> None:
        """Make the comparisons that are left, after the last event."""
        if self._runs:
            with meter.step("comparing event numbers", read_only=True):
                for _range in self._merge(self._take_sorted()):
                    pass

    def close(self) -> None:
        """Free the space of the temporary file."""
        if self._file:
            self._file.close()

    def _take_sorted(self) -> list[_Range]:
        """Empty the dictionary, and return its ranges in the order of their keys."""
        ranges, largest = [], LARGEST_NUMBERS[-1]  # a corrupt record can have one more
        while self._streams:
            name, (position, first, last) = self._streams.popitem()
            key = hashlib.sha256(name).digest()[:_KEY_BYTES]  # FIPS mode has no BLAKE2
            ranges.append((key, position, min(first, largest), min(last, largest)))
        self._bytes = 0
        ranges.sort(key=operator.itemgetter(0))
        return ranges

    def _spill(self) -> None:
        """Move the dictionary to the file. Merge all runs when the file has doubled, as streams recur in them."""
        runs = self._runs
        if self._file and len(runs) < MOST_RUNS and runs[-1].stop < 2 * runs[0].stop:
            runs.append(self._write(self._file, self._take_sorted()))
            return
        merged = tempfile.TemporaryFile(dir=self._directory)  # noqa: SIM115 -- until close
        try:
            self._runs = [self._write(merged, self._merge(self._take_sorted()))]
        finally:
            self.close()
            self._file = merged

    def _write(self, file: t.BinaryIO, ranges: t.Iterable[_Range]) -> range:
        """Append a run to a file, and return its offsets. Raise StorageError before the disk gets too full."""
        start, packed = file.tell(), itertools.starmap(_RANGE.pack, ranges)
        while block := b"".join(itertools.islice(packed, _BLOCK_RANGES)):
            if shutil.disk_usage(self._directory).free - len(block) < self._reserve:
                raise StorageError(
                    f"the list of streams needs more than half of the free {format_byte_size(2 * self._reserve)}",
                    where=self._directory,
                    hint="Make room there, or set TMPDIR to a directory on a larger disk",
                )
            file.write(block)
        file.flush()
        return range(start, file.tell())

    def _merge(self, newest: t.Iterable[_Range]) -> t.Iterator[_Range]:
        """Yield one range for each stream of all runs, and report where one run does not continue the other."""
        get_key = operator.itemgetter(0)
        merged = heapq.merge(*map(self._read, self._runs), newest, key=get_key)  # equal keys stay in the runs' order
        for key, ranges in itertools.groupby(merged, get_key):
            (_key, start, first, previous), *later = ranges
            for _key, position, number, last in later:
                if number <= previous:
                    self._report(position, number, previous)
                previous = last
            yield key, start, first, previous

    def _read(self, run: range) -> t.Iterator[_Range]:
        descriptor, size = t.cast("t.BinaryIO", self._file).fileno(), _BLOCK_RANGES * _RANGE.size
        for offset in run[::size]:
            meter.advance()
            yield from _RANGE.iter_unpack(os.pread(descriptor, min(size, run.stop - offset), offset))
