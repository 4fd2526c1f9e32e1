# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook migrate that copy, index and rehearse while the old cluster takes writes."""

from __future__ import annotations

import math
import time
import typing as t

from ...common import server_traits
from ...common.errors import (
    Again,
    CorruptionError,
    EventStoreError,
    Playbook,
    Problem,
    Remedy,
    ServiceError,
    format_problem_lines,
    join_list,
)
from ...common.meter import format_duration
from ...common.space import format_byte_size
from ...common.wait import wait_until
from ...database.gate import list_names
from ...deploy.upgrade.obstacles import catalog
from ...deploy.upgrade.obstacles.assessment import ACCEPT, Assessment, assess
from ...host.coordination import ModuleFailed
from ...service.starting.holds import MIGRATE
from ..backup import trial_start
from . import applications, comparison, estimates, new_options, record, refusals, situation, step_notes, trial
from .comparison import Catalog
from .copying import Copier
from .hosts import OLD, MigrationNode, Source, SourceChanged
from .listing import Listing
from .receiver import Usage
from .shared_work import SharedWork
from .situation import UNCHANGED
from .steps import Refusal

DIFFERS = "migration-differs"
# Findings of an upgrade that a migration avoids: it stops the projections, and opens only a copy.
_HANDLED = (catalog.PROJECTIONS_REPLAY.code, catalog.OLD_CHUNK.code, *applications.REPLACED)
# With more left to copy after the rehearsal, a switch copies and indexes again before the outage.
CATCH_UP_BYTES = 16 * 1024 * 1024
_WORTHWHILE = 0.9  # if a round leaves more than this share of what it has copied, the clients are too fast for it
LISTING_S = 10.0  # for a scavenge or a truncation to leave a log that can be listed


