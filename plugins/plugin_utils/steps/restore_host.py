# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives the coordinator of a restore or a clone the operator's options, and the host of a running task."""

from __future__ import annotations

import contextlib
import os
import typing as t

from ...module_utils.cluster.gossip.types import GossipFacts, find_gossip
from ...module_utils.common.playbooks.table import Operation
from ...module_utils.database import identity
from ...module_utils.deploy.checks.all_machines import collect_preflight_results
from ...module_utils.host.coordination import Note
from ...module_utils.recovery.repository import settings
from ...module_utils.recovery.restore.steps import clone_steps, windows_steps
from ...module_utils.recovery.restore.steps.coordinator import RestoreCoordinator
from ...module_utils.recovery.restore.steps.planner import Refusal
from ...module_utils.recovery.restore.steps.request import RestoreRequest
from ...module_utils.recovery.restore.steps.run import RestoreRun
from ..common import admin_login, runs, terminal
from ..common.action import TaskFailure
from ..common.inventory_variables import Reader
from ..common.playbook_options import read_given
from ..common.remote import notes
from ..recovery import backup_choice, host_backups
from ..recovery.restore_transfers import RestoreTransfers
from . import report
from .backup_copies import WindowsCopies

if t.TYPE_CHECKING:
    from ...module_utils.config.plan_types import Cluster
    from ...module_utils.host.calls import P, R
    from ...module_utils.recovery.restore.steps.backup_search import Found, Search
    from ...module_utils.recovery.restore.steps.resumption import Nodes
    from ..common.step import Task

UNDO: Note[str] = Note("how to undo the restore")


class TaskHost:
    """Implements ``run.Host``."""

    def __init__(self, task: Task, request: RestoreRequest) -> None:
        self._task, self._request = task, request

    def call(self, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
        return self._task.call(function, *arguments, **keywords)

    def show(self, line: str) -> None:
        terminal.show(line)

    def show_plan(self, lines: t.Sequence[str]) -> None:
        gossip = self.read_gossip()
        if self._request.is_dry_run and self._request.report_path and gossip:
            report.publish(self._task, report.Report(gossip, lines, is_interim=True))
        else:
            report.tell(self._task, lines=list(lines))

    def find_backup(self, search: Search) -> Found:
        return backup_choice.find(search, self._request, self.read_nodes())

    def read_gossip(self) -> GossipFacts | None:
        return find_gossip(self._task.variables)

    def read_nodes(self) -> Nodes:
        looks = collect_preflight_results(self._task.plan["hosts"], self._task.variables["hostvars"])
        return identity.index_seen_nodes(looks)

    def read_cluster(self) -> Cluster:
        return t.cast("Cluster", self._task.read_authorities(dict(self._task.plan["cluster"])))

    def find_hold_owner(self) -> str:
        return runs.find_hold_owner(self._task.host)


def read_request(task: Task) -> RestoreRequest:
    """Read the options of the playbook; raise ConfigError for an invalid time or point."""
    given, inventory, plan = read_given(task.variables, task._templar), Reader.of(task), task.plan
    hosts, lost = [str(host) for host in task.variables["ansible_play_hosts_all"]], plan.get("lost", [])

    def read(variable: str) -> str:
        return str(inventory.read_if_defined(variable) or "")

    is_clone = Operation.of_playbook(task.variables["services_hold"]).traits.is_clone
    clone_of = read("eventstore_clone_of") if is_clone else ""
    copy = (notes.recall(clone_steps.COPY) or "") if clone_of else ""  # which is among this cluster's own backups
    original = "" if clone_of else read("eventstore_clone_of")
    return RestoreRequest(
        plan["cluster_name"],
        hosts=hosts,
        other_hosts=sorted({*plan["hosts"]} - {*hosts, *lost}),
        lost_hosts=list(lost),
        is_dry_run=task.is_dry_run,
        source_cluster=clone_of if clone_of and not copy else plan["cluster_name"],
        backup=given.read("backup_name") or "",
        until=host_backups.read_until(task),
        clone_of=clone_of,
        original=original if original and admin_login.has_own_users(plan) else "",
        clone_copy=copy,
        stop_cluster=given.read("stop_cluster") or "",
        restore_again=given.read("restore_again") or "",
        restore_discard=given.read("restore_discard") or "",
        fetch_directory=os.path.abspath(os.path.expanduser(read("eventstore_backup_fetch") or "backups")),
        list_command=read("eventstore_backup_list"),
        receive_command=read("eventstore_backup_receive"),
        repository=read(settings.LOCATION),
        repository_as_of=settings.read_as_of(given.read("repository_as_of") or ""),
        report_path=given.read("eventstore_report") or "",
    )


def open_run(task: Task, request: RestoreRequest | None = None) -> RestoreRun:
    """Return the restore as the host of a task sees it. ``request``: for a task that visits another host."""
    inventory = Reader.of_host(task.host, task.variables["hostvars"]) if request else Reader.of(task)
    request = request or read_request(task)
    task.shows_progress = True
    directory = str(inventory.read("eventstore_backup_dir") or "")
    return RestoreRun(request, task.plan, task.host, TaskHost(task, request), notes, directory)


def make_coordinator(task: Task, run: RestoreRun) -> RestoreCoordinator:
    """Return what does the steps of this run on its host."""
    transfers = RestoreTransfers(run, task)
    if run.request.clone_of:  # which the playbook refuses on Windows
        return (clone_steps.FirstHalf if run.request.prepares_clone else clone_steps.SecondHalf)(run, transfers)
    if run.is_windows:
        return windows_steps.WindowsCoordinator(run, transfers, WindowsCopies(task, run.request.fetch_directory))
    return RestoreCoordinator(run, transfers)


def coordinate(task: Task, run: RestoreRun, step: str) -> bool:
    """Let the coordinator do one step on this host, and tell whether that has changed anything."""
    with report_failures():
        has_changed = make_coordinator(task, run).run_step(step)
    while run.warnings:
        task.warn(run.warnings.pop(0))
    return has_changed


@contextlib.contextmanager
def tell_undo_on_failure() -> t.Iterator[None]:
    """Print once how to undo the restore if a step after the wait fails, because the summary then never comes."""
    try:
        yield
    except Exception:
        with notes.lock_note(UNDO.name):
            if line := notes.recall(UNDO):
                terminal.show(line)
                notes.keep(UNDO, "")
        raise


@contextlib.contextmanager
def report_failures() -> t.Iterator[None]:
    try:
        yield
    except Refusal as refusal:
        raise TaskFailure.of([it.facts() for it in refusal.problems], refusal.heading, refusal.remedies) from None
    except OSError as error:
        raise TaskFailure(f"{error.filename} on the controller: {error.strerror}") from None
