# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes status, the metric and backups at their word: restores on a spare host, and compares with the ledgers."""

from __future__ import annotations

import shutil
import typing as t

from tests.faults.simulation import formats, oracle, targets
from tests.faults.simulation.ledger import Moment, State
from tests.faults.simulation.node import Node
from tests.faults.simulation.product import CONTESTED, NAME, Listing
from tests.faults.simulation.reader import Violation, require
from tests.faults.simulation.watch import End, Outcome, Watch
from tests.faults.simulation.world import World

Options = t.Mapping[str, str]
LATEST = {"backup_name": "latest"}


class Restored(t.NamedTuple):
    """``state``: None if the restore was refused."""

    options: Options
    outcome: Outcome
    state: State | None


class _AnyRestore(Watch):
    """Accepts each state that a cluster has had, if all nodes get exactly that."""

    state: State | None = None

    def check_start(self, node: Node) -> None:
        if self.state is None:
            last = node.data.records[-1]
            self.state = next((it.state for it in self.world.list_all_moments() if it.state.records[-1] == last), None)
            if self.state is None:
                raise Violation(f"{node.db} ends with a record that ends no acknowledged write")
            self.world.cluster.ledger.current = self.state
        oracle.check_database(node.db, node.data, self.state)


def restore(world: World, options: Options) -> Restored:
    """Restore a cluster, and find out which state it has got."""
    watch, began = _AnyRestore(world), world.machines.now
    world.tell(f"restore on {world.cluster.present[0].host} {options}")
    outcome = watch.run(lambda: world.product.restore(watch, {**options, "stop_cluster": NAME, "restore_again": NAME}))
    require(bool(watch.state) == (outcome.end is End.DONE), f"the restore has ended half way: {outcome.message}")
    if watch.state:
        world.last_restore, world.restored_with = began, options
    return Restored(options, outcome, watch.state)


def _try_on_spare_host(world: World, options: Options) -> Restored:
    """Deploy a new host with a key that cannot write, restore on it, and remove it."""
    spare = world.make_neighbour("spare")
    with spare.product.connect(), world.storage.read_only():
        spare.product.set_up_repository()
        spare.start_all()
        restored = restore(spare, options)
    shutil.rmtree(spare.cluster.nodes[0].home)
    return restored


def _try_each_candidate(world: World, options: Options) -> list[Restored]:
    """Return the result of a restore, followed after a refusal by those of the commands that it suggests."""
    first = _try_on_spare_host(world, options)
    tried = [first]
    for again in first.outcome.commands:
        repeated = {name: value for name, value in options.items() if name != again.without}
        tried.append(_try_on_spare_host(world, {**repeated, **again.variables}))
        is_excused = world.storage.has_lost_files or "restore_until" in tried[-1].options
        require(tried[-1].state or is_excused, f"a suggested command is refused: {tried[-1].outcome.message}")
    if CONTESTED in first.outcome.codes:
        require(world.neighbours, f"there is only one cluster: {first.outcome.message}")
        world.count("refusal of competing logs")
    return tried


def audit(world: World) -> Restored | None:
    """Check all that the product says of the repository now. Return the best restore of this cluster's log."""
    assert world.cluster.leader
    asked_at, metric_s = world.machines.now, world.product.read_metric()
    status = world.product.read_status(world.cluster.leader)
    world.tell(f"{status}, metric: {metric_s}")
    require(status.code != CONTESTED or world.may_compete, "status reports a competing cluster, and there is none")
    tried = _try_each_candidate(world, LATEST)
    _check_latest(world, tried[0])
    listing = world.product.list_repository(world.cluster.leader)
    world.tell(str(listing))
    # If files are missing or archived, the operator may have to take a name from playbook backups.
    tried += [require_restorable(world, name) for name in listing.logs]
    # Until the repository learns of a restore, the operator has to repeat that.
    if world.restored_with and (world.product.last_upload <= world.last_restore or world.storage.has_lost_files):
        tried.append(_try_on_spare_host(world, world.restored_with))
    if status.at_risk_s is not None:
        is_expected = status.code or world.storage.has_news or world.storage.has_lost_files
        require(tried[0].state or is_expected, f"status sees no problem, but: {tried[0].outcome.message}")
        _check_bound(world, "status", asked_at - status.at_risk_s, tried)
    if metric_s is not None and not world.storage.has_news:
        _check_bound(world, "the metric", asked_at - metric_s, tried)
    if listing.backups:
        require_restorable(world, world.rng.choice(listing.backups))
    _check_spans(world, listing)
    own = [each for each in tried if each.state and not _is_foreign(world, each.state)]
    return min(own, key=lambda each: len(_list_lost(world, each.state)), default=None)


