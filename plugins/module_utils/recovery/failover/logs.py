# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads, marks and puts aside the log of one node for the playbooks promote and scale."""

from __future__ import annotations

import contextlib
import os
import time
import typing as t
from dataclasses import dataclass
from pathlib import Path

from ...common import data_files
from ...common.dry_runs import read_only
from ...common.errors import Again, EventStoreError, FormatError, Remedy, ServiceError
from ...common.space import format_byte_size
from ...database import checkpoints, data_directory, gate, history_marker, identity, move_aside
from ...database.checkpoints import read_checkpoint
from ...database.disk import LOCAL
from ...database.integrity.last_verification import read_faults
from ...database.lineage import History
from ...database.log.reader import Log
from ...host.files import state_files
from ...service.running import diagnosis
from ...service.starting import holds
from .. import overtaking
from ..restore.choice import losses
from ..restore.choice.candidates import CutFacts, describe_kept
from . import failback


@dataclass(frozen=True)
class HeldNode:
    """A stopped node, which this run holds as ``hold_owner``. It is changed only while that hold is in place."""

    config: str
    db: str
    index: str | None
    hold_owner: str

    def locate_index(self) -> str:
        return self.index or os.path.join(self.db, "index")


class LogFacts(t.TypedDict):
    """The log of a node. ``end`` is 0 if it has none. ``size``: of its files. ``epoch``: where its last one begins.

    ``epoch_number`` and ``kept`` are None if the chunks cannot be read, as when they are encrypted. ``aside``: the
    newest directory to which data were moved, with ``aside_history``. ``is_half_aside``: that move was interrupted.
    ``aside_is_older``: those data had left this log before its promotion; None if the logs do not show that.
    """

    end: int
    size: int
    epoch: int
    epoch_number: int | None
    proposal: int
    database: str
    history: str
    kept: CutFacts | None
    aside: str
    aside_history: str
    aside_is_older: bool | None
    is_half_aside: bool
    free_bytes: int
    corruption: list[str]


class Own(t.TypedDict):
    """What only one log has. ``aside``: the directory that has it; empty while it is the node's.

    ``rank``: the position of its last epoch, and its end.
    """

    aside: str
    rank: list[int]
    loss: losses.Loss


class Observation(t.NamedTuple):
    """A log, and the Unix time of its host, whose clock dates its events."""

    log: LogFacts
    time: float


@read_only
def observe(config: str, db: str) -> Observation:
    return Observation(survey(config, db), time.time())


@read_only
def require_as_seen(node: HeldNode, seen: overtaking.Seen) -> None:
    """Raise ServiceError if another run has promoted, restored, stopped or released the node since it was seen."""
    found = overtaking.read(node.config, node.db)
    if _is_half_aside(node.config, node.db):  # such a log has no history, as in ``survey``
        found = found._replace(history="")
    overtaking.refuse(overtaking.describe_change(seen, found), node.config)


def survey(config: str, db: str) -> LogFacts:
    """Describe the log of a node, which may be running."""
    aside, is_half_aside = _find_newest_aside(db), _is_half_aside(config, db)
    found = None if is_half_aside else data_directory.find(db)
    disk = os.statvfs(next(path for path in (Path(db), *Path(db).parents) if path.exists()))
    facts = LogFacts(
        end=0,
        size=_measure_files(db),
        epoch=-1,
        epoch_number=None,
        proposal=-1,
        database="",
        history=identity.ANY_HISTORY,
        kept=None,
        aside=aside,
        aside_history=history_marker.read(config, os.path.join(db, aside)).history if aside else "",
        aside_is_older=None,
        is_half_aside=is_half_aside,
        free_bytes=disk.f_bavail * disk.f_frsize,
        corruption=[],
    )
    if found:  # A failover cannot wait for all checksums, so only the files that are already suspect are read.
        facts["corruption"] = diagnosis.find_corruption(db, read_faults(Path(db)), has_archive=None, seconds=0)
    if not found or not found.log_end:
        return facts
    facts["end"] = found.log_end
    facts["epoch"] = found.epoch if found.epoch < found.log_end else -1
    facts["database"], facts["history"] = found.identity, history_marker.read(config, db).history
    with contextlib.suppress(FormatError):  # the checkpoints rank such a log
        facts["proposal"] = read_checkpoint(Path(db), data_directory.PROPOSAL) or 0
        log = Log(Path(db), salvage=True)
        if log.epochs:
            facts["kept"] = describe_kept(log, log.end, History.parse(facts["history"]))
            facts["epoch_number"] = log.epochs[-1].number
    if aside and facts["kept"]:
        facts["aside"] = aside = _find_old_site_aside(db, aside, facts["kept"])
        facts["aside_history"] = history_marker.read(config, os.path.join(db, aside)).history
        facts["aside_is_older"] = _diverged_before_promotion(Path(db, aside), facts["kept"])
    return facts


