# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a returning node the part of its set-aside log that the leader has too, so that it copies only the rest.

This is a restore in place from ``before-restore-TIME``, which stays as it is. If it is interrupted or not possible, the
node is emptied again, and that is always correct.
"""

from __future__ import annotations

from ...common import data_files
from ...common.errors import EventStoreError, ServiceError
from ...database import data_directory, exchange, history_marker, move_aside
from ...database.disk import LOCAL
from ...database.lineage import UNKNOWN_HISTORY, Lineage
from ...database.log import search
from ...database.log.points import Point
from ...database.log.reader import Log
from ...database.move_aside import DB, DataDirectories
from ..restore.choice import candidates, losses, sources
from ..restore.staging import blueprint, staged_files

PURPOSE = "failback"


def rewind(
    config: str, data_dirs: DataDirectories, aside: str, kept: candidates.CutFacts, mark: history_marker.Mark
) -> int:
    """Fill an empty, stopped node with the part of its set-aside log that the leader has too; return its end.

    ``kept`` describes the leader's log. After a failure, the node is emptied again; the set-aside log never changes.
    """
    if data_directory.find(str(data_dirs[DB])):
        raise ServiceError("expected a node without data", where=str(data_dirs[DB]))
    wanted = _plan_common_part(sources.Source(sources.ASIDE, aside, data_dirs[DB] / aside, UNKNOWN_HISTORY), kept)
    # With the tag of the old data, no second directory is set aside.
    found = exchange.Exchange(data_dirs, aside.removeprefix(data_directory.ASIDE))
    with LOCAL.lock(data_dirs[DB], move_aside.BUSY):
        found.record(exchange.Journal(PURPOSE))
        try:
            missing = staged_files.Stager(data_dirs, wanted, is_local=True, verify=False).stage(mark.history)["missing"]
            if missing:
                raise ServiceError(f"{missing[0]} is corrupt", where=aside)
            found.swap()
            history_marker.record(config, str(data_dirs[DB]), mark)
        except (EventStoreError, OSError):
            undo(data_dirs)
            raise
        found.drop()
    return wanted.position


def _plan_common_part(source: sources.Source, kept: candidates.CutFacts) -> blueprint.Blueprint:
    """List the files of a set-aside log that is cut where it leaves the leader's; ServiceError if none is usable."""
    shared = losses.compare_with(source.log, kept).position
    # If this log goes on in the next chunk, a cut would keep a complete chunk to which the leader has added records.
    if shared and search.find_cut(source.log, Point(shared, is_time=False)) > shared:
        last = source.log.find_previous(shared)
        shared = last.position if last else 0
    offers = candidates.survey([source], Point(shared, is_time=False), "")["offers"] if shared else []
    if not (offers and offers[0]["epoch"]):
        raise ServiceError("no part of its log is known to equal the leader's", where=source.name)
    if not offers[0]["is_whole"]:
        raise ServiceError("its log was scavenged or archived, and may lack events of the leader", where=source.name)
    offers[0]["proposal"] = -1  # as on an empty node: the elections of the old site do not count
    wanted = blueprint.describe_cut(blueprint.plan_backup(offers[0], "", "", ""), offers[0], [source])
    wanted.name = PURPOSE
    return wanted


def list_interrupted(data_dirs: DataDirectories) -> list[exchange.Exchange]:
    """List the interrupted attempts to give a returning node its old log back, whose files may be deleted."""
    return list(filter(_is_safe_to_empty, _list_rewinds(data_dirs)))


def undo(data_dirs: DataDirectories) -> None:
    """Delete the files that an interrupted ``rewind`` has given a node, unless the node has replicated since."""
    for found in _list_rewinds(data_dirs):
        if _is_safe_to_empty(found):
            if found.journal.coming:
                found.record(exchange.Journal(PURPOSE))  # no longer sealed
            move_aside.clear(data_dirs, found.staging[DB].name, lambda _part, _name: False, LOCAL)
        found.drop()


def _list_rewinds(data_dirs: DataDirectories) -> list[exchange.Exchange]:
    """List the staging directories of unfinished attempts to give a returning node the start of its old log."""
    return [found for found in exchange.find_all(data_dirs) if found.journal.purpose == PURPOSE]


def _is_safe_to_empty(found: exchange.Exchange) -> bool:
    """Tell whether the set-aside log has all that the node has, which permits deleting the node's data.

    Someone may have started the node manually, so that it has replicated more.
    """
    if not (found.data_dirs[DB] / data_files.WRITER).exists():
        return True
    try:
        live, old = Log(found.data_dirs[DB], salvage=True), Log(found.aside[DB], salvage=True)
        return Lineage.of_log(live).is_beginning_of(Lineage.of_log(old))
    except (EventStoreError, OSError):
        return False  # data that cannot be compared are never deleted
