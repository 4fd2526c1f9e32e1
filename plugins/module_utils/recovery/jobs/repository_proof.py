# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies the backup repository from this host, for the playbook backup_verify and for its timer."""

from __future__ import annotations

import contextlib
import json
import os
import socket
import time
import typing as t
from dataclasses import dataclass
from pathlib import Path

from ...common.errors import CorruptionError, GossipError, StorageError
from ...common.untrusted_input import make_printable
from ...config import document
from ...database import move_aside
from ...host.files import locations, state_files
from ..backup import source_node, store, trial_start
from ..exporting import drill
from ..exporting.stored_copy import Work
from ..repository import node_upload, verification
from ..repository import settings as repository_settings
from ..repository.log_name import LogName
from ..repository.survey import Survey
from ..restore.stored import stored_task
from ..restore.stored.stored_logs import LIST_BACKUPS
from . import backup_proof, results

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import ClusterFacts
    from ..repository.storage import Repository
    from ..restore.stored.stored_reader import StoredReader
    from .settings import JobSettings


@dataclass
class Progress:
    """How far a verification has come. After a failure, this tells what has failed, and what a retry would cost."""

    has_downloaded: bool = False
    in_drill: bool = False

    def begin_download(self) -> None:
        """Record that files are read back from now on."""
        self.has_downloaded = True


class Verified(t.NamedTuple):
    """What the playbook has verified. ``backup``: empty if there was none. A dry run has only that name.

    ``is_whole``: all of the repository has passed, which disproves the alarms of other hosts about it.
    """

    backup: str
    summary: str = ""
    seconds: float = 0.0
    is_whole: bool = False
    has_drilled: bool = False
    warnings: t.Sequence[str] = ()


def verify(
    request: backup_proof.Request,
    settings_path: str,
    *,
    drill_dir: str = "",
    wanted: repository_settings.Settings | None = None,
    check: bool,
) -> Verified:
    """Verify the repository for the playbook, and end a failure of this host's job that the result disproves.

    ``drill_dir``: where a node is started on a copy of the latest state. ``wanted``: the inventory's settings.
    """
    document.require_yaml()
    began, setup = time.monotonic(), _set_up_drill(request, drill_dir) if drill_dir else None
    if check:
        repository = node_upload.open_stored(settings_path, request.cluster)
        if setup:
            drill.require_possible(setup, repository.rclone.settings.location)
        names = [each.backup.name for each in repository.list_backups().backups]
        return Verified(next((name for name in reversed(names) if request.backup in (None, name)), ""))
    progress = Progress()
    report = run(settings_path, request.cluster, request.data, request.backup or "", setup, progress)
    warnings = [*report.warnings, *_warn_of_other_settings(wanted, settings_path)]
    if not report.backup:
        return Verified("", warnings=warnings)
    is_whole = request.backup is None
    if is_whole and request.data:
        results.clear_proof(request.data, has_drilled=progress.in_drill, is_here=True)
    return Verified(report.backup, report.summarize(), time.monotonic() - began, is_whole, progress.in_drill, warnings)


def _set_up_drill(request: backup_proof.Request, drill_dir: str) -> drill.Setup:
    options, directory = request.software.options, Path(locations.expand(drill_dir), request.cluster)
    setup = drill.Setup(directory, request.find_software(), request.data, request.timeout_s)
    return setup._replace(index_dir=options.get("Index"), is_single=str(options.get("ClusterSize", 1)) == "1")


def _warn_of_other_settings(wanted: repository_settings.Settings | None, settings_path: str) -> list[str]:
    """Return a warning if a rebuild, which has only the inventory, would not use the settings that are verified."""
    if wanted is None:
        return []
    stored = repository_settings.load(settings_path)
    differs = {
        repository_settings.LOCATION: wanted.location != stored.location,
        repository_settings.REMOTES: wanted.remotes != stored.remotes,
        repository_settings.PASSPHRASE: wanted.passphrase != stored.passphrase,
    }
    if not any(differs.values()):
        return []
    names = ", ".join(name for name in differs if differs[name])
    return [
        f"The inventory differs from this host in {names}. Only the host's settings are verified, but a "
        "rebuild would use the inventory's. Correct the inventory, or deploy it if the change is intended"
    ]


