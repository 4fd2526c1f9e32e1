# SPDX-License-Identifier: GPL-3.0-or-later
"""The step that restores the cluster: to a backup, a time or a position, with full disks, kills and changes of mind."""

from __future__ import annotations

import re
import typing as t

from tests.faults.simulation import activity, backups, formats, oracle, targets, uploads
from tests.faults.simulation.ledger import Moment, State
from tests.faults.simulation.machines import File, list_files
from tests.faults.simulation.node import Node
from tests.faults.simulation.product import NAME, RESERVE_BYTES
from tests.faults.simulation.reader import require
from tests.faults.simulation.targets import Target
from tests.faults.simulation.watch import End, Kill, Meanwhile, Outcome, Overtaking, Watch
from tests.faults.simulation.world import World

_NOT_IN_LOG, _SCAVENGED, _CORRUPT, _NO_SPACE = "point-not-in-log", "point-scavenged", "restore-corrupt", "restore-space"
_RESTORED_BEFORE, _SCAVENGED_MEANWHILE = "restored-before", "restore-scavenged"
_STAGED_CHUNK = re.compile(r"/\.restore-\w+/chunk-")
# About so many files change in each step, for one node.
_CHANGES = {"stage": 60, "stop": 3, "discard": 50, "replace": 50, "start": 1, "finish": 1}


class _Request:
    """One wish of the operator, which can take several runs. ``has_started``: a node has run with its data."""

    def __init__(self, world: World, target: Target, full: t.Sequence[Node], *, discards: bool) -> None:
        self.world, self.target, self.full, self.discards = world, target, full, discards
        self.has_started = self.has_filled_disks = False
        self._staged: set[File] = set()
        self.asked_at, self.first_line = world.machines.now, len(world.story)
        self.is_at_the_end = target.state is world.cluster.ledger.current
        self._options = {**target.options, "stop_cluster": NAME, **({"restore_discard": NAME} if discards else {})}

    def run(self, kill: Kill | None = None, meanwhile: Meanwhile | None = None) -> Outcome:
        outcome = self._run_once(self._options, kill, meanwhile)
        if _RESTORED_BEFORE not in outcome.codes:
            return outcome
        if self.has_started:  # the killed run had done all
            return Outcome(End.DONE)
        self.world.count("restore repeated")
        return self._run_once({**self._options, "restore_again": NAME}, kill, meanwhile)

    def fill_disks(self) -> None:
        """Let another program take the space that the old data are about to free."""
        self.has_filled_disks = True
        for node in self.full:
            self.world.machines.limit_disk(node.db, 0)
            self.world.tell(f"the disk of {node.host} fills up")
            self._staged |= {file for path, file in list_files(node.db).items() if _STAGED_CHUNK.search(path)}

    def resume_with_space(self, failed: Outcome) -> Outcome:
        require(_NO_SPACE in failed.codes, f"the restore has deleted the old data, and then failed: {failed.message}")
        left = set(list_files(self.world.machines.root).values())
        require(self._staged <= left, "the chunks that were kept of the deleted data are gone too")
        self.world.machines.enlarge_disks()
        self.world.count("full disk after a discard")
        outcome = self.run()
        require(outcome.end is End.DONE, f"the failed restore cannot be finished: {outcome.message}")
        return outcome

    def preview(self) -> None:
        """Make a dry run, or a run without the confirmation. The nodes keep running, so no file may change."""
        options = {**self.target.options, "ansible_check_mode": self.world.chance(0.5)}
        watch = Watch(self.world)
        self.world.tell(f"restore {options}")
        watch.run(lambda: self.world.product.restore(watch, options))
        require(not {"stage", "stop"}.intersection(watch.steps), "an unconfirmed run went beyond its plan")
        self.world.count("preview")

    def _run_once(self, options: t.Mapping[str, str], kill: Kill | None, meanwhile: Meanwhile | None) -> Outcome:
        world, watch = self.world, _RestoreWatch(self, kill, meanwhile)
        watch.may_delete = self.full if self.discards else ()
        world.tell(f"restore {options}")
        before = world.cluster.ledger.current
        outcome = watch.run(lambda: world.product.restore(watch, dict(options)))
        backups.note_downloads(world)
        if "discard" in watch.steps:
            has_source = "backup_name" in options or world.layout.has_repository
            require(has_source, "old data were deleted, although no backup was named to replace them")
            world.has_lost_logs = True
            world.note_loss(before, self.target.state)
            world.count("old data discarded")
        world.count("relay", "receive" in watch.steps and outcome.end is End.DONE)
        return outcome


