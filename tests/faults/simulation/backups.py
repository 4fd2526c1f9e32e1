# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that make backups and damage them."""

from __future__ import annotations

import glob
import os

from tests.faults.simulation import oracle
from tests.faults.simulation.machines import Killed
from tests.faults.simulation.node import Node, write_in_place
from tests.faults.simulation.product import NAME, Failure
from tests.faults.simulation.reader import Violation, read_database, read_file, require
from tests.faults.simulation.watch import End, Watch
from tests.faults.simulation.world import Backup, World

KEEP = 2


def back_up(world: World) -> None:
    node = world.rng.choice(world.cluster.running)
    world.tell(f"backup of {node.host}")
    if world.chance(0.08):
        _copy_to_full_disk(world, node)
    if world.chance(0.2):
        world.machines.kill_after(world.rng.randrange(40))
        try:
            _copy(world, node)
        except Killed:
            world.tell("killed")
            world.count("kill in a backup")
        if world.chance(0.5):
            return
    _copy(world, node)


def _copy_to_full_disk(world: World, node: Node) -> None:
    world.machines.limit_disk(node.backups, 0)
    outcome = Watch(world).run(lambda: world.product.back_up(node, 1))
    require(outcome.end is End.REFUSED, "a backup was made on a full disk")
    world.machines.enlarge_disks()
    world.count("full disk in a backup")


def _copy(world: World, node: Node) -> None:
    world.machines.now += 2
    try:
        world.product.back_up(node, KEEP)
    except Failure as failure:
        raise Violation(f"the backup has failed: {failure}") from None
    finally:
        world.machines.kill_after(None)
        made = update_catalog(world, node)
    require(made, "the backup has succeeded, but there is no new one")


def update_catalog(world: World, node: Node) -> bool:
    """Check the backups that have come and gone on a host. Return whether there is a new one."""
    present = _list_directories(node)
    new = [directory for directory in present if directory not in world.backups]
    for directory in new:
        backup = Backup(directory, world.cluster.ledger.current.find_before(node.data.end))
        backup.is_damaged = _links_damage(world, directory)
        world.backups[directory] = backup
        check(backup)
        world.count("backup")
    own = {name: backup for name, backup in world.backups.items() if backup.directory.startswith(f"{node.backups}/")}
    kept = [backup for backup in own.values() if backup.directory in present]
    for name, backup in own.items():
        if backup not in kept:
            is_covered = any(backup.state in other.state.list_lineage() for other in kept)
            require(is_covered, f"retention has removed {name}, and no other backup has its events")
            del world.backups[name]
            world.count("backup expired")
    return bool(new)


def note_downloads(world: World) -> None:
    """Check the backups that a restore has fetched from the repository. Each must be a state that the cluster had."""
    for node in world.cluster.present:
        for directory in _list_directories(node):
            if directory not in world.backups:
                last = read_database(f"{directory}/db", f"{directory}/index").records[-1]
                states = (moment.state for moment in world.cluster.ledger.moments)
                state = next((state for state in states if last in state.records), None)
                if state is None:
                    raise Violation(f"{directory} ends with a record that was never committed")
                world.backups[directory] = Backup(directory, state)
                check(world.backups[directory])
                world.count("backup downloaded")


def _list_directories(node: Node) -> list[str]:
    return [os.path.dirname(path) for path in sorted(glob.glob(f"{node.backups}/{NAME}/*/backup.json"))]


def _links_damage(world: World, directory: str) -> bool:
    return any(os.stat(path).st_ino in world.rotten for path in glob.glob(f"{directory}/*/*"))


def check(backup: Backup) -> None:
    if not backup.is_damaged:
        oracle.check_directory(f"{backup.directory}/db", backup.state, f"{backup.directory}/index")


def damage(world: World) -> None:
    """Flip a bit in a complete chunk or an index table of a backup, and so in all backups that link to that file."""
    if not world.backups:
        return
    directory = world.rng.choice(list(world.backups.values())).directory
    paths = [*sorted(glob.glob(f"{directory}/db/chunk-*"))[:-1], *sorted(glob.glob(f"{directory}/index/*-*"))]
    paths = [path for path in paths if os.stat(path).st_ino not in world.rotten]
    if paths:
        path = world.rng.choice(paths)
        offset = world.rng.randrange(128, 280)
        write_in_place(path, bytes([read_file(path)[offset] ^ 1]), offset)
        world.rotten.add(os.stat(path).st_ino)
        for backup in world.backups.values():
            backup.is_damaged = _links_damage(world, backup.directory)
        world.has_damage = True
        world.tell(f"a bit flips in {path}")
        world.count("damaged backup")
