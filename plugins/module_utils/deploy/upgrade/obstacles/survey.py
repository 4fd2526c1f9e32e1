# SPDX-License-Identifier: GPL-3.0-or-later
"""The one pass over a log, which collects what the checks of an upgrade need.

It remembers nothing of an ordinary stream. Only ``Survey.metadata`` grows without a limit.
"""

from __future__ import annotations

import contextlib
import itertools
import re
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ....common import meter
from ....common.dry_runs import read_only
from ....common.errors import FormatError
from ....common.untrusted_input import parse_json
from ....database.log.deletions import METADATA, is_housekeeping, parse_metadata
from ....database.log.page_cache import spare_cache
from ....database.log.reader import WINDOW_BYTES, Log
from ....database.log.records import COMMIT, COMMITTED, DATA, DELETES, ENDS, EPOCH, JSON, Record
from .metadata import Metadata, admits_everyone, read_metadata

MOST_NAMES = 50_000  # in each table of a survey, except that of metadata
LARGE_APPEND_BYTES = 1024 * 1024  # the default of MaxAppendSize
UNSEEN, ABSENT = -1, -2  # in place of a stream's last number: no event since it was watched; none in the whole log
_SEARCHES = 8  # to search a range for more names than this takes longer than to parse it
_CHECKPOINT = re.compile(rb"\$persistentsubscription-(.+::.+)-checkpoint", re.DOTALL)
_OPENS = re.compile(rb"""(?:\xef\xbb\xbf)?\s*(?:\{\s*["}]|\[)""")
_AFTER_SYSTEM = b"%"  # the first name that sorts behind those with $; a comparison is the fastest test
_PROJECTIONS = b"$projections-"


class Transaction(t.NamedTuple):
    """An explicit transaction. ``number`` and ``time``: of its first event; before the commit, that is an offset."""

    stream: str
    number: int
    time: int
    last_offset: int = 0
    deletes: bool = False
    is_interleaved: bool = False


class Checkpoint(t.NamedTuple):
    """The last checkpoint of a subscription group. ``is_old``: release 3 wrote it."""

    stream: str
    number: int
    is_old: bool


@dataclass
class Survey:
    """What the log has before the position ``end``. Lists of names are dictionaries, to keep their order.

    ``metadata``: the last of each stream, if it has a limit or is public. ``transactions``: the first committed one
    of each stream. ``open``: by position. ``deleted``: stream -> whether release 3 deleted it.
    ``groups``: name -> stream; None before their first list. ``queries``: of the projections in JavaScript.
    ``last_numbers``: of the streams that have transactions or groups, or are deleted. An ``UNSEEN`` stream of a group
    has its events before ``watched_from``. ``has_overflowed``: a table has reached MOST_NAMES.
    """

    end: int = 0
    metadata: dict[str, Metadata] = field(default_factory=dict)
    transactions: dict[str, Transaction] = field(default_factory=dict)
    open: dict[int, Transaction] = field(default_factory=dict)
    checkpoints: dict[str, Checkpoint] = field(default_factory=dict)
    last_numbers: dict[bytes, int] = field(default_factory=dict)
    deleted: dict[str, bool] = field(default_factory=dict)
    invalid_metadata: dict[str, bool] = field(default_factory=dict)
    metadata_in_transactions: dict[str, bool] = field(default_factory=dict)
    invalid_json: dict[str, bool] = field(default_factory=dict)
    large_appends: dict[str, bool] = field(default_factory=dict)
    queries: dict[str, str] = field(default_factory=dict)
    groups: dict[str, str] | None = None
    old_deletions: int = 0
    watched_from: int = 0
    is_public_by_default: bool = True
    has_overflowed: bool = False

    def get_last_number(self, stream: str) -> int:
        return self.last_numbers.get(stream.encode(), UNSEEN)


def extend_survey(survey: Survey, log: Log, after_range: t.Callable[[], object]) -> None:
    """Add the rest of a log to its survey. Whenever ``after_range`` is called, the survey is complete up to its end."""
    start, reader = max(survey.end, log.start), _Reader(survey, log)
    ranges = ((low, min(low + WINDOW_BYTES, log.end)) for low in range(start, log.end, WINDOW_BYTES))
    with meter.step("checking the log", log.end - start, read_only=True):
        for low, high in spare_cache(log, ranges):
            reader.read(log.walk(low, high))
            survey.end = high
            meter.advance(high - low)
            after_range()
    _find_quiet_streams(survey, log)


@read_only
def list_checkpoints_at_elections(directory: Path, start: int) -> list[tuple[str, int]]:
    """List the groups that have written a checkpoint since a position, with the one that each new leader found."""
    current: dict[str, int] = {}
    found: set[tuple[str, int]] = set()
    with meter.step("reading the checkpoints of subscriptions", read_only=True):
        for record in Log(directory).walk(start):
            if record.kind == EPOCH:
                found.update(current.items())
            elif record.stream < _AFTER_SYSTEM and (checkpoint := _read_checkpoint(record)):
                current[checkpoint[0]] = checkpoint[1]
    return sorted(found)


