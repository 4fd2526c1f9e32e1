# SPDX-License-Identifier: GPL-3.0-or-later
# Private to this collection: may change in any release.
"""A restore or a clone, from top to bottom: gather, plan, confirm, execute.

schedule.py orders the steps, and none begins before the last has ended on all hosts. ``decide``,
``download``, ``approve`` and ``advise`` run on the first host only. A dry run ends after ``approve``. The services
are stopped before ``discard``, and started after ``replace``.

The decisions themselves are elsewhere in this package:

- whether to begin or resume, to delete old data, or to refuse: planner.py
- which log or backup is the source: target_choice.py and source_choice.py
- whether a node KEEPS A CHUNK or gets a copy: file_reuse.py, which staged_files.py carries out
"""

from __future__ import annotations

import dataclasses
import statistics
import typing as t

from ansible_collections.eventstore.cluster.plugins.module_utils.common.errors import (
    EventStoreError,
    Playbook,
    Problem,
    Remedy,
    ServiceError,
    read_problem,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.common.explanations import explain
from ansible_collections.eventstore.cluster.plugins.module_utils.database import move_aside
from ansible_collections.eventstore.cluster.plugins.module_utils.database.backup_manifest import BackupName
from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import format_time
from ansible_collections.eventstore.cluster.plugins.module_utils.database.restore_name import RestoreName
from ansible_collections.eventstore.cluster.plugins.module_utils.host.coordination import ModuleFailed, Result
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.repository.log_name import LogName
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore import (
    blueprint,
    costs,
    cut_task,
    planner,
    scavenged_sources,
    source_choice,
    target_choice,
    undo,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.candidates import Candidate
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.run import (
    CONTROLLER,
    Comparison,
    RestoreRun,
)
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored_files import CORRUPT
from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.stored_task import FoundPoint

if t.TYPE_CHECKING:
    from ansible_collections.eventstore.cluster.plugins.module_utils.cluster.gossip.types import ClusterFacts
    from ansible_collections.eventstore.cluster.plugins.module_utils.config.plan_types import NodePlan
    from ansible_collections.eventstore.cluster.plugins.module_utils.database.log.points import Point
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.candidates import Offer, Survey
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.plan import RestorePlan
    from ansible_collections.eventstore.cluster.plugins.module_utils.recovery.restore.resumption import Nodes

PLANNING_STEPS = ("look", "decide", "survey", "download", "describe", "measure", "approve")
EXECUTING_STEPS = (
    "draft",
    "stage",
    "relay",
    "receive",
    "abandon",
    "discard",
    "replace",
    "review",
    "advise",
    "finish",
    "tidy",
)
# In the state of the run, for the second half of a clone.
_SUMMARY, _NAMED_BACKUP = "restore summary", "restore named backup"


class Transfers(t.Protocol):
    """Moves files between the hosts and the controller, for the host of one task."""

    def require_relay_space(self, needed: int) -> None:
        """Raise ServiceError if so many bytes have to pass through the controller's disk, and do not fit there."""

    def stage(self, *, is_relayed: bool) -> bool:
        """Stage the files of each node that fit. Return False if some must first be relayed by the controller."""

    def delete_old_data_and_stage(self) -> None:
        """DELETE the data of each stopped node, and stage the files that did not fit beside them."""

    def relay(self) -> bool:
        """Copy to the controller the files of this host that other hosts wait for; return whether all were intact."""

    def remove_relayed(self) -> None:
        """Delete the relayed files from the controller."""

    def keep_backup(self, node: NodePlan) -> bool:
        """Copy the restored backup from the controller to this host's backups; else warn, and return False."""


class Observations(t.Protocol):
    """What the tasks before the steps have seen of the cluster."""

    def read_gossip(self) -> ClusterFacts | None:
        """Return the state of the running cluster; None if no task has asked for it."""

    def read_nodes(self) -> Nodes:
        """Return what es_preflight has found in the files of each node."""


class Summary(t.NamedTuple):
    """The ``lines`` about the target and the dropped events, and the position up to which the old log is ``shared``."""

    lines: list[str]
    shared: int | None


class RestoreCoordinator:
    """Does the steps for one host. Each step returns the result of its task."""

    def __init__(self, run: RestoreRun, transfers: Transfers, observations: Observations) -> None:
        """Prepare for one task. All that it knows of earlier tasks comes from ``run``."""
        self._run, self._request = run, run.request
        self._transfers, self._observations = transfers, observations

    def run_step(self, step: str) -> Result:
        """Do one step. Those that change a node run only with an approved plan."""
        if step not in PLANNING_STEPS:
            self._run.require_approved_plan()
        return getattr(self, step)() or {}

    # 1. Gather

    def look(self) -> None:
        """List this host's backups and staged files, and check that its nodes would keep restored data."""
        run, request = self._run, self._request
        run.reset_state()
        prepares_clone = request.clone_of and not request.clone_copy
        with run.update_report() as report:
            for node in () if request.other_hosts or prepares_clone else run.nodes:
                found = run.run_es_restore(node, "checked", options=node["options"], delta=self._staged_option)
                report.clock = found.get("clock", "")
                if "staged" in found:
                    report.staged[run.name_node(node)] = found["staged"]
            listed = run.run_module("es_backup_info", {"cluster": request.source_cluster, **run.backup_option})
            report.backups = listed["backups"]

    def decide(self) -> Result:
        """Find the backup, download it if it is off-site, and draft the plan of a new or resumed restore."""
        run, request = self._run, self._request
        planner.check_request(request, self._observations.read_gossip())
        if having := list(run.read_staged_clone()):
            backup: Result = {"name": request.clone_copy, "machines": having, "is_away": False, "problems": []}
        else:
            backup = self._find_backup(request.clone_copy or request.backup)
        named = self._read_named_backup() if request.clone_copy else backup["name"]
        staged, clocks = {}, []
        for report in run.read_reports().values():
            staged.update(report.staged)
            if report.clock:
                clocks.append(report.clock)
        now = statistics.median_low(clocks or [move_aside.now()])
        plan = planner.begin_or_resume(request, named, self._observations.read_nodes(), staged, now)
        if plan.must_stage and backup["problems"]:
            raise planner.Refusal("", problems=[read_problem(facts) for facts in backup["problems"]])
        plan = dataclasses.replace(
            plan, backup=backup["name"], backup_hosts=tuple(backup["machines"]), reads_sources=plan.must_stage
        )
        must_download, is_stored = plan.must_stage and backup["is_away"], bool(backup.get("is_stored"))
        if must_download and is_stored and self._can_restore_directly(plan.backup):
            plan, must_download = self._plan_with_repository(plan), False
        elif must_download and request.is_dry_run:
            plan = dataclasses.replace(plan, reads_sources=False)
        elif must_download:
            self._download_backup(plan.backup, is_stored=is_stored)
            plan = dataclasses.replace(plan, backup_hosts=(run.host,))
        run.store_plan(plan)
        run.state.store(_NAMED_BACKUP, named)
        explain(plan.explain_beginning())
        return {
            "changed": must_download,
            "history": plan.history,
            "is_begun": plan.is_resumed,
            "stages": plan.must_stage,
            "replaces": plan.must_replace,
            "backup": plan.backup,
            "named": named,
            "having": list(plan.backup_hosts),
            "previews": plan.reads_sources,
            "outside": [host for host in plan.backup_hosts if host in request.other_hosts],
        }

    def _can_restore_directly(self, name: str) -> bool:
        """Tell whether the nodes can get this backup of the repository without a copy of it on one host.

        A point inside a backup is searched for in such a copy.
        """
        return self._request.point is None or LogName.parse(name) is not None

    def _plan_with_repository(self, plan: RestorePlan) -> RestorePlan:
        """Return the plan with the repository as its source. With a point, the step download finds the source."""
        if self._request.point is not None:
            return dataclasses.replace(plan, backup="", backup_hosts=())
        return self._add_stored_log(dataclasses.replace(plan, backup_hosts=()), plan.backup)

    def _add_stored_log(self, plan: RestorePlan, name: str, warnings: t.Sequence[str] = ()) -> RestorePlan:
        """Describe a backup or a log of the repository, and return the plan with it as the source of all hosts."""
        description = self._read_repository("describe_stored", backup=name)["description"]
        description["lines"] += warnings
        if self._request.clone_of:
            draft = dataclasses.replace(blueprint.Blueprint.unpack(description["blueprint"]), is_draft=True)
            description["blueprint"] = draft.pack()
        self._run.record_stored_log(description)
        return dataclasses.replace(plan, stored_log=name)

    def _read_repository(self, step: str, **options: object) -> Result:
        """Run a step of es_cut that reads the repository from this host."""
        arguments = {"cluster": self._request.source_cluster, "target": self._request.cluster, "step": step}
        arguments |= {"repository": self._run.repository_option, "location": self._request.repository}
        return self._run.run_module("es_cut", {**arguments, "as_of": self._request.repository_as_of, **options})

    def _list_repository(self, wanted: str) -> Result | None:
        """List the repository's backups, unless there is none or a host has a good copy of the wanted one."""
        if not self._request.repository or (not wanted and self._request.point is not None):
            return None
        for report in self._run.read_reports().values():
            if any(backup["name"] == wanted and not backup["failed"] for backup in report.backups or ()):
                return None
        return self._read_repository("list_stored").get("stored")  # Windows has none

    def _read_named_backup(self) -> str:
        """Return the backup of the other cluster that the first half of this clone has copied."""
        return str(self._run.state.load(_NAMED_BACKUP, is_required=True))

    def _find_backup(self, wanted: str) -> Result:
        """Return what es_backup_find says of a name or of "latest". List the off-site backups only if needed."""
        run, request = self._run, self._request
        machines = {}
        for host in (*request.hosts, *request.other_hosts):
            backups = run.read_report(host).backups
            machines[host] = {} if backups is None else {"backups": backups}
        offsite = {}
        if request.list_command and wanted not in self._list_local_backups() and (wanted or request.point is None):
            offsite = self._list_offsite_backups()
        arguments = {
            "source": request.source_cluster,
            "backup": wanted,
            "until": request.until,
            "machines": machines,
            "away": offsite,
            "fetch": request.fetch_directory,
            "can_receive": bool(request.receive_command),
            "stored": self._list_repository(wanted),
        }
        return run.run_module("es_backup_find", arguments)

    def _list_local_backups(self) -> list[str]:
        """List the names of the backups that any host had when the run began."""
        names = []
        for report in self._run.read_reports().values():
            names += [backup["name"] for backup in report.backups or ()]
        return names

    def _list_offsite_backups(self) -> Result:
        """Run eventstore_backup_list on this host. The result has the names in ``away``."""
        arguments = {"cluster": self._request.source_cluster, "command": self._request.list_command}
        return self._run.run_module("es_backup_info", arguments)

    def _download_backup(self, name: str, *, is_stored: bool) -> None:
        """Add an off-site backup to those of this host: from the repository, or with eventstore_backup_receive."""
        run, request = self._run, self._request
        stored = {"repository": run.repository_option, "as_of": request.repository_as_of}
        source = stored if is_stored else {"command": request.receive_command}
        arguments = {"cluster": request.source_cluster, "backup": name, **source, **run.backup_option}
        run.run_module("es_backup_receive", arguments)

    def survey(self) -> None:
        """Find the point, or the end of the backup, in each log of this host and of the controller."""
        run = self._run
        if not run.plan.reads_sources or self._request.clone_copy:
            return
        found = self._run_es_cut("survey")
        if "survey" not in found:  # on Windows
            return
        with run.update_report() as report:
            report.logs = target_choice.HostLogs(survey=found["survey"], nodes=found["nodes"])
        if run.is_first_host:
            found = cut_task.survey(self._controller_options)
            with run.update_report(CONTROLLER) as report:
                report.logs = target_choice.HostLogs(survey=found["survey"], nodes=found["nodes"])

    def download(self) -> Result:
        """Get backups from off-site storage until a log has the point, or none is left that may help."""
        run, request = self._run, self._request
        downloaded: list[str] = []
        while request.point and not run.plan.backup and (refusal := self._explain_missing_point()):
            found = self._find_point_in_repository(refusal)
            if found.exact:
                run.store_plan(self._add_stored_log(run.plan, found.exact, found.warnings))
                break
            name = self._pick_download(refusal, request.point, found, downloaded)
            if not name:
                break
            is_stored = name == found.covering or name in found.backups
            if not (is_stored or request.receive_command):
                hint = f"{request.nothing_was_done} Off-site backup {name} may help: set eventstore_backup_receive"
                raise ServiceError(refusal.problem, hint=hint, codes=refusal.codes)
            needed = f"backup {name} is needed from off-site storage"
            run.hosts.show(f"No local log can be restored to {request.point}, so {needed}")
            if request.is_dry_run or not request.is_confirmed:  # a mistyped time must not fetch terabytes
                run.store_plan(dataclasses.replace(run.plan, reads_sources=False, offsite_backup=name))
                break
            self._download_backup(name, is_stored=is_stored)
            downloaded.append(name)
            self.survey()
        if request.point and request.repository and run.plan.reads_sources and not run.plan.backup:
            self._prefer_repository_with_more()
        return {"changed": bool(downloaded)}

    def _prefer_repository_with_more(self) -> None:
        """Restore from the repository if it has events that the chosen log lacks, as those dropped by a restore."""
        run = self._run
        target = None if self._explain_missing_point() else self._choose_target()
        if not (target and target.source):
            return
        if run.plan.is_resumed:
            if self._check_same_log(target):
                name = LogName.parse(self._find_stored_point().exact)
                if name and name.end == RestoreName.parse(run.plan.history).fork:
                    run.store_plan(self._add_stored_log(run.plan, str(name)))
        elif target.may_lack_events:
            try:
                self._plan_with_later_events(Candidate.parse(target.source["machine"], target.source))
            except ModuleFailed as error:
                run.warnings.append(f"The repository may have more events up to that time, but cannot be used: {error}")

    def _plan_with_later_events(self, local: Candidate) -> None:
        """Make the repository the source if its events follow those of a local log."""
        run, found = self._run, self._find_stored_point()
        if not found.has_more_than(local):
            return
        if not found.follows(local):
            run.warnings.append(
                "The repository has other events before that time: dropped by a restore, or possibly of the old site "
                f"after a promotion. To restore those instead, use backup_name={found.exact} without restore_until"
            )
            return
        end = format_time(local.record_before.time + 1)
        fallback = f"The hosts lack the last of these events. To restore only what they have, use restore_until={end}"
        plan = self._add_stored_log(run.plan, found.exact, [*found.warnings, fallback])
        if run.read_stored_log()["kept"]["last"] != local.offer["kept"]["last"]:  # else it has only more elections
            run.store_plan(plan)

    def _check_same_log(self, target: target_choice.TargetChoice) -> Problem | None:
        """Return a problem if a resumed restore to a time would go on with other events."""
        run, point = self._run, self._request.point
        if not (run.plan.is_resumed and point and point.is_time and (target.source or run.plan.stored_log)):
            return None
        kept = (target.source or run.read_stored_log())["kept"]
        surveys = {host: report.logs["survey"] for host, report in run.read_reports().items() if report.logs}
        return target_choice.check_same_log(surveys, run.plan.history, kept, is_in_doubt=target.may_lack_events)

    def _find_stored_point(self) -> FoundPoint:
        """Look for the point in the segments of the repository."""
        return FoundPoint(**self._read_repository("find_stored_point", until=self._request.until)["found"])

    def _find_point_in_repository(self, refusal: ServiceError) -> FoundPoint:
        """Look for the point in the repository, if there is one and it can resolve the refusal of the local logs."""
        request = self._request
        may_help = {source_choice.NOT_IN_LOG, source_choice.SCAVENGED}.intersection(refusal.codes)
        if not (request.repository and may_help and request.point) or request.point.aside:
            return FoundPoint()
        return self._find_stored_point()

    def _pick_download(self, refusal: ServiceError, point: Point, found: FoundPoint, downloaded: list[str]) -> str:
        """Return the off-site backup to try next, or "". If none is left, raise why the repository lacks the point."""
        local = [*self._list_local_backups(), *downloaded]
        if found.covering and found.covering not in local:
            return found.covering
        offsite = [*found.backups, *(self._list_offsite_backups()["away"] if self._request.list_command else ())]
        name = source_choice.pick_download(refusal.codes, point, offsite, local)
        if found.problem and not name:
            stored = read_problem(found.problem)
            text = f"{stored.text}. On the hosts, {refusal.problem}"
            raise ServiceError(text, hint=self._request.nothing_was_done, codes=refusal.codes, remedies=stored.remedies)
        return name

    def _explain_missing_point(self) -> ServiceError | None:
        """Return the reason why no surveyed log has the point; None if one has it."""
        try:
            self._choose_target()
        except ServiceError as refusal:
            return refusal
        return None

    # 2. Plan

    def describe(self) -> None:
        """Choose the source, count the events that are dropped, and list the files that this host can supply."""
        run = self._run
        if not run.plan.reads_sources or run.is_windows:
            return
        try:
            target = self._choose_target()
            if problem := self._check_same_log(target):
                raise ServiceError.of(problem)
        except EventStoreError:
            if run.is_first_host:
                raise
            return  # the first host reports the same error, and so ends the run
        for reason in target.reasons if run.is_first_host else ():
            explain(reason)
        with run.update_report() as report:
            report.source, report.target_lines = target.source, target.lines
            if target.longest and target.longest.host == run.host:
                offer = target.source or {"kept": run.read_stored_log()["kept"]}
                found = self._run_es_cut("compare", data=[target.longest.directory], offer=offer)
                report.comparison = Comparison(
                    shared=found["shared"], dropped=found["dropped"], applied=found["applied"]
                )
        if run.plan.stored_log:
            return
        self._describe_source(run.host, target.source)
        if run.is_first_host:
            self._describe_source(CONTROLLER, target.source)

    def _choose_target(self) -> target_choice.TargetChoice:
        """Choose the source from all surveys. Each host has them in the same order, and so makes the same choice."""
        reports, plan = self._run.read_reports(), self._run.plan
        logs = {}
        for host in sorted(reports, key=lambda host: (host == CONTROLLER, host)):
            if found := reports[host].logs:
                logs[host] = found
        if plan.stored_log:
            lines = self._run.read_stored_log()["lines"]
            if not logs:  # with --limit
                return target_choice.TargetChoice(None, lines)
            return target_choice.add_longest_log(logs, None, lines, [])
        if not logs:
            return target_choice.TargetChoice(None, [])
        return target_choice.choose_target(
            logs,
            self._request.point,
            cluster=self._request.cluster,
            backup=plan.backup,
            history=plan.history,
            is_resumed=plan.is_resumed,
        )

    def _describe_source(self, host: str, source: Offer | None) -> None:
        """Report the blueprint of this host or the controller, if it has the backup or a log equal to the source."""
        run, offers = self._run, []
        if self._request.point is not None and not self._request.clone_copy:
            logs = run.read_report(host).logs
            if source and logs:
                offers = planner.list_equal_offers(source, logs["survey"], run.plan.history)
            is_source, wanted = bool(offers), "an equally intact log that gives the same events as the chosen one"
        else:
            is_source = run.is_backup_on_controller if host == CONTROLLER else host in run.plan.backup_hosts
            wanted = f"backup {run.plan.backup}"
        subject = "the controller" if host == CONTROLLER else "this host"
        if not is_source:
            explain(f"{subject} supplies no files: it does not have {wanted}")
            return
        if host == CONTROLLER:
            found = blueprint.describe({**self._controller_options, "offers": offers})
        elif staged := run.read_staged_clone():
            found = {"blueprint": staged[host], "errors": []}
        else:
            found = self._run_es_cut("describe", offers=offers)
        with run.update_report(host) as report:
            report.blueprint = found["blueprint"]
            report.source_errors = [f"{host or 'controller'}: {error}" for error in found["errors"]]
        if found["blueprint"]:
            explain(f"{subject} can supply files: it has {wanted}")

    def measure(self) -> Result:
        """Work out what each node of this host keeps, reads and transfers, and how much space it needs."""
        run, request = self._run, self._request
        sources = run.list_sources()
        if sources and run.nodes:
            order = ", then ".join(host or "the controller" for host in sources)
            explain(f"takes missing files from {order}: the nearest first, and a backup without its index last")
        with run.update_report() as report:
            for node in run.nodes:
                if sources and (cost := run.measure_node(node, sources)):
                    report.costs[run.name_node(node)] = cost
                    self._transfers.require_relay_space(cost["transfer"])
                elif run.is_windows and request.is_dry_run and run.plan.reads_sources and self._is_backup_at_hand:
                    run.run_es_restore(node, "copied", fetch=request.fetch_directory)
            if request.clone_of:
                run.warnings.clear()  # of the other cluster's passwords, which the clone replaces
            report.returning_deletions = self._list_returning_deletions()
        return {"changed": request.is_dry_run and run.plan.must_replace}

    def _list_returning_deletions(self) -> list[str]:
        """List the deletions that the restore brings back, if the source is here and another host compared the logs."""
        run = self._run
        for host, report in run.read_reports().items():
            source, comparison = report.source, report.comparison
            if not (source and comparison and comparison["applied"]) or source["machine"] == host:
                continue
            options = {"offer": source, "shared": comparison["shared"]}
            if source["machine"] == run.host:
                return list(self._run_es_cut("list_applied", **options)["lines"])
            if source["machine"] == CONTROLLER and run.is_first_host:
                return list(cut_task.list_applied({**self._controller_options, **options})["lines"])
        return []

    # 3. Confirm

    def approve(self) -> Result:
        """Complete the plan and show it. Refuse it, or freeze it, which permits the deletions that it names."""
        run, request = self._run, self._request
        reports = run.read_reports()
        unused_sources = self._require_usable_source()
        work = {host: report.costs for host, report in reports.items() if report.costs}
        source = next((report.source for report in reports.values() if report.source), None)
        if request.clone_copy:  # the first half of the clone has shown it
            summary, preview = Summary(*run.state.load(_SUMMARY, is_required=True)), unused_sources
        else:
            summary = self._summarize_target()
            preview = [*unused_sources, *summary.lines]
            run.state.store(_SUMMARY, summary)

        plan = dataclasses.replace(run.plan, preview=(*preview, *costs.format_costs(work)), facts=tuple(summary.lines))
        plan = planner.choose_data_to_delete(request, plan, work)
        planner.require_confirmation(request, plan)
        plan = planner.add_fork_to_name(plan, work)
        to_do = planner.list_to_do(request, plan, work, source, summary.shared)
        run.store_plan(dataclasses.replace(plan, to_do=tuple(to_do), is_approved=not request.is_dry_run))

        self._show_plan()
        worker = self._choose_clone_host(source)
        return {
            "lines": plan.format_lines(),
            "outcome": self._build_outcome(),
            "offer": source,
            "discards": list(plan.delete_data_on),
            "worker": worker,
            "stored": plan.stored_log,
            "draft": self._outline_draft() if worker and worker not in plan.delete_data_on else "",
        }

    def _require_usable_source(self) -> list[str]:
        """Return a line for each source that could not be read; raise ServiceError if that leaves none."""
        reports, errors = self._run.read_reports().values(), []
        for report in reports:
            errors += report.source_errors
        if errors and not any(report.blueprint for report in reports):
            remedies = [Remedy("To list the backups", Playbook("backups"))]
            if not self._run.plan.backup:
                remedies.append(Remedy("To repair the nodes first", Playbook("repair")))
            text = "\n".join([f"{self._request.nothing_was_done} No usable source was found:", *errors])
            raise ServiceError(text, codes=[CORRUPT], remedies=remedies)
        return [f"Not used: {error}" for error in errors]

    def _summarize_target(self) -> Summary:
        """Combine what the hosts have found about the target, the dropped events and the deletions that return."""
        reports = self._run.read_reports().values()
        target = next((report.target_lines for report in reports if report.target_lines), [])
        comparison = next((report.comparison for report in reports if report.comparison), None)
        if comparison is None:
            return Summary(target or self._explain_missing_preview(), self._find_shared_end_of_interrupted_run())
        deletions = next((report.returning_deletions for report in reports if report.returning_deletions), [])
        return Summary([*target, *comparison["dropped"], *(deletions or comparison["applied"])], comparison["shared"])

    def _explain_missing_preview(self) -> list[str]:
        """Say why the dropped events are not known."""
        plan = self._run.plan
        if not plan.must_stage:
            return [f"Finishing the interrupted restore {plan.history}"]
        if plan.offsite_backup:
            return [f"Backup {plan.offsite_backup} is not downloaded yet, so the dropped events are not known"]
        if not plan.reads_sources:
            return ["A dry run downloads nothing, so the dropped events and the space needed are not known"]
        return ["On Windows, the dropped events are not listed"] if self._run.is_windows else []

    def _find_shared_end_of_interrupted_run(self) -> int | None:
        """Return the position up to which an interrupted run found the old and new logs equal; None if unknown."""
        shared = 0
        for report in self._run.read_reports().values():
            for staged in report.staged.values():
                if staged["history"] == self._run.plan.history:
                    shared = max(shared, staged["shared"])
        return shared or None

    def _show_plan(self) -> None:
        """Print the plan. A dry run also writes it into the HTML report, if one is wanted."""
        arguments: Result = {"outcome": self._run.plan.format_lines()}
        gossip = self._observations.read_gossip()
        if self._request.is_dry_run and self._request.report_path and gossip:
            arguments |= {"gossip": gossip, "path": self._request.report_path}
        self._run.run_module("es_report", arguments)

    def _build_outcome(self, *more_to_do: str) -> Result:
        """Return what the playbook prints at its end, and writes into the HTML report."""
        plan, title = self._run.plan, "Clone" if self._request.clone_of else "Restore"
        return {"title": title, "facts": list(plan.facts), "to_do": [*plan.to_do, *more_to_do]}

    def _choose_clone_host(self, source: Offer | None) -> str:
        """Choose the host on which a clone prepares its copy, near the source; empty if this run prepares none."""
        run, has_point = self._run, self._request.point is not None
        if not run.plan.reads_sources or ((has_point or run.plan.stored_log) and self._request.is_dry_run):
            return ""
        if run.plan.stored_log:  # first the hosts on which it fits beside the old data
            return self._find_host_with_nodes(sorted(self._request.hosts, key=run.plan.delete_data_on.__contains__))
        preferred = [source["machine"]] if has_point and source else run.plan.backup_hosts
        return self._find_host_with_nodes([*preferred, *self._request.hosts])

    def _outline_draft(self) -> str:
        """Return the packed blueprint of a clone's draft without its files, for es_clone; empty if there is none."""
        if not (self._run.plan.stored_log and self._request.clone_of):
            return ""
        draft = blueprint.Blueprint.unpack(self._run.read_stored_log()["blueprint"])
        return dataclasses.replace(draft, pieces={}, stored=None).pack()

    # 4. Execute

    def draft(self) -> Result:
        """For a clone, stage the repository's log. A host that lacks the room gets it later from the chosen one.

        If no host has the room, the chosen one adds the log to its backups: the users change before data are deleted.
        """
        run = self._run
        if run.host not in run.plan.delete_data_on:
            return self._stage(is_relayed=False)
        if run.host != self._choose_clone_host(None):
            return {}
        self._download_backup(run.plan.stored_log, is_stored=True)
        return {"changed": True}

    def stage(self) -> Result:
        """Build the new database beside the old one, while the nodes run. ``waits``: the relay tasks have to run."""
        return self._stage(is_relayed=False)

    def relay(self) -> None:
        """Copy to the controller what hosts without an OpenSSH stream need from this host."""
        run = self._run
        if not run.is_windows:
            if self._find_refusal() or not self._transfers.relay():
                self._find_scavenged_files()
        elif not self._find_refusal() and run.host == run.plan.backup_hosts[0]:
            any_node = run.cluster["hosts"][self._find_host_with_nodes(run.cluster["hosts"])]["nodes"][0]
            run.run_es_restore(any_node, "fetched", fetch=self._request.fetch_directory)

    def _find_scavenged_files(self) -> None:
        """Report the chunks that this host was to supply from a node's log, and that a scavenge has replaced since."""
        run = self._run
        packed = run.read_report(run.host).blueprint
        if not packed or run.plan.backup or not run.nodes:
            return
        delta = {"blueprint": packed, "list_scavenged": True}
        try:
            found = run.run_es_restore(run.nodes[0], "copied", check=True, delta=delta)
        except ModuleFailed:  # this only improves a message, and must not keep the hosts from cleaning up
            return
        with run.update_report() as report:
            report.scavenged_files = found.get("scavenged", [])

    def receive(self) -> Result:
        """Stage the files that were relayed to the controller."""
        return {} if self._find_refusal() else self._stage(is_relayed=True)

    def _stage(self, *, is_relayed: bool) -> Result:
        """Stage the files of this host's nodes. Corruption or a full disk is left to ``abandon``, so all clean up."""
        run = self._run
        if run.is_windows:
            return self._stage_whole_backup(is_relayed=is_relayed)
        try:
            return {"changed": True, "waits": not self._transfers.stage(is_relayed=is_relayed)}
        except (ServiceError, ModuleFailed) as error:
            failure = error.result if isinstance(error, ModuleFailed) else error.facts()
            if run.plan.is_resumed or not {CORRUPT, costs.NO_SPACE}.intersection(failure.get("codes", ())):
                raise
        with run.update_report() as report:
            report.refusal = {key: failure[key] for key in ("msg", "codes", "remedies") if key in failure}
        return {"changed": True, "waits": True}

    def _stage_whole_backup(self, *, is_relayed: bool) -> Result:
        """Stage all files of the backup on a Windows host, once that host or the controller has it."""
        if not (is_relayed or self._is_backup_at_hand):
            return {"changed": False, "waits": True}
        for node in self._run.nodes:
            self._run.run_es_restore(node, "copied", fetch=self._request.fetch_directory)
        return {"changed": True, "waits": False}

    def _find_refusal(self) -> Result | None:
        """Return the failure of a host that could not stage its files; None if all could. A lost report is an error."""
        return next((report.refusal for report in self._run.read_reports().values() if report.refusal), None)

    def abandon(self) -> Result | None:
        """If any host has refused to stage its files, delete the staged files of this one, and fail."""
        refusal = self._find_refusal()
        if refusal is None:
            return None
        for node in self._run.nodes:
            self._run.run_es_restore(node, "copied", delta={"abandon": True})
        if self._run.is_first_host:
            self._transfers.remove_relayed()
        return {**(self._blame_scavenge() or refusal), "failed": True}

    def _blame_scavenge(self) -> Result | None:
        """Return the failure that names a scavenge, if one has replaced files that a host could not get; else None."""
        reports = self._run.read_reports()
        replaced = {host: report.scavenged_files for host, report in reports.items()}
        for host in self._request.hosts:
            if error := scavenged_sources.report_scavenge(reports[host].missed_files, replaced):
                return error.facts()
        return None

    def _require_no_refusal(self) -> None:
        """Raise ModuleFailed if a host could not stage its files. A copy of the playbook of 2.4.0 lacks ``abandon``."""
        if refusal := self._find_refusal():
            text = f"The nodes are stopped, and still have their old data: {refusal['msg']}"
            raise ModuleFailed({**refusal, "msg": text, "failed": True})

    def discard(self) -> Result:
        """DELETE the old data of this host's stopped nodes if the plan says so, and stage the rest of the backup."""
        self._require_no_refusal()
        run = self._run
        if run.host not in run.plan.delete_data_on:
            return {}
        run.hosts.show(f"{run.host}: deleting the old data, then copying the backup")
        self._transfers.delete_old_data_and_stage()
        return {"changed": True}

    def replace(self) -> Result:
        """Move the data of this host's stopped nodes to before-restore-TIME, and the staged files into their place."""
        self._require_no_refusal()
        changed, has_lost_hosts = False, bool(self._request.lost_hosts)
        for node in self._run.nodes:
            result = self._run.run_es_restore(node, "restored", outvote=has_lost_hosts, delta=self._staged_option)
            changed |= result["changed"]
        return {"changed": changed}

    def review(self) -> None:
        """Describe the logs that were set aside on this host. Only now do they have the last events."""
        run = self._run
        if not run.nodes or self._request.other_hosts or run.is_windows:
            return
        with run.update_report() as report:
            try:
                report.review = self._run_es_cut("review")["review"]
            except ModuleFailed as failed:  # the restore itself has succeeded
                unread: Survey = {"offers": [], "unread": [f"{run.host}: {failed}"], "ambiguous": [], "histories": []}
                report.review = undo.Review(survey=unread, replaced=self._data_directories)

    def advise(self) -> Result:
        """Complete the outcome with the command that undoes the restore, or the reason why there is none."""
        run, request = self._run, self._request
        if request.other_hosts:
            line = "There is nothing to undo: the other nodes give these all later events again."
            return {"outcome": self._build_outcome(line), "undo": ""}
        if run.is_windows:
            found = undo.Undo(obstacle="on Windows, no playbook reads the old data in before-restore-TIME")
        else:
            reviews = {}
            for host in request.hosts:
                if review := run.read_report(host).review:
                    reviews[host] = review
            found = undo.find(reviews)
        lines = undo.format_undo(found, request.cluster, request.lost_hosts)
        return {"outcome": self._build_outcome(*lines), "undo": found.name}

    def finish(self) -> Result:
        """Record the end of the restore, and delete the derived backups and relayed files that only it has needed."""
        run, request, changed = self._run, self._request, False
        for node in () if request.other_hosts else run.nodes:
            changed |= run.run_es_restore(node, "finished")["changed"]
        # A clone derives a backup for its point, and so did the restores of 2.3.0.
        backups = run.read_report(run.host).backups or ()
        has_derived_backups = any(BackupName.parse(backup["name"]).is_cut for backup in backups)
        if request.point is not None and (request.clone_of or has_derived_backups):
            with run.state.lock("restore cuts"):  # hosts may share the directory
                self._run_es_cut("remove", cluster=request.clone_of or request.cluster, fetch=request.fetch_directory)
        if run.is_first_host:
            self._transfers.remove_relayed()
            if request.restore_again and not run.plan.must_replace:
                raise planner.Refusal(
                    "restore_again was given, but this run has only finished the interrupted restore "
                    f"{run.plan.history}. The cluster is healthy, and has all events written since. Run the "
                    "playbook again only if you want to take these away."
                )
        return {"changed": changed}

    def tidy(self) -> Result:
        """Delete a before-restore-TIME without data, and let one host keep a backup that only the controller has."""
        run, request, changed = self._run, self._request, False
        review = run.read_report(run.host).review
        for node, old_log in zip(run.nodes, review["replaced"] if review else ()):
            if not old_log:
                changed |= run.run_es_restore(node, "finished", delta={"room_for": 0})["changed"]
        is_whole_backup = request.point is None and not (request.clone_of or run.is_windows)
        is_only_on_controller = is_whole_backup and not run.plan.backup_hosts and run.is_backup_on_controller
        if is_only_on_controller and run.host == self._find_host_with_nodes(request.hosts):
            changed |= self._transfers.keep_backup(run.nodes[0])
        return {"changed": changed}

    # Shared by the steps

    def _find_host_with_nodes(self, hosts: t.Iterable[str]) -> str:
        """Return the first of these hosts that has a database node; empty if none has."""
        return next((host for host in hosts if host != CONTROLLER and self._run.cluster["hosts"][host]["nodes"]), "")

    @property
    def _is_backup_at_hand(self) -> bool:
        """Whether this host or the controller has the backup, so that no other host has to send it."""
        return self._run.host in self._run.plan.backup_hosts or self._run.is_backup_on_controller

    @property
    def _data_directories(self) -> list[str]:
        """The directories with the logs of this host's nodes."""
        return [str(node["options"]["Db"]) for node in self._run.nodes]

    @property
    def _staged_option(self) -> Result | None:
        """The option delta with which es_restore uses staged files. Windows uses a whole backup instead."""
        return None if self._run.is_windows else {"is_staged": True}

    @property
    def _cut_options(self) -> Result:
        """The options of es_cut for this host. The copy that a clone has made already ends at the point."""
        run, request = self._run, self._request
        return {
            "cluster": request.source_cluster,
            "target": request.cluster,
            "backup": run.plan.backup,
            "until": None if request.clone_copy else request.until,
            "history": run.plan.history,
            "version": run.cluster["version"],
            "data": self._data_directories,
            **run.backup_option,
        }

    @property
    def _controller_options(self) -> Result:
        """The options with which the code of es_cut reads the backups of the controller."""
        return {**self._cut_options, "path": self._request.fetch_directory, "data": []}

    def _run_es_cut(self, step: str, **options: object) -> Result:
        """Run a step of the module es_cut, which reads the logs and backups of this host."""
        return self._run.run_module("es_cut", {**self._cut_options, "step": step, **options})


__all__ = ["CORRUPT", "EXECUTING_STEPS", "PLANNING_STEPS", "Observations", "RestoreCoordinator", "Transfers"]
