# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbook migrate that stop one cluster and start the other, and the checks before them."""

from __future__ import annotations

import contextlib
import functools
import time
import typing as t

from ...cluster.admin import projection_commands
from ...common.errors import EventStoreError, Playbook, Problem, Remedy, ServiceError, join_list
from ...common.meter import format_duration
from ...common.untrusted_input import parse_json
from ...common.wait import wait_until
from ...database.gate import list_names
from ...deploy.plan.group import VARIABLE as GROUP
from ...deploy.upgrade.obstacles import catalog
from ...deploy.upgrade.obstacles.assessment import ACCEPT, assess
from ...host import activity
from ...host.coordination import ModuleFailed
from ...service.running.readiness import explain_opening
from ...service.starting.holds import MIGRATE
from . import applications, decision, failure_report, listing, old_logs, record, refusals, situation, step_notes
from .copying import Copier
from .hosts import NEW, OLD, HttpRequest, MigrationNode, Source, SourceChanged
from .later_events import Fork
from .listing import Listing
from .new_options import PROJECTIONS
from .shared_work import SharedWork
from .situation import BACK
from .steps import Refusal

_BLIND_WAITS = 30  # for old nodes whose work cannot be measured, which makes an hour
WORK_S = 30.0  # for an old node to show that it still works on opening its database


