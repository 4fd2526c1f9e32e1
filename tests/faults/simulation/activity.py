# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps in which clients and servers work, and nodes fail or fall behind."""

from __future__ import annotations

import os
import shutil

from tests.faults.simulation.cluster import SCAVENGE_POINTS
from tests.faults.simulation.node import Node
from tests.faults.simulation.reader import LARGEST, Stream
from tests.faults.simulation.world import World

_OPEN_STREAMS = 3
_SIZES = (200, 700)  # few, so that different chunks often have the same length


def write(world: World) -> None:
    count = world.rng.randint(1, 6)
    for _write in range(count):
        stream = world.rng.choice(_list_open_streams(world))
        world.count("stream reopened", stream in world.cluster.ledger.current.softly_deleted)
        world.cluster.write(stream, world.rng.choices(_SIZES, k=world.rng.choice((1, 1, 3))))
    world.cluster.replicate()
    world.count("write", count)
    world.tell(f"{count} writes, up to position {world.cluster.ledger.current.records[-1].position}")


def delete(world: World) -> None:
    streams = world.cluster.ledger.current.streams
    filled = [name for name in _list_open_streams(world) if streams.get(name, Stream()).visible]
    if filled:
        stream, is_soft = world.rng.choice(filled), world.chance(0.6)
        (world.cluster.delete_softly if is_soft else world.cluster.delete_for_good)(stream)
        world.cluster.replicate()
        effect = "soft delete" if is_soft else "hard delete"
        world.count(effect)
        world.tell(f"{effect} of {stream.decode()}")


def elect(world: World) -> None:
    world.cluster.elect()
    world.cluster.replicate()
    world.count("election")


def fall_behind(world: World) -> None:
    """Let a follower miss some writes. It stays behind until the quorum needs it."""
    followers = [node for node in world.cluster.running if node is not world.cluster.leader]
    if followers:
        node = world.rng.choice(followers)
        node.lags = True
        world.tell(f"{node.host} lags")
        write(world)
        world.count("lagging node", node.lags)


def crash(world: World) -> None:
    """Stop a node that the quorum can spare. A leader may have written what nobody else got."""
    cluster = world.cluster
    if len(cluster.voters) > cluster.quorum:
        node = world.rng.choice(cluster.running)
        if node is cluster.leader and world.chance(0.7):
            cluster.write_unacknowledged([node])
            world.tell("the leader has an unacknowledged write")
        cluster.stop(node)
        cluster.settle()
        world.tell(f"{node.host} crashes")
        world.count("crash")


def lose_disk(world: World) -> None:
    """Empty the data directory of one node. When it starts again, it copies the leader's files."""
    if world.cluster.size > 1:
        world.start_all()
        node = world.rng.choice(world.cluster.running)
        world.cluster.stop(node)
        shutil.rmtree(node.db)
        os.mkdir(node.db)
        world.cluster.settle()
        world.has_lost_logs = True
        world.tell(f"{node.host} loses its data")
        world.count("lost disk")


def rejoin(world: World) -> None:
    world.start_all()


def merge_index(world: World) -> None:
    for node in world.pick_some(world.cluster.running):
        if node.merge_tables():
            world.count("index merge")
            world.tell(f"{node.host} merges its index")


def scavenge(world: World) -> None:
    """Scavenge some nodes. Those with scavenge points may use the point of an earlier scavenge."""
    cluster, is_recent = world.cluster, world.layout.release.is_recent
    if is_recent and not (SCAVENGE_POINTS in cluster.ledger.current.streams and world.chance(0.2)):
        cluster.write_scavenge_point()
        cluster.replicate()
    nodes = world.pick_some(cluster.current)
    for node in nodes:
        removed = node.scavenge(_find_point(node) if is_recent else node.data.end)
        world.count("record scavenged", removed)
        world.tell(f"{node.host} scavenges {removed} records")
    cluster.report_scavenge()
    cluster.replicate()
    world.last_scavenge = world.machines.now
    if world.chance(0.8):  # otherwise someone has started it by hand
        for node in nodes:
            world.product.note_scavenge(node)


def _find_point(node: Node) -> int:
    """Return the end of the chunk that has the last scavenge point."""
    return max(it.end for it in node.data.chunks if it.records and it.records[-1].stream == SCAVENGE_POINTS)


def _list_open_streams(world: World) -> list[bytes]:
    streams = world.cluster.ledger.current.streams
    names = (b"order-%d" % number for number in range(len(streams) + _OPEN_STREAMS))
    return [name for name in names if streams.get(name, Stream()).last != LARGEST][:_OPEN_STREAMS]
