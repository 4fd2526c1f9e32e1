# SPDX-License-Identifier: GPL-3.0-or-later
"""Tracks the restore of a whole cluster, so that running it again never discards events written since.

A restore has a name, which becomes the history of the data (history_marker.py). ``CONFIG.restore`` has that name
from before the stop until all nodes are in sync again.
"""

from __future__ import annotations

import typing as t

from ....common.errors import Again, ConfigError, Playbook, Problem, Remedy
from ....database.backup_manifest import BackupName
from ....database.lineage import History
from ....database.log import points
from ....database.restore_name import RestoreName

# What preflight has found on each node of the cluster, by HOST/NODE.
Nodes = t.Mapping[str, t.Mapping[str, t.Any]]
_SINCE = "all events written since"
_OLD_DATA = f"Nothing was restored. To get the events that the earlier restore has set aside, see {Playbook('backups')}"


def name_target(backup: str, point: points.Point | None) -> str:
    """Return the text that identifies a restore's backup and point, to recognise the same request in a later run.

    Two points of one backup are two restores, but two spellings of one point are not.
    """
    if point is None:
        return backup
    if point.aside:
        until = point.aside
    elif point.is_time:
        until = points.format_time(point.value).replace(".0000000", "")
    else:
        until = str(point.value)
    return RestoreName(backup, until).target


def name_point(backup: str, until: str) -> str:
    """Return the text that identifies a restore's backup and point, given restore_until as it was typed.

    Invalid text stays as typed.
    """
    try:
        return name_target(backup, points.parse_point(until, where="restore_until") if until else None)
    except ConfigError:  # the step that looks for the point says what is wrong with it
        return RestoreName(backup, until).target


def name_restore(backup: str, time: str) -> str:
    """Name a restore of this backup that begins at this time."""
    return str(RestoreName(backup, time=time))


def find_unfinished_backup(nodes: Nodes, until: str) -> str:
    """Return the backup of the unfinished restore that ends at this point; empty if there is none."""
    for node in nodes.values():
        name = RestoreName.parse(str(node.get("restore", "")))
        if name.backup and name_restore(name_point(name.backup, until), name.time) == str(name._replace(fork=None)):
            return name.backup
    return ""


def check_latest_is_meant(nodes: Nodes, latest: str, since: str, others: t.Sequence[Remedy] = ()) -> Problem | None:
    """Return a problem if backup_name=latest may be the repeated command of a restore that began after ``since``.

    The ``latest`` backup was made after that restore, so the same command would now discard other events.
    ``others``: the commands for the events that it lacks, which the operator may be trying to get.
    """
    for node in nodes.values():
        name = RestoreName.parse(str(node.get("history", "")))
        is_restore = name.target and History.parse(str(name)).promoted_at is None
        if is_restore and since <= name.time <= BackupName.parse(latest).time:
            return Problem(
                "restored-before",
                f"{name.describe()} was restored at {name.time}, and that restore has finished. The latest backup "
                f"is now {latest}, and its restore discards all events written since",
                _OLD_DATA,
                remedies=[
                    *others,
                    Remedy("If you want the latest backup, name it", Again({"backup_name": latest}), discards=_SINCE),
                ],
            )
    return None


def choose_restore_name(
    nodes: Nodes, target: str, time: str, *, again: bool, is_clone: bool, cluster: str = "NAME"
) -> str | Problem:
    """Return the name of the unfinished restore of a target, or else a new name with this time.

    Return a problem if the target was restored before, unless ``again`` is set. An unfinished restore is continued
    also with ``again``: it may be the one that was asked for so, and was killed.
    """
    noted = [str(node.get("restore", "")) for node in nodes.values()]
    unfinished = [name for name in noted if RestoreName.parse(name).has_target(target)]
    if unfinished:
        name = max(unfinished, key=lambda each: RestoreName.parse(each).time)
        # Each run of a clone makes another backup, which all nodes have to get.
        if not is_clone or has_replaced_all_data(nodes, name):
            return name
    elif not again:
        for node in nodes.values():
            history = RestoreName.parse(str(node.get("history", "")))
            if history.has_target(target):
                return _report_repetition(history, cluster)
    return name_restore(target, time)


def has_replaced_all_data(nodes: Nodes, name: str) -> bool:
    """Tell whether the restore of this name is unfinished, but has given its data to all nodes."""
    is_unfinished = any(node.get("restore") == name for node in nodes.values())
    return is_unfinished and all(node.get("history") == name for node in nodes.values())


def _report_repetition(done: RestoreName, cluster: str) -> Problem:
    """Return the problem of a command that would repeat a finished restore."""
    return Problem(
        "restored-before",
        f"{done.describe()} was restored at {done.time}, and that restore has finished. Another one discards all "
        "events written since",
        _OLD_DATA,
        remedies=[Remedy("To do it once more", Again({"restore_again": cluster}), discards=_SINCE)],
    )
