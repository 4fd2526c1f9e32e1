# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies the data of one running node, while no node of the cluster is stopped; for a module and for a timer."""

from __future__ import annotations

import contextlib
import itertools
import os
import time
import typing as t
from pathlib import Path

from ...common import explanations, meter, server_traits
from ...common.errors import ConfigError, CorruptionError, Playbook, Remedy, ServiceError, StorageError
from ...common.sentences import join_names
from ...common.times import format_stamp
from ...common.wait import wait_until
from ...config import keyed
from ...config.options import option_set
from ...config.settings import Settings, read_settings
from ...database import backup_manifest, contents, data_directory, history_marker, move_aside, unmanaged
from ...database.chunk_files import CHUNK
from ...database.data_directory import INDEX_MAP, LAST_BACKUP
from ...database.disk import Corrupt, detect_damage
from ...database.findings import Finding, Kind
from ...database.integrity import last_verification
from ...database.lineage import ORIGINAL_HISTORY
from ...database.move_aside import DB, INDEX
from ...host import procfs
from ...host.files import locations, state_files
from ...host.files.linked_index import warn_of_linked_index
from ...service.running import data
from ...service.starting.place import Place
from ...service.stopping import job_lock
from . import keys, mounts, node_copy, partial_backup, retention, source_node, store

ATTEMPTS = 5
OWNER_WAIT_S = 60.0  # for the end of a restart or a scavenge of an unmanaged node
REFUSED = "no backup was made"
STORAGE = "backup-storage"
_Made = t.TypeVar("_Made")


class NodeBusy(ServiceError):
    """The node cannot be backed up just now, because it is down, catching up or being scavenged."""


class Activity(t.NamedTuple):
    """Whether a process has a node's database open, and whether that process is scavenging it."""

    is_open: bool
    is_scavenging: bool


class Machine(t.Protocol):
    """What a backup has to know of the machine of a node, besides its files."""

    def overlaps(self, backups: Path, data_dirs: move_aside.DataDirectories) -> bool:
        """Tell whether the directory of the backups is a data directory of the node, or lies in one."""

    def find_activity(self, data_dirs: move_aside.DataDirectories) -> Activity:
        """Tell whether a process has the database open, and whether it scavenges."""

    def require_mounted(self, backups: Path, db: Path) -> None:
        """Raise StorageError if the disk of the backups is not mounted."""

    def read_keys(self, db: Path, version: str) -> keys.Keys:
        """Return fingerprints of the master keys of the node that runs with these data, as far as they can be read."""

    def has_archive(self, db: Path, version: str) -> bool:
        """Tell whether the node that runs with these data is known to have an archive."""

    def note(self, backup: backup_manifest.Backup, db: Path, began: float) -> list[str]:
        """Record a finished backup next to the node's data, for status; return warnings about where it is stored."""


class LocalMachine:
    """The ``Machine`` that runs this code."""

    def overlaps(self, backups: Path, data_dirs: move_aside.DataDirectories) -> bool:
        """Tell whether the directory of the backups is a data directory of the node, or lies in one."""
        return any(locations.is_inside(backups, other) for other in data_dirs.values())

    def find_activity(self, data_dirs: move_aside.DataDirectories) -> Activity:
        """Tell from /proc whether a process has the database open, and whether it scavenges."""
        place = Place("", str(data_dirs[DB]), str(data_dirs[INDEX]), in_memory=False, option="")
        pids = procfs.find_writers(place.db, procfs.all_pids())
        return Activity(is_open=bool(pids), is_scavenging=data.is_scavenged(place, pids))

    def require_mounted(self, backups: Path, db: Path) -> None:
        """Raise StorageError if the disk of the backups is not mounted."""
        mounts.require_mounted(str(backups), str(db))

    def read_keys(self, db: Path, version: str) -> keys.Keys:
        """Return fingerprints of the master keys that the running node is configured with; empty if unknown."""
        for settings, home in self._read_settings(db, version):
            return keys.read_fingerprints(settings, home) or {}
        return {}

    def has_archive(self, db: Path, version: str) -> bool:
        """Tell whether the settings of the running node turn its archive on."""
        if "Archive" not in option_set("database", version).sections:
            return False
        return any(settings.is_on(source_node.ARCHIVE_SWITCH) for settings, _home in self._read_settings(db, version))

    def _read_settings(self, db: Path, version: str) -> t.Iterator[tuple[Settings, str]]:
        """Yield the settings and the working directory of each process that has the database open."""
        for pid in procfs.find_writers(str(db), procfs.all_pids()):
            arguments = list(itertools.dropwhile(lambda word: not word.startswith("-"), procfs.command_line(pid)))
            environment, home = procfs.environment(pid), procfs.directory(pid)
            with contextlib.suppress(ConfigError):  # the backup then notes only the numbers of its keys
                config = keyed.find_config_file(option_set("database", version), arguments, environment)
                path = os.path.join(home, config or server_traits.traits(version).config)
                yield read_settings(version, path, environment, home=home, arguments=arguments), home

    def note(self, backup: backup_manifest.Backup, db: Path, began: float) -> list[str]:
        """Record a finished backup and its disk next to the node's data.

        Return warnings if that fails, or if other accounts can read the backup.
        """
        warnings = mounts.warn_of_modes(backup.path)
        try:
            state_files.write_job_note(db, LAST_BACKUP, f"{backup.name}\n", began)
            mounts.remember(str(backup.path.parent), str(db))
        except OSError as error:  # a backup matters most when the data disk fails
            warnings.append(store.describe_failed_note(error))
        return warnings


