# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses what a restore asks for, together with the state that it must give."""

from __future__ import annotations

import os
import typing as t
from datetime import datetime, timezone

from tests.faults.simulation import formats
from tests.faults.simulation.cluster import RECORD_TICKS
from tests.faults.simulation.ledger import Moment, State
from tests.faults.simulation.world import World

_RECENT_WRITES = 8


class Target(t.NamedTuple):
    """What the operator types, and the state that this means. ``time``: of its last write; 0 for a whole backup.

    ``others``: the states that are right too, where the operator cannot know which one the repository has.
    """

    kind: str
    options: t.Mapping[str, str]
    state: State
    time: int = 0
    others: t.Sequence[State] = ()


def choose(world: World, *, allows_position: bool = True) -> Target:
    """Choose a backup, or any moment of any history that the cluster has had."""
    if world.chance(0.35) and (target := choose_backup(world)):
        return target
    ledger = world.cluster.ledger
    pairs = [pair for pair in zip(ledger.moments, ledger.moments[1:]) if world.has_clients(pair[1].state)]
    before, moment = world.rng.choice(pairs[-_RECENT_WRITES:] if world.chance(0.5) else pairs)
    records = moment.state.records
    if before.state is moment.state.parent and world.chance(0.3):
        if allows_position and moment.state in ledger.current.list_lineage() and world.chance(0.5):
            return Target("position", {"restore_until": str(records[0].position)}, before.state, before.time)
        if len(records) > 1:  # between the records of one write, which must go as a whole
            return Target("time", {"restore_until": _format_time(moment, RECORD_TICKS)}, before.state, before.time)
    return name_moment(moment)


def name_moment(moment: Moment) -> Target:
    return Target("time", {"restore_until": _format_time(moment)}, moment.state, moment.time)


def choose_backup(world: World) -> Target | None:
    """Choose a backup on a host that is not lost, or in the repository: all of it, or up to a time."""
    homes = tuple(f"{node.home}/" for node in world.cluster.present)
    states = {os.path.basename(path): it.state for path, it in world.backups.items() if path.startswith(homes)}
    states |= {name: backup.state for name, backup in world.storage.backups.items()}
    names = [name for name, state in states.items() if world.has_clients(state)]
    if not names:
        return None
    name = world.rng.choice(names)
    lineage, moments = states[name].list_lineage(), world.cluster.ledger.moments
    pairs = zip(moments, moments[1:])
    inside = [moment for moment, after in pairs if after.state in lineage and after.state.parent is moment.state]
    if inside and world.chance(0.25):
        moment = world.rng.choice(inside)
        options = {"backup_name": name, "restore_until": _format_time(moment)}
        return Target("time in a backup", options, moment.state, moment.time)
    return Target("backup", {"backup_name": name}, lineage[-1])


def _format_time(moment: Moment, ticks_later: int = formats.SECOND // 2) -> str:
    return f"{datetime.fromtimestamp(moment.time, timezone.utc):%Y-%m-%dT%H:%M:%S}.{ticks_later:07}Z"
