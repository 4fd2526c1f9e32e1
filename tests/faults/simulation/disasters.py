# SPDX-License-Identifier: GPL-3.0-or-later
"""The step that loses every host, sets up new ones, and restores from the repository alone."""

from __future__ import annotations

import shutil

from tests.faults.simulation import restores, targets, uploads
from tests.faults.simulation.ledger import Moment, State
from tests.faults.simulation.product import CONTESTED
from tests.faults.simulation.reader import require
from tests.faults.simulation.targets import Target
from tests.faults.simulation.watch import End
from tests.faults.simulation.world import World


def lose_every_host(world: World) -> None:
    storage = world.storage
    promised = storage.promised
    if promised is None or any(node.is_lost for node in world.cluster.nodes):
        return
    later = _list_later_states(world, promised)
    storage.unsaved |= {moment.state for moment in world.cluster.ledger.moments} - set(promised.state.list_lineage())
    latest = Target("latest state", {"backup_name": "latest"}, promised.state, others=later)
    target = _choose_target(world) or latest
    may_lack_events = storage.has_gap or world.last_scavenge > promised.time or storage.count_torn_manifests() > 0
    replace_hosts(world)
    if world.chance(0.5):  # the new, empty cluster must not become the latest
        uploads.upload_log(world)
        uploads.upload(world)
        may_lack_events |= storage.count_torn_manifests() > 0
    if target.kind == "backup" and target.options["backup_name"] not in storage.backups:
        target = latest  # it has just expired, and the upload has checked that it was due
    outcome = restores.insist(world, target)
    if outcome.end is End.REFUSED and target is not latest:
        require(outcome.codes & restores.list_excuses_for_time(world, target), f"not restorable: {outcome.message}")
        target, outcome = latest, restores.insist(world, latest)
    if outcome.end is End.REFUSED:
        require(CONTESTED not in outcome.codes, f"there is only one cluster: {outcome.message}")
        require(may_lack_events and outcome.suggested, f"the latest state cannot be restored: {outcome.message}")
        world.count("latest refused with a remedy")
        outcome = restores.insist(world, latest._replace(options=outcome.suggested))
    require(outcome.end is End.DONE, f"the repository cannot be restored: {outcome.message}")
    world.count(f"every host lost, restore to a {target.kind}")


def _list_later_states(world: World, promised: Moment) -> list[State]:
    """List what an upload that was not reported as done may have added: later writes, or a later restore."""
    states: list[State] = []
    for moment in world.cluster.ledger.moments:
        if moment.time > promised.time or promised.state in moment.state.list_lineage():
            lineage = moment.state.list_lineage()
            states += [moment.state] if promised.state in lineage else filter(world.has_clients, lineage)
    return states


def _choose_target(world: World) -> Target | None:
    """Choose a time or a backup of the repository; None for the latest state."""
    kind, storage = world.rng.choice(("latest", "latest", "time", "time", "any time", "backup")), world.storage
    if kind == "time" and (young := restores.list_restorable(world)):
        return targets.name_moment(world.rng.choice(young))
    if kind == "any time":
        moments = [moment for moment in world.cluster.ledger.moments[:-1] if world.has_clients(moment.state)]
        return targets.name_moment(world.rng.choice(moments))
    names = [name for name, backup in storage.backups.items() if world.has_clients(backup.state)]
    if kind == "backup" and names:
        name = world.rng.choice(names)
        return Target("backup", {"backup_name": name}, storage.backups[name].state)
    return None


def replace_hosts(world: World) -> None:
    """Delete all that the hosts have, and start a new cluster on them, as playbook site does."""
    world.tell("every host is lost, and a new cluster is set up")
    world.machines.now += 60
    for node in world.cluster.nodes:
        world.cluster.stop(node)
        shutil.rmtree(node.home)
        node.set_up()
    world.backups.clear()
    world.rotten.clear()
    world.has_lost_logs, world.storage.last_round = True, None
    world.cluster.ledger.current = State()
    world.product.set_up_repository()
    world.start_all()
