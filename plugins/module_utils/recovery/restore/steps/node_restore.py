# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""The work of es_restore on one node: stages a backup (state copied), and puts it in place (state restored)."""

from __future__ import annotations

import os
import typing as t
from pathlib import Path

from ....cluster.gossip import election, query, view
from ....common import data_files
from ....common.errors import SEE_STATUS, EventStoreError, Playbook, ServiceError
from ....common.space import format_byte_size
from ....config.options import option_set
from ....config.settings import Settings, read_settings
from ....database import (
    backup_manifest,
    checkpoints,
    data_directory,
    exchange,
    gate,
    history_marker,
    identity,
    index_directory,
    move_aside,
    old_index,
    scavenge_note,
)
from ....database.disk import LOCAL, Disk
from ....database.file_key import FileKey
from ....database.restore_name import RestoreName
from ....host.files.linked_index import warn_of_linked_index
from ....service.running import data
from ....service.starting import holds
from ....service.stopping.peers import SWEEP_TIMEOUT_S
from ...backup import keys, mounts, node_copy, source_node, store
from ...backup.node_backup import is_upgradable, leave_out_misread_index, require_readable
from ..choice.sources import list_asides
from ..staging import blueprint, file_checks, full_copy, open_files, pieces, scavenged_sources, staged_files
from ..stored import stored_files
from . import planner

REFUSED = "Nothing was restored"
ARCHIVE = "Archive"


class Node(t.Protocol):
    """What a restore has to know of a node, besides its files."""

    def require_safe_index(self) -> None:
        """Raise ServiceError if the node would delete the restored log, or other files, at its start."""

    def require_own(self) -> None:
        """Raise ServiceError unless the directories are those of the node."""

    def read_settings(self, options: t.Mapping[str, t.Any] | None = None) -> Settings:
        """Read the settings of the node's next start; with ``options`` in place of its file."""

    def read_keys(self, settings: Settings) -> keys.Keys | None:
        """Read the master keys that the node would load; None if they cannot be read."""


class LocalNode:
    """A ``Node`` of the machine that runs this code. ``params``: the arguments of es_restore."""

    def __init__(self, params: t.Mapping[str, t.Any]) -> None:
        """Keep the arguments; nothing is read yet."""
        self._params = params

    def require_safe_index(self) -> None:
        """Raise ServiceError if the node would delete files at its start, or if its index is behind an unsafe link."""
        index_directory.require_safe_index(self._params["data"], self._params["index"])
        for warning in warn_of_linked_index(os.path.join(self._params["data"], self._params["index"])):
            raise ServiceError(warning, where=self._params["name"], hint=REFUSED)

    def require_own(self) -> None:
        """Raise ServiceError unless the directories are those that the node's configuration names."""
        data.require_own(self._params["config"], self._params["data"], self._params["index"], refused=REFUSED)

    def read_settings(self, options: t.Mapping[str, t.Any] | None = None) -> Settings:
        """Read the settings of the node's next start; with ``options`` in place of its file."""
        params = self._params
        file = params["config"] if os.path.lexists(params["config"] or "") else ""
        return read_settings(params["version"], options or file, params["environment"], home=params["home"] or "")

    def read_keys(self, settings: Settings) -> keys.Keys | None:
        """Read the fingerprints of the master keys that the node would load; None if they cannot be read."""
        return keys.read_fingerprints(settings, self._params["home"] or "")


class Target(t.NamedTuple):
    """The node to restore. ``params``: the arguments of es_restore, with the paths of ``backups.disk``."""

    params: t.Mapping[str, t.Any]
    backups: store.Store
    node: Node

    @property
    def data_dirs(self) -> move_aside.DataDirectories:
        """The directories of the node's log and index."""
        return move_aside.locate_data_directories(self.params["data"], self.params["index"])


