# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps that fill the repository and let it expire: with outages, kills, wrong clocks and two hosts at work."""

from __future__ import annotations

import typing as t

from tests.faults.simulation import activity, backups
from tests.faults.simulation.ledger import Moment, State
from tests.faults.simulation.machines import Killed
from tests.faults.simulation.node import Node
from tests.faults.simulation.product import Failure
from tests.faults.simulation.reader import Violation, require
from tests.faults.simulation.storage import DAY_S, KEEP_DAYS, StoredBackup, read_position
from tests.faults.simulation.world import World

_REQUESTS, _CHANGES = 50, 160  # about so many in an upload and its expiry
# No one can tell a clock that is a few hours ahead from hours that have passed, so expiry may be early by that much.
SMALL_ERROR_S = 3 * 3600
_CLOCK_ERRORS = (SMALL_ERROR_S, -SMALL_ERROR_S, 400 * DAY_S, -400 * DAY_S)
SAFE_AGE_S = KEEP_DAYS * DAY_S - 2 * SMALL_ERROR_S


def upload(world: World) -> None:
    """Back up a node to the repository, in most cases with a fault."""
    node, storage, rng = world.rng.choice(world.cluster.running), world.storage, world.rng
    fault = rng.choice(("none", "none", "outage", "kill", "clock", "rival", "rival"))
    world.tell(f"upload of {node.host}, fault: {fault}")
    others = [other for other in world.cluster.running if other is not node]
    if fault == "outage":
        storage.fail_after(rng.randrange(_REQUESTS))
    elif fault == "kill":
        world.machines.kill_after(rng.randrange(_CHANGES))
    elif fault == "clock":
        world.machines.clock_error = rng.choice(_CLOCK_ERRORS)
        world.tell(f"its clock is wrong by {world.machines.clock_error} s")
        world.count("upload with a wrong clock")
    elif fault == "rival" and others:
        storage.interrupt_after(rng.randrange(_REQUESTS), lambda: _work_meanwhile(world, rng.choice(others)))
    try:
        is_done = _upload(world, node, is_local=fault not in ("clock", "rival") and world.chance(0.25))
    finally:
        world.machines.clock_error = 0
        storage.interrupt_after(None)
    if not is_done and world.chance(0.6):
        _upload(world, node)


def _work_meanwhile(world: World, node: Node) -> None:
    """Let another host upload and expire between two requests of the first."""
    world.tell(f"meanwhile, upload of {node.host}")
    _take_stock(world, None)
    if world.chance(0.5) and world.has_clients(world.cluster.ledger.current):
        activity.write(world)
    if world.chance(0.3):
        world.machines.kill_after(world.rng.randrange(_CHANGES))
    _upload(world, node)
    world.count("two hosts at work")


def pass_nights(world: World) -> None:
    for _night in range(world.rng.randint(1, 3)):
        world.machines.now += DAY_S
        world.tell("a day passes")
        activity.write(world)
        upload_log(world)
        upload(world)


def _upload(world: World, node: Node, *, is_local: bool = False) -> bool:
    """Return whether the product has reported a success."""
    world.machines.now += 2
    storage, name = world.storage, ""
    try:
        name = world.product.upload(node, backups.KEEP if is_local else 0)
    except Killed:
        world.tell("killed")
        world.count("kill in an upload")
    except Failure as failure:
        world.tell(f"failed {failure}")
        links_damage = is_local and world.has_damage
        if not (links_damage or (storage.has_failed and "backup-storage" in failure.codes)):
            raise Violation(f"the upload has failed: {failure}") from None
        world.count("outage in an upload", storage.has_failed)
    finally:
        world.machines.kill_after(None)
    if is_local:
        backups.update_catalog(world, node)
    # A lagging node whose clock is behind another's makes a backup that counts as old, and another one has its events.
    is_clock_behind = world.machines.clock_error < 0 or any(other[:8] > name[:8] for other in storage.backups)
    is_outdated = is_clock_behind and any(
        read_position(manifest) > node.data.end for manifest in storage.read_manifests().values()
    )
    _take_stock(world, None if is_outdated and name not in storage.read_manifests() else name)
    return bool(name)