def run(
    settings_path: str,
    cluster: str,
    data: str = "",
    backup: str = "",
    setup: drill.Setup | None = None,
    progress: Progress | None = None,
) -> verification.Report:
    """Verify the repository, or one backup in it. Raise CorruptionError if something cannot be restored.

    ``data``: the directory of a node, next to which a success is recorded for status and the metrics.
    ``setup``: also do a restore drill.
    """
    began, progress = time.monotonic(), progress or Progress()
    repository = node_upload.open_stored(settings_path, cluster)
    opening_s = time.monotonic() - began
    sent = (
        state_files.read(Path(state_files.locate_notes(data), move_aside.LAST_SENT), results.MAX_TEXT) if data else None
    )
    report = verification.verify(repository, socket.gethostname(), LogName.find_backup(backup), progress.begin_download)
    # A backup from before these settings can have gone to other storage.
    if sent and not (backup or report.backup or report.faults) and sent.modified_at > os.stat(settings_path).st_mtime:
        name = make_printable(sent.content.decode("utf-8", "replace").strip())
        report.faults.append(f"every backup is gone, although this host has uploaded {name}")
    report.raise_faults(repository.rclone.location)
    notes = {move_aside.LAST_PROOF: report.backup}
    try:
        began = time.monotonic()
        reader = _open_restorable(repository, backup, report) if report.backup else None
        if setup and reader:
            progress.in_drill = True
            drill.require_possible(setup, repository.rclone.settings.location)
            planning_s = opening_s + time.monotonic() - began
            outcome = drill.run(reader, setup, planning_s, Work(report.read_bytes, report.read_s))
            report.warnings += filter(None, [outcome.warning])
            report.drill = outcome.summarize()
            notes |= {} if backup else {results.LAST_DRILL: json.dumps(outcome._asdict())}
        elif setup:
            report.drill = "no node was started, because no backup has events of clients"
    finally:
        with contextlib.suppress(StorageError):  # which must not hide the result of the drill
            verification.verify_suspects(repository, report)
    if report.backup and os.path.isdir(data):
        try:
            for note, text in notes.items():
                state_files.write_job_note(Path(data), note, f"{text}\n", time.time())
        except OSError as error:
            report.warnings.append(store.describe_failed_note(error))
    return report


def _open_restorable(repository: Repository, backup: str, report: verification.Report) -> StoredReader | None:
    """Open the log that a restore would take; None if none has events. Raise CorruptionError if it would be refused."""
    name = backup
    if not name:
        latest = stored_task.describe_latest(Survey(repository))
        if doubt := latest.doubt:
            raise CorruptionError(
                doubt.text, where=repository.rclone.location, codes=[doubt.code], remedies=[LIST_BACKUPS]
            )
        name = latest.name
    if not name:
        return None
    reader, _listed = stored_task.open_log(repository, name)
    report.faults += [
        f"a restore would take {it.path}, which is corrupt"
        for it in reader.log.segments
        if it.is_damaged or it.path in report.damaged
    ]
    report.raise_faults(repository.rclone.location)
    return reader


def plan_drill(settings: JobSettings, gossip: ClusterFacts) -> drill.Setup | None:
    """Return the drill of the timer; None if another host runs it."""
    given, node = settings["drill"], settings["nodes"][0]
    try:
        host = source_node.choose(gossip, given["hosts"])["host"]
    except GossipError:  # backups matter most while the cluster is down
        host = min(given["hosts"])
    if host != node["name"].partition("/")[0]:
        return None
    software = trial_start.Software(
        given["executable"], given["version"], given["options"], given.get("environment", {})
    )
    directory = Path(settings["drill_dir"], settings["cluster"]["name"])
    setup = drill.Setup(directory, backup_proof.find_running(software, node["data"]), node["data"])
    return setup._replace(index_dir=node.get("index"), is_single=settings["cluster"].get("cluster_size") == 1)
