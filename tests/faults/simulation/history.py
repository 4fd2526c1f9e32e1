# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws a history from a seed, plays it, and shortens one that fails."""

from __future__ import annotations

import collections
import os
import random
import tempfile
import traceback
import typing as t

from tests.faults.simulation import activity, backups, disasters, promotions, repairs, restores, sharing, uploads
from tests.faults.simulation.node import OLD, RECENT
from tests.faults.simulation.reader import Violation
from tests.faults.simulation.world import Layout, World

Action = t.Callable[[World], object]
LENGTH, _SHARED_LENGTH = 15, 8
_WEIGHTS: dict[Action, int] = {
    activity.write: 10,
    activity.delete: 8,
    activity.elect: 2,
    activity.fall_behind: 2,
    activity.crash: 3,
    activity.lose_disk: 1,
    activity.rejoin: 1,
    activity.merge_index: 4,
    activity.scavenge: 5,
    backups.back_up: 7,
    backups.damage: 1,
    repairs.corrupt: 5,
    restores.restore: 8,
}
_REPOSITORY_WEIGHTS: dict[Action, int] = {
    activity.elect: 4,
    backups.back_up: 1,
    backups.damage: 0,
    repairs.corrupt: 2,
    restores.restore: 5,
    uploads.upload: 7,
    uploads.pass_nights: 5,
    uploads.upload_beside_doomed_write: 2,
    disasters.lose_every_host: 5,
}
_SHARED_WEIGHTS: dict[Action, int] = {
    activity.write: 6,
    activity.delete: 2,
    activity.elect: 2,
    activity.fall_behind: 1,
    activity.crash: 1,
    activity.scavenge: 2,
    sharing.back_up: 3,
    sharing.pass_night: 3,
    sharing.go_back: 4,
    sharing.rebuild: 2,
    sharing.refuse_writes: 1,
    sharing.slow_down: 1,
    sharing.audit: 3,
}
# Each is left out of some histories, because it excuses refusals for the rest of one.
_SHARED_TROUBLES: list[dict[Action, int]] = [
    {sharing.rehearse: 5, sharing.add_staging: 3, sharing.let_neighbour_work: 4, sharing.claim: 4},
    {sharing.lose_files: 8, sharing.empty_repository: 1},
]
_SWITCH_WEIGHT = 10
_SIZES = {(1, 0): 11, (3, 0): 8, (3, 3): 1}  # voters and replicas, with their weights: each node costs time
_MEMORY_DISK = "/dev/shm"  # noqa: S108 -- only as the parent of a private directory


class History(t.NamedTuple):
    """``steps``: by number. Each has random numbers of its own, so that the others can be left out."""

    seed: int
    layout: Layout
    steps: dict[int, Action]

    def select(self, numbers: t.Container[int]) -> History:
        return self._replace(steps={number: step for number, step in self.steps.items() if number in numbers})


class Result(t.NamedTuple):
    """``error``: empty if the history has passed."""

    effects: collections.Counter[str]
    story: list[str]
    error: str = ""


def draw(seed: int, *, has_repository: bool | None = None) -> History:
    """By default, the histories of odd seeds have a backup repository."""
    has_repository = bool(seed % 2) if has_repository is None else has_repository
    rng = random.Random(seed)
    voters, replicas = rng.choices(list(_SIZES), list(_SIZES.values()))[0]
    release = rng.choice((RECENT, RECENT, OLD))
    weights = {**_WEIGHTS, promotions.switch_sites: _SWITCH_WEIGHT if replicas else 0}
    weights |= _REPOSITORY_WEIGHTS if has_repository else {}
    steps = rng.choices(list(weights), list(weights.values()), k=LENGTH)
    return History(seed, Layout(voters, replicas, release, has_repository), dict(enumerate(steps)))


def draw_shared(seed: int) -> History:
    """Draw a history in which the repository is not the cluster's alone, and its word is checked."""
    rng = random.Random(seed)
    voters, replicas = rng.choices(list(_SIZES), list(_SIZES.values()))[0]
    layout = Layout(voters, replicas, OLD if rng.random() < 0.15 else RECENT, has_repository=True, is_shared=True)
    weights = {**_SHARED_WEIGHTS, promotions.switch_sites: _SWITCH_WEIGHT if replicas else 0}
    for trouble in _SHARED_TROUBLES:
        weights |= trouble if rng.random() < 0.5 else {}
    steps = rng.choices(list(weights), list(weights.values()), k=_SHARED_LENGTH)
    layout = layout._replace(directory_segments=rng.choice((0, 2)))
    return History(seed, layout, dict(enumerate([*steps, sharing.audit])))


def play(history: History) -> Result:
    with tempfile.TemporaryDirectory(dir=_MEMORY_DISK if os.access(_MEMORY_DISK, os.W_OK) else None) as directory:
        root = os.path.realpath(directory)
        world, error = World(root, history.layout), ""
        try:
            with world.machines.install(), world.product.install(history.layout.directory_segments):
                _play_steps(world, history)
        except Violation as violation:
            error = str(violation)
        except Exception:  # a crash of the product or of the model needs its seed too
            error = traceback.format_exc()
    story = [line.replace(f"{root}/", "") for line in world.story]
    return Result(+world.effects, story, error.replace(f"{root}/", ""))


def _play_steps(world: World, history: History) -> None:
    world.rng.seed(history.seed)
    world.product.set_up_repository()
    world.start_all()
    activity.write(world)
    activity.write(world)
    is_shared = history.layout.is_shared
    if is_shared:
        sharing.back_up(world)
        sharing.run_services(world)
    for number, step in history.steps.items():
        world.rng.seed(f"{history.seed}/{number}")
        world.story.append(f"step {number}: {step.__name__}")
        step(world)
        if history.layout.has_repository and world.chance(0.8):
            (sharing.run_services if is_shared else uploads.upload_log)(world)
    world.story.append("the end")
    world.start_all()
    world.check_nodes(world.cluster.present)
    for backup in world.backups.values():
        backups.check(backup)
    if not world.storage.has_lost_files:
        world.storage.check_complete()
    world.count("unacknowledged write truncated", world.cluster.truncations)


def shrink(history: History) -> History:
    """Leave out each step without which the history still fails."""
    while True:
        before = len(history.steps)
        for number in reversed(history.steps):
            shorter = history.select(history.steps.keys() - {number})
            if play(shorter).error:
                history = shorter
        if len(history.steps) == before:
            return history


def format_report(history: History, result: Result) -> str:
    steps = ",".join(map(str, history.steps))
    heading = f"Seed {history.seed} {'fails' if result.error else 'passes'} ({history.layout})"
    kind = "--repository" if history.layout.has_repository else "--no-repository"
    kind = "--shared" if history.layout.is_shared else kind
    replay = f"To replay it: python -m tests.faults.simulation {kind} --seed {history.seed} --steps '{steps}'"
    return "\n".join([heading, *result.story, *filter(None, [result.error]), replay])


def explain_failure(history: History) -> str:
    shortest = shrink(history)
    return format_report(shortest, play(shortest))