def _take_stock(world: World, reported: str | None) -> None:
    """Check the backups that have come and gone. ``reported``: the one that the product has just called stored."""
    storage, now = world.storage, world.machines.now
    manifests = storage.read_manifests()
    storage.check_complete()
    for name in manifests:
        if name not in storage.backups:
            state = world.cluster.ledger.current.find_before(read_position(manifests[name]))
            storage.backups[name] = StoredBackup(state, now)
            storage.check_backup(name, world.machines.controller)
            world.count("upload")
    for name in [name for name in storage.backups if name not in manifests]:
        gone = storage.backups.pop(name)
        require(now - gone.time >= SAFE_AGE_S, f"{name} has expired after {now - gone.time} s")
        is_covered = any(gone.state in other.state.list_lineage() for other in storage.backups.values())
        require(is_covered, f"{name} has expired, and no other backup has its events")
        world.count("stored backup expired")
    if reported:
        require(reported in manifests, f"the upload has succeeded, but the repository lacks {reported}")
        _promise(world, storage.backups[reported].state)


def _promise(world: World, state: State) -> None:
    """Note that the loss of every host must now leave this state, unless a later one was promised already."""
    before = world.storage.promised
    if world.has_clients(state) and not (before and state in before.state.list_lineage()):
        world.storage.promised = Moment(world.machines.now, state)


def upload_log(world: World) -> None:
    """Let the continuous backup of each host do a round, and make the backup that it may ask for."""
    if not world.layout.release.is_recent:  # it is refused where a batch can span chunks
        return
    storage = world.storage
    if world.chance(0.12):
        storage.fail_after(world.rng.randrange(8))
    elif world.chance(0.1):
        world.machines.kill_after(world.rng.randrange(20))
    try:
        _run_round(world)
    except Killed:
        world.tell("the continuous backup is killed")
        world.count("kill in a continuous backup")
        # A restore can go back to before all backups, and the service was killed before it could report that.
        lineage = world.cluster.ledger.current.list_lineage()
        if storage.promised and world.last_restore > storage.promised.time:
            storage.has_gap |= not any(backup.state in lineage for backup in storage.backups.values())
        world.product.forget_uploaders()
    finally:
        world.machines.kill_after(None)
        storage.interrupt_after(None)
    if world.product.take_backup_request() and world.cluster.leader:
        world.tell("the continuous backup asks for a backup")
        _upload(world, world.cluster.leader)


def _run_round(world: World) -> None:
    storage, cluster = world.storage, world.cluster
    outcomes = {node: world.product.upload_log(node) for node in cluster.present}
    outcome = outcomes[cluster.leader] if cluster.leader else None
    if outcome is None:
        return
    world.tell(f"continuous backup: {outcome.text}")
    if outcome.code and storage.has_failed:
        world.count("outage in a continuous backup")
    elif outcome.code:
        require(outcome.is_defect, f"the continuous backup has failed: {outcome.text}")
        storage.has_gap, storage.last_round = True, None
        world.count("log without a backup")
    elif world.has_clients(cluster.ledger.current):
        storage.restorable += _list_moments_since(world, storage.last_round)
        storage.has_gap, storage.last_round = False, Moment(world.machines.now, cluster.ledger.current)
        _promise(world, cluster.ledger.current)
        world.count("log uploaded")
    elif world.restored.intersection(cluster.ledger.current.list_lineage()):
        storage.has_gap = True  # a restore has dropped all events, and no backup is asked for until a client writes


def _list_moments_since(world: World, last: Moment | None) -> t.Sequence[Moment]:
    """List the moments from the last round on, if nothing has rewritten the log since. The newest has no successor."""
    if last is None or max(world.last_scavenge, world.last_restore) > last.time:
        return []
    moments = world.cluster.ledger.moments
    first = next((number for number, moment in enumerate(moments) if moment.state is last.state), len(moments))
    pairs = list(zip(moments[first:], moments[first + 1 :]))
    return [moment for moment, _next in pairs] if all(it.state.parent is was.state for was, it in pairs) else []


def upload_beside_doomed_write(world: World) -> None:
    """Let the leader upload while it has a write that no follower gets, and then lose that write."""
    cluster, leader = world.cluster, world.cluster.leader
    if leader and len(cluster.voters) > cluster.quorum and world.layout.release.is_recent:
        cluster.write_unacknowledged([leader])
        world.tell("the leader has an unacknowledged write, and crashes after a round")
        _run_round(world)
        cluster.stop(leader)
        cluster.settle()
        segments = world.storage.root.glob("segments/**/*.*")
        require(not any(b"astray" in path.read_bytes() for path in segments), "an uncommitted write was uploaded")
        world.count("doomed write beside an upload")
