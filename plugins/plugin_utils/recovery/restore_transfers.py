# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves the files of a restore: each node gets what it lacks from the nearest source that has it intact."""

from __future__ import annotations

import functools
import os
import typing as t
import zlib
from pathlib import Path

from ...module_utils.common.errors import EventStoreError, Playbook, Remedy, ServiceError, end_sentence
from ...module_utils.common.explanations import explain_files
from ...module_utils.common.space import format_byte_size
from ...module_utils.database import backup_manifest, gate
from ...module_utils.database.disk import LOCAL
from ...module_utils.database.move_aside import INDEX
from ...module_utils.host.coordination import ModuleFailed
from ...module_utils.host.files import git_ignore
from ...module_utils.recovery.backup import store
from ...module_utils.recovery.restore.choice.sources import REPOSITORY
from ...module_utils.recovery.restore.staging import costs
from ...module_utils.recovery.restore.staging.blueprint import Blueprint
from ...module_utils.recovery.restore.steps import node_restore
from ...module_utils.recovery.restore.steps.run import CONTROLLER, RestoreRun
from ...module_utils.recovery.restore.stored.stored_files import CORRUPT
from . import transfer

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import NodePlan
    from ...module_utils.recovery.restore.staging.pieces import Piece
    from ...module_utils.recovery.restore.staging.staged_files import Staged
    from ..common.action import Action

Sources = t.Mapping[str, str]  # the packed blueprint of each host that can supply files, the nearest first
FilesByHost = dict[str, list[str]]


class _Mode(t.NamedTuple):
    """How the nodes of a host stage their files."""

    is_relayed: bool = False  # the controller has the files of the hosts to which there is no stream
    only_kept: bool = False  # the other files do not fit yet, so they are verified and not copied
    deletes_old_data: bool = False


