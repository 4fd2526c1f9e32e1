# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the playbooks status and site how far a migration has come, and which of its clusters is live."""

from __future__ import annotations

import typing as t

from ...common.errors import Playbook, Problem, Remedy
from ...service.starting import holds
from . import record

if t.TYPE_CHECKING:
    from ...cluster.gossip.types import GossipFacts
    from ...config.state_types import NodeState

HELD_NODE_RUNS = "held-node-runs"
# What the nodes of a held cluster show, although nothing is wrong with them.
_SYMPTOMS = ("no-answer", "no-master", "no-quorum", "quorum-unknown", "not-deployed", "not-running")


class Side(t.NamedTuple):
    """One of the two clusters. ``nodes``: those that were seen, as HOST/NAME. ``unseen``: the other hosts."""

    name: str
    nodes: t.Mapping[str, NodeState] = {}
    unseen: t.Sequence[str] = ()

    @property
    def held(self) -> list[str]:
        return list(holds.find_migrations(self.nodes))

    @property
    def migration(self) -> holds.Migration | None:
        """The migration that holds its nodes. A hold that names the new cluster is preferred."""
        return max(holds.find_migrations(self.nodes).values(), key=lambda each: each.new, default=None)

    @property
    def running(self) -> list[str]:
        return [name for name, node in self.nodes.items() if node.get("running")]

    @property
    def is_down(self) -> bool:
        return bool(self.nodes) and not (self.running or self.unseen)

    @property
    def serves(self) -> bool:
        """Whether most of its nodes were seen to run."""
        return 2 * len(self.running) > len(self.nodes) + len(self.unseen)

    @property
    def phase(self) -> str:
        """The phase of the migration to this cluster; empty if its nodes have no record."""
        phases = {node.get("migration_phase") for node in self.nodes.values()}
        if not self.held:  # a copy that was released by other means is no longer part of a migration
            phases -= {record.COPYING, record.SWITCHING}
        known = record.find_phase(record.Record(phase) for phase in record.PHASES if phase in phases)
        return known or (holds.UNKNOWN if any(phases) else "")

    def is_held_as_new(self, planned: holds.Migration | None) -> bool:
        """Tell whether the holds are those of a new cluster. ``planned``: the migration to it in its inventory."""
        if not self.migration:
            return False
        is_planned = planned is not None and not self.migration.is_other_than(planned)
        # After a finished migration to 5.0, a cluster can be the old one of the next.
        return is_planned or self.phase not in ("", record.FINISHED, holds.UNKNOWN)


class Progress(t.NamedTuple):
    """``sentence``: the phase and the live cluster. ``remedies``: the commands that lead on from there."""

    sentence: str
    remedies: t.Sequence[Remedy] = ()
    problems: t.Sequence[Problem] = ()


def describe(migration: holds.Migration, old: Side, new: Side) -> Progress:
    """Describe a migration from what was seen of its clusters. Either of them may not have been seen at all."""
    title = f"Migration from {old.name} to {new.name}"
    # No switch to these nodes is under way, so a stopped old cluster is held for others with the same names.
    is_trial = new.phase in (record.COPYING, record.ABANDONED) and old.is_down and len(old.held) == len(old.nodes)
    if (other := old.migration) and (is_trial or other.is_other_than(migration)):
        target = " at ".join(filter(None, [other.new or "another cluster", ", ".join(other.addresses)]))
        text = f"{title}: not possible, because {old.name} is held for {target}."
        return Progress(text, problems=list(_report_running(migration, Side(old.name), new)))
    state, remedies, problems = _describe_phase(migration, old, new)
    running = list(_report_running(migration, old, new))
    live = "Nodes of BOTH clusters run" if running and old.running and new.running else _name_live_cluster(old, new)
    return Progress(f"{title}: {state}. {live}.", remedies, [*running, *problems])