class Source(t.NamedTuple):
    """The node to back up: its directories, the backups on its machine, and the lock that keeps nodes from stopping."""

    data_dirs: move_aside.DataDirectories
    backups: store.Store
    stops: job_lock.Exclusive
    machine: Machine


def open_source(params: t.Mapping[str, t.Any]) -> Source:
    """Return the node of this machine that the arguments of es_backup name."""
    return Source(
        move_aside.locate_data_directories(params["data"], params["index"] or INDEX),
        store.Store(params["path"], params["cluster"]["name"]),
        job_lock.Exclusive(params["cluster"], REFUSED),
        LocalMachine(),
    )


def run(
    params: t.Mapping[str, t.Any],
    *,
    check: bool,
    alive: t.Callable[[], None] = lambda: None,
    source: Source | None = None,
) -> dict[str, t.Any]:
    """Back up a running node, delete the older backups that retention does not keep, and return es_backup's result.

    ``check``: only check that a backup could be made. ``alive`` is called as long as the copy advances. A corrupt node
    is skipped with the argument skip_corrupt; otherwise its backup is kept, marked as failed, and CorruptionError is
    raised.
    """
    source = source or open_source(params)
    data_dirs, backups, stops, machine = source
    db, disk = data_dirs[DB], backups.disk
    node = stops.target(params["name"])
    version = stops.version(node)
    if machine.overlaps(backups.path, data_dirs):
        raise explain_overlap(str(backups.path))
    require_running_without_scavenge(node.name, source)
    move_aside.look(data_dirs, disk)
    require_unarchived_log(node.name, str(db))
    with _report_as_storage_error(backups):
        machine.require_mounted(backups.path, db)
        last = backups.last_of(node.name)
    if last:
        explanations.explain(f"comparing the files with backup {last.name}: it is the last one of {node.name} here")
    else:
        explanations.explain(f"copying all files: {backups.path} has no usable backup of {node.name} to link them from")
    began = time.time()
    new = backup_manifest.Backup(
        cluster=params["cluster"]["name"],
        node=node.name,
        version=version,
        time=format_stamp(began),
        event=params["event"],
        history=history_marker.read_history(db, if_unmarked=ORIGINAL_HISTORY).name,
    )
    needed = node_copy.estimate_bytes(str(db), str(data_dirs[INDEX]), last, has_holes=disk.has_holes)
    partial = None
    if disk.is_local:
        partial = partial_backup.Partial(backups, node.name, data_dirs)
        needed = max(0, needed - sum(file.used for file in partial.files.values()))
    if check:
        with _report_as_storage_error(backups):
            node_copy.require_space(backups.path, needed, disk)
        return {"changed": True, "directory": str(backups.path / new.name), "size": needed}
    if skipped := await_catch_up(source, params):
        return skipped
    keeps_corrupt = not params.get("skip_corrupt")
    with stops.held(node) as renew:

        def keep_alive() -> None:
            """Renew the lock against stops, and tell the caller that the copy still advances."""
            renew()
            alive()

        def copy_once(suspects: t.Collection[str]) -> node_copy.Copied:
            """Make one attempt at the copy."""
            copier = node_copy.Copier(backups, new, data_dirs, last, keep_alive)
            copier.partial, copier.keeps_corrupt, copier.suspects = partial, keeps_corrupt, suspects
            return copier.fill()

        with _report_as_storage_error(backups):
            backups.create()
            _choose_free_name(backups, new)
            with partial.open(new) if partial else contextlib.nullcontext():
                backups.clear()  # what a killed run has left takes space
                node_copy.require_space(backups.path, needed, disk)
        try:
            with (
                meter.step("copying the data", _count_new_bytes(data_dirs, last, partial)),
                _classify_copy_errors(source),
            ):
                copied = copy_with_retries(source, new, copy_once, keeps_corrupt=keeps_corrupt)
        except Corrupt as error:
            return report_corrupt_node(source, node.name, error, skips=not keeps_corrupt)
        with _report_as_storage_error(backups, f"backup {new.name} was made, but the removal of older ones has failed"):
            if params.get("is_extra"):
                backups.note(new.name, store.EXTRA)
            warnings = [] if new.corrupt else machine.note(new, db, began)
            outcome = retention.apply(backups, params["keep"], new.name)
    if outcome.removed:
        explanations.explain(f"deleted {join_names(outcome.removed)}: retention keeps {params['keep']} backups")
    if new.corrupt:
        _record_corrupt_files(source, [data_dirs[part] / name for part, name in map(os.path.split, new.corrupt)])
        raise _build_corruption_error(new)
    warnings += [*stops.warnings, *_list_warnings(source, new, copied, outcome)]
    return {
        "changed": True,
        "directory": str(backups.path / new.name),
        "position": new.position,
        "size": new.size,
        "copied": copied.size,
        "seconds": round(time.time() - began, 1),
        "removed": outcome.removed,
        **({"warnings": warnings} if warnings else {}),
    }


