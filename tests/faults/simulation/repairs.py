# SPDX-License-Identifier: GPL-3.0-or-later
"""The step that damages a node, and then heals it with a repair or a restore."""

from __future__ import annotations

import enum
import glob

from tests.faults.simulation import activity, damage, restores
from tests.faults.simulation.damage import Kind
from tests.faults.simulation.ledger import State
from tests.faults.simulation.node import Node
from tests.faults.simulation.product import NAME
from tests.faults.simulation.reader import require
from tests.faults.simulation.watch import End, Kill, Meanwhile, Outcome, Watch
from tests.faults.simulation.world import World

_LOSES_EVENTS = "repair-loses-events"
_CHANGES = {"plan": 8, "stage": 8, "stop": 3, "apply": 50, "start": 1}


class Peers(enum.Enum):
    """The state of the other voters. Where one is behind, only the third has the last write."""

    HEALTHY = "as they are"
    DOWN = "down"
    BEHIND_AND_DOWN = "behind and down"
    BEHIND_AND_FAILING = "behind, and about to crash"


class _Incident:
    """One damaged node. ``given_up``: the state whose last write the operator has agreed to lose.

    ``is_repeated``: the operator has agreed again after a kill, and so also to the loss of the writes since.
    """

    def __init__(self, world: World, node: Node, kind: Kind, peers: Peers) -> None:
        self.world, self.node, self.kind, self.peers = world, node, kind, peers
        self.given_up: State | None = None
        self.is_disturbed = self.is_repeated = False
        self.old_logs = _list_old_logs(node)
        self.erased = world.cluster.ledger.current.index_records().keys() - {it.position for it in node.data.records}

    def repair(self, kill: Kill | None = None, meanwhile: Meanwhile | None = None) -> Outcome:
        options = {"repair_discard": NAME} if self.given_up else {}
        watch = _RepairWatch(self, kill, meanwhile)
        self.is_disturbed |= bool(meanwhile)
        self.world.tell(f"repair {self.node.host} {options or ''}")
        return watch.run(lambda: self.world.product.repair(watch, {**options, "stop_cluster": NAME}, self.node))

    def close(self) -> None:
        """Go on after the damage was undone by hand."""
        self.world.tell("the damage is undone")
        self.world.product.verify(self.node)
        if self.world.product.is_in_operation(self.node):
            require(self.repair().end is End.DONE, "the interrupted repair cannot be finished")

    def repair_on_full_disk(self) -> None:
        self.world.machines.limit_disk(self.node.db, 0)
        require(self.repair().end is End.REFUSED, "a chunk was replaced on a full disk")
        self.world.machines.enlarge_disks()
        self.world.count("full disk in a repair")

    @property
    def may_be_refused(self) -> bool:
        """Whether the product may lack an intact copy."""
        if self.kind in (Kind.FLIPPED_INDEX, Kind.ZEROED_CHECKPOINT):
            return self.is_disturbed
        has_twin = any(other is not self.node for other in self.world.cluster.current)
        if self.kind is Kind.TORN_WRITE:
            return self.is_disturbed or (not self.given_up and (self.peers is not Peers.HEALTHY or not has_twin))
        return self.is_disturbed or bool(self.world.last_scavenge) or len(self.world.cluster.nodes) == 1


class _RepairWatch(Watch):
    def __init__(self, incident: _Incident, kill: Kill | None, meanwhile: Meanwhile | None) -> None:
        super().__init__(incident.world, kill, meanwhile)
        self._incident = incident

    def check_start(self, node: Node) -> None:
        super().check_start(node)
        require(_list_old_logs(node) == self._incident.old_logs, "the replaced files look like a log to restore from")
        if self._incident.kind is Kind.FLIPPED_CHUNK:
            revived = self._incident.erased.intersection(record.position for record in node.data.records)
            require(not revived, f"the repair has brought back the scavenged records {sorted(revived)}")
        cluster, ledger, torn = self.world.cluster, self.world.cluster.ledger, self._incident.given_up
        if not torn or torn not in (ledger.current.list_lineage() if self._incident.is_repeated else [ledger.current]):
            return
        is_gone = all(voter.data.end <= torn.records[-1].position for voter in cluster.voters)
        if torn.parent and is_gone and len(cluster.voters) >= cluster.quorum:
            ledger.current = torn.parent
            while torn in ledger.moments[-1].state.list_lineage():
                ledger.moments.pop()
            self.world.count("torn write discarded")