def _describe_phase(migration: holds.Migration, old: Side, new: Side) -> Progress:
    phase = new.phase
    back = Remedy(f"To return to {old.name}", migration.way_back)
    switch = Remedy(f"To switch to {new.name}", migration.switch)
    prepare = Remedy("To update the copy and rehearse", migration.preparation)
    if phase == holds.UNKNOWN or (not phase and old.held):
        return Progress("the phase is unknown, because no record on a new host could be read", [switch, back])
    if phase in ("", record.COPYING) and not old.held:
        return Progress("being prepared", [prepare, switch])
    if phase == record.ABANDONED and not old.held:
        return Progress("undone", [prepare])
    if phase == record.FINISHED and not new.held:
        return Progress("finished", [back])
    if phase in (record.SWITCHING, record.STARTED):
        state, remedies = "the switch has not finished", [Remedy("To finish the switch", migration.switch), back]
    elif phase == record.FINISHED:
        state, remedies = "finished, but new nodes are held", [switch, back]
    else:
        state, remedies = "the return has not finished", [back]
        remedies += [switch] if phase == record.RETURNING else []
    if old.serves != new.serves:  # first the command that keeps the live cluster running
        keeping = migration.switch if new.serves else migration.way_back
        remedies.sort(key=lambda remedy: keeping not in remedy.commands)
    text = f"{state}. Playbook migrate still runs, or was interrupted. "
    text += "Projections may be disabled" if old.running or new.running else "Both clusters may be down"
    if phase == record.STARTED and new.running:
        text += ", and the old passwords may still apply"
    return Progress(state, problems=[Problem("migration-unfinished", text, "", remedies=remedies)])


def _name_live_cluster(old: Side, new: Side) -> str:
    for side, other in ((old, new), (new, old)):  # after a rollback, a record can be behind
        if side.serves and other.nodes and not other.serves:
            return f"{side.name} is the live cluster"
    if new.phase == holds.UNKNOWN or (not new.phase and old.held):
        return f"{old.name} was stopped for the switch" if old.held else "The live cluster is unknown"
    live = new if new.phase in (record.STARTED, record.FINISHED) else old
    if old.is_down and new.is_down:
        return f"No node of {live.name} runs, so no cluster is live"
    return f"{live.name} {'is' if live.serves else 'should be'} the live cluster"


def _report_running(migration: holds.Migration, old: Side, new: Side) -> t.Iterator[Problem]:
    """Report the nodes that run although they are held, or beside the cluster that has replaced theirs."""
    is_switched = bool(new.running) and new.phase in (record.STARTED, record.FINISHED)
    has_returned = bool(old.running) and new.phase in (record.RETURNING, record.ABANDONED)
    stop_new = migration.preparation if new.phase in ("", record.COPYING) else migration.way_back
    for side, is_replaced, command in ((old, is_switched, migration.switch), (new, has_returned, stop_new)):
        names = [name for name in side.running if is_replaced or name in side.held]
        if names:
            yield Problem(
                HELD_NODE_RUNS,
                f"nodes of {side.name} run although the migration has stopped them, so both clusters may take writes",
                "Turn off whatever has started their services",
                ", ".join(names),
                [Remedy(f"To stop {side.name} again", command)],
            )


def add_to_report(gossip: GossipFacts, own: Side, progress: Progress, *, is_new: bool) -> GossipFacts:
    """Return the facts to show for one of the clusters: with the migration, and without the symptoms of its holds."""
    is_held = bool(own.held) and not own.running and not any(member["answers"] for member in gossip["members"])
    where, found, others = ", ".join(own.held), list(progress.problems), []
    if own.held and not set(own.held) <= set(own.running):
        hint = "Only one of the two clusters may run"
        found.append(Problem(holds.HELD, "playbook migrate keeps these nodes down", hint, where, progress.remedies))
    for problem in gossip["problems"]:
        if is_held and is_new and problem["code"] == "not-deployed":
            deploy = Remedy("To deploy it without starting it", Playbook("site"))
            found.append(Problem("not-deployed", problem["text"], "", problem["where"], [deploy]))
        elif (problem["code"], problem["where"]) != (holds.HELD, where) and not (
            is_held and problem["code"] in _SYMPTOMS
        ):
            others.append(problem)
    is_split = any(problem.code == HELD_NODE_RUNS for problem in found)
    return {
        **gossip,
        "problems": [*(problem.facts() for problem in found), *others],
        "healthy": gossip["healthy"] and not is_split,
        "migration": progress.sentence,
        "is_held": is_held,
    }
