# SPDX-License-Identifier: GPL-3.0-or-later
"""What the kernel has not written yet, and the trees that a power cut can therefore leave.

The model promises no more than POSIX, so it is harsher than ext4 and XFS:

- The content, mode and owner of a file are safe once the file is synced. Until then it may be as it was at its last
  sync (empty, if it is new), or torn. A directory's mode and owner are safe once it is synced.
- A creation, a removal or a rename is safe once each directory that it changes is synced. Until then it may be lost,
  whatever else is kept. A rename is lost or kept as a whole, and changes to the same name keep their order.
"""

from __future__ import annotations

import dataclasses
import itertools
import random
import stat
import typing as t

from tests.faults.crash.trees import Inode, Name, Tree

EXHAUSTIVE_UP_TO, RANDOM_CHOICES = 7, 24


@dataclasses.dataclass(eq=False)
class NameChange:
    """What one operation did to names; None removes one. ``needs``: the changes without which it cannot be kept."""

    label: str
    names: dict[Name, int | None]
    needs: set[NameChange]
    unsynced_directories: set[int]


@dataclasses.dataclass(eq=False)
class InodeChange:
    label: str
    number: int
    inode: Inode
    needs: frozenset[NameChange] = frozenset()


Change = t.Union[NameChange, InodeChange]


class Outcome(t.NamedTuple):
    """One result of a power cut: the ``tree`` on the disk, and words for what is ``lost``."""

    tree: Tree
    lost: list[str]


class Cache:
    """The tree that is safely on the disk, and the changes that lead from it to the tree that programs see."""

    def __init__(self, tree: Tree) -> None:
        self._seen = tree
        self._safe = Tree(tree.top, dict(tree.inodes), dict(tree.names))
        self._changes: list[Change] = []

    def observe(self, tree: Tree, label: str) -> None:
        """Note how the tree differs from the last one, as the effect of one operation."""
        before, self._seen = self._seen, tree
        names = {name: tree.names.get(name) for name, _number in before.names.items() ^ tree.names.items()}
        for number, inode in tree.inodes.items():
            if number not in self._safe.inodes:
                self._safe.inodes[number] = _empty(inode)
            if inode is not before.inodes.get(number) and inode != before.inodes.get(number):
                self._drop_inode_change(number)
                if inode != self._safe.inodes[number]:
                    self._changes.append(InodeChange(f"the content or attributes after {label}", number, inode))
        if names:
            gone = before.inodes.keys() - tree.inodes.keys()
            needs: set[NameChange] = set()
            for earlier in self._list_name_changes():
                if any(name in names or name.directory in gone for name in earlier.names):
                    needs |= {earlier, *earlier.needs}
            self._changes.append(NameChange(label, names, needs, {name.directory for name in names}))

    def sync(self, number: int, *, only_data: bool = False) -> None:
        inode, safe = self._seen.inodes[number], self._safe.inodes[number]
        self._safe.inodes[number] = dataclasses.replace(safe, content=inode.content) if only_data else inode
        if self._safe.inodes[number] == inode:
            self._drop_inode_change(number)
        written: set[Change] = set()
        for change in self._list_name_changes():
            change.unsynced_directories.discard(number)
            if not change.unsynced_directories:
                written |= {change, *change.needs}
        self._safe = self._apply(written)
        self._changes = [change for change in self._changes if change not in written]

    def list_outcomes(self, *, is_full: bool) -> t.Iterator[Outcome]:
        for chosen in self._choose(is_full=is_full):
            kept = set(chosen).union(*(change.needs for change in chosen))
            yield Outcome(self._apply(kept), [change.label for change in self._changes if change not in kept])
        torn = self._apply(set(self._changes))
        for change in self._changes:
            if isinstance(change, InodeChange):
                torn.inodes[change.number] = _tear(self._safe.inodes[change.number], change.inode)
        yield Outcome(torn, ["the second half of what was written to each file since its last sync"])

    def _choose(self, *, is_full: bool) -> t.Iterator[t.Sequence[Change]]:
        """Yield sets of changes to keep. A missing sync shows when a later change is kept without an earlier one."""
        changes = self._changes
        yield from ([], changes, self._list_name_changes(), changes[-1:])
        for lost in changes if is_full else changes[-4:]:
            yield [change for change in changes if change is not lost and lost not in change.needs]
        if is_full and len(changes) <= EXHAUSTIVE_UP_TO:
            for count in range(1, len(changes)):
                yield from itertools.combinations(changes, count)
        elif is_full:
            yield from ([change] for change in changes)
            chance = random.Random(len(changes))  # the same choices in each run
            for _ in range(RANDOM_CHOICES):
                yield [change for change in changes if chance.getrandbits(1)]

    def _apply(self, kept: t.Container[Change]) -> Tree:
        inodes = dict(self._safe.inodes)
        names: dict[Name, int | None] = dict(self._safe.names)
        for change in self._changes:
            if change in kept and isinstance(change, NameChange):
                names.update(change.names)
            elif change in kept and isinstance(change, InodeChange):
                inodes[change.number] = change.inode
        return Tree(self._safe.top, inodes, {name: number for name, number in names.items() if number is not None})

    def _list_name_changes(self) -> list[NameChange]:
        return [change for change in self._changes if isinstance(change, NameChange)]

    def _drop_inode_change(self, number: int) -> None:
        self._changes = [it for it in self._changes if not (isinstance(it, InodeChange) and it.number == number)]


def _empty(inode: Inode) -> Inode:
    return dataclasses.replace(inode, content=b"") if stat.S_ISREG(inode.mode) else inode


def _tear(old: Inode, new: Inode) -> Inode:
    """Return the file with its new length, but with old bytes or zeros in the second half of what has changed."""
    padded = old.content[: len(new.content)].ljust(len(new.content), b"\0")
    difference = int.from_bytes(padded, "big") ^ int.from_bytes(new.content, "big")
    if not difference:
        return new
    after_last = ((difference & -difference).bit_length() - 1) // 8
    middle = len(padded) - (after_last + (difference.bit_length() + 7) // 8 + 1) // 2
    return dataclasses.replace(new, content=new.content[:middle] + padded[middle:])