class Preparation(SharedWork):
    """None of these steps changes the old cluster."""

    def greet(self) -> bool:
        with self._open_old_leader() as leader:
            before = self._read_catalog(leader)
        self._remember(step_notes.CATALOG, before)
        origin = self._list_origins()[0]
        with self._hosts.open_source(origin) as source:
            log = _list_running_log(source)
        self._require_fitting_options(before, log, self._inspect_clients(before))
        for node in self._now.new.nodes:
            self._check_new_host(node, log)
        if self._wish.is_dry_run:
            self._report(f"The log of {origin.name} has {format_byte_size(log.stored_bytes)}. It was not checked.")
        ends = [_find_copied_end(usage) for usage in self._now.usage.values()]
        self._announce(*estimates.describe_traffic(log, ends))
        return False

    def _announce(self, *lines: str) -> None:
        """Print lines at once, because the copy can take hours. A dry run has them at its end."""
        if self._wish.is_dry_run:
            self._report(*lines)
        else:
            for line in lines:
                self._hosts.show(line)

    def _check_new_host(self, node: MigrationNode, log: Listing) -> None:
        """Refuse a host that could not store or index the copy."""
        software = self._hosts.describe_software(node)
        needed, room = estimates.estimate_space(log, software), self._now.usage[node.name].room
        if room < needed:
            text = f"the copy needs {format_byte_size(needed)}, and has room for {format_byte_size(room)}"
            hint = f"{UNCHANGED}. Add space for the log, and for its indexes"
            raise Refusal([Problem(situation.INVALID, text, hint, node.name)])
        if server_traits.traits(software.version).licensed_clusters:
            self._hosts.call(node.host, trial.require_licence, software)
        self._hosts.call(node.host, trial_start.require_privacy, software, is_cluster=True)

    def _inspect_clients(self, before: Catalog) -> applications.Applications:
        """Find the old cluster's clients, and keep them for the report of the switch."""
        found = applications.inspect(self._now, self._hosts, self._hosts.check_old_nodes(None))
        clients = found.omit_new_users(before.users)
        self._remember(step_notes.APPLICATIONS, clients)
        return clients

    def _require_fitting_options(self, before: Catalog, log: Listing, clients: applications.Applications) -> None:
        """Refuse options of the new cluster that do not fit the old one.

        For example, a new cluster without the TCP plugin would cut off the clients that use TCP. A rehearsal only
        names them, and a switch is refused unless the operator has accepted that.
        """
        problems = new_options.check_options(self._now, self._wish, before.projections, log)
        if self._wish.stop_cluster:
            problems += clients.list_refusals(self._wish.accepted)
        self._describe_clients(clients, is_refused=bool(problems))
        if problems:
            raise Refusal(problems)

    def _describe_clients(self, clients: applications.Applications, *, is_refused: bool) -> None:
        if self._wish.is_dry_run and not is_refused:
            self._report(*clients.describe_clients(), *clients.describe_changes(has_switched=False))
        else:  # at once, because the copy can take hours
            for line in clients.describe_clients():
                self._hosts.show(line)

    def _list_origins(self) -> list[MigrationNode]:
        """List the old nodes to copy from, the followers first.

        Each node scavenges its chunks in its own way. So the last source stays first, even if it has become leader,
        unless none of its chunks would have to be copied again.
        """
        gossip = self._hosts.read_gossip(OLD, awaits_leader=True)
        names = [name for name in (*gossip.followers, gossip.leader) if name in self._old]
        last = self._now.usage[self._now.new.nodes[0].name].record
        if last and last.source in names and (last.source != gossip.leader or last.is_scavenged):
            names.sort(key=last.source.__ne__)
        if not names:
            raise ServiceError("no old node is in sync on a host that answers", hint="Run the same command again")
        return [self._old[name] for name in names]

    def try_stop(self) -> bool:
        """Check the stop, which includes that the nodes could start again. Only a switch is refused."""
        try:
            self._hosts.stop_services(is_trial=True)
        except (EventStoreError, ModuleFailed) as error:
            if self._wish.stop_cluster:
                raise
            self._remember(step_notes.UNSTOPPABLE.of(self._host), str(error))
        return False

    def check_way_back(self) -> bool:
        """Warn now, and once more at the end of a preparation or before the stop."""
        lines = refusals.warn_of_way_back(self._now)
        for host in self._now.old.hosts:
            if reason := self._recall(step_notes.UNSTOPPABLE.of(host)):
                lines.append(f"WARNING: a switch would refuse to stop {host}: {reason}")
        self._announce(*lines)
        if not (self._wish.stop_cluster or self._wish.is_dry_run):
            self._report(*lines)
        return False

    def clear(self) -> bool:
        self._refuse_after_hold(list(refusals.check_unused(self._now, self._recall_usage())))
        has_changed = False
        for node in self._own:
            known = self._now.usage[node.name].record
            if not known or known.phase not in (record.COPYING, record.SWITCHING):
                has_changed |= self._call(self._hosts.locate(node).clear, self._now.new.version)
        return has_changed

    def copy(self) -> bool:
        node, origins = self._now.new.nodes[0], self._list_origins()
        for origin in origins:
            with self._hosts.open_source(origin) as source:
                copier, began = Copier(self._hosts, node, origin, source, is_outage=False), time.monotonic()
                try:
                    log = copier.run(_list_running_log(source), verifies_all=True)
                    break
                except CorruptionError as error:
                    if origin is origins[-1]:
                        raise
                    self._report(f"{error}. Another node was copied. Repair this one, or it may fail the switch.")
        rate = copier.sent / max(time.monotonic() - began, 1.0)
        self._remember(step_notes.COPIED, step_notes.Copied(origin.name, log, rate))
        sizes = f"{format_byte_size(copier.sent)} of {format_byte_size(log.stored_bytes)}"
        self._report(f"Copied {sizes} from {origin.name}, up to position {log.end}.")
        return copier.has_changed

    def spread(self) -> bool:
        """Copy from the first new node, so that the old cluster is read only once."""
        first, has_changed = self._now.new.nodes[0], False
        for node in self._own:
            if node != first:
                with self._hosts.open_source(first) as source:
                    copier = Copier(self._hosts, node, first, source, is_outage=False)
                    copier.run(source.list_log(), verifies_all=True)
                    has_changed |= copier.has_changed
        return has_changed

    def index(self) -> bool:
        """Build the index, and time a start with it. All new hosts do so at once, as they will in the outage."""
        has_changed = self._build_index()
        for node in self._own:
            began = time.monotonic()
            start = self._call(trial.time_start, self._hosts.locate(node), self._hosts.describe_software(node))
            call_s = time.monotonic() - began - start.total_s
            self._remember(step_notes.TIMING.of(node.name), estimates.Timing(start.opened_s, call_s))
        return has_changed

    def _build_index(self) -> bool:
        has_changed = False
        for node in self._own:
            has_changed |= self._call(trial.build_index, self._hosts.locate(node), self._hosts.describe_software(node))
        return has_changed

    def rehearse(self) -> bool:
        """Say whether it is safe to switch, and refuse a switch that is not."""
        now, node, before = self._now, self._now.new.nodes[0], self._require(step_notes.CATALOG)
        scan = self._scan(node)
        of_nodes = self._hosts.check_old_nodes(scan)
        clients = self._require(step_notes.APPLICATIONS).add_clients(of_nodes)
        found = assess(now.old.version, now.new.version, scan, of_nodes, new_index=True)
        found = found._replace(findings=[each for each in found.findings if each.code not in _HANDLED])
        files, software, login = self._hosts.locate(node), self._hosts.describe_software(node), self._hosts.read_login()
        answers = self._call(trial.rehearse, files, software, login, before, scan["deleted_sample"])
        with self._open_old_leader() as leader:
            reads = self._read(leader, [path for path in answers if path.startswith("/streams/")])
            self._remember(step_notes.RUNNING, self._read_catalog(leader).projections)
        verdict = comparison.compare(before, answers, reads)
        problems = [*self._list_losses(found, verdict), *clients.list_refusals(self._wish.accepted)]
        result = f"{len(verdict.missing)} are missing" if verdict.missing else "nothing is missing"
        compared = f"A trial node of {now.new.version} was compared with {now.old.name} in {verdict.summary}: {result}."
        self._report(compared, *(f"{text}." for text in verdict.notices), *found.format_lines(), "")
        if not self._wish.stop_cluster:
            left = self._measure_left(self._require(step_notes.COPIED).log.end)
            self._report(self._describe_outage(left, min(left, CATCH_UP_BYTES)))  # the switch catches up first
        self._report(*clients.describe_clients())
        if problems and self._wish.stop_cluster:
            for line in self._progress.report:
                self._hosts.show(line)
            raise Refusal(problems)
        if not self._wish.stop_cluster:
            self._report(*clients.describe_changes(has_switched=False))
            self._report(*(self._describe_obstacles() or self._advise_on_switch(problems, clients)))
        return False

    def _list_losses(self, found: Assessment, verdict: comparison.Verdict) -> list[Problem]:
        accepted = self._wish.accepted
        problems = found.refuse(accepted)
        if verdict.missing and DIFFERS not in accepted:
            text = f"the trial node lacks what the old cluster has: {list_names(verdict.missing)}"
            again = Again({ACCEPT: join_list([*accepted, *(problem.code for problem in problems), DIFFERS])})
            remedy = Remedy("To go on nevertheless", again, discards="these events or groups")
            problems.append(Problem(DIFFERS, text, "Fix that on the old cluster, and prepare again", remedies=[remedy]))
        return problems

    def _choose_origin(self) -> MigrationNode:
        """Return the old node that this run has copied, unless it is no longer in sync."""
        origins, copied = self._list_origins(), self._require(step_notes.COPIED)
        return next((node for node in origins if node.name == copied.origin), origins[0])

    def _measure_left(self, copied_end: int) -> int:
        with self._hosts.open_source(self._choose_origin()) as source:
            return max(0, _list_running_log(source).end - copied_end)

    def _describe_outage(self, left: int, left_in_outage: int) -> str:
        nodes = self._now.new.nodes
        timings = [self._require(step_notes.TIMING.of(node.name)) for node in nodes if node.is_voter]
        rate = self._require(step_notes.COPIED).bytes_per_s / len(nodes)  # they share the controller's link
        outage_s, start_s = estimates.estimate_outage(timings, left_in_outage, rate), estimates.estimate_start(timings)
        return (
            f"Left to copy: {format_byte_size(left)}. Expected outage: about {format_duration(outage_s)}, of which the "
            f"server's start took {format_duration(start_s)} in the trial."
        )

    def _advise_on_switch(self, problems: t.Sequence[Problem], clients: applications.Applications) -> list[str]:
        if problems:
            lines = [f"- {problem.text} [{problem.code}]" for problem in problems]
            accepted = join_list([*self._wish.accepted, *(problem.code for problem in problems)])
            switch = Playbook(MIGRATE, {**self._now.switch.variables, ACCEPT: accepted})
            return [
                "It is NOT safe to switch:",
                *lines,
                f"Fix that, or switch and accept the loss: {switch}",
            ]
        accepted_before = {ACCEPT: join_list(self._wish.accepted)} if self._wish.accepted else {}
        switch = Playbook(MIGRATE, {**self._now.switch.variables, **accepted_before})
        return clients.advise_on_switch(switch)

    def _describe_obstacles(self) -> list[str]:
        lines = format_problem_lines(problem.facts() for problem in self._check_startable() if problem.where)
        return [f"The switch would be refused, because {self._now.new.name} could not start:", *lines] if lines else []

    def catch_up(self) -> bool:
        """Copy and index what was written meanwhile, until little is left or that no longer shrinks."""
        ends = {node.name: self._require(step_notes.COPIED).log.end for node in self._own}
        before = math.inf
        while CATCH_UP_BYTES < (left := self._measure_left(min(ends.values()))) <= before * _WORTHWHILE:
            origin, before = self._choose_origin(), left
            with self._hosts.open_source(origin) as source:
                for node in self._own:
                    copier = Copier(self._hosts, node, origin, source, is_outage=False)
                    ends[node.name] = copier.run(_list_running_log(source), verifies_all=False).end
            self._build_index()
        self._remember(step_notes.CAUGHT_UP.of(self._host), min(ends.values()))
        return before < math.inf

    def estimate(self) -> bool:
        left = self._measure_left(min(self._require(step_notes.CAUGHT_UP.of(host)) for host in self._now.new.hosts))
        self._hosts.show(self._describe_outage(left, left))
        return False


def _find_copied_end(usage: Usage) -> int:
    """Return how far a new node already has the old log."""
    if not usage.record:
        return 0
    return (usage.end or 0) if usage.record.fork is None else usage.record.fork


def _list_running_log(source: Source) -> Listing:
    """List the log of a running node. A scavenge or a truncation can make one attempt fail."""

    def attempt() -> Listing | SourceChanged:
        try:
            return source.list_log()
        except SourceChanged as error:
            return error

    found = wait_until(attempt, lambda it: isinstance(it, Listing), timeout_s=LISTING_S, longest_pause_s=2.0).last
    if isinstance(found, SourceChanged):
        raise found
    return found
