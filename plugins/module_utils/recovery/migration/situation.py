# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run of playbook migrate has found on the hosts of both clusters, and what the operator has asked for."""

from __future__ import annotations

import typing as t

from ...common.errors import Playbook, Problem
from ...common.quorum import quorum
from ...service.starting.holds import MIGRATE
from . import record
from .hosts import Gossip, MigrationNode
from .receiver import Usage

BACK = "migrate_back"
INVALID, HAS_EVENTS, UNFINISHED = "migration-invalid", "migration-has-events", "migration-unfinished"
OLD_EVENTS, OTHER_HOSTS = "migration-old-events", "migration-other-hosts"
UNCHANGED = "Nothing was changed"
IN_USE = (record.STARTED, record.FINISHED)


class Cluster(t.NamedTuple):
    """One of the two clusters. ``nodes``: those of the hosts that have answered. ``silent``: why the others have not.

    ``problems``: why the services of its hosts cannot be stopped or started. ``voters``: those of the inventory.
    ``startable``: hosts that answer although they are declared lost, and may have data without a hold.
    ``obstacles``: why nodes would not start or not find each other, each with its host as its place.
    """

    name: str
    group: str
    version: str
    nodes: t.Sequence[MigrationNode]
    silent: t.Mapping[str, str] = {}
    gossip: Gossip = Gossip()
    problems: t.Sequence[Problem] = ()
    voters: int = 0
    startable: t.Sequence[str] = ()
    obstacles: t.Sequence[Problem] = ()
    addresses: t.Sequence[str] = ()

    @property
    def hosts(self) -> list[str]:
        return list(dict.fromkeys(node.host for node in self.nodes))

    @property
    def held(self) -> list[MigrationNode]:
        return [node for node in self.nodes if node.migration]

    @property
    def free(self) -> list[MigrationNode]:
        """The nodes that run, or that a reboot would start."""
        return [node for node in self.nodes if node.is_running or not node.migration]

    @property
    def needed(self) -> int:
        """The number of voters that can elect a leader and acknowledge a write."""
        return quorum(max((node.size for node in self.nodes), default=1))

    @property
    def enough(self) -> int:
        """The number of voters that have every acknowledged event among them. Each spare node adds one."""
        return max(self.needed, self.voters - self.needed + 1)

    @property
    def has_majority(self) -> bool:
        """Whether the voters that answer can elect a leader, and the others cannot, as they can with spare nodes."""
        return self.can_spare(())

    def can_spare(self, hosts: t.Container[str]) -> bool:
        """Tell whether it has a majority without these hosts."""
        return sum(node.is_voter and node.host not in hosts for node in self.nodes) >= self.enough

    @property
    def is_stuck(self) -> bool:
        """Whether it has no leader, and no node that a run could start."""
        return not self.gossip.leader and all(node.is_running and not node.hold for node in self.nodes)

    @property
    def can_take_writes(self) -> bool:
        """Whether enough nodes are free to elect a leader."""
        return sum(node.is_voter for node in self.free) >= self.needed


class Wish(t.NamedTuple):
    """What the operator has typed."""

    stop_cluster: str = ""
    is_back: bool = False
    lost: t.Sequence[str] = ()
    accepted: t.Sequence[str] = ()
    is_dry_run: bool = False

    def reverse(self) -> Wish:
        """Return the wish of a rollback, which accepts no loss."""
        return Wish(
            is_back=not self.is_back, lost=self.lost, accepted=[OTHER_HOSTS] if OTHER_HOSTS in self.accepted else []
        )


class Failure(t.NamedTuple):
    """A step has failed on a host. ``is_refusal``: a safety check has ended it, which no run may pass over.

    ``is_unanswered``: it has hung or lost its connection, so its work on the host may still go on.
    """

    step: str
    host: str
    text: str
    is_refusal: bool = False
    is_unanswered: bool = False


