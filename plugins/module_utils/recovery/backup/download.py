# SPDX-License-Identifier: GPL-3.0-or-later
"""Fetches a backup with the operator's command. The backup gets its name only if its log is complete and intact."""

from __future__ import annotations

import contextlib
import os
import typing as t
from pathlib import Path

from ...common import meter
from ...common.errors import ConfigError, CorruptionError, FormatError, Playbook, Remedy, ServiceError
from ...database import backup_manifest, disk, move_aside
from ...database.file_key import FileKey
from ...host.files import atomic
from . import commands, mounts, node_copy, store

WHERE = "eventstore_backup_receive"
HINT = "Nothing was kept. Check the name of the backup, and that the command copies its files into $BACKUP"


def require_name(name: str) -> None:
    """Raise ConfigError for a name that would lead out of the directory of backups."""
    if not name or "/" in name or name.startswith("."):
        raise ConfigError(
            f"expected the name of a backup, got {name!r}",
            where="backup_name",
            hint="Nothing was changed",
            remedies=[Remedy("To list the names", Playbook("backups"))],
        )


def has_intact_log(backups: store.Store, name: str) -> bool:
    """Tell whether this host has a backup with a complete log that matches its checksums. This reads all of it."""
    directory = backups.path / name
    if not (directory / backup_manifest.MANIFEST).exists() or backups.damaged_files(name):
        return False
    if node_copy.list_faults(directory):
        return False
    backup = backup_manifest.load(directory)
    with meter.step(f"verifying backup {name}", backup.size, read_only=True):
        log = {key: file for key, file in backup.files.items() if FileKey.parse(key).is_log}
        return all(disk.is_sound(directory / key, file) for key, file in log.items())


def receive(backups: store.Store, name: str, command: str) -> backup_manifest.Backup:
    """Download a backup with the operator's command, verify its checksums, and add it to the backups of this host.

    A corrupt copy of it on this host is deleted and replaced. Raise CorruptionError if the log is incomplete or
    corrupt; a corrupt index is only recorded, because a node can rebuild it.
    """
    return receive_with(backups, name, lambda directory: _download(backups, name, command, directory), WHERE)


def receive_with(backups: store.Store, name: str, fill: t.Callable[[Path], None], where: str) -> backup_manifest.Backup:
    """Let ``fill`` download a backup into an empty directory, verify it, and add it to the backups of this host.

    ``where`` names the source in errors.
    """
    require_name(name)
    mounts.require_mounted(str(backups.path))
    backups.create()
    with backups.unfinished(name) as directory:
        fill(directory)
        backup = _find_downloaded_backup(directory, name)
        for part in (move_aside.DB, move_aside.INDEX):
            (backup.path / part).mkdir(0o700, exist_ok=True)  # object stores have no empty directories
        try:
            node_copy.require_whole(backup, needs_index=False)
            corrupt = node_copy.require_sound(backup, needs_index=False)
        except ServiceError as error:
            raise CorruptionError(error.problem, where=where, hint="Nothing was kept. Use another backup") from None
        if own := next((each for each in backups.all() if each.name == name), None):
            _prepare_replacement(backups, own, backup.path)
        backup.path.chmod(0o700)
        for file in (backup_manifest.MANIFEST, *backup.files):
            atomic.sync_file(backup.path / file)
        atomic.sync(backup.path)
        if os.path.lexists(backups.path / name) and not has_intact_log(backups, name):
            backups.vacate(name)
        backups.publish(backup)
    if corrupt:
        backups.note_failure(name, corrupt)
    backups.note(name, store.SENT)
    return backup


def report_namesake(name: str) -> ServiceError:
    """Return the error for an off-site backup that cannot replace the local one, because it has another log."""
    return ServiceError(
        "the local backup is unusable, and the off-site backup that has the same name contains different data",
        where=name,
        hint="Check who else uses that storage. If you want the off-site backup, move the local one away",
    )


def _prepare_replacement(backups: store.Store, own: store.ListedBackup, directory: Path) -> None:
    """Give a download the sequence number of this host's copy. Raise ServiceError if they are different backups."""
    new = backup_manifest.load(directory)
    if not own.is_copy_of(new.database, new.position):
        raise report_namesake(own.name)
    if new.sequence != own.sequence:
        new.sequence = own.sequence
        backups.disk.write(directory / backup_manifest.MANIFEST, new.to_text().encode())


def _download(backups: store.Store, name: str, command: str, directory: Path) -> None:
    """Run the operator's command. The size is not known in advance, so stop it before it fills the disk."""
    before = free = backups.disk.measure_space(directory).free
    reserve = min(node_copy.RESERVE_BYTES, before // 2)

    def has_space() -> bool:
        """Tell whether the reserve is still free, and count the space that has been taken as progress."""
        nonlocal free
        free = backups.disk.measure_space(directory).free
        step.add(max(0, before - free - step.done))
        return free >= reserve

    with meter.step(f"downloading backup {name}") as step:
        outcome = commands.run(command, {"NAME": name, "BACKUP": str(directory)}, may_continue=has_space)
    if outcome.code and free < reserve:
        raise node_copy.NoSpace(
            f"backup {name} does not fit: the download was stopped with {free // disk.MIB} MiB free",
            where=str(backups.path),
            hint="Nothing was kept. Add space, or set eventstore_backup_dir to another disk",
        )
    if outcome.code:
        hint = HINT + commands.advise_on_steps(command)
        raise ServiceError(f"exited with {outcome.code}: {outcome.last_line}", where=WHERE, hint=hint)


def _find_downloaded_backup(directory: Path, name: str) -> backup_manifest.Backup:
    """Find the backup anywhere below the directory: restic and tar restore it below its former path."""
    others = []
    for manifest in sorted(directory.rglob(backup_manifest.MANIFEST)):
        with contextlib.suppress(FormatError):  # another file of that name; the error below reports the lack
            backup = backup_manifest.load(manifest.parent)
            if backup.name == name:
                return backup
            others.append(backup.name)
    came = ", ".join(others) or f"no readable {backup_manifest.MANIFEST}"
    raise ServiceError(f"exited with 0, but delivered {came} instead of backup {name}", where=WHERE, hint=HINT)
