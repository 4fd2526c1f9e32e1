# SPDX-License-Identifier: GPL-3.0-or-later
"""Backs up a running node to the repository: straight from its files, or by way of a local backup."""

from __future__ import annotations

import contextlib
import fcntl
import time
import typing as t
from pathlib import Path

from ...common import explanations
from ...common.data_files import HEAD_BYTES
from ...common.errors import ConfigError, FormatError, ServiceError
from ...common.times import format_stamp
from ...common.wait import wait_until
from ...database import (
    backup_manifest,
    contents,
    data_directory,
    disk,
    emptiness,
    history_marker,
    identity,
    move_aside,
    unmanaged,
)
from ...database.chunk_files import CHUNK
from ...database.data_directory import LAST_BACKUP
from ...database.lineage import ORIGINAL_HISTORY, UNKNOWN_HISTORY
from ...database.move_aside import DB, INDEX, LAST_SENT
from ...host.files import state_files
from ..backup import node_backup, node_copy, store
from . import aftercare, layout, manifest, settings, standing, storage, upload
from .rclone import make_scratch
from .survey import Survey

Result = dict[str, t.Any]

# How long an upload waits for another one of the same host.
TURN_S = 600.0
_MOVE_REPOSITORY = "Nothing was changed. Set eventstore_backup_repository to a place away from this host"


def run(params: t.Mapping[str, t.Any], *, check: bool, alive: disk.Keep = lambda: None) -> Result:
    """Back up a node where the arguments of es_backup say, and return the result of that module.

    ``check``: only check that a backup could be made. ``alive`` is called as long as the work advances.
    """
    warnings = _claim(params, check=check) if params.get("claim") else []
    made = _back_up(params, check=check, alive=alive)
    return {**made, "warnings": [*warnings, *made.get("warnings", ())]} if warnings else made


def _claim(params: t.Mapping[str, t.Any], *, check: bool) -> list[str]:
    """Make the node's log the current one of the repository, and return warnings."""
    cluster, where = params["cluster"]["name"], standing.CLAIM_OPTION
    if params["claim"] != cluster:
        raise ConfigError(f"expected the name of the cluster, {cluster}, got {params['claim']!r}", where=where)
    if not params.get("repository"):
        raise ConfigError(f"needs {settings.LOCATION}, which is not set", where=where)
    stops = node_backup.open_source(params).stops
    if stops.require_current(stops.target(params["name"])):  # it could give up the leader's epoch
        hint = "Nothing was changed. Choose the leader's host with --limit"
        raise ServiceError(f"{params['name']} is behind the leader", where=where, hint=hint)
    return standing.claim_repository(open_stored(params["repository"], cluster), Path(params["data"]), check=check)


def _back_up(params: t.Mapping[str, t.Any], *, check: bool, alive: disk.Keep) -> Result:
    """Make the backup: on the host, in the repository, or in both."""
    if not params.get("repository"):
        return node_backup.run(params, check=check, alive=alive)
    if not params["local"]:
        repository = open_stored(params["repository"], params["cluster"]["name"])
        if params.get("is_scheduled"):
            standing.require_own(repository, standing.OwnLog.read(Path(params["data"])).database)
        with contextlib.nullcontext() if check else _await_turn(params["repository"], alive):
            return back_up_directly(repository, params, node_backup.open_source(params), check=check, alive=alive)
    if check:  # a real run makes the local backup even if it cannot be uploaded
        open_stored(params["repository"], params["cluster"]["name"])
    made = node_backup.run(params, check=check, alive=alive)
    if "position" not in made:
        return made
    directory = Path(made["directory"])
    try:
        warnings = upload_local(params["repository"], directory, params["data"])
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


