# SPDX-License-Identifier: GPL-3.0-or-later
"""Says for each log of a machine where it would be cut, as plain data from which the controller chooses."""

from __future__ import annotations

import contextlib
import functools
import itertools
import os
import typing as t
from dataclasses import dataclass, field

from ....common.errors import ConfigError, EventStoreError, FormatError
from ....database import chunk_checks, scavenge_safety
from ....database.checkpoints import read_checkpoint
from ....database.data_directory import ASIDE as ASIDE_PREFIX
from ....database.data_directory import PROPOSAL
from ....database.emptiness import is_empty, is_of_client
from ....database.findings import Finding
from ....database.lineage import LISTED_EPOCHS, UNKNOWN_HISTORY, EpochStart, History, Lineage, LineageFacts, Stamp
from ....database.log import search
from ....database.log.points import Point, format_time, read_time
from ....database.log.reader import Log, format_finding
from ....database.log.records import EPOCH, Record
from ....database.log.summary import EventFacts, describe_event
from .sources import ASIDE, BACKUP, Source, share_cache

SEARCHED_RECORDS = 10_000  # for the last event of a client


class CutFacts(LineageFacts):
    """A log as it will be after a cut: its lineage, its ``last`` event, and the last one that a client wrote.

    ``records_end``: as ``find_records_end`` gives it.
    """

    records_end: int | None
    last: EventFacts | None
    last_of_clients: EventFacts | None


class _OfEmptyLog(t.TypedDict, total=False):
    """``is_empty``: it is restored whole, and is known to have no event of a client."""

    is_empty: bool


class SourceLog(_OfEmptyLog):
    """A log that can be restored, and what is ``kept`` of it. ``machine``: a host, the controller or the repository."""

    machine: str
    name: str
    kept: CutFacts


class _OfUnusualLog(t.TypedDict, total=False):
    """``unfit_version``: that of the log's last server, if the restored nodes may not start with its data.

    ``is_foreign``: as in its ``Source``.
    """

    unfit_version: str
    is_foreign: bool


class Offer(SourceLog, _OfUnusualLog):
    """What one log has of a point. Times are ticks; -1 if there is no such record.

    ``reaches``: it has a record at or after the point. ``time_before``, ``position_before``: of the last one before.
    ``election_after``: the position and the time of the first one after, if that is an epoch.
    ``progress``: the number of its last epoch, and its end.
    ``epoch``: the ID of the one in force at the cut. ``base``: the backup that fits best, or empty.
    ``around``: names the records around a position at which none begins or ends; else empty.
    ``may_revive``: the chunks that it needs from the base can have events that were erased before the point.
    ``copied_at``: when a backup was begun, else 0. ``faults``: the corruption that was found.
    """

    kind: str
    history: str
    progress: list[int]
    last_time: int
    proposal: int
    reaches: bool
    time_before: int
    position_before: int
    election_after: list[int]
    epoch: str
    base: str
    base_end: int
    is_whole: bool
    may_revive: bool
    copied_at: int
    faults: list[str]
    around: str


class Progress(t.NamedTuple):
    """How far a log has got. Compares as an election does: by the number of its last epoch, and then by its end."""

    epoch_number: int
    log_end: int


@dataclass(frozen=True, eq=False)
class Candidate:
    """An offer, parsed for the choice on the controller. For the fields, see ``Offer``.

    ``lineage``: of the log as it will be after the cut. ``offer``: for the machine that is to make the cut.
    """

    machine: str
    kind: str
    name: str
    lineage: Lineage
    progress: Progress
    last_time: int
    proposal: int
    reaches_point: bool
    record_before: Stamp
    election_after: Stamp | None
    epoch_id: str
    base_end: int
    is_whole: bool
    may_revive: bool
    copied_at: int
    faults: t.Sequence[str]
    around: str
    offer: Offer = field(repr=False)

    @classmethod
    def parse(cls, machine: str, offer: Offer) -> Candidate:
        """Read an offer from the survey of a machine. The controller has an empty name."""
        return cls(
            machine=machine,
            kind=offer["kind"],
            name=offer["name"],
            lineage=Lineage.of_facts(offer["kept"], History.parse(offer["history"])),
            progress=Progress(*offer["progress"]),
            last_time=offer["last_time"],
            proposal=offer["proposal"],
            reaches_point=offer["reaches"],
            record_before=Stamp(offer["position_before"], offer["time_before"]),
            election_after=Stamp(*offer["election_after"]) if offer["election_after"] else None,
            epoch_id=offer["epoch"],
            base_end=offer["base_end"],
            is_whole=offer["is_whole"],
            may_revive=offer["may_revive"],
            copied_at=offer["copied_at"],
            faults=offer["faults"],
            around=offer["around"],
            offer={**offer, "machine": machine},
        )

    @property
    def database(self) -> str:
        """The ID of the database."""
        return self.lineage.database

    @property
    def history(self) -> History:
        """The history to which the log belongs."""
        return self.lineage.history

    @property
    def cut(self) -> int:
        """The position at which the restored log would end."""
        return self.lineage.end

    @property
    def directory_name(self) -> str:
        """For a set-aside log, the name ``before-restore-TIME``, as restore_until takes it."""
        return os.path.basename(self.name)

    @property
    def replaced_at(self) -> int | None:
        """When the restore began that has set this log aside, in ticks; None for other logs."""
        return read_time(self.directory_name.removeprefix(ASIDE_PREFIX)) if self.kind == ASIDE else None

    def is_marked_like(self, other: Candidate) -> bool:
        """Tell whether two logs have the same database and history. Two unknown histories count as the same."""
        return self.database == other.database and self.history == other.history


