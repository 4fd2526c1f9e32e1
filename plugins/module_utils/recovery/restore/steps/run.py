# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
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
from ....host import calls
from ...repository import settings
from ..choice import target_choice
from ..choice.sources import REPOSITORY
from ..staging.blueprint import Blueprint
from ..stored.other_logs import OtherLog
from .plan import RestorePlan

if t.TYPE_CHECKING:
    from ....config.plan_types import NodePlan, Plan
    from ....host.coordination import Arguments, Hosts, Result, RunState
    from ..choice.candidates import Offer, Survey
    from ..choice.target_choice import HostLogs
    from ..choice.undo import Review
    from ..staging.costs import Cost
    from .planner import StagedFiles
    from .request import RestoreRequest

CONTROLLER = ""  # in place of the name of a host
_PLAN, _STAGED_CLONE = "restore plan", "restore staged clone"


class Comparison(t.TypedDict):
    """How the longest log of the nodes differs from the restored one."""

    shared: int | None  # the position up to which they are equal
    dropped: list[str]  # lines about the events that are lost
    applied: list[str]  # lines about the deletions that come back
    is_unerased: bool  # it is of the same database, and no scavenge or redaction has rewritten it


@dataclass
class HostReport:
    """What the steps of one host have found, for the later steps of all hosts. Only that host changes it.

    The first host also writes a report for CONTROLLER and one for REPOSITORY, which supply files as a host does.
    """

    # look
    clock: str = ""
    backups: list[Result] | None = None  # as es_backup_info lists them; None if the host has not answered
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


