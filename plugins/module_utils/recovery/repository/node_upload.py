# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Backs up a running node to the repository: straight from its files, or by way of a local backup."""

from __future__ import annotations

import contextlib
import fcntl
import os
import time
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import explanations, meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.data_files import HEAD_BYTES
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import FormatError, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.common.wait import wait_until
from ansible_collections.eventstore.cluster.plugins.module_utils.database import (
    backup_manifest,
    contents,
    disk,
    emptiness,
    history_marker,
    identity,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.data_directory import (
    EPOCH,
    INDEX_MAP,
    LAST_BACKUP,
    WRITER,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.database.lineage import ORIGINAL_HISTORY
from ansible_collections.eventstore.cluster.plugins.module_utils.database.move_aside import DB, INDEX, LAST_SENT
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import state_files
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import node_backup, node_copy, store
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository import (
    aftercare,
    layout,
    manifest,
    settings,
    storage,
    upload,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.rclone import make_scratch

Result = dict[str, t.Any]

# How long an upload waits for another one of the same host.
TURN_S = 600.0
_MOVE_REPOSITORY = "Nothing was changed. Set eventstore_backup_repository to a place away from this host"


def run(params: t.Mapping[str, t.Any], *, check: bool, alive: disk.Keep = lambda: None) -> Result:
    """Back up a node where the arguments of es_backup say, and return the result of that module.

    ``check``: only check that a backup could be made. ``alive`` is called as long as the work advances.
    """
    if not params.get("repository"):
        return node_backup.run(params, check=check, alive=alive)
    if not params["local"]:
        repository = open_stored(params["repository"], params["cluster"]["name"])
        with contextlib.nullcontext() if check else _await_turn(params["repository"], alive):
            return back_up_directly(repository, params, node_backup.open_source(params), check=check, alive=alive)
    if check:  # a real run makes the local backup even if it cannot be uploaded
        open_stored(params["repository"], params["cluster"]["name"])
    made = node_backup.run(params, check=check, alive=alive)
    if "position" not in made:
        return made
    directory = Path(made["directory"])
    try:
        warnings = upload_local(params["repository"], directory)
    except ServiceError as error:
        raise report_not_uploaded(directory, error) from None
    store.Store.around(directory).note(directory.name, store.SENT)
    warnings += _note_for_status(Path(params["data"]), [LAST_SENT], directory.name, time.time())
    return {**made, "uploaded": directory.name, "warnings": [*made.get("warnings", ()), *warnings]}


def report_not_uploaded(directory: Path, error: ServiceError) -> ServiceError:
    """Return the error for a local backup that is complete, but has not reached the repository."""
    problem = f"the backup is in {directory}, but was not uploaded: {error.problem}"
    return ServiceError(problem, where=error.where, hint=error.hint, codes=error.codes)


def open_stored(settings_path: str, cluster: str) -> storage.Repository:
    """Open the repository whose settings playbook site has stored on this host."""
    return storage.open_repository(settings.load(settings_path), cluster)


@contextlib.contextmanager
def _await_turn(settings_path: str, alive: disk.Keep) -> t.Iterator[None]:
    """Wait until no other upload of this host runs, because each takes the node's other uploads for dead."""
    with open(settings_path, "rb") as lock:

        def try_lock() -> bool:
            """Take the lock if it is free."""
            alive()
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return False
            return True

        if not wait_until(try_lock, bool, timeout_s=TURN_S).ok:
            raise ServiceError(
                f"another upload of this host has not finished within {TURN_S:g} s",
                where=settings_path,
                hint="Try again when it has. The journals of the jobs backup and send show their progress",
            )
        yield


def upload_local(settings_path: str, directory: Path) -> list[str]:
    """Upload the local backup in a directory, and return warnings. A corrupt one is marked as failed instead."""
    with store.keep_in_use(directory):
        backup = backup_manifest.load(directory)
        repository = open_stored(settings_path, backup.cluster)
        storage.require_apart_from_data(repository.rclone.settings, backup.cluster)
        step = meter.step(f"uploading backup {backup.name}", backup.size)
        with _await_turn(settings_path, lambda: None), node_copy.condemn_if_unreadable(backup), step:
            upload.upload_backup(repository, backup)
    return [] if backup_manifest.BackupName.parse(backup.name).is_imported else aftercare.run(repository)


def back_up_directly(
    repository: storage.Repository,
    params: t.Mapping[str, t.Any],
    source: node_backup.Source,
    *,
    check: bool,
    alive: disk.Keep = lambda: None,
) -> Result:
    """Upload a backup of a running node without a local copy, and return the result of es_backup.

    The complete chunks go first, while nodes may still be stopped: a first upload can take days. Stops are kept away
    only for the rest.
    """
    db, stops = source.data_dirs[DB], source.stops
    node = stops.target(params["name"])
    place = repository.rclone.settings
    if place.is_directory and source.machine.overlaps(Path(place.location), source.data_dirs):
        raise ServiceError("is in a directory of the node's data", where=place.location, hint=_MOVE_REPOSITORY)
    stops.version(node)  # refuses a node that does not answer
    node_backup.require_running_without_scavenge(node.name, source)
    node_backup.require_unarchived_log(node.name, str(db))
    size = node_copy.estimate_bytes(str(db), str(source.data_dirs[INDEX]), None)
    new = backup_manifest.Backup(params["cluster"]["name"], node.name, "", _format_present(), event=params["event"])
    if check:
        return {"changed": True, "directory": _describe_place(repository, new), "size": size}
    started = time.time()
    repository.rclone.keep_alive = alive
    try:
        faults = node_backup.require_no_known_corruption(source)
        with meter.step("uploading the data", size), upload.begin_upload(repository, node.name) as running:
            _send_complete_chunks(running, db)
            if params.get("current"):
                stops.require_current(node)
            with stops.held(node) as renew, _also_calling(repository, renew):
                began = time.time()
                new.version, new.time = stops.version(node), _choose_free_time(repository, node.name)
                made = _read_with_retries(running, source, new, faults)
            running.publish(made)
    except disk.Corrupt as error:
        node_backup.record_corrupt_files(source, [error.path])
        if not params.get("skip_corrupt"):
            raise
        warning = f"{node.name} was not backed up: {error.where}/{error.problem}. Repair that node"
        return {"changed": False, "corrupt_file": str(error.path), "warnings": [warning]}
    warnings = [*stops.warnings, *_note_for_status(db, [LAST_BACKUP, LAST_SENT], new.name, began)]
    return {
        "changed": True,
        "directory": _describe_place(repository, new),
        "uploaded": new.name,
        "position": made.backup.position,
        "size": made.size,
        "copied": running.sent_bytes,
        "seconds": round(time.time() - started, 1),
        "removed": [],
        "warnings": [*warnings, *aftercare.run(repository)],
    }


def _describe_place(repository: storage.Repository, backup: backup_manifest.Backup) -> str:
    """Return where a backup is, for an operator."""
    return f"{repository.rclone.location}/{layout.locate_manifest(backup.name)}"


def _format_present(later_s: int = 0) -> str:
    """Return the present time as it begins the name of a backup."""
    return time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() + later_s))


def _choose_free_time(repository: storage.Repository, node: str) -> str:
    """Return the first time from now that gives the backup a free name, even after a clock was set back."""
    taken, later_s = repository.list_names(), 0
    while str(backup_manifest.BackupName.of_node(stamp := _format_present(later_s), node)) in taken:
        later_s += 1
    return stamp


@contextlib.contextmanager
def _also_calling(repository: storage.Repository, renew: disk.Keep) -> t.Iterator[None]:
    """Let the work on the repository also renew a lock, during the ``with`` block."""
    before = repository.rclone.keep_alive

    def keep_alive() -> None:
        """Renew the lock, and call what was called before."""
        renew()
        before()

    repository.rclone.keep_alive = keep_alive
    try:
        yield
    finally:
        repository.rclone.keep_alive = before


def _note_for_status(db: Path, notes: t.Sequence[str], name: str, when: float) -> list[str]:
    """Record a backup's name in these state files next to the node's data; return a warning if that fails."""
    try:
        for note in notes:
            state_files.write_job_note(db, note, f"{name}\n", when)
    except OSError as error:  # a backup matters most when the data disk fails
        return [store.describe_failed_note(error)]
    return []


def _send_complete_chunks(running: upload.Upload, db: Path) -> None:
    """Send the chunks that the node has completed, as far as it does not replace them meanwhile."""
    try:
        writer = contents.read_positions(db).get(WRITER, 0)
        for chunk in contents.list_chunks(db, writer):
            if chunk.end <= writer:
                running.add(db / chunk.name, is_final=True)
                running.flush_if_full()
    except (FileNotFoundError, FormatError) as error:  # the pass under the lock sends the rest, or reports the fault
        explanations.explain(f"ending the first pass over the chunks early: {error}")
    running.flush()


def _read_with_retries(
    running: upload.Upload, source: node_backup.Source, new: backup_manifest.Backup, faults: t.Container[str]
) -> manifest.Manifest:
    """Queue a consistent set of the node's files, and return its manifest. Start again if the node replaces files."""
    db = source.data_dirs[DB]
    for attempt in range(1, node_backup.ATTEMPTS + 1):
        node_backup.require_running_without_scavenge(new.node, source)
        try:
            new.keys = node_backup.find_master_keys(source, new.version)
            return _read_log(running, db, new, _read_index(running, source.data_dirs[INDEX], faults))
        except (FileNotFoundError, FormatError, node_copy.Moved) as error:
            if isinstance(error, contents.MissingChunk) and source.machine.has_archive(db, new.version):
                raise node_backup.build_archive_error(new.node, f"{error.problem} on this host") from None
            if attempt == node_backup.ATTEMPTS:
                raise _explain_last_attempt(error, source, new.node) from None
            explanations.explain(f"starting again after attempt {attempt} of {node_backup.ATTEMPTS}: {error}")
    raise AssertionError("each attempt returns or raises")  # pragma: no cover


def _explain_last_attempt(error: Exception, source: node_backup.Source, node: str) -> ServiceError:
    """Return the error for files that never fitted together. A file that stays missing is corruption."""
    if isinstance(error, contents.BadChunk):
        return disk.Corrupt(source.data_dirs[DB], error.problem)
    if isinstance(error, FileNotFoundError) and Path(str(error.filename)).parent == source.data_dirs[INDEX]:
        return disk.Corrupt(Path(error.filename), "it is missing")
    return ServiceError(
        f"{node_backup.REFUSED}: the files did not fit together in {node_backup.ATTEMPTS} attempts (last: {error})",
        where=node,
        hint="Check the log of the node, and try again when the cluster is stable",
    )


def _read_index(running: upload.Upload, index: Path, faults: t.Container[str]) -> dict[str, upload.Content]:
    """Queue the index map and its tables. They are read before the log, which must not end before the index."""
    if not (index / INDEX_MAP).exists():  # a small node keeps its index in memory
        if any(contents.find_table_names(path.name) for path in index.glob("*")):
            raise node_copy.Moved("the node replaces the map of its index")
        return {}
    tables = contents.read_index_tables(index)
    files = {f"{INDEX}/{INDEX_MAP}": running.add(index / INDEX_MAP, is_final=False)}
    if contents.read_index_tables(index) != tables:
        raise node_copy.Moved("the node merges its index")
    for table in tables:
        files[f"{INDEX}/{table}"] = running.add(index / table, is_final=True)
        bloom_filter = f"{table}{node_copy.FILTER}"
        # The server works without a filter, but a corrupt one hides events.
        if (index / bloom_filter).exists() and f"{INDEX}/{bloom_filter}" not in faults:
            files[f"{INDEX}/{bloom_filter}"] = running.add(index / bloom_filter, is_final=True)
        running.flush_if_full()
    return files


def _read_log(
    running: upload.Upload, db: Path, new: backup_manifest.Backup, index_files: t.Mapping[str, upload.Content]
) -> manifest.Manifest:
    """Queue the checkpoints and then the chunks up to them, and return the manifest of the whole backup."""
    files = dict(index_files)
    with make_scratch() as scratch:
        for name in contents.order_checkpoints(os.listdir(db)):
            with disk.detect_damage(db), contents.open_without_links(db / name) as stream:
                (scratch / name).write_bytes(stream.read(disk.MIB))
            files[f"{DB}/{name}"] = running.add(scratch / name, is_final=False)
        positions = contents.read_positions(scratch)
    contents.require_positions(positions)
    new.position, new.epoch = positions[WRITER], positions.get(EPOCH, -1)
    for chunk in contents.list_chunks(db, new.position):
        wanted = node_copy.plan_chunk_copy(chunk, new.position)
        content = running.add(db / chunk.name, wanted.used, is_final=wanted.is_final)
        if (
            not wanted.is_final
        ):  # the node trims a chunk when it completes it, but a restored node writes on in this one
            content = content._replace(file=content.file._replace(size=max(content.file.size, chunk.size)))
        files[f"{DB}/{chunk.name}"] = content
        running.flush_if_full()
    new.database, new.is_empty = _identify(db, new.position), emptiness.is_empty(db)
    new.history = history_marker.read_history(db, if_unmarked=ORIGINAL_HISTORY).name
    made = upload.begin_manifest(new, files, db)
    if contents.was_truncated(positions, contents.read_positions(db)):
        raise node_copy.Moved("the node has truncated its log")
    return made


def _identify(db: Path, position: int) -> str:
    """Read the database ID from the first chunk of a log that ends at ``position``; empty if that is encrypted."""
    with contents.open_without_links(db / contents.list_chunks(db, 0)[0].name) as stream:
        return identity.read_database_id(stream.read(HEAD_BYTES), position)


__all__ = ["back_up_directly", "open_stored", "report_not_uploaded", "run", "upload_local"]