class _Reader:
    """Adds records to a survey."""

    def __init__(self, survey: Survey, log: Log) -> None:
        self._survey, self._log = survey, log
        # The open transactions that no record of another stream has followed yet. So all are of one stream.
        self._alone = [position for position, each in survey.open.items() if not each.is_interleaved]

    def read(self, records: t.Iterable[Record]) -> None:
        """Add records. Nearly all are ordinary events, for which this loop calls no function."""
        last_numbers, alone = self._survey.last_numbers, self._alone
        for record in records:
            _kind, position, length, _time, flags, batch, number, stream, _type, size, block, _id_at, at = record
            if not flags & COMMITTED:
                self._add_to_transaction(record)
                continue
            if alone:
                self._interrupt_others(_decode(stream))
            if stream in last_numbers and flags & DATA:
                last_numbers[stream] = number
            if stream < _AFTER_SYSTEM or flags & DELETES:
                self._add_event(record)
            elif flags & JSON and (block[at : at + 2] != b'{"' or block[at + size - 1] != 0x7D):
                self._check_json(record)
            if position + length - batch > LARGE_APPEND_BYTES and flags & ENDS:
                self._measure_append(record)

    def _add_event(self, event: Record) -> None:
        stream = event.stream
        if event.flags & DELETES:
            self._add_deletion(event)
        elif not event.flags & DATA or (event.type == b"$>" and not stream.startswith(METADATA)):
            return
        elif stream.startswith(METADATA):
            self._add_metadata(event)
        elif stream.startswith(b"$"):
            self._add_system_event(event)
        elif event.flags & JSON:
            self._check_json(event)

    def _check_json(self, event: Record) -> None:
        """Note data that do not begin and end as an object or an array. Parsing them all would take too long."""
        data = event.data.rstrip()
        opening = _OPENS.match(data)
        is_closed = opening and data.endswith(b"]" if opening[0].endswith(b"[") else b"}")
        if not is_closed and event.flags & DATA and not event.type.startswith(b"$"):
            self._note(self._survey.invalid_json, _decode(event.stream))

    def _measure_append(self, last: Record) -> None:
        name = _decode(last.stream)
        if name.startswith("$") or name in self._survey.large_appends:
            return
        batch = (each for each in self._log.walk(last.transaction, last.end) if each.transaction == last.transaction)
        if sum(each.size + len(each.metadata) + len(each.type) for each in batch) > LARGE_APPEND_BYTES:
            self._note(self._survey.large_appends, name)

    def _add_deletion(self, event: Record) -> None:
        survey, name = self._survey, _decode(event.stream)
        survey.old_deletions += event.version == 0
        survey.metadata.pop(name, None)
        survey.transactions.pop(name, None)
        if event.stream in survey.last_numbers or self._has_room(survey.deleted, name):
            survey.deleted[name] = event.version == 0
            survey.last_numbers[event.stream] = UNSEEN

    def _add_metadata(self, event: Record) -> None:
        survey, stream, metadata = self._survey, event.stream[len(METADATA) :], read_metadata(event)
        name = _decode(stream)
        if metadata.is_invalid and event.type == b"$metadata":
            self._note(survey.invalid_metadata, name)
        is_public = metadata.is_public and not name.startswith("$")  # projections make their own streams public
        if (metadata.has_limit or is_public) and name not in survey.deleted and not is_housekeeping(stream):
            survey.metadata[name] = metadata
        else:
            survey.metadata.pop(name, None)

    def _add_system_event(self, event: Record) -> None:
        survey, stream = self._survey, event.stream
        if checkpoint := _read_checkpoint(event):
            group, number = checkpoint
            source = (survey.groups or {}).get(group) or group.rpartition("::")[0]
            # After a restart, 3.4.0 writes 0 for a group without consumers, but goes on from the former checkpoint.
            if number or event.version or group not in survey.checkpoints:
                survey.checkpoints[group] = Checkpoint(source, number, event.version == 0)
            self._watch(source, event.position)
        elif stream == b"$persistentSubscriptionConfig":
            self._add_groups(event)
        elif stream == b"$settings":
            survey.is_public_by_default = _is_public_by_default(_read_object(event))
        elif event.type == b"$ProjectionUpdated" and stream.startswith(_PROJECTIONS):
            name, state = _decode(stream[len(_PROJECTIONS) :]), _read_object(event)
            survey.queries.pop(name, None)
            if str(state.get("handlerType")).upper() == "JS" and not state.get("deleted"):
                survey.queries[name] = str(state.get("query"))
        elif event.type == b"$ProjectionDeleted":
            survey.queries.pop(_decode(event.data), None)

    def _add_groups(self, event: Record) -> None:
        entries = _read_object(event).get("entries")
        if isinstance(entries, list):
            groups = self._survey.groups = {}
            for entry in entries:
                if isinstance(entry, dict):
                    groups[f"{entry.get('stream')}::{entry.get('group')}"] = str(entry.get("stream"))
                    self._watch(str(entry.get("stream")), event.position)
            for removed in self._survey.checkpoints.keys() - groups.keys():
                del self._survey.checkpoints[removed]

    def _watch(self, stream: str, position: int) -> None:
        if stream.encode() not in self._survey.last_numbers:
            self._survey.last_numbers[stream.encode()] = UNSEEN
            self._survey.watched_from = position

    def _add_to_transaction(self, record: Record) -> None:
        """Add a record that is no part of a batch: a prepare that waits for its commit, a commit, or an epoch."""
        survey, name = self._survey, _decode(record.stream)
        if record.kind == COMMIT:
            self._commit(record)
        elif record.kind != EPOCH:
            self._interrupt_others(name)
            if record.stream.startswith(METADATA):
                self._note(survey.metadata_in_transactions, name[len(METADATA) :])
            if record.flags & (DATA | DELETES):
                known = survey.open.get(record.transaction) or self._begin(record)
                deletes = bool(record.flags & DELETES)
                survey.open[record.transaction] = known._replace(last_offset=record.number, deletes=deletes)
            if record.flags & JSON and not name.startswith("$"):
                self._check_json(record)

    def _begin(self, first: Record) -> Transaction:
        survey = self._survey
        if len(survey.open) >= MOST_NAMES:  # the oldest were abandoned long ago
            survey.open = dict(itertools.islice(survey.open.items(), MOST_NAMES // 2, None))
            self._alone[:] = [position for position in self._alone if position in survey.open]
        self._alone.append(first.transaction)
        return Transaction(_decode(first.stream), first.number, first.time)

    def _interrupt_others(self, stream: str) -> None:
        """Note that a record of this stream lies inside the open transactions of other streams."""
        waiting = self._survey.open
        if self._alone and waiting[self._alone[0]].stream != stream:
            for position in self._alone:
                waiting[position] = waiting[position]._replace(is_interleaved=True)
            self._alone.clear()

    def _commit(self, commit: Record) -> None:
        survey = self._survey
        found = survey.open.pop(commit.transaction, None)
        if found is None:  # it is empty, or a scavenge has removed its events
            return
        if not found.is_interleaved:
            self._alone.remove(commit.transaction)
        name = found.stream
        self._interrupt_others(name)
        if found.deletes or name.startswith("$"):
            for event in self._log.select_events([commit]):
                self._add_event(event)
            return
        if self._has_room(survey.transactions, name):
            first = survey.transactions.get(name) or found._replace(number=commit.number + found.number)
            survey.transactions[name] = first._replace(is_interleaved=first.is_interleaved or found.is_interleaved)
        if name in survey.transactions or name.encode() in survey.last_numbers:
            survey.last_numbers[name.encode()] = commit.number + found.last_offset

    def _has_room(self, table: t.Collection[str], name: str) -> bool:
        has_room = len(table) < MOST_NAMES or name in table
        self._survey.has_overflowed |= not has_room
        return has_room

    def _note(self, table: dict[str, bool], name: str) -> None:
        if self._has_room(table, name):
            table[name] = True


def _find_quiet_streams(survey: Survey, log: Log) -> None:
    """Search backwards for the last event of each stream that has had none since a group with a checkpoint began."""
    streams = {each.stream for each in survey.checkpoints.values()} - survey.deleted.keys()
    missing = {stream.encode() for stream in streams if survey.get_last_number(stream) == UNSEEN}
    with meter.step("searching for the last events of subscribed streams", survey.watched_from, read_only=True):
        for low, high in spare_cache(log, log.list_ranges_back(survey.watched_from)):
            if not missing:
                return
            searches = [log.find_streams(stream, low, high) for stream in missing] if len(missing) <= _SEARCHES else []
            records = itertools.chain(*searches) if searches else log.walk(low, high)
            found = {event.stream: event.number for event in log.select_events(records) if event.stream in missing}
            survey.last_numbers.update(found)
            missing -= found.keys()
            meter.advance(high - low)
    survey.last_numbers.update(dict.fromkeys(missing, ABSENT))


def _read_checkpoint(event: Record) -> tuple[str, int] | None:
    """Return the group and the event number, if this is the checkpoint of a subscription."""
    name = _CHECKPOINT.fullmatch(event.stream)
    with contextlib.suppress(FormatError):
        if name and isinstance(number := parse_json(event.data), int):
            return _decode(name[1]), number
    return None


def _is_public_by_default(settings: t.Mapping[str, object]) -> bool:
    """Tell whether the default ACL admits everyone to the streams of applications, as a missing permission does."""
    acl = settings.get("$userStreamAcl")
    return not isinstance(acl, dict) or admits_everyone({right: acl.get(right, "$all") for right in ("$r", "$w")})


def _read_object(event: Record) -> dict[str, object]:
    content = parse_metadata(event.data)
    return content if isinstance(content, dict) else {}


def _decode(name: bytes) -> str:
    return name.decode("utf-8", "replace")
