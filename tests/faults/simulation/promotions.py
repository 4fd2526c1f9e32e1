# SPDX-License-Identifier: GPL-3.0-or-later
"""The step that loses a site and promotes the other, or lets the lost one return."""

from __future__ import annotations

from tests.faults.simulation import activity
from tests.faults.simulation.node import Node
from tests.faults.simulation.product import NAME
from tests.faults.simulation.reader import require
from tests.faults.simulation.watch import End, Kill, Watch
from tests.faults.simulation.world import World

_CHANGES = {"stop": 9, "put_aside": 60, "mark": 30, "rewind": 250, "start": 3}


def switch_sites(world: World) -> None:
    if world.layout.replicas:
        lost = [node for node in world.cluster.nodes if node.is_lost]
        if lost:
            _fail_back(world, lost)
        else:
            _fail_over(world)


def _fail_over(world: World) -> None:
    lose_voters(world)
    _promote(world, ("stop", "mark", "start"))
    world.count("failover")


def lose_voters(world: World) -> None:
    """Lose all voters. The cluster must go on with all that the best replica has."""
    cluster = world.cluster
    world.start_all()
    replicas = [node for node in cluster.nodes if not node.is_voter]
    for node in world.rng.sample(replicas, len(replicas)):
        node.lags = world.chance(0.7)
        activity.write(world)
    for node in cluster.voters:
        cluster.stop(node)
        node.is_lost = True
    before = cluster.ledger.current
    cluster.ledger.current = before.find_before(max(node.data.end for node in replicas))
    world.note_loss(before, cluster.ledger.current)
    world.has_lost_logs = True
    world.product.planned_voters = {node.host for node in replicas}
    world.tell("the voters are lost")


def _fail_back(world: World, lost: list[Node]) -> None:
    bring_back(world, lost)
    _promote(world, ("stop", "put_aside", "rewind", "start"))
    world.count("failback")


def bring_back(world: World, lost: list[Node]) -> None:
    """Let the old site return, after it has gone on by itself."""
    world.start_all()
    if world.chance(0.7):
        world.cluster.write_unacknowledged(lost)
    for node in lost:
        node.is_lost = False
    world.tell("the lost site returns")


def _promote(world: World, steps: tuple[str, ...]) -> None:
    step = world.rng.choice(steps)
    watch = Watch(world, Kill(step, world.rng.randrange(_CHANGES[step])) if world.chance(0.4) else None)
    outcome = watch.run(lambda: world.product.promote(watch, {"stop_cluster": NAME}))
    if outcome.end is End.KILLED:
        world.count("kill in a promotion")
        copies, watch = watch.list_copies(), Watch(world)
        watch.copies = copies  # a failback begins again from the old data
        outcome = watch.run(lambda: world.product.promote(watch, {"stop_cluster": NAME}))
    require(outcome.end is End.DONE, f"promote was refused: {outcome.message}")
    require(world.cluster.running == world.cluster.present, "promote has left a node stopped")
    world.check_nodes(world.cluster.present)
