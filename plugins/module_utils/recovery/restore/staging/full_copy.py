# SPDX-License-Identifier: GPL-3.0-or-later
"""Stages a whole backup for an exchange. This serves Windows hosts, whose own files cannot be verified and kept."""

from __future__ import annotations

import collections
import os
import typing as t

from ....database import backup_manifest, exchange, move_aside
from ....database.disk import Disk, Wanted
from ....database.move_aside import DB, INDEX, DataDirectories
from ...backup import node_copy, store


def look(data_dirs: DataDirectories, backup: backup_manifest.Backup, disk: Disk) -> None:
    """Fetch from a Windows host the listings of a backup, a node's data and its staged files, for later reads."""
    node_copy.look_at(backup, disk)
    move_aside.look(data_dirs, disk)
    for found in exchange.find_all(data_dirs, disk):
        found.look()


def stage_whole(data_dirs: DataDirectories, backup: backup_manifest.Backup, disk: Disk) -> exchange.Exchange:
    """Copy all files of a backup next to the data, and return the sealed exchange."""
    db, files = data_dirs[DB], backup.files
    node_copy.require_whole(backup)
    exchange.settle(data_dirs, disk)
    disk.make_directories(data_dirs[INDEX], like=db)
    _require_space(data_dirs, backup, disk)
    found = exchange.begin(data_dirs, backup.name, disk)
    with found.open() as staging:
        for part, target in staging.items():
            keys = [key for key in files if os.path.dirname(key) == part and key != exchange.LAST]
            wanted = [Wanted(os.path.basename(key), files[key].used) for key in keys]
            for number, file in enumerate(disk.copy(backup.path / part, target, wanted, lambda: None, like=db)):
                if file != files[keys[number]]:
                    raise node_copy.report_damage(keys[number], backup.path, disk)
    staying = exchange.list_staying_notes(db, backup.database or store.identify(backup.path, backup.position))
    found.seal(exchange.Journal(backup.name, list(files), staying=staying), backup.position)
    return found


def _require_space(data_dirs: DataDirectories, backup: backup_manifest.Backup, disk: Disk) -> None:
    """Raise ServiceError unless each disk has space for its files: the index can have a disk of its own."""
    devices = {part: disk.measure_space(path).device for part, path in data_dirs.items()}
    sizes: t.Counter[str] = collections.Counter()
    for key, file in backup.files.items():
        sizes[devices[os.path.dirname(key)]] += file.size
    for part, path in data_dirs.items():
        if needed := sizes.pop(devices[part], 0):
            node_copy.require_space(path, needed, disk)