def _measure_files(db: str) -> int:
    """Return the bytes that the chunks and the index use on the disk of the data directory."""
    size = 0
    for path in (*Path(db).glob("chunk-*"), *Path(db).glob("index/*")):
        with contextlib.suppress(FileNotFoundError):  # a scavenge has replaced it
            status = path.stat()
            if path.parent.stat().st_dev == os.stat(db).st_dev:  # the index can have a disk of its own
                size += min(status.st_size, status.st_blocks * 512)
    return size


@read_only
def require_space(db: str, size: int) -> None:
    """Raise ServiceError if a node is empty, and the leader's log of this size does not fit on its disk."""
    free = LOCAL.measure_space(Path(db)).free
    if free < size and not data_directory.find(db):
        raise ServiceError(
            f"the node has to copy the whole log of {format_byte_size(size)}, but {format_byte_size(free)} are free",
            where=db,
            hint=f"No node was started. Add space, or move {data_directory.ASIDE}* in Db and Index to another "
            "disk. Do not "
            "just delete them: they may hold the only copy of events that the old site acknowledged",
            codes=["promote-space"],
            remedies=[Remedy("Then", Again())],
        )


def _find_old_site_aside(db: str, newest: str, kept: CutFacts) -> str:
    """Return the name of the set-aside directory with the log that a node had before the failover.

    Newer directories can hold mere copies of the new leader's log. If in doubt, return ``newest``.
    """
    for name in (newest, *_list_asides(db)):
        if not _has_followed_promotion(Path(db, name), kept):
            return name if _diverged_before_promotion(Path(db, name), kept) is False else newest
    return newest


def _has_followed_promotion(directory: Path, kept: CutFacts) -> bool:
    """Tell whether the log in a directory is a mere copy of the promoted leader's log, which ``kept`` describes.

    It is if its last epoch is one that the leader began at or after the promotion.
    """
    with contextlib.suppress(FormatError, OSError):  # an unreadable log may be the old site's
        if kept["fork"] is not None:
            last = Log(directory, salvage=True).epochs[-1:]
            return any(kept["epochs"].get(epoch.id, -1) >= kept["fork"] for epoch in last)
    return False


def _diverged_before_promotion(aside: Path, kept: CutFacts) -> bool | None:
    """Tell whether a set-aside log parts from the leader's log ``kept`` before the promotion; None if unknown."""
    with contextlib.suppress(FormatError, OSError):  # the caller then goes by the names of the directories
        if kept["fork"] is not None:
            log = Log(aside)
            common = losses.compare_with(log, kept)
            return common.position < min(log.end, kept["fork"]) if common.is_known else None
    return None


@read_only
def compare(db: str, kept: CutFacts | None, *, is_aside: bool) -> Own | None:
    """Count the events that a node's log has and the leader's log ``kept`` lacks; None if there is no such log.

    With ``is_aside``, or if the node is empty, its newest set-aside log from the old site is compared.
    """
    aside = _find_newest_aside(db) if is_aside or not Path(db, data_files.WRITER).exists() else ""
    aside = _find_old_site_aside(db, aside, kept) if kept else aside
    found = data_directory.find(os.path.join(db, aside)) if aside or not is_aside else None
    if found is None:
        return None
    unread = losses.Loss(shared=None, dropped=None, unknown="the log of the leader cannot be read")
    loss = losses.measure(Path(db, aside), kept) if kept else unread
    return Own(aside=aside, rank=[found.epoch, found.log_end], loss=loss)