def list_own_backups(world: World) -> list[str]:
    own, backups = {moment.state for moment in world.cluster.ledger.moments}, world.storage.backups
    return [name for name in world.storage.read_manifests() if name in backups and backups[name].state in own]


def _is_by_client(state: State) -> bool:
    return any(record.stream[:1] not in (b"", b"$") for record in state.records)


def _list_lost(world: World, restored: State | None) -> list[Moment]:
    """List the writes of clients that the cluster has, and a restored state lacks."""
    lost = set(world.cluster.ledger.current.list_lineage()) - set(restored.list_lineage() if restored else ())
    return [moment for moment in world.list_all_moments() if moment.state in lost and _is_by_client(moment.state)]


def _is_foreign(world: World, state: State) -> bool:
    """Tell whether a client of another cluster has written a part of a state."""
    others = {moment.state for other in world.neighbours for moment in other.cluster.ledger.moments}
    return any(map(_is_by_client, others.intersection(state.list_lineage())))


def _check_bound(world: World, speaker: str, safe_until: float, tried: t.Sequence[Restored]) -> None:
    lost = min((_list_lost(world, each.state) for each in tried), key=len)
    if lost and lost[0].time < safe_until:
        position, excess = lost[0].state.records[0].position, safe_until - lost[0].time
        raise Violation(f"{speaker} understates the time at risk by {excess:.0f} s: the write at {position} is lost")
    world.count("loss within the time at risk", bool(lost))
    world.count(f"promise of {speaker} kept")


def _check_latest(world: World, latest: Restored) -> None:
    """Require that latest neither guesses wrong nor refuses without a reason."""
    storage, message = world.storage, latest.outcome.message
    if latest.state is None:
        if CONTESTED in latest.outcome.codes:
            require(world.may_compete, f"no other cluster has worked since the claim: {message}")
        else:  # a scavenge or a restore can leave a gap until the next backup
            require(storage.has_lost_files or latest.outcome.commands, f"latest is refused: {message}")
        return
    if not list_own_backups(world):  # the storage has lost them all, and segments alone restore nothing
        return
    if _is_foreign(world, latest.state):
        require(world.may_compete, "latest has restored a log that was given up")
        require(storage.has_news, "latest has restored the log of another cluster")
    # Until a cluster shows that it has outlived a rehearsal, that cannot be told from a rebuild.
    since = max((other.last_restore for other in world.neighbours), default=0) if storage.has_news else 0
    lost = [it.state for it in _list_lost(world, latest.state) if it.time > max(since, world.last_restore)]
    is_other_log = latest.state not in world.cluster.ledger.current.list_lineage()
    if is_other_log or not storage.has_lost_files:
        stored = storage.read_published()
        for record in (state.records[-1] for state in lost):
            require(record.raw not in stored, f"latest silently lacks the stored write at {record.position}")
    world.count("latest restored on a spare host")


def require_restorable(world: World, name: str) -> Restored:
    restored, wanted = _try_on_spare_host(world, {"backup_name": name}), world.storage.backups.get(name)
    require(restored.state, f"{name} is called restorable, but: {restored.outcome.message}")
    require(not wanted or wanted.state is restored.state, f"{name} has restored other events than it was given")
    world.count("listed backup restored")
    return restored


def _check_spans(world: World, listing: Listing) -> None:
    """Restore to one of the times that playbook backups offers."""
    moments = [it for it in world.cluster.ledger.moments if world.has_clients(it.state) and _is_offered(it, listing)]
    if moments:
        moment = world.rng.choice(moments)
        tried = _try_each_candidate(world, targets.name_moment(moment).options)
        if CONTESTED not in tried[0].outcome.codes:
            require(tried[0].state, f"backups offers {tried[0].options}, but: {tried[0].outcome.message}")
        # A span does not say whose log it is, so it can be that of a rehearsal.
        is_ambiguous = any(0 < other.last_restore < moment.time for other in world.neighbours)
        is_exact = any(each.state is moment.state for each in tried)
        require(is_exact or is_ambiguous, f"backups offers {tried[0].options}, which restores other events")
        world.count("listed time restored", is_exact)


def _is_offered(moment: Moment, listing: Listing) -> bool:
    ticks = formats.convert_to_ticks(moment.time) + formats.SECOND // 2
    first_epoch = moment.state.list_lineage()[0].records[0].data.decode()
    return any(it["database"] in first_epoch and it["after"] < ticks <= it["until"] for it in listing.spans)
