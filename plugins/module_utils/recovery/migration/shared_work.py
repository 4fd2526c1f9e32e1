# SPDX-License-Identifier: GPL-3.0-or-later
"""The work that the preparation of a migration and its outage have in common."""

from __future__ import annotations

import typing as t
import urllib.parse

from ...cluster.admin import projection_commands
from ...common.errors import EventStoreError, Problem, ServiceError
from ...deploy.upgrade.obstacles.log_checks import LogScan, scan_log
from ...host.coordination import ModuleFailed
from .. import overtaking
from . import comparison, refusals, situation, step_notes
from .comparison import Catalog
from .hosts import OLD, Answer, Hosts, HttpRequest, MigrationNode, Source
from .receiver import Usage
from .steps import Progress, Refusal

if t.TYPE_CHECKING:
    from ...cluster.admin.projections import Found
    from ...host.calls import P, R


class SharedWork:
    """One run, as the task of ``host`` sees it. Each step is a method that tells whether it has changed anything."""

    def __init__(self, progress: Progress, host: str, hosts: Hosts) -> None:
        now = progress.now
        self._now, self._wish, self._steps = now, progress.wish, progress.steps
        self._progress, self._host, self._hosts = progress, host, hosts
        self._remember, self._recall, self._require = progress.remember, progress.recall, progress.require
        self._old = {node.name: node for node in now.old.nodes}
        self._own = [node for node in (*now.old.nodes, *now.new.nodes) if node.host == host]

    def _report(self, *lines: str) -> None:
        """Add lines to those that the playbook prints at its end. Only one host of a step may call this."""
        self._remember(step_notes.REPORT, [*self._progress.report, *lines])

    def _call(self, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
        return self._hosts.call(self._host, function, *arguments, **keywords)

    def _require_not_overtaken(self) -> None:
        """Before a stop, raise ServiceError if another run has switched, returned or begun to since this one began.

        Such a run leaves its traces on every new node, so an old host asks the first of them. That one may be broken,
        which is a reason to go back. A rollback has only just looked at the hosts.
        """
        now = self._now
        own = [node for node in now.new.nodes if node.host == self._host]
        reached = [node for node in now.new.nodes if node.host not in self._wish.lost]
        for node in () if now.rollback else own or reached[:1]:
            files, record = self._hosts.locate(node), now.usage[node.name].record
            try:
                change = self._hosts.call(node.host, files.describe_change, node.holder, record)
            except (EventStoreError, ModuleFailed):
                if own:
                    raise
                return
            overtaking.refuse(change, node.name)

    def _stop_services(self) -> bool:
        has_changed = self._hosts.stop_services()
        self._remember(step_notes.IS_DOWN.of(self._host), True)
        return has_changed

    def _start_services(self) -> bool:
        self._remember(step_notes.IS_DOWN.of(self._host), False)
        return self._hosts.start_services()

    def _scan(self, node: MigrationNode, until: int | None = None) -> LogScan:
        files = self._hosts.locate(node)
        return self._call(scan_log, files.db, cache=files.scan_cache, until=until)

    def hold(self) -> bool:
        """Stop the new nodes, and look at their logs again: a client may have written since the run began."""
        self._require_not_overtaken()
        self._progress.note_stop(self._host)
        has_changed = self._stop_services()
        for node in self._own:
            was_held = node.migration is not None and not node.is_running
            usage = (
                self._now.usage[node.name] if was_held else self._call(self._hosts.locate(node).inspect, counts=True)
            )
            self._remember(step_notes.USAGE.of(node.name), usage)
        return has_changed

    def _recall_usage(self) -> dict[str, Usage]:
        return {name: self._recall(step_notes.USAGE.of(name)) or before for name, before in self._now.usage.items()}

    def _refuse_after_hold(self, problems: t.Sequence[Problem]) -> None:
        """Start the nodes again that this run has stopped, and refuse."""
        if problems:
            if all(node.is_running and not node.hold for node in self._own):
                try:
                    self._start_services()
                except (EventStoreError, ModuleFailed) as error:  # it must not take the place of the refusal
                    self._hosts.show(f"{self._host} was not started again: {error}")
            raise Refusal(problems)

    def _check_startable(self) -> list[Problem]:
        started = self._now.order(self._wish)[1]
        found = {host: self._recall(step_notes.OBSTACLE.of(host)) for host in started.hosts}
        with_logs = {host: found[host] or self._recall(step_notes.UNREADABLE.of(host)) for host in found}
        # A single log may only be waiting for its truncation, which the node does when it starts.
        if not started.can_spare([host for host in with_logs if with_logs[host]]):
            found = with_logs
        return list(refusals.check_startable(self._now, self._wish, list(filter(None, found.values()))))

    # -- the old cluster's answers -------------------------------------------------------------------------------------

    def _open_old_leader(self) -> t.ContextManager[Source]:
        leader = self._hosts.read_gossip(OLD, awaits_leader=True).leader
        if leader not in self._old:
            hint = "Switch that host off, so that another node is elected, and run the same command again"
            raise ServiceError("the host of the old leader does not answer", where=leader, hint=hint)
        return self._hosts.open_source(self._old[leader])

    def _read(self, leader: Source, paths: t.Sequence[str]) -> dict[str, Answer]:
        """Return the old leader's answers, by path. Raise an error unless each says what it has."""
        answers = dict(zip(paths, leader.ask([HttpRequest("GET", path) for path in paths])))
        for path, answer in answers.items():
            if answer.status == 401:
                hint = f"Set eventstore_admin_password for the group {self._now.old.group}, and eventstore_admin_user"
                problem = f"{self._now.old.name} refuses the password of its administrator for {path}"
                raise ServiceError(problem, hint=f"{hint} if that is not admin", codes=[situation.INVALID])
            if not comparison.are_decided({path: answer}):
                said = f"HTTP status {answer.status}" if answer.status else answer.body
                raise ServiceError(f"GET {path}: {said}", where=self._now.old.name, hint="Run the same command again")
        return answers

    def _read_catalog(self, leader: Source) -> Catalog:
        runs_projections = any(node.projections != "none" for node in self._old.values())  # else 3.4.0 never answers
        paths = [comparison.USERS, comparison.GROUPS, *([comparison.PROJECTIONS] if runs_projections else [])]
        return comparison.read_catalog(self._read(leader, paths))

    def _send_to_projections(self, leader: Source, command: str, names: t.Sequence[str]) -> dict[str, str]:
        """Enable or disable projections of the old cluster. Return the state of those that do not obey."""

        def read() -> Found:
            answer = leader.ask([HttpRequest("GET", comparison.PROJECTIONS)])[0]
            return comparison.read_projections(answer) if answer.status == 200 else None

        def send(name: str) -> None:
            leader.ask([HttpRequest("POST", f"/projection/{urllib.parse.quote(name, safe='')}/command/{command}")])

        return projection_commands.bring_about(command, names, read, send)
