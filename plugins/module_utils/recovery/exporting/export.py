# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Writes a data directory from the repository, or from a backup or a log of this host. The work of es_backup_export."""

from __future__ import annotations

import functools
import os
import typing as t
from pathlib import Path

from ansible_collections.eventstore.cluster.plugins.module_utils.common import meter
from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    ConfigError,
    CorruptionError,
    ServiceError,
    read_problem,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.space import format_byte_size
from ansible_collections.eventstore.cluster.plugins.module_utils.database import disk, gate, move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.file_key import FileKey
from ansible_collections.eventstore.cluster.plugins.module_utils.database.move_aside import DB, INDEX
from ansible_collections.eventstore.cluster.plugins.module_utils.host.files import atomic
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.backup import (
    catalog,
    lookup,
    node_copy,
    store,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting.destination import (
    Destination,
    require_apart,
    require_room,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.exporting.stored_copy import StoredCopy
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.storage import Repository
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import (
    blueprint,
    cut_task,
    source_choice,
    stored_task,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.blueprint import Blueprint
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.pieces import NO_CRC
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored_logs import (
    LIST_BACKUPS,
    UNCHANGED,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored_reader import StoredReader

Params = t.Mapping[str, t.Any]
# Opens the repository at its first use, so that a backup of this host can be exported during an outage.
Connect = t.Callable[[], Repository]
_THIS_HOST = "this host"


class Source(t.NamedTuple):
    """The ``files`` to export, the ``lines`` of the preview, and the ``reader`` of a log in the repository."""

    files: Blueprint
    lines: list[str]
    reader: StoredReader | None = None


class _NeedsBackup(ServiceError):
    """The point lies inside a backup of the repository, which has to be downloaded to be cut. ``where``: its name."""


def run(given: Params, *, check: bool) -> dict[str, t.Any]:
    """Export what the arguments of the module name, and return its result."""
    params = {**given, "target": given["cluster"], "history": "", "version": ""}
    if not (cut_task.read_point(params) or params["backup"]):
        raise ConfigError("expected backup_name, which can be latest, or restore_until", remedies=[LIST_BACKUPS])
    require_apart(
        Path(params["dest"]), "export_path", params["location"] or "", os.path.join(params["path"], params["cluster"])
    )
    target = Destination(Path(params["dest"]), params["owner"], params["data"])
    connect = functools.cache(lambda: stored_task.open_repository(params))
    while True:
        try:
            source = _choose_whole(params, connect) if params["until"] is None else _choose_point(params, connect)
            break
        except _NeedsBackup as needed:
            if check:
                return {"changed": True, "backup": needed.where, "lines": [str(needed)]}
            params |= {"path": str(target.work), "data": []}
            with target.open():
                if not _open_store(params).find(needed.where):
                    stored_task.receive_from(connect(), _open_store(params), needed.where)
    if not target.is_begun:
        existing = next(each for each in (target.path, *target.path.parents) if each.exists())
        require_room(existing, source.files.size, source.files.size, given["data"])
    if not check:
        with target.open():
            if source.reader:
                StoredCopy(source.reader, target.path).update({})
            else:
                _copy_local(source.files, target)
            target.finish(source.files.checkpoints)
    outcome = (
        f"{target.path} {'would have' if check else 'has'} database {source.files.database[:8] or '(encrypted)'} up to "
        f"position {source.files.position}: {format_byte_size(source.files.size)}, owned by {target.describe_owner()}"
    )
    lines = [line.replace(f"{params['cluster']} gets", "The export gets", 1) for line in source.lines]
    return {"changed": True, "backup": source.files.name, "lines": [*lines, outcome]}


def _open_store(params: Params) -> store.Store:
    """Return the backups of this host."""
    return store.Store(params["path"], params["cluster"])


def _resolve_name(params: Params, connect: Connect) -> tuple[str, list[str]]:
    """Return the name that backup_name stands for, and a warning if a backup elsewhere may be newer."""
    if params["backup"] != lookup.LATEST:
        return params["backup"], []
    local = lookup.find_latest(lookup.Places({_THIS_HOST: catalog.describe(_open_store(params))}), move_aside.now())
    if stored := params["repository"] and stored_task.require_latest(connect()):
        return stored, [f"Warning: this host has a later backup, {local}"] if local > stored else []
    if not local:
        where = " and ".join(filter(None, (params["path"], params["location"])))
        text = f"there is no backup of {params['cluster']} with events in {where}"
        raise ServiceError(text, codes=["backup-missing"], remedies=[LIST_BACKUPS])
    return local, ["This is the latest backup on this host. Other hosts were not asked"]


def _is_local(params: Params, name: str) -> bool:
    """Tell whether a backup is to be taken from this host."""
    backups = _open_store(params)
    return not params["repository"] or bool(backups.find(name) and not backups.noted(name, store.FAILED))


def _choose_whole(params: Params, connect: Connect) -> Source:
    """Describe the backup or the log that backup_name means."""
    name, warnings = _resolve_name(params, connect)
    if not _is_local(params, name):
        return _describe_stored(connect(), name, warnings)
    source = _describe_local({**params, "backup": name})
    return Source(source.files, [*source.lines, *warnings])


def _choose_point(params: Params, connect: Connect) -> Source:
    """Describe the log up to restore_until: from the repository's segments, or else cut from a log on this host."""
    point, named = cut_task.read_point(params), "" if params["backup"] == lookup.LATEST else params["backup"]
    found, needs = stored_task.FoundPoint(), "it would be downloaded and cut, which needs twice its size"
    if named and not _is_local(params, named):
        raise _NeedsBackup(needs, where=named)
    if params["repository"] and point and not (named or point.aside):
        found = stored_task.FoundPoint(**stored_task.find_stored_point(params)["found"])
    if found.exact:
        return _describe_stored(connect(), found.exact, found.warnings)
    try:
        return _describe_local({**params, "backup": named})
    except ServiceError as refusal:
        local = [each.name for each in _open_store(params).all()]
        if point and (name := source_choice.pick_download(refusal.codes, point, found.backups, local)):
            raise _NeedsBackup(needs, where=name) from None
        if found.problem and source_choice.NOT_IN_LOG in refusal.codes:
            raise ServiceError.of(read_problem(found.problem)) from None
        raise


def _describe_stored(repository: Repository, name: str, warnings: t.Sequence[str]) -> Source:
    """Describe a backup or a log of the repository."""
    reader, found = stored_task.describe_log(repository, name, repository.rclone.cluster)
    return Source(Blueprint.unpack(found["blueprint"]), [*found["lines"], *found["later"], *warnings], reader)


def _describe_local(params: Params) -> Source:
    """Describe a backup of this host, or the cut of one of its logs."""
    choice = cut_task.choose(params, {_THIS_HOST: {**cut_task.survey(params), "nodes": []}})
    found = blueprint.describe({**params, "offers": [choice["offer"]] if params["until"] else []})
    if not found["blueprint"]:
        raise ServiceError(found["errors"][0])
    files = Blueprint.unpack(found["blueprint"])
    if files.suspects:
        raise CorruptionError(
            f"{gate.list_names(files.suspects)} was corrupt when it was backed up",
            where=files.name,
            hint=f"{UNCHANGED}. Use another backup",
        )
    return Source(files, choice["lines"][:-1])  # the last line is about the data that a restore would replace


def _copy_local(files: Blueprint, target: Destination) -> None:
    """Copy and verify the chunks and the index of a log on this host."""
    directories = {DB: target.path, INDEX: target.path / INDEX}
    atomic.make_directory(directories[INDEX], 0o700)
    missing = {FileKey.parse(key).locate(directories): piece for key, piece in files.pieces.items()}
    for path in (target.path / name for name in gate.survey(target.path).known):
        piece = missing.get(path)
        if (
            piece
            and piece.is_final
            and not path.is_symlink()
            and node_copy.is_sound(path, disk.File(piece.size, piece.used, piece.crc32))
        ):
            del missing[path]
        else:
            gate.remove_file(path)
    node_copy.require_space(target.path, sum(piece.size for piece in missing.values()))
    with meter.step("copying the files", sum(piece.used for piece in missing.values())):
        for path, piece in missing.items():
            copied = disk.copy_file(Path(piece.path), path, piece.used, like=target.path, size=piece.size)
            if piece.crc32 not in (NO_CRC, copied.crc32):
                raise disk.Corrupt(Path(piece.path))


__all__ = ["run"]