class Outage(SharedWork):
    """The switch and the way back, each of which is also the rollback of the other."""

    # -- the checks before a stop, in both directions ------------------------------------------------------------------

    def try_new(self) -> bool:
        lacks_copy = self._wish.is_dry_run and self._host in self._now.empty and self._now.phase == record.COPYING
        return not lacks_copy and self._try_start()

    def read_old(self) -> bool:
        for node in self._own:
            with self._hosts.open_source(node) as source:
                try:
                    log = source.list_log()
                except SourceChanged as error:
                    text = f"the log in {node.db} cannot be read: {error.problem}"
                    self._remember(step_notes.UNREADABLE.of(self._host), Problem("cannot-start", text, "", self._host))
                    continue
                shared = old_logs.find_shared_end(self._hosts, self._now, source) if self._now.fork else None
                self._remember(step_notes.OLD_LOG.of(node.name), old_logs.OldLog(log, shared))
        return False

    def try_old(self) -> bool:
        return self._try_start()

    def _try_start(self) -> bool:
        try:
            self._hosts.start_services(is_trial=True)
        except (EventStoreError, ModuleFailed) as error:
            self._remember(step_notes.OBSTACLE.of(self._host), Problem("cannot-start", str(error), "", self._host))
        return False

    def count(self) -> bool:
        now = self._now
        copy = next(node for node in now.new.nodes if node.host not in now.empty)
        self._remember(
            step_notes.FORK, Fork(now.fork, self._hosts.call(copy.host, self._hosts.locate(copy).list_epochs, now.fork))
        )
        for node in now.old.nodes:
            with self._hosts.open_source(node) as source:
                self._count_later_events(node, source)
                if self._may_hide_events(node, source):
                    self._remember(step_notes.COUNT.of(node.name), None)
        if "conclude" not in self._steps:
            self._report_old_events()
        return False

    def _count_later_events(self, node: MigrationNode, source: Source) -> None:
        count = source.count_later_events(self._require(step_notes.FORK))
        if count is None and not decision.may_old_have_run(self._now):  # then only a longer log is a sign of events
            count = 0
            with contextlib.suppress(SourceChanged):
                count = None if source.list_log().end > self._now.fork else 0
        self._remember(step_notes.COUNT.of(node.name), count)

    def _may_hide_events(self, node: MigrationNode, source: Source) -> bool:
        """Tell whether a log without later events may have others in the place of those that were copied."""
        if self._recall(step_notes.COUNT.of(node.name)) != 0 or not decision.may_old_have_run(self._now):
            return False
        return old_logs.find_shared_end(self._hosts, self._now, source) is None

    def _report_old_events(self) -> None:
        now = self._now
        if (count := refusals.count_old_events(now, self._recall_counts())) != 0:
            self._report(f"Since position {now.fork}, {refusals.describe_events(count, now.old, now.new)}.")

    def _recall_counts(self) -> dict[str, int | None]:
        return {name: self._recall(step_notes.COUNT.of(name)) for name in self._old}

    def approve(self) -> bool:
        problems = self._check_startable() if {"try_new", "try_old"} & set(self._steps) else []
        if "read_old" in self._steps and self._now.fork:
            problems += self._check_old_logs()
        if "count" in self._steps:
            problems += refusals.check_old_abandoned(self._now, self._recall_counts(), self._wish)
        if problems:
            raise Refusal(problems)
        if "try_new" in self._steps and not (self._now.rollback or self._wish.is_dry_run):
            for line in refusals.warn_of_way_back(self._now):
                self._hosts.show(line)
        return False

    def _check_old_logs(self) -> list[Problem]:
        now = self._now
        logs = {name: log for name in self._old if (log := self._recall(step_notes.OLD_LOG.of(name)))}
        end = old_logs.find_certain_end(now.old, logs)
        if end is not None and end < now.fork:
            line = f"The old log may end at position {end}, and the switch copied it up to {now.fork}."
            is_harmless = now.acknowledged is not None and end >= now.acknowledged
            self._report(f"{line} {'The rest was never acknowledged' if is_harmless else 'Keep the new data'}.")
        return list(refusals.check_old_logs(now, end, self._wish))

    # -- the switch ----------------------------------------------------------------------------------------------------

    @property
    def _projections(self) -> list[str]:
        return self._progress.projections

    def announce(self) -> bool:
        for node in self._own:
            survey = self._call(self._hosts.locate(node).announce, self._projections, self._find_outage_start())
            self._remember(step_notes.SURVEY.of(node.name), survey)
        return True

    def pause(self) -> bool:
        """Disable the projections, which makes each write a checkpoint. Otherwise they would replay old events."""
        if not self._projections:
            return False
        self._require_not_overtaken()
        with self._open_old_leader() as leader:
            late = self._send_to_projections(leader, projection_commands.DISABLE, self._projections)
        if late:
            problem = (
                f"these projections have not stopped within {projection_commands.TIMEOUT_S:g} s: {list_names([*late])}"
            )
            raise ServiceError(problem)
        return True

    def stop(self) -> bool:
        self._require_not_overtaken()
        for node in self._own:
            self._remember(step_notes.COUNT.of(node.name), None)  # it has run since
        self._progress.note_stop(self._host)
        has_changed = self._stop_services()
        for node in self._own:
            with self._hosts.open_source(node) as source:
                try:
                    self._remember(step_notes.LOG.of(node.name), source.list_log(is_stopped=True))
                except SourceChanged as error:
                    self._hosts.show(f"{node.name}: its log is left out, because {error.problem}")
                if "abandon_old" in self._steps:
                    self._count_later_events(node, source)
        return has_changed

    def abandon_old(self) -> bool:
        """Refuse if a client has written between the count and the stop."""
        problems = list(refusals.check_old_abandoned(self._now, self._recall_counts(), self._wish))
        if problems and self._now.new.can_take_writes:  # the old nodes must not start beside it
            raise Refusal(problems)
        self._refuse_after_hold(problems)
        return False

    def _find_outage_start(self) -> float:
        return self._progress.find_outage_start() or time.time()

    def _recall_logs(self) -> dict[str, Listing]:
        return {name: log for name in self._old if (log := self._recall(step_notes.LOG.of(name)))}

    def _choose_log(self) -> tuple[MigrationNode, Listing]:
        """Return the log that an election would choose. Any majority has one with every acknowledged event."""
        logs = self._recall_logs()
        if len(logs) < self._now.old.enough:
            raise ServiceError(
                f"only {len(logs)} old logs can be read, and {self._now.old.enough} are needed to have every event",
            )
        copied = self._recall(step_notes.COPIED)
        best = listing.rank(logs, preferred=copied.origin if copied else "")[0]
        return self._old[best], logs[best]

    def complete(self) -> bool:
        origin, log = self._choose_log()
        with self._hosts.open_source(origin) as source:
            for node in self._own:
                survey = self._recall(step_notes.SURVEY.of(node.name))
                Copier(self._hosts, node, origin, source, is_outage=True).run(log, verifies_all=False, survey=survey)
        if self._host == self._now.new.hosts[0]:
            self._report(f"Each new log was proved equal to that of {origin.name}, which ends at position {log.end}.")
        return True

    def _find_old_end(self) -> int:
        """Return the position at which the old log ends, as this run or an interrupted one has found it."""
        if "complete" in self._steps:
            return self._choose_log()[1].end
        return self._now.fork

    def _check_last_writes(self) -> list[str]:
        """Scan what was written since the rehearsal. This only informs, so it follows the outage, and cannot fail."""
        now, scan = self._now, None
        with contextlib.suppress(ModuleFailed):
            scan = self._scan(self._own[0], until=self._find_old_end())
        if scan is None:
            return ["The writes since the last rehearsal were not checked for findings."]
        lines = []
        for finding in assess(now.old.version, now.new.version, scan, new_index=True).findings:
            is_news = finding.needs_confirmation and finding.code not in self._wish.accepted
            if is_news or finding.obstacle is catalog.SUBSCRIPTION_SKIPS:
                lines.append(f"At the switch: {finding.problem().text} [{finding.code}]")
        return lines

    def claim_new(self) -> bool:
        """Hold the nodes that this run will start. Another run that holds them later then keeps it from doing so."""
        if not self._is_down():
            return False
        self._require_not_overtaken()
        return self._stop_services()

    def _is_down(self) -> bool:
        return any(node.hold or not node.is_running for node in self._own)

    def start(self) -> bool:
        if "complete" in self._steps:
            end = self._find_old_end()
            acknowledged = old_logs.find_acknowledged_end(self._now.old, self._recall_logs(), end)
            for node in self._own:
                self._call(self._hosts.locate(node).seal, end, self._find_outage_start(), acknowledged)
            return self._start_services()
        if self._host in self._now.empty:  # it must not vote before the others have a leader
            return False
        phase = record.FINISHED if self._now.has_finished else record.STARTED
        for node in self._own:  # all copies were proved before the first one was sealed
            known = self._now.usage[node.name].record
            if known and known.phase not in (record.STARTED, record.FINISHED):
                self._call(self._hosts.locate(node).reopen, phase, self._now.fork, self._find_outage_start())
        return self.release()

    def join(self) -> bool:
        return self._host in self._now.empty and self.release()

    def elect(self) -> bool:
        self._hosts.read_gossip(OLD if self._wish.is_back else NEW, awaits_leader=True)
        self._remember(step_notes.ELECTED_AT, time.time())
        return False

    def conclude(self) -> bool:
        now = self._now
        if not now.rollback:
            line, stopped_at = (
                f"{now.new.name} takes writes, and {now.old.name} stays down.",
                self._progress.find_outage_start(),
            )
            if stopped_at and ("complete" in self._steps or not (now.new.gossip.leader or now.has_finished)):
                line += f" The outage took {format_duration(self._require(step_notes.ELECTED_AT) - stopped_at)}."
            self._report(line)
        if "complete" in self._steps or not now.has_finished:  # else the operator may have changed them since
            self._report(*self._hosts.set_users())
            self._remember(step_notes.HAS_USERS, True)
            if self._projections:
                self._require_enabled(self._hosts.enable_projections(self._projections))
            self._report(*self._check_last_writes())
        if "count" in self._steps:
            self._report_old_events()
        if not now.rollback:
            self._report(*_warn_of_lost(now.old), f"To go back: {Playbook(MIGRATE, {BACK: 'true'})}")
            clients = self._recall(step_notes.APPLICATIONS) or applications.inspect(now, self._hosts)
            self._report(*clients.describe_changes(has_switched=True))
        return True

    def _require_enabled(self, late: t.Mapping[str, str]) -> None:
        """Report the projections that do not run. Fail if another attempt may start one.

        A query that faults on the new server may never work there. On the old one it has worked before.
        """
        old, is_back = self._now.old, self._wish.is_back
        self._remember(step_notes.DISABLED, list(late))
        waiting = [name for name, state in late.items() if is_back or not state.startswith("Faulted")]
        if not waiting or PROJECTIONS in self._wish.accepted:
            self._report(*projection_commands.describe_enabled(self._projections, late))
            return
        for line in self._progress.report:
            self._hosts.show(line)
        again = failure_report.build_command(self._now, self._wish)
        accept = Playbook(MIGRATE, {**again.variables, ACCEPT: join_list([*self._wish.accepted, PROJECTIONS])})
        retry = Remedy("To try once more", again)
        if any(late[name].startswith("Faulted") for name in waiting):  # after two quick elections (measured on 3.4.0)
            stop = Playbook("stop", {GROUP: old.group, "stop_cluster": old.name})
            purpose = "To clear the faults by a restart, which is a short outage"
            retry = Remedy(purpose, stop, Playbook("start", {GROUP: old.group}), again)
        states = list_names([f"{name} ({state})" for name, state in late.items()])
        remedies = [retry, Remedy("To leave them disabled", accept)]
        raise ServiceError(f"these projections were not enabled: {states}", codes=[PROJECTIONS], remedies=remedies)

    def update_jobs(self) -> bool:
        self._hosts.update_jobs()
        return False

    def finish(self) -> bool:
        return self._enter(record.FINISHED, self._projections)  # they stay disabled on the old cluster

    def _enter(self, phase: str, projections: t.Sequence[str]) -> bool:
        for node in self._own:
            self._call(self._hosts.locate(node).enter, phase, projections)
        return True

    # -- the way back --------------------------------------------------------------------------------------------------

    def release(self) -> bool:
        return self._is_down() and self._start_services()

    claim = claim_new

    def _check_abandoned(self) -> list[Problem]:
        if self._now.is_given_up or decision.has_stayed_down(self._now, self._now.new):
            return []
        return list(refusals.check_abandoned(self._now, self._recall_usage(), self._wish, is_held=True))

    def abandon(self) -> bool:
        self._refuse_after_hold(self._check_abandoned())
        return self._enter(record.RETURNING, self._now.projections)

    def resume(self) -> bool:
        if problems := self._check_abandoned():  # a rollback goes on even if no host has done the step before
            raise Refusal(problems)
        if self._host == self._now.old.hosts[0]:
            for line in decision.warn_of_consumers(self._now, self._recall_usage()):
                self._hosts.show(line)
        return self.release()

    def elect_old(self) -> bool:
        """Wait for a leader of the old cluster, and wait again as long as one of its nodes makes progress.

        An old server answers before it has opened its database. For example, a node that needs ten minutes for that
        outlasts the first wait. It gets further waits while it works, and one more when it has finished.
        """
        works = {name: activity.Work(functools.partial(self._read_usage, node)) for name, node in self._old.items()}
        waits, opening = 0, list[str]()
        while True:
            try:
                return self.elect()
            except (EventStoreError, ModuleFailed):
                waits += 1
                before, opening = opening, [name for name, node in self._old.items() if self._is_opening(node)]
                has_finished = bool(set(before) - set(opening))  # so the election may only just have begun
                if not (has_finished or self._may_be_working(opening, works, waits)):
                    raise
            if opening:
                self._hosts.show(f"These nodes are still opening their database: {', '.join(opening)}")

    def _may_be_working(self, names: t.Sequence[str], works: t.Mapping[str, activity.Work], waits: int) -> bool:
        """Tell whether one of these nodes works. If that cannot be measured, assume it for a limited time."""
        is_unmeasured = any(self._measure_work(self._old[name]) is None for name in names)
        return (is_unmeasured and waits < _BLIND_WAITS) or _are_working(works, names)

    @contextlib.contextmanager
    def _ask_in_time(self, node: MigrationNode) -> t.Iterator[Source]:
        """Connect to an old node with a time limit of its own, so that one that hangs does not end the step."""
        with self._hosts.limit_time(str), self._hosts.open_source(node) as source:
            yield source

    def _measure_work(self, node: MigrationNode) -> activity.Usage | None:
        with contextlib.suppress(EventStoreError, ModuleFailed), self._ask_in_time(node) as source:
            return source.measure_work()
        return None

    def _read_usage(self, node: MigrationNode) -> activity.Usage:
        return self._measure_work(node) or activity.Usage()

    def _is_opening(self, node: MigrationNode) -> bool:
        with contextlib.suppress(EventStoreError, ModuleFailed), self._ask_in_time(node) as source:
            info = parse_json(source.ask([HttpRequest("GET", "/info")])[0].body)
            return isinstance(info, dict) and bool(explain_opening(info))
        return False

    def conclude_return(self) -> bool:
        now, usage = self._now, self._recall_usage()
        if not now.rollback:
            self._report(f"{now.old.name} takes writes, and {now.new.name} stays down with its data.")
            self._report(*_warn_of_lost(now.new))
            self._report(
                "Point the applications or their DNS name at the old hosts, and restart them. The old passwords apply."
            )
            if (count := refusals.count_new_events(usage)) != 0:
                events = refusals.describe_new_events(now, count)
                self._report(f"Before that, {events}. {refusals.advise_to_export(now, usage)}")
        self._report(*decision.warn_of_consumers(now, usage))
        if now.projections:
            with self._open_old_leader() as leader:
                self._require_enabled(self._send_to_projections(leader, projection_commands.ENABLE, now.projections))
        elif not now.records and not now.rollback:
            self._report(f"No new host knows which projections the switch has stopped. Enable them on {now.old.name}.")
        return False

    def finish_return(self) -> bool:
        return self._enter(record.ABANDONED, [])


def _warn_of_lost(cluster: situation.Cluster) -> list[str]:
    hosts = ", ".join(cluster.silent)
    return [f"Nothing keeps {hosts} down. If such a host returns, run this command again."] if hosts else []


def _are_working(works: t.Mapping[str, activity.Work], names: t.Sequence[str]) -> bool:
    """Tell whether one of these nodes does a step of work soon."""

    def count_steps() -> float:
        return sum(works[name].count_steps() for name in names)

    enough = count_steps() + 1
    return (
        bool(names) and wait_until(count_steps, lambda steps: steps >= enough, timeout_s=WORK_S, longest_pause_s=5.0).ok
    )
