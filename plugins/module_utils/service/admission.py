# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""Decides whether the nodes of a service may start with the data that they have, and notes that for the next boot."""

from __future__ import annotations

import os
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils import identity
from ansible_collections.eventstore.cluster.plugins.module_utils.config import addresses
from ansible_collections.eventstore.cluster.plugins.module_utils.errors import Problem, ServiceError
from ansible_collections.eventstore.cluster.plugins.module_utils.service import data, history, holds
from ansible_collections.eventstore.cluster.plugins.module_utils.starting import unfinished
from ansible_collections.eventstore.cluster.plugins.module_utils.stopping import conditions, joining
from ansible_collections.eventstore.cluster.plugins.module_utils.versions import is_newer

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.processes import Running
    from ansible_collections.eventstore.cluster.plugins.module_utils.service.states import Outcome
    from ansible_collections.eventstore.cluster.plugins.module_utils.stopping.policy import StopPolicy


class Admission:
    """The holds and the histories of the nodes of one service. ``cluster``: what is known of the other nodes."""

    def __init__(self, running: Running, cluster: StopPolicy | None, *, check_mode: bool) -> None:
        self._running, self._cluster, self._check_mode = running, cluster, check_mode
        self._empty: set[str] = set()  # the configurations of nodes that start without data

    def name_nodes(self, places: t.Sequence[data.Place]) -> conditions.Stop:
        """Name these nodes of the service by the addresses that the others know."""
        known = (addresses.list_known_addresses(place.effective.by_name) for place in places if place.effective)
        return conditions.Stop(self._running.definition.name, tuple(map(frozenset, known)))

    # -- holds -------------------------------------------------------------------------------------------------------

    def refuse_held(self) -> None:
        """Raise ServiceError if another operation holds a node, and the operator has not named the machine."""
        cluster = self._cluster
        for place in self._running.places() if cluster else ():
            unfinished.require_own(place.config, cluster.hold_owner)
        for place, hold in self._find_holds():
            if not (cluster and (cluster.release_hold or cluster.hold == hold.operation)):
                raise ServiceError.of(holds.explain(hold, place.name))

    def hold(self) -> list[str]:
        """Hold the nodes for the operation of the task, if it has one; return the configurations that had no hold."""
        if not self._cluster or not self._cluster.hold or self._check_mode:
            return []
        configs = [place.config for place in self._running.places() if place.config]
        free = [config for config in configs if not holds.read(config)]
        for config in configs:
            holds.acquire(
                config,
                self._cluster.hold,
                self._cluster.owner,
                arguments=self._cluster.hold_arguments,
                limit=self._cluster.hold_limit,
                version=self._running.options.version,
            )
        return free

    def release(self, result: Outcome) -> bool:
        """Release the holds of the nodes; return whether there was one."""
        found = self._find_holds()
        for place, hold in found:
            result.change(str(holds.path_of(place.config)), f"held by {hold.operation}\n", "")
            if not self._check_mode:
                holds.release(place.config)
        return bool(found)

    def _find_holds(self) -> list[tuple[data.Place, holds.Hold]]:
        places = (place for place in self._running.places() if place.config)
        return [(place, hold) for place in places if (hold := holds.read(place.config))]

    # -- histories ---------------------------------------------------------------------------------------------------

    def find_strays(self, places: t.Iterable[data.Place]) -> t.Iterator[tuple[data.Place, Problem]]:
        """Yield the nodes whose data are not those of the others, or may not be."""
        for place in places:
            found = None if place.in_memory else data.find(place.db)
            problem = (self._check_version(place) or self._compare(place, found)) if found else None
            if problem:
                yield place, problem

    def admit(self, places: t.Iterable[data.Place]) -> bool:
        """Let these nodes start with their present data; return whether those of one were exchanged."""
        exchanged = False
        for place in places:
            if place.in_memory or not place.config or self._check_mode or data.losses(place):
                continue
            found = data.find(place.db)
            if not found or not found.writer:
                self._empty.add(place.config)
            elif history.is_exchanged(place.config, place.db):
                exchanged = True
            data.follow(place)
            if os.path.isdir(place.db):
                self._record(place, place.db)
        return exchanged

    def record(self, place: data.Place, directory: str) -> None:
        """Note that a running node has its data in this directory, and with which history."""
        try:
            self._record(place, directory)
            self._adopt_history(place, directory)
        finally:
            data.note(place.config, directory)

    def _record(self, place: data.Place, directory: str) -> None:
        version = self._running.options.version
        mark = history.read_mark(directory)
        if place.config in self._empty:
            mark = history.make_mark(self._inherit(place), version)
        elif mark is None:
            mark = history.make_mark(identity.ORIGINAL, version)
        else:
            mark = mark._replace(history=history.read_history(place.config, directory), version=version)
        history.record(place.config, directory, mark)
        self._empty.discard(place.config)

    def _inherit(self, place: data.Place) -> str:
        """Find the history of the data that an empty node will copy from the others."""
        others = list(self._describe_nodes(place).others.values())
        found = {identity.extract_history(other) for other in others if isinstance(other, str)} - {identity.ANY_HISTORY}
        if len(found) == 1:
            return found.pop()
        is_new_cluster = self._cluster and self._cluster.data and all(other is False for other in others)
        return identity.ORIGINAL if is_new_cluster else identity.ANY_HISTORY

    def _adopt_history(self, place: data.Place, directory: str) -> None:
        """Give a node that is in sync the history of the others: it has copied their log, or truncated its own."""
        own, others = self._describe_nodes(place)
        mark = history.read_mark(directory)
        seen = [identity.extract_history(found) for found in own.values() if isinstance(found, str)]
        if not self._cluster or not mark or seen != [mark.history]:
            return  # also where the machines were looked at before the mark has changed
        theirs = [identity.extract_history(found) if isinstance(found, str) else None for found in others.values()]
        known = set(theirs) - {None, identity.ANY_HISTORY}
        is_outvoted = len(theirs) > 1 and len(set(theirs)) == 1
        if len(known) != 1 or mark.history in known or not (is_outvoted or mark.history == identity.ANY_HISTORY):
            return
        cluster = self._cluster.sweep()
        if cluster.has_quorum and len(cluster.in_sync) == len(cluster.nodes):
            history.record(place.config, directory, mark._replace(history=str(known.pop())))

    def _describe_nodes(self, place: data.Place) -> joining.KnownData:
        if not self._cluster:
            return joining.KnownData(own={}, others={})
        return joining.split_known_data(self._cluster, self.name_nodes([place]))

    def _check_version(self, place: data.Place) -> Problem | None:
        mark, version = history.read_mark(place.db), self._running.options.version
        if not mark or not is_newer(mark.version, version) or not history.is_exchanged(place.config, place.db):
            return None
        return Problem(
            "data-newer",
            f"the data in {place.db} were last used by {mark.version}, and {version} would start with them",
            f"Set eventstore_version to {mark.version}, or put the node's own data back. {data.EMPTY_HINT}",
            place.name,
        )

    def _compare(self, place: data.Place, found: data.Data) -> Problem | None:
        cluster = self._cluster
        if not cluster or not found.log_end:
            return None
        description = f"{found.identity}/{history.read_history(place.config, place.db)}"
        problem = joining.check_other_database(cluster, self.name_nodes([place]), description)
        others = self._describe_nodes(place).others
        is_alone = cluster.data and others and all(other is None for other in others.values())
        if problem or cluster.new or not is_alone or not history.is_exchanged(place.config, place.db):
            return problem
        return Problem(
            "data-exchanged",
            f"the data in {place.db} are not those with which it ran last, and those of {', '.join(others)} were not "
            "seen. If they differ, one side deletes its events",
            f"Run playbook eventstore.cluster.start on all machines, without --limit. {data.EMPTY_HINT}",
            place.name,
        )


__all__ = ["Admission"]