class RestoreRun:
    """One host's view of a restore, during one task. ``warnings``: those of the modules that it has run."""

    def __init__(
        self, request: RestoreRequest, cluster: Plan, host: str, hosts: Hosts, state: RunState, backup_directory: str
    ) -> None:
        """``cluster``: what the inventory says. ``backup_directory``: on this host; empty for the default."""
        self.request, self.cluster, self.host, self.hosts, self.state = request, cluster, host, hosts, state
        self.backup_directory = backup_directory
        self.nodes: list[NodePlan] = cluster["hosts"][host]["nodes"]
        self.warnings: list[object] = []
        self._reports: dict[str, HostReport] = {}

    @property
    def is_first_host(self) -> bool:
        """Whether this host also does the controller's part, and reports the errors that all hosts would have."""
        return self.host == self.request.hosts[0]

    @property
    def is_windows(self) -> bool:
        """Whether this host runs Windows, where only whole backups are restored."""
        return self.cluster["hosts"][self.host]["platform"] == "windows"

    # The state of the run

    def reset_state(self) -> None:
        """Begin with an empty report, and on the first host with no plan: a clone plans twice in one run."""
        for host in (self.host, CONTROLLER, REPOSITORY) if self.is_first_host else (self.host,):
            self._store_report(host, HostReport())
        if self.is_first_host:
            self.state.store(_PLAN, None)

    @functools.cached_property
    def plan(self) -> RestorePlan:
        """The plan or its draft. Raises ServiceError if there is none."""
        stored = self.state.load(_PLAN, is_required=True)
        if stored is None:
            raise _report_wrong_order("has no plan yet")
        fields: Result = {name: tuple(it) if isinstance(it, list) else it for name, it in stored.items()}
        return RestorePlan(**fields)

    def store_plan(self, plan: RestorePlan) -> None:
        """Replace the draft of the plan; raise ServiceError if a plan is already approved."""
        if self.state.load(_PLAN, is_required=True) and self.plan.is_approved:
            raise _report_wrong_order("has an approved plan, which cannot be changed")
        self.state.store(_PLAN, vars(plan))
        self.plan = plan

    def require_approved_plan(self) -> None:
        """Raise ServiceError unless the plan has passed all checks in a run that is no dry run."""
        if not self.plan.is_approved:
            raise _report_wrong_order("has no approved plan")

    def read_report(self, host: str) -> HostReport:
        """Return the report of a host, CONTROLLER or REPOSITORY; raise ServiceError if it is lost."""
        if host not in self._reports:
            is_required = host not in self.request.other_hosts  # which may be unreachable
            stored = self.state.load(f"restore report {host}", is_required=is_required)
            self._reports[host] = HostReport(**(stored or {}))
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
        self.state.store(f"restore report {host}", vars(report))
        self._reports[host] = report

    @property
    def surveys(self) -> dict[str, Survey]:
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
        self.state.store(f"restore waits {self.host}", waits)

    @property
    def waiting_hosts(self) -> list[str]:
        """The hosts that could not stage all their files. Raises ServiceError if one has not recorded its staging."""
        hosts = self.request.hosts if self.plan.must_stage else ()
        return [host for host in hosts if self.state.load(f"restore waits {host}", is_required=True)]

    def list_sources(self) -> dict[str, str]:
        """Return the packed blueprints by host, the nearest first. A copy of a backup without its index comes last."""
        reports = self.read_reports()
        files = self.plan.files or {host: report.blueprint for host, report in reports.items()}
        found = {host: files[host] for host in reports if files.get(host)}
        if self.request.point is not None:  # each node can keep its own index
            return found
        order = sorted(found, key=lambda host: not Blueprint.unpack(found[host]).indexed)
        return {host: found[host] for host in order}

    def read_staged_clone(self) -> dict[str, str]:
        """In the second half of a clone, return the packed blueprint of the files that one host has staged, by host."""
        return dict(self.state.load(_STAGED_CLONE) or {}) if self.request.clone_copy else {}

    @property
    def fetched_backup(self) -> Path:
        """Where the controller has the backup of the plan, if it has it."""
        return Path(self.request.fetch_directory, self.request.source_cluster, self.plan.backup)

    @property
    def is_backup_on_controller(self) -> bool:
        """Whether the backup of the plan is among the fetched ones."""
        return (self.fetched_backup / backup_manifest.MANIFEST).exists()

    # The modules

    def run_module(self, module: str, arguments: Arguments, *, check: bool = False) -> Result:
        """Run a module on this host and collect its warnings; raise ModuleFailed if it fails."""
        result = self.hosts.run(self.host, module, arguments, check=check)
        self.warnings += result.pop("warnings", ())
        return result

    def call(self, function: t.Callable[calls.P, calls.R], /, *given: calls.P.args, **named: calls.P.kwargs) -> calls.R:
        """Run a function on this host through es_cut, or raise ModuleFailed."""
        options = {"step": "call", "cluster": self.request.source_cluster, "call": calls.pack(function, given, named)}
        return calls.unpack(self.host, function, self.run_module("es_cut", options))

    @property
    def backup_option(self) -> Result:
        """The option with which a module finds the backups of this host."""
        return {"path": self.backup_directory} if self.backup_directory else {}

    @property
    def repository_option(self) -> str:
        """The file with the repository's settings on this host, which modules take as the option repository."""
        return settings.locate(self.cluster["hosts"][self.host])

    def name_node(self, node: NodePlan) -> str:
        """Return HOST/NODE for a node of this host."""
        return f"{self.host}/{node['name']}"

    def run_es_restore(self, node: NodePlan, state: str, *, check: bool = False, **options: object) -> Result:
        """Run the module es_restore for a node of this host, with the backup and the history of the plan."""
        arguments = {
            "name": self.name_node(node),
            "state": state,
            "backup": "",
            "data": node["options"]["Db"],
            "index": node["options"].get("Index"),
            "config": node["config"],
            "environment": node["environment"],
            "home": self.cluster["hosts"][self.host]["software"]["home"],
            "version": self.cluster["version"],
            "cluster": self.cluster["cluster"],
            **self.backup_option,
        }
        if state != "checked":  # which runs before there is a plan
            arguments |= {"backup": self.plan.backup, "history": self.plan.history or None}
        return self.run_module("es_restore", {**arguments, **options}, check=check)

    def build_delta_option(self, node: NodePlan, source_host: str, blueprint: str) -> Result:
        """Return the option delta of es_restore with which a node measures or stages files, deleting no data."""
        manager = self.cluster["hosts"][self.host]["manager"]
        return {
            "blueprint": blueprint,
            "is_local": source_host == self.host,
            "repository": self.repository_option if source_host == REPOSITORY else None,
            "verify": bool(self.plan.backup),  # a named backup may be meant as a repair
            "service": (manager or node)["service"],
            "only_kept": False,
            "discard": False,
            "discard_index": False,
        }

    def measure_node(self, node: NodePlan, sources: t.Mapping[str, str]) -> Cost | None:
        """Work out what the first of these sources costs a node; None if this restore has replaced its data already."""
        source_host = next(iter(sources))
        delta = self.build_delta_option(node, source_host, sources[source_host])
        explain(f"compares the files of node {node['name']} with those on {source_host or 'the controller'}")
        cost: Cost | None = self.run_es_restore(node, "copied", check=True, delta=delta).get("cost")
        if cost is None:
            explain(f"passes over node {node['name']}: an interrupted run has already restored it")
        return cost


def record_staged_clone(state: RunState, host: str, blueprint: str) -> None:
    """Keep the packed blueprint of a clone that a host has made of its draft, for the second half of the playbook."""
    state.store(_STAGED_CLONE, {host: blueprint})


def _report_wrong_order(problem: str) -> ServiceError:
    """Return the error for a playbook that runs the steps of a restore in the wrong order."""
    remedy = Remedy("To plan the restore from its first step", Again())
    return ServiceError(f"this run {problem}", where="es_restore_step", remedies=[remedy])