def open_target(given: t.Mapping[str, t.Any]) -> Target:
    """Return the node to restore and this host's backups, from the arguments of the module es_restore."""
    params = {**given, "index": given["index"] or os.path.join(given["data"], move_aside.INDEX)}
    return Target(params, store.Store(params["path"], params["cluster"]["name"]), LocalNode(params))


def run(target: Target, *, check: bool) -> dict[str, t.Any]:
    """Do the work of es_restore, and return its result. The state restored REPLACES the data of the node."""
    with store.leave_unmarked(is_dry_run=check):
        return _reach_state(target, check=check)


def _reach_state(target: Target, *, check: bool) -> dict[str, t.Any]:
    """Do what the option state asks for."""
    params, disk = target.params, target.backups.disk
    if params["state"] == "finished" and params.get("delta"):
        return _remove_empty_old_data(target, check=check)
    if params["state"] == "finished":
        has_begun = bool(holds.read_restore(params["config"]))
        if not check:
            holds.note_restore(params["config"], "")
            disk.flush()
            _remove_finished_staging(target)
        return {"changed": has_begun}
    require_node_would_keep_data(target)
    if params["state"] == "checked":
        clock = {"clock": move_aside.now()} if params.get("delta") else {}
        return {"changed": False, **clock, **_describe_staged(target)}
    if params.get("delta"):
        return _run_playbook_step(target, check=check)
    backup = source_node.require_backup(target.backups, params["backup"])
    require_readable(backup, params["version"])
    leave_out_misread_index(backup, params["version"], disk)
    full_copy.look(target.data_dirs, backup, disk)
    warnings = _check_backup(target, backup, keys.find_needed(backup) if (backup.path / move_aside.DB).is_dir() else {})
    return {
        "position": backup.position,
        "size": backup.size,
        **warnings,
        **_restore_local_backup(target, backup, check=check),
    }


def require_node_would_keep_data(target: Target) -> None:
    """Raise ServiceError if the node would delete or overwrite restored data, or if the directories are another's."""
    params, node = target.params, target.node
    name = params["history"]
    if name and name.split() != [name]:
        raise ServiceError(f"expected a name without spaces, found {name!r}", where="history")
    if params["config"] and params["state"] != "checked":
        node.require_own()
    node.require_safe_index()
    # A single node is to get all later events anyway.
    if (name or params["state"] == "checked") and ARCHIVE in option_set("database", params["version"]).sections:
        source_node.require_no_archive(node.read_settings(), params["name"])
        if params["options"]:
            source_node.require_no_archive(node.read_settings(params["options"]), params["name"])


def _check_backup(target: Target, backup: backup_manifest.Backup, needed: keys.Keys) -> dict[str, list[str]]:
    """Raise ServiceError if the node could not open the backup; return warnings about it."""
    warnings = []
    if target.params["config"] and needed:
        settings = target.node.read_settings()
        warnings += keys.require_keys(backup.name, needed, settings, lambda: target.node.read_keys(settings))
    if chunks := [key for key in backup.corrupt if key.startswith(move_aside.DB)]:
        warnings.append(
            f"When the backup was made, {gate.list_names(chunks)} was corrupt or differed from other nodes, so "
            "restored events may be wrong. Use a backup of another node if there is one"
        )
    if not is_upgradable(backup.version, version := target.params["version"]):
        verify = Playbook("backup_verify", {"backup_name": backup.cut_of or backup.name})
        warnings.append(
            f"The imported log is of version {backup.version}, and the vendor documents no upgrade from there to "
            f"{version}. To try it on an isolated node first, run {verify}"
        )
    if backup.cluster != target.params["cluster"]["name"]:
        warnings.append(
            f"{backup.name} is a backup of {backup.cluster}, whose passwords work in it, and whose connectors write to "
            f"their targets. {Playbook('clone')} restores it without them"
        )
    return {"warnings": warnings} if warnings else {}