def await_catch_up(source: Source, params: t.Mapping[str, t.Any]) -> dict[str, t.Any] | None:
    """Let the node get what the leader has now. If it stays behind, warn, or return the result that skips it.

    Its backup would have the latest date, which is all that other storage shows, but lack acknowledged events.
    """
    stops, name = source.stops, params["name"]
    if missing := params.get("current") and stops.require_current(stops.target(name)):
        finding = f"after {job_lock.CATCH_UP_S:g} s it still lacked {missing} bytes of the leader's log"
        advice = "Check its disk and its network"
        if params.get("skip_lagging"):
            return {
                "changed": False,
                "is_lagging": True,
                "warnings": [f"{name} was not backed up: {finding}. {advice}"],
            }
        stops.warnings.append(f"The backup of {name} may lack events that an earlier one has: {finding}. {advice}")
    return None


def _count_new_bytes(
    data_dirs: move_aside.DataDirectories, last: backup_manifest.Backup | None, partial: partial_backup.Partial | None
) -> int:
    """Return how much a backup has to copy, without what it can link or resume."""
    had = {**(last.files if last else {}), **(partial.files if partial else {})}
    whole = {name for name, file in had.items() if file.used == file.size}
    files = node_copy.list_large_files(data_dirs)
    return sum(file.used for part, file in files if not (file.is_final and f"{part}/{file.name}" in whole))


def _choose_free_name(backups: store.Store, new: backup_manifest.Backup) -> None:
    """Give the new backup a later second if its name is taken: the backup and scavenge timers can fire together."""

    def is_free() -> bool:
        """Move the new backup to the present second if its name is taken, and tell whether the name is free then."""
        if os.path.lexists(backups.path / new.name):
            new.time = format_stamp(time.time())
        return not os.path.lexists(backups.path / new.name)

    wait_until(is_free, bool, timeout_s=3)


@contextlib.contextmanager
def _report_as_storage_error(backups: store.Store, outcome: str = REFUSED) -> t.Iterator[None]:
    """Blame the backup disk for any error in the block: add the code backup-storage, and convert an OSError.

    A scheduled scavenge goes on without a backup only after an error with that code.
    """
    try:
        yield
    except ServiceError as error:
        error.codes += (STORAGE,)
        raise
    except OSError as error:
        raise _build_storage_error(backups, outcome, error) from None


@contextlib.contextmanager
def _classify_copy_errors(source: Source) -> t.Iterator[None]:
    """Tell the errors of a copy apart by their path: corruption of the node's files, or a fault of the backup disk."""
    try:
        with detect_damage(*source.data_dirs.values()):
            yield
    except node_copy.NoSpace as error:
        error.codes += (STORAGE,)
        raise
    except OSError as error:
        if any(map(Path(str(error.filename)).is_relative_to, source.data_dirs.values())):
            raise
        raise _build_storage_error(source.backups, REFUSED, error) from None


def _build_storage_error(backups: store.Store, outcome: str, error: OSError) -> StorageError:
    """Return the error for a failure of the backup disk. ``outcome`` says whether a backup was made."""
    hint = store.advise_on_error(error)
    return StorageError(f"{outcome}: {error.strerror}", where=str(backups.path), hint=hint, codes=[STORAGE])