def upload_local(settings_path: str, directory: Path, data: str = "", *, is_scheduled: bool = False) -> list[str]:
    """Upload the local backup in a directory, and return warnings. A corrupt one is marked as failed instead.

    ``data``: the directory of the node, whose log can be another one by now. ``is_scheduled``: a timer asks for this.
    """
    with store.keep_in_use(directory):
        backup = backup_manifest.load(directory)
        repository = open_stored(settings_path, backup.cluster)
        storage.require_apart_from_data(repository.rclone.settings, backup.cluster)
        is_imported = backup_manifest.BackupName.parse(backup.name).is_imported
        if is_scheduled and not is_imported:
            standing.require_own(repository, backup.database)
        if data and unmanaged.is_unmanaged(data) and not is_imported:
            recorded = history_marker.read_history(data, if_unmarked=UNKNOWN_HISTORY)
            own = standing.OwnLog.read(directory / DB)._replace(is_unmanaged=True, history=recorded)
            backup.history = own.settle(Survey(repository)).history.name or backup.history
        warnings: list[str] = []
        with _await_turn(settings_path, lambda: None), node_copy.condemn_if_unreadable(backup):
            upload.upload_backup(repository, backup, warnings.extend)
    return warnings + ([] if is_imported else aftercare.run(repository, Path(data or directory / DB), backup.version))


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
        node_backup.require_no_known_corruption(source)
        large = {
            source.data_dirs[part] / file.name: file for part, file in node_copy.list_large_files(source.data_dirs)
        }
        with upload.begin_upload(repository, node.name) as running, running.measure("uploading the data", large):
            _send_complete_chunks(running, [path for path in large if large[path].is_final and path.parent == db])
            if skipped := node_backup.await_catch_up(source, params):
                return {**skipped, "warnings": [*skipped["warnings"], *running.list_warnings()]}
            with stops.held(node) as renew, _also_calling(repository, renew):
                began = time.time()
                new.version, new.time = stops.version(node), _choose_free_time(repository, node.name)
                made = node_backup.copy_with_retries(source, new, _RepositoryCopy(running, new, source.data_dirs).queue)
            running.publish(made)
    except disk.Corrupt as error:
        return node_backup.report_corrupt_node(source, node.name, error, skips=bool(params.get("skip_corrupt")))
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
        "warnings": [*warnings, *running.list_warnings(), *aftercare.run(repository, db, new.version)],
    }


def _describe_place(repository: storage.Repository, backup: backup_manifest.Backup) -> str:
    """Return where a backup is, for an operator."""
    return f"{repository.rclone.location}/{layout.locate_manifest(backup.name)}"


def _format_present(later_s: int = 0) -> str:
    """Return the present time as it begins the name of a backup."""
    return format_stamp(time.time() + later_s)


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


def _send_complete_chunks(running: upload.Upload, chunks: t.Iterable[Path]) -> None:
    """Send the chunks that the node has completed, as far as it does not replace them meanwhile."""
    try:
        for chunk in chunks:
            running.add(chunk, is_final=True)
            running.flush_if_full()
    except (
        FileNotFoundError,
        FormatError,
        disk.Corrupt,
    ) as error:  # the pass under the lock sends the rest, or reports the fault
        explanations.explain(f"ending the first pass over the chunks early: {error}")
    running.flush()


class _RepositoryCopy(node_copy.NodeCopy):
    """A copy of a running node whose destination is an upload."""

    def __init__(self, running: upload.Upload, new: backup_manifest.Backup, dirs: move_aside.DataDirectories) -> None:
        """Prepare to add the files in a node's directories to an upload."""
        super().__init__(new, dirs)
        self._upload, self._made = running, manifest.Manifest(new)
        self._contents: dict[str, upload.Content] = {}

    def queue(self, suspects: t.Collection[str]) -> manifest.Manifest:
        """Queue the node's files, and return their manifest. Raise Moved to ask for a retry."""
        self.suspects, self._new.files, self._contents = suspects, {}, {}
        with make_scratch() as self._new.path, disk.detect_damage(*self._data_dirs.values()):
            for part in (DB, INDEX):
                (self._new.path / part).mkdir()
            self._copy_index_and_log()
        return self._made

    def _store(self, part: str, wanted: t.Sequence[disk.Wanted]) -> None:
        """Queue files. The checkpoints and the index map go by way of ``new.path``, where they no longer change."""
        directory = self._data_dirs[part]
        small = [file for file in wanted if not (file.is_final or CHUNK.fullmatch(file.name))]
        list(self._disk.copy(directory, self._new.path / part, small, lambda: None))
        for file in wanted:
            path = (self._new.path / part if file in small else directory) / file.name
            content = self._upload.add(path, file.used, is_final=file.is_final)
            content = content._replace(file=content.file._replace(size=max(content.file.size, file.size)))
            self._contents[f"{part}/{file.name}"], self._new.files[f"{part}/{file.name}"] = content, content.file
            self._upload.flush_if_full()

    def _describe_log(self) -> None:
        """Read the database, the history and the last epoch from the node, and begin the manifest."""
        db, new = self._data_dirs[DB], self._new
        with contents.open_without_links(db / contents.list_chunks(db, 0)[0].name) as stream:
            new.database = identity.read_database_id(stream.read(HEAD_BYTES), new.position)
        new.is_empty = emptiness.is_empty(db)
        new.history = history_marker.read_history(db, if_unmarked=ORIGINAL_HISTORY).name
        if unmanaged.is_unmanaged(db):
            new.history = standing.OwnLog.read(db).settle(Survey(self._upload.repository)).history.name or new.history
        tables = set(contents.read_index_tables(new.path / INDEX))  # a merge can have replaced some that were queued
        files = {
            name: each for name, each in self._contents.items() if tables >= set(data_directory.find_table_names(name))
        }
        self._made = upload.begin_manifest(new, files, db)