def corrupt(world: World) -> None:
    cluster, rng = world.cluster, world.rng
    kind = rng.choice([*Kind, Kind.FLIPPED_CHUNK, Kind.TORN_WRITE, Kind.TORN_WRITE])
    peers = rng.choice(list(Peers)) if kind is Kind.TORN_WRITE and cluster.size > 1 else Peers.HEALTHY
    if peers is not Peers.HEALTHY:
        world.start_all()
    node = rng.choice([voter for voter in cluster.voters if not voter.lags])
    witness = _write_last(world, node, peers) if kind is Kind.TORN_WRITE else None
    chosen = damage.choose(kind, node, rng)
    if chosen is None:
        return
    has_recent_check = world.chance(0.3)
    if has_recent_check:
        require(not world.product.verify(node), f"verify_data reports corruption on {node.host}, which has none")
    _stop_nodes(world, node, kind, peers)
    heal = chosen.inflict(f"{world.machines.controller}/damaged-{world.machines.now}-{rng.getrandbits(32)}")
    world.tell(
        f"{kind.value}: {chosen.path}. The node {'runs' if node.runs else 'is down'}, its peers are {peers.value}"
    )
    wants_restore = peers is Peers.HEALTHY and cluster.leader and world.chance(0.3)
    if wants_restore or world.chance(0.7):  # a repair has to find it by itself
        require(world.product.verify(node, skips_recent=has_recent_check), "verify_data has not found the damage")
    world.count(kind.value)
    world.has_damage = True
    incident = _Incident(world, node, kind, peers)
    if wants_restore:
        is_healed = restores.attempt(world, is_calm=True)
        world.count("restore of a damaged node", is_healed)
    else:
        is_healed = _repair(incident, witness)
    if not is_healed:
        heal()
        incident.close()
    world.start_all()
    world.check_nodes([node])


def _write_last(world: World, node: Node, peers: Peers) -> Node | None:
    """Write the batch that is going to be torn. Return the only other voter that has it, if one is behind."""
    cluster, witness = world.cluster, None
    if peers in (Peers.BEHIND_AND_DOWN, Peers.BEHIND_AND_FAILING):
        others = [voter for voter in cluster.voters if voter is not node]
        behind = next(voter for voter in others if voter is not cluster.leader)
        behind.lags, witness = True, next(voter for voter in others if voter is not behind)
    cluster.write(b"torn", [200] * world.rng.randint(1, 3))
    cluster.replicate()
    return witness


def _stop_nodes(world: World, node: Node, kind: Kind, peers: Peers) -> None:
    cluster = world.cluster
    if peers in (Peers.DOWN, Peers.BEHIND_AND_DOWN):
        for voter in cluster.voters:
            if not voter.lags:
                cluster.stop(voter)
    elif kind is Kind.ZEROED_CHECKPOINT or (peers is Peers.HEALTHY and world.chance(0.4)):
        cluster.stop(node)
        cluster.settle()


def _repair(incident: _Incident, witness: Node | None) -> bool:
    """Repair the node, and return whether that was done."""
    world, rng = incident.world, incident.world.rng
    step = rng.choice([*_CHANGES, "apply", "apply"])
    kill = Kill(step, rng.randrange(_CHANGES[step])) if world.chance(0.3) else None
    meanwhile = Meanwhile("stop", _write) if world.chance(0.3) else None
    if witness and incident.peers is Peers.BEHIND_AND_FAILING:
        kill, meanwhile = None, Meanwhile("stop", lambda _world: world.cluster.stop(witness))
    if incident.kind is Kind.FLIPPED_CHUNK and world.chance(0.2):
        incident.repair_on_full_disk()
    outcome = incident.repair(kill, meanwhile)
    if _LOSES_EVENTS in outcome.codes and world.chance(0.7):
        _judge_refusal(incident, outcome)
        incident.given_up = world.cluster.ledger.current
        outcome = incident.repair(kill, meanwhile)
    if outcome.end is End.KILLED:
        world.count("kill in a repair")
        if world.cluster.leader and not world.product.is_in_operation(incident.node) and world.chance(0.4):
            world.product.verify(incident.node)
            return restores.attempt(world, is_calm=True)
        incident.is_repeated = True
        outcome = incident.repair()
    if outcome.end is End.REFUSED:
        _judge_refusal(incident, outcome)
        return False
    require(not world.product.is_in_operation(incident.node), "the repair has not ended")
    world.count("repair")
    return True


def _judge_refusal(incident: _Incident, outcome: Outcome) -> None:
    require(incident.may_be_refused, f"the repair was refused without need: {outcome.message}")
    incident.world.count(f"refusal {min(outcome.codes, default='of a repair')}")


def _list_old_logs(node: Node) -> set[str]:
    return set(glob.glob(f"{node.db}/before-restore-*/writer.chk"))


def _write(world: World) -> None:
    if world.cluster.leader:
        activity.write(world)