def _read_verification_faults(source: Source) -> dict[str, last_verification.Fault]:
    """Return the corrupt files that the last verification of the node has found; none if that is unknown."""
    if not source.backups.disk.is_local:
        return {}
    try:
        return last_verification.read(source.data_dirs[DB]).faults
    except OSError:  # the copy makes its own checks
        return {}


def _list_known_corrupt(source: Source, faults: t.Collection[str]) -> list[Path]:
    """Return the paths of those known corrupt files that a backup needs. It can do without Bloom filters."""
    paths = []
    for name in sorted(faults):
        base = name.removeprefix(f"{INDEX}/")
        if CHUNK.fullmatch(name):
            paths.append(source.data_dirs[DB] / name)
        elif base == INDEX_MAP or data_directory.find_table_names(base) == [base]:
            paths.append(source.data_dirs[INDEX] / base)
    return paths


def require_no_known_corruption(source: Source) -> None:
    """Raise Corrupt if a file that a backup needs has failed the last verification."""
    if known := _list_known_corrupt(source, _read_verification_faults(source)):
        raise Corrupt(known[0], "it has failed the last verification")


def _list_hidden_corruption(db: Path, faults: t.Mapping[str, last_verification.Fault]) -> list[str]:
    """List the known corrupt chunks that a copy would accept: those that differ from the peers, and the active one."""
    chunks = sorted(filter(CHUNK.fullmatch, os.listdir(db))) if faults else []
    return [name for name in chunks if name in faults and (faults[name].is_difference or name == chunks[-1])]


def _record_corrupt_files(source: Source, paths: t.Iterable[Path]) -> None:
    """Store the corrupt files with the result of the last verification, so that status and the alerts report them."""
    db, index = source.data_dirs[DB], source.data_dirs[INDEX]
    names = []
    for path in paths:
        if path in (db, index):
            continue
        names.append(path.name if path.parent == db else f"{INDEX}/{path.name}")
    if names:
        with contextlib.suppress(OSError):  # the data disk may be full or failing
            known = last_verification.read(db)
            found = {
                name: last_verification.tie_to_file(db, index, Finding(name, Kind.WRONG_CHECKSUM)) for name in names
            }
            last_verification.write(db, known._replace(faults={**found, **known.faults}))


def report_corrupt_node(source: Source, node: str, error: Corrupt, *, skips: bool) -> dict[str, t.Any]:
    """Record the corruption that has ended a backup, and raise it; if the caller ``skips`` the node, return why."""
    _record_corrupt_files(source, [error.path])
    if not skips:
        raise error
    warning = f"{node} was not backed up: {error.where}/{error.problem}. Repair that node"
    return {"changed": False, "corrupt_file": str(error.path), "warnings": [warning]}


def _build_corruption_error(new: backup_manifest.Backup) -> CorruptionError:
    """Return the error for a backup that was kept although files of its node are corrupt."""
    return CorruptionError(
        f"the node's data is corrupt in {join_names(new.corrupt)}",
        where=new.node,
        hint=f"The backup was kept as {new.path} and marked as failed. It replaces no intact backup",
        codes=["data-damaged"],
        remedies=[Remedy("To list the backups", Playbook("backups"))],
    )


def _find_master_keys(source: Source, version: str) -> dict[str, str]:
    """Map the number of each master key that the node's log needs to its fingerprint, which is empty if unknown."""
    db = source.data_dirs[DB]
    with contextlib.suppress(FileNotFoundError):  # a scavenge has begun, which the copy refuses
        needed = keys.list_needed(db)
        known = source.machine.read_keys(db, version) if needed else {}
        return {number: known.get(number, "") for number in needed}
    return {}


def explain_overlap(path: str) -> ServiceError:
    """Return the error for backups among the data: they would be lost together, and the node be locked out."""
    hint = "Nothing was changed. Set eventstore_backup_dir to another directory and disk"
    return ServiceError("is in a directory of the node's data, or contains one", where=path, hint=hint)