def list_candidates(surveys: t.Mapping[str, OfferSurvey]) -> list[Candidate]:
    """Parse the offers of all machines. ``surveys``: by machine; the controller has an empty name."""
    found = []
    for machine, machine_survey in surveys.items():
        found += [Candidate.parse(machine, offer) for offer in machine_survey["offers"]]
    return found


class Ambiguous(t.TypedDict):
    """A log that passes the time more than once."""

    name: str
    history: str
    problem: str


class _OfBackups(t.TypedDict, total=False):
    """``is_complete``: the machine has all files of the named backup's log, and none is known to be corrupt.

    ``failed``: the name, database, history and position of each backup after the point that is marked FAILED.
    """

    is_complete: bool
    failed: list[dict[str, t.Any]]


class OfferSurvey(_OfBackups):
    """The offers of a machine, the errors of the logs that cannot be read, and the histories of all."""

    offers: list[Offer]
    unread: list[str]
    ambiguous: list[Ambiguous]
    histories: list[str]


def survey(sources: t.Sequence[Source], point: Point | None, named: str) -> OfferSurvey:
    """Find where each log, or only the ``named`` backup, would be cut. Without a point, a log is kept up to its end."""
    histories = sorted({source.history.name for source in sources})
    found = OfferSurvey(offers=[], unread=[], ambiguous=[], histories=histories)
    sources = share_cache(sources)
    for source in sources:
        if named and source.name != named:
            continue
        try:
            if source.log.epochs:
                offer = source.log.read_intact(functools.partial(_make_offer, source, sources, point))
                if named and not (point or offer["kept"]["last_of_clients"]) and is_empty(source.directory):
                    offer["is_empty"] = True
                if source.is_foreign:
                    offer["is_foreign"] = True
                found["offers"].append(offer)
        except (FormatError, OSError) as error:
            found["unread"].append(str(error))
        except ConfigError as error:
            found["ambiguous"].append(Ambiguous(name=source.name, history=source.history.name, problem=error.problem))
    return found


def describe_kept(log: Log, end: int, history: History = UNKNOWN_HISTORY) -> CutFacts:
    """Describe what is left of a log when it is cut at ``end``: its lineage and its last events."""
    last = log.find_last_event(end)
    of_clients = find_last_client_event(log, end) if last and not is_of_client(last) else last
    epochs = [epoch for epoch in log.epochs if epoch.position < end][-LISTED_EPOCHS:]
    starts = tuple(EpochStart(epoch.position, epoch.id, gap_start=log.find_gap_before(epoch)) for epoch in epochs)
    lineage = Lineage(end, starts, database=log.epochs[0].id, history=history, start=log.start)
    return {
        **lineage.facts(),
        "records_end": find_records_end(log, end),
        "last": describe_event(last) if last else None,
        "last_of_clients": describe_event(of_clients) if of_clients else None,
    }


def find_records_end(log: Log, end: int) -> int | None:
    """Return where the records end in the chunk that ends at ``end``; None if none does, or if that is unknown.

    The epoch and the position do not identify such a chunk: one log can have a short record where another has unused
    space, because its next epoch did not fit.
    """
    with contextlib.suppress(FormatError):  # a corrupt chunk must not keep a log from being described
        chunk = log.find_chunk(end - 1)
        if chunk and chunk.end == end and not chunk.is_scavenged and (last := log.find_previous(end)):
            return last.end
    return None