def _has_restored_data(target: Target) -> bool:
    """Tell whether this restore has replaced the node's data already."""
    mark = history_marker.read_mark(target.params["data"])
    return bool(mark and mark.history == target.params["history"])


def _list_complete_exchanges(target: Target) -> list[exchange.Exchange]:
    """List the exchanges of restores, not of repairs, whose new files are all staged or already in place."""
    found = exchange.find_all(target.data_dirs, target.backups.disk)
    return [each for each in found if (each.is_sealed or each.has_arrived) and each.journal.leaving is None]


def _describe_staged(target: Target) -> dict[str, planner.StagedFiles]:
    """Return the result ``staged`` if an earlier run has left a complete set of new files on a Linux host."""
    ready = _list_complete_exchanges(target) if target.backups.disk is LOCAL else []
    return {"staged": _summarize_journal(ready[0].journal)} if ready else {}


def _summarize_journal(journal: exchange.Journal) -> planner.StagedFiles:
    """Return what the controller has to know of staged files to resume their restore."""
    return planner.StagedFiles(purpose=journal.purpose, history=journal.history, shared=journal.shared)


def _remove_finished_staging(target: Target) -> None:
    """Delete the staging directories whose files are already in the place of the data."""
    for found in _list_complete_exchanges(target):
        if found.has_arrived:
            found.drop()


def _remove_empty_old_data(target: Target, *, check: bool) -> dict[str, t.Any]:
    """DELETE the newest before-restore-TIME if it has no data. Say whether a backup of ``room_for`` bytes fits."""
    emptied = _find_empty_old_data(target)
    if emptied and not check:
        with LOCAL.lock(target.data_dirs[move_aside.DB], move_aside.BUSY):
            for directory in emptied:
                gate.remove_database(directory)
    size = target.params["delta"].get("room_for")
    return {"changed": bool(emptied), "obstacle": _explain_no_room(target, size) if size else ""}


def _find_empty_old_data(target: Target) -> list[Path]:
    """Return the directories of the newest set-aside data if these were deleted, or if the node had none."""
    # A directory that an operator has named may hold anything.
    asides = [
        path for path in list_asides(target.data_dirs[move_aside.DB]) if data_directory.is_known_directory(path.name)
    ]
    if not asides or exchange.find_all(target.data_dirs):  # to an exchange, they show that it has begun
        return []
    parts = move_aside.locate_subdirectories(target.data_dirs, asides[-1].name)
    found = [
        path for path in (parts[move_aside.INDEX], parts[move_aside.DB]) if path.is_dir() and not path.is_symlink()
    ]
    for directory in found:
        if not all(_is_useless_alone(path.name) for path in directory.iterdir()):
            return []
    return found


def _is_useless_alone(name: str) -> bool:
    """Tell whether something that is set aside, such as the state of a scavenge, is of no use without its log."""
    name = name.rstrip("~")
    return name in (data_directory.PROPOSAL, *data_directory.INDEX_DIRECTORIES) or data_directory.is_opaque_directory(
        name
    )


def _explain_no_room(target: Target, size: int) -> str:
    """Return why a copy of the backup should not be kept here; empty if it leaves as much space again."""
    path = target.backups.path
    if missing := mounts.find_missing(str(path), target.params["data"]):
        return f"no disk is mounted at {missing[0]}"
    free = LOCAL.measure_space(path).free
    if free < 2 * size + node_copy.RESERVE_BYTES:
        return f"its {format_byte_size(size)} would take much of the {format_byte_size(free)} that are free in {path}"
    return ""