class _RestoreWatch(Watch):
    def __init__(self, request: _Request, kill: Kill | None, meanwhile: Meanwhile | None) -> None:
        super().__init__(request.world, kill, meanwhile)
        self._request = request

    def check_start(self, node: Node) -> None:
        """Only the first start of a request takes the cluster back. What was written since then has to stay."""
        request, ledger = self._request, self.world.cluster.ledger
        if not request.has_started:
            for state in (*request.target.others, *_list_remains(request)):
                if state.records[-1:] == node.data.records[-1:]:
                    request.target = request.target._replace(state=state)
            self.world.count("restore forward", request.target.state not in ledger.current.list_lineage())
            ledger.current, request.has_started = request.target.state, True
            self.world.last_restore = self.world.machines.now
            self.world.restored.add(request.target.state)
        oracle.check_database(node.db, node.data, request.target.state)
        self.world.count("index kept", bool(node.data.tables))


def _list_remains(request: _Request) -> t.Iterator[State]:
    """Yield the earlier states that a time may give after a warning: its last writes were lost or discarded."""
    world, state = request.world, request.target.state
    is_warned = any("Warning: the log has no record between" in line for line in world.story[request.first_line :])
    if not is_warned or any(moment.state is state for moment in list_restorable(world)):
        return
    if state in world.storage.unsaved:
        yield from (moment.state for moment in world.cluster.ledger.moments if moment.time < request.target.time)


def restore(world: World) -> None:
    attempt(world, is_calm=False)


def attempt(world: World, *, is_calm: bool) -> bool:
    """Try a restore, and return whether it took place. ``is_calm``: the nodes do not scavenge or merge meanwhile."""
    world.product.has_streams = world.chance(0.85)
    full = _fill_disks(world) if world.chance(0.25) else []
    target = targets.choose_backup(world) if full and world.chance(0.6) else None
    request = _Request(world, target or targets.choose(world), full, discards=world.chance(0.8 if full else 0.1))
    if world.chance(0.08):
        request.preview()
    happen = activity.write if is_calm else world.rng.choice((activity.write, activity.scavenge, activity.merge_index))
    step = world.rng.choice(("describe", "measure", "stage", "stop"))
    meanwhile = Meanwhile(step, happen) if world.cluster.leader and not full and world.chance(0.25) else None
    if full and world.chance(0.3):
        meanwhile = Meanwhile("discard", lambda _world: request.fill_disks())
    outcome = request.run(_choose_kill(world, request) if world.chance(0.35) else None, meanwhile)
    if outcome.end is End.FAILED:
        outcome = request.resume_with_space(outcome)
    is_done = _carry_on(request) if outcome.end is End.KILLED else _judge(request, outcome)
    world.machines.enlarge_disks()
    return is_done


def overtake(world: World, target: Target, task: int, other: Target | None = None) -> Outcome | None:
    """Let a restore stand still before a task, while the same command or one for the ``other`` target is run.

    Clients write before it goes on. Return its outcome; None if it has no such task.
    """
    first, seconds = _Request(world, target, (), discards=False), list[Outcome]()
    second = _Request(world, other, (), discards=False) if other else first

    def happen() -> None:
        seconds.append(second.run())
        require(seconds[0].end is End.DONE, f"the second restore has failed: {seconds[0].message}")
        activity.write(world)

    watch = _RestoreWatch(first, None, None)
    watch.overtaking = Overtaking(task, happen)
    outcome = watch.run(lambda: world.product.restore(watch, {**target.options, "stop_cluster": NAME}))
    return outcome if seconds else None


def insist(world: World, target: Target) -> Outcome:
    """Ask for one target, and again after a kill or an outage of the repository. The caller judges a refusal."""
    request = _Request(world, target, (), discards=False)
    if world.chance(0.2):
        world.storage.fail_after(world.rng.randrange(60 * len(world.cluster.present)))
    outcome = request.run(_choose_kill(world, request) if world.chance(0.25) else None)
    has_failed = world.storage.has_failed
    world.storage.interrupt_after(None)
    if outcome.end is End.KILLED or (outcome.end is End.REFUSED and has_failed):
        world.count("outage in a restore", has_failed)
        outcome = request.run()
    if outcome.end is End.DONE:
        _judge(request, outcome)
    return outcome


