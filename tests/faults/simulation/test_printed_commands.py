# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator begins with a wrong restore, and then runs only printed commands. No uploaded event gets out of reach."""

from __future__ import annotations

import os
import random
import re
import typing as t

import pytest

from tests.faults.simulation import activity, audits, disasters, history, sharing
from tests.faults.simulation.ledger import State
from tests.faults.simulation.node import OLD, RECENT
from tests.faults.simulation.reader import require
from tests.faults.simulation.world import Layout, World

_STEPS: tuple[history.Action, ...] = (activity.write, activity.elect, sharing.back_up)
_COMMAND = re.compile(r"`[^`]*?-e (backup_name|restore_until)=([\w:.-]+)[^`]*`")


def _restore(world: World, options: audits.Options) -> list[str]:
    """Run a restore, let the nodes upload what they write at their start, and return what it has printed."""
    first = len(world.story)
    audits.restore(world, options)
    printed = world.story[first:]
    sharing.run_services(world)
    return printed


def _read_last_restore(_world: World, printed: list[str]) -> list[str]:
    return printed


def _ask_for_latest(world: World, _printed: list[str]) -> list[str]:
    return _restore(world, audits.LATEST)


def _read_backups(world: World, _printed: list[str]) -> list[str]:
    return world.product.list_commands(world.cluster.present[0])


def _has(world: World, state: State) -> bool:
    return state in world.cluster.ledger.current.list_lineage()


def _have_a_bad_night(world: World, look: t.Callable[[World, list[str]], list[str]]) -> None:
    for step in world.rng.choices(_STEPS, k=3):
        step(world)
        sharing.run_services(world)
    too_short = world.rng.choice(audits.list_own_backups(world))
    activity.write(world)
    uploaded = world.cluster.ledger.current
    if world.layout.release.is_recent:
        sharing.run_services(world)
    else:
        sharing.back_up(world, world.cluster.leader)
    disasters.replace_hosts(world)
    printed = _restore(world, {"backup_name": too_short})
    for step in world.rng.sample(_STEPS, world.rng.randrange(4)):
        step(world)
        sharing.run_services(world)
    if world.chance(0.4):  # a second mistake: the short log again, by the name that a refusal of latest gives it
        (name,) = world.product.list_repository(world.cluster.present[0]).logs
        printed = _restore(world, {"backup_name": name})
    require(_has(world, uploaded) or "No later events" not in str(printed), "the uploaded events are denied")
    for option, value in dict.fromkeys(_COMMAND.findall("\n".join(look(world, printed)))):
        if not _has(world, uploaded):
            _restore(world, {option: value})
    require(_has(world, uploaded), "no printed command restores the uploaded events")


@pytest.mark.parametrize("seed", range(int(os.environ.get("BAD_NIGHTS", "6"))))
def test_printed_commands_lead_to_every_uploaded_event(seed: int) -> None:
    rng, look = random.Random(seed), (_read_last_restore, _ask_for_latest, _read_backups)[seed % 3]
    layout = Layout(rng.choice((1, 1, 1, 3)), 0, OLD if seed % 5 == 4 else RECENT, has_repository=True, is_shared=True)
    layout = layout._replace(directory_segments=rng.choice((0, 2)))
    result = history.play(history.History(seed, layout, {0: lambda world: _have_a_bad_night(world, look)}))
    assert not result.error, "\n".join([*result.story, result.error])
