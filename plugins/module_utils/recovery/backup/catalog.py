# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the backups of a store for an operator."""

from __future__ import annotations

import json
import os
import time
import typing as t
from pathlib import Path

from ...common.dry_runs import read_only
from ...common.errors import Again, FormatError, Remedy, ServiceError
from ...database import backup_manifest
from ...database.backup_manifest import BackupName
from ...database.checkpoints import EPOCH, read_checkpoint
from ...database.data_directory import DataDirectory
from ...database.log import chunks, records
from ...database.move_aside import DB
from . import commands, mounts, store


def describe(backups: store.Store, last_sent: t.Mapping[str, t.Any] | None = None) -> list[dict[str, t.Any]]:
    """List the backups of a store with their sizes and status, the oldest first. Times are Unix times, or None.

    ``size`` includes the files that are shared with other backups. ``due``: it waits to be sent. ``may_be_sent``: by
    release 2.0. ``cut_of``: the backup of which it is the beginning. ``is_empty``: no client had written an event.
    ``database`` is empty for an encrypted log, and ``epoch_id`` also if a later backup of its node is usable.

    ``last_sent``: the only off-site copy that release 2.0 has recorded.
    """
    if backups.path.exists():
        os.listdir(backups.path)  # PermissionError, where a search would find nothing
    described, listed = [], backups.all()
    newest = {backup.node: backup for backup in listed if backup.is_usable_copy and backups.disk.is_local}
    for backup in listed:
        status = backup.status
        sent = status.sent
        if sent is None and last_sent and last_sent["name"] == backup.name:
            sent = time.time() - last_sent["age"]
        is_of_release_2_0 = not (backup.sequence or backup.is_imported)
        described.append(
            {
                "name": backup.name,
                "database": backup.database,
                "position": backup.position,
                "size": _add_file_sizes(backup) if backup.size is None else backup.size,
                "verified": status.verified,
                "failed": status.failed,
                "corrupt_files": status.corrupt_files,
                "sent": sent,
                "may_be_sent": is_of_release_2_0 and backup.name < (last_sent["name"] if last_sent else ""),
                "due": status.is_due,
                "history": backup.history,
                "version": backup.version,
                "cut_of": backup.cut_of,
                "is_empty": backup.is_empty,
                "epoch_id": _read_epoch_id(backup) if newest.get(backup.node) is backup else "",
            }
        )
    return described


def list_warnings(backups: store.Store, data: str) -> list[str]:
    """Say why the description of a store may lack backups. ``data``: the Db of a node of this host, if known."""
    missing = mounts.find_missing(str(backups.path), data)[:1]
    unmounted = [f"No disk is mounted at {point}, so its backups are not listed" for point in missing]
    return [*unmounted, *backups.describe_unlisted()]


def _read_epoch_id(backup: store.ListedBackup) -> str:
    """Read the ID of a backup's last epoch, without opening all chunks as ``Log`` does; empty if it is unreadable."""
    db = backup.path / DB
    try:
        position, names = read_checkpoint(db, EPOCH), DataDirectory(db).list_newest()
        if position is None or position < 0 or 0 not in names:
            return ""
        number = position // chunks.read_chunk(db / names[0]).chunk_size
        chunk = chunks.read_chunk(db / names[max(first for first in names if first <= number)])
        with chunks.open_chunk(chunk, backup.position) as reader:
            record = next(reader.walk(reader.seek(position)), None)
        return records.parse_epoch(record).id if record and record.position == position else ""
    except (FormatError, OSError):  # encrypted or corrupt: the dates decide
        return ""


def parse_described(described: t.Mapping[str, t.Any]) -> store.ListedBackup:
    """Read a backup as ``describe`` returns it."""
    name = BackupName.parse(described["name"])
    status = store.Status(
        verified=described.get("verified"),
        failed=described.get("failed"),
        corrupt_files=described.get("corrupt_files") or (),
        sent=described.get("sent"),
        is_due=bool(described.get("due")),
        may_be_sent=bool(described.get("may_be_sent")),
    )
    return store.ListedBackup(
        path=Path(),
        node=name.node,
        time=name.time,
        database=described.get("database", ""),
        sequence=0,
        position=described.get("position", 0),
        size=described.get("size"),
        history=described.get("history", ""),
        cut_of=described.get("cut_of", ""),
        is_empty=bool(described.get("is_empty")),
        read_status=lambda: status,
        epoch_id=described.get("epoch_id", ""),
        version=described.get("version", ""),
    )


@read_only
def list_away(command: str) -> list[str]:
    """Run the operator's eventstore_backup_list, and return the names of the off-site backups that it prints."""
    names: set[str] = set()
    outcome = commands.run(command, {}, lambda line: names.update(BackupName.find_all(line)))
    if outcome.code:
        raise ServiceError(
            f"exited with {outcome.code}: {outcome.last_line}",
            where="eventstore_backup_list",
            hint="Nothing was changed. Correct the command",
            remedies=[Remedy("To go on without it", Again({"eventstore_backup_list": ""}))],
        )
    return sorted(names)


def _add_file_sizes(backup: store.ListedBackup) -> int:
    """Add up the sizes in ``backup.json``; 0 if it is damaged. ``backup_manifest.load`` takes ten times as long."""
    try:
        files = json.loads((backup.path / backup_manifest.MANIFEST).read_bytes())["files"]
        return int(sum(used for _size, used, _crc32 in files.values()))
    except (OSError, ValueError, KeyError, TypeError, AttributeError):
        return 0  # the size is only shown; a restore or a verification reports the damaged list