def _carry_on(request: _Request) -> bool:
    """After a kill, give up if that is possible, ask for something else, or run the same command again."""
    world = request.world
    has_begun = request.has_started or any(map(world.product.is_in_operation, world.cluster.present))
    world.count("kill after the stop", has_begun)
    if world.cluster.leader or request.has_filled_disks:
        world.machines.enlarge_disks()
    if world.cluster.leader:
        activity.write(world)
    if not has_begun and world.chance(0.3):
        world.count("restore abandoned")
        return False
    other = targets.choose(world, allows_position=False)
    if other.options != request.target.options and world.chance(0.5):
        second = _Request(world, other, request.full, discards=request.discards)
        if _judge(second, second.run(), {_NOT_IN_LOG, _SCAVENGED} if has_begun else set()):
            world.count("other request after a kill")
            return True
        # It has dropped the first one's staged files, and with them the right to delete the rest of the old data.
        world.machines.enlarge_disks()
    outcome = request.run()
    require(outcome.end is End.DONE or not has_begun, f"the interrupted restore cannot be finished: {outcome.message}")
    return _judge(request, outcome)


def _judge(request: _Request, outcome: Outcome, excuses: t.AbstractSet[str] = frozenset()) -> bool:
    world = request.world
    require(outcome.end is not End.FAILED, f"the restore has deleted old data, and then failed: {outcome.message}")
    if outcome.end is End.REFUSED:
        is_excused = outcome.codes & (excuses | _list_excuses(request))
        require(is_excused, f"the restore was refused without need: {outcome.message}")
        world.count(f"refusal {min(outcome.codes)}")
        return False
    require(request.has_started, "the restore has succeeded, but has started no node")
    require(not any(map(world.product.is_in_operation, world.cluster.present)), "the restore has not ended")
    world.check_nodes(world.cluster.present)
    world.count(f"restore to a {request.target.kind}")
    return True


def _list_excuses(request: _Request) -> set[str]:
    """List the codes with which the product may refuse, so that refusing everything does not pass."""
    world, target = request.world, request.target
    excuses = {_NO_SPACE} if request.full else set()
    if world.has_damage:
        excuses |= {_CORRUPT, _NOT_IN_LOG, _SCAVENGED, "backup-failed"}
    if target.time:
        if world.last_scavenge > request.asked_at:  # it has replaced the files that were chosen
            excuses |= {_CORRUPT, _SCAVENGED_MEANWHILE}
        # One backup cannot show what was written between a state and the restore that has gone back to it.
        if request.is_at_the_end or ("backup_name" in target.options and target.state in world.restored):
            excuses.add(_NOT_IN_LOG)
    return excuses | list_excuses_for_time(world, target)


def list_excuses_for_time(world: World, target: Target) -> set[str]:
    """List the reasons for which no log may have a point. There is none if the repository is known to have it."""
    is_stored = target.kind == "time" and any(moment.state is target.state for moment in list_restorable(world))
    if is_stored or not target.time:
        return set()
    excuses = {_NOT_IN_LOG} if world.has_lost_logs else set()
    if world.last_scavenge >= (target.time if world.layout.release.is_recent else 1):
        excuses.add(_SCAVENGED)
    return excuses


def list_restorable(world: World) -> list[Moment]:
    """List the moments that the repository has had, and that cannot have expired."""
    return [moment for moment in world.storage.restorable if world.machines.now - moment.time < uploads.SAFE_AGE_S]


def _choose_kill(world: World, request: _Request) -> Kill:
    step = world.rng.choice(("stage", "stop", "replace", "replace", "replace", "start", "finish"))
    if request.full and request.discards and world.chance(0.5):
        step = "discard"
    return Kill(step, world.rng.randrange(_CHANGES[step] * len(world.cluster.present) + 1))


def _fill_disks(world: World) -> list[Node]:
    full = world.pick_some(world.cluster.present)
    for node in full:
        room = world.rng.randrange(-formats.CHUNK_BYTES, 2 * formats.CHUNK_BYTES)
        world.machines.limit_disk(node.db, RESERVE_BYTES + room)
        world.tell(f"{node.host} has {room} bytes free beyond the reserve")
    return full
