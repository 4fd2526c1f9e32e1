# SPDX-License-Identifier: GPL-3.0-or-later
"""The ways in which the files of a node get damaged."""

from __future__ import annotations

import enum
import os
import random
import typing as t

from tests.faults.simulation.formats import HEADER_BYTES
from tests.faults.simulation.node import Node, write_in_place
from tests.faults.simulation.reader import read_file


class Kind(enum.Enum):
    FLIPPED_CHUNK = "flipped bit in a chunk"
    MISSING_CHUNK = "missing chunk"
    FLIPPED_INDEX = "flipped bit in the index"
    TORN_WRITE = "torn write"
    ZEROED_CHECKPOINT = "zeroed checkpoint"


class Damage(t.NamedTuple):
    """``content`` replaces the bytes at ``offset`` of a file; None removes the file."""

    path: str
    offset: int = 0
    content: bytes | None = None

    def inflict(self, spare: str) -> t.Callable[[], None]:
        """Damage the file, and return a function that heals it. ``spare``: a free name on the same disk."""
        if self.content is None:
            os.rename(self.path, spare)
            return lambda: os.rename(spare, self.path)
        os.link(self.path, spare)  # the file may have another name by then
        original = read_file(spare)[self.offset : self.offset + len(self.content)]
        write_in_place(spare, self.content, self.offset)
        os.utime(spare, (0, 0))  # else the time may not change within one tick of the kernel's clock
        return lambda: write_in_place(spare, original, self.offset)


def choose(kind: Kind, node: Node, rng: random.Random) -> Damage | None:
    """Choose a place for the damage; None if the node has no such file yet."""
    data = node.data
    if kind is Kind.TORN_WRITE:
        active = data.chunks[-1]
        return Damage(f"{node.db}/{active.name}", HEADER_BYTES + data.end - active.start - 40, bytes(40))
    if kind is Kind.ZEROED_CHECKPOINT:
        name = rng.choice(("truncate", "truncate", "writer"))
        return Damage(f"{node.db}/{name}.chk", 0, bytes(8)) if len(data.chunks) > 1 else None
    if kind is Kind.FLIPPED_INDEX:
        names = [f"index/{table.name}" for table in data.tables if table.entries]
    else:
        names = [chunk.name for chunk in data.chunks if chunk.is_complete and chunk.records]
    if not names:
        return None
    path = f"{node.db}/{rng.choice(names)}"
    if kind is Kind.MISSING_CHUNK:
        return Damage(path)
    offset = HEADER_BYTES + rng.randrange(24 if kind is Kind.FLIPPED_INDEX else 400)
    return Damage(path, offset, bytes([read_file(path)[offset] ^ 1]))
