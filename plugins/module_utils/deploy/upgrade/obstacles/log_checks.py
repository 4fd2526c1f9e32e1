# SPDX-License-Identifier: GPL-3.0-or-later
"""Scans a log for obstacles to an upgrade. Each check takes its survey, and returns the names it concerns."""

from __future__ import annotations

import contextlib
import math
import os
import re
import time
import typing as t
from pathlib import Path

from ....cluster.admin.javascript import extract_code
from ....common.dry_runs import read_only
from ....database import contents
from ....database.chunk_files import ALIGNED_VERSION
from ....database.log.points import SECOND, UNIX_EPOCH
from ....database.log.reader import Log
from ....database.log.records import LARGEST_NUMBERS
from ....database.old_index import FIRST_FORMAT
from . import catalog
from .cache import load_survey, save_survey
from .survey import MOST_NAMES, Checkpoint, Survey, extend_survey

NICE = 10  # the server comes first
SAMPLE = 100  # of the hard-deleted streams
SAVE_BYTES = 16 * 1024**3  # an interrupted scan loses at most so much work
LARGEST_OLD = LARGEST_NUMBERS[0]
DEFAULT_ACL = "the default ACL"
_REMOVED = re.compile(r"(?<![\w$])(whenAny|fromStreamCatalog|fromStreamsMatching)\s*\(")
_ASKED_NAME = re.compile(r"\w[\w:@.-]*\w|\w", re.ASCII)  # with other characters, a 404 could be the fault of the URL


class LogScan(t.TypedDict):
    """The result of a scan up to the position ``end``. ``found``: problem code -> at most MOST_NAMES names.

    ``counts``: problem code -> how many there are. ``caught_up``: stream, group and event of each old checkpoint that
    is at the end of its stream. Only a running node can tell whether that event was acknowledged.
    """

    end: int
    found: dict[str, list[str]]
    counts: dict[str, int]
    deleted_sample: list[str]
    caught_up: list[tuple[str, str, int]]
    unchecked: list[str]


def scan_log(
    directory: Path, *, cache: Path | None = None, index: Path | None = None, until: int | None = None
) -> LogScan:
    """Scan the log in a data directory, which a node may be writing. Raise FormatError or OSError if it is unreadable.

    ``cache``: a file with which a later scan reads only what is new. ``index``: the directory of the node's index.
    ``until``: the position from which on the log is left out.
    """
    log = Log(directory, until=until)
    survey = load_survey(cache, log) if cache else Survey()
    saved = survey.end

    def save(unsaved_bytes: int) -> None:
        nonlocal saved
        if cache and survey.end - saved >= unsaved_bytes:
            save_survey(cache, log, survey)
            saved = survey.end

    extend_survey(survey, log, lambda: save(SAVE_BYTES))
    save(0)
    found = {obstacle.code: sorted(check(survey)) for obstacle, check in CHECKS.items()}
    found[catalog.OLD_CHUNK.code] = [chunk.name for chunk in log.chunks[-1:] if chunk.version < ALIGNED_VERSION]
    found[catalog.OLD_INDEX.code] = _list_old_tables(index) if index else []
    counts = {code: len(names) for code, names in found.items()} | {catalog.OLD_TOMBSTONES.code: survey.old_deletions}
    return LogScan(
        end=log.end,
        found={code: names[:MOST_NAMES] for code, names in found.items() if names},
        counts={code: count for code, count in counts.items() if count},
        deleted_sample=_sample_deleted(survey),
        caught_up=[
            (each.stream, group[len(each.stream) + 2 :], each.number)
            for group, each in _list_checkpoints(survey)
            if each.is_old and each.number == survey.get_last_number(each.stream)
        ],
        unchecked=list(_list_unchecked(survey, log)),
    )


@read_only
def scan_running_log(directory: Path, *, index: Path, cache: Path | None) -> LogScan:
    """Scan the log of a node of this host, at a low priority. It writes only its own ``cache``."""
    os.nice(NICE)
    return scan_log(directory, cache=Path(os.path.expanduser(cache)) if cache else None, index=index)


def name_skipped_event(group: str, number: int) -> str:
    return f"{group} (event {number})"


def find_groups_behind(survey: Survey) -> t.Iterator[str]:
    for group, checkpoint in _list_checkpoints(survey):
        if checkpoint.is_old and 0 <= checkpoint.number < survey.get_last_number(checkpoint.stream):
            yield name_skipped_event(group, checkpoint.number)


def find_groups_ahead(survey: Survey) -> t.Iterator[str]:
    for group, checkpoint in _list_checkpoints(survey):
        last = survey.get_last_number(checkpoint.stream)
        if 0 <= last < checkpoint.number:
            yield f"{group} (checkpoint {checkpoint.number}, last event {last})"


