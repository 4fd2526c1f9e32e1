# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads which backups a repository has, what each of them needs, and which of that is stored."""

from __future__ import annotations

import sys
import typing as t
from dataclasses import dataclass, field, replace

from .manifest import Manifest, make_sort_key
from .storage import Repository, Unreadable

if t.TYPE_CHECKING:
    from ...database.backup_manifest import Backup
    from .layout import Copy


class StoredBackup(t.NamedTuple):
    """A backup without its list of files, the last epoch of its log, and the SHA-256 of each content that it needs."""

    backup: Backup
    epoch_id: str
    epoch_number: int
    needs: tuple[str, ...]

    @property
    def name(self) -> str:
        """The name of the backup."""
        return self.backup.name


@dataclass
class Inventory:
    """What one look at a repository has found.

    ``backups``: in the order of their uploads. ``sizes``: the right size of each content that a backup needs.
    ``condemned``: the copies that an expiry may delete at any moment. ``vanished``: the manifests that were listed,
    but not delivered.
    """

    backups: list[StoredBackup] = field(default_factory=list)
    sizes: dict[str, int] = field(default_factory=dict)
    copies: dict[str, list[Copy]] = field(default_factory=dict)
    condemned: set[str] = field(default_factory=set)
    unreadable: list[Unreadable] = field(default_factory=list)
    vanished: set[str] = field(default_factory=set)

    def add(self, found: Manifest) -> None:
        """Take in a manifest. Backups share most of their contents, so each SHA-256 is held in memory once."""
        needs = []
        for path, stored in found.objects.items():
            needs.append(sys.intern(stored.sha256))
            self.sizes[needs[-1]] = found.backup.files[path].used
        backup = replace(found.backup, files={})
        self.backups.append(StoredBackup(backup, found.epoch_id, found.epoch_number, tuple(needs)))

    def list_intact_copies(self, sha256: str) -> list[Copy]:
        """Return the stored files with this content that are complete, not archived, and have failed no check."""
        return [copy for copy in self.copies.get(sha256, ()) if copy.is_intact(self.sizes[sha256])]

    def find_lasting_contents(self) -> set[str]:
        """Return the SHA-256 of each file of a backup that is stored intact, and that no expiry is about to delete."""
        lasting = set()
        for sha256 in self.sizes:
            if any(copy.path not in self.condemned for copy in self.list_intact_copies(sha256)):
                lasting.add(sha256)
        return lasting


def read_inventory(repository: Repository) -> Inventory:
    """List the backups of a repository, the files that they need and those that are stored; StorageError on failure.

    The order matters while other hosts are at work. An upload stores its copies before its manifest, and an expiry
    deletes its copies before its note, so the copies are listed last.
    """
    names = repository.list_names()
    inventory = Inventory(vanished=set(names))
    for found in repository.read_manifests(names):
        if isinstance(found, Unreadable):
            inventory.unreadable.append(found)
            inventory.vanished.discard(found.name)
        else:
            inventory.add(found)
            inventory.vanished.discard(found.backup.name)
    inventory.backups.sort(key=lambda each: make_sort_key(each.backup))
    inventory.condemned = repository.read_condemned()
    inventory.copies = repository.list_copies()
    return inventory
