# SPDX-License-Identifier: GPL-3.0-or-later
"""What one task of a restore works with: the request, the plan, the reports of all hosts, and its own host's nodes."""

from __future__ import annotations

import contextlib
import functools
import typing as t
from dataclasses import dataclass, field
from pathlib import Path

from ....common.errors import Again, Remedy, ServiceError
from ....common.explanations import explain
from ....database import backup_manifest
from ....host.coordination import Note, Notes
from ...backup import store
from ...repository import settings
from ..choice import target_choice
from ..choice.sources import REPOSITORY, LogQuery
from ..staging.blueprint import Blueprint
from ..stored.other_logs import OtherLog
from . import node_restore
from .node_restore import Order
from .plan import RestorePlan

if t.TYPE_CHECKING:
    from ....cluster.gossip.types import ClusterFacts
    from ....config.plan_types import Cluster, NodePlan, Plan
    from ....host.calls import P, R
    from ....host.coordination import Notebook, Result
    from ..choice.candidates import Offer, OfferSurvey
    from ..choice.target_choice import HostLogs
    from ..choice.undo import Review
    from ..staging.costs import Cost
    from .backup_search import Found, Search
    from .cut_task import Comparison
    from .planner import StagedFiles
    from .request import RestoreRequest
    from .resumption import Nodes

CONTROLLER = ""  # in place of the name of a host