def find_limits_without_flag(survey: Survey) -> list[str]:
    return [name for name, each in survey.metadata.items() if each.has_limit and not each.has_json_flag]


def find_large_truncations(survey: Survey) -> list[str]:
    return [name for name, each in survey.metadata.items() if each.is_old and each.truncate_before > LARGEST_OLD]


def find_large_counts(survey: Survey) -> list[str]:
    return [name for name, each in survey.metadata.items() if each.is_old and each.max_count > LARGEST_OLD]


def find_old_soft_deletes(survey: Survey) -> list[str]:
    deleted = (name for name, each in survey.metadata.items() if each.is_old and each.truncate_before == LARGEST_OLD)
    return [name for name in deleted if not name.startswith("$")]


def find_writes_after_deletes(survey: Survey) -> list[str]:
    return [name for name in survey.deleted if survey.get_last_number(name) >= 0]


def find_interleaved_transactions(survey: Survey) -> list[str]:
    return [name for name, transaction in survey.transactions.items() if transaction.is_interleaved]


def find_hidden_transactions(survey: Survey) -> t.Iterator[str]:
    now = UNIX_EPOCH + int(time.time()) * SECOND
    for name in survey.transactions.keys() & survey.metadata.keys():
        first, limits = survey.transactions[name], survey.metadata[name]
        is_too_far = limits.max_count and first.number <= survey.get_last_number(name) - limits.max_count
        is_too_old = limits.max_age_s and first.time < now - limits.max_age_s * SECOND
        if first.number < limits.truncate_before or is_too_far or is_too_old:
            yield name


def find_removed_functions(survey: Survey) -> t.Iterator[str]:
    for name, query in survey.queries.items():
        if functions := sorted(set(_REMOVED.findall(extract_code(query)))):
            yield f"{name} ({' and '.join(functions)})"


def find_public_streams(survey: Survey) -> list[str]:
    if survey.is_public_by_default:
        return [DEFAULT_ACL]
    return [name for name, each in survey.metadata.items() if each.is_public and not name.startswith("$")]


CHECKS: dict[catalog.Obstacle, t.Callable[[Survey], t.Iterable[str]]] = {
    catalog.SUBSCRIPTION_SKIPS: find_groups_behind,
    catalog.CHECKPOINT_BEYOND_END: find_groups_ahead,
    catalog.METADATA_NOT_JSON: find_limits_without_flag,
    catalog.TRUNCATION_OVERFLOWS: find_large_truncations,
    catalog.COUNT_OVERFLOWS: find_large_counts,
    catalog.OLD_SOFT_DELETES: find_old_soft_deletes,
    catalog.WRITTEN_AFTER_DELETE: find_writes_after_deletes,
    catalog.TRANSACTIONS: lambda survey: survey.transactions,
    catalog.INTERLEAVED: find_interleaved_transactions,
    catalog.NEVER_SCAVENGED: find_hidden_transactions,
    catalog.METADATA_IN_TRANSACTION: lambda survey: survey.metadata_in_transactions,
    catalog.INVALID_METADATA: lambda survey: survey.invalid_metadata,
    catalog.REMOVED_FUNCTIONS: find_removed_functions,
    catalog.INVALID_JSON: lambda survey: survey.invalid_json,
    catalog.LARGE_APPENDS: lambda survey: survey.large_appends,
    catalog.ANONYMOUS: find_public_streams,
}


def _list_checkpoints(survey: Survey) -> t.Iterator[tuple[str, Checkpoint]]:
    """Yield the checkpoints whose group and stream still exist."""
    for group, checkpoint in survey.checkpoints.items():
        exists = survey.groups is None or group in survey.groups
        if exists and checkpoint.stream not in survey.deleted:
            yield group, checkpoint


def _list_old_tables(index: Path) -> list[str]:
    """Return the names of the index tables of format 1."""
    names = []
    for name in contents.read_index_tables(index):
        with contextlib.suppress(FileNotFoundError), contents.open_without_links(index / name) as table:  # a merge
            names += [name] if table.read(2)[1:] == bytes([FIRST_FORMAT]) else []
    return names


def _sample_deleted(survey: Survey) -> list[str]:
    """Choose hard-deleted streams from the whole log. Those that release 3 deleted are the ones that can come back."""
    names = [name for name in survey.deleted if _ASKED_NAME.fullmatch(name)]
    names = [name for name in names if survey.deleted[name]] or names
    return names[:: math.ceil(len(names) / SAMPLE) or 1]


def _list_unchecked(survey: Survey, log: Log) -> t.Iterator[str]:
    if log.start:
        yield f"The log before position {log.start}, whose chunks are missing"
    if survey.has_overflowed:
        yield f"Streams beyond the first {MOST_NAMES:,} with a hard delete, with transactions, or with the same notice"
    if survey.queries:
        yield "Whether projections give the same results, and the JSON of events between its outer brackets"