def put_aside(node: HeldNode, history: str = "") -> bool:
    """Move a stopped node's data to before-restore-TIME and permit it to start empty; return whether it changed.

    ``history``: the one that it will join, whose time names the directory. Only an unfinished rewind is deleted.
    """
    config, db, index = node.config, node.db, node.locate_index()
    holds.require_own(config, node.hold_owner)
    failback.undo(move_aside.locate_data_directories(db, index))
    is_noted = history_marker.locate_directory_note(config).exists()
    if _is_half_aside(config, db):
        move_aside.put_aside(db, index, name=_find_newest_aside(db))
    elif data_directory.find(db, salvage=True):
        tag = move_aside.make_tag(Path(db), History.parse(history).began_text)
        move_aside.put_aside(db, index, name=f"{data_directory.ASIDE}{tag}")
    elif not is_noted:
        return False
    history_marker.forget_directory(config)  # last, so that the next run knows of an interrupted move
    return True


def mark(node: HeldNode, history: str, version: str, proposal: int | None = None) -> None:
    """Write a new history marker to the data of a stopped node, and ``proposal`` to its proposal.chk.

    The number of its next epoch will be above ``proposal``.
    """
    holds.require_own(node.config, node.hold_owner)
    gate.require_unused(node.db)
    new = history_marker.make_mark(history, version)
    history_marker.record(node.config if os.path.exists(node.config) else "", node.db, new)
    path = Path(node.db, data_directory.PROPOSAL)
    if proposal is not None and path.exists():  # servers have it from 20.10 on
        state_files.write(path, checkpoints.encode(proposal), like=Path(node.db))


def release(node: HeldNode) -> bool:
    """Remove the hold of promote, but not that of a repair that has begun meanwhile; return whether there was one."""
    holds.require_own(node.config, node.hold_owner)
    hold = holds.read_hold(node.config)
    if not hold or not hold.traits.moves_votes:
        return False
    holds.release(node.config)
    return True


def rewind(node: HeldNode, kept: CutFacts, history: str, version: str) -> str | None:
    """Give a returning node the part of its set-aside log that the leader's log ``kept`` has too, with its history.

    If that fails, leave the node empty, and return a warning.
    """
    holds.require_own(node.config, node.hold_owner)
    new = history_marker.make_mark(history, version)
    data_dirs = move_aside.locate_data_directories(node.db, node.locate_index())
    try:
        failback.rewind(node.config, data_dirs, _find_newest_aside(node.db), kept, new)
    except (EventStoreError, OSError) as error:
        if failback.list_interrupted(data_dirs):
            raise
        return f"A returning node starts empty and copies the whole log: {error}"
    return None


def _find_newest_aside(db: str) -> str:
    """Return the name of the newest directory before-restore-TIME that no repair has made; empty if there is none."""
    return max(_list_asides(db), default="")


def _list_asides(db: str) -> list[str]:
    """List the names of the directories before-restore-TIME that no repair has made, the newest first."""
    found = data_directory.DataDirectory(Path(db)).list_set_aside()
    return sorted((path.name for path in found if not _is_from_repair(path)), reverse=True)


def _is_from_repair(aside: Path) -> bool:
    """Tell whether a directory has only the few files that a repair has replaced."""
    return (aside / f"{data_files.WRITER}~").exists() and not (aside / data_files.WRITER).exists()


def _is_half_aside(config: str, db: str) -> bool:
    """Tell whether a run was interrupted while it moved a node's data aside, or while it rewound them.

    writer.chk moves first, and ``CONFIG.data`` of the held node is deleted last.
    """
    if failback.list_interrupted(move_aside.locate_data_directories(db, "")):
        return True
    is_begun = not Path(db, data_files.WRITER).exists() and bool(_find_newest_aside(db))
    return is_begun and history_marker.locate_directory_note(config).exists() and bool(holds.read_hold(config))
