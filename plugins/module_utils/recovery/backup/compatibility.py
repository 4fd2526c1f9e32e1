# SPDX-License-Identifier: GPL-3.0-or-later
"""Which versions of the server may start with the data of a backup."""

from __future__ import annotations

from ...common.errors import ServiceError
from ...common.versions import Version, is_newer, is_release
from ...database import backup_manifest, old_index
from ...database.disk import LOCAL, Disk
from ...database.file_key import FileKey
from ...database.move_aside import INDEX
from ...deploy.upgrade.matrix import find_edge


def is_upgradable(start: str, end: str) -> bool:
    """Tell whether two versions are the same release, or one upgrade leads from the first to the second."""
    return is_release(start, end) or find_edge(Version.parse(start), Version.parse(end)) is not None


def leave_out_misread_index(backup: backup_manifest.Backup, version: str, disk: Disk = LOCAL) -> None:
    """Drop the index from ``files`` if a node of this version would misread it. That node then rebuilds it."""
    if old_index.is_misread(backup.path / INDEX, backup.version, version, disk):
        backup.files = {key: file for key, file in backup.files.items() if not FileKey.parse(key).is_index}


def require_readable(backup: backup_manifest.Backup, version: str) -> None:
    """Raise ServiceError if the node would not start with data of the backup's version.

    An import has only a log, which later versions open (measured with the logs of 3.4.0, 4.1.4 and 5.0.11).
    """
    has_index = any(FileKey.parse(key).is_index for key in backup.files)
    if backup.is_of_import and not has_index and is_newer(version, backup.version):
        return
    if not is_upgradable(backup.version, version):
        raise ServiceError(
            f"the backup is of version {backup.version}, and {version} may not start with its data",
            where=backup.name,
            hint="Nothing was changed. Deploy the version of the backup, restore it, and upgrade the cluster",
        )
