# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Verifies the backup repository from this host, for the playbook backup_verify and for its timer."""

from __future__ import annotations

import os
import socket
import time
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common.untrusted_input import make_printable
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.jobs import results
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import node_upload, verification


def run(settings_path: str, cluster: str, data: str = "", backup: str = "") -> verification.Report:
    """Verify the repository, or one backup in it. Raise CorruptionError if something cannot be restored.

    ``data``: the directory of a node, next to which a success is recorded for status and the metrics.
    """
    repository = node_upload.open_stored(settings_path, cluster)
    sent = state_files.read(Path(data, results.LAST_SENT), results.MAX_TEXT) if data else None
    report = verification.verify(repository, socket.gethostname(), backup)
    # A backup from before these settings can have gone to other storage.
    if sent and not (backup or report.backup or report.faults) and sent.modified_at > os.stat(settings_path).st_mtime:
        name = make_printable(sent.content.decode("utf-8", "replace").strip())
        report.faults.append(f"every backup is gone, although this host has uploaded {name}")
    report.raise_faults(repository.rclone.location)
    if report.backup and os.path.isdir(data):
        try:
            state_files.write_job_note(Path(data), results.LAST_PROOF, f"{report.backup}\n", time.time())
        except OSError as error:
            report.warnings.append(store.describe_failed_note(error))
    return report


__all__ = ["run"]