def _run_playbook_step(target: Target, *, check: bool) -> dict[str, t.Any]:
    """Do one step of playbook restore on a node: measure or stage the new files, put them in place, or delete them.

    The option delta says which.

    It can also ask which chunks of this host's blueprint a scavenge has replaced.

    With ``discard`` in that option, the old data of the stopped node are DELETED before the rest is staged.
    """
    params, delta = target.params, target.params["delta"]
    if _has_restored_data(target):
        return {"changed": False}
    if params["state"] == "restored":
        return {"changed": True, **({} if check else _replace_with_staged_files(target))}
    if delta.get("abandon"):
        return {"changed": _delete_staged_files(target)}
    wanted = blueprint.Blueprint.unpack(delta["blueprint"])
    if delta.get("list_scavenged"):
        return {"changed": False, "scavenged": scavenged_sources.list_replaced_chunks(wanted.pieces)}
    name = backup_manifest.BackupName.parse(wanted.name)
    backup = backup_manifest.Backup(wanted.cluster, name.node, wanted.version, name.time, corrupt=wanted.suspects)
    backup.cut_of = wanted.cut_of
    require_readable(backup, params["version"])
    is_misread = old_index.must_rebuild(wanted.version, params["version"], wanted.index_formats)
    if is_misread or not is_upgradable(wanted.version, params["version"]):
        wanted = wanted.without_index()
    warnings = _check_backup(target, backup, wanted.keys)
    stager = _make_stager(target, wanted)
    if check:
        cost = stager.measure()
        if not wanted.stored:  # the repository's manifests lack the headers of the chunks
            chunks = (piece for key, piece in wanted.pieces.items() if key.startswith(move_aside.DB))
            cost["unindexed"] = pieces.count_bytes_after(chunks, cost["indexed"])
        open_files.require_enough(cost["chunks"], params["version"], delta["service"])
        return {"changed": True, "cost": cost, **warnings}
    with LOCAL.lock(Path(params["data"]), move_aside.BUSY):
        _finish_other_restore(target)
        if delta["discard"]:
            require_stopped(target, wanted.position)
            _record_unfinished_restore(params, LOCAL)
            stager.discard_old()
        how = {"only_kept": delta["only_kept"], "discards_index": bool(delta.get("discard_index"))}
        return {"changed": True, "progress": stager.stage(params["history"] or "", **how)}


def _make_stager(target: Target, wanted: blueprint.Blueprint) -> staged_files.Stager:
    """Return the object that copies the files to restore beside the node's data, from the repository or from a host."""
    delta = target.params["delta"]
    if wanted.stored:
        return stored_files.RepositoryStager(target.data_dirs, wanted, delta["repository"])
    return staged_files.Stager(
        target.data_dirs, wanted, is_local=delta["is_local"], verify=delta["verify"], version=target.params["version"]
    )


def _finish_other_restore(target: Target) -> None:
    """Finish moving the files of another, interrupted restore, and mark its data, lest they pass for the original."""
    params = target.params
    for found in _list_complete_exchanges(target):
        history = found.journal.history
        if params["history"] and history not in ("", params["history"]) and found.has_begun:
            if not found.has_arrived:
                found.swap()
            if not history_marker.read_mark(params["data"]):
                history_marker.record(
                    params["config"], params["data"], history_marker.make_mark(history, params["version"])
                )


def _delete_staged_files(target: Target) -> bool:
    """Remove the staged files of a refused restore, and return whether there were any."""
    with LOCAL.lock(Path(target.params["data"]), move_aside.BUSY):
        unused = [found for found in exchange.find_all(target.data_dirs) if not (found.has_begun or found.has_arrived)]
        for found in unused:
            found.drop()
    return bool(unused)


def _replace_with_staged_files(target: Target) -> dict[str, t.Any]:
    """Move the data of a stopped node aside, and this restore's staged files into their place."""
    params = target.params
    with LOCAL.lock(Path(params["data"]), move_aside.BUSY):
        for found in _list_complete_exchanges(target):
            journal, history = found.journal, params["history"]
            if history:
                is_ours = planner.is_staged_for(_summarize_journal(journal), history)
            else:  # with --limit, a restore has no name
                is_ours = journal.purpose == params["backup"]
            if is_ours:
                directories = found.staging if found.is_sealed else found.data_dirs
                position = checkpoints.read_checkpoint(directories[move_aside.DB], data_files.WRITER) or 0
                require_stopped(target, position)
                aside = replace_data(found, params, LOCAL)
                return {"position": position, "previous": aside if data_directory.find(aside, salvage=True) else ""}
    raise ServiceError("the staged files of this restore are gone", where=params["data"], hint="Run the playbook again")


