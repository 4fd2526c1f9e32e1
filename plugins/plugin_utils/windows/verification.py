# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks what the mirror of a Windows host shows of a log: the names, headers and footers of its files."""

from __future__ import annotations

from pathlib import Path

from ...module_utils.database.data_directory import DataDirectory
from ...module_utils.database.findings import Finding, Kind
from ...module_utils.database.integrity import tail
from ...module_utils.recovery.verify_data import Glance, NodeFiles
from ..common.windows_host import WindowsHost
from .mirror import LOG, open_mirror

LIMITS = (
    "on Windows, only chunk headers and footers, gaps between chunks, and empty checkpoints are checked; "
    "not verified: checksums, records, event numbers, the index, and differences between nodes"
)


def scan(host: WindowsHost, node: NodeFiles) -> Glance:
    """Do what is possible of ``verify_data.scan`` for one node."""
    with open_mirror(host) as mirror:
        db = mirror.mount(node.db, where="Db")
        mirror.look(db, LOG)
        return Glance(find_faults(db, has_archive=node.has_archive), [LIMITS])


def find_faults(db: Path, *, has_archive: bool) -> dict[str, Finding]:
    checkpoints, files = DataDirectory(db).read_checkpoints(), DataDirectory(db).list_chunks(has_archive=has_archive)
    faults = dict(checkpoints.faults)
    for file in files:
        if file.fault:
            faults[file.name] = file.fault
        elif not file.is_complete and file.first < tail.find_active(files, checkpoints).first:
            faults[file.name] = Finding(file.name, Kind.NO_FOOTER)
    return faults