class Rollback(t.NamedTuple):
    """What a run whose steps have failed knows, and the hosts cannot tell. Its *target* is the cluster that it wanted.

    ``is_allowed``: the target was not in use when the run began. ``was_down``: nor can it have taken a write before.
    ``released``: the hosts on which the run has tried to start it. ``stopped_at``: when the outage began; 0 if it has
    not. ``failed_at``: on the monotonic clock. ``down``: the nodes of both clusters that the run has left stopped.
    ``for_applications``: what their operator has to do if the new cluster stays in use.
    """

    failures: t.Sequence[Failure]
    is_allowed: bool
    was_down: bool
    released: t.Sequence[str]
    projections: t.Sequence[str]
    stopped_at: float
    failed_at: float = 0.0
    down: t.Sequence[MigrationNode] = ()
    for_applications: t.Sequence[str] = ()

    @property
    def unsettled(self) -> list[str]:
        """The hosts whose nodes a start may still release at any time, until the rollback has held them again."""
        return [each.host for each in self.failures if each.is_unanswered and each.host in self.released]


class Situation(t.NamedTuple):
    """Both clusters at the beginning of a run, or of its ``rollback``. ``usage``: by the name of each new node."""

    old: Cluster
    new: Cluster
    usage: t.Mapping[str, Usage]
    rollback: Rollback | None = None

    def order(self, wish: Wish) -> tuple[Cluster, Cluster]:
        """Return the cluster that has to stop, and the one that has to start."""
        return (self.new, self.old) if wish.is_back else (self.old, self.new)

    @property
    def records(self) -> list[record.Record]:
        return [usage.record for usage in self.usage.values() if usage.record]

    @property
    def phase(self) -> str:
        """How far the migration has come. If the new hosts have lost their records, the old holds still tell."""
        phase = record.find_phase(self.records)
        if phase == record.ABANDONED and self._has_record_of_use:  # a host has missed the return
            return record.RETURNING
        return record.FINISHED if self.old.held and not phase else phase

    @property
    def _has_record_of_use(self) -> bool:
        return any(each.phase in IN_USE for each in self.records)

    @property
    def fork(self) -> int:
        """Where the old log ended at the switch; 0 unless the copies are final."""
        return max((each.fork or 0 for each in self.records), default=0)

    @property
    def acknowledged(self) -> int | None:
        """How far the old cluster can have acknowledged its log at the switch. Releases up to 2.12.0 do not tell."""
        found = [each.acknowledged for each in self.records if each.fork == self.fork]
        return max((position for position in found if position is not None), default=None)

    @property
    def has_finished(self) -> bool:
        """Whether the switch has finished once, even if a return has begun since."""
        return self.phase == record.FINISHED or any(each.fork and not each.stopped_at for each in self.records)

    @property
    def is_given_up(self) -> bool:
        """Whether a return has been confirmed, and the new cluster has been down since."""
        return self.phase in (record.RETURNING, record.ABANDONED) and not (self.new.free or self._has_record_of_use)

    @property
    def is_copy_outdated(self) -> bool:
        """Whether the old cluster is in use again, and a final copy has no events of its own for which to keep it."""
        is_unused = not self.new.can_take_writes and any(each.events == 0 for each in self.usage.values())
        has_events = any(self.usage[node.name].events != 0 for node in self.new.held)
        return bool(self.fork and self.old.gossip.leader) and is_unused and not has_events

    @property
    def empty(self) -> list[str]:
        """The new hosts that have no log, such as a reinstalled one."""
        return [node.host for node in self.new.nodes if self.usage[node.name].end == 0]

    @property
    def projections(self) -> list[str]:
        """The projections that a switch has stopped."""
        names = {name for each in self.records for name in each.projections}
        return sorted(names.union(self.rollback.projections if self.rollback else ()))

    @property
    def switch(self) -> Playbook:
        return Playbook(MIGRATE, {"stop_cluster": self.old.name})