def _restore_local_backup(target: Target, backup: backup_manifest.Backup, *, check: bool) -> dict[str, t.Any]:
    """Stage a backup of this host, and for the state restored put it in the place of the data."""
    params, disk = target.params, target.backups.disk
    only_copies = params["state"] == "copied"
    is_done = _has_restored_data(target) if params["history"] else _has_files_of_backup(target, backup)
    if is_done and not check and exchange.find_all(target.data_dirs, disk):  # killed while it cleaned up
        with disk.lock(Path(params["data"]), move_aside.BUSY):
            exchange.settle(target.data_dirs, disk)
    if is_done or (only_copies and _find_staged_backup(target, backup)):
        return {"changed": False, **({} if only_copies or check else {"previous": ""})}
    if check:
        node_copy.require_whole(backup, needs_index=disk is not LOCAL)
        return {"changed": True}
    with disk.lock(Path(params["data"]), move_aside.BUSY):
        full_copy.look(target.data_dirs, backup, disk)  # another run may have ended just now
        if only_copies:
            _stage_local_backup(target, backup)
            return {"changed": True}
        require_stopped(target, backup.position)
        found = _stage_local_backup(target, backup)
        require_stopped(target, backup.position)
        return {"changed": True, "previous": replace_data(found, params, disk)}


def _has_files_of_backup(target: Target, backup: backup_manifest.Backup) -> bool:
    """Tell whether the node has the files of the backup, intact. A Windows host cannot tell, and is restored again."""
    if target.backups.disk is not LOCAL:
        return False
    for key, file in sorted(backup.files.items(), key=lambda item: item[1].used):
        path = FileKey.parse(key).locate(target.data_dirs)
        is_there = path.is_file() and path.stat().st_size == file.size
        if not (is_there and file_checks.is_intact(pieces.sample(path, file.used)._replace(crc32=file.crc32))):
            return False
    return True


def _find_staged_backup(target: Target, backup: backup_manifest.Backup) -> exchange.Exchange | None:
    """Find the staged files of a backup, also if a run was killed after it had moved them and before it marked them."""
    db = target.params["data"]
    for found in _list_complete_exchanges(target):
        is_unmarked = found.has_arrived and not history_marker.read_mark(db) and bool(target.params["history"])
        is_untouched = is_unmarked and checkpoints.read_checkpoint(Path(db), data_files.WRITER) == backup.position
        if found.journal.purpose == backup.name and (found.is_sealed or is_untouched):
            return found
    return None


def _stage_local_backup(target: Target, backup: backup_manifest.Backup) -> exchange.Exchange:
    """Stage a backup of this host beside the data, unless that is done. Raise ServiceError for a corrupt chunk."""
    if found := _find_staged_backup(target, backup):
        return found
    if target.backups.disk is not LOCAL:
        return full_copy.stage_whole(target.data_dirs, backup, target.backups.disk)
    whole = blueprint.describe_backup(backup)
    for wanted in (whole, whole.without_index()):  # the node rebuilds a corrupt index
        stager = staged_files.Stager(
            target.data_dirs, wanted, is_local=True, verify=True, version=target.params["version"]
        )
        for key in stager.stage(target.params["history"] or "")["missing"]:
            if key.startswith(move_aside.DB):
                raise node_copy.report_damage(key, backup.path)
    return exchange.find_all(target.data_dirs)[-1]


