# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts events and bytes by name, and the names themselves, in bounded memory: a log can have millions of streams."""

from __future__ import annotations

import typing as t

# One integer holds bytes and events, so that a count is one addition, and the largest sorts last.
EVENT_BITS = 44
MOST_NAMES, MOST_NAME_BYTES = 20_000, 2 * 1024 * 1024
KEPT_NAMES = 3000
MOST_HASHES = 100_000


class Row(t.NamedTuple):
    """The events of one name, and the bytes that they take in the log."""

    name: bytes
    events: int
    size: int


class Tally:
    """Sums up events and bytes by name, to find the largest names.

    Beyond MOST_NAMES it forgets small ones; the sum of a name is then too low by at most ``missed`` bytes.
    """

    def __init__(self) -> None:
        """Begin with no names counted, and no bytes."""
        self._amounts: dict[bytes, int] = {}
        self._name_bytes = self.missed = 0

    def add(self, amounts: t.Mapping[bytes, int]) -> None:
        """Add events and bytes to the sum of each name, packed into one number: ``bytes << EVENT_BITS | events``."""
        sums = {name: amounts[name] + self._amounts[name] for name in amounts.keys() & self._amounts.keys()}
        self._amounts.update(amounts)
        self._amounts.update(sums)
        self._name_bytes += sum(map(len, amounts)) - sum(map(len, sums))
        while len(self._amounts) > MOST_NAMES or self._name_bytes > MOST_NAME_BYTES:
            limit = sorted(self._amounts.values())[-min(KEPT_NAMES, len(self._amounts) // 2) - 1]
            self._amounts = {name: amount for name, amount in self._amounts.items() if amount > limit}
            self._name_bytes = sum(map(len, self._amounts))
            self.missed += limit >> EVENT_BITS

    def list_largest(self, count: int) -> list[Row]:
        """Return the names with the most bytes, the largest first."""
        largest = sorted(self._amounts.items(), key=lambda item: (-item[1], item[0]))[:count]
        return [Row(name, amount & (1 << EVENT_BITS) - 1, amount >> EVENT_BITS) for name, amount in largest]


class Distinct:
    """The number of different names. Beyond MOST_HASHES it counts a sample of them, and is right within 2 %."""

    def __init__(self) -> None:
        """Begin an exact count of different names, with none seen yet."""
        self._hashes: set[int] = set()
        self._mask = 0

    def add(self, names: t.Iterable[bytes]) -> None:
        """Count these names, unless they were seen before."""
        mask = self._mask
        self._hashes.update([value for value in map(hash, names) if not value & mask])
        while len(self._hashes) > MOST_HASHES:
            self._mask = mask = self._mask << 1 | 1 << 32  # a set needs the low bits to differ
            self._hashes = {value for value in self._hashes if not value & mask}

    @property
    def is_exact(self) -> bool:
        """Whether all names were counted, and not only a sample."""
        return self._mask == 0

    @property
    def count(self) -> int:
        """The number of different names, which is an estimate unless ``is_exact``."""
        return len(self._hashes) * ((self._mask >> 32) + 1)