class RestoreTransfers:
    """Implements ``coordinator.Transfers`` with the connections of a task."""

    def __init__(self, run: RestoreRun, action: Action) -> None:
        """Prepare for the host of ``run``. Nothing is connected yet."""
        self._run, self._request, self._action = run, run.request, action
        self._deletes_old_index = False

    @functools.cached_property
    def _sources(self) -> Sources:
        """The sources of this host, in the order in which they are tried."""
        return self._run.list_sources()

    def stage(self, *, is_relayed: bool) -> bool:
        """Stage the files of each node that fit. Return False if some must first be relayed by the controller.

        If the plan says so, the nodes are told to DELETE their old index after the exchange.
        """
        host, plan = self._run.host, self._run.plan
        self._deletes_old_index = host in plan.delete_index_on
        return self._stage_nodes(_Mode(is_relayed=is_relayed, only_kept=host in plan.delete_data_on))

    def delete_old_data_and_stage(self) -> None:
        """DELETE the data of each stopped node, and stage the files that did not fit beside them."""
        self._stage_nodes(_Mode(is_relayed=True, deletes_old_data=True))

    def _stage_nodes(self, mode: _Mode) -> bool:
        """Stage the files of each node, and report those that wait for a relay. Return True if none does."""
        awaited: FilesByHost = {}
        for node in self._run.nodes:
            for source_host, keys in self._stage_node(node, self._sources, mode).items():
                awaited.setdefault(source_host, []).extend(keys)
        with self._run.update_report() as report:
            report.awaited_files = awaited
        return not awaited

    def _stage_node(self, node: NodePlan, sources: Sources, mode: _Mode) -> FilesByHost:
        """Try one source after the other for the files that a node lacks. Return those that wait for a relay.

        If no source has an intact index, the node rebuilds it. If none has an intact chunk, raise ServiceError.
        """
        awaited: FilesByHost = {}
        verified: set[str] = set()
        corrupt_keys: list[str] = []  # of the last source
        corrupt_paths: FilesByHost = {}  # of all sources
        for source_host, packed in sources.items():
            progress = self._stage_locally(node, source_host, packed, mode)
            if not (progress and progress["missing"]):
                return {}
            pieces = Blueprint.unpack(packed).pieces
            missing = {key: pieces[key] for key in progress["missing"] if key in pieces and key not in verified}
            rejected = self._get_missing(node, source_host, missing, progress, mode)
            if rejected is None:
                awaited = awaited or {source_host: list(missing)}
                continue
            corrupt_keys = [key for key in rejected if key not in verified]
            corrupt_paths[source_host] = self._show_corrupt_files(node, source_host, pieces, corrupt_keys)
            if mode.only_kept:
                verified |= missing.keys() - set(corrupt_keys)
            if not corrupt_keys and (mode.only_kept or self._seal(node, source_host, packed)):
                return {}
        if awaited:
            return awaited
        if corrupt_keys and all(key.startswith(INDEX) for key in corrupt_keys):
            return self._stage_node(node, self._plan_index_rebuild(node, sources), mode)
        with self._run.update_report() as report:
            report.missed_files = corrupt_paths
        raise self._report_no_intact_copy(node, corrupt_paths)

    def _stage_locally(self, node: NodePlan, source_host: str, blueprint: str, mode: _Mode) -> Staged | None:
        """Let a node stage what its own host or the repository has. Return None if it is already restored.

        If the mode says so, its data are DELETED first.
        """
        run = self._run
        order = run.order_stopped(node) if mode.deletes_old_data else run.order(node)
        how = node_restore.Mode(mode.only_kept, mode.deletes_old_data, self._deletes_old_index)
        return run.call(node_restore.stage, order, run.describe_source(source_host, blueprint), how)

    def _seal(self, node: NodePlan, source_host: str, blueprint: str) -> bool:
        """Let a node mark its staged files as complete after a transfer; return False if some are still missing."""
        progress = self._stage_locally(node, source_host, blueprint, _Mode())
        return not (progress and progress["missing"])

    def _get_missing(
        self, node: NodePlan, source_host: str, pieces: dict[str, Piece], progress: Staged, mode: _Mode
    ) -> list[str] | None:
        """Copy files from a source to a node's staging directories, or with ``only_kept`` just verify them.

        Return the keys of the corrupt ones, or None if the controller has to relay the files first.
        """
        if source_host in (self._run.host, REPOSITORY):  # the node has already tried to copy them
            return progress["corrupt"]
        source = transfer.Controller() if source_host == CONTROLLER else transfer.reach(self._action, source_host)
        if source is None:
            if not mode.is_relayed:
                explain_files("lets the controller relay", pieces, f"there is no OpenSSH stream from {source_host}")
                return None
            source, pieces = transfer.Controller(), self._locate_relayed(source_host, pieces)
        name = self._run.name_node(node)
        if mode.only_kept:
            return transfer.list_corrupt(source, pieces, f"{name}: verifying the backup")
        keys = {f"{progress['staging'][os.path.dirname(key)]}/{os.path.basename(key)}": key for key in pieces}
        receiver = transfer.Machine(self._action)
        return transfer.copy_pieces(source, receiver, pieces, keys, f"{name}: copying from {source.name}")

    def _show_corrupt_files(
        self, node: NodePlan, source_host: str, pieces: t.Mapping[str, Piece], keys: t.Iterable[str]
    ) -> list[str]:
        """Tell the operator which files a source could not supply, and return their paths."""
        paths = [pieces[key].path for key in keys if key in pieces]
        if paths:
            places = _list_places({source_host: paths})
            self._run.hosts.show(f"{self._run.name_node(node)}: corrupt or missing: {places}")
        return paths

    def _report_no_intact_copy(self, node: NodePlan, paths: FilesByHost) -> ServiceError:
        """Return the error for files that no source could supply."""
        return ServiceError(
            f"no intact copy was found of {_list_places(paths) or 'a file that changed during the copy'}",
            where=self._run.name_node(node),
            hint="Use another backup, and check the disk",
            codes=[CORRUPT],
            remedies=[Remedy("To list the backups", Playbook("backups"))],
        )

    def _plan_index_rebuild(self, node: NodePlan, sources: Sources) -> Sources:
        """Warn that a node rebuilds its index, check the space for that, and return the sources without their index."""
        name = self._run.name_node(node)
        self._run.warnings.append(f"{name} rebuilds its index, because that of the backup is corrupt")
        sources = {host: Blueprint.unpack(packed).without_index().pack() for host, packed in sources.items()}
        if cost := self._run.measure_node(node, sources):
            self._make_room_for_rebuild(cost)
        return sources

    def _make_room_for_rebuild(self, cost: costs.Cost) -> None:
        """If an unplanned rebuild does not fit, permit DELETING the old index with restore_discard, or else refuse."""
        host = self._run.host
        for disk in costs.list_full_index_disks([cost]):
            would_fit = costs.fits_after_deletion([cost])
            if not (would_fit and self._request.restore_discard):
                problem = costs.report_no_space_for_rebuild(host, disk)
                remedies = [costs.suggest_deleting_index(self._request.cluster)] if would_fit else []
                text = f"the index of the backup is corrupt, and {problem.text}"
                raise ServiceError(text, where=host, hint=problem.hint, codes=[problem.code], remedies=remedies)
            self._run.hosts.show(f"{host}: the old index is DELETED to make room for the rebuild")
            self._deletes_old_index = True

    @property
    def _relay_directory(self) -> Path:
        """The directory of the controller through which files pass between hosts without an OpenSSH stream."""
        return Path(self._request.fetch_directory, self._request.source_cluster, f"{store.UNFINISHED}restore")

    def require_relay_space(self, needed: int) -> None:
        """Raise ServiceError if so many bytes have to pass through the controller's disk, and do not fit there."""
        if REPOSITORY in self._sources:  # each host downloads its own files
            return
        if not needed or any(host == CONTROLLER or transfer.reach(self._action, host) for host in self._sources):
            return
        relayed = sum(path.stat().st_size for path in self._relay_directory.rglob("*"))
        free = LOCAL.measure_space(self._relay_directory).free + relayed
        if needed > free:
            raise ServiceError(
                f"{format_byte_size(free)} are free, but without OpenSSH the files need {format_byte_size(needed)}",
                where=f"{self._request.fetch_directory} on the controller",
                hint="Nothing was restored. Add space, or set eventstore_backup_fetch to another disk",
                codes=[costs.NO_SPACE],
            )

    def relay(self) -> bool:
        """Copy to the controller those awaited files that this host has too; return whether all were intact."""
        run, reports = self._run, self._run.read_reports()
        blueprints = {host: Blueprint.unpack(packed) for host, packed in self._sources.items()}
        if run.host not in blueprints:
            return True
        own, corrupt = blueprints[run.host].pieces, list[str]()
        for report in reports.values():
            for source_host, keys in report.awaited_files.items():
                wanted = blueprints[source_host].pieces
                same = {key: own[key] for key in keys if key in own and _has_same_content(own[key], wanted[key])}
                corrupt += self._copy_to_controller(source_host, same)
        return not corrupt

    def _copy_to_controller(self, source_host: str, pieces: t.Mapping[str, Piece]) -> list[str]:
        """Copy files of this host to where the controller keeps those of ``source_host``; return the corrupt keys."""
        keys = {}
        for key, relayed in self._locate_relayed(source_host, pieces).items():
            if not os.path.exists(relayed.path):
                self._relay_directory.mkdir(0o700, parents=True, exist_ok=True)
                git_ignore.add(self._relay_directory, "*")  # an interrupted run leaves it for the next one
                Path(relayed.path).parent.mkdir(parents=True, exist_ok=True)
                keys[relayed.path] = key
        title = f"{self._run.host}: copying to the controller"
        return transfer.copy_pieces(transfer.Machine(self._action), transfer.Controller(), pieces, keys, title)

    def _locate_relayed(self, source_host: str, pieces: t.Mapping[str, Piece]) -> dict[str, Piece]:
        """Return pieces with their paths on the controller. Each blueprint has its own directory, so runs never mix."""
        checksum = zlib.crc32(self._sources[source_host].encode())
        directory = self._relay_directory / f"{source_host}-{checksum:08x}"
        return {key: piece._replace(path=str(directory / key)) for key, piece in pieces.items()}

    def remove_relayed(self) -> None:
        """Delete the relayed files from the controller."""
        if os.path.isdir(self._relay_directory):  # a run that relays nothing needs no access to it
            gate.remove_scratch(self._relay_directory)

    def keep_backup(self, node: NodePlan) -> bool:
        """Copy the restored backup from the controller to this host's backups; else warn, and return False.

        The playbook backup_verify reads only those. The restore is complete, so nothing here may fail it.
        """
        run, options = self._run, node["options"]
        name, there = run.plan.backup, f"{run.backup_directory or store.DIRECTORY}/{self._request.source_cluster}"
        try:
            size = backup_manifest.load(run.fetched_backup).size
            obstacle = run.call(node_restore.explain_no_room, run.order(node), size)
            if not obstacle:
                notice = f"the restore is complete. Keeping a copy of backup {name}; Ctrl-C ends only that"
                run.hosts.show(f"{run.host}: {notice}")
                machine = transfer.Machine(self._action)
                machine.receive(
                    transfer.Controller(), str(run.fetched_backup), there, options["Db"], options.get("Index")
                )
                return True
        except (EventStoreError, ModuleFailed, OSError) as error:
            obstacle = str(error)
        run.warnings.append(
            f"Backup {name} was restored, but no host keeps a copy of it for backup_verify: {end_sentence(obstacle)} "
            f"{Remedy('To make a new backup', Playbook('backup'))}"
        )
        return False


def _list_places(paths: FilesByHost) -> str:
    """Name the first few of these files as "PATH on HOST"; empty if there are none."""
    places = []
    for host, of_host in paths.items():
        places += [f"{path} {'in' if host == REPOSITORY else 'on'} {host or 'the controller'}" for path in of_host]
    return gate.list_names(places)


def _has_same_content(piece: Piece, other: Piece) -> bool:
    """Tell whether two hosts describe a file with the same size, samples and checksums."""
    return piece._replace(path=other.path) == other
