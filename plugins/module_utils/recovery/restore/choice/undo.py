# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the value of restore_until that undoes a restore, from the logs that it has set aside.

That value is the name of a directory. A time could not name the end of a log whose clock has stepped.
"""

from __future__ import annotations

import collections
import typing as t
from pathlib import Path

from ....common import data_files
from ....common.errors import Again, EventStoreError, Playbook, Remedy
from ....database import data_directory, history_marker
from ....database.lineage import CommonEnd, Relation
from ....database.log.points import Point, read_time
from ....deploy.upgrade.routes import list_restore_commands
from . import candidates, source_choice
from .candidates import Candidate, Progress
from .sources import Source, can_start_with, list_asides

_ANY_END = Point(0, is_time=False, aside=data_directory.ASIDE)


class _Versions(t.TypedDict, total=False):
    versions: dict[str, str]  # the directory of a log -> the version that ran on it last, where that is known


class Review(_Versions):
    """The ``survey`` of all logs that are set aside on a host.

    ``replaced``: for each of its nodes, the directory with the log from before this restore; empty if there is none.
    """

    survey: candidates.OfferSurvey
    replaced: list[str]


class Undo(t.NamedTuple):
    """The ``name`` for restore_until, or else the ``obstacle``. ``unknown``: hosts that may have had more events.

    ``version``: that which ran on the log last; empty if it is unknown.
    """

    name: str = ""
    obstacle: str = ""
    unknown: t.Sequence[str] = ()
    version: str = ""


def review(sources: t.Sequence[Source], data: t.Iterable[str], history: str) -> Review:
    """Survey the set-aside logs of a host, and say which of them the restore named ``history`` has replaced."""
    replaced = [_find_replaced_log(Path(db), sources, history) for db in data]
    versions = {}
    for source in sources:
        if mark := history_marker.read_mark(str(source.directory)):
            versions[source.name] = mark.version
    return Review(survey=candidates.survey(sources, _ANY_END, ""), replaced=replaced, versions=versions)


def _find_replaced_log(db: Path, sources: t.Iterable[Source], history: str) -> str:
    """Return the directory with the log that a node had before the restore ``history``; empty if there is none.

    That is its newest set-aside one, but for those that a repair or start_empty has made since an interrupted run.
    """
    histories = {source.directory: source.history.name for source in sources}
    for directory in reversed(list_asides(db)):
        is_of_repair = directory not in histories and (directory / f"{data_files.WRITER}~").exists()
        is_renamed = read_time(directory.name.removeprefix(data_directory.ASIDE)) is None
        if not (is_renamed or is_of_repair) and histories.get(directory) != history:
            return str(directory) if directory in histories else ""
    return ""


def find(reviews: t.Mapping[str, Review]) -> Undo:
    """Return the value of restore_until that undoes a restore, or why there is none. ``reviews``: by host.

    It names the longest of the logs that the restore has replaced.
    """
    surveys = {host: found["survey"] for host, found in reviews.items()}
    replaced = [log for log in candidates.list_candidates(surveys) if log.name in reviews[log.machine]["replaced"]]
    if not replaced:
        return Undo(obstacle=_explain_missing_log(reviews.values()))
    replaced = _select_last_history(replaced)
    best = max(replaced, key=lambda log: (log.progress, not log.faults))
    intact = collections.Counter(log.machine for log in replaced if not log.faults)
    unknown = [host for host, found in reviews.items() if intact[host] < len(found["replaced"])]
    obstacle = "the names of its directories also belong to other logs"
    for log in (best, *replaced):
        try:
            chosen = source_choice.choose_source(surveys, Point(0, is_time=False, aside=log.directory_name)).chosen
        except EventStoreError as error:
            obstacle = error.problem
            continue
        if chosen.epoch_id == best.epoch_id and chosen.cut == best.cut:
            version = reviews[chosen.machine].get("versions", {}).get(chosen.name, "")
            return Undo(log.directory_name, unknown=unknown, version=version)
    return Undo(obstacle=obstacle)


def _explain_missing_log(reviews: t.Iterable[Review]) -> str:
    """Say why no host offers the log from before the restore."""
    unread: list[str] = []
    is_set_aside = False
    for found in reviews:
        unread += found["survey"]["unread"]
        is_set_aside = is_set_aside or any(found["replaced"])
    if unread and is_set_aside:
        return f"the old log cannot be read: {unread[-1]}"
    return "no host has the log from before it, which was deleted or empty"


def _select_last_history(logs: list[Candidate]) -> list[Candidate]:
    """Keep the logs of the history that most nodes had, as after an abandoned restore, and those that agree with it."""

    def rank(log: Candidate) -> tuple[int, int, Progress]:
        """Prefer the history of the most logs, then the newest history, then the longest log."""
        return sum(map(log.is_marked_like, logs)), log.history.began, log.progress

    leading = max(logs, key=rank)
    return [log for log in logs if log.is_marked_like(leading) or _has_all_of(log, leading)]


def _has_all_of(log: Candidate, other: Candidate) -> bool:
    """Tell whether a log has all records of another, though it names another history, as that of a new node can."""
    return log.lineage.common_end(other.lineage) == CommonEnd(Relation.RELATED, other.cut)


def build_restore(source: t.Mapping[str, str], cluster: str, lost: t.Sequence[str] = (), as_of: str = "") -> Playbook:
    """Return the whole command of a restore. ``source``: its backup_name or restore_until.

    With an empty ``cluster`` it is not confirmed, so it changes nothing until the operator types that name.
    """
    variables = {**source, "stop_cluster": cluster, "lost": ",".join(lost), "repository_as_of": as_of}
    return Playbook("restore", {name: value for name, value in variables.items() if value})


def advise_restore(purpose: str, restore: Playbook | Again, discards: str, running: str, data_version: str) -> Remedy:
    """Return the way to restore a log or a backup of ``data_version`` on nodes of the ``running`` version."""
    name = restore.variables.get("backup_name", "")
    if isinstance(restore, Again) or restore.name != "restore" or can_start_with(running, data_version, name):
        return Remedy(purpose, restore, discards=discards)
    commands = list_restore_commands(restore, running, data_version)
    return Remedy(f"{purpose}, which takes the nodes to version {data_version}", *commands, discards=discards)


def format_undo(undo: Undo, cluster: str, lost: t.Sequence[str], running: str = "") -> list[str]:
    """Return the last lines of a restore to version ``running``: the command that undoes it, or why there is none."""
    if not undo.name:
        return [f"This restore cannot be undone: {undo.obstacle}."]
    restore = build_restore({"restore_until": undo.name}, cluster, lost)
    command = advise_restore("To undo this restore", restore, "the events written since", running, undo.version)
    hosts = ", ".join(undo.unknown)
    doubt = f"The old log of {hosts} is deleted, corrupt or was empty. An undo lacks any events that only it had."
    return [*([doubt] if hosts else []), str(command)]