def _list_warnings(
    source: Source, new: backup_manifest.Backup, copied: node_copy.Copied, outcome: retention.Outcome
) -> t.Iterator[str]:
    """Yield the warnings after a backup: about corruption, missing hard links, retention and the clock."""
    backups = source.backups
    yield from backups.describe_unlisted()
    if backups.disk.is_local:
        yield from warn_of_linked_index(str(source.data_dirs[INDEX]))
    if known := _list_known_corrupt(source, _read_verification_faults(source)):
        yield (
            f"The backup is intact, but the last verification of {new.node} has found corruption in "
            f"{join_names([path.name for path in known])}. Repair that node"
        )
    if copied.unlinked:
        yield f"{backups.path}: {node_copy.NO_LINKS}. It needs space for eventstore_backup_keep of them, and one more"
    if outcome.spared:
        yield (
            f"Retention keeps {', '.join(outcome.spared)} in {backups.path}: no later backup has the same database "
            "and history with as long a log. Remove the directory when you no longer need these events"
        )
    ahead = [entry.name for entry in backups.all() if entry.time > new.time]
    if ahead:
        yield f"{new.name} is the newest backup, but {ahead[-1]} has a later date. Check the clock of this host"


def copy_with_retries(
    source: Source,
    new: backup_manifest.Backup,
    copy_once: t.Callable[[t.Collection[str]], _Made],
    *,
    keeps_corrupt: bool = False,
) -> _Made:
    """Copy a running node to either destination, and start again if it replaces files meanwhile.

    ``copy_once`` runs a ``NodeCopy`` with the given suspects. Known corruption raises Corrupt unless ``keeps_corrupt``.
    """
    faults = _read_verification_faults(source)
    suspects = _list_hidden_corruption(source.data_dirs[DB], faults)
    filters = [name for name in faults if name.endswith(node_copy.FILTER)]
    if not keeps_corrupt:
        require_no_known_corruption(source)
    explanations.explain_files("leaving out", filters, "corrupt by the last verification, and a node needs no filter")
    for attempt in range(1, ATTEMPTS + 1):
        require_running_without_scavenge(new.node, source)
        if unmanaged.is_unmanaged(source.data_dirs[DB]):  # the restart can have been an upgrade
            new.version = source.stops.version(source.stops.target(new.node), OWNER_WAIT_S)
        new.keys = _find_master_keys(source, new.version)
        try:
            return copy_once([f"{DB}/{name}" for name in suspects] + filters)
        except node_copy.Moved as moved:
            is_gap = isinstance(moved.__cause__, contents.MissingChunk)
            if is_gap and source.machine.has_archive(source.data_dirs[DB], new.version):
                raise _build_archive_error(new.node, f"{moved} on this host") from None
            if attempt == ATTEMPTS and isinstance(moved.__cause__, contents.BadChunk):
                raise Corrupt(source.data_dirs[DB], str(moved)) from None
            if attempt == ATTEMPTS:
                raise ServiceError(
                    f"no backup was made: the files did not fit together in {ATTEMPTS} attempts (last: {moved})",
                    where=new.node,
                    hint="Check the log of the node, and try again when the cluster is stable",
                ) from None
            explanations.explain(f"starting the copy again after attempt {attempt} of {ATTEMPTS}: {moved}")
    raise AssertionError("each attempt returns or raises")  # pragma: no cover


def require_unarchived_log(name: str, db: str) -> None:
    """Raise ServiceError if scavenges have moved the beginning of the log to the archive."""
    first = contents.find_first_chunk(os.listdir(db))
    if first:
        raise _build_archive_error(name, f"the log on this host begins with chunk {first}")


def _build_archive_error(name: str, finding: str) -> ServiceError:
    """Return the error for a node that cannot be backed up because part of its log is only in the archive."""
    return ServiceError(
        f"{REFUSED}: {finding}. With the section Archive, older chunks are in the archive only, and a copy without "
        "them is no complete backup",
        where=name,
        hint="Keep versions of the objects in the archive, and take snapshots of the disks of the archiver",
    )


def require_running_without_scavenge(name: str, source: Source) -> None:
    """Raise ServiceError unless the node runs with these data, and no scavenge is replacing its files."""
    is_open, is_scavenged = wait_until(
        lambda: source.machine.find_activity(source.data_dirs),
        lambda found: found == Activity(is_open=True, is_scavenging=False),
        timeout_s=OWNER_WAIT_S if unmanaged.is_unmanaged(source.data_dirs[DB]) else 0,
    ).last
    if not is_open:
        raise NodeBusy(
            f"no process has the database in {source.data_dirs[DB]} open",
            where=name,
            hint="Run the task on the host of the node, as root, with its Db. After a change of Db restart the node",
        )
    if is_scavenged:
        raise NodeBusy(
            "no backup was made: the node is being scavenged, which replaces its files",
            where=name,
            hint="Wait until the scavenge has finished, or choose another node with --limit",
        )