def has_other_last_record(one: Offer, other: Offer) -> bool:
    """Tell whether two logs that are cut at the end of the same chunk are known to end with different records."""
    ends = {offer["kept"].get("records_end") for offer in (one, other)}
    return one["kept"]["end"] == other["kept"]["end"] and len(ends - {None}) > 1


def find_last_client_event(log: Log, end: int) -> Record | None:
    """Return the last event before a position that a client wrote, if it is near."""
    try:
        recent = log.select_events(itertools.islice(log.walk_back(end), SEARCHED_RECORDS))
        return next(filter(is_of_client, recent), None)
    except FormatError:
        return None  # it is only shown


def _make_offer(source: Source, sources: t.Sequence[Source], point: Point | None) -> Offer:
    """Find where the log of a source would be cut, and whether it then has all events before the point."""
    log = source.log
    if point and point.aside:
        point = Point(log.end, is_time=False)
    position = _find_position(source, point) if point else log.end
    cut = search.find_cut(log, Point(position, is_time=False)) if point else log.end
    before, after, last = log.find_previous(position), log.find_next(position), log.last
    base = _choose_base(sources, log, point, cut) if point else None
    epoch = log.find_epoch(cut)
    proposal = read_checkpoint(source.directory, PROPOSAL)
    return Offer(
        machine="",
        kind=source.kind,
        name=source.name,
        history=source.history.name,
        progress=[log.epochs[-1].number, log.end],
        last_time=last.time if last else -1,
        proposal=-1 if proposal is None else proposal,
        reaches=after is not None,
        time_before=before.time if before else -1,
        position_before=before.position if before else -1,
        election_after=[after.position, after.time] if after and after.kind == EPOCH else [],
        epoch=epoch.id if epoch else "",
        base=base.name if base else "",
        base_end=base.log.end if base else 0,
        is_whole=scavenge_safety.is_whole(base.log if base else None, log, cut),
        may_revive=scavenge_safety.may_revive(base.log if base else None, log, cut),
        copied_at=source.copied_at,
        faults=[
            *log.describe_damage(),
            *map(format_finding, chunk_checks.list_known(log)),
            *map(format_finding, _check_cut(log, point, cut, after) if point else ()),
        ],
        around="" if position == log.end else _name_neighbours(position, before, after),
        kept=describe_kept(log, cut),
    )


def _check_cut(log: Log, point: Point, cut: int, after: Record | None) -> list[Finding]:
    """Return a finding for each corrupt chunk at a cut. ``after``: the first record at or after the point."""
    # The time of that record has decided the cut, and it can begin the next chunk.
    return chunk_checks.check_range(log, cut - 1, after.position + 1 if point.is_time and after else cut)


def _find_position(source: Source, point: Point) -> int:
    """Return the position of a point. Raise FormatError if corruption makes the clock seem to have stepped back."""
    log = source.log
    try:
        return search.find_position(log, point)
    except ConfigError:
        first, last = search.find_crossing(log, point.value)
        early = log.find_previous(last)
        for position in (first, early.position if early else first):
            faults = chunk_checks.check_range(log, position, position + 1)
            if source.kind == BACKUP:
                faults += chunk_checks.check_last_of_backup(log, position)
            if faults:
                raise FormatError(f"{format_finding(faults[0])}, and their times are out of order") from None
        raise


def _name_neighbours(position: int, before: Record | None, after: Record | None) -> str:
    """Name the records before and after a position for an error; empty if one begins or ends exactly there."""
    if (before and before.end == position) or (after and after.position == position):
        return ""
    return " and ".join(f"{record.position} ({format_time(record.time)})" for record in (before, after) if record)


def list_bases(sources: t.Iterable[Source], donor: Log) -> list[Source]:
    """List the backups that are a beginning of the ``donor`` log, and so can stand in for its scavenged chunks."""
    bases = []
    for source in sources:
        with contextlib.suppress(EventStoreError):  # one that cannot be read is no base
            if source.kind == BACKUP and scavenge_safety.is_beginning(source.log, donor):
                bases.append(source)
    return bases


def _choose_base(sources: t.Iterable[Source], donor: Log, point: Point, cut: int) -> Source | None:
    """Return the longest backup that is a beginning of the donor and ends before the point; None if there is none.

    The backup's own last record decides, because a scavenge may have removed that record from the donor.
    """
    for base in sorted(list_bases(sources, donor), key=lambda source: source.log.end, reverse=True):
        last = base.log.last
        if last and base.log.end <= cut and (last.time if point.is_time else last.position) < point.value:
            return base
    return None