def _record_unfinished_restore(params: t.Mapping[str, t.Any], disk: Disk) -> None:
    """Write the name of this restore to CONFIG.restore, so that the next run resumes it."""
    if params["config"] and params["history"]:
        holds.note_restore(params["config"], params["history"])
        disk.flush()


def replace_data(found: exchange.Exchange, params: t.Mapping[str, t.Any], disk: Disk) -> str:
    """Replace the data with the staged files and record their history; return the directory of the old data.

    If the plan has permitted it, the old index is DELETED.
    """
    db, config, name = params["data"], params["config"], params["history"]
    mark = history_marker.read_mark(db)
    _record_unfinished_restore(params, disk)
    is_unmarked = not mark or mark.history == identity.ANY_HISTORY
    if name and not found.has_begun and is_unmarked and data_directory.find(db, salvage=True):
        # If the operator copies the old data back, this mark replaces the new one.
        history_marker.record(config, db, history_marker.make_mark(identity.ORIGINAL, params["version"]))
        disk.flush()
    if not found.has_arrived:
        staged_files.keep_filter(found)
        found.swap()
    if disk.is_local and found.journal.discards_index:
        staged_files.delete_old(found, move_aside.INDEX)
    if name:
        if disk.is_local and backup_manifest.BackupName.parse(RestoreName.parse(name).backup).is_imported:
            scavenge_note.note_import(Path(db))
        mark = history_marker.make_mark(name, params["version"])
        if params["outvote"]:
            _raise_proposal(db, _read_proposal(str(found.aside[move_aside.DB]), disk), disk)
    elif config:  # the node gets its log from the others, so its history stays
        mark = mark or next(iter(history_marker.read_noted(config)), None)
    if mark:
        move_aside.look(found.data_dirs, disk)
        history_marker.record(config, db, mark)
        disk.flush()
    found.drop()  # last, so that the next run knows whose data these are while they have no mark
    return str(found.aside[move_aside.DB])


def _read_proposal(db: str, disk: Disk) -> int | None:
    """Read the highest epoch number that a node has seen proposed; None if it has no such file, or a damaged one."""
    disk.look_at_file(Path(db, data_directory.PROPOSAL))
    try:
        return checkpoints.read_checkpoint(Path(db), data_directory.PROPOSAL)
    except EventStoreError:  # damaged data are a reason for a restore
        return None


def _raise_proposal(db: str, before: int | None, disk: Disk) -> None:
    """Raise the epoch number in proposal.chk above the old one, so that a lost node which returns wins no election.

    Lost nodes are a minority, and begin no epoch by themselves. Servers have the file from 20.10 on.
    """
    restored = _read_proposal(db, disk)
    if restored is not None:
        number = max(restored, before or 0) + data_directory.EPOCH_LEAD
        disk.write(Path(db, data_directory.PROPOSAL), checkpoints.encode(number), like=Path(db))


def require_stopped(node: Target, position: int) -> None:
    """Raise ServiceError if a running server would use or replace the data, or may have written since the stop."""
    if node.params["hold_owner"] and node.params["config"]:
        node.backups.disk.look_at_file(holds.locate_hold(node.params["config"]))
        holds.require_own(node.params["config"], node.params["hold_owner"])
    params, writers = node.params, node.backups.disk.name_writers(Path(node.params["data"]))
    if writers:
        raise ServiceError(
            f"nothing was restored: {writers} has the database in {params['data']} open",
            where=params["name"],
            hint="Stop that process, and find out what has started it",
            remedies=[SEE_STATUS],
        )
    given = params["cluster"]
    targets, sweeper = query.read_endpoints(given["endpoints"], names=True), query.build_sweeper(given["tls"])
    host = next((target.host for target in targets if target.name == params["name"]), "")
    size = given["cluster_size"]
    cluster = election.await_election_end(lambda: view.ClusterView(query.ask(targets, SWEEP_TIMEOUT_S, sweeper), size))
    source_node.require_restorable(cluster, host, position)