class Host(t.Protocol):
    """The host of one task, and what the controller knows. See plugin_utils/steps/restore_host.py."""

    def call(self, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
        """Run a function on this host, which runs Linux, or raise ModuleFailed."""

    def show(self, line: str) -> None:
        """Print a line at once."""

    def show_plan(self, lines: t.Sequence[str]) -> None:
        """Print the plan. A dry run also writes it into the HTML report, if one is wanted."""

    def find_backup(self, search: Search) -> Found:
        """Decide which backup the operator means; raise ServiceError if that is in doubt."""

    def read_gossip(self) -> ClusterFacts | None:
        """Return the state of the running cluster; None if no task has asked for it."""

    def read_nodes(self) -> Nodes:
        """Return what preflight has found in the files of each node."""

    def read_cluster(self) -> Cluster:
        """Return the cluster with its CA certificates, so that a host can ask the nodes."""

    def find_hold_owner(self) -> str:
        """Return the owner as which this run holds the nodes of this host; empty if it holds none."""


@dataclass
class HostReport:
    """What the steps of one host have found, for the later steps of all hosts. Only that host changes it.

    The first host also writes a report for CONTROLLER and one for REPOSITORY, which supply files as a host does.
    """

    # look
    clock: str = ""
    backups: list[Result] | None = None  # as catalog.describe lists them; None if the host has not answered
    staged: dict[str, StagedFiles] = field(default_factory=dict)  # by node
    # survey
    logs: HostLogs | None = None
    # describe
    source: Offer | None = None  # the chosen log, which can be on another host
    target_lines: list[str] = field(default_factory=list)
    later: list[OtherLog] = field(default_factory=list)  # of the repository: its logs with events that are left out
    comparison: Comparison | None = None  # only on the host with the longest log
    blueprint: str = ""  # packed; empty if this host is no source
    source_errors: list[str] = field(default_factory=list)
    # measure
    costs: dict[str, Cost] = field(default_factory=dict)  # by node
    returning_deletions: list[str] = field(default_factory=list)
    # stage
    awaited_files: dict[str, list[str]] = field(default_factory=dict)  # to be relayed, by the host that has them
    refusal: Result | None = None  # the failure with which the step abandon ends the run
    missed_files: dict[str, list[str]] = field(default_factory=dict)  # that caused a refusal, by the source's host
    # relay
    scavenged_files: list[str] = field(default_factory=list)  # of this host's blueprint, replaced since it was made
    # review
    review: Review | None = None


_PLAN: Note[RestorePlan | None] = Note("restore plan")  # None from the first step until the draft
_REPORTS: Notes[HostReport] = Notes("restore report")
_WAITS: Notes[bool] = Notes("restore waits")  # by host: it still lacks files after the step stage
_STAGED_CLONE: Note[dict[str, str]] = Note("restore staged clone", lasts_for_playbook=True)


class RestoreRun:
    """One host's view of a restore, during one task. ``warnings``: for the result of that task."""

    def __init__(
        self, request: RestoreRequest, cluster: Plan, host: str, hosts: Host, state: Notebook, backup_directory: str
    ) -> None:
        """``cluster``: what the inventory says. ``backup_directory``: on this host; empty for the default."""
        self.request, self.cluster, self.host, self.hosts, self.state = request, cluster, host, hosts, state
        self.backup_directory = backup_directory
        self.nodes: list[NodePlan] = cluster["hosts"][host]["nodes"]
        self.warnings: list[str] = []
        self._reports: dict[str, HostReport] = {}

    @property
    def is_first_host(self) -> bool:
        """Whether this host also does the controller's part, and reports the errors that all hosts would have."""
        return self.host == self.request.hosts[0]

    @property
    def is_windows(self) -> bool:
        """Whether this host runs Windows, where only whole backups are restored."""
        return self.cluster["hosts"][self.host]["platform"] == "windows"

    def find_host_with_nodes(self, hosts: t.Iterable[str]) -> str:
        """Return the first of these hosts that has a database node; empty if none has."""
        return next((host for host in hosts if host != CONTROLLER and self.cluster["hosts"][host]["nodes"]), "")

    # The state of the run

    def reset_state(self) -> None:
        """Begin with an empty report, and on the first host with no plan."""
        for host in (self.host, CONTROLLER, REPOSITORY) if self.is_first_host else (self.host,):
            self._store_report(host, HostReport())
        if self.is_first_host:
            self.state.keep(_PLAN, None)

    @functools.cached_property
    def plan(self) -> RestorePlan:
        """The plan or its draft. Raises ServiceError if there is none."""
        stored = self.state.need(_PLAN)
        if stored is None:
            raise _report_wrong_order("has no plan yet")
        return stored

    def store_plan(self, plan: RestorePlan) -> None:
        """Replace the draft of the plan; raise ServiceError if a plan is already approved."""
        if self.state.need(_PLAN) and self.plan.is_approved:
            raise _report_wrong_order("has an approved plan, which cannot be changed")
        self.state.keep(_PLAN, plan)
        self.plan = plan

    def require_approved_plan(self) -> None:
        """Raise ServiceError unless the plan has passed all checks in a run that is no dry run."""
        if not self.plan.is_approved:
            raise _report_wrong_order("has no approved plan")

    def read_report(self, host: str) -> HostReport:
        """Return the report of a host, CONTROLLER or REPOSITORY; raise ServiceError if it is lost."""
        if host not in self._reports:
            read = self.state.recall if host in self.request.other_hosts else self.state.need  # it may be unreachable
            found = read(_REPORTS.of(host))
            self._reports[host] = found or HostReport()
        return self._reports[host]

    def read_reports(self) -> dict[str, HostReport]:
        """Return all reports by host: that of this host first, and those of the controller and the repository last."""
        hosts = [self.host, *self.request.hosts, *self.request.other_hosts, CONTROLLER, REPOSITORY]
        return {host: self.read_report(host) for host in hosts}

    @contextlib.contextmanager
    def update_report(self, host: str | None = None) -> t.Iterator[HostReport]:
        """Yield the report of this host, or of CONTROLLER or REPOSITORY, and store it afterwards."""
        host = self.host if host is None else host
        report = self.read_report(host)
        yield report
        self._store_report(host, report)

    def _store_report(self, host: str, report: HostReport) -> None:
        """Write a report for the later tasks, or raise ServiceError."""
        self.state.keep(_REPORTS.of(host), report)
        self._reports[host] = report

    @property
    def surveys(self) -> dict[str, OfferSurvey]:
        """Where the logs of each host and of the controller would be cut."""
        return {host: report.logs["survey"] for host, report in self.read_reports().items() if report.logs}

    @property
    def reviews(self) -> dict[str, Review]:
        """The set-aside logs of each host that has read them after the exchange."""
        return {host: review for host in self.request.hosts if (review := self.read_report(host).review)}

    def choose_target(self) -> target_choice.TargetChoice:
        """Choose the source from all surveys, unless the plan has one. All hosts make the same choice."""
        reports, plan = self.read_reports(), self.plan
        logs = {}
        for host in sorted(reports, key=lambda host: (host == CONTROLLER, host)):
            if found := reports[host].logs:
                logs[host] = found
        lines = list(reports[plan.source["machine"]].target_lines) if plan.source else []
        if not logs:  # with --limit
            return target_choice.TargetChoice(None, lines)
        if plan.source:
            return target_choice.add_longest_log(logs, None, lines, [])
        return target_choice.choose_target(
            logs,
            self.request.point,
            cluster=self.request.cluster,
            backup=plan.backup,
            history=plan.history,
            is_resumed=plan.is_resumed,
        )

    @property
    def may_search_offsite(self) -> bool:
        """Whether a source for a point is still to be chosen, and there is off-site storage that could have it."""
        request, plan = self.request, self.plan
        has_storage = request.repository or request.list_command
        return bool(has_storage and request.point and plan.reads_sources and not (plan.backup or plan.source))

    @property
    def may_replace_backup(self) -> bool:
        """Whether a named backup of the hosts is to be restored, and there is a repository that could have it too."""
        request, plan = self.request, self.plan
        return bool(request.repository and plan.backup and plan.reads_sources and not plan.source)

    def record_staging(self, *, waits: bool) -> None:
        """Tell the other hosts whether this one still lacks files after the step stage."""
        self.state.keep(_WAITS.of(self.host), waits)

    @property
    def waiting_hosts(self) -> list[str]:
        """The hosts that could not stage all their files. Raises ServiceError if one has not recorded its staging."""
        hosts = self.request.hosts if self.plan.must_stage else ()
        return [host for host in hosts if self.state.need(_WAITS.of(host))]

    @property
    def outside_sources(self) -> list[str]:
        """The hosts outside of --limit that have the backup."""
        return [host for host in self.plan.backup_hosts if host in self.request.other_hosts]

    def list_sources(self) -> dict[str, str]:
        """Return the packed blueprints by host, the nearest first. A copy of a backup without its index comes last."""
        reports = self.read_reports()
        files = self.plan.files or {host: report.blueprint for host, report in reports.items()}
        found = {host: files[host] for host in reports if files.get(host)}
        if self.request.point is not None:  # each node can keep its own index
            return found
        order = sorted(found, key=lambda host: not Blueprint.unpack(found[host]).indexed)
        return {host: found[host] for host in order}

    def record_staged_clone(self, blueprint: str) -> None:
        """Keep the packed blueprint of a clone that this host has made of its draft, for the second half."""
        self.state.keep(_STAGED_CLONE, {self.host: blueprint})

    def read_staged_clone(self) -> dict[str, str]:
        """In the second half of a clone, return the packed blueprint of the files that one host has staged, by host."""
        staged = self.state.recall(_STAGED_CLONE)
        return staged if staged and self.request.clone_copy else {}

    @property
    def fetched_backup(self) -> Path:
        """Where the controller has the backup of the plan, if it has it."""
        return Path(self.request.fetch_directory, self.request.source_cluster, self.plan.backup)

    @property
    def is_backup_on_controller(self) -> bool:
        """Whether the backup of the plan is among the fetched ones."""
        return (self.fetched_backup / backup_manifest.MANIFEST).exists()

    # The work on the host

    def call(self, function: t.Callable[P, R], /, *arguments: P.args, **keywords: P.kwargs) -> R:
        """Run a function on this host, or raise ModuleFailed."""
        return self.hosts.call(function, *arguments, **keywords)

    def locate_backups(self) -> LogQuery:
        """Return where this host has the backups of the source cluster."""
        return LogQuery(self.request.source_cluster, self.backup_directory or store.DIRECTORY)

    def query_logs(self) -> LogQuery:
        """Return the logs and backups of this host, and what is sought in them. A clone's copy ends at the point."""
        return self.locate_backups()._replace(
            data=[str(node["options"]["Db"]) for node in self.nodes],
            target=self.request.cluster,
            backup=self.plan.backup,
            until=None if self.request.clone_copy else self.request.until,
            version=self.cluster["version"],
        )

    @property
    def repository_settings(self) -> str:
        """The file with the repository's settings on this host."""
        return settings.locate(self.cluster["hosts"][self.host])

    def name_node(self, node: NodePlan) -> str:
        """Return HOST/NODE for a node of this host."""
        return f"{self.host}/{node['name']}"

    def locate_node(self, node: NodePlan) -> Order:
        """Return the order for a node of this host, as far as it is known before there is a plan."""
        return Order(
            self.name_node(node),
            self.cluster["cluster"],
            self.cluster["version"],
            data=str(node["options"]["Db"]),
            index=str(node["options"].get("Index") or ""),
            config=node["config"],
            home=self.cluster["hosts"][self.host]["software"]["home"],
            environment=node["environment"],
            path=self.backup_directory or store.DIRECTORY,
        )

    def order(self, node: NodePlan) -> Order:
        """Return the order for a node of this host, with the backup, the history and the facts of the plan."""
        seen = self.plan.seen.get(self.name_node(node))
        if seen and (owner := self.hosts.find_hold_owner()):  # this run has stopped it since
            seen = seen._replace(holder=owner)
        return self.locate_node(node)._replace(backup=self.plan.backup, history=self.plan.history, seen=seen)

    def order_stopped(self, node: NodePlan) -> Order:
        """Add what a node needs to make sure that it is stopped, before its data are touched."""
        return self.order(node)._replace(
            cluster=self.hosts.read_cluster(),
            hold_owner=self.hosts.find_hold_owner(),
            outvote=bool(self.request.lost_hosts),
        )

    def describe_source(self, source_host: str, blueprint: str) -> node_restore.Source:
        return node_restore.Source(
            blueprint,
            is_local=source_host == self.host,
            repository=self.repository_settings if source_host == REPOSITORY else "",
            verify=bool(self.plan.backup),  # a named backup may be meant as a repair
        )

    def measure_node(self, node: NodePlan, sources: t.Mapping[str, str]) -> Cost | None:
        """Work out what the first of these sources costs a node; None if this restore has replaced its data already."""
        source_host = next(iter(sources))
        source = self.describe_source(source_host, sources[source_host])
        service = (self.cluster["hosts"][self.host]["manager"] or node)["service"]
        explain(f"compares the files of node {node['name']} with those on {source_host or 'the controller'}")
        found = self.call(node_restore.measure, self.order(node), source, service)
        self.warnings += found.warnings
        if found.cost is None:
            explain(f"passes over node {node['name']}: an interrupted run has already restored it")
        return found.cost


def _report_wrong_order(problem: str) -> ServiceError:
    """Return the error for a playbook that runs the steps of a restore in the wrong order."""
    remedy = Remedy("To plan the restore from its first step", Again())
    return ServiceError(f"this run {problem}", where="playbook restore", remedies=[remedy])
